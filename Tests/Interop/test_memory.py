"""One tenant's large messages stay within the memory budget, and do not stop another tenant."""

import contextlib
import os

from auto_drills import TIMEOUT, AutoDrill, Voters
from memory_load import create_namespace, peak_memory, producers, publish_at_once, slow_consumers, stall_in_mid_frame
from meridian import eventually
from test_overload import metric, running
from wire import send

READS = "meridian_read_memory_bytes"
MEGABYTE = 1_000_000


def test_consumers_of_one_entry_share_it(tmp_path):
    with running(tmp_path, memoryBudgetMB=96) as (region, client):
        payload = os.urandom(4 * MEGABYTE)
        with slow_consumers(region, ["public/default/t"] * 20, 50_000):
            client.create_producer("t").send(payload)

            def delivered():
                subscriptions = region.admin("GET", "persistent/public/default/t/stats")["subscriptions"]
                return [one["msgOutCounter"] for one in subscriptions.values()] == [1] * 20

            eventually(delivered)
            eventually(lambda: 4 * MEGABYTE < metric(region, READS) < 5 * MEGABYTE)
            # The cache drops the entry after a second. A later consumer gets the copy that the sockets hold.
            region.admin("PUT", "persistent/public/default/t/subscription/late", {"ledgerId": -1, "entryId": -1})
            assert client.subscribe("t", "late").receive(30_000).data() == payload
        eventually(lambda: metric(region, READS) == 0)


def test_slow_consumers_of_different_entries_do_not_stop_another_tenant(tmp_path):
    with running(tmp_path, memoryBudgetMB=48) as (region, client):
        create_namespace(region, "quiet")
        limit, topics = metric(region, "meridian_read_memory_limit_bytes"), [f"public/default/t{n}" for n in range(8)]
        # Each needs more than two minutes for its entry.
        with slow_consumers(region, topics, 30_000):
            for topic in topics:
                client.create_producer(topic).send(os.urandom(4 * MEGABYTE))
            eventually(lambda: metric(region, READS) > limit * 0.9)
            consumer, producer = client.subscribe("quiet/data/t", "s"), client.create_producer("quiet/data/t")
            for size in (20_000, 200_000, MEGABYTE):
                producer.send(payload := os.urandom(size))
                assert consumer.receive(30_000).data() == payload
            assert limit * 0.9 < metric(region, READS) < limit * 1.5
        eventually(lambda: metric(region, READS) == 0)


def test_simultaneous_large_publishes_wait_for_memory(tmp_path):
    with running(tmp_path, memoryBudgetMB=96) as (region, _):
        wires = producers(region, [f"public/default/t{number % 4}" for number in range(100)])
        before = peak_memory(region)
        publish_at_once(wires, os.urandom(2 * MEGABYTE))
        assert peak_memory(region) - before < 140 * MEGABYTE
        stored = [region.admin("GET", f"persistent/public/default/t{n}/stats")["msgInCounter"] for n in range(4)]
        assert stored == [25] * 4


def test_large_messages_of_a_throttled_topic_do_not_stop_other_topics(tmp_path):
    with running(tmp_path, memoryBudgetMB=96) as (region, client):
        create_namespace(region, "quiet")
        slow = client.create_producer("slow")
        region.admin("POST", "persistent/public/default/slow/publishRate", {"publishThrottlingRateInByte": 1000})
        wires = producers(region, ["public/default/slow"] * 14)
        slow.send(bytes(MEGABYTE))
        for wire in wires:
            wire.socket.setblocking(False)
        rests = {wire: send(bytes(MEGABYTE)) for wire in wires}

        def is_full():
            for wire in wires:
                with contextlib.suppress(BlockingIOError):
                    rests[wire] = rests[wire][wire.socket.send(rests[wire]) :]
            return metric(region, "meridian_unstored_bytes") > 8 * MEGABYTE

        eventually(is_full)
        # On the connection of a throttled producer.
        for topic in ("public/default/other", "quiet/data/t"):
            client.create_producer(topic).send(os.urandom(MEGABYTE))


def test_stalled_uploads_are_closed_and_cause_no_failover(tmp_path):
    with Voters(tmp_path, memoryBudgetMB=512) as voters, AutoDrill(voters, "orders") as drill:
        us, payloads = voters.us, [os.urandom(size) for size in (100, 100_000, 4 * MEGABYTE)]
        create_namespace(us, "loud")
        wires = producers(us, ["loud/data/t"] * 50, us.token("admin"))
        stall_in_mid_frame(wires, 4 * MEGABYTE)
        with contextlib.closing(us.client()) as client:
            client.subscribe(f"{drill.namespace}/t", "work").close()
            producer = client.create_producer(f"{drill.namespace}/t", send_timeout_millis=TIMEOUT * 1000)
            for payload in payloads:
                producer.send(payload)
        eventually(lambda: not all(wire.is_open() for wire in wires), TIMEOUT)
        assert "stalled in the middle of a frame" in (us.directory / "log").read_text()
        assert drill.is_active("us") and "promoted" not in drill.decisions("eu")
        drill.await_settled("us")
        us.kill()
        with contextlib.closing(voters[drill.await_failover()].client()) as client:
            consumer = client.subscribe(f"{drill.namespace}/t", "work")
            assert all(consumer.receive(60_000).data() == payload for payload in payloads)
