"""An emulated WAN for regions that `meridian mesh` does not supervise."""

import asyncio
import contextlib
import functools
import threading
import time

ONE_WAY_DELAY = 0.02


class Network:
    """Forwards loopback ports. During a cut, connections stay open and carry nothing."""

    def __init__(self):
        self._cuts, self._servers, self._connections = {}, [], {}
        self._loop = asyncio.new_event_loop()
        threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def forward(self, a, b, port, target):
        start = asyncio.start_server(functools.partial(self._serve, frozenset((a, b)), target), "127.0.0.1", port)
        self._servers.append(asyncio.run_coroutine_threadsafe(start, self._loop).result())

    @contextlib.contextmanager
    def cut(self, a, b):
        self._cuts[frozenset((a, b))] = time.monotonic()
        yield
        del self._cuts[frozenset((a, b))]

    def is_cut_since(self, a, b, moment):
        return self._cuts.get(frozenset((a, b)), float("inf")) < moment

    def disconnect(self, a, b):
        """Closes the connections between two regions, and drops the data in flight."""
        for task, link in self._connections.copy().items():
            if link == {a, b}:
                self._loop.call_soon_threadsafe(task.cancel)

    async def _until_healed(self, link):
        while link in self._cuts:
            await asyncio.sleep(0.1)

    async def _serve(self, link, target, reader, writer):
        with contextlib.suppress(OSError, asyncio.CancelledError), contextlib.ExitStack() as stack:
            self._connections[asyncio.current_task()] = link
            stack.callback(self._connections.pop, asyncio.current_task())
            stack.callback(writer.close)
            await self._until_healed(link)
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", target)
            stack.callback(far_writer.close)
            copies = [
                asyncio.create_task(self._copy(link, *ends)) for ends in ((reader, far_writer), (far_reader, writer))
            ]
            for copy in copies:
                stack.callback(copy.cancel)
            await asyncio.wait(copies, return_when=asyncio.FIRST_COMPLETED)

    async def _copy(self, link, reader, writer):
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 20):
                await asyncio.sleep(ONE_WAY_DELAY)
                await self._until_healed(link)
                writer.write(data)
                await writer.drain()
        # A cut also hides the end of a connection.
        await self._until_healed(link)
