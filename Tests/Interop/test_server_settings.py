"""Closed ports, the region's name, settings that must agree, lost metadata and file modes, with real processes."""

import json
import os
import pathlib
import shutil
import subprocess

import pulsar
import pytest
import requests

from console_actions import Actions
from meridian import BINARY, Region, eventually, free_ports, quiet
from processes import Processes


def run(*arguments, ok=(0,), **environment):
    command = [BINARY, *map(str, arguments)]
    ended = subprocess.run(command, capture_output=True, text=True, timeout=90, env=os.environ | environment)
    assert ended.returncode in ok, f"{arguments}: {ended.returncode}\n{ended.stdout}\n{ended.stderr}"
    return ended.stdout + ended.stderr


def listening(process):
    """The TCP ports that a process listens on."""
    sockets = set()
    for descriptor in pathlib.Path(f"/proc/{process.pid}/fd").iterdir():
        try:
            sockets.add(os.readlink(descriptor))
        except FileNotFoundError:
            continue
    tables = [pathlib.Path(f"/proc/{process.pid}/net/{name}") for name in ("tcp", "tcp6")]
    rows = [line.split() for table in tables if table.exists() for line in table.read_text().splitlines()[1:]]
    return {int(row[1].split(":")[1], 16) for row in rows if row[3] == "0A" and f"socket:[{row[9]}]" in sockets}


@pytest.fixture(scope="module")
def secure(tmp_path_factory):
    """Two brokers and a proxy of us, and a standalone eu, all without plaintext ports."""
    directory = tmp_path_factory.mktemp("tls-only")
    certs = directory / "certs"
    run("certs", "create-ca", "--dir", certs)
    for name in ("us", "eu"):
        run("certs", "issue", name, "--dir", certs)
    parts = Processes(directory, bookies=2)
    del parts.commands["broker"]
    parts.ca = str(certs / "ca.crt")
    parts.ports = {name: free_ports(2) for name in ("a", "b", "eu", "proxy")}
    for name, (pulsar_port, admin_port) in parts.ports.items():
        region = "eu" if name == "eu" else "us"
        command = [BINARY, {"eu": "standalone", "proxy": "proxy"}.get(name, "broker"), "--bind-address", "127.0.0.1"]
        command += ["--tls-cert", f"{certs}/{region}.crt", "--tls-key", f"{certs}/{region}.key"]
        command += ["--tls-trust", parts.ca, "--pulsar-tls-port", str(pulsar_port), "--admin-tls-port", str(admin_port)]
        if name != "eu":
            command += ["--metadata-store-url", parts.metadata]
        if name == "proxy":
            command += ["--pulsar-port", "off", "--admin-port", "off", "--tls-with-brokers"]
        else:
            file = directory / f"{name}.conf"
            file.write_text(
                f"clusterName={region}\nadvertisedAddress=127.0.0.1\nbrokerServicePort=\nwebServicePort=\n"
                f"dataDirectory={directory / name}\ndefaultRetentionTimeInMinutes=-1\ndefaultRetentionSizeInMB=-1\n"
            )
            command += ["--config", str(file)]
        parts.commands[name] = command
    parts.admin = lambda name: f"https://127.0.0.1:{parts.ports[name][1]}"
    parts.get = lambda name, path: requests.get(parts.admin(name) + path, verify=parts.ca, timeout=20)
    try:
        for name in parts.commands:
            parts.start(name)
        for name in parts.ports:
            eventually(lambda: parts.get(name, "/admin/v2/brokers/health").ok, within=90, what=f"{name} is healthy")
        yield parts
    finally:
        parts.down()


def test_a_region_works_without_plaintext_ports(secure):
    for name, ports in secure.ports.items():
        assert listening(secure.running[name]) == set(ports)
    assert set(secure.get("a", "/admin/v2/brokers/us").json()) == {f"127.0.0.1:{secure.ports[n][1]}" for n in "ab"}
    record = secure.get("b", "/admin/v2/clusters/us").json()
    assert not record.get("serviceUrl") and not record.get("brokerServiceUrl")
    assert secure.get("a", "/admin/v2/brokers/leaderBroker").json()["serviceUrl"].startswith("https://")

    trust = {"MERIDIAN_TLS_TRUST": secure.ca}
    run("join", f"us={secure.admin('a')}", f"eu={secure.admin('eu')}", "--namespace", "demo/orders", **trust)
    for name in ("b", "proxy"):
        url = f"pulsar+ssl://127.0.0.1:{secure.ports[name][0]}"
        client = pulsar.Client(url, tls_trust_certs_file_path=secure.ca, logger=quiet())
        for number in range(6):
            client.create_producer(f"demo/orders/t{number}").send(b"x")
        client.close()
    for number in range(6):
        stats = f"/admin/v2/persistent/demo/orders/t{number}/stats"
        assert [secure.get(name, stats).json()["msgInCounter"] for name in ("a", "b", "proxy")] == [2, 2, 2]
        eventually(lambda: secure.get("eu", stats).json()["msgInCounter"] == 2, within=60, what="eu has the messages")
    both = ["--admin-url", secure.admin("a"), "--admin-url", secure.admin("eu")]
    eventually(lambda: run("lag", *both, **trust), within=60, every=0.5, what="the lag is ok")
    eventually(lambda: "2 brokers agree" in run("doctor", *both, **trust), within=60, every=0.5, what="doctor passes")
    assert "pulsar+ssl://" in run("brokers", "list", "--admin-url", secure.admin("b"), **trust)
    assert "ok" in run("health", "--admin-url", secure.admin("b"), **trust)


def test_console_actions_need_no_plaintext_port(secure):
    run("join", f"us={secure.admin('a')}", f"eu={secure.admin('eu')}", MERIDIAN_TLS_TRUST=secure.ca)
    proxy, *brokers = [Actions(secure.admin(name), ca=secure.ca) for name in ("proxy", "a", "b")]
    proxy.run("enable", namespace="demo/console", regions=["us", "eu"])
    url = f"pulsar+ssl://127.0.0.1:{secure.ports['a'][0]}"
    for number in range(4):
        run("produce", f"demo/console/t{number}", "x", "--service-url", url, MERIDIAN_TLS_TRUST=secure.ca)
    proxy.run("verify", namespace="demo/console")
    failover = proxy.start("failover", namespace="demo/console", to="eu")
    assert all("eu is active" in console.finish(failover)["result"] for console in (*brokers, proxy))


def test_brokers_of_a_region_are_compared(secure):
    error = run(*secure.commands["b"][1:], "--cluster", "other", ok=(1,))
    assert "belongs to region `us`" in error and "--cluster us" in error
    assert "other" not in secure.get("a", "/admin/v2/clusters").json()

    secure.end("b", 15)
    with open(secure.directory / "b.conf", "a") as file:
        file.write("maxMessageSize=1000000\n")
    secure.start("b")
    doctor = ["doctor", "--admin-url", secure.admin("a")]
    eventually(
        lambda: "maxMessageSize differs" in run(*doctor, ok=(0, 1), MERIDIAN_TLS_TRUST=secure.ca), within=60, every=0.5
    )
    assert "different settings" in secure.log("b")


def test_a_standalone_region_protects_its_data(tmp_path):
    region = Region(tmp_path, "us")
    data = tmp_path / "data"
    start = ["standalone", "--data", data, "--bind-address", "127.0.0.1"]
    start += ["--pulsar-port", "0", "--pulsar-tls-port", "0", "--admin-port", "0"]
    try:
        region.start().kill()
        region.start()
        run("topics", "create-subscription", "t", "-s", "s", "--admin-url", region.admin_url)
        run("produce", "t", "hello", "--service-url", region.url)
        region.kill()
        assert [
            path for path in [data, *data.rglob("*")] if path.stat().st_mode & 0o077 and path.suffix != ".crt"
        ] == []

        log = max((data / "metadata").glob("*.log"))
        whole = log.read_bytes()
        log.write_bytes(whole[:100])
        assert "truncated or missing" in run(*start, "--cluster", "us", ok=(1,))
        log.unlink()
        assert "accept-loss" in run(*start, "--cluster", "us", ok=(1,))
        shutil.copytree(data / "metadata", tmp_path / "older")
        log.write_bytes(whole)
        assert "belongs to region `us`" in run(*start, ok=(1,))
        region.start()
        assert region.admin("GET", "persistent/public/default/t/stats")["subscriptions"]["s"]["msgBacklog"] == 1
        assert "METADATA IS MISSING" not in (tmp_path / "log").read_text()
        region.kill()

        shutil.rmtree(data / "metadata")
        shutil.copytree(tmp_path / "older", data / "metadata")
        (data / "metadata/accept-loss").touch()
        region.start()
        assert "METADATA IS MISSING" in (tmp_path / "log").read_text()
        assert json.loads(run("ledgers", "orphaned", "--topic", "t", "--json", "--admin-url", region.admin_url))
        region.stop()

        run("metadata", "set-region-name", "--store", f"rocksdb:{data}/metadata", "west")
        (tmp_path / "empty.conf").touch()
        with open(tmp_path / "free", "w") as output:
            command = [BINARY, *map(str, start), "--cluster", "west", "--config", str(tmp_path / "empty.conf")]
            region.process = subprocess.Popen(command, stdout=output, stderr=output)
        line = eventually(lambda: [x for x in (tmp_path / "free").read_text().splitlines() if "  admin API" in x], 60)
        assert "ok" in run("health", "--admin-url", line[0].split()[0].replace("localhost", "127.0.0.1"))
        assert "configuration file is empty" in (tmp_path / "free").read_text()
    finally:
        region.stop()


@pytest.mark.parametrize("line", ["authentication:", "tenants: { demo: { regions: } }"])
def test_a_topology_needs_values_for_security_keys(tmp_path, line):
    # The undeclared tenant keeps a mesh from starting if the empty value is accepted.
    (tmp_path / "mesh.yaml").write_text(f"regions:\n  us:\n{line}\nnamespaces:\n  none/x:\n")
    assert "has no value" in run("mesh", "up", tmp_path / "mesh.yaml", "--data", tmp_path / "mesh", ok=(1, 64))
