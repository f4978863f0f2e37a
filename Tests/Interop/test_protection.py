"""`meridian namespaces protect`, with real processes."""

import contextlib
import json
import shutil
import signal
import subprocess

import pytest

from meridian import BINARY, Region, eventually
from processes import Cluster, run
from releases import V0_3_0
from test_topic_lifecycle import joined

NAMESPACE = "namespaces/demo/orders"


def cli(site, *arguments, code=0):
    return run(*arguments, "--admin-url", site.admin_url, code=code)


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    """Only eu is protected."""
    with joined(tmp_path_factory.mktemp("sites"), us=BINARY, eu=BINARY) as sites:
        assert "Estimated extra disk space" in cli(sites[1], "namespaces", "protect", "demo/orders", "--keep", "24h")
        yield sites


def test_no_region_deletes_what_one_protects(sites, tmp_path):
    us, eu = sites
    us.publish("kept", "a")
    eventually(lambda: eu.read("kept") == ["a"])
    cli(us, "namespaces", "unprotect", "demo/orders")
    for site, *command in (
        (eu, "topics", "delete", "demo/orders/kept"),
        (eu, "namespaces", "delete", "demo/orders"),
        (eu, "tenants", "delete", "demo"),
        (us, "schemas", "delete", "demo/orders/kept"),
        (us, "topics", "delete", "demo/orders/kept", "--all-regions"),
    ):
        assert "namespace demo/orders is protected in eu" in cli(site, *command, "--force", code=1)
    home = {"XDG_CONFIG_HOME": str(tmp_path / "contexts")}
    for site in sites:
        run("context", "add", site.name, "--admin-url", site.admin_url, **home)
    refill = ["replication", "refill", "demo/orders/kept", "--region", "eu", "--replace", "--yes"]
    assert "is protected" in run(*refill, code=1, **home)
    eu.publish("kept", "b")
    eventually(lambda: us.read("kept") == eu.read("kept") == ["a", "b"])


def test_the_estimate_counts_replicated_messages(sites):
    us, eu = sites

    def estimate():
        us.publish("busy", "x" * 10_000)
        report = json.loads(cli(eu, "namespaces", "protect", "demo/orders", "--keep", "1d", "--json"))
        return report["usage"]["bytesPerSecond"] > 1000 and report

    report = eventually(estimate)
    assert report["estimatedBytes"] == pytest.approx(report["usage"]["bytesPerSecond"] * 86_400 * 2, abs=1)
    assert 0 < report["usage"]["freeDiskBytes"] < 1.9 * shutil.disk_usage(eu.directory).free
    assert "Invalid protection time" in cli(eu, "namespaces", "protect", "demo/orders", "--keep", "0", code=1)


@pytest.mark.parametrize("mistake", ["ttl", "truncate", "clear", "unsubscribe"])
def test_a_mistake_is_undone(sites, mistake):
    us, eu = sites
    topic = f"demo/orders/{mistake}"
    us.topic("PUT", f"{mistake}/subscription/s?replicated=true")
    us.publish(mistake, "a", "b")

    def backlog():
        return eu.topic("GET", f"{mistake}/stats")["subscriptions"].get("s", {}).get("msgBacklog")

    eventually(lambda: backlog() == 2)
    eu.topic("POST", f"{mistake}/retention", {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0})
    eu.topic("PUT", f"{mistake}/unload")
    if mistake == "ttl":
        # A change of the TTL starts a check at once.
        def expire():
            for seconds in 100, 1:
                eu.topic("POST", f"ttl/messageTTL?messageTTL={seconds}")
            return backlog() == 0

        eventually(expire, every=0.3)
        eu.topic("DELETE", "ttl/messageTTL")
    elif mistake == "truncate":
        cli(eu, "topics", "truncate", topic)
    else:
        cli(us, "topics", "clear-backlog" if mistake == "clear" else mistake, topic, "-s", "s")
    eventually(lambda: not backlog())
    eu.topic("PUT", f"{mistake}/unload")
    eu.topic("POST", f"{mistake}/trim")
    if mistake == "unsubscribe":
        cli(eu, "topics", "create-subscription", topic, "-s", "s")
    cli(eu, "topics", "reset-cursor", topic, "-s", "s", "--time", "1h")
    with contextlib.closing(eu.client()) as client:
        consumer = client.subscribe(topic, "s")
        assert [consumer.receive(20_000).data() for _ in "ab"] == [b"a", b"b"]


@pytest.fixture
def region(tmp_path):
    """It has one acknowledged message that only protection keeps."""
    region = Region(tmp_path)
    try:
        region.start()
        region.admin("PUT", "namespaces/public/safe")
        cli(region, "namespaces", "protect", "public/safe", "--keep", "2h")
        with contextlib.closing(region.client()) as client:
            client.create_producer("public/safe/t").send(b"a")
        yield region
    finally:
        region.stop()


def test_doctor_names_protection_when_a_disk_is_full(region, tmp_path):
    region.stop()
    settings = tmp_path / "full.conf"
    settings.write_text("".join(f"diskUsage{level}Threshold=0.0001\n" for level in ("", "Warn", "Lwm")))
    region.start(f"--config={settings}")
    eventually(lambda: "public/safe (2h00m)" in cli(region, "doctor", "--json", code=1))


@V0_3_0.required
def test_an_earlier_release_does_not_start_while_a_namespace_is_protected(region):
    topic = "persistent/public/safe/t"
    region.stop()
    ports = [f"--pulsar-port={region.pulsar_port}", f"--admin-port={region.admin_port}"]
    command = [V0_3_0.binary, "standalone", "--data", region.directory / "data", "--bind-address=127.0.0.1", *ports]
    ended = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert ended.returncode != 0 and "namespace protection needs a later release" in ended.stdout + ended.stderr
    region.start()
    region.admin("POST", f"{topic}/trim")
    cli(region, "topics", "create-subscription", "public/safe/t", "-s", "s", "--messageId", "earliest")
    cli(region, "namespaces", "unprotect", "public/safe")
    region.stop()
    region.start(binary=V0_3_0.binary)
    assert region.admin("GET", f"{topic}/stats")["subscriptions"]["s"]["msgBacklog"] == 1


@V0_3_0.required
def test_protection_needs_every_broker_to_be_upgraded(tmp_path):
    cluster, protect = Cluster(tmp_path), ("POST", "namespaces/public/default/protection", {"keepSeconds": 60})
    cluster.commands[1][0] = V0_3_0.binary
    with cluster:
        eventually(lambda: len(cluster.admin("GET", "brokers/us")) == 2)
        assert "upgrade all brokers first" in cluster.call(*protect).text
        cluster.end(1, signal.SIGTERM)
        cluster.commands[1][0] = BINARY
        cluster.start(1)
        eventually(cluster.serves)
        cluster.admin("PUT", "persistent/public/default/t")
        eventually(lambda: cluster.call(*protect).ok)
        for broker in 0, 1:
            answer = cluster.call("DELETE", "persistent/public/default/t?force=true", at=broker)
            assert answer.json()["code"] == "namespaceProtected"
