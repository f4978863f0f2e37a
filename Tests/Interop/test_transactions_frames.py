"""Transactions in one region, with handmade frames: the known bugs of other brokers, and how Go and Flink use the protocol.

The real Go client and Flink are not run.
"""

import os
import pathlib
import shutil
import subprocess
import time

import pytest
import requests

import transaction_frames as frames
import wire
from guarded import bearer, token, with_tokens
from meridian import BINARY, Region, eventually
from transaction_frames import CONFLICT, COORDINATORS, INVALID_STATUS, NOT_ALLOWED, NOT_FOUND, SHARED, UNAUTHORIZED


class TransactionalRegion(Region):
    def start(self):
        settings = with_tokens() | {"anonymousUserRole": "root", "transactionCoordinatorEnabled": True}
        settings |= {"defaultRetentionTimeInMinutes": -1, "defaultRetentionSizeInMB": -1}
        (self.directory / "broker.conf").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        return super().start(f"--config={self.directory}/broker.conf")

    def restart(self):
        self.kill()
        self.start()


@pytest.fixture(scope="module")
def region(tmp_path_factory):
    region = TransactionalRegion(tmp_path_factory.mktemp("transactions")).start()
    region.admin("PUT", "namespaces/public/unique")
    region.admin("POST", "namespaces/public/unique/deduplication", True)
    for namespace, role in [("default", "app"), ("default", "other"), ("unique", "app")]:
        region.admin("POST", f"namespaces/public/{namespace}/permissions/{role}", ["produce", "consume"])
    region.admin("POST", "namespaces/public/default/permissions/writer", ["produce"])
    yield region
    region.stop()


@pytest.fixture
def connect(region):
    clients = []

    def connect(role="app"):
        clients.append(frames.Client(region.pulsar_port, token(role)))
        return clients[-1]

    yield connect
    for client in clients:
        client.close()


@pytest.fixture
def client(connect):
    return connect()


def path(topic):
    return topic.replace("://", "/")


def published(client, topic, *payloads, kind=SHARED):
    """A consumer, and the positions at which it has received these plain messages."""
    consumer = client.subscribe(topic, kind=kind)
    for payload in payloads:
        assert client.send(topic, payload) is None
    return consumer, [client.receive(consumer).position for _ in payloads]


def test_a_role_without_grants_finds_the_coordinators(region, connect):
    client = connect("nobody")
    assert client.ask(wire.frame(frames.PARTITIONS, {1: COORDINATORS, 2: 1}))[1][1] == 4
    for number in range(4):
        _, found = client.ask(wire.frame(wire.LOOKUP, {1: f"{COORDINATORS}-partition-{number}", 2: 2}))
        assert (found[3], found[1].decode()) == (1, region.url)
        assert client.ask(wire.frame(frames.TC_CONNECT, {1: 3, 2: number})) == (frames.TC_CONNECT + 1, {1: 3})
        transaction = client.open(coordinator=number)
        assert 0 < transaction.low < 2**63 and client.commit(transaction) is None
    assert client.coordinate(frames.NEW_TXN, {2: 1000, 3: 4}, 4)[4] == frames.NO_COORDINATOR

    def get(route):
        return requests.get(f"{region.admin_url}/{route}", headers=bearer(token("nobody")), timeout=30)

    assert get(f"admin/v2/{path(COORDINATORS)}/partitions?checkAllowAutoCreation=true").json()["partitions"] == 4
    assert get(f"lookup/v2/topic/{path(COORDINATORS)}-partition-3").json()["brokerUrl"] == region.url
    assert get(f"admin/v2/{path(COORDINATORS)}/stats").status_code == 403


def test_a_transaction_belongs_to_its_role(connect, client, topic):
    transaction, other = client.begin(topic, b"mine"), connect("other")
    assert other.send(topic, b"foreign", transaction) == NOT_ALLOWED
    assert (other.add(transaction, topic), other.commit(transaction), other.abort(transaction)) == (NOT_ALLOWED,) * 3
    assert connect("root").commit(transaction) is None
    assert client.visible(topic) == [b"mine"]


def test_each_topic_of_a_transaction_needs_its_grant(connect, topic):
    writer = connect("writer")
    transaction = writer.begin(topic)
    assert writer.add(transaction, topic, "persistent://public/unique/closed") == UNAUTHORIZED
    assert writer.add_subscription(transaction, topic) == UNAUTHORIZED
    assert writer.add(transaction, "non-persistent://public/default/lossy") == NOT_ALLOWED
    assert writer.abort(transaction) is None


def test_late_and_unregistered_sends_are_refused_and_block_nothing(client, topic):
    committed, unregistered = client.begin(topic, b"in time"), client.open()
    assert client.commit(committed) is None
    # Go also leaves its last ID on later plain batches.
    assert client.send(topic, b"late", committed) == NOT_ALLOWED
    assert client.add(committed, topic) == INVALID_STATUS
    assert client.send(topic, b"unregistered", unregistered) == NOT_ALLOWED
    assert client.send(topic, b"invented", frames.Transaction(1, 12345)) == NOT_ALLOWED
    assert client.visible(topic) == [b"in time"]


def test_an_end_can_be_repeated_but_not_reversed(client, topic):
    committed, aborted = client.begin(topic, b"kept"), client.begin(topic, b"dropped")
    for _ in range(2):
        assert (client.commit(committed), client.abort(aborted)) == (None, None)
        # Flink takes InvalidTxnStatus for a successful commit.
        assert client.commit(aborted) == NOT_FOUND
        assert client.abort(committed) == INVALID_STATUS
    assert client.commit(frames.Transaction(2, 12345)) == NOT_FOUND
    assert client.visible(topic) == [b"kept"]


def test_an_id_only_in_send_is_enough(client, topic):
    aborted, committed = client.begin(topic, b"dropped", as_go=True), client.begin(topic, b"kept", as_go=True)
    assert (client.abort(aborted), client.commit(committed)) == (None, None)
    assert client.visible(topic) == [b"kept"]


def test_no_reader_sees_an_aborted_message(region, client, topic):
    consumer = client.subscribe(topic, kind=SHARED)
    keyed, delayed = {6: "key"}, {6: "key", 19: frames.now_ms() + 100}
    assert client.commit(client.begin(topic, b"kept", metadata=keyed)) is None
    aborted = client.begin(topic, b"dropped", metadata=keyed)
    assert client.send(topic, b"dropped later", aborted, metadata=delayed) is None
    assert client.abort(aborted) is None
    assert client.send(topic, b"last", metadata={6: "last", 19: frames.now_ms() + 300}) is None
    assert client.receive_until(consumer, b"last") == [b"kept"]
    client.redeliver(consumer)
    assert client.receive_until(consumer, b"last") == [b"kept"]
    assert client.receive_until(client.reader(topic), b"last") == [b"kept"]
    peeks = [requests.get(f"{region.admin_url}/admin/v2/{path(topic)}/subscription/s/position/{n}") for n in (1, 2)]
    assert [peek.content for peek in peeks] == [b"kept", b"last"]
    region.admin("PUT", f"{path(topic)}/compaction")
    eventually(lambda: region.admin("GET", f"{path(topic)}/compaction")["status"] == "SUCCESS", within=60)
    assert client.receive_until(client.reader(topic, {11: 1}), b"last") == [b"kept"]


def test_the_last_message_id_names_a_visible_message(client, topic):
    reader = client.reader(topic)
    assert client.commit(client.begin(topic, b"kept")) is None
    kept = client.receive(reader).position
    assert client.last_id(reader) == kept
    transaction = client.begin(topic, b"undecided")
    assert client.last_id(reader) == kept
    assert client.abort(transaction) is None
    assert client.last_id(reader) == kept


def test_a_blocked_consumer_sleeps_until_the_timeout(region, client, topic):
    def cpu_seconds():
        stat = pathlib.Path(f"/proc/{region.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(stat[11]) + int(stat[12])) / os.sysconf("SC_CLK_TCK")

    consumer = client.subscribe(topic)
    started = time.monotonic()
    transaction = client.begin(topic, b"expired", timeout_ms=4000)
    assert client.send(topic, b"behind") is None
    before = cpu_seconds()
    assert client.receive(consumer).payload == b"behind"
    waited = time.monotonic() - started
    assert waited > 3.9 and cpu_seconds() - before < waited / 2
    assert client.commit(transaction) == NOT_FOUND


def test_an_aborted_sequence_id_can_be_sent_again(client):
    topic = "persistent://public/unique/retried"
    assert client.abort(client.begin(topic, b"dropped", sequence=next(client.sequences))) is None
    assert client.commit(client.begin(topic, b"retried", b"duplicate", sequence=0)) is None
    assert client.visible(topic) == [b"retried"]


def test_acknowledgements_conflict(client, topic):
    consumer, (pending, done, _) = published(client, topic, b"pending", b"done", b"free")
    first, second = client.begin_acknowledging(topic), client.begin_acknowledging(topic)
    assert (client.acknowledge(consumer, pending, first), client.acknowledge(consumer, done)) == (None, None)
    of_a_later_epoch, of_another_region = (pending[0] | 1 << 53, pending[1]), (pending[0] ^ 1 << 40, pending[1])
    for position in pending, done, of_a_later_epoch, of_another_region:
        assert client.acknowledge(consumer, position, second) == CONFLICT
    client.redeliver(consumer)
    assert client.receive(consumer).payload == b"free"
    assert client.abort(first) is None
    assert client.receive(consumer).payload == b"pending"


def test_a_plain_acknowledgement_of_a_pending_message_wins(client, topic):
    consumer, (position,) = published(client, topic, b"pending")
    transaction = client.begin_acknowledging(topic)
    assert (client.acknowledge(consumer, position, transaction), client.acknowledge(consumer, position)) == (None, None)
    assert client.abort(transaction) is None
    assert client.visible(topic, consumer) == []


def test_one_transaction_at_a_time_acknowledges_cumulatively(client, topic):
    consumer, positions = published(client, topic, b"0", b"1", b"2", kind=frames.EXCLUSIVE)
    first, second = client.begin_acknowledging(topic), client.begin_acknowledging(topic)
    assert [client.acknowledge(consumer, position, first, cumulative=True) for position in positions[:2]] == [None] * 2
    assert client.acknowledge(consumer, positions[2], second, cumulative=True) == CONFLICT
    assert client.commit(first) is None
    client.redeliver(consumer)
    assert client.receive(consumer).payload == b"2"


def test_two_transactions_share_a_batch(client, topic):
    consumer, (batch,) = published(client, topic, [b"a", b"b", b"c"])
    committed, aborted, late = (client.begin_acknowledging(topic) for _ in range(3))
    assert client.acknowledge(consumer, batch, committed, batch=(3, 0b110)) is None
    assert client.acknowledge(consumer, batch, aborted, batch=(3, 0b101)) is None
    assert client.acknowledge(consumer, batch, late, batch=(3, 0b101)) == CONFLICT
    assert (client.commit(committed), client.abort(aborted)) == (None, None)
    again = client.receive(consumer)
    assert (again.position, again.ack_set) == (batch, 0b110)
    assert client.acknowledge(consumer, batch, late, batch=(3, 0b110)) == CONFLICT
    assert client.acknowledge(consumer, batch, late, batch=(3, 0b001)) is None
    assert client.commit(late) is None
    client.redeliver(consumer)
    assert client.visible(topic, consumer) == []


def test_the_acknowledgement_of_a_killed_client_ends_with_its_timeout(connect, client, topic):
    consumer, (position,) = published(client, topic, b"pending")
    transaction = client.begin_acknowledging(topic, timeout_ms=3000)
    assert client.acknowledge(consumer, position, transaction) is None
    client.close()
    successor = connect()
    assert successor.receive(successor.subscribe(topic, kind=SHARED)).position == position
    assert successor.commit(transaction) == NOT_FOUND


def test_flink_commits_by_id_from_another_connection_after_a_kill(region, connect, client, topic):
    inputs = f"{topic}-inputs"
    consumer, (consumed, pending, _) = published(client, inputs, b"consumed", b"pending", b"free")
    committed, aborted = client.begin(topic, b"committed"), client.begin(topic, b"aborted")
    checkpoint = client.begin(topic, b"checkpoint", timeout_ms=3 * 3600 * 1000)
    for transaction, position in (committed, consumed), (checkpoint, pending):
        assert client.add_subscription(transaction, inputs) is None
        assert client.acknowledge(consumer, position, transaction) is None
    assert (client.commit(committed), client.abort(aborted), client.send(topic, b"behind")) == (None,) * 3

    region.restart()
    client = connect()
    reader, consumer = client.reader(topic), client.subscribe(inputs, kind=SHARED)
    first = client.receive(reader)
    assert (first.payload, client.last_id(reader)) == (b"committed", first.position)
    assert client.visible(inputs, consumer) == [b"free"]
    assert (client.commit(checkpoint), client.commit(committed), client.commit(aborted)) == (None, None, NOT_FOUND)
    assert client.visible(topic, reader) == [b"checkpoint", b"behind"]

    region.restart()
    client = connect()
    assert client.commit(checkpoint) is None
    assert client.visible(topic) == [b"committed", b"checkpoint", b"behind"]
    assert client.visible(inputs, client.subscribe(inputs, kind=SHARED)) == [b"free"]


def test_a_delayed_end_never_meets_a_new_transaction_even_after_a_restore(region, connect, client, topic):
    data, backup = region.directory / "data", region.directory / "backup"
    old = [client.open() for _ in range(3)]
    region.kill()
    subprocess.run(["cp", "-a", "--sparse=always", data, backup], check=True)
    region.start()
    client = connect()
    old += [client.open() for _ in range(3)]
    issued = time.time()
    region.kill()
    shutil.rmtree(data)
    backup.rename(data)
    # IDs follow the clock in whole seconds, and no real restore is faster.
    eventually(lambda: time.time() > issued + 1)
    region.start()
    client = connect()
    new = [client.begin(topic, b"new") for _ in range(3)]
    assert len(set(old + new)) == 9
    assert [client.abort(transaction) for transaction in old] == [None] * 6
    assert [client.commit(transaction) for transaction in new] == [None] * 3
    assert client.visible(topic) == [b"new"] * 3


@pytest.mark.parametrize("publishes_first", [False, True])
def test_adopted_ledgers_show_only_committed_messages(tmp_path, publishes_first):
    region, topic = TransactionalRegion(tmp_path).start(), "persistent://public/default/restored"
    metadata, backup, clients = tmp_path / "data/metadata", tmp_path / "backup", []

    def connect():
        clients.append(frames.Client(region.pulsar_port, token("app")))
        return clients[-1]

    try:
        region.admin("POST", "namespaces/public/default/permissions/app", ["produce", "consume"])
        client = connect()
        kept, dropped = (client.begin(topic, payload, timeout_ms=600_000) for payload in (b"kept 1", b"dropped 1"))
        region.stop()
        shutil.copytree(metadata, backup)
        region.start()
        client = connect()
        assert client.send(topic, b"kept 2", kept) is None and client.commit(kept) is None
        assert client.send(topic, b"dropped 2", dropped) is None and client.abort(dropped) is None
        assert client.commit(client.begin(topic, b"committed")) is None
        assert client.abort(client.begin(topic, b"aborted")) is None
        client.begin(topic, b"undecided")
        region.stop()
        shutil.rmtree(metadata)
        shutil.copytree(backup, metadata)
        region.start()
        if publishes_first:
            client = connect()
            # As their timeouts would.
            assert client.abort(kept) is None and client.abort(dropped) is None
            assert client.visible(topic) == []
            client.close()
            region.admin("PUT", f"{path(topic)}/unload")
        adopt = [BINARY, "ledgers", "adopt", topic, "--admin-url", region.admin_url]
        subprocess.run(adopt, check=True, timeout=90)
        # The second load starts from the corrected snapshot.
        for _ in range(2):
            region.stop()
            region.start()
            assert connect().visible(topic) == [b"kept 1", b"kept 2", b"committed"]
    finally:
        for client in clients:
            client.close()
        region.stop()
