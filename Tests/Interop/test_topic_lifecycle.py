"""The end of replicated topics, and links to earlier releases, with real processes."""

import contextlib
import json
import subprocess

import pulsar
import pytest

from meridian import BINARY, Region, eventually
from processes import run
from releases import V0_1_0, V0_3_0, each_release
from verification import verify

FOREVER = {"retentionTimeInMinutes": -1, "retentionSizeInMB": -1}


class Site(Region):
    """A region with a certificate of the shared CA and an audit log, which restarts with the same binary."""

    def __init__(self, directory, name, binary):
        super().__init__(directory / name, name)
        self.binary, self.audit = binary, self.directory / "audit.log"
        run("certs", "issue", name, "--dir", directory)
        settings = self.directory / "broker.conf"
        settings.write_text(f"auditLogFile={self.audit}\n")
        own = directory / name
        self.options = [f"--tls-cert={own}.crt", f"--tls-key={own}.key", f"--tls-trust={directory}/ca.crt"]
        self.options.append(f"--config={settings}")

    def up(self):
        self.start(*self.options, binary=self.binary)

    def publish(self, topic, *texts):
        with contextlib.closing(self.client()) as client:
            producer = client.create_producer(f"demo/orders/{topic}", batching_enabled=False)
            for text in texts:
                producer.send(text.encode())

    def read(self, topic):
        if topic not in self.topics():
            return None
        with contextlib.closing(self.client()) as client:
            reader, texts = client.create_reader(f"demo/orders/{topic}", pulsar.MessageId.earliest), []
            while reader.has_message_available():
                texts.append(reader.read_next(20_000).data().decode())
            return texts

    def topics(self):
        listed = self.admin("GET", "persistent/demo/orders") + self.admin("GET", "persistent/demo/orders/partitioned")
        return {name.rsplit("/", 1)[1] for name in listed}

    def topic(self, method, path, body=None):
        return self.admin(method, f"persistent/demo/orders/{path}", body)

    def delete(self, verb, topic, *options, code=0):
        command = [BINARY, "topics", verb, f"demo/orders/{topic}", "--all-regions", "--admin-url", self.admin_url]
        result = subprocess.run([*command, *options], capture_output=True, text=True, timeout=60)
        assert result.returncode == code, result.stdout + result.stderr
        return result

    def states(self, verb, topic):
        report = json.loads(self.delete(verb, topic, "--json").stdout)
        return {part["region"]: part["state"] for part in report["regions"]}


@contextlib.contextmanager
def joined(directory, **binaries):
    run("certs", "create-ca", "--dir", directory)
    sites = [Site(directory, name, binary) for name, binary in binaries.items()]
    try:
        for site in sites:
            site.up()
        run("join", *(f"{site.name}={site.admin_url}" for site in sites), "--namespace", "demo/orders")
        for site in sites:
            site.admin("POST", "namespaces/demo/orders/retention", FOREVER)
        yield sites
    finally:
        for site in sites:
            site.stop()


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with joined(tmp_path_factory.mktemp("sites"), us=BINARY, eu=BINARY, ap=BINARY) as sites:
        yield sites


def test_deletion_in_all_regions_needs_force_only_for_local_clients(sites):
    us, eu, ap = sites
    us.publish("used", "a")
    eventually(lambda: eu.read("used") == ap.read("used") == ["a"])
    eu.topic("PUT", "used/subscription/s")
    assert "--force" in eu.delete("delete", "used", code=1).stderr
    lines = us.delete("delete", "used").stdout.splitlines()
    assert [line.split() for line in lines[1:]] == [["us", "deleted"], ["ap", "deleted"], ["eu", "deleted"]]
    assert not any("used" in site.topics() for site in sites)
    eventually(lambda: "origin `us`" in eu.audit.read_text())


def test_deletion_reaches_a_region_that_was_away(sites):
    us, eu, ap = sites
    us.topic("PUT", "parts/partitions", 2)
    for topic in ("plain", "again", "parts-partition-0"):
        us.publish(topic, "old")
        eventually(lambda: eu.read(topic) == ap.read(topic) == ["old"])
    # eu is left with a backlog for both other regions.
    for site in (us, ap):
        site.kill()
    for topic in ("plain", "again", "parts-partition-0"):
        eu.publish(topic, "backlog")
    eu.kill()
    for site in (us, ap):
        site.up()
    for verb, topic in (("delete", "plain"), ("delete", "again"), ("delete-partitioned-topic", "parts")):
        eventually(lambda: us.states(verb, topic) == {"us": "deleted", "ap": "deleted", "eu": "pending"})
    us.publish("again", "new")
    eventually(lambda: ap.read("again") == ["new"])

    # ap delivers the deletion while the origin is down.
    us.kill()
    eu.up()
    eventually(lambda: not eu.topics() & {"plain", "parts", "parts-partition-0"})
    us.up()
    eventually(lambda: eu.read("again") == ["new"], within=40)
    eventually(lambda: set(us.states("delete", "plain").values()) == {"deleted"})
    for site in sites:
        assert not site.topics() & {"plain", "parts", "parts-partition-0", "parts-partition-1"}
        assert site.read("again") == ["new"]
        for stream in site.topic("GET", "again/stats")["replication"].values():
            assert not stream.get("gaps") and not stream.get("inboundGaps")
    verify("demo/orders/again", *(f"--admin-url={site.admin_url}" for site in sites))


def test_an_inactive_copy_stays_while_another_region_retains_the_topic(sites):
    us, eu, _ = sites
    soon = {
        "inactiveTopicDeleteMode": "delete_when_no_subscriptions",
        "maxInactiveDurationSeconds": 1,
        "deleteWhileInactive": True,
    }
    nothing = {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0}

    def expire(topic, where):
        for site in sites:
            site.topic("POST", f"{topic}/inactiveTopicPolicies", soon)
        for site in where:
            site.topic("POST", f"{topic}/retention", nothing)

    for topic in ("retained", "first", "second"):
        us.publish(topic, "a")
        eventually(lambda: all(site.read(topic) == ["a"] for site in sites))
    expire("retained", sites[1:])
    # Two topics that nobody needs, one after the other, show that there was time enough to delete the retained one.
    for topic in ("first", "second"):
        expire(topic, sites)
        eventually(lambda: not any(topic in site.topics() for site in sites), within=40)
    assert eu.read("retained") == ["a"]


@each_release(V0_1_0, V0_3_0)
def test_links_to_an_earlier_release_work_in_both_directions(tmp_path, release):
    with joined(tmp_path, new=BINARY, old=release.binary) as (new, old):
        directions = ((new, old), (old, new))
        for here, there in directions:
            name = here.name
            here.topic("PUT", f"{name}-parts/partitions", 2)
            for topic in (name, f"{name}-parts-partition-1", f"{name}-gap"):
                here.publish(topic, "a", "b")
                eventually(lambda: there.read(topic) == ["a", "b"])
            assert there.topic("GET", f"{name}-parts/partitions")["partitions"] == 2
            here.topic("POST", f"{name}/messageTTL?messageTTL=3600&isGlobal=true")
            eventually(lambda: there.topic("GET", f"{name}/messageTTL?isGlobal=true") == 3600)
            eventually(
                lambda: here.topic("GET", f"{name}-gap/stats")["replication"][there.name]["replicationBacklog"] == 0
            )
            there.topic("DELETE", f"{name}-gap?force=true")
            here.publish(f"{name}-gap", "c")
            eventually(lambda: there.read(f"{name}-gap") == ["c"])

        for here, there in directions:
            there.kill()
            here.publish(here.name, "c")
            there.up()
            eventually(lambda: there.read(here.name) == ["a", "b", "c"])
            stats = f"{here.name}-gap/stats"
            (gap,) = eventually(lambda: here.topic("GET", stats)["replication"][there.name]["gaps"])
            assert gap["reason"] == "deleted"
            assert there.topic("GET", stats)["replication"][here.name]["inboundGaps"] == [gap]

        eventually(lambda: new.topic("GET", "new/stats")["replication"]["old"]["connected"])
        if release is V0_1_0:
            assert "too old" in new.delete("delete", "new", code=1).stdout
            assert old.read("new") == ["a", "b", "c"]
            (omission,) = verify("demo/orders/old", "--admin-url", new.admin_url, expect="notCompared")["notCompared"]
            assert omission["region"] == "old" and "earlier release" in omission["reason"]
        else:
            for here, there in directions:
                verify(f"demo/orders/{here.name}", "--admin-url", here.admin_url)
                here.delete("delete", here.name)
                assert here.name not in here.topics() | there.topics()
