"""docker/mesh.sh: clusters on one host that are described by a mesh file."""

import re
import shutil

import pulsar
import pytest
import requests

from containers import IMAGE, call, docker_objects, leftovers
from guarded import bearer
from load import Load
from meridian import eventually

TOPOLOGY = """
regions:
  us-east: { pulsar: 16650, pulsarTls: 16651, admin: 18080 }
  eu: { pulsar: 16750, pulsarTls: 16751, admin: 18180 }
links:
  - { between: [us-east, eu] }
tenants:
  acme: {}
  bank: { enforcedResidencyDeny: [eu] }
namespaces:
  acme/orders: { deduplication: true, retentionTime: 2h, retentionSize: 100M }
  acme/logs: { sendTo: [eu] }
  bank/loans: { retentionTime: 1h, grants: { teller: [consume] }, policies: { protection: { keep: 1d } } }
"""
OBJECTS = "^meridian-(us-east|eu[-_]|wan-|cluster-authority)"


@pytest.fixture
def mesh(tmp_path):
    assert not docker_objects(OBJECTS), "a mesh already exists, and this test would delete its data"
    (tmp_path / "topology.yaml").write_text(TOPOLOGY)

    def run(*arguments, **options):
        return call("docker/mesh.sh", tmp_path, *arguments, **options)

    yield run
    print(run("eu", "logs", "--tail=30", "broker-1", "broker-2", "proxy", codes=(0, 1)))
    run("down", "-v")
    assert leftovers(OBJECTS) == []


@pytest.fixture
def chaos_image(monkeypatch):
    """An image for the service `chaos` with this host's `docker` command, so that no registry is needed."""
    container = call("docker", "create", IMAGE)
    call("docker", "cp", "-L", shutil.which("docker"), f"{container}:/usr/bin/docker")
    call("docker", "commit", container, "meridian:test-chaos")
    call("docker", "rm", "-v", container)
    monkeypatch.setenv("DOCKER_IMAGE", "meridian:test-chaos")
    yield
    call("docker", "image", "rm", "meridian:test-chaos")


def test_wrong_arguments_are_explained(tmp_path):
    def error(*arguments):
        return call("docker/mesh.sh", *arguments, codes=(64, 65, 66), merged=True)

    assert "nowhere is not a mesh file or a folder" in error("nowhere", "up")
    assert "has no REGION.env files" in error(tmp_path, "up")
    assert "unknown command or region start: the regions are us eu" in error("topologies/two-region.yaml", "start")
    file = tmp_path / "mesh.yaml"
    file.write_text("regions:\n  us: { pulsr: 1 }\n")
    assert re.search(rf"{file}.*2.*pulsr", error(file, "up"))
    file.write_text(TOPOLOGY.replace("1675", "1666"))
    assert "127.0.0.1:16660 would be published twice" in error(file, "up")


def test_a_mesh_follows_its_topology_and_survives_a_partition(chaos_image, mesh, tmp_path):
    output = mesh("up", merged=True)
    assert len(output.splitlines()) < 30 and "warn" not in output.lower() and "safe to run this command again" in output
    admin, trust = bearer(mesh("token", "admin")), tmp_path / "ca.crt"
    trust.write_text(mesh("ca"))
    shop = {
        "authentication": pulsar.AuthenticationToken(mesh("token", "shop")),
        "tls_trust_certs_file_path": str(trust),
    }
    for port, logs_go_to in ((18443, ["eu", "us-east"]), (18543, ["eu"])):
        url, tls = f"https://localhost:{port}/admin/v2/namespaces/acme", {"verify": trust, "timeout": 30}
        grant = f"{url}/orders/permissions/shop"
        answers = [requests.post(grant, json=["produce", "consume"], headers=who, **tls) for who in ({}, admin)]
        assert [answer.status_code for answer in answers] == [401, 204]
        retention = requests.get(f"{url}/orders/retention", headers=admin, **tls).json()
        assert retention == {"retentionTimeInMinutes": 120, "retentionSizeInMB": 100}
        assert sorted(requests.get(f"{url}/logs/replication", headers=admin, **tls).json()) == logs_go_to

    def link():
        return requests.get("http://localhost:18080/meridian/v1/links", headers=admin, timeout=30).json()[0]

    topics = [f"persistent://acme/orders/t{number}" for number in range(4)]
    with Load("pulsar://localhost:16660,localhost:16670", topics, **shop) as load:
        mesh("cut", "us-east", "eu")
        eventually(lambda: link()["state"] == "down" and link()["behindMessages"] > 0, within=60, what="link down")
        mesh("heal", "us-east", "eu")
        eventually(lambda: link()["state"] == "ok", within=90, what="the link has caught up")
    load.verify("pulsar+ssl://localhost:16751", **shop)
    eventually(lambda: mesh("doctor"), within=60, every=1)
    assert "IS OPEN" not in mesh("eu", "logs")

    def stored(path):
        return requests.get(f"http://localhost:18080/admin/v2/{path}", headers=admin, timeout=30).json()

    assert stored("tenants/bank/enforcedResidencyDeny") == ["eu"]
    assert stored("namespaces/bank/loans/permissions")["teller"] == ["consume"]
    assert stored("namespaces/bank/loans/protection")["keepSeconds"] == 86400
    (tmp_path / "topology.yaml").write_text(TOPOLOGY.replace("2h", "1h"))
    output = mesh("up")
    assert f"{tmp_path} apply\n" in output and f"{tmp_path} apply --prune\n" in output
    assert stored("namespaces/acme/orders/retention")["retentionTimeInMinutes"] == 120
    mesh("apply", "--yes")
    assert stored("namespaces/acme/orders/retention")["retentionTimeInMinutes"] == 60
    assert "shop" in stored("namespaces/acme/orders/permissions")

    # The first region is lost with everything that it had.
    mesh("us-east", "run", "--rm", "chaos", "kill", "broker-1", "broker-2")
    mesh("us-east", "down", "-v", "-t", 0)
    assert "eu:us-east" in mesh("lag", "--ascii", codes=(1, 2, 3))
