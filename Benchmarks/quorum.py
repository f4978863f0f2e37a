#!/usr/bin/env python3
"""Measures what a replication quorum of two costs at a 75 ms round trip, in about a minute.

Two regions run on this machine, on free loopback ports. MERIDIAN_BIN selects the binary.
"""

import argparse
import contextlib
import json
import os
import pathlib
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from typing import Any

BINARY: str = os.path.abspath(os.environ.get("MERIDIAN_BIN", ".build/release/meridian"))
ROUND_TRIP_MS: int = 75
WARMUP_SECONDS: int = 2
TOPOLOGY: str = """\
regions:
  us: {{ pulsar: {}, pulsarTls: {}, admin: {} }}
  eu: {{ pulsar: {}, pulsarTls: {}, admin: {} }}
links:
  - {{ between: [us, eu], rtt: {rtt}ms }}
tenants:
  bench: {{ regions: [us, eu] }}
namespaces:
  bench/asynchronous: {{ regions: [us, eu] }}
  bench/quorum: {{ regions: [us, eu] }}
"""


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


class Mesh:
    def __init__(self, directory: str, seconds: int) -> None:
        ports = free_ports(6)
        self.directory: str = directory
        self.seconds: int = seconds
        self.service_url: str = f"pulsar://127.0.0.1:{ports[0]}"
        self.admin_url: str = f"http://127.0.0.1:{ports[2]}"
        pathlib.Path(directory, "topology.yaml").write_text(TOPOLOGY.format(*ports, rtt=ROUND_TRIP_MS))

    def run(self, command: str) -> str:
        result = subprocess.run(
            [BINARY, *command.split()], cwd=self.directory, capture_output=True, text=True, timeout=self.seconds + 90
        )
        if result.returncode != 0:
            sys.exit(f"meridian {command} failed:\n{result.stdout}{result.stderr}")
        return result.stdout

    def stats(self, topic: str) -> Any:
        with urllib.request.urlopen(f"{self.admin_url}/admin/v2/persistent/{topic}/stats", timeout=30) as answer:
            return json.load(answer)

    def produce(self, topic: str, load: str) -> tuple[Any, float]:
        """The report of `perf produce`, and how many seconds replication needed after it."""
        options = f"--duration {self.seconds}s --service-url {self.service_url} --no-limits --json"
        report = json.loads(self.run(f"perf produce {topic} --size 1K --warmup {WARMUP_SECONDS}s {load} {options}"))
        if report["failed"]:
            sys.exit(f"{report['failed']} messages failed on {topic}: {report.get('firstError')}")
        ended = time.monotonic()
        while (stats := self.stats(topic))["replication"]["eu"]["replicationBacklog"]:
            if time.monotonic() - ended > 60:
                sys.exit(f"{topic} was not replicated within 60 s")
            time.sleep(0.1)
        if "/quorum/" in topic and not stats["replicationQuorum"]["isInForce"]:
            sys.exit(f"the quorum of {topic} was not in force")
        return report, time.monotonic() - ended


def latency(mesh: Mesh) -> bool:
    print(f"Receipt latency: 200 messages of 1 KiB per second, not batched, {ROUND_TRIP_MS} ms round trip")
    p50: dict[str, float] = {}
    for mode in ("asynchronous", "quorum"):
        times = mesh.produce(f"bench/{mode}/latency", "--rate 200 --no-batching")[0]["publishLatencyMs"]
        p50[mode] = times["p50"]
        print(f"  {mode:<13} p50 {times['p50']:6.1f} ms   p99 {times['p99']:6.1f} ms", flush=True)
    extra = p50["quorum"] - ROUND_TRIP_MS
    print(f"  one round trip plus {extra:.1f} ms at p50 (target: at most 10 ms)")
    return extra <= 10


def throughput(mesh: Mesh, pending: int) -> bool:
    print(f"Throughput: messages of 1 KiB in batches of 128 KiB, {pending:,} in flight")
    rates: dict[str, list[float]] = {"asynchronous": [], "quorum": []}
    replicated: list[float] = []
    # This order cancels out a machine that gets steadily slower or faster.
    for turn, mode in enumerate(("asynchronous", "quorum", "quorum", "asynchronous")):
        report, drain = mesh.produce(f"bench/{mode}/bulk-{turn}", f"--batch-max-bytes 128K --max-pending {pending}")
        rates[mode].append(report["published"]["megabytesPerSecond"])
        print(f"  {mode:<13} {rates[mode][-1]:7.1f} MB/s acknowledged, replicated {drain:.1f} s later", flush=True)
        if mode == "asynchronous":
            loaded = WARMUP_SECONDS + mesh.seconds
            replicated.append(rates[mode][-1] * loaded / (loaded + drain))
    print(f"  counting that delay, asynchronous replication carried about {statistics.mean(replicated):.1f} MB/s")
    share = 100 * statistics.mean(rates["quorum"]) / statistics.mean(rates["asynchronous"])
    print(f"  {share:.0f} % of the acknowledged asynchronous rate (target: at least 70 %)")
    return share >= 70


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=5, help="duration of each of the six measurements")
    parser.add_argument("--max-pending", type=int, default=100_000, help="messages in flight for throughput")
    parser.add_argument("--directory", default=".", help="a directory on the disk to use; it needs several GB")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="figures-", dir=arguments.directory) as directory:
        mesh = Mesh(directory, arguments.seconds)
        try:
            mesh.run("mesh up topology.yaml --detach")
            mesh.run(f"namespaces set-replication-quorum bench/quorum --regions 2 --admin-url {mesh.admin_url}")
            met = [latency(mesh), throughput(mesh, arguments.max_pending)]
        finally:
            subprocess.run([BINARY, "mesh", "down"], cwd=directory, stdout=subprocess.DEVNULL, timeout=90)
    print("Both targets were met." if all(met) else "A target was missed.")


if __name__ == "__main__":
    main()
