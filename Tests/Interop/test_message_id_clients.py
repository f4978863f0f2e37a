"""What consumers and readers see in a namespace with `--message-ids shared`."""

import contextlib
import itertools
import json

import pulsar
import pytest

import transaction_frames as frames
import wire
from drills import IS_FULL
from libraries import MISSING, LibraryApplication
from meridian import eventually
from sites import Sites
from test_failover_clients import Applications

SEEK, CLOSE_CONSUMER = 28, 16
GO = "Pulsar Go v0.20.0"
LEVEL = 1 << 53
NUMBERS = itertools.count()


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    settings = {"authenticationEnabled": False, "authorizationEnabled": False, "transactionCoordinatorEnabled": True}
    with Sites(tmp_path_factory.mktemp("sites"), **settings) as sites:
        yield sites


class Namespace(contextlib.ExitStack):
    """Has one topic, and connects clients to its active region."""

    def __init__(self, sites):
        super().__init__()
        self.sites, self.name, self.active, self.lost = sites, f"acme/n{next(NUMBERS)}", sites.us, None
        self.topic, self.path = f"persistent://{self.name}/t", f"persistent/{self.name}/t"
        sites.run("replication", "enable", self.name, "--regions=us,eu", "--retention=1d", "--subscriptions")
        self.callback(self.revive)

    standby = property(lambda self: self.sites.eu if self.active is self.sites.us else self.sites.us)

    def activate(self, site, *flags):
        self.sites.run("failover", "run", self.name, "--to", site.name, "--yes", "--wait-for-clients=0s", *flags)
        self.active = site

    def share(self):
        self.activate(self.active, "--message-ids=shared")

    def move(self, *flags):
        self.activate(self.standby, *flags)

    def kill(self, site):
        site.kill()
        self.lost = site

    def lose(self):
        self.kill(self.active)
        self.move("--force", "--timeout=5s")

    def revive(self):
        if self.lost:
            self.lost.start()
            self.lost = None
            self.await_replication()

    def await_replication(self):
        path = f"{self.path}/stats"
        eventually(lambda: self.active.admin("GET", path)["replication"][self.standby.name]["replicationBacklog"] == 0)

    def frames(self, library=None):
        return self.enter_context(contextlib.closing(frames.Client(self.active.pulsar_port, library=library)))

    def publish(self, *payloads):
        with contextlib.closing(self.frames()) as client:
            assert [client.send(self.topic, payload) for payload in payloads] == [None] * len(payloads)

    def read(self, start=None, options=None):
        """The IDs and payloads that the broker sends from `start` through the last ID."""
        with contextlib.closing(self.frames()) as client:
            reader = client.reader(self.topic, ({9: coded(start)} if start else {}) | (options or {}))
            last, found = client.last_id(reader), {}
            while last not in found:
                entry = client.receive(reader)
                found[entry.position] = entry.payload
            assert list(found) == sorted(found)
            return found


@pytest.fixture
def space(sites):
    with Namespace(sites) as space:
        yield space


def coded(message_id):
    return {1: message_id[0], 2: message_id[1] % 2**64}


def step(message_id, entries):
    return message_id[0], message_id[1] + entries


def seek(client, consumer, message_id):
    """Returns the error's text, or None."""
    answer = client.ask(wire.frame(SEEK, {1: consumer, 2: next(client.ids), 3: coded(message_id)}))
    while not answer or answer[0] == CLOSE_CONSUMER:
        answer = client.read()
    return answer[1][3].decode() if answer[0] == wire.ERROR else None


def has_unread(client, consumer):
    """As clients decide it before they have received anything."""
    response = client.ask(wire.frame(frames.LAST_ID, {1: consumer, 2: next(client.ids)}))[1]
    last, done = ([(part + 2**63) % 2**64 - 2**63 for part in frames.position(response[tag])] for tag in (1, 3))
    return done < last


def test_start_ids_and_seeks_are_exact_while_their_region_is_down(space):
    space.publish(b"history")
    space.share()
    space.publish(b"a", [b"b", b"c"])
    first = space.read()
    space.move()
    assert space.read() == first
    space.publish(b"d", b"e")
    second = space.read()
    space.await_replication()
    space.lose()
    assert space.read() == second
    space.publish(b"f")
    ids = list(space.read())

    client = space.frames(GO)
    consumer = client.subscribe(space.topic)
    # Flink adds one to an ID, and a reader that reconnects subtracts one.
    for start in {step(one, entries) for one in ids[:-1] for entries in (-1, 0, 1, 2**62)}:
        rest = [one for one in ids if one >= start]
        assert list(space.read(start)) == rest
        assert seek(client, consumer, start) is None
        consumer = client.subscribe(space.topic)
        assert has_unread(client, consumer) and client.receive(consumer).position == rest[0]

    # A reader whose IDs were raised above these keeps them, but Go's consumer would drop everything after a seek.
    raised = (ids[1][0] + 5 * LEVEL, ids[1][1])
    found = space.read(raised)
    assert min(found) == raised and len(found) == len(ids) - 1
    assert "would drop them" in seek(client, consumer, raised)


def test_every_kind_of_acknowledgement_takes_an_id_from_before_the_failover(space):
    space.share()
    with contextlib.closing(space.frames()) as client:
        for name in ("s", "individual", "cumulative"):
            client.subscribe(space.topic, name)
    space.publish(b"a", [b"b", b"c"], b"d", b"e")
    ids = list(space.read())
    space.move()

    client = space.frames()
    shared = client.subscribe(space.topic, "individual", frames.SHARED)
    assert [client.receive(shared).position for _ in ids] == ids
    client.wire.socket.sendall(wire.frame(frames.REDELIVER, {1: shared, 2: coded(ids[2])}))
    assert client.receive(shared).position == ids[2]
    client.acknowledge(shared, ids[0])
    client.acknowledge(shared, ids[1], batch=(2, 0b10))
    client.acknowledge(shared, ids[2])
    client.redeliver(shared)
    assert [client.receive(shared)[::2] for _ in range(2)] == [(ids[1], 0b10), (ids[3], None)]

    cumulative = client.subscribe(space.topic, "cumulative")
    client.acknowledge(cumulative, ids[2], cumulative=True)
    # The origin's position at another level is not this message's ID.
    for level in (-LEVEL, LEVEL):
        client.acknowledge(cumulative, (ids[3][0] + level, ids[3][1]), cumulative=True)
    assert has_unread(client, cumulative)

    consumer = client.subscribe(space.topic)
    kept, repeated = (client.begin_acknowledging(space.topic) for _ in range(2))
    assert client.acknowledge(consumer, ids[0], kept) is None and client.commit(kept) is None
    # It may have processed the delivery of each region.
    assert [client.acknowledge(consumer, ids[2], repeated) for _ in range(2)] == [None, frames.CONFLICT]
    assert client.abort(repeated) is None
    client.close()

    space.move()
    client = space.frames()
    for name, index in (("s", 1), ("individual", 1), ("cumulative", 3)):
        consumer = client.subscribe(space.topic, name)
        assert client.receive(consumer).position == ids[index] and client.last_id(consumer) == ids[3]
    client.acknowledge(consumer, ids[3], cumulative=True)
    assert not has_unread(client, consumer)


def test_chunks_of_two_epochs_and_a_compacted_view_keep_their_ids(space):
    def send_chunk(index):
        metadata = {1: "chunks", 26: "chunks-0", 27: 2, 28: 2, 29: index}
        with contextlib.closing(space.frames()) as client:
            assert client.send(space.topic, b"%d" % index, sequence=0, metadata=metadata) is None

    space.share()
    with contextlib.closing(space.frames()) as client:
        for payload in (b"old", b"new"):
            assert client.send(space.topic, payload, metadata={6: "key"}) is None
    _, newest = space.read().items()
    space.move()
    space.active.admin("PUT", f"{space.path}/compaction")
    eventually(lambda: space.active.admin("GET", f"{space.path}/compaction")["status"] == "SUCCESS")
    assert space.read(options={11: 1}) == space.read(step(newest[0], -1), {11: 1}) == dict([newest])

    send_chunk(0)
    space.move()
    send_chunk(1)
    before = space.read()
    space.move()
    assert space.read() == before
    with contextlib.closing(space.active.client()) as client:
        consumer = client.subscribe(space.topic, "s", initial_position=pulsar.InitialPosition.Earliest)
        messages = [consumer.receive(20_000) for _ in range(3)]
        assert messages[2].data() == b"01"
        for message in messages:
            consumer.acknowledge(message)
        eventually(lambda: space.active.admin("GET", f"{space.path}/stats")["subscriptions"]["s"]["msgBacklog"] == 0)


def test_the_last_id_is_one_that_the_quorum_has(space):
    space.sites.run("namespaces", "set-replication-quorum", space.name, "--regions=2", "--context=us")
    space.share()
    space.publish(b"safe")
    safe = space.read()
    space.kill(space.standby)
    with contextlib.closing(space.active.client()) as producing:
        producing.create_producer(space.topic, send_timeout_millis=0).send_async(b"held", lambda *_: None)
        client = space.frames("Spark")
        reader = client.reader(space.topic)
        held = [client.receive(reader) for _ in range(2)][1].position
        assert space.read() == space.read(options={11: 1}) == safe
        space.revive()
        eventually(lambda: client.last_id(reader) == held)
    client.close()
    assert "Spark" in space.sites.run("failover", "plan", space.name, "--to=eu", "--message-ids=local", code=None)


@pytest.mark.skipif(not IS_FULL, reason="runs in `make drills`")
def test_a_reader_that_resumes_after_a_failback_gets_the_late_message(space):
    space.share()
    space.publish(b"a")
    space.await_replication()
    space.kill(space.standby)
    space.publish(b"late")
    space.kill(space.active)
    space.standby.start()
    space.move("--force", "--timeout=5s")
    space.publish(b"b")
    stored = max(space.read())
    space.revive()
    eventually(lambda: list(space.read().values()) == [b"a", b"b", b"late"])
    space.move()
    found = space.read(stored)
    assert list(found.values()) == [b"late", b"b"] and min(found) > stored


def test_real_clients_miss_nothing_when_a_series_starts_continues_and_ends(space, tmp_path):
    us = space.sites.us
    space.activate(us)
    setup = json.loads(
        space.sites.run("failover", "client-config", space.name, f"--trust-file={tmp_path}/ca", "--json")
    )
    applications = space.enter_context(Applications(ca=str(tmp_path / "ca")))
    for name in ("batches", "single"):
        applications.python(f"{space.name}/{name}", us.tls_url)
    applications.java(f"{space.name}/java", us.tls_url)
    # Go's reader can skip a batch at any reconnect, even within one region.
    in_go = [
        space.enter_context(LibraryApplication("go", tmp_path, setup, f"{space.topic}-{mode}", mode))
        for mode in ([] if MISSING["go"] else ["cumul", "key"])
    ]
    space.publish(b"probe")

    def last_id_after(change):
        applications.send()
        change()
        applications.flow()
        for one, sent in [(one, one.sent) for one in in_go]:
            one.await_flow(sent)
        return max(space.read())

    changes = [
        applications.flow,
        space.share,
        space.move,
        space.move,
        lambda: space.activate(us, "--message-ids=local"),
    ]
    local, shared, moved, returned, ended = map(last_id_after, changes)
    assert local < shared == moved == returned < ended
    for one in in_go:
        one.finish()
