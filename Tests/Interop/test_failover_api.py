"""The failover routes of the admin API, and Pulsar's migration calls."""

import contextlib
import signal

import pulsar
import pytest
import requests
from guarded import bearer
from meridian import eventually, quiet
from processes import Cluster
from sites import Sites
from test_peers import audited


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("sites")) as sites:
        sites.run("join", "us", "eu", "--namespace", "acme/api")
        yield sites


def base(namespace):
    return f"/meridian/v1/namespaces/{namespace}/failover"


def home(site, namespace):
    return site.admin("GET", base(namespace))["home"]


def test_records_are_checked_and_need_a_superuser(sites):
    us, path = sites.us, base("acme/api")
    good = {"epoch": 1, "revision": 0, "sinceMs": 1, "region": "eu", "address": sites.eu.admin("GET", path)["address"]}
    for mistake in (
        {"epoch": 2**63 - 1},
        {"epoch": 0},
        {"revision": -1},
        {"region": "e u"},
        {"address": None},
        {"address": good["address"] | {"serviceURL": "ftp://localhost"}},
        {"transition": {"to": "us", "step": "flying", "sinceMs": 1}},
        {"takeover": {"regions": ["eu"], "lateMessages": "hold"}},
    ):
        us.admin("POST", f"{path}/settle", good | mistake, ok=(400,))
    for query in ("facts", "divergence/entries?topic=acme/api/t&after=1", "divergence/entries?topic=t&after=1:1"):
        us.admin("GET", f"{path}/{query}", ok=(400,))
    us.admin("GET", f"{path}/cuts", ok=(412,))
    us.admin("POST", f"{path}/discard", ok=(412,))
    us.admin("GET", base("acme/none"), ok=(404,))

    us.admin("POST", "namespaces/acme/api/permissions/shop", ["produce"])
    shop = {"headers": bearer(us.token("shop")), "timeout": 30}
    assert requests.post(f"{us.admin_url}{path}/settle", json=good, **shop).status_code == 403
    assert requests.get(f"{us.admin_url}{path}/service-url", **shop).json() == {
        "serviceUrl": us.admin("GET", "clusters/us")["brokerServiceUrl"]
    }
    us.admin("PUT", "namespaces/acme/local", {"meridian_home": good, "residencyDeny": ["eu"]})
    us.admin("POST", f"{base('acme/local')}/settle", good, ok=(412,))
    assert home(us, "acme/local")["epoch"] == home(us, "acme/api")["epoch"] == 0


def test_migration_is_a_planned_failover(sites):
    us, eu, namespace, topic = sites.us, sites.eu, "acme/blue", "persistent/acme/blue/t"
    sites.run("replication", "enable", namespace, "--regions", "us,eu")
    eu.admin("POST", f"namespaces/{namespace}/replication", ["eu"])
    eu.admin("POST", f"namespaces/{namespace}/permissions/us", ["produce"])
    client = us.client()
    consumer, producer = client.subscribe(f"{namespace}/t", "s"), client.create_producer(f"{namespace}/t")
    for payload in (b"a", b"b", b"c"):
        producer.send(payload)
    consumer.acknowledge(consumer.receive(20_000))
    client.close()

    migration, migrate = f"namespaces/{namespace}/migration", "clusters/us/migrate?migrated="
    assert "would not continue" in us.admin("POST", migration, True, ok=(412,))["reason"]
    assert "requires replication" in us.admin("POST", "namespaces/public/default/migration", True, ok=(412,))["reason"]
    us.admin("POST", f"{topic}/subscription/s/replicatedSubscriptionStatus", True)
    us.admin("POST", migrate + "false", {"brokerServiceUrl": eu.url})
    us.admin("POST", migration, True)
    assert us.admin("GET", migration) is True
    eventually(lambda: audited(eu, peer="us", what=f"change the failover state of {namespace}", outcome="allowed"))
    with contextlib.closing(eu.client()) as client:
        consumer = client.subscribe(f"{namespace}/t", "s")
        assert [consumer.receive(20_000).data() for _ in range(2)] == [b"b", b"c"]
    for site in (us, eu):
        assert site.admin("GET", f"{base(namespace)}/service-url") == {"serviceUrl": eu.url}
    us.admin("POST", migration, False)
    assert home(eu, namespace) == home(us, namespace) and "region" not in home(us, namespace)

    answer = us.call("POST", migrate + "true", {"brokerServiceUrl": eu.url})
    assert answer.status_code == 204 and "stay here" in str(answer.headers), answer.text
    assert us.admin("GET", "clusters/us/migrate")["migrated"] is True
    assert [home(eu, name)["region"] for name in (namespace, "acme/api")] == ["eu", "eu"]
    us.admin("POST", migrate + "false")
    eventually(lambda: home(eu, namespace)["epoch"] == 4 and "region" not in home(us, "acme/api"))


def test_a_step_waits_until_a_dead_broker_has_lost_its_topics(tmp_path):
    def settle(record):
        return cluster.admin("POST", f"{base('public/default')}/settle", {"epoch": 0, "sinceMs": 0} | record)["pending"]

    def facts():
        found = cluster.admin("GET", f"{base('public/default')}/facts?to=eu")
        return len(found["topics"]), found["problems"]

    with Cluster(tmp_path, metadataStoreSessionTimeoutMillis=6000) as cluster:
        cluster.admin("PUT", "persistent/public/default/t/partitions", 8)
        client = pulsar.Client(cluster.url, logger=quiet())
        producer = client.create_producer("t", send_timeout_millis=0)
        eventually(lambda: facts() == (8, []))
        cluster.end(1, signal.SIGKILL)
        draining = {"revision": 1, "transition": {"to": "eu", "step": "draining", "sinceMs": 1}}
        assert f"broker {cluster.names[1]} has not confirmed" in settle(draining)[0]
        results = []
        eventually(lambda: settle(draining) == [], within=60)
        producer.send_async(b"parked", lambda result, _: results.append(result))
        assert facts() == (8, [])
        assert not cluster.admin("GET", "persistent/public/default/t/partitioned-stats")["publishers"] and not results
        settle({"revision": 2})
        eventually(lambda: results == [pulsar.Result.Ok], within=60)
        client.close()
