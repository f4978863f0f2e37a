"""Transactions across secured sites: through failovers, over a cut link, and towards peers that have none."""

import collections
import contextlib
import json
import pathlib
import signal

import pytest

import transaction_frames as frames
import wire
from frame_pipeline import Pipeline
from guarded import certificate
from java_transactions import Java, needs_java, print_logs
from meridian import Region, eventually, free_ports
from processes import Cluster
from releases import V0_2_0
from sites import KeyedSite, Sites
from test_pulsar_subscriptions import start as start_pulsar
from test_relays import Path
from verification import verify

ORDERS = "acme/orders"


def cli(sites, line, *more):
    output = sites.run(*line.split(), *more)
    print(f"$ meridian {line}\n{output}")
    return output


@contextlib.contextmanager
def cluster_and_standalone(directory):
    """Sites with separate secrets. `us` has two brokers, and its addresses are those of a proxy."""
    sites = Sites(directory, kind=KeyedSite, transactionCoordinatorEnabled=True)
    us, eu = sites.all
    settings = {key: str(value) for key, value in us.settings.items() if value and key != "webServicePortTls"}
    cluster = Cluster(directory, **settings, proxyRoles="gate")
    for broker, port in enumerate(free_ports(2)):
        cluster.commands[broker].append(f"--admin-tls-port={port}")
    with contextlib.ExitStack() as stack:
        stack.callback(print_logs, directory)
        stack.enter_context(cluster)
        stack.callback(eu.stop)
        eu.start()
        gate, https = certificate(us.authority, "gate"), us.settings["webServicePortTls"]
        tls = [f"--tls-cert={gate[0]}", f"--tls-key={gate[1]}", f"--tls-trust={us.ca}", "--tls-with-brokers"]
        us.pulsar_port, us.tls_port, us.admin_port = cluster.proxy("proxy", *tls, f"--admin-tls-port={https}")
        yield sites, cluster


def assert_each_once(seen, expected, where):
    """Names a few items, because pytest needs minutes to show how two large counters differ."""
    missing, repeated = sorted(expected - seen.keys()), sorted(seen - collections.Counter(expected))
    if missing or repeated:
        pytest.fail(f"{where}: {len(missing)} missing {missing[:40]}, {len(repeated)} repeated {repeated[:40]}")


class Shop:
    """Two workers that copy a partitioned topic to two others. All clients have a token of `us`."""

    def __init__(self, java, sites, cluster):
        self.java, self.sites, self.trust = java, sites, cluster.directory / "both.crt"
        self.trust.write_text("".join(pathlib.Path(site.ca).read_text() for site in sites.all))
        brokers = ",".join(f"127.0.0.1:{ports[1]}" for ports in cluster.ports)
        # The first keeps its coordinators in `us` throughout. The second can lose them with `eu`.
        clients = [self.client(f"pulsar+ssl://{brokers}"), self.client(f"{sites.eu.tls_url},{brokers}")]
        self.workers = [self.worker(client) for client in clients]
        self.inputs = clients[0].producer(topic=f"{ORDERS}/inputs", avro=True, settings={"batchingMaxMessages": 8})
        self.home, self.outputs, self.expected = clients[0], None, set()
        self.read_anew()

    def read_anew(self):
        """A reader that a failover moves may get messages again, which would look like repeated output."""
        if self.outputs:
            self.outputs.close()
        self.outputs, self.seen = self.home.reader(topic=f"{ORDERS}/invoices", avro=True), collections.Counter()

    def client(self, url):
        return self.java.client(url, token=self.sites.us.token("shop"), trust=str(self.trust))

    @staticmethod
    def worker(client):
        settings = {"subscriptionType": "Shared", "receiverQueueSize": 20}
        consumer = client.consumer(topic=f"{ORDERS}/inputs", avro=True, settings=settings)
        first, second = (client.producer(topic=f"{ORDERS}/{name}", avro=True) for name in ("invoices", "parcels"))
        return client.pipeline(consumer=consumer, first=first, second=second)

    def commits(self):
        return sum(worker.progress()["commits"] for worker in self.workers)

    @contextlib.contextmanager
    def working(self, phase, count=600):
        """The block runs while the workers have a backlog. Afterwards, each input must be in the output once."""
        items, before = [f"{phase}-{number}" for number in range(count)], self.commits()
        self.expected.update(item.upper() for item in items)
        self.inputs.send(*({"item": item} for item in items))
        eventually(lambda: self.commits() > before, within=90, every=0.01, what=f"a commit before {phase}")
        yield
        try:
            while len(self.seen) < len(self.expected):
                self.seen[self.outputs.receive().value()["item"]] += 1
        finally:
            print(f"{phase}: {[worker.progress() for worker in self.workers]}")
            assert_each_once(self.seen, self.expected, phase)

    def prepare(self, site, name):
        """Writes a checkpoint as Flink's sink does, and leaves the commit to another client."""
        with contextlib.closing(self.client(site.tls_url)) as client:
            transaction = client.begin(timeout_ms=3 * 3600 * 1000)
            client.producer(topic=f"{ORDERS}/checkpoints").send(name, transaction=transaction)
            return transaction.id()

    def commit(self, site, transaction_id):
        with contextlib.closing(self.client(site.tls_url)) as client:
            client.commit_by_id(transaction_id)

    def assert_has_each_input_once(self, site):
        with contextlib.closing(self.client(site.tls_url)) as client:
            for name, compacted in (("invoices", None), ("parcels", None), ("parcels", True)):
                reader = client.reader(topic=f"{ORDERS}/{name}", avro=True, compacted=compacted)
                items = [order["item"] for order in reader.take(len(self.expected)) + reader.rest()]
                assert_each_once(collections.Counter(items), self.expected, f"{name} in {site.name}")
            assert client.reader(topic=f"{ORDERS}/checkpoints").take(2) == ["planned", "forced"]


@needs_java
def test_a_pipeline_yields_each_input_once_through_kills_and_failovers(tmp_path):
    def backlog(site):
        stats = site.admin("GET", f"persistent/{ORDERS}/inputs/partitioned-stats")
        return stats["subscriptions"]["s"]["msgBacklog"]

    def quorum_is_in_force(site):
        names = ["inputs-partition-0", "inputs-partition-1", "invoices", "parcels", "checkpoints"]
        return all(
            site.admin("GET", f"persistent/{ORDERS}/{name}/stats")["replicationQuorum"]["isInForce"] for name in names
        )

    with Java(tmp_path) as java, cluster_and_standalone(tmp_path) as (sites, cluster):
        us, eu = sites.all
        cli(sites, f"replication enable {ORDERS} --regions=us,eu --retention=1d --subscriptions --share-credentials")
        for site in sites.all:
            for role in ("shop", "gate"):
                site.admin("POST", f"namespaces/{ORDERS}/permissions/{role}", ["produce", "consume"])
            for policy in ("deduplication", "schemaValidationEnforced"):
                site.admin("POST", f"namespaces/{ORDERS}/{policy}", True)
            site.admin("PUT", f"namespaces/{ORDERS}/compactionThreshold", 10_000)
        us.admin("PUT", f"persistent/{ORDERS}/inputs/partitions", 2)
        us.admin("PUT", f"persistent/{ORDERS}/checkpoints")
        cli(sites, f"failover run {ORDERS} --to=us --yes")
        cli(sites, f"namespaces set-replication-quorum {ORDERS} --regions=2 --context=us")
        shop = Shop(java, sites, cluster)
        # The reader fetches its schema with the first message, and would fail if it met a killed broker then.
        with shop.working("calm", count=20):
            eventually(lambda: quorum_is_in_force(us), within=60)

        for broker in (0, 1):
            with shop.working(f"broker{broker}"):
                cluster.end(broker, signal.SIGKILL)
                cluster.start(broker)
            eventually(cluster.serves, within=60)
        us.admin("PUT", f"persistent/{ORDERS}/parcels/compaction", ok=(204, 409))

        checkpoint = shop.prepare(us, "planned")
        eventually(lambda: cli(sites, f"failover plan {ORDERS} --to=eu"), within=60, every=0.5)
        with shop.working("planned", count=1000):
            cli(sites, f"failover run {ORDERS} --to=eu --yes")
            shop.read_anew()
        shop.commit(eu, checkpoint)

        eventually(lambda: quorum_is_in_force(eu), within=60)
        checkpoint = shop.prepare(eu, "forced")
        with shop.working("forced"):
            eu.kill()
            cli(sites, f"failover run {ORDERS} --to=us --force --yes --timeout=3s")
            cli(sites, f"namespaces remove-replication-quorum {ORDERS} --context=us")
            shop.read_anew()
        shop.commit(us, checkpoint)

        eu.start()
        with shop.working("returned", count=50):
            eventually(lambda: cli(sites, f"failover divergence {ORDERS}"), within=60, every=0.5)
        eventually(lambda: backlog(us) == 0, within=60, what="every input is acknowledged")
        for worker in shop.workers:
            worker.close()
        verify(ORDERS, **sites.environment)
        shop.assert_has_each_input_once(us)
        # Only an active region serves consumers. What `eu` wrote without a quorum must not appear there.
        cli(sites, f"failover run {ORDERS} --to=eu --yes")
        shop.assert_has_each_input_once(eu)
        eventually(lambda: backlog(eu) == 0, what="no input would be processed again")


@pytest.fixture
def sites(tmp_path):
    with Sites(tmp_path, transactionCoordinatorEnabled=True, replicatorRoles="java=java") as sites:
        yield sites
    print_logs(tmp_path)


@pytest.fixture
def connect():
    with contextlib.ExitStack() as stack:

        def connect(region):
            token = region.token("admin") if hasattr(region, "token") else ""
            return stack.enter_context(contextlib.closing(frames.Client(region.pulsar_port, token)))

        yield connect


@needs_java
def test_java_keeps_its_coordinators_while_a_standby_fails_its_lookups(sites, tmp_path):
    us, eu = sites.all
    cli(sites, f"replication enable {ORDERS} --regions=us,eu --retention=1d")
    cli(sites, f"failover run {ORDERS} --to=us --yes")
    us.kill()
    with Java(tmp_path) as java:
        client = java.client(f"pulsar://127.0.0.1:{eu.pulsar_port}", token=eu.token("admin"))
        assert client.fail_lookups(topic=f"{ORDERS}/new", count=20) == 20
        assert {client.begin().id()[0] for _ in range(4)} == {0, 1, 2, 3}


def entries(site, topic):
    return site.admin("GET", f"{topic.replace('://', '/')}/internalStats")["numberOfEntries"]


def exported(sites, file, *options):
    assert "has only" not in cli(sites, f"failover divergence {ORDERS} --export={file}", *options)
    lines = map(json.loads, file.read_text().splitlines())
    return [(line["payload"], line.get("transaction"), line.get("wasCommitted")) for line in lines]


def test_a_replicated_transaction_that_a_failover_voids_is_exported(sites, connect, tmp_path):
    us, eu = sites.all
    topic = f"persistent://{ORDERS}/output"
    cli(sites, f"replication enable {ORDERS} --regions=us,eu --retention=1d")
    cli(sites, f"failover run {ORDERS} --to=us --yes")
    client = connect(us)
    assert client.abort(client.begin(topic, b"aborted")) is None
    # More than one page.
    void = client.begin(topic, *(b"%d" % number for number in range(520)), timeout_ms=600_000)
    eventually(lambda: entries(eu, topic) == entries(us, topic))
    assert "transactions without a synchronous quorum" in sites.run("failover", "plan", ORDERS, "--to=eu", code=None)
    us.kill()
    cli(sites, f"failover run {ORDERS} --to=eu --force --yes --timeout=3s")
    assert connect(eu).visible(topic) == []

    expected = [(str(number), f"{void.high}:{void.low}", None) for number in range(520)]
    assert "--partial" in sites.run("failover", "divergence", ORDERS, f"--export={tmp_path}/none", code=1)
    assert exported(sites, tmp_path / "partial", "--partial") == expected
    us.start()
    eventually(lambda: cli(sites, f"failover divergence {ORDERS}"), 60, every=0.5)
    assert exported(sites, tmp_path / "whole") == expected


def test_a_forced_failover_without_a_quorum_voids_a_torn_transaction(sites, connect, tmp_path):
    us, eu = sites.all
    debits, credits = (f"persistent://{ORDERS}/{name}" for name in ("debits", "credits"))
    cli(sites, f"replication enable {ORDERS} --regions=us,eu --retention=1d")
    cli(sites, f"failover run {ORDERS} --to=us --yes")
    client = connect(us)
    whole = client.begin(credits, b"whole")
    assert (client.add(whole, debits), client.send(debits, b"whole", whole), client.commit(whole)) == (None,) * 3
    torn = client.begin(debits, b"torn")
    eventually(lambda: all(entries(eu, topic) == entries(us, topic) for topic in (debits, credits)))
    eu.stop()
    assert (client.add(torn, credits), client.send(credits, b"torn", torn), client.commit(torn)) == (None,) * 3
    assert (client.send(debits, b"plain"), client.send(credits, b"plain")) == (None, None)
    us.kill()
    eu.start()

    cli(sites, f"failover run {ORDERS} --to=eu --force --hold --yes --timeout=3s")
    client = connect(eu)
    readers = {topic: client.reader(topic) for topic in (debits, credits)}
    assert [client.visible(topic, reader) for topic, reader in readers.items()] == [[b"whole"]] * 2
    assert (client.commit(whole), client.commit(torn)) == (None, frames.NOT_FOUND)

    us.start()
    divergence = json.loads(eventually(lambda: cli(sites, f"failover divergence {ORDERS} --json"), 60, every=0.5))
    (void,) = divergence["voidTransactions"]
    assert (void["id"], void["wasCommitted"], void["messages"]) == (f"{torn.high}:{torn.low}", True, 2)
    assert [topic["messages"] for topic in divergence["regions"][0]["topics"]] == [1, 1]
    assert exported(sites, tmp_path / "late") == [("torn", void["id"], True)] * 2 + [("plain", None, None)] * 2
    cli(sites, f"failover divergence {ORDERS} --deliver")
    for topic, reader in readers.items():
        assert client.receive_until(reader, b"plain") == []
        assert client.visible(topic) == [b"whole", b"plain"]

    assert "us would deliver the output of 1 transaction" in sites.run("failover", "plan", ORDERS, "--to=us", code=1)

    # Only `us` shows the transaction, and it is the only source.
    client.close()
    for topic in (debits, credits):
        assert void["id"] in cli(sites, f"replication refill {topic} --region=eu --replace --yes")
        assert connect(eu).visible(topic) == [b"whole", b"plain"]
    assert json.loads(sites.run("verify", ORDERS, "--json", code=2))["verdict"] == "explained"

    # The printed remedy makes shared message IDs possible again.
    share = ["failover", "run", ORDERS, "--to=eu", "--message-ids=shared", "--yes"]
    assert "replication refill TOPIC --region REGION --replace" in sites.run(*share, code=1)
    for topic in (debits, credits):
        cli(sites, f"replication refill {topic} --region=us --replace --yes")
    verify(ORDERS, **sites.environment)
    sites.run(*share)


def test_running_transactions_yield_each_input_once_through_failovers(sites):
    def is_in_force(site, topic):
        return site.admin("GET", f"{topic.replace('://', '/')}/stats")["replicationQuorum"]["isInForce"]

    us, eu = sites.all
    cli(sites, f"replication enable {ORDERS} --regions=us,eu --retention=1d --subscriptions")
    cli(sites, f"failover run {ORDERS} --to=us --yes")
    cli(sites, f"namespaces set-replication-quorum {ORDERS} --regions=2 --context=us")
    with Pipeline(ORDERS, us.pulsar_port, us.token("admin")) as pipeline:
        pipeline.flows()
        # The sites share no credentials, so the plan objects to the clients.
        cli(sites, f"failover run {ORDERS} --to=eu --yes --ignore-problems")
        pipeline.move(eu.pulsar_port, eu.token("admin"))
        eventually(lambda: all(is_in_force(eu, topic) for topic in pipeline.inputs + pipeline.outputs), within=60)
        pipeline.flows()
        eu.kill()
        cli(sites, f"failover run {ORDERS} --to=us --force --yes --timeout=3s")
        cli(sites, f"namespaces remove-replication-quorum {ORDERS} --context=us")
        pipeline.move(us.pulsar_port, us.token("admin"))
        pipeline.flows()
        eu.start()
        eventually(lambda: cli(sites, f"failover divergence {ORDERS}"), within=60, every=0.5)
        pipeline.verify()


def write_both_outcomes(client, topic):
    """Leaves the topic with `committed` and `last` visible, between and behind aborted messages."""
    aborted, committed = client.begin(topic, b"aborted"), client.begin(topic, b"committed")
    assert client.send(topic, b"aborted", aborted) is None
    assert (client.commit(committed), client.send(topic, b"last"), client.abort(aborted)) == (None,) * 3


def test_a_cut_link_blocks_no_consumer_while_all_regions_are_active(sites, connect):
    us, eu = sites.all
    topic = f"persistent://{ORDERS}/t"
    with contextlib.closing(Path(us)) as to_us, contextlib.closing(Path(eu)) as to_eu:
        cli(sites, "join us eu", to_us.flag, to_eu.flag)
        cli(sites, f"replication enable {ORDERS} --regions=us,eu --retention=1d")
        here, there = connect(us), connect(eu)
        reader = there.reader(topic)
        assert here.send(topic, b"first") is None
        undecided = here.begin(topic, b"undecided")
        assert there.receive(reader).payload == b"first"
        for path in (to_us, to_eu):
            path.cut()
        assert there.commit(there.begin(topic, b"local")) is None
        assert there.receive(reader).payload == b"local"
        assert here.commit(undecided) is None
        write_both_outcomes(here, topic)
        assert here.visible(topic) == [b"first", b"undecided", b"committed", b"last"]
        for path in (to_us, to_eu):
            path.cut(False)
        assert there.receive_until(reader, b"last") == [b"undecided", b"committed"]
        verify(ORDERS, **sites.environment)

        cli(sites, f"namespaces set-replication-quorum {ORDERS} --regions=2 --context=us")
        eventually(lambda: here.add(here.open(timeout_ms=1000), topic) == frames.NOT_ALLOWED)


@V0_2_0.required
def test_release_0_2_0_gets_only_committed_messages_and_refuses_a_topic_with_transactions(sites, connect):
    us, eu = sites.all
    eu.stop()
    eu.start(binary=V0_2_0.binary)
    cli(sites, f"replication enable {ORDERS} --regions=us,eu --retention=1d")
    everywhere, atomic, plain = (f"persistent://{ORDERS}/{name}" for name in ("everywhere", "atomic", "plain"))
    client = connect(us)
    assert client.send(plain, b"plain") is None
    write_both_outcomes(client, everywhere)
    cli(sites, f"failover run {ORDERS} --to=us --yes")
    write_both_outcomes(connect(us), atomic)
    eventually(lambda: entries(eu, atomic) >= 2)
    assert "eu would refuse them" in " ".join(sites.run("failover", "plan", ORDERS, "--to=eu", code=1).split())
    cli(sites, f"failover release {ORDERS}")
    there = connect(eu)
    for topic in (everywhere, atomic):
        assert there.receive_until(there.reader(topic), b"last") == [b"committed"]
        assert entries(eu, topic) == 2

    us.stop()
    us.start(binary=V0_2_0.binary)
    assert connect(us).visible(plain) == [b"plain"]
    for topic in (everywhere, atomic):
        client = connect(us)
        number = client.look_up(topic)
        kind, response = client.ask(wire.frame(wire.PRODUCER, {1: topic, 2: number, 3: number}))
        assert kind == wire.ERROR and b'requires the feature "transactions"' in response[3], response
    us.stop()
    us.start()
    assert connect(us).visible(atomic) == [b"committed", b"last"]


@needs_java
def test_apache_pulsar_gets_only_committed_messages(sites, connect, tmp_path):
    us, pulsar, topic = sites.us, Region(tmp_path / "java", "java"), f"persistent://{ORDERS}/t"
    sites.eu.stop()
    with contextlib.ExitStack() as stack:
        stack.callback(lambda: pulsar.process and pulsar.kill())
        start_pulsar(pulsar)
        us.admin("PUT", "clusters/java", {"serviceUrl": pulsar.admin_url, "brokerServiceUrl": pulsar.url})
        retention = {"retentionTimeInMinutes": 60, "retentionSizeInMB": 100}
        for region, clusters in ((pulsar, ["java"]), (us, ["us", "java"])):
            region.admin("PUT", "tenants/acme", {"allowedClusters": clusters})
            policies = {"replication_clusters": clusters, "retention_policies": retention}
            region.admin("PUT", f"namespaces/{ORDERS}", policies)
        there = connect(pulsar)
        there.wire.socket.settimeout(120)
        reader = there.reader(topic)
        write_both_outcomes(connect(us), topic)
        assert there.receive_until(reader, b"last") == [b"committed"]
        assert entries(pulsar, topic) == 2
