"""Admin calls on topics and subscriptions. Unless noted, the expected values are those of Apache Pulsar 4.0.8."""

import os
import pathlib
import shutil
import subprocess
import zlib

import pulsar
import pytest
import requests

from meridian import Region, eventually


@pytest.fixture
def path(topic):
    return topic.replace("://", "/")


def call(region, method, path, body=None):
    return requests.request(method, f"{region.admin_url}/admin/v2/{path}", json=body, timeout=30)


def publish(region, topic, count):
    client = region.client()
    producer = client.create_producer(topic, batching_enabled=False)
    ids = [producer.send(b"%d" % n) for n in range(count)]
    client.close()
    return [{"ledgerId": one.ledger_id(), "entryId": one.entry_id()} for one in ids]


@pytest.mark.skipif("PULSAR_HOME" not in os.environ or not shutil.which("javac"), reason="needs PULSAR_HOME and javac")
def test_java_admin_client(region, topic):
    options = ["-ea", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", os.environ["PULSAR_HOME"] + "/lib/*"]
    source = pathlib.Path(__file__).with_name("TopicAdmin.java")
    subprocess.run(["java", *options, source, region.url, region.admin_url, topic], check=True, timeout=240)


def test_only_clients_and_a_backlog_need_force(region, topic, path):
    client = region.client()
    client.subscribe(topic, "s")
    assert region.admin("DELETE", path, ok=(412,))["reason"] == "Topic has 1 connected producers/consumers"
    client.close()
    publish(region, topic, 1)
    region.admin("PUT", f"{path}/unload")
    # Pulsar would delete the backlog.
    assert "backlog" in region.admin("DELETE", path, ok=(412,))["reason"]
    region.admin("POST", f"{path}/subscription/s/skip_all")
    region.admin("DELETE", f"{path}?allRegions=true", ok=(412,))
    region.admin("DELETE", path)
    assert region.admin("DELETE", path, ok=(404,))["reason"] == f"Topic {topic} not found"


def test_lists(region):
    space, bundle = "public/listed", "0x00000000_0x40000000"
    region.admin("PUT", f"namespaces/{space}")
    region.admin("PUT", f"persistent/{space}/__change_events/partitions", 1)
    region.admin("PUT", f"non-persistent/{space}/unused/partitions", 2)
    for domain in ("persistent", "non-persistent"):
        names = [f"{domain}://{space}/{name}" for name in ["__mine", *"abcdefgh"]]
        for name in names:
            region.admin("PUT", name.replace("://", "/"))
        assert region.admin("GET", f"{domain}/{space}") == names
        inside = [name for name in names if zlib.crc32(name.encode()) >> 30 == 0]
        assert inside and region.admin("GET", f"{domain}/{space}?bundle={bundle}") == inside
    assert region.admin("GET", f"non-persistent/{space}/{bundle}") == inside
    region.admin("GET", f"non-persistent/{space}/0x00000000_0x00000005", ok=(412,))
    assert region.admin("GET", f"persistent/{space}/partitioned") == []
    assert len(region.admin("GET", f"persistent/{space}/partitioned?includeSystemTopic=true")) == 1
    assert len(region.admin("GET", f"namespaces/{space}/topics?mode=ALL&includeSystemTopic=true")) == 21


def test_statuses_and_warnings(region, path):
    """The warnings are Meridian's own."""
    whole = f"{path}-whole"
    region.admin("PUT", f"{whole}/partitions", 2)
    for name in (path, whole):
        region.admin("PUT", f"{name}/subscription/s")
    for method, target, body, status, warning in [
        ("POST", f"{whole}/partitions", 1, 422, None),
        ("POST", f"{path}/partitions", 3, 409, None),
        ("POST", f"{path}/terminate/partitions", None, 405, None),
        ("POST", f"{whole}/subscription/s/analyzeBacklog", None, 405, None),
        ("POST", f"{path}/subscription/no/analyzeBacklog", None, 404, None),
        ("PUT", f"{whole}/subscription/no/properties", {}, 404, None),
        ("POST", f"{path}//dispatchRate", {}, 404, None),
        ("GET", f"{path}//stats", None, 200, None),
        ("POST", f"{whole}/maxMessageSize", 1024, 204, None),
        ("GET", f"{whole}-partition-0/maxMessageSize", None, 200, "no policies of its own"),
        ("POST", f"{path}/maxMessageSize", 999999999, 204, "broker's limit"),
        ("POST", f"{path}-no/maxProducers", 1, 204, "not found"),
        ("GET", f"{path}-no/properties", None, 200, "not found"),
        ("DELETE", f"{path}/permissions/no", None, 204, "Nothing was revoked"),
        ("PUT", f"{path}-shadow", {"PULSAR.SHADOW_SOURCE": "t"}, 204, "shadow topics"),
        (
            "PUT",
            f"{path}-shadows/partitions",
            {"partitions": 1, "properties": {"PULSAR.SHADOW_SOURCE": "t"}},
            204,
            "shadow topics",
        ),
        ("POST", f"{whole}/subscription/s/resetcursor", "earliest", 204, "every partition"),
        ("POST", f"{whole}/all_subscription/expireMessages/1", None, 204, "no backlog"),
    ]:
        answer = call(region, method, target, body)
        assert answer.status_code == status, target
        assert warning in answer.headers.get("Warning", "") if warning else "Warning" not in answer.headers, target


def test_reports(region, topic, path):
    region.admin("PUT", f"{path}/subscription/s")
    ids = publish(region, topic, 4)
    region.admin("POST", f"{path}/subscription/s/resetcursor", ids[0] | {"excluded": True})
    region.admin("POST", f"{path}/subscription/s/expireMessages", ids[2] | {"excluded": True})
    stats = region.admin("GET", f"{path}/stats")
    assert stats["subscriptions"]["s"]["type"] == "None"
    assert [stats["ownerBroker"]] == region.admin("GET", "brokers")
    info = region.admin("GET", f"{path}/internal-info")
    assert info["cursors"]["s"]["markDelete"] == ids[1]
    assert info["creationDate"] <= info["cursors"]["s"]["creationDate"] <= info["modificationDate"]
    backlog = region.admin("GET", f"{path}/backlog")
    assert (backlog["totalMessages"], backlog["messageBacklog"], list(backlog["cursorDetails"])) == (4, 2, ["s"])
    assert "state=OPEN" in region.admin("GET", f"{path}/internalStats?metadata=true")["ledgers"][0]["metadata"]
    end = region.admin("GET", f"{path}/messageid/9999999999999")
    region.admin("POST", f"{path}/subscription/s/resetcursor", end)
    assert region.admin("GET", f"{path}/backlog")["messageBacklog"] == 0


def test_non_persistent_subscription(region, path):
    path = f"non-{path}"
    region.admin("PUT", f"{path}/subscription/s", {"ledgerId": -1, "entryId": -1, "properties": {"a": "1"}})
    assert region.admin("GET", f"{path}/subscription/s/properties") == {"a": "1"}
    region.admin("PUT", f"{path}/subscription/s/properties", {"b": "2"})
    assert region.admin("GET", f"{path}/subscription/s/properties") == {"b": "2"}
    assert list(region.admin("GET", f"{path}/internalStats")["cursors"]) == ["s"]


def test_subscription_properties_survive_a_crash(tmp_path, topic, path):
    region = Region(tmp_path).start()
    try:
        region.admin("PUT", f"{path}/subscription/s")
        publish(region, topic, 2)
        for properties in ({"a": "1"}, {"b": "2"}):
            region.admin("PUT", f"{path}/subscription/s/properties", properties)
        region.admin("PUT", f"{path}/subscription/s/properties", {"large": "x" * 500_000}, ok=(400, 412))
        region.kill()
        region.start()
        stats = region.admin("GET", f"{path}/stats")["subscriptions"]["s"]
        assert (stats["subscriptionProperties"], stats["msgBacklog"]) == ({"b": "2"}, 2)
    finally:
        region.stop()


def test_dispatch_rate_of_one_subscription(region, topic, path):
    rate = {"dispatchThrottlingRateInMsg": 2, "dispatchThrottlingRateInByte": -1, "ratePeriodInSecond": 3600}
    region.admin("POST", f"{path}/slow/dispatchRate?isGlobal=true", rate)
    # A local limit for another subscription does not hide the global one.
    region.admin("POST", f"{path}/other/dispatchRate", rate)
    assert region.admin("GET", f"{path}/slow/dispatchRate?applied=true").items() >= rate.items()
    publish(region, topic, 10)
    client = region.client()
    consumers = [
        client.subscribe(topic, name, initial_position=pulsar.InitialPosition.Earliest) for name in ("slow", "fast")
    ]

    def sent(name):
        return region.admin("GET", f"{path}/stats")["subscriptions"][name]["msgOutCounter"]

    eventually(lambda: sent("fast") == 10 and sent("slow") > 0)
    assert sent("slow") <= 3
    region.admin("DELETE", f"{path}/slow/dispatchRate?isGlobal=true")
    assert [int(consumers[0].receive(20_000).data()) for _ in range(10)] == list(range(10))
    client.close()


def test_subscription_expiration_of_a_topic(region, path):
    """Pulsar 4.0.8 has this policy only for namespaces."""
    policy = f"{path}/subscriptionExpirationTime"
    region.admin("PUT", f"{path}/subscription/s")
    region.admin("POST", policy, -1, ok=(412,))
    region.admin("POST", f"{policy}?subscriptionExpirationTime=5")
    assert region.admin("GET", f"{policy}?applied=true") == 5
    region.admin("DELETE", policy)
    assert region.admin("GET", f"{policy}?applied=true") == 0
