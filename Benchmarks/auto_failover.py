"""Measures how long Java and Python applications pause when the active region is lost and nobody types a command.

Two regions and a witness run on this machine, 75 ms apart, with TLS, authentication, a synchronous quorum and
--continue-alone. `java` and `python` have the settings of `meridian failover client-config`. The default clients have only
its service URL. MERIDIAN_BIN selects the binary, and Java needs PULSAR_HOME. Example: make bench-failover FAILOVER="--runs 3"

--shared-address instead measures Java, Python and Go behind the printed HAProxy file, in planned failovers and losses. Each
region then has etcd, two bookies, two brokers and two proxies. It needs haproxy, and Go needs MERIDIAN_FRAMEWORKS.
"""

import argparse
import pathlib
import shutil
import sys
import tempfile
from typing import Any

from auto_drills import AutoDrill, Voters
from auto_failover_scale import measure_namespaces
from auto_failover_shared import LOSSES, measure_shared_address, span
from drills import CLIENTS
from libraries import BALANCER_LACKS, MISSING

FAULTS: dict[str, str] = {
    "killed": "region killed",
    "dropped": "packets dropped",
    "stopped": "region stopped cleanly",
    "sick": "storage read-only",
}
TARGET_SECONDS: dict[str, int] = {"killed": 20, "dropped": 20, "stopped": 3, "sick": 25}


def measure(voters: Any, fault: str, run: int) -> tuple[float, list[Any]]:
    """Returns the time until the standby was active, and the figures of each application."""
    with AutoDrill(voters, f"{fault}-{run}") as drill:
        drill.start_applications(*CLIENTS, *(f"{language}-default" for language in CLIENTS))
        with getattr(drill, "isolated" if fault == "dropped" else fault)("us"):
            figures: list[Any] = drill.finish(FAULTS[fault], drill.await_failover())
        drill.check_recovery("eu")
        drill.disable()
        return drill.elected_after, figures


def report(results: dict[str, list[tuple[float, list[Any]]]]) -> bool:
    """Prints the table, and returns whether the clients with the printed settings met the target."""
    print("\n| fault | client | standby active after | producer paused | consumers paused | lost | repeated |")
    print("| --- " * 7 + "|")
    slowest: dict[str, float] = dict.fromkeys(results, 0)
    for fault, runs in results.items():
        for client in zip(*(figures for _, figures in runs)):
            producers: list[float] = [one.producers for one in client]
            consumers: list[float] = [one.consumers for one in client]
            cells: list[str] = [FAULTS[fault], client[0].name, span([elected for elected, _ in runs])]
            cells += [span(producers), span(consumers), str(sum(len(one.lost) for one in client))]
            print(f"| {' | '.join(cells)} | {max(one.repeated for one in client)} |")
            if client[0].name in CLIENTS:
                slowest[fault] = max(slowest[fault], *producers, *consumers)
    print("\nLongest pause with the printed settings:")
    for fault, seconds in slowest.items():
        print(f"  {FAULTS[fault]}: {seconds:.1f} s (target: at most {TARGET_SECONDS[fault]} s)")
    return all(seconds <= TARGET_SECONDS[fault] for fault, seconds in slowest.items())


def main() -> None:
    parser: argparse.ArgumentParser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=1, help="number of runs of each fault (default: 1)")
    parser.add_argument("--only", choices=FAULTS | LOSSES, help="measure only this fault")
    parser.add_argument("--shared-address", action="store_true", help="instead, measure clients of a shared address")
    parser.add_argument(
        "--namespaces", type=int, metavar="N", help="instead, measure the cost of N further namespaces without clients"
    )
    options: argparse.Namespace = parser.parse_args()
    if options.runs < 1:
        parser.error(f"invalid --runs {options.runs}: expected at least 1")
    if options.namespaces is not None and options.namespaces < 1:
        parser.error(f"invalid --namespaces {options.namespaces}: expected at least 1")
    known: dict[str, str] = LOSSES if options.shared_address else FAULTS
    if options.only and options.only not in known:
        parser.error(f"invalid --only {options.only}: expected one of {', '.join(known)}")
    if options.shared_address and BALANCER_LACKS:
        parser.error(f"--shared-address needs {BALANCER_LACKS}")
    faults: list[str] = [options.only] if options.only else list(known)
    # A failed run keeps its logs.
    directory: pathlib.Path = pathlib.Path(tempfile.mkdtemp(prefix="meridian-failover-"))
    if options.namespaces:
        measure_namespaces(directory, options.namespaces)
        shutil.rmtree(directory)
        return
    if "java" not in CLIENTS:
        print("Java is not measured: it needs `java` and PULSAR_HOME.")
    if options.shared_address:
        if MISSING["go"]:
            print(f"Go is not measured: it needs {MISSING['go']}.")
        measure_shared_address(directory, faults, options.runs)
        shutil.rmtree(directory)
        return
    with Voters(directory) as voters:
        results = {fault: [measure(voters, fault, run) for run in range(options.runs)] for fault in faults}
    if not report(results):
        sys.exit(f"The target was missed. The logs are in {directory}.")
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
