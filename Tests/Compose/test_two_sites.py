"""Runs the commands of docs/two-sites.md and of the failover, backup, rebuild and bookie guides as they are written, with
an IP address in place of each host name."""

import json
import re
import socket
import time

import pytest
import requests

from containers import call
from guarded import bearer
from load import Load
from meridian import eventually
from shops import PARTITIONS, Shops
from site_hosts import BACKUP, PAGE, REBUILD, SITES, blocks, hosts

WITNESS = "ap"


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    """The mesh starts without a failover, which the tests add: first a manual one, and last the guide's automatic one."""
    with hosts(tmp_path_factory.mktemp("sites"), (*SITES, WITNESS)) as sites:
        sites.run(WITNESS, "mkdir -p site; echo auditLogFile=/data/from-env.log >site/witness.env")
        sites.on_both(blocks(r"1\."))
        sites.follow(r"2\.")
        ((place, script),) = blocks(r"3\.")
        later = "# automatic failover|# shared address|shareCredentials|replicateSubscriptions"
        sites.run(place, re.sub(rf".*({later}).*\n", "", script))
        for site in SITES:
            sites.run(place, f"ssh {site}.example.com meridian/docker/site.sh token shop >{site}/shop.token")
        assert "order 1" in sites.follow("Verify").splitlines()
        yield sites


def test_the_page_reaches_automatic_failover_in_twelve_commands():
    scripts = "".join(script for _, script in blocks(r"[1-4]\."))
    assert len(re.sub(r"\\\n|<<END.*?\nEND", "", scripts, flags=re.S).splitlines()) <= 12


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
    cli("produce acme/orders/kept stored")
    sites.run("us", "docker/site.sh replace bookie-2")
    assert created() != before
    assert re.search(r"bookie-2.*writable", cli("bookie list"))
    eventually(lambda: cli("doctor"), within=120, every=1)
    assert cli("consume acme/orders/kept --from earliest -n 1") == "stored"


def test_applications_survive_failovers_and_a_rebuild(sites):
    assert sites.polled_url("us") == sites.url("us")
    prepared = sites.fail_over("prepare")
    assert "No problems found" in prepared
    assert re.search(r"pulsar\+ssl://[\d.:]+(,[\d.:]+){3}", prepared)
    token = sites.file("us", "shop.token")
    sites.run("workstation", f"meridian failover client-config acme/orders --token-file {token} --json > setup.json")
    setup = json.loads((sites.workstation / "setup.json").read_text())
    sites.run(
        "workstation", f"meridian topics create-partitioned-topic acme/orders/orders -p {PARTITIONS} --context us"
    )

    sites.run("us", "meridian backup create-key ../backup.key; docker/site.sh backup-key ../backup.key")
    with Shops(sites.workstation, "acme/orders", setup, token, rate=10) as shops:
        sites.run("workstation", "meridian tokens revoke --id leaked --context us", codes=(0, 2))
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
        assert "leaked" in sites.run("workstation", "meridian tokens revocations --context us")
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection((sites.addresses["us"], 6651), 30)
        shops.check()
        assert "us is open to clients" in sites.follow(r"2\.", REBUILD)
        shops.await_progress()
        sites.follow(r"3\.", REBUILD)
        assert sites.polled_url("us") == sites.polled_url("eu") == sites.url("us")
        shops.check()
        print(shops)
        for site in SITES:
            eventually(lambda: sites.run("workstation", f"meridian doctor --context {site}"), within=60, every=1)
    sites.run("workstation", "meridian verify acme/orders")
    assert sites.run("us", "docker/site.sh compose exec -T broker-1 printenv maxProducersPerTopic") == "100"
    sites.run("us", "docker/site.sh compose exec -T broker-1 cat /certs/backup.key | grep -qFf - ../backup.key")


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
    assert "Service URL: pulsar+ssl://orders.example.com:6651" in sites.follow(r"[34]\.")
    sites.run(WITNESS, "docker/site.sh compose exec -T witness test -s /data/from-env.log")
    assert sites.polled_url("us") == sites.polled_url("eu") == sites.url("us")
    sites.run("workstation", "meridian produce acme/orders/last acknowledged --context us")

    sites.run("us", "docker/site.sh compose kill")
    active = f"https://{sites.addresses['eu']}:8443/meridian/v1/namespaces/acme/orders/failover/active"
    trust = sites.file("eu", "ca.crt")
    eventually(lambda: requests.get(active, verify=trust, timeout=30).ok, within=120, every=0.5, what="eu is elected")
    sites.run("workstation", "meridian produce acme/orders/last alone --context eu")
    consumed = sites.run("workstation", "meridian consume acme/orders/last --from earliest -n 2 --context eu")
    assert consumed.splitlines() == ["acknowledged", "alone"]
