"""A region that keeps the output of a transaction which a forced failover has voided must not become active silently."""

import contextlib
import re

import pytest

import transaction_frames as frames
from auto_drills import TIMEOUT, AutoDrill, Voters
from meridian import eventually
from test_transactions_failover import ORDERS, cli, connect, entries, sites  # noqa: F401

VOID = "us would deliver the output of 1 transaction that a forced failover voided in eu"
DEBITS, CREDITS, INPUTS = (f"persistent://{ORDERS}/{name}" for name in ("debits", "credits", "inputs"))


def remedy(output):
    (command,) = re.findall(r"`meridian (replication refill \S+ --region us --replace)`", output)
    return f"{command} --yes"


def transfer(client, payload):
    transaction = client.begin(DEBITS, payload)
    assert (client.add(transaction, CREDITS), client.send(CREDITS, payload, transaction)) == (None, None)
    return transaction


@pytest.mark.parametrize("missed", ["everything", "the commit", "the input", "no commit"])
def test_a_failback_refuses_only_a_region_with_void_output(sites, connect, missed):  # noqa: F811
    us, eu = sites.all
    cli(sites, f"replication enable {ORDERS} --regions=us,eu --retention=1d --subscriptions")
    cli(sites, f"failover run {ORDERS} --to=us --yes")
    client = connect(us)
    consumer = client.subscribe(INPUTS)
    assert (client.send(INPUTS, b"input"), client.commit(transfer(client, b"whole"))) == (None, None)
    cut = None if missed == "everything" else transfer(client, b"void")
    eventually(lambda: all(entries(eu, topic) == entries(us, topic) for topic in (DEBITS, CREDITS)))
    eventually(lambda: eu.admin("GET", f"persistent/{ORDERS}/inputs/subscriptions") == ["s"])
    eu.stop()
    cut = cut or transfer(client, b"void")
    if missed == "the input":
        assert client.add_subscription(cut, INPUTS) is None
        assert client.acknowledge(consumer, client.receive(consumer).position, cut) is None
    if missed != "no commit":
        assert client.commit(cut) is None
    us.kill()
    eu.start()
    cli(sites, f"failover run {ORDERS} --to=eu --force --yes --timeout=3s")
    us.start()
    eventually(lambda: cli(sites, f"failover divergence {ORDERS}"), 60, every=0.5)

    failback = f"failover run {ORDERS} --to=us --yes"
    if missed != "no commit":
        refusal = sites.run(*failback.split(), code=1)
        print(refusal)
        assert VOID in refusal and DEBITS in refusal and CREDITS in refusal
        assert f"Warning: {VOID}" in cli(sites, f"failover plan {ORDERS} --to=us --force")
        if missed == "the input":
            assert INPUTS in sites.run(*remedy(refusal).split(), code=1)
            cli(sites, f"replication refill {INPUTS} --region=us --replace --yes")
        cli(sites, remedy(refusal))
    assert "    void transactions\n" in eventually(lambda: cli(sites, failback), 30, every=1)
    client = connect(us)
    assert [client.visible(topic) for topic in (DEBITS, CREDITS)] == [[b"whole"]] * 2
    assert client.receive(client.subscribe(INPUTS)).payload == b"input"


def test_a_release_warns_of_a_region_that_missed_a_forced_failover(sites):  # noqa: F811
    us, _ = sites.all
    cli(sites, f"replication enable {ORDERS} --regions=us,eu --retention=1d")
    cli(sites, f"failover run {ORDERS} --to=us --yes")
    assert "missed a forced failover" not in cli(sites, f"failover release {ORDERS}")
    cli(sites, f"failover run {ORDERS} --to=us --yes")
    us.kill()
    cli(sites, f"failover run {ORDERS} --to=eu --force --yes --timeout=3s")
    us.start()
    released = eventually(lambda: cli(sites, f"failover release {ORDERS}"), 60, every=0.5)
    assert "us missed a forced failover" in released and "--region us --replace" in released


def test_health_reports_a_standby_with_void_output(tmp_path):
    with Voters(tmp_path, transactionCoordinatorEnabled="true") as voters, AutoDrill(voters, "void", None) as drill:
        drill.enable("--allow-loss")
        topic = f"persistent://{drill.namespace}/debits"
        with contextlib.closing(frames.Client(voters.us.pulsar_port, voters.us.token("shop"))) as client:
            assert client.commit(client.begin(topic, b"whole")) is None
            eventually(lambda: entries(voters.eu, topic) == entries(voters.us, topic), TIMEOUT)
            drill.await_settled("us")
            void = client.begin(topic, b"void")
            with drill.dropping(("us", "eu"), ("eu", "us")):
                assert client.commit(void) is None
                with drill.killed("us"):
                    assert drill.await_failover() == "eu"
        drill.await_problem(VOID)
        print(voters.run("lag", code=None))
        cli(voters, remedy(drill.lag()))
        drill.await_ok()
        drill.cli("failover run", "--to=us --yes")
        with contextlib.closing(frames.Client(voters.us.pulsar_port, voters.us.token("shop"))) as client:
            assert client.visible(topic) == [b"whole"]
