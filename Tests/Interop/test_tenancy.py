"""What separates tenants, regions and partitions, in two secured regions that share no secret."""

import itertools

import pulsar
import pytest
import requests
from guarded import bearer
from meridian import eventually
from sites import Sites

SETTINGS = {"auditLogMaxSizeMB": 1, "auditLogMaxBackups": 1, "observerRoles": "watcher"}


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("tenancy"), authorizeMetricsEndpoint="true", **SETTINGS) as sites:
        sites.run("join", "us", "eu")
        yield sites


def call(site, role, method, path, body=None):
    url = site.admin_url + (path if path[0] == "/" else f"/admin/v2/{path}")
    return requests.request(method, url, json=body, headers=bearer(site.token(role)), timeout=30)


def share(sites, tenant):
    """A namespace `tenant/ns` in both regions, whose admin is `owner`."""
    sites.us.admin("PUT", f"tenants/{tenant}", {"allowedClusters": ["us", "eu"], "adminRoles": ["owner"]})
    sites.run("join", "us", "eu", "--namespace", f"{tenant}/ns")


def publish(site, topic, *payloads, role="admin"):
    client = site.client(role)
    try:
        producer = client.create_producer(f"persistent://{topic}", batching_enabled=False)
        return [producer.send(payload) for payload in payloads]
    finally:
        client.close()


def stats(site, topic):
    return site.admin("GET", f"persistent/{topic}/stats", ok=(200, 404))


def cursors(site, topic):
    return site.admin("GET", f"persistent/{topic}/internalStats")["cursors"]


def test_a_region_leaves_a_tenant_only_after_its_topics(sites):
    us, alone = sites.us, {"allowedClusters": ["us"], "adminRoles": ["owner"]}
    share(sites, "a")
    us.admin("POST", "persistent/a/ns/t/replication?isGlobal=true", ["us", "eu"])
    us.admin("POST", "namespaces/a/ns/replication", ["us"])
    assert "a/ns/t is replicated to eu" in us.admin("POST", "tenants/a", alone, ok=(409,))["reason"]

    # A local list hides the global one until the tenant's admin removes it.
    us.admin("POST", "persistent/a/ns/t/replication", ["us"])
    us.admin("POST", "tenants/a", alone)
    assert call(us, "owner", "DELETE", "persistent/a/ns/t/replication").status_code == 204
    publish(us, "a/ns/t", b"x")
    assert stats(us, "a/ns/t")["replication"]["eu"]["msgDeniedCount"] == 1
    assert "pulsar.repl.eu" not in cursors(us, "a/ns/t")
    said = sites.run("replication", "status", "a/ns", "--context", "us")
    assert "eu is not among the tenant's allowed clusters" in said
    us.admin("POST", "tenants/a", alone | {"allowedClusters": ["us", "eu"]})
    eventually(lambda: stats(sites.eu, "a/ns/t").get("msgInCounter") == 1)


@pytest.mark.parametrize(("noun", "name"), [("tenants", "b"), ("namespaces", "c/ns")])
def test_a_tenant_admin_cannot_lift_an_enforced_rule(sites, noun, name):
    us, eu, tenant = sites.us, sites.eu, name[0]
    topic, namespace, rule = f"{tenant}/ns/t", f"namespaces/{tenant}/ns", f"{noun}/{name}/enforcedResidencyDeny"
    share(sites, tenant)
    publish(us, topic, b"before")
    eventually(lambda: stats(eu, topic).get("msgInCounter") == 1)
    sites.run(noun, "set-enforced-residency-deny", name, "--clusters", "eu", "--context", "us")
    eventually(lambda: "pulsar.repl.eu" not in cursors(us, topic))
    assert [call(us, "owner", method, rule, []).status_code for method in ("POST", "PUT", "DELETE")] == [403] * 3

    assert call(us, "owner", "DELETE", f"persistent/{topic}?force=true").status_code == 204
    assert call(us, "owner", "DELETE", namespace).status_code == 204
    policies = {"replication_clusters": ["us", "eu"], "residencyDeny": [], "enforcedResidencyDeny": []}
    assert call(us, "owner", "PUT", namespace, policies).status_code == 204
    publish(us, topic, b"after")
    assert stats(us, topic)["replication"]["eu"]["msgDeniedCount"] == 1 and "pulsar.repl.eu" not in cursors(us, topic)
    assert call(us, "owner", "GET", f"{namespace}/enforcedResidencyDeny?applied=true").json() == ["eu"]
    us.admin("DELETE", rule)
    eventually(lambda: stats(eu, topic).get("msgInCounter") == 2)


def test_a_tenant_admin_cannot_change_its_share_of_a_link(sites):
    us, limit = sites.us, {"bytesPerSecond": 1_000_000}
    share(sites, "weighted")
    sites.run("namespaces", "set-replication-weight", "weighted/ns", "--weight", "4", "--context", "us")
    assert call(us, "owner", "GET", "namespaces/weighted/ns/replicationWeight").json() == 4
    backup = {"to": f"file://{us.directory}/vault", "keyFile": f"{us.directory}/key", "keepMs": 1000}
    guarded = {"replicationWeight": 100, "replicationBandwidth": limit, "protection": {"keepSeconds": 1}}
    for key, value in (guarded | {"backup": backup}).items():
        for method in "POST", "DELETE":
            assert call(us, "owner", method, f"namespaces/weighted/ns/{key}", value).status_code == 403
        assert call(us, "owner", "PUT", "namespaces/weighted/new", {key: value}).status_code == 403
    assert call(us, "owner", "POST", "clusters/eu/replicationBandwidth", limit).status_code == 403


def test_one_way_replication_and_the_verbs_of_its_cursor(sites):
    us, eu, topic = sites.us, sites.eu, "d/ns/t"
    share(sites, "d")
    eu.admin("POST", "namespaces/d/ns/replication", ["eu"])
    publish(us, topic, b"first")
    eventually(lambda: stats(eu, topic).get("msgInCounter") == 1)
    lines = call(eu, "watcher", "GET", "/metrics").text.splitlines()
    alarms = [line for line in lines if line.startswith("pulsar_replication_disconnected_count") and topic in line]
    assert [line.split()[-1] for line in alarms] == ["0"]

    eu.admin("POST", f"persistent/{topic}/terminate")
    ids = publish(us, topic, b"one", b"two", b"three", b"four")
    cursor = f"persistent/{topic}/subscription/pulsar.repl.eu"
    eventually(lambda: us.call("GET", f"{cursor}/position/1").content == b"one")
    assert us.call("GET", f"{cursor}/position/5").status_code == 404
    assert us.call("POST", f"{cursor}/resetcursor/0").status_code == 405
    us.admin("POST", f"{cursor}/expireMessages/3600")
    second = {"ledgerId": ids[1].ledger_id(), "entryId": ids[1].entry_id()}
    eventually(lambda: us.call("POST", f"{cursor}/expireMessages", second).status_code == 204)
    eventually(lambda: us.call("GET", f"{cursor}/position/1").content == b"three")
    eventually(lambda: us.call("POST", f"{cursor}/skip_all").status_code == 204)
    eventually(lambda: stats(us, topic)["replication"]["eu"]["replicationBacklog"] == 0)
    assert stats(us, topic)["replication"]["eu"]["gaps"]


def test_a_call_about_a_partition_does_not_act_on_the_topic(sites):
    us, whole = sites.us, "persistent/public/default/p"
    part = f"{whole}-partition-0"
    us.admin("PUT", f"{whole}/partitions", 2)
    us.admin("POST", f"{part}/permissions/branch", ["produce"])
    us.admin("POST", f"{whole}/permissions/head", ["consume"])
    publish(us, "public/default/p-partition-0", b"x", role="branch")
    with pytest.raises(pulsar.AuthorizationError):
        publish(us, "public/default/p-partition-1", b"x", role="branch")
    assert set(us.admin("GET", f"{part}/permissions")) == {"branch", "head"}
    assert set(us.admin("GET", f"{whole}/permissions")) == {"head"}
    us.admin("DELETE", f"{part}/permissions/head", ok=(412,))
    us.admin("POST", f"{part}/maxProducers", 1, ok=(412,))
    us.admin("PUT", f"{part}/properties", {"a": "b"}, ok=(412,))
    us.admin("POST", "schemas/public/default/p-partition-0/schema", {"type": "STRING", "schema": ""})
    us.admin("DELETE", "schemas/public/default/p-partition-0/schema", ok=(412,))
    assert us.admin("GET", "schemas/public/default/p/schema")["type"] == "STRING"
    us.admin("DELETE", f"{whole}/partitions?force=true")
    assert us.admin("GET", f"{part}/permissions") == {}


def test_metrics_and_secrets_are_not_shown(sites):
    us, namespace, topic = sites.us, "namespaces/public/default", "persistent/public/default/o"
    assert [call(us, role, "GET", "/metrics").status_code for role in ("owner", "watcher", "admin")] == [403, 200, 200]
    assert requests.get(f"{us.admin_url}/metrics", timeout=30).status_code == 401
    for owner in (namespace, topic):
        us.admin("POST", f"{owner}/offloadPolicies", {"s3ManagedLedgerOffloadCredentialSecret": "hush", "bucket": "b"})
        shown = us.admin("GET", f"{owner}/offloadPolicies")
        assert shown == {"s3ManagedLedgerOffloadCredentialSecret": "***", "bucket": "b"}
    for path in (namespace, f"{topic}2/offloadPolicies?applied=true", "/meridian/v1/topic-policies/public/default"):
        assert "***" in us.call("GET", path).text and "hush" not in us.call("GET", path).text


def test_refusals_do_not_rotate_changes_out_of_the_audit_log(sites):
    us, audit = sites.us, sites.us.directory / "audit"
    us.admin("POST", "namespaces/public/default/permissions/remembered", ["produce"])
    url = f"{us.admin_url}/admin/v2/persistent/public/default/{'t' * 200}/subscription/{'s' * 1000}"
    with requests.Session() as session:
        session.headers.update(bearer(us.token("plain")))
        for _ in itertools.repeat(None, 500):
            assert session.put(url, timeout=30).status_code == 403
    eventually(lambda: "refusals were not recorded individually" in audit.read_text())
    assert "permissions/remembered" in audit.read_text() and audit.stat().st_size < 200_000
