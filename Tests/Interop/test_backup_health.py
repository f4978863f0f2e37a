"""A backup from a mesh file, as another region's commands and console show it. The tests share two sites, and run in order."""

# ruff: noqa: F811
import json

import pytest
from playwright.sync_api import expect

from browser import browser, visit  # noqa: F401
from meridian import eventually
from sites import Sites

FILE = """\
regions: { us: {}, eu: {} }
links: [{ between: [us, eu] }]
tenants: { acme: {} }
namespaces:
  acme/orders:
    retentionTime: 1d
    syncPolicies: true
    policies:
      protection: { keep: 24h }
    overrides:
      us:
        policies:
          backup: { to: "file://HERE/vault", keyFile: HERE/key, keep: 7d }
"""


@pytest.fixture(scope="module")
def here(tmp_path_factory):
    return tmp_path_factory.mktemp("backup")


@pytest.fixture(scope="module")
def sites(here):
    (here / "vault").mkdir()
    (here / "mesh.yaml").write_text(FILE.replace("HERE", str(here)))
    with Sites(here, backupIntervalSeconds=1) as sites:
        sites.run("backup", "create-key", here / "key")
        sites.run("mesh", "apply", here / "mesh.yaml", "--yes")
        sites.run("produce", "acme/orders/created", "first", "--context=us")
        eventually(lambda: "windowEndMs" in reported(sites), within=60, every=0.3)
        yield sites


def reported(sites):
    (backup,) = sites.eu.admin("GET", "/meridian/v1/mesh/lag")["backups"]
    return backup


def test_the_file_and_its_export_match_the_regions(sites, here):
    assert sites.eu.admin("GET", "namespaces/acme/orders/protection") == {"keepSeconds": 86_400}
    exported = sites.run("mesh", "export")
    assert exported.count("keepMs: 604800000") == 1 and "series" not in exported
    (here / "exported.yaml").write_text(exported)
    for name in ("mesh.yaml", "exported.yaml"):
        sites.run("mesh", "apply", here / name, "--dry-run", "--prune")


def test_the_console_shows_the_window(sites, visit):
    tab = visit(sites.eu.https_url, ignore_https_errors=True)
    tab.sign_in(sites.eu.token("admin"))
    expect(tab.rows("Backups")).to_contain_text("UTC to")
    tab.look("backups")
    tab.follow("acme/orders")
    expect(tab.title).to_have_text("acme/orders")
    expect(tab.rows("Backups")).to_contain_text("OK")


def test_a_failing_backup_is_reported_until_it_recovers(sites, here):
    (here / "key").rename(here / "moved")
    sites.run("produce", "acme/orders/created", "second", "--context=us")
    eventually(lambda: reported(sites)["verdict"] == "WARN", within=60, every=0.3)
    assert "BACKUP: the backup of acme/orders in us" in eventually(lambda: sites.run("lag", "--context=eu", code=1))
    assert f"{here}/key" in sites.run("doctor", "--context=us", "--json", code=1).replace("\\/", "/")
    (here / "moved").rename(here / "key")
    eventually(lambda: reported(sites)["verdict"] == "OK", within=60, every=0.3)


def test_a_plan_warns_only_when_the_last_backup_is_lost(sites):
    plan = ["failover", "plan", "acme/orders", "--to=eu"]
    planned = json.loads(sites.run(*plan, "--json", code=None))
    assert "backups" in str(planned) and "no region will back up" not in str(planned)
    sites.us.kill()
    assert "no region will back up" in sites.run(*plan, "--force", code=None)
    eventually(lambda: reported(sites)["verdict"] == "UNKNOWN", within=60, every=0.3)
    assert "its window ended at" in sites.run("lag", "--context=eu", code=None)
