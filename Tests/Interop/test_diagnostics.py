"""`meridian` without arguments, its grouped help, and `meridian debug-bundle`."""

import base64
import contextlib
import http.server
import json
import os
import pty
import re
import socket
import subprocess
import tarfile
import termios
import threading

import pytest
import requests

from meridian import BINARY, Region, eventually, free_ports
from processes import Cluster, run
from releases import V0_1_0
from sites import Sites


def on_terminal(directory, *arguments, code=0, **variables):
    screen, terminal = pty.openpty()
    termios.tcsetwinsize(terminal, (24, 80))
    environment = os.environ | {"NO_COLOR": "1", "TERM": "xterm", "XDG_CACHE_HOME": str(directory)} | variables
    with subprocess.Popen(
        [BINARY, *arguments], stdout=terminal, stderr=terminal, cwd=directory, env=environment
    ) as process:
        os.close(terminal)
        output = b""
        with contextlib.suppress(OSError):  # Linux reports the end of a terminal's output as EIO.
            while part := os.read(screen, 65536):
                output += part
    os.close(screen)
    text = output.decode().replace("\r\n", "\n")
    print(text)
    assert process.returncode == code
    return text


def summary(directory, **variables):
    text = on_terminal(directory, **variables)
    mesh, commands, _ = text.split("\n\n")
    assert len(mesh.splitlines()) <= 10 and max(map(len, text.splitlines())) <= 80
    assert [line.split()[0] for line in commands.splitlines()] == ["meridian"] * 5
    return mesh


def unpack(path):
    """The texts of the members, by their paths below the top directory."""
    assert path.stat().st_mode & 0o777 == 0o600
    with tarfile.open(path, "r:gz") as archive:
        assert all(m.isfile() and m.mode == 0o600 and re.fullmatch(r"[\w-]+(/\w[\w.+-]*)+", m.name) for m in archive)
        files = {m.name.partition("/")[2]: archive.extractfile(m).read().decode() for m in archive}
    manifest = json.loads(files["manifest.json"])
    listed = manifest["files"] + [file for region in manifest["regions"] for file in region["files"]]
    assert {f["path"] for f in listed if f["status"] in ("collected", "truncated")} == set(files) - {"manifest.json"}
    return files


def statuses(files):
    return {region["name"]: region["status"] for region in json.loads(files["manifest.json"])["regions"]}


def leaks(files, *secrets):
    return [(name, line) for name in files for line in files[name].splitlines() if any(s in line for s in secrets)]


def plant_secrets(region):
    record = {
        "serviceUrl": region.admin_url,
        # The address fields reject a user and a password, but this one accepts any text.
        "brokerClientTlsKeyStore": f"https://user:HUSH-1@127.0.0.1:{region.admin_port}/store?sig=HUSH-2",
        "brokerServiceUrl": region.url,
        "authenticationPlugin": "basic",
        "authenticationParameters": '{"userId":"u","password":"HUSH-3"}',
        "brokerClientTlsTrustStorePassword": "HUSH-4",
        "brokerClientTlsKeyStorePassword": "file:/HUSH-5",
        "brokerClientSslFactoryPluginParams": "HUSH-6",
    }
    region.admin("PUT", "clusters/planted", record)


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("sites"), observerRoles="observer") as sites:
        sites.run("join", "us", "eu", "--namespace", "acme/orders")
        sites.run("produce", "acme/orders/t", "HUSH-payload", "--context", "us")
        yield sites


@pytest.fixture
def hanging():
    """Accepts connections, and never answers."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield f"http://127.0.0.1:{server.getsockname()[1]}"


def test_a_pipe_gets_the_grouped_help():
    assert run() == run("--help")
    for command in [[], ["topics"], ["namespaces"]]:
        page = run(*command, "--help")
        assert "\nREPLICATION COMMANDS:\n" in page and "SUBCOMMANDS:" not in page
    for shell in ["bash", "zsh", "fish"]:
        assert "debug-bundle" in run("--generate-completion-script", shell)


def test_the_summary_without_a_working_mesh(tmp_path, hanging):
    assert summary(tmp_path).startswith("No mesh found")
    urls = [hanging] + [f"http://127.0.0.1:{port}" for port in free_ports(11)]
    mesh = summary(tmp_path, MERIDIAN_ADMIN_URL=",".join(urls))
    assert "unknown: no answer within 2" in mesh and "and 5 more regions: 5 UNKNOWN" in mesh


def test_the_summary_of_two_sites(sites, tmp_path):
    eventually(lambda: summary(tmp_path, **sites.environment).startswith("MESH  OK  2 regions, 2 links"))
    # With this token only us answers, and the report that it relays of eu may be older than eu's link.
    only_us = {"MERIDIAN_TOKEN": sites.us.token("admin"), **sites.environment}
    eventually(lambda: "2 links" in summary(tmp_path, **only_us))
    for token, problem in [
        (sites.us.token("admin"), "credentials rejected"),
        (sites.us.token("app"), "permission denied"),
    ]:
        mesh = summary(tmp_path, MERIDIAN_TOKEN=token, **sites.environment)
        assert problem in mesh and "unset MERIDIAN_TOKEN" in mesh


def test_a_cluster_record_masks_the_parameters_of_its_tls_plugin(sites):
    field = "brokerClientSslFactoryPluginParams"
    sites.us.admin("PUT", "clusters/masked", {"serviceUrl": sites.us.admin_url, field: "HUSH"})
    assert json.loads(sites.run("clusters", "get", "masked", "--context", "us", "--json"))[field] == "***"
    sites.us.admin("DELETE", "clusters/masked")


@pytest.mark.parametrize(
    "command, code",
    [
        ("clusters create x --context us --url http://{}", 1),
        ("clusters create x --context us --broker-url pulsar://{}", 1),
        ("tenants list --context us --admin-url http://{}", 1),
        ("produce t m --context us --service-url pulsar://{}", 1),
        ("lag --admin-url http://{}", 3),
        ("doctor --admin-url http://{}", 1),
        ("join eu http://{}", 64),
    ],
)
def test_an_error_does_not_repeat_the_password_of_a_url(sites, tmp_path, command, code):
    arguments = command.format(f"user:HUSH/HUSH@127.0.0.1:{sites.us.admin_port}").split()
    text = " ".join(on_terminal(tmp_path, *arguments, code=code, **sites.environment).split())
    assert "must not contain a user name or password" in text and "HUSH" not in text


def test_a_bundle_has_both_sites_and_no_secrets(sites, tmp_path):
    plant_secrets(sites.us)
    on_terminal(tmp_path, "debug-bundle", **sites.environment)
    [path] = tmp_path.glob("meridian-debug-*.tar.gz")
    files = unpack(path)
    assert statuses(files) == {"us": "complete", "eu": "complete"}
    keys = [base64.b64encode(site.secret).decode() for site in sites.all]
    assert leaks(files, "HUSH", "eyJ", "PRIVATE KEY", *keys) == []
    assert json.loads(files["regions/us/clusters/planted.json"])["brokerClientTlsKeyStore"].startswith(
        "https://***@127.0.0.1"
    )
    for site in sites.all:
        broker = f"regions/{site.name}/brokers/127.0.0.1_{site.admin_port}"
        settings = json.loads(files[f"{broker}/configuration.json"])
        assert (settings["clusterName"], settings["tokenSecretKey"]) == (site.name, "***")
        assert "persistent://acme/orders/t" in files[f"{broker}/metrics.txt"]
        assert f"[ok] {site.name}, owners" in files["doctor.txt"]
    assert len(json.loads(files["links.json"])["links"]) == len(json.loads(files["lag.json"])["links"]) == 2


def test_metrics_are_bounded_and_no_file_is_replaced_silently(sites, tmp_path):
    path, link = tmp_path / "b.tar.gz", tmp_path / "link"
    path.write_text("mine")
    link.symlink_to(path)
    assert "already exists" in sites.run("debug-bundle", "-o", path, code=1)
    assert "not a regular file" in sites.run("debug-bundle", "-o", link, "--force", code=1)
    assert "No such file" in sites.run("debug-bundle", "-o", tmp_path / "no/b", code=1)
    assert path.read_text() == "mine"
    report = json.loads(
        sites.run("debug-bundle", "-o", path, "--force", "--context=us", "--max-metrics-size=4KiB", "--json")
    )
    files = unpack(path)
    assert report["manifest"] == json.loads(files["manifest.json"])
    assert statuses(files) == {"us": "complete", "eu": "notAsked"}
    [metrics] = [file for file in report["manifest"]["regions"][0]["files"] if file["status"] == "truncated"]
    assert "summed by namespace" in metrics["reason"] and 3000 < len(files[metrics["path"]]) <= 4096


def test_an_observer_gets_a_partial_bundle(sites, tmp_path):
    path = tmp_path / "b.tar.gz"
    run(
        "debug-bundle",
        "--context=us",
        "-o",
        path,
        code=3,
        MERIDIAN_TOKEN=sites.us.token("observer"),
        **sites.environment,
    )
    files = unpack(path)
    names = {name.split("/")[-1] for name in files}
    assert statuses(files)["us"] == "partial" and "metrics.txt" in names and "configuration.json" not in names


def test_failing_regions_do_not_stop_the_rest(sites, tmp_path, hanging):
    class Gateway(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_error(502, explain="failed for " + self.headers["Authorization"].split()[1])

    gateway = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Gateway)
    threading.Thread(target=gateway.serve_forever, daemon=True).start()
    token = sites.us.token("admin")
    urls = [sites.us.admin_url, sites.eu.admin_url, hanging, f"http://127.0.0.1:{gateway.server_port}"]
    variables = {"MERIDIAN_ADMIN_URL": ",".join(urls), "MERIDIAN_TOKEN": token}
    try:
        text = on_terminal(tmp_path, "debug-bundle", "-o", "b.tar.gz", "--timeout=3s", code=3, **variables)
    finally:
        gateway.shutdown()
        gateway.server_close()
    files = unpack(tmp_path / "b.tar.gz")
    assert list(statuses(files).values()) == ["complete", "refused", "unreachable", "unreachable"]
    assert "requests done, waiting for" in text and "The bundle is incomplete" in text
    assert "failed for ***" in files["manifest.json"] and leaks(files | {"terminal": text}, *token.split(".")) == []


def test_every_broker_is_collected_through_a_proxy(tmp_path):
    with Cluster(tmp_path) as cluster:
        topic = "persistent://public/default/t"
        run("produce", topic, "x", "--service-url", cluster.url)
        proxy = f"http://127.0.0.1:{cluster.proxy('proxy')[2]}"
        run("debug-bundle", "--admin-url", proxy, "-o", tmp_path / "b.tar.gz")
        files = unpack(tmp_path / "b.tar.gz")
        for number, ports in enumerate(cluster.ports):
            settings, metrics = [text for name, text in files.items() if f"/brokers/127.0.0.1_{ports[2]}/" in name]
            assert json.loads(settings)["webServicePort"] == str(ports[2])
            assert (f'"{topic}"' in metrics) == (cluster.owner(topic) == number)
            answer = requests.get(
                f"{proxy}/metrics?brokerId={cluster.names[number]}", allow_redirects=False, timeout=30
            )
            assert answer.headers["X-Meridian-Broker"].endswith(str(ports[2]))


@V0_1_0.required
def test_a_bundle_of_an_earlier_release_has_no_secrets(tmp_path):
    region = Region(tmp_path)
    try:
        plant_secrets(region.start(binary=V0_1_0.binary))
        run("debug-bundle", "--admin-url", region.admin_url, "-o", tmp_path / "b.tar.gz")
    finally:
        region.stop()
    files = unpack(tmp_path / "b.tar.gz")
    assert {"planted.json", "metrics.txt"} <= {name.split("/")[-1] for name in files} and leaks(files, "HUSH") == []
