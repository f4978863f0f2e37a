"""What one role's transactions may use, and transactions over several namespaces, in two secured sites."""

import contextlib
import json

import pytest

import transaction_frames as frames
from java_transactions import print_logs
from meridian import eventually
from releases import V0_3_0
from sites import KeyedSite, Site, Sites
from test_transactions_frames import path, published
from transaction_frames import NOT_ALLOWED, NOT_FOUND

DAY_MS = 86_400_000


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    limits = {"maxActiveTransactionsPerCoordinator": 40, "maxActiveTransactionsPerRole": 20}
    directory = tmp_path_factory.mktemp("limits")
    with Sites(directory, kind=KeyedSite, transactionCoordinatorEnabled=True, **limits) as sites:
        yield sites
    print_logs(directory)


@pytest.fixture
def connect():
    with contextlib.ExitStack() as stack:

        def connect(site, role="app", issuer=None):
            client = frames.Client(site.pulsar_port, (issuer or site).token(role))
            return stack.enter_context(contextlib.closing(client))

        yield connect


def replicated(sites, name, *flags):
    """A topic in a new namespace that the role `app` may use."""
    sites.run("replication", "enable", f"acme/{name}", "--regions=us,eu", "--retention=1h", *flags)
    sites.us.admin("POST", f"namespaces/acme/{name}/permissions/app", ["produce", "consume"])
    return f"persistent://acme/{name}/t"


def test_roles_without_grants_stop_nobody_and_can_be_aborted(sites, connect):
    topic = replicated(sites, "busy")
    for role in ("one", "two"):
        hoarder = connect(sites.us, role)
        for _ in range(20):
            hoarder.coordinate(frames.NEW_TXN, {2: DAY_MS, 3: 1}, 1)
    client = connect(sites.us)
    transactions = [client.begin(topic, b"kept") for _ in range(10)]

    def roles():
        rows = json.loads(sites.run("transactions", "list", "--json", "--context=us"))["transactions"]
        return [row["role"] for row in rows]

    for role in ("one", "two"):
        expected = f"Aborted {roles().count(role)} transactions"
        assert expected in sites.run("transactions", "abort-role", role, "--confirm", role, "--context=us")
    assert "nothing was done" in sites.run("transactions", "abort-role", "app", "--confirm=x", "--context=us", code=1)
    sites.us.admin("POST", "/meridian/v1/transactions/abort", ok=(400,))
    assert roles() == ["app"] * 10
    assert [client.commit(transaction) for transaction in transactions] == [None] * 10
    assert client.visible(topic) == [b"kept"] * 10


def test_a_shared_credential_stays_out_of_a_transaction_with_an_unshared_topic(sites, connect):
    us, eu = sites.all
    shared, private = replicated(sites, "shared", "--share-credentials"), replicated(sites, "private")
    client = connect(us)
    allowed, mixed = client.begin(shared, b"own"), client.begin(shared, b"mixed")
    assert client.add(mixed, private) is None
    for restarts in (False, True):
        if restarts:
            us.kill()
            us.start()
        guest = connect(us, issuer=eu)
        consumer = guest.subscribe(shared)
        # After a load, the topic first asks the coordinator.
        eventually(lambda g=guest, c=consumer: g.acknowledge(c, (1, 0), mixed) == NOT_ALLOWED)
        eventually(lambda g=guest, c=consumer: g.acknowledge(c, (1, 0), allowed) == frames.CONFLICT)
        assert guest.send(shared, b"guest", allowed) is None
        assert guest.send(shared, b"intruder", mixed) == NOT_ALLOWED
    client = connect(us)
    assert (client.commit(allowed), client.commit(mixed)) == (None, None)
    assert client.visible(shared) == [b"own", b"mixed", b"guest", b"guest"]


def test_several_namespaces_are_reported_until_a_policy_refuses_them(sites, connect):
    debits, credits = replicated(sites, "debits"), replicated(sites, "credits")

    def reports():
        notices = [line for line in sites.run("doctor", "--context=us", code=None).splitlines() if "several" in line]
        plan = sites.run("failover", "plan", "acme/debits", "--to=eu", code=None)
        return "acme/debits" in "".join(notices), "together with other namespaces" in plan

    client = connect(sites.us)
    transaction = client.begin(debits, b"debit")
    assert reports() == (False, False)
    assert (client.add(transaction, credits), client.commit(transaction)) == (None, None)
    assert reports() == (True, True)
    sites.run("namespaces", "set-single-namespace-transactions", "acme/debits", "--enable", "--context=us")
    for first, second in (debits, credits), (credits, debits):
        transaction = client.begin(first, b"half")
        assert (client.add(transaction, second), client.abort(transaction)) == (NOT_ALLOWED, None)
    assert reports() == (False, False)


@V0_3_0.required
def test_release_0_3_0_continues_with_merged_acknowledgements_of_a_terminated_topic(tmp_path, connect):
    inputs, outputs = "persistent://public/default/in", "persistent://public/other/out"
    site = Site(tmp_path, "us", transactionCoordinatorEnabled=True).start()
    try:
        site.admin("PUT", "namespaces/public/other")
        client = connect(site, "admin")
        _, positions = published(client, inputs, *(b"%d" % number for number in range(41)))
        client.close()
        site.admin("POST", f"{path(inputs)}/terminate")
        client = connect(site, "admin")
        consumer = client.subscribe(inputs, kind=frames.SHARED)
        aborted, transaction = client.begin(outputs, b"dropped"), client.begin(outputs, b"kept", timeout_ms=DAY_MS)
        assert (client.abort(aborted), client.add_subscription(transaction, inputs)) == (None, None)
        assert {client.acknowledge(consumer, position, transaction) for position in positions[:40]} == {None}
        site.stop()
        site.start(binary=V0_3_0.binary)
        client = connect(site, "admin")
        assert (client.commit(transaction), client.commit(aborted)) == (None, NOT_FOUND)
        assert client.receive(client.subscribe(inputs, kind=frames.SHARED)).payload == b"40"
        assert client.visible(outputs) == [b"kept"]
    finally:
        site.stop()
