"""Shared message IDs as an operator chooses and watches them, between sites with separate credentials."""

import contextlib
import json
import re

import pulsar
import pytest
from meridian import BINARY, eventually
from releases import V0_3_0
from sites import Sites

FILE = """
regions: { us: {}, eu: {} }
witness: ap
links: [{ between: [us, eu] }]
tenants: { acme: {} }
namespaces:
  acme/declared:
    retentionTime: 1d
    replicationQuorum: 2
    autoFailover: { continueAlone: true }
"""


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("sites"), witness="ap") as sites:
        sites.run("join", "us", "eu", "ap")
        yield sites


class Namespace:
    def __init__(self, sites, name):
        self.sites, self.name, self.topic = sites, f"acme/{name}", f"persistent://acme/{name}/t"

    def replicate(self, flags="--subscriptions"):
        self.cli(f"replication enable --regions us,eu --retention 1d {flags}")
        return self

    def cli(self, line, code=0):
        return self.sites.run(*line.split(), self.name, code=code)

    def run(self, flags, code=0):
        eventually(lambda: self.cli(f"failover plan {flags}"))
        return self.cli(f"failover run --yes --wait-for-clients=0s {flags}", code)

    def status(self):
        return json.loads(self.cli("failover status --json"))

    def findings(self, flags):
        plan = json.loads(self.cli(f"failover plan --json {flags}", code=None))
        return [finding for finding in plan["findings"] if finding["code"] == "messageIds"]

    def renumberings(self):
        return json.loads(self.cli("lag --json --namespace", code=None)).get("renumberings")

    def publish(self, site, **options):
        with contextlib.closing(site.client()) as client:
            client.create_producer(self.topic).send(b"m", **options)

    def ids(self, site):
        with contextlib.closing(site.client()) as client:
            reader = client.create_reader(self.topic, pulsar.MessageId.earliest)
            ids = [reader.read_next(20_000).message_id() for _ in iter(reader.has_message_available, False)]
            return [(each.ledger_id(), each.entry_id()) for each in ids]


def test_every_report_says_whether_ids_are_kept(sites):
    us, eu, orders = sites.us, sites.eu, Namespace(sites, "orders").replicate()
    orders.run("--to us")
    orders.publish(us)
    local = orders.ids(us)
    [notice] = orders.findings("--to eu")
    assert notice["severity"] == "notice" and "--message-ids shared" in notice["remedy"]
    assert any("as admin" in client and "acme/orders/t" in client for client in notice["items"])
    assert "Message IDs: local" in orders.cli("failover status") and not orders.renumberings()

    before = orders.status()
    assert "step 4 of 4" in orders.cli("failover run --to us --message-ids shared --dry-run")
    assert orders.status() == before
    assert "are now shared" in orders.run("--to us --message-ids shared")
    orders.publish(us)
    shared = orders.ids(us)
    assert len(shared) == 2 and shared[0] > local[0]
    assert "Message IDs were kept" in orders.run("--to us --message-ids shared")
    assert "A failover to eu keeps them" in orders.cli("failover status") and orders.findings("--to eu") == []
    assert "no longer be shared" in orders.cli("failover plan --to us --message-ids local")
    output = orders.run("--to eu")
    assert "Message IDs will be kept" in output and "Message IDs were kept" in output
    assert orders.ids(eu) == shared
    eventually(lambda: not orders.renumberings())

    orders.publish(eu, disable_replication=True)
    cause = "eu stored a message that is not sent to every region"
    assert cause in orders.cli("failover status")
    assert cause in eventually(orders.renumberings)[0]["reason"]["text"]
    assert "MESSAGE IDS" in eventually(lambda: orders.cli("lag --namespace", code=1))
    assert cause in " ".join(sites.run("doctor", code=1).split())
    renumbering, last_ids = orders.findings("--to us")
    assert renumbering["severity"] == last_ids["severity"] == "warning"
    assert last_ids["items"] == ["persistent://acme/orders/t"]
    assert "Warning: message IDs have changed" in orders.run("--to us")
    assert orders.ids(us)[0] > shared[-1]

    orders.run("--to us --message-ids local")
    eventually(lambda: not orders.renumberings())


def test_a_failed_start_is_explained_and_history_with_local_ids_is_named(sites):
    us, eu, mixed = sites.us, sites.eu, Namespace(sites, "mixed").replicate(flags="")
    mixed.publish(us)
    mixed.publish(eu)
    mixed.run("--to us")
    us.admin("PUT", "persistent/acme/mixed/t/subscription/billing")
    before = mixed.ids(us)
    refusal = mixed.run("--to us --message-ids shared", code=1)
    assert "billing" in refusal and "--subscriptions" in refusal
    assert mixed.ids(us) == before and "billing" in mixed.cli("failover status")

    remedy = re.search("`meridian (replication enable .*?)`", refusal)[1]
    sites.run(*remedy.replace("REGIONS", "us,eu").split())
    assert "keep local IDs" in mixed.run("--to us --message-ids shared")
    assert mixed.status()["messageIds"]["standbys"]["eu"]["hasLocalHistory"]
    mixed.publish(us)
    before = mixed.ids(us)
    mixed.run("--to eu")
    assert [old == new for old, new in zip(before, mixed.ids(eu), strict=True)] == [False, False, True]
    assert "message IDs have changed" in mixed.cli("failover release")


def test_a_file_and_auto_enable_keep_the_choice_unless_they_state_one(sites, tmp_path):
    declared, path = Namespace(sites, "declared"), tmp_path / "mesh.yaml"

    def apply(line, *flags):
        path.write_text(f"{FILE}    {line}\n")
        return sites.run("mesh", "apply", path, *flags)

    def enable(flags="", code=0):
        return declared.cli(f"failover auto enable --active us --continue-alone {flags}", code)

    apply("messageIds: shared", "--yes")
    before = declared.status()
    assert not before["messageIds"]["standbys"]["eu"]["changes"]
    apply("messageIds: shared", "--dry-run")
    assert "messageIds: shared" in sites.run("mesh", "export").split("acme/declared:")[1].split("acme/")[0]
    apply("", "--prune", "--yes")
    enable("--yes")
    enable("--yes --message-ids shared")
    assert declared.status()["home"] == before["home"]

    apply("messageIds: local", "--yes")
    assert declared.status()["messageIds"]["choice"] == "local"
    assert "message IDs will change now" in enable("--message-ids shared", code=1)
    assert "are now shared" in enable("--yes --message-ids shared")
    declared.publish(sites.us, disable_replication=True)
    eventually(declared.renumberings)
    assert declared.status()["auto"]["voters"]["us"]["eligibleStandbys"] == ["eu"]


def test_a_file_without_replicated_subscriptions_gets_a_note(sites, tmp_path):
    path = tmp_path / "mesh.yaml"
    path.write_text(FILE.split("acme/declared")[0] + "acme/bare: { retentionTime: 1d, messageIds: shared }")
    assert "replication enable acme/bare --regions eu,us --subscriptions" in sites.run("mesh", "apply", path, "--yes")


@V0_3_0.required
def test_release_0_3_0_serves_only_local_ids(tmp_path):
    def restart(site, binary):
        site.stop()
        site.start(binary=binary)

    with Sites(tmp_path) as sites:
        us, eu, orders = sites.us, sites.eu, Namespace(sites, "orders").replicate()
        orders.publish(us)
        orders.run("--to us --message-ids shared")
        orders.publish(us)
        assert "Message IDs were kept" in orders.run("--to eu")
        restart(eu, V0_3_0.binary)
        assert not eu.call("GET", "persistent/acme/orders/t/internalStats").ok
        restart(eu, BINARY)
        shared = orders.ids(eu)

        for site in sites.all:
            site.admin("PUT", "namespaces/acme/orders/unload")
        orders.run("--to eu --message-ids local")
        restart(us, V0_3_0.binary)
        assert "upgrade it first" in orders.cli("failover run --yes --to eu --message-ids shared", code=1)
        restart(eu, V0_3_0.binary)
        orders.publish(eu)
        local = orders.ids(eu)
        assert len(local) == 3 and local[0] > shared[-1]
        orders.run("--to us")
        assert len(orders.ids(us)) == 3
