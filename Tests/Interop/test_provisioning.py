"""The calls that Terraform's provider makes, against regions with automatic failover."""

import contextlib

import pytest
from auto_drills import TIMEOUT, AutoDrill, Voters
from meridian import eventually


@pytest.fixture(scope="module")
def voters(tmp_path_factory):
    with Voters(tmp_path_factory.mktemp("voters"), allowAutoTopicCreation="false") as voters:
        yield voters


def test_an_update_of_a_joined_cluster_keeps_tls(voters):
    us, eu = voters.us, voters.eu
    joined = us.admin("GET", "clusters/eu")
    plain = {"serviceUrl": eu.admin_url, "brokerServiceUrl": eu.url, "brokerClientTlsEnabled": False}
    assert "requires TLS" in us.admin("POST", "clusters/eu", plain, ok=(412,))["reason"]
    assert us.admin("GET", "clusters/eu") == joined

    warning = us.call("POST", "clusters/eu", plain | {"brokerServiceUrlTls": eu.tls_url}).headers["Warning"]
    assert "brokerClientTlsEnabled stays true" in warning and "removed proxyServiceUrl" in warning
    assert us.admin("GET", "clusters/eu")["brokerClientTlsEnabled"]
    assert us.admin("POST", "/meridian/v1/peers/eu/check", []) == []
    assert "Warning" not in us.call("POST", "clusters/eu", joined).headers


def test_destroy_ends_when_it_begins_in_the_active_region(voters):
    us, eu = voters.us, voters.eu
    with AutoDrill(voters, "destroyed", None) as drill:
        topics = f"persistent/{drill.namespace}"
        drill.cli("failover run", "--to=us --yes")
        drill.set_quorum()
        for name, body in (("empty", None), ("everywhere", None), ("used/partitions", 2)):
            us.admin("PUT", f"{topics}/{name}", body)
        us.admin("PUT", f"{topics}/used/subscription/s")
        with contextlib.closing(us.client()) as client:
            for producer in [client.create_producer(f"{drill.namespace}/{name}") for name in ("used", "everywhere")]:
                producer.send(b"retained")
            # The connected superuser is only a notice for automatic failover.
            assert "would refuse the credentials" in drill.enable()
            eventually(lambda: "would refuse the credentials" in drill.lag(), TIMEOUT, 1)
            drill.await_ok()
        drill.cli("failover run", "--to=eu --yes")

        for name in ("used/partitions", "everywhere"):
            refusal = us.admin("DELETE", f"{topics}/{name}?force=true", ok=(409,))["reason"]
            assert "Delete it in eu first" in refusal
        us.admin("DELETE", f"{topics}/everywhere?force=true&allRegions=true")
        for name in ("empty", "used/partitions"):
            eu.admin("DELETE", f"{topics}/{name}?force=true")
        # The gap shows that a stream of `us` has found the topic missing.
        partitions = [f"{topics}/used-partition-{index}/stats" for index in range(2)]
        eventually(lambda: any(us.admin("GET", path)["replication"]["eu"].get("gaps") for path in partitions), TIMEOUT)
        for name in ("empty", "used/partitions"):
            us.admin("DELETE", f"{topics}/{name}?force=true")
        drill.disable()
        for site in (eu, us):
            site.admin("DELETE", f"namespaces/{drill.namespace}")
