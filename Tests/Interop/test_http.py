"""HTTP as monitors, load balancers and curl use it, on brokers and through the proxy."""

import email.utils
import json
import socket
import ssl
import time

import pytest
import requests

from guarded import USERS, bearer, certificate, token, with_tokens
from meridian import eventually, free_ports
from processes import Cluster, run

ROOT = bearer(token("root"))


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    directory = tmp_path_factory.mktemp("http")
    chain, key = certificate(directory, "us")
    tls = [f"--tls-cert={chain}", f"--tls-key={key}", f"--tls-trust={directory}/ca.crt"]
    (directory / "users").write_text(USERS)
    settings = with_tokens() | {
        "authenticationProviders": "token,basic",
        "basicAuthConf": str(directory / "users"),
        "proxyRoles": "us",
        "brokerClientAuthenticationPlugin": "token",
        "brokerClientAuthenticationParameters": token("root"),
        "auditLogFile": str(directory / "audit"),
    }
    cluster = Cluster(directory, **settings)
    cluster.audit, cluster.ca = directory / "audit", f"{directory}/ca.crt"
    for broker, name in enumerate("ab"):
        plain, secure, _ = cluster.ports[broker]
        config = directory / f"{name}.json"
        own = json.loads((directory / "broker.json").read_text()) | {"webServicePortTls": free_ports(1)[0]}
        config.write_text(json.dumps(own))
        command = cluster.commands[broker]
        command[command.index("--config") + 1] = str(config)
        command += [
            *tls,
            f"--advertised-listeners=in:pulsar://127.0.0.1:{plain},in:pulsar+ssl://127.0.0.1:{secure},"
            f"out:pulsar://{name}.example.test:6650,out:https://{name}.example.test:443",
        ]
    with cluster:
        cluster.admin_tls = free_ports(1)[0]
        cluster.trusted = cluster.proxy(
            "trusted", *tls, "--tls-with-brokers", "--proxy-protocol", f"--admin-tls-port={cluster.admin_tls}"
        )
        cluster.untrusted = cluster.proxy("untrusted")
        yield cluster


def audited(cluster, text):
    def lines():
        return [line for line in map(json.loads, cluster.audit.read_text().splitlines()) if text in line["what"]]

    return eventually(lines)[0]


def test_head_is_get_without_the_body(cluster):
    for base in (f"http://{cluster.names[0]}", f"http://127.0.0.1:{cluster.untrusted[2]}"):
        for path in ("/admin/v2/brokers/health", "/metrics", "/status.html"):
            assert requests.head(base + path, timeout=30).status_code == 200
        url = f"{base}/admin/v2/tenants"
        head, get = (requests.request(method, url, headers=ROOT, timeout=30) for method in ("HEAD", "GET"))
        assert int(head.headers["Content-Length"]) == len(get.content) > 0
        assert abs(email.utils.parsedate_to_datetime(head.headers["Date"]).timestamp() - time.time()) < 60
        assert requests.head(url, headers=bearer(token("app")), timeout=30).status_code == 403
        refused = requests.head(url, timeout=30)
        assert refused.status_code == 401
        assert refused.headers["WWW-Authenticate"] == 'Bearer, Basic realm="Meridian", charset="UTF-8"'


def test_large_responses_are_compressed_if_accepted(cluster):
    for url in (f"http://{cluster.names[0]}/metrics", f"http://127.0.0.1:{cluster.untrusted[2]}/metrics?scope=broker"):
        packed = requests.get(url, timeout=30)
        assert packed.headers["Content-Encoding"] == "gzip" and "pulsar_version_info" in packed.text
        assert int(packed.headers["Content-Length"]) < len(packed.content) / 2
        assert "Content-Encoding" not in requests.get(url, headers={"Accept-Encoding": "gzip;q=0"}, timeout=30).headers


def test_a_redirect_stays_on_the_listener_with_its_scheme(cluster):
    path = "/admin/v2/persistent/public/default/t"
    cluster.admin("PUT", path, headers=ROOT)
    answers = [
        cluster.call("GET", f"{path}/stats", at=at, headers=ROOT | {"Host": host}, allow_redirects=False)
        for at, host in enumerate(["A.example.test", "b.example.test."])
    ]
    owner = [answer.status_code for answer in answers].index(200)
    assert answers[1 - owner].headers["Location"] == f"https://{'ab'[owner]}.example.test:443{path}/stats"
    lookup = cluster.admin(
        "GET", "/lookup/v2/topic/persistent/public/default/t", headers=ROOT | {"Host": "a.example.test"}
    )
    assert lookup["brokerUrl"] == f"pulsar://{'ab'[owner]}.example.test:6650"


def put(port, name, header=b"", ca=None):
    """Creates a namespace from 127.0.0.7, and claims to be somewhere else."""
    connection = socket.create_connection(("127.0.0.1", port), timeout=30, source_address=("127.0.0.7", 0))
    connection.sendall(header)
    if ca:
        connection = ssl.create_default_context(cafile=ca).wrap_socket(connection, server_hostname="localhost")
    with connection:
        connection.sendall(
            f"PUT /admin/v2/namespaces/public/{name} HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n"
            f"Authorization: {ROOT['Authorization']}\r\nX-Forwarded-For: 198.51.100.1\r\n\r\n".encode()
        )
        assert connection.recv(4096).startswith(b"HTTP/1.1 204")


def test_the_audit_log_has_the_client_address_that_a_proxy_role_reports(cluster):
    put(cluster.trusted[2], "trusted")
    line = audited(cluster, "public/trusted")
    assert (line["address"], line["proxy"], line["proxyAddress"]) == ("127.0.0.7", "us", "127.0.0.1")
    put(cluster.untrusted[2], "untrusted")
    line = audited(cluster, "public/untrusted")
    assert (line["address"], line["claimedAddress"]) == ("127.0.0.1", "127.0.0.7")
    put(cluster.ports[0][2], "direct")
    assert audited(cluster, "public/direct")["address"] == "127.0.0.7"
    assert "198.51.100.1" not in cluster.audit.read_text()
    run(
        "produce",
        "denied",
        "x",
        f"--service-url=pulsar://127.0.0.1:{cluster.untrusted[0]}",
        code=1,
        MERIDIAN_TOKEN=token("app"),
    )
    assert audited(cluster, "denied")["claimedAddress"] == "127.0.0.1"


def test_the_admin_ports_of_the_proxy_read_the_proxy_protocol(cluster):
    header = b"PROXY TCP4 192.0.2.7 192.0.2.1 1000 8080\r\n"
    put(cluster.trusted[2], "balanced", header)
    put(cluster.admin_tls, "encrypted", header, cluster.ca)
    put(cluster.admin_tls, "headerless", ca=cluster.ca)
    addresses = [audited(cluster, name)["address"] for name in ("balanced", "encrypted", "headerless")]
    assert addresses == ["192.0.2.7", "192.0.2.7", "127.0.0.7"]


def test_the_mode_of_the_proxy_protocol_is_checked():
    refusal = run("proxy", "--metadata-store-url=etcd://127.0.0.1:1", "--admin-proxy-protocol=sometimes", code=64)
    assert "--admin-proxy-protocol" in refusal and "off, optional or required" in refusal


def test_options_and_load_reports_pass_the_proxy(cluster):
    url = f"http://127.0.0.1:{cluster.untrusted[2]}/admin/v2/broker-stats/load-report"
    options = requests.options(url, timeout=30)
    assert (options.status_code, options.headers["Allow"]) == (200, "GET, HEAD, OPTIONS")
    eventually(lambda: requests.get(url, headers=ROOT, timeout=30).json()["memory"]["usage"] > 0)
