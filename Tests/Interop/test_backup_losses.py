"""What a restore says when objects are damaged, or when the backing region had not received everything."""

import os
import re
import time
from datetime import UTC, datetime

import pytest
import requests

from backups import QUICK, Vault, publish, read_all
from meridian import eventually
from object_stores import OffloadingRegion
from processes import run
from releases import V0_4_0
from sites import Site, Sites

ORDERS = "acme/orders"
# Its size identifies the pack.
LARGE = os.urandom(20_000)


def cover(region, namespace):
    """Returns the present, once the window includes it."""
    now, path = time.time(), f"/meridian/v1/namespaces/{namespace}/backup/round"

    def is_covered():
        is_secured = isinstance(region, Site)
        status = region.admin("POST", path) if is_secured else requests.post(region.admin_url + path, timeout=30).json()
        return status.get("windowEndMs", 0) > now * 1000 and "baseStartedAtMs" not in status

    eventually(is_covered, within=60)
    return datetime.fromtimestamp(now, UTC).isoformat()


@pytest.fixture(scope="module")
def broker(tmp_path_factory):
    retention = {"defaultRetentionTimeInMinutes": -1, "defaultRetentionSizeInMB": -1}
    with OffloadingRegion(tmp_path_factory.mktemp("broker"), **retention) as region:
        yield region.start()


def write(broker, vault, name):
    """Returns the pack that has only the second message of topic `a`."""
    broker.admin("PUT", f"namespaces/{name}")
    vault.enable(broker.admin_url, name)
    cover(broker, name)
    for topic, payload in [("a", b"first"), ("a", LARGE), ("a", b"last"), ("b", b"other")]:
        publish(broker.url, f"{name}/{topic}", [payload])
        cover(broker, name)
    return max(vault.path.glob("*/packs/[0-9]*"), key=lambda pack: pack.stat().st_size)


def flip(pack):
    content = bytearray(pack.read_bytes())
    content[10_000] ^= 1
    pack.write_bytes(content)


@pytest.mark.parametrize("damage", ["removed", "cut", "flipped", "manifest"])
def test_a_lost_object_costs_only_its_own_messages(broker, tmp_path, damage):
    vault, name = Vault(tmp_path), f"public/{damage}"
    lost = write(broker, vault, name)
    broker.admin("DELETE", f"namespaces/{name}/backup")
    plan = vault.restore(broker.admin_url, f"{name}-copy", "--skip-damaged", "--dry-run")
    assert re.search(r"about \d\d requests", plan)
    if damage == "manifest":
        lost = next(path for path in vault.manifests() if path.name.split("-")[1] >= lost.name.split("-")[0])
    {"cut": lambda path: os.truncate(path, 100), "flipped": flip}.get(damage, os.unlink)(lost)
    restore = ["restore", f"--into={name}-copy", "--yes", f"--admin-url={broker.admin_url}"]
    assert "--skip-damaged restores the rest" in vault.run(*restore, code=1)
    result = vault.run(*restore, "--skip-damaged", code=1).split("Partially restored")[1]
    assert lost.name in result and f"{name}/a" in result and f"{name}/b" not in result
    assert read_all(broker.url, f"{name}-copy/a") == [b"first", b"last"]
    assert read_all(broker.url, f"{name}-copy/b") == [b"other"]


def test_damage_that_verify_finds_starts_one_base(broker, tmp_path):
    vault, name = Vault(tmp_path), "public/verified"
    pack = write(broker, vault, name)
    flip(pack)
    for answer in ("starts a new base", "has already started"):
        assert answer in vault.run("verify", "--against=standalone", f"--admin-url={broker.admin_url}", code=1)
        cover(broker, name)
        cover(broker, name)
        assert vault.series()[0]["bases"] == 2
    assert pack.name in run("backup", "status", name, "--admin-url", broker.admin_url, code=1)
    vault.restore(broker.admin_url, f"{name}-copy")
    assert read_all(broker.url, f"{name}-copy/a") == [b"first", LARGE, b"last"]


@pytest.mark.parametrize("release", [None, pytest.param(V0_4_0, marks=V0_4_0.required)], ids=["current", "0.4.0"])
def test_a_time_at_which_a_region_was_down(broker, tmp_path, release):
    vault, sites = Vault(tmp_path), Sites(tmp_path, **QUICK)
    for site in sites.all if release else []:
        site.binary = release.binary
    with sites:
        sites.run("replication", "enable", ORDERS, "--regions=us,eu", "--retention=1d")
        sites.run("failover", "run", ORDERS, "--to=us", "--yes")
        for site in sites.all:
            sites.run("backup", "enable", ORDERS, f"--to={vault.url}", *vault.options, f"--context={site.name}")
            cover(site, ORDERS)
        sites.run("produce", f"{ORDERS}/t", "first", "--context=us")
        eventually(lambda: sites.eu.admin("GET", f"persistent/{ORDERS}/t/internalStats")["numberOfEntries"])
        before = cover(sites.us, ORDERS)
        sites.us.kill()
        sites.run("failover", "run", ORDERS, "--to=eu", "--force", "--yes")
        sites.run("produce", f"{ORDERS}/t", "second", "--context=eu")
        during = cover(sites.eu, ORDERS)
        sites.us.start()

        def caught_up():
            cover(sites.us, ORDERS)
            (own,) = (series for series in vault.series() if series["region"] == "us")
            return own["mayLack"] and "untilMs" in own["mayLack"][-1] and own["series"]

        series = eventually(caught_up, within=60, every=0.5)

    def restore(*options):
        return vault.restore(broker.admin_url, f"public/n{time.monotonic_ns()}", *options)

    assert "May lack: messages of eu" in vault.run("list")
    output = restore(f"--at={before}")
    assert f"{ORDERS} in us" in output and "may lack" not in output
    for output in (restore(f"--at={during}"), restore()):
        assert f"{ORDERS} in eu" in output and "2 messages" in output
    output = restore(f"--at={during}", f"--series={series}")
    assert "1 message," in output and "It may lack messages of eu." in output.splitlines()
