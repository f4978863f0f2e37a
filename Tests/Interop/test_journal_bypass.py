"""Large runs go straight to an entry log. They survive SIGKILL, and a rollback never skips them."""

import contextlib
import pathlib
import re
from unittest import mock

import pulsar
import pytest
import requests

from meridian import BINARY, Region, eventually, quiet
from releases import V0_2_0, V0_3_0, assert_runs

TOPIC = "persistent://public/default/large"


def payload(number):
    return number.to_bytes(4, "big") * 256


def metric(region, name):
    text = requests.get(region.admin_url + "/metrics", timeout=30).text
    return sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)", text, re.MULTILINE)))


def publish(region, count):
    with contextlib.closing(pulsar.Client(region.url, logger=quiet())) as client:
        client.subscribe(TOPIC, "keep").close()
        producer = client.create_producer(
            TOPIC, batching_enabled=True, batching_max_publish_delay_ms=60_000, block_if_queue_full=True
        )
        results = []
        for number in range(count):
            producer.send_async(payload(number), lambda result, _: results.append(result))
        producer.flush()
        eventually(lambda: len(results) == count, what="all receipts arrive")
        assert set(results) == {pulsar.Result.Ok}


def assert_whole(region, count):
    with contextlib.closing(pulsar.Client(region.url, logger=quiet())) as client:
        reader = client.create_reader(TOPIC, pulsar.MessageId.earliest)
        for number in range(count):
            assert reader.read_next(60_000).data() == payload(number)


@pytest.fixture
def region(tmp_path):
    region = Region(tmp_path)
    yield region
    region.stop()


def test_each_byte_of_a_replica_is_written_once(region):
    def written():
        text = pathlib.Path(f"/proc/{region.process.pid}/io").read_text()
        return int(re.search(r"^write_bytes: (\d+)", text, re.MULTILINE)[1])

    (region.directory / "conf").write_text("flushInterval=1000\n")
    region.start(f"--config={region.directory}/conf")
    before = written()
    publish(region, 40_000)
    eventually(lambda: metric(region, "bookie_write_cache_size") == 0, within=60, what="the flush")
    replicas = metric(region, "bookie_WRITE_BYTES")
    assert metric(region, "bookie_journal_meridian_bypassed_bytes") > 0.95 * replicas
    assert written() - before <= 1.3 * replicas


def publish_and_kill(region, count, binary=BINARY):
    """Leaves entries that only the journal names."""
    (region.directory / "conf").write_text("flushInterval=3600000\n")
    region.start(f"--config={region.directory}/conf", binary=binary)
    publish(region, count)
    assert metric(region, "bookie_journal_meridian_bypassed_bytes") > 0
    region.kill()


def test_entries_that_only_the_journal_names_survive_a_kill(region):
    publish_and_kill(region, 3000)
    if V0_2_0.is_available:
        # `start` would wait a minute for a process that has exited.
        with mock.patch.object(region, "is_serving", lambda: region.process.poll() is not None):
            assert region.start(binary=V0_2_0.binary).process.returncode != 0
        assert "only Meridian 0.3.0 or later can replay it" in (region.directory / "log").read_text()
    region.start()
    assert_whole(region, 3000)
    if V0_2_0.is_available:
        region.stop()
        region.start(binary=V0_2_0.binary)
        assert_whole(region, 3000)


@V0_3_0.required
@pytest.mark.parametrize("is_rollback", [False, True], ids=["upgrade", "rollback"])
def test_the_journal_of_a_killed_region_is_replayed_by_the_other_release(region, is_rollback):
    killed, replaying = (BINARY, V0_3_0.binary) if is_rollback else (V0_3_0.binary, BINARY)
    publish_and_kill(region, 3000, killed)
    region.start(binary=replaying)
    assert_runs(region.admin_url, replaying)
    assert_whole(region, 3000)
