"""`meridian namespaces protect`, with real processes."""

import contextlib
import json
import shutil
import signal
import subprocess

import pytest
import requests

from backups import publish, read_all
from guarded import bearer
from meridian import BINARY, Region, eventually, free_ports
from object_stores import EAGER, OffloadingRegion
from processes import Cluster, run
from releases import V0_3_0
from sites import Sites
from test_offload import publish as publish_ledgers
from test_offload import wait_until_only_offloaded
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
    assert "Invalid protection time" in cli(eu, "namespaces", "protect", "demo/orders", "--keep", "0s", code=1)
    assert "missing a unit" in cli(eu, "namespaces", "protect", "demo/orders", "--keep", "24", code=64)


@pytest.mark.parametrize("mistake", ["ttl", "eviction", "truncate", "clear", "unsubscribe"])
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
    elif mistake == "eviction":
        eu.topic("POST", "eviction/backlogQuota", {"limitSize": 1, "policy": "consumer_backlog_eviction"})
        eventually(lambda: eu.admin("GET", "brokers/backlog-quota-check") or backlog() == 0)
        eu.topic("DELETE", "eviction/backlogQuota")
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


def test_a_backlog_limit_drops_replication_but_no_message(region):
    topic, payloads = "persistent/public/safe/far", [bytes([n]) * 100_000 for n in range(15)]
    region.admin("PUT", "clusters/down", {"brokerServiceUrlTls": f"pulsar+ssl://127.0.0.1:{free_ports(1)[0]}"})
    region.admin("POST", "tenants/public", {"allowedClusters": [region.name, "down"]})
    region.admin("POST", "namespaces/public/safe/replication", [region.name, "down"])
    region.admin("POST", "namespaces/public/safe/replicationBacklogLimit", {"maxBytes": 1 << 20, "action": "drop"})
    publish(region.url, "public/safe/far", payloads[:1])
    region.admin("PUT", f"{topic}/unload")
    publish(region.url, "public/safe/far", payloads[1:])
    eventually(lambda: region.admin("GET", f"{topic}/stats")["replication"]["down"]["gaps"])

    def after_trimming():
        region.admin("PUT", f"{topic}/unload")
        region.admin("POST", f"{topic}/trim")
        return read_all(region.url, "public/safe/far")

    assert after_trimming() == payloads
    region.admin("POST", "namespaces/public/safe/replication", [region.name])
    assert after_trimming() == payloads
    cli(region, "namespaces", "unprotect", "public/safe")
    eventually(lambda: after_trimming() == [])


def test_offloaded_data_stays_until_unprotect(tmp_path):
    name, tier = "public/default", tmp_path / "tier"
    settings = {"managedLedgerOffloadDriver": "filesystem", "fileSystemURI": f"file://{tier}"}
    with OffloadingRegion(tmp_path, **EAGER | settings) as region:
        cli(region.start(), "namespaces", "protect", name, "--keep", "1h")
        region.admin("POST", f"namespaces/{name}/retention", {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0})
        region.admin("PUT", f"namespaces/{name}/offloadThreshold", 0)
        payloads = publish_ledgers(region, f"{name}/t")
        wait_until_only_offloaded(region, f"{name}/t")
        region.admin("DELETE", f"namespaces/{name}/removeOffloadPolicies")
        cli(region, "topics", "truncate", f"{name}/t")
        region.admin("PUT", f"persistent/{name}/t/unload")
        region.admin("POST", f"persistent/{name}/t/trim")
        assert read_all(region.url, f"{name}/t") == payloads
        cli(region, "namespaces", "unprotect", name)
        eventually(lambda: not [path for path in tier.rglob("*") if path.is_file()])


def test_only_a_superuser_moves_protected_data_to_another_store(tmp_path):
    own = {
        "managedLedgerOffloadDriver": "aws-s3",
        "s3ManagedLedgerOffloadServiceEndpoint": f"http://127.0.0.1:{free_ports(1)[0]}",
        "s3ManagedLedgerOffloadBucket": "own",
        "s3ManagedLedgerOffloadCredentialId": "id",
        "s3ManagedLedgerOffloadCredentialSecret": "secret",
    }
    with Sites(
        tmp_path, ["us"], managedLedgerOffloadDriver="filesystem", fileSystemURI=f"file://{tmp_path}/tier"
    ) as sites:
        us = sites.us
        us.admin("PUT", "tenants/demo", {"adminRoles": ["alice"], "allowedClusters": ["us"]})
        us.admin("PUT", NAMESPACE, {"protection": {"keepSeconds": 60}})
        us.admin("PUT", "persistent/demo/orders/t")
        for path in NAMESPACE, "persistent/demo/orders/t":
            url, alice = f"{us.admin_url}/admin/v2/{path}/offloadPolicies", bearer(us.token("alice"))
            assert "protected namespace" in requests.post(url, json=own, headers=alice, timeout=30).text
            same = {"managedLedgerOffloadDriver": "filesystem", "fileSystemURI": us.settings["fileSystemURI"]}
            assert requests.post(url, json=same, headers=alice, timeout=30).ok
        us.admin("POST", f"{NAMESPACE}/offloadPolicies", same | {"fileSystemURI": f"file://{tmp_path}/other"})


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
    assert ended.returncode != 0 and "do NOT rename: first run 'namespaces unprotect'" in ended.stdout + ended.stderr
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
