"""Topic compaction with the real client and real processes."""

import contextlib
import subprocess

import pulsar
import pytest

from meridian import BINARY, Region, eventually, quiet
from processes import run
from releases import V0_1_0
from verification import verify

EARLIEST = pulsar.InitialPosition.Earliest


@pytest.fixture
def client(region):
    with contextlib.closing(region.client()) as client:
        yield client


def path(topic):
    return topic.replace("://", "/")


def publish(client, topic, pairs, batch=1, **options):
    producer = client.create_producer(
        topic,
        batching_enabled=batch > 1,
        batching_max_messages=max(2, batch),
        batching_max_publish_delay_ms=60_000,
        block_if_queue_full=True,
        **options,
    )
    for key, value in pairs:
        producer.send_async(value.encode(), None, partition_key=key)
    producer.flush()
    producer.close()


def drain(reader):
    pairs = []
    while reader.has_message_available():
        message = reader.read_next(20_000)
        pairs.append((message.partition_key(), message.data().decode()))
    return pairs


def read(client, topic, compacted=True, start=pulsar.MessageId.earliest, **options):
    with contextlib.closing(client.create_reader(topic, start, is_read_compacted=compacted, **options)) as reader:
        return drain(reader)


def subscribe(client, topic):
    # Without batch index acknowledgements, this client never acknowledges a batch of which it skipped a part.
    return client.subscribe(topic, "s", initial_position=EARLIEST, is_read_compacted=True, batch_index_ack_enabled=True)


def wait(admin, topic):
    eventually(lambda: admin("GET", f"{path(topic)}/compaction")["status"] == "SUCCESS", within=60, what="compaction")


def compact(admin, topic):
    admin("PUT", f"{path(topic)}/compaction")
    wait(admin, topic)


def trim(admin, topic):
    """Removes the log, so that only the compacted view is left."""
    admin("PUT", f"{path(topic)}/unload")

    def is_empty():
        admin("POST", f"{path(topic)}/trim")
        return admin("GET", f"{path(topic)}/internalStats")["numberOfEntries"] == 0

    eventually(is_empty, what="the log is trimmed")


@pytest.mark.parametrize("batch", [1, 4])
@pytest.mark.parametrize("codec", ["NONE", "LZ4", "ZLib", "ZSTD", "SNAPPY"])
def test_the_latest_message_of_each_key_remains(region, client, topic, codec, batch):
    long = "x" * 200
    pairs = [("a", "1"), ("b", long), ("a", "2"), ("c", "1"), (None, "no key"), ("d", "1"), ("a", "3"), ("c", "")]
    publish(client, topic, pairs, batch, compression_type=getattr(pulsar.CompressionType, codec))
    assert region.admin("GET", f"{path(topic)}/compaction") == {"status": "NOT_RUN", "lastError": ""}
    compact(region.admin, topic)
    assert read(client, topic) == [("b", long), ("d", "1"), ("a", "3")]
    with contextlib.closing(client.create_reader(topic, pulsar.MessageId.earliest)) as uncompacted:
        assert [uncompacted.read_next(20_000).data().decode() for _ in range(3)] == ["1", long, "2"]
    publish(client, topic, [("b", ""), ("d", "2")], batch)
    assert read(client, topic) == [("b", long), ("d", "1"), ("a", "3"), ("b", ""), ("d", "2")]
    compact(region.admin, topic)
    assert read(client, topic) == [("a", "3"), ("d", "2")]


def test_an_empty_view_has_no_message_available(region, client, topic):
    publish(client, topic, [("a", "1"), ("a", "")])
    compact(region.admin, topic)
    with contextlib.closing(client.create_reader(topic, pulsar.MessageId.earliest, is_read_compacted=True)) as reader:
        assert not reader.has_message_available()
        publish(client, topic, [("b", "1")])
        assert reader.read_next(20_000).partition_key() == "b"


def test_a_subscription_keeps_its_place_in_the_view_of_a_trimmed_log(region, client, topic):
    publish(client, topic, [(f"k{number % 6}", str(number)) for number in range(20)] + [("k1", "")], batch=4)
    compact(region.admin, topic)
    trim(region.admin, topic)
    assert read(client, topic, compacted=False) == []

    consumer = subscribe(client, topic)
    messages = [consumer.receive(20_000) for _ in range(5)]
    assert [message.data() for message in messages] == [b"14", b"15", b"16", b"17", b"18"]
    for message in messages[:2]:
        consumer.acknowledge(message)
    consumer.close()
    region.admin("PUT", f"{path(topic)}/unload")
    consumer = subscribe(client, topic)
    assert consumer.receive(20_000).data() == b"16"
    consumer.seek(pulsar.MessageId.earliest)
    assert consumer.receive(20_000).data() == b"14"
    with contextlib.closing(client.create_reader(topic, pulsar.MessageId.latest, is_read_compacted=True)) as reader:
        reader.seek(1)
        assert len(drain(reader)) == 5


def test_a_reset_by_time_reaches_the_view_and_a_skip_does_not_drop_it(region, client, topic):
    publish(client, topic, [("a", "1"), ("b", "2")])
    compact(region.admin, topic)
    trim(region.admin, topic)
    client.subscribe(topic, "s").close()
    publish(client, topic, [("c", "3")])
    region.admin("PUT", f"{path(topic)}/unload")
    region.admin("POST", f"{path(topic)}/subscription/s/resetcursor/1")
    refusal = region.admin("POST", f"{path(topic)}/subscription/s/skip/1", ok=range(400, 500))
    assert "compacted view" in refusal["reason"]
    consumer = subscribe(client, topic)
    assert [consumer.receive(20_000).data() for _ in range(3)] == [b"1", b"2", b"3"]


@pytest.mark.parametrize("batch", [1, 3])
def test_removed_messages_do_not_stay_in_a_backlog(region, client, topic, batch):
    publish(client, topic, [("a", "1"), ("b", "1"), ("a", "2"), ("c", "1"), ("a", "3"), ("c", "")], batch)
    compact(region.admin, topic)
    consumer = subscribe(client, topic)
    for _ in range(2):
        consumer.acknowledge(consumer.receive(20_000))
    eventually(lambda: region.admin("GET", f"{path(topic)}/stats")["subscriptions"]["s"]["msgBacklog"] == 0)


def test_chunked_messages_stay_whole(region, client, topic):
    old, new = "o" * (6 << 20), "n" * (6 << 20)
    publish(client, topic, [("a", old), ("a", new), ("b", "1")], chunking_enabled=True)
    for _ in range(2):
        compact(region.admin, topic)
        assert read(client, topic) == [("a", new), ("b", "1")]
        publish(client, topic, [("b", "1")])


def test_encrypted_messages(region, client, topic, tmp_path):
    private, public = tmp_path / "private.pem", tmp_path / "public.pem"
    subprocess.run(["openssl", "genrsa", "-traditional", "-out", private, "2048"], check=True, capture_output=True)
    subprocess.run(["openssl", "rsa", "-in", private, "-pubout", "-out", public], check=True, capture_output=True)
    keys = pulsar.CryptoKeyReader(str(public), str(private))
    options = {"encryption_key": "key", "crypto_key_reader": keys}
    publish(client, topic, [("a", "1"), ("a", "2")], **options)
    publish(client, topic, [("b", "1"), ("b", "2"), ("c", "1")], batch=3, **options)
    publish(client, topic, [("c", "")])
    compact(region.admin, topic)
    # The batch cannot be opened, so the tombstone that follows it must stay.
    assert read(client, topic, crypto_key_reader=keys) == [("a", "2"), ("b", "1"), ("b", "2"), ("c", "1"), ("c", "")]


def test_commands_statistics_and_deleting_the_view(region, client, topic):
    url = ("--admin-url", region.admin_url)
    publish(client, topic, [("a", "1"), ("a", "2"), ("b", "1")])
    run("topics", "compact", topic, *url)
    status = subprocess.check_output([BINARY, "topics", "compaction-status", "-w", topic, *url], text=True)
    assert status == "Compaction was a success\n"
    stats = region.admin("GET", f"{path(topic)}/stats")
    assert stats["compaction"]["lastCompactionRemovedEventCount"] == 1
    assert stats["compaction"]["lastCompactionSucceedTimestamp"] > 0
    assert stats["subscriptions"]["__compaction"]["msgBacklog"] == 0
    assert region.admin("GET", f"{path(topic)}/internalStats")["compactedLedger"]["entries"] == 2
    assert region.admin("GET", f"{path(topic)}/subscriptions") == ["__compaction"]
    with pytest.raises(pulsar.PulsarException):
        client.subscribe(topic, "__compaction")
    region.admin("DELETE", f"{path(topic)}/subscription/__compaction")
    assert region.admin("GET", f"{path(topic)}/internalStats")["compactedLedger"]["ledgerId"] == -1
    assert len(read(client, topic)) == 3


def test_a_table_view_of_a_partitioned_topic_with_a_threshold(region, client, topic):
    region.admin("PUT", f"{path(topic)}/partitions", 2)
    publish(client, topic, [(f"k{number % 10}", str(number)) for number in range(100)] + [("k0", "")])
    run("topics", "set-compaction-threshold", topic, "--threshold", "100", "--admin-url", region.admin_url)
    for index in range(2):
        wait(region.admin, f"{topic}-partition-{index}")
    assert region.admin("GET", f"{path(topic)}/compaction")["status"] == "SUCCESS"
    region.admin("POST", path(topic).replace("persistent/", "schemas/", 1) + "/schema", {"type": "STRING"})
    view = client.create_table_view(topic, schema=pulsar.schema.StringSchema())
    assert len(view) == 9 and view.get("k3") == "93"


def test_a_killed_compaction_is_invisible_and_resumes(tmp_path, topic):
    settings = tmp_path / "broker.conf"
    settings.write_text("topicCompactionMaxKeysPerPass=500\ndefaultRetentionTimeInMinutes=0\n")
    pairs = [(f"k{number % 5000}", str(number)) for number in range(15_000)]
    region = Region(tmp_path).start(f"--config={settings}")
    try:
        with contextlib.closing(region.client()) as client:
            publish(client, topic, pairs, batch=100)
        region.admin("PUT", f"{path(topic)}/compaction")
        region.admin("PUT", f"{path(topic)}/compaction", ok=(409,))
        for _ in range(2):
            region.kill()
            region.start(f"--config={settings}")
            entries = region.admin("GET", f"{path(topic)}/internalStats")["compactedLedger"]["entries"]
            assert entries in (-1, 50)
        wait(region.admin, topic)
        region.kill()
        region.start(f"--config={settings}")
        with contextlib.closing(region.client()) as client:
            assert read(client, topic) == pairs[-5000:]
    finally:
        region.stop()


@V0_1_0.required
def test_the_earlier_release_stores_a_threshold_and_then_refuses_the_compacted_topic(tmp_path, topic):
    pairs = [(f"k{number % 3}", str(number)) for number in range(30)]
    region = Region(tmp_path).start(binary=V0_1_0.binary)
    try:
        with contextlib.closing(region.client()) as client:
            client.subscribe(topic, "keep").close()
            publish(client, topic, pairs)
        region.admin("POST", f"{path(topic)}/compactionThreshold", 100)
        region.stop()

        region.start()
        eventually(lambda: region.admin("GET", f"{path(topic)}/internalStats")["compactedLedger"]["entries"] == 3)
        region.stop()

        region.start(binary=V0_1_0.binary)
        for method, end in [("GET", "/internalStats"), ("POST", "/trim"), ("DELETE", "?force=true")]:
            region.admin(method, path(topic) + end, ok=range(400, 600))
        client = pulsar.Client(region.url, operation_timeout_seconds=1, logger=quiet())
        with contextlib.closing(client), pytest.raises(pulsar.PulsarException):
            client.create_producer(topic)
        region.stop()

        with contextlib.closing(region.start().client()) as client:
            assert read(client, topic) == pairs[-3:]
            assert read(client, topic, compacted=False) == pairs
    finally:
        region.stop()


def test_each_region_compacts_by_itself_and_replication_loses_nothing(mesh, orders):
    def us(*arguments):
        return mesh.admin("us", *arguments)

    def eu(*arguments):
        return mesh.admin("eu", *arguments)

    pairs = [(f"k{number % 3}", str(number)) for number in range(30)]
    with contextlib.closing(mesh.client("us")) as near, contextlib.closing(mesh.client("eu")) as far:
        far.subscribe(orders, "keep").close()
        # Only a new copy of a compacted topic would get the subscription `__compaction`.
        publish(near, orders, pairs[:1])
        eventually(lambda: read(far, orders) == pairs[:1], what="eu has the first message")
        mesh.wan("us", "eu", "--cut")
        try:
            publish(near, orders, pairs[1:])
            compact(us, orders)
            us("PUT", f"{path(orders)}/unload")
            us("POST", f"{path(orders)}/trim")
            assert read(near, orders) == pairs[-3:]
        finally:
            mesh.wan("us", "eu", "--heal")
        eventually(lambda: read(far, orders) == pairs, within=60, what="eu has every message")
        assert "__compaction" not in eu("GET", f"{path(orders)}/subscriptions")
        compact(eu, orders)
        assert read(far, orders) == pairs[-3:]
        publish(near, orders, pairs[:1])
        verify(orders, "--data", mesh.data)


@pytest.mark.parametrize("origin", ["us", "eu"])
def test_a_moved_reader_gets_what_only_its_old_region_has_compacted_away(mesh, orders, origin):
    def us(*arguments):
        return mesh.admin("us", *arguments)

    pairs = [("kept", "0")] + [("k", str(number)) for number in range(1, 6)]
    with contextlib.closing(mesh.client("us")) as near, contextlib.closing(mesh.client("eu")) as far:
        far.subscribe(orders, "keep").close()
        with contextlib.closing(near.create_reader(orders, pulsar.MessageId.earliest)) as reader:
            publish(near if origin == "us" else far, orders, pairs)
            ids = [reader.read_next(20_000).message_id() for _ in pairs]
        eventually(lambda: read(far, orders) == pairs, what="eu has every message")
        compact(us, orders)
        us("POST", f"{path(orders)}/retention", {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0})
        trim(us, orders)
        assert read(near, orders, compacted=False) == []
        assert read(far, orders, compacted=False, start=ids[1]) in (pairs[1:], pairs[2:])


def test_grouped_acknowledgements_of_the_view_are_replicated(mesh, orders):
    def backlog():
        return mesh.admin("eu", "GET", f"{path(orders)}/stats")["subscriptions"].get("s", {}).get("msgBacklog")

    with contextlib.closing(mesh.client("us")) as near:
        options = {"initial_position": EARLIEST, "replicate_subscription_state_enabled": True}
        near.subscribe(orders, "s", **options).close()
        publish(near, orders, [(f"k{number // 2}", str(number)) for number in range(6)])
        eventually(lambda: backlog() == 6, what="eu has the subscription and the messages")
        compact(lambda *arguments: mesh.admin("us", *arguments), orders)
        consumer = near.subscribe(orders, "s", is_read_compacted=True, **options)
        for message in [consumer.receive(20_000) for _ in range(3)]:
            consumer.acknowledge(message)
        eventually(lambda: backlog() == 0, what="eu delivers none of the older values")


def test_latest_inclusive_is_the_newest_surviving_message(region, client, topic):
    def latest(inclusive):
        return read(client, topic, start=pulsar.MessageId.latest, start_message_id_inclusive=inclusive)

    publish(client, topic, [("a", "1"), ("b", "1"), ("c", "1"), ("c", "")])
    compact(region.admin, topic)
    assert (latest(True), latest(False)) == ([("b", "1")], [])
    trim(region.admin, topic)
    assert (latest(True), latest(False)) == ([("b", "1")], [])


@pytest.mark.parametrize("batch, in_log", [(1, 0), (4, 0), (1, 3)])
def test_individual_acknowledgements_in_the_view_last(region, client, topic, batch, in_log):
    def visit(keeping):
        """The values before a new last message."""
        publish(client, topic, [("end", "end")])
        values = []
        with contextlib.closing(subscribe(client, topic)) as consumer:
            while "end" not in values:
                message = consumer.receive(20_000)
                values.append(message.data().decode())
                if values[-1] not in keeping:
                    consumer.acknowledge(message)
        return "".join(values[:-1])

    pairs = [(f"k{number}", value) for number in range(10) for value in ("old", str(number))]
    publish(client, topic, pairs, batch)
    compact(region.admin, topic)
    trim(region.admin, topic)
    tail = "abc"[:in_log]
    publish(client, topic, zip(tail, tail))
    assert visit(keeping=["2", "7", "b"]) == "0123456789" + tail
    assert visit(keeping=["2"]) == "27" + tail[1:2]
    assert visit(keeping=["2"]) == "2"
    region.admin("PUT", f"{path(topic)}/unload")
    assert visit(keeping=["2"]) == "2"
    compact(region.admin, topic)
    assert visit(keeping=[]) == "2"
    assert visit(keeping=[]) == ""
