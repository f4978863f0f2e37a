"""Counts the syncs and CPU time per GB that one producer publishes at full speed to a standalone region with default settings.

Syncs are the server's calls of fsync and fdatasync. strace counts them, and stops the server at no other system call.
Several binaries take turns in each round. Example: Benchmarks/syncs.py old/meridian new/meridian --rounds 5
"""

import argparse
import os
import shlex
import shutil
import statistics
import subprocess
import tempfile
from pathlib import Path

import requests

from meridian import Region

TOPIC: str = "public/default/t"


def cpu_seconds(pid: int) -> float:
    fields: list[str] = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(binary: str, options: argparse.Namespace) -> tuple[float, float, float]:
    """Returns syncs per GB, CPU seconds per GB, and MB/s."""
    with tempfile.TemporaryDirectory(prefix="figures-", dir=options.directory) as work:
        region: Region = Region(work)
        trace, traced = Path(work) / "trace", Path(work) / "traced"
        # With -D, the server keeps the script's process ID.
        strace: list[str] = [*"strace -D -f --seccomp-bpf -e trace=fsync,fdatasync -o".split(), str(trace), binary]
        traced.write_text(f'#!/bin/sh\nexec {shlex.join(strace)} "$@"\n')
        traced.chmod(0o700)
        try:
            region.start(binary=str(traced))
            topic: str = f"{region.admin_url}/admin/v2/persistent/{TOPIC}"
            requests.put(f"{topic}/subscription/s", timeout=30).raise_for_status()
            syncs, cpu = trace.read_text().count("sync("), cpu_seconds(region.process.pid)
            load: str = f"--size 1K --max-pending 10000 --warmup 0s --duration {options.seconds}s --no-limits"
            # One client for all servers, so that only they differ.
            command: list[str] = [options.binaries[-1], "perf", "produce", TOPIC, "--service-url", region.url]
            subprocess.run([*command, *load.split()], check=True, stdout=subprocess.DEVNULL)
            syncs, cpu = trace.read_text().count("sync(") - syncs, cpu_seconds(region.process.pid) - cpu
            gigabytes: float = requests.get(f"{topic}/stats", timeout=30).json()["bytesInCounter"] / 1e9
        finally:
            region.stop()
    return syncs / gigabytes, cpu / gigabytes, gigabytes * 1000 / options.seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("binaries", nargs="+", help="the servers to measure; the last one is also the producer")
    parser.add_argument("--seconds", type=int, default=5, help="how long to publish")
    parser.add_argument("--rounds", type=int, default=3, help="repetitions, of which the medians are reported")
    parser.add_argument("--directory", default=tempfile.gettempdir(), help="parent of the region's data directory")
    options = parser.parse_args()
    if min(options.seconds, options.rounds) < 1:
        parser.error("--seconds and --rounds must be at least 1")
    if not os.path.isdir(options.directory):
        parser.error(f"invalid --directory {options.directory!r}: expected an existing directory")
    for program in ["strace", *options.binaries]:
        if not shutil.which(program):
            parser.error(f"failed to find the executable {program!r}")
    rounds = [[measure(binary, options) for binary in options.binaries] for _ in range(options.rounds)]
    print("A lone producer\nsyncs/GB  CPU s/GB   MB/s  binary")
    for binary, results in zip(options.binaries, zip(*rounds)):
        syncs, cpu, rate = map(statistics.median, zip(*results))
        print(f"{syncs:8,.0f} {cpu:9.2f} {rate:6.0f}  {binary}")


if __name__ == "__main__":
    main()
