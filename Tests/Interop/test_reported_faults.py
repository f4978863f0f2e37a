"""Faults of clients and of other regions that health or a command must name."""

import contextlib
import shutil

import pytest
import wire
from auto_drills import TIMEOUT, AutoDrill, Voters
from meridian import eventually
from test_copy_audit import assert_backlog, await_lag, publish, replace_origin, restore_snapshot, take_snapshot
from test_stored_ids import down
from transaction_frames import Client, checksummed, now_ms

GO = "Pulsar Go v0.14.0"


@pytest.fixture(scope="module")
def voters(tmp_path_factory):
    with Voters(tmp_path_factory.mktemp("faults"), transactionCoordinatorEnabled=True) as voters:
        yield voters


def connect(site, library=None):
    return contextlib.closing(Client(site.pulsar_port, site.token("admin"), library))


def doctor(voters):
    return " ".join(voters.run("doctor", code=None).split())


def test_lag_says_that_a_destination_cannot_store(voters):
    with AutoDrill(voters, "full", options=None) as drill:
        drill.cli("failover run", "--to=us --yes")
        publish(drill, "t", [0])
        drill.await_ok()
        with drill.sick("eu"):
            publish(drill, "t", [1])
            await_lag(drill, "eu does not confirm messages; check its disks")
        drill.await_ok()


def test_a_refill_names_the_transaction_that_it_waits_for(voters):
    with AutoDrill(voters, "open", options=None) as drill, connect(voters.us) as client:
        topic = f"persistent://{drill.namespace}/t"
        publish(drill, "t", [0])
        drill.await_ok()
        high, low = client.begin(topic, b"1", timeout_ms=15_000)
        output = voters.run("replication", "refill", topic, "--region=us", "--replace", "--yes")
        assert f"transaction {high}:{low}" in output


def test_disabling_replication_says_what_it_abandons(voters):
    with AutoDrill(voters, "abandoned", options=None) as drill:
        drill.cli("replication pause", "--to=eu --context=us")
        publish(drill, "t", range(7))
        leave = ("leave", "us", "eu", f"--namespace={drill.namespace}", "--dry-run")
        eventually(lambda: "abandons 7 messages" in voters.run(*leave), TIMEOUT, 0.5)
        assert "abandons 7 messages" in drill.cli("replication disable")


def test_health_names_clients_that_cannot_follow_or_are_stuck(voters):
    with AutoDrill(voters, "go") as drill, connect(voters.us, GO) as client:
        topic = f"persistent://{drill.namespace}/t"
        high, low = ended = client.begin(topic, b"0")
        assert client.abort(ended) is None
        entry = checksummed(wire.sized(wire.message({1: "go", 2: 0, 3: now_ms()})) + b"1")

        def resend():
            with connect(voters.us, GO) as again:
                again.ask(wire.frame(wire.PRODUCER, {1: topic, 2: 1, 3: 1, 4: "go"}))
                again.ask(wire.frame(wire.SEND, {1: 1, 2: 0, 4: low, 5: high}, entry))
            return f"producer go on {topic} keeps resending" in doctor(voters)

        await_lag(drill, "these clients cannot leave a lost region")
        eventually(resend, 90, 3)


def test_a_consumer_that_may_have_seen_an_unknown_epoch_is_reported(voters):
    with AutoDrill(voters, "epoch", options=None) as drill:
        drill.cli("failover run", "--to=us --yes")
        with down(voters.eu), connect(voters.us) as client:
            publish(drill, "t", [0])
            client.receive(client.subscribe(f"persistent://{drill.namespace}/t"))
            eventually(lambda: "has acknowledged nothing" in doctor(voters), 60, 1)


def test_a_restored_region_does_not_continue_shared_ids(tmp_path):
    with Voters(tmp_path) as voters, AutoDrill(voters, "ids", options=None) as drill:
        drill.cli("failover run", "--to=us --message-ids=shared --yes")
        take_snapshot(voters.eu)
        await_lag(drill, "Copies were last checked")
        eventually(lambda: drill.cli("failover run", "--to=eu --yes"), TIMEOUT)
        drill.cli("failover run", "--to=us --yes")
        restore_snapshot(voters.eu)
        await_lag(drill, "eu restored data")


def test_a_restored_winner_does_not_hide_acknowledged_messages(tmp_path):
    with Voters(tmp_path) as voters, AutoDrill(voters, "winner", "") as drill:
        publish(drill, "t", range(3))
        take_snapshot(voters.eu)
        drill.await_settled("us")
        publish(drill, "t", range(3, 6))
        with down(voters.us):
            drill.await_failover()
            eventually(lambda: not drill.state("witness").get("takeover"), TIMEOUT)
            restore_snapshot(voters.eu)
        path = f"persistent/{drill.namespace}/t/stats"
        eventually(lambda: voters.eu.admin("GET", path)["subscriptions"]["work"]["msgBacklog"] == 6, 90)
        assert "withdrawing" not in (voters.us.directory / "log").read_text()


def test_a_winner_restored_by_a_moment_neither_vouches_for_messages_nor_hides_them(tmp_path):
    with Voters(tmp_path) as voters, AutoDrill(voters, "moment", "") as drill:
        us, eu = voters.us, voters.eu
        publish(drill, "t", [0])
        with contextlib.closing(us.client()) as client:
            producer = client.create_producer(f"{drill.namespace}/t", batching_enabled=False)
            # The witness would notice the restore if it fetched a mark meanwhile.
            with down(voters["witness"]):
                for number in (1, 2):
                    producer.send(b"%d" % number)
                with drill.frozen("eu"):
                    shutil.copytree(eu.directory / "data", eu.directory / "snapshot")
                for number in range(3, 6):
                    producer.send(b"%d" % number)
                us.kill()
                restore_snapshot(eu)
        drill.await_failover()
        await_lag(drill, "unless its disks were restored")
        us.start()
        path = f"persistent/{drill.namespace}/t/stats"
        eventually(lambda: eu.admin("GET", path)["subscriptions"]["work"]["msgBacklog"] == 6, 90)
        assert "withdrawing" not in (us.directory / "log").read_text()


def test_a_winner_that_had_heard_the_lost_region_only_briefly_does_not_vouch_for_messages(tmp_path):
    with Voters(tmp_path) as voters, AutoDrill(voters, "briefly", "") as drill:
        publish(drill, "t", [0])
        with down(voters.eu):
            pass
        drill.await_settled("us")
        voters.us.kill()
        drill.await_failover()
        await_lag(drill, "unless its disks were restored")
        voters.us.start()


def test_an_added_region_hears_of_restored_messages_and_void_output(tmp_path):
    with Voters(tmp_path, ("us", "eu", "ap"), transactionCoordinatorEnabled=True) as voters:
        voters.regions = ["us", "eu"]
        with AutoDrill(voters, "added", options=None) as drill:
            with down(voters.eu):
                drill.cli("failover run", "--to=us --force --yes")
            publish(drill, "t", range(5))
            drill.await_ok()
            replace = ("replication", "refill", f"{drill.namespace}/t", "--replace", "--yes")
            replace_origin(voters, f"{drill.namespace}/t")
            assert "ap would show the transactions" in drill.cli("replication enable", "--regions=us,eu,ap")
            await_lag(drill, "--region ap --replace")
            voters.run(*replace, "--region=ap")
            drill.await_ok()
            drill.cli("failover run", "--to=ap --yes")
            assert_backlog(drill, "ap", "t", range(5))
