"""Counts the bytes that reach the disk for each byte of a replica, and measures how fast they are read back.

One standalone region with default settings takes batched messages of 1 KiB at full speed. The count is `write_bytes` of
/proc/PID/io, divided by the bytes of the entries that its bookies accepted. After a restart with an empty page cache,
consumers read the backlog of a quarter of the topics. MERIDIAN_BIN selects the binary.
"""

import argparse
import os
import re
import subprocess
import tempfile
import time
from pathlib import Path

import requests

from meridian import BINARY, Region, eventually

TOPIC: str = "public/default/t"


def metric(region: Region, name: str) -> float:
    text: str = requests.get(region.admin_url + "/metrics", timeout=30).text
    return sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)", text, re.MULTILINE)))


def written(region: Region) -> int:
    lines: list[str] = Path(f"/proc/{region.process.pid}/io").read_text().splitlines()
    return int(dict(line.split(": ") for line in lines)["write_bytes"])


def counter(region: Region, topics: list[str], name: str) -> int:
    answers = (requests.get(f"{region.admin_url}/admin/v2/persistent/{topic}/stats", timeout=30) for topic in topics)
    return sum(answer.json()[name] for answer in answers)


def names(count: int) -> list[str]:
    return [TOPIC] if count == 1 else [f"{TOPIC}-{number}" for number in range(count)]


def perf(region: Region, verb: str, count: int, options: str) -> list[str]:
    common: str = f"--topics {count} --service-url {region.url} --no-limits --warmup 0s --threads 1"
    return [str(BINARY), "perf", verb, TOPIC, *f"{common} {options}".split()]


def publish(region: Region, count: int, seconds: int) -> tuple[float, float]:
    """Returns the bytes written per byte of a replica, and the rate in MB/s."""
    for topic in names(count):
        requests.put(f"{region.admin_url}/admin/v2/persistent/{topic}/subscription/s", timeout=30).raise_for_status()
    before: int = written(region)
    load: str = f"--size 1K --batch-max-bytes 128K --batch-delay 10ms --max-pending 10000 --duration {seconds}s"
    subprocess.run(perf(region, "produce", count, load), check=True, stdout=subprocess.DEVNULL)
    eventually(lambda: metric(region, "bookie_write_cache_size") == 0, within=60, what="the write caches are flushed")
    ratio: float = (written(region) - before) / metric(region, "bookie_WRITE_BYTES")
    return ratio, counter(region, names(count), "bytesInCounter") / 1e6 / seconds


def evict(directory: Path) -> None:
    for path in directory.rglob("*.log"):
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def read(region: Region, count: int, messages: int) -> float:
    """Returns the rate in MB/s from the first delivery to the last."""
    topics: list[str] = names(count)
    with subprocess.Popen(perf(region, "consume", count, "-s s --duration 300s"), stdout=subprocess.DEVNULL) as client:
        try:
            samples: list[tuple[float, int]] = []
            while client.poll() is None and (not samples or samples[-1][1] < messages):
                if seen := counter(region, topics, "msgOutCounter"):
                    samples.append((time.monotonic(), seen))
                time.sleep(0.02)
        finally:
            client.kill()
    if len(samples) < 2:
        raise SystemExit("The backlog was too small to time: raise --seconds.")
    return (samples[-1][1] - samples[0][1]) * 1024 / 1e6 / (samples[-1][0] - samples[0][0])


def measure(count: int, settings: str, options: argparse.Namespace) -> str:
    with tempfile.TemporaryDirectory(prefix="figures-", dir=options.directory) as work:
        region: Region = Region(work)
        configuration: Path = Path(work) / "conf"
        configuration.write_text(settings)
        try:
            region.start(f"--config={configuration}")
            ratio, rate = publish(region, count, options.seconds)
            readers: int = count if count < 8 else count // 4
            messages: int = counter(region, names(readers), "msgInCounter")
            region.stop()
            evict(Path(work))
            region.start(f"--config={configuration}")
            return f"{ratio:14.2f} {rate:13.0f} {read(region, readers, messages):15.0f}"
        finally:
            region.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--topics", type=int, nargs="+", default=[1, 32], help="numbers of interleaved topics")
    parser.add_argument("--seconds", type=int, default=5, help="how long to publish")
    parser.add_argument("--directory", default=tempfile.gettempdir(), help="parent of the region's data directory")
    options = parser.parse_args()
    if min(*options.topics, options.seconds) < 1:
        parser.error("--topics and --seconds must be at least 1")
    if not os.path.isdir(options.directory):
        parser.error(f"invalid --directory {options.directory!r}: expected an existing directory")
    print("topics bypass bytes per byte publish, MB/s cold read, MB/s")
    for count in options.topics:
        for label, settings in {"on": "", "off": "journalBypassThresholdBytes=0\n"}.items():
            print(f"{count:6} {label:>6} {measure(count, settings, options)}", flush=True)


if __name__ == "__main__":
    main()
