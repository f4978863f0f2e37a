"""A rolling upgrade from an earlier release and a rollback, under load.

Each feature is an iterator. A step checks the state that the steps before it left, often with the other release, and adds to it.
"""

import contextlib
import functools
import itertools
import json
import signal
import subprocess

import pulsar
import pytest
import requests
from pulsar.schema import AvroSchema

import test_compaction as compaction
import test_offload as offload
import test_replicated_subscriptions as subscriptions
import transaction_frames as frames
from load import Load, connect
from meridian import BINARY, eventually
from object_stores import EAGER, s3_server
from processes import Cluster, run
from releases import V0_2_0, V0_3_0, V0_4_0, assert_runs, each_release
from test_topic_lifecycle import FOREVER, Site, joined
from verification import verify


class ClusterSite(Cluster):
    """The region `us`, with two brokers and three bookies, which can be used in place of a `Site`."""

    name = "us"
    admin_url = property(lambda self: f"http://{self.names[0]}")
    publish, read, topic, topics = Site.publish, Site.read, Site.topic, Site.topics

    def __init__(self, directory, binary, **settings):
        super().__init__(directory, metadataStoreSessionTimeoutMillis=10_000, **settings)
        run("certs", "issue", "us", "--dir", directory)
        tls = [f"--tls-cert={directory}/us.crt", f"--tls-key={directory}/us.key", f"--tls-trust={directory}/ca.crt"]
        for process in self.commands.keys() - {"etcd"}:
            self.commands[process][0] = binary
        for broker in (0, 1):
            self.commands[broker] += tls

    def client(self):
        return connect(self.url)

    def replace(self, process, binary):
        starts = self.log(process).count("is ready")
        assert self.end(process, signal.SIGTERM, within=60) == 0
        self.commands[process][0] = binary
        self.start(process)
        eventually(lambda: self.log(process).count("is ready") > starts and self.serves(), within=60)


def deduplication(near, far):
    name = f"deduplicated-{near.name}"
    # The client treats the sequence ID 0 as absent.
    for step in itertools.count(1):
        with contextlib.closing(near.client()) as client:
            producer = client.create_producer(f"demo/orders/{name}", producer_name="p", batching_enabled=False)
            assert producer.last_sequence_id() == (step - 1 if step > 1 else -1)
            for number in range(1, step + 1):
                producer.send(b"%d" % number, sequence_id=number)
        subscriptions.await_messages(near, name, far)
        assert near.read(name) == far.read(name) == [str(number) for number in range(1, step + 1)]
        yield


def schemas(near, far, may_skip=False):
    """`may_skip`: a link that ends at a broker of 0.2.0 carries no history, so a schema can get a second, high number."""

    def schema(fields):
        return AvroSchema(None, schema_definition={"type": "record", "name": "Order", "fields": fields})

    name, fields = f"typed-{near.name}", []
    for step in itertools.count():
        fields.append({"name": f"f{step}", "type": "int", "default": 0})
        with contextlib.closing(near.client()) as client:
            client.create_producer(f"demo/orders/{name}", schema=schema(fields)).send({f"f{step}": 1})
        subscriptions.await_messages(near, name, far)
        for site in (near, far):
            versions = site.admin("GET", f"schemas/demo/orders/{name}/schemas")["getSchemaResponses"]
            added = []
            for one in versions:
                field = json.loads(one["data"])["fields"][-1]
                if not (may_skip and one["version"] >= 2**40 and field in added):
                    added.append(field)
            assert added == fields
            with contextlib.closing(site.client()) as client, pytest.raises(pulsar.IncompatibleSchema):
                client.create_producer(f"demo/orders/{name}", schema=schema([{"name": "f0", "type": "string"}]))
        yield


def compacted_view(near, far):
    name, kept, view = f"compacted-{near.name}", [], []
    topic = f"persistent://demo/orders/{name}"
    for step in itertools.count():
        added = [(f"k{step}", "old"), (f"k{step}", "new"), ("step", str(step))]
        with contextlib.closing(near.client()) as client:
            compaction.publish(client, topic, added)
        subscriptions.await_messages(near, name, far)
        with contextlib.closing(far.client()) as client:
            assert compaction.read(client, topic) == view + added
            compaction.compact(far.admin, topic)
            kept.append(added[1])
            view = [*kept, added[2]]
            assert compaction.read(client, topic) == view
        yield


def replicated_subscription(near, far):
    name, holes = f"subscribed-{near.name}", []
    for step in itertools.count():
        holes.append(f"hole {step:02}")
        near.publish(name, "done", holes[-1], "done")
        subscriptions.acknowledge(near, name, len(holes) + 2, {"done"})
        subscriptions.await_copy(near, name, far)
        assert subscriptions.remaining(far, name) == holes
        yield


def truncation(site):
    """A broker passes the truncation of each partition to its owner, which may run the other release."""
    path = "persistent/demo/local/truncated"
    site.admin("PUT", "namespaces/demo/local", {"replication_clusters": [site.name]})
    site.admin("PUT", f"{path}/partitions", 8)
    site.admin("PUT", f"{path}/subscription/s")
    while True:
        for broker in site.names[:2]:
            with contextlib.closing(site.client()) as client:
                client.create_producer("demo/local/truncated").send(b"one")
            answer = requests.delete(f"http://{broker}/admin/v2/{path}/truncate", timeout=60)
            assert answer.status_code == 204, answer.text
            assert site.admin("GET", f"{path}/partitioned-stats")["subscriptions"]["s"]["msgBacklog"] == 0
        yield


def connect_to_owner(site, topic):
    answer = requests.get(f"{site.admin_url}/lookup/v2/topic/{topic.replace('://', '/')}", timeout=60)
    assert answer.ok, answer.text
    return contextlib.closing(frames.Client(int(answer.json()["brokerUrl"].rpartition(":")[2])))


class Transactions:
    """A feature whose steps leave two transactions open, each with a message and an acknowledgement."""

    def __init__(self, near, far):
        self.near, self.far = near, far
        self.inputs, self.outputs = (f"persistent://demo/orders/{name}-{near.name}" for name in ("inputs", "outputs"))
        self.committed, self.aborted, self.visible, self.unacknowledged = [], [], [], []

    @contextlib.contextmanager
    def clients(self):
        with (
            connect_to_owner(self.near, f"{frames.COORDINATORS}-partition-1") as coordinator,
            connect_to_owner(self.near, self.inputs) as source,
            connect_to_owner(self.near, self.outputs) as sink,
        ):
            yield coordinator, source, sink

    def decide(self):
        """Commits one open transaction and aborts the other. The earlier ones must have kept their outcomes."""
        last = b"step %d" % len(self.committed)
        with self.clients() as (coordinator, source, sink), connect_to_owner(self.far, self.outputs) as remote:
            for kept, dropped in zip(self.committed, self.aborted):
                assert (coordinator.commit(kept), coordinator.abort(dropped)) == (None, None)
                assert coordinator.commit(dropped) == frames.NOT_FOUND
            assert (sink.send(self.outputs, last), source.send(self.inputs, last)) == (None, None)
            for client in (sink, remote):
                assert client.receive_until(client.reader(self.outputs), last) == self.visible
            assert source.receive_until(source.subscribe(self.inputs, kind=frames.SHARED), last) == self.unacknowledged
        self.visible.append(last)
        self.unacknowledged.append(last)

    def __next__(self):
        self.decide()
        kept, dropped = (b"%s %d" % (word, len(self.committed)) for word in (b"kept", b"dropped"))
        with self.clients() as (coordinator, source, sink):
            consumer = source.subscribe(self.inputs, kind=frames.SHARED)
            for outcome, payload in (self.committed, kept), (self.aborted, dropped):
                transaction = coordinator.open(timeout_ms=3_600_000)
                assert coordinator.add(transaction, self.outputs) is None
                assert coordinator.add_subscription(transaction, self.inputs) is None
                assert source.send(self.inputs, payload) is None
                while (entry := source.receive(consumer)).payload != payload:
                    pass
                assert source.acknowledge(consumer, entry.position, transaction) is None
                assert sink.send(self.outputs, payload, transaction) is None
                outcome.append(transaction)
        self.visible.append(kept)
        self.unacknowledged.append(dropped)


def configure(site, settings):
    with open(site.directory / "broker.conf", "a") as file:
        file.writelines(f"{key}={value}\n" for key, value in settings.items())


def restart(site, binary):
    site.stop()
    site.binary = binary
    site.up()
    assert_runs(site.admin_url, binary)


@pytest.fixture
def sites(tmp_path, release):
    run("certs", "create-ca", "--dir", tmp_path)
    settings = {} if release is V0_2_0 else {"transactionCoordinatorEnabled": True}
    eu = Site(tmp_path, "eu", release.binary)
    configure(eu, settings)
    try:
        eu.up()
        with ClusterSite(tmp_path, release.binary, **settings) as us:
            run("join", f"us={us.admin_url}", f"eu={eu.admin_url}", "--namespace", "demo/orders")
            for site in (us, eu):
                site.admin("POST", "namespaces/demo/orders/deduplication", True)
                site.admin("POST", "namespaces/demo/orders/retention", FOREVER)
            yield us, eu
    finally:
        eu.stop()


@each_release(V0_2_0, V0_3_0, V0_4_0)
def test_a_mesh_is_upgraded_and_rolled_back_process_by_process(sites, release):
    us, eu = sites
    typed = functools.partial(schemas, may_skip=release is V0_2_0)
    replicated = (deduplication, typed, compacted_view, replicated_subscription)
    features = [feature(us, eu) for feature in replicated]
    if release is V0_2_0:
        transactions = None
        features += [*(feature(eu, us) for feature in replicated), truncation(us)]
    else:
        # One direction saves time and still tests both pairs: `us` is newer in the upgrade, and older in the rollback.
        transactions = Transactions(us, eu)
        features.append(transactions)
    loads = [Load(site.url, [f"persistent://demo/orders/{site.name}-{n}" for n in range(2)]) for site in sites]

    def check(stage):
        print(f"checking {stage}")
        for load in loads:
            load.flows()
        for feature in features:
            next(feature)

    with loads[0], loads[1]:
        check(f"release {release.number}")
        for binary in (BINARY, release.binary):
            us.cli("autorecovery", "disable")
            for number in (1, 2, 3):
                us.replace(f"bookie-{number}", binary)
                loads[0].flows()
            us.cli("autorecovery", "enable")
            for broker in (0, 1):
                us.replace(broker, binary)
                assert_runs(f"http://{us.names[broker]}", binary)
                check(f"broker {broker} of us with {binary}")
            restart(eu, binary)
            check(f"both regions with {binary}")
    if transactions:
        # `verify` does not compare a topic with an undecided transaction.
        transactions.decide()
    for load, site in itertools.product(loads, sites):
        load.verify(site.url)
    verify("demo/orders", *(f"--admin-url={site.admin_url}" for site in sites))


@V0_2_0.required
def test_release_0_2_0_refuses_a_log_with_compacted_batches(tmp_path):
    with joined(tmp_path, us=BINARY, eu=BINARY) as (us, eu):
        topics = {name: f"persistent://demo/orders/{name}" for name in ("ordinary", "copied")}
        us.admin("POST", "namespaces/demo/orders/retention", {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0})
        for name, topic in topics.items():
            us.topic("PUT", name)
            compaction.compact(us.admin, topic)
            with contextlib.closing(us.client()) as client:
                compaction.publish(client, topic, [("a", "1"), ("b", "1"), ("a", "2")], batch=3)
            eventually(lambda name=name: eu.read(name) == ["1", "1", "2"])
            compaction.compact(us.admin, topic)
            compaction.trim(us.admin, topic)
        compaction.compact(eu.admin, topics["ordinary"])
        regions = [f"--admin-url={site.admin_url}" for site in (us, eu)]
        run("replication", "refill", topics["copied"], "--region", "eu", "--replace", "--yes", *regions)
        for site in (us, eu):
            restart(site, V0_2_0.binary)
        for site, name in [(us, "ordinary"), (us, "copied"), (eu, "ordinary")]:
            with contextlib.closing(site.client()) as client:
                assert compaction.read(client, topics[name]) == [("b", "1"), ("a", "2")]
        answer = requests.get(f"{eu.admin_url}/admin/v2/persistent/demo/orders/copied/internalStats", timeout=60)
        assert not answer.ok and "compacted-batches" in answer.text


@V0_2_0.required
def test_a_global_offload_policy_of_release_0_2_0_is_ignored_and_its_ledgers_stay(tmp_path):
    topic = "demo/orders/history"

    def value(site, policy):
        return site.topic("GET", f"history/{policy}?isGlobal=true")

    with s3_server(tmp_path) as store, joined(tmp_path, us=V0_2_0.binary, eu=V0_2_0.binary) as (us, eu):
        configure(us, EAGER)
        restart(us, V0_2_0.binary)
        bucket = store.bucket()
        eu.topic("POST", "history/offloadPolicies?isGlobal=true", store.policy(bucket) | offload.AT_ONCE)
        eventually(lambda: value(us, "offloadPolicies"))
        payloads = offload.publish(us, topic)
        offload.wait_until_only_offloaded(us, topic)

        restart(us, BINARY)
        assert offload.read(us, topic, len(payloads)) == payloads
        assert value(us, "offloadPolicies") is None
        assert "offloading now follows this region's policies" in (us.directory / "log").read_text()
        doctor = subprocess.run([BINARY, "doctor", "--json", "--admin-url", us.admin_url], capture_output=True)
        assert b"another region may have set it" in doctor.stdout

        # Other policies flow both ways. 0.2.0 replaces its whole set, and must not lose its offload policy.
        us.topic("POST", "history/maxConsumers?isGlobal=true", 5)
        eventually(lambda: value(eu, "maxConsumers") == 5)
        assert value(eu, "offloadPolicies")["s3ManagedLedgerOffloadBucket"] == bucket
        eu.topic("POST", "history/maxConsumers?isGlobal=true", 6)
        eventually(lambda: value(us, "maxConsumers") == 6)
        assert value(us, "offloadPolicies") is None
        eventually(lambda: "each region sets this policy itself" in us.audit.read_text())

        eu.stop()
        restart(us, BINARY)
        assert offload.read(us, topic, len(payloads)) == payloads
        assert len(store.objects(bucket)) >= 3
        us.admin("POST", "namespaces/demo/orders/replication", ["us"])
        us.topic("DELETE", "history?force=true")
        eventually(lambda: store.objects(bucket) == [], within=60)
