"""A deleted topic leaves no schema behind, and a replaced etcd member no alarm."""

import json
import signal

import pytest
import requests
from pulsar.schema import AvroSchema, Integer, Record, StringSchema

from meridian import eventually
from test_members import ETCD, Site


class Order(Record):
    number = Integer()


@pytest.fixture
def client(region):
    client = region.client()
    yield client
    client.close()


def test_a_non_persistent_topic_is_deleted_with_its_schema(region, client):
    name = "public/default/leftover"
    client.create_producer(f"non-persistent://{name}", schema=StringSchema()).close()
    region.admin("DELETE", f"non-persistent/{name}")
    region.admin("GET", f"schemas/{name}/schema", ok=(404,))
    client.create_producer(f"non-persistent://{name}", schema=AvroSchema(Order)).close()


@pytest.mark.parametrize("partitioned", [None, "persistent", "non-persistent"])
def test_a_persistent_topic_of_that_name_keeps_the_schema(region, client, partitioned):
    name = f"public/default/namesake-{partitioned}"
    if partitioned:
        region.admin("PUT", f"{partitioned}/{name}/partitions", 2)
    for domain in ("persistent", "non-persistent"):
        client.create_producer(f"{domain}://{name}", schema=StringSchema()).close()
    region.admin("DELETE", f"non-persistent/{name}" + "/partitions" * (partitioned == "non-persistent"))
    assert region.admin("GET", f"schemas/{name}/schema")["type"] == "STRING"


def test_replacing_the_damaged_member_ends_a_corruption_alarm(tmp_path):
    site = Site(tmp_path)

    def post(path, name="e0", **body):
        return requests.post(f"{site.etcd_url(name)}/v3/{path}", json=body, timeout=30)

    def alarm(member, remedy):
        assert post("maintenance/alarm", action="ACTIVATE", memberID=str(member), alarm="CORRUPT").ok
        assert remedy in site.direct("etcd", "members")

    try:
        for name in ETCD:
            site.start(name)
        eventually(lambda: all(post("kv/put", name, key="eA==").ok for name in ETCD), within=60)
        site.formed.touch()
        damaged = int(json.loads(site.direct("etcd", "members", "--json"))["members"][1]["id"], 16)
        alarm(damaged, "etcd replace e1")
        assert "etcd replace e1" in site.direct("etcd", "clear-alarm", code=1)
        assert "alarm is cleared" in site.direct("etcd", "replace", "e1")
        site.end("e1", signal.SIGKILL)
        site.start("e1")
        eventually(lambda: post("kv/put", "e1", key="eA==").ok, within=60)

        alarm(damaged, "etcd clear-alarm")
        assert "alarm is cleared" in site.direct("etcd", "clear-alarm")
        eventually(lambda: post("kv/put", key="eA==").ok)
        alarm(0, "from a backup")
        site.direct("etcd", "clear-alarm", code=1)
    finally:
        site.down()
