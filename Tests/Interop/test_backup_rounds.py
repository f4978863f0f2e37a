"""The rounds of a backup through outages, damage, kills and clones."""

import itertools
import json
import os
import shutil
import signal
import time
from datetime import UTC, datetime

import pytest
import requests

from backups import QUICK, Vault, publish, read_all
from drills import IS_FULL
from meridian import eventually, freeze
from object_stores import OffloadingRegion, s3_server
from processes import Cluster, run
from releases import V0_3_0

SETTINGS = QUICK | {"defaultRetentionTimeInMinutes": -1, "defaultRetentionSizeInMB": -1}
NUMBERS = itertools.count()
drill = pytest.mark.skipif(not IS_FULL, reason="part of `make drills`")


@pytest.fixture(scope="module")
def broker(tmp_path_factory):
    with OffloadingRegion(tmp_path_factory.mktemp("broker"), **SETTINGS) as region:
        yield region.start()


@pytest.fixture
def vault(tmp_path):
    return Vault(tmp_path)


@pytest.fixture
def name(broker):
    name = f"public/n{next(NUMBERS)}"
    broker.admin("PUT", f"namespaces/{name}")
    yield name
    broker.admin("DELETE", f"namespaces/{name}/backup", ok=(204, 404))


def iso(ms):
    return datetime.fromtimestamp(ms / 1000, UTC).isoformat()


def status(admin, name):
    return requests.get(f"{admin}/meridian/v1/namespaces/{name}/backup", timeout=30).json()


def covered(admin, name):
    """Unlike `status --wait`, it does not wait five more seconds for the subscriptions."""
    now = time.time() * 1000

    def reached():
        found = requests.post(f"{admin}/meridian/v1/namespaces/{name}/backup/round", timeout=30).json()
        assert found.get("windowEndMs", 0) > now, found
        return found

    return eventually(reached, within=60)


def test_enable_checks_and_keeps_the_series(broker, vault, name, tmp_path):
    admin = broker.admin_url
    assert "has no backup" in run("backup", "status", name, "--admin-url", admin, code=1)
    assert f"{tmp_path}/none" in vault.enable(admin, name, "--key-file", tmp_path / "none", code=1)
    assert broker.admin("GET", f"namespaces/{name}/backup") is None
    assert "Estimated size" in vault.enable(admin, name, "--keep", "90d")
    series = covered(admin, name)["series"]
    run("backup", "create-key", tmp_path / "other")
    assert "earlier keys" in vault.enable(admin, name, "--key-file", tmp_path / "other", code=1)
    vault.enable(admin, name, "--max-backlog", "1G")
    policy = {"to": vault.url, "keyFile": str(vault.key), "keepMs": 90 * 86_400_000, "maxBacklogBytes": 1 << 30}
    assert broker.admin("GET", f"namespaces/{name}/backup") == policy
    assert series in run("backup", "status", "--admin-url", admin)
    run("backup", "disable", name, "--admin-url", admin)
    vault.enable(admin, name)
    assert {covered(admin, name)["series"], series} == {found["series"] for found in vault.series()} != {series}


def test_a_residency_rule_stops_the_rounds(broker, vault, name):
    admin = broker.admin_url
    vault.enable(admin, name)
    broker.admin("POST", f"namespaces/{name}/residencyDeny", ["us"])
    eventually(lambda: "--location" in status(admin, name)["problem"])
    assert "timed out" in run("backup", "status", name, "--wait", "--timeout=200ms", "--admin-url", admin, code=1)
    eventually(lambda: "backup is not advancing" in (broker.directory / "log").read_text())
    assert "denies us" in vault.enable(admin, name, "--location", "us", code=1)
    vault.enable(admin, name, "--location", "standalone")
    assert "problem" not in covered(admin, name)
    broker.admin("POST", f"namespaces/{name}/residencyDeny", ["standalone"])
    eventually(lambda: "denies" in status(admin, name)["problem"])
    assert "that region wrote the backup" in vault.restore(admin, f"{name}-copy")


def test_an_outage_beyond_the_limit_leaves_a_hole(broker, vault, name, tmp_path):
    admin, payloads = broker.admin_url, [os.urandom(100_000) for _ in range(25)]
    vault.enable(admin, name, "--max-backlog", "1M")
    covered(admin, name)
    vault.path.rename(tmp_path / "away")
    publish(broker.url, f"{name}/t", payloads)
    (hole,) = eventually(lambda: status(admin, name)["holes"])
    assert "--max-backlog" in hole["reason"] and "untilMs" not in hole
    assert (
        f'meridian_backup_holes{{cluster="standalone",namespace="{name}"}} 1'
        in requests.get(f"{admin}/metrics", timeout=30).text
    )
    (tmp_path / "away").rename(vault.path)
    (hole,) = covered(admin, name)["holes"]
    before, after = vault.series()[0]["windows"]
    assert (before["throughMs"], after["fromMs"]) == (hole["fromMs"], hole["untilMs"])
    vault.restore(admin, f"{name}-copy")
    assert read_all(broker.url, f"{name}-copy/t") == payloads


def test_a_removed_manifest_is_reported_and_a_new_base_follows(broker, vault, name, tmp_path):
    admin = broker.admin_url
    vault.enable(admin, name)
    publish(broker.url, f"{name}/t", [b"a"])
    covered(admin, name)
    # Without the key, no round adds a newer one.
    vault.key.rename(tmp_path / "away")
    eventually(lambda: "backup.key" in status(admin, name)["problem"])
    newest = vault.manifests()[-1]
    newest.unlink()
    (tmp_path / "away").rename(vault.key)
    eventually(lambda: newest.name in status(admin, name)["damage"] and "baseStartedAtMs" not in covered(admin, name))
    assert newest.name in run("backup", "status", name, "--admin-url", admin, code=1)
    covered(admin, name)
    vault.restore(admin, f"{name}-copy")
    assert read_all(broker.url, f"{name}-copy/t") == [b"a"]


def test_a_restore_warns_of_packs_whose_manifests_are_gone(broker, vault, name):
    admin = broker.admin_url
    broker.admin("PUT", f"persistent/{name}/t")
    vault.enable(admin, name)
    covered(admin, name)
    kept = len(vault.manifests())
    covered(admin, name)
    publish(broker.url, f"{name}/t", [b"a"])
    covered(admin, name)
    broker.admin("DELETE", f"namespaces/{name}/backup")
    copy = shutil.copytree(vault.path, vault.path.with_name("copy"), ignore=shutil.ignore_patterns(".*"))
    vault.path, vault.url = copy, f"file://{copy}"
    for manifest in vault.manifests()[kept:]:
        manifest.unlink()
    assert "later manifests are missing" in vault.restore(admin, f"{name}-copy", "--dry-run")
    assert "later manifests are missing" in vault.run("verify")


def test_a_time_does_not_choose_between_namespaces(broker, vault, name):
    admin, other = broker.admin_url, f"{name}-other"
    broker.admin("PUT", f"namespaces/{other}")
    for namespace in (other, name):
        vault.enable(admin, namespace)
        end = covered(admin, namespace)["windowEndMs"]
        broker.admin("DELETE", f"namespaces/{namespace}/backup")
    options = ["--at", iso(end), "--into", f"{other}-copy", "--yes", "--admin-url", admin]
    assert "choose one with --series" in vault.run("restore", *options, code=1)


def test_bases_expire_and_a_deleted_namespace_stays_restorable(broker, vault, name):
    admin = broker.admin_url
    broker.admin("PUT", f"persistent/{name}/empty/partitions", 3)
    publish(broker.url, f"{name}/t", [b"old"])
    vault.enable(admin, name, "--keep", "1s")
    start, first = covered(admin, name)["windowStartMs"], "000000000001"
    eventually(lambda: not vault.manifests()[0].name.startswith(first) and status(admin, name)["windowStartMs"] > start)
    vault.enable(admin, name, "--keep", "1h")
    publish(broker.url, f"{name}/t", [b"new"])
    covered(admin, name)
    broker.admin("DELETE", f"namespaces/{name}?force=true")
    (before,) = [found["restoreAtMs"] for found in vault.series()[0]["deletions"] if found["name"] == name]
    vault.restore(admin, name, "--at", iso(before))
    assert read_all(broker.url, f"{name}/t") == [b"old", b"new"]
    assert broker.admin("GET", f"persistent/{name}/empty/partitions")["partitions"] == 3


def test_a_restart_continues_the_series_and_a_clone_starts_its_own(vault, tmp_path):
    name, found = "public/default", {}
    with (
        OffloadingRegion(tmp_path / "a", **SETTINGS) as original,
        OffloadingRegion(tmp_path / "b", **SETTINGS) as clone,
    ):
        vault.enable(original.start().admin_url, name)
        publish(original.url, f"{name}/t", [b"shared"])
        series = covered(original.admin_url, name)["series"]
        original.kill()
        shutil.copytree(original.directory / "data", clone.directory / "data")
        for region, own in (original, b"original"), (clone, b"clone"):
            publish(region.start().url, f"{name}/t", [own])
            found[own] = covered(region.admin_url, name)["series"]
        assert found[b"original"] == series != found[b"clone"]
        for own, series in found.items():
            vault.restore(clone.admin_url, f"public/{series}", "--series", series)
            assert read_all(clone.url, f"public/{series}/t") == [b"shared", own]


@drill
def test_an_idle_namespace_writes_nothing_until_a_policy_changes(broker, vault, name):
    admin = broker.admin_url
    publish(broker.url, f"{name}/t", [b"a"])
    vault.enable(admin, name)
    end = json.loads(run("backup", "status", name, "--wait", "--json", "--admin-url", admin))["windowEndMs"]
    eventually(lambda: status(admin, name)["unchangedThroughMs"] > end)
    manifests = vault.manifests()
    eventually(lambda: status(admin, name)["unchangedThroughMs"] > end + 3000)
    assert vault.manifests() == manifests
    broker.admin("POST", f"persistent/{name}/t/maxProducers", 7)
    covered(admin, name)
    vault.restore(admin, f"{name}-copy")
    assert broker.admin("GET", f"persistent/{name}-copy/t/maxProducers") == 7


@drill
def test_disable_releases_a_pending_deletion(broker, vault, name, tmp_path):
    admin = broker.admin_url
    vault.enable(admin, name)
    covered(admin, name)
    vault.path.rename(tmp_path / "unmounted")
    vault.path.mkdir()
    eventually(lambda: "nothing of the series" in status(admin, name)["problem"])
    publish(broker.url, f"{name}/t", [b"a"])
    broker.admin("DELETE", f"namespaces/{name}?force=true", ok=(503,))
    run("backup", "disable", name, "--admin-url", admin)
    broker.admin("DELETE", f"namespaces/{name}?force=true", ok=(204, 404))
    broker.admin("PUT", f"namespaces/{name}")


@drill
def test_a_policy_that_was_removed_just_before_a_kill_is_not_restored(vault, tmp_path):
    name = "public/default"
    with OffloadingRegion(tmp_path / "a") as region:
        admin = region.start().admin_url
        region.admin("PUT", f"persistent/{name}/t")
        region.admin("POST", f"persistent/{name}/t/maxProducers", 7)
        vault.enable(admin, name)
        before = covered(admin, name)["windowEndMs"]
        region.admin("DELETE", f"persistent/{name}/t/maxProducers")
        region.kill()
        after = covered(region.start().admin_url, name)["windowEndMs"]
        for time_ms, value in (before, 7), (after, None):
            vault.restore(admin, f"public/{time_ms}", "--at", iso(time_ms))
            assert region.admin("GET", f"persistent/public/{time_ms}/t/maxProducers") == value


@drill
def test_a_hanging_bucket_is_reported_and_loses_nothing(broker, name, tmp_path):
    admin = broker.admin_url
    with s3_server(tmp_path) as s3:
        vault = Vault(tmp_path, s3)
        vault.enable(admin, name)
        covered(admin, name)
        freeze(s3.process.pid)
        publish(broker.url, f"{name}/t", [b"a", b"b"])
        eventually(lambda: status(admin, name)["problem"], within=40)
        s3.process.send_signal(signal.SIGCONT)
        assert covered(admin, name)["holes"] == []
        vault.restore(admin, f"{name}-copy")
    assert read_all(broker.url, f"{name}-copy/t") == [b"a", b"b"]


@drill
def test_killed_and_frozen_brokers_leave_no_hole(vault, tmp_path):
    name, sent = "public/default", []
    with Cluster(tmp_path, **QUICK) as cluster:
        admins = [f"http://{broker}" for broker in cluster.names]

        def send(broker):
            sent.append(b"%d" % len(sent))
            for topic in range(8):
                publish(f"pulsar://127.0.0.1:{cluster.ports[broker][0]}", f"{name}/t{topic}", sent[-1:])

        vault.enable(admins[0], name)
        series = covered(admins[1], name)["series"]
        for fault, victim in itertools.product(["kill", "freeze"], [0, 1]):
            send(victim)
            if fault == "kill":
                cluster.end(victim, signal.SIGKILL)
            else:
                freeze(cluster.running[victim].pid)
            covered(admins[1 - victim], name)
            send(1 - victim)
            if fault == "kill":
                cluster.start(victim)
            else:
                cluster.running[victim].send_signal(signal.SIGCONT)
            eventually(cluster.serves, within=60)
        last = covered(admins[0], name)
        assert (last["series"], last["holes"]) == (series, [])
        vault.run("verify")
        vault.restore(admins[0], "public/copy")
        assert [read_all(cluster.url, f"public/copy/t{topic}") for topic in range(8)] == [sent] * 8


@drill
@V0_3_0.required
def test_an_earlier_release_refuses_the_namespace_until_disable(vault, tmp_path):
    name = "public/orders"
    with OffloadingRegion(tmp_path / "a", defaultRetentionTimeInMinutes=-1, defaultRetentionSizeInMB=-1) as region:
        region.start().admin("PUT", f"namespaces/{name}")
        vault.enable(region.admin_url, name)
        publish(region.url, f"{name}/t", [b"a"])
        region.stop()
        region.start(binary=V0_3_0.binary).admin("POST", f"namespaces/{name}/messageTTL", 1, ok=(400, 404, 500))
        for method, path in (
            ("PUT", f"namespaces/{name}"),
            ("DELETE", f"namespaces/{name}"),
            ("DELETE", f"persistent/{name}/t"),
        ):
            region.admin(method, f"{path}?force=true", ok=range(400, 600))
        region.stop()
        run("backup", "disable", name, "--admin-url", region.start().admin_url)
        eventually(lambda: "backup" not in str(region.admin("GET", f"persistent/{name}/t/internalStats")["cursors"]))
        region.stop()
        assert read_all(region.start(binary=V0_3_0.binary).url, f"{name}/t") == [b"a"]


@drill
def test_the_check_clears_damage_when_the_objects_return(broker, vault, name, tmp_path):
    admin = broker.admin_url
    vault.enable(admin, name, "--keep", "30s")
    folder = vault.path / covered(admin, name)["series"]
    # Without the key, no round writes meanwhile.
    vault.key.rename(tmp_path / "key")
    eventually(lambda: "backup.key" in status(admin, name)["problem"])
    folder.rename(tmp_path / "away")
    (tmp_path / "key").rename(vault.key)
    eventually(lambda: status(admin, name)["damage"])
    (tmp_path / "away").rename(folder)
    eventually(lambda: not {"damage", "problem"} & status(admin, name).keys())
    vault.run("verify")


@drill
def test_enable_needs_one_directory_and_one_key(vault, tmp_path):
    cluster = Cluster(tmp_path)
    for broker in 0, 1:
        (tmp_path / f"own-{broker}").mkdir()
        run("backup", "create-key", tmp_path / f"own-{broker}/key")
        binary, *arguments = cluster.commands[broker]
        cluster.commands[broker] = ["env", f"--chdir={tmp_path}/own-{broker}", os.path.abspath(binary), *arguments]
    with cluster:
        for option in "--to=file:///proc/self/cwd/vault", "--key-file=/proc/self/cwd/key":
            refusal = vault.enable(f"http://{cluster.names[0]}", "public/default", option, code=1)
            assert cluster.names[1] in refusal and "the same store and key file" in refusal
