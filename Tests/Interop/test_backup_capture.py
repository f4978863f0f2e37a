"""What a backup copies of topics that are trimmed, compacted, offloaded, unloaded or deleted."""

import concurrent.futures
import contextlib
import datetime
import itertools
import json
import os
import time

import pulsar
import pytest

from backups import QUICK, Vault, publish, read_all
from meridian import BINARY, eventually
from object_stores import EAGER, OffloadingRegion
from processes import run
from test_backup_rounds import covered, drill, status
from test_offload import publish as publish_ledgers
from test_offload import wait_until_only_offloaded
from test_topic_lifecycle import joined

CURSOR = "pulsar.replica.backup"
NO_RETENTION = {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0}
FOREVER = {"retentionTimeInMinutes": -1, "retentionSizeInMB": -1}
NUMBERS = itertools.count()


@pytest.fixture(scope="module")
def broker(tmp_path_factory):
    with OffloadingRegion(tmp_path_factory.mktemp("broker"), **QUICK) as region:
        yield region.start()


@pytest.fixture
def vault(tmp_path):
    return Vault(tmp_path)


@pytest.fixture
def name(broker):
    name = f"public/n{next(NUMBERS)}"
    broker.admin("PUT", f"namespaces/{name}")
    yield name
    broker.admin("DELETE", f"namespaces/{name}/backup", ok=(204, 404))


def now():
    return datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")


@contextlib.contextmanager
def outage(vault, admin, name):
    away = vault.key.with_name("away")
    vault.key.rename(away)
    eventually(lambda: vault.key.name in status(admin, name)["problem"])
    yield
    away.rename(vault.key)


def entries_after_trimming(region, topic):
    region.admin("PUT", f"persistent/{topic}/unload")
    region.admin("POST", f"persistent/{topic}/trim")
    return region.admin("GET", f"persistent/{topic}/internalStats")["numberOfEntries"]


def topic_records(region, name):
    """Stops the region. Each load of a topic changes its record."""
    region.stop()
    dump = region.directory / f"dump{next(NUMBERS)}"
    run("metadata", "dump", dump, "--from", f"rocksdb://{region.directory}/data/metadata")
    return [
        line for line in dump.read_text().splitlines() if json.loads(line).get("key", "").startswith(f"/topics/{name}/")
    ]


def test_unsaved_messages_outlast_truncation_and_deletion(broker, vault, name):
    admin, topic = broker.admin_url, f"{name}/t"
    vault.enable(admin, name)
    covered(admin, name)
    with outage(vault, admin, name):
        publish(broker.url, topic, [b"a", b"b"])
        broker.admin("DELETE", f"persistent/{topic}/truncate")
        broker.admin("DELETE", f"persistent/{topic}/subscription/{CURSOR}", ok=(404,))
        assert entries_after_trimming(broker, topic) == 2
        stats = broker.admin("GET", f"persistent/{topic}/stats")
        assert (stats["subscriptions"], stats["replication"], stats["backlogSize"]) == ({}, {}, 0)
        refusal = broker.admin("DELETE", f"persistent/{topic}?force=true", ok=(503,))
        assert "until it is backed up" in refusal["reason"]
        publish(broker.url, topic, [b"c"])
        before = now()
    eventually(lambda: broker.admin("DELETE", f"persistent/{topic}?force=true") is None)
    broker.admin("PUT", f"persistent/{topic}/subscription/s")
    publish(broker.url, topic, [b"again"])
    covered(admin, name)
    vault.restore(admin, f"{name}-old", "--at", before)
    vault.restore(admin, f"{name}-new")
    assert [read_all(broker.url, f"{name}-{age}/t") for age in ("old", "new")] == [[b"a", b"b", b"c"], [b"again"]]


def test_unloaded_topics_skip_at_the_limit_and_disable_releases_them(broker, vault, name):
    admin = broker.admin_url
    vault.enable(admin, name, "--max-backlog", "1M")
    covered(admin, name)
    with outage(vault, admin, name):
        publish(broker.url, f"{name}/idle", [os.urandom(700_000)])
        broker.admin("PUT", f"persistent/{name}/idle/unload")
        publish(broker.url, f"{name}/busy", [os.urandom(700_000)])
        eventually(lambda: status(admin, name)["holes"])
        eventually(lambda: entries_after_trimming(broker, f"{name}/idle") == 0)
        publish(broker.url, f"{name}/idle", [b"kept"])
        assert entries_after_trimming(broker, f"{name}/idle") == 1
        run("backup", "disable", name, "--admin-url", admin)
        eventually(lambda: entries_after_trimming(broker, f"{name}/idle") == 0)
        assert CURSOR not in broker.admin("GET", f"persistent/{name}/idle/internalStats")["cursors"]


def test_a_base_has_the_keys_that_only_the_view_keeps(broker, vault, name):
    admin, topic = broker.admin_url, f"{name}/table"
    broker.admin("POST", f"namespaces/{name}/compactionThreshold", 1 << 30)
    with contextlib.closing(broker.client()) as client:

        def write_and_compact(**values):
            producer = client.create_producer(topic, batching_enabled=False)
            for key, value in values.items():
                producer.send(value, partition_key=key)
            producer.close()
            broker.admin("PUT", f"persistent/{topic}/compaction")
            eventually(lambda: broker.admin("GET", f"persistent/{topic}/compaction")["status"] == "SUCCESS")

        write_and_compact(a=b"1", b=b"2", c=b"3")
        eventually(lambda: entries_after_trimming(broker, topic) == 0)
        broker.admin("PUT", f"persistent/{topic}/unload")
        vault.enable(admin, name)
        write_and_compact(a=b"", b=b"4")
        covered(admin, name)
        vault.restore(admin, f"{name}-copy")
        reader, table = (
            client.create_reader(f"{name}-copy/table", pulsar.MessageId.earliest, is_read_compacted=True),
            [],
        )
        while reader.has_message_available():
            table.append(reader.read_next(20_000).data())
    assert table == [b"3", b"4"]


@drill
def test_a_pending_deletion_of_a_namespace_survives_a_kill(vault, tmp_path):
    name = "public/doomed"
    with OffloadingRegion(tmp_path / "a", **QUICK) as region:
        region.start().admin("PUT", f"namespaces/{name}")
        region.admin("PUT", f"persistent/{name}/t/partitions", 2)
        vault.enable(region.admin_url, name)
        covered(region.admin_url, name)
        with outage(vault, region.admin_url, name):
            for index in range(2):
                publish(region.url, f"{name}/t-partition-{index}", [b"%d" % index])
            before = now()
            region.admin("DELETE", f"namespaces/{name}?force=true", ok=(503,))
            region.kill()
        region.start()
        eventually(lambda: region.admin("PUT", f"namespaces/{name}") is None, within=60)
        vault.restore(region.admin_url, name, "--at", before)
        assert [read_all(region.url, f"{name}/t-partition-{index}") for index in range(2)] == [[b"0"], [b"1"]]


@drill
def test_a_deletion_from_another_region_waits_for_the_messages_and_their_schema(vault, tmp_path):
    name = "demo/orders"
    with joined(tmp_path, us=BINARY, eu=BINARY) as (us, eu), contextlib.closing(eu.client()) as client:
        eu.admin("POST", f"namespaces/{name}/retention", NO_RETENTION)
        vault.enable(eu.admin_url, name)
        covered(eu.admin_url, name)
        producer = client.create_producer(f"{name}/t", schema=pulsar.schema.StringSchema())
        producer.send("last")
        producer.close()
        before = now()
        eventually(lambda: "t" in us.topics())
        us.delete("delete", "t", "--force")
        eventually(lambda: "t" not in eu.topics())
        covered(eu.admin_url, name)
        vault.restore(eu.admin_url, "demo/copy", "--at", before)
        assert read_all(eu.url, "demo/copy/t") == [b"last"]
        assert eu.admin("GET", "schemas/demo/copy/t/schema")["type"] == "STRING"


@drill
def test_offloaded_ledgers_are_copied(vault, tmp_path):
    name, tier = "public/default", tmp_path / "tier"
    settings = {"managedLedgerOffloadDriver": "filesystem", "fileSystemURI": f"file://{tier}"}
    with OffloadingRegion(tmp_path / "a", **QUICK | EAGER | settings) as region:
        region.start().admin("POST", f"namespaces/{name}/retention", FOREVER)
        region.admin("PUT", f"namespaces/{name}/offloadThreshold", 0)
        payloads = publish_ledgers(region, f"{name}/t")
        wait_until_only_offloaded(region, f"{name}/t")
        vault.enable(region.admin_url, name)
        covered(region.admin_url, name)
    tier.rename(tmp_path / "lost")
    with OffloadingRegion(tmp_path / "b") as region:
        vault.restore(region.start().admin_url, "public/copy")
        assert read_all(region.url, "public/copy/t") == payloads


@drill
def test_a_stalled_backup_skips_before_the_disk_fills(vault, tmp_path):
    name, disk = "public/default", os.statvfs(tmp_path)
    used = disk.f_blocks - disk.f_bfree
    limit = round(used / (used + disk.f_bavail) + 0.015, 3)
    with OffloadingRegion(tmp_path / "a", diskUsageThreshold=limit, **QUICK) as region:
        vault.enable(region.start().admin_url, name)
        covered(region.admin_url, name)
        with outage(vault, region.admin_url, name):
            publish(region.url, f"{name}/t", [os.urandom(2 << 20)])
            (hole,) = eventually(lambda: status(region.admin_url, name)["holes"])
            assert "disk" in hole["reason"]
            eventually(lambda: entries_after_trimming(region, f"{name}/t") == 0)
        assert "untilMs" in covered(region.admin_url, name)["holes"][0]


@drill
def test_idle_topics_are_saved_once_and_then_stay_unloaded(vault, tmp_path):
    name, count = "public/default", 300
    with OffloadingRegion(tmp_path / "a", maxLoadedTopics=100, topicIdleUnloadSeconds=1, **QUICK) as region:
        admin = region.start().admin_url
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda n: region.admin("PUT", f"persistent/{name}/t{n}/subscription/s"), range(count)))
        vault.enable(admin, name)
        covered(admin, name)
        with outage(vault, admin, name):
            region.admin("PUT", f"persistent/{name}/t7/subscription/late")
            region.admin("PUT", f"persistent/{name}/t7/unload")
        covered(admin, name)
        before = topic_records(region, name)
        covered(region.start().admin_url, name)
        region.admin("POST", f"namespaces/{name}/maxProducersPerTopic", 7)
        covered(admin, name)
        assert len(before) == count and topic_records(region, name) == before
        vault.restore(region.start().admin_url, "public/copy")
        assert len(region.admin("GET", "persistent/public/copy")) == count
        assert sorted(region.admin("GET", "persistent/public/copy/t7/subscriptions")) == ["late", "s"]


@drill
def test_a_namespace_with_many_unsaved_topics_is_deleted_in_few_rounds(vault, tmp_path):
    name, count = "public/default", 250
    with OffloadingRegion(tmp_path / "a", maxLoadedTopics=100, backupIntervalSeconds=300) as region:
        vault.enable(region.start().admin_url, name)
        covered(region.admin_url, name)
        with contextlib.closing(region.client()) as client, concurrent.futures.ThreadPoolExecutor(8) as pool:

            def send(number):
                with contextlib.closing(client.create_producer(f"t{number}", batching_enabled=False)) as producer:
                    producer.send(b"last")

            list(pool.map(send, range(count)))
        before, start = now(), time.monotonic()
        region.admin("DELETE", f"namespaces/{name}?force=true")
        print(f"deleted {count} topics in {time.monotonic() - start:.1f} s, {len(vault.manifests())} manifests")
        assert len(vault.manifests()) < 30
        vault.restore(region.admin_url, name, "--at", before)
        assert len(region.admin("GET", f"persistent/{name}")) == count
        assert read_all(region.url, f"{name}/t99") == [b"last"]
