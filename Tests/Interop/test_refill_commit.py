"""A transaction that ends while a rebuilt standby awaits its history."""

import contextlib
import os
import shutil
import subprocess

import pytest

import transaction_frames as frames
import wire
from meridian import BINARY, eventually
from sites import KeyedSite, Sites
from verification import verify

ORDERS = "acme/orders"
TOPICS = [f"persistent://{ORDERS}/{name}" for name in "ab"]
# At the refill's rate, this history keeps the transaction from arriving for several seconds.
HISTORY_ENTRIES, ENTRY_BYTES = 100, 20_000
TIMEOUT, HOUR_MS = 60, 3_600_000


def path(topic, route):
    return f"{topic.replace('://', '/')}/{route}"


def stored_entries(site, topic):
    return site.admin("GET", path(topic, "internalStats"))["numberOfEntries"]


def move(sites, region, *flags):
    sites.run("failover", "run", ORDERS, f"--to={region}", "--yes", "--ignore-problems", *flags)


def await_ok(sites):
    sites.run("lag", "--until-ok", f"--max-wait={TIMEOUT}s")


@contextlib.contextmanager
def connect(site):
    with contextlib.closing(frames.Client(site.pulsar_port, site.token("shop"))) as client:
        eventually(lambda: all(map(client.producer, TOPICS)), TIMEOUT)
        yield client


@contextlib.contextmanager
def slow_refill(sites, log):
    """Yields a function that returns the output so far. The refill must succeed after the block."""
    command = [BINARY, "replication", "refill", ORDERS, "--region=eu", "--rate=300K", "--yes"]
    environment = os.environ | sites.environment
    with log.open("w") as file, subprocess.Popen(command, stdout=file, stderr=file, env=environment) as process:
        try:
            yield log.read_text
            assert process.wait(2 * TIMEOUT) == 0, log.read_text()
        finally:
            process.kill()


def prepare(sites):
    regions = ",".join(site.name for site in sites.all)
    sites.run("replication", "enable", ORDERS, f"--regions={regions}", "--retention=1d", "--share-credentials")
    for site in sites.all:
        site.admin("POST", f"namespaces/{ORDERS}/permissions/shop", ["produce", "consume"])
        site.admin("POST", f"namespaces/{ORDERS}/deduplication", True)
        sites.run("namespaces", "set-replication-quorum", ORDERS, "--regions=2", f"--context={site.name}")
    move(sites, "us")
    with contextlib.closing(sites.us.client()) as client:
        for topic in TOPICS:
            producer = client.create_producer(topic, batching_enabled=False)
            for _ in range(HISTORY_ENTRIES):
                producer.send(os.urandom(ENTRY_BYTES))


def send_to_both(client, payload, transaction):
    assert [client.send(topic, payload, transaction) for topic in TOPICS] == [None, None]


def shown_after_history(site):
    with connect(site) as client:
        return [client.visible(topic)[HISTORY_ENTRIES:] for topic in TOPICS]


def test_a_rebuilt_standby_shows_a_whole_commit_although_its_topics_unload_during_the_refill(tmp_path):
    with Sites(tmp_path, ("us", "eu", "ap"), kind=KeyedSite, transactionCoordinatorEnabled=True) as sites:
        us, eu = sites.us, sites.eu
        prepare(sites)
        with connect(us) as client:
            transaction = client.open(HOUR_MS)
            assert client.add(transaction, *TOPICS) is None
            send_to_both(client, b"first", transaction)
        move(sites, "eu")
        with connect(eu) as client:
            send_to_both(client, b"second", transaction)
        eu.kill()
        shutil.rmtree(eu.directory / "data")
        move(sites, "us", "--force", "--timeout=3s")
        eu.start()

        with connect(us) as client, slow_refill(sites, tmp_path / "refill.log") as output:
            # The commit must come after the refill has met the open transaction.
            eventually(lambda: "held back by open transaction" in output(), TIMEOUT, what="the refill waits")
            assert client.commit(transaction) is None
            eventually(lambda: all(stored_entries(eu, topic) for topic in TOPICS), TIMEOUT, what="entries arrive")
            for topic in TOPICS:
                eu.admin("PUT", path(topic, "unload"))
            assert any(stored_entries(eu, topic) < HISTORY_ENTRIES for topic in TOPICS), "the unload came too late"

        whole = [[b"first", b"second"]] * len(TOPICS)
        assert shown_after_history(us) == whole
        await_ok(sites)
        sites.run("failover", "run", ORDERS, "--to=eu", "--yes")
        assert shown_after_history(eu) == whole


@pytest.mark.parametrize("outcome", ["commit", "abort"])
def test_a_refill_passes_an_outcome_that_awaits_the_quorum_of_its_target(tmp_path, outcome):
    def has_quorum(topic):
        return eu.admin("GET", path(topic, "stats"))["replicationQuorum"]["isInForce"]

    with Sites(tmp_path, kind=KeyedSite, transactionCoordinatorEnabled=True) as sites:
        us, eu = sites.all
        prepare(sites)
        with connect(us) as client:
            transaction = client.open(HOUR_MS)
            assert client.add(transaction, *TOPICS) is None
            for payload, within in ((b"first", transaction), (b"plain", None), (b"second", transaction)):
                send_to_both(client, payload, within)
        us.kill()
        shutil.rmtree(us.directory / "data")
        move(sites, "eu", "--force", "--timeout=3s")

        with connect(eu) as client:
            before = {topic: stored_entries(eu, topic) for topic in TOPICS}
            # The answer needs the quorum, so only the markers show that the request has arrived.
            request = {1: next(client.ids), 2: transaction.low, 3: transaction.high, 4: int(outcome == "abort")}
            client.wire.socket.sendall(wire.frame(frames.END_TXN, request))
            eventually(lambda: all(stored_entries(eu, topic) > before[topic] for topic in TOPICS), what="the markers")
            us.start()
            sites.run("replication", "refill", ORDERS, "--region=us", "--yes", "--max-stall=30s")

        eventually(lambda: all(map(has_quorum, TOPICS)), TIMEOUT, what="the quorum is in force")
        with connect(eu) as client:
            assert getattr(client, outcome)(transaction) is None
        expected = [[b"first", b"plain", b"second"] if outcome == "commit" else [b"plain"]] * len(TOPICS)
        assert shown_after_history(eu) == expected
        await_ok(sites)
        # After an abort, `verify` uses all of its wait.
        verify(ORDERS, wait="5s", **sites.environment)
        sites.run("failover", "run", ORDERS, "--to=us", "--yes")
        assert shown_after_history(us) == expected
        if outcome == "abort":
            # `--replace` refuses, because `us` lacks its own aborted last message. The manual says to delete the copy.
            eu.admin("DELETE", TOPICS[0].replace("://", "/") + "?force=true")
        # A void verdict in `us` would hide the commit in the other topic.
        flags = ["--replace"] if outcome == "commit" else []
        sites.run("replication", "refill", TOPICS[0], "--region=eu", *flags, "--yes")
        await_ok(sites)
        sites.run("failover", "run", ORDERS, "--to=eu", "--yes")
        assert shown_after_history(eu) == expected
