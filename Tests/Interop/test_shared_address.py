"""A namespace's shared address as an operator stores and watches it. Nothing here connects to that address."""

import contextlib
import json
import re
import shlex
import signal
import ssl

import pytest
import requests

from guarded import bearer
from meridian import BINARY, eventually, free_ports
from monitored_site import MonitoredSite
from processes import run
from releases import V0_4_0
from sites import Site, Sites
from wire import CONNECTED, PRODUCER, PRODUCER_SUCCESS, Wire, frame, greeting

DRY_RUN = " --dry-run"
FILE = """
regions: { us: {}, eu: {} }
links: [{ between: [us, eu] }]
tenants: { acme: {} }
namespaces:
  acme/declared:
    retentionTime: 1d
"""


class NamedSite(Site):
    """Its certificate covers the names below `meridian.test`."""

    def renew(self, name="*.meridian.test"):
        names = [f"--dns={name}", "--dns=localhost", "--ip=127.0.0.1"]
        run("certs", "issue", self.name, "--dir", self.authority, "--output", self.certs, *names)

    def restart(self, binary=BINARY, **settings):
        self.stop()
        self.binary = binary
        self.settings |= settings
        self.start()


class Namespace:
    def __init__(self, sites, name):
        self.sites, self.name, self.address = sites, f"acme/{name}", f"{name}.meridian.test:6651"
        self.path = f"/meridian/v1/namespaces/{self.name}/failover"

    def replicate(self):
        self.cli("replication enable --regions us,eu --retention 1d --subscriptions")
        self.sites.us.admin("PUT", f"persistent/{self.name}/t", ok=(204, 409))
        return self

    def cli(self, line, code=0):
        return self.sites.run(*line.split(), self.name, code=code)

    def run(self, flags, code=0):
        if code == 0:
            eventually(lambda: self.cli(f"failover plan {flags.removesuffix(DRY_RUN)}"), 60, 0.5)
        return self.cli(f"failover run --yes --wait-for-clients=0s {flags}", code)

    def stored(self, *names):
        """The address in each region."""
        found = [
            getattr(self.sites, name).admin("GET", self.path).get("sharedAddress") for name in names or ("us", "eu")
        ]
        return [one and f"{one['host']}:{one['port']}" for one in found]

    def status(self):
        return json.loads(self.cli("failover status --json"))

    def await_problems(self, *kinds):
        """Returns them when `lag` reports exactly these."""

        def check():
            lag = json.loads(self.cli("lag --json --namespace", code=None))
            found = lag.get("addressProblems", [])
            assert [one["kind"] for one in found] == list(kinds), found
            assert lag["verdict"] == ("WARN" if set(kinds) - {"unchecked"} else "OK"), lag
            return [found]

        return eventually(check, 90, 0.5)[0]

    def follow(self, problem):
        """Pastes the command of a remedy."""
        words = shlex.split(re.search(r"`meridian ([^`]+)`", problem["remedy"])[1])
        return self.sites.run(*words, "--yes")


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("sites"), kind=NamedSite, witness="ap") as sites:
        sites.run("join", "us", "eu", "ap")
        yield sites


@pytest.fixture
def own_sites(tmp_path):
    with Sites(tmp_path, kind=NamedSite) as sites:
        sites.run("join", "us", "eu")
        yield sites


def test_it_ends_with_the_replication(sites):
    one = Namespace(sites, "ended").replicate()
    one.run("--to us")
    assert "message IDs" not in one.run(f"--to us --address {one.address}").rpartition("Shared address")[2]
    assert "Reload HAProxy" in one.cli("replication disable --regions us,eu")
    assert one.stored() == [None, None]


def test_it_is_stored_kept_and_removed(sites):
    one = Namespace(sites, "kept").replicate()
    one.run("--to us")
    home = one.status()["home"]
    assert "store the shared address" in one.run(f"--to us --address {one.address} --dry-run")
    assert one.stored() == [None, None]

    one.run(f"--to us --address {one.address.upper()}")
    assert one.stored() == [one.address] * 2
    assert (one.status()["home"], one.status()["sharedAddress"]) == (home, one.address)
    assert f"Shared address: {one.address}" in one.cli("failover status")
    assert one.address in (sites.eu.directory / "audit").read_text()
    one.await_problems()

    assert f"Clients of the shared address {one.address} stay there" in one.run("--to eu")
    assert one.stored() == [one.address] * 2
    one.run("--to eu --address off")
    assert one.stored() == [None, None] and "sharedAddress" not in one.status()


def test_automatic_failover_stores_and_keeps_it(sites):
    one = Namespace(sites, "voted").replicate()
    enable = "failover auto enable --active us --witness ap --allow-loss --yes"
    sites.us.admin("PUT", "clusters/far", {"brokerServiceUrlTls": "pulsar+ssl://far.meridian.test:1"})
    assert "cluster record of region far" in one.cli(f"{enable} --address far.meridian.test", code=1)
    sites.us.admin("DELETE", "clusters/far")
    assert "auto" not in one.status() and one.stored() == [None, None]
    eventually(lambda: one.cli(f"{enable} --address {one.address}"), 90)
    assert one.stored() == [one.address] * 2
    eventually(lambda: one.cli(enable), 90)
    one.cli("failover auto disable --yes")
    assert one.stored() == [one.address] * 2


def test_a_refused_address_changes_nothing(sites):
    first, second = Namespace(sites, "first").replicate(), Namespace(sites, "second").replicate()
    first.run(f"--to us --address {first.address}")
    for flags, reason in [
        ("--address first.meridian.test:7000", "namespace acme/first uses the host first.meridian.test"),
        ("--address 127.0.0.1:6651", "expected a DNS name with a dot"),
        ("--address localhost:6651", "expected a DNS name with a dot"),
    ]:
        assert reason in second.cli(f"failover run --yes --to eu {flags}", code=None)
    everything = sites.run("failover", "run", "--all", "--to=eu", "--yes", f"--address={second.address}", code=None)
    assert "each namespace needs its own DNS name" in everything
    assert second.stored() == [None, None] and "region" not in second.status()["home"]

    # Only the last region knows the conflict.
    third = Namespace(sites, "third")
    sites.us.admin("PUT", f"namespaces/{third.name}")
    sites.us.admin("PUT", f"{third.path}/address", {"host": "third.meridian.test", "port": 1})
    assert "acme/third uses the host" in second.run(f"--to eu --address {third.address}", code=1)
    assert second.stored() == [None, None] and "region" not in second.status()["home"]

    for host in ("first.meridian.test", "Second.meridian.test", "10.0.0.1"):
        sites.us.admin("PUT", f"{second.path}/address", {"host": host, "port": 1}, ok=[412])


def test_only_a_superuser_stores_it(sites):
    us, one = sites.us, Namespace(sites, "tenants")
    us.admin("PUT", "tenants/own", {"adminRoles": ["owner"], "allowedClusters": ["us"]})
    address, path = {"host": "own.meridian.test", "port": 6651}, "/meridian/v1/namespaces/own/n/failover"

    def put(where, body):
        return requests.put(us.admin_url + where, json=body, headers=bearer(us.token("owner")), timeout=30).status_code

    assert put("/admin/v2/namespaces/own/n", {"meridian_shared_address": address}) == 204
    assert put(f"{path}/address", address) == 403
    assert "sharedAddress" not in us.admin("GET", path)

    # A copy of a namespace's policies must not carry its address.
    one.replicate().run(f"--to us --address {one.address}")
    assert "meridian_shared_address" not in us.admin("GET", f"namespaces/{one.name}")


def test_the_plan_does_not_warn_about_its_clients(sites):
    one, us = Namespace(sites, "libraries").replicate(), sites.us
    one.run(f"--to us --address {one.address}")
    with contextlib.ExitStack() as connections:
        for name, version in (("libraries.meridian.test", "6.9.1"), ("localhost", "6.9.2")):
            wire = connections.enter_context(contextlib.closing(Wire(us.tls_port)))
            wire.socket = ssl.create_default_context(cafile=us.ca).wrap_socket(wire.socket, server_hostname=name)
            assert wire.ask(greeting(us.token("admin"), f"pulsar-rs-v{version}"))[0] == CONNECTED
            assert wire.ask(frame(PRODUCER, {1: f"persistent://{one.name}/t", 2: 0, 3: 0}))[0] == PRODUCER_SUCCESS
        findings = json.loads(one.cli("failover plan --to eu --json", code=None))["findings"]
    [found] = [finding for finding in findings if finding["code"] == "clientLibrary"]
    assert [item.split()[0] for item in found["items"]] == ["pulsar-rs-v6.9.2"]
    assert found["remedy"].endswith(f"meridian failover client-config {one.name}")


def test_the_mesh_file(sites, tmp_path):
    one, path = Namespace(sites, "declared"), tmp_path / "mesh.yaml"

    def apply(key, *flags, code=0):
        path.write_text(f"{FILE}    {key}\n")
        return sites.run("mesh", "apply", path, *flags, code=code)

    apply(f"address: {one.address}", "--yes")
    assert one.stored() == [one.address] * 2
    apply(f"address: {one.address}", "--dry-run")
    assert one.address in sites.run("mesh", "export").split("acme/declared:")[1].split("acme/")[0]
    assert "shared address" not in apply("", "--dry-run", "--prune", code=None)

    sites.eu.admin("DELETE", f"{one.path}/address")
    assert f"store the shared address {one.address} in eu" in apply(f"address: {one.address}", "--dry-run", code=2)
    assert "expected a DNS name with a dot" in apply("address: localhost:6651", "--yes", code=1)
    apply("address: off", "--yes")
    assert one.stored() == [None, None]


def test_a_new_or_rebuilt_region_gets_it(own_sites):
    one, eu = Namespace(own_sites, "grown").replicate(), own_sites.eu
    one.run(f"--to us --address {one.address}")
    eu.admin("DELETE", f"{one.path}/address")
    one.replicate()
    assert one.stored() == [one.address] * 2

    eu.stop()
    (eu.directory / "data").rename(eu.directory / "lost")
    eu.start()
    one.cli("replication refill --region eu --yes")
    assert one.stored() == [one.address] * 2


def test_health(own_sites):
    one, us, eu = Namespace(own_sites, "health").replicate(), own_sites.us, own_sites.eu
    one.run(f"--to us --address {one.address}")
    eu.admin("DELETE", f"{one.path}/address")
    [problem] = one.await_problems("disagreement")
    assert problem["text"] in own_sites.run("doctor", code=1) and problem["text"] in one.cli("failover plan --to eu")
    assert one.status()["regionsWithoutAddress"] == ["eu"]
    one.follow(problem)
    one.await_problems()

    assert "lacks the name a.b.meridian.test" in one.cli("failover plan --to us --address a.b.meridian.test")
    eu.renew("other.meridian.test")
    eu.restart()
    [problem] = one.await_problems("certificate")
    assert problem["regions"] == ["eu"] and "--dns health.meridian.test" in problem["remedy"]

    eu.renew()
    eu.restart(publicServiceUrls=f"pulsar+ssl://127.0.0.1:{free_ports(1)[0]}")
    one.await_problems("unchecked")

    us.restart(publicServiceUrls=us.tls_url)
    eu.restart(publicServiceUrls=us.tls_url)
    [problem] = one.await_problems("samePublicAddress")
    assert f"eu and us have the same public address 127.0.0.1:{us.tls_port}" in problem["text"]

    eu.restart(publicServiceUrls=eu.url)
    assert "region eu has no pulsar+ssl address" in one.run("--to us --address new.meridian.test", code=1)


def test_a_lost_region_blocks_only_a_change(own_sites):
    one = Namespace(own_sites, "forced").replicate()
    one.run(f"--to us --address {one.address}")
    own_sites.us.kill()
    for value in ("off", "new.meridian.test"):
        assert "omit --address" in one.run(f"--to eu --force --address {value}", code=1)
    assert one.status()["home"]["region"] == "us"
    one.run(f"--to eu --force --address {one.address} --dry-run")
    one.run("--to eu --force")
    assert (one.status()["home"]["region"], one.stored("eu")) == ("eu", [one.address])


@V0_4_0.required
def test_an_upgrade_and_a_rollback(own_sites):
    one, eu = Namespace(own_sites, "releases").replicate(), own_sites.eu
    removed = Namespace(own_sites, "removed").replicate()
    for namespace in (one, removed):
        namespace.run(f"--to us --address {namespace.address}")
    removed.run("--to us --address off")

    eu.restart(V0_4_0.binary)
    removed.await_problems()
    assert "region eu runs an earlier release" in removed.run(f"--to eu --address {removed.address}", code=1)
    assert removed.stored() == [None, None] and removed.status()["home"]["region"] == "us"
    one.await_problems("disagreement")
    # The earlier release serves the namespace, and drops the address when it writes the failover record.
    one.run("--to eu")
    client = eu.client()
    client.create_producer(f"persistent://{one.name}/t").send(b"m")
    client.close()

    eu.restart()
    [problem] = one.await_problems("disagreement")
    one.follow(problem)
    assert one.stored() == [one.address] * 2 and one.status()["home"]["region"] == "eu"

    eu.restart(V0_4_0.binary)
    one.run("--to eu --address off")
    assert one.stored() == [None, None]


@V0_4_0.required
def test_several_brokers_need_an_upgraded_proxy(tmp_path):
    site = MonitoredSite(tmp_path / "us", "us")
    urls = {name: f"--public-urls=pulsar+ssl://127.0.0.1:{ports[1]}" for name, ports in site.ports.items()}
    site.commands["broker-1"].append(urls["proxy"])
    site.commands["broker-2"].append(urls["broker-2"])
    site.commands["proxy"][0] = V0_4_0.binary

    def obstacle(broker):
        answer = site.get("/meridian/v1/addresses", site.secrets / "admin/admin.token", broker)
        assert answer.ok, answer.text
        return answer.json().get("obstacle", "")

    try:
        for name in site.commands:
            site.start(name)
        eventually(lambda: "has several brokers, and no proxy" in obstacle("broker-2"), 120, 0.5)
        eventually(lambda: re.match("proxy .* runs an earlier release", obstacle("broker-1")), 60, 0.5)
        site.end("proxy", signal.SIGTERM)
        site.commands["proxy"][0] = BINARY
        site.start("proxy")
        eventually(lambda: obstacle("broker-1") == "", 60, 0.5)
    finally:
        site.down()
