"""Transactions that keep running while a test moves their topics. They are made of frames, so they need no Java."""

import collections
import contextlib
import itertools
import socket
import threading

import transaction_frames as frames
import wire
from meridian import IS_SANITIZED, eventually

REPLICATED = {14: 1}
# A transaction whose connection was lost holds the readers back for this long.
TIMEOUT_MS = 20_000 if IS_SANITIZED else 10_000
INTERVAL = 1 if IS_SANITIZED else 0.02


class Connections:
    """One to each broker that is needed, found by lookups at `port`."""

    def __init__(self, port, token):
        self._port, self._token, self._clients, self._owners = port, token, {}, {}

    def _at(self, port):
        if port not in self._clients:
            self._clients[port] = frames.Client(port, self._token)
        return self._clients[port]

    def to(self, topic):
        if topic not in self._owners:
            _, answer = self._at(self._port).ask(wire.frame(wire.LOOKUP, {1: topic, 2: 0}))
            self._owners[topic] = self._at(int(answer[1].rpartition(b":")[2]))
        return self._owners[topic]

    def close(self):
        """Also wakes a thread that waits for an answer."""
        for client in list(self._clients.values()):
            with contextlib.suppress(OSError):
                client.wire.socket.shutdown(socket.SHUT_RDWR)
            client.close()


class Pipeline:
    """Each worker publishes inputs, and copies each to two topics in the transaction that acknowledges it.

    The workers start over after every error.
    """

    def __init__(self, namespace, port, token="", workers=2, interval=INTERVAL):
        self._address, self._interval = (port, token), interval
        self.inputs = [f"persistent://{namespace}/inputs-{worker}" for worker in range(workers)]
        self.outputs = [f"persistent://{namespace}/{name}" for name in ("invoices", "parcels")]
        self._commits, self._errors, self._connections = [0] * workers, {}, {}
        self._numbers, self._is_feeding, self._ended = itertools.count(), True, threading.Event()
        self._threads = [threading.Thread(target=self._work, args=[n], daemon=True) for n in range(workers)]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._ended.set()
        self._disconnect()
        for thread in self._threads:
            thread.join()
        print(f"commits: {self._commits}, last errors: {self._errors}")

    def _work(self, worker):
        while not self._ended.wait(self._interval):
            connections = self._connections[worker] = Connections(*self._address)
            try:
                self._copy(worker, connections)
            except Exception as error:  # noqa: BLE001 - a topic that moves causes all kinds, and the last one is shown
                self._errors[worker] = error
            connections.close()

    def _copy(self, worker, connections):
        inputs = self.inputs[worker]
        source, coordinator = connections.to(inputs), connections.to(f"{frames.COORDINATORS}-partition-{worker}")
        consumer = source.subscribe(inputs, kind=frames.SHARED, options=REPLICATED)
        for turn in itertools.count(1):
            if self._ended.wait(self._interval):
                return
            # An aborted input is delivered again, and a long run must not build a backlog.
            if self._is_feeding and (turn == 1 or turn % 3 != 1):
                assert source.send(inputs, b"%d" % next(self._numbers)) is None
            entry, transaction = source.receive(consumer), coordinator.open(TIMEOUT_MS, worker)
            source.wire.socket.sendall(wire.frame(wire.FLOW, {1: consumer, 2: 1}))
            try:
                assert coordinator.add(transaction, *self.outputs) is None
                for topic in self.outputs:
                    assert connections.to(topic).send(topic, entry.payload, transaction) is None
                assert coordinator.add_subscription(transaction, inputs) is None
                assert source.acknowledge(consumer, entry.position, transaction) is None
            except Exception:
                coordinator.abort(transaction)
                raise
            if turn % 3 == 0:
                assert coordinator.abort(transaction) is None
            else:
                assert coordinator.commit(transaction) is None
                self._commits[worker] += 1

    def move(self, port, token):
        """Reconnects the workers to another region."""
        self._address = port, token
        self._disconnect()

    def _disconnect(self):
        for connections in list(self._connections.values()):
            connections.close()

    def flows(self, commits=3):
        """Waits until each worker has committed so many more transactions."""
        wanted = [count + commits for count in self._commits]
        eventually(lambda: all(map(int.__ge__, self._commits, wanted)), within=90, what="the workers commit")

    def verify(self):
        """Stops the inputs, and waits until each is in both outputs once."""

        def read(client, topic, awaited=()):
            reader, missing, found = client.reader(topic), set(awaited), []
            client.wire.socket.sendall(wire.frame(wire.FLOW, {1: reader, 2: 1_000_000}))
            while missing:
                try:
                    found.append(client.receive(reader).payload)
                except TimeoutError:
                    raise AssertionError(f"{topic} lacks {sorted(missing)[:20]}") from None
                missing.discard(found[-1])
            # The others are what `visible` has published.
            return [item for item in found + client.visible(topic, reader) if item.isdigit()]

        def check():
            with contextlib.closing(Connections(*self._address)) as connections:
                inputs = [item for topic in self.inputs for item in read(connections.to(topic), topic)]
                for topic in self.outputs:
                    copies = collections.Counter(read(connections.to(topic), topic, inputs))
                    repeated = sorted(copies - collections.Counter(inputs))
                    assert not repeated, f"{topic} repeats {repeated[:20]}"
            return inputs

        self._is_feeding, self._interval = False, min(self._interval, INTERVAL)
        eventually(check, within=90, every=1, what="each input is copied once")
