"""The order in which site.sh stops a site, and what it says, against a fake Docker. Tests/Compose covers the real one."""

import contextlib
import json
import os
import pty
import re
import signal
import subprocess

import pytest

from topology import ROOT

# A container's ID is the name of its service. $HOST/running lists those that run, and $HOST/NAME.log is a log.
DOCKER = """#!/bin/sh
cd "$WORK/$HOST"
case "$*" in
  "ps --all "*) sed 's/.*/& &/' created ;;
  "ps --format {{.ID}}"*) sed 's/.*/& &/' running ;;
  "logs "*) cat "$5.log" 2>/dev/null ;;
  "start "*) echo "$HOST $*" >>../calls ;;
  "stop "*)
    echo "$HOST $*" >>../calls
    [ ! -e "$2.fails" ] || { echo "$2 is stuck"; exit 1; }
    for name; do sed -i "/^$name$/d" running; done ;;
  compose*" down"*) echo "$HOST down" >>../calls ;;
esac
"""
SSH = '#!/bin/sh\nwhile [ "$1" = -o ]; do shift 2; done\nexport HOST="$1"; shift; exec bash -c "$*"\n'
ONE_HOST = {"a": "renewal etcd-1 bookie-1 broker-1 broker-2 proxy"}
TWO_HOSTS = {"a": "proxy broker-1 bookie-1 etcd-1", "b": "etcd-2 broker-2"}
UNIT = (ROOT / "docker/meridian-site@.service").read_text()


class Site:
    def __init__(self, directory, hosts):
        self.directory, self.settings = directory, directory / "site.env"
        for name, script in (("docker", DOCKER), ("ssh", SSH)):
            (directory / name).write_text(script)
            (directory / name).chmod(0o755)
        for host, services in hosts.items():
            (directory / host).mkdir()
            for name in ("created", "running"):
                (directory / host / name).write_text("".join(f"{service}\n" for service in services.split()))
        members = ",".join(f"{name}@{host}" for host, names in hosts.items() for name in names.split())
        self.settings.write_text(
            "REGION=us\nADVERTISED_ADDRESS=a\n" + (f"MEMBERS={members}\n" if len(hosts) > 1 else "")
        )
        (directory / "calls").touch()
        variables = {"PATH": f"{directory}:{os.environ['PATH']}", "SITE_DIR": directory, "WORK": directory, "HOST": "a"}
        self.environment = os.environ | variables

    calls = property(lambda self: (self.directory / "calls").read_text().splitlines())

    def log(self, broker, second, namespace, outcome, is_json=False):
        line = f"now info us: namespace={namespace} outcome={outcome} [FailoverService] handover before stopping"
        if is_json:
            fields = {"message": "handover before stopping", "namespace": namespace, "outcome": outcome}
            line = json.dumps({"level": "info", **fields, "process": "us"}, separators=(",", ":"))
        with open(self.directory / f"{broker}.log", "a") as file:
            print(f"2027-01-01T00:00:0{second}Z {line}", file=file)

    def run(self, *arguments):
        options = {"stdin": subprocess.DEVNULL, "capture_output": True, "text": True, "timeout": 120}
        ended = subprocess.run([ROOT / "docker/site.sh", *arguments], env=self.environment, **options)
        assert ended.returncode == 0, ended.stderr
        return ended.stdout.splitlines()

    def run_unit(self, key):
        return self.run(*re.search(rf"^{key}=.* meridian/docker/site.sh (.*)", UNIT, re.M)[1].split())


@pytest.mark.parametrize("is_json", [False, True])
def test_down_stops_the_brokers_first_and_reports_the_handover(tmp_path, is_json):
    site = Site(tmp_path, ONE_HOST)
    site.log("a/broker-2", 1, "acme/orders", "not handed over: no standby is eligible", is_json)
    site.log("a/broker-1", 2, "acme/orders", "not handed over: the handover did not finish in time", is_json)
    site.log("a/broker-2", 1, "acme/stock", "not handed over: eu is stopping", is_json)
    site.log("a/broker-1", 2, "acme/stock", "handed over to ap", is_json)
    assert site.run("down") == [
        "us: acme/orders not handed over: no standby is eligible",
        "us: acme/stock handed over to ap",
        "us: stopped",
    ]
    assert site.calls == ["a stop broker-1 broker-2", "a down"]


def test_a_site_stops_without_a_handover(tmp_path):
    site = Site(tmp_path, ONE_HOST)
    (tmp_path / "a/broker-1.fails").touch()
    assert site.run("down") == ["us: stopped"]
    (tmp_path / "a/running").write_text("proxy\n")
    assert site.run("down") == ["us: nothing handed over: no broker is running", "us: stopped"]


def test_every_host_keeps_its_storage_until_the_last_broker_has_stopped(tmp_path):
    site = Site(tmp_path, TWO_HOSTS)
    site.log("a/broker-1", 1, "acme/orders", "handed over to eu")
    assert site.run("down")[0] == "us: acme/orders handed over to eu"
    assert site.calls == ["b stop broker-2", "a stop broker-1", "b down", "a down"]


def test_the_unit_stops_and_starts_only_its_own_host(tmp_path):
    site = Site(tmp_path, TWO_HOSTS)
    (tmp_path / "ssh").write_text('#!/bin/sh\necho ssh >>"$WORK/calls"\n')
    assert site.run_unit("ExecStop") == ["us: stopped on a"]
    site.run_unit("ExecStart")
    assert site.calls == [
        "a stop broker-1",
        "a stop proxy bookie-1",
        "a stop etcd-1",
        "a start etcd-1 bookie-1 broker-1 proxy",
    ]


def test_a_site_that_is_down_stays_down_at_boot(tmp_path):
    site = Site(tmp_path, {"a": ""})
    assert "no containers to start" in site.run_unit("ExecStart")[0]
    assert site.calls == []


@pytest.mark.parametrize("is_interrupted", [True, False])
def test_a_deletion_waits_on_a_terminal(tmp_path, is_interrupted):
    site = Site(tmp_path, ONE_HOST)
    # It waits for a line instead of the clock.
    (tmp_path / "sleep").write_text('#!/bin/sh\necho "sleeping for $1" && read -r line\n')
    (tmp_path / "sleep").chmod(0o755)
    ours, theirs = pty.openpty()
    # A test runner in the background ignores SIGINT, and a shell cannot trap a signal that was ignored when it started.
    command = ["env", "--default-signal=INT", ROOT / "docker/site.sh", "down", "-v"]
    streams = dict.fromkeys(("stdin", "stdout", "stderr"), theirs)
    process = subprocess.Popen(command, env=site.environment, start_new_session=True, **streams)
    os.close(theirs)
    with open(ours, "r+b", buffering=0) as terminal:
        shown = b""
        while b"sleeping for 10\r" not in shown:
            shown += terminal.read(4096)
        assert all(text in shown.decode() for text in ("deletes us on a", "all messages", "CA", str(tmp_path)))
        if is_interrupted:
            os.killpg(process.pid, signal.SIGINT)
        else:
            terminal.write(b"\n")
        with contextlib.suppress(OSError):
            while more := terminal.read(4096):
                shown += more
    assert process.wait(120) == (130 if is_interrupted else 0)
    assert (site.settings.exists(), site.calls == [], b"nothing was" in shown) == (is_interrupted,) * 3
