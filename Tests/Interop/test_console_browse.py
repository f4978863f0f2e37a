"""The console's routes for namespaces, topics, subscriptions and messages."""

import json
import shlex
import shutil
import signal
import urllib.parse

import pulsar
import pytest
import requests
from guarded import bearer, token, with_tokens
from meridian import eventually, quiet
from processes import Cluster
from sites import Sites


class Console:
    def __init__(self, url, proof):
        self.url, self.headers = url, bearer(proof)

    def __call__(self, route, status=200, **query):
        url = self.url + (route if route[0] == "/" else f"/meridian/v1/console/{route}")
        answer = requests.get(url, query, headers=self.headers, timeout=30, allow_redirects=False)
        assert answer.status_code == status, answer.text
        return answer.json()

    def all(self, route, field, **query):
        page = self(route, **query)
        rest = self.all(route, field, **query | {"cursor": page["next"]}) if "next" in page else []
        return [item.get(field) for item in page["items"]] + rest


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("browse")) as sites:
        sites.run(*"replication enable acme/orders --regions us,eu --retention 1d".split())
        sites.us.admin("PUT", "tenants/shop", {"adminRoles": ["shop"], "allowedClusters": ["us"]})
        sites.us.admin("PUT", "namespaces/shop/own")
        yield sites


def console(site, role="admin"):
    return Console(site.admin_url, site.token(role))


def path(topic):
    return urllib.parse.quote(topic.replace("://", "/"))


def test_the_blocking_message_is_shown_and_the_remedy_skips_it(sites):
    us, eu, get = sites.us, sites.eu, console(sites.us)
    topic, idle = "persistent://acme/orders/z it's $HOME+<b>", "persistent://acme/orders/a"
    us.admin("PUT", path(idle))
    client = us.client()
    client.subscribe(topic, "copied", replicate_subscription_state_enabled=True)
    producer = client.create_producer(topic, producer_name="till")
    producer.send(b"first")
    eventually(lambda: console(eu).all("messages", "origin", topic=topic) == ["us"])
    eu.admin("POST", f"{path(topic)}/terminate")
    sent = producer.send(b"second")

    [blocked] = eventually(lambda: get("blocked", to="eu")["items"])
    assert blocked["blockingMessageId"] == f"{sent.ledger_id()}:{sent.entry_id()}"
    assert "terminated" in blocked["lag"]["reason"]
    assert get.all("messages", "text", topic=topic, to="eu") == ["second"]
    assert get.all("topics", "topic", to="eu", limit=1) == [topic, idle]
    eventually(lambda: get("namespaces")["items"][0].get("blockedTopics"))
    worst = get("namespaces")["items"][0]
    assert (worst["worstTopic"], worst["blockedTopics"], worst["regions"]) == (topic, 1, ["eu", "us"])
    assert get.all("namespaces", "namespace", **{"from": "us", "to": "eu"}) == ["acme/orders"]
    assert [link["from"] for link in get("namespace", namespace="acme/orders")["links"]] == ["eu", "us"]
    assert get("topic", topic=topic)["producers"][0]["name"] == "till"
    assert get("subscription", topic=topic, subscription="copied")["copies"][0]["region"] == "eu"
    for route in "namespaces", "topics", "blocked":
        assert "acme" not in json.dumps(console(us, "shop")(route, to="eu"))

    command = shlex.split(blocked["remedy"]["command"])
    assert command[-2:] == ["--context", "us"]
    sites.run(*command[1:])
    assert get("topic", topic=topic)["replicators"][0]["gaps"][0]["through"] == blocked["blockingMessageId"]
    client.close()


def test_peeking_splits_batches_and_moves_no_cursor(sites):
    topic, get, client = "shop/own/peek", console(sites.us, "shop"), sites.us.client()
    consumer = client.subscribe(topic, "s", consumer_type=pulsar.ConsumerType.Shared)
    single = client.create_producer(topic)
    for payload in b"\x00\xff", b"acknowledged", "€".encode() * 5000:
        single.send(payload)
    consumer.acknowledge([consumer.receive(10_000) for _ in range(3)][1])
    batching = {"batching_enabled": True, "batching_max_publish_delay_ms": 60_000}
    producer = client.create_producer(topic, compression_type=pulsar.CompressionType.ZSTD, **batching)
    texts = [f"m{number}" for number in range(7)]
    for text in texts:
        producer.send_async(text.encode(), lambda *_: None, properties={"p": text}, partition_key="k")
    producer.flush()
    eventually(lambda: get.all("subscriptions", "backlogEntries", topic=topic) == [3])
    client.close()
    before = get("subscription", topic=topic, subscription="s")["markDeletePosition"]

    latest = get("messages", topic=topic)["items"]
    assert (latest[0]["text"], latest[0]["key"], latest[0]["properties"]) == ("m6", "k", {"p": "m6"})
    assert (latest[7]["size"], latest[7]["isTruncated"], latest[9]["hex"]) == (15_000, True, "00ff")
    assert get.all("messages", "id", topic=topic, limit=3) == [message["id"] for message in latest]
    assert get.all("messages", "text", topic=topic, subscription="s", limit=2) == [None, "€" * 1365, *texts]
    assert get.all("messages", "text", topic=topic, position=latest[1]["id"]) == ["m5", "m6"]
    assert get.all("messages", "text", topic=topic, search="M3") == ["m3"]
    assert get("subscription", topic=topic, subscription="s")["markDeletePosition"] == before
    eventually(lambda: "consume from shop/own/peek/s" in (sites.us.directory / "audit").read_text())

    sites.us.admin("PUT", f"persistent/{topic}/unload")
    for _ in range(2):
        [row] = get("topics", search="PEEK")["items"]
        assert (row["isLoaded"], row["usage"]["backlogEntries"], row["lag"]) == (False, 3, {"state": "local"})


def test_permissions_and_bad_input(sites):
    us, topic = sites.us, "shop/own/guarded"
    shop, reader = console(us, "shop"), console(us, "reader")
    us.admin("PUT", f"persistent/{topic}/subscription/s")
    us.admin("POST", "namespaces/shop/own/permissions/reader", ["consume"])
    us.admin("POST", "namespaces/shop/own/permissions/writer", ["produce"])
    us.admin("POST", "namespaces/shop/own/permissions/subscription/s", ["another"])
    assert shop.all("namespaces", "namespace") == ["shop/own"]
    assert reader("topics")["items"] == reader("messages", topic=topic)["items"] == []
    for route in "namespace", "topics", "topic", "subscriptions", "subscription", "messages":
        shop(route, 403, namespace="acme/orders", topic="acme/orders/missing", subscription="s")
    reader("messages", 403, topic=topic, subscription="s")
    reader("messages", 403, topic=topic, to="eu")
    console(us, "writer")("messages", 403, topic=topic)
    for route in "subscription", "messages":
        shop(route, 404, topic="shop/own/missing", subscription="s")
        shop(route, 404, topic=topic, subscription="missing")
    assert shop("topics", search="missing")["items"] == []
    assert shop.all("subscriptions", "subscription", topic=topic) == ["s"]
    for route in "namespaces", "topics", "messages":
        for query in {"limit": 0}, {"limit": 101}, {"cursor": "x"}, {"cursor": "9" * 30}, {"to": "a b"}:
            shop(route, 400, topic=topic, **query)


@pytest.mark.skipif(not shutil.which("etcd"), reason="etcd is not installed")
def test_any_broker_answers_for_the_region(tmp_path):
    root = token("root")
    settings = with_tokens() | {
        "brokerClientAuthenticationPlugin": "token",
        "brokerClientAuthenticationParameters": root,
    }

    class Secured(Cluster):
        def call(self, *arguments, **options):
            return super().call(*arguments, headers=bearer(root), **options)

    with Secured(tmp_path, observerRoles="watcher", **settings) as cluster:
        topic = "persistent://public/default/p+ü"
        names = [f"{topic}-partition-{number}" for number in range(8)]
        cluster.admin("PUT", f"{path(topic)}/partitions", 8)
        client = pulsar.Client(cluster.url, pulsar.AuthenticationToken(root), logger=quiet())
        client.subscribe(topic, "s")
        for name in names:
            client.create_producer(name).send(name.encode())
        client.close()
        for broker in cluster.names:
            get = Console(f"http://{broker}", root)
            assert get.all("topics", "topic", limit=3) == names
            assert set(get.all("topics", "owner")) == set(cluster.names)
            assert get("topic", topic=topic)["summary"]["usage"]["backlogEntries"] == 8
            get("messages", 405, topic=topic)
            for name in names:
                assert get.all("messages", "text", topic=name) == [name]
                get("messages", 404, topic=name, subscription="missing")

        watcher = Console(get.url, token("watcher"))
        assert watcher.all("topics", "topic") == names
        watcher("messages", 403, topic=names[0])
        watcher("/meridian/v1/peer/topics", 403)

        cluster.end(0, signal.SIGKILL)
        page = get("topics")
        assert [row["topic"] for row in page["items"]] == names
        assert all(row["usage"]["backlogEntries"] == 1 for row in page["items"] if "usage" in row)
