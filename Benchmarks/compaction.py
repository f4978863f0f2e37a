#!/usr/bin/env python3
"""Compacts a topic with many distinct keys in one standalone process, and prints the time and the peak memory.

The region runs on free loopback ports. MERIDIAN_BIN selects the binary.
"""

import argparse
import pathlib
import re
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "Tests/Interop"))

from meridian import Region  # noqa: E402

TOPIC: str = "persistent/public/default/keys"


def resident_mib(region: Any, field: str) -> int:
    return (
        int(re.findall(rf"{field}:\s*(\d+)", pathlib.Path(f"/proc/{region.process.pid}/status").read_text())[0]) >> 10
    )


def publish(region: Any, keys: int, updates: int) -> None:
    client = region.client()
    producer = client.create_producer(
        "keys", batching_enabled=True, batching_max_messages=1000, block_if_queue_full=True, send_timeout_millis=0
    )
    for number in range(keys + updates):
        key = number if number < keys else (number - keys) * keys // updates
        producer.send_async(b"%020d" % number, None, partition_key=f"customer-{key:012}")
    producer.flush()
    client.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=10_000_000, help="distinct keys; a tenth is published twice")
    keys: int = parser.parse_args().keys
    updates = keys // 10
    with tempfile.TemporaryDirectory() as directory:
        settings = pathlib.Path(directory, "broker.conf")
        settings.write_text("defaultRetentionTimeInMinutes=-1\ndefaultRetentionSizeInMB=-1\n")
        region = Region(directory).start(f"--config={settings}")
        try:
            publish(region, keys, updates)
            # After a restart, the peak does not include publishing.
            region.stop()
            region.start(f"--config={settings}")
            before, start = resident_mib(region, "VmRSS"), time.monotonic()
            region.admin("PUT", f"{TOPIC}/compaction")
            while (status := region.admin("GET", f"{TOPIC}/compaction"))["status"] == "RUNNING":
                time.sleep(0.1)
            seconds, peak = time.monotonic() - start, resident_mib(region, "VmHWM")
            stats = region.admin("GET", f"{TOPIC}/stats")["compaction"]
            if status["status"] != "SUCCESS" or stats["lastCompactionRemovedEventCount"] != updates:
                sys.exit(f"expected a success that removes {updates} messages: {status} {stats}")
            print(f"{keys:,} keys in {keys + updates:,} messages: compacted in {seconds:.1f} s")
            print(f"compacted view: {stats['compactedSize'] >> 20} MiB")
            print(f"resident memory of broker, bookie and metadata store: {before} MiB before, {peak} MiB at the peak")
        finally:
            region.stop()


if __name__ == "__main__":
    main()
