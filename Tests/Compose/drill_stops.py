"""Clean stops on the mesh of docs/two-sites.md. The drills build on each other."""

import pytest

from containers import call
from guide_mesh import TIMEOUT, guide_mesh, other
from meridian import eventually
from site_hosts import SITES


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    with guide_mesh(tmp_path_factory.mktemp("stops")) as mesh:
        yield mesh


@pytest.fixture
def mesh(running):
    running.await_health()
    yield running
    running.await_health()
    running.check_stored()


def test_down_hands_over_like_a_planned_failover(mesh):
    with mesh.step("planned failover"):
        mesh.cli("failover run acme/orders --to eu --yes")
    mesh.await_health()
    with mesh.step("site.sh down"):
        assert "eu: acme/orders handed over to us" in mesh.run("eu", "docker/site.sh down")
    assert mesh.active() == "us" and mesh.state("us")["dampedForMs"] == 0
    assert "no containers to start" in mesh.run_unit("eu", "ExecStart")
    mesh.run("eu", "docker/site.sh up")


def test_only_the_last_broker_hands_over(mesh):
    """On a site of several hosts, a reboot stops one broker, and `down` one after the other."""
    site = mesh.active()
    with mesh.step("stop one broker"):
        call("docker", "stop", *mesh.containers(site, "broker-1"))
    assert mesh.active() == site
    with mesh.step("reboot with the last broker"):
        assert f"handed over to {other(site)}" in mesh.reboot(site)
    assert mesh.state(other(site))["dampedForMs"] == 0


def test_a_standby_reboots(mesh):
    site = mesh.active()
    with mesh.step("reboot the standby"):
        assert "handed over" not in mesh.reboot(other(site))
    assert mesh.active() == site


def test_a_site_that_cannot_hand_over_says_why(mesh):
    site = mesh.active()
    with mesh.step("reboot without the witness"):
        mesh.run_unit("ap", "ExecStop")
        eventually(lambda: "ap" in mesh.state(site)["silentVoters"], TIMEOUT, 1, "the witness is silent")
        assert "acme/orders not handed over: the voter ap does not answer" in mesh.reboot(site)
        mesh.run_unit("ap", "ExecStart")


def test_both_sites_stop_together(mesh):
    with mesh.step("stop both sites together"):
        stopped = mesh.on_both([(site, "docker/site.sh stop") for site in SITES])
        assert "acme/orders not handed over: " in "".join(stopped)
        assert not any(map(mesh.containers, SITES))
        mesh.on_both([(site, "docker/site.sh start") for site in SITES])
