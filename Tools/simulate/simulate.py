#!/usr/bin/env python3
"""Runs whole regions under faults in virtual time: many seeds on all cores, or one seed with its log."""

import argparse
import os
import re
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# A process keeps the memory of its seeds, so it gets only a few.
SEEDS_PER_PROCESS = 25
# The seeds that run applications (Story.seeds). A story costs about three other seeds, so a series has fewer of them.
STORIES: range = range(1_000_000, 2_000_000)
SEEDS_PER_STORY: int = 6
# The seeds of automatic failover (ElectionPlot.seeds), and after them its drills. They cost about as much as two stories.
ELECTIONS: range = range(2_000_000, 3_000_000)
SEEDS_PER_ELECTION: int = 25
# The elections that test what health promises. Nine seeds in a row have every kind of sickness.
PROMISES: range = range(2_500_000, 3_000_000)
SEEDS_PER_PROMISE: int = 55
# The stories and elections that also have applications with transactions (TransactionPlot.seeds).
TRANSACTIONS: range = range(4_000_000, 5_000_000)
SEEDS_PER_TRANSACTION_PLOT: int = 16
# The meshes, stories and elections that also write and restore backups (BackupPlot.seeds).
BACKUPS: range = range(5_000_000, 6_000_000)
SEEDS_PER_BACKUP_PLOT: int = 31
# A backed-up topic is unloaded just before its deletion is recorded. Few seeds hit that moment.
UNLOADED_DURING_DELETION: int = 5_383_150
# The stories and elections with shared message IDs (SeriesPlot.seeds).
SHARED_IDS: range = range(6_000_000, 7_000_000)
SEEDS_PER_SERIES_PLOT: int = 25
# The seeds that draw all features and steps independently (Mix.seeds).
MIXES: range = range(7_000_000, 1_000_000_000)
# Otherwise the order of Swift's dictionaries differs from run to run, and handshakes from machine to machine. They never leave the
# process, and a curve that the machine prefers can cost more than all else in a seed.
REPEATABLE = {"SWIFT_DETERMINISTIC_HASHING": "1", "OPENSSL_CONF": os.devnull}
# Unoptimized code allocates all the time: with larger caches and pages a seed takes a tenth less.
HEAP = {"GLIBC_TUNABLES": "glibc.malloc.tcache_count=4096:glibc.malloc.top_pad=16777216:glibc.malloc.hugetlb=1"}
# CPU time ends an endless loop. The limit for a deadlock is longer, because the seeds may run at idle priority during other tests.
LIMITS: list[str] = ["timeout", "--foreground", "30m", "prlimit", "--cpu=300"]


@dataclass
class Run:
    seed: int
    digest: str
    counts: dict[str, int]
    failure: str


def parse(line: str) -> Run:
    seed, digest, counts, failure = line.split("\t", 3)
    pairs = (pair.split("=") for pair in counts.split(",") if pair)
    return Run(int(seed), digest, {name: int(count) for name, count in pairs}, failure)


def run_process(
    binary: Path, seeds: Sequence[int], environment: dict[str, str], options: Sequence[str] = ()
) -> list[Run]:
    """A crash or an endless loop fails the seed that was running."""
    with tempfile.TemporaryDirectory() as directory:
        process = subprocess.run(
            [*LIMITS, binary, *options, *map(str, seeds)],
            env={
                **os.environ,
                **REPEATABLE,
                **HEAP,
                **environment,
                "SWIFT_BACKTRACE": "enable=no",
                "TMPDIR": directory,
            },
            capture_output=True,
            text=True,
        )
    runs = [parse(line) for line in process.stdout.splitlines()]
    if len(runs) < len(seeds):
        reason = process.stderr.partition("\n")[0] or f"the simulator ended with status {process.returncode}"
        runs.append(Run(seeds[len(runs)], "", {}, reason))
    return runs + (run_process(binary, seeds[len(runs) :], environment, options) if len(runs) < len(seeds) else [])


def run_all(
    binary: Path, seeds: Sequence[int], environment: dict[str, str], size: int = SEEDS_PER_PROCESS
) -> Iterator[Run]:
    """In the order of the seeds. Whoever stops reading stops the work."""
    cores = len(os.sched_getaffinity(0))
    size = max(1, min(size, len(seeds) // cores))
    parts = [seeds[start : start + size] for start in range(0, len(seeds), size)]
    with ThreadPoolExecutor(cores) as pool:
        for runs in pool.map(lambda part: run_process(binary, part, environment), parts):
            yield from runs


def is_long(seed: int) -> bool:
    """Whether the seed runs a story, backups, an election or one of its drills."""
    return STORIES.start <= seed < ELECTIONS.stop + 100 or TRANSACTIONS.start <= seed < MIXES.stop


def with_stories(seeds: range) -> list[int]:
    """Spreads stories and elections among the seeds, so that all processes have similar work."""
    mixed: list[int] = []
    shares = (
        (STORIES, SEEDS_PER_STORY),
        (ELECTIONS, SEEDS_PER_ELECTION),
        (TRANSACTIONS, SEEDS_PER_TRANSACTION_PLOT),
        (PROMISES, SEEDS_PER_PROMISE),
        (BACKUPS, SEEDS_PER_BACKUP_PLOT),
        (SHARED_IDS, SEEDS_PER_SERIES_PLOT),
    )
    for seed in seeds:
        mixed.append(seed)
        for others, share in shares:
            if seed % share == share - 1 and not is_long(seed):
                mixed.append(others[seed // share % len(others)])
    return mixed


def describe(binary: Path, seeds: Sequence[int]) -> list[str]:
    """The text of each seed's mix, without running it."""
    return subprocess.check_output([binary, "--describe", *map(str, seeds)], text=True).splitlines()


def report(binary: Path, runs: Sequence[Run]) -> None:
    """Prints what the runs have excused, and which features never met."""
    counts: Counter[str] = sum((Counter(run.counts) for run in runs), Counter())
    excuses: list[str] = [f"{name[7:]} {count}" for name, count in counts.most_common() if name.startswith("excuse ")]
    print("excused messages:", ", ".join(excuses) or "none")
    if not (mixes := [run.counts for run in runs if run.seed in MIXES]):
        return
    pairs: list[str] = subprocess.check_output([binary, "--pairs"], text=True).split()
    unmet = [pair for pair in pairs if not any(all(f"mix {one}" in mix for one in pair.split("+")) for mix in mixes)]
    path: Path = binary.with_name("unmet-pairs.txt")
    path.write_text("".join(f"{pair}\n" for pair in unmet))
    print(
        f"{len(unmet)} of {len(pairs)} pairs of features never met in {len(mixes)} mixes; see {os.path.relpath(path)}"
    )


def replay_command(binary: Path, seed: int) -> str:
    """The optimizer removes suspensions, so another build can order a seed's events differently."""
    return f"Tools/simulate/simulate.py --binary {os.path.relpath(binary)} --replay {seed}"


def simulate(binary: Path, seeds: Sequence[int]) -> bool:
    begun = time.monotonic()
    counts: Counter[str] = Counter()
    runs = []
    size: int = SEEDS_PER_PROCESS // 3 if all(map(is_long, seeds)) else SEEDS_PER_PROCESS
    for run in run_all(binary, seeds, {}, size if len(seeds) > 2 * size else 1):
        runs.append(run)
        counts.update(run.counts)
        if run.failure:
            replay: str = replay_command(binary, run.seed)
            print(f"error: seed {run.seed}: {run.failure}; see it with `{replay}`", flush=True)
    # In another process and another order.
    last = runs[:-6:-1]
    again = run_process(binary, [run.seed for run in last], {})
    faults = [f"seed {a.seed} does not repeat itself" for a, b in zip(last, again, strict=True) if a != b]
    faults += [f"{name} never happened" for name, count in counts.items() if count == 0 and len(seeds) >= 500]
    for fault in faults:
        print(f"error: {fault}")
    passed = sum(not run.failure for run in runs)
    print(", ".join(f"{name} {count}" for name, count in sorted(counts.items())))
    report(binary, runs)
    print(f"topic simulation: {passed} of {len(seeds)} seeds passed in {time.monotonic() - begun:.0f} s")
    return passed == len(seeds) and not faults


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, default=os.environ.get("MERIDIAN_SEED", "0"), help="the first seed")
    parser.add_argument("--seeds", type=int, default=os.environ.get("MERIDIAN_SEEDS", "500"), help="how many")
    parser.add_argument("--sample", action="store_true", help="run only a few seeds of each kind")
    parser.add_argument("--having", nargs="+", metavar="NAME", help="run only mixes with these features and actions")
    parser.add_argument("--mix", metavar="TEXT", help="with --replay, run this mix instead of the seed's own")
    parser.add_argument("--replay", type=int, metavar="SEED", help="print the log of one seed")
    parser.add_argument("--binary", type=Path, default=ROOT / ".build/debug/Simulator")
    options = parser.parse_args()
    if options.seeds < 1 or min(options.first, options.replay or 0) < 0 or options.mix == "":
        parser.error("nothing to run: expected a positive count, a seed from 0, and a mix that is not empty")
    if options.mix and options.replay is None:
        parser.error("--mix needs --replay SEED")
    if options.replay is not None:
        command = ["stdbuf", "-oL", options.binary, "--log", str(options.replay)]
        command += ["--mix", options.mix] if options.mix else []
        return subprocess.run(command, env={**os.environ, **REPEATABLE}).returncode
    seeds: list[int] = with_stories(range(options.first, options.first + options.seeds))
    if options.sample:
        seeds = [kind[0] for kind in (STORIES, ELECTIONS, TRANSACTIONS, PROMISES, BACKUPS, SHARED_IDS, MIXES)] + [
            *range(12),
            UNLOADED_DURING_DELETION,
        ]
    if options.having:
        candidates: range = MIXES[max(0, options.first - MIXES.start) :][:20_000]
        texts = zip(candidates, describe(options.binary, candidates), strict=True)
        seeds = [seed for seed, text in texts if set(options.having) <= set(re.split("[ :]", text))][: options.seeds]
        if not seeds:
            parser.error(
                f"no mix has all of {', '.join(options.having)}: expected names from Mix.swift and Action.swift"
            )
    return 0 if simulate(options.binary, seeds) else 1


if __name__ == "__main__":
    sys.exit(main())
