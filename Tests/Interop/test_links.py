"""`meridian links` and `meridian replication cost`."""

import contextlib
import json
import os
import re
import signal

import pytest
import requests

from guarded import bearer, openssl
from meridian import Region, eventually, free_ports, freeze
from processes import Cluster, run
from releases import V0_1_0
from sites import Sites


def fits(output):
    print(output)
    assert max(map(len, output.splitlines())) <= 100
    return " ".join(output.split())


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("sites"), observerRoles="watcher") as sites:
        sites.run("join", "us", "eu", "--namespace", "acme/orders")
        sites.json = lambda *arguments, **options: json.loads(sites.run(*arguments, "--json", **options))
        yield sites


def test_cost_agrees_with_the_metrics(sites):
    with contextlib.closing(sites.us.client()) as sending, contextlib.closing(sites.eu.client()) as receiving:
        consumer, producer = receiving.subscribe("acme/orders/t", "s"), sending.create_producer("acme/orders/t")
        for _ in range(10):
            producer.send(os.urandom(5000).hex().encode())
            consumer.receive(30_000)
    sites.us.admin("PUT", "persistent/acme/orders/t/unload")
    usage = sites.json("replication", "cost", "--price-per-gb", 1000)["links"][1]["namespaces"]["acme/orders"]
    assert 50_000 < usage["wireBytes"] < 100_000 < usage["bytes"] < 103_000
    assert usage["cost"] == pytest.approx(usage["wireBytes"] / 1e6)
    metrics = dict(re.findall(r"meridian_link_(\w+)_bytes_total{.*} (\d+)", sites.us.call("GET", "/metrics").text))
    assert metrics == {"sent": str(usage["bytes"]), "wire": str(usage["wireBytes"])}
    assert "acme/orders" in fits(sites.run("replication", "cost", "--price-per-gb", 1000))
    for price in "nan", "-1", "$1":
        assert "--price-per-gb" in sites.run("replication", "cost", f"--price-per-gb={price}", code=64)


def test_show_has_certificates_a_pause_and_a_limit(sites):
    details = sites.json("links", "show", "us:eu")["brokers"][0]["details"]
    for site, shown in (sites.us, details["localCertificate"]), (sites.eu, details["handshake"]["remoteCertificate"]):
        flags = ["-noout", "-fingerprint", "-sha256", "-issuer"]
        text = openssl("x509", "-in", site.settings["tlsCertificateFilePath"], *flags).decode()
        assert shown["subject"] == site.name and shown["fingerprint"] in text and shown["issuer"] in text
    sites.run("clusters", "set-replication-bandwidth", "eu", "--bandwidth", "100mbit", "--context", "us")
    sites.run("replication", "pause", "--to", "eu", "--context", "us")
    for command in ["list"], ["show", "us:eu"]:
        output = fits(sites.run("links", *command))
        assert "PAUSED" in output and "100 Mbit/s" in output and "replication resume --to eu" in output
    sites.run("replication", "resume", "--to", "eu", "--context", "us")
    assert "known links: eu:us, us:eu" in sites.run("links", "show", "us:ap", code=1)


def test_observers_may_look_but_not_test(sites):
    def allowed(role):
        return [
            requests.request(
                method, f"{sites.us.admin_url}/meridian/v1/links/{path}", headers=bearer(sites.us.token(role))
            ).ok
            for method, path in [("GET", "details"), ("GET", "traffic"), ("POST", "test?to=eu")]
        ]

    assert allowed("watcher") == [True, True, False] and not any(allowed("app"))


def test_the_failing_step_is_reported(sites):
    assert "2 of 2 tests passed" in fits(sites.run("links", "test"))
    assert "FAIL lookup" in fits(sites.run("links", "test", "us:eu", "--namespace", "public/default", code=1))
    assert "FAIL settings" in fits(sites.run("links", "test", "us:ap", code=1))
    assert "No link was tested" in fits(sites.run("links", "test", "ap:us", code=3))
    record = sites.us.admin("GET", "clusters/eu")
    for step, broken in {
        "tcp": {"brokerServiceUrl": f"pulsar://127.0.0.1:{free_ports(1)[0]}"},
        "tls": {"brokerServiceUrlTls": sites.eu.tls_url},
        "handshake": {"brokerServiceUrl": sites.eu.url},
    }.items():
        sites.us.admin("PUT", f"clusters/bad-{step}", {"serviceUrl": record.get("serviceUrl")} | broken)
        assert f"FAIL {step}" in fits(sites.run("links", "test", f"us:bad-{step}", code=1))


def test_brokers_and_regions_that_do_not_answer(tmp_path):
    eu = Region(tmp_path / "eu", "eu")
    run("certs", "init", "us", "--dir", tmp_path / "ca")
    run("certs", "issue", "us", "--dir", tmp_path / "ca")
    files = {"tlsCertificateFilePath": "us.crt", "tlsKeyFilePath": "us.key", "tlsTrustCertsFilePath": "ca.crt"}
    settings = {key: str(tmp_path / "ca" / file) for key, file in files.items()}
    with contextlib.ExitStack() as stack:
        us = stack.enter_context(Cluster(tmp_path, metadataStoreSessionTimeoutMillis=30_000, **settings))
        stack.callback(eu.stop)
        eu.start()
        run("join", f"us=http://{us.names[0]}", f"eu={eu.admin_url}", "--namespace", "acme/orders")
        both = ["--admin-url", f"http://{us.names[0]}", "--admin-url", eu.admin_url]
        eventually(lambda: "2/2" in run("links", "list", *both))
        assert "3 of 3 tests passed" in fits(run("links", "test", *both))

        pid = us.running[1].pid
        freeze(pid)
        try:
            output = fits(run("links", "list", *both))
        finally:
            os.kill(pid, signal.SIGCONT)
        assert "us:eu unknown - 1/2" in output and f"Unknown: broker {us.names[1]}" in output

        eu.kill()
        eventually(lambda: "0/2" in run("links", "list", *both))
        assert f"Unknown: region {eu.admin_url}" in fits(run("links", "list", *both))
        assert "meridian links test us:eu" in fits(run("links", "show", "us:eu", *both))
        assert "total (incomplete)" in fits(run("replication", "cost", *both))


@V0_1_0.required
def test_a_region_of_an_earlier_release(tmp_path):
    us, eu = Region(tmp_path / "us", "us"), Region(tmp_path / "eu", "eu")
    try:
        us.start()
        eu.start(binary=V0_1_0.binary)
        for region, other in (us, eu), (eu, us):
            region.admin(
                "PUT", f"clusters/{other.name}", {"serviceUrl": other.admin_url, "brokerServiceUrl": other.url}
            )
            region.admin("PUT", "tenants/acme", {"allowedClusters": ["us", "eu"]})
            region.admin("PUT", "namespaces/acme/orders", {"replication_clusters": ["us", "eu"]})
        both = ["--admin-url", us.admin_url, "--admin-url", eu.admin_url]
        eventually(lambda: run("links", "list", *both).count(" ok ") == 2)
        assert "History" in fits(run("links", "show", "eu:us", *both))
        assert "1 of 1 test passed" in fits(run("links", "test", "us:eu", *both))
        assert "us:eu" in fits(run("replication", "cost", *both))
    finally:
        us.stop()
        eu.stop()
