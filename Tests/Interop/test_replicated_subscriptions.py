"""Consumers of the Python client move between real regions, and get exactly the messages that nobody acknowledged."""

import contextlib
import datetime
import json
import os

import pulsar
import pytest

from meridian import BINARY, Mesh, eventually
from processes import run
from releases import V0_1_0
from test_topic_lifecycle import joined
from verification import verify

TYPES = pulsar.ConsumerType


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with joined(tmp_path_factory.mktemp("subscriptions"), us=BINARY, eu=BINARY, ap=BINARY) as sites:
        yield sites


@pytest.fixture
def name(orders):
    return orders.rsplit("/", 1)[1]


@contextlib.contextmanager
def consuming(site, name, flag=True, **options):
    """When it ends, the broker has every acknowledgement."""
    with contextlib.closing(site.client()) as client:
        consumer = client.subscribe(
            f"demo/orders/{name}",
            "s",
            replicate_subscription_state_enabled=flag,
            batch_index_ack_enabled=True,
            **options,
        )
        yield consumer
        consumer.close()


def acknowledge(site, name, count, wanted, **options):
    """Receives `count` messages, and acknowledges those whose text is in `wanted`."""
    with consuming(site, name, initial_position=pulsar.InitialPosition.Earliest, **options) as consumer:
        for _ in range(count):
            message = consumer.receive(30_000)
            if text(message) in wanted:
                consumer.acknowledge(message)


def text(message):
    return message.data().decode().rstrip()


def subscription(site, name):
    return site.topic("GET", f"{name}/stats")["subscriptions"].get("s")


def copy(site, name, to):
    return next(each for each in subscription(site, name)["copies"] if each["region"] == to.name)


def await_messages(site, name, to):
    eventually(lambda: site.topic("GET", f"{name}/stats")["replication"][to.name]["replicationBacklog"] == 0, within=60)


def await_copy(site, name, to):
    """Relies on the staleness that operators see, so a copy that is reported as current too early fails the test."""

    def is_current():
        state = copy(site, name, to)
        assert state.get("staleSeconds") == 0 and not state["wouldSkip"] and "problem" not in state, state
        return True

    await_messages(site, name, to)
    eventually(is_current, within=60)


def remaining(site, name, **options):
    """The texts that a consumer gets, up to a local message that marks the end. It acknowledges none of them."""
    end = f"end {os.urandom(8).hex()}"
    with consuming(site, name, **options) as consumer, contextlib.closing(site.client()) as client:
        client.create_producer(f"demo/orders/{name}", batching_enabled=False).send(
            end.encode(), disable_replication=True
        )
        texts = iter(lambda: text(consumer.receive(30_000)), end)
        return sorted(each for each in texts if not each.startswith("end "))


def moved(site, name, to, **options):
    await_copy(site, name, to)
    return "".join(remaining(to, name, **options))


@pytest.mark.parametrize("kind", ["Exclusive", "Failover", "Shared", "KeyShared"])
def test_holes_and_partly_acknowledged_batches_from_producers_in_every_region(sites, name, kind):
    us, *others = sites
    texts = []
    for site in sites:
        own = [f"{site.name}{number:02}" for number in range(24)]
        site.publish(name, *own[:8])
        with contextlib.closing(site.client()) as client:
            producer = client.create_producer(
                f"demo/orders/{name}",
                batching_enabled=True,
                batching_max_messages=4,
                batching_max_publish_delay_ms=60_000,
            )
            for number, each in enumerate(own[8:]):
                producer.send_async(each.encode(), lambda *_: None, partition_key=str(number // 4))
            producer.flush()
        texts += own
    holes = sorted(texts[::5])
    acknowledge(us, name, len(texts), set(texts) - set(holes), consumer_type=getattr(TYPES, kind))
    for site, third in (others, others[::-1]):
        await_messages(third, name, site)
        await_copy(us, name, site)
        assert remaining(site, name, consumer_type=getattr(TYPES, kind)) == holes


def test_cumulative_acknowledgements_follow_a_consumer_there_and_back(sites, name):
    us, eu, _ = sites
    us.publish(name, *"abcdef")
    for here, there, rest in [(us, eu, "cdef"), (eu, us, "ef")]:
        with consuming(here, name, initial_position=pulsar.InitialPosition.Earliest) as consumer:
            consumer.receive(30_000)
            consumer.acknowledge_cumulative(consumer.receive(30_000))
        assert moved(here, name, there) == rest


@pytest.mark.parametrize("link", ["fast", "slow"])
def test_chunks(sites, name, link):
    us, eu, ap = sites
    with contextlib.closing(us.client()) as client:
        producer = client.create_producer(f"demo/orders/{name}", chunking_enabled=True)
        if link == "slow":
            # The acknowledgement arrives before its chunks.
            rate = {"dispatchThrottlingRateInMsg": 1, "dispatchThrottlingRateInByte": -1, "ratePeriodInSecond": 1}
            us.topic("POST", f"{name}/replicatorDispatchRate", rate)
        for letter in "ab":
            producer.send(letter.encode().ljust(5_500_000))
    acknowledge(us, name, 2, "b")
    assert moved(us, name, eu) == "a"
    await_copy(us, name, ap)
    # Without a consumer, a timer applies an early acknowledgement.
    eventually(lambda: subscription(ap, name)["msgBacklog"] == 2)


def test_a_delayed_message_stays_in_the_copy(sites, name):
    us, eu, _ = sites
    with contextlib.closing(us.client()) as client:
        client.create_producer(f"demo/orders/{name}").send(b"a", deliver_after=datetime.timedelta(hours=1))
    us.publish(name, *"bcd")
    acknowledge(us, name, 3, "bd", consumer_type=TYPES.Shared)
    assert moved(us, name, eu, consumer_type=TYPES.Shared) == "c"
    # An exclusive consumer ignores the delay.
    assert remaining(eu, name) == ["a", "c"]


def test_the_rest_route_replicates_an_existing_subscription_of_every_partition(sites, name):
    us, eu, _ = sites
    us.topic("PUT", f"{name}/partitions", 2)
    parts = [f"{name}-partition-{number}" for number in range(2)]
    us.publish(parts[0], *"abc")
    us.publish(parts[1], *"def")
    acknowledge(us, name, 6, "ace", flag=False)
    target = [f"demo/orders/{name}", "-s", "s", "--admin-url", us.admin_url]

    def status():
        return list(json.loads(run("topics", "get-replicated-subscription-status", *target, "--json")).values())

    assert status() == [False, False]
    run("topics", "set-replicated-subscription-status", *target, "--enable")
    assert status() == [True, True]
    assert [moved(us, part, eu, flag=False) for part in parts] == ["b", "df"]
    run("topics", "set-replicated-subscription-status", *target, "--disable")
    assert status() == [False, False]


def test_the_namespace_policy_must_be_on_in_both_regions(sites, name):
    us, eu, _ = sites
    policy = "namespaces/demo/orders/replicateSubscriptions"
    us.publish(name, *"abcd")
    acknowledge(us, name, 4, "ac", flag=False)
    try:
        us.admin("POST", policy, True)
        eventually(lambda: "replicateSubscriptions" in copy(us, name, eu)["problem"])
        assert subscription(eu, name) is None
        eu.admin("POST", policy, True)
        assert moved(us, name, eu, flag=False) == "bd"
    finally:
        for site in (us, eu):
            site.admin("DELETE", policy)
    eventually(lambda: not subscription(us, name)["isReplicated"] and not subscription(eu, name)["isReplicated"])


def test_seek_reset_skip_and_unsubscribe_travel(sites, name):
    us, eu, _ = sites
    us.publish(name, *"abcde")
    acknowledge(us, name, 5, "abcde")
    assert moved(us, name, eu) == ""
    with consuming(us, name) as consumer:
        consumer.seek(pulsar.MessageId.earliest)
        assert text(consumer.receive(30_000)) == "a"
    assert moved(us, name, eu) == "abcde"
    us.topic("POST", f"{name}/subscription/s/skip/2")
    assert moved(us, name, eu) == "cde"
    us.topic("POST", f"{name}/subscription/s/skip_all")
    assert moved(us, name, eu) == ""
    run("topics", "reset-cursor", f"demo/orders/{name}", "-s", "s", "--time", "1h", "--admin-url", eu.admin_url)
    assert moved(eu, name, us) == "abcde"
    with contextlib.closing(us.client()) as client:
        client.subscribe(f"demo/orders/{name}", "s", replicate_subscription_state_enabled=True).unsubscribe()
    eventually(lambda: [subscription(site, name) for site in sites] == [None] * 3)


def test_an_unsubscribe_in_a_lost_region_spares_a_subscription_that_was_used_since(tmp_path):
    mesh, topic = Mesh(tmp_path), "demo/orders/t"

    def backlog(region):
        subscriptions = mesh.admin(region, "GET", f"persistent/{topic}/stats")["subscriptions"]
        return subscriptions.get("s", {}).get("msgBacklog")

    try:
        mesh.up()
        with contextlib.closing(mesh.client("us")) as client:
            consumer = client.subscribe(topic, "s", replicate_subscription_state_enabled=True)
            eventually(lambda: backlog("eu") == 0)
            mesh.wan("us", "eu", "--cut")
            consumer.unsubscribe()
        mesh.kill("us")
        mesh.cli("failover", "run", "demo/orders", "--to=eu", "--force", "--yes", f"--data={mesh.data}")
        with contextlib.closing(mesh.client("eu")) as client:
            client.subscribe(topic, "s").close()
            client.create_producer(topic).send(b"a")
        mesh.up()
        mesh.wan("us", "eu", "--heal")
        eventually(lambda: backlog("us") == 1 and backlog("eu") == 1, within=60)
    finally:
        mesh.down()


@pytest.mark.parametrize("cause", ["expiry", "eviction", "truncation"])
def test_messages_that_one_region_drops_stay_in_the_others(sites, name, cause):
    us, eu, _ = sites
    us.publish(name, *"abc")
    acknowledge(us, name, 3, "a")
    await_copy(us, name, eu)
    if cause == "expiry":
        eu.topic("POST", f"{name}/subscription/s/expireMessages/0")
    elif cause == "truncation":
        eu.topic("DELETE", f"{name}/truncate")
    else:
        eu.topic("POST", f"{name}/backlogQuota", {"limitSize": 1, "policy": "consumer_backlog_eviction"})
    eventually(lambda: subscription(eu, name)["msgBacklog"] == 0)
    eu.topic("DELETE", f"{name}/backlogQuota")
    us.publish(name, "d")
    with consuming(eu, name) as consumer:
        consumer.acknowledge_cumulative(consumer.receive(30_000))
    assert moved(eu, name, us) == "bc"


def test_a_third_region_is_down_and_then_the_active_one_is_killed(sites, name):
    us, eu, ap = sites
    ap.kill()
    us.publish(name, *"abcdef")
    acknowledge(us, name, 6, "abd")
    await_copy(us, name, eu)
    assert "staleSeconds" not in copy(us, name, ap)
    us.kill()
    assert remaining(eu, name) == list("cef")
    acknowledge(eu, name, 3, "e")
    # ap hears of the acknowledgements before it has the messages.
    ap.up()
    us.up()
    assert moved(eu, name, us) == "cf"
    assert moved(us, name, ap) == "cf"
    eu.kill()
    eu.up()
    acknowledge(us, name, 2, "f")
    assert moved(us, name, eu) == "c"
    verify(f"demo/orders/{name}", *(f"--admin-url={site.admin_url}" for site in sites))


@V0_1_0.required
def test_a_subscription_of_the_earlier_release_comes_alive_in_a_rolling_upgrade(tmp_path):
    def upgrade(site):
        site.stop()
        site.binary = BINARY
        site.up()

    with joined(tmp_path, us=V0_1_0.binary, eu=V0_1_0.binary) as (us, eu):
        us.publish("t", *"abcd")
        eu.publish("t", *"ef")
        acknowledge(us, "t", 6, "abdf")
        upgrade(us)
        eventually(lambda: "release" in copy(us, "t", eu)["problem"])
        us.publish("t", "g")
        eu.publish("t", "h")
        acknowledge(us, "t", 4, "g")
        eventually(lambda: sorted(eu.read("t")) == list("abcdefgh"))
        upgrade(eu)
        assert moved(us, "t", eu) == "ceh"
        assert remaining(us, "t") == list("ceh")
