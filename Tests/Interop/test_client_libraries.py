"""Java, Python, Go and Rust with the printed settings, through every kind of failover. `make drills` runs all cases and steps."""

import contextlib
import os
import re
import signal
import subprocess

import pytest

from drills import IS_FULL
from libraries import BALANCER_LACKS, MISSING
from library_drill import LANGUAGES, NAMESPACE, PROXIES, LibraryDrill
from processes import run
from topology import ROOT

# So many processes can lose a lease on a busy machine, so only the drills have elections.
QUICK_CASES = ["shared-manual", "proxies-manual"]
CASES = [*QUICK_CASES, "shared-automatic", "proxies-automatic", "brokers-automatic", "brokers-manual"]


@pytest.mark.parametrize("case", CASES if IS_FULL else QUICK_CASES)
def test_every_library_follows(case, tmp_path):
    if "shared" in case and BALANCER_LACKS:
        pytest.skip(f"needs {BALANCER_LACKS}")
    with LibraryDrill(tmp_path, case) as drill:
        drill.prepare()
        with drill.step("start", drill.us):
            drill.start_applications(drill.us)
        if not drill.is_shared:
            check_advice(drill)
        (run_all_steps if IS_FULL else run_quick_steps)(drill, drill.us, drill.eu)
        drill.finish(drill.applications)
    if lacks := [f"{language} needs {lack}" for language, lack in MISSING.items() if lack]:
        pytest.skip(f"passed only with {', '.join(LANGUAGES)}: {'; '.join(lacks)}")


def run_quick_steps(drill, us, eu):
    move(drill, "planned failover", eu)
    if not drill.is_shared:
        stop_proxy(drill, eu, PROXIES[1])
    lose(drill, eu, us)
    drill.bring_back(eu)


def run_all_steps(drill, us, eu):
    if drill.has_proxies:
        # HAProxy and the providers may use either.
        for proxy in PROXIES:
            stop_proxy(drill, us, proxy)
        # The clients have all moved to the first.
        with silence(drill, us):
            with us.frozen(PROXIES[0]), drill.step("silent proxy", us):
                pass
            us.await_serving()
    lose_standby(drill, "lost standby", us, eu)
    move(drill, "planned failover", eu)
    move(drill, "failback", us)
    # Java and Go may now use the URL of TOPIC_MIGRATED, which has both regions.
    lose_standby(drill, "lost standby after a move", us, eu)
    move(drill, "second planned failover", eu)
    if drill.is_automatic:
        with silence(drill, eu):
            drill.await_standby(us)
            with eu.frozen(), drill.step("frozen active region", us):
                pass
            drill.await_standby(eu)
            if drill.has_proxies:
                with drill.isolated(us), drill.step("dropped packets, damped", eu):
                    pass
            else:
                move(drill, "third planned failover", eu)
    rotate_ca(drill, eu, us)
    lose(drill, eu, us)
    with drill.step("start while a region is down", us):
        drill.start_applications(us)
    if not drill.is_automatic:
        drill.bring_back(eu)


@contextlib.contextmanager
def silence(drill, active_afterwards):
    """Rust takes part only through a shared address. By itself, it needs 150 s to give up on each silent connection."""
    absent = [] if drill.is_shared else ["rust"]
    drill.finish([one for one in drill.applications if one.language in absent])
    yield
    drill.start_applications(active_afterwards, absent)


def check_advice(drill):
    warnings = drill.client_config("--address=other.meridian.test")["warnings"]
    assert len(warnings) >= 2 and all("EXTRA_CERT_NAMES" in text for text in warnings), warnings
    plan = drill.cli("failover plan", "--to=eu")
    assert ("pulsar-rs" in plan) == ("rust" in LANGUAGES) and "Pulsar Go" not in plan, plan


def move(drill, title, target):
    drill.await_standby(target)
    with drill.step(title, target):
        drill.move(target)


def stop_proxy(drill, active, proxy):
    """With eight partitions, a lookup that names a random proxy would fail the subscription."""
    with drill.step(f"stopped {proxy}", active):
        active.end(proxy, signal.SIGTERM)
    drill.finish(drill.start_applications(active, ["go", "rust"], partitions=8))
    if not drill.is_shared:
        (live,) = (host for name, host in active.hosts.items() if name != proxy)
        drill.finish(drill.start_applications(active, ["go", "rust"], partitions=8, url=f"pulsar+ssl://{live}"))
    active.launch(proxy)


def lose_standby(drill, title, active, standby):
    drill.await_standby(standby)
    with drill.step(title, active):
        standby.down()
    standby.launch()


def lose(drill, active, standby):
    drill.await_standby(standby)
    for one in drill.applications:
        one.await_delivery()
    with drill.step("lost active region", standby):
        active.down()
        if not drill.is_automatic:
            drill.cli("failover run", f"--to={standby.name} --yes --force --context={standby.name}")


def rotation_advice(site):
    """What `site.sh rotate add ca` prints."""
    script = 'source "$0"; is_witness() { false; }; print_rotation_steps add ca'
    command = ["bash", "-c", script, ROOT / "docker/credentials.sh"]
    return subprocess.check_output(command, env=os.environ | {"region": site.name}, text=True)


def rotate_ca(drill, active, standby):
    """The standby gets a new CA, which no client needs before the next failover."""
    drill.await_standby(standby)
    with drill.step("CA rotation", active):
        standby.rotate("add")
        drill.print_settings()
        advice = rotation_advice(standby)
        assert "Reload HAProxy" in advice, advice
        if drill.balancer:
            drill.balancer.reload(standby.name)
        (restart,) = re.findall(r"^Restart .*", advice, re.MULTILINE)
        languages = [language for language in LANGUAGES if re.search(rf"\b{language.title()}\b", restart)]
        drill.finish([one for one in drill.applications if one.language in languages])
        drill.start_applications(active, languages)
        standby.rotate("retire")


@pytest.mark.parametrize(
    "option, error",
    [
        ("--language=perl", "expected one of java, python, go, node"),
        ("--address=pulsar://one:6650", "without a scheme"),
        ("--address=one:0", "port from 1 to 65535"),
    ],
)
def test_invalid_options_are_refused(option, error):
    assert error in run("failover", "client-config", NAMESPACE, option, code=64)
