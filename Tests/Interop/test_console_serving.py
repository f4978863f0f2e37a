"""How brokers and the proxy serve the console, and its lists of brokers and bookies."""

import json
import pathlib
import signal

import pytest
import requests

from guarded import bearer, token, with_tokens
from meridian import Region, eventually, free_ports
from processes import Cluster

ASSETS = pathlib.Path(__file__).parents[2] / "Sources/Console/Assets"
API = "/meridian/v1/console"


def get(url, **options):
    return requests.get(url, timeout=30, allow_redirects=False, **options)


def assert_serves(base, **options):
    assert get(f"{base}/console", **options).headers["Location"] == "console/"
    page = get(f"{base}/console/", **options)
    assert page.content == (ASSETS / "index.html").read_bytes()
    assert page.headers["Content-Security-Policy"].startswith("default-src 'none'; script-src 'self';")
    assert (page.headers["X-Content-Type-Options"], page.headers["Referrer-Policy"]) == ("nosniff", "no-referrer")
    assert page.headers["Content-Encoding"] == "gzip" and not page.cookies
    assert get(f"{base}/console/", headers={"If-None-Match": page.headers["ETag"]}, **options).status_code == 304
    head = requests.head(f"{base}/console/", headers={"Accept-Encoding": "identity"}, timeout=30, **options)
    assert int(head.headers["Content-Length"]) == len(page.content)


def assert_disabled(base, setting):
    for path in ("/console", "/console/", f"{API}/brokers"):
        answer = get(base + path)
        assert answer.status_code == 404 and setting in answer.json()["reason"]
    assert get(f"{base}/admin/v2/tenants").ok


@pytest.fixture
def start(tmp_path):
    region = Region(tmp_path)

    def with_settings(**settings):
        (tmp_path / "settings.json").write_text(json.dumps(settings))
        region.start("--config", str(tmp_path / "settings.json"))
        eventually(lambda: "Listening on" in (tmp_path / "log").read_text())
        return region

    yield with_settings
    region.stop()


def test_the_page_needs_no_token_but_its_api_does(start):
    (port,) = free_ports(1)
    region = start(webServicePortTls=port, **with_tokens())
    assert f"{region.admin_url}/console/" in (region.directory / "log").read_text()
    assert_serves(region.admin_url)
    assert_serves(f"https://127.0.0.1:{port}", verify=region.ca)
    for headers, status in (({}, 401), (bearer(token("app")), 403), (bearer(token("root")), 200)):
        answer = get(f"{region.admin_url}{API}/bookies", headers=headers)
        assert (answer.status_code, answer.headers["Cache-Control"]) == (status, "no-store")
    assert {(row["state"], row["storage"]["damagedEntries"]) for row in answer.json()["bookies"]} == {("writable", 0)}


def test_the_console_can_be_disabled(start):
    region = start(consoleEnabled=False)
    assert_disabled(region.admin_url, "consoleEnabled=false")
    assert "/console" not in (region.directory / "log").read_text()


def test_a_broker_reports_its_load_and_links(mesh, orders):
    assert "/console/" in mesh.cli("mesh", "status", "--data", str(mesh.data)).stdout
    client = mesh.client("us")
    client.create_producer(orders).send(b"one")

    def is_reported():
        status = get(f"{mesh.admin_url('us')}{API}/brokers").json()["brokers"][0]["status"]
        assert [(link["to"], link["connected"]) for link in status["links"]] == [("eu", True)]
        return status["load"]["clients"] > 0 and status["busiestBundles"]

    eventually(is_reported)
    client.close()


def test_failed_nodes_are_rows_with_a_problem(tmp_path):
    with Cluster(tmp_path, metadataStoreSessionTimeoutMillis=30_000) as cluster:
        proxy = f"http://127.0.0.1:{cluster.proxy('proxy')[2]}"
        assert_disabled(f"http://127.0.0.1:{cluster.proxy('off', '--console-enabled=false')[2]}", "--console-enabled")
        assert get(f"http://127.0.0.1:{cluster.http_ports[0]}/console/").status_code == 404
        answer = get(f"{proxy}{API}/brokers")
        assert answer.headers["Cache-Control"] == "no-store"
        assert [row["state"] for row in answer.json()["brokers"]] == ["serving"] * 2
        assert sum(row["isLeader"] for row in answer.json()["brokers"]) == 1

        def states(kind):
            return sorted((row["state"], "problem" in row) for row in cluster.admin("GET", f"{API}/{kind}")[kind])

        readonly = f"http://127.0.0.1:{cluster.http_ports[0]}/api/v1/bookie/state/readonly"
        assert requests.put(readonly, json={"readOnly": True}, timeout=30).ok
        cluster.end("bookie-2", signal.SIGTERM)
        for name in (1, "bookie-3"):
            cluster.running[name].send_signal(signal.SIGSTOP)
        assert states("bookies") == [("down", True), ("readOnly", True), ("unknown", True)]
        assert cluster.admin("GET", f"{API}/bookies")["recovery"]["enabled"]
        assert states("brokers") == [("serving", False), ("unknown", True)]

        for broker in (0, 1):
            cluster.end(broker, signal.SIGKILL)
        assert get(f"{proxy}{API}/brokers").status_code == 502
        assert_serves(proxy)
