"""The load generator of `make scale`.

It shares the CPU with the servers, so it writes Pulsar's frames directly, pipelines them, and decodes only the fields it needs.
"""

import collections
import socket
import time
from collections.abc import Iterable, Iterator

import wire
from scale_run import Run, Stopped

MESSAGE, CLOSE_PRODUCER = 9, 15
SHARED, EARLIEST = 1, 1
CONNECT: bytes = wire.frame(wire.CONNECT, {1: "scale", 4: 21})
PONG: bytes = wire.frame(wire.PONG, {})
PAYLOAD = b"m" * 100


class Rejected(Stopped):
    """The broker answered with an error."""


def subscribe(topic: str, subscription: str, consumer: int = 0, permits: int = 1000) -> tuple[bytes, bytes]:
    """The SUBSCRIBE command of a shared subscription, and the FLOW command that follows its answer."""
    fields = {1: topic, 2: subscription, 3: SHARED, 4: consumer, 5: consumer, 13: EARLIEST}
    return wire.frame(wire.SUBSCRIBE, fields), wire.frame(wire.FLOW, {1: consumer, 2: permits})


def first_field(command: bytes) -> int:
    """The first field of a command, which is its producer, consumer or request id."""
    at = 3 if command[2] < 128 else 4
    while command[at] > 127:
        at += 1
    value = shift = 0
    for byte in command[at + 2 : at + 12]:
        value |= (byte & 127) << shift
        shift += 7
        if byte < 128:
            break
    return value


class Session:
    """A client connection. It answers pings while it is read."""

    def __init__(self, run: Run, port: int) -> None:
        self.run = run
        self.socket = socket.create_connection(("127.0.0.1", port), 10)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.unread = b""
        self.ask(CONNECT, wire.CONNECTED)

    def send(self, frames: bytes) -> None:
        self.socket.settimeout(max(1, self.run.remaining))
        self.socket.sendall(frames)

    def commands(self, timeout: float = 0.1) -> list[bytes]:
        """The commands of one read, with their payloads. The second byte of each is its type."""
        self.socket.settimeout(timeout)
        try:
            more = self.socket.recv(1 << 18)
        except TimeoutError:
            return []
        if not more:
            raise ConnectionResetError("the broker closed the connection")
        data, at, commands = self.unread + more, 0, []
        while (end := at + 4 + int.from_bytes(data[at : at + 4], "big")) <= len(data):
            if data[at + 9] == wire.PING:
                self.send(PONG)
            else:
                commands.append(data[at + 8 : end])
            at = end
        self.unread = data[at:]
        return commands

    def ask(self, frames: bytes, answer: int) -> bytes:
        """Sends frames and returns the next command of the type `answer`."""
        self.send(frames)
        while True:
            for command in self.commands():
                if command[1] == answer:
                    return command
                if command[1] in (wire.ERROR, wire.SEND_ERROR):
                    raise Rejected(f"the broker rejected a request: {command!r}")
            self.run.check(f"waiting for a command of type {answer}")

    def __enter__(self) -> "Session":
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.close()


class Publisher:
    """Publishes one message to each of many topics, and creates their subscription `s`. It retries as a client does."""

    WINDOW = 512
    BACKOFF = 0.1
    ENTRY: bytes = wire.sized(wire.message({1: "scale", 2: 0, 3: int(time.time() * 1000)})) + PAYLOAD

    def __init__(self, session: Session, prefix: str, closes: bool) -> None:
        """Topics are named `prefix` and a number. With `closes`, each producer closes after its receipt."""
        self.session, self.prefix, self.closes = session, prefix, closes
        self.retries = 0
        self.last_error = b""
        self.next_id = 0

    def publish(self, topics: Iterable[int]) -> Iterator[int]:
        """Yields the number of receipts after each read, until every topic has one."""
        waiting = iter(topics)
        failed: collections.deque[tuple[float, int]] = collections.deque()
        in_flight: dict[int, int] = {}
        receipts = 0
        frames: list[bytes] = []
        while True:
            while len(in_flight) + len(failed) < self.WINDOW and (topic := next(waiting, None)) is not None:
                frames.append(self.open(topic, in_flight))
            while failed and failed[0][0] <= time.monotonic():
                frames.append(self.open(failed.popleft()[1], in_flight))
            self.session.send(b"".join(frames))
            if not in_flight and not failed:
                return
            frames = []
            for command in self.session.commands():
                kind = command[1]
                if kind == wire.SUCCESS or (producer := first_field(command)) not in in_flight:
                    continue
                if kind == wire.PRODUCER_SUCCESS:
                    frames.append(wire.frame(wire.SEND, {1: producer, 2: 0}, self.ENTRY))
                    continue
                topic = in_flight.pop(producer)
                if kind == wire.RECEIPT:
                    receipts += 1
                else:
                    failed.append((time.monotonic() + self.BACKOFF, topic))
                    self.retries, self.last_error = self.retries + 1, command
                if kind == wire.SEND_ERROR or (kind == wire.RECEIPT and self.closes):
                    frames.append(wire.frame(CLOSE_PRODUCER, {1: producer, 2: 0}))
            yield receipts
            if len(in_flight) > self.WINDOW // 2:
                # Answers accumulate meanwhile, which saves system calls on both sides.
                time.sleep(0.002)

    def open(self, topic: int, in_flight: dict[int, int]) -> bytes:
        self.next_id += 1
        in_flight[self.next_id] = topic
        return bytes(wire.frame(wire.PRODUCER, {1: f"{self.prefix}{topic}", 2: self.next_id, 3: self.next_id, 13: "s"}))

    def publish_all(self, topics: range, doing: str) -> None:
        for receipts in self.publish(topics):
            if self.session.run.remaining <= 0:
                raise Stopped(f"reached the time limit while {doing}: {self.summary(receipts, len(topics))}")

    def summary(self, receipts: int, count: int) -> str:
        errors = f", {self.retries:,} retries, the last after {self.last_error!r}" if self.retries else ""
        return f"{receipts:,} of {count:,} topics have a receipt{errors}"


def read_first_messages(run: Run, port: int, topics: list[str]) -> int:
    """Checks that each topic delivers a message on the subscription `s`. Returns their number."""
    with Session(run, port) as session:
        requests = [subscribe(topic, "s", consumer, permits=1) for consumer, topic in enumerate(topics)]
        session.send(b"".join(request for request, _ in requests))
        missing = set(range(len(topics)))
        while missing:
            run.check(f"waiting for the message of {topics[min(missing)]}")
            for command in session.commands():
                if command[1] == wire.SUCCESS:
                    session.send(requests[first_field(command)][1])
                elif command[1] == MESSAGE and command.endswith(PAYLOAD):
                    missing.discard(first_field(command))
                else:
                    raise Stopped(f"a consumer received {command!r}")
    return len(topics)
