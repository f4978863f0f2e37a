"""Local meshes: their broker settings, and what the recorded numbers of killed processes mean afterwards."""

import contextlib
import json
import os
import signal
import subprocess

import pytest
import transaction_frames as frames
from meridian import BINARY, Mesh, eventually, freeze, is_running


@pytest.fixture
def own_mesh(tmp_path):
    mesh = Mesh(tmp_path / "own").up()
    yield mesh
    mesh.down()


def state(mesh):
    return json.loads((mesh.data / "mesh.json").read_text())


def kill(*pids):
    for pid in pids:
        os.kill(pid, signal.SIGKILL)
    for pid in pids:
        eventually(lambda pid=pid: not is_running(pid), what=f"process {pid} is dead")


def test_a_recorded_number_that_a_stranger_has_now_is_left_alone(own_mesh):
    recorded = state(own_mesh)
    kill(recorded["supervisor"], *recorded["processes"].values())
    with subprocess.Popen(["sleep", "900"]) as stranger:
        try:
            recorded["processes"]["us"] = recorded["supervisor"] = stranger.pid
            (own_mesh.data / "mesh.json").write_text(json.dumps(recorded))
            own_mesh.up()
            assert own_mesh.pid("us") != stranger.pid
            own_mesh.down()
            assert stranger.poll() is None, "the stranger was ended"
        finally:
            stranger.kill()


def test_a_mesh_whose_supervisor_was_killed_obeys(own_mesh):
    own_mesh.wan("us", "eu", "--rtt", "75", "--jitter", "2")
    link = json.loads(own_mesh.cli("mesh", "status", "--json", "--data", str(own_mesh.data)).stdout)["links"][0]
    assert (link["rttMs"], link["jitterMs"]) == (75, 2)
    regions = state(own_mesh)["processes"]
    kill(state(own_mesh)["supervisor"])
    result = own_mesh.cli("mesh", "status", "--json", "--data", str(own_mesh.data), timeout=10)
    status = json.loads(result.stdout)
    assert {r["name"]: r["pid"] for r in status["regions"]} == regions
    assert "supervisor" in status["problem"]
    refused = own_mesh.cli("mesh", "wan", "us", "eu", "--cut", "--data", str(own_mesh.data), ok=(1,), timeout=10)
    assert "mesh up" in refused.stderr

    own_mesh.up()
    assert state(own_mesh)["processes"] == regions, "regions that ran were started again"
    assert "problem" not in own_mesh.status()

    kill(state(own_mesh)["supervisor"])
    own_mesh.cli("mesh", "down", "--data", str(own_mesh.data), timeout=20)
    assert not any(map(is_running, regions.values()))


def test_a_supervisor_that_is_frozen_is_replaced_or_ended(own_mesh):
    recorded = state(own_mesh)
    freeze(recorded["supervisor"])
    own_mesh.cli("mesh", "status", "--data", str(own_mesh.data), timeout=15)
    own_mesh.up()
    assert not is_running(recorded["supervisor"])
    assert state(own_mesh)["processes"] == recorded["processes"]

    freeze(state(own_mesh)["supervisor"])
    own_mesh.cli("mesh", "down", "--data", str(own_mesh.data), timeout=30)
    assert not any(map(is_running, recorded["processes"].values()))


def test_a_mesh_that_is_started_twice_at_once_has_one_supervisor(own_mesh):
    own_mesh.down()
    command = [BINARY, "mesh", "up", str(own_mesh.topology), "--data", str(own_mesh.data), "--detach"]
    starting = [subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) for _ in range(3)]
    for process in starting:
        _, errors = process.communicate(timeout=90)
        assert process.returncode == 0, errors.decode()
    log = (own_mesh.data / "mesh.log").read_text()
    assert log.count("process=us [Mesh] started process") == 2, log


@pytest.mark.parametrize("seen", ["starting region us", "region us is ready"])
def test_a_mesh_that_is_interrupted_while_it_starts_leaves_nothing_running(own_mesh, seen):
    own_mesh.down()
    command = [BINARY, "mesh", "up", str(own_mesh.topology), "--data", str(own_mesh.data), "--detach"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as starting:
        assert any(seen in line for line in starting.stderr)
        starting.send_signal(signal.SIGTERM)
        assert "interrupted" in starting.stderr.read()
        assert starting.wait(20) == 143
    recorded = state(own_mesh)
    assert recorded["processes"] == {}
    eventually(lambda: not is_running(recorded["supervisor"]), what="the supervisor has ended")


@pytest.fixture
def unstarted(tmp_path):
    mesh = Mesh(tmp_path / "own")
    yield mesh
    mesh.down()


def refusal(mesh):
    return mesh.cli("mesh", "up", str(mesh.topology), "--data", str(mesh.data), "--detach", ok=(1,)).stderr


def setting(mesh, region, key):
    return mesh.admin(region, "GET", "brokers/configuration/runtime")[key]


def test_the_topology_file_enables_transactions(unstarted):
    mesh, topic = unstarted, "persistent://demo/orders/paid"
    plain = mesh.topology.read_text()
    common = "settings: { transactionCoordinatorEnabled: true, maxTopicsPerNamespace: 50 }\n"
    mesh.topology.write_text(common + plain.replace("eu: { ", "eu: { settings: { maxTopicsPerNamespace: 70 }, "))
    mesh.up()
    mesh.kill("us")
    # Without a file, the directory's own mesh is started.
    mesh.cli("mesh", "up", "--data", str(mesh.data), "--detach")
    assert [setting(mesh, region, "maxTopicsPerNamespace") for region in mesh.names] == ["50", "70"]
    with (
        contextlib.closing(frames.Client(mesh.ports["us"][0])) as us,
        contextlib.closing(frames.Client(mesh.ports["eu"][0])) as eu,
    ):
        consumer = eu.subscribe(topic)
        assert us.abort(us.begin(topic, b"aborted")) is None
        assert us.commit(us.begin(topic, b"committed")) is None
        assert us.send(topic, b"last") is None
        assert eu.receive_until(consumer, b"last") == [b"committed"]


def test_changed_settings_need_a_restart_and_apply_ignores_them(unstarted):
    mesh = unstarted
    plain = mesh.topology.read_text().replace("deduplication: true, ", "")
    mesh.topology.write_text(plain + "settings: { maxTopicsPerNamespace: 50, logLevel: notice }\n")
    mesh.up()
    mesh.topology.write_text(plain + "settings: { maxTopicsPerNamespace: 60, brokerDeduplicationEnabled: true }\n")
    assert "meridian mesh down" in refusal(mesh)
    mesh.cli("mesh", "apply", str(mesh.topology), "--data", str(mesh.data), "--dry-run")
    assert setting(mesh, "us", "maxTopicsPerNamespace") == "50"
    mesh.down()
    mesh.up()
    assert (setting(mesh, "us", "maxTopicsPerNamespace"), setting(mesh, "us", "logLevel")) == ("60", "info")
    assert mesh.admin("us", "GET", "namespaces/demo/orders/deduplication") is None, "a policy overrides the setting"


@pytest.mark.parametrize(
    "line, expected",
    [
        ("transactionCoordinatorEnable: true", "did you mean `transactionCoordinatorEnabled`?"),
        ("transactionCoordinatorEnabled: maybe", "`maybe` is neither true nor false"),
        ("webServicePort: 1", "`webServicePort` is managed by `mesh up`"),
        ("managedLedgerDefaultEnsembleSize: 4", "must not be above numberOfBookies"),
    ],
)
def test_wrong_settings_are_refused_before_anything_starts(unstarted, line, expected):
    mesh = unstarted
    mesh.topology.write_text(f"settings: {{ {line} }}\n" + mesh.topology.read_text())
    error = refusal(mesh)
    assert f"{mesh.topology}, line 1: " in error and expected in error
    assert not mesh.data.exists()
