#!/usr/bin/env python3
"""Compares transactions in Meridian and Apache Pulsar, with the same Java program and one synced copy of the data.

Each transaction sends to two topics and acknowledges one message. The servers run on free loopback ports.
MERIDIAN_BIN selects the binary, and PULSAR_HOME has Apache Pulsar. Example: make bench-transactions TRANSACTIONS="--rounds 5"
"""

import argparse
import contextlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "Tests/Interop"))

from meridian import Region, eventually, free_ports  # noqa: E402

Figures = dict[str, float]
SETTINGS: list[str] = [
    "transactionCoordinatorEnabled=true",
    "managedLedgerDefaultEnsembleSize=1",
    "managedLedgerDefaultWriteQuorum=1",
    "managedLedgerDefaultAckQuorum=1",
]
# Keeps the JVMs from probing for a cloud's metadata server.
JAVA_ENVIRONMENT: dict[str, str] = os.environ | {
    "OTEL_JAVA_DISABLED_RESOURCE_PROVIDERS": "io.opentelemetry.contrib.gcp.resource.GCPResourceProvider"
}
ONLY_WARNINGS: str = """
appender.out.type = Console
appender.out.name = out
rootLogger.level = warn
rootLogger.appenderRef.out.ref = out
"""
LATENCIES: dict[str, str] = {
    "commit50": "commit p50, ms",
    "commit99": "commit p99, ms",
    "whole50": "whole transaction p50, ms",
    "whole99": "whole transaction p99, ms",
}
CPU: dict[str, str] = {"cpu": "server CPU per transaction, ms"}


def start_meridian(region: Any) -> None:
    conf = region.directory / "conf"
    conf.write_text("\n".join([*SETTINGS, "numberOfBookies=1", "logLevel=warning"]))
    region.start(f"--config={conf}")


def start_pulsar(region: Any, home: pathlib.Path, settings: list[str]) -> None:
    conf = region.directory / "conf"
    own = [f"clusterName={region.name}", "bindAddress=127.0.0.1", "advertisedAddress=127.0.0.1", "journalSyncData=true"]
    ports = [f"brokerServicePort={region.pulsar_port}", f"webServicePort={region.admin_port}"]
    conf.write_text("\n".join([*SETTINGS, *own, *ports, *settings]))
    flags = f"-nfw -nss -a 127.0.0.1 --bookkeeper-port {free_ports(1)[0]}".split()
    logging = region.directory / "log4j2.properties"
    logging.write_text(ONLY_WARNINGS)
    environment = {"PULSAR_MEM": "-Xms1g -Xmx1g -XX:MaxDirectMemorySize=2g", "PULSAR_LOG_CONF": str(logging)}
    environment |= JAVA_ENVIRONMENT
    with open(region.directory / "log", "ab") as log:
        command = [f"{home}/bin/pulsar", "standalone", "-c", str(conf), *flags]
        region.process = subprocess.Popen(command, cwd=region.directory, env=environment, stdout=log, stderr=log)
    coordinators = "persistent/pulsar/system/transaction_coordinator_assign/partitions"
    eventually(lambda: region.admin("GET", coordinators)["partitions"], within=120, every=0.5, what="Pulsar serves")
    eventually(lambda: region.admin("GET", "namespaces/public/default"))


class Load:
    """TransactionLoad.java, connected to one server."""

    def __init__(self, region: Any, home: pathlib.Path) -> None:
        self.region = region
        program = str(pathlib.Path(__file__).with_name("TransactionLoad.java"))
        command = ["java", "-Xms512m", "-Xmx512m", "-XX:+UseSerialGC", "-cp", f"{home}/lib/*", program, region.url]
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True, env=JAVA_ENVIRONMENT)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def ask(self, command: str) -> Figures:
        print(command, file=self.process.stdin, flush=True)
        for line in self.process.stdout or []:
            if line.startswith("result: "):
                return dict(json.loads(line.removeprefix("result: ")))
        sys.exit(f"the client of {self.region.name} failed:\n{(self.region.directory / 'log').read_text()[-3000:]}")

    def server_seconds(self) -> float:
        stat = pathlib.Path(f"/proc/{self.region.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(stat[11]) + int(stat[12])) / os.sysconf("SC_CLK_TCK")

    def backlog(self) -> int:
        stats = self.region.admin("GET", "persistent/public/default/inputs/stats?getPreciseBacklog=true")
        return int(stats["subscriptions"]["s"]["msgBacklog"])

    def round(self, count: int, concurrency: int, rate: int = 0) -> Figures:
        self.ask(f"fill {count}")
        before = self.server_seconds()
        figures = self.ask(f"run {concurrency} {rate}")
        figures["cpu"] = 1000 * (self.server_seconds() - before) / count
        self.ask("check")
        eventually(lambda: self.backlog() == 0, what=f"{self.region.name} has no unacknowledged input")
        return figures

    def warm_up(self, seconds: float, concurrency: int) -> float:
        """Returns the last rate."""
        end, rate = time.monotonic() + seconds, self.round(500, concurrency)["rate"]
        while time.monotonic() < end:
            rate = self.round(int(2 * rate) + 1, concurrency)["rate"]
        return rate


def compare(title: str, rows: dict[str, str], rounds: list[list[Figures]]) -> None:
    """Each round has Meridian's figures and then Pulsar's."""
    print(f"\n{title:<36}{'Meridian':>30}{'Pulsar':>30}{'advantage':>11}")
    for key, label in rows.items():
        sides = [[one[side][key] for one in rounds] for side in (0, 1)]
        ours, theirs = map(statistics.median, sides)
        digits = 0 if key == "rate" else 2
        cells = [f"{statistics.median(s):,.{digits}f} ({min(s):,.{digits}f} to {max(s):,.{digits}f})" for s in sides]
        advantage = ours / theirs if key == "rate" else theirs / ours
        print(f"  {label:<34}{cells[0]:>30}{cells[1]:>30}{advantage:>10.1f}x", flush=True)


def measure(loads: list[Load], options: argparse.Namespace) -> None:
    seconds, concurrency, rounds = options.seconds, options.concurrency, range(options.rounds)
    counts = [int(seconds * load.warm_up(options.warmup, concurrency)) + 1 for load in loads]
    figures = [[load.round(count, concurrency) for load, count in zip(loads, counts)] for _ in rounds]
    compare(f"{concurrency} transactions at a time", {"rate": "committed per second"} | CPU, figures)
    # Near its limit, a system's latency would be that of its queue.
    rate = min(options.rate, int(min(side["rate"] for one in figures for side in one) / 3) + 1)
    figures = [[load.round(int(seconds * rate) + 1, concurrency, rate) for load in loads] for _ in rounds]
    compare(f"{rate} transactions per second", LATENCIES | CPU, figures)
    figures = [[load.round(int(seconds * 100), 1) for load in loads] for _ in rounds]
    compare("One transaction at a time", LATENCIES, figures)
    print("\nEvery committed message was consumed once, and every input was acknowledged.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--directory", default=".", help="where the servers keep their data")
    parser.add_argument("--warmup", type=float, default=30, help="seconds of load on each system before the rounds")
    parser.add_argument("--rounds", type=int, default=3, help="rounds of each measurement")
    parser.add_argument("--seconds", type=float, default=3, help="approximate length of a round")
    parser.add_argument("--concurrency", type=int, default=200, help="most transactions in progress")
    parser.add_argument("--rate", type=int, default=200, help="most transactions per second for the latency")
    parser.add_argument("--pulsar-setting", action="append", default=[], metavar="KEY=VALUE", help="tunes Pulsar")
    options = parser.parse_args()
    if "PULSAR_HOME" not in os.environ:
        sys.exit("Set PULSAR_HOME to an installation of Apache Pulsar.")
    home = pathlib.Path(os.environ["PULSAR_HOME"]).resolve()
    with tempfile.TemporaryDirectory(dir=options.directory) as directory, contextlib.ExitStack() as stack:
        regions = [Region(pathlib.Path(directory, name).resolve(), name) for name in ("meridian", "pulsar")]
        stack.callback(lambda: [region.kill() for region in regions if region.process])
        start_meridian(regions[0])
        start_pulsar(regions[1], home, options.pulsar_setting)
        measure([stack.enter_context(contextlib.closing(Load(region, home))) for region in regions], options)


if __name__ == "__main__":
    main()
