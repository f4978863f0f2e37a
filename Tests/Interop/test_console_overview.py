"""The console's session, overview, history and findings, in two regions with authentication."""

import json

import pulsar
import pytest

from guarded import token
from meridian import eventually
from test_lag import replicate, secured

ROUTES = ("overview", "history", "findings")


def get(region, route, role="watcher"):
    answer = region.get(f"/meridian/v1/console/{route}", token(role))
    assert answer.status_code == 200, answer.text
    return answer.json()


def publish(region, topic, count):
    client = region.client(authentication=pulsar.AuthenticationToken(token("root")))
    producer = client.create_producer(topic, batching_enabled=False)
    for _ in range(count):
        producer.send(b"compressible " * 500)
    client.close()


@pytest.fixture(scope="module")
def regions(tmp_path_factory):
    """alice administers acme, and must not learn of the tenant hidden. The last test kills eu."""
    with secured(tmp_path_factory.mktemp("overview"), ("us", "eu")) as (us, eu):
        for region, other in (us, eu), (eu, us):
            replicate(region, [other])
            region.cli("tenants update acme --admin-roles alice --allowed-clusters us,eu")
            region.cli("tenants create hidden --admin-roles us,eu --allowed-clusters us,eu")
            region.cli("namespaces create hidden/n --clusters us,eu")
        for namespace in "acme/orders", "hidden/n":
            us.cli(f"namespaces set-retention {namespace} --time 1d --size 1G")
        eventually(lambda: [link["verdict"] for link in get(us, "overview")["links"]] == ["OK", "OK"], within=60)
        yield us, eu


def test_sessions_and_refusals(regions):
    us, _ = regions
    for role, rights in {
        "root": (True, True, []),
        "watcher": (True, False, []),
        "alice": (False, False, ["acme"]),
    }.items():
        session = get(us, "session", role)
        assert (session["observes"], session["operates"], session["tenants"]) == rights
        assert session["clusters"] == ["eu", "us"]
    assert "console" not in us.text("audit") and "alice may not" not in us.text("audit")
    expired = us.get("/meridian/v1/console/session", token("root", life=-3600))
    assert expired.status_code == 401 and "expired" in expired.json()["reason"]
    assert {us.get(f"/meridian/v1/console/{route}", token("nobody")).status_code for route in ROUTES} == {403}
    assert {us.get(f"/meridian/v1/console/history?seconds={text}").status_code for text in ("0", "x", "3601")} == {400}


def test_the_history_has_the_traffic_of_another_region(regions):
    us, eu = regions
    publish(eu, "hidden/n/t", 20)

    def peak(metric, role):
        return max(value or 0 for value in get(us, "history?from=eu", role)["links"][0][metric])

    eventually(lambda: peak("compressionRatio", "watcher") > 2 and peak("messagesPerSecond", "watcher"))
    eventually(lambda: peak("messagesPerSecond", "eu"), what="an admin of hidden sees its traffic")
    assert peak("messagesPerSecond", "alice") == 0


def test_findings_include_the_checks_of_doctor(regions):
    us, _ = regions
    findings = get(us, "findings")
    doctor = json.loads(us.cli("doctor --json"))
    assert {each["check"] for each in findings["doctor"]} == {each["check"] for each in doctor} - {"clock"}
    assert not [each for each in findings["doctor"] if each["status"] == "fail"]
    assert {each["region"] for each in findings["certificates"]} == {"us", "eu"}
    assert [each["namespace"] for each in get(us, "findings", "alice")["drift"]] == ["acme/orders"]


def test_a_dead_region_is_unknown_and_backlogs_are_scoped(regions):
    us, eu = regions
    eu.kill()
    publish(us, "hidden/n/new", 7)
    publish(us, "acme/orders/new", 2)
    for role, count in ("watcher", 9), ("alice", 2):
        eventually(lambda role=role, count=count: f"at most {count} messages" in get(us, "overview", role)["risk"])
    eventually(lambda: "from eu (last report" in get(us, "overview")["risk"])
    assert "hidden" not in json.dumps([get(us, route, "alice") for route in ROUTES])
    us.stop()
    with us:
        overview = get(us, "overview")
        assert overview["verdict"] != "OK" and [region["name"] for region in overview["regions"]] == ["eu", "us"]
        eventually(lambda: get(us, "history?from=eu")["links"][0]["behindSeconds"][-1] is None)
