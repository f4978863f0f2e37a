"""One mesh of Apache Pulsar (legacy) and Meridian (us, eu), with TLS and separate keys. Skipped unless PULSAR_HOME is set."""

import concurrent.futures
import contextlib
import os
import re
import shutil
import threading

import pulsar
import pytest

from guarded import PLUGIN
from meridian import eventually
from sites import Sites
from with_pulsar import FOLDER, Example

pytestmark = pytest.mark.skipif(
    "PULSAR_HOME" not in os.environ or not shutil.which("java"), reason="PULSAR_HOME is not set, or there is no Java"
)
EARLIEST = pulsar.InitialPosition.Earliest


def soon(check):
    return eventually(check, within=120, every=0.2)


@pytest.fixture(scope="module")
def mixed(tmp_path_factory):
    """The example after the guide's preparations, and a region that creates no topics in Pulsar."""
    mixed = Example(tmp_path_factory.mktemp("with-pulsar"))
    mixed.sites = Sites(
        mixed.directory, ["eu"], replicatorRoles="legacy=link", createTopicToRemoteClusterForReplication="false"
    )
    mixed.eu = mixed.sites.eu
    mixed.all = [mixed.legacy, mixed.us, mixed.eu]
    with contextlib.ExitStack() as stack:
        stack.callback(lambda: [cluster.kill() for cluster in mixed.all if cluster.process])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda cluster: cluster.start(), mixed.all))
        mixed.step("Run an application on Pulsar", f"{FOLDER}/README.md")
        mixed.step("Prepare Meridian")
        mixed.step("Prepare Pulsar")
        mixed.sites.add_context("us", mixed.us)
        mixed.sites.run("join", "us", "eu")
        for source, target in (mixed.eu, mixed.legacy), (mixed.legacy, mixed.eu):
            record = {"serviceUrl": target.admin_url, "brokerServiceUrl": target.url}
            record["authenticationPlugin"] = f"{PLUGIN}AuthenticationToken"
            record["authenticationParameters"] = f"token:{target.token('link')}"
            source.admin("PUT", f"clusters/{target.name}", record)
        for cluster in mixed.all:
            cluster.shared_client = stack.enter_context(contextlib.closing(cluster.client()))
        yield mixed


class Namespace:
    """A namespace in a tenant of its own."""

    def __init__(self, tenant, *clusters, **policies):
        self.name, self.clusters = f"{tenant}/ns", clusters
        self.path, self.topics = f"namespaces/{self.name}", f"persistent/{self.name}"
        self.names = [cluster.name for cluster in clusters]
        policies |= {"retention_policies": {"retentionTimeInMinutes": 60, "retentionSizeInMB": 100}}
        for cluster in clusters:
            cluster.admin("PUT", f"tenants/{tenant}", {"allowedClusters": self.names, "adminRoles": ["link"]})
            cluster.admin(
                "PUT", self.path, policies | {"replication_clusters": [cluster.name], "deduplicationEnabled": True}
            )

    def replicate(self):
        for cluster in self.clusters:
            cluster.admin("POST", f"{self.path}/replication", self.names)
        return self

    def partitions(self, cluster, topic):
        return cluster.admin("GET", f"{self.topics}/{topic}/partitions", ok=(200, 404)).get("partitions")

    def publish(self, cluster, topic):
        payloads = {os.urandom(8).hex().encode() for _ in range(20)}
        with contextlib.closing(cluster.shared_client.create_producer(f"{self.name}/{topic}")) as producer:
            for payload in payloads:
                producer.send(payload)
        return payloads

    def subscribe(self, cluster, topic):
        """Retries, because a restarted Pulsar can lose its bookie's registration for a while."""
        return contextlib.closing(
            soon(lambda: cluster.shared_client.subscribe(f"{self.name}/{topic}", "s", initial_position=EARLIEST))
        )

    def expect(self, cluster, topic, partitions, payloads):
        soon(lambda: self.partitions(cluster, topic) == partitions)
        with self.subscribe(cluster, topic) as consumer:
            assert {consumer.receive(120_000).data() for _ in payloads} == payloads

    def set_ttl(self, cluster, topic, seconds):
        cluster.admin("POST", f"{self.topics}/{topic}/messageTTL?isGlobal=true&messageTTL={seconds}")

    def policy(self, cluster, path):
        return cluster.admin("GET", f"{self.topics}/{path}?isGlobal=true")

    def expect_ttl(self, topic, seconds):
        soon(lambda: {self.policy(cluster, f"{topic}/messageTTL") for cluster in self.clusters} == {seconds})


def link(region):
    return next(link for link in region.admin("GET", "/meridian/v1/lag")["links"] if link["to"] == "legacy")


def warnings(region):
    return "\n".join(link(region).get("warnings", []))


def test_the_migration_guide(mixed):
    def orders(heading):
        return sorted(map(int, re.findall(r"^order-(\d)", mixed.step(heading), re.M)))

    def stats(cluster):
        return cluster.admin("GET", "persistent/acme/orders/created/partitioned-stats")

    def staleness():
        partitions = stats(mixed.us)["partitions"].values()
        return [copy.get("staleSeconds") for one in partitions for copy in one["subscriptions"]["billing"]["copies"]]

    mixed.step("Start replication")
    soon(lambda: stats(mixed.legacy)["replication"]["us"]["connected"] and len(stats(mixed.us)["partitions"]) == 2)
    soon(lambda: '"replicationBacklog" : 0' in mixed.step("Check both directions"))
    assert orders("Move the consumers") == [1, 2]
    assert orders("Move the producers") == [3]
    soon(lambda: staleness() == [0, 0])
    assert orders("Go back") == [4, 5]
    mixed.step("Stop replication")
    soon(lambda: not stats(mixed.legacy)["replication"])
    assert len(stats(mixed.legacy)["partitions"]) == len(stats(mixed.us)["partitions"]) == 2


def test_partitioned_topics_are_usable_on_the_other_side(mixed):
    us, legacy = mixed.us, mixed.legacy
    ns = Namespace("parts", us, legacy)
    us.admin("PUT", f"{ns.topics}/earlier/partitions", 2)
    payloads = ns.publish(us, "earlier")
    ns.replicate().expect(legacy, "earlier", 2, payloads)
    for source, target in (us, legacy), (legacy, us):
        payloads = set()
        for method, count in ("PUT", 2), ("POST", 4):
            source.admin(method, f"{ns.topics}/{source.name}/partitions", count)
            payloads |= ns.publish(source, source.name)
            ns.expect(target, source.name, count, payloads)
    creation = {"allowAutoTopicCreation": True, "topicType": "partitioned", "defaultNumPartitions": 3}
    us.admin("POST", f"{ns.path}/autoTopicCreation", creation)
    ns.expect(legacy, "auto", 3, ns.publish(us, "auto"))
    us.admin("PUT", f"non-{ns.topics}/live/partitions", 2)
    soon(lambda: legacy.admin("GET", f"non-{ns.topics}/live/partitions")["partitions"] == 2)


def test_partitions_are_compared_on_request(mixed):
    us, legacy = mixed.us, mixed.legacy
    ns, route = Namespace("compare", us, legacy), "replication?compareTopicPartitions=true"
    for topic in "t", "missing":
        us.admin("PUT", f"{ns.topics}/{topic}/partitions", 2)
    legacy.admin("PUT", f"{ns.topics}/t")
    for path in ns.path, f"{ns.topics}/t":
        assert "/t has 2 in us and 0 in legacy." in us.admin("POST", f"{path}/{route}", ns.names, ok=(409,))["reason"]
    assert us.admin("GET", f"{ns.path}/replication") == ["us"] and ns.partitions(legacy, "missing") is None
    us.admin("DELETE", f"{ns.topics}/t/partitions")
    us.admin("PUT", f"{ns.topics}/t")
    answer = us.call("POST", f"{ns.path}/{route}", ns.names)
    assert answer.status_code == 204 and "Warning" not in answer.headers


def test_local_only_partitions_wait_for_the_operator(mixed):
    ns = Namespace("local", mixed.us, mixed.legacy).replicate()
    payloads, before = set(), None
    for method, flag, count, reason in (
        ("PUT", "createLocalTopicOnly", 1, "does not exist in legacy (createLocalTopicOnly)"),
        ("POST", "updateLocalTopicOnly", 2, "is 2 in us and 1 in legacy"),
    ):
        mixed.us.admin(method, f"{ns.topics}/t/partitions?{flag}=true", count)
        payloads |= ns.publish(mixed.us, "t")
        soon(lambda reason=reason: reason in link(mixed.us)["reason"])
        assert ns.partitions(mixed.legacy, "t") == before
        mixed.legacy.admin(method, f"{ns.topics}/t/partitions?{flag}=true", before := count)
        ns.expect(mixed.legacy, "t", count, payloads)


def test_replication_waits_where_topics_may_not_be_created(mixed):
    eu, legacy = mixed.eu, mixed.legacy
    ns = Namespace("manual", eu, legacy)
    eu.admin("POST", f"{ns.path}/autoTopicCreation", {"allowAutoTopicCreation": False})
    eu.admin("PUT", f"{ns.topics}/out")
    inbound, outbound = ns.replicate().publish(legacy, "in"), ns.publish(eu, "out")
    ns.set_ttl(legacy, "in", 3600)
    soon(lambda: "createTopicToRemoteClusterForReplication=false" in link(eu)["reason"])
    for target, topic, payloads in (eu, "in", inbound), (legacy, "out", outbound):
        assert ns.partitions(target, topic) is None
        target.admin("PUT", f"{ns.topics}/{topic}")
        ns.expect(target, topic, 0, payloads)
    ns.expect_ttl("in", 3600)


def test_separate_partitions_are_reported_and_repaired(mixed):
    """A link that may only produce leaves the same topics in Pulsar as an earlier release does."""
    us, legacy = mixed.us, mixed.legacy
    ns = Namespace("repair", us, legacy)
    legacy.admin("POST", "tenants/repair", {"allowedClusters": ns.names, "adminRoles": []})
    legacy.admin("POST", f"{ns.path}/permissions/link", ["produce"])
    us.admin("PUT", f"{ns.replicate().topics}/t/partitions", 3)
    payloads = ns.publish(us, "t")
    ns.set_ttl(us, "t", 3600)
    soon(lambda: sum(legacy.admin("GET", f"{ns.topics}/t-partition-{i}/stats")["msgInCounter"] for i in range(3)) == 20)
    soon(lambda: "an admin of tenant repair" in warnings(us) and "produce and consume" in warnings(us))
    legacy.admin("POST", "tenants/repair", {"allowedClusters": ns.names, "adminRoles": ["link"]})
    soon(lambda: "#repair-separate-partitions" in mixed.shell("meridian lag || true"))
    creation = {"allowAutoTopicCreation": True, "topicType": "partitioned", "defaultNumPartitions": 1}
    legacy.admin("POST", f"{ns.path}/autoTopicCreation", creation)
    us.admin("POST", f"{ns.path}/maxConsumersPerTopic", 100)  # Any change of the namespace cuts the backoff short.
    ns.expect(legacy, "t", 3, payloads)
    ns.expect_ttl("t", 3600)
    soon(lambda: not warnings(us))


RATE = {"dispatchThrottlingRateInMsg": 500, "dispatchThrottlingRateInByte": 1 << 40, "ratePeriodInSecond": 2}
POLICIES = {
    "autoSubscriptionCreation": {"allowAutoSubscriptionCreation": False},
    "retention": {"retentionTimeInMinutes": 90, "retentionSizeInMB": -1},
    "backlogQuota": {"limitSize": 1 << 20, "limitTime": -1, "policy": "producer_exception"},
    "compactionThreshold": 1 << 33,
    "deduplicationEnabled": False,
    "deduplicationSnapshotInterval": 11,
    "delayedDelivery": {"active": True, "tickTime": 500, "maxDeliveryDelayInMillis": 9000},
    "dispatchRate": RATE,
    "inactiveTopicPolicies": {
        "inactiveTopicDeleteMode": "delete_when_no_subscriptions",
        "maxInactiveDurationSeconds": 9,
    },
    "maxConsumers": 12,
    "maxConsumersPerSubscription": 13,
    "maxMessageSize": 1400,
    "maxProducers": 15,
    "maxSubscriptionsPerTopic": 16,
    "maxUnackedMessagesOnConsumer": 17,
    "maxUnackedMessagesOnSubscription": 18,
    "persistence": {"bookkeeperEnsemble": 1, "bookkeeperWriteQuorum": 1, "bookkeeperAckQuorum": 1},
    "publishRate": {"publishThrottlingRateInMsg": 900, "publishThrottlingRateInByte": -1},
    "replicatorDispatchRate": RATE,
    "subscribeRate": {"subscribeThrottlingRatePerConsumer": 19, "ratePeriodInSecond": 20},
    "subscriptionDispatchRate": RATE,
    "subscriptionTypesEnabled": ["Key_Shared"],
    "s/dispatchRate": RATE,
}


def test_every_kind_of_global_policy_crosses_in_both_directions(mixed):
    ns = Namespace("kinds", mixed.us, mixed.legacy).replicate()
    for source, target in (mixed.us, mixed.legacy), (mixed.legacy, mixed.us):
        topic = source.name
        ns.expect(target, topic, 0, ns.publish(source, topic))
        for path, value in POLICIES.items():
            source.admin("POST", f"{ns.topics}/{topic}/{path}?isGlobal=true", value)
        ns.set_ttl(source, topic, 3600)
        ns.expect_ttl(topic, 3600)
        for path, value in POLICIES.items():
            found = ns.policy(target, f"{topic}/{path.replace('Quota', 'QuotaMap')}")
            if isinstance(value, dict):
                found = {key: found.get("destination_storage", found)[key] for key in value}
            assert found == value, (target.name, path)
        with contextlib.closing(target.client()) as client, pytest.raises(pulsar.NotAllowedError):
            client.subscribe(f"{ns.name}/{topic}", "s", pulsar.ConsumerType.Shared)


def test_global_policies_change_without_an_echo_or_a_system_topic(mixed):
    legacy, us, eu = mixed.all
    ns = Namespace("policies", *mixed.all)
    for cluster in mixed.all:
        cluster.admin("PUT", f"{ns.topics}/t")
    ns.set_ttl(legacy, "t", 1000)
    legacy.admin("POST", f"{ns.topics}/t/maxConsumers", 5)
    ns.replicate().expect_ttl("t", 1000)
    assert us.admin("GET", f"{ns.topics}/t/messageTTL?applied=true") == 1000
    assert us.admin("GET", f"{ns.topics}/t/maxConsumers?applied=true") == 0, "a local policy stays local"
    for source in mixed.all:
        ns.set_ttl(source, "t", 2000)
        ns.expect_ttl("t", 2000)
        source.admin("DELETE", f"{ns.topics}/t/messageTTL?isGlobal=true")
        ns.expect_ttl("t", None)
    ns.set_ttl(us, "t", 3000)
    ns.expect_ttl("t", 3000)
    legacy.admin("DELETE", f"{ns.topics}/t/policies")
    ns.expect_ttl("t", None)

    ns.expect(eu, "t", 0, ns.publish(us, "t"))
    assert "__change_events" not in mixed.sites.run("verify", ns.name, "--exclude", "legacy")
    assert "__change_events" not in mixed.sites.run("failover", "run", ns.name, "--to", "eu", "--yes")
    events = f"{ns.topics}/__change_events/stats"
    soon(lambda: [copy["replicationBacklog"] for copy in legacy.admin("GET", events)["replication"].values()] == [0, 0])
    # Pulsar wrote 6 events. Each of the other 5 changes is written once, unless the two regions race.
    assert 11 <= legacy.admin("GET", events)["msgInCounter"] <= 21
    assert us.admin("GET", f"{ns.topics}?includeSystemTopic=true") == [f"persistent://{ns.name}/t"]


def test_a_deletion_in_pulsar_keeps_the_regions_and_the_retention(mixed):
    us, legacy = mixed.us, mixed.legacy
    ns = Namespace("deletion", us, legacy).replicate()
    ns.expect(legacy, "t", 0, ns.publish(us, "t"))
    us.admin("POST", f"{ns.topics}/t/replication?isGlobal=true", ns.names)
    us.admin("POST", f"{ns.topics}/t/retention?isGlobal=true", POLICIES["retention"])
    ns.set_ttl(us, "t", 1000)
    ns.expect_ttl("t", 1000)
    legacy.admin("DELETE", f"{ns.topics}/t/policies")
    ns.expect_ttl("t", None)
    soon(lambda: all(ns.policy(cluster, "t/retention") == POLICIES["retention"] for cluster in ns.clusters))
    assert set(ns.policy(us, "t/replication")) == set(ns.names)
    legacy.admin("DELETE", f"{ns.topics}/t/retention?isGlobal=true")
    soon(lambda: ns.policy(us, "t/retention") is None)


def test_policies_cross_a_partitioned_and_compacted_system_topic(mixed):
    us, legacy = mixed.us, mixed.legacy
    creation = {"allowAutoTopicCreation": True, "topicType": "partitioned", "defaultNumPartitions": 2}
    ns = Namespace("compacted", us, legacy, autoTopicCreationOverride=creation).replicate()
    for topic in "abc":
        ns.expect(us, topic, 2, ns.publish(legacy, topic))
        ns.set_ttl(legacy, topic, 1000)
        ns.expect_ttl(topic, 1000)
    for topic in "bc":
        legacy.admin("DELETE", f"{ns.topics}/{topic}/policies")
        ns.expect_ttl(topic, None)
    for index in range(2):
        path = f"{ns.topics}/__change_events-partition-{index}/compaction"
        legacy.admin("PUT", path, ok=(204, 409))
        soon(lambda path=path: legacy.admin("GET", path)["status"] == "SUCCESS")
    for topic in "abc":
        ns.set_ttl(us, topic, 2000)
        ns.expect_ttl(topic, 2000)
    assert ns.partitions(us, "__change_events") is None


def test_policies_follow_the_direction_of_replication(mixed):
    us, legacy = mixed.us, mixed.legacy
    outbound, inbound = Namespace("outbound", us, legacy), Namespace("inbound", us, legacy)
    for ns, source, target in (outbound, us, legacy), (inbound, legacy, us):
        for cluster in ns.clusters:
            cluster.admin("PUT", f"{ns.topics}/a")
            cluster.admin("PUT", f"{ns.topics}/b")
        ns.set_ttl(target, "a", 1000)
        source.admin("POST", f"{ns.path}/replication", ns.names)
        ns.set_ttl(source, "b", 2000)
        ns.expect_ttl("b", 2000)
        assert ns.policy(source, "a/messageTTL") is None
    for topic in "ab":
        for cluster in legacy, us:
            cluster.admin("DELETE", f"{inbound.topics}/{topic}?force=true")
    us.admin("DELETE", inbound.path)


class Publisher(threading.Thread):
    """Publishes numbered messages under two keys, and waits for each receipt however long it takes."""

    def __init__(self, cluster, topic):
        super().__init__(name=cluster.name, daemon=True)
        self.producer = cluster.shared_client.create_producer(topic, producer_name=cluster.name, send_timeout_millis=0)
        self.count, self.stopped = 0, threading.Event()
        self.start()

    def run(self):
        while not self.stopped.wait(0.01):
            self.producer.send(f"{self.name} {self.count}".encode(), partition_key=str(self.count % 2))
            self.count += 1


@pytest.mark.parametrize("killed", ["us", "legacy"])
def test_sigkill_loses_nothing(mixed, killed):
    victim, survivor = (mixed.us, mixed.legacy) if killed == "us" else (mixed.legacy, mixed.us)
    ns = Namespace(f"kill-{killed}", *mixed.all).replicate()
    mixed.us.admin("PUT", f"{ns.topics}/t/partitions", 2)
    soon(lambda: all(ns.partitions(cluster, "t") == 2 for cluster in mixed.all))
    ns.set_ttl(victim, "t", 3600)
    ns.expect_ttl("t", 3600)
    publishers = [Publisher(cluster, f"{ns.name}/t") for cluster in mixed.all]

    def progress(but=None):
        goals = {publisher: publisher.count + 50 for publisher in publishers if publisher.name != but}
        soon(lambda: all(publisher.count >= goal for publisher, goal in goals.items()))

    try:
        progress()
        victim.kill()
        ns.set_ttl(survivor, "t", 7200)
        survivor.admin("PUT", f"{ns.topics}/new/partitions", 2)
        new = ns.publish(survivor, "new")
        progress(but=killed)
        victim.start()
        progress()
    finally:
        for publisher in publishers:
            publisher.stopped.set()
    soon(lambda: not any(publisher.is_alive() for publisher in publishers))

    sent = {(p.name, key): list(range(key, p.count, 2)) for p in publishers for key in (0, 1)}
    for cluster in mixed.all:
        received = {stream: [] for stream in sent}
        with ns.subscribe(cluster, "t") as consumer:
            while any(received[stream][-1:] != numbers[-1:] for stream, numbers in sent.items()):
                origin, number = consumer.receive(120_000).data().decode().split()
                received[origin, int(number) % 2].append(int(number))
        for (origin, key), numbers in received.items():
            # A crash makes Pulsar forget the source positions since its last deduplication snapshot.
            if cluster.name == killed == "legacy" != origin:
                numbers = list(dict.fromkeys(numbers))
            assert numbers == sent[origin, key], f"from {origin} in {cluster.name}"
    ns.expect(victim, "new", 2, new)
    ns.expect_ttl("t", 7200)
    soon(lambda: ns.set_ttl(victim, "t", 9000) is None)
    ns.expect_ttl("t", 9000)


def test_inspecting_a_link_to_pulsar(mixed):
    namespace = Namespace("inspected", mixed.us, mixed.legacy).replicate()
    namespace.publish(mixed.us, "t")
    soon(lambda: re.search(r"inspected/ns .* 1\.0x", mixed.sites.run("replication", "cost")))
    assert re.search(r"Extensions +none", mixed.sites.run("links", "show", "us:legacy"))
    tested = mixed.sites.run("links", "test", "us:legacy", "--namespace", namespace.name)
    assert "skip  admission" in tested and "ok    lookup" in tested
