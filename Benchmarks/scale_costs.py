"""What one topic costs to create, replicate and unload: the sum over both regions, mostly as counts.

Syncs are counted with strace, and the instructions of the brokers with callgrind, in a second run with a tenth of the topics.
Callgrind cannot run etcd, so its cost is CPU time.
"""

import base64
import collections
import contextlib
import dataclasses
import re
import subprocess
import time
from collections.abc import Callable, Iterator

import requests

from scale_load import Publisher, Session
from scale_regions import Broker, Region, Server, join
from scale_run import Run, Stopped
from scale_topics import NAMESPACE, PREFIX

# Callgrind can keep a broker from its heartbeats for many seconds.
SETTINGS = {"metadataStoreSessionTimeoutMillis": "120000", "replicationHeartbeatTimeoutSeconds": "600"}
# These topics open the connections before anything is counted.
FIRST_TOPICS = 4
Counts = dict[str, float]


def embedded(run: Run) -> None:
    measure(run, brokers=None)


def etcd(run: Run) -> None:
    measure(run, brokers=1)


def measure(run: Run, brokers: int | None) -> None:
    count_operations(run, brokers)
    count_instructions(run, brokers)


def count_operations(run: Run, brokers: int | None) -> None:
    with mesh(run, "traced", brokers, trace) as regions:
        before = total(regions)
        use_topics(run, regions, run.count)
        for name, value in total(regions).items():
            run.note(f"{name} per topic", (value - before[name]) / run.count)


def count_instructions(run: Run, brokers: int | None) -> None:
    count = max(1, run.count // 10)
    with mesh(run, "profiled", brokers, profile) as regions:
        profiled = [region.brokers[0] for region in regions]
        control(profiled, "--instr=on")
        use_topics(run, regions, count)
        control(profiled, "--dump")
        run.note("instructions of the brokers per topic", sum(map(instructions, profiled)) / count)


@contextlib.contextmanager
def mesh(run: Run, name: str, brokers: int | None, wrap: Callable[[Region], None]) -> Iterator[list[Region]]:
    own = dataclasses.replace(run, directory=run.directory / name, settings=SETTINGS | run.settings)
    own.directory.mkdir()
    with Region(own, "us", brokers) as us, Region(own, "eu", brokers) as eu:
        for region in (us, eu):
            wrap(region)
            for server in region.servers:
                server.start()
        for region in (us, eu):
            region.brokers[0].wait_until_healthy()
        # Under callgrind, the first TLS handshakes can outlast the link tests.
        with contextlib.suppress(Stopped):
            join(own, us, eu, NAMESPACE)
        join(own, us, eu, NAMESPACE)
        replicate(own, [us, eu], range(FIRST_TOPICS))
        yield [us, eu]


def replicate(run: Run, regions: list[Region], topics: range) -> None:
    origin, remote = (region.brokers[0] for region in regions)
    with Session(run, origin.port) as session:
        Publisher(session, PREFIX, closes=True).publish_all(topics, "creating topics")
    run.wait(lambda: len(remote.admin(f"namespaces/{NAMESPACE}/topics")) >= topics.stop, "replicating", every=1)


def use_topics(run: Run, regions: list[Region], count: int) -> None:
    replicate(run, regions, range(FIRST_TOPICS, FIRST_TOPICS + count))
    origin, remote = (region.brokers[0] for region in regions)
    for broker in (origin, remote):
        url = f"{broker.admin_url}/admin/v2/brokers/configuration/topicIdleUnloadSeconds/1"
        requests.post(url, timeout=60).raise_for_status()
    for broker in (origin, remote):
        while loaded_topics(broker):
            run.check("unloading")
            time.sleep(1)


def loaded_topics(broker: Broker) -> int:
    bundles = broker.admin("broker-stats/load-report")["lastStats"]
    return sum(bundle["topics"] for name, bundle in bundles.items() if name.startswith(NAMESPACE))


def trace(region: Region) -> None:
    for server in region.servers:
        # With -D, the server is still the process that was started.
        strace = "strace -D -f --seccomp-bpf -qq -y -e signal=none -e trace=fsync,fdatasync -o".split()
        arguments = [argument for argument in server.arguments if argument != "--unsafe-no-fsync"]
        server.arguments = [*strace, str(server.log.with_suffix(".syncs")), *arguments]


def total(regions: list[Region]) -> Counts:
    counts: Counts = collections.defaultdict(float)
    for region in regions:
        for part in (etcd_counts(region) if region.storage else embedded_counts(region), process_counts(region)):
            for name, value in part.items():
                counts[name] += value
    return counts


def synced_paths(server: Server) -> list[str]:
    return re.findall(r"sync\(\d+<([^>]*)>", server.log.with_suffix(".syncs").read_text())


def process_counts(region: Region) -> Counts:
    paths = [path.removeprefix(str(region.directory)) for server in region.servers for path in synced_paths(server)]
    of_metadata = sum("/metadata" in path or path.startswith("/etcd") for path in paths)
    return {
        "syncs of the metadata store": of_metadata,
        "syncs of the bookies": len(paths) - of_metadata,
        "CPU ms of all servers": sum(server.cpu_seconds() for server in region.servers) * 1000,
    }


def embedded_counts(region: Region) -> Counts:
    (mark,) = region.directory.glob("*/metadata/acknowledged-revision")
    writes = [path for path in synced_paths(region.brokers[0]) if re.search(r"/metadata/\d+\.log$", path)]
    return {"changes of records": int.from_bytes(mark.read_bytes()[:8], "big"), "write transactions": len(writes)}


def etcd_counts(region: Region) -> Counts:
    server = region.storage[0]
    (url,) = (argument.partition("=")[2] for argument in server.arguments if argument.startswith("--listen-client"))
    metrics = requests.get(f"{url}/metrics", timeout=60).text

    def metric(pattern: str) -> float:
        return sum(map(float, re.findall(rf"^{pattern} (\S+)", metrics, re.M)))

    # The sequences and the markers of the sessions are not records. The version of a key counts its puts.
    first, end = (base64.b64encode(f"/{region.name}/{letter}".encode()).decode() for letter in "st")
    others = requests.post(f"{url}/v3/kv/range", json={"key": first, "range_end": end}, timeout=60).json()["kvs"]
    changes = metric(r"etcd_debugging_mvcc_(?:put|delete)_total") - sum(int(key["version"]) for key in others)
    return {
        "changes of records": changes,
        "write transactions": metric("etcd_server_proposals_committed_total"),
        "requests to etcd": metric(r'grpc_server_started_total{.*"etcdserverpb.KV".*}'),
        "CPU ms of etcd": server.cpu_seconds() * 1000,
    }


def profile(region: Region) -> None:
    broker = region.brokers[0]
    callgrind = "valgrind -q --tool=callgrind --instr-atstart=no --fair-sched=yes".split()
    # Older versions of Valgrind cannot read Swift's debug information.
    binary = str(region.directory / "meridian")
    subprocess.run(["strip", "--strip-debug", "-o", binary, broker.arguments[0]], check=True)
    output = f"--callgrind-out-file={broker.log.with_suffix('.profile')}"
    broker.arguments = [*callgrind, output, binary, *broker.arguments[1:]]


def control(brokers: list[Broker], option: str) -> None:
    for broker in brokers:
        broker.check()
        if broker.process:
            subprocess.run(["callgrind_control", option, str(broker.process.pid)], check=True, capture_output=True)


def instructions(broker: Broker) -> int:
    return int(re.findall(r"^totals: (\d+)", broker.log.with_suffix(".profile.1").read_text(), re.M)[0])
