"""Failover drills under load.

`make drills` raises the load, adds a region of several brokers, runs Java in every drill, and shows the figures.
"""

import itertools
import json
import time

import pytest
import requests
from drills import IS_FULL, NAMESPACE, SUBSCRIPTIONS, Drill, run_and_kill
from guarded import bearer
from meridian import eventually
from verification import verify

pytestmark = pytest.mark.parametrize(
    "is_cluster", [False, True] if IS_FULL else [False], ids=lambda is_cluster: "cluster" if is_cluster else "single"
)


def exported(drill):
    """The numbers in the divergence, by application."""
    file = drill.directory / "late.jsonl"
    (region,) = eventually(lambda: drill.failover("divergence --export", file), within=60)["regions"]
    lines = [json.loads(line) for line in file.read_text().splitlines()]
    assert len(lines) == sum(topic["messages"] for topic in region["topics"])
    return {
        application: {int(line["payload"]) for line in lines if line["topic"].startswith(application.topic)}
        for application in drill.applications
    }


def quorum_is_reported(drill):
    answer = requests.get(drill.admin_urls["eu"] + "/meridian/v1/mesh/reports", headers=bearer(drill.token), timeout=30)
    return answer.json()["others"][0]["status"]["quorums"][0]["topicsNotInForce"] == 0


def await_late_messages(drill, application, late, before):
    """Each arrives once, and no consumer skips it. A message that was also resent to `eu` may be stored twice."""
    after = eventually(lambda: late <= set(stored := drill.stored(application, "eu")) and stored, within=60)
    added = after - before
    assert set(added) <= late and set(added.values()) == {1}
    application.await_all(application.numbers("receipt"), *SUBSCRIPTIONS)


def test_planned_failover_and_failback(tmp_path, is_cluster):
    with Drill(tmp_path, is_cluster) as drill:
        drill.start_applications(with_java=True)
        for target in ("eu", "us"):
            done = drill.failover(f"run --to {target} --yes")
            assert (done["home"]["region"], done["loss"]) == (target, [])
            drill.serves_only(target)
        for result in drill.finish("planned failover and failback", "us"):
            assert not result.lost and not result.duplicates
            assert result.pause < 3 or not IS_FULL
        verify(NAMESPACE, "--data", drill.data)


def test_the_active_region_is_killed_with_a_quorum_of_two(tmp_path, is_cluster):
    with Drill(tmp_path, is_cluster) as drill:
        drill.failover("run --to us --yes")
        drill.cli(f"namespaces set-replication-quorum {NAMESPACE} --regions 2")
        drill.start_applications(polling=True, with_java=True)
        eventually(lambda: quorum_is_reported(drill))
        # The cut discards what is in flight, and `us` stays silent instead of refusing connections.
        drill.cli("mesh wan us eu --cut")
        drill.kill("us")
        output = drill.cli(f"failover run {NAMESPACE} --to eu --force --yes --timeout 3s")
        assert "2 regions store all acknowledged messages." in output
        drill.cli(output.splitlines()[-1].split(": meridian ")[1])
        drill.serves_only("eu")
        for result in drill.finish("killed with a quorum of two", "eu"):
            assert not result.lost
        drill.cli("mesh wan us eu --heal")
        drill.up()
        verify(NAMESPACE, "--data", drill.data)


def test_the_active_region_is_killed_without_a_quorum(tmp_path, is_cluster):
    with Drill(tmp_path, is_cluster) as drill:
        drill.failover("run --to us --yes")
        drill.start_applications(polling=True)
        drill.cli("mesh wan us eu --cut")
        drill.flows()
        drill.kill("us")
        (announced,) = drill.failover("run --to eu --force --yes --timeout 3s")["loss"]
        assert "unreplicated" not in announced
        drill.serves_only("eu")
        results = drill.finish("killed without a quorum", "eu")
        before = {application: drill.stored(application, "eu") for application in drill.applications}
        for result in results:
            receipts = [result.application.events["receipt"][number][0] for number in result.lost]
            assert receipts and announced["unknownSinceMs"] <= 1000 * min(receipts)

        drill.cli("mesh wan us eu --heal")
        drill.up()
        drill.cli(f"produce {NAMESPACE}/returned x --context us")
        assert json.loads(drill.cli(f"topics stats {NAMESPACE}/returned --json --context eu"))["msgInCounter"] == 1
        late = exported(drill)
        for application, _, lost, _ in results:
            assert lost <= late[application]
            await_late_messages(drill, application, late[application], before[application])
        verify(NAMESPACE, "--data", drill.data)


def test_the_link_is_cut_with_both_regions_alive(tmp_path, is_cluster):
    with Drill(tmp_path, is_cluster, admin_from=None) as drill:
        drill.start_applications()
        drill.cli("mesh wan us eu --cut")
        refused = drill.cli(f"failover run {NAMESPACE} --to eu --yes --ignore-problems --max-wait 100ms", code=1)
        assert "The failover was cancelled" in refused
        drill.serves_only("us")

        drill.since = time.time()
        (announced,) = drill.failover("run --to eu --force --hold --yes")["loss"]
        drill.serves_only("eu")
        drill.cli("mesh wan us eu --heal")
        drill.flows()
        results = drill.finish("link cut, messages held", "eu")
        late = exported(drill)
        assert all(result.lost and result.lost == late[result.application] for result in results)
        assert announced["unreplicated"]["messages"] >= sum(len(result.lost) for result in results)

        before = {application: drill.stored(application, "eu") for application in drill.applications}
        drill.failover("divergence --deliver")
        for application in drill.applications:
            await_late_messages(drill, application, late[application], before[application])
        verify(NAMESPACE, "--data", drill.data)


def test_the_command_is_killed_at_each_step(tmp_path, is_cluster):
    with Drill(tmp_path, is_cluster, admin_from=None) as drill:
        drill.start_applications()
        steps = set()
        for changes, target in enumerate(itertools.cycle(["eu", "us"]), 1):
            if not run_and_kill(drill, target, changes):
                break
            steps.add(drill.failover("status")["home"].get("transition", {"step": "activated"})["step"])
            home = drill.failover(f"run --to {target} --yes")["home"]
            assert (home["region"], home["epoch"]) == (target, changes) and "transition" not in home
            drill.serves_only(target)
        assert steps == {"draining", "movingSubscriptions", "activated"}
        drill.serves_only(target)
        for result in drill.finish(f"command killed at {changes - 1} points", target):
            assert not result.lost and not result.duplicates
        verify(NAMESPACE, "--data", drill.data)
