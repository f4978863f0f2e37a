"""The replication quorum, seen through the real Pulsar client and the command line."""

import contextlib
import json

import pulsar
import pytest

from meridian import Mesh, eventually
from verification import verify

NAMESPACE = "demo/orders"
OK = pulsar.Result.Ok


@pytest.fixture(scope="module")
def pair(tmp_path_factory):
    mesh = Mesh(tmp_path_factory.mktemp("quorum"), rtt="75ms")
    try:
        yield mesh.up()
    finally:
        mesh.down()


@pytest.fixture
def client(pair):
    client = pair.client("us")
    yield client
    pair.wan("us", "eu", "--heal")
    quorum(pair, "remove")
    client.close()


def cli(mesh, *arguments, ok=(0,)):
    return mesh.cli(*arguments, "--admin-url", mesh.admin_url("us"), ok=ok)


def quorum(mesh, verb, *arguments, ok=(0,)):
    return cli(mesh, "namespaces", f"{verb}-replication-quorum", NAMESPACE, *arguments, ok=ok)


def path(topic):
    return topic.replace("://", "/")


def status(mesh, topic):
    return mesh.admin("us", "GET", f"{path(topic)}/stats")["replicationQuorum"]


def stored(mesh, region, topic):
    return mesh.admin(region, "GET", f"{path(topic)}/internalStats")["numberOfEntries"]


class Sender:
    """A producer that never times out, and the results of its messages."""

    def __init__(self, client, topic, **options):
        client.subscribe(topic, "keeps-the-entries").close()
        self.producer = client.create_producer(topic, send_timeout_millis=0, **options)
        self.results = []
        self.sent = 0

    def send(self, count=1, data=b"m"):
        for _ in range(count):
            self.producer.send_async(data, lambda result, _: self.results.append(result))
        self.sent += count

    def finish(self):
        eventually(lambda: len(self.results) == self.sent, within=90, what="every message is answered")
        return self.results


def test_the_policy_is_validated_and_keeps_its_regions(pair, client):
    assert "expected 2 to" in quorum(pair, "set", "--regions", "1", ok=(1,)).stderr
    assert "has only eu, us" in quorum(pair, "set", "--regions", "3", ok=(1,)).stderr
    route = f"namespaces/{NAMESPACE}/replicationQuorum"
    for body in ({}, 2, {"regions": "two"}, {"regions": 2, "maxLagMs": -1}, {"regions": 2, "maxLagMs": 2**63 - 1}):
        pair.admin("us", "POST", route, body, ok=(400, 412))
    quorum(pair, "set", "--regions", "2", "--max-lag", "5s")
    assert json.loads(quorum(pair, "get", "--json").stdout) == {"regions": 2, "maxLagMs": 5000}
    refusal = pair.admin("us", "POST", f"namespaces/{NAMESPACE}/replication", ["us"], ok=(412,))
    assert "remove-replication-quorum" in refusal["reason"]
    quorum(pair, "remove")
    assert pair.admin("us", "GET", route) is None


def test_a_skipped_message_fails_and_later_ones_succeed(pair, client, orders):
    quorum(pair, "set", "--regions", "2")
    sender = Sender(client, orders)
    sender.producer.send(b"first")
    assert stored(pair, "eu", orders) == 1
    # eu keeps its schema to itself, so us accepts one that eu refuses.
    pair.admin("eu", "POST", f"persistent/{orders.split('://')[1]}/replication", ["eu"])
    pair.admin("eu", "POST", f"schemas/{orders.split('://')[1]}/schema", {"type": "INT64", "schema": ""}, ok=(200, 202))
    incompatible = Sender(client, orders, schema=pulsar.schema.StringSchema())
    incompatible.send(data="blocks the stream")
    eventually(lambda: status(pair, orders)["heldReceipts"] == 1)
    sender.send()
    eventually(lambda: "waiting for eu (" in status(pair, orders)["reason"])
    cli(pair, "topics", "skip", orders, "-s", "pulsar.repl.eu", "--count", "1")
    assert incompatible.finish() != [OK]
    assert sender.finish() == [OK]
    assert status(pair, orders)["failedReceipts"] == 1


def test_it_catches_up_first_and_then_bounds_the_lag(pair, client, orders):
    sender = Sender(client, orders)
    pair.wan("us", "eu", "--cut")
    sender.producer.send(b"backlog")
    quorum(pair, "set", "--regions", "2", "--max-lag", "300ms")
    eventually(lambda: "catching up" in status(pair, orders)["reason"])
    sender.producer.send(b"more backlog")
    assert "not in force yet" in cli(pair, "topics", "stats", orders).stdout
    pair.wan("us", "eu", "--heal")
    eventually(lambda: status(pair, orders)["isInForce"], within=60)

    pair.wan("us", "eu", "--cut")
    sender.producer.send(b"within the limit")
    eventually(lambda: sender.send() or status(pair, orders)["heldReceipts"] > 0)
    assert len(sender.results) < sender.sent
    quorum(pair, "remove")
    assert set(sender.finish()) == {OK}
    pair.wan("us", "eu", "--heal")
    verify(orders, "--data", pair.data)


def test_a_new_replicated_subscription_waits_for_the_quorum(pair, client, orders):
    quorum(pair, "set", "--regions", "2")
    client.subscribe(orders, "old", replicate_subscription_state_enabled=True).close()
    assert pair.admin("eu", "GET", f"{path(orders)}/subscriptions") == ["old"]
    pair.wan("us", "eu", "--cut")
    client.subscribe(orders, "old").close()
    refusal = pair.admin("us", "PUT", f"{path(orders)}/subscription/new?replicated=true", ok=(503,))
    assert "waiting for eu" in refusal["reason"]
    pair.wan("us", "eu", "--heal")
    client.subscribe(orders, "new").close()
    assert pair.admin("eu", "GET", f"{path(orders)}/subscriptions") == ["new", "old"]


def test_a_new_schema_version_waits_for_the_quorum(pair, client, orders):
    quorum(pair, "set", "--regions", "2")
    route = f"schemas/{orders.split('://')[1]}/schema"

    def record(field):
        return {"type": "record", "name": "R", "fields": [{"name": field, "type": "int", "default": 0}]}

    def attach(client, field):
        client.create_producer(orders, schema=pulsar.schema.AvroSchema(None, record(field))).close()

    attach(client, "old")
    pair.wan("us", "eu", "--cut")
    attach(client, "old")
    refusal = pair.admin("us", "POST", route, {"type": "AVRO", "schema": json.dumps(record("new"))}, ok=(503,))
    assert "waiting for eu" in refusal["reason"]
    with contextlib.closing(pulsar.Client(pair.url("us"), operation_timeout_seconds=1)) as impatient:
        with pytest.raises(pulsar.PulsarException):
            attach(impatient, "new")
    pair.wan("us", "eu", "--heal")
    eventually(lambda: pair.admin("eu", "GET", route)["version"] == 1)
    attach(client, "new")


def test_a_new_topic_holds_receipts_through_a_crash(pair, client, orders):
    quorum(pair, "set", "--regions", "2")
    pair.wan("us", "eu", "--cut")
    sender = Sender(client, orders)
    sender.producer.send(b"needs no other region", disable_replication=True)
    sender.send(5)
    eventually(lambda: status(pair, orders)["heldReceipts"] == 5)
    client.create_producer("persistent://public/default/same-connection").send(b"not stalled")

    pair.kill("us")
    pair.up()
    eventually(lambda: status(pair, orders)["isInForce"], within=60)
    other = Sender(client, orders)
    other.send()
    eventually(lambda: status(pair, orders)["heldReceipts"] == 1)
    assert status(pair, orders)["waitingFor"] == ["eu"]
    assert sender.results + other.results == []

    pair.wan("us", "eu", "--heal")
    assert sender.finish() + other.finish() == [OK] * 6
    assert stored(pair, "eu", orders) == 6
    verify(orders, "--data", pair.data)
