"""`meridian replication` and policy sync between two regions that share no secret."""

import json
import os
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pulsar
import pytest
import requests
from guarded import bearer
from meridian import eventually
from sites import Sites

DAY = {"retentionTimeInMinutes": 1440, "retentionSizeInMB": -1}


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("sync")) as sites:
        sites.run("join", "us", "eu")
        yield sites


def create(site, namespace):
    site.admin("PUT", "tenants/acme", {"allowedClusters": ["us", "eu"], "adminRoles": ["owner"]}, ok=(204, 409))
    site.admin("PUT", f"namespaces/{namespace}")


def reaches(site, path, value):
    eventually(lambda: site.admin("GET", path) == value, what=f"{path} is {value} in {site.name}")


def grants(site, namespace):
    return site.admin("GET", f"namespaces/{namespace}/permissions")


def test_concurrent_first_enables_all_succeed(tmp_path):
    names = ["acme/a", "acme/b", "acme/b", "other/c"]
    with Sites(tmp_path) as fresh, ThreadPoolExecutor(len(names)) as pool:
        list(pool.map(lambda name: fresh.run("replication", "enable", name, "--regions", "us,eu"), names))
        for name in set(names):
            assert "changed peer" not in fresh.run("replication", "enable", name, "--regions", "us,eu", "--dry-run")


def test_enable_copies_and_syncs_in_both_directions(sites):
    us, eu, base, topic = sites.us, sites.eu, "namespaces/acme/orders", "persistent/acme/orders/created"
    create(us, "acme/orders")
    us.admin("POST", f"{base}/deduplication", True)
    us.admin("POST", f"{base}/permissions/shop", ["produce", "consume"])
    us.admin("PUT", f"{topic}/partitions", 2)
    us.admin("PUT", f"{topic}/properties", {"owner": "sales"})
    us.admin("POST", f"{topic}/maxProducers", 7)
    said = sites.run("replication", "enable", "acme/orders", "--regions", "us,eu", "--retention", "1d")
    assert "with policy sync" in said and "Note" not in said

    assert eu.admin("GET", f"{base}/retention") == DAY and eu.admin("GET", f"{base}/deduplication") is True
    assert eu.admin("GET", f"{topic}/maxProducers") == 7 and eu.admin("GET", f"{topic}/properties") == {
        "owner": "sales"
    }
    assert eu.admin("GET", "tenants/acme")["adminRoles"] == []
    assert "meridian_sync" not in us.admin("GET", base)
    sender, receiver = us.client("shop"), eu.client("shop")
    try:
        name = "persistent://acme/orders/plain"
        consumer = receiver.subscribe(name, "s", initial_position=pulsar.InitialPosition.Earliest)
        sender.create_producer(name).send(b"order")
        assert consumer.receive(20_000).data() == b"order"
    finally:
        sender.close()
        receiver.close()

    persistence = {"bookkeeperEnsemble": 2, "bookkeeperWriteQuorum": 2, "bookkeeperAckQuorum": 2}
    eu.admin("POST", f"{base}/persistence", persistence)
    eu.admin("POST", f"{base}/messageTTL", 3600)
    eu.admin("POST", f"{topic}/permissions/audit", ["consume"])
    eu.admin("PUT", f"{topic}/properties", {"tier": "gold"})
    us.admin("DELETE", f"{base}/permissions/shop")
    us.admin("DELETE", f"{topic}/maxProducers")
    reaches(us, f"{base}/messageTTL", 3600)
    reaches(us, f"{topic}/permissions", {"audit": ["consume"]})
    reaches(us, f"{topic}/properties", {"owner": "sales", "tier": "gold"})
    reaches(eu, f"{base}/permissions", {})
    reaches(eu, f"{topic}/maxProducers", None)
    assert us.admin("GET", f"{base}/persistence") is None

    def audited():
        lines = map(json.loads, (eu.directory / "audit").read_text().splitlines())
        return [line["detail"] for line in lines if line["what"] == "sync grant/shop of acme/orders"]

    eventually(lambda: "origin us, received from us: removed" in audited())
    assert "policy sync of" not in sites.run("replication", "enable", "acme/orders", "--regions", "us,eu")
    assert "equal in all regions" in sites.run("replication", "status", "acme/orders")


def test_differences_need_a_choice(sites):
    for site, seconds in ((sites.us, 60), (sites.eu, 90)):
        create(site, "acme/both")
        site.admin("POST", "namespaces/acme/both/messageTTL", seconds)
    sites.eu.admin("POST", "namespaces/acme/both/permissions/old", ["consume"])
    enable = ("replication", "enable", "acme/both", "--regions", "us,eu")
    said = sites.run(*enable, code=1)
    assert all(word in said for word in ("messageTTL", "60", "90", "grant/old", "--from"))
    assert sites.us.admin("GET", "namespaces/acme/both/replication") == ["us"]
    said = sites.run(*enable, "--from", "us")
    assert "set-retention" in said
    assert sites.eu.admin("GET", "namespaces/acme/both/messageTTL") == 60 and grants(sites.eu, "acme/both") == {}


def test_overrides_and_disable(sites):
    us, eu, base = sites.us, sites.eu, "namespaces/acme/local"
    sites.run("replication", "enable", "acme/local", "--regions", "us,eu", "--retention", "1d")
    sites.run("namespaces", "set-message-ttl", "acme/local", "--ttl", "5", "--local", "--context", "eu")
    us.admin("POST", f"{base}/messageTTL", 60)
    us.admin("POST", f"{base}/deduplication", True)
    reaches(eu, f"{base}/deduplication", True)
    assert (us.admin("GET", f"{base}/messageTTL"), eu.admin("GET", f"{base}/messageTTL")) == (60, 5)
    assert "eu overrides messageTTL" in sites.run("replication", "status", "acme/local")
    sites.run("replication", "override", "acme/local", "message-ttl", "--remove", "--context", "eu")
    assert eu.admin("GET", f"{base}/messageTTL") == 60
    assert "Invalid key" in sites.run("replication", "override", "acme/local", "persistence", "--context", "eu", code=1)

    eu.admin("POST", f"{base}/replication", ["eu"])
    eu.admin("POST", f"{base}/messageTTL", 61)
    reaches(us, f"{base}/messageTTL", 61)
    assert "not the other way round" in sites.run("replication", "status", "acme/local")

    assert "No data was deleted" in sites.run("replication", "disable", "acme/local")
    for site in (us, eu):
        assert site.admin("GET", f"{base}/replication") == [site.name]
        assert site.admin("GET", "/meridian/v1/namespaces/acme/local/sync")["regions"] == []
        assert site.admin("GET", f"{base}/retention") == DAY


def test_sync_needs_a_superuser_of_each_region(sites):
    us, eu, sync = sites.us, sites.eu, "/meridian/v1/namespaces/acme/private/sync"
    create(us, "acme/private")
    owner = bearer(us.token("owner"))
    assert (
        requests.put(us.admin_url + sync, json={"regions": ["us", "eu"]}, headers=owner, timeout=30).status_code == 403
    )
    forged = {"meridian_sync": {"regions": ["us", "eu"], "epoch": 1}}
    requests.put(f"{us.admin_url}/admin/v2/namespaces/acme/forged", json=forged, headers=owner, timeout=30)
    assert us.admin("GET", sync.replace("private", "forged"))["regions"] == []

    sites.run("join", "us", "eu", "--namespace", "acme/private")
    eu.admin("PUT", sync, {"regions": ["us", "eu"]})
    eu.admin("POST", "namespaces/acme/private/permissions/guest", ["consume"])
    eventually(lambda: "is not enabled in region us" in (eu.directory / "log").read_text())
    assert grants(us, "acme/private") == {}
    us.admin("PUT", sync, {"regions": ["us", "eu"]})
    reaches(us, "namespaces/acme/private/permissions", {"guest": ["consume"]})


@pytest.fixture
def an_hour_ahead():
    """The variables that `faketime` gives its child. They are valid while it runs, and it does not pass signals on."""
    show = "env | grep -E '^(LD_PRELOAD|FAKETIME)'; echo; read line"
    command = ["faketime", "-m", "--exclude-monotonic", "-f", "+1h", "sh", "-c", show]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as wrapper:
        yield dict(line.strip().split("=", 1) for line in iter(wrapper.stdout.readline, "\n"))


@pytest.mark.skipif(not shutil.which("faketime"), reason="needs the package faketime")
def test_later_change_wins_after_an_outage_with_skewed_clocks(sites, an_hour_ahead):
    us, eu, base = sites.us, sites.eu, "namespaces/acme/outage"

    def start_an_hour_ahead():
        with mock.patch.dict(os.environ, an_hour_ahead):
            us.start()
        assert us.admin("GET", "/meridian/v1/region")["clockMs"] > (time.time() + 3500) * 1000

    us.stop()
    start_an_hour_ahead()
    sites.run("replication", "enable", "acme/outage", "--regions", "us,eu", "--retention", "1d")
    us.admin("POST", f"{base}/permissions/leaver", ["consume"])
    reaches(eu, f"{base}/permissions", {"leaver": ["consume"]})

    eu.kill()
    us.admin("POST", f"{base}/messageTTL", 60)
    us.admin("DELETE", f"{base}/permissions/leaver")
    us.stop()
    eu.start()
    eu.admin("POST", f"{base}/messageTTL", 90)
    eu.admin("POST", f"{base}/permissions/joiner", ["consume"])
    start_an_hour_ahead()
    for site in (us, eu):
        reaches(site, f"{base}/messageTTL", 90)
        reaches(site, f"{base}/permissions", {"joiner": ["consume"]})
