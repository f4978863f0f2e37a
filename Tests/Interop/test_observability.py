"""Dashboards and alerts against a real Prometheus that scrapes a region under load; logs; `meridian doctor`."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess

import pytest
import requests

from load import Load
from meridian import Region, eventually, free_ports
from processes import Cluster, run
from verification import verify
from topology import ROOT

SHIPPED = ROOT / "docker/observability"
# What Pulsar's dashboards plot and no process here has: docs/guides/monitoring.md says why.
ABSENT = re.compile(
    r"node_|container_|zookeeper|SERVER_STATUS.* == 0|"
    r"directMemory|FORCE_WRITE_QUEUE|bookie_entries_count"
)
# No namespace fails over here. test_client_ids.py and test_failover_plan.py check these metrics.
AFTER_A_FAILOVER = {"meridian_failover_epochs_left", "meridian_failover_missing_clients"}
# No region votes here either. AutoFailoverMetricsTests checks these.
AFTER_A_FAILOVER |= set(
    re.findall(r"meridian_auto_failover_\w+", (ROOT / "Sources/Admin/Metrics/AutoFailoverMetrics.swift").read_text())
)
# No transactions run here. TransactionListingTests and test_transactions_admin.py check these.
OF_TRANSACTIONS = set(re.findall(r"\w+_txn_\w+", (ROOT / "Sources/Admin/Metrics/TransactionMetrics.swift").read_text()))
OF_TRANSACTIONS.add("meridian_txn_commit_latency")
# These exist only for a namespace with a backup.
OF_BACKUPS = "meridian_backup_"
needs_prometheus = pytest.mark.skipif(not shutil.which("prometheus"), reason="Prometheus is not installed")


@pytest.fixture(scope="module")
def regions(tmp_path_factory):
    directory = tmp_path_factory.mktemp("observed")
    run("certs", "create-ca", "--dir", directory)

    def tls(name):
        run("certs", "issue", name, "--dir", directory, "--if-due")
        return [
            f"--tls-cert={directory}/{name}.crt",
            f"--tls-key={directory}/{name}.key",
            f"--tls-trust={directory}/ca.crt",
        ]

    us = Cluster(
        directory,
        exposeConsumerLevelMetricsInPrometheus=True,
        loadBalancerOverrideBrokerNicSpeedGbps=10,
        metadataStoreSessionTimeoutMillis=10_000,
    )
    for broker in (0, 1):
        us.commands[broker] = ["env", "MERIDIAN_LOG_FORMAT=json", *us.commands[broker], *tls("us")]
    (directory / "eu.conf").write_text(
        "exposeTopicLevelMetricsInPrometheus=false\ndefaultRetentionTimeInMinutes=-1\ndefaultRetentionSizeInMB=-1\n"
    )
    eu = Region(directory / "eu", "eu")
    try:
        eu.start(*tls("eu"), f"--config={directory}/eu.conf")
        with us:
            run("join", f"us=http://{us.names[0]}", f"eu={eu.admin_url}")
            us.cli("links", "canary", "enable")
            us.admin("POST", "namespaces/demo/orders/replicationQuorum", {"regions": 2, "maxLagMs": 600_000})
            us.admin("POST", "namespaces/demo/orders/replicationBacklogLimit", {"maxBytes": 1 << 40, "action": "hold"})
            us.admin(
                "POST", "namespaces/demo/orders/backlogQuota", {"limitSize": 1 << 40, "policy": "producer_exception"}
            )
            with Load(us.url, [f"persistent://demo/orders/t{number}" for number in range(8)]) as load:
                consumer = load.client.subscribe(load.topics[0], "s", replicate_subscription_state_enabled=True)
                consumer.acknowledge(consumer.receive(20_000))
                yield us, eu
            load.verify(eu.url)
    finally:
        eu.stop()


@pytest.fixture(scope="module")
def prometheus(regions):
    us, port = regions[0], free_ports(1)[0]
    text = (SHIPPED / "prometheus/prometheus.yml").read_text().replace("15s", "1s").replace(', "bookie-4:8000"', "")
    targets = {f"broker-{n}:8080": ports[2] for n, ports in enumerate(us.ports, 1)} | {
        "proxy:8080": us.proxy("proxy")[2]
    }
    text = text.replace(', "etcd-2:2381", "etcd-3:2381"', "").replace('cluster: ""', "cluster: us")
    targets["etcd-1:2381"] = us.etcd_port
    for name, own in (targets | {f"bookie-{n}:8000": own for n, own in enumerate(us.http_ports, 1)}).items():
        text = text.replace(name, f"127.0.0.1:{own}")
    (us.directory / "prometheus.yml").write_text(text)
    shutil.copy(SHIPPED / "prometheus/alerts.yml", us.directory)
    us.commands["prometheus"] = [
        "prometheus",
        f"--config.file={us.directory}/prometheus.yml",
        f"--storage.tsdb.path={us.directory}/series",
        f"--web.listen-address=127.0.0.1:{port}",
    ]
    us.start("prometheus")

    def ask(query):
        return requests.post(f"http://127.0.0.1:{port}/api/v1/query", {"query": query}, timeout=10).json()["data"][
            "result"
        ]

    eventually(lambda: len(ask("sum_over_time(up[1m]) >= 3")) == 7, within=60, every=0.5, what="all are scraped")
    return ask


def queries(directory):
    found = set()
    for file in pathlib.Path(directory).glob("*.json"):
        json.loads(file.read_text(), object_hook=lambda fields: found.add(fields.get("expr")))
    assert len(found) > 20
    return sorted(filter(None, found))


@needs_prometheus
def test_each_alert_fires_when_it_should():
    subprocess.run(
        ["promtool", "test", "rules", "alerts.yml"], cwd=pathlib.Path(__file__).parent, check=True, timeout=60
    )


@needs_prometheus
def test_no_panel_is_empty(prometheus):
    panels = [query.replace("$cluster", "us") for query in queries(SHIPPED / "grafana/dashboards")]
    rules = (SHIPPED / "prometheus/alerts.yml").read_text()
    # etcd's size is not known right after the start.
    watched = re.findall(r"\b(?:meridian|pulsar|bookie|auditor|replication|etcd)_(?!metadata)\w+", rules)
    watched = [name for name in watched if not name.startswith(OF_BACKUPS)]
    for query in panels + [name for name in watched if name not in AFTER_A_FAILOVER | OF_TRANSACTIONS]:
        eventually(lambda query=query: prometheus(query), every=0.5, what=f"{query} has data")
    assert prometheus('0 < pulsar_broker_publish_latency{quantile="0.5"} < 1000')
    assert prometheus("sum(pulsar_entry_size_le_128) > 10") and not prometheus("pulsar_entry_size_le_1_kb > 0")


@needs_prometheus
@pytest.mark.skipif("PULSAR_DASHBOARDS" not in os.environ, reason="PULSAR_DASHBOARDS names no directory")
def test_pulsars_dashboards_have_data(prometheus):
    def filled(query):
        return re.sub(r'=~?"[^"]*\$[^"]*"', '=~".+"', re.sub(r"\$__\w*interval", "1m", query))

    wanted = [query for query in queries(os.environ["PULSAR_DASHBOARDS"]) if not ABSENT.search(query)]
    # A scrape that times out makes its series stale until the next one.
    for query in wanted:
        eventually(lambda query=query: prometheus(filled(query)), every=0.5, what=f"{query} has data")


def test_the_metrics_reference_matches_what_the_processes_expose(regions):
    us = regions[0]
    # Only a compacted topic has the metrics of compaction.
    compaction = "persistent/demo/orders/t1/compaction"
    us.admin("PUT", compaction)
    eventually(lambda: us.admin("GET", compaction)["status"] == "SUCCESS", within=60, what="compaction")
    brokers = [f"{ports[2]}/metrics{query}" for ports in us.ports[:2] for query in ("", "?scope=region")]
    # Only the auditor has the metrics of ledger repair, and it can be any bookie.
    others = [f"{port}/metrics" for port in (*us.http_ports, us.proxy("described")[2])]
    page = (ROOT / "docs/reference/metrics.md").read_text()
    rows = re.findall(r"^\| `(\w+)` \| (\w+) \| (.*?) ?\|", page, re.M)
    described = {name: (kind, set(re.findall(r"\w+", labels))) for name, kind, labels in rows}
    # The audit log is off here, and etcd's size is not known right after the start.
    optional = {"meridian_audit_lost_lines_total", "meridian_metadata_bytes", "meridian_metadata_quota_bytes"}
    # Two regions have nothing to relay.
    optional |= {name for name in described if name.startswith("meridian_relay_")} | AFTER_A_FAILOVER | OF_TRANSACTIONS
    optional |= {name for name in described if name.startswith(OF_BACKUPS)}

    def matches():
        exposed = {}
        for target in brokers + others:
            text = requests.get(f"http://127.0.0.1:{target}", timeout=30).text
            for name, kind, samples in re.findall(r"^# TYPE (\S+) (\S+)\n((?:[^#].*\n)*)", text, re.M):
                assert name in described, (
                    f"describe {name} in Sources/Admin/Metrics/Descriptions, then run `make reference`"
                )
                assert f"# HELP {name} " in text or target == others[-1]
                # With scope=region, every series has the label `broker` as well.
                if "scope" not in target or name == "meridian_broker_up":
                    exposed.setdefault(name, (kind, set()))[1].update(re.findall(r'[{,](\w+)="', samples))
        assert exposed == {name: row for name, row in described.items() if name in exposed or name not in optional}
        return True

    # Some metrics appear only after the first round of a periodic task.
    eventually(matches, within=90, every=0.5, what="the reference matches")


def test_metrics_can_be_by_namespace(regions):
    def sums():
        text = requests.get(regions[1].admin_url + "/metrics", timeout=10).text
        return "topic=" not in text and re.findall(
            r'pulsar_in_messages_total\{cluster="eu",namespace="demo/orders"\} [1-9]', text
        )

    assert len(eventually(sums)) == 1


def test_a_log_in_json_keeps_text_as_text(regions):
    us = regions[0]
    us.admin("PUT", "namespaces/demo/orders/property/k/%22%0A%5C")
    lines = [json.loads(line) for line in us.log(0).splitlines() if line.startswith("{")]
    assert any(line["message"].endswith('/k/"\n\\') for line in lines) and any(
        line.get("link") == "us->eu" for line in lines
    )


def test_each_broker_reports_the_subscriptions_and_quorums_of_all(regions):
    def counts(at):
        document = regions[0].admin("GET", "/meridian/v1/mesh/lag?subs=true", at=at)
        (copies,) = [row for row in document["subscriptions"]["namespaces"] if row["from"] == "us" and row["isCurrent"]]
        return copies["lag"]["copies"], copies["lag"]["unknown"], document["quorums"][0]["quorum"]["topics"]

    eventually(lambda: counts(0) == counts(1) == (1, 0, 8))


def test_lag_and_doctor_know_all_brokers(regions):
    us, eu = regions
    doctor = ["doctor", "--admin-url", f"http://{us.names[0]}", "--admin-url", eu.admin_url]
    eventually(lambda: [us.admin("GET", "/meridian/v1/links", at=at)[0]["topics"] for at in (0, 1)] == [8, 8])
    assert "FAIL" not in eventually(lambda: run(*doctor), within=90, every=0.5)
    assert verify("demo/orders", *doctor[1:])["topics"] == 8

    def console(page, at):
        return us.admin("GET", f"/meridian/v1/console/{page}", at=at)

    def storage():
        return [finding["found"] for finding in console("findings", 1)["doctor"] if finding["check"] == "storage"]

    eventually(lambda: storage() == ["ok", "ok"], within=90, every=0.5, what="the storage of both regions is checked")
    eventually(lambda: all(len(console("history", at)["links"]) == 2 for at in (0, 1)), within=90, every=0.5)
    us.end(1, signal.SIGKILL)
    link = us.admin("GET", "/meridian/v1/links")[0]
    assert us.admin("GET", "/meridian/v1/mesh/lag?subs=true")["subscriptions"]["unknown"][0]["region"] == "us"
    assert "behindMessages" not in link and f"no answer from broker {us.names[1]}" in link["reason"]
    assert "wire" not in link
    assert f"{us.names[1]}, names and ports: Clients cannot use this broker" in run(*doctor, code=1)
    assert verify("demo/orders", *doctor[1:])["topics"] == 8
