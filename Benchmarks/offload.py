#!/usr/bin/env python3
"""Measures cold reads from tiered storage, and what an offload costs producers, in about two minutes.

A region and an S3 server run on this machine, on free loopback ports. MERIDIAN_BIN selects the binary. The store is moto,
or SeaweedFS if MERIDIAN_WEED has the path of its `weed` binary.
"""

import argparse
import json
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time

from meridian import BINARY, eventually
from object_stores import EAGER, OffloadingRegion, S3Server, s3_server
from processes import run

MESSAGE_BYTES: int = 64 << 10
LEDGER_MESSAGES: int = 1024
ROUNDS: int = 3
EVERYTHING: dict[str, int] = {"ledgerId": 2**62, "entryId": 0}


def fill(region: OffloadingRegion, topic: str, ledgers: int) -> None:
    with_size = ["--size", MESSAGE_BYTES, "--count", ledgers * LEDGER_MESSAGES, "--no-batching"]
    run("produce", topic, *with_size, "--service-url", region.url)
    # This closes the last ledger.
    region.admin("PUT", f"persistent/{topic}/unload")


def is_offloading(region: OffloadingRegion, topic: str) -> bool:
    status = region.admin("GET", f"persistent/{topic}/offload")
    if status["status"] == "ERROR":
        sys.exit(f"offload of {topic} failed: {status['lastError']}")
    return bool(status["status"] == "RUNNING")


def publish_p99(region: OffloadingRegion, seconds: float) -> float:
    load = ["--rate", 1000, "--no-batching", "--warmup", "250ms", "--duration", f"{int(seconds * 1000)}ms"]
    report = json.loads(run("perf", "produce", "live", *load, "--service-url", region.url, "--no-limits", "--json"))
    if report["failed"]:
        sys.exit(f"{report['failed']} messages failed: {report.get('firstError')}")
    return float(report["publishLatencyMs"]["p99"])


def publishing(region: OffloadingRegion, topics: list[str], seconds: float) -> bool:
    print("Publish p99: 1,000 messages of 1 KiB per second, not batched")
    quiet, busy = [], []
    for topic in topics:
        quiet.append(publish_p99(region, seconds))
        region.admin("PUT", f"persistent/{topic}/offload", EVERYTHING)
        busy.append(publish_p99(region, seconds))
        if not is_offloading(region, topic):
            sys.exit("the offload ended before the measurement; raise --ledgers")
        while is_offloading(region, topic):
            time.sleep(0.2)
        print(f"  {quiet[-1]:6.1f} ms without an offload, {busy[-1]:6.1f} ms during one", flush=True)
    ratio = statistics.median(busy) / statistics.median(quiet)
    print(f"  {ratio:.2f} times (target: at most 1.3)")
    return ratio <= 1.3


def download_rate(store: S3Server, bucket: str, topic: str) -> float:
    """MB/s of one GET after the other."""
    keys = [key for key in store.objects(bucket) if f"/{topic.rsplit('/', 1)[1]}/" in key]
    size, began = 0, time.monotonic()
    for key in keys:
        body = store.s3.get_object(Bucket=bucket, Key=key)["Body"]
        while chunk := body.read(1 << 20):
            size += len(chunk)
    return size / (time.monotonic() - began) / 1e6


def cold_read_rate(region: OffloadingRegion, topic: str, count: int) -> float:
    """MB/s of a reader, including the time that its process needs to start and connect."""
    command = [BINARY, "consume", topic, "--from", "earliest", "-n", str(count), "--service-url", region.url]
    began = time.monotonic()
    subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=True, timeout=300)
    return count * MESSAGE_BYTES / (time.monotonic() - began) / 1e6


def reading(region: OffloadingRegion, store: S3Server, bucket: str, topics: list[str], ledgers: int) -> bool:
    print(f"Cold read: {ledgers * LEDGER_MESSAGES * MESSAGE_BYTES >> 20} MiB in messages of 64 KiB, after a restart")

    def left_bookies(topic: str) -> bool:
        listed = region.admin("GET", f"persistent/{topic}/internalStats")["ledgers"]
        return all(ledger.get("bookkeeperDeleted") for ledger in listed if ledger["size"])

    eventually(lambda: all(map(left_bookies, topics)), within=60, what="the ledgers left the bookies")
    region.stop()
    region.start()
    plain, cold = [], []
    for topic in topics:
        plain.append(download_rate(store, bucket, topic))
        cold.append(cold_read_rate(region, topic, ledgers * LEDGER_MESSAGES))
        print(f"  {plain[-1]:6.0f} MB/s plain download, {cold[-1]:6.0f} MB/s through the broker", flush=True)
    share = statistics.median(cold) / statistics.median(plain)
    print(f"  {share:.0%} (target: at least 80%)")
    return share >= 0.8


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ledgers", type=int, default=4, help="ledgers of 64 MiB in each of three rounds (4)")
    ledgers = parser.parse_args().ledgers
    topics = [f"public/default/history-{number}" for number in range(ROUNDS)]
    with tempfile.TemporaryDirectory() as name, s3_server(pathlib.Path(name)) as store:
        bucket = store.bucket()
        settings = EAGER | store.settings(bucket) | {"managedLedgerMaxEntriesPerLedger": 50_000}
        settings |= {"managedLedgerMaxSizePerLedgerMbytes": 64}
        with OffloadingRegion(pathlib.Path(name, "region"), store.variables, **settings) as region:
            region.start()
            print(f"Store: {type(store).__name__}")
            for topic in topics:
                fill(region, topic, ledgers)
            # At the default throttle, uploading and verifying a ledger takes two seconds.
            results = [publishing(region, topics, ledgers * 1.25), reading(region, store, bucket, topics, ledgers)]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
