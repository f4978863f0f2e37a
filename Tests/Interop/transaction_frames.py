"""A client of transactions that is made of frames, so that it can behave as Go and Flink do, or as no client should."""

import collections
import itertools
import struct
import time

import wire
from wire import frame, message, sized

MESSAGE, ACK, REDELIVER, PARTITIONS, LAST_ID = 9, 10, 20, 21, 29
NEW_TXN, ADD_PARTITION, ADD_SUBSCRIPTION, END_TXN, TC_CONNECT = 50, 52, 54, 56, 62
UNAUTHORIZED, NO_COORDINATOR, INVALID_STATUS, NOT_ALLOWED, CONFLICT, NOT_FOUND = 4, 20, 21, 22, 23, 24
EXCLUSIVE, SHARED = 0, 1
COORDINATORS = "persistent://pulsar/system/transaction_coordinator_assign"

Transaction = collections.namedtuple("Transaction", "high low")
Entry = collections.namedtuple("Entry", "position payload ack_set")


def fields(data):
    """The numbers and bytes of a protobuf message by their field numbers. Of a repeated field, the last one counts."""
    found, stream = {}, iter(data)

    def number(byte):
        return byte if byte < 128 else byte & 127 | number(next(stream)) << 7

    for byte in stream:
        tag, value = number(byte), number(next(stream))
        found[tag >> 3] = bytes(itertools.islice(stream, value)) if tag & 7 == 2 else value
    return found


def position(message_id):
    return fields(message_id)[1], fields(message_id)[2]


class Client:
    """One connection with at most one request in flight. Requests return the error's code, or None."""

    def __init__(self, port, token="", library=None):
        self.wire, self.ids = wire.Wire(port), itertools.count(1)
        self.entries, self.producers, self.sequences = collections.defaultdict(collections.deque), {}, itertools.count()
        assert self.ask(wire.greeting(token, library))[0] == wire.CONNECTED

    def close(self):
        self.wire.close()

    def read(self):
        """The kind and the fields of the next command; None if it needs no attention."""
        data = self.wire.take(int.from_bytes(self.wire.take(4), "big"))
        end = 4 + int.from_bytes(data[:4], "big")
        command = fields(data[4:end])
        kind, body = command[1], fields(command[command[1]])
        if kind == wire.PING:
            self.wire.socket.sendall(frame(wire.PONG, {}))
        elif kind == MESSAGE:
            entry = data[end + 6 :] if data[end : end + 2] == b"\x0e\x01" else data[end:]
            payload = entry[4 + int.from_bytes(entry[:4], "big") :]
            self.entries[body[1]].append(Entry(position(body[2]), payload, body.get(4)))
        else:
            return kind, body

    def ask(self, data):
        self.wire.socket.sendall(data)
        while not (answer := self.read()):
            pass
        return answer

    def coordinate(self, kind, body, coordinator):
        request = next(self.ids)
        answered, response = self.ask(frame(kind, {1: request} | body))
        # Java closes the connection if a response names a coordinator that it does not know.
        assert (answered, response[1], response.get(3, 0)) == (kind + 1, request, coordinator), response
        assert 4 not in response or response[5], "Go takes an error without a text for success"
        return response

    def open(self, timeout_ms=60_000, coordinator=1):
        response = self.coordinate(NEW_TXN, {2: timeout_ms, 3: coordinator}, coordinator)
        assert 4 not in response, response
        return Transaction(coordinator, response[2])

    def about(self, transaction, kind, value):
        return self.coordinate(kind, {2: transaction.low, 3: transaction.high, 4: value}, transaction.high).get(4)

    def add(self, transaction, *topics):
        return self.about(transaction, ADD_PARTITION, list(topics))

    def add_subscription(self, transaction, topic, subscription="s"):
        return self.about(transaction, ADD_SUBSCRIPTION, {1: topic, 2: subscription})

    def commit(self, transaction):
        return self.about(transaction, END_TXN, 0)

    def abort(self, transaction):
        return self.about(transaction, END_TXN, 1)

    def begin(self, topic, *payloads, timeout_ms=60_000, **options):
        """A transaction that has sent these messages."""
        self.producer(topic)
        transaction = self.open(timeout_ms)
        assert self.add(transaction, topic) is None
        for payload in payloads:
            assert self.send(topic, payload, transaction, **options) is None
        return transaction

    def begin_acknowledging(self, topic, timeout_ms=60_000):
        transaction = self.open(timeout_ms)
        assert self.add_subscription(transaction, topic) is None
        return transaction

    def look_up(self, topic):
        """Returns an unused ID for a producer or consumer."""
        self.ask(frame(wire.LOOKUP, {1: topic, 2: next(self.ids)}))
        return next(self.ids)

    def producer(self, topic):
        if topic not in self.producers:
            number = self.look_up(topic)
            kind, response = self.ask(frame(wire.PRODUCER, {1: topic, 2: number, 3: number}))
            assert kind == wire.PRODUCER_SUCCESS, response
            self.producers[topic] = number, response[2]
        return self.producers[topic]

    def send(self, topic, payload, transaction=None, sequence=None, as_go=False, metadata=None):
        """A list of payloads is a batch."""
        number, name = self.producer(topic)
        sequence = next(self.sequences) if sequence is None else sequence
        command, metadata = {1: number, 2: sequence}, {1: name, 2: sequence, 3: now_ms()} | (metadata or {})
        if isinstance(payload, list):
            command[3] = metadata[11] = len(payload)
            payload = b"".join(sized(message({3: len(part)})) + part for part in payload)
        if transaction:
            command |= {4: transaction.low, 5: transaction.high}
            metadata |= {} if as_go else {22: transaction.low, 23: transaction.high}
        kind, response = self.ask(frame(wire.SEND, command, checksummed(sized(message(metadata)) + payload)))
        assert kind in (wire.RECEIPT, wire.SEND_ERROR) and response[2] == sequence, (kind, response)
        return response[3] if kind == wire.SEND_ERROR else None

    def subscribe(self, topic, subscription="s", kind=EXCLUSIVE, options=None):
        """A consumer that starts at the earliest message."""
        number = self.look_up(topic)
        command = {1: topic, 2: subscription, 3: kind, 4: number, 5: number, 13: 1} | (options or {})
        answer = self.ask(frame(wire.SUBSCRIBE, command))
        assert answer[0] == wire.SUCCESS, answer
        self.wire.socket.sendall(frame(wire.FLOW, {1: number, 2: 1000}))
        return number

    def reader(self, topic, options=None):
        earliest = {1: 2**64 - 1, 2: 2**64 - 1}
        return self.subscribe(topic, f"reader-{time.monotonic_ns()}", options={8: 0, 9: earliest} | (options or {}))

    def receive(self, consumer):
        while not self.entries[consumer]:
            assert (unexpected := self.read()) is None, unexpected
        return self.entries[consumer].popleft()

    def receive_until(self, consumer, last):
        """The payloads before `last`."""
        return list(iter(lambda: self.receive(consumer).payload, last))

    def visible(self, topic, consumer=None):
        """All that is delivered before a new plain message."""
        consumer, last = consumer or self.reader(topic), b"end %d" % time.monotonic_ns()
        assert self.send(topic, last) is None
        return [payload for payload in self.receive_until(consumer, last) if not payload.startswith(b"end ")]

    def acknowledge(self, consumer, at, transaction=None, cumulative=False, batch=None):
        """`batch` has the size of a batch, and the bits of its messages that are not meant."""
        message_id = {1: at[0], 2: at[1]} | ({5: batch[1], 6: batch[0]} if batch else {})
        command = {1: consumer, 2: int(cumulative), 3: message_id, 8: next(self.ids)}
        if transaction:
            command |= {6: transaction.low, 7: transaction.high}
        _, response = self.ask(frame(ACK, command))
        assert response[6] == command[8] and (4 not in response or response[5]), response
        return response.get(4)

    def redeliver(self, consumer):
        self.wire.socket.sendall(frame(REDELIVER, {1: consumer}))

    def last_id(self, consumer):
        return position(self.ask(frame(LAST_ID, {1: consumer, 2: next(self.ids)}))[1][1])


def now_ms():
    return time.time_ns() // 1_000_000


def checksummed(entry):
    crc = 0xFFFFFFFF
    for byte in entry:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return struct.pack(">HI", 0x0E01, crc ^ 0xFFFFFFFF) + entry
