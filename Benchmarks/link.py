#!/usr/bin/env python3
"""Measures a link's bytes, drain times and message rate, in less than two minutes.

Two regions run on this machine, on free loopback ports. MERIDIAN_BIN selects the binary, and MERIDIAN_EARLIER a second
binary whose message rate is measured too.
"""

import argparse
import contextlib
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import tempfile
import time
import urllib.request
import uuid
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from quorum import BINARY, free_ports

TOPOLOGY: str = """\
regions:
  us: {{ pulsar: {}, pulsarTls: {}, admin: {} }}
  eu: {{ pulsar: {}, pulsarTls: {}, admin: {} }}
links:
  - {{ between: [us, eu], rtt: 0ms }}
tenants:
  bench: {{ regions: [us, eu] }}
namespaces:
  bench/live: {{ regions: [us, eu] }}
"""


class Drain(NamedTuple):
    seconds: float
    messages: int
    # Payloads with their producer's metadata.
    published_bytes: int
    wire_bytes: float


class Mesh:
    def __init__(self, binary: str, directory: str) -> None:
        ports = free_ports(6)
        self.binary: str = binary
        self.directory: pathlib.Path = pathlib.Path(directory)
        self.service_url: str = f"pulsar://127.0.0.1:{ports[0]}"
        self.admin_ports: dict[str, int] = {"us": ports[2], "eu": ports[5]}
        self.drains: int = 0
        (self.directory / "topology.yaml").write_text(TOPOLOGY.format(*ports))

    def run(self, command: str) -> str:
        arguments = [self.binary, *command.split()]
        result = subprocess.run(arguments, cwd=self.directory, capture_output=True, text=True, timeout=300)
        if result.returncode != 0:
            sys.exit(f"meridian {command} failed:\n{result.stdout}{result.stderr}")
        return result.stdout

    def call(self, region: str, method: str, path: str, body: Any = None) -> str:
        url = f"http://127.0.0.1:{self.admin_ports[region]}" + (path if path[0] == "/" else f"/admin/v2/{path}")
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=30) as answer:
            return str(answer.read().decode())

    def stats(self, region: str, topic: str) -> Any:
        return json.loads(self.call(region, "GET", f"persistent/{topic}/stats"))

    def await_in_eu(self, topic: str, messages: int) -> None:
        deadline = time.monotonic() + 120
        while self.stats("eu", topic)["msgInCounter"] < messages:
            if time.monotonic() > deadline:
                sys.exit(f"{topic} was not replicated within 120 s")
            time.sleep(0.01)

    def write_messages(self, make: Callable[[], bytes], size: int) -> int:
        """Prepares the payloads of the next drains, and returns their total size."""
        total = 0
        with open(self.directory / "messages", "wb") as file:
            while total < size:
                total += file.write(make() + b"\n") - 1
        return total

    def drain(self, compression: str, options: str = "--no-batching") -> Drain:
        """Publishes in us, and then adds eu to the namespace's regions."""
        self.drains += 1
        namespace, topic = f"bench/n{self.drains}", f"bench/n{self.drains}/t"
        self.call("us", "POST", f"brokers/configuration/linkCompression/{compression}")
        for region, clusters in ("us", ["us"]), ("eu", ["us", "eu"]):
            self.call(region, "PUT", f"namespaces/{namespace}", {"replication_clusters": clusters})
            self.call(region, "PUT", f"persistent/{topic}/subscription/retain")
        self.call("us", "POST", f"namespaces/{namespace}/replicationStartAt", "earliest")
        self.run(f"produce {topic} --file messages --service-url {self.service_url} {options}")
        stats = self.stats("us", topic)
        start = time.monotonic()
        self.call("us", "POST", f"namespaces/{namespace}/replication", ["us", "eu"])
        self.await_in_eu(topic, stats["msgInCounter"])
        seconds = time.monotonic() - start
        pattern = rf'meridian_link_wire_bytes_total{{.*"{namespace}".*}} (\S+)'
        (wire_bytes,) = re.findall(pattern, self.call("us", "GET", "/metrics"))
        return Drain(seconds, stats["msgInCounter"], stats["bytesInCounter"], float(wire_bytes))


@contextlib.contextmanager
def running(binary: str, parent: str) -> Iterator[Mesh]:
    with tempfile.TemporaryDirectory(prefix="figures-", dir=parent) as directory:
        mesh = Mesh(os.path.abspath(binary), directory)
        try:
            mesh.run("mesh up topology.yaml --detach")
            yield mesh
        finally:
            subprocess.run([mesh.binary, "mesh", "down"], cwd=directory, stdout=subprocess.DEVNULL, timeout=90)


def event() -> bytes:
    """A synthetic order event of about 600 bytes, with a unique UUID and trace ID."""
    number, pick = random.randrange, random.choice
    customer = number(1_000_000)
    city, country = pick([("Berlin", "DE"), ("Austin", "US"), ("Lyon", "FR"), ("Osaka", "JP"), ("Leeds", "GB")])
    items = [
        {"sku": f"SKU-{number(50_000):05}", "quantity": number(1, 5), "unitPrice": number(99, 20_000) / 100}
        for _ in range(number(1, 6))
    ]
    fields = {
        "eventId": str(uuid.UUID(bytes=random.randbytes(16), version=4)),
        "type": pick(["order.created", "order.paid", "order.shipped", "order.cancelled"]),
        "timestamp": f"2026-03-14T09:{number(60):02}:{number(60):02}.{number(1000):03}Z",
        "traceId": random.randbytes(16).hex(),
        "source": {"service": "checkout", "version": "4.12.1", "host": f"checkout-{number(40)}"},
        "orderId": number(10**9),
        "customer": {"id": customer, "email": f"user{customer}@example.com", "tier": pick(["free", "plus", "pro"])},
        "items": items,
        "payment": {"method": pick(["card", "invoice", "wallet"]), "currency": pick(["EUR", "USD", "JPY", "GBP"])},
        "shipping": {"city": city, "country": country, "postalCode": f"{number(100_000):05}", "express": not number(5)},
    }
    return json.dumps(fields, separators=(",", ":")).encode()


def noise(size: int = 1024) -> bytes:
    return random.randbytes(size).replace(b"\n", b"\0").replace(b"\r", b"\1")


def compare(mesh: Mesh, title: str, size: int, options: str, rounds: int = 1) -> tuple[float, float]:
    """Returns how many times faster `auto` drains than `off`, and its wire bytes as a share of the payloads."""
    print(f"{title}, {size / 1e6:.0f} MB")
    drains = [(mode, mesh.drain(mode, options)) for mode in ("off", "auto") * rounds]
    for mode, drain in drains:
        print(f"  {mode:<5} {drain.seconds:6.2f} s   {drain.wire_bytes / size:6.1%} on the wire", flush=True)
    off, auto = (min(drain for mode, drain in drains if mode == wanted) for wanted in ("off", "auto"))
    return off.seconds / auto.seconds, auto.wire_bytes / size


def report(result: str, target: str, is_met: bool) -> None:
    print(f"  {result} (target: {target}){'' if is_met else '  MISSED'}", flush=True)


def measure_drains(mesh: Mesh, size: int, repeats: int) -> None:
    for name, make in ("JSON events", event), ("Random 1 KiB messages", noise):
        total = mesh.write_messages(make, size)
        mesh.run("mesh wan us eu --rtt 20ms --bandwidth 100mbit")
        speed, share = compare(mesh, f"{name}, not batched, 100 Mbit/s, 20 ms round trip", total, "--no-batching")
        target = 3 if make is event else 0.9
        report(f"{speed:.2f} times as fast", f"at least {target}", speed >= target)
        if make is event:
            report(f"{share:.1%} of their size", "at most a third", share <= 1 / 3)
        # The repetitions are further apart than zstd's window, unless the size is tiny.
        file = mesh.directory / "messages"
        file.write_bytes(file.read_bytes() * repeats)
        mesh.run("mesh wan us eu --rtt 0ms --bandwidth 0")
        speed, _ = compare(mesh, f"{name}, batched, unlimited path", total * repeats, "--batching", rounds=2)
        report(f"{speed:.2f} times as fast", "at least 0.9", speed >= 0.9)
    mesh.write_messages(lambda: noise(100), size // 10)
    drain = mesh.drain("off")
    overhead = (drain.wire_bytes - drain.published_bytes) / drain.messages
    print("100-byte messages, not batched, compression off")
    report(f"{overhead:.1f} bytes of link overhead per entry", "at most 16", overhead <= 16)


def sustained_rate(mesh: Mesh, seconds: int) -> float:
    """Messages per second from the start of an unthrottled producer until eu has stored everything."""
    topic = "bench/live/t"
    mesh.call("eu", "PUT", f"persistent/{topic}")
    # The same client loads both binaries.
    load = f"perf produce {topic} --size 100 --no-batching --max-pending 10000 --warmup 0s --duration {seconds}s"
    command = [BINARY, *load.split(), "--no-limits", "--service-url", mesh.service_url]
    start = time.monotonic()
    subprocess.run(command, cwd=mesh.directory, stdout=subprocess.DEVNULL, check=True, timeout=seconds + 90)
    messages: int = mesh.stats("us", topic)["msgInCounter"]
    mesh.await_in_eu(topic, messages)
    return messages / (time.monotonic() - start)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--megabytes", type=float, default=50, help="size of each backlog on the 100 Mbit/s path")
    parser.add_argument("--repeats", type=int, default=6, help="how many times larger it is on the unlimited path")
    parser.add_argument("--seconds", type=int, default=6, help="duration of the load for the sustained rate")
    parser.add_argument("--directory", default=".", help="a directory on the disk to use; it needs about 20 GB")
    arguments = parser.parse_args()
    random.seed(1)
    with running(BINARY, arguments.directory) as mesh:
        measure_drains(mesh, int(arguments.megabytes * 1e6), arguments.repeats)
    print("Sustained replication of 100-byte messages, not batched, default settings")
    for binary in filter(None, (BINARY, os.environ.get("MERIDIAN_EARLIER"))):
        with running(binary, arguments.directory) as mesh:
            print(f"  {sustained_rate(mesh, arguments.seconds):9,.0f} messages per second   {binary}", flush=True)


if __name__ == "__main__":
    main()
