"""Whatever numbers a client sends, the broker keeps running, also after it has stored them and loaded them again."""

import random

import pytest
import requests

import wire
from meridian import Region
from wire import Wire

ACK, CLOSE_PRODUCER, REDELIVER, SEEK, LAST_MESSAGE_ID = 10, 15, 20, 28, 29
EDGES = [0, 1, 2, 64, 2**31 - 1, 2**31, 2**32 - 1, 2**53, 2**62, 2**63 - 2, 2**63 - 1, -1, -2, -(2**31), -(2**63)]
ROUNDS = 8


class Client:
    """Sends valid commands about one topic, with some of their numbers at the edges of their types."""

    def __init__(self, region, name, seed):
        self.region, self.name, self.random = region, name, random.Random(seed)
        self.ledger, self.receipts = 0, 0

    def number(self, usual=None):
        return self.random.choice(EDGES) if usual is None or self.random.random() < 0.4 else usual

    def some(self, *tags):
        return {tag: self.number() % 2**64 for tag in tags if self.random.random() < 0.3}

    def position(self):
        return self.number(self.ledger), self.number(self.random.randrange(6))

    def message_id(self):
        ledger, entry = self.position()
        return {1: ledger % 2**64, 2: entry % 2**64} | self.some(3, 4, 5, 6)

    def send(self, sequence):
        metadata = {1: "p", 2: sequence, 3: 1, 6: f"k{sequence % 3}", 26: "u"} | self.some(2, 3, 9, 12, 19, 24, 31)
        payload = b"value"
        if self.random.random() < 0.4:
            payload = 3 * (wire.sized(wire.message({2: "k", 3: 1} | self.some(5, 8))) + b"v")
            metadata |= {11: 3} | self.some(11) | self.random.choice([{}, {}, {8: 3}])
        elif self.random.random() < 0.4:
            metadata |= {27: 2, 29: sequence % 2} | self.some(27, 28, 29)
        command = {1: 0, 2: sequence} | self.some(2, 3, 6)
        return wire.frame(wire.SEND, command, wire.sized(wire.message(metadata)) + payload)

    def consume(self, consumer):
        kind, fields = self.random.choice(
            [
                (wire.FLOW, {2: self.number(10) % 2**32}),
                (ACK, {2: self.random.randrange(2), 3: self.message_id()}),
                (ACK, {2: 0, 3: [self.message_id(), self.message_id()]}),
                (REDELIVER, {2: [self.message_id()][: self.random.randrange(2)]} | self.some(3)),
                (SEEK, {2: 9} | self.random.choice([{3: self.message_id()}, {4: self.number() % 2**64}])),
                (LAST_MESSAGE_ID, {2: 9}),
            ]
        )
        return wire.frame(kind, {1: consumer} | fields)

    def converse(self):
        topic = f"persistent://public/default/{self.name}"
        connection = Wire(self.region.pulsar_port)

        def ask(data, *answers):
            connection.socket.sendall(data)
            while (kind := connection.answer()[0]) not in answers:
                pass
            return kind

        try:
            ask(wire.greeting(), wire.CONNECTED)
            producer = {1: topic, 2: 0, 3: 1, 4: "p", 10: self.random.choice([0, 0, 3])} | self.some(8, 11)
            if ask(wire.frame(wire.PRODUCER, producer), wire.PRODUCER_SUCCESS, wire.ERROR) != wire.ERROR:
                for sequence in range(6):
                    answer = ask(self.send(sequence), wire.RECEIPT, wire.SEND_ERROR, CLOSE_PRODUCER)
                    self.receipts += answer == wire.RECEIPT
                    if answer == CLOSE_PRODUCER:
                        break
            self.ledger = int(self.admin("GET", "lastMessageId").json().get("ledgerId", 0))
            for consumer in range(4):
                fields = {1: topic, 2: f"s{consumer}", 3: consumer, 4: consumer, 5: 2, 13: 1} | self.some(7, 16, 19)
                if self.random.random() < 0.3:
                    fields |= {2: f"r{consumer}", 8: 0, 9: self.message_id(), 11: int(consumer % 2 == 0)}
                if consumer == 3 and self.random.random() < 0.3:
                    fields[17] = {1: 1, 3: {1: self.number(0) % 2**64, 2: self.number(65535) % 2**64}}
                if ask(wire.frame(wire.SUBSCRIBE, fields), wire.SUCCESS, wire.ERROR) == wire.SUCCESS:
                    connection.socket.sendall(wire.frame(wire.FLOW, {1: consumer, 2: 4}))
                    for _ in range(5):
                        ask(self.consume(consumer) + wire.frame(wire.PING, {}), wire.PONG)
        except ConnectionError:
            pass  # The broker may close a connection that breaks the protocol.
        finally:
            connection.close()

    def admin(self, method, path, body=None):
        url = f"{self.region.admin_url}/admin/v2/persistent/public/default/{self.name}/{path}"
        return requests.request(method, url, json=body, timeout=120)

    def administer(self):
        (ledger, entry), number = self.position(), self.number()
        position = {"ledgerId": ledger, "entryId": entry, "batchIndex": self.number(-1), "excluded": number > 1}
        subscription = f"subscription/s{self.random.randrange(4)}"
        for method, path, body in [
            ("GET", "stats?getPreciseBacklog=true&subscriptionBacklogSize=true&getEarliestTimeInBacklog=true", None),
            ("GET", "internalStats", None),
            ("GET", f"ledger/{ledger}/entry/{entry}", None),
            ("GET", f"messageid/{number}", None),
            ("GET", f"examinemessage?messagePosition={self.number(1)}", None),
            ("GET", f"{subscription}/position/{self.number(1)}", None),
            ("PUT", "backlogSize", position),
            ("PUT", "compaction", None),
            ("PUT", f"subscription/made{number}", position),
            ("POST", f"{subscription}/resetcursor", position),
            ("POST", f"{subscription}/analyzeBacklog", position),
            self.random.choice(
                [
                    ("POST", f"{subscription}/resetcursor/{number}", None),
                    ("POST", f"{subscription}/skip/{number}", None),
                    ("POST", f"{subscription}/expireMessages/{number}", None),
                    ("POST", f"{subscription}/expireMessages", position),
                    ("PUT", "unload", None),
                ]
            ),
        ]:
            self.admin(method, path, body)


@pytest.fixture
def region(tmp_path):
    """Not the shared one: other tests would meet these topics."""
    region = Region(tmp_path).start()
    yield region
    region.stop()


def test_no_number_of_a_client_ends_the_broker(region):
    receipts = 0
    for seed in range(ROUNDS):
        client = Client(region, f"numbers-{seed}", seed)
        region.admin("PUT", f"persistent/public/default/{client.name}")
        if seed % 2:
            client.admin("POST", "deduplicationEnabled", True)
        for _ in range(3):
            client.converse()
            client.administer()
        receipts += client.receipts
        assert client.admin("GET", "stats").status_code == 200, f"seed {seed}"
    assert receipts > ROUNDS
    assert requests.get(f"{region.admin_url}/metrics", timeout=120).ok
