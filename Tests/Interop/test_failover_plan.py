"""What `failover plan` proves, the clients that `failover run` counts, and the loss that all commands report."""

import json
import re
import shutil

import pytest
import requests
from meridian import Mesh, eventually, free_ports


@pytest.fixture(scope="module")
def pair(tmp_path_factory):
    mesh = Mesh(tmp_path_factory.mktemp("pair"), ("us", "eu"), rtt="20ms")
    mesh.up()
    try:
        yield mesh
    finally:
        mesh.down()


def cli(mesh, line, *codes):
    ended = mesh.cli(*line.split(), f"--data={mesh.data}", ok=codes or (0,))
    print(f"$ meridian {line}\n{ended.stdout}{ended.stderr}")
    return ended.stdout


def prepare(mesh, namespace):
    cli(mesh, f"replication enable {namespace} --regions us,eu --retention 1d --subscriptions")
    cli(mesh, f"failover run {namespace} --to us --yes")


def get(mesh, path):
    return requests.get(mesh.admin_url("eu") + path, timeout=30)


def missing(mesh):
    pattern = r'^meridian_failover_missing_clients\{.*kind="(\w+)".*\} (\d+)'
    return dict(re.findall(pattern, get(mesh, "/metrics").text, re.M))


def test_the_plan_connects_to_the_client_address(pair):
    prepare(pair, "demo/address")
    plan = "failover plan demo/address --to eu"
    assert re.search(r"Checked:.*a connection to.*Not checked:.*No problems found", cli(pair, f"{plan} --strict"), re.S)
    closed = f"127.0.0.1:{free_ports(1)[0]}"
    admin = pair.admin_url("eu").replace("http", "pulsar")
    other = json.loads(cli(pair, "failover status demo/address --json"))["home"]["address"]["serviceURL"]
    for url in (f"pulsar://{closed}", f"{pair.url('eu')},{closed}", admin, other):
        output = cli(pair, f"{plan} --service-url {url}")
        assert "Warning: clients may not reach eu" in output and "No problems found" not in output
    wrong = f"demo/address --to eu --strict --service-url pulsar://{closed}"
    cli(pair, f"failover plan {wrong}", 1)
    cli(pair, f"failover run {wrong} --yes", 1)
    assert "eu is active" in cli(pair, f"failover run {wrong} --yes --force")
    assert "all regions are active" in cli(pair, "failover release demo/address --yes")


def test_clients_that_follow_are_counted_and_may_then_stop(pair):
    prepare(pair, "demo/follow")
    pair.admin("us", "PUT", "persistent/demo/follow/t/partitions", 2)
    client = pair.client("us")
    consumer, producer = client.subscribe("demo/follow/t", "s"), client.create_producer("demo/follow/t")
    volatile = client.create_producer("non-persistent://demo/follow/v")
    producer.send(b"a")
    assert "measuring" not in cli(pair, "lag")
    clients = json.loads(cli(pair, "failover run demo/follow --to eu --yes --json --wait-for-clients 60s"))["clients"]
    assert clients["left"] == clients["arrived"] == {"producers": 3, "consumers": 2}
    for each in (consumer, producer, volatile, client):
        each.close()
    assert "missingClients" not in pair.lag()[0] and not missing(pair)


def test_clients_that_do_not_follow_are_a_warning_until_they_arrive(pair):
    prepare(pair, "demo/stuck")
    client = pair.client("us")
    stuck = [client.subscribe("demo/stuck/t", "s"), client.create_producer("demo/stuck/t")]
    wrong = f"--service-url pulsar://127.0.0.1:{free_ports(1)[0]} --wait-for-clients 0s"
    output = cli(pair, f"failover run demo/stuck --to eu --yes {wrong}")
    assert "1 producer and 1 consumer left; 0 producers and 0 consumers arrived in eu" in output
    client.close()
    stuck.clear()
    pair.kill("eu")
    pair.up()
    eventually(lambda: "CLIENTS: 1 producer and 1 consumer of demo/stuck" in cli(pair, "lag", 1, 3))
    assert "failover dismiss demo/stuck" in cli(pair, "doctor", 1)
    assert missing(pair) == {"producer": "1", "consumer": "1"}

    client = pair.client("eu")
    producer = client.create_producer("demo/stuck/t")
    eventually(lambda: missing(pair) == {"producer": "0", "consumer": "1"})
    producer.close()
    client.close()
    cli(pair, "failover dismiss demo/stuck")
    cli(pair, "lag --until-ok --max-wait 30s")
    assert not missing(pair)


def test_a_lost_region_has_one_loss_figure_and_needs_its_history_back(pair):
    def reported():
        (us,) = get(pair, "/meridian/v1/mesh/reports").json()["others"]
        clients = {one["namespace"]: one["clients"]["producers"] for one in us["status"]["namespaces"]}
        return clients.get("demo/lost") == 1 and us["status"]["report"]["links"][0].get("behindMessages") == 0

    prepare(pair, "demo/lost")
    client = pair.client("us")
    producer = client.create_producer("demo/lost/t")
    producer.send(b"replicated")
    cli(pair, "lag --until-ok --max-wait 30s")
    eventually(lambda: pair.admin("eu", "GET", "persistent/demo/lost/t/stats")["msgInCounter"] and reported())
    pair.wan("us", "eu", "--cut")
    for _ in range(30):
        producer.send(b"lost")
    for line in ("lag", "failover plan demo/lost --to eu --force"):
        assert "at most 30 messages" in cli(pair, line, 0, 1)
    client.close()
    pair.kill("us")
    for line in ("lag", "failover run demo/lost --to eu --force --yes --wait-for-clients 0s"):
        output = cli(pair, f"{line} --timeout 2s", 0, 2, 3)
        assert re.findall(r"eu lacked (\d+)", output)[-2:] == ["0", "30"] and "upper bound" not in output
    assert "1 producer and 0 consumers left" in output
    eventually(lambda: "eu lacked 0 messages" in get(pair, "/meridian/v1/console/overview").json()["risk"])

    shutil.rmtree(pair.data / "regions/us/data")
    pair.wan("us", "eu", "--heal")
    pair.up()
    cli(pair, "replication enable demo/lost --regions us,eu --from eu")
    assert "Problem: us was rebuilt" in cli(pair, "failover run demo/lost --to us --yes", 1)
    assert "Warning: us was rebuilt" in cli(pair, "failover plan demo/lost --to us --force")
    cli(pair, "accept-loss us --confirm us")
    eventually(lambda: cli(pair, "failover plan demo/lost --to us"))
