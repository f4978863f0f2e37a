"""What an operator sets and sees: replicated subscriptions, the replication quorum and the age of a backlog."""

import contextlib
import datetime
import json
import re
import time

import pytest
import requests

from meridian import Mesh, eventually
from processes import run
from sites import Sites
from verification import verify


def metric(url, name, topic):
    text = requests.get(f"{url}/metrics", timeout=30).text
    return float(re.search(rf'^{name}\{{[^}}]*topic="{topic}"[^}}]*\}} (\S+)', text, re.M)[1])


@pytest.fixture(scope="module")
def protected(tmp_path_factory):
    mesh = Mesh(tmp_path_factory.mktemp("protected"))
    keys = "replicateSubscriptions: true, replicationQuorum: 2, syncPolicies: true, retentionTime: 1h"
    mesh.topology.write_text(mesh.topology.read_text().replace("deduplication: true", keys))
    yield mesh.up()
    mesh.down()


def cli(mesh, line, ok=(0,)):
    ended = mesh.cli(*line.split(), "--data", str(mesh.data), ok=ok)
    return ended.stdout + ended.stderr


def test_subscriptions_are_turned_on_and_off_for_a_namespace(protected):
    def status():
        regions = json.loads(cli(protected, "replication status acme/all --json"))["regions"]
        return [region["replicateSubscriptions"] for region in regions]

    for flag, expected in [("", False), ("--subscriptions", True), ("", True)]:
        cli(protected, f"replication enable acme/all --regions us,eu {flag}")
        assert status() == [expected] * 2
    cli(protected, "replication disable acme/all --subscriptions-only")
    eventually(lambda: status() == [False] * 2)
    run("namespaces", "set-replicate-subscriptions", "acme/all", "--enable", "--admin-url", protected.admin_url("eu"))
    eventually(lambda: status() == [True] * 2)
    protected.admin("eu", "POST", "namespaces/acme/all/replicateSubscriptions?local=true", False)
    assert "on in us but off in eu" in cli(protected, "replication status acme/all")
    assert "eu overrides" in cli(protected, "replication enable acme/all --regions us,eu --subscriptions", ok=(1,))


def test_replication_is_not_disabled_below_its_quorum(protected):
    assert "nothing was changed" in cli(protected, "replication disable demo/orders", ok=(1,))
    assert all(r["syncsWith"] for r in json.loads(cli(protected, "replication status demo/orders --json"))["regions"])


def test_lag_shows_stale_copies_and_held_producers(protected, orders):
    us = protected.admin_url("us")

    def copies(*arguments):
        document = json.loads(protected.cli("lag", "--subs", "--json", *arguments, ok=range(4)).stdout)
        return next(row["lag"] for row in document["subscriptions"]["namespaces"] if row["from"] == "us")

    with contextlib.closing(protected.client("us")) as client:
        consumer, producer = client.subscribe(orders, "billing"), client.create_producer(orders)
        producer.send(b"safe")
        cli(protected, "lag --subs --until-ok --max-wait 60s")
        eventually(lambda: copies("--admin-url", protected.admin_url("eu"))["worst"][0]["staleSeconds"] == 0)

        protected.wan("us", "eu", "--cut")
        consumer.acknowledge(consumer.receive(20_000))
        producer.send_async(b"held", lambda *_: None)
        eventually(lambda: metric(us, "meridian_quorum_holding_producers", orders) == 1)
        eventually(lambda: metric(us, "meridian_subscription_copy_stale_seconds", orders) >= 1)
        assert copies("--admin-url", us)["staleSeconds"] >= 1
        assert "QUORUM: producers of demo/orders are held in us" in cli(protected, "lag", ok=(1, 2, 3))
        assert "us, replication quorum: To continue" in protected.cli("doctor", "--admin-url", us, ok=(1,)).stdout

        protected.wan("us", "eu", "--heal")
        screen = cli(protected, "lag --subs --until-ok --max-wait 60s")
        assert re.search(r"^billing +demo/orders/\S+ +us:eu .* ok$", screen, re.M), screen
    verify(orders, "--data", protected.data)


def test_the_age_of_a_backlog_needs_no_quota_and_a_cursor_is_reset_to_a_timestamp(region, topic):
    path = topic.replace("://", "/")

    def age():
        return metric(region.admin_url, "pulsar_storage_backlog_age_seconds", topic)

    def reset(time, code=0):
        run("topics", "reset-cursor", topic, "-s", "s", "--time", time, "--admin-url", region.admin_url, code=code)
        return region.admin("GET", f"{path}/stats")["subscriptions"]["s"]["msgBacklog"]

    with contextlib.closing(region.client()) as client:
        client.subscribe(topic, "s").close()
        assert age() == 0
        producer, start = client.create_producer(topic), time.time()
        producer.send(b"old")
        eventually(lambda: 1 <= age() <= time.time() - start)
        between = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=2)))
        producer.send(b"new")
    assert reset(between.isoformat(timespec="milliseconds")) == 1
    for wrong in ("2026-01-31T12:00", "2026-02-30T12:00Z", "2999-01-01T00:00Z", "soon"):
        assert reset(wrong, code=64) == 1
    assert reset("1h") == 2
    region.admin("PUT", f"{path}/unload")
    eventually(lambda: 1 <= age() <= time.time() - start)


def test_a_broker_can_disable_replicated_subscriptions(tmp_path):
    topic, path = "persistent://acme/orders/t", "persistent/acme/orders/t"
    reason = "enableReplicatedSubscriptions is false in eu"

    def subscriptions(site):
        return site.admin("GET", f"{path}/stats")["subscriptions"]

    def plan(target):
        return sites.run("failover", "plan", "acme/orders", "--to", target, code=None)

    sites = Sites(tmp_path)
    us, eu = sites.all
    eu.settings["enableReplicatedSubscriptions"] = "false"
    with sites:
        enable = ("replication", "enable", "acme/orders", "--regions", "us,eu")
        assert "region eu has enableReplicatedSubscriptions=false" in sites.run(*enable, "--subscriptions", code=1)
        us.admin("GET", "namespaces/acme/orders", ok=(404,))
        sites.run(*enable)
        for site in sites.all:
            site.admin("POST", "namespaces/acme/orders/replicateSubscriptions", True)
            site.admin("PUT", f"{path}/subscription/in-{site.name}?replicated=true")
        assert not subscriptions(eu)["in-eu"]["isReplicated"]
        eventually(lambda: reason in sites.run("lag", "--subs", code=None), within=60)
        assert [list(subscriptions(site)) for site in sites.all] == [["in-us"], ["in-eu"]]
        eventually(lambda: f"in-us on {topic} ({reason}" in plan("eu"))
        assert f"in-eu on {topic} ({reason})" in plan("us")
        eu.admin("POST", f"{path}/subscription/in-eu/replicatedSubscriptionStatus", True, ok=(412,))

        eu.stop()
        eu.settings["enableReplicatedSubscriptions"] = "true"
        eu.start()
        eventually(lambda: all(sorted(subscriptions(site)) == ["in-eu", "in-us"] for site in (eu, us)), within=60)
