"""A standby that discards or deletes what the active region's consumers still need is reported, and stops a failover."""

# ruff: noqa: F811

import json

import pytest
from auto_drills import TIMEOUT, AutoDrill, Voters
from meridian import eventually
from test_copy_audit import assert_backlog, await_lag, await_unloaded, backlog, consume, publish, voters  # noqa: F401


def test_discards_are_reported_and_a_refill_does_not_hide_them(voters):
    with AutoDrill(voters, "discards", "") as drill:
        publish(drill, "t", range(30))
        voters.eu.admin("DELETE", f"persistent/{drill.namespace}/t/truncate")
        await_lag(drill, "eu has discarded a backlog")
        assert "eu lacks nothing besides what the audit reports" in " ".join(drill.lag().split())
        assert drill.state("us")["eligibleStandbys"] == ["eu"]

        def is_trimmed():
            # Only closed ledgers are deleted.
            voters.eu.admin("PUT", f"persistent/{drill.namespace}/t/unload")
            voters.eu.admin("DELETE", f"persistent/{drill.namespace}/t/truncate")
            return voters.eu.admin("GET", f"persistent/{drill.namespace}/t/internalStats")["numberOfEntries"] < 30

        eventually(is_trimmed, TIMEOUT, 1)
        failure = drill.cli("replication refill", "--region=eu --yes", code=1)
        assert f"{drill.namespace}/t: 30 that us has" in failure and "--replace" in failure
        eventually(lambda: not drill.state("us")["eligibleStandbys"], TIMEOUT, what="eu is in doubt")
        publish(drill, "t", [30])
        voters.run("replication", "refill", f"{drill.namespace}/t", "--region=eu", "--replace", "--yes")
        drill.await_ok()
        with drill.killed("us"):
            assert_backlog(drill, drill.await_failover(), "t", range(31))


def test_a_refill_reports_a_fresh_discard_in_a_copy_without_retention(voters):
    with AutoDrill(voters, "unkept", options=None) as drill:
        drill.cli("failover run", "--to=us --yes")
        publish(drill, "t", range(30))
        eventually(lambda: backlog(drill, "eu") == 30, TIMEOUT)
        topic = f"persistent/{drill.namespace}/t"
        none = {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0}
        voters.eu.admin("POST", f"namespaces/{drill.namespace}/retention", none)

        def is_trimmed():
            voters.eu.admin("PUT", f"{topic}/unload")
            voters.eu.admin("DELETE", f"{topic}/truncate")
            return voters.eu.admin("GET", f"{topic}/internalStats")["numberOfEntries"] == 0

        eventually(is_trimmed, TIMEOUT, 1)
        failure = drill.cli("replication refill", "--region=eu --yes", code=1)
        assert "eu has discarded a backlog" in failure and "--replace" in failure
        voters.run("replication", "refill", f"{drill.namespace}/t", "--region=eu", "--replace", "--yes")
        drill.cli("replication refill", "--region=eu --yes")
        drill.cli("failover run", "--to=eu --yes")
        assert_backlog(drill, "eu", "t", range(30))


@pytest.mark.parametrize("is_standby", [False, True])
def test_a_failover_restores_the_subscription_of_an_empty_topic_that_its_target_has_deleted(voters, is_standby):
    def is_loaded(region):
        return f"persistent://{drill.namespace}/" in json.dumps(voters[region].admin("GET", "broker-stats/topics"))

    with AutoDrill(voters, "emptied", options=None) as drill:
        topic = f"persistent/{drill.namespace}/t"
        if is_standby:
            drill.cli("failover run", "--to=us --yes")
        publish(drill, "t", [])
        eventually(lambda: voters.eu.admin("GET", f"{topic}/subscriptions") == ["work"], TIMEOUT)
        eventually(lambda: not is_loaded("us") and not is_loaded("eu"), TIMEOUT, what="the topic is unloaded")
        voters.eu.admin("DELETE", f"{topic}?force=true")
        if not is_standby:
            voters.us.admin("GET", f"{topic}/internalStats")
            lag = ("lag", "--subs", f"--namespace={drill.namespace}")
            eventually(lambda: "eu no longer has the topic" in voters.run(*lag, code=None), TIMEOUT)
        drill.cli("failover run", "--to=eu --yes --ignore-problems" if not is_standby else "--to=eu --yes")
        assert voters.eu.admin("GET", f"{topic}/subscriptions") == ["work"]


def test_a_fresh_discard_stops_a_first_failover(voters):
    with AutoDrill(voters, "first", options=None) as drill:
        publish(drill, "t", range(30))
        eventually(lambda: backlog(drill, "eu") == 30, TIMEOUT)
        voters.eu.admin("DELETE", f"persistent/{drill.namespace}/t/truncate")
        assert "eu has discarded a backlog" in drill.cli("failover plan", "--to=eu", code=1)
        assert "eu has discarded a backlog" in drill.cli("failover run", "--to=eu --yes", code=1)
        await_lag(drill, "eu has discarded a backlog")
        drill.cli("failover run", "--to=eu --yes --ignore-problems")


def test_a_leftover_subscription_over_the_quota_stops_a_failover(voters):
    with AutoDrill(voters, "leftover", options=None) as drill:
        drill.cli("failover run", "--to=us --yes")
        publish(drill, "t", range(30))
        eventually(lambda: backlog(drill, "eu") == 30, TIMEOUT)
        topic = f"{drill.namespace}/t"
        for region in voters.regions:
            voters.run(
                "topics", "set-replicated-subscription-status", topic, "-s", "work", "--disable", f"--context={region}"
            )
        voters.us.admin("DELETE", f"persistent/{topic}/subscription/work")
        quota = {"limitSize": 100, "limitTime": -1, "policy": "producer_request_hold"}
        voters.eu.admin("POST", f"namespaces/{drill.namespace}/backlogQuota", quota)
        await_unloaded(drill)
        assert f"{topic} (subscription work exceeds" in drill.cli("failover plan", "--to=eu", code=1)
        voters.run("topics", "unsubscribe", topic, "--subscription=work", "--context=eu")
        drill.cli("failover run", "--to=eu --yes")


def test_a_topic_that_a_standby_has_deleted_stops_a_planned_failover(voters):
    with AutoDrill(voters, "deleted", options=None) as drill:
        drill.cli("failover run", "--to=us --yes")
        publish(drill, "t", range(20))
        await_unloaded(drill)
        voters.eu.admin("DELETE", f"persistent/{drill.namespace}/t?force=true")
        assert "eu no longer has" in drill.cli("failover run", "--to=eu --yes", code=1)
        assert "eu no longer has" in drill.cli("failover plan", "--to=eu", code=1)
        assert "eu no longer has" in voters.run("doctor", code=1)
        assert voters.eu.admin("GET", f"persistent/{drill.namespace}") == []
        voters.run("accept-loss", "eu", f"--copy={drill.namespace}", "--confirm=eu")
        drill.cli("failover plan", "--to=eu")


def test_a_deletion_still_stops_it_once_replication_has_recreated_the_topic(voters):
    with AutoDrill(voters, "recreated", options=None) as drill:
        drill.cli("failover run", "--to=us --yes")
        for topic in ("repaired", "accepted"):
            publish(drill, topic, range(10))
            await_unloaded(drill)
            voters.eu.admin("DELETE", f"persistent/{drill.namespace}/{topic}?force=true")
            publish(drill, topic, [10])
            await_lag(drill, f"{topic} after")
            assert "eu has deleted messages" in drill.cli("failover run", "--to=eu --yes", code=1)
            if topic == "repaired":
                voters.run("replication", "refill", f"{drill.namespace}/{topic}", "--region=eu", "--replace", "--yes")
        voters.run("accept-loss", "--link=us:eu", "--confirm=us:eu")
        drill.await_ok()
        drill.cli("failover run", "--to=eu --yes")
        assert_backlog(drill, "eu", "repaired", range(11))


def test_a_deletion_of_a_standbys_messages_stops_it_although_another_gap_is_accepted(tmp_path):
    with Voters(tmp_path, ("us", "eu", "ap")) as voters, AutoDrill(voters, "third", options=None) as drill:
        drill.cli("failover run", "--to=ap --yes")
        for topic in "tu":
            publish(drill, topic, range(3), "ap")
        drill.cli("failover run", "--to=us --yes")
        for topic in "tu":
            voters.eu.admin("DELETE", f"persistent/{drill.namespace}/{topic}?force=true")
            publish(drill, topic, [3])
            await_lag(drill, f"{drill.namespace}/{topic} after")
            findings = json.loads(drill.cli("failover plan", "--to=eu --json", code=1))["findings"]
            listed = [one["items"] for one in findings if "has deleted messages that ap" in str(one)]
            assert listed == [[f"persistent://{drill.namespace}/{topic}"]]
            voters.run("accept-loss", "--link=ap:eu", "--confirm=ap:eu")


def test_a_refill_offers_no_replacement_for_messages_that_their_origin_has_trimmed(tmp_path):
    with Voters(tmp_path, ("us", "eu", "ap")) as voters, AutoDrill(voters, "trimmed", options=None) as drill:
        topic = f"persistent/{drill.namespace}/t"
        publish(drill, "t", range(3))
        eventually(lambda: backlog(drill, "eu") == backlog(drill, "ap") == 3, TIMEOUT)
        consume(drill, "us", range(3))
        eventually(lambda: backlog(drill, "eu") == backlog(drill, "ap") == 0, TIMEOUT)
        none = {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0}
        voters.us.admin("POST", f"namespaces/{drill.namespace}/retention", none)

        def is_trimmed():
            voters.us.admin("PUT", f"{topic}/unload")
            voters.us.admin("POST", f"{topic}/trim")
            return voters.us.admin("GET", f"{topic}/internalStats")["numberOfEntries"] == 0

        eventually(is_trimmed, TIMEOUT, 1)
        command = ("replication", "refill", f"{drill.namespace}/t", "--region=eu", "--replace", "--yes")
        failure = voters.run(*command, code=1).partition("Error:")[2]
        assert "t: 3 that ap has" in failure and "us no longer retains" in failure and "--replace" not in failure
        voters.run("accept-loss", "eu", f"--copy={drill.namespace}", "--confirm=eu")
        voters.run("accept-loss", "--link=us:eu", "--confirm=us:eu")
        drill.await_ok()
        publish(drill, "t", [3])
        drill.cli("failover run", "--to=eu --yes")
        assert_backlog(drill, "eu", "t", [3])
