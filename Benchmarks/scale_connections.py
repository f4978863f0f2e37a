"""Many idle client connections: on ten brokers with real sockets, and on one broker in the simulator."""

import contextlib
import json
import multiprocessing
import os
import resource
import select
import socket
import ssl
import subprocess
import time
from collections.abc import Callable, Iterator, MutableSequence

import wire
from scale_load import CONNECT, PAYLOAD, PONG, Session, subscribe
from scale_regions import Broker, Region, command, cpu_cores
from scale_run import Run, Stopped

# Of 20,000 file descriptors, a broker reserves 4,096 for storage.
BROKERS = 10
KEEP_ALIVE_SECONDS = 30
IP_BIND_ADDRESS_NO_PORT = 24
SIMULATOR_FIGURES = {
    "connections": "connections",
    "connectSeconds": "CPU time to connect them, s",
    "bytesPerConnection": "heap per connection for broker, client and network, bytes",
    "microsecondsPerPing": "CPU time per keep-alive ping, µs",
    "aloneP99Ms": "publish p99 without them, virtual ms",
    "crowdedP99Ms": "publish p99 with them, virtual ms",
}


def require_descriptors(count: int) -> None:
    """Raises this process's limit, which the processes that it starts inherit."""
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if count + 200 > limit:
        raise Stopped(f"a process needs {count + 200:,} file descriptors, but the limit is {limit:,}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))


def connect(port: int, number: int) -> socket.socket:
    """Uses several loopback addresses, because the search for a free port is slow when most ports of one are taken."""
    client = socket.socket()
    client.setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)
    client.bind((f"127.0.0.{2 + number % 8}", 0))
    client.connect(("127.0.0.1", port))
    client.sendall(CONNECT)
    return client


def hold(port: int, count: int, seconds: float, connected: MutableSequence[int], slot: int) -> None:
    """Opens connections evenly over `seconds`, answers their pings, and keeps their number in `connected[slot]`."""
    os.nice(19)
    parent, start, opened = os.getppid(), time.monotonic(), 0
    poller = select.epoll()
    clients: dict[int, socket.socket] = {}
    admitted: set[int] = set()
    while os.getppid() == parent:
        while opened < min(count, count * (time.monotonic() - start) / seconds, len(admitted) + 500):
            client = connect(port, opened)
            clients[client.fileno()] = client
            poller.register(client, select.EPOLLIN)
            opened += 1
        for descriptor, _ in poller.poll(0, len(clients) + 1):
            try:
                # These frames are small and rare, so each arrives whole.
                kind = os.read(descriptor, 4096)[9:10]
                if kind and kind[0] == wire.PING:
                    os.write(descriptor, PONG)
            except ConnectionError:
                kind = b""
            if not kind:
                admitted.discard(descriptor)
                clients.pop(descriptor).close()
            elif kind[0] == wire.CONNECTED:
                admitted.add(descriptor)
        connected[slot] = len(admitted)
        time.sleep(0.02)


@contextlib.contextmanager
def idle_clients(brokers: list[Broker], count: int, seconds: float) -> Iterator[Callable[[], int]]:
    """Runs one client process per broker. Yields a function that counts the open connections."""
    context = multiprocessing.get_context("fork")
    connected = context.RawArray("q", len(brokers))
    holders = [
        context.Process(
            target=hold, args=(broker.port, len(range(slot, count, len(brokers))), seconds, connected, slot)
        )
        for slot, broker in enumerate(brokers)
    ]
    for holder in holders:
        holder.start()
    try:
        yield lambda: sum(connected)
    finally:
        for holder in holders:
            holder.kill()
            holder.join()


def publish_p99(run: Run, broker: Broker, seconds: float) -> float:
    flags = ["--rate=1000", "--no-batching", "--warmup=1s", f"--duration={seconds:.0f}s", "--no-limits", "--json"]
    report = json.loads(command(run, "perf", "produce", "active", *flags, "--service-url", broker.url))
    return float(report["publishLatencyMs"]["p99"])


def sockets(run: Run) -> None:
    require_descriptors(run.count // BROKERS)
    # From 15,000 connections on, each step covers a whole keep-alive interval, and so one ping of every connection.
    seconds = max(1, min(KEEP_ALIVE_SECONDS, run.count / 500))
    with Region(run, "us", BROKERS) as us:
        us.start()
        alone = publish_p99(run, us.brokers[0], seconds)
        run.note("publish p99 without idle connections, ms", alone)
        heap, resident = sum(b.heap_bytes() for b in us.brokers), sum(b.resident_bytes() for b in us.brokers)
        with idle_clients(us.brokers, run.count, seconds) as connected:
            try:
                run.wait(lambda: connected() == run.count, "connecting")
            finally:
                run.note("connections", connected())
            run.note("heap per connection, bytes", (sum(b.heap_bytes() for b in us.brokers) - heap) / run.count)
            run.note(
                "memory per connection, bytes", (sum(b.resident_bytes() for b in us.brokers) - resident) / run.count
            )
            crowded = publish_p99(run, us.brokers[0], seconds)
            run.note("publish p99 with idle connections, ms", crowded)
            run.note("p99 with them, divided by p99 without", crowded / alone)
            run.note("CPU usage of the idle brokers, cores", cpu_cores([*us.brokers], seconds / 3))
            if connected() < run.count:
                raise Stopped(f"the brokers closed {run.count - connected():,} idle connections")


def kinds(run: Run) -> None:
    """The memory of idle connections that have a producer, have a consumer, or use TLS."""
    require_descriptors(run.count)
    run.settings = {"keepAliveIntervalSeconds": "3600", "maxTlsHandshakesPerSecondPerIp": "0"} | run.settings
    with Region(run, "us", brokers=1) as us:
        us.start()
        broker = us.brokers[0]
        tls = ssl.create_default_context(cafile=us.directory / "certs/ca.crt")

        def plain() -> socket.socket:
            return Session(run, broker.port).socket

        def producer() -> socket.socket:
            session = Session(run, broker.port)
            session.ask(wire.frame(wire.PRODUCER, {1: "producers", 2: 0, 3: 1}), wire.PRODUCER_SUCCESS)
            session.ask(wire.send(PAYLOAD), wire.RECEIPT)
            return session.socket

        def consumer() -> socket.socket:
            session = Session(run, broker.port)
            request, flow = subscribe("consumers", "s")
            session.ask(request, wire.SUCCESS)
            session.send(flow)
            return session.socket

        def encrypted() -> socket.socket:
            client = socket.create_connection(("127.0.0.1", broker.tls_port), 10)
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            client = tls.wrap_socket(client, server_hostname="localhost")
            client.sendall(CONNECT)
            if client.recv(4096)[9:10] != bytes([wire.CONNECTED]):
                raise Stopped("the broker rejected a TLS connection")
            return client

        openers = {"": plain, " with a producer": producer, " with a consumer": consumer, " with TLS": encrypted}
        each = max(1, run.count // len(openers))
        with contextlib.ExitStack() as clients:
            for name, opener in openers.items():
                # The first connection also loads the topic.
                clients.enter_context(opener())
                before = broker.heap_bytes()
                for done in range(each):
                    run.check(f"opening connection {done:,}{name}")
                    clients.enter_context(opener())
                run.note(f"heap per connection{name}, bytes", (broker.heap_bytes() - before) / each)


def simulated(run: Run) -> None:
    output = run.directory / "simulator.log"
    try:
        with output.open("wb") as log:
            arguments = [run.simulator, "--connections", str(run.count)]
            code = subprocess.run(arguments, stdout=log, stderr=log, timeout=run.remaining).returncode
    except subprocess.TimeoutExpired:
        raise Stopped("reached the time limit") from None
    finally:
        figures = dict(line.split("\t", 1) for line in output.read_text().splitlines() if "\t" in line)
        for key, name in SIMULATOR_FIGURES.items():
            if key in figures:
                run.note(name, float(figures[key]))
    if code:
        raise Stopped(f"the simulator exited with {code}: {output.read_text()[-300:]}")
