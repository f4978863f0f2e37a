"""Many delayed messages on one shared subscription whose consumer is connected."""

import random
import time
from collections.abc import Iterator

import wire
from scale_load import MESSAGE, Session, subscribe
from scale_regions import Broker, Region
from scale_run import Run, Stopped

TOPIC = "persistent://public/default/delayed"
BLOCK = 1000
WINDOW = 20 * BLOCK
DELIVER_AT = 19
CREATION_SHARE = 0.6


def now_ms() -> int:
    return int(time.time() * 1000)


def message(payload: bytes, deliver_at_ms: int) -> bytes:
    return bytes(wire.send(payload, {3: now_ms(), DELIVER_AT: deliver_at_ms}))


def blocks(count: int) -> Iterator[tuple[int, bytes]]:
    """Unbatched messages with random delivery times in a span of three days that begins in at least a day."""
    span = 1 << 28
    earliest = (now_ms() + 86_400_000) // span * span + span
    frame = message(b"later", earliest)
    at = frame.rindex(wire.varint(earliest))
    block = bytearray(frame * BLOCK)
    continued = bytes(byte | 128 for byte in range(256))
    dice = random.Random(1)
    for done in range(0, count, BLOCK):
        # The low 28 bits of a varint are in its first four bytes.
        for offset in range(at, at + 4):
            block[offset :: len(frame)] = dice.randbytes(BLOCK).translate(continued)
        size = min(BLOCK, count - done)
        yield size, bytes(block[: size * len(frame)])


def measure(run: Run) -> None:
    with Region(run, "us", brokers=1) as us:
        us.start()
        broker = us.brokers[0]
        with Session(run, broker.port) as session:
            request, flow = subscribe(TOPIC, "s")
            session.ask(request, wire.SUCCESS)
            session.ask(flow + wire.frame(wire.PRODUCER, {1: TOPIC, 2: 0, 3: 1}), wire.PRODUCER_SUCCESS)
            empty = broker.heap_bytes()
            peak = run.timed("publishing, s", lambda: publish(run, session, broker))

            run.timed("then a message without delay arrives after, s", lambda: deliver(session, b"now", 0))
            due = now_ms() + 2000
            deliver(session, b"soon", due)
            run.note("a message with a delay of 2 s is late by, s", (now_ms() - due) / 1000)
            run.note("delay index, MiB", broker.metric("pulsar_delayed_message_index_size_bytes") / (1 << 20))
            run.note("heap growth of the broker, MiB", (broker.heap_bytes() - empty) / (1 << 20))
            run.note("peak memory of the broker, MiB", max(peak, broker.resident_bytes()) >> 20)


def publish(run: Run, session: Session, broker: Broker) -> int:
    """Returns the most memory that the broker used."""
    sent = receipts = peak = 0

    def read_receipts(until: int) -> None:
        nonlocal receipts
        while receipts < until:
            run.check("publishing")
            for command in session.commands():
                if command[1] != wire.RECEIPT:
                    raise Stopped(f"expected a receipt, but received {command!r}")
                receipts += 1

    try:
        for size, block in blocks(run.count):
            if run.remaining < run.time_limit * (1 - CREATION_SHARE):
                run.problems.append(f"stopped publishing because of the time limit, after {sent:,} messages")
                break
            session.send(block)
            sent += size
            read_receipts(sent - WINDOW)
            peak = max(peak, broker.resident_bytes())
        read_receipts(sent)
    finally:
        run.note("delayed messages", receipts)
    return peak


def deliver(session: Session, payload: bytes, deliver_at_ms: int) -> None:
    received = session.ask(message(payload, deliver_at_ms), MESSAGE)
    if not received.endswith(payload) or now_ms() < deliver_at_ms:
        raise Stopped(f"a message was delivered early: {received!r}")
