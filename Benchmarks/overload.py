"""Measures the CPU and memory of two standalone regions with TLS and authentication, up to overload.

The last row adds 1,000 consumers that never read, a replication backlog and a working consumer to a flood. Each region has
the buffers of a 1 GiB container. MERIDIAN_BIN selects the binary.
"""

import argparse
import json
import os
import pathlib
import resource
import subprocess
import tempfile
import time
from typing import Any

from meridian import BINARY
from sites import Sites
from wire import FLOW, SUBSCRIBE, Wire, frame, greeting

SECONDS: int = 10
LOADS: dict[str, str] = {
    "1,000 messages/s, 1 topic": "--rate 1000 --no-batching",
    "1,000 messages/s, 500 topics": "--rate 1000 --no-batching --topics 500",
    "30 MB/s in batches": "--rate 30000 --batch-delay 10ms --topics 8",
}


def perf(sites: Any, words: str, seconds: int) -> "subprocess.Popen[bytes]":
    line: str = f"perf {words} --context us --threads 1 --no-limits --json --warmup 0s --duration {seconds}s"
    return subprocess.Popen([BINARY, *line.split()], env=os.environ | sites.environment, stdout=subprocess.PIPE)


def cpu_seconds(site: Any) -> float:
    fields: list[str] = pathlib.Path(f"/proc/{site.process.pid}/stat").read_text().split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def report(name: str, sites: Any) -> None:
    before: list[float] = [cpu_seconds(site) for site in sites.all]
    time.sleep(SECONDS)
    cells: list[str] = [name]
    for site, start in zip(sites.all, before):
        peak: str = pathlib.Path(f"/proc/{site.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]
        cells.append(f"{(cpu_seconds(site) - start) / SECONDS:.2f} cores, {int(peak) >> 10} MiB")
    print(f"| {' | '.join(cells)} |", flush=True)


def overload(sites: Any) -> None:
    sites.run("replication", "pause", "--to=eu", "--reason=benchmark", "--context=us")
    perf(sites, "produce loud/data/t --rate 30000", SECONDS).communicate()
    wires: list[Any] = []
    for number in range(1000):
        wires.append(Wire(sites.us.pulsar_port))
        wires[-1].ask(greeting(sites.us.token("admin")))
        wires[-1].ask(frame(SUBSCRIBE, {1: "persistent://loud/data/t", 2: f"s{number}", 3: 0, 4: 1, 5: 1, 13: 1}))
    for wire in wires:
        wire.socket.sendall(frame(FLOW, {1: 1, 2: 100_000}))
    sites.run("replication", "resume", "--to=eu", "--context=us")
    flood: subprocess.Popen[bytes] = perf(sites, "produce loud/data/t --max-pending 50000", 3 * SECONDS)
    consumer: subprocess.Popen[bytes] = perf(sites, "consume loud/data/t --from earliest", 3 * SECONDS)
    time.sleep(1.5 * SECONDS)
    report("Flood, backlog and 1,000 stalled consumers", sites)
    sent, got = (json.loads(client.communicate()[0]) for client in (flood, consumer))
    log: str = (sites.us.directory / "log").read_text()
    print(f"\nPublished: {sent['published']}, failed: {sent['failed']}\nConsumed: {got['received']}")
    print(f"Failed reads: {log.count('failed to read')}; quarantines: {log.count('quarantined')}")
    print(f"Stalled consumers that were disconnected: {log.count('client read no data')}")


def main() -> None:
    parser: argparse.ArgumentParser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cgroup", type=pathlib.Path, help="a control group with a memory limit, for the origin")
    parser.add_argument("--only-overload", action="store_true", help="measure only the last row")
    options: argparse.Namespace = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    print("| load | origin | destination |\n| --- | --- | --- |")
    for name in [*([] if options.only_overload else LOADS), ""]:
        with (
            tempfile.TemporaryDirectory(dir="/var/tmp") as directory,
            Sites(pathlib.Path(directory), memoryBudgetMB=512) as sites,
        ):
            if options.cgroup:
                (options.cgroup / "cgroup.procs").write_text(str(sites.us.process.pid))
            sites.run("replication", "enable", "loud/data", "--regions=us,eu", "--retention=1d")
            if not name:
                return overload(sites)
            producer: subprocess.Popen[bytes] = perf(sites, f"produce loud/data/t {LOADS[name]}", 2 * SECONDS + 2)
            time.sleep(SECONDS + 2)
            report(name, sites)
            producer.communicate()


if __name__ == "__main__":
    main()
