"""Regions that were started separately and are joined by one command."""

import json
import subprocess

import pytest
from load import connect
from meridian import BINARY, Region
from processes import Cluster


def run(*arguments, code=0):
    result = subprocess.run([BINARY, *arguments], capture_output=True, text=True, timeout=60)
    assert result.returncode == code, f"{arguments}: {result.returncode}\n{result.stdout}\n{result.stderr}"
    return result.stdout if code == 0 else result.stderr


@pytest.fixture(scope="module")
def regions(tmp_path_factory):
    directory = tmp_path_factory.mktemp("joined")
    certs = directory / "certs"
    run("certs", "create-ca", "--dir", str(certs))
    regions = [Region(directory / name, name) for name in ("us", "eu")]
    for region in regions:
        run("certs", "issue", region.name, "--dir", str(certs))
        files = [("--tls-cert", f"{region.name}.crt"), ("--tls-key", f"{region.name}.key"), ("--tls-trust", "ca.crt")]
        region.start(*[word for flag, file in files for word in (flag, str(certs / file))])
    yield regions
    for region in regions:
        region.stop()


def test_two_regions_are_joined_by_one_command(regions):
    us, eu = regions
    join = ["join", f"us={us.admin_url}", f"eu={eu.admin_url}", "--namespace", "acme/orders"]
    assert f"{us.admin_url} is region us, not eu" in run("join", f"eu={us.admin_url}", f"us={eu.admin_url}", code=1)

    plan = run(*join, "--dry-run").splitlines()
    assert len(plan) == 7 and "dry run" in plan[-1]
    assert us.admin("GET", "clusters") == ["us"], "a dry run changed something"

    done = run(*join).splitlines()
    assert done[:-1] == plan[:-1] and "us and eu are joined" in done[-1]
    producing, consuming = us.client(), eu.client()
    consumer = consuming.subscribe("acme/orders/created", "billing")
    producing.create_producer("acme/orders/created").send(b"order 1")
    assert consumer.receive(20_000).data() == b"order 1"
    producing.close()
    consuming.close()

    assert run(*join).splitlines() == ["us and eu were already joined: acme/orders"]
    assert run(*join, "--dry-run").splitlines() == ["There is nothing to change."]


def test_a_region_whose_brokers_each_generated_a_ca_is_joined(tmp_path):
    eu = Region(tmp_path / "eu", "eu").start()
    try:
        with Cluster(tmp_path) as us:
            run("join", f"us=http://{us.names[0]}", f"eu={eu.admin_url}", "--namespace", "acme/orders")
            announced = [us.admin("GET", "/meridian/v1/trust", at=at) for at in (0, 1)]
            assert len(announced[0]["inUse"]) == 2 and announced[0]["inUse"] == announced[1]["inUse"]
            clients = [connect(us.url), eu.client()]
            topic = "persistent://acme/orders/created"
            consumers = [client.subscribe(topic, "s") for client in clients]
            producers = [client.create_producer(topic) for client in clients]
            # Each broker sends and receives with its own certificate.
            for broker in us.names:
                for bundle in json.loads(us.cli("bundles", "list", "acme/orders", "--json")):
                    us.cli("bundles", "transfer", "acme/orders", bundle, "--to", broker)
                for side, producer in enumerate(producers):
                    text = f"{side} {broker}".encode()
                    producer.send(text)
                    while consumers[1 - side].receive(60_000).data() != text:
                        pass
            for client in clients:
                client.close()
    finally:
        eu.stop()
