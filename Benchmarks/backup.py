#!/usr/bin/env python3
"""Measures how recent a backup is, the speed and memory of a restore, and what idle topics cost, in about five minutes.

Standalone regions and an S3 server run on this machine, on free loopback ports. MERIDIAN_BIN selects the binary. The store is
moto, or SeaweedFS if MERIDIAN_WEED has the path of its `weed` binary. Messages are 1 KiB of random bytes, in batches. The data
needs up to 6 GB in TMPDIR.
"""

import argparse
import contextlib
import dataclasses
import pathlib
import re
import select
import shutil
import socket
import socketserver
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import requests
from meridian import BINARY
from object_stores import OffloadingRegion, S3Server, environment_without_credentials, s3_server
from processes import run

NAMESPACE: str = "public/default"
TOPICS: int = 4
RETAINED: dict[str, int] = {"defaultRetentionTimeInMinutes": -1, "defaultRetentionSizeInMB": -1}
# The smaller amount of data must fill the caches too, or they would look like growth.
SMALL_CACHES: dict[str, int] = dict.fromkeys(
    ["managedLedgerCacheSizeMB", "dbStorage_writeCacheMaxSizeMb", "dbStorage_readAheadCacheMaxSizeMb"], 16
)


class RequestCounter(socketserver.ThreadingTCPServer):
    """Forwards connections to the store, and counts their HTTP requests."""

    daemon_threads = True

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.port, self.count = port, 0
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: Any, client_address: Any) -> None:
        with contextlib.suppress(ConnectionError), socket.create_connection(("127.0.0.1", self.port)) as store:
            while data := (ready := select.select([request, store], [], [])[0][0]).recv(1 << 20):
                self.count += data.count(b" HTTP/1.1\r\n")
                (store if ready is request else request).sendall(data)

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()


@dataclasses.dataclass
class Bench:
    directory: pathlib.Path
    store: S3Server
    options: argparse.Namespace

    @contextlib.contextmanager
    def region(self, **settings: int) -> Iterator[OffloadingRegion]:
        with OffloadingRegion(self.directory / "region", self.store.variables, **RETAINED | settings) as region:
            yield region.start()
        shutil.rmtree(region.directory)

    def access(self, endpoint: str = "") -> list[str]:
        return [f"--key-file={self.directory}/key", f"--endpoint={endpoint or self.store.url}"]

    def enable(self, region: OffloadingRegion, endpoint: str = "") -> str:
        bucket = self.store.bucket()
        # SeaweedFS allocates a bucket's volumes at its first write.
        self.store.s3.put_object(Bucket=bucket, Key="ready", Body=b"1")
        url = f"s3://{bucket}/backup"
        run("backup", "enable", NAMESPACE, "--to", url, *self.access(endpoint), "--admin-url", region.admin_url)
        return url

    def watch(self, command: list[str], sample: Callable[[int], object], every: float) -> None:
        """Runs `meridian`, and calls `sample` with its process ID until it ends."""
        environment = environment_without_credentials() | self.store.variables
        deadline = time.monotonic() + 300 + self.options.window_seconds
        with subprocess.Popen([BINARY, *command], stdout=subprocess.DEVNULL, env=environment) as process:
            try:
                while process.poll() is None and time.monotonic() < deadline:
                    sample(process.pid)
                    time.sleep(every)
            finally:
                process.kill()
        if process.returncode:
            sys.exit(f"meridian {' '.join(command)} failed with {process.returncode}")

    def peaks(self, command: list[str], region: OffloadingRegion) -> tuple[int, int]:
        """The peak memory of a command, and of the region meanwhile."""
        samples: list[tuple[int, int]] = []
        self.watch(command, lambda pid: samples.append((memory_mib(pid), memory_mib(region.process.pid))), 0.02)
        return max(own for own, _ in samples), max(server for _, server in samples)


def memory_mib(pid: int) -> int:
    """Resident memory without the pages of files. A process that has just ended has none."""
    return sum(map(int, re.findall(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text()))) >> 10


def load(region: OffloadingRegion, seconds: int, rate: int | None) -> list[str]:
    amount = [f"--topics={TOPICS}", "--warmup=0s", f"--duration={seconds}s", *([f"--rate={rate}"] if rate else [])]
    return ["perf", "produce", "load", *amount, "--no-limits", "--json", "--service-url", region.url]


def saved(region: OffloadingRegion) -> list[str]:
    return ["backup", "status", NAMESPACE, "--wait", "--admin-url", region.admin_url]


def stored(region: OffloadingRegion, namespace: str, field: str) -> int:
    return sum(region.admin("GET", f"persistent/{namespace}/load-{n}/internalStats")[field] for n in range(TOPICS))


def window(bench: Bench) -> bool:
    print(f"End of the window: {bench.options.rate:,} messages per second, with the default interval")
    ages: list[float] = []
    with bench.region() as region:
        bench.enable(region)
        run(*saved(region))

        def sample(_: int) -> None:
            status = requests.get(f"{region.admin_url}/meridian/v1/namespaces/{NAMESPACE}/backup", timeout=30).json()
            ages.append(time.time() - status["windowEndMs"] / 1000)

        bench.watch(load(region, bench.options.window_seconds, bench.options.rate), sample, 0.5)
    print(f"  {statistics.median(ages):.0f} s before the present, and at most {max(ages):.0f} s (target: 120 s)")
    return max(ages) <= 120


def round_trip(bench: Bench, rate: int | None) -> tuple[float, float, list[int]]:
    """Publishes, backs up and restores. Returns the MB/s of publishing and restoring, and the peaks of memory."""
    with bench.region(backupIntervalSeconds=1, **SMALL_CACHES) as source:
        run(*load(source, bench.options.publish_seconds, rate))
        megabytes, entries = stored(source, NAMESPACE, "totalSize") / 1e6, stored(source, NAMESPACE, "numberOfEntries")
        source.stop()
        url = bench.enable(source.start())
        _, base = bench.peaks(saved(source), source)
    with bench.region(**SMALL_CACHES) as target:
        command = ["backup", "restore", url, *bench.access(), "--into=public/restored", "--yes"]
        began = time.monotonic()
        own, server = bench.peaks([*command, "--admin-url", target.admin_url], target)
        seconds = time.monotonic() - began
        if stored(target, "public/restored", "numberOfEntries") != entries:
            sys.exit(f"the restored topics do not have the {entries} published entries")
    print(f"  {megabytes:5.0f} MB in {seconds:4.1f} s; peak MiB: {base} source, {own} command, {server} target")
    return megabytes / bench.options.publish_seconds, megabytes / seconds, [base, own, server]


def restore(bench: Bench) -> bool:
    print("Restore into a new region. A region's memory includes its bookies, and caches of 16 MiB.")
    publishing, restoring, large = round_trip(bench, None)
    _, _, small = round_trip(bench, max(1, round(publishing * 1e6 / 1024 / 10)))
    growth = max(more / less for more, less in zip(large, small))
    print(
        f"  {publishing:.0f} MB/s published, {restoring:.0f} MB/s restored: {restoring / publishing:.0%} (target: 50%)"
    )
    print(f"  ten times the data needs up to {growth:.2f} times the memory (target: 1, with 25% for noise)")
    return restoring >= publishing / 2 and growth <= 1.25


def idle(bench: Bench) -> bool:
    print(f"Requests to the store in 10 s: one round per second, and {TOPICS} topics with traffic")
    counts: list[int] = []
    with RequestCounter(bench.store.port) as counter, bench.region(backupIntervalSeconds=1) as region:
        bench.enable(region, counter.url)
        for topics in (0, bench.options.idle_topics):
            with requests.Session() as session:
                for number in range(topics):
                    url = f"{region.admin_url}/admin/v2/persistent/{NAMESPACE}/idle-{number}/subscription/s"
                    session.put(url, timeout=30).raise_for_status()
            run(*saved(region))
            before = counter.count
            run(*load(region, 10, 100))
            counts.append(counter.count - before)
            print(f"  {counts[-1]} with {topics:,} idle topics")
    # The interval can contain one round more.
    return 0 < counts[1] <= counts[0] * 1.2


def main() -> int:
    parts = {part.__name__: part for part in (window, restore, idle)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--part", choices=parts, action="append", help="run only this part; can be repeated")
    parser.add_argument("--rate", type=int, default=3000, help="messages per second while the window is sampled (3000)")
    parser.add_argument("--window-seconds", type=int, default=130, help="how long the window is sampled (130)")
    parser.add_argument("--publish-seconds", type=int, default=6, help="how long the data to restore is published (6)")
    parser.add_argument("--idle-topics", type=int, default=2000, help="the number of idle topics (2000)")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name, s3_server(pathlib.Path(name)) as store:
        run("backup", "create-key", f"{name}/key")
        print(f"Store: {type(store).__name__}")
        results = [parts[part](Bench(pathlib.Path(name), store, options)) for part in options.part or parts]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
