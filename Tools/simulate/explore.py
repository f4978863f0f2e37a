#!/usr/bin/env python3
"""Runs new random seeds of every simulation for some minutes, and prints how to repeat each failure."""

import argparse
import os
import random
import re
import shlex
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from simulate import (
    BACKUPS,
    ELECTIONS,
    LIMITS,
    MIXES,
    REPEATABLE,
    ROOT,
    SHARED_IDS,
    STORIES,
    TRANSACTIONS,
    Run,
    replay_command,
    report,
    run_process,
)

# After the ranges that select a scenario.
OTHER_SEEDS: range = range(MIXES.stop, 1 << 40)


@dataclass
class Batch:
    ran: int
    failures: list[str]
    runs: Sequence[Run] = ()


@dataclass
class Simulation:
    name: str
    # Its part of the time, relative to the others.
    share: int
    seeds: range
    # Consecutive seeds take turns at the scenarios. A batch takes some seconds.
    batch_size: int
    run: Callable[[range], Batch]
    seconds: float = 0
    running: int = 0
    ran: int = 0
    failed: int = 0
    runs: list[Run] = field(default_factory=list)


def mesh(binary: Path) -> Callable[[range], Batch]:
    def run(seeds: range) -> Batch:
        runs: list[Run] = run_process(binary, seeds, {})
        failed = [run for run in runs if run.failure]
        return Batch(
            len(seeds),
            [f"seed {run.seed}: {run.failure}\n  repeat it with: {replay_command(binary, run.seed)}" for run in failed],
            runs,
        )

    return run


def swift_test(binary: Path, test: str, count_variable: str = "MERIDIAN_SEEDS") -> Callable[[range], Batch]:
    """A Swift test that runs so many seeds from MERIDIAN_SEED on, and says "seed N" in its issues."""
    command = [os.path.relpath(binary), "--testing-library", "swift-testing", "--filter", test]

    def variables(seeds: range) -> dict[str, str]:
        return REPEATABLE | {"MERIDIAN_SEED": str(seeds.start), count_variable: str(len(seeds))}

    def run(seeds: range) -> Batch:
        environment = os.environ | variables(seeds) | {"SWIFT_BACKTRACE": "enable=no"}
        ended = subprocess.run(
            [*LIMITS, *command], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        # A filter that matches nothing also exits with 0.
        if ended.returncode == 0 and re.search(r"Test run with [1-9].* passed", ended.stdout):
            return Batch(len(seeds), [])
        issues: str = ended.stdout.partition("recorded an issue")[2]
        named: list[int] = [int(seed) for seed in re.findall(r"[Ss]eed (\d+)", issues) if int(seed) in seeds]
        # A crash names no seed.
        suspects: range = range(named[0], named[0] + 1) if named else seeds
        which: str = f"seed {named[0]}" if named else f"seeds {seeds[0]} to {seeds[-1]}"
        reason: str = issues.strip().partition("\n")[0] or f"status {ended.returncode}: {ended.stdout[-300:].strip()}"
        repeat: str = shlex.join([*(f"{name}={value}" for name, value in variables(suspects).items()), *command])
        return Batch(suspects.start - seeds.start + 1, [f"{which}: {reason}\n  repeat it with: {repeat}"])

    return run


def all_simulations(directory: Path) -> list[Simulation]:
    debug: Path = ROOT / ".build/debug"
    meshes, tests = mesh(directory / "Simulator"), debug / "meridianPackageTests.xctest"
    votes = swift_test(tests, "RandomFaultTests/oneRegionServes", "MERIDIAN_ELECTION_SEEDS")
    return [
        Simulation("mixes", 24, MIXES, 4, meshes),
        # Only a debug build checks `assert`, overlapping accesses on the data path and leaked promises.
        Simulation("debug-mixes", 3, MIXES, 1, mesh(debug / "Simulator")),
        Simulation("meshes", 5, OTHER_SEEDS, 24, meshes),
        Simulation("stories", 4, STORIES, 8, meshes),
        Simulation("elections", 4, ELECTIONS, 5, meshes),
        Simulation("transactions", 4, TRANSACTIONS, 4, meshes),
        Simulation("backups", 3, BACKUPS, 4, meshes),
        Simulation("message-ids", 3, SHARED_IDS, 4, meshes),
        # Below 500, from which on these two require every kind of fault to happen.
        Simulation("storage", 1, OTHER_SEEDS, 40, swift_test(tests, "StorageSimulationTests/storage")),
        Simulation("ledgers", 1, OTHER_SEEDS, 40, swift_test(tests, "RegionSimulationTests/region")),
        Simulation("votes", 1, OTHER_SEEDS, 24, votes),
        Simulation("series", 1, OTHER_SEEDS, 200, swift_test(tests, "SeriesModelTests/noClientMisses")),
        Simulation("coordinators", 1, OTHER_SEEDS, 4, swift_test(tests, "CoordinatorModelTests/transactionsStay")),
    ]


def explore(simulations: Sequence[Simulation], seconds: float, workers: int) -> bool:
    """Gives each simulation its share of the time, and at least one batch. Returns False after a failure."""
    deadline: float = time.monotonic() + seconds
    lock, interrupted = threading.Lock(), threading.Event()

    def choose() -> Simulation | None:
        with lock:
            due = [one for one in simulations if time.monotonic() < deadline or one.ran + one.running == 0]
            if not due or interrupted.is_set():
                return None
            chosen = min(due, key=lambda one: (one.seconds / one.share, one.running))
            chosen.running += 1
            return chosen

    def work() -> None:
        while simulation := choose():
            first: int = random.choice(simulation.seeds[: -simulation.batch_size])
            begun: float = time.monotonic()
            batch: Batch = simulation.run(range(first, first + simulation.batch_size))
            # The terminal's signal has also ended the batch.
            if interrupted.is_set():
                return
            with lock:
                simulation.seconds += time.monotonic() - begun
                simulation.running -= 1
                simulation.ran += batch.ran
                simulation.runs += batch.runs
                simulation.failed += len(batch.failures)
                for failure in batch.failures:
                    print(f"error: {simulation.name}: {failure}", flush=True)

    with ThreadPoolExecutor(workers) as pool:
        try:
            for worker in [pool.submit(work) for _ in range(workers)]:
                worker.result()
        finally:
            interrupted.set()
    for one in simulations:
        print(f"{one.name}: {one.ran - one.failed} of {one.ran} new seeds passed in {one.seconds:.0f} s")
    return not any(one.failed for one in simulations)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="only these simulations, such as elections")
    parser.add_argument("--minutes", type=float, required=True, help="how long to start new seeds")
    parser.add_argument(
        "--build", type=Path, default=ROOT / ".build/release", help="the directory of the mesh simulator"
    )
    options = parser.parse_args()
    known: dict[str, Simulation] = {one.name: one for one in all_simulations(options.build)}
    for name in options.names:
        if name not in known:
            parser.error(f'invalid simulation "{name}": expected one of {", ".join(known)}')
    chosen: list[Simulation] = [one for name, one in known.items() if name in (options.names or known)]
    print(f"running new seeds for {options.minutes:g} minutes", flush=True)
    try:
        has_passed: bool = explore(chosen, 60 * options.minutes, len(os.sched_getaffinity(0)))
    except KeyboardInterrupt:
        return 130
    report(options.build / "Simulator", [run for one in chosen for run in one.runs])
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())
