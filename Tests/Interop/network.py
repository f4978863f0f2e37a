"""An emulated WAN for regions that `meridian mesh` does not supervise, and for their clients."""

import asyncio
import contextlib
import ctypes
import functools
import socket
import struct
import threading
import time

SO_ATTACH_FILTER, SO_DETACH_FILTER = 26, 27
# A socket filter of one instruction, "return 0", which keeps no packet.
DROP_ALL = ctypes.create_string_buffer(struct.pack("HBBI", 0x06, 0, 0, 0))


class Network:
    """Forwards loopback ports. During a cut, connections stay open and carry nothing, and new ones get no answer."""

    def __init__(self):
        self._cuts, self._servers, self._connections, self._deaf = {}, [], {}, set()
        self.carried_bytes = 0
        self._loop = asyncio.new_event_loop()
        threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def forward(self, a, b, port, target, round_trip=0.04):
        """`a` connects to `port` to reach the port `target` of `b`."""
        start = asyncio.start_server(functools.partial(self._serve, a, b, target, round_trip / 2), "127.0.0.1", port)
        self._servers.append((a, b, asyncio.run_coroutine_threadsafe(start, self._loop).result()))

    def remove(self, port):
        """Refuses new connections, as the port of a dead process does. A forwarder would accept them, and then reset them."""
        (entry,) = (one for one in self._servers if one[2].sockets[0].getsockname()[1] == port)
        self._servers.remove(entry)

        async def close():
            entry[2].close()

        asyncio.run_coroutine_threadsafe(close(), self._loop).result()

    @contextlib.contextmanager
    def cut(self, a, b, one_way=False):
        """With `one_way`, what `b` sends still reaches `a`, on the connections that are open."""
        directions = [(a, b)] if one_way else [(a, b), (b, a)]
        self._cuts |= dict.fromkeys(directions, time.monotonic())
        self._filter_listeners()
        try:
            yield
        finally:
            for direction in directions:
                del self._cuts[direction]
            self._filter_listeners()

    def is_cut_since(self, a, b, moment):
        return self._cuts.get((a, b), float("inf")) < moment

    def disconnect(self, a, b):
        """Closes the connections between two regions, and drops the data in flight."""
        for task, link in self._connections.copy().items():
            if link == {a, b}:
                self._loop.call_soon_threadsafe(task.cancel)

    def close(self):
        for a, b, server in self._servers:
            self._loop.call_soon_threadsafe(server.close)
            self.disconnect(a, b)

    def _filter_listeners(self):
        """TCP's handshake needs both directions."""
        for a, b, server in self._servers:
            if (a, b) in self._cuts or (b, a) in self._cuts:
                program = struct.pack("HP", 1, ctypes.addressof(DROP_ALL))
                server.sockets[0].setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, program)
                self._deaf.add(server)
            elif server in self._deaf:
                server.sockets[0].setsockopt(socket.SOL_SOCKET, SO_DETACH_FILTER, 0)
                self._deaf.remove(server)

    async def _until_healed(self, direction):
        while direction in self._cuts:
            await asyncio.sleep(0.1)

    async def _serve(self, a, b, target, delay, reader, writer):
        with contextlib.suppress(OSError, asyncio.CancelledError), contextlib.ExitStack() as stack:
            self._connections[asyncio.current_task()] = {a, b}
            stack.callback(self._connections.pop, asyncio.current_task())
            stack.callback(writer.close)
            await self._until_healed((a, b))
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", target)
            stack.callback(far_writer.close)
            deliveries = []
            for direction, source, destination in (((a, b), reader, far_writer), ((b, a), far_reader, writer)):
                in_flight = asyncio.Queue(256)
                stack.callback(asyncio.create_task(self._take(source, in_flight, delay)).cancel)
                deliveries.append(asyncio.create_task(self._deliver(direction, in_flight, destination)))
                stack.callback(deliveries[-1].cancel)
            await asyncio.wait(deliveries, return_when=asyncio.FIRST_COMPLETED)

    async def _take(self, reader, in_flight, delay):
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 16):
                await in_flight.put((time.monotonic() + delay, data))
        await in_flight.put((time.monotonic() + delay, b""))

    async def _deliver(self, direction, in_flight, writer):
        with contextlib.suppress(OSError):
            while True:
                due, data = await in_flight.get()
                await asyncio.sleep(due - time.monotonic())
                # A cut also hides the end of a connection.
                await self._until_healed(direction)
                if not data:
                    return
                self.carried_bytes += len(data)
                writer.write(data)
                await writer.drain()
