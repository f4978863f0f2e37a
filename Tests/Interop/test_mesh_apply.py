"""`meridian mesh apply` and `mesh export`, on secured sites with separate secrets and on a local mesh."""

import contextlib
import itertools
import json
import shutil
import subprocess

import pulsar
import pytest

from meridian import BINARY, Mesh, eventually, quiet
from sites import KeyedSite, Sites

ORDERS = "namespaces/acme/orders"
FILE = """\
regions: { us: {}, eu: {} }
witness: ap
links:
  - { between: [us, eu], replicationBandwidth: 800mbit }
shareCredentials: yes
tenants:
  acme: { adminRoles: [boss], enforcedResidencyDeny: [ap] }
namespaces:
  acme/orders:
    deduplication: true
    retentionTime: 1d
    syncPolicies: true
    replicateSubscriptions: true
    replicationQuorum: 2
    autoFailover: { continueAlone: true }
    grants: { shop: [produce, consume] }
    policies:
      messageTTL: 7d
      dispatchRate: { dispatchThrottlingRateInByte: 10M }
      backlogQuota: { destination_storage: { limitSize: 1G, policy: producer_exception } }
      properties: { team: shop }
      allowedClusters: [us, eu]
      enforcedResidencyDeny: [ap]
    subscriptionGrants: { billing: [shop, clerk] }
    topicGrants:
      audit-partition-0: { shop: [consume] }
    topicPolicies:
      audit:
        maxProducers: 2
        messageTTL: 30d
        backlogQuota: { message_age: { limitTime: 1h, policy: producer_exception } }
        dispatchRateBySubscription: { billing: { dispatchThrottlingRateInMsg: 5 } }
    globalTopicPolicies:
      audit: { maxMessageSize: 1Mi }
    overrides:
      us:
        policies: { messageTTL: 3d }
        subscriptionGrants: { billing: [shop, intern] }
        topicPolicies: { audit: { maxProducers: 3 } }
"""


def test_one_file_sets_up_secured_sites(tmp_path):
    path = tmp_path / "mesh.yaml"
    path.write_bytes(FILE.replace("\n", "\r\n").encode("utf-16"))
    with Sites(tmp_path, kind=KeyedSite, witness="ap") as sites:
        us, eu = sites.us, sites.eu

        def apply(*flags, code=0):
            return sites.run("mesh", "apply", path, *flags, code=code)

        assert "join us and eu" in apply("--dry-run", code=2)
        assert us.admin("GET", "clusters") == ["us"]
        apply("--yes")
        assert "The regions match the file. Nothing was changed." in apply("--prune")
        assert [site.admin("GET", f"{ORDERS}/messageTTL") for site in (us, eu)] == [3 * 86_400, 7 * 86_400]

        # A token of eu works in us, and the receipt needs both regions.
        token = pulsar.AuthenticationToken(eu.token("shop"))
        with contextlib.closing(pulsar.Client(us.url, token, logger=quiet())) as client:
            client.create_producer("acme/orders/created").send(b"1")

        sites.run("failover", "run", "acme/orders", "--to", "eu", "--yes")
        apply("--dry-run", "--prune")

        us.admin("PUT", f"{ORDERS}/properties", {"": "x", "<<": "\ufffd", "k" * 1100: "\U0001f600"})
        us.admin("POST", "persistent/acme/orders/audit/permissions/shop", ["produce"])
        us.admin("POST", f"{ORDERS}/permissions/guest", ["consume"])
        assert "remove grant/guest" in apply("--dry-run")
        eventually(lambda: "guest" in eu.admin("GET", f"{ORDERS}/permissions"))
        path.write_text(sites.run("mesh", "export"))
        assert "guest" in path.read_text() and "BEGIN" not in path.read_text()
        apply("--dry-run", "--prune")

        path.write_text(FILE)
        apply("--yes", "--prune")
        for site in (us, eu):
            assert list(site.admin("GET", f"{ORDERS}/permissions")) == ["shop"]
            stored = site.admin("GET", ORDERS)
            assert stored["properties"] == {"team": "shop"}
            assert list(stored["auth_policies"]["destination_auth"]) == ["persistent://acme/orders/audit-partition-0"]
        assert [site.admin("GET", "persistent/acme/orders/audit/maxProducers") for site in (us, eu)] == [3, 2]
        apply("--dry-run", "--prune")
        assert us.admin("GET", "/meridian/v1/namespaces/acme/orders/failover")["home"]["region"] == "eu"


def apply_to(sites, path, namespaces, *flags, code=0):
    regions = "regions: { us: {}, europe: { context: eu } }\nlinks: [{ between: [us, europe] }]\n"
    path.write_text(regions + "tenants: { acme: {} }\nnamespaces: { " + namespaces + " }")
    return sites.run("mesh", "apply", path, "--yes", "--prune", *flags, code=code)


def test_an_unattended_run_does_no_harm(tmp_path):
    path, pause = tmp_path / "mesh.yaml", "/meridian/v1/replication/pauses?namespace=acme/orders"
    with Sites(tmp_path) as sites:
        us, eu = sites.us, sites.eu
        apply_to(sites, path, "acme/orders: { sendTo: [europe] }, acme/web: { grants: { shop: consume } }")
        with contextlib.closing(us.client()) as source, contextlib.closing(eu.client()) as target:
            consumer = target.subscribe("acme/orders/t", "s")
            us.admin("POST", pause)
            producer = source.create_producer("acme/orders/t")
            for n in range(100):
                producer.send(b"%d" % n)
            producer.close()
            us.admin("PUT", "persistent/acme/orders/t/unload")

            moved = "acme/orders: { regions: [europe] }, acme/web: { policies: { residencyDeny: [europe] } }"
            assert "up to 100 messages of acme/orders to eu" in apply_to(sites, path, moved, code=1)
            assert us.admin("GET", "namespaces/acme/web/permissions") == {}
            assert us.admin("GET", "namespaces/acme/web/residencyDeny") == ["eu"]

            us.admin("DELETE", pause)
            apply_to(sites, path, moved)
            assert us.admin("GET", f"{ORDERS}/replication") == ["us"]
            assert [int(consumer.receive(20_000).data()) for _ in range(100)] == list(range(100))

        misspelled = sites.run("namespaces", "set-residency-deny", "acme/web", "--clusters", "EU", "--context", "us")
        assert "no cluster is named EU" in misspelled

        us.kill()
        shutil.rmtree(us.directory / "data")
        us.start("--closed")
        assert "region us is closed" in apply_to(sites, path, moved, code=1)
        assert "acme" not in us.admin("GET", "tenants")


def test_a_local_mesh(tmp_path):
    mesh = Mesh(tmp_path)
    keys = "grants: { shop: consume }, topicPolicies: { own: { replication: [us] } }"
    text = mesh.topology.read_text().replace("deduplication:", f"{keys}, deduplication:")
    mesh.topology.write_text(text)

    def apply(text, *flags, code=0):
        command = [BINARY, "mesh", "apply", "-", "--json", "--data", mesh.data, *flags]
        ended = subprocess.run(command, input=text, capture_output=True, text=True, timeout=120)
        assert ended.returncode == code, ended.stdout + ended.stderr
        return json.loads(ended.stdout)

    mesh.up()
    try:
        assert apply(text, "--dry-run", "--prune")["status"] == "matches"
        assert apply(mesh.cli("mesh", "export", "--data", str(mesh.data)).stdout, "--prune")["status"] == "matches"
        wrong = apply(text.replace("grants", "grant"), code=1)
        assert wrong["status"] == "failed" and "standard input, line 9: unknown key `grant`" in wrong["errors"][0]

        changed = text.replace("shop: consume", "shop: produce")
        assert "add --yes" in apply(changed, code=1)["errors"][0]
        assert apply(changed, "--dry-run", code=2)["status"] == "differs"

        mesh.kill("eu")
        report = apply(changed, "--yes", code=1)
        assert (report["status"], len(report["done"]), len(report["unreachable"])) == ("incomplete", 1, 1)
        assert mesh.admin("us", "GET", "namespaces/demo/orders/permissions") == {"shop": ["produce"]}
        assert apply(changed, "--dry-run", code=1)["status"] == "incomplete"
    finally:
        mesh.down()


def test_a_long_plan_is_summarized(tmp_path):
    path = tmp_path / "mesh.yaml"
    namespaces = "".join(f"  acme/n{n}: {{ retentionTime: 1d, policies: {{ lagTarget: 2s }} }}\n" for n in range(60))
    regions = "regions: { us: {}, eu: {} }\nlinks: [{ between: [us, eu] }]\n"
    path.write_text(regions + "tenants: { acme: {} }\nnamespaces:\n" + namespaces)
    with Sites(tmp_path) as sites:
        plan = sites.run("mesh", "apply", path, "--yes")
        assert "the same for 59 more namespaces" in plan and len(plan.splitlines()) < 60
        assert sites.eu.admin("GET", "namespaces/acme/n59/lagTarget") == 2000


@pytest.mark.parametrize(
    ("command", "before"),
    [
        *itertools.product(["mesh apply", "replication enable"], ["nothing", "namespace", "residency rule"]),
        ("join", "nothing"),
    ],
)
def test_an_added_region_is_a_standby_before_the_others_list_it(tmp_path, command, before):
    path = tmp_path / "mesh.yaml"
    path.write_text(
        "regions: { us: {}, eu: {}, ap: {} }\n"
        "links: [{ between: [us, eu] }, { between: [us, ap] }, { between: [eu, ap] }]\n"
        "tenants: { acme: {} }\n"
        "namespaces: { acme/orders: {} }\n"
    )
    arguments = {
        "mesh apply": [str(path), "--yes"],
        "replication enable": ["acme/orders", "--regions=us,eu,ap"],
        "join": ["us", "eu", "ap", "--namespace=acme/orders"],
    }
    with Sites(tmp_path, ("us", "eu", "ap")) as sites:
        sites.run("replication", "enable", "acme/orders", "--regions=us,eu", "--retention=1d", "--subscriptions")
        sites.run("failover", "run", "acme/orders", "--to=us", "--yes")
        if before != "nothing":
            sites.ap.admin("PUT", "tenants/acme", {"allowedClusters": ["ap"]})
        if before == "namespace":
            sites.ap.admin("PUT", ORDERS, {"replication_clusters": ["ap"]})
        if before == "residency rule":
            sites.ap.admin("POST", "tenants/acme/enforcedResidencyDeny", ["us"])
        output = sites.run(*command.split(), *arguments[command])
        active = sites.ap.admin("GET", "/meridian/v1/namespaces/acme/orders/failover")["home"].get("region")
        if before == "residency rule":
            # Its producers must not be sent there.
            assert active is None and "failover state" not in output
            return
        assert active == "us"
        # It has not waited to learn that over a link.
        (change,) = [line for line in (sites.ap.directory / "log").read_text().splitlines() if "state changed" in line]
        assert "source=admin API" in change
