"""Clients that make a broker keep large messages in memory."""

import contextlib
import pathlib
import selectors
import socket
import threading

from wire import CONNECTED, FLOW, PRODUCER, PRODUCER_SUCCESS, RECEIPT, SUBSCRIBE, SUCCESS, Wire, frame, greeting, send


def peak_memory(region):
    """In bytes."""
    return int(pathlib.Path(f"/proc/{region.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) << 10


def create_namespace(region, tenant):
    region.admin("PUT", f"tenants/{tenant}", {"allowedClusters": [region.name]})
    region.admin("PUT", f"namespaces/{tenant}/data")


def _connect(region, token, request, answer):
    wire = Wire(region.pulsar_port)
    assert wire.ask(greeting(token))[0] == CONNECTED
    assert wire.ask(request)[0] == answer
    return wire


@contextlib.contextmanager
def slow_consumers(region, topics, bytes_per_second):
    """One for each element of `topics`, with a subscription and a connection of its own. All keep reading."""
    wires, ended = [], threading.Event()
    for number, topic in enumerate(topics):
        request = frame(SUBSCRIBE, {1: f"persistent://{topic}", 2: f"slow-{number}", 3: 0, 4: 1, 5: 1, 13: 1})
        wires.append(_connect(region, "", request, SUCCESS))
        wires[-1].socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 << 10)
        wires[-1].socket.sendall(frame(FLOW, {1: 1, 2: 1000}))
        wires[-1].socket.setblocking(False)

    def read():
        while not ended.wait(0.1):
            for wire in wires:
                with contextlib.suppress(OSError):
                    wire.socket.recv(bytes_per_second // 10)

    reader = threading.Thread(target=read)
    reader.start()
    try:
        yield wires
    finally:
        ended.set()
        reader.join()
        for wire in wires:
            wire.close()


def producers(region, topics, token=""):
    requests = [frame(PRODUCER, {1: f"persistent://{topic}", 2: 0, 3: 1}) for topic in topics]
    return [_connect(region, token, request, PRODUCER_SUCCESS) for request in requests]


def publish_at_once(wires, payload):
    """Sends one message on each connection, in interleaved pieces, and checks the receipts."""
    data = memoryview(send(payload))
    with selectors.DefaultSelector() as selector:
        for wire in wires:
            wire.socket.setblocking(False)
            selector.register(wire.socket, selectors.EVENT_WRITE, [0])
        while selector.get_map():
            events = selector.select(120)
            assert events, "no connection was read for two minutes"
            for key, _ in events:
                key.data[0] += key.fileobj.send(data[key.data[0] :][: 128 << 10])
                if key.data[0] == len(data):
                    selector.unregister(key.fileobj)
    for wire in wires:
        wire.socket.settimeout(120)
        assert wire.answer()[0] == RECEIPT


def stall_in_mid_frame(wires, size):
    for wire in wires:
        wire.socket.sendall(send(bytes(size))[: 50 << 10])
