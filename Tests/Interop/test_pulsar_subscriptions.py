"""Replicated subscriptions between Meridian and Apache Pulsar. Skipped unless PULSAR_HOME is set.

With MERIDIAN_TWO_PULSARS=1, a second Pulsar cluster takes part.
"""

import concurrent.futures
import contextlib
import os
import re
import shutil
import subprocess

import pytest
import requests

from meridian import Region, eventually, free_ports
from sites import Sites

pytestmark = pytest.mark.skipif(
    "PULSAR_HOME" not in os.environ or not shutil.which("java"), reason="PULSAR_HOME is not set, or there is no Java"
)
PULSARS = ["java", "java2"] if os.environ.get("MERIDIAN_TWO_PULSARS") else ["java"]


def start(region):
    if region.name not in PULSARS:
        return region.start()
    conf = region.directory / "conf"
    settings = {
        "clusterName": region.name,
        "bindAddress": "127.0.0.1",
        "advertisedAddress": "127.0.0.1",
        "brokerServicePort": region.pulsar_port,
        "webServicePort": region.admin_port,
        "managedLedgerDefaultEnsembleSize": 1,
        "managedLedgerDefaultWriteQuorum": 1,
        "managedLedgerDefaultAckQuorum": 1,
        "brokerDeduplicationEnabled": "true",
        "topicLevelPoliciesEnabled": "false",
    }
    conf.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    flags = f"-nfw -nss -a 127.0.0.1 --bookkeeper-port {free_ports(1)[0]}".split()
    with open(region.directory / "log", "ab") as log:
        region.process = subprocess.Popen(
            [os.path.abspath(os.environ["PULSAR_HOME"]) + "/bin/pulsar", "standalone", "-c", conf, *flags],
            cwd=region.directory,
            env=os.environ | {"PULSAR_EXTRA_OPTS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"},
            stdout=log,
            stderr=log,
        )
    eventually(lambda: region.admin("GET", "namespaces/public/default"), within=300, every=0.5)


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    return Sites(tmp_path_factory.mktemp("sites"), replicatorRoles=",".join(f"{name}={name}" for name in PULSARS))


@pytest.fixture(scope="module")
def regions(tmp_path_factory, sites):
    regions = {name: Region(tmp_path_factory.mktemp(name), name) for name in PULSARS}
    regions |= {site.name: site for site in sites.all}
    with contextlib.ExitStack() as stack:
        stack.callback(lambda: [region.kill() for region in regions.values() if region.process])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(start, regions.values()))
        sites.run("join", "us", "eu")
        for region in regions.values():
            for other in set(regions.values()) - {region}:
                urls = {"serviceUrl": other.admin_url, "brokerServiceUrl": other.url}
                if other.name not in PULSARS:
                    urls["authenticationPlugin"] = "org.apache.pulsar.client.impl.auth.AuthenticationToken"
                    urls["authenticationParameters"] = f"token:{other.token(region.name)}"
                if region.name in PULSARS or other.name in PULSARS:
                    region.admin("PUT", f"clusters/{other.name}", urls)
            region.admin("PUT", "tenants/acme", {"allowedClusters": list(regions)})
            region.shared_client = stack.enter_context(contextlib.closing(region.client()))
        yield regions


class Topic:
    """A topic in a namespace of its own, with the subscription `billing`."""

    def __init__(self, regions, namespace, names):
        self.regions = {name: regions[name] for name in names}
        self.namespace, self.name = f"namespaces/acme/{namespace}", f"persistent://acme/{namespace}/orders"
        self.path = self.name.replace(":/", "")
        self.producers, self.count = {}, 0
        for name, region in self.regions.items():
            retention = {"retentionTimeInMinutes": 60, "retentionSizeInMB": 100}
            region.admin("PUT", self.namespace, {"replication_clusters": [name], "retention_policies": retention})
            for other in [] if name in PULSARS else PULSARS:
                region.admin("POST", f"{self.namespace}/permissions/{other}", ["produce"])
            self.producers[name] = region.shared_client.create_producer(self.name, batching_enabled=False)

    def replicate(self, sites):
        if "eu" in self.regions:
            sites.run("join", "us", "eu", "--namespace", self.namespace.removeprefix("namespaces/"))
        for region in self.regions.values():
            region.admin("POST", f"{self.namespace}/replication", list(self.regions))

        def connected():
            return sum(link["connected"] for name in self.regions for link in self.stats(name)["replication"].values())

        eventually(lambda: connected() == len(self.regions) * (len(self.regions) - 1), within=60, every=0.2)
        return self

    def stats(self, name, kind="stats"):
        return self.regions[name].admin("GET", f"{self.path}/{kind}")

    def publish(self, *names, **options):
        """One message in each of these regions; by default in all."""
        payloads = set()
        for name in names or self.regions:
            self.count += 1
            payloads.add(payload := f"{name}-{self.count}".encode())
            self.producers[name].send(payload, **options)
        return payloads

    def subscribe(self, name):
        return self.regions[name].shared_client.subscribe(
            self.name, "billing", replicate_subscription_state_enabled=True
        )

    def backlog(self, name):
        """What a consumer that moved to the region would get, up to a new message that is left out."""
        eventually(lambda: "billing" in self.stats(name)["subscriptions"], within=60, every=0.2)
        with contextlib.closing(self.subscribe(name)) as consumer:
            (end,) = self.publish(name, disable_replication=True)
            return set(iter(lambda: consumer.receive(30_000).data(), end))

    def expect(self, names, present, absent):
        for name in names:

            def holds(name=name):
                backlog = self.backlog(name)
                assert present <= backlog and not absent & backlog, (name, present - backlog, absent & backlog)
                return True

            eventually(holds, within=60, every=0.3)


def consume(consumer, payloads):
    messages = [consumer.receive(30_000) for _ in payloads]
    assert {message.data() for message in messages} == payloads
    for message in messages:
        consumer.acknowledge(message)
    return payloads


MESHES = [["java"], ["java", "eu"]] + [PULSARS] * (len(PULSARS) - 1)


@pytest.mark.parametrize("others", MESHES, ids="-".join)
def test_pulsar_follows_a_consumer_in_meridian(regions, sites, others):
    topic = Topic(regions, "to-" + "-".join(others), ["us", *others]).replicate(sites)
    consumer = topic.subscribe("us")
    eventually(lambda: topic.stats("java")["subscriptions"]["billing"]["replicated"], within=60, every=0.2)
    done = consume(consumer, topic.publish() | topic.publish())

    def is_current():
        billing = topic.stats("us")["subscriptions"]["billing"]
        return billing["msgBacklog"] == 0 and [c.get("staleSeconds") for c in billing["copies"]] == [0] * len(others)

    eventually(is_current, within=60, every=0.2)
    assert topic.stats("us", "internalStats")["numberOfEntries"] == len(done), "markers are not stored"
    topic.expect(others, present=topic.publish(), absent=done)


@pytest.mark.parametrize("others", MESHES, ids="-".join)
def test_meridian_follows_a_consumer_in_pulsar(regions, sites, others):
    topic = Topic(regions, "from-" + "-".join(others), ["us", *others])
    regions["us"].admin("POST", f"{topic.namespace}/replicationStartAt", "latest")
    unsent = topic.publish("us")
    consumer = topic.replicate(sites).subscribe("java")
    unsent |= topic.publish("us", disable_replication=True)
    done = consume(consumer, topic.publish() | topic.publish())

    def has_followed():
        # Pulsar sends an update only when an acknowledgement passes a snapshot.
        consume(consumer, topic.publish("java"))
        return "billing" in topic.stats("us")["subscriptions"] and not done & topic.backlog("us")

    eventually(has_followed, within=60, every=0.3)
    waiting = topic.publish()
    topic.expect(["us"], present=unsent | waiting, absent=done)
    topic.expect(others[1:], present=waiting, absent=done)
    metrics = requests.get(regions["java"].admin_url + "/metrics/", timeout=30).text
    assert re.search(r"^pulsar_replicated_subscriptions_timedout_snapshots_total\S* 0", metrics, re.M)
