"""`meridian mesh apply` and `mesh export`, on secured sites with separate secrets and on a local mesh."""

import contextlib
import json
import subprocess

import pulsar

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
  acme: { adminRoles: [boss] }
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
    overrides:
      us: { policies: { messageTTL: 3d } }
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
        assert us.admin("GET", "/meridian/v1/namespaces/acme/orders/failover")["home"]["region"] == "eu"


def test_a_local_mesh(tmp_path):
    mesh = Mesh(tmp_path)
    text = mesh.topology.read_text().replace("deduplication:", "grants: { shop: consume }, deduplication:")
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
