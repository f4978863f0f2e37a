"""The witness: what it refuses, how it joins, returns and leaves, and its place in a local mesh."""

import json
import shutil

import pulsar
import pytest
import requests

from meridian import Mesh, Region, Witness, eventually, free_ports
from processes import run
from sites import Sites


def test_a_witness_stores_nothing_and_keeps_its_directory(tmp_path):
    witness, region = Witness(tmp_path / "ap", "ap"), Region(tmp_path / "us", "us")
    try:
        witness.start(), region.start()
        assert run("health", "--admin-url", witness.admin_url).strip() == "ok"
        assert requests.get(witness.admin_url + "/meridian/v1/witness", timeout=30).json() == {"name": "ap"}
        assert requests.get(region.admin_url + "/meridian/v1/witness", timeout=30).status_code == 404
        assert witness.admin("GET", "tenants") == []
        for path, body in (
            ("tenants/acme", {"allowedClusters": ["ap"]}),
            ("namespaces/public/default", None),
            ("persistent/public/default/orders", None),
        ):
            assert "ap is a witness" in witness.admin("PUT", path, body, ok=range(400, 500))["reason"]
        client = witness.client()
        for attach in (lambda: client.create_producer("orders"), lambda: client.subscribe("orders", "billing")):
            with pytest.raises(pulsar.PulsarException) as refusal:
                attach()
            assert not isinstance(refusal.value, pulsar.Timeout)
        client.close()
    finally:
        witness.stop(), region.stop()
    for kind, owner, advice in ((Region, witness, "`meridian witness`"), (Witness, region, "`meridian standalone`")):
        other = kind(owner.directory, owner.name)
        other.is_serving = lambda: other.process.poll() is not None  # noqa: B023 - it is called in this iteration
        try:
            assert other.start().process.returncode != 0
        finally:
            other.stop()
        assert f"start that with {advice}" in (owner.directory / "log").read_text()


def test_a_witness_joins_returns_without_its_disk_and_leaves(tmp_path):
    with Sites(tmp_path, witness="ap") as sites:
        us, ap = sites.us, sites.ap

        def trusted():
            return [one["fingerprint"] for one in us.admin("GET", "/meridian/v1/peers")["ap"]["authorities"]]

        def assert_healthy():
            assert "region ap" not in sites.run("lag", "--until-ok", "--max-wait", "1m")
            assert "Unknown" not in sites.run("links")
            assert "region ap" not in sites.run("doctor", code=None)

        sites.run("join", "us", "eu", "ap", "--namespace", "acme/orders")
        assert us.admin("GET", "clusters") == us.admin("GET", "tenants/acme")["allowedClusters"][::-1] == ["eu", "us"]
        assert us.admin("GET", "/meridian/v1/witnesses") == ["ap"] and ap.admin("GET", "tenants") == []
        assert (
            "is a witness" in us.admin("POST", "namespaces/acme/orders/replication", ["us", "ap"], ok=[412])["reason"]
        )
        assert "is a witness" in sites.run("replication", "enable", "acme/orders", "--regions", "us,eu,ap", code=1)
        sites.run("replication", "enable", "acme/orders", "--regions", "us,eu", "--retention", "1d")
        assert_healthy()
        ap.stop()
        assert_healthy()

        before = trusted()
        for lost in (ap.directory / "data", ap.authority, ap.certs):
            shutil.rmtree(lost)
        run("certs", "init", "ap", "--dir", ap.authority)
        ap.renew()
        ap.start()
        sites.run("join", "us", "eu", "ap")
        assert len(trusted()) == 1 and trusted() != before

        sites.run("leave", "ap")
        assert us.admin("GET", "/meridian/v1/witnesses") == [] and list(us.admin("GET", "/meridian/v1/peers")) == ["eu"]
        assert ap.admin("GET", "clusters") == ["ap"]


def test_a_local_mesh_fails_over_and_another_start_does_not_move_it_back(tmp_path):
    mesh = Mesh(tmp_path)
    keys = (
        "retentionTime: 1d, replicateSubscriptions: true, replicationQuorum: 2, autoFailover: { continueAlone: true }"
    )
    ports = "pulsar: {}, pulsarTls: {}, admin: {}".format(*free_ports(3))
    text = mesh.topology.read_text().replace("replicationStartAt: earliest", keys)
    mesh.topology.write_text(f"{text}witness: {{ name: ap, {ports} }}\n")

    def is_active(name):
        url = mesh.admin_url(name) + "/meridian/v1/namespaces/demo/orders/failover/active"
        return requests.get(url, timeout=30).status_code == 200

    def console(route):
        return requests.get(f"{mesh.admin_url('us')}/meridian/v1/console/{route}", timeout=30).json()

    try:
        started = mesh.cli("mesh", "up", str(mesh.topology), "--data", str(mesh.data), "--detach")
        assert "clients may not reach" not in started.stdout + started.stderr
        assert mesh.status()["witness"]["state"] == "serving"
        eventually(lambda: is_active("us"), within=60)
        heard = [{"name": "ap", "heardBy": ["eu", "us"], "silentTo": []}]
        eventually(lambda: console("overview")["witnesses"] == heard, within=60)
        (election,) = eventually(lambda: console("namespace?namespace=demo/orders").get("autoFailover"))["namespaces"]
        assert election["activeRegion"] == "us"
        assert "us to ap: cut" in mesh.wan("us", "ap", "--cut").stdout
        mesh.wan("us", "ap", "--heal")
        mesh.kill("us")
        eventually(lambda: is_active("eu"), within=120)
        mesh.kill("ap")
        assert mesh.status()["witness"]["state"] == "stopped"
        mesh.up()
        eventually(lambda: is_active("eu") and not is_active("us"), within=120)
        mesh.kill("us")
        mesh.kill("eu")
        command = ["failover", "status", "demo/orders", "--data", str(mesh.data), "--context=us", "--context=ap"]
        assert "ap (witness)" in mesh.cli(*command).stdout
        status = json.loads(mesh.cli(*command, "--json").stdout)
        assert (sorted(status["unreachable"]), list(status["auto"]["voters"])) == (["eu", "us"], ["ap"])
    finally:
        mesh.down()
