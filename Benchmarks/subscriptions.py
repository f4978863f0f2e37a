#!/usr/bin/env python3
"""Measures a replicated subscription with many holes at a 75 ms round trip: staleness, link traffic and memory.

Two regions run on this machine, on free loopback ports. MERIDIAN_BIN selects the binary. It needs `ss` (iproute2).
"""

import argparse
import pathlib
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

import pulsar
from quorum import Mesh

TOPIC: str = "bench/asynchronous/holes"


def wait(condition: Callable[[], bool]) -> float:
    start = time.monotonic()
    while not condition():
        if time.monotonic() - start > 600:
            sys.exit("the regions did not converge within ten minutes")
        time.sleep(0.05)
    return time.monotonic() - start


class Meter:
    """Reads the kernel's counters for the two regions, which it finds by their link ports."""

    def __init__(self, mesh: Mesh) -> None:
        topology = pathlib.Path(mesh.directory, "topology.yaml").read_text()
        self.ports: list[str] = re.findall(r"pulsarTls: (\d+)", topology)

    def sockets(self, flags: str, port: str) -> str:
        return subprocess.check_output(["ss", flags, f"sport = :{port}"], text=True)

    def link_bytes(self) -> int:
        text = "".join(self.sockets("-tin", port) for port in self.ports)
        return sum(map(int, re.findall(r"bytes_(?:sent|received):(\d+)", text)))

    def memory(self) -> str:
        processes = [re.findall(r"pid=(\d+)", self.sockets("-ltnp", port))[0] for port in self.ports]
        texts = [pathlib.Path(f"/proc/{process}/status").read_text() for process in processes]
        sizes = [int(re.findall(r"RssAnon:\s*(\d+)", text)[0]) >> 10 for text in texts]
        return f"us {sizes[0]} MiB, eu {sizes[1]} MiB"


def measure(mesh: Mesh, client: Any, holes: int) -> None:
    def copy() -> Any:
        return mesh.stats(TOPIC)["subscriptions"]["s"]["copies"][0]

    def is_current() -> bool:
        return bool((state := copy()).get("staleSeconds") == 0 and state["backlogEntries"] == holes)

    consumer = client.subscribe(TOPIC, "s", replicate_subscription_state_enabled=True)
    producer = client.create_producer(TOPIC, block_if_queue_full=True, send_timeout_millis=0)
    for _ in range(2 * holes):
        producer.send_async(b"x" * 100, None)
    producer.flush()
    wait(lambda: not mesh.stats(TOPIC)["replication"]["eu"]["replicationBacklog"])
    meter = Meter(mesh)
    print(f"A backlog of {2 * holes:,} messages; every second one is acknowledged. Memory: {meter.memory()}")
    before, start, stale = meter.link_bytes(), time.monotonic(), 0.0
    for number in range(holes):
        consumer.receive(60_000)
        consumer.acknowledge(consumer.receive(60_000))
        if number % 5000 == 0:
            stale = max(stale, copy()["staleSeconds"])
    print(f"  {holes / (time.monotonic() - start):,.0f} holes per second; the copy was at most {stale:.2f} s stale")
    print(f"  the copy was exact {wait(is_current):.2f} s after the last acknowledgement")
    print(f"  {(meter.link_bytes() - before) / holes:.1f} bytes on the links per hole. Memory: {meter.memory()}")
    consumer.close()
    mesh.run(f"topics unload {TOPIC} --admin-url {mesh.admin_url}")
    print(f"  after a reload, all holes were confirmed again in {wait(is_current):.1f} s. Memory: {meter.memory()}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--holes", type=int, default=1_000_000)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="figures-") as directory:
        mesh = Mesh(directory, seconds=0)
        client = pulsar.Client(mesh.service_url, logger=pulsar.ConsoleLogger(pulsar.LoggerLevel.Error))
        try:
            mesh.run("mesh up topology.yaml --detach")
            measure(mesh, client, arguments.holes)
        finally:
            client.close()
            mesh.run("mesh down")


if __name__ == "__main__":
    main()
