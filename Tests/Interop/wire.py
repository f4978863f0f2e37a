"""Pulsar's protocol by hand, for what no client would send."""

import socket
import struct

CONNECT, CONNECTED, SUBSCRIBE, PRODUCER, SEND, RECEIPT, SEND_ERROR = range(2, 9)
FLOW, SUCCESS, ERROR, PRODUCER_SUCCESS, PING, PONG, LOOKUP = 11, 13, 14, 17, 18, 19, 23


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def message(fields):
    """Protobuf of numbers, texts, bytes and messages by their field numbers; a list is repeated."""
    parts = []
    for tag, values in fields.items():
        for value in values if isinstance(values, list) else [values]:
            if isinstance(value, int):
                parts += [varint(tag << 3), varint(value)]
                continue
            data = message(value) if isinstance(value, dict) else value.encode() if isinstance(value, str) else value
            parts += [varint(tag << 3 | 2), varint(len(data)), data]
    return b"".join(parts)


def sized(data):
    return struct.pack(">I", len(data)) + data


def frame(kind, fields, entry=b""):
    return sized(sized(message({1: kind, kind: fields})) + entry)


def send(payload, metadata=None, sequence=0):
    """Of producer 0."""
    return frame(SEND, {1: 0, 2: sequence}, sized(message({1: "p", 2: sequence, 3: 1} | (metadata or {}))) + payload)


def greeting(token="", library=None):
    """With the version of a library, it also offers to refresh the token."""
    return frame(CONNECT, {1: "test", 3: token, 4: 21, 5: "token"} | ({1: library, 10: {1: 1}} if library else {}))


class Wire:
    """A connection from one of the loopback addresses."""

    def __init__(self, port, source="127.0.0.1"):
        self.socket = socket.create_connection(("127.0.0.1", port), 30, (source, 0))

    def take(self, count):
        data = b""
        while len(data) < count:
            if not (more := self.socket.recv(count - len(data))):
                raise ConnectionResetError("the server has closed")
            data += more
        return data

    def answer(self):
        """The kind and the bytes of the next command but pings."""
        command = self.take(int.from_bytes(self.take(4), "big"))[4:]
        if command[1] != PING:
            return command[1], command
        self.socket.sendall(frame(PONG, {}))
        return self.answer()

    def ask(self, data):
        self.socket.sendall(data)
        return self.answer()

    def is_open(self):
        """By the state of TCP, whatever is unread."""
        return self.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == b"\x01"

    def close(self):
        self.socket.close()
