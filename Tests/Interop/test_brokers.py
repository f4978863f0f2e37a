"""A region of several brokers as processes, with the real client."""

import itertools
import json
import re
import signal
import subprocess
import time
import zlib

import pulsar
import pytest

import wire
from load import Load, connect
from meridian import BINARY, Region, eventually, freeze
from processes import Cluster, run
from releases import V0_1_0
from topology import ROOT
from verification import verify


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("cluster"), loadBalancerNamespaceBundleMaxTopics=12) as cluster:
        yield cluster


@pytest.fixture
def space(cluster, request):
    """A namespace of this test alone, with two bundles at each broker."""
    name = f"public/{request.node.name}"
    cluster.admin("PUT", f"namespaces/{name}")
    for number, bundle in enumerate(owners(cluster, name)):
        cluster.cli("bundles", "transfer", name, bundle, "--to", cluster.names[number % 2])
    return name


def owners(cluster, space):
    return json.loads(cluster.cli("bundles", "list", space, "--json"))


def topics(space, domain="persistent"):
    """One in each of four bundles."""
    found = {zlib.crc32(name.encode()) >> 30: name for name in (f"{domain}://{space}/t{n}" for n in range(100))}
    return [found[bundle] for bundle in range(4)]


def path(topic):
    return topic.replace("://", "/")


def test_each_broker_leads_to_the_owner(cluster, space):
    assert [[cluster.owner(topic, at) for topic in topics(space)] for at in (0, 1)] == [[0, 1, 0, 1]] * 2
    far = path(topics(space)[1])
    cluster.admin("PUT", far)
    answer = cluster.call("GET", f"{far}/stats?excludeConsumers=true", allow_redirects=False)
    assert answer.status_code == 307
    assert answer.headers["Location"] == f"http://{cluster.names[1]}/admin/v2/{far}/stats?excludeConsumers=true"
    assert cluster.call("PUT", far).status_code == 409
    assert topics(space)[1] in cluster.call("GET", "/metrics?scope=region").text
    assert topics(space)[1] in cluster.admin("GET", "broker-stats/topics?scope=region")[space]
    assert cluster.admin("GET", "brokers") == sorted(cluster.names)
    assert json.loads(cluster.cli("brokers", "health", "--json")) == dict.fromkeys(cluster.names, "ok")


def test_a_partitioned_topic_is_administered_from_any_broker(cluster, space):
    topic = f"persistent://{space}/p"
    base = path(topic)
    cluster.admin("PUT", f"{base}/partitions", 4)
    cluster.admin("PUT", f"{base}/subscription/s", at=1)
    cluster.admin("POST", f"{base}/partitions", 8)
    assert {cluster.owner(f"{topic}-partition-{n}") for n in range(8)} == {0, 1}
    client = connect(cluster.url)
    producer = client.create_producer(topic, batching_enabled=False)
    for _ in range(16):
        producer.send(b"x")

    def backlog(at):
        return cluster.admin("GET", f"{base}/partitioned-stats", at=at)["subscriptions"]["s"]["msgBacklog"]

    assert backlog(0) == backlog(1) == 16
    cluster.admin("POST", f"{base}/subscription/s/skip_all")
    assert backlog(1) == 0
    cluster.admin("POST", f"{base}/subscription/s/resetcursor/0", at=1)
    assert backlog(0) == 16
    bundle = next(iter(owners(cluster, space)))
    inside = json.loads(cluster.cli("bundles", "topics", space, bundle, "--json"))
    cluster.admin("POST", f"namespaces/{space}/{bundle}/clearBacklog", at=1)
    assert inside and backlog(0) == 16 - 2 * len(inside)
    assert len(cluster.admin("GET", f"{base}/partitioned-internalStats")["partitions"]) == 8
    assert len(cluster.admin("GET", f"{base}/internal-info")["partitions"]) == 8
    cluster.admin("PUT", f"{base}/subscription/s/properties", {"a": "b"})
    parts = [f"{base}-partition-{n}/subscription/s" for n in range(8)]
    assert all(cluster.admin("GET", f"{part}/properties") == {"a": "b"} for part in parts)
    assert sum(cluster.admin("POST", f"{part}/analyzeBacklog")["messages"] for part in parts) == backlog(0)
    client.close()
    assert cluster.call("DELETE", f"{base}/partitions").status_code == 412
    cluster.admin("POST", f"{base}/subscription/s/skip_all")
    cluster.admin("DELETE", f"{base}/partitions", at=1)
    assert cluster.admin("GET", f"namespaces/{space}/topics") == []


def test_a_namespace_is_deleted_at_all_brokers(cluster, space):
    names = topics(space) + topics(space, "non-persistent")
    for at in (0, 1):
        for name in names:
            cluster.admin("PUT", path(name), at=at)
        assert cluster.admin("GET", f"namespaces/{space}/topics?mode=ALL", at=at) == sorted(names)
        assert cluster.call("DELETE", f"namespaces/{space}", at=at).status_code == 409
        cluster.admin("DELETE", f"namespaces/{space}?force=true", at=at)
        cluster.admin("PUT", f"namespaces/{space}", at=at)
        assert cluster.admin("GET", f"namespaces/{space}/topics?mode=ALL", at=at) == []


def test_splits_drains_and_restarts_repeat_nothing_even_without_deduplication(cluster, space):
    cluster.admin("POST", f"namespaces/{space}/deduplication", False)
    with Load(cluster.url, topics(space)) as load:
        cluster.cli("bundles", "split", space, "0x00000000_0x40000000", "--at", 16, "--at", 32)
        cluster.cli("bundles", "split", space, "0x40000000_0x80000000", "--unload")
        assert len(owners(cluster, space)) == 7
        cluster.cli("brokers", "drain", cluster.names[0])
        assert set(owners(cluster, space).values()) == {cluster.names[1]} and "drained" in cluster.cli(
            "brokers", "list"
        )
        assert "No other broker" in cluster.cli("brokers", "drain", cluster.names[1], code=1)
        cluster.cli("brokers", "undrain", cluster.names[0])
        for broker in (1, 0):
            load.flows()
            assert cluster.end(broker, signal.SIGTERM) == 0
            load.flows()
            cluster.start(broker)
            eventually(cluster.serves)
    load.verify(cluster.url)


def test_a_bundle_with_too_many_topics_is_split(cluster):
    cluster.admin("PUT", "namespaces/public/crowded?bundles=1")
    cluster.admin("PUT", "persistent/public/crowded/p/partitions", 16)
    eventually(lambda: len(owners(cluster, "public/crowded")) == 2)
    cluster.cli("bundles", "split", "public/crowded", "LARGEST", "--algorithm", "topic_count_equally_divide")
    sizes = [
        len(json.loads(cluster.cli("bundles", "topics", "public/crowded", b, "--json")))
        for b in owners(cluster, "public/crowded")
    ]
    assert sorted(sizes) == [4, 4, 8]


def test_rules_of_placement_take_effect(cluster, space):
    base = "clusters/us/namespaceIsolationPolicies"
    failover = {"policy_type": "min_available", "parameters": {"min_limit": "1", "usage_threshold": "80"}}
    policy = {"namespaces": [space], "primary": [cluster.names[1]], "auto_failover_policy": failover}
    assert cluster.call("POST", f"{base}/own", policy | {"primary": ["("]}).status_code == 400
    cluster.admin("POST", f"{base}/own", policy)
    eventually(lambda: set(owners(cluster, space).values()) == {cluster.names[1]})
    eventually(lambda: set(owners(cluster, "public/default").values()) == {cluster.names[0]})
    assert cluster.admin("GET", f"{base}/brokers/{cluster.names[1]}")["primary"]
    cluster.admin("DELETE", f"{base}/own")
    cluster.admin("POST", "clusters/us/failureDomains/a", {"brokers": cluster.names})
    assert cluster.call("POST", "clusters/us/failureDomains/b", {"brokers": cluster.names}).status_code == 409
    cluster.admin("POST", "bookies/racks-info/bookie-1?group=default", {"rack": "r9"})
    eventually(lambda: cluster.admin("GET", "bookies/racks-info/bookie-1", at=1)["rack"] == "/r9")


def test_topics_of_a_killed_broker_serve_within_five_seconds(cluster, space):
    with Load(cluster.url, topics(space)) as load:
        cluster.end(1, signal.SIGKILL)
        killed = time.monotonic()
        eventually(lambda: all(cluster.call("GET", f"{path(topic)}/stats").ok for topic in load.topics))
        took = time.monotonic() - killed
        load.flows()
        cluster.start(1)
        eventually(cluster.serves)
    load.verify(cluster.url)
    assert took < 5


def test_a_broker_that_stood_still_neither_acknowledges_nor_delivers(cluster, space):
    topic = topics(space)[1]
    first, second = (connect(f"pulsar://127.0.0.1:{cluster.ports[0][0]}") for _ in range(2))
    stale = first.subscribe(topic, "s", consumer_type=pulsar.ConsumerType.Shared, receiver_queue_size=1)
    producer = first.create_producer(topic, batching_enabled=False)
    for text in (b"a", b"b", b"c"):
        producer.send(text)
    freeze(cluster.running[1].pid)
    try:
        # Its permit for `b`, and this message, wait in the socket.
        assert stale.receive(20_000).data() == b"a"
        producer.send_async(b"late", lambda *_: None)
        eventually(lambda: cluster.owner(topic) == 0)
        second.create_producer(topic).send(b"d")
        cluster.admin("POST", f"{path(topic)}/subscription/s/skip_all")
    finally:
        cluster.running[1].send_signal(signal.SIGCONT)
    assert stale.receive(30_000).data() == b"late"
    reader = second.create_reader(topic, pulsar.MessageId.earliest)
    assert [reader.read_next(20_000).data() for _ in range(5)] == [b"a", b"b", b"c", b"d", b"late"]
    first.close()
    second.close()
    eventually(cluster.serves)


def test_a_region_outlives_a_long_loss_of_etcd(cluster, space):
    with Load(cluster.url, topics(space)) as load:
        cluster.end("etcd", signal.SIGKILL)
        load.flows()
        eventually(lambda: all("no session" in cluster.call("GET", "brokers/ready", at=at).text for at in (0, 1)))
        cluster.start("etcd")
        load.flows()
    load.verify(cluster.url)


def test_a_standalone_becomes_a_cluster_and_is_restored_from_a_dump(tmp_path):
    region = Region(tmp_path / "one", "us").start()
    try:
        run("produce", "t", "a", "b", "--service-url", region.url)
    finally:
        region.stop()
    cluster, data, dump = Cluster(tmp_path, brokers=1), tmp_path / "one/data", tmp_path / "us.dump"
    for number in (1, 2, 3):
        (data / f"bookie-{number}").rename(tmp_path / f"bookie-{number}")
    cluster.start("etcd")
    del cluster.commands["etcd"]

    def read(count):
        return run("consume", "t", "--from", "earliest", "-n", count, "--service-url", cluster.url).split()

    def as_in_the_manual(verb):
        page = "run-a-cluster" if verb == "migrate" else "back-up-metadata"
        (line,) = re.findall(rf"meridian (metadata {verb} --[^`\n]*)", (ROOT / f"docs/guides/{page}.md").read_text())
        line = line.replace("etcd://10.0.0.1:2379/restored", cluster.metadata + "-again").replace("us.dump", str(dump))
        run(*line.replace("etcd://10.0.0.1:2379", cluster.metadata).replace(":data/", f":{data}/").split())

    try:
        as_in_the_manual("migrate")
        cluster.up()
        run("produce", "t", "c", "--service-url", cluster.url)
        assert read(3) == ["a", "b", "c"]
        as_in_the_manual("dump")
        assert dump.stat().st_mode & 0o077 == 0
        assert "stop the region" in run("metadata", "restore", "--to", cluster.metadata, dump, code=1)
        assert "other metadata" in run("metadata", "restore", "--to", f"rocksdb:{data}/metadata", dump, code=1)
        run("metadata", "restore", "--to", f"rocksdb:{tmp_path}/copy", dump)
        as_in_the_manual("restore")
        for name, command in cluster.commands.items():
            cluster.end(name, signal.SIGKILL)
            command[command.index(cluster.metadata)] += "-again"
        cluster.up()
        run("produce", "t", "d", "--service-url", cluster.url)
        assert read(4) == ["a", "b", "c", "d"]
        dump.write_bytes(dump.read_bytes()[:-40])
        assert "truncated" in run("metadata", "restore", "--to", cluster.metadata + "-third", dump, code=1)
    finally:
        cluster.down()


def test_a_busy_broker_sheds_bundles_to_an_idle_one(tmp_path):
    settings = {
        "loadBalancerSheddingEnabled": True,
        "loadBalancerSheddingIntervalMinutes": 0.01,
        "loadBalancerDistributeBundlesEvenlyEnabled": False,
        "loadBalancerCPUResourceWeight": 0,
        "loadBalancerOverrideBrokerNicSpeedGbps": 0.0001,
    }
    with Cluster(tmp_path, **settings) as cluster:
        cluster.cli("brokers", "drain", cluster.names[1])
        with Load(cluster.url, topics("public/default")) as load:
            cluster.cli("brokers", "undrain", cluster.names[1])
            eventually(lambda: {cluster.owner(topic) for topic in load.topics} == {0, 1}, within=60)
            assert "shed bundle" in cluster.log(0) + cluster.log(1)
        load.verify(cluster.url)


def test_a_lookup_is_redirected_to_an_owner_that_was_just_chosen(tmp_path):
    def answer(name):
        """Whether it says to connect, and whether it names the broker that was asked."""
        text = one.ask(wire.frame(wire.LOOKUP, {1: name, 2: 1}))[1]
        return b"\x18\1" in text, b":%d" % cluster.ports[0][0] in text

    def redirected():
        """The leader may give the bundles of a new namespace away before the lookup does."""
        number = next(numbers)
        cluster.admin("PUT", f"namespaces/public/n{number}")
        name = topics(f"public/n{number}")[number % 4]
        return answer(name) == (False, False) and name

    with Cluster(tmp_path) as cluster:
        one, numbers = wire.Wire(cluster.ports[0][0]), itertools.count()
        one.ask(wire.greeting())
        assert answer(eventually(redirected)) == (True, False)
        one.close()


def test_a_producer_is_told_the_next_owner(tmp_path):
    with Cluster(tmp_path) as cluster:
        name = topics("public/default")[0]
        owner = cluster.owner(name)
        one = wire.Wire(cluster.ports[owner][0])
        one.ask(wire.greeting())
        assert one.ask(wire.frame(wire.PRODUCER, {1: name, 2: 0, 3: 0}))[0] == wire.PRODUCER_SUCCESS
        cluster.cli("brokers", "drain", cluster.names[owner])
        assert b"pulsar://127.0.0.1:%d" % cluster.ports[1 - owner][0] in one.answer()[1]
        one.close()


@V0_1_0.required
def test_upgrade_and_rollback_region_by_region(tmp_path):
    earlier, regions = V0_1_0.binary, [Region(tmp_path / name, name) for name in ("us", "eu")]

    def restart(region, binary):
        region.stop()
        own = tmp_path / region.name
        region.start(f"--tls-cert={own}.crt", f"--tls-key={own}.key", f"--tls-trust={tmp_path}/ca.crt", binary=binary)

    def received(region, load):
        return region.admin("GET", f"{path(load.topics[0])}/stats")["msgInCounter"]

    run("certs", "create-ca", "--dir", tmp_path)
    try:
        for region in regions:
            run("certs", "issue", region.name, "--dir", tmp_path)
            restart(region, earlier)
        run("join", *(f"{region.name}={region.admin_url}" for region in regions))
        for region in regions:
            region.admin("POST", "namespaces/demo/orders/deduplication", True)
            region.admin(
                "POST", "namespaces/demo/orders/retention", {"retentionTimeInMinutes": -1, "retentionSizeInMB": -1}
            )
        loads = [Load(region.url, [f"persistent://demo/orders/{region.name}"]) for region in regions]
        with loads[0], loads[1]:
            for binary, region in itertools.product((BINARY, earlier), regions):
                restart(region, binary)
                for far, load in zip(reversed(regions), loads):
                    load.flows()
                    before = eventually(lambda: received(far, load))
                    eventually(lambda: received(far, load) > before, what="messages cross")
        for load, region in itertools.product(loads, regions):
            load.verify(region.url)
        for region in regions:
            restart(region, BINARY)
        verify("demo/orders", *(f"--admin-url={region.admin_url}" for region in regions))
    finally:
        for region in regions:
            region.stop()


@V0_1_0.required
def test_upgrade_and_rollback_under_load(tmp_path):
    earlier = V0_1_0.binary
    if "bundles" in subprocess.run([earlier, "--help"], capture_output=True, text=True, timeout=30).stdout.split():
        pytest.skip("this upgrade starts from a version with one broker per region; MERIDIAN_EARLIER supports several")
    cluster = Cluster(tmp_path)
    bookies = [f"bookie-{number}" for number in (1, 2, 3)]
    for name in [0, *bookies]:
        cluster.commands[name][0] = earlier

    def roll_bookies(binary):
        for name in bookies:
            starts = len(re.findall(f"bookie {name} (is ready|serves)", cluster.log(name)))
            cluster.end(name, signal.SIGTERM)
            cluster.commands[name][0] = binary
            cluster.start(name)
            eventually(lambda: len(re.findall(f"bookie {name} (is ready|serves)", cluster.log(name))) > starts)
            load.flows()

    try:
        for name in ["etcd", *bookies, 0]:
            cluster.start(name)
        eventually(lambda: cluster.is_healthy(0), within=60)
        run("produce", "striped", *range(3000), "--no-batching", "--service-url", cluster.url)
        with Load(cluster.url, topics("public/default")) as load:
            cluster.start(1)
            eventually(lambda: "only one broker per region" in cluster.call("GET", "brokers/ready", at=1).text)
            cluster.end(0, signal.SIGTERM)
            load.flows()
            read = run("consume", "striped", "--from", "earliest", "-n", 3000, "--service-url", cluster.url)
            assert list(map(int, read.split())) == list(range(3000))
            roll_bookies(BINARY)
            cluster.start(0)
            eventually(lambda: f"waiting for the end of the broker {cluster.names[1]}" in cluster.log(0))
            cluster.end(1, signal.SIGTERM)
            load.flows()
            roll_bookies(earlier)
        load.verify(cluster.url)
    finally:
        cluster.down()
