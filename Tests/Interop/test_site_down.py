"""`site.sh down` against a Docker whose `compose down` fails. Tests/Compose covers the real Docker."""

import os
import subprocess

import pytest

from topology import ROOT

STUCK = "error while removing network: network meridian-site-us_region id 1 has active endpoints"
DOCKER = """#!/bin/sh
case "$*" in
  compose*" down"*) echo >>"$WORK/attempts"; [ "$(wc -l <"$WORK/attempts")" -gt "$FAILURES" ] || { echo "$ERROR" >&2; exit 1; } ;;
  compose*"config --volumes") printf 'ledgers-1\\ngrafana\\nauthority\\n' ;;
  "ps "*) printf %s "$CONTAINERS" ;;
  "volume inspect -f "*.Options*) printf %s "$PLACED" ;;
  "run "*) exit 125 ;;
  "network ls "*) printf 'meridian-site-us_region\\nmeridian-site-us_edge\\n' ;;
  "network rm "*_region | "volume inspect "*_grafana) exit 1 ;;
  "network rm "* | "volume rm "*) echo "${3#meridian-site-us_}" >>"$WORK/removed" ;;
esac
"""


@pytest.fixture
def down(tmp_path):
    """Returns the ended command, what it removed without Compose, and whether the site's settings remain."""
    (tmp_path / "docker").write_text(DOCKER)
    (tmp_path / "docker").chmod(0o755)
    (tmp_path / "site.env").write_text("REGION=us\n")
    (tmp_path / "removed").touch()

    def run(*flags, error=STUCK, failures=2, containers="", placed=""):
        environment = os.environ | {
            "PATH": f"{tmp_path}:{os.environ['PATH']}",
            "SITE_DIR": str(tmp_path),
            "WORK": str(tmp_path),
            "ERROR": error,
            "FAILURES": str(failures),
            "CONTAINERS": containers,
            "PLACED": placed,
        }
        command = [ROOT / "docker/site.sh", "down", *flags]
        ended = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
        return ended, (tmp_path / "removed").read_text().split(), (tmp_path / "site.env").exists()

    return run


def test_a_stuck_network_does_not_keep_the_data(down):
    ended, removed, has_settings = down("-v")
    assert (ended.returncode, removed, has_settings) == (0, ["edge", "ledgers-1", "authority"], False)
    assert "kept the network meridian-site-us_region" in ended.stderr


def test_volumes_stay_without_the_flag(down):
    ended, removed, has_settings = down()
    assert (ended.returncode, removed, has_settings) == (0, ["edge"], True)


def test_a_volume_on_another_disk_is_not_left_to_compose(down, tmp_path):
    ended, removed, _ = down(failures=0, placed="meridian-site-us_ledgers-2")
    assert (ended.returncode, removed) == (0, [])
    declared = '  ledgers-2: { external: true, name: "meridian-site-us_ledgers-2" }'
    assert [line for line in (tmp_path / "compose.yaml").read_text().splitlines() if "external" in line] == [declared]


def test_a_lost_disk_does_not_keep_the_keys(down):
    ended, removed, has_settings = down("-v", failures=0, placed="meridian-site-us_ledgers-2")
    assert (ended.returncode, removed, has_settings) == (0, ["ledgers-2"], False)
    assert "its files stay on their disk" in ended.stderr


def test_a_transient_failure_is_retried(down):
    ended, removed, has_settings = down("-v", error="removal of the container is already in progress", failures=1)
    assert (ended.returncode, ended.stderr, removed, has_settings) == (0, "", [], False)


@pytest.mark.parametrize(("error", "containers"), [("the disk is full", ""), (STUCK, "0123abcd")])
def test_other_failures_delete_nothing(down, error, containers):
    ended, removed, has_settings = down("-v", error=error, containers=containers)
    assert (ended.returncode, removed, has_settings) == (1, [], True)
    assert error in ended.stderr
