"""Runs the commands of docs/two-sites.md and of the failover, backup, rebuild and bookie guides as they are written, with
an IP address in place of each host name.

Each host is a directory with its own copy of docker/, and an address of this machine on which only that site publishes its
ports. `ssh` and `scp` are replaced by scripts that work on those directories.
"""

import concurrent.futures
import json
import os
import re
import shutil
import socket
import ssl
import time

import pulsar
import pytest
import requests

from containers import call, docker_objects, leftovers
from guarded import bearer
from load import Load
from meridian import BINARY, eventually
from shops import PARTITIONS, Shops
from topology import ROOT

PAGE = (ROOT / "docs/two-sites.md").read_text()
FAILOVER, AUTOMATIC, BACKUP, REBUILD, BOOKIES = (
    (ROOT / f"docs/guides/{name}.md").read_text()
    for name in ("failover", "automatic-failover", "back-up-metadata", "rebuild-a-region", "manage-bookies")
)
SITES = ("us", "eu")
WITNESS = "ap"
SSH = '#!/bin/sh\nexport PUBLISH_ADDRESS="$1"\ncd "$HOSTS/$1" && shift && exec sh -c "$*"\n'
SCP = '#!/bin/sh\nexec cp $(printf "%s\\n" "$@" | sed "s|^[0-9.]*:/|/|; s|^\\([0-9.]*\\):|$HOSTS/\\1/|")\n'


def blocks(heading, page=PAGE):
    """The shell blocks of the sections whose heading starts with a pattern, each with the place where it runs."""
    sections = re.findall(rf"^## (?:{heading}).*?(?=^## |\Z)", page, re.S | re.M)
    found = re.findall(r"```sh (\w+)\n(.*?)```", "".join(sections), re.S)
    assert found
    return found


def block_with(text, page):
    """The only unlabelled shell block of a page that contains a text."""
    (script,) = (script for script in re.findall(r"```sh\n(.*?)```", page, re.S) if text in script)
    return script


class Sites:
    def __init__(self, directory, addresses):
        self.addresses, self.workstation = addresses, directory / "workstation"
        tools = directory / "bin"
        for place in (tools, self.workstation):
            place.mkdir()
        (tools / "meridian").symlink_to(os.path.abspath(BINARY))
        for name, script in (("ssh", SSH), ("scp", SCP)):
            (tools / name).write_text(script)
            (tools / name).chmod(0o755)
        for address in addresses.values():
            shutil.copytree(ROOT / "docker", directory / address / "meridian/docker")
        self.environment = {
            **os.environ,
            "PATH": f"{tools}:{os.environ['PATH']}",
            "HOSTS": str(directory),
            "XDG_CONFIG_HOME": str(self.workstation / ".config"),
        }

    def run(self, place, script, **options):
        """Runs a script on the workstation, or in the checkout on a site's host."""
        for name, address in self.addresses.items():
            script = script.replace(f"{name}.example.com", address)
        command = ["bash", "-ec", script]
        if place != "workstation":
            command = ["ssh", self.addresses[place], f"set -e; cd meridian; {script}"]
        begun = time.monotonic()
        output = call(*command, cwd=self.workstation, env=self.environment, **options)
        print(f"{time.strftime('%T')}, after {time.monotonic() - begun:.0f} s: {place}$ {script.strip()}\n{output}")
        return output

    def follow(self, heading, page=PAGE):
        return "\n".join(self.run(place, script) for place, script in blocks(heading, page))

    def fail_over(self, situation):
        """The blocks of the failover guide are labelled by situation, and all run on the workstation."""
        scripts = [script for label, script in blocks("", FAILOVER) if label == situation]
        assert scripts
        return self.run("workstation", "".join(scripts))

    def polled_url(self, site):
        """What Java's ControlledClusterFailover gets, with the application's token from `us`."""
        url = f"https://{self.addresses[site]}:8443/meridian/v1/namespaces/acme/orders/failover/service-url"
        shop = bearer(self.file("us", "shop.token").read_text().strip())
        return requests.get(url, headers=shop, verify=self.file(site, "ca.crt"), timeout=30).json()["serviceUrl"]

    def on_both(self, scripts, **options):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda job: self.run(*job, **options), scripts))

    def file(self, site, name):
        return self.workstation / site / name

    def url(self, site):
        return f"pulsar+ssl://{self.addresses[site]}:6651"

    def shop(self, site):
        return {
            "authentication": pulsar.AuthenticationToken(self.file(site, "shop.token").read_text().strip()),
            "tls_trust_certs_file_path": str(self.file(site, "ca.crt")),
            "tls_validate_hostname": True,
        }

    def serial_numbers(self):
        """The serial number of the certificate on each Pulsar port."""
        found = set()
        for site in SITES:
            address = self.addresses[site]
            context = ssl.create_default_context(cafile=self.file(site, "ca.crt"))
            for port in (6651, 6661, 6671):
                with context.wrap_socket(socket.create_connection((address, port), 30), server_hostname=address) as tls:
                    found.add(tls.getpeercert()["serialNumber"])
        return found


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    assert not docker_objects("^meridian-(wan-)?site-"), "a site already exists, and this test would delete its data"
    # No container joins these networks. Their gateways are addresses of this machine that every container can reach.
    networks = {site: f"meridian-test-host-{site}-{os.getpid()}" for site in (*SITES, WITNESS)}
    addresses = {}
    for site, network in networks.items():
        call("docker", "network", "create", network)
        addresses[site] = call("docker", "network", "inspect", "-f", "{{(index .IPAM.Config 0).Gateway}}", network)
    sites = Sites(tmp_path_factory.mktemp("sites"), addresses)
    try:
        sites.on_both(blocks(r"1\."))
        sites.follow(r"[23]\.")
        assert "order 1" in sites.follow("Verify").splitlines()
        yield sites
    finally:
        last = "set +e; s=docker/site.sh; $s compose logs --tail=40 broker-1 broker-2; $s compose kill; $s down -v"
        witness = (WITNESS, last.replace("broker-1 broker-2", "witness"))
        sites.on_both([*((site, last) for site in SITES), witness], codes=(0, 1), merged=True)
        call("docker", "network", "rm", *networks.values())
    assert leftovers("^meridian-(wan-)?site-") == []


def test_the_page_needs_at_most_five_commands_per_site_and_two_more():
    def count(heading):
        return sum(len(script.replace("\\\n", "").splitlines()) for _, script in blocks(heading))

    assert count(r"[12]\.") <= 5 * len(SITES) and count(r"3\.") <= 2


def test_the_sites_share_nothing_and_publish_only_the_listed_ports(sites):
    listed = {port for row in re.findall(r"^\| (\d[\d, ]*) \|", PAGE, re.M) for port in row.split(", ")}
    used = []
    for site in SITES:
        names = call("docker", "ps", "-q", "-f", f"label=com.docker.compose.project=meridian-site-{site}").split()
        containers = json.loads(call("docker", "inspect", *names))
        bindings = [one["HostConfig"]["PortBindings"] or {} for one in containers]
        assert {host["HostPort"] for ports in bindings for hosts in ports.values() for host in hosts} == listed
        used.append(
            {mount["Source"] for one in containers for mount in one["Mounts"]}
            | {network for one in containers for network in one["NetworkSettings"]["Networks"]}
        )
    assert used[0] & used[1] == {"none"}

    def status(site, headers):
        url = f"https://{sites.addresses[site]}:8443/admin/v2/tenants"
        return requests.get(url, headers=headers, verify=sites.file(site, "ca.crt"), timeout=30).status_code

    admin_of_us = bearer(sites.file("us", "admin.token").read_text().strip())
    assert [status("us", admin_of_us), status("eu", admin_of_us), status("us", {})] == [200, 401, 401]


def test_replication_survives_renewal_failures_and_an_upgrade(sites):
    for site in SITES:
        assert "1440" in sites.run("workstation", f"meridian namespaces get-retention acme/orders --context {site}")
    sites.run("workstation", "meridian namespaces set-deduplication acme/orders --enable --context us")
    deduplication = "meridian namespaces get-deduplication acme/orders --context eu"
    eventually(lambda: "true" in sites.run("workstation", deduplication), what="the policy is synced")

    def load(site):
        topics = [f"persistent://acme/orders/{site}-{number}" for number in range(4)]
        return Load(sites.url(site), topics, **sites.shop(site))

    with load("us") as us, load("eu") as eu:
        before = sites.serial_numbers()
        sites.follow("Renew")
        eventually(lambda: not sites.serial_numbers() & before, within=60, every=0.5, what="certificates are reloaded")
        # From here on every link needs a new handshake, with the new certificates.
        sites.run("eu", "docker/site.sh compose restart broker-1")
        sites.run("us", "docker/site.sh compose kill etcd-1 bookie-2 broker-1")
        us.flows()
        sites.run("us", "docker/site.sh compose start bookie-2 && docker/site.sh compose exec -T bookie-2 true")
        assert "already running" in sites.run("us", "docker/site.sh up")
        # The roll also applies these, for the next test.
        sites.run("us", "echo maxProducersPerTopic=100 >site/broker.env; echo consoleEnabled=false >site/proxy.env")
        sites.run("us", "echo PULSAR_PREFIX_gcWaitTime=500000 >site/bookie.env")
        sites.run("us", "docker/site.sh roll")
        us.flows()
        eu.flows()
    for site in SITES:
        for sent in (us, eu):
            sent.verify(sites.url(site), **sites.shop(site))

    lag = eventually(lambda: sites.run("workstation", "meridian lag --ascii --context eu"), within=60, every=1)
    assert "us:eu" in lag and "eu:us" in lag
    for site in SITES:
        eventually(lambda: sites.run("workstation", f"meridian doctor --context {site}"), within=120, every=1)
    sites.on_both([(site, "docker/site.sh meridian doctor") for site in SITES])


def test_each_role_reads_its_env_file(sites):
    def settings(site):
        broker = sites.run("workstation", f"meridian brokers get-runtime-config --context {site}")
        bookie = sites.run(
            site, "docker/site.sh compose exec -T bookie-1 meridian config show --role bookie gcWaitTime"
        )
        url = f"https://{sites.addresses[site]}:8443/console/"
        console = requests.get(url, verify=sites.file(site, "ca.crt"), timeout=30)
        return re.search(r"maxProducersPerTopic\W+(\d+)", broker)[1], bookie, console.ok

    assert settings("us") == ("100", "500000", False)
    assert settings("eu") == ("0", "600000", True)


def test_a_bookie_is_replaced(sites):
    def cli(line):
        return sites.run("workstation", f"meridian {line} --context us")

    def created():
        return call("docker", "volume", "inspect", "-f", "{{.CreatedAt}}", "meridian-site-us_ledgers-2")

    before = created()
    assert "bookie-2 is decommissioned" in sites.run("us", block_with("decommission bookie-2", BOOKIES))
    assert created() != before
    assert re.search(r"bookie-2.*writable", cli("bookie list"))
    eventually(lambda: cli("doctor"), within=120, every=1)
    assert cli("consume acme/orders/created --from earliest -n 1") == "order 1"


def test_applications_survive_failovers_and_a_rebuild(sites):
    assert sites.polled_url("us") == sites.url("us")
    prepared = sites.fail_over("prepare")
    assert "No problems found" in prepared
    url = re.search(r"pulsar\+ssl://[\d.:]+,[\d.:]+", prepared)[0]
    credentials = sites.file("us", "shop.token"), sites.workstation / "all-regions.crt"
    sites.run(
        "workstation", f"meridian topics create-partitioned-topic acme/orders/orders -p {PARTITIONS} --context us"
    )

    with Shops(sites.workstation, "acme/orders", url, *credentials, rate=10) as shops:
        sites.follow("Back up a Compose site", BACKUP)
        assert (sites.workstation / "us.backup").stat().st_mode & 0o077 == 0
        sites.run("us", "docker/site.sh meridian metadata dump us.dump; grep -q acme/orders us.dump")
        for situation, active in (("planned", "eu"), ("failback", "us")):
            sites.fail_over(situation)
            assert sites.polled_url("us") == sites.polled_url("eu") == sites.url(active)
            shops.check()
            sites.run("workstation", f"meridian topics compact acme/orders/stock --context {active}")

        sites.run("us", "docker/site.sh compose kill")
        killed = time.time()
        # Inside a site, the command line reaches the proxy by an internal name.
        inside = sites.run("eu", "docker/site.sh meridian failover plan acme/orders --to eu --force --json")
        assert sites.url("eu") in inside.replace("\\/", "/") and ".internal" not in inside
        shops.excuse(sites.fail_over("lost"), killed, is_wiped=True)
        sites.run("us", "docker/site.sh down -v; rm ../us.backup; test ! -e site/broker.env")
        shops.check()

        assert "closed to clients" in sites.follow(r"1\.", REBUILD)
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection((sites.addresses["us"], 6651), 30)
        shops.check()
        assert "us is now open to clients" in sites.follow(r"2\.", REBUILD)
        shops.await_progress()
        sites.follow(r"3\.", REBUILD)
        assert sites.polled_url("us") == sites.polled_url("eu") == sites.url("us")
        shops.check()
        print(shops)
        for site in SITES:
            eventually(lambda: sites.run("workstation", f"meridian doctor --context {site}"), within=60, every=1)
    sites.run("workstation", "meridian verify acme/orders")
    assert sites.run("us", "docker/site.sh compose exec -T broker-1 printenv maxProducersPerTopic") == "100"


def test_metadata_is_restored_from_a_backup(sites):
    def cli(line):
        return sites.run("workstation", f"meridian {line} --context us")

    cli("namespaces set-retention public/default --time 1d --size 1G")
    cli("produce before a")
    sites.follow("Back up a Compose site", BACKUP)
    cli("produce after b")
    assert "us is running" in sites.run("us", "docker/site.sh restore ../us.backup", codes=(1,), merged=True)
    sites.run("us", "docker/site.sh compose kill")
    assert "public/default/after" in sites.follow("Restore a Compose site", BACKUP)
    cli("ledgers adopt public/default/after")
    assert [cli(f"consume {topic} --from earliest -n 1") for topic in ("before", "after")] == ["a", "b"]


def test_a_witness_lets_the_standby_take_over(sites):
    """Comes last, because it leaves `us` down."""
    start, join = re.findall(r"`((?:docker/site.sh witness|meridian join) [^`]+)`", PAGE.split("## Add a witness")[1])
    sites.run(WITNESS, "mkdir -p site; echo auditLogFile=/data/from-env.log >site/witness.env")
    printed = sites.run(WITNESS, start).split("Then run on your workstation:\n")[1].replace("SITE SITE", "us eu")
    assert printed.endswith(join)
    sites.run("workstation", printed)
    sites.run(WITNESS, "docker/site.sh compose exec -T witness test -s /data/from-env.log")

    sites.run("workstation", block_with("set-replication-quorum", AUTOMATIC))
    sites.run("workstation", block_with("auto enable", AUTOMATIC).strip() + " --yes")
    assert sites.polled_url("us") == sites.polled_url("eu") == sites.url("us")
    sites.run("workstation", "meridian produce acme/orders/last acknowledged --context us")

    sites.run("us", "docker/site.sh compose kill")
    active = f"https://{sites.addresses['eu']}:8443/meridian/v1/namespaces/acme/orders/failover/active"
    trust = sites.file("eu", "ca.crt")
    eventually(lambda: requests.get(active, verify=trust, timeout=30).ok, within=120, every=0.5, what="eu is elected")
    sites.run("workstation", "meridian produce acme/orders/last alone --context eu")
    consumed = sites.run("workstation", "meridian consume acme/orders/last --from earliest -n 2 --context eu")
    assert consumed.splitlines() == ["acknowledged", "alone"]
