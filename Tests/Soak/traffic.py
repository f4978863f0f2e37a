"""Producers and consumers of pulsar-client in every region, and the check of what the regions stored."""

import collections
import concurrent.futures
import contextlib
import functools
import itertools
import random
import threading
import time

import pulsar

from deployment import NAMESPACE, REGIONS
from history import History

# Region lists have their own topic: a message that excludes the relay holds back its origin's later messages during a cut.
PARTITIONED, SELECTIVE = f"{NAMESPACE}/partitioned", f"{NAMESPACE}/selective"
TOPICS = (PARTITIONED, SELECTIVE)
PARTITIONS = [f"{PARTITIONED}-partition-{number}" for number in range(3)]
LOGS = [*PARTITIONS, SELECTIVE]
BATCH, KEYS = 4, 7
# In each region.
MESSAGES_PER_ROUND = len(TOPICS) * (BATCH + 1)

# A sequence is the messages of one producer with one key. They must stay in order.
Sent = collections.namedtuple("Sent", "sequence origin topic regions time")


def payload(number):
    return b"%d " % number + random.Random(number).randbytes(number % 500)


def number_of(message):
    number = int(message.data().partition(b" ")[0])
    assert message.data() == payload(number), f"message {number} has a changed payload"
    return number


class Traffic:
    """`counts["relayed"]` is the deliveries that only a relay can explain: the direct link was cut from send to receive."""

    def __init__(self, deployment, rate, seed):
        self.counts = collections.Counter()
        self._deployment, self._rate, self._random = deployment, rate, random.Random(seed)
        self._lock, self._sent, self._errors = threading.Lock(), [], []
        self._histories = {region: History() for region in REGIONS}
        self._unacknowledged = set()
        self._undelivered = {region: set() for region in REGIONS}
        self._delivered = {region: {} for region in REGIONS}
        self._clients, self._producers, self._tasks = {}, {}, []
        self._stop_publishing = threading.Event()
        self._round = threading.Lock()
        self._pool = concurrent.futures.ThreadPoolExecutor(len(REGIONS) * len(TOPICS) + 1)

    def start(self):
        deployment = self._deployment
        for name, region in deployment.regions.items():
            deployment.admin(region, "PUT", f"persistent/{PARTITIONED}/partitions", len(PARTITIONS))
            self._clients[name] = region.client(deployment.directory / "clients.log")
        for (name, client), topic in itertools.product(self._clients.items(), TOPICS):
            consumer = deployment.retry(
                "a consumer", lambda: client.subscribe(topic, "soak", pulsar.ConsumerType.Failover)
            )
            self._tasks.append(self._pool.submit(self._consume, name, consumer))
            for is_batched in (False, True):
                create = functools.partial(
                    client.create_producer,
                    topic,
                    batching_enabled=is_batched,
                    send_timeout_millis=0,
                    max_pending_messages=1_000_000,
                    max_pending_messages_across_partitions=1_000_000 * len(PARTITIONS),
                )
                self._producers[name, topic, is_batched] = deployment.retry("a producer", create)
        self._publishing = self._pool.submit(self._publish)
        self._tasks.append(self._publishing)

    def _publish(self):
        while not self._stop_publishing.wait(MESSAGES_PER_ROUND / self._rate):
            with self._round:
                for origin, topic, is_batched in self._producers:
                    key = str(self._random.randrange(KEYS))
                    for _ in range(BATCH if is_batched else 1):
                        self._send(origin, topic, is_batched, key)

    @contextlib.contextmanager
    def losing(self, region):
        """Pauses with nothing left to replicate, so that wiping the region may lose only its local-only messages."""
        with self._round:
            self.await_delivery(rounds=0)
            yield
            with self._lock:
                for number, sent in enumerate(self._sent):
                    if list(sent.regions) == [region]:
                        self._histories[region].acknowledged[sent.sequence].discard(number)

    def _send(self, origin, topic, is_batched, key):
        regions, options = REGIONS, {}
        # The client gives a whole batch the region list of its first message.
        if topic == SELECTIVE and not is_batched and self._random.random() < 0.1:
            regions = sorted({origin, self._random.choice(REGIONS)})
            options = {"replication_clusters": regions} if len(regions) > 1 else {"disable_replication": True}
        sequence = f"{origin} {topic} {'batched' if is_batched else 'single'} key {key}"
        with self._lock:
            number = len(self._sent)
            self._sent.append(Sent(sequence, origin, topic, regions, time.monotonic()))
            self._unacknowledged.add(number)
            self.counts.update(batched=int(is_batched), selective=int(bool(options)))
            for region in regions:
                self._histories[region].send(sequence, number)
                self._undelivered[region].add(number)
        done = functools.partial(self._record_receipt, number)
        self._producers[origin, topic, is_batched].send_async(payload(number), done, partition_key=key, **options)

    def _record_receipt(self, number, result, _):
        with self._lock:
            sent = self._sent[number]
            if result != pulsar.Result.Ok:
                self._errors.append(f"message {number} ({sent.sequence}): {result}")
                return
            self._unacknowledged.discard(number)
            self.counts["acknowledged"] += 1
            for region in sent.regions:
                self._histories[region].acknowledge(sent.sequence, number)

    def _consume(self, region, consumer):
        while True:
            try:
                message = consumer.receive(1000)
            except pulsar.Timeout:
                continue
            number = number_of(message)
            with self._lock:
                sent = self._sent[number]
                assert region in sent.regions, f"{region} delivered message {number}, which is for {sent.regions}"
                if number in self._delivered[region]:
                    self.counts["redelivered"] += 1
                else:
                    self.counts["delivered"] += 1
                    self.counts["relayed"] += self._deployment.network.is_cut_since(sent.origin, region, sent.time)
                    self._delivered[region][number] = sent.sequence
                    self._undelivered[region].remove(number)
            consumer.acknowledge(message)

    def await_delivery(self, topics=TOPICS, rounds=3):
        """Waits until the messages sent so far, and in the next `rounds`, have receipts and have reached all their consumers."""
        end = len(self._sent) + rounds * MESSAGES_PER_ROUND * len(REGIONS)

        def check():
            for task in self._tasks:
                if task.done() and task.exception():
                    raise RuntimeError("a producer or consumer failed") from task.exception()
            with self._lock:
                if self._errors:
                    raise RuntimeError(f"failed to publish {self._errors[0]}")
                assert len(self._sent) >= end, "the producers have stalled"
                pending = {f"not delivered in {region}": numbers for region, numbers in self._undelivered.items()}
                problems = [
                    f"{len(late)} {state}, first {min(late)} ({self._sent[min(late)].sequence})"
                    for state, numbers in ({"without a receipt": self._unacknowledged} | pending).items()
                    if (late := [n for n in numbers if n < end and self._sent[n].topic in topics])
                ]
            assert not problems, "; ".join(problems)

        self._deployment.retry("messages", check)

    def drain(self):
        self._stop_publishing.set()
        self._publishing.result()
        self.await_delivery(rounds=0)

    def check_history(self):
        """Reads every region from the start, and returns how many messages each one stores."""
        counts, logs = {}, {}
        for region, history in self._histories.items():
            stored = []
            for log in LOGS:
                messages = self._deployment.retry(f"reading {log} in {region}", lambda: self._read(region, log))
                numbers = [number_of(message) for message in messages]
                stored += [(self._sent[number].sequence, number) for number in numbers]
                logs[region, log] = numbers
            history.check(region, stored)
            history.check(
                f"{region}, first deliveries", [(sequence, n) for n, sequence in self._delivered[region].items()]
            )
            counts[region] = len(stored)
        for (origin, region), log in itertools.product(itertools.permutations(REGIONS, 2), LOGS):
            original, copy = (
                [n for n in logs[holder, log] if self._sent[n].origin == origin and region in self._sent[n].regions]
                for holder in (origin, region)
            )
            assert original == copy, f"{log}: {region} does not store the messages of {origin} in their original order"
        return counts

    def _read(self, region, log):
        reader, messages = self._clients[region].create_reader(log, pulsar.MessageId.earliest), []
        try:
            while reader.has_message_available():
                messages.append(reader.read_next(120_000))
        finally:
            reader.close()
        return messages
