"""Copies that lose messages behind the mesh's back are repaired or reported, before a failover relies on them."""

import contextlib
import json
import os
import shutil
import signal
import subprocess

import pulsar
import pytest
from auto_drills import TIMEOUT, WITNESS, AutoDrill, Voters
from meridian import Region, eventually, freeze, quiet

SETTINGS = {"topicIdleUnloadSeconds": 2, "retentionCheckIntervalInSeconds": 1}


@pytest.fixture
def voters(tmp_path):
    with Voters(tmp_path, **SETTINGS) as voters:
        yield voters


def publish(drill, topic, numbers, region="us"):
    with contextlib.closing(drill.voters[region].client()) as client:
        client.subscribe(f"{drill.namespace}/{topic}", "work").close()
        producer = client.create_producer(f"{drill.namespace}/{topic}", batching_enabled=False)
        for number in numbers:
            producer.send(b"%d" % number)


def assert_backlog(drill, region, topic, numbers):
    with contextlib.closing(drill.voters[region].client()) as client:
        consumer = client.subscribe(f"{drill.namespace}/{topic}", "work")
        assert [int(consumer.receive(60_000).data()) for _ in numbers] == list(numbers)


def await_replicated(drill, topic, entries):
    path = f"persistent/{drill.namespace}/{topic}/internalStats"
    eventually(lambda: drill.voters.eu.admin("GET", path)["numberOfEntries"] == entries, TIMEOUT)


def await_unloaded(drill):
    def loaded(name):
        return f"persistent://{drill.namespace}/" in json.dumps(drill.voters[name].admin("GET", "broker-stats/topics"))

    eventually(lambda: not any(map(loaded, drill.voters.regions)), TIMEOUT, 0.5, "the topics unload")


def await_lag(drill, text):
    def check():
        assert text in (screen := drill.lag()), screen
        return True

    eventually(check, TIMEOUT, 1, f"lag says: {text}")


def take_snapshot(site):
    site.kill()
    shutil.copytree(site.directory / "data", site.directory / "snapshot")
    site.start()


def restore_snapshot(site):
    site.kill()
    shutil.rmtree(site.directory / "data")
    (site.directory / "snapshot").rename(site.directory / "data")
    site.start()


def outdate_snapshot(drill, region):
    publish(drill, "old", range(10))
    await_unloaded(drill)
    take_snapshot(drill.voters[region])
    drill.await_settled("us")
    publish(drill, "old", range(10, 30))
    publish(drill, "new", range(20))
    await_unloaded(drill)


def assert_complete(drill, region):
    assert_backlog(drill, region, "old", range(30))
    assert_backlog(drill, region, "new", range(20))


def replace_origin(voters, topic):
    """Replaces the copy in `us`, which published it, once the topic has reached another region."""
    command = ("replication", "refill", topic, "--region=us", "--replace", "--yes")
    eventually(lambda: voters.run(*command, "--dry-run"), TIMEOUT, 0.5)
    assert "The refill of us has finished" in voters.run(*command)


def test_a_restored_standby_is_not_elected_until_it_has_its_idle_topics_again(voters):
    with AutoDrill(voters, "standby", "") as drill:
        outdate_snapshot(drill, "eu")
        voters.eu.kill()
        with drill.killed("us"):
            restore_snapshot(voters.eu)
            eventually(lambda: "withheld" in drill.decisions("eu"), TIMEOUT, what=f"{WITNESS} reveals the restore")
            await_lag(drill, "eu was restored from an older copy")
            await_lag(drill, "reset-cursor")
            await_lag(drill, "Readers may have skipped")
            assert "restored from an older copy" in drill.cli("failover run", "--to=eu --force --yes", code=1)
            assert not drill.is_active("eu")
        drill.await_ok()
        drill.await_settled("us")
        await_lag(drill, "Copies were last checked")
        with drill.killed("us"):
            assert_complete(drill, drill.await_failover())


def test_a_restore_that_has_lost_nothing_leaves_no_doubt(voters):
    with AutoDrill(voters, "intact", "") as drill:
        # Each is older than the ledger that it has waited for.
        for number in range(2):
            publish(drill, "t", [number])
            await_unloaded(drill)
        drill.cli("failover run", "--to=eu --yes")
        take_snapshot(voters.us)
        drill.await_settled("eu")
        publish(drill, "t", [2], "eu")
        await_unloaded(drill)
        restore_snapshot(voters.us)
        drill.await_ok()
        drill.cli("failover run", "--to=us --yes")
        assert_backlog(drill, "us", "t", range(3))


def test_a_restored_active_region_yields_and_is_repaired(voters):
    with AutoDrill(voters, "active", "") as drill:
        outdate_snapshot(drill, "us")
        restore_snapshot(voters.us)
        assert_complete(drill, drill.await_failover())
        await_lag(drill, "lacks messages that it published")
        assert "lacks messages" in drill.cli("failover plan", "--to=us", code=1)
        for topic in ("old", "new"):
            replace_origin(voters, f"{drill.namespace}/{topic}")
        drill.await_ok()
        drill.cli("failover run", "--to=us --yes")
        assert_complete(drill, "us")


def restore_an_origin(drill, lost_ledgers=0):
    """`us` loses 10 to 19, of which the consumer has acknowledged the first five."""
    drill.cli("failover run", "--to=us --yes")
    publish(drill, "t", range(10))
    consume(drill, "us", range(10))
    first = drill.voters.us.admin("GET", f"persistent/{drill.namespace}/t/internalStats")["ledgers"][0]["ledgerId"]
    await_unloaded(drill)
    take_snapshot(drill.voters.us)
    # Like a region that creates ledgers faster than a start skips their IDs.
    jump = {"sources": [], "lastLedgers": [first + lost_ledgers]}
    drill.voters.us.admin("POST", f"/meridian/v1/namespaces/{drill.namespace}/copy/refill", jump)
    publish(drill, "t", range(10, 20))
    consume(drill, "us", range(10, 15))
    eventually(lambda: backlog(drill, "eu") == 5, TIMEOUT)
    restore_snapshot(drill.voters.us)


def consume(drill, region, numbers):
    with contextlib.closing(drill.voters[region].client()) as client:
        consumer = client.subscribe(f"{drill.namespace}/t", "work", pulsar.ConsumerType.Shared)
        for number in numbers:
            # A killed region repeats messages.
            while int((message := consumer.receive(60_000)).data()) < numbers[0]:
                consumer.acknowledge(message)
            assert int(message.data()) == number
            consumer.acknowledge(message)
        consumer.close()


def backlog(drill, region):
    return drill.voters[region].admin("GET", f"persistent/{drill.namespace}/t/stats")["subscriptions"]["work"][
        "msgBacklog"
    ]


def test_a_restored_region_that_serves_before_its_repair_skips_nothing(voters):
    with AutoDrill(voters, "serving", None) as drill:
        restore_an_origin(drill)
        publish(drill, "t", range(20, 40))
        consume(drill, "us", range(20, 30))
        eventually(lambda: backlog(drill, "eu") == 15, TIMEOUT)
        await_lag(drill, "lacks messages that it published")
        wrong = voters.run("replication", "refill", f"{drill.namespace}/t", "--region=eu", "--replace", "--yes", code=1)
        assert "Repair us first" in " ".join(wrong.split())
        replace_origin(voters, f"{drill.namespace}/t")
        drill.await_ok()
        assert_backlog(drill, "us", "t", [*range(15, 20), *range(30, 40)])


def test_two_restored_regions_get_every_message_back_from_a_third(tmp_path):
    names = ("us", "eu", "ap")
    with Voters(tmp_path, names, **SETTINGS) as voters, AutoDrill(voters, "both", options=None) as drill:
        topic = f"{drill.namespace}/t"

        def await_entries(**counts):
            path = f"persistent/{topic}/internalStats"
            eventually(lambda: {one: voters[one].admin("GET", path)["numberOfEntries"] for one in names} == counts, 60)

        def replace(region, *options, code=0):
            command = ("replication", "refill", topic, f"--region={region}", "--replace", "--yes", *options)
            return " ".join(voters.run(*command, code=code).split())

        publish(drill, "t", [0], "us")
        publish(drill, "t", [1], "ap")
        await_entries(us=2, eu=2, ap=2)
        await_unloaded(drill)
        for number, region, counts in (2, "us", {"us": 3, "eu": 3, "ap": 3}), (3, "ap", {"us": 3, "eu": 4, "ap": 4}):
            take_snapshot(voters[region])
            publish(drill, "t", [number], region)
            await_entries(**counts)
            restore_snapshot(voters[region])
            await_lag(drill, f"--region {region} --replace")

        assert "us and ap each have some" in replace("us", code=1)
        assert "ap and us each have some" in replace("ap", code=1)
        failure = replace("us", "--allow-loss", code=1)
        assert f"{topic}: 1 that eu has" in failure and "Replace the copy in ap first" in failure
        replace("ap")
        await_lag(drill, "--region us --replace")
        replace("us")
        drill.await_ok()
        await_entries(us=4, eu=4, ap=4)
        drill.cli("verify")


def test_messages_at_reused_positions_are_delivered_and_not_replaced_silently(voters):
    with AutoDrill(voters, "reused", None) as drill:
        restore_an_origin(drill, lost_ledgers=10**6)
        publish(drill, "t", range(20, 40))
        await_lag(drill, "BLOCKED")
        command = ("replication", "refill", f"{drill.namespace}/t", "--region=us", "--replace", "--yes")
        eventually(lambda: "cannot be replicated" in voters.run(*command, "--dry-run", code=None), TIMEOUT, 1)
        consume(drill, "us", range(20, 40))
        voters.run(*command, "--allow-loss")
        drill.await_ok()
        assert_backlog(drill, "us", "t", range(15, 20))


def log_since_start(site):
    return (site.directory / "log").read_text().rpartition("broker started")[2]


@pytest.mark.parametrize("active", ["us", "eu"])
def test_a_restored_vote_that_the_others_have_deleted_can_be_disabled(voters, active):
    with AutoDrill(voters, "vote", "") as drill:
        publish(drill, "t", range(10))
        take_snapshot(voters.us)
        drill.await_settled("us")
        drill.disable()
        drill.cli("failover run", f"--to={active} --yes")
        restore_snapshot(voters.us)
        await_lag(drill, "serves no clients. Run `meridian failover auto disable")
        eventually(lambda: "link=us->eu [GeoReplication] link established" in log_since_start(voters.us), TIMEOUT)
        drill.disable()
        if active == "eu":
            log = log_since_start(voters.us)
            assert log.index("active in eu") < log.index("turned elections off"), "us has served in its old epoch"
        eventually(lambda: [name for name in voters.regions if drill.is_active(name)] == [active], TIMEOUT)
        publish(drill, "t", range(10, 20), active)
        drill.await_ok()
        drill.cli("failover auto enable", f"--active={active} --witness={WITNESS} --yes")
        drill.await_settled(active)
        standby = "eu" if active == "us" else "us"
        drill.cli("failover run", f"--to={standby} --yes")
        assert_backlog(drill, standby, "t", range(20))


def test_ledgers_that_are_adopted_after_new_traffic_reach_subscriptions_and_regions(voters):
    with AutoDrill(voters, "adopted", options=None) as drill:
        lagging, complete = topics = ("lagging", "complete")
        metadata, older = voters.us.directory / "data/metadata", voters.us.directory / "older"
        drill.cli("failover run", "--to=us --yes")
        for topic in topics:
            publish(drill, topic, range(2))
        await_unloaded(drill)
        voters.us.kill()
        shutil.copytree(metadata, older)
        voters.us.start()
        for topic in topics:
            publish(drill, topic, range(2, 4))
            await_replicated(drill, topic, 4)
        voters.run("replication", "pause", f"{drill.namespace}/{lagging}", "--to=eu", "--context=us", "--force")
        publish(drill, lagging, [4])
        publish(drill, complete, [4])
        await_replicated(drill, complete, 5)
        voters.us.kill()
        shutil.rmtree(metadata)
        older.rename(metadata)
        voters.us.start()

        for topic, entries in (lagging, 5), (complete, 6):
            publish(drill, topic, [5])
            await_replicated(drill, topic, entries)
            voters.us.admin("POST", f"persistent/{drill.namespace}/{topic}/subscription/work/skip_all")
            voters.run("ledgers", "adopt", f"{drill.namespace}/{topic}", "--context=us")
            assert_backlog(drill, "us", topic, range(2, 6))
        await_lag(drill, f"{lagging} after")
        eventually(lambda: "us may lack" not in drill.lag(), TIMEOUT, 1, "the audit finds the adopted messages")
        voters.run("replication", "refill", f"{drill.namespace}/{lagging}", "--region=eu", "--replace", "--yes")
        drill.await_ok()
        drill.cli("failover run", "--to=eu --yes")
        for topic in topics:
            assert_backlog(drill, "eu", topic, range(2, 6))


def test_a_namespace_that_is_newer_than_the_snapshot_is_reported(voters):
    take_snapshot(voters.eu)
    with AutoDrill(voters, "newer", options=None) as drill:
        for topic in "tuw":
            publish(drill, topic, range(10), "eu")
        await_unloaded(drill)
        restore_snapshot(voters.eu)
        await_lag(drill, f"eu no longer has {drill.namespace}")
        drill.cli("replication refill", "--region=eu --yes")
        for topic in "tuw":
            publish(drill, topic, [10], "eu")
            for region in voters.regions:
                assert_backlog(drill, region, topic, range(11))
        drill.await_ok()


def test_a_replacement_ignores_what_the_deleted_copy_has_reported(voters):
    """That report is late only now and then, so the replacement is repeated."""
    with AutoDrill(voters, "again", options=None) as drill:
        drill.cli("failover run", "--to=us --yes")
        for turn in range(4):
            publish(drill, f"t{turn}", range(5))
            replace_origin(voters, f"{drill.namespace}/t{turn}")
            assert_backlog(drill, "us", f"t{turn}", range(5))


def test_shared_ids_can_restart_after_an_origin_was_replaced(voters):
    with AutoDrill(voters, "ids", options=None) as drill:
        drill.cli("failover run", "--to=us --message-ids=shared --yes")
        publish(drill, "t", range(10))
        replace_origin(voters, f"{drill.namespace}/t")
        drill.cli("failover run", "--to=us --message-ids=shared --yes")
        assert "Message IDs will be shared" not in drill.cli("failover plan", "--to=eu")


def test_a_second_survivor_that_collects_out_of_order_says_so(tmp_path):
    with Voters(tmp_path, ("us", "eu", "ap")) as voters, AutoDrill(voters, "order", "") as drill:
        for region in ("eu", "ap"):
            publish(drill, f"not-{region}", [0])
            topic = f"{drill.namespace}/not-{region}"
            eventually(lambda: voters[region].admin("GET", f"persistent/{topic}/stats")["subscriptions"], TIMEOUT)
        for region in ("eu", "ap"):
            voters.run(
                "replication", "pause", f"{drill.namespace}/not-{region}", f"--to={region}", "--context=us", "--force"
            )
        for region in ("eu", "ap"):
            publish(drill, f"not-{region}", [1])
        voters.us.kill()
        winner = drill.await_failover()
        (other,) = {"eu", "ap"} - {winner}
        publish(drill, f"not-{other}", [2], winner)
        drill.cli("failover run", f"--to={other} --force --allow-loss --yes")
        await_lag(drill, f"{other} has got a lost region's messages")
        assert "late message" in drill.cli("verify", code=None)
        topic = f"{drill.namespace}/not-{other}"
        voters.run("replication", "refill", topic, f"--region={other}", "--replace", "--lost=us", "--yes")
        assert_backlog(drill, other, f"not-{other}", range(3))
        assert "out of order" not in drill.lag()


@pytest.mark.parametrize("damage", ["remove", "cut", "restore"])
def test_one_forgetful_bookie_loses_no_acknowledged_message(tmp_path, damage):
    region, results = Region(tmp_path).start(), []
    try:
        region.stop()
        bookie = min((tmp_path / "data").rglob("*.journal")).parents[1]
        shutil.copytree(bookie, tmp_path / "snapshot")
        region.start()
        with contextlib.closing(pulsar.Client(region.url, logger=quiet())) as client:
            client.subscribe("t", "work").close()
            producer = client.create_producer("t", batching_enabled=False, block_if_queue_full=True)
            for number in range(1000):
                producer.send_async(b"%1500d" % number, lambda result, _: results.append(result))
            eventually(lambda: results == [pulsar.Result.Ok] * 1000, 60, 0.001, "all receipts arrive")
        region.kill()
        newest = max(bookie.rglob("*.journal"))
        if damage == "remove":
            newest.unlink()
        elif damage == "cut":
            os.truncate(newest, 8192)
        else:
            shutil.rmtree(bookie)
            (tmp_path / "snapshot").rename(bookie)
        region.start()
        assert ("journal is damaged" in (tmp_path / "log").read_text()) == (damage != "restore")
        with contextlib.closing(pulsar.Client(region.url, logger=quiet())) as client:
            consumer = client.subscribe("t", "work")
            assert [int(consumer.receive(60_000).data()) for _ in range(1000)] == list(range(1000))
    finally:
        region.stop()


def test_a_failover_without_a_majority_overrules_a_vote_that_only_a_restored_region_has(voters):
    with AutoDrill(voters, "overruled", "") as drill:
        publish(drill, "t", range(10))
        take_snapshot(voters.us)
        drill.await_settled("us")
        drill.disable()
        publish(drill, "t", range(10, 20))
        await_replicated(drill, "t", 20)
        restore_snapshot(voters.us)
        await_lag(drill, "serves no clients")
        drill.cli("failover run", "--to=eu --force --without-majority --yes")
        eventually(lambda: [name for name in voters.regions if drill.is_active(name)] == ["eu"], TIMEOUT)
        publish(drill, "t", range(20, 30), "eu")
        assert_backlog(drill, "eu", "t", range(30))


def test_a_region_that_overrules_its_voters_is_warned_of_their_later_failovers(tmp_path):
    with Voters(tmp_path) as voters, AutoDrill(voters, "alone", "") as drill:
        drill.await_settled("us")
        for site in (voters.eu, voters[WITNESS]):
            site.kill()
        output = drill.cli("failover run", "--to=us --force --without-majority --yes")
        assert "if eu knows of a later failover" in " ".join(output.split())
        eventually(lambda: drill.is_active("us"), TIMEOUT)


def test_a_topic_that_an_unrecognized_restore_has_lost_is_reported(tmp_path):
    with Voters(tmp_path, ("us", "eu")) as voters, AutoDrill(voters, "unseen", options=None) as drill:
        drill.cli("failover run", "--to=us --yes")
        publish(drill, "old", range(10))
        drill.await_ok()
        # Mostly no lineage mark falls into so short a time.
        freeze(voters.us.process.pid)
        subprocess.run(["cp", "-a", voters.us.directory / "data", voters.us.directory / "snapshot"], check=True)
        voters.us.process.send_signal(signal.SIGCONT)
        publish(drill, "new", range(10))
        await_replicated(drill, "new", 10)
        restore_snapshot(voters.us)
        publish(drill, "new", range(10, 20))
        await_replicated(drill, "new", 20)
        await_lag(drill, "lacks messages that it published")
        replace_origin(voters, f"{drill.namespace}/new")
        drill.await_ok()
        assert_backlog(drill, "us", "new", range(20))
