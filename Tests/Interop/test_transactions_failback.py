"""A region that keeps the output of a transaction which a forced failover has voided must not become active silently."""

import contextlib
import re

import pytest

import transaction_frames as frames
from auto_drills import TIMEOUT, AutoDrill, Voters
from meridian import eventually
from test_relays import Path
from test_transactions_failover import ORDERS, cli, connect, entries, sites  # noqa: F401

VOID = "us would deliver the output of 1 transaction that a forced failover voided in eu"
DEBITS, CREDITS, INPUTS = (f"persistent://{ORDERS}/{name}" for name in ("debits", "credits", "inputs"))
INVOICES = "persistent://acme/billing/invoices"


def remedy(output):
    (command,) = re.findall(r"`meridian (replication refill persistent:\S+ --region us --replace)`", output)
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
        plan = sites.run("failover", "plan", ORDERS, "--to=us", "--force", code=1 if missed == "the input" else 0)
        assert f"Warning: {VOID}" in plan
        refills = ""
        if missed == "the input":
            assert INPUTS in sites.run(*remedy(refusal).split(), code=1)
            refills = cli(sites, f"replication refill {INPUTS} --region=us --replace --yes")
        refills += cli(sites, remedy(refusal))
        assert "consumed from another namespace" in refusal and "consumed from another namespace" in refills
    assert "    void transactions\n" in eventually(lambda: cli(sites, failback), 30, every=1)
    client = connect(us)
    assert [client.visible(topic) for topic in (DEBITS, CREDITS)] == [[b"whole"]] * 2
    assert client.receive(client.subscribe(INPUTS)).payload == b"input"


def void_an_input(sites, connect, output=DEBITS):  # noqa: F811
    """`us` commits a transaction that `eu` misses, is killed, and is replaced by force."""
    us, eu = sites.all
    namespaces = sorted({ORDERS, output.removeprefix("persistent://").rpartition("/")[0]})
    for namespace in namespaces:
        cli(sites, f"replication enable {namespace} --regions=us,eu --retention=1d --subscriptions")
        cli(sites, f"failover run {namespace} --to=us --yes")
    client = connect(us)
    consumer = client.subscribe(INPUTS)
    assert (client.send(INPUTS, b"input"), client.send(output, b"old")) == (None, None)
    eventually(lambda: all(entries(eu, topic) == entries(us, topic) for topic in (output, INPUTS)))
    eventually(lambda: eu.admin("GET", f"persistent/{ORDERS}/inputs/subscriptions") == ["s"])
    eu.stop()
    process(client, consumer, b"void", output)
    us.kill()
    eu.start()
    for namespace in namespaces:
        cli(sites, f"failover run {namespace} --to=eu --force --yes --timeout=3s")


def process(client, consumer, payload, output=DEBITS):
    transaction = client.begin(output, payload)
    assert client.add_subscription(transaction, INPUTS) is None
    assert client.acknowledge(consumer, client.receive(consumer).position, transaction) is None
    assert client.commit(transaction) is None


def test_a_release_waits_until_a_void_transaction_is_repaired(sites, connect):  # noqa: F811
    us, eu = sites.all
    void_an_input(sites, connect)

    def refusal():
        return " ".join(sites.run("failover", "release", ORDERS, code=1).split())

    assert "us does not answer" in refusal()
    us.start()
    skips = "that these subscriptions still need in eu"
    eventually(lambda: VOID in (text := refusal()) and skips in text, 60, every=0.5)
    for topic in (INPUTS, DEBITS):
        cli(sites, f"replication refill {topic} --region=us --replace --yes")
    eventually(lambda: cli(sites, f"failover release {ORDERS}"), 60, every=0.5)

    client = connect(eu)
    process(client, client.subscribe(INPUTS), b"again")
    for site in sites.all:
        eventually(lambda site=site: connect(site).visible(DEBITS) == [b"old", b"again"])


@pytest.mark.parametrize("repair", ["process the input", "replace the input"])
def test_a_failback_keeps_an_input_whose_void_output_is_in_another_namespace(sites, connect, repair):  # noqa: F811
    us, eu = sites.all
    void_an_input(sites, connect, INVOICES)
    us.start()
    eventually(lambda: "WOULD SKIP" in sites.run("lag", "--subs", code=None), 60, every=0.5)
    cli(sites, f"replication refill {INVOICES} --region=us --replace --yes")
    failback = f"failover run {ORDERS} --to=us --yes"
    print(refusal := " ".join(sites.run(*failback.split(), code=1).split()))
    assert "would skip messages in us" in refusal and "a void transaction" in refusal

    if repair == "process the input":
        client = connect(eu)
        process(client, client.subscribe(INPUTS), b"again", INVOICES)
    else:
        cli(sites, f"replication refill {INPUTS} --region=us --replace --yes")
    for command in (failback, "failover run acme/billing --to=us --yes"):
        eventually(lambda command=command: cli(sites, command), 30, every=1)
    client = connect(us)
    if repair == "replace the input":
        process(client, client.subscribe(INPUTS), b"again", INVOICES)
    eventually(lambda: client.visible(INVOICES) == [b"old", b"again"])


def test_a_region_that_cannot_report_its_void_input_stays_a_standby(sites, connect):  # noqa: F811
    with contextlib.closing(Path(sites.eu)) as to_eu:
        cli(sites, "join us eu", to_eu.flag)
        void_an_input(sites, connect, INVOICES)
        to_eu.cut()
        sites.us.start()
        for command in (f"failover run {ORDERS} --to=us --yes", f"failover release {ORDERS}"):
            print(refusal := sites.run(*command.split(), code=1))
            assert "which has not reported these subscriptions to eu" in refusal and INPUTS in refusal


def test_a_release_can_ignore_a_region_that_stays_lost(sites, connect):  # noqa: F811
    void_an_input(sites, connect)
    assert "all regions are active" in cli(sites, f"failover release {ORDERS} --ignore-problems")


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
