"""Unmodified clients follow failovers, and the message ids of one region never hide messages in another."""

import collections
import contextlib
import os
import pathlib
import shutil
import subprocess
import threading

import pulsar
import pytest
import requests

import wire
from guarded import bearer
from meridian import Region, eventually, quiet
from printed_java import java_command
from processes import Cluster, run
from sites import Sites
from verification import verify

HAS_JAVA = "PULSAR_HOME" in os.environ and shutil.which("javac")
TOPIC_MIGRATED = 68


class Applications(contextlib.ExitStack):
    """Each has its own topic, with a producer, a reader, and a consumer that acknowledges cumulatively."""

    def __init__(self, token=None, ca=None):
        super().__init__()
        self.token, self.ca, self.jvm = token, ca, None
        self.seen, self.senders, self.sent = collections.defaultdict(list), {}, collections.Counter()
        self.handles = []

    def python(self, topic, url, secondary=None):
        credential = self.token and pulsar.AuthenticationToken(self.token)
        if secondary:
            first, second = (pulsar.ServiceInfo(each, credential) for each in (url, secondary))
            client = pulsar.Client(pulsar.AutoClusterFailover(first, [second], check_interval_ms=300), logger=quiet())
        else:
            client = pulsar.Client(url, credential, tls_trust_certs_file_path=self.ca, logger=quiet())
        self.callback(client.close)

        def consume(consumer, message):
            consumer.acknowledge_cumulative(message)
            self.seen[topic, "consumer"].append(int(message.data()))

        def read(_, message):
            self.seen[topic, "reader"].append(int(message.data()))

        def send(number):
            receipts = self.seen[topic, "producer"]
            producer.send_async(
                b"%d" % number, lambda result, _: result == pulsar.Result.Ok and receipts.append(number)
            )

        self.handles.append(
            client.subscribe(topic, "s", message_listener=consume, replicate_subscription_state_enabled=True)
        )
        self.handles.append(client.create_reader(topic, pulsar.MessageId.earliest, reader_listener=read))
        producer = client.create_producer(topic, send_timeout_millis=0, batching_enabled=len(self.senders) % 2 == 0)
        self.senders[topic] = send

    def java(self, topic, url, mode="plain", other="-"):
        if not HAS_JAVA:
            return
        if not self.jvm:
            command = [*java_command("MovingClients.java", None, {}), self.token or "none", self.ca or ""]
            self.jvm = self.enter_context(
                subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
            )
            collector = threading.Thread(target=self.collect)
            collector.start()
            self.callback(collector.join)
            self.callback(self.jvm.kill)
        print("open", topic, mode, url, other, file=self.jvm.stdin, flush=True)
        self.senders[topic] = lambda number: print("send", topic, number, file=self.jvm.stdin, flush=True)

    def collect(self):
        for line in self.jvm.stdout:
            match line.split():
                case [topic, "producer" | "consumer" | "reader" | "home" as role, number]:
                    self.seen[topic, role].append(int(number))
                case _:
                    print(line, end="")

    def send(self):
        for topic, send in self.senders.items():
            for _ in range(5):
                send(self.sent[topic])
                self.sent[topic] += 1

    def flow(self):
        """Sends more messages, and waits until nothing that was ever sent is missing."""

        def complete():
            keys = [(topic, role) for topic in self.senders for role in ("producer", "consumer", "reader")]
            missing = {key: gap for key in keys if (gap := set(range(self.sent[key[0]])) - set(self.seen[key]))}
            assert not missing, str(missing)
            return True

        self.send()
        eventually(complete, within=120, what="every message arrives")

    def has_switched_back(self, topic):
        if not HAS_JAVA:
            return True
        print("home", topic, file=self.jvm.stdin, flush=True)
        return self.seen[topic, "home"]

    def are_in(self, region, matching=""):
        for topic in [topic for topic in self.senders if matching in topic]:
            stats = region.admin("GET", f"persistent/{topic}/stats")
            assert len(stats["publishers"]) == 1, topic
            assert sum(len(each["consumers"]) for each in stats["subscriptions"].values()) == 2, topic
        return True


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    """Two sites with their own CAs that accept the same tokens. `high` has the higher ledger ids."""
    directory = tmp_path_factory.mktemp("sites")
    sites = Sites(
        directory, brokerDeduplicationEnabled=True, defaultRetentionTimeInMinutes=-1, defaultRetentionSizeInMB=-1
    )
    us, eu = sites.all
    eu.secret = us.secret
    eu.settings["tokenSecretKey"] = us.settings["tokenSecretKey"]
    eu.settings["brokerClientAuthenticationParameters"] = us.token("admin")
    (eu.directory / "admin.token").write_text(us.token("admin"))
    sites.ca = str(directory / "both.crt")
    pathlib.Path(sites.ca).write_text("".join(pathlib.Path(site.ca).read_text() for site in sites.all))
    with sites:
        names = ["acme/ids", "acme/lookups", "acme/drilled", "acme/fresh"]
        sites.run("join", "us", "eu", *(f"--namespace={name}" for name in names))

        def ledger(site):
            for name in names:
                site.admin("POST", f"namespaces/{name}/permissions/app", ["produce", "consume"])
            with contextlib.closing(site.client()) as client:
                return client.create_producer("probe").send(b"").ledger_id()

        sites.low, sites.high = sorted(sites.all, key=ledger)
        yield sites


def failover(sites, namespace, to, *flags):
    sites.run("failover", "run", namespace, "--to", to.name, "--yes", *flags)


def stored(site, topic):
    return site.admin("GET", f"persistent/{topic}/internalStats")["numberOfEntries"]


def test_ids_of_another_region_are_translated_or_refused(sites):
    topic, path = "acme/ids/t", "persistent/acme/ids/t"
    for source, target in [(sites.high, sites.low), (sites.low, sites.high)]:
        with contextlib.closing(source.client("app")) as there, contextlib.closing(target.client("app")) as here:
            consumer = here.subscribe(topic, target.name)
            producer = there.create_producer(topic)
            ids = [producer.send(b"%d" % number) for number in range(4)]
            assert ids[0].ledger_id() < 2**53
            eventually(lambda: stored(source, topic) == stored(target, topic))
            for inclusive, first in [(False, b"2"), (True, b"1")]:
                reader = here.create_reader(topic, ids[1], start_message_id_inclusive=inclusive)
                assert reader.read_next(20_000).data() == first
            assert not here.create_reader(topic, ids[3]).has_message_available()

            consumer.acknowledge_cumulative(ids[3])
            consumer.close()
            consumer = here.subscribe(topic, target.name, start_message_id_inclusive=True)
            assert consumer.receive(20_000).data() == b"0"
            consumer.seek(ids[2])
            assert consumer.receive(20_000).data() == b"2"

            subscription = f"{path}/subscription/{target.name}"
            body = {"ledgerId": ids[1].ledger_id(), "entryId": ids[1].entry_id()}
            target.admin("POST", f"{subscription}/resetcursor", body)
            assert "was not issued by region" in target.call("POST", f"{subscription}/expireMessages", body).text
            unknown = {"ledgerId": 2**53 - 1, "entryId": 0}
            assert target.call("POST", f"{subscription}/resetcursor", unknown).status_code == 412
            assert target.call("GET", f"{subscription}/position/1").content == b"1"
            assert here.create_reader(topic, pulsar.MessageId(-1, 2**53 - 1, 0, -1)).read_next(20_000).data() == b"0"


def test_lookups_are_redirected_and_admin_calls_accept_client_ids(sites):
    us, eu = sites.all
    topic = "persistent://acme/lookups/t"
    with contextlib.closing(us.client("app")) as client:
        handles = client.create_producer(f"non-{topic}"), client.subscribe(f"non-{topic}", "s")
        failover(sites, "acme/lookups", eu)
        sent = client.create_producer(topic).send(b"moved")
        eventually(lambda: eu.admin("GET", "non-persistent/acme/lookups/t/stats")["subscriptions"]["s"]["consumers"])
        handles[0].send(b"live")
        assert handles[1].receive(20_000).data() == b"live"
    assert sent.ledger_id() >> 53 == 1
    flags = ["--ledger-id", sent.ledger_id(), "--entry-id", sent.entry_id(), "--context", "eu"]
    assert "moved" in sites.run("topics", "get-message-by-id", topic, *flags)
    # The replicator's lookup in the standby was answered there.
    eventually(lambda: stored(us, "acme/lookups/t") == 1)
    assert stored(eu, "acme/lookups/t") == 1

    lookup = "/lookup/v2/topic/persistent/acme/lookups/t"
    answer = requests.get(us.admin_url + lookup, headers=bearer(us.token("app")), allow_redirects=False, timeout=30)
    assert answer.json()["brokerUrl"] == eu.url
    for role, version, is_redirected, reply in [
        ("app", "Pulsar Go v0.20.0", True, TOPIC_MIGRATED),
        ("app", "Pulsar Go v0.14.0", True, wire.ERROR),
        ("app", "Pulsar-CPP-v4.2.0", True, wire.ERROR),
        ("nobody", "Pulsar Go v0.14.0", False, wire.ERROR),
    ]:
        with contextlib.closing(wire.Wire(us.pulsar_port)) as raw:
            raw.ask(wire.frame(wire.CONNECT, {1: version, 3: us.token(role), 4: 20, 5: "token"}))
            assert (eu.url.encode() in raw.ask(wire.frame(wire.LOOKUP, {1: topic, 2: 1}))[1]) == is_redirected
            assert raw.ask(wire.frame(wire.PRODUCER, {1: topic, 2: 0, 3: 2}))[0] == reply


def test_clients_follow_failover_failback_the_loss_of_a_region_and_release(sites):
    high, low = sites.high, sites.low
    provider = low.admin_url + "/meridian/v1/namespaces/acme/{}/failover/service-url?tls=false"
    with Applications(high.token("app"), sites.ca) as apps:
        urls = {"plain": high.url, "tls": high.tls_url, "http": high.admin_url}
        for name, url in urls.items():
            apps.java(f"acme/drilled/java-{name}", url)
            apps.python(f"acme/drilled/python-{name}", url)
        apps.java("acme/drilled/java-auto", high.url, "auto", low.url)
        apps.python("acme/drilled/python-auto", high.url, low.url)
        apps.flow()
        for target in (low, high):
            failover(sites, "acme/drilled", target)
            if target is low:
                apps.java("acme/drilled/java-controlled", high.url, "controlled", provider.format("drilled"))
            apps.flow()
            eventually(lambda: apps.are_in(target))
        for topic in apps.senders:
            assert apps.seen[topic, "reader"] == list(range(apps.sent[topic])), topic

        # These have never been redirected, and change to the lower ids by themselves before the operator reacts.
        apps.java("acme/fresh/java-auto", high.url, "auto", low.url)
        apps.python("acme/fresh/python-auto", high.url, low.url)
        apps.java("acme/drilled/java-controlled-new", high.url, "controlled", provider.format("drilled"))
        apps.flow()
        eventually(lambda: all(stored(low, topic) == stored(high, topic) for topic in apps.senders))
        eventually(lambda: all("s" in low.admin("GET", f"persistent/{topic}/subscriptions") for topic in apps.senders))
        # Python is moved by lookups, so with only the lost region in its URL it waits for that region.
        stranded = {topic: apps.senders.pop(topic) for topic in [f"acme/drilled/python-{name}" for name in urls]}
        high.kill()
        failover(sites, "acme/drilled", low, "--force")
        apps.send()
        for topic in [topic for topic in apps.senders if "fresh" in topic]:
            eventually(lambda: len(set(apps.seen[topic, "reader"])) == apps.sent[topic], within=60, what=topic)
        failover(sites, "acme/fresh", low, "--force")
        apps.flow()

        high.start()
        # Switching back closes the connections, and a client that is reconnecting would miss the release.
        eventually(lambda: apps.has_switched_back("acme/drilled/java-auto"), within=60)
        apps.senders |= stranded
        apps.flow()
        eventually(lambda: apps.are_in(low))
        sites.run("failover", "release", "acme/drilled")
        for _ in range(2):
            low.admin("PUT", "namespaces/acme/drilled/unload")
            apps.flow()
        # Python returns to the region of its own URL, and Java stays where it was told to.
        eventually(lambda: apps.are_in(high, "drilled/python") and apps.are_in(low, "java"))
    for namespace in ("acme/drilled", "acme/fresh"):
        verify(namespace, **sites.environment)


def test_clients_leave_and_return_through_a_proxy(tmp_path):
    eu = Region(tmp_path / "eu", "eu")
    us = Cluster(tmp_path, replicationRequiresClientCertificate=False)
    run("certs", "create-ca", "--dir", tmp_path)
    run("certs", "issue", "us", "--dir", tmp_path)
    for broker in (0, 1):
        us.commands[broker] += [
            f"--tls-cert={tmp_path}/us.crt",
            f"--tls-key={tmp_path}/us.key",
            f"--tls-trust={tmp_path}/ca.crt",
        ]
    with us, Applications() as apps:
        apps.callback(eu.stop)
        eu.start()
        port, _, admin = us.proxy("proxy")
        proxy, regions = f"pulsar://127.0.0.1:{port}", [f"us=http://{us.names[0]}", f"eu={eu.admin_url}"]
        run("join", *regions, "--namespace=acme/proxied")
        command = ["failover", "run", "acme/proxied", "--yes", *(f"--admin-url={region[3:]}" for region in regions)]
        for number in range(4):
            apps.python(f"acme/proxied/{number}", proxy)
        apps.java("acme/proxied/java", proxy)
        apps.flow()
        run(*command, "--to=eu")
        apps.python("acme/proxied/late", proxy)
        apps.flow()
        assert apps.are_in(eu)
        topic = "persistent://acme/proxied/0"
        lookup = requests.get(f"http://127.0.0.1:{admin}/lookup/v2/topic/{topic.replace('://', '/')}", timeout=30)
        assert lookup.history and lookup.json()["brokerUrl"] == eu.url
        creation = {"allowAutoTopicCreation": True, "topicType": "partitioned", "defaultNumPartitions": 2}
        eu.admin("POST", "namespaces/acme/proxied/autoTopicCreation", creation)
        for number, url in enumerate([proxy, f"http://127.0.0.1:{admin}"]):
            with contextlib.closing(pulsar.Client(url, logger=quiet())) as client:
                assert len(client.get_topic_partitions(f"acme/proxied/new{number}")) == 2
        # Without certificates, a replicator of Apache Pulsar looks like any Java client.
        with contextlib.closing(wire.Wire(us.ports[0][0])) as raw:
            raw.ask(wire.frame(wire.CONNECT, {1: "Pulsar-Java-v4.0.8", 4: 21}))
            answer = raw.ask(wire.frame(wire.LOOKUP, {1: topic, 2: 1}))[1]
            assert b"pulsar://" in answer and eu.url.encode() not in answer
        run(*command, "--to=us", f"--service-url={proxy}")
        apps.flow()
        assert apps.are_in(us)
        for topic in apps.senders:
            assert apps.seen[topic, "reader"] == list(range(apps.sent[topic])), topic
