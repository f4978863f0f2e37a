"""What backlogs count, and what their quotas evict."""

import contextlib

import pytest

import transaction_frames as frames
from meridian import Region, eventually


def start(region):
    (region.directory / "broker.conf").write_text(
        "transactionCoordinatorEnabled=true\nbrokerDeduplicationEntriesInterval=100\n"
    )
    return region.start(f"--config={region.directory}/broker.conf")


@pytest.fixture(scope="module")
def region(tmp_path_factory):
    region = start(Region(tmp_path_factory.mktemp("quotas")))
    yield region
    region.stop()


def connect(region):
    return contextlib.closing(frames.Client(region.pulsar_port))


def admin(region, method, topic, route, body=None):
    return region.admin(method, f"{topic.replace('://', '/')}/{route}", body)


def backlog(region, topic, name="nightly"):
    stats = admin(region, "GET", topic, "stats")
    return stats["subscriptions"][name]["msgBacklog"], stats["backlogSize"]


def fill(region, topic, count):
    """Returns the size of the backlog."""
    admin(region, "PUT", topic, "subscription/nightly")
    with contextlib.closing(region.client()) as client:
        producer = client.create_producer(topic, batching_enabled=False, block_if_queue_full=True)
        for _ in range(count):
            producer.send_async(b"x" * 100, None)
        producer.flush()
    return backlog(region, topic)[1]


def evictions(region, topic):
    return [line for line in (region.directory / "log").read_text().splitlines() if "evicted" in line and topic in line]


@pytest.mark.parametrize("policy", ["consumer_backlog_eviction", "producer_exception"])
def test_the_transactions_of_one_subscription_are_no_backlog_of_another(region, topic, policy):
    def snapshot_has_records():
        position = admin(region, "GET", topic, "internalStats")["cursors"]["pulsar.dedup"]["markDeletePosition"]
        return int(position.split(":")[1]) > 100

    size = fill(region, topic, 100)
    admin(region, "POST", topic, "backlogQuota", {"limitSize": 2 * size, "policy": policy})
    with connect(region) as client:
        work = client.subscribe(topic)
        for number in range(100):
            # The last records are then found by the replay.
            if number == 90:
                eventually(snapshot_has_records)
            transaction = client.begin_acknowledging(topic)
            assert client.acknowledge(work, client.receive(work).position, transaction) is None
            assert client.commit(transaction) is None
    stats = admin(region, "GET", topic, "stats")
    assert stats["msgInCounter"] == 100 and stats["storageSize"] > 2 * size
    assert backlog(region, topic) == (100, size)
    for stop in (region.kill, region.stop):
        stop()
        start(region)
        assert backlog(region, topic) == (100, size)
    region.admin("GET", "brokers/backlog-quota-check")
    with connect(region) as client:
        assert len(client.visible(topic, client.subscribe(topic, "nightly"))) == 100
    assert not evictions(region, topic)


def test_eviction_removes_little_more_than_the_excess_and_is_logged(region, topic):
    limit = fill(region, topic, 1000) * 99 // 100
    admin(region, "POST", topic, "backlogQuota", {"limitSize": limit, "policy": "consumer_backlog_eviction"})
    (line,) = eventually(lambda: evictions(region, topic))
    left, size = backlog(region, topic)
    assert 935 <= left <= 945 and size < limit
    assert "subscription=nightly" in line and f"entries={1000 - left}" in line


def test_eviction_by_age_is_logged(region, topic):
    fill(region, topic, 1)
    quota = {"limitTime": 1, "policy": "consumer_backlog_eviction"}
    admin(region, "POST", topic, "backlogQuota?backlogQuotaType=message_age", quota)
    (line,) = eventually(lambda: region.admin("GET", "brokers/backlog-quota-check") or evictions(region, topic))
    assert "quota=message_age" in line and backlog(region, topic) == (0, 0)
