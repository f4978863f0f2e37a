"""Dynamic settings, the shutdown route, and warnings about ignored input, in a region of two brokers."""

import contextlib
import json

import pulsar
import pytest
import requests

from load import connect
from meridian import eventually
from processes import Cluster, run


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(
        tmp_path_factory.mktemp("dynamic"),
        retentionCheckIntervalInSeconds=1,
        maxProducersPerTopic=5,
        enablePackagesManagement=True,
    ) as up:
        yield up


@pytest.fixture
def client(cluster):
    with contextlib.closing(connect(cluster.url)) as client:
        yield client


@contextlib.contextmanager
def overriding(cluster, **values):
    """Changes settings at broker 0, and waits until broker 1 has applied them."""

    def change(method, paths):
        expected = cluster.log(1).count("dynamic setting\n") + len(values)
        for path in paths:
            cluster.admin(method, f"brokers/configuration/{path}")
        eventually(lambda: cluster.log(1).count("dynamic setting\n") >= expected)

    change("POST", [f"{key}/{value}" for key, value in values.items()])
    try:
        yield
    finally:
        change("DELETE", values)


def topic_at(cluster, broker, name):
    cluster.admin("PUT", f"namespaces/public/{name}?bundles=1")
    cluster.cli("bundles", "transfer", f"public/{name}", "0x00000000_0xffffffff", "--to", cluster.names[broker])
    return f"persistent://public/{name}/t"


def test_limits_reach_a_loaded_topic_of_another_broker_and_revert_to_the_file(cluster, client):
    topic = topic_at(cluster, 1, "limits")
    applied = "persistent/public/limits/t/maxProducers?applied=true"
    producer = client.create_producer(topic)
    attempts = [
        lambda: client.create_producer(topic),
        lambda: client.create_producer(topic + "-new"),
        lambda: client.subscribe(topic, "keys", pulsar.ConsumerType.KeyShared),
        lambda: client.subscribe(topic, "properties", properties={"key": "value"}),
    ]
    limits = {"subscriptionKeySharedEnable": False, "maxConsumerMetadataSize": 7, "forceDeleteNamespaceAllowed": False}
    with overriding(cluster, maxProducersPerTopic=1, allowAutoTopicCreation=False, **limits):
        assert cluster.admin("GET", applied, at=1) == 1
        assert cluster.call("DELETE", "namespaces/public/limits?force=true", at=1).status_code == 405
        for attempt in attempts:
            with pytest.raises(pulsar.PulsarException) as refusal:
                attempt()
            assert refusal.type is not pulsar.Timeout
        producer.send(b"still connected")
    assert cluster.admin("GET", applied, at=1) == 5
    for attempt in attempts:
        attempt()


@pytest.mark.parametrize("key", ["brokerPublisherThrottlingMaxByteRate", "dispatchThrottlingRatePerTopicInByte"])
def test_a_rate_holds_connected_clients_until_it_is_deleted(cluster, client, key):
    topic = topic_at(cluster, 1, key)
    consumer, producer = client.subscribe(topic, "s"), client.create_producer(topic)
    with overriding(cluster, **{key: 1}):
        producer.send(bytes(10_000))
        consumer.receive(20_000)
        producer.send_async(b"held", lambda *_: None)
        with pytest.raises(pulsar.Timeout):
            consumer.receive(500)
    assert consumer.receive(20_000).data() == b"held"


def test_a_default_reaches_an_unloaded_topic(cluster):
    cluster.admin("PUT", "persistent/public/default/unused")
    cluster.admin("PUT", "persistent/public/default/unused/unload")
    retention = {"defaultRetentionTimeInMinutes": 0, "defaultRetentionSizeInMB": 0}
    with overriding(cluster, brokerDeleteInactiveTopicsMaxInactiveDurationSeconds=1, **retention):
        eventually(
            lambda: "persistent://public/default/unused" not in cluster.admin("GET", "persistent/public/default")
        )


def test_bundles_follow_the_settings(cluster, client):
    with overriding(cluster, defaultNumberOfNamespaceBundles=1):
        cluster.admin("PUT", "namespaces/public/split", at=1)
    producers = [client.create_producer(f"public/split/t{number}") for number in range(6)]
    assert cluster.admin("GET", "namespaces/public/split/bundles")["numBundles"] == 1
    with overriding(cluster, loadBalancerNamespaceBundleMaxTopics=len(producers) - 1):
        eventually(lambda: cluster.admin("GET", "namespaces/public/split/bundles")["numBundles"] > 1)


@pytest.mark.parametrize("path", ["nope/1", "clusterName/x", "superUserRoles/me", "maxProducersPerTopic/many"])
def test_bad_changes_are_refused(cluster, path):
    assert cluster.call("POST", f"brokers/configuration/{path}").status_code == 412
    assert cluster.admin("GET", "brokers/configuration/values") == {}


def test_ignored_input_is_logged_and_printed(cluster):
    warning = "enablePackagesManagement is ignored: package management is not supported"
    check = ["config", "check", "--role", "broker", "--config", cluster.directory / "broker.json"]
    assert warning in cluster.log(0) and warning in run(*check) and warning in run(*check, "--strict", code=1)
    for _ in range(3):
        cluster.admin("POST", "namespaces/public/default/delayedDelivery", {"active": True, "tickTime": 5})
    assert cluster.log(0).count("tickTime is not used") == 1


def test_a_broker_stops_on_request_and_restarts_with_the_stored_values(cluster, client):
    topic = topic_at(cluster, 1, "shutdown")
    producer = client.create_producer(topic)
    cluster.cli("brokers", "update-dynamic-config", "-c", "maxProducersPerTopic", "-v", "-1")
    url = f"http://127.0.0.1:{cluster.proxy('proxy')[2]}/admin/v2/brokers/shutdown?maxConcurrentUnloadPerSec=100"
    assert requests.post(url, timeout=30).status_code == 412
    assert requests.post(f"{url}&brokerId={cluster.names[1]}", timeout=30).status_code == 204
    assert cluster.running[1].wait(30) == 0
    producer.send(b"moved")
    cluster.start(1)
    eventually(lambda: cluster.serves() and len(cluster.admin("GET", "brokers")) == 2)
    settings = json.loads(cluster.cli("brokers", "get-runtime-config", cluster.names[1], "--json"))
    assert (settings["maxProducersPerTopic"], settings["webServicePort"]) == ("0", str(cluster.ports[1][2]))
    cluster.cli("brokers", "delete-dynamic-config", "-c", "maxProducersPerTopic")
