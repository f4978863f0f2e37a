"""The alert rules and their runbook, and one real Prometheus that scrapes two sites with separate secrets."""

import re
import shutil
import signal

import pytest
import requests
import yaml

from meridian import eventually, free_ports
from monitored_site import MonitoredSite
from processes import run
from topology import ROOT

(GROUP,) = yaml.safe_load((ROOT / "docker/observability/prometheus/alerts.yml").read_text())["groups"]
RULES = {rule["alert"]: rule for rule in GROUP["rules"]}
RUNBOOK = (ROOT / "docs/guides/runbook.md").read_text()
METRICS = set(
    re.findall(
        r"\b(?:meridian|pulsar|bookie|auditor|replication|etcd)_\w+", " ".join(rule["expr"] for rule in RULES.values())
    )
)


def test_every_alert_has_a_runbook_section_and_a_rule_test():
    sections = dict(re.findall(r"^### (\w+)\n(.*?)(?=^#|\Z)", RUNBOOK, re.M | re.S))
    assert sections.keys() == RULES.keys()
    tests = (ROOT / "Tests/Interop/alerts.yml").read_text()
    for name, rule in RULES.items():
        assert rule["annotations"]["runbook_url"].endswith(f"#{name.lower()}")
        assert "**Check:**" in sections[name] and "**Fix:**" in sections[name]
        assert f'alertname="{name}"' in tests


def test_the_runbook_uses_commands_and_flags_that_exist():
    for command, rest in set(re.findall(r"`meridian((?: (?!off )[a-z][a-z-]*)+)([^`]*)`", RUNBOOK)):
        text = run(*command.split(), "--help")
        assert f"USAGE: meridian{command}" in text and all(flag in text for flag in re.findall(r"--[\w-]+", rest))


def test_the_rules_use_metrics_that_exist():
    described = "".join(file.read_text() for file in (ROOT / "Sources/Admin/Metrics/Descriptions").iterdir())
    assert [
        name for name in METRICS if f'"{name.removesuffix("_count")}"' not in described and "etcd" not in name
    ] == []


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    directory = tmp_path_factory.mktemp("monitored")
    us = MonitoredSite(directory / "us", "us")
    eu = MonitoredSite(directory / "eu", "eu", "exposeTopicLevelMetricsInPrometheus=false\n")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_CONFIG_HOME", str(directory))
        try:
            for site in (us, eu):
                for name in site.commands:
                    site.start(name)
            for site in (us, eu):
                site.await_health()
            run("join", "us", "eu", "--namespace", "acme/orders")
            yield us, eu
        finally:
            us.down()
            eu.down()


class Prometheus:
    def __init__(self, port):
        self.url = f"http://127.0.0.1:{port}/api/v1"

    def series(self, query, labels="cluster"):
        result = requests.post(f"{self.url}/query", {"query": query}, timeout=10).json()["data"]["result"]
        return sorted(" ".join(row["metric"][label] for label in labels.split()) for row in result)

    def expect(self, query, wanted, labels="cluster"):
        """Waits until a query, or the expression of an alert, returns exactly these series."""

        def matches():
            assert self.series(RULES[query]["expr"] if query in RULES else query, labels) == wanted
            return True

        eventually(matches, within=60, every=0.2, what=query)


@pytest.fixture(scope="module")
def prometheus(sites):
    """Runs in us with the configuration from site.sh. It reaches eu only at the TLS ports that a site publishes."""
    if not shutil.which("prometheus"):
        pytest.skip("Prometheus is not installed")
    us, eu = sites
    us.script("site.sh", "monitor", "eu", "eu.example.com", eu.ca, eu.token)
    file = us.site / "prometheus/config.yaml"
    config = yaml.safe_load(file.read_text())
    config["global"] |= {"scrape_interval": "2s", "evaluation_interval": "1s"}
    published = {f"eu.example.com:{port}": own[3] for port, own in zip((8444, 8445, 8443), eu.ports.values())}
    ports = us.targets | published
    for group in (group for job in config["scrape_configs"] for group in job.get("static_configs", [])):
        group["targets"] = [f"127.0.0.1:{ports[target]}" for target in group["targets"] if target in ports]
        if (inner := group["labels"].get("__param_target")) in eu.targets:
            group["labels"]["__param_target"] = f"127.0.0.1:{eu.targets[inner]}"
        elif inner:
            group["targets"] = []
    file.write_text(yaml.safe_dump(config))
    (port,) = free_ports(1)
    flags = f"--config.file={file} --storage.tsdb.path={us.directory}/series --web.listen-address=127.0.0.1:{port}"
    us.commands["prometheus"] = ["prometheus", *flags.split()]
    us.start("prometheus")
    return Prometheus(port)


def test_the_gateway_serves_only_its_targets_to_its_own_observers(sites):
    us, eu = sites
    path = "/meridian/v1/metrics?target=127.0.0.1:"
    etcd = f"{path}{eu.targets['etcd-1:2381']}"
    assert [eu.get(etcd, token).status_code for token in (None, us.token, eu.token)] == [401, 401, 200]
    assert eu.get(f"{path}{us.targets['etcd-1:2381']}", eu.token).status_code == 404
    assert eu.get("/meridian/v1/metrics", eu.token).status_code == 400
    assert eu.get("/metrics", service="broker-1").status_code == 401
    assert eu.get("/admin/v2/namespaces/acme", eu.token).status_code == 403
    assert eu.site.stat().st_mode & 0o077 == 0


def test_all_processes_of_both_sites_are_scraped_and_no_alert_matches(prometheus):
    jobs = ["bookie", "bookie", "broker", "broker", "etcd", "proxy"]
    prometheus.expect("up == 1", [f"{site} {job}" for site in ("eu", "us") for job in jobs], "cluster job")
    known = ["auditor_meridian_under_replicated_ledgers == 0", "meridian_policy_drift == 0"]
    for query in known + [name for name in METRICS if name.startswith("etcd_")]:
        prometheus.expect(f"count by (cluster) ({query})", ["eu", "us"])
    for query in [*RULES, '{exported_cluster!=""}']:
        prometheus.expect(query, [])


def test_drift_a_quota_and_the_first_gap_are_found_without_topic_metrics(sites, prometheus):
    eu, topic = sites[1], "acme/orders/created"
    eu.cli("replication", "pause", "--to", "us")
    eu.cli("produce", topic, "x" * 2000)
    eu.cli("namespaces", "set-backlog-quota", "acme/orders", "--limit", "1K", "--policy", "producer_request_hold")
    prometheus.expect("BacklogQuotaHoldsProducers", ["eu acme/orders"], "cluster namespace")
    prometheus.expect("PolicyDrift", ["eu us", "us eu"], "cluster remote_cluster")
    eu.cli("namespaces", "remove-backlog-quota", "acme/orders")
    eu.cli("topics", "skip", topic, "-s", "pulsar.repl.us", "--count", "1")
    prometheus.expect('ALERTS{alertname="ReplicationGap", alertstate="firing"}', ["eu us"], "cluster remote_cluster")
    alerts = requests.get(f"{prometheus.url}/alerts", timeout=10).json()["data"]["alerts"]
    assert "https://wiki.example.com/run?a=1&b=2#replicationgap" in [a["annotations"]["runbook_url"] for a in alerts]
    prometheus.expect("BacklogQuotaHoldsProducers", [])
    prometheus.expect("PolicyDrift", [])


def test_failures_in_the_other_site_are_attributed_to_it(sites, prometheus):
    eu = sites[1]
    eu.end("bookie-2", signal.SIGTERM)
    prometheus.expect("auditor_meridian_under_replicated_ledgers > 0", ["eu"])
    prometheus.expect("LedgersUnderReplicated", ["eu"])
    eu.end("broker-1", signal.SIGKILL)
    prometheus.expect("ProcessDown", ["eu bookie-2:8000", "eu broker-1:8080"], "cluster instance")
    eu.end("proxy", signal.SIGKILL)
    prometheus.expect("MetricsGatewayDown", ["eu"])
    prometheus.expect("ProcessDown", ["eu broker-1:8080"], "cluster instance")
