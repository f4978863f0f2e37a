"""A revocation reaches every named token, regions that join later, and a rebuilt region."""

import json
import os
import shutil
import subprocess

import pytest

from guarded import token
from meridian import BINARY
from sites import Sites
from test_revocation import accepts
from topology import ROOT


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    """All of them accept the tokens of us."""
    sites = Sites(tmp_path_factory.mktemp("reach"), witness="w")
    for site in (sites.eu, sites.w):
        site.settings["tokenSecretKey"] += "," + sites.us.settings["tokenSecretKey"]
    with sites:
        yield sites


def revoke_only_in(site, role):
    site.admin("POST", "/meridian/v1/revocations?storeOnly=true", {"role": role, "issuedBeforeMs": 1})


def differing(sites):
    rows = json.loads(sites.run("doctor", "--json", code=None))
    return {row["of"] for row in rows if (row["check"], row["status"]) == ("revocations", "fail")}


def test_join_and_apply_copy_revocations(sites, tmp_path):
    revoke_only_in(sites.us, "early")
    assert accepts(sites.eu.admin_port, sites.us.token("early"))
    assert "eu: new revocation" in sites.run("join", "us", "eu", "w")
    assert not any(accepts(site.admin_port, sites.us.token("early")) for site in sites.all)

    revoke_only_in(sites.eu, "late")
    assert differing(sites) == {"us", "w"}
    (tmp_path / "mesh.yaml").write_text("regions:\n  us:\n  eu:\nwitness: w\nlinks:\n  - { between: [us, eu] }\n")
    assert "us: new revocation" in sites.run("mesh", "apply", tmp_path / "mesh.yaml", "--yes")
    assert not any(accepts(site.admin_port, sites.us.token("late")) for site in sites.all)
    assert not differing(sites)


def test_every_subject_is_revoked(sites, tmp_path):
    us = sites.us
    tokens = {role: us.token(role) for role in ("a", "b", "c", "b,c", "d", "e", "f", "g", "spared")}
    own = token("admin", life=999, secret=us.secret)
    (tmp_path / "two").write_text(f"{own}\n{tokens['d']}\r\n\r\n{tokens['e']}")
    command = [BINARY, "tokens", "revoke", "--role=a", "--role=b,c", "-f", tmp_path / "two", "-f", "-", "--allow-own"]
    command += [f"--admin-url={site.admin_url}" for site in sites.all] + ["--wait=1s", "--wait=20s"]

    def revoke(text):
        environment = os.environ | {"MERIDIAN_TOKEN": own, "XDG_CONFIG_HOME": str(tmp_path)}
        return subprocess.run(command, input=text, env=environment, capture_output=True, text=True, timeout=100)

    assert "standard input, line 2" in revoke(f"{tokens['f']}\nnonsense").stderr
    assert accepts(us.admin_port, tokens["a"])
    ended = revoke(f"{tokens['f']}\n{tokens['g']}\n")
    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert ended.stderr.count("Warning") == 1 and "--wait was specified 2 times" in ended.stderr
    assert [role for role, text in tokens.items() if accepts(us.admin_port, text)] == ["spared"]
    assert not accepts(us.admin_port, own)


def test_a_rebuilt_region_starts_closed_and_with_its_revocations(sites, tmp_path):
    us, dump = sites.us, tmp_path / "dump"
    store = f"rocksdb:{us.directory}/data/metadata"
    revoke_only_in(us, "leaked")
    us.stop()
    sites.run("metadata", "dump", "--from", store, dump)
    assert '/revoked-tokens"' in dump.read_text(), "docker/backup.sh searches for this"
    shutil.rmtree(us.directory / "data")
    for _ in range(2):
        sites.run("metadata", "restore", "--revocations-only", "--to", store, dump)
    us.start("--closed")
    assert not accepts(us.admin_port, us.token("leaked"))
    assert us.admin("GET", "/meridian/v1/closure")["isClosed"]


def test_a_site_passes_on_every_subject(tmp_path):
    script = """
        source "$0"; region=us
        survey_hosts() { :; }; issue_secrets() { :; }; export_credentials() { :; }; share_site() { :; }
        monitor_token() { echo '"m"'; }; share_metrics() { echo renewed; }; run_cli() { echo "$@"; cat; }
        printf 1 >one; printf 2 >two
        revoke_tokens --token-file one --id=a --json -f two --id b,m"""
    command = ["bash", "-euc", script, ROOT / "docker/credentials.sh"]
    printed = subprocess.check_output(command, cwd=tmp_path, text=True, timeout=30)
    assert printed == "renewed\nus tokens revoke --id=a --json --id=b,m --token-file=-\n1\n2\n"
