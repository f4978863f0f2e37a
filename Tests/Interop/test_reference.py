"""The generated parts of the manual are current, and `--version` names the release and the commit."""

import os
import re
import shutil
import subprocess
import sys

import pytest
import requests
from meridian import BINARY
from topology import ROOT


def tool(script, *arguments):
    return subprocess.run([sys.executable, ROOT / script, *arguments], capture_output=True, text=True, timeout=180)


def test_the_reference_is_current():
    """Also fails for a route without a description, and for a description without a route."""
    result = tool("Tools/reference/generate.py", BINARY, "--check")
    assert result.returncode == 0, result.stdout + result.stderr


def test_a_stale_page_is_reported_with_the_command_that_repairs_it(tmp_path):
    result = tool("Tools/reference/generate.py", BINARY, "--folder", tmp_path)
    assert result.returncode == 0, result.stderr
    page = tmp_path / "configuration.md"
    page.write_text(page.read_text().replace("`6650`", "`6649`"))
    result = tool("Tools/reference/generate.py", BINARY, "--folder", tmp_path, "--check")
    assert result.returncode == 1 and "6649" in result.stdout
    assert result.stderr == "stale pages in docs/reference: configuration.md. Run `make reference`.\n"


def test_routes_and_descriptions_must_match(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "Tools/reference")
    import rest_page

    routes = [{"method": "GET", "pattern": "/new/:name", "permission": "observe"}]
    with pytest.raises(SystemExit, match=r'add a description: "GET /new/\{name\}"\n  no such route: "PUT /old"'):
        rest_page.render(routes, [], {"Section": {"base": "", "PUT /old": "Gone."}})


def test_policy_commands_share_a_row_that_keeps_their_options(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "Tools/reference")
    import cli_page

    def command(name, *options, subcommands=()):
        rest = {"abstract": "Text.", "discussion": ""}
        flags = [{"names": [o], "values": [], "isOptional": False, "isRepeating": False, **rest} for o in options]
        return {"name": name, "aliases": [], "parameters": flags, "subcommands": subcommands, **rest}

    verbs = [command("get-ttl"), command("set-ttl", "--time"), command("remove-ttl", "--type"), command("get-id")]
    groups = [command(name, subcommands=verbs) for name in ("namespaces", "topics")]
    page = cli_page.render(command("meridian", subcommands=groups))
    (row,) = [line for line in page.splitlines() if line.startswith("| `ttl` | `namespaces`, `topics` |")]
    assert "`--time` (required)" in row and "For `remove`: `--type` (required)" in row
    assert "-ttl" not in page and "### meridian topics get-id" in page


def test_a_difference_from_pulsar_needs_a_reason(tmp_path):
    report = tmp_path / "report"
    report.write_text("same\ttenants get a\t\nREFUSED\t!broker-stats mbeans\tno JVM\nDIFFERS\ttenants get b\tnew\n")
    result = tool("Tools/reference/compatibility_page.py", report)
    assert (result.returncode, result.stdout.splitlines()[:-1]) == (1, ["tenants get b\tnew"])


def test_the_chart_matches_its_table():
    result = tool("Tools/images/chart.py", "--check")
    assert result.returncode == 0, result.stderr


def version(binary):
    return subprocess.check_output([binary, "--version"], text=True)


def test_the_api_reports_the_same_version(region):
    (number,) = re.fullmatch(r"meridian (0\.5\.0) \(commit \S+\)\n", version(BINARY)).groups()
    assert requests.get(f"{region.admin_url}/admin/v2/brokers/version", timeout=30).text == number


def test_the_commit_comes_from_git_an_archive_or_the_environment(tmp_path):
    binary, clone, unpacked = shutil.copy(BINARY, tmp_path), tmp_path / "clone", tmp_path / "unpacked"
    script = "Tools/package/stamp.sh"
    for name in (script, ".gitattributes", "Package.swift"):
        (clone / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, clone / name)
    if "$Format" not in (clone / script).read_text():
        pytest.skip("this source tree was itself unpacked from an archive")

    def git(*words):
        return subprocess.check_output(
            ["git", "-C", clone, "-c", "user.name=t", "-c", "user.email=t@localhost", *words]
        )

    def stamp(tree, commit=""):
        subprocess.run([tree / script, binary], env={**os.environ, "MERIDIAN_COMMIT": commit}, check=True)
        return re.search(r"\(commit (.*)\)", version(binary))[1]

    # Without Git, the script succeeds and changes nothing.
    assert f"(commit {stamp(clone)})" in version(BINARY)
    git("init", "-q")
    git("add", ".")
    git("commit", "-qm", "first")
    head = git("rev-parse", "HEAD").decode()[:12]
    assert stamp(clone) == head
    (clone / "Package.swift").write_text("")
    assert stamp(clone) == f"{head}-dirty"
    assert stamp(clone, "v2") == "v2"
    unpacked.mkdir()
    subprocess.run(["tar", "-xC", unpacked], input=git("archive", "HEAD"), check=True)
    assert stamp(unpacked) == head
    with pytest.raises(subprocess.CalledProcessError):
        stamp(clone, "x" * 49)
