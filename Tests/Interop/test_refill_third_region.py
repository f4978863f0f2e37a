"""A region gets its own messages back from a second one, while a third has never received them."""

import os
import subprocess

import pytest
from auto_drills import TIMEOUT, AutoDrill, Voters
from meridian import BINARY, eventually
from test_copy_audit import assert_backlog, await_lag, await_replicated, publish, restore_snapshot, take_snapshot
from test_mesh_rebuild import destroy


@pytest.fixture
def drill(tmp_path):
    with Voters(tmp_path, ("us", "eu", "ap")) as voters, AutoDrill(voters, "third", options=None) as drill:
        yield drill


def await_entries(drill, region, count, interval=0.1):
    path = f"persistent/{drill.namespace}/t/internalStats"
    eventually(lambda: drill.voters[region].admin("GET", path)["numberOfEntries"] == count, TIMEOUT, interval)


def refill(drill, region, *options):
    command = ("replication", "refill", f"{drill.namespace}/t", f"--region={region}", "--yes", *options)
    eventually(lambda: drill.voters.run(*command, "--dry-run"), TIMEOUT, 0.5)
    return " ".join(drill.voters.run(*command).split())


def publish_without_ap(drill, numbers):
    await_entries(drill, "ap", numbers[0])
    drill.voters.ap.kill()
    publish(drill, "t", numbers)
    await_replicated(drill, "t", numbers[-1] + 1)


def restore_us(drill):
    publish(drill, "t", range(3))
    await_entries(drill, "ap", 3)
    take_snapshot(drill.voters.us)
    publish_without_ap(drill, range(3, 6))
    restore_snapshot(drill.voters.us)
    drill.voters.ap.start()
    await_lag(drill, "us lacks messages that it published")


def assert_repaired(drill, count=6):
    drill.await_ok()
    drill.cli("verify")
    drill.cli("failover run", "--to=ap --yes")
    assert_backlog(drill, "ap", "t", range(count))


def test_replacing_the_restored_origin_puts_the_third_region_in_doubt(drill):
    restore_us(drill)
    output = refill(drill, "us", "--replace")
    assert "ap lacks messages that us published" in output and "--region ap --replace" in output
    assert "ap lacks messages" in drill.cli("failover plan", "--to=ap", code=1)
    await_lag(drill, "--region ap --replace")
    refill(drill, "ap", "--replace")
    assert_repaired(drill)


def test_after_rebuilding_the_restored_origin_lag_counts_what_the_third_region_lacks(drill):
    restore_us(drill)
    destroy(drill.voters.us)
    drill.voters.us.start()
    assert "ap lacks messages that us published" in drill.cli("replication refill", "--region=us --yes")
    await_lag(drill, "ap is missing 3 messages")
    drill.cli("failover plan", "--to=ap", code=1)
    drill.cli("replication refill", "--region=ap --yes")
    assert_repaired(drill)


@pytest.mark.parametrize("is_down", [True, False])
def test_a_region_that_the_refill_omits_gets_a_gap(drill, is_down):
    take_snapshot(drill.voters.us)
    publish(drill, "t", range(3))
    publish_without_ap(drill, range(3, 6))
    restore_snapshot(drill.voters.us)
    if not is_down:
        drill.voters.ap.start()
    refill(drill, "us", "--without=ap")
    publish(drill, "t", [6])
    if is_down:
        drill.voters.ap.start()
    await_lag(drill, "ap is permanently missing messages from us")
    await_lag(drill, "--region ap --replace")
    refill(drill, "ap", "--replace")
    assert_repaired(drill, 7)


def test_the_omitted_region_gets_its_gap_although_the_origin_restarts_in_the_refill(drill):
    take_snapshot(drill.voters.us)
    publish(drill, "t", range(3))
    publish_without_ap(drill, range(3, 6))
    restore_snapshot(drill.voters.us)
    drill.voters.ap.start()
    command = ("replication", "refill", f"{drill.namespace}/t", "--region=us", "--without=ap", "--yes")
    eventually(lambda: drill.voters.run(*command, "--dry-run"), TIMEOUT, 0.5)
    with subprocess.Popen([BINARY, *command], env=os.environ | drill.voters.environment) as process:
        try:
            await_entries(drill, "us", 6, interval=0.01)
        finally:
            process.kill()
    drill.voters.us.kill()
    drill.voters.us.start()
    path = f"persistent/{drill.namespace}/t/stats"
    eventually(lambda: drill.voters.us.admin("GET", path)["replication"]["ap"]["connected"], TIMEOUT)
    drill.voters.run(*command)
    await_lag(drill, "ap is permanently missing messages from us")
    refill(drill, "ap", "--replace")
    assert_repaired(drill)


@pytest.mark.parametrize("is_down", [True, False])
def test_a_complete_region_that_the_refill_omits_gets_no_gap(drill, is_down):
    publish(drill, "t", [0], "eu")
    await_entries(drill, "us", 1)
    drill.await_ok()
    take_snapshot(drill.voters.us)
    publish(drill, "t", range(1, 6))
    await_replicated(drill, "t", 6)
    await_entries(drill, "ap", 6)
    if is_down:
        drill.voters.ap.kill()
    restore_snapshot(drill.voters.us)
    refill(drill, "us", "--replace", "--without=ap")
    if is_down:
        drill.voters.ap.start()
    publish(drill, "t", [6])
    await_entries(drill, "ap", 7)
    assert_repaired(drill, 7)


@pytest.mark.parametrize("is_rebuilt", [False, True])
def test_a_region_that_has_started_late_is_not_put_in_doubt(drill, is_rebuilt):
    drill.cli("replication disable", "--regions=ap")
    publish(drill, "t", range(3))
    await_replicated(drill, "t", 3)
    drill.cli("replication enable", "--regions=us,eu,ap --start-at=latest")
    drill.await_ok()
    publish(drill, "t", [3])
    await_entries(drill, "ap", 1)
    await_replicated(drill, "t", 4)
    if is_rebuilt:
        destroy(drill.voters.us)
        drill.voters.us.start()
    output = drill.cli("replication refill", "--region=us --yes") if is_rebuilt else refill(drill, "us", "--replace")
    assert "Unless it was added later" in " ".join(output.split())
    drill.await_ok()


def test_a_refill_withdraws_the_gap_of_a_deleted_copy_that_had_only_restored_messages(drill):
    publish(drill, "t", range(6))
    await_replicated(drill, "t", 6)
    await_entries(drill, "ap", 6)
    refill(drill, "us", "--replace")
    drill.voters.ap.admin("DELETE", f"persistent/{drill.namespace}/t?force=true")
    await_lag(drill, "deleted in ap")
    refill(drill, "ap", "--replace")
    assert_repaired(drill)
