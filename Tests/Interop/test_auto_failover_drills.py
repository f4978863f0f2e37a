"""Drills of automatic failover, in which nobody types a command. Each prints its figures, and none asserts a time.

`make drills` runs all of them, and adds Java to each.
"""

import shutil
import time

import pytest
from auto_drills import FAULT_SECONDS, TIMEOUT, WITNESS, AutoDrill, Voters
from drills import CLIENTS, IS_FULL
from meridian import eventually

LANGUAGES = list(CLIENTS) if IS_FULL else ["python"]
full_only = pytest.mark.skipif(not IS_FULL, reason="runs in `make drills`")


@pytest.fixture(scope="module")
def voters(tmp_path_factory):
    with Voters(tmp_path_factory.mktemp("voters")) as voters:
        yield voters


def check_no_failover(drill, title):
    drill.flows(FAULT_SECONDS)
    for figures in drill.finish(title, "us"):
        assert not figures.duplicates


def test_the_active_region_is_killed(voters):
    with AutoDrill(voters, "killed") as drill:
        drill.start_applications(*CLIENTS)
        with drill.killed("us"):
            drill.finish("region killed", drill.await_failover())
            assert drill.state("eu")["eligibleStandbys"] == []
            screen = drill.lag()
            assert "eu has taken over from us with every acknowledged message" in screen[:100], screen
            assert "far larger" not in screen
        drill.check_recovery("eu")
        assert "stopped renewing its lease" in (voters.eu.directory / "audit").read_text()
        drill.disable()


def test_the_packets_of_the_active_region_are_dropped(voters):
    with AutoDrill(voters, "dropped") as drill:
        drill.start_applications(*LANGUAGES, "python-local")
        *remote, local = drill.applications
        with drill.isolated("us"):
            drill.await_failover()
            first_after = len(local.events["sent"]) + 1
            drill.finish("packets dropped", "eu", remote)
            # This application still reaches `us`, which must neither acknowledge nor deliver its messages.
            assert len(local.events["sent"]) > first_after
            for kind in ("receipt", "cumulative", "shared"):
                assert max(local.numbers(kind)) < first_after, kind
            assert local.numbers("receipt") <= set(drill.stored(local, "eu"))
        drill.finish("packets dropped, until the network healed", "eu", [local])
        drill.check_recovery("eu")
        # `us` has withdrawn the messages that got no receipt, so `eu` has only the copies that were sent again.
        for one in drill.applications:
            assert [number for number, count in drill.stored(one, "eu").items() if count > 1] == [], one.name
        drill.disable()


def test_the_active_region_is_frozen_and_wakes_up(voters):
    with AutoDrill(voters, "frozen") as drill:
        drill.start_applications(*LANGUAGES, "python-local")
        *remote, local = drill.applications
        with drill.frozen("us"):
            drill.await_failover()
            drill.finish("region frozen", "eu", remote)
        # `us` wakes up with this application's messages in its sockets, and with a lease that has expired.
        assert not drill.is_active("us")
        drill.finish("region frozen, until it woke up", "eu", [local])
        drill.check_recovery("eu")
        drill.disable()


@pytest.mark.parametrize(
    "source, destination",
    [
        ("eu", "us"),
        *[
            pytest.param(*pair, marks=full_only)
            for pair in [("us", "eu"), ("us", WITNESS), (WITNESS, "us"), ("eu", WITNESS), (WITNESS, "eu")]
        ],
    ],
)
def test_one_direction_of_a_link_is_cut(voters, source, destination):
    with AutoDrill(voters, f"cut-{source}-{destination}") as drill:
        drill.start_applications(*LANGUAGES)
        with drill.dropping((source, destination)):
            check_no_failover(drill, f"cut from {source} to {destination}")
            if WITNESS not in (source, destination):
                assert drill.state(WITNESS)["eligibleStandbys"] == []
        drill.check_recovery("us")
        drill.disable()


@full_only
def test_the_active_region_can_send_but_not_hear(voters):
    with AutoDrill(voters, "deaf") as drill:
        drill.start_applications(*LANGUAGES)
        with drill.dropping(("eu", "us"), (WITNESS, "us")):
            drill.finish("region deaf", drill.await_failover())
        drill.check_recovery("eu")
        drill.disable()


@full_only
def test_a_standby_that_lacks_messages_is_not_elected(voters):
    with AutoDrill(voters, "behind") as drill:
        drill.start_applications(*LANGUAGES)
        with drill.killed("eu"):
            drill.flows()
            voters.us.kill()
        try:
            # After its start, `eu` waits for as long as a promise lasts before it may stand for election.
            deadline = time.monotonic() + 2 * FAULT_SECONDS
            while time.monotonic() < deadline:
                assert not drill.is_active("eu")
                time.sleep(0.25)
        finally:
            voters.us.start()
        drill.finish("standby lost, then the active region until it returned", "us")
        drill.check_recovery("us")
        drill.disable()


@full_only
@pytest.mark.parametrize("loses_disk", [False, True], ids=["restart", "disk"])
def test_the_witness_is_lost(voters, loses_disk):
    with AutoDrill(voters, "no-disk" if loses_disk else "no-witness") as drill:
        drill.start_applications(*LANGUAGES)
        with drill.killed(WITNESS):
            check_no_failover(drill, "witness lost with its disk" if loses_disk else "witness lost")
            assert drill.state("us")["silentVoters"] == [WITNESS]
            if loses_disk:
                shutil.rmtree(voters.witness.directory / "data")
        if loses_disk:
            for region in voters.regions:
                voters.join(region, WITNESS)
            eventually(lambda: "enrolled" in drill.decisions(WITNESS), TIMEOUT, what="the witness is enrolled")
        drill.check_recovery("us")
        # Its vote counts again.
        with drill.killed("us"):
            drill.await_failover()
        drill.check_recovery("eu")
        drill.disable()


@full_only
def test_one_of_three_regions_is_lost(tmp_path):
    with Voters(tmp_path, ("us", "eu", "ap")) as voters, AutoDrill(voters, "three", options="") as drill:
        drill.start_applications(*LANGUAGES)
        # Only `ap` has the last messages, so `eu` must collect them or leave the election to `ap`.
        with drill.dropping(("us", "eu")):
            drill.flows()
            with drill.killed("us"):
                winner = drill.await_failover()
                drill.finish(f"one of three regions lost, {winner} elected", winner)
        drill.check_recovery(winner)
        drill.disable()
