"""Measures what a relay hop costs, and how soon a relay replaces a failed link.

Three regions run on this machine, on free loopback ports. MERIDIAN_BIN selects the binary.
Example: make bench-relay RELAY="--only latency --seconds 10"
"""

import argparse
import contextlib
import itertools
import json
import os
import statistics
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import counts
from awake import awake
from meridian import BINARY, Mesh, eventually

REGIONS: list[str] = ["us", "ap", "eu"]
CHAIN: dict[str, list[str]] = {"us": ["ap"], "ap": ["us", "eu"], "eu": ["ap"]}
FULL_MESH: dict[str, list[str]] = {name: [peer for peer in REGIONS if peer != name] for name in REGIONS}
ROUND_TRIP_MS: int = 75


@contextlib.contextmanager
def running_mesh(directory: str, rtt: int, links: dict[str, list[str]]) -> Iterator[Mesh]:
    """The namespace bench/relayed has relays over `links`, and bench/direct has none."""
    with tempfile.TemporaryDirectory(prefix="figures-", dir=directory) as work:
        mesh = Mesh(work, REGIONS, f"{rtt}ms", "bench/unused")
        try:
            mesh.up()
            for name in REGIONS:
                for namespace in ("direct", "relayed"):
                    mesh.admin(name, "PUT", f"namespaces/bench/{namespace}", {"replication_clusters": REGIONS})
                mesh.admin(name, "POST", "namespaces/bench/relayed/relay", {"links": links})
            yield mesh
        finally:
            mesh.down()


def relayed(stats: dict[str, Any]) -> int:
    return sum(row["msgOutCount"] for row in stats.get("relays") or [])


def relayed_in(mesh: Mesh) -> int:
    return sum(relayed(mesh.admin(name, "GET", "persistent/bench/relayed/t/stats")) for name in REGIONS)


def replicate(mesh: Mesh, namespace: str, to: str, options: argparse.Namespace) -> Any:
    seconds: int = options.seconds
    load = f"--rate {options.rate} --size 1K --no-batching --warmup 1s --duration {seconds}s --no-limits --json"
    command = f"perf replicate bench/{namespace}/t --from us --to {to} {load}"
    return json.loads(mesh.cli(*command.split(), "--data", str(mesh.data), timeout=seconds + 120).stdout)


def await_streams(mesh: Mesh, namespace: str) -> None:
    mesh.cli("produce", f"bench/{namespace}/t", "first", "--service-url", mesh.url("us"))
    path = f"persistent/bench/{namespace}/t/stats"
    eventually(
        lambda: all(mesh.admin(name, "GET", path)["msgInCounter"] for name in REGIONS), within=60, what="replication"
    )


def latency(options: argparse.Namespace) -> bool:
    print(f"Latency from a producer in us to a consumer: {options.rate:,} messages of 1 KiB per second, no WAN delay")
    paths = {"chain, in ap": ("relayed", "ap"), "chain, in eu": ("relayed", "eu"), "direct, in eu": ("direct", "eu")}
    samples: dict[str, list[float]] = {path: [] for path in paths}
    with awake(), running_mesh(options.directory, 0, CHAIN) as mesh:
        for namespace in ("relayed", "direct"):
            await_streams(mesh, namespace)
        expected = 0
        for _, (path, (namespace, to)) in itertools.product(range(options.rounds), paths.items()):
            report = replicate(mesh, namespace, to, options)
            samples[path].append(report["endToEndLatencyMs"]["p50"])
            expected += report["received"]["messages"] if namespace == "relayed" else 0
        eventually(lambda: relayed_in(mesh) >= expected, what="ap relays the chain's messages")
    for path, values in samples.items():
        print(f"  {path:<14} p50 {statistics.median(values):6.2f} ms   ({min(values):.2f} to {max(values):.2f})")
    near, far, direct = map(statistics.median, samples.values())
    print(
        f"  the hop adds {far - near:.2f} ms to ap, and {far - direct:.2f} ms to a direct link (target: at most 3 ms)"
    )
    return far - min(near, direct) <= 3


def reroute(options: argparse.Namespace) -> bool:
    print(f"Rerouting in a full mesh with a {ROUND_TRIP_MS} ms round trip")
    topic = "bench/relayed/t"
    with running_mesh(options.directory, ROUND_TRIP_MS, FULL_MESH) as mesh, contextlib.ExitStack() as stack:

        def relayed_under_load(when: str) -> int:
            before = relayed_in(mesh)
            published = replicate(mesh, "relayed", "eu", options)["published"]["messages"]
            count = relayed_in(mesh) - before
            print(f"  steady state {when}: {count:,} of {published:,} messages relayed (target: 0)")
            return count

        await_streams(mesh, "relayed")
        needless = relayed_under_load("before the cuts")
        us, eu = (stack.enter_context(contextlib.closing(mesh.client(name))) for name in ("us", "eu"))
        producer, consumer = us.create_producer(topic), eu.subscribe(topic, "probe")

        def probe() -> None:
            producer.send(b"probe")
            consumer.acknowledge(consumer.receive(60_000))

        def is_direct() -> bool:
            before = relayed_in(mesh)
            for _ in range(20):
                probe()
            return relayed_in(mesh) == before

        times: list[float] = []
        for _ in range(options.rounds):
            probe()
            begun = time.monotonic()
            mesh.wan("us", "eu", "--cut")
            probe()
            times.append(time.monotonic() - begun)
            mesh.wan("us", "eu", "--heal")
            eventually(is_direct, within=60, what="traffic returns to the direct link")
        consumer.unsubscribe()
        listed = ", ".join(f"{seconds:.2f}" for seconds in times)
        print(f"  from a silent cut of us-eu to the next delivery in eu: {listed} s (target: at most 5 s)")
        needless += relayed_under_load("after the cuts")
    return max(times) <= 5 and needless == 0


def instructions(options: argparse.Namespace) -> bool:
    messages: int = options.messages
    print(f"Instructions per message at both ends of a hop: a backlog of {messages:,} messages of 100 B, not batched")
    with contextlib.ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        counts.prepare(BINARY, work)
        regions = {name: stack.enter_context(contextlib.closing(counts.Region(name, work))) for name in REGIONS}
        us, ap, eu = regions.values()

        def are_up() -> bool:
            for region in regions.values():
                if region.process.poll() is not None:
                    raise SystemExit(f"a region exited under callgrind:\n{(region.home / 'log').read_text()}")
            return all(region.call("GET", "/admin/v2/clusters") for region in regions.values())

        def join() -> bool:
            counts.run(BINARY, "join", *(f"{n}={r.admin}" for n, r in regions.items()), "--namespace", "bench/warm")
            return True

        counts.until(are_up, "the regions")
        # Under callgrind, the first TLS handshakes can outlast the link tests.
        eventually(join, within=240, what="the regions are joined")

        def fill(namespace: str, count: int, has_relays: bool) -> None:
            """Leaves a backlog in us, which does not replicate the namespace yet."""
            path = f"/admin/v2/namespaces/bench/{namespace}"
            for region in regions.values():
                region.call("PUT", path, {"replication_clusters": ["us"] if region is us else REGIONS})
                if has_relays:
                    region.call("POST", f"{path}/relay", {"links": CHAIN})
            for region in regions.values():
                region.call("PUT", f"/admin/v2/persistent/bench/{namespace}/t/subscription/s")
            load = ["--count", count, "--size", 100, "--no-batching"]
            counts.run(BINARY, "produce", f"bench/{namespace}/t", "--service-url", us.url, *load)

        def extend(namespace: str, to: str, count: int) -> None:
            us.call("POST", f"/admin/v2/namespaces/bench/{namespace}/replication", REGIONS[: REGIONS.index(to) + 1])
            counts.until(lambda: regions[to].stats(f"bench/{namespace}/t")["msgInCounter"] >= count, "replication")

        def hop(title: str, namespace: str, sender: str, to: str) -> float:
            ends = (regions[sender], regions[to])
            for region in ends:
                region.take_counts()
            extend(namespace, to, messages)
            sent, received = (region.take_counts()["instructions"] / messages for region in ends)
            print(f"  {title:<22}{sent + received:9,.0f}   ({sent:,.0f} in {sender}, {received:,.0f} in {to})")
            return sent + received

        # Keeps TLS handshakes and one-time initialization out of the counts.
        fill("first", 10, has_relays=True)
        extend("first", "eu", 10)
        fill("direct", messages, has_relays=False)
        fill("relayed", messages, has_relays=True)
        direct = hop("direct hop", "direct", "us", "ap")
        hop("first hop of a chain", "relayed", "us", "ap")
        ratio = hop("relay hop", "relayed", "ap", "eu") / direct
        counts.until(lambda: relayed(ap.stats("bench/relayed/t")) >= messages, "ap to report the messages as relayed")
    print(f"  a relay hop costs {ratio:.2f} times a direct hop (target: at most 1.3)")
    return ratio <= 1.3


def main() -> None:
    parts = {part.__name__: part for part in (latency, reroute, instructions)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--only", choices=parts, nargs="+", default=list(parts), help="measurements to run")
    parser.add_argument("--rate", type=int, default=1000, help="messages per second during a period of load")
    parser.add_argument("--seconds", type=int, default=3, help="duration of each period of load")
    parser.add_argument("--rounds", type=int, default=3, help="number of latency rounds, and of cuts")
    parser.add_argument("--messages", type=int, default=counts.MESSAGES, help="backlog for counting instructions")
    parser.add_argument("--directory", default="/dev/shm", help="data directory for latency and rerouting")
    options = parser.parse_args()
    if min(options.rate, options.seconds, options.rounds, options.messages) < 1:
        parser.error("--rate, --seconds, --rounds and --messages must be at least 1")
    if not os.path.isdir(options.directory):
        parser.error(f"invalid --directory {options.directory!r}: expected an existing directory")
    missed = [name for name in options.only if not parts[name](options)]
    print(f"Missed targets: {', '.join(missed)}." if missed else "All targets were met.")


if __name__ == "__main__":
    main()
