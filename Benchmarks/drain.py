"""Measures how a large replication backlog affects a live topic on the same link.

Two regions run on this machine, on free loopback ports. MERIDIAN_BIN selects the binary.
Each path is measured twice on new regions: with the live topic, and without it for comparison.
Example: make bench-drain DRAIN="--only unlimited --seconds 10 --rounds 5"
"""

import argparse
import contextlib
import json
import os
import statistics
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from awake import awake
from meridian import Mesh, eventually

ROUND_TRIP_MS: int = 75
MESSAGE_BYTES: int = 16 << 10
# The bandwidth of each path, and a drain rate in MB/s that it is not expected to exceed.
PATHS: dict[str, tuple[str, int]] = {"100mbit": ("100mbit", 15), "unlimited": ("0", 150)}
LIVE: str = "bench/live/t"
BACKLOGS: list[str] = [f"bench/backlog/t{number}" for number in range(4)]


def received(mesh: Mesh, region: str, topics: list[str]) -> int:
    return sum(mesh.admin(region, "GET", f"persistent/{topic}/stats")["msgInCounter"] for topic in topics)


def fill(mesh: Mesh, count: int) -> None:
    """Leaves random bytes in us, which does not replicate their namespace yet."""
    for region, clusters in {"us": ["us"], "eu": ["us", "eu"]}.items():
        mesh.admin(region, "PUT", "namespaces/bench/backlog", {"replication_clusters": clusters})
        for topic in BACKLOGS:
            mesh.admin(region, "PUT", f"persistent/{topic}/subscription/keep")
    with contextlib.closing(mesh.client("us")) as client:
        producers = [client.create_producer(topic, block_if_queue_full=True) for topic in BACKLOGS]
        for number in range(count):
            producers[number % len(producers)].send_async(os.urandom(MESSAGE_BYTES), None)
        for producer in producers:
            producer.flush()
    eventually(lambda: received(mesh, "us", BACKLOGS) == count, what="the backlog is stored")
    # Keeps the writeback of the backlog out of the baseline.
    os.sync()


def live_load(mesh: Mesh, rate: int, seconds: int) -> Any:
    load = f"--rate {rate} --size 1K --no-batching --warmup 1s --duration {seconds}s --threads 1"
    command = f"perf replicate {LIVE} --from us --to eu {load} --no-limits --json"
    return json.loads(mesh.cli(*command.split(), "--data", str(mesh.data), timeout=seconds + 120).stdout)


def show(title: str, report: Any) -> tuple[float, float]:
    """Lag lasts until the origin has the receipt, so it is the end-to-end latency plus the way back."""
    p50, p99 = (report["endToEndLatencyMs"][key] + ROUND_TRIP_MS / 2 for key in ("p50", "p99"))
    publish: float = report["publishLatencyMs"]["p99"]
    print(f"  {title:<16} live lag p50 {p50:6.1f} ms, p99 {p99:6.1f} ms; local publish p99 {publish:6.2f} ms")
    return p99, publish


@contextlib.contextmanager
def regions(path: str, count: int, options: argparse.Namespace) -> Iterator[Mesh]:
    with contextlib.ExitStack() as stack:
        work = stack.enter_context(tempfile.TemporaryDirectory(prefix="figures-", dir=options.directory))
        mesh = Mesh(work, rtt=f"{ROUND_TRIP_MS}ms", namespace="bench/live")
        stack.callback(mesh.down)
        mesh.up()
        mesh.wan("us", "eu", "--bandwidth", PATHS[path][0])
        fill(mesh, count)
        stack.enter_context(awake())
        yield mesh


def drain(mesh: Mesh, count: int, title: str, is_over: Callable[[float], bool]) -> float:
    """Returns the rate in MB/s. `is_over` gets the seconds since the start."""
    mesh.admin("us", "POST", "namespaces/bench/backlog/replication", ["us", "eu"])
    begun: float = time.monotonic()
    while (drained := received(mesh, "eu", BACKLOGS)) < count and not is_over(time.monotonic() - begun):
        time.sleep(0.25)
    elapsed: float = time.monotonic() - begun
    rate: float = drained * MESSAGE_BYTES / 1e6 / elapsed
    note: str = "; the backlog ended early: raise --megabytes" if drained >= count else ""
    print(f"  drain rate {title}: {rate:.1f} MB/s over {elapsed:.1f} s{note}", flush=True)
    return rate


def beside_live_topic(path: str, count: int, options: argparse.Namespace) -> tuple[float, float, float]:
    """Returns the drain rate, the lag p99, and the factor by which the drain raises the publish p99."""
    with regions(path, count, options) as mesh, ThreadPoolExecutor(1) as pool:
        mesh.cli("produce", LIVE, "first", "--service-url", mesh.url("us"))
        eventually(lambda: received(mesh, "eu", [LIVE]), within=60, what="replication")
        _, baseline = show("without a drain", live_load(mesh, options.rate, min(options.seconds, 5)))

        warm: int = received(mesh, "us", [LIVE]) + options.rate * 3 // 4
        load = pool.submit(live_load, mesh, options.rate, options.seconds)
        # The drain starts as the warm-up ends, so that its first burst is measured.
        eventually(lambda: load.done() or received(mesh, "us", [LIVE]) >= warm, within=60, what="the warm-up")
        rate: float = drain(mesh, count, "with the live topic", lambda _: load.done())
        lag, publish = show("during the drain", load.result())
    return rate, lag, publish / baseline


def alone(path: str, count: int, options: argparse.Namespace) -> float:
    with regions(path, count, options) as mesh:
        return drain(mesh, count, "without a live topic", lambda elapsed: elapsed >= options.seconds)


def measure(path: str, options: argparse.Namespace) -> list[str]:
    """Returns the targets that were missed."""
    megabytes: int = options.megabytes or PATHS[path][1] * (options.seconds + 1)
    count: int = megabytes * 10**6 // MESSAGE_BYTES
    print(f"{path}, {ROUND_TRIP_MS} ms round trip: {megabytes:,} MB of backlog, {options.rate:,} live messages/s")
    rounds = [(*beside_live_topic(path, count, options), alone(path, count, options)) for _ in range(options.rounds)]
    rate, lag, publish, full = map(statistics.median, zip(*rounds))
    share: float = rate / full if full else 0
    print(f"  the drain keeps {share:.0%} of its rate, {rate:.1f} of {full:.1f} MB/s (target: at least 70%)")
    print(f"  lag p99 is the round trip plus {lag - ROUND_TRIP_MS:.0f} ms (target: at most 100 ms)")
    print(f"  publish p99 is {publish:.2f} times that without a drain (target: at most 1.3)")
    met = {"drain": share >= 0.7, "lag": lag <= ROUND_TRIP_MS + 100, "publish latency": publish <= 1.3}
    return [f"{target} ({path})" for target, is_met in met.items() if not is_met]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--only", choices=PATHS, nargs="+", default=list(PATHS), help="paths to measure")
    parser.add_argument("--rate", type=int, default=500, help="messages of 1 KiB per second on the live topic")
    parser.add_argument("--seconds", type=int, default=30, help="duration of each drain")
    parser.add_argument("--rounds", type=int, default=1, help="repetitions, of which the medians are reported")
    parser.add_argument("--megabytes", type=int, default=0, help="size of the backlog; 0 sizes it for the path")
    parser.add_argument("--directory", default=tempfile.gettempdir(), help="parent of the regions' data directory")
    options = parser.parse_args()
    if min(options.rate, options.seconds, options.rounds) < 1 or options.megabytes < 0:
        parser.error("--rate, --seconds and --rounds must be at least 1, and --megabytes at least 0")
    if not os.path.isdir(options.directory):
        parser.error(f"invalid --directory {options.directory!r}: expected an existing directory")
    missed = [target for path in options.only for target in measure(path, options)]
    print(f"Missed targets: {', '.join(missed)}." if missed else "All targets were met.")


if __name__ == "__main__":
    main()
