"""What keeps a slip, or a tenant admin, from defeating protection and backup."""

import contextlib
import itertools
import os
import pty
import signal
import subprocess

import pulsar
import pytest
import requests

from backups import QUICK, Vault
from guarded import bearer
from meridian import BINARY, eventually
from sites import Sites

NUMBERS = itertools.count()


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("sites"), **QUICK) as sites:
        sites.run("join", "us", "eu", "--namespace", "acme/synced")
        for site in sites.all:
            site.admin("POST", "tenants/acme", {"adminRoles": ["alice"], "allowedClusters": ["us", "eu"]})
        yield sites


@pytest.fixture
def name(sites):
    """A namespace in us, whose topic `t` retains one message in a closed ledger."""
    name = f"acme/n{next(NUMBERS)}"
    sites.us.admin("PUT", f"namespaces/{name}")
    sites.us.admin("POST", f"namespaces/{name}/retention", {"retentionTimeInMinutes": -1, "retentionSizeInMB": -1})
    publish(sites.us, f"{name}/t")
    return name


@pytest.fixture
def store(tmp_path):
    vault = Vault(tmp_path)
    return f"{vault.url} --key-file {vault.key}"


def cli(sites, command, region="us", code=0):
    return sites.run(*command.split(), "--context", region, code=code)


def publish(site, topic):
    with contextlib.closing(site.client()) as client:
        client.create_producer(topic).send(b"a")
    site.admin("PUT", f"persistent/{topic}/unload")


def has_message(site, topic):
    site.admin("POST", f"persistent/{topic}/trim")
    with contextlib.closing(site.client()) as client:
        return client.create_reader(topic, pulsar.MessageId.earliest).has_message_available()


def as_tenant(site, path, body=None, method="POST"):
    url = f"{site.admin_url}/admin/v2/namespaces/{path}"
    return requests.request(method, url, json=body, headers=bearer(site.token("alice")), timeout=30)


def test_a_truncation_is_undone_in_a_topic_without_subscriptions(sites, name):
    publish(sites.us, f"{name}/meant")
    cli(sites, f"namespaces protect {name} --keep 1h")
    for topic in "t", "meant":
        assert "To undo this" in cli(sites, f"topics truncate {name}/{topic}")
    for command in "create-subscription", "reset-cursor --time 0s", "unsubscribe":
        cli(sites, f"topics {command} {name}/t -s undo")
    sites.us.admin("PUT", f"persistent/{name}/t/unload")
    assert "will be deleted" in cli(sites, f"namespaces protect {name} --keep 1s --yes")
    eventually(lambda: not has_message(sites.us, f"{name}/meant"))
    assert has_message(sites.us, f"{name}/t")


def test_ledger_deletion_and_termination_obey_protection(sites, name):
    sites.us.admin("PUT", f"persistent/{name}/parts/partitions", 2)
    ledger = sites.us.admin("GET", f"persistent/{name}/t/internalStats")["ledgers"][0]["ledgerId"]
    commands = [f"topics terminate {name}/t", f"ledgers delete {ledger} --confirm {ledger}"]
    cli(sites, f"namespaces protect {name} --keep 1h")
    for command in commands:
        assert "is protected in us" in cli(sites, command, code=1)
    assert sites.us.call("POST", f"persistent/{name}/parts/terminate/partitions").status_code == 412
    cli(sites, f"namespaces unprotect {name}")
    for command in commands:
        cli(sites, command)


@pytest.mark.parametrize("policy", ["protection", "backup"])
def test_a_period_is_not_shortened_by_a_slip(sites, name, store, policy, tmp_path):
    command = f"backup enable {name} --to {store}" if policy == "backup" else f"namespaces protect {name}"
    assert "shortens" not in cli(sites, f"{command} --keep 30d")
    before = sites.us.admin("GET", f"namespaces/{name}/{policy}")
    assert "6m for minutes, or 180d for months" in cli(sites, f"{command} --keep 6M", code=64)
    file, place = tmp_path / "mesh.yaml", "to: 'file:///v', keyFile: /k, " if policy == "backup" else ""
    file.write_text(
        f"regions: {{ us: {{}} }}\ntenants: {{ acme: {{}} }}\nnamespaces:\n  {name}:\n    policies:\n"
        f"      {policy}: {{ {place}keep: 1M }}\n"
    )
    assert "minutes or months" in sites.run("mesh", "apply", file, "--dry-run", code=1)

    ours, theirs = pty.openpty()
    # A test run in the background has inherited that SIGINT is ignored.
    arguments = ["env", "--default-signal=INT", BINARY, *command.split(), "--keep=1m", "--context=us"]
    with (
        open(ours) as terminal,
        subprocess.Popen(arguments, stderr=theirs, env=os.environ | sites.environment) as process,
    ):
        os.close(theirs)
        assert any("Ctrl-C" in line for line in terminal)
        process.send_signal(signal.SIGINT)
    assert sites.us.admin("GET", f"namespaces/{name}/{policy}") == before
    output = cli(sites, f"{command} --keep 1m --yes")
    assert "shortens" in output and "Ctrl-C" not in output


def test_a_tenant_admin_neither_stops_a_backup_nor_blocks_its_restore(sites, name, store):
    cli(sites, f"backup enable {name} --to {store}")
    assert "stops the backup" in as_tenant(sites.us, f"{name}/allowedClusters", ["us"]).text
    cli(sites, f"backup enable {name} --to {store} --location eu")
    assert "stops the backup" in as_tenant(sites.us, f"{name}/residencyDeny", ["us", "eu"]).text
    assert as_tenant(sites.us, f"{name}/residencyDeny", ["us"]).ok
    cli(sites, f"backup status {name} --wait")
    assert "that region wrote the backup" in cli(sites, f"backup restore {store} --into {name}-copy --yes")
    assert has_message(sites.us, f"{name}-copy/t")
    assert "has stopped" in sites.us.call("POST", f"namespaces/{name}/residencyDeny", ["eu"]).headers["Warning"]


def test_policy_sync_does_not_stop_a_backup(sites, store):
    sites.run("replication", "enable", "acme/synced", "--regions", "us,eu")
    cli(sites, f"backup enable acme/synced --to {store} --location us")
    assert as_tenant(sites.eu, "acme/synced/residencyDeny", ["us"]).ok
    eventually(lambda: "stops the backup" in (sites.eu.directory / "log").read_text())
    assert not sites.us.admin("GET", "namespaces/acme/synced/residencyDeny")


def test_a_restore_outside_the_allowed_clusters_needs_an_override(sites, name, store):
    assert as_tenant(sites.us, f"{name}/allowedClusters", ["us"]).ok
    cli(sites, f"backup enable {name} --to {store} --location us")
    cli(sites, f"backup status {name} --wait")
    assert "--ignore-allowed-clusters" in cli(sites, f"backup restore {store} --yes", "eu", code=1)
    assert "outside the backup's" in cli(sites, f"backup restore {store} --yes --ignore-allowed-clusters", "eu")
    assert has_message(sites.eu, f"{name}/t")
