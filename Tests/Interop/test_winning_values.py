"""Which value of a key a table holds, when messages reach the regions in different orders."""

import contextlib
import re
import shutil

import pulsar
import pytest
from meridian import eventually
from sites import Sites
from test_compaction import compact, drain, publish, read

TOPIC = "persistent://acme/orders/prices"
ENABLE = ("replication", "enable", "acme/orders", "--regions", "us,eu", "--retention", "1d")
EVENT_TIME = "org.apache.pulsar.compaction.EventTimeCompactionServiceFactory"


def entries(site):
    return site.admin("GET", "persistent/acme/orders/prices/internalStats")["numberOfEntries"]


def write(site, pairs, batch=1):
    with contextlib.closing(site.client()) as client:
        publish(client, TOPIC, pairs, batch)


def table(site):
    with contextlib.closing(site.client()) as client:
        return {key: value for key, value in dict(read(client, TOPIC)).items() if value}


def test_late_messages_lose_through_compactions_and_two_rebuilds(tmp_path):
    with Sites(tmp_path) as sites:
        us, eu = sites.all
        sites.run(*ENABLE)
        write(us, [("a", "first")])
        eventually(lambda: entries(eu) == 1)
        eu.stop()
        write(us, [("c", "late"), ("a", "late"), ("b", "late")], batch=2)
        us.kill()
        eu.start()
        sites.run("failover", "run", "acme/orders", "--to", "eu", "--force", "--yes", "--ignore-problems")
        write(eu, [("a", "new"), ("b", "")])
        compact(eu.admin, TOPIC)
        with contextlib.closing(eu.client()) as client:
            reader = client.create_reader(TOPIC, pulsar.MessageId.earliest, is_read_compacted=True)
            assert drain(reader) == [("a", "new")]
            # A reader whose id cannot be translated starts over, but may have a value for the deleted key.
            moved = client.create_reader(TOPIC, pulsar.MessageId(-1, 1 << 33, 0, -1), is_read_compacted=True)
            assert [moved.read_next(5000).partition_key() for _ in range(2)] == ["a", "b"]
            us.start()
            eventually(lambda: entries(eu) == 5, within=30)
            assert drain(reader) == [("c", "late")]
        expected = {"a": "new", "c": "late"}
        assert table(eu) == expected
        compact(eu.admin, TOPIC)
        assert table(eu) == expected

        for site in (us, eu):
            site.kill()
            shutil.rmtree(site.directory / "data")
            site.start()
            sites.run("replication", "refill", "acme/orders", "--region", site.name, "--yes")
            sites.run("lag", "--until-ok", "--max-wait", "30s")
            sites.run("failover", "run", "acme/orders", "--to", site.name, "--yes")
            assert table(site) == expected
        sites.run("lag", "--until-ok", "--max-wait", "30s")


def test_a_refill_that_reorders_active_regions_fails_until_the_keys_are_published_again(tmp_path):
    refill = ("replication", "refill", "acme/orders", "--region", "eu", "--yes")
    with Sites(tmp_path) as sites:
        us, eu = sites.all
        sites.run(*ENABLE)
        write(us, [("x", "old"), ("gone", "old")])
        eventually(lambda: entries(eu) == 2)
        write(eu, [("x", "new"), ("gone", "")])
        eventually(lambda: entries(us) == 4)
        compact(us.admin, TOPIC)
        assert "old values" in sites.run("replication", "refill", TOPIC, "--region", "us", "--replace", "--yes", code=1)
        eu.kill()
        shutil.rmtree(eu.directory / "data")
        eu.start()
        assert "has other values" in sites.run(*refill, code=1)
        eventually(lambda: "eu has other values" in sites.run("lag", code=None))
        assert "us lacks" not in sites.run("verify", "acme/orders", code=1)
        write(us, [("x", "new"), ("gone", "")])
        sites.run(*refill)
        assert table(eu) == table(us) == {"x": "new"}
        eventually(lambda: "other values" not in sites.run("lag", code=None))


@pytest.mark.parametrize("reconnects", [False, True])
def test_a_table_that_receives_an_old_value_again_also_receives_the_new_one(tmp_path, reconnects):
    def subscribe(client):
        return client.subscribe(TOPIC, "s", is_read_compacted=True, replicate_subscription_state_enabled=True)

    def backlog(site):
        return site.admin("GET", "persistent/acme/orders/prices/stats")["subscriptions"]["s"]["msgBacklog"]

    def take(consumer):
        message = consumer.receive(20_000)
        consumer.acknowledge(message)
        return message.data()

    with Sites(tmp_path) as sites:
        us, eu = sites.all
        sites.run(*ENABLE)
        with contextlib.closing(us.client()) as client:
            consumer = subscribe(client)
            write(us, [("a", "old")])
            eventually(lambda: backlog(eu) == 1)
            eu.stop()
            write(us, [("a", "new")])
            assert [take(consumer), take(consumer)] == [b"old", b"new"]
        eventually(lambda: backlog(us) == 0)
        us.stop()
        eu.start()
        sites.run("failover", "run", "acme/orders", "--to", "eu", "--force", "--yes", "--ignore-problems")
        # The last report of `us` may have counted clients that have closed since.
        sites.run("failover", "dismiss", "acme/orders", "--yes")
        with contextlib.closing(eu.client()) as client:
            consumer = subscribe(client)
            assert take(consumer) == b"old"
            if reconnects:
                consumer.close()
            us.start()
            # `us` has reported its acknowledgements. Health is not OK until the consumer has repeated the new value.
            is_current = re.compile(r"prices +us:eu +0\.00s +\d+ +ok")
            eventually(lambda: is_current.search(sites.run("lag", "--subs", code=None)), within=60)
            consumer = subscribe(client) if reconnects else consumer
            assert take(consumer) == b"new"
            sites.run("lag", "--subs", "--until-ok", "--max-wait", "30s")


def test_event_time_compaction_converges_with_all_regions_active(tmp_path):
    with Sites(tmp_path, compactionServiceFactoryClassName=EVENT_TIME) as sites:
        writes = {
            "us": [("a", "new", 20), ("b", "", 20), ("tie", "us", 5), ("a", "older", 15)],
            "eu": [("a", "old", 10), ("b", "old", 10), ("tie", "eu", 5), ("c", "only", 1)],
        }
        sites.run(*ENABLE)
        sites.eu.stop()
        for site, other in (sites.all, reversed(sites.all)):
            with contextlib.closing(site.client()) as client:
                producer = client.create_producer(TOPIC)
                for key, value, time in writes[site.name]:
                    producer.send(value.encode(), partition_key=key, event_timestamp=time)
            compact(site.admin, TOPIC)
            if site is sites.us:
                site.stop()
            other.start()
        eventually(lambda: entries(sites.us) == entries(sites.eu) == 8, within=30)
        for site in sites.all:
            compact(site.admin, TOPIC)
            assert table(site) == {"a": "new", "tie": "eu", "c": "only"}
