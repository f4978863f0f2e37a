"""Measures what the audit of copies costs two idle regions with etcd, for a growing number of unloaded topics."""

import argparse
import concurrent.futures
import contextlib
import json
import pathlib
import re
import tempfile
import time

import requests
from meridian import Mesh, eventually
from ports import PortBlock

SECONDS = 60


def await_ok(mesh: Mesh) -> None:
    mesh.cli("lag", "--until-ok", "--max-wait=10m", f"--data={mesh.data}", timeout=660)


def add_topics(mesh: Mesh, numbers: range) -> None:
    def publish(number: int) -> None:
        with contextlib.closing(client.create_producer(f"demo/orders/t{number}", send_timeout_millis=0)) as producer:
            producer.send(b"m")

    with contextlib.closing(mesh.client("us")) as client, concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(publish, numbers))
    await_ok(mesh)
    eventually(lambda: "orders/t" not in json.dumps(mesh.admin("us", "GET", "broker-stats/topics")), 600, 2)


def measure(mesh: Mesh) -> str:
    """The sums for the brokers of one region, which both audits and is audited."""
    pids = re.findall(r'"us\.broker-\d" : (\d+)', (mesh.data / "mesh.json").read_text())
    brokers = [pathlib.Path("/proc", pid) for pid in pids]
    etcd = json.loads((mesh.data / "regions/us.etcd-1/etcd.json").read_text())["listen-client-urls"]

    def counters() -> tuple[float, float]:
        ticks = sum(int(value) for one in brokers for value in (one / "stat").read_text().split()[13:15])
        return ticks, float(re.findall(r"(?m)^etcd_mvcc_range_total (.*)", requests.get(f"{etcd}/metrics").text)[0])

    before = counters()
    time.sleep(SECONDS)
    cpu, reads = ((after - start) / SECONDS for start, after in zip(before, counters(), strict=True))
    kib = sum(int(re.findall(r"RssAnon:\s*(\d+)", (one / "status").read_text())[0]) for one in brokers)
    return f"{cpu:.1f} % of a core, {reads:.0f} metadata reads per second, {kib / 1024:.0f} MiB"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--topics", type=int, nargs="+", default=[0, 500, 5000], help="the sizes, in rising order")
    sizes, blocks = parser.parse_args().topics, [PortBlock(), PortBlock()]
    with tempfile.TemporaryDirectory() as directory:
        mesh = Mesh(pathlib.Path(directory), take=lambda _: [port for block in blocks for port in block.take(3)])
        text = mesh.topology.read_text().replace(" pulsar:", " brokers: 2, bookies: 3, pulsar:")
        text = text.replace("deduplication: true,", "retentionTime: 1d,")
        mesh.topology.write_text(text + "settings: { topicIdleUnloadSeconds: 5 }\n")
        try:
            mesh.up()
            for start, size in zip([0, *sizes], sizes, strict=False):
                add_topics(mesh, range(start, size))
                # Frees the memory that the loaded topics have used.
                mesh.down()
                mesh.up()
                await_ok(mesh)
                print(f"{size} topics: {measure(mesh)}", flush=True)
        finally:
            mesh.down()


if __name__ == "__main__":
    main()
