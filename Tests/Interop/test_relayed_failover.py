"""Policies, subscriptions, failover and deletion between two spokes that trust only the hub's CA."""

import contextlib
import json

from meridian import eventually
from sites import Sites
from verification import verify

NAMESPACE = "acme/orders"
TOPIC = f"{NAMESPACE}/created"


def test_an_application_moves_between_spokes(tmp_path):
    with Sites(tmp_path, ("us", "eu", "ap")) as sites:
        for spoke in ("us", "eu"):
            sites.run("join", spoke, "ap")
        options = ("--regions", "us,eu,ap", "--relay", "--subscriptions", "--retention", "1d")
        sites.run("replication", "enable", NAMESPACE, *options)
        sites.us.admin("POST", f"namespaces/{NAMESPACE}/permissions/app", ["produce", "consume"])
        eventually(lambda: "app" in sites.eu.admin("GET", f"namespaces/{NAMESPACE}/permissions"))

        with contextlib.closing(sites.us.client("app")) as client:
            consumer, producer = client.subscribe(TOPIC, "s"), client.create_producer(TOPIC)
            for number in range(6):
                producer.send(b"%d" % number)
            for message in [consumer.receive(30_000) for _ in range(6)][::2]:
                consumer.acknowledge(message)
            consumer.close()
        sites.run("failover", "run", NAMESPACE, "--to", "eu", "--yes")
        with contextlib.closing(sites.eu.client("app")) as client:
            consumer = client.subscribe(TOPIC, "s")
            assert [consumer.receive(30_000).data() for _ in range(3)] == [b"1", b"3", b"5"]
        assert verify(NAMESPACE, **sites.environment)["comparedMessages"] == 6

        deletion = sites.run("topics", "delete", TOPIC, "--all-regions", "--force", "--json", "--context", "eu")
        # On a slow machine, progress on standard error comes first.
        deletion = deletion[deletion.index("{") :]
        assert [region["state"] for region in json.loads(deletion)["regions"]] == ["deleted"] * 3
        assert [site.admin("GET", f"persistent/{NAMESPACE}") for site in sites.all] == [[]] * 3
