"""Settings in environment variables, and the proxy's forwarded ports."""

import contextlib
import os
import socket

import pytest
import requests

from meridian import BINARY, Mesh, Region, eventually, free_ports
from processes import Processes, run


@pytest.fixture(autouse=True)
def as_in_the_image(monkeypatch):
    monkeypatch.setenv("MERIDIAN_SETTINGS_FROM_ENV", "true")


def test_config_commands_read_the_variables(tmp_path):
    file = tmp_path / "broker.conf"
    file.write_text("webServicePort=81\n")
    assert run("config", "show", "--config", file, "webServicePort", webServicePort="82") == "82\n"
    on_a_host = {"MERIDIAN_SETTINGS_FROM_ENV": "", "webServicePort": "82"}
    assert run("config", "show", "--config", file, "webServicePort", **on_a_host) == "81\n"
    assert "hunter2" not in run("config", "show", tokenSecretKey="data:;base64,hunter2")
    assert "environment variable PULSAR_PREFIX_webPort" in run("config", "check", code=1, PULSAR_PREFIX_webPort="1")


def test_access_settings_in_variables_outlast_a_reload_of_the_file(tmp_path):
    key, file = tmp_path / "secret.key", tmp_path / "standalone.conf"
    run("tokens", "create-secret-key", "--output", key)
    token = run("tokens", "create", "--secret-key", key, "--subject", "later").strip()
    file.write_text("authenticationEnabled=false\nsuperUserRoles=first\n")
    variables = {
        "authenticationEnabled": "true",
        "authorizationEnabled": "true",
        "authenticationProviders": "token",
        "PULSAR_PREFIX_tokenSecretKey": f"file://{key}",
        "clusterName": "overridden",
    }
    region = Region(tmp_path / "us", "us")

    def tenants(**headers):
        return requests.get(f"{region.admin_url}/admin/v2/tenants", headers=headers, timeout=10).status_code

    try:
        region.start("--config", str(file), environment=os.environ | variables)
        assert tenants(Authorization=f"Bearer {token}") in (401, 403)
        file.write_text("authenticationEnabled=false\nsuperUserRoles=later\n")
        eventually(lambda: tenants(Authorization=f"Bearer {token}") == 200, within=60)
        assert tenants() == 401
    finally:
        region.stop()
    log = (region.directory / "log").read_text()
    assert "PULSAR_PREFIX_tokenSecretKey" in log and "overridden" not in log


def test_a_local_mesh_ignores_the_variables(tmp_path, monkeypatch):
    monkeypatch.setenv("PULSAR_PREFIX_maxProducersPerTopic", "7")
    mesh = Mesh(tmp_path)
    try:
        mesh.up()
        assert mesh.admin("us", "GET", "brokers/configuration/runtime")["maxProducersPerTopic"] == "0"
    finally:
        mesh.down()


def test_a_proxy_takes_variables_and_forwards_a_port(tmp_path, monkeypatch):
    plain, admin, overridden, forwarded, dead, nobody = free_ports(6)
    region = Processes(tmp_path, bookies=0)
    with socket.create_server(("127.0.0.1", 0)) as target, contextlib.ExitStack() as stack:
        stack.callback(region.down)
        target.settimeout(30)
        region.start("etcd")
        eventually(lambda: requests.get(f"http://127.0.0.1:{region.etcd_port}/health", timeout=2).ok, within=60)
        monkeypatch.setenv("metadataStoreUrl", region.metadata)
        monkeypatch.setenv("bindAddress", "127.0.0.1")
        monkeypatch.setenv("PULSAR_PREFIX_servicePort", str(plain))
        monkeypatch.setenv("webServicePort", str(overridden))
        monkeypatch.setenv("haProxyProtocolEnabled", "true")
        routes = [f"--forward={forwarded}=127.0.0.1:{target.getsockname()[1]}", f"--forward={dead}=127.0.0.1:{nobody}"]
        assert "already uses port" in run("proxy", f"--forward={plain}=127.0.0.1:{nobody}", code=64)
        region.commands["proxy"] = [BINARY, "proxy", f"--admin-port={admin}", *routes]
        region.start("proxy")
        eventually(lambda: "proxy is ready" in region.log("proxy"), within=60)
        assert requests.get(f"http://127.0.0.1:{admin}/metrics", timeout=10).ok

        client = stack.enter_context(socket.create_connection(("127.0.0.1", forwarded), 30))
        client.sendall(b"PROXY TCP4 192.0.2.1 192.0.2.2 1000 2000\r\n\x16hello")
        answer = os.urandom(1 << 15)
        with target.accept()[0] as server:
            assert server.recv(6, socket.MSG_WAITALL) == b"\x16hello"
            server.sendall(answer)
        assert client.makefile("rb").read() == answer

        with socket.create_connection(("127.0.0.1", dead), 30) as refused:
            refused.sendall(b"\x16hello")
            assert refused.recv(1) == b""
