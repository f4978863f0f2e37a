"""The commands and URLs of automatic failover, as an operator uses them with two secured regions and a witness."""

import contextlib
import json
import subprocess
import sys

import pytest
import requests
import wire
from auto_drills import TIMEOUT, WITNESS, AutoDrill, Voters
from guarded import bearer
from meridian import eventually
from verification import verify


@pytest.fixture(scope="module")
def voters(tmp_path_factory):
    with Voters(tmp_path_factory.mktemp("voters")) as voters:
        yield voters


def status(drill):
    return drill.json("failover status").get("auto")


def polled_url(drill):
    """What the witness tells Java's ControlledClusterFailover."""
    witness = drill.voters.witness
    url = witness.https_url + drill.path("service-url?tls=true")
    answer = requests.get(url, verify=witness.ca, timeout=30)
    assert answer.ok, answer.text
    return answer.json()["serviceUrl"]


def audit(site, namespace):
    return "\n".join(line for line in (site.directory / "audit").read_text().splitlines() if namespace in line)


def check_elected(drill, region, reason):
    drill.await_settled(region)
    drill.flows()
    assert polled_url(drill) == drill.voters[region].public_url
    assert f"won term {drill.state(WITNESS)['term']}: {reason}" in audit(drill.voters[region], drill.namespace)


def test_enable_refuses_what_is_unsafe_and_asks_about_warnings(voters):
    with AutoDrill(voters, "refusals", options=None) as drill:
        command = "failover auto enable"
        assert "two regions and a witness" in drill.cli(command, "--active=us --yes", code=1)
        assert "cannot be its witness" in drill.cli(command, "--active=us --witness=eu --yes", code=1)
        assert "--allow-loss" in drill.enable(code=1)
        drill.set_quorum()
        unconfirmed = drill.cli(command, f"--active=us --witness={WITNESS}", code=1)
        assert "will hold producers" in unconfirmed and "--continue-alone" in unconfirmed and "--yes" in unconfirmed
        with drill.killed(WITNESS):
            assert "all three voters must be reachable" in drill.enable("--continue-alone", code=1)
        assert status(drill) is None
        assert requests.get(voters.us.admin_url + drill.path("auto"), timeout=30).status_code == 401
        order = {"json": {"action": "takeOver"}, "headers": bearer(voters.eu.token("shop")), "timeout": 30}
        assert requests.post(voters.eu.admin_url + drill.path("auto"), **order).status_code == 403

        assert "will hold producers" not in drill.enable("--continue-alone")
        drill.await_settled("us")
        assert "--allow-loss" in drill.cli("namespaces remove-replication-quorum", "--context=us", code=1)
        drill.enable("--continue-alone --allow-loss")
        drill.cli("namespaces remove-replication-quorum", "--context=us")
        drill.disable()


def test_observing_reports_a_failover_and_makes_none(voters):
    with AutoDrill(voters, "observed", "--observe --continue-alone") as drill:
        assert status(drill)["mode"] == "observing"
        drill.start_applications("python-local")
        with drill.isolated("us"):
            eventually(lambda: "observed" in drill.decisions("eu"), TIMEOUT, what="eu would have been elected")
            assert (drill.is_active("us"), drill.is_active("eu")) == (True, False)
            assert "only observed" in drill.cli("failover status")
            assert "only observed" in audit(voters.eu, drill.namespace)
        drill.finish("observed", "us")
        drill.check_recovery("us")
        drill.disable()


def test_a_standby_is_elected_after_a_skip_and_holds_clients_of_missing_partitions(voters):
    with AutoDrill(voters, "skipped") as drill:
        topic, grown = f"{drill.namespace}/t", f"{drill.namespace}/grown"
        voters.run("topics", "create-partitioned-topic", grown, "--partitions=1", "--context=us")
        voters.run("produce", grown, "a", "--context=us")
        voters.run("produce", topic, "a", "--context=us")
        voters.run("replication", "pause", topic, "--to=eu", "--force", "--context=us")
        voters.run("produce", topic, "b", "--context=us")
        voters.run("topics", "skip", topic, "-s", "pulsar.repl.eu", "--count=1", "--context=us")
        voters.run("replication", "resume", topic, "--to=eu", "--context=us")
        drill.await_settled("us")
        reported = ("lag", f"--namespace={drill.namespace}", "--context=eu")
        eventually(lambda: "skipped by an operator" in voters.run(*reported, code=None), TIMEOUT, 1, "eu has a report")
        with drill.killed("us"):
            drill.await_failover()
            eventually(lambda: "every acknowledged message of drill/skipped, apart from" in drill.lag(), TIMEOUT, 1)

            # A client that reconnects does not ask for the number of partitions.
            with contextlib.closing(wire.Wire(voters.eu.pulsar_port)) as raw:
                raw.ask(wire.greeting(voters.eu.token("shop")))
                reconnect = wire.frame(wire.PRODUCER, {1: f"persistent://{grown}-partition-2", 2: 0, 3: 1})
                service_not_ready = wire.message({1: 1, 2: 6})
                kind, answer = raw.ask(reconnect)
                assert kind == wire.ERROR and service_not_ready in answer and b"create it in eu too" in answer
                voters.run("topics", "update-partitioned-topic", grown, "--partitions=3", "--context=eu")
                assert raw.ask(reconnect)[0] == wire.PRODUCER_SUCCESS
        drill.await_settled("eu")
        drill.disable()


def test_the_printed_python_provider_ends_a_deadlocked_process(voters):
    with AutoDrill(voters, "deadlock") as drill:
        printed = drill.client_config()["settings"]["python"]
    provider = printed[: printed.index("client = pulsar.Client(")]

    def program(update):
        switch = f"import ctypes\nActiveRegion().switch(lambda _: {update}, None)\nprint(flush=True)\ninput()"
        return [sys.executable, "-c", provider + switch]

    with subprocess.Popen(program("None"), stdin=subprocess.PIPE, stdout=subprocess.PIPE) as healthy:
        assert healthy.stdout.readline() == b"\n"
        # Like the library, this call blocks while it holds the interpreter lock.
        hung = subprocess.run(program("ctypes.PyDLL(None).pause()"), capture_output=True, text=True, timeout=TIMEOUT)
        assert hung.returncode == 1 and "Timeout" in hung.stderr and "in switch" in hung.stderr
        healthy.communicate(b"\n", timeout=TIMEOUT)
        assert healthy.returncode == 0


def test_manual_failovers_go_through_the_voters(voters):
    with AutoDrill(voters, "manual") as drill:
        drill.start_applications("python")
        shown = status(drill)
        assert (shown["mode"], shown["activeRegion"], shown["eligibleStandbys"]) == ("enforcing", "us", ["eu"])
        assert set(shown["voters"]) == {"us", "eu", WITNESS}
        assert WITNESS in drill.cli("failover status")
        assert polled_url(drill) == voters.us.public_url
        voters.run("lag", "--until-ok", "--max-wait=2m")

        # `us` continues alone and is then lost, which no election may resolve.
        with drill.dropping(("us", "eu")):
            drill.flows()
            eventually(lambda: "no standby is eligible" in " ".join(voters.run("lag", code=None).split()), TIMEOUT, 1)
            with drill.killed("us"):
                eventually(lambda: "withheld" in drill.decisions("eu"), TIMEOUT, what="eu knows that it is behind")
                force = "--to=eu --force --yes --ignore-problems"
                assert "add --allow-loss" in drill.cli("failover run", force, code=1)
                assert not drill.is_active("eu")
                drill.cli("failover run", f"{force} --allow-loss")
                drill.flows()
        check_elected(drill, "eu", "an operator ordered it and accepted the loss")
        verify(drill.namespace, **voters.environment)

        eventually(lambda: drill.cli("failover plan", "--to=us"), TIMEOUT, 1, "the plan finds no problem")
        drill.cli("failover run", "--to=us --yes")
        check_elected(drill, "us", "a planned failover")
        assert "failover auto disable" in drill.cli("failover release", "--yes", code=1)

        drill.disable()
        assert status(drill) is None
        orders = [json.loads(line) for line in audit(voters.us, drill.namespace + "/failover/auto").splitlines()]
        assert any(order.get("role") == "admin" for order in orders), orders
        assert (drill.is_active("us"), drill.is_active("eu")) == (True, False)
        drill.finish("manual failovers", "us")
        verify(drill.namespace, **voters.environment)
