"""`meridian links canary`."""

import contextlib
import json
import re

import pulsar
import pytest

from meridian import eventually
from sites import Sites


def test_a_canary_between_secured_regions(tmp_path):
    with Sites(tmp_path) as sites:
        sites.run("join", "us", "eu", "--namespace", "acme/orders")
        assert "CANARY" not in sites.run("links", "list")
        assert "Cluster does not exist" in sites.run("links", "canary", "enable", "us:ap", code=1)
        assert "invalid link" in sites.run("links", "canary", "enable", "us", code=64)
        assert sites.run("links", "canary", "enable").count("delivered in") == 2
        assert "CANARY" in sites.run("links", "list")
        assert "canary to eu" in sites.run("doctor")
        assert re.search(r'canary_failing{.*remote_cluster="eu"} 0', sites.us.call("GET", "/metrics").text)
        lag = sites.run("lag", "--json")
        assert "__meridian" not in lag and "__meridian" not in sites.eu.admin("GET", "tenants")
        assert [link["lag"]["canary"]["latencyMs"] > 0 for link in json.loads(lag)["links"]] == [True, True]
        assert sites.eu.admin("GET", "/meridian/v1/console/topics")["items"] == []
        with contextlib.closing(sites.eu.client("app")) as client, pytest.raises(pulsar.AuthorizationError):
            client.create_producer("__meridian/link-canary/us@eu@1")

        def skipped():
            return re.findall(r'canary_skipped{.*remote_cluster="eu"} (\d)', sites.us.call("GET", "/metrics").text)

        eventually(lambda: skipped() == ["0"])
        sites.run("replication", "pause", "--to", "eu")
        eventually(lambda: skipped() == ["1"])
        sites.run("replication", "resume", "--to", "eu")

        sites.run("links", "canary", "disable", "us:eu")
        eventually(lambda: skipped() == [])
        assert sites.us.admin("GET", "/meridian/v1/links/canary") == {"allLinks": True, "exceptions": ["eu"]}
        assert "canary_failing{" not in sites.us.call("GET", "/metrics").text
        sites.run("leave", "us", "eu")
        assert sites.us.admin("GET", "/meridian/v1/links/canary")["exceptions"] == []
        eventually(lambda: not any(site.admin("GET", "/meridian/v1/lag")["links"] for site in sites.all))
