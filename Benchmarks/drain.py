"""Measures how a large replication backlog affects a live topic on the same link.

Two regions run on this machine, on free loopback ports. MERIDIAN_BIN selects the binary.
Example: make bench-drain DRAIN="--only 100mbit --seconds 20"
"""

import argparse
import contextlib
import json
import os
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from awake import awake
from meridian import Mesh, eventually

ROUND_TRIP_MS: int = 75
MESSAGE_BYTES: int = 16 << 10
# The bandwidth of each path, and a drain rate in MB/s that it is not expected to exceed.
PATHS: dict[str, tuple[str, int]] = {"100mbit": ("100mbit", 15), "unlimited": ("0", 300)}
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


def live_load(mesh: Mesh, options: argparse.Namespace) -> Any:
    load = f"--rate {options.rate} --size 1K --no-batching --warmup 1s --duration {options.seconds}s --threads 1"
    command = f"perf replicate {LIVE} --from us --to eu {load} --no-limits --json"
    return json.loads(mesh.cli(*command.split(), "--data", str(mesh.data), timeout=options.seconds + 120).stdout)


def show(title: str, report: Any) -> tuple[float, float]:
    """Lag lasts until the origin has the receipt, so it is the end-to-end latency plus the way back."""
    p50, p99 = (report["endToEndLatencyMs"][key] + ROUND_TRIP_MS / 2 for key in ("p50", "p99"))
    publish: float = report["publishLatencyMs"]["p99"]
    print(f"  {title:<16} live lag p50 {p50:6.1f} ms, p99 {p99:6.1f} ms; local publish p99 {publish:6.2f} ms")
    return p99, publish


def measure(path: str, options: argparse.Namespace) -> list[str]:
    """Returns the targets that were missed."""
    bandwidth, fastest = PATHS[path]
    megabytes: int = options.megabytes or fastest * (options.seconds + 1)
    count: int = megabytes * 10**6 // MESSAGE_BYTES
    print(f"{path}, {ROUND_TRIP_MS} ms round trip: {megabytes:,} MB of backlog, {options.rate:,} live messages/s")
    with contextlib.ExitStack() as stack:
        work = stack.enter_context(tempfile.TemporaryDirectory(prefix="figures-", dir=options.directory))
        mesh = Mesh(work, rtt=f"{ROUND_TRIP_MS}ms", namespace="bench/live")
        stack.callback(mesh.down)
        mesh.up()
        mesh.wan("us", "eu", "--bandwidth", bandwidth)
        mesh.cli("produce", LIVE, "first", "--service-url", mesh.url("us"))
        fill(mesh, count)
        eventually(lambda: received(mesh, "eu", [LIVE]), within=60, what="replication")
        stack.enter_context(awake())
        _, baseline = show("without a drain", live_load(mesh, options))

        warm: int = received(mesh, "us", [LIVE]) + options.rate * 3 // 4
        load = stack.enter_context(ThreadPoolExecutor(1)).submit(live_load, mesh, options)
        # The drain starts as the warm-up ends, so that its first burst is measured.
        eventually(lambda: load.done() or received(mesh, "us", [LIVE]) >= warm, within=60, what="the warm-up")
        mesh.admin("us", "POST", "namespaces/bench/backlog/replication", ["us", "eu"])
        begun: float = time.monotonic()
        while (drained := received(mesh, "eu", BACKLOGS)) < count and not load.done():
            time.sleep(0.25)
        elapsed: float = time.monotonic() - begun
        lag, publish = show("during the drain", load.result())
    print(f"  drain rate {drained * MESSAGE_BYTES / 1e6 / elapsed:.1f} MB/s over {elapsed:.1f} s")
    if elapsed < options.seconds:
        print("  the drain ended before the measurement did: raise --megabytes")
    print(f"  lag p99 is the round trip plus {lag - ROUND_TRIP_MS:.0f} ms (target: at most 100 ms)")
    print(f"  publish p99 is {publish / baseline:.2f} times that without a drain (target: at most 1.3)")
    met = {"drain": drained > 0, "lag": lag <= ROUND_TRIP_MS + 100, "publish latency": publish <= 1.3 * baseline}
    return [f"{target} ({path})" for target, is_met in met.items() if not is_met]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--only", choices=PATHS, nargs="+", default=list(PATHS), help="paths to measure")
    parser.add_argument("--rate", type=int, default=500, help="messages of 1 KiB per second on the live topic")
    parser.add_argument("--seconds", type=int, default=5, help="duration of each measurement")
    parser.add_argument("--megabytes", type=int, default=0, help="size of the backlog; 0 sizes it for the path")
    parser.add_argument("--directory", default=tempfile.gettempdir(), help="parent of the regions' data directory")
    options = parser.parse_args()
    if min(options.rate, options.seconds) < 1 or options.megabytes < 0:
        parser.error("--rate and --seconds must be at least 1, and --megabytes at least 0")
    if not os.path.isdir(options.directory):
        parser.error(f"invalid --directory {options.directory!r}: expected an existing directory")
    missed = [target for path in options.only for target in measure(path, options)]
    print(f"Missed targets: {', '.join(missed)}." if missed else "All targets were met.")


if __name__ == "__main__":
    main()
