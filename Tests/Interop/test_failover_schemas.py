"""Typed applications decode every value across failovers, and a standby answers for the active region."""

import collections
import contextlib
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import threading

import pulsar
import pytest
from pulsar.schema import AvroSchema

from meridian import Mesh, eventually, quiet

LANGUAGES = ["python", "java"] if "PULSAR_HOME" in os.environ and shutil.which("javac") else ["python"]


def order(*names):
    return {"type": "record", "name": "Order", "fields": [{"name": n, "type": "int", "default": 0} for n in names]}


OLD, NEW, TAXED, TIPPED = order("id"), order("id", "cents"), order("id", "tax", "cents"), order("id", "cents", "tip")


class Applications(contextlib.ExitStack):
    """Producers send orders of 700 cents. `results` has each producer's outcomes and each consumer's decoded cents."""

    def __init__(self):
        super().__init__()
        self.results, self.senders, self.handles = collections.defaultdict(set), {}, []
        self.names, self.jvm = (f"app{number}" for number in itertools.count()), None

    def client(self, url):
        return self.enter_context(contextlib.closing(pulsar.Client(url, logger=quiet())))

    def tell(self, *words):
        if not self.jvm:
            options = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", os.environ["PULSAR_HOME"] + "/lib/*"]
            command = ["java", *options, pathlib.Path(__file__).with_name("TypedClients.java")]
            self.jvm = self.enter_context(
                subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
            )
            collector = threading.Thread(target=self.collect)
            collector.start()
            self.callback(collector.join)
            self.callback(self.jvm.kill)
        print(*words, file=self.jvm.stdin, flush=True)
        if words[0] != "send":
            eventually(lambda: (0, words[1]) in self.results["opened"], within=120, what=f"Java runs {words}")

    def collect(self):
        for line in self.jvm.stdout:
            if line.startswith("result "):
                _, name, number, value = line.strip().split(" ", 3)
                self.results[name].add((int(number), value))

    def producer(self, language, url, topic, schema=NEW):
        name = next(self.names)
        if language == "java":
            self.tell("produce", name, url, topic, json.dumps(schema))
            self.senders[name] = lambda number: self.tell("send", name, number)
            return name
        producer = self.client(url).create_producer(topic, schema=AvroSchema(None, schema), send_timeout_millis=0)
        self.senders[name] = lambda number: producer.send_async(
            {"id": number, "cents": 700}, lambda result, _: self.results[name].add((number, result.name.lower()))
        )
        return name

    def consumer(self, language, url, topic):
        name = next(self.names)
        if language == "java":
            self.tell("consume", name, url, topic)
            return name

        def consume(consumer, message):
            value = message.value()
            self.results[name].add((value["id"], str(value["cents"])))
            consumer.acknowledge(message)

        # The library fetches writer schemas only through a client that the schema is attached to.
        client, schema = self.client(url), AvroSchema(None, NEW)
        schema.attach_client(client._client)
        options = {"initial_position": pulsar.InitialPosition.Earliest, "replicate_subscription_state_enabled": True}
        self.handles.append(client.subscribe(topic, name, schema=schema, message_listener=consume, **options))
        return name

    def expect(self, names, count, value):
        for name in names:
            seen = self.results[name]
            eventually(lambda seen=seen: len(seen) >= count, within=60, what=f"{name} has {count} results")
            assert seen == {(number, value) for number in range(count)}, name

    def send_during(self, producers, action):
        """Returns how many orders each producer has sent."""
        done, numbers = threading.Event(), itertools.count()

        def send():
            while not done.wait(0.02):
                number = next(numbers)
                for name in producers:
                    self.senders[name](number)

        sender = threading.Thread(target=send)
        sender.start()
        try:
            action()
        finally:
            done.set()
            sender.join()
        return next(numbers)


@pytest.fixture(scope="module")
def mesh(tmp_path_factory):
    mesh = Mesh(tmp_path_factory.mktemp("schemas")).up()
    yield mesh
    mesh.down()


@pytest.fixture(scope="module")
def apps(mesh):
    with Applications() as apps:
        yield apps


def cli(mesh, *arguments, **options):
    return mesh.cli(*arguments, "--data", str(mesh.data), **options).stdout


def namespace(mesh, name, is_replicated=True, **policies):
    policies["retention_policies"] = {"retentionTimeInMinutes": -1, "retentionSizeInMB": -1}
    for region in mesh.names:
        clusters = mesh.names if is_replicated else [region]
        mesh.admin(region, "PUT", f"namespaces/demo/{name}", {"replication_clusters": clusters, **policies})
    return f"demo/{name}"


def upload(mesh, region, topic, *schemas):
    bodies = [{"type": "AVRO", "schema": json.dumps(schema)} for schema in schemas]
    return [mesh.admin(region, "POST", f"schemas/{topic}/schema", body)["version"]["version"] for body in bodies]


def history(mesh, region, topic):
    versions = mesh.admin(region, "GET", f"schemas/{topic}/schemas")["getSchemaResponses"]
    return {one["version"]: json.loads(one["data"]) for one in versions}


def fail_over(mesh, space, region, *flags):
    cli(mesh, "failover", "run", space, "--to", region, "--yes", "--wait-for-clients", "0s", *flags)


def test_uploaded_versions_keep_their_numbers_through_a_planned_failover(mesh, apps):
    space, us = namespace(mesh, "planned", is_allow_auto_update_schema=False), mesh.url("us")
    busy, silent = [], []
    for language in LANGUAGES:
        for group, topic in [(busy, f"{space}/{language}"), (silent, f"{space}/silent-{language}")]:
            assert upload(mesh, "us", topic, OLD, NEW) == [0, 1]
            assert history(mesh, "eu", topic) == {0: OLD, 1: NEW}
            group.append(apps.producer(language, us, topic))
    consumers = [apps.consumer(language, us, f"{space}/{language}") for language in LANGUAGES]
    count = apps.send_during(busy, lambda: fail_over(mesh, space, "eu"))
    apps.expect(busy, count, "ok")
    for url in (us, mesh.admin_url("us")):
        consumers += [apps.consumer(language, url, f"{space}/{language}") for language in LANGUAGES]
    apps.expect(consumers, count, "700")
    for name in silent:
        apps.senders[name](0)
    apps.expect(silent, 1, "ok")
    assert upload(mesh, "eu", f"{space}/python", TAXED) == [2]
    report = json.loads(cli(mesh, "verify", space, "--json"))
    assert (report["verdict"], report["schemas"]) == ("equal", [])


def test_conflicting_numbers_are_translated_and_named(mesh, apps):
    space, us = namespace(mesh, "conflict", is_replicated=False), mesh.url("us")
    topic = f"{space}/orders"
    assert upload(mesh, "us", topic, NEW, TAXED) == upload(mesh, "eu", topic, TAXED, NEW) == [0, 1]
    # The consumers cache the meaning that version 0 has in us, and later read a message that eu stored with its own.
    producers = [apps.producer("python", us, topic)]
    consumers = [apps.consumer(language, us, topic) for language in LANGUAGES]
    apps.senders[producers[0]](0)
    apps.expect(consumers, 1, "700")
    local = apps.client(mesh.url("eu")).create_producer(topic, schema=AvroSchema(None, TAXED))
    cli(mesh, "replication", "enable", space, "--regions", "us,eu")
    # Until us knows of the conflict too, it gives a new producer the ambiguous number.
    for region in ("us", "eu"):
        named = f"{topic}: {region} translates schema versions 0, 1"
        eventually(lambda: named in " ".join(cli(mesh, "failover", "plan", space, "--to", region, ok=(0, 1)).split()))
    producers += [apps.producer(language, us, topic) for language in LANGUAGES]
    count = apps.send_during(producers, lambda: fail_over(mesh, space, "eu"))
    apps.expect(producers, count, "ok")
    local.send({"id": count, "tax": 1, "cents": 700})
    apps.expect(consumers, count + 1, "700")
    assert (history(mesh, "us", topic), history(mesh, "eu", topic)) == ({0: NEW, 1: TAXED}, {0: TAXED, 1: NEW})
    assert named in cli(mesh, "verify", space)


def test_a_standby_answers_for_the_active_region_until_it_is_separated(mesh, apps):
    space, us = namespace(mesh, "standby"), mesh.url("us")
    watchers = [apps.consumer(language, us, f"persistent://{space}/only.*") for language in LANGUAGES[1:]]
    fail_over(mesh, space, "eu")
    # From here on, us learns nothing through replication.
    mesh.admin("eu", "POST", f"namespaces/{space}/replication", ["eu"])
    creation = {"allowAutoTopicCreation": True, "topicType": "partitioned", "defaultNumPartitions": 2}
    mesh.admin("eu", "POST", f"namespaces/{space}/autoTopicCreation", creation)
    topic = f"{space}/only-eu"
    mesh.admin("eu", "PUT", f"persistent/{topic}/partitions", 3)
    apps.senders[apps.producer("python", us, topic, TAXED)](0)
    for number, url in enumerate([us, mesh.admin_url("us")]):
        client = apps.client(url)
        assert len(client.get_topic_partitions(topic)) == 3
        assert len(client.get_topic_partitions(f"{space}/new{number}")) == 2
        watchers += [apps.consumer(language, url, topic) for language in LANGUAGES]
        watchers += [apps.consumer(language, url, f"persistent://{space}/only.*") for language in LANGUAGES[1:]]
    apps.expect(watchers, 1, "700")
    assert len(mesh.admin("us", "GET", f"namespaces/{space}/topics?mode=PERSISTENT")) == 7
    assert mesh.admin("us", "GET", f"persistent/{space}") == []

    assert "us: stopped redirecting" in cli(mesh, "replication", "disable", space)
    apps.client(us).create_producer(f"{space}/home").send(b"stays")
    assert mesh.admin("us", "GET", f"persistent/{space}/home/stats")["msgInCounter"] == 1


def test_a_version_that_was_never_replicated_is_not_reused_after_a_forced_failover(mesh, apps):
    space, us = namespace(mesh, "forced"), mesh.url("us")
    topic = f"{space}/orders"
    fail_over(mesh, space, "us")
    assert upload(mesh, "us", topic, NEW) == [0]
    consumers = [apps.consumer(language, us, topic) for language in LANGUAGES]
    mesh.wan("us", "eu", "--cut")
    producers = [apps.producer(language, us, topic, TAXED) for language in LANGUAGES]
    assert history(mesh, "us", topic) == {0: NEW, 1: TAXED}
    plan = cli(mesh, "failover", "plan", space, "--to", "eu", ok=(0, 1))
    assert f"{topic}: eu lacks schema version 1" in " ".join(plan.split())
    assert upload(mesh, "eu", topic, TIPPED)[0] > 1
    count = apps.send_during(producers, lambda: fail_over(mesh, space, "eu", "--force"))
    mesh.wan("us", "eu", "--heal")
    apps.expect(producers[:1], count, "ok")
    # Java can mix schemas, so eu does not guess what version 1 was.
    for name in producers[1:]:
        results = apps.results[name]
        eventually(lambda results=results: len(results) == count)
        assert all(result == "ok" or "uses schema version 1," in result for _, result in results)
    apps.senders[producers[-1]](count)
    apps.senders[apps.producer("python", us, topic, TIPPED)](count + 1)
    apps.expect(consumers, count + 2, "700")
    eventually(lambda: history(mesh, "us", topic) == history(mesh, "eu", topic))


def test_the_printed_python_schema_fails_instead_of_guessing(mesh, apps, tmp_path):
    flags = ["--language", "python", "--trust-file", str(tmp_path / "regions.crt")]
    printed, names = cli(mesh, "failover", "client-config", mesh.namespace, *flags), {"pulsar": pulsar}
    exec(printed[printed.index("class CheckedAvroSchema") :], names)
    topic, client = namespace(mesh, "checked", is_replicated=False) + "/orders", apps.client(mesh.url("us"))
    early, late = (client.subscribe(topic, name, schema=names["CheckedAvroSchema"](None, NEW)) for name in "ab")
    client.create_producer(topic, schema=AvroSchema(None, TAXED)).send({"id": 0, "tax": 1, "cents": 700})
    assert early.receive(20_000).value() == {"id": 0, "cents": 700}
    mesh.admin("us", "DELETE", f"schemas/{topic}/schema?force=true")
    # AvroSchema would return the tax as the cents.
    with pytest.raises(pulsar.TopicNotFound):
        late.receive(20_000).value()


def test_a_backlog_whose_schema_was_removed_does_not_block_the_link(mesh, apps):
    space = namespace(mesh, "removed")
    topic = f"{space}/orders"
    assert upload(mesh, "us", topic, NEW) == [0]
    eventually(lambda: history(mesh, "eu", topic) == {0: NEW})
    consumer = apps.consumer("python", mesh.url("eu"), topic)
    mesh.wan("us", "eu", "--cut")
    try:
        producer = apps.client(mesh.url("us")).create_producer(topic, schema=AvroSchema(None, NEW))
        producer.send({"id": 0, "cents": 700})
        producer.close()
        mesh.admin("us", "DELETE", f"schemas/{topic}/schema?force=true")
    finally:
        mesh.wan("us", "eu", "--heal")
    apps.expect([consumer], 1, "700")


def test_a_topic_that_was_deleted_everywhere_starts_at_version_0(mesh):
    topic = f"{mesh.namespace}/again"
    mesh.admin("us", "PUT", f"persistent/{topic}")
    assert upload(mesh, "us", topic, OLD, NEW) == [0, 1]
    mesh.cli("topics", "delete", topic, "--all-regions", "--force", "--admin-url", mesh.admin_url("us"))
    assert upload(mesh, "eu", topic, TAXED) == [0]
    eventually(lambda: history(mesh, "us", topic) == {0: TAXED})


def test_the_receiver_of_one_way_replication_stops_redirecting_when_it_is_separated(mesh, apps):
    space = namespace(mesh, "one-way", is_replicated=False)
    mesh.admin("us", "POST", f"namespaces/{space}/replication", mesh.names)
    fail_over(mesh, space, "us")
    apps.client(mesh.url("eu")).create_producer(f"{space}/before").send(b"moves")
    cli(mesh, "replication", "disable", space)
    apps.client(mesh.url("eu")).create_producer(f"{space}/after").send(b"stays")
    assert mesh.admin("us", "GET", f"persistent/{space}") == [f"persistent://{space}/before"]
