"""Helpers for the tests that run real containers. scripts/test-compose.sh runs these tests."""

import os
import subprocess

from topology import ROOT

IMAGE = os.environ["MERIDIAN_IMAGE"]
# The health checks of 20 containers would starve a small machine. mesh.sh and site.sh run a check when they wait for it.
os.environ.setdefault("HEALTH_INTERVAL", "120s")


def call(*command, cwd=ROOT, env=None, codes=(0,), merged=False):
    """Runs a command and returns its standard output, followed by its standard error if `merged` is set."""
    ended = subprocess.run(
        list(map(str, command)), cwd=cwd, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=900
    )
    assert ended.returncode in codes, f"{command}: {ended.returncode}\n{ended.stdout[-5000:]}{ended.stderr[-5000:]}"
    return (ended.stdout + (ended.stderr if merged else "")).strip()


def docker_objects(pattern, networks=True):
    """The names of the containers, volumes and networks that match a regular expression."""
    listings = (
        ["ps", "-a", "--format={{.Names}}"],
        ["volume", "ls", "--format={{.Name}}"],
        ["network", "ls", "--format={{.Name}}"],
    )[: None if networks else 2]
    return [name for listing in listings for name in call("docker", *listing, "-f", f"name={pattern}").split()]


def is_stuck(name):
    """Whether Docker refuses to remove a network without containers, which it can do until it restarts (moby/moby#42119)."""
    attached = call("docker", "network", "inspect", "-f", "{{len .Containers}}", name, codes=(0, 1))
    return attached == "0" and "has active endpoints" in call(
        "docker", "network", "rm", name, codes=(0, 1), merged=True
    )


def leftovers(pattern):
    """What a teardown should have removed, and has not."""
    return [name for name in docker_objects(pattern) if not is_stuck(name)]
