"""The target's side of a restore. The tests call its routes themselves, so that they can stop at any step."""

import contextlib
import struct
import time

import pulsar
import pytest
import requests

import wire
from backups import QUICK, Vault
from meridian import Mesh, eventually
from object_stores import OffloadingRegion
from processes import run
from releases import V0_3_0
from verification import verify

MONTH_AGO_MS = int(time.time() - 30 * 86400) * 1000
KEEP = {
    "retentionPolicies": {"retentionTimeInMinutes": -1, "retentionSizeInMB": -1},
    "messageTTLInSeconds": 0,
    "deduplicationEnabled": True,
}


class Restore:
    def __init__(self, admin_url, namespace, *topics, name="first"):
        self.url, self.namespace = f"{admin_url}/meridian/v1/namespaces/{namespace}/restore", namespace
        self.order = {"id": name, "source": "file:///vault", "atMs": 1, "stage": "reserving", "startedAtMs": 0}
        self.order["topics"] = [f"persistent://{namespace}/{topic}" for topic in topics] or None

    def call(self, path="", body=None, status=None, method="POST", **query):
        content = {"data" if isinstance(body, bytes) else "json": body}
        query["startedAtMs"] = self.order["startedAtMs"]
        answer = requests.request(method, self.url + path, params=query, timeout=30, **content)
        assert answer.status_code in ([status] if status else [200, 204]), answer.text
        return answer.json() if answer.text else None

    def begin(self):
        self.call(body={"order": self.order})
        self.order = self.call(method="GET")
        return self

    def refusal(self):
        return self.call(body={"order": self.order}, status=409)["reason"]

    def create(self, topic, **fields):
        name = f"persistent://{self.namespace}/{topic}"
        self.call("/topics", {"name": name, "partitions": 0, "properties": {}, "schemas": []} | fields)

    def append(self, topic, numbers, status=None):
        """Message `n` has the value n and one of three keys, and was stored n seconds after the first."""
        body = b""
        for n in numbers:
            entry = wire.sized(wire.message({1: "shop", 2: n, 3: 1, 6: f"key-{n % 3}"})) + b"%d" % n
            body += struct.pack(">Iq", len(entry), MONTH_AGO_MS + 1000 * n) + entry
        return self.call(f"/topics/{topic}/entries", body, status, after=numbers[0]).get("entries")

    def subscribe(self, topic, acknowledged, status=None, **fields):
        own = {"name": "s", "properties": {"team": "a"}, "isReplicated": True, "isExempt": False, "partial": []}
        step = {"subscribe": {"subscription": own | {"acknowledged": acknowledged} | fields}}
        self.call(f"/topics/{topic}/steps", step, status)

    def finish(self, topic, compacted=False):
        step = {"finish": {"isCompacted": compacted, "isTerminated": False}}
        eventually(lambda: self.call(f"/topics/{topic}/steps", step)["isDone"])

    def open(self, logs, status=None):
        self.call("/open", self.order, status, logs=logs)


def values(client, topic, **options):
    reader = client.create_reader(topic, pulsar.MessageId.earliest, **options)
    return [int(reader.read_next(10_000).data()) for _ in iter(reader.has_message_available, False)]


@pytest.fixture(scope="module")
def region(tmp_path_factory):
    """Its defaults delete everything at once."""
    settings = {
        "ttlDurationDefaultInSeconds": 1,
        "managedLedgerMaxEntriesPerLedger": 3,
        "managedLedgerMinLedgerRolloverTimeMinutes": 0,
    }
    with OffloadingRegion(tmp_path_factory.mktemp("target"), **settings, **QUICK) as region:
        yield region.start()


def test_a_target_stays_closed_and_intact_until_it_opens(region):
    topic, path = "acme/new/t", "persistent/acme/new/t"
    restore = Restore(region.admin_url, "acme/new").begin()
    restore.create("t", policies={"deduplicationEnabled": True})
    assert [restore.append("t", range(*ends)) for ends in ((0, 4), (0, 2), (2, 6))] == [4, 4, 6]
    restore.append("t", range(7, 9), status=409)
    region.kill()
    region.start()
    region.admin("POST", f"{path}/trim")
    assert restore.begin().append("t", range(5, 10)) == 10
    restore.subscribe("t", [[0, 2], [3, 8]])
    restore.subscribe("t", [[0, 11]], status=400)
    restore.subscribe("t", [], name="pulsar.dedup", status=405)
    restore.finish("t", compacted=True)

    for method, where, body in [
        ("DELETE", f"{path}?force=true", None),
        ("DELETE", f"{path}/truncate", None),
        ("DELETE", f"{path}/subscription/__compaction", None),
        ("POST", f"{path}/subscription/s/skip_all", None),
        ("PUT", f"{path}/subscription/other", None),
        ("PUT", f"{path}2", None),
        ("PUT", f"{path}2/partitions", 2),
        ("DELETE", f"schemas/{topic}/schema", None),
    ]:
        assert "until its restore" in region.admin(method, where, body, ok=[503])["reason"]
    sent = requests.post(f"{region.admin_url}/topics/{path}", json={"messages": [{"payload": "0"}]}, timeout=30)
    assert "until its restore" in sent.text
    assert "Another restore" in Restore(region.admin_url, "acme/new", name="second").refusal()
    eventually(lambda: "abandon-restore" in run("doctor", "--admin-url", region.admin_url, code=1))

    restore.create("t", policies=KEEP)
    restore.open(logs=2, status=409)
    restore.open(logs=1)
    restore.open(logs=1)
    restore.append("t", [10], status=412)
    assert "already exists" in restore.refusal()
    with contextlib.closing(region.client()) as client:
        assert values(client, topic, is_read_compacted=True) == [7, 8, 9]
        client.create_producer(topic, producer_name="shop").send(b"10", sequence_id=0)
        assert values(client, topic) == list(range(11))
        consumer = client.subscribe(topic, "s")
        assert [int(consumer.receive(10_000).data()) for _ in range(4)] == [2, 8, 9, 10]
    assert region.admin("GET", f"{path}/subscription/s/properties") == {"team": "a"}
    region.admin("POST", f"{path}/subscription/s/resetcursor/{MONTH_AGO_MS + 3500}")
    assert region.admin("GET", f"{path}/stats")["subscriptions"]["s"]["msgBacklog"] == 7


@pytest.mark.parametrize("namespace, topics", [("public/default", ["t", "p"]), ("public/whole", [])])
def test_abandoning_deletes_only_what_was_restored(region, namespace, topics):
    region.admin("PUT", "persistent/public/default/live", ok=(204, 409))
    assert "never overwrites" in Restore(region.admin_url, "public/default", "live").refusal()
    first = Restore(region.admin_url, namespace, *topics).begin()
    schema = {"version": 4, "type": 1, "data": "", "properties": {}, "timestampMs": 1, "isDeleted": False}
    first.create("t", schemas=[schema])
    first.create("p", partitions=2)
    first.append("p-partition-1", range(3))
    assert region.admin("GET", f"schemas/{namespace}/t/schema")["version"] == 4
    with contextlib.closing(region.client()) as client:
        client.create_producer("public/default/live").send(b"1")
    first.call(method="DELETE")
    first.open(logs=3, status=412)
    assert region.admin("GET", "persistent/public/default") == ["persistent://public/default/live"]
    assert "public/whole" not in region.admin("GET", "namespaces/public")

    second = Restore(region.admin_url, namespace, *topics).begin()
    second.create("p", partitions=3)
    first.append("p-partition-1", [0], status=412)
    assert second.append("p-partition-1", [0]) == 1
    second.call(method="DELETE")


def test_a_running_backup_saves_the_old_entries_of_a_restored_topic(region, tmp_path):
    vault, wait = Vault(tmp_path), ["backup", "status", "public/saved", "--wait", "--admin-url", region.admin_url]
    region.admin("PUT", "namespaces/public/saved")
    vault.enable(region.admin_url, "public/saved")
    run(*wait)
    abandoned = Restore(region.admin_url, "public/saved", "t").begin()
    abandoned.create("t", partitions=2)
    abandoned.append("t-partition-0", range(3))
    abandoned.call(method="DELETE")
    restore = Restore(region.admin_url, "public/saved", "t").begin()
    restore.create("t", policies=KEEP)
    restore.append("t", range(10))
    restore.finish("t")
    restore.open(logs=1)
    run(*wait)
    run("backup", "disable", "public/saved", "--admin-url", region.admin_url)
    vault.restore(region.admin_url, "public/again")
    with contextlib.closing(region.client()) as client:
        assert values(client, "public/again/t") == list(range(10))


def test_an_ambiguous_schema_version_gets_its_aliases_back(region):
    restore = Restore(region.admin_url, "public/schemas").begin()
    # The Python client defines its string schema as `null`.
    schema = {"version": 0, "data": "bnVsbA==", "properties": {}, "timestampMs": 1, "isDeleted": False}
    for _ in range(2):
        restore.create("t", schemas=[schema | {"type": 1}, schema | {"type": 8}], policies=KEEP)
    restore.finish("t")
    restore.open(logs=1)
    with contextlib.closing(region.client()) as client:
        consumer = client.subscribe("public/schemas/t", "s", schema=pulsar.schema.StringSchema())
        client.create_producer("public/schemas/t", schema=pulsar.schema.StringSchema()).send("a")
        alias = consumer.receive(10_000)._message.int_schema_version()
    assert alias >= 1 << 52
    for version in (0, alias):
        assert region.admin("GET", f"schemas/public/schemas/t/schema/{version}")["type"] == "STRING"


@V0_3_0.required
def test_an_earlier_release_serves_a_topic_only_after_its_restore(tmp_path):
    with OffloadingRegion(tmp_path) as region:
        restore = Restore(region.start().admin_url, "public/new").begin()
        restore.create("t", policies=KEEP)
        restore.append("t", range(3))
        region.stop()
        region.start(binary=V0_3_0.binary).admin("PUT", "persistent/public/new/t/subscription/s", ok=(400, 404, 500))
        region.stop()
        region.start()
        restore.finish("t")
        restore.open(logs=1)
        region.stop()
        with contextlib.closing(region.start(binary=V0_3_0.binary).client()) as client:
            assert values(client, "public/new/t") == [0, 1, 2]


def test_a_restored_topic_replicates_once_it_opens(tmp_path):
    mesh, orders = Mesh(tmp_path), "demo/orders"
    path = f"persistent/{orders}/t"
    try:
        mesh.up()
        for name in mesh.names:
            mesh.admin(name, "POST", f"namespaces/{orders}/retention", KEEP["retentionPolicies"])
            mesh.admin(name, "POST", f"namespaces/{orders}/replicationStartAt", "latest")
        mesh.admin("eu", "POST", f"namespaces/{orders}/replication", ["eu"])
        mesh.admin("eu", "PUT", path)
        restore = Restore(mesh.admin_url("us"), orders, "t")
        eventually(lambda: "already exists in region eu" in restore.refusal())
        mesh.admin("eu", "DELETE", f"{path}?force=true")
        mesh.admin("eu", "POST", f"namespaces/{orders}/replication", mesh.names)

        restore.begin().create("t")
        restore.append("t", range(10))
        restore.subscribe("t", [[0, 2], [3, 8]])
        assert mesh.admin("us", "GET", f"{path}/stats")["replication"] == {}
        restore.finish("t")
        restore.open(logs=1)
        eventually(lambda: mesh.admin("eu", "GET", f"{path}/stats")["subscriptions"]["s"]["msgBacklog"] == 3)
        with contextlib.closing(mesh.client("eu")) as client:
            eventually(lambda: values(client, f"{orders}/t") == list(range(10)))
        verify(orders, f"--data={mesh.data}")
    finally:
        mesh.down()
