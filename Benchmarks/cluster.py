"""The figures of docs/performance.md for a region of several processes, on loopback with data in memory. `make figures-cluster` runs it."""

import concurrent.futures
import json
import os
import pathlib
import re
import resource
import signal
import socket
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from subprocess import Popen

import requests

from load import Load
from meridian import Region, eventually
from processes import Cluster, run

CONNECT = bytes.fromhex("0000000b00000007080212030a0174")


def stat(process: Popen) -> list[str]:
    return pathlib.Path(f"/proc/{process.pid}/stat").read_text().split()


def cpu(processes: Iterable[Popen]) -> float:
    return sum(int(tick) for process in processes for tick in stat(process)[13:15]) / os.sysconf("SC_CLK_TCK")


def kib(process: Popen) -> int:
    return int(stat(process)[23]) * resource.getpagesize() >> 10


def perf(url: str, *flags: object) -> dict:
    return json.loads(
        run("perf", "produce", "perf", "--topics=8", "--no-limits", "--json", "--service-url", url, *flags)
    )


def latency(url: str) -> str:
    return "p50 {p50} ms, p99 {p99}".format(
        **perf(url, "--rate=1000", "--no-batching", "--warmup=1s")["publishLatencyMs"]
    )


def publish(what: str, url: str, processes: list[Popen]) -> None:
    quiet, before = latency(url), cpu(processes)
    flow = perf(url, "--duration=3s", "--warmup=0s")["published"]
    print(
        f"{what}: {flow['megabytesPerSecond']:.0f} MB/s, {(cpu(processes) - before) / flow['bytes'] * 1e9:.1f} s/GB; {quiet}"
    )


def standalone(directory: pathlib.Path) -> None:
    region = Region(directory).start()
    try:
        publish("standalone", region.url, [region.process])
    finally:
        region.stop()


def hops(directory: pathlib.Path) -> None:
    with Cluster(directory, brokerDeduplicationEnabled=False) as cluster:
        publish("two brokers, three bookies", cluster.url, list(cluster.running.values()))
        print("  CPU seconds:", {name: cpu([process]) for name, process in cluster.running.items()})


def moves(directory: pathlib.Path) -> None:
    with Cluster(directory) as cluster, Load(cluster.url, [f"t{number}" for number in range(100)]) as load:
        load.waits = dict.fromkeys(load.topics, 0)
        cluster.admin("PUT", "namespaces/public/default/unload")
        load.flows()
        print(f"100 topics move: the longest wait for a receipt is {max(load.waits.values()):.2f} s")

        def requests_to_etcd() -> list[int]:
            text = requests.get(f"http://127.0.0.1:{cluster.etcd_port}/metrics", timeout=5).text
            return [
                int(re.search(rf'grpc_server_started_total{{grpc_method="{kind}".* (\d+)', text)[1])
                for kind in ("Range", "Txn")
            ]

        run(
            "perf",
            "produce",
            "used",
            "--topics=100",
            "--rate=500",
            "--duration=1s",
            "--warmup=0s",
            "--no-limits",
            "--service-url",
            cluster.url,
        )
        used = [
            (f"persistent/public/default/used-{number}", cluster.owner(f"persistent://public/default/used-{number}"))
            for number in range(100)
        ]
        for path, at in used:
            cluster.admin("PUT", f"{path}/unload", at=at)
        before = requests_to_etcd()
        for path, at in used:
            cluster.call("GET", f"{path}/ledger/0/entry/0", at=at)
        print(
            "reads and writes to load a topic with a ledger:",
            [(now - then) / 100 for now, then in zip(requests_to_etcd(), before)],
        )


def each_hundred(count: int, work: Callable[[str], object]) -> float:
    start = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        list(pool.map(work, (f"persistent/public/default/p{number}" for number in range(count // 100))))
    return time.monotonic() - start


def takeover(directory: pathlib.Path) -> None:
    with Cluster(directory, loadBalancerReportUpdateMinIntervalMillis=5000) as cluster:
        cluster.cli("brokers", "drain", cluster.names[1])
        each_hundred(10_000, lambda path: cluster.admin("PUT", f"{path}/partitions", 100))
        cluster.end(0, signal.SIGKILL)
        start = time.monotonic()
        eventually(lambda: cluster.owner("persistent://public/default/t", at=1) == 1)
        owned = time.monotonic() - start
        loaded = each_hundred(10_000, lambda path: cluster.admin("GET", f"{path}/subscriptions", at=1))
        print(
            f"SIGKILL with a lease of 3 s: a new owner after {owned:.1f} s, which loads 10,000 empty topics in {loaded:.1f} s"
        )


def idle(directory: pathlib.Path) -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with Cluster(
        directory,
        brokers=1,
        loadBalancerReportUpdateMinIntervalMillis=5000,
        metadataStoreSessionTimeoutMillis=10_000,
        keepAliveIntervalSeconds=600,
    ) as cluster:
        print("one broker alone:", latency(cluster.url))
        sizes, clients = [kib(cluster.running[0])], []
        for _ in range(10_000):
            clients.append(socket.create_connection(("127.0.0.1", cluster.ports[0][0]), timeout=10))
            clients[-1].sendall(CONNECT)
            assert b"Meridian" in clients[-1].recv(200)
        sizes.append(kib(cluster.running[0]))
        print(f"with 10,000 clients of {(sizes[1] - sizes[0]) / 10_000:.1f} KiB each:", latency(cluster.url))
        each_hundred(100_000, lambda path: cluster.admin("PUT", f"{path}/partitions", 100))
        print(
            f"and 100,000 topics of {(kib(cluster.running[0]) - sizes[1]) / 100_000:.1f} KiB each:",
            latency(cluster.url),
        )


if __name__ == "__main__":
    for measure in (standalone, hops, moves, takeover, idle):
        if measure.__name__ in sys.argv[1:] or len(sys.argv) == 1:
            with tempfile.TemporaryDirectory(dir="/dev/shm") as place:
                measure(pathlib.Path(place))
