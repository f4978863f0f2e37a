"""Gaps and object stores in `lag`, `doctor`, `failover plan` and the console, in regions with separate secrets."""

import contextlib
import json
import shutil

import pytest
import requests

from guarded import bearer
from meridian import eventually
from object_stores import OffloadingRegion
from processes import run
from releases import V0_2_0
from sites import Sites

ACCEPT = "accept-loss --link us:eu --namespace acme/orders --confirm us:eu"
ROUTE = "/meridian/v1/mesh/accepted-gaps"


def cli(sites, line, code=0):
    return sites.run(*line.split(), code=code)


@pytest.fixture
def sites(tmp_path):
    with Sites(tmp_path) as sites:
        cli(sites, "replication enable acme/orders --regions us,eu --retention 1d")
        yield sites


def link(sites):
    return sites.us.admin("GET", "/meridian/v1/lag")["links"][0]


def publish(sites, topic, count):
    with contextlib.closing(sites.us.client()) as client:
        producer = client.create_producer(f"acme/orders/{topic}")
        for _ in range(count):
            producer.send(b"x" * 100_000)


def drop_messages(sites, topic):
    """Exceeds the backlog limit while eu is down."""
    before = link(sites)["gaps"]
    sites.eu.stop()
    sites.us.admin("POST", "namespaces/acme/orders/replicationBacklogLimit", {"maxBytes": 1 << 20, "action": "drop"})
    publish(sites, topic, 12)
    eventually(lambda: link(sites)["gaps"] > before, within=60)
    sites.eu.start()
    eventually(lambda: link(sites).get("behindMessages") == 0, within=60)


def expect_lag(sites, code, text):
    for name in "us", "eu":
        eventually(lambda name=name: text in cli(sites, f"lag --context {name}", code), within=60, every=0.5)


def test_a_gap_warns_at_both_ends_until_one_accepts_it(sites):
    us, eu = sites.all
    assert "no gap is reported" in cli(sites, ACCEPT, 1)
    drop_messages(sites, "first")
    expect_lag(sites, 1, "messages are missing in eu")
    assert "us, gaps to eu: " in cli(sites, "doctor --context eu", 1)
    assert "Warning: eu is permanently missing" in cli(sites, "failover plan acme/orders --to eu")
    eventually(lambda: eu.admin("GET", "/meridian/v1/console/overview")["verdict"] == "WARN")

    assert "--confirm us:eu" in cli(sites, "accept-loss --link us:eu", 1)
    record = {"origin": {"region": "us", "incarnation": 1}, "to": "ap", "gaps": link(sites)["gapsByNamespace"][0]}
    assert eu.call("POST", ROUTE, record).status_code == 400
    assert (
        requests.post(us.admin_url + ROUTE, json=record, headers=bearer(us.token("shop")), timeout=30).status_code
        == 403
    )
    assert "recorded in eu." in cli(sites, f"{ACCEPT} --context eu")
    eventually(lambda: "accepted 1 gap in acme/orders" in (eu.directory / "audit").read_text())
    for site in sites.all:
        site.kill()
        site.start()
    expect_lag(sites, 0, "An operator has accepted")
    assert "accepted already" in cli(sites, ACCEPT)

    drop_messages(sites, "second")
    expect_lag(sites, 1, "messages are missing in eu")
    cli(sites, f"{ACCEPT} --context us")
    expect_lag(sites, 0, "2 gaps")


def test_the_destination_reports_a_gap_without_its_origin_after_a_restart(sites):
    us, eu = sites.all
    drop_messages(sites, "t")
    eventually(lambda: eu.admin("GET", "persistent/acme/orders/t/stats")["replication"]["us"]["inboundGaps"])
    us.stop()
    eu.stop()
    eu.start()
    (inbound,) = eventually(lambda: eu.admin("GET", "/meridian/v1/mesh/reports")["local"]["inboundGaps"], within=60)
    assert (inbound["from"], inbound["example"]["topic"]) == ("us", "persistent://acme/orders/t")


def test_a_skip_needs_no_acceptance(sites):
    publish(sites, "t", 1)
    eventually(lambda: sites.eu.admin("GET", "persistent/acme/orders/t/stats")["msgInCounter"] == 1)
    sites.eu.admin("POST", "persistent/acme/orders/t/terminate")
    publish(sites, "t", 1)
    eventually(lambda: link(sites)["state"] == "blocked")
    sites.us.admin("POST", "persistent/acme/orders/t/subscription/pulsar.repl.eu/skip/1")
    eventually(lambda: link(sites)["gaps"] == 1)
    assert "accepted already" in cli(sites, ACCEPT)


@V0_2_0.required
def test_the_destination_accepts_the_gaps_of_a_source_that_runs_0_2_0(sites):
    sites.us.stop()
    sites.us.start(binary=V0_2_0.binary)
    publish(sites, "t", 1)
    eventually(lambda: link(sites).get("behindMessages") == 0)
    drop_messages(sites, "t")
    expect_lag(sites, 1, "messages are missing in eu")
    output = cli(sites, ACCEPT)
    assert "it runs an earlier release" in output and "recorded in eu." in output
    eventually(lambda: cli(sites, "lag"), within=60, every=0.5)
    assert "the broker cannot check object stores" in cli(sites, "doctor --json", 1)

    sites.eu.stop()
    sites.eu.start(binary=V0_2_0.binary)
    expect_lag(sites, 1, "messages are missing in eu")
    for site in sites.all:
        site.stop()
        site.start()
    expect_lag(sites, 0, "An operator has accepted")


@pytest.mark.parametrize(
    "line, error",
    [
        ("", "either"),
        ("us --link us:eu", "either"),
        ("us --namespace a/b", "requires --link"),
        ("--link us", "from:to"),
    ],
)
def test_accept_loss_refuses_invalid_arguments(line, error):
    assert error in run("accept-loss", *line.split(), code=64)


def test_doctor_fails_for_an_object_store_that_is_gone(tmp_path):
    store = tmp_path / "store"
    store.mkdir()
    with OffloadingRegion(tmp_path, managedLedgerOffloadDriver="filesystem", fileSystemURI=f"file://{store}") as region:
        region.start()

        def statuses(code):
            checks = json.loads(run("doctor", "--json", "--admin-url", region.admin_url, code=code))
            return [check["status"] for check in checks if check["check"] == "object store"]

        eventually(lambda: statuses(0) == ["ok"], every=0.5)
        shutil.rmtree(store)
        eventually(lambda: statuses(1) == ["fail"], every=0.5)
