"""`backup restore` into a new region, after the region that wrote the backup has been destroyed."""

import contextlib
import datetime
import json
import random
import re
import shutil
import subprocess
import types

import pulsar
import pytest

from backups import QUICK, Vault, publish, read_all
from drills import IS_FULL
from meridian import BINARY, Mesh, eventually
from object_stores import OffloadingRegion
from processes import run
from transaction_frames import SHARED, Client, now_ms
from verification import verify

SHOP = "persistent/acme/shop"
LARGE = random.Random(1).randbytes(300_000)
MEDIUM = random.Random(2).randbytes(20_000)
ENCRYPTED_BATCH = {6: b"\xfe", 9: 80, 11: 2, 13: {1: "key", 2: b"wrapped"}}


def moment():
    """A time after everything so far, and before everything that follows."""
    ms = now_ms() + 1
    eventually(lambda: now_ms() > ms, every=0.002)
    return datetime.datetime.fromtimestamp((ms + 0.5) / 1000, datetime.UTC).isoformat(timespec="milliseconds")


def contents(region, topic, **options):
    with contextlib.closing(region.client()) as client:
        reader = client.create_reader(topic, pulsar.MessageId.earliest, **options)
        messages = [reader.read_next(20_000) for _ in iter(reader.has_message_available, False)]
        return [(m.partition_key(), m.data(), m.properties(), m.publish_timestamp()) for m in messages]


def write_before_the_base(source, client):
    source.admin("PUT", f"{SHOP}/table/subscription/s")
    table = client.create_producer("acme/shop/table", batching_enabled=False)
    for key, value in [("a", b"1"), ("b", b"2"), ("a", b"3"), ("c", b"4")]:
        table.send(value, partition_key=key)
    source.admin("PUT", f"{SHOP}/table/compaction")
    eventually(lambda: source.admin("GET", f"{SHOP}/table/compaction")["status"] == "SUCCESS")
    source.admin("POST", f"{SHOP}/table/subscription/s/skip_all")
    source.admin("PUT", f"{SHOP}/table/unload")
    source.admin("POST", f"{SHOP}/table/trim")
    source.admin("PUT", f"{SHOP}/parts/partitions", 3)
    source.admin("PUT", f"{SHOP}/parts/subscription/s")
    source.admin("POST", f"{SHOP}/parts/maxProducers", 7)
    source.admin("POST", f"{SHOP}/parts/permissions/reader", ["consume"])
    publish(source.url, "acme/shop/parts-partition-1", [MEDIUM])


def write_messages(source, client, frames):
    client.create_producer("acme/shop/table").send(b"", partition_key="b")
    source.admin("PUT", f"{SHOP}/mixed/subscription/s")
    mixed = client.create_producer("acme/shop/mixed", chunking_enabled=True, batching_enabled=False)
    mixed.send(LARGE, properties={"empty": ""})
    mixed.send(b"", partition_key="k\0ey")
    mixed.send(b"later", deliver_after=datetime.timedelta(days=1))
    client.create_producer("acme/shop/typed", schema=pulsar.schema.StringSchema()).send("old")
    source.admin("PUT", f"{SHOP}/secret/subscription/s")
    assert frames.send("persistent://acme/shop/secret", MEDIUM[:100], metadata=ENCRYPTED_BATCH) is None
    jobs = "persistent://acme/shop/jobs"
    consumer = frames.subscribe(jobs)
    for payload in (b"0", b"1", b"2", [b"3", b"4", b"5"]):
        assert frames.send(jobs, payload) is None
    entries = [frames.receive(consumer).position for _ in range(4)]
    for index, batch in [(0, None), (2, None), (3, (3, 0b101))]:
        assert frames.acknowledge(consumer, entries[index], batch=batch) is None


def commit_special_messages(frames):
    """One transaction acknowledges part of a batch, and sends chunks, an encrypted batch and a delayed message."""
    inputs, outputs = "persistent://acme/shop/batch", "persistent://acme/shop/special"
    consumer, _ = frames.subscribe(inputs), frames.subscribe(outputs)
    assert frames.send(inputs, [b"0", b"1", b"2"]) is None
    transaction = frames.begin(outputs, b"delayed", metadata={19: now_ms() + 86_400_000})
    for chunk in range(2):
        fields = {3: 1000 + chunk, 26: "uuid", 27: 2, 28: 4, 29: chunk}
        assert frames.send(outputs, b"c%d" % chunk, transaction, metadata=fields) is None
    assert frames.send(outputs, MEDIUM[:100], transaction, metadata=ENCRYPTED_BATCH) is None
    assert frames.add_subscription(transaction, inputs) is None
    assert frames.acknowledge(consumer, frames.receive(consumer).position, transaction, batch=(3, 0b110)) is None
    assert frames.commit(transaction) is None


def run_pipeline(frames):
    """Returns a time at which one transaction was committed, one aborted and one open."""
    inputs, outputs = "persistent://acme/shop/in", "persistent://acme/shop/out"
    consumer, transactions = frames.subscribe(inputs), []
    frames.subscribe(outputs)
    for payload in (b"open", b"committed", b"aborted"):
        assert frames.send(inputs, payload) is None
        transactions.append(frames.begin(outputs, payload))
        assert frames.add_subscription(transactions[-1], inputs) is None
        assert frames.acknowledge(consumer, frames.receive(consumer).position, transactions[-1]) is None
    assert (frames.commit(transactions[1]), frames.abort(transactions[2])) == (None, None)
    middle = moment()
    assert frames.commit(transactions[0]) is None
    return middle


@pytest.fixture(scope="module")
def saved(tmp_path_factory):
    directory = tmp_path_factory.mktemp("saved")
    saved = types.SimpleNamespace(vault=Vault(directory))
    settings = QUICK | {"maxMessageSize": 100_000, "transactionCoordinatorEnabled": "true"}
    with OffloadingRegion(directory / "source", **settings) as source:
        client = source.start().client()
        source.admin("PUT", "clusters/denied", {"serviceUrl": source.admin_url, "brokerServiceUrl": source.url})
        source.admin("PUT", "tenants/acme", {"allowedClusters": [source.name]})
        source.admin("PUT", "namespaces/acme/shop", {"message_ttl_in_seconds": 200_000, "max_consumers_per_topic": 9})
        source.admin("POST", "namespaces/acme/shop/permissions/writer", ["produce"])
        write_before_the_base(source, client)
        saved.vault.enable(source.admin_url, "acme/shop", "--location", source.name)
        status = ["backup", "status", "acme/shop", "--admin-url", source.admin_url, "--json"]
        eventually(lambda: json.loads(run(*status)).get("windowEndMs"))
        with contextlib.closing(Client(source.pulsar_port)) as frames:
            write_messages(source, client, frames)
            commit_special_messages(frames)
            saved.middle, saved.mixed = run_pipeline(frames), contents(source, "acme/shop/mixed")
        client.create_producer("acme/shop/table").send(b"5", partition_key="c")
        client.create_producer("acme/shop/private").send(b"here", disable_replication=True)
        client.close()
        source.admin("DELETE", f"{SHOP}/typed?force=true")
        saved.deleted = moment()
        source.admin("PUT", f"{SHOP}/typed/partitions", 2)
        source.admin("POST", "schemas/acme/shop/typed/schema", {"type": "INT32", "schema": "", "properties": {}})
        source.admin("POST", "namespaces/acme/shop/residencyDeny", ["denied"])
        run(*status, "--wait")
        source.kill()
    shutil.rmtree(directory / "source/data")
    return saved


def started(directory, name):
    region = OffloadingRegion(directory, ttlDurationDefaultInSeconds=1, backlogQuotaDefaultLimitSecond=1)
    region.name = name
    return region.start()


@pytest.fixture(scope="module")
def target(tmp_path_factory):
    with started(tmp_path_factory.mktemp("target"), "fresh") as region:
        yield region


def refusal(saved, target, *options, into="acme/refused"):
    return saved.vault.run("restore", "--into", into, "--admin-url", target.admin_url, *options, code=1)


def backlog(target, topic):
    with contextlib.closing(Client(target.pulsar_port)) as frames:
        return frames.visible(f"persistent://{topic}", frames.subscribe(f"persistent://{topic}"))


def table(target, namespace):
    return [row[:2] for row in contents(target, f"{namespace}/table", is_read_compacted=True)]


def test_a_time_in_the_middle(saved, target):
    output = saved.vault.restore(target.admin_url, "acme/middle", "--at", saved.middle)
    assert "Restored acme/middle in fresh" in output and "messageTTL = 200000" in output
    assert contents(target, "acme/middle/mixed") == saved.mixed and saved.mixed[0][1] == LARGE
    assert table(target, "acme/middle") == [("a", b"3"), ("c", b"4")]
    assert read_all(target.url, "acme/middle/out") == [b"committed"]
    assert backlog(target, "acme/middle/in") == [b"open", b"aborted"]
    with contextlib.closing(Client(target.pulsar_port)) as frames:
        assert frames.receive(frames.subscribe("persistent://acme/middle/batch")).ack_set == 0b110
        special, due = "persistent://acme/middle/special", [b"c0", b"c1", MEDIUM[:100]]
        assert frames.visible(special) == [b"delayed", *due]
        assert frames.visible(special, frames.subscribe(special, kind=SHARED)) == due
    assert read_all(target.url, "acme/middle/typed") == [b"old"]
    assert target.admin("GET", "schemas/acme/middle/typed/schema")["type"] == "STRING"
    assert [backlog(target, f"acme/middle/parts-partition-{n}") for n in range(3)] == [[], [MEDIUM], []]
    assert target.admin("GET", "persistent/acme/middle/parts/maxProducers") == 7
    policies = target.admin("GET", "namespaces/acme/middle")
    assert (policies["message_ttl_in_seconds"], policies["max_consumers_per_topic"]) == (0, 9)
    assert policies["residencyDeny"] == ["denied"]
    assert target.admin("GET", "persistent/acme/middle/parts/permissions") == {}
    assert "already exists" in refusal(saved, target, "--at", saved.middle, "--yes", into="acme/middle")


def test_the_end_of_the_window(saved, target):
    assert "--omit-restricted" in refusal(saved, target, "--yes")
    output = saved.vault.restore(target.admin_url, "other/end", "--omit-restricted", "--with-grants", "--json")
    assert json.loads(output)["result"] == "partial" and read_all(target.url, "other/end/private") == []
    assert table(target, "other/end") == [("a", b"3"), ("c", b"5")]
    assert read_all(target.url, "other/end/out") == [b"open", b"committed"]
    assert backlog(target, "other/end/in") == [b"aborted"]
    with contextlib.closing(Client(target.pulsar_port)) as frames:
        consumer = frames.subscribe("persistent://other/end/jobs")
        assert (frames.receive(consumer).payload, frames.receive(consumer).ack_set) == (b"1", 0b101)
        assert frames.visible("persistent://other/end/secret") == [MEDIUM[:100]]
    assert target.admin("GET", "persistent/other/end/typed/partitions")["partitions"] == 2
    assert target.admin("GET", "schemas/other/end/typed/schema")["type"] == "INT32"
    grants = target.admin("GET", "persistent/other/end/parts/permissions")
    assert grants == {"reader": ["consume"], "writer": ["produce"]}


def test_one_topic_into_an_existing_namespace(saved, target):
    saved.vault.restore(target.admin_url, "public/default", "--topic", "typed", "--at", saved.middle)
    assert target.admin("GET", "persistent/public/default") == ["persistent://public/default/typed"]
    assert read_all(target.url, "public/default/typed") == [b"old"]
    assert target.admin("GET", "persistent/public/default/typed/messageTTL?applied=true") == 0


def test_the_plan_names_what_one_topic_lacks(saved, target):
    plan = " ".join(saved.vault.restore(target.admin_url, "public/default", "--topic", "out", "--dry-run").split())
    assert "acknowledgements in other topics" in plan and "residency rules are not added" in plan
    assert "manifests are missing" not in plan


def test_refusals_change_nothing(saved, target, tmp_path):
    future = ["--at", "2100-01-01T00:00:00Z", "--topic", "jobs"]
    for options, reason in [
        (["--at", saved.middle], "add --yes"),
        (["--at", saved.deleted, "--topic", "typed"], "was deleted at"),
        (["--topic", "absent"], "has no topic"),
        (["--topic", "parts-partition-1"], "invalid topic"),
        (["--at", saved.middle, "--since", saved.deleted], "is after the time"),
        (future, "outside the backup's window"),
    ]:
        assert reason in refusal(saved, target, *options)
    assert "is partial" in saved.vault.restore(target.admin_url, "acme/refused", *future, "--partial", "--dry-run")
    target.admin("GET", "namespaces/acme/refused", ok=[404])
    with started(tmp_path, "denied") as denied:
        assert "residency rule" in refusal(saved, denied, "--at", saved.middle, "--yes")


def test_damage_leaves_a_restore_that_can_be_resumed_or_abandoned(saved, target):
    # The damage is in MEDIUM, which only the copy reads.
    topics = ["--topic", "table", "--topic", "parts"]
    originals = {pack: pack.read_bytes() for pack in saved.vault.path.glob("*/packs/[0-9]*")}
    pack = next(pack for pack, content in originals.items() if 20_000 < len(content) < 30_000)
    try:
        pack.write_bytes(originals[pack][:10_000] + bytes(16) + originals[pack][10_016:])
        for namespace in ("acme/resumed", "acme/abandoned"):
            output = refusal(saved, target, *topics, "--at", saved.middle, "--yes", into=namespace)
            assert f"{pack.name} is damaged" in output and "not complete" in output
            target.admin("PUT", f"persistent/{namespace}/table/subscription/new", ok=[503])
        pack.unlink()
        assert f"{pack.name} is missing" in refusal(saved, target, *topics, "--yes")
    finally:
        pack.write_bytes(originals[pack])
    assert "resuming" in saved.vault.restore(target.admin_url, "acme/resumed", *topics)
    assert table(target, "acme/resumed") == [("a", b"3"), ("c", b"4")]
    run("backup", "abandon-restore", "acme/abandoned", "--yes", "--admin-url", target.admin_url)
    target.admin("GET", "namespaces/acme/abandoned", ok=[404])


def test_the_printed_time_restores_all_that_was_just_deleted(tmp_path):
    """Retention is zero, and no regular round runs during the test."""
    vault, logs = Vault(tmp_path), ["idle", "parts-partition-0", "parts-partition-1", "busy"]
    with OffloadingRegion(tmp_path / "region") as region:
        region.start().admin("PUT", "namespaces/public/shop")
        region.admin("PUT", "persistent/public/shop/parts/partitions", 2)
        for log in logs[:2]:
            region.admin("PUT", f"persistent/public/shop/{log}/subscription/s")
            publish(region.url, f"public/shop/{log}", [log.encode()])
        vault.enable(region.admin_url, "public/shop")
        eventually(lambda: vault.manifests() and vault.series()[0]["windows"])
        publish(region.url, "public/shop/parts-partition-1", [b"parts-partition-1"])
        region.admin("DELETE", "persistent/public/shop/parts/partitions?force=true")
        eventually(lambda: len(vault.series()[0]["deletions"]) == 2, within=20)
        publish(region.url, "public/shop/busy", [b"busy"])
        region.admin("DELETE", "namespaces/public/shop?force=true")
        times = dict(re.findall(r"([^/ ]+), restore with --at (\S+)", vault.run("list")))
        assert times["shop"] in vault.restore(region.admin_url, "public/shop")
        vault.restore(region.admin_url, "public/shop", "--topic", "parts", "--at", times["parts-partition-1"])
        assert [read_all(region.url, f"public/shop/{log}") for log in logs] == [[log.encode()] for log in logs]
        run("namespaces", "set-retention", "public/shop", "--time=1d", "--size=1G", "--admin-url", region.admin_url)


@pytest.mark.skipif(not IS_FULL, reason="part of `make drills`")
def test_a_killed_restore_of_a_topic_that_another_region_deleted(tmp_path):
    mesh, vault, topic = Mesh(tmp_path), Vault(tmp_path), "demo/orders/t"
    admin, data, payloads = mesh.admin_url("us"), f"--data={mesh.data}", [b"%d" % n + LARGE for n in range(100)]
    try:
        mesh.up()
        mesh.admin("us", "POST", "namespaces/demo/orders/retention", {})
        vault.enable(admin, "demo/orders")
        eventually(lambda: vault.manifests() and vault.series()[0]["windows"])
        mesh.admin("us", "POST", f"schemas/{topic}/schema", {"type": "STRING", "schema": "", "properties": {}})
        publish(mesh.url("us"), topic, payloads)
        run("topics", "delete", topic, "--all-regions", "--force", "--admin-url", mesh.admin_url("eu"))
        eventually(lambda: mesh.admin("us", "GET", "persistent/demo/orders") == [])
        run("backup", "status", "demo/orders", "--wait", "--admin-url", admin)
        time = re.search(r"--at (\S+)", vault.run("list"))[1]

        command = [BINARY, "backup", "restore", vault.url, *vault.options, "--admin-url", admin, "--yes"]
        with subprocess.Popen([*command, "--into", "demo/copy", "--at", time], stdout=subprocess.DEVNULL) as killed:
            eventually(lambda: mesh.admin("us", "GET", "persistent/demo/copy/t/stats")["storageSize"], every=0.001)
            killed.kill()
        assert "resuming" in vault.restore(admin, "demo/copy")
        assert mesh.admin("us", "GET", "schemas/demo/copy/t/schema")["type"] == "STRING"
        run("replication", "enable", "demo/copy", "--regions", "us,eu", data)
        eventually(lambda: read_all(mesh.url("eu"), "demo/copy/t") == payloads, within=60)
        verify("demo/copy", data)

        vault.restore(admin, "demo/orders", "--topic", "t")
        assert read_all(mesh.url("us"), topic) == payloads
        verify("demo/orders", data)
    finally:
        mesh.down()


@pytest.mark.skipif(not IS_FULL, reason="part of `make drills`")
def test_a_topic_that_was_deleted_before_the_newest_base_needs_no_time(tmp_path):
    vault = Vault(tmp_path)
    with OffloadingRegion(tmp_path / "region", **QUICK) as region:
        region.start().admin("PUT", "namespaces/public/shop")
        region.admin("PUT", "persistent/public/shop/gone/subscription/s")
        publish(region.url, "public/shop/gone", [b"kept"])
        vault.enable(region.admin_url, "public/shop")
        eventually(lambda: vault.manifests() and vault.series()[0]["windows"])
        region.admin("DELETE", "persistent/public/shop/gone?force=true")
        eventually(lambda: vault.series()[0]["deletions"])
        vault.enable(region.admin_url, "public/shop", "--keep", "10s")
        eventually(lambda: vault.series()[0]["bases"] == 2, within=40, every=0.3)
        vault.enable(region.admin_url, "public/shop", "--keep", "1h")
        run("backup", "status", "public/shop", "--wait", "--admin-url", region.admin_url)
        vault.restore(region.admin_url, "public/copy", "--topic", "gone")
        assert read_all(region.url, "public/copy/gone") == [b"kept"]
