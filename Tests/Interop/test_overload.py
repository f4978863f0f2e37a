"""A region that is flooded, short of memory or short of disk space."""

import contextlib
import json
import os
import shutil
import subprocess

import pulsar
import pytest
import requests
from meridian import BINARY, Mesh, Region, eventually
from wire import CONNECTED, FLOW, SUBSCRIBE, SUCCESS, Wire, frame, greeting

TOPICS = "persistent/public/default"


@contextlib.contextmanager
def running(directory, **settings):
    region = Region(directory)
    (directory / "settings.json").write_text(json.dumps(settings))
    region.start("--config", str(directory / "settings.json"))
    try:
        with contextlib.closing(region.client()) as client:
            yield region, client
    finally:
        region.kill()


def metric(region, name):
    lines = requests.get(f"{region.admin_url}/metrics", timeout=30).text.splitlines()
    return sum(float(line.split("} ")[1].split()[0]) for line in lines if line.startswith(name + "{"))


def stall(region, topic, name):
    """A consumer that asks for everything, and reads nothing."""
    wire = Wire(region.pulsar_port)
    assert wire.ask(greeting())[0] == CONNECTED
    assert wire.ask(frame(SUBSCRIBE, {1: f"persistent://{topic}", 2: name, 3: 0, 4: 1, 5: 1, 13: 1}))[0] == SUCCESS
    wire.socket.sendall(frame(FLOW, {1: 1, 2: 100_000}))
    return wire


@pytest.mark.parametrize("size, count", [(10_000, 100), (1_000_000, 12)])
def test_stalled_consumers_leave_memory_for_the_others(tmp_path, size, count):
    with running(tmp_path, memoryBudgetMB=24, managedLedgerCacheSizeMB=256) as (region, client):
        assert region.admin("GET", "brokers/configuration/runtime")["managedLedgerCacheSizeMB"] == "256"
        assert metric(region, "meridian_read_memory_limit_bytes") <= 8 << 20
        region.admin("PUT", f"{TOPICS}/t/subscription/healthy")
        producer = client.create_producer("t")
        payloads = [os.urandom(size) for _ in range(4_000_000 // size)]
        for payload in payloads:
            producer.send(payload)
        wires = [stall(region, "public/default/t", f"s{number}") for number in range(count)]
        # Consumers of the same large entry share it.
        eventually(lambda: metric(region, "meridian_read_memory_bytes") > (2 << 20 if size < 100_000 else size))
        assert metric(region, "meridian_read_memory_bytes") < 12 << 20
        consumer = client.subscribe("t", "healthy")
        assert all(consumer.receive(30_000).data() == payload for payload in payloads)
        if size < 100_000:
            assert all(wire.is_open() for wire in wires)
        for wire in wires:
            wire.close()
        eventually(lambda: metric(region, "meridian_read_memory_bytes") == 0)
        assert "failed to read" not in (tmp_path / "log").read_text()


def test_a_lag_target_slows_producers_only_while_the_link_works(tmp_path):
    mesh = Mesh(tmp_path)
    mesh.up()
    try:

        def cli(line, code=0):
            return mesh.cli(*line.split(), "--admin-url", mesh.admin_url("us"), ok=(code,))

        def stored(region):
            return mesh.admin(region, "GET", "persistent/demo/orders/t/stats")["msgInCounter"]

        assert "expected 100ms to 1d" in cli("namespaces set-lag-target demo/orders 1ms", 1).stderr
        cli("namespaces set-lag-target demo/orders 2s")
        assert "2000" in cli("namespaces get-lag-target demo/orders").stdout
        cli("namespaces set-replication-bandwidth demo/orders --bandwidth 1MB")
        with contextlib.closing(mesh.client("us")) as client:
            producer = client.create_producer("demo/orders/t", send_timeout_millis=0, max_pending_messages=2000)
            other = client.create_producer("public/default/other")
            producer.send(b"first")
            eventually(lambda: stored("eu") == 1)
            for _ in range(1500):
                producer.send_async(os.urandom(30_000), None)
            other.send(b"shares the connection")
            assert stored("us") < 500
            eventually(lambda: stored("eu") > 100, 60)
            assert stored("us") - stored("eu") < 67, "two seconds of the link"
            mesh.wan("us", "eu", "--cut")
            eventually(lambda: stored("us") == 1501, 60)
            lag = ("lag", "--data", str(mesh.data))
            eventually(lambda: "demo/orders misses its lag target" in mesh.cli(*lag, ok=(1, 2, 3)).stdout)
            cli("namespaces remove-lag-target demo/orders")
            eventually(lambda: "lag target" not in mesh.cli(*lag, ok=(0, 1, 2, 3)).stdout)
    finally:
        mesh.down()


def test_trim_releases_the_ledgers_of_a_cleared_backlog(tmp_path):
    settings = {"managedLedgerMaxEntriesPerLedger": 5, "managedLedgerMinLedgerRolloverTimeMinutes": 0}
    with running(tmp_path, **settings) as (region, client):
        region.admin("PUT", f"{TOPICS}/t/subscription/s")
        producer = client.create_producer("t")
        for _ in range(22):
            producer.send(b"x")
        region.admin("POST", f"{TOPICS}/t/subscription/s/skip_all")
        region.admin("POST", f"{TOPICS}/t/trim")
        assert region.admin("GET", f"{TOPICS}/t/internalStats")["numberOfEntries"] <= 5


@pytest.fixture
def small_disk(tmp_path):
    disk = tmp_path / "data"
    disk.mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=600m", "none", disk], capture_output=True).returncode:
        pytest.skip("needs the right to mount a file system")
    yield lambda: shutil.disk_usage(disk).used / shutil.disk_usage(disk).total
    subprocess.run(["umount", "--lazy", disk], check=True)


def test_a_filling_disk_is_forecast_and_deletions_free_it(tmp_path, small_disk):
    with running(tmp_path, diskCheckInterval=100, flushInterval=100) as (region, client):
        for name in "abc":
            region.admin("PUT", f"{TOPICS}/{name}/subscription/s")
        producers = [client.create_producer(name, send_timeout_millis=5000) for name in "abc"]

        def fill(rounds):
            for producer in producers * rounds:
                producer.send(bytes(100_000))

        def is_forecast():
            fill(10)
            doctor = subprocess.run([BINARY, "doctor", "--json", "--admin-url", region.admin_url], capture_output=True)
            return b"will be full in about" in doctor.stdout and b"tenant public writes 100%" in doctor.stdout

        eventually(is_forecast, 60, 0.5)
        with pytest.raises(pulsar.PulsarException):
            fill(2000)
        assert small_disk() > 0.93
        for producer in producers:
            producer.close()
        region.admin("DELETE", f"{TOPICS}/a?force=true")
        eventually(lambda: small_disk() < 0.8, 90)
        client.create_producer("b").send(b"again")
        consumer = client.subscribe("c", "s")
        assert all(consumer.receive(30_000).data() == bytes(100_000) for _ in range(500))
