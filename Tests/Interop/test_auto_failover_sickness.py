"""Automatic failover with a voter that is sick, stale or stopping, but not gone. `make drills` runs all cases, with Java."""

import contextlib
import shutil
import signal
import time

import pytest
import transaction_frames as frames
from auto_drills import FAULT_SECONDS, TIMEOUT, WITNESS, AutoDrill, Voters
from drills import CLIENTS, IS_FULL
from meridian import eventually

LANGUAGES = list(CLIENTS) if IS_FULL else ["python"]
THREE = ("us", "eu", "ap")
full_only = pytest.mark.skipif(not IS_FULL, reason="runs in `make drills`")


@pytest.fixture(
    scope="module", params=[("us", "eu", WITNESS), pytest.param(THREE, marks=full_only)], ids=["witness", "three"]
)
def voters(request, tmp_path_factory):
    with Voters(tmp_path_factory.mktemp("voters"), request.param) as voters:
        yield voters


def await_other(drill, lost):
    others = [name for name in drill.voters.regions if name != lost]
    return eventually(lambda: list(filter(drill.is_active, others)), TIMEOUT, 0.1, f"{lost} is replaced")[0]


def publish(drill, site, count):
    with contextlib.closing(site.client()) as client:
        producer = client.create_producer(f"{drill.namespace}/t")
        for number in range(count):
            producer.send(b"%d" % number)


def test_health_shows_each_problem_and_every_planned_move_refuses_it(voters):
    us = voters.us
    with AutoDrill(voters, "unready", None, "--retention=1d") as drill, contextlib.closing(us.client("boss")) as boss:
        topic, namespace = f"persistent/{drill.namespace}/t", f"namespaces/{drill.namespace}"
        us.admin("PUT", f"{topic}/subscription/early")
        us.admin("PUT", f"{topic}/subscription/exempt")
        us.admin("POST", f"{topic}/subscription/exempt/replicatedSubscriptionStatus", False)
        drill.set_quorum()
        assert "Turn on the replication of subscriptions" in drill.enable("--continue-alone")
        eventually(lambda: "on purpose" in drill.lag(), TIMEOUT, 1, "the exemption is a notice")
        drill.await_ok()
        home = us.admin("GET", drill.path("").rstrip("/"))["home"]

        us.admin("DELETE", f"{namespace}/replicateSubscriptions")
        us.admin("PUT", f"{topic}/subscription/late")
        tenant = us.admin("GET", "tenants/drill")
        us.admin("POST", "tenants/drill", tenant | {"adminRoles": ["boss"]})
        producer = boss.create_producer(f"{drill.namespace}/t")
        us.admin("POST", "clusters/us/migrate?migrated=false", {"brokerServiceUrlTls": voters.link_url("us", "eu")})
        problems = ["subscriptions of us are not replicated, so", "eu would refuse clients", "cannot store messages"]
        with drill.sick("eu"):
            for problem in problems:
                drill.await_problem(problem)
            assert "eu" in drill.state("us")["eligibleStandbys"]
            migration = us.admin("POST", f"{namespace}/migration", True, ok=(412,))["reason"]
            for refusal in (drill.cli("failover run", "--to=eu --yes", code=1), migration):
                assert all(problem in " ".join(refusal.split()) for problem in problems), refusal
        assert us.admin("GET", drill.path("").rstrip("/"))["home"] == home, "no producer was fenced"

        # The printed remedies.
        drill.cli("replication enable", f"--regions={','.join(voters.regions)} --subscriptions")
        drill.cli("namespaces grant-permission", "--role=boss --actions=produce --context=eu")
        producer.send(b"still here")
        drill.await_ok()
        drill.disable()


def test_regions_that_stop_in_turn_hand_over(voters):
    with AutoDrill(voters, "stopped") as drill:
        drill.start_applications(*LANGUAGES)
        active, begun = "us", time.time()
        for _ in range(2):
            with drill.stopped(active):
                left, active = active, await_other(drill, active)
                drill.flows()
                state = drill.state(active)
                assert state["dampedForMs"] == 0 and left not in state["eligibleStandbys"], state
                assert "takeover" not in state["home"], "the region was drained"
                logged = f"outcome=handed over to {active} [FailoverService] handover before stopping"
                assert logged in (voters[left].directory / "log").read_text(), "docker/site.sh prints this line"
            drill.await_settled(active)
        drill.since = begun
        assert not any(figures.duplicates for figures in drill.finish("two clean stops", active))

        voters[active].process.send_signal(signal.SIGINT)
        voters[active].process.wait(TIMEOUT)
        assert drill.state(left)["activeRegion"] == active, "a fast stop moves nothing"
        voters[active].start()
        eventually(lambda: drill.disable() or True, TIMEOUT, 1, "the voters are back")


@full_only
def test_regions_that_stop_together_continue_after_their_start(tmp_path):
    with Voters(tmp_path) as voters, AutoDrill(voters, "together") as drill:
        drill.start_applications("python")
        regions = (voters.us, voters.eu)
        for region in regions:
            region.process.send_signal(signal.SIGTERM)
        assert [region.process.wait(TIMEOUT) for region in regions] == [0, 0]
        logs = "".join((region.directory / "log").read_text() for region in regions)
        print(*(line for line in logs.splitlines() if "handover before stopping" in line), sep="\n")
        assert "outcome=not handed over: " in logs
        for region in regions:
            region.start()
        drill.flows()
        active = await_other(drill, None)
        drill.await_settled(active)
        drill.finish("both regions stop", active)


def test_an_order_reaches_the_active_region_over_the_link(voters):
    with AutoDrill(voters, "ordered") as drill:
        publish(drill, voters.us, 3)
        with voters.operator_behind_public_address("us"), drill.without_address("us"):
            drill.cli("failover run", "--to=eu --force --yes --timeout=2s")
            assert drill.is_active("eu") and "takeover" not in drill.state("eu")["home"]
        drill.check_recovery("eu")
        drill.disable()


@full_only
def test_a_dead_public_address_moves_the_namespace_even_while_damped(voters):
    with AutoDrill(voters, "address") as drill:
        drill.start_applications(*LANGUAGES)
        eventually(lambda: drill.state("us")["publicAddress"]["works"], TIMEOUT)
        with drill.without_address("us"):
            drill.await_problem("the public address of us does not answer")
            winner = drill.await_failover()
            drill.finish("public address dead", winner)
            assert "us moved the clients, because its public address" in str(drill.state(winner)["decisions"])
        drill.check_recovery(winner)
        drill.await_ok()
        with drill.without_address(winner):
            assert drill.state(winner)["dampedForMs"] > 1000 * TIMEOUT
            second = await_other(drill, winner)
        drill.await_settled(second)
        drill.disable()


@full_only
def test_sick_storage_moves_the_namespace_but_a_stall_does_not(voters):
    with AutoDrill(voters, "sick") as drill:
        drill.start_applications(*LANGUAGES)
        with drill.sick("us"):
            # The length of the fault.
            time.sleep(10)
        drill.flows(FAULT_SECONDS)
        assert "handingOver" not in drill.decisions("us")
        with drill.sick("us"):
            winner = drill.await_failover()
            drill.finish("sick storage", winner)
        drill.check_recovery(winner)
        drill.await_ok()
        drill.disable()


@full_only
def test_damping_does_not_keep_a_dead_region(voters):
    with AutoDrill(voters, "damped") as drill:
        drill.start_applications(*LANGUAGES)
        with drill.killed("us"):
            first = drill.await_failover()
        drill.await_settled(first)
        drill.await_ok()
        with drill.killed(first):
            second = await_other(drill, first)
            drill.finish("second region killed while damped", second)
        drill.await_settled(second)
        drill.disable()


@full_only
def test_a_cut_off_standby_costs_no_confirmed_commit(tmp_path):
    """Without retention, `eu` would trim the consumed half of the transaction before `ap` has it."""
    settings = {
        "topicIdleUnloadSeconds": 1,
        "retentionCheckIntervalInSeconds": 1,
        "transactionCoordinatorEnabled": "true",
    }
    with Voters(tmp_path, THREE, **settings) as voters, AutoDrill(voters, "commit", "", "--subscriptions") as drill:
        a, b = (f"persistent://{drill.namespace}/{name}" for name in "ab")
        for name in "ab":
            voters.us.admin("PUT", f"persistent/{drill.namespace}/{name}/subscription/s")
        eventually(lambda: voters.ap.admin("GET", f"persistent/{drill.namespace}/b/subscriptions") == ["s"], TIMEOUT)
        with drill.dropping(("us", "ap"), ("ap", "us")):
            with contextlib.closing(frames.Client(voters.us.pulsar_port, voters.us.token("shop"))) as client:
                transaction = client.begin(a, b"debit")
                assert client.add(transaction, b) is None
                client.send(b, b"credit", transaction)
                assert client.commit(transaction) is None
                consumer = client.subscribe(a)
                client.acknowledge(consumer, client.receive(consumer).position, cumulative=True)

            def is_trimmed():
                voters.eu.admin("PUT", f"persistent/{drill.namespace}/a/unload")
                voters.eu.admin("POST", f"persistent/{drill.namespace}/a/trim")
                return voters.eu.admin("GET", f"persistent/{drill.namespace}/a/stats")["storageSize"] == 0

            eventually(is_trimmed, TIMEOUT, 3, "eu has trimmed the consumed topic")
            with drill.killed("us"), contextlib.closing(voters[drill.await_failover()].client()) as client:
                assert client.subscribe(b, "s").receive(30_000).data() == b"credit"


@full_only
def test_the_second_survivor_gets_the_last_messages_in_order(tmp_path):
    with Voters(tmp_path, THREE) as voters, AutoDrill(voters, "survivor", "") as drill:
        drill.start_applications(*LANGUAGES)
        with drill.dropping(("us", "eu"), ("eu", "us")):
            drill.flows()
            voters.us.kill()
        winner = drill.await_failover()
        drill.finish("one of three regions destroyed", winner)
        logs = [list(drill.stored(one, winner)) for one in drill.applications]
        (other,) = {"eu", "ap"} - {winner}
        eventually(lambda: other in drill.state(winner)["eligibleStandbys"], TIMEOUT)
        drill.cli("failover run", f"--to={other} --force --yes")
        assert [list(drill.stored(one, other)) for one in drill.applications] == logs


@full_only
def test_a_standby_that_was_restored_from_a_copy_is_not_eligible(tmp_path):
    with Voters(tmp_path, failoverOnShutdown="false") as voters, AutoDrill(voters, "restored") as drill:
        data, copy = voters.us.directory / "data", tmp_path / "copy"
        publish(drill, voters.us, 10)
        with drill.stopped("us"):
            shutil.copytree(data, copy)
        assert "not handed over: failoverOnShutdown is false" in (voters.us.directory / "log").read_text()
        drill.await_settled("us")
        publish(drill, voters.us, 20)
        drill.cli("failover run", "--to=eu --yes")
        drill.await_settled("eu")
        with drill.stopped("us"):
            shutil.rmtree(data)
            copy.rename(data)
        drill.await_problem("us was restored from an older copy")
        eventually(lambda: drill.state(WITNESS)["eligibleStandbys"] == [], TIMEOUT)
        assert "restored from an older copy" in drill.cli("failover plan", "--to=us", code=1)


@full_only
def test_a_rebuilt_region_asks_before_it_serves(tmp_path):
    with Voters(tmp_path) as voters, AutoDrill(voters, "rebuilt") as drill:
        us = voters.us
        publish(drill, us, 1)
        with drill.killed("us"):
            drill.await_failover()
            shutil.rmtree(us.directory / "data")
        voters.join("us", "eu")
        us.admin("PUT", "tenants/drill", {"allowedClusters": ["us", "eu"]})
        with contextlib.closing(frames.Client(us.pulsar_port, us.token("admin"))) as client:
            us.admin("PUT", f"namespaces/{drill.namespace}", {"replication_clusters": ["us", "eu"]})
            assert not drill.is_active("us")
            with pytest.raises(AssertionError):
                client.producer(f"persistent://{drill.namespace}/t")
        eventually(lambda: drill.state("us")["isVoteLost"], TIMEOUT)
        assert (drill.is_active("us"), drill.is_active("eu")) == (False, True)
