"""Every region stores a topic in the order of publication while one region is active at a time."""

import json
import shutil

import pulsar
import pytest
import requests
from meridian import Mesh, eventually
from sites import Sites


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("order"), ("us", "eu", "ap")) as started:
        for pair in (("us", "eu"), ("us", "ap"), ("eu", "ap")):
            started.run("join", *pair)
        yield started


def cli(sites, line):
    output = sites.run(*line.split())
    print(f"$ meridian {line}\n{output}")
    return output


def publish(site, topic, numbers):
    client = site.client()
    producer = client.create_producer(topic)
    for number in numbers:
        producer.send(str(number).encode())
    client.close()


def read(site, topic):
    client = site.client()
    reader = client.create_reader(topic, pulsar.MessageId.earliest)
    numbers = []
    while reader.has_message_available():
        numbers.append(int(reader.read_next(20_000).data()))
    client.close()
    return numbers


def entries(site, topic):
    return site.admin("GET", f"persistent/{topic}/internalStats")["numberOfEntries"]


def wipe(site):
    site.kill()
    shutil.rmtree(site.directory / "data")
    site.start()


def test_a_lagging_and_a_refilled_region_keep_the_order_of_failovers(sites):
    us, eu, ap = sites.all
    topic = "acme/orders/t"
    cli(sites, "replication enable acme/orders --regions us,eu,ap --retention 1d")
    cli(sites, "failover run acme/orders --to us --yes")
    cli(sites, "replication pause acme/orders --context us --to ap")
    publish(us, topic, range(5))
    for site, numbers in ((eu, range(5, 10)), (us, range(10, 15))):
        cli(sites, f"failover run acme/orders --to {site.name} --yes")
        publish(site, topic, numbers)
    eventually(lambda: "ap is waiting for earlier messages of us" in eu.call("GET", "/meridian/v1/lag").text)
    cli(sites, "replication resume acme/orders --context us --to ap")
    eventually(lambda: entries(ap, topic) == 15)

    wipe(us)
    cli(sites, "replication refill acme/orders --region us --yes")
    assert cli(sites, "verify acme/orders").rstrip().endswith("Verdict: EQUAL")

    cli(sites, "replication pause acme/orders --context us")
    publish(us, topic, [15])
    us.kill()
    cli(sites, "failover run acme/orders --to eu --force --yes --ignore-problems")
    publish(eu, topic, [16])
    eventually(lambda: entries(ap, topic) == 16)
    us.start()
    cli(sites, "replication resume acme/orders --context us")
    eventually(lambda: all(entries(site, topic) == 17 for site in sites.all))
    assert "except for the order of late messages" in cli(sites, "verify acme/orders")
    late = json.loads(cli(sites, "verify acme/orders --json"))["late"]
    assert [(one["region"], one["messages"]) for one in late] == [("ap", 1), ("eu", 1)]

    cli(sites, "failover release acme/orders")
    assert read(us, topic) == list(range(17))
    assert read(eu, topic) == read(ap, topic) == [*range(15), 16, 15]


def test_with_relays_a_refill_includes_what_an_earlier_refill_returned(sites):
    us, eu, ap = sites.all
    topic = "relayed/orders/t"
    cli(sites, "replication enable relayed/orders --regions us,eu,ap --retention 1d --relay")
    publish(eu, topic, range(20))
    eventually(lambda: entries(us, topic) == entries(ap, topic) == 20)
    cli(sites, f"replication refill {topic} --region eu --replace --yes")
    publish(eu, topic, range(20, 25))
    eventually(lambda: entries(us, topic) == entries(ap, topic) == 25)
    wipe(us)
    cli(sites, "replication refill relayed/orders --region us --yes")
    assert read(us, topic) == list(range(25))
    cli(sites, "verify relayed/orders")


def test_a_standby_that_is_cut_off_from_the_target_does_not_stop_a_failover(tmp_path):
    mesh = Mesh(tmp_path, ("us", "eu", "ap"))

    def run(line):
        ended = mesh.cli(*line.split(), "--data", str(mesh.data))
        return ended.stdout + ended.stderr

    def state():
        links = requests.get(mesh.admin_url("ap") + "/meridian/v1/lag", timeout=30).text
        return links.replace(" ", "")

    try:
        mesh.up()
        run("failover run demo/orders --to us --yes")
        run("produce demo/orders/t --count 5 --context us")
        run("lag --until-ok --max-wait 30s")
        mesh.wan("eu", "ap", "--cut")
        eventually(lambda: '"state":"down"' in state(), within=40)
        assert "nothing to drain" in run("failover run demo/orders --to eu --yes")
    finally:
        mesh.down()
