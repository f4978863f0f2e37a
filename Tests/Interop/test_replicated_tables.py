"""Compacted topics without retention, through failovers, refills and an added region."""

import contextlib
import itertools
import os
import shutil
import subprocess

import pulsar
import pytest

from meridian import BINARY, eventually
from sites import Sites
from test_compaction import compact, path, publish, read, subscribe, trim
from verification import differences, verify

NUMBERS = itertools.count()


class Table:
    """One topic in a namespace of its own, whose active region is `us`."""

    def __init__(self, sites):
        self.sites, self.namespace = sites, f"acme/n{next(NUMBERS)}"
        self.topic = f"persistent://{self.namespace}/t"
        self.pair = sites.all[:2]
        self.run("replication enable {} --regions us,eu --subscriptions")
        self.run("failover run {} --to us --yes --ignore-problems --wait-for-clients 0s")
        for site in self.pair:
            site.admin("PUT", path(self.topic), ok=(204, 409))
            site.admin(
                "POST", f"namespaces/{self.namespace}/retention", {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0}
            )

    def run(self, line, code=0):
        return self.sites.run(*line.format(self.namespace).split(), code=code)

    def settle(self):
        self.run("lag --until-ok --max-wait 30s --namespace {}")

    def move(self, site):
        self.run(f"failover run {{}} --to {site.name} --yes --ignore-problems --wait-for-clients 0s")

    def publish(self, site, pairs, **options):
        with contextlib.closing(site.client()) as client:
            publish(client, self.topic, pairs, **options)
        self.settle()

    def shrink(self, *sites):
        for site in sites:
            compact(site.admin, self.topic)
            trim(site.admin, self.topic)

    def read(self, site, **options):
        with contextlib.closing(site.client()) as client:
            return read(client, self.topic, **options)

    def values(self, site):
        return {key: value for key, value in dict(self.read(site)).items() if value}

    def consume(self, site, count, acknowledged=slice(None)):
        with contextlib.closing(site.client()) as client:
            consumer = subscribe(client, self.topic)
            messages = [consumer.receive(20_000) for _ in range(count)]
            for message in messages[acknowledged]:
                consumer.acknowledge(message)
            return [(message.partition_key(), message.data().decode()) for message in messages]

    def verify(self, **options):
        return verify(self.namespace, **options, **self.sites.environment)


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("tables"), ("us", "eu", "ap")) as sites:
        yield sites


@pytest.fixture
def table(sites):
    return Table(sites)


def rebuild(site):
    site.kill()
    shutil.rmtree(site.directory / "data")
    site.start()


def copies(site, topic):
    return site.admin("GET", f"{path(topic)}/stats")["subscriptions"]["s"]["copies"]


def consume_unreported(table, count, acknowledged=slice(None)):
    """Consumes in `us` with all regions active, and leaves only `eu` running, without those acknowledgements."""
    us, eu = table.pair
    table.run("lag --subs --until-ok --max-wait 30s --namespace {}")
    table.run("failover release {} --yes")
    eu.kill()
    table.consume(us, count, acknowledged)
    us.admin("PUT", f"{path(table.topic)}/unload")
    us.kill()
    eu.start()


def keys(numbers, value):
    return [(f"k{number}", value) for number in numbers]


@pytest.mark.parametrize("has_log", [False, True])
def test_a_subscription_continues_in_the_view(table, has_log):
    us, eu = table.pair
    compact(eu.admin, table.topic)
    table.publish(us, keys(range(10), "old") + keys(range(10), "new"))
    table.shrink(*([us] if has_log else [us, eu]))
    table.consume(us, 3)
    table.move(eu)
    assert table.consume(eu, 4) == keys(range(3, 7), "new")
    table.move(us)
    assert table.consume(us, 3) == keys(range(7, 10), "new")
    table.publish(us, [("last", "1")])
    table.move(eu)
    assert table.consume(eu, 1) == [("last", "1")]


@pytest.mark.parametrize("leaves_first", [False, True])
def test_a_consumer_never_ends_with_an_older_value(table, leaves_first):
    us, eu = table.pair
    pairs = [("x", "1"), ("a", "old"), ("a", "new"), ("y", "1")]
    table.consume(us, 0)
    table.publish(us, pairs)
    compact(us.admin, table.topic)
    assert table.consume(us, 2, slice(leaves_first, None)) == [("x", "1"), ("a", "new")]
    table.move(eu)
    expected = pairs if leaves_first else pairs[3:]
    assert table.consume(eu, len(expected)) == expected


def test_a_failback_waits_for_a_table_that_is_repeating_old_values(table):
    us, eu = table.pair
    table.consume(us, 0)
    table.publish(us, [("a", "old"), ("a", "new")])
    eventually(lambda: "s" in "".join(eu.admin("GET", f"{path(table.topic)}/subscriptions")))
    eu.kill()
    table.consume(us, 2)
    us.admin("PUT", f"{path(table.topic)}/unload")
    us.kill()
    eu.start()
    table.run("failover run {} --to eu --force --yes --ignore-problems --wait-for-clients 0s")
    assert table.consume(eu, 1) == [("a", "old")]
    us.start()
    eventually(lambda: "must repeat here" in table.run("lag --subs --namespace {}", code=None), within=60)
    assert "would skip" in table.run("failover run {} --to us --yes", code=1)
    assert table.consume(eu, 1) == [("a", "new")]
    table.settle()


@pytest.mark.parametrize("returns", [True, False])
def test_a_table_that_stops_while_repeating_is_completed_or_reported(table, returns):
    us, eu = table.pair
    pairs = [("a", "old"), ("a", "new"), ("b", "1")]
    # Compaction then keeps the log, which the reset needs.
    for site in table.pair:
        compact(site.admin, table.topic)
    table.consume(us, 0)
    table.publish(us, pairs)
    consume_unreported(table, 2)
    assert table.consume(eu, 1) == pairs[:1]
    us.start()

    def shows(text):
        eventually(lambda: text in table.run("lag --subs --namespace {}", code=None), within=60)

    shows("must repeat here")
    if returns:
        assert table.consume(eu, 2) == pairs[1:]
    else:
        assert table.consume(us, 1) == pairs[2:]
        shows("may have kept old values")
        eu.admin("PUT", f"{path(table.topic)}/unload")
        eu.kill()
        eu.start()
        shows("may have kept old values")
        assert "may have kept old values" in table.run("doctor", code=1)
        table.run("topics reset-cursor {}/t -s s --message-id earliest --context eu")
        table.run("lag --subs --until-ok --max-wait 30s --namespace {}")
        assert table.consume(us, 3) == pairs
    table.run("lag --subs --until-ok --max-wait 30s --namespace {}")


@pytest.mark.parametrize("last", [0, 1])
def test_a_table_that_stops_inside_a_repeated_batch_gets_the_new_value(table, last):
    us, eu = table.pair
    pairs = [("a", "old"), ("a", "new"), ("b", "1")]
    table.consume(us, 0)
    table.publish(us, pairs, batch=3)
    consume_unreported(table, 2)
    assert table.consume(eu, 1) == pairs[:1]
    us.start()
    eventually(lambda: "must repeat here" in table.run("lag --subs --namespace {}", code=None), within=60)
    # Its last report says that us knows where the table has been.
    eventually(lambda: all(copy.get("staleSeconds") == 0 for copy in copies(eu, table.topic)), within=60)
    # The batch begins again in us, and continues in eu.
    assert table.consume(table.pair[last], 3 - last) == pairs[last:]
    table.run("lag --subs --until-ok --max-wait 30s --namespace {}")


def test_a_planned_failover_waits_for_a_table_that_is_repeating_a_batch(table):
    us, eu = table.pair
    pairs = [("a", "old"), ("a", "new"), ("b", "1")]
    table.consume(us, 0)
    table.publish(us, pairs, batch=3)
    table.run("failover release {} --yes")
    table.consume(us, 2)
    table.run("lag --subs --until-ok --max-wait 30s --namespace {}")
    eventually(lambda: all(copy.get("staleSeconds") == 0 for copy in copies(us, table.topic)))
    assert table.consume(eu, 1) == pairs[:1]
    eventually(lambda: "must repeat here" in table.run("lag --subs --namespace {}", code=None), within=60)
    assert "would skip" in table.run("failover run {} --to us --yes", code=1)
    assert table.consume(eu, 2) == pairs[1:]
    table.run("lag --subs --until-ok --max-wait 30s --namespace {}")


def test_a_table_that_left_a_message_unacknowledged_still_gets_the_new_value(table):
    us, eu = table.pair
    pairs = [("b", "1"), ("a", "old"), ("a", "new")]
    table.consume(us, 0)
    table.publish(us, pairs)
    consume_unreported(table, 3, slice(1, None))
    assert table.consume(eu, 2) == pairs[:2]
    us.start()
    eventually(lambda: "must repeat here" in table.run("lag --subs --namespace {}", code=None), within=60)
    assert table.consume(eu, 1) == pairs[2:]
    table.run("lag --subs --until-ok --max-wait 30s --namespace {}")


def test_a_reader_continues_at_an_id_in_the_view(table):
    us, eu = table.pair
    table.publish(us, keys(range(10), "old") + keys(range(10), "new"))
    table.shrink(us, eu)
    with contextlib.closing(us.client()) as client:
        reader = client.create_reader(table.topic, pulsar.MessageId.earliest, is_read_compacted=True)
        ids = [reader.read_next(20_000).message_id() for _ in range(4)]
    table.move(eu)
    assert table.read(eu, start=ids[-1]) == keys(range(4, 10), "new")


def test_a_missing_view_is_found_and_restored_but_never_spread(table):
    us, eu = table.pair
    table.publish(us, keys(range(10), "old") + keys(range(0, 10, 2), "new"), batch=5)
    table.shrink(us)
    trim(eu.admin, table.topic)
    expected = table.read(us)
    assert differences(table.verify(expect="different")) == {("eu", "missingKey"): 10}
    assert "may lack keys" in table.run("failover plan {} --to eu")
    assert "would lose keys" in table.run("replication refill {}/t --region us --replace --yes", 1)
    table.run("replication refill {}/t --region eu --replace --yes")
    assert table.verify()["comparedKeys"] == 10
    assert "may lack keys" not in table.run("failover plan {} --to eu")
    table.shrink(eu)
    table.run("replication refill {}/t --region us --replace --yes")
    table.settle()
    assert table.read(us) == table.read(us, compacted=False) == expected


def test_a_copy_whose_compaction_began_later_replaces_no_other(table):
    us, eu = table.pair
    table.publish(us, [("early", "1")])
    for site in table.pair:
        trim(site.admin, table.topic)
    compact(us.admin, table.topic)
    table.publish(us, keys(range(10), "1"))
    table.shrink(us)
    trim(eu.admin, table.topic)
    compact(eu.admin, table.topic)
    assert "would lose keys" in table.run("replication refill {}/t --region us --replace --yes", 1)
    assert "keeps compacted topics" in table.run("failover plan {} --to eu").partition("Not checked:")[2]
    table.run("replication refill {}/t --region eu --replace --yes")
    assert table.verify()["comparedKeys"] == 10


def test_a_region_added_after_a_refill_is_told_how_to_get_the_keys(table):
    us, eu = table.pair
    table.publish(us, keys(range(10), "1"))
    table.shrink(us, eu)
    table.run("replication refill {}/t --region us --replace --yes")
    table.publish(us, [("k0", "2")])
    table.run("replication enable {} --regions us,eu,ap --subscriptions")
    command = [BINARY, "lag", "--namespace", table.namespace]
    environment = os.environ | table.sites.environment
    advice = f"replication refill persistent://{table.namespace}/t --region ap --replace"
    eventually(lambda: advice in subprocess.run(command, env=environment, capture_output=True, text=True).stdout)
    table.run("replication refill {}/t --region ap --replace --yes")
    table.settle()
    assert table.verify()["comparedKeys"] == 10


def test_an_added_and_a_rebuilt_region_get_the_table(table):
    us, eu = table.pair
    table.publish(us, keys(range(300), "1") + keys(range(0, 300, 3), "2") + [("gone", "1")], batch=10)
    table.shrink(us, eu)
    table.move(eu)
    table.publish(eu, [("k1", "3"), ("gone", ""), ("k1", "4")])
    table.shrink(eu)
    table.publish(eu, [("k2", "5")])
    expected = table.values(eu)
    assert len(expected) == 300

    table.run("replication enable {} --regions us,eu,ap --subscriptions")
    table.settle()
    assert table.verify()["comparedKeys"] == 300

    # The view of eu then has both restored and new messages of its own.
    table.run("replication refill {}/t --region eu --replace --yes")
    table.publish(eu, [("k2", "5")])
    table.shrink(eu)
    # The first two batches have 11 messages left.
    first = table.consume(eu, 12, slice(11))
    rebuild(us)
    table.run("replication refill {} --region us --from eu --yes")
    table.settle()
    us.admin("PUT", f"{path(table.topic)}/unload")
    us.admin("POST", f"{path(table.topic)}/trim")
    assert table.verify()["comparedKeys"] == 300
    table.run("failover run {} --to us --yes")
    assert table.values(us) == expected
    assert table.consume(us, 1) == first[11:]


def test_a_rebuilt_region_without_the_table_is_a_loss(table):
    us, eu = table.pair
    table.publish(us, keys(range(20), "1"))
    table.shrink(eu)
    rebuild(us)
    table.run("join us eu")
    loss = f"missing 20 messages that it published earlier in {table.namespace} "
    command = [BINARY, "lag", "--context", "eu"]
    environment = os.environ | table.sites.environment
    eventually(
        lambda: loss in subprocess.run(command, env=environment, capture_output=True, text=True).stdout, within=60
    )
