"""Contexts, error codes and local mesh drills, with two regions that have separate CAs and token keys."""

import concurrent.futures
import json
import os
import re
import signal
import socket
import socketserver
import subprocess
import threading
import time

import pytest
import requests

from guarded import Guarded, bearer, certificate, token, with_tokens
from meridian import BINARY, Mesh, eventually, freeze


class Shell:
    """An operator's shell: its own context file and working directory, and no inherited MERIDIAN_ variables."""

    def __init__(self, directory):
        self.directory = directory
        self.file = directory / "config/meridian/contexts.json"

    def __call__(self, line, *more, code=0, **variables):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("MERIDIAN_")}
        ended = subprocess.run(
            [os.path.abspath(BINARY), *line.split(), *map(str, more)],
            capture_output=True,
            text=True,
            timeout=120,
            cwd=self.directory,
            env=environment | {"XDG_CONFIG_HOME": str(self.directory / "config")} | variables,
        )
        assert code is None or ended.returncode == code, ended.stdout + ended.stderr
        return ended

    def add(self, site, admin_url=None):
        files = f"--token-file {site.token_file} --tls-trust {site.ca}"
        service = f"pulsar+ssl://localhost:{site.tls_port}"
        return self(
            f"context add {site.name} --admin-url {admin_url or site.https_url} --service-url {service} {files}"
        )


class Site(Guarded):
    def __init__(self, directory, name):
        secret = name.encode() * 16
        super().__init__(directory, name, **with_tokens(secret))
        self.token, self.token_file = token("root", secret=secret), directory / "admin.token"
        self.token_file.write_text(self.token + "\n")

    def request(self, method, path, body=None):
        return requests.request(method, self.admin_url + path, json=body, headers=bearer(self.token), timeout=30)


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Site(tmp_path_factory.mktemp("us"), "us") as us, Site(tmp_path_factory.mktemp("eu"), "eu") as eu:
        yield us, eu


@pytest.fixture
def shell(tmp_path):
    return Shell(tmp_path)


def test_each_context_uses_its_own_credentials(sites, shell):
    us, eu = sites
    shell.add(us)
    shell.add(eu)
    assert shell.file.stat().st_mode & 0o777 == 0o600
    assert us.token not in shell.file.read_text() + shell("context list --json").stdout

    def region(line="", **variables):
        return json.loads(shell(f"health --json {line}", **variables).stdout)["adminUrl"]

    assert region() == us.https_url
    assert region("--context eu") == region(MERIDIAN_CONTEXT="eu") == eu.https_url
    assert region(f"--admin-url {eu.https_url}") == eu.https_url
    shell("context use eu")
    shell("produce contexts hello")
    assert "hello" in shell("consume contexts --context eu --from earliest --count 1").stdout
    assert "contexts" not in shell("topics list public/default --context us").stdout

    # The region would accept the token at this address, so a 401 shows that it was not sent.
    assert "HTTP 401" in shell(f"tenants list --admin-url {eu.admin_url}", code=1).stderr
    shell(f"tenants list --admin-url {eu.admin_url} --context eu")
    refused = shell("tenants list --context eu", code=1, MERIDIAN_TOKEN=us.token).stderr
    assert "HTTP 401" in refused and "MERIDIAN_TOKEN" in refused
    unreadable = shell("tenants list", code=1, MERIDIAN_TOKEN=f"file://{shell.directory}/gone").stderr
    assert "/gone" in unreadable and "Cannot reach" not in unreadable
    shell("context remove eu")
    assert "expected one of us" in shell("tenants list --context eu", code=1).stderr


def test_context_add_checks_its_files_and_loses_no_update(sites, shell):
    us, eu = sites
    add = "context add a --admin-url http://127.0.0.1:1"
    chain, _ = certificate(us.directory.parent, "us")
    _, key = certificate(eu.directory.parent, "eu")
    for wrong in ["--token-file missing", f"--token-file {key}", f"--tls-trust {us.token_file}"]:
        shell(f"{add} {wrong}", code=1)
    assert key in shell(f"{add} --tls-cert {chain} --tls-key {key}", code=1).stderr
    assert us.token[:40] not in shell(f"{add} --token-file {us.token}", code=1).stderr
    assert not shell.file.exists()

    (shell.directory / "token").write_text(us.token)
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(lambda n: shell(f"context add c{n} --admin-url http://a:1,b:1 --token-file token"), range(6)))
    listed = json.loads(shell("context list --json").stdout)
    assert [entry["tokenFile"] for entry in listed] == [str(shell.directory / "token")] * 6


def test_a_frozen_broker_does_not_hide_the_region(sites, shell):
    us, eu = sites
    freeze(eu.process.pid)
    try:
        shell.add(us, f"{eu.https_url},{us.https_url}")
        shell("namespaces create public/frozen")
        assert "public/frozen" in shell("namespaces list public").stdout
    finally:
        eu.process.send_signal(signal.SIGCONT)


def test_errors_carry_a_code(sites, shell):
    us, _ = sites
    shell.add(us)
    shell("produce coded one")
    topic = "/admin/v2/persistent/public/default"
    for method, path, status, code in [
        ("GET", "/nowhere", 404, "routeNotFound"),
        ("PATCH", "/admin/v2/tenants", 405, "methodNotAllowed"),
        ("GET", "/admin/v2/tenants/none", 404, "tenantNotFound"),
        ("GET", "/admin/v2/clusters/none", 404, "clusterNotFound"),
        ("GET", "/admin/v2/namespaces/public/none", 404, "namespaceNotFound"),
        ("GET", f"{topic}/none/stats", 404, "topicNotFound"),
        ("GET", f"{topic}/coded/ledger/999999/entry/0", 404, "messageNotFound"),
        ("GET", "/api/v1/ledger/metadata?ledger_id=999999", 404, "ledgerNotFound"),
        ("DELETE", "/admin/v2/namespaces/public/a%20b", 412, "invalidName"),
        ("DELETE", "/admin/v2/namespaces/public/default", 409, "notEmpty"),
        ("DELETE", "/admin/v2/tenants/public", 409, "notEmpty"),
    ]:
        answer = us.request(method, path)
        assert (answer.status_code, answer.json()["code"]) == (status, code), path
        assert answer.json()["reason"]
    assert requests.get(us.admin_url + "/admin/v2/tenants", timeout=30).json()["code"] == "unauthenticated"
    assert "--force" in shell("namespaces delete public/default", code=1).stderr
    assert "--force" not in shell("namespaces delete", "public/a b", code=1).stderr


def test_set_clusters_reports_the_other_side(sites, shell):
    us, eu = sites
    for here, there in [(us, eu), (eu, us)]:
        shell.add(here)
        shell(f"clusters create {there.name} --url {there.admin_url} --broker-url {there.url} --context {here.name}")
        shell(f"tenants create acme --allowed-clusters us,eu --context {here.name}")

    def notes(clusters, context="us"):
        ended = shell(f"namespaces set-clusters acme/x --clusters {clusters} --context {context}")
        assert ended.stdout == ""
        return ended.stderr

    shell("namespaces create acme/x --clusters us --context us")
    assert "does not exist in eu" in notes("us,eu")
    shell("namespaces create acme/x --clusters eu --context eu")
    assert "eu does not list us" in notes("us,eu")
    assert notes("us,eu", "eu") == ""
    assert "eu still replicates namespace acme/x to us" in notes("us")
    shell("context remove eu")
    unchecked = notes("us,eu")
    assert "one-sided" in unchecked and "HTTP 401" in unchecked and "replication enable" not in unchecked
    assert "in eu, with its own tools, run: namespaces set-clusters acme/x --clusters eu,us" in unchecked
    assert "meridian leave" in shell("clusters delete eu", code=1).stderr


class DelayedHandshake(socketserver.ThreadingTCPServer):
    """Forwards to a TLS port on loopback, and holds the server's first flight until `delay` seconds after the accept."""

    daemon_threads = True

    def __init__(self, port):
        super().__init__(("127.0.0.1", 0), None)
        self.target, self.delay, self.handshakes = ("127.0.0.1", port), 0.0, 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, client, _):
        due = time.monotonic() + self.delay
        try:
            with socket.create_connection(self.target, timeout=10) as server:
                server.sendall(client.recv(65536))
                flight = server.recv(65536)
                self.handshakes += 1
                time.sleep(max(0, due - time.monotonic()))
                client.sendall(flight)
                while client.recv(65536):
                    pass
        except OSError:
            pass  # The client reached its deadline first.


def test_no_crash_when_the_deadline_is_inside_a_tls_handshake(sites, shell):
    us, _ = sites
    runs = int(os.environ.get("HANDSHAKE_RUNS", "20"))
    with DelayedHandshake(us.settings["webServicePortTls"]) as forwarder:
        shell.add(us, f"https://localhost:{forwarder.server_address[1]}")
        codes = []
        for run in range(runs):
            # The server's certificate arrives around the deadline, so it is verified while the process exits.
            forwarder.delay = 0.085 + 0.001 * (run % 20)
            codes.append(shell("lag --timeout 100ms", code=None).returncode)
        forwarder.shutdown()
    print(f"{runs} runs, {forwarder.handshakes} handshakes")
    assert forwarder.handshakes > 0 and codes == [3] * runs


def test_local_mesh_drill(shell):
    mesh = Mesh(shell.directory, rtt="200ms")
    mesh.data = shell.directory / ".meridian"
    text = mesh.topology.read_text().replace("deduplication: true", "retentionTime: 1h, syncPolicies: true")
    mesh.topology.write_text(text + "authentication: true\nadminFrom: us\n")
    mesh.up()
    try:
        shell("produce demo/orders/drill before")
        assert "before" in shell("consume demo/orders/drill --context eu --from earliest --count 1").stdout
        shell("namespaces set-message-ttl demo/orders --messageTTL 4321")
        eventually(lambda: "4321" in shell("namespaces get-message-ttl demo/orders --context eu").stdout)
        started = time.monotonic()
        shell("tenants list --context eu")
        assert time.monotonic() - started >= 0.4, "one round trip to connect, and one for the request"

        def stored_in_eu():
            superuser = f"file://{mesh.data}/certs/admin.token"
            line = f"topics stats demo/orders/drill --json --admin-url {mesh.admin_url('eu')}"
            return json.loads(shell(line, MERIDIAN_TOKEN=superuser).stdout)["msgInCounter"]

        mesh.wan("us", "eu", "--cut")
        shell("produce demo/orders/drill lost")
        mesh.kill("us")
        mesh.wan("us", "eu", "--heal")
        # This call crosses the same link, so it arrives after any bytes that were held.
        shell("health --context eu")
        assert stored_in_eu() == 1
        assert re.match(r"Stopped region eu and the mesh supervisor", shell("mesh down").stdout)
    finally:
        mesh.down()


def test_an_explicit_address_wins_over_the_local_mesh(shell):
    local = Mesh(shell.directory, namespace="near/orders")
    other = Mesh(shell.directory / "other", namespace="far/orders")
    local.data = shell.directory / ".meridian"
    try:
        local.up()
        other.up()
        elsewhere = {"MERIDIAN_ADMIN_URL": other.admin_url("us"), "XDG_CACHE_HOME": str(shell.directory)}
        for command in ("failover status", "replication status"):
            said = shell(command, **elsewhere).stdout
            assert "far/orders" in said and "near/orders" not in said
        lag = shell("lag --json", code=None, **elsewhere).stdout
        assert other.admin_url("us") in lag and local.admin_url("us") not in lag

        def changed(namespace, **variables):
            ended = shell(f"failover release {namespace} --json", **variables)
            assert json.loads(ended.stdout)["unconfirmed"] == {}
            line = re.search(r"^Regions to change: eu \(\S+:(\d+)\), us \(\S+:(\d+)\)$", ended.stderr, re.M)
            return [int(port) for port in line.groups()]

        # Both meshes have a region eu, and each command must find the peer of the region that it was given.
        assert changed("far/orders", **elsewhere) == [other.ports[name][2] for name in ("eu", "us")]
        own = f"http://localhost:{local.ports['eu'][2]}"
        assert changed("near/orders", MERIDIAN_ADMIN_URL=own) == [local.ports[name][2] for name in ("eu", "us")]
    finally:
        local.down()
        other.down()
