"""Measures many topics, connections, open ledgers and delayed messages, each at a tenth and at full size.

Example: make scale SCALE='--part takeover --size 2000 --time-limit 120'

The exit code is 1 if a measurement did not finish. Benchmarks/README.md describes the method.
"""

import argparse
import json
import pathlib
import signal
import sys
import tempfile
from collections.abc import Callable
from typing import NamedTuple

import scale_connections
import scale_console
import scale_costs
import scale_delayed
import scale_failover
import scale_outage
import scale_takeover
import scale_topics
from scale_run import Run, Stopped, number


class Part(NamedTuple):
    size: int
    measure: Callable[[Run], None]


PARTS = {
    "topics-embedded": Part(1_000_000, scale_topics.embedded),
    "topics-etcd": Part(1_000_000, scale_topics.etcd),
    "costs-embedded": Part(2_000, scale_costs.embedded),
    "costs-etcd": Part(2_000, scale_costs.etcd),
    "console": Part(1_000_000, scale_console.measure),
    "connections-sockets": Part(150_000, scale_connections.sockets),
    "connections-simulated": Part(150_000, scale_connections.simulated),
    "connections-kinds": Part(10_000, scale_connections.kinds),
    "outage": Part(100_000, scale_outage.measure),
    "takeover": Part(10_000, scale_takeover.measure),
    "failover": Part(100_000, scale_failover.embedded),
    "failover-etcd": Part(100_000, scale_failover.etcd),
    "topics-then-failover": Part(100_000, scale_failover.after_topics),
    "delayed": Part(10_000_000, scale_delayed.measure),
}


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f'invalid number "{text}": expected a whole number of at least 1')
    return int(text)


def setting(text: str) -> tuple[str, str]:
    key, separator, value = text.partition("=")
    if not separator:
        raise argparse.ArgumentTypeError(f'invalid setting "{text}": expected KEY=VALUE')
    return key, value


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--part", action="append", choices=PARTS, help="a part to measure; can be repeated (default: all)")
    add("--size", type=positive, help="the full size (default: that of each part)")
    add("--only", choices=["tenth", "full"], help="measure one of the two sizes")
    add("--time-limit", type=positive, default=9000, metavar="SECONDS", help="for each part and size (default: 9000)")
    add("--set", type=setting, action="append", default=[], metavar="KEY=VALUE", help="a broker setting")
    add("--directory", help="where to create the temporary data directories (default: the system's)")
    add("--simulator", default=".build/debug/Simulator", help="the simulator's binary (default: %(default)s)")
    add("--json", action="store_true", help="print one JSON object per part and size instead of tables")
    return parser.parse_args()


def measure(name: str, count: int, options: argparse.Namespace) -> Run:
    print(f"{name}, {count:,}:", file=sys.stderr, flush=True)
    with tempfile.TemporaryDirectory(prefix="meridian-scale-", dir=options.directory) as directory:
        run = Run(count, options.time_limit, pathlib.Path(directory), options.simulator, dict(options.set))
        try:
            PARTS[name].measure(run)
        except (Stopped, OSError) as error:
            run.problems.append(str(error))
            for log in sorted(run.directory.glob("*/*.log")):
                for line in log.read_text(errors="replace").splitlines()[-2:]:
                    run.progress(f"{log.stem}: {line[:300]}")
    return run


def table(name: str, runs: list[Run]) -> str:
    """With two sizes, the last column is the second figure divided by the first."""
    has_growth = len(runs) == 2
    rows = [[name, *(f"{run.count:,}" for run in runs), *["growth"] * has_growth]]
    rows.append(["---"] * len(rows[0]))
    for figure in dict.fromkeys(figure for run in runs for figure in run.figures):
        values = [run.figures.get(figure) for run in runs]
        rows.append([figure, *("-" if value is None else number(value) for value in values)])
        if has_growth:
            rows[-1].append(f"{values[1] / values[0]:.1f}x" if values[0] and values[1] else "-")
    widths = [max(map(len, column)) for column in zip(*rows)]
    lines = [f"| {row[0].ljust(widths[0])} | {' | '.join(map(str.rjust, row[1:], widths[1:]))} |" for row in rows]
    problems = [f"\nIncomplete at {run.count:,}: {problem}" for run in runs for problem in run.problems]
    return "\n".join(lines + problems) + "\n"


def main() -> int:
    options = parse_arguments()
    # Unwinds the stack, which stops the servers.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    is_complete = True
    for name in options.part or PARTS:
        full = options.size or PARTS[name].size
        sizes = {"tenth": max(1, full // 10), "full": full}
        runs = [measure(name, count, options) for size, count in sizes.items() if options.only in (None, size)]
        is_complete = is_complete and not any(run.problems for run in runs)
        if options.json:
            for run in runs:
                print(json.dumps({"part": name, "size": run.count, "figures": run.figures, "problems": run.problems}))
        else:
            print(table(name, runs), flush=True)
    return 0 if is_complete else 1


if __name__ == "__main__":
    sys.exit(main())
