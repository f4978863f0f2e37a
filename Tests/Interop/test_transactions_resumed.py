"""Transactions that get more messages after a failover, as those of Flink's sink do."""

import concurrent.futures
import contextlib
import pathlib

import pytest

import transaction_frames as frames
from java_transactions import Java, needs_java, print_logs
from meridian import eventually
from releases import V0_3_0
from sites import KeyedSite, Sites

ORDERS = "acme/orders"
TOPIC = f"persistent://{ORDERS}/t"
HOUR_MS = 3_600_000


@pytest.fixture
def sites(tmp_path):
    with Sites(tmp_path, kind=KeyedSite, transactionCoordinatorEnabled=True) as sites:
        sites.run("replication", "enable", ORDERS, "--regions=us,eu", "--retention=1d", "--share-credentials")
        for site in sites.all:
            for role in ("shop", "other"):
                site.admin("POST", f"namespaces/{ORDERS}/permissions/{role}", ["produce", "consume"])
            site.admin("POST", f"namespaces/{ORDERS}/deduplication", True)
        move(sites, "us")
        yield sites
    print_logs(tmp_path)


def move(sites, region, *flags):
    sites.run("failover", "run", ORDERS, f"--to={region}", "--yes", "--ignore-problems", *flags)


@contextlib.contextmanager
def connect(site, role="shop"):
    with contextlib.closing(frames.Client(site.pulsar_port, site.token(role))) as client:
        eventually(lambda: client.producer(TOPIC), within=60)
        yield client


def require_quorum(sites):
    sites.run("namespaces", "set-replication-quorum", ORDERS, "--regions=2", "--context=us")
    stats = f"persistent/{ORDERS}/t/stats"
    eventually(lambda: sites.us.admin("GET", stats)["replicationQuorum"]["isInForce"], within=60)


def test_only_a_planned_failover_lets_a_transaction_continue(sites):
    us, eu = sites.all
    with connect(us) as client:
        require_quorum(sites)
        kept, aborted = (client.begin(TOPIC, text, timeout_ms=HOUR_MS) for text in (b"first", b"aborted"))
    move(sites, "eu")
    with connect(eu) as client, connect(eu, "other") as other:
        assert (client.send(TOPIC, b"moved", kept), client.send(TOPIC, b"aborted", aborted)) == (None, None)
        assert other.send(TOPIC, b"another role", kept) == frames.NOT_ALLOWED
        assert client.add(kept, f"{TOPIC}-new") is not None
        assert client.abort(aborted) is None
    eu.kill()
    eu.start()
    with connect(eu) as client:
        assert client.send(TOPIC, b"restarted", kept) is None
    eu.kill()
    move(sites, "us", "--force", "--timeout=3s")
    eu.start()
    with connect(us) as client:
        assert client.send(TOPIC, b"forced", kept) == frames.NOT_ALLOWED
        assert client.commit(kept) is None
        assert client.visible(TOPIC) == [b"first", b"moved", b"restarted"]


@V0_3_0.required
def test_a_region_of_release_0_3_0_neither_allows_nor_tears_a_resumed_transaction(sites):
    us, eu = sites.all
    with connect(us) as client:
        resumed, refused = (client.begin(TOPIC, text, timeout_ms=HOUR_MS) for text in (b"first", b"second"))
    move(sites, "eu")
    sites.run("replication", "pause", "--to=us", "--context=eu")
    with connect(eu) as client:
        assert client.send(TOPIC, b"moved", resumed) is None
        us.stop()
        us.start(binary=V0_3_0.binary)
        assert client.commit(resumed) is None
        sites.run("replication", "resume", "--to=us", "--context=eu")
        stats = f"persistent/{ORDERS}/t/stats"
        eventually(lambda: eu.admin("GET", stats)["replication"]["us"]["replicationBacklog"] == 0, within=60)
        assert client.send(TOPIC, b"refused", refused) == frames.NOT_ALLOWED
        assert client.commit(refused) is None
    move(sites, "us")
    with connect(us) as client:
        assert client.visible(TOPIC) == [b"first", b"second", b"moved"]


@needs_java
def test_java_keeps_sending_in_one_transaction_through_a_failover_and_a_failback(sites, tmp_path):
    trust = tmp_path / "both.crt"
    trust.write_text("".join(pathlib.Path(site.ca).read_text() for site in sites.all))
    with Java(tmp_path) as java, concurrent.futures.ThreadPoolExecutor(1) as operator:
        client = java.client(sites.us.tls_url, token=sites.us.token("shop"), trust=str(trust))
        producer = client.producer(topic=TOPIC)
        require_quorum(sites)
        transaction, sent = client.begin(timeout_ms=HOUR_MS), []

        def send():
            sent.extend(values := [str(len(sent) + offset) for offset in range(3)])
            producer.send(*values, transaction=transaction)

        send()
        for region in ("eu", "us"):
            failover = operator.submit(move, sites, region)
            while not failover.done():
                send()
            failover.result()
            send()
        transaction.commit()
        assert client.reader(topic=TOPIC).until_end(producer) == sent
        move(sites, "eu")
        assert client.reader(topic=TOPIC).until_end(producer) == sent
