"""Producers of the real client that keep publishing while a test breaks things."""

import functools
import itertools
import threading
import time

import pulsar

from history import History
from meridian import IS_SANITIZED, eventually, quiet

INTERVAL = 1 if IS_SANITIZED else 0.02


def connect(url, **options):
    return pulsar.Client(url, operation_timeout_seconds=60, logger=quiet(), **options)


class Load:
    """A message to each topic every `INTERVAL`, 30,000 at most. `waits` has the longest wait for a receipt of each."""

    def __init__(self, url, topics, **options):
        self.topics, self.history, self.errors = list(topics), History(), []
        self.waits = dict.fromkeys(self.topics, 0)
        self.client = connect(url, **options)
        self.stopping = threading.Event()
        self.producers = {
            topic: self.client.create_producer(
                topic, batching_enabled=False, send_timeout_millis=0, max_pending_messages=30_000
            )
            for topic in self.topics
        }
        self.thread = threading.Thread(target=self.publish, daemon=True)

    def publish(self):
        for number in itertools.takewhile(lambda _: not self.stopping.wait(INTERVAL), range(30_000)):
            for topic, producer in self.producers.items():
                self.history.send(topic, number)
                producer.send_async(b"%d" % number, functools.partial(self.answered, topic, number, time.monotonic()))

    def answered(self, topic, number, since, result, _):
        if result == pulsar.Result.Ok:
            self.waits[topic] = max(self.waits[topic], time.monotonic() - since)
            self.history.acknowledge(topic, number)
        else:
            self.errors.append(result)

    def flows(self):
        """Waits until every topic has acknowledged a message that was sent after now."""
        number = len(self.history.sent[self.topics[0]]) + 3
        eventually(
            lambda: all(number in self.history.acknowledged[t] for t in self.topics), within=90, what="messages flow"
        )

    def __enter__(self):
        self.thread.start()
        self.flows()
        return self

    def __exit__(self, failure, *_):
        self.stopping.set()
        self.thread.join()
        try:
            if not failure:
                eventually(
                    lambda: self.errors or len(set(self.history.counts())) == 1, within=90, what="all are acknowledged"
                )
                assert not self.errors
        finally:
            self.client.close()

    def verify(self, url, **options):
        """Each message is there once, in order."""
        client, read = connect(url, **options), []
        for topic in self.topics:
            reader = client.create_reader(topic, pulsar.MessageId.earliest)
            read += [(topic, int(reader.read_next(60_000).data())) for _ in self.history.sent[topic]]
            assert not reader.has_message_available(), f"{topic} has more than was sent"
        client.close()
        self.history.check(url, read)
