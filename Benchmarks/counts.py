#!/usr/bin/env python3
"""Counts what one message costs the server, under callgrind. Unlike times, counts hold on a busy machine.

usage: counts.py BINARY [--message-ids]

With --message-ids, it compares local and shared message IDs after a failover.
"""

import collections
import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

MESSAGES = 50_000
IDLE_SECONDS = 10
COLUMNS = ["allocations", "retains", "bytes copied", "system calls", "instructions"]
CALLS = dict.fromkeys(["malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc"], "allocations")
CALLS |= dict.fromkeys(["swift_retain", "swift_retain_n"], "retains")
# One copy of each entry, and no flush but those that are asked for.
SETTINGS = {
    "bindAddress": "127.0.0.1",
    "advertisedAddress": "127.0.0.1",
    "logLevel": "error",
    "numIOThreads": 1,
    "numberOfBookies": 1,
    "managedLedgerDefaultEnsembleSize": 1,
    "managedLedgerDefaultWriteQuorum": 1,
    "managedLedgerDefaultAckQuorum": 1,
    "flushInterval": 3_600_000,
    # Under callgrind a backlog keeps a loop from its heartbeats for many seconds.
    "replicationHeartbeatTimeoutSeconds": 600,
}


def run(*command: object) -> None:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=300)
    if done.returncode != 0:
        raise RuntimeError(f"{done.args} failed: {done.stdout}{done.stderr}")


def until(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + 180
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if condition():
                return
        time.sleep(0.5)
    raise TimeoutError(f"waited three minutes for {what}")


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Region:
    """A standalone region under callgrind."""

    def __init__(self, name: str, work: Path) -> None:
        self.home = work / name
        self.home.mkdir()
        ports = {key: free_port() for key in ("brokerServicePort", "brokerServicePortTls", "webServicePort")}
        self.url = f"pulsar://127.0.0.1:{ports['brokerServicePort']}"
        self.admin = f"http://127.0.0.1:{ports['webServicePort']}"
        run(work / "meridian", "certs", "issue", name, "--dir", work / "certs", "--ip", "127.0.0.1")
        own = {
            "clusterName": name,
            "tlsCertificateFilePath": f"{work}/certs/{name}.crt",
            "tlsKeyFilePath": f"{work}/certs/{name}.key",
            "tlsTrustCertsFilePath": f"{work}/certs/ca.crt",
        }
        (self.home / "region.json").write_text(json.dumps(SETTINGS | ports | own))
        (self.home / "copies").write_bytes(bytes(8))
        tool = "valgrind --tool=callgrind --log-file=log --callgrind-out-file=out --collect-systime=yes"
        tool += " --compress-strings=no --separate-recs=1 --fair-sched=yes"
        self.process = subprocess.Popen(
            [*tool.split(), work / "meridian", "standalone", "--config", "region.json"],
            cwd=self.home,
            # With a curve that the machine prefers, a TLS handshake can take longer than its timeout.
            env=os.environ
            | {"LD_PRELOAD": str(work / "copies.so"), "COPIES_FILE": "copies", "OPENSSL_CONF": os.devnull},
            stdout=subprocess.DEVNULL,
        )
        self.copied = 0

    def close(self) -> None:
        self.process.terminate()
        self.process.wait()

    def call(self, method: str, path: str, body: object = None) -> bytes:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.admin + path, data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=120) as answer:
            return answer.read()

    def stats(self, topic: str) -> dict:
        return json.loads(self.call("GET", f"/admin/v2/persistent/{topic}/stats"))

    def take_counts(self) -> collections.Counter[str]:
        """Those since the last call, the writing of entry logs included."""
        self.call("PUT", "/api/v1/bookie/flush")
        run("vgdb", f"--pid={self.process.pid}", "dump")
        before, self.copied = self.copied, int.from_bytes((self.home / "copies").read_bytes(), sys.byteorder)
        counts = collections.Counter({"bytes copied": self.copied - before})
        (dump,) = self.home.glob("out.*")
        caller = callee = None
        for line in dump.read_text().splitlines():
            if line.startswith("fn="):
                caller = line[3:]
            elif line.startswith("cfn="):
                # OpenSSL allocates for handshakes, whose number depends on how slow callgrind is.
                callee = None if caller == "CRYPTO_malloc" else CALLS.get(line[4:])
            elif line.startswith("calls=") and callee:
                counts[callee] += int(line[6:].split()[0])
            elif line.startswith("totals:"):
                counts["instructions"], counts["system calls"] = map(int, line.split()[1:3])
        dump.unlink()
        return counts


def prepare(binary: str, work: Path) -> None:
    """Creates the files that a `Region` needs in `work`."""
    # Valgrind 3.19 cannot read the compiler's line tables.
    run("strip", "--strip-debug", "-o", work / "meridian", binary)
    run("clang", "-O2", "-shared", "-fPIC", "-o", work / "copies.so", Path(__file__).with_name("copies.c"))
    run(binary, "certs", "create-ca", "--dir", work / "certs")


def start_regions(binary: str, stack: contextlib.ExitStack) -> tuple[Region, Region]:
    work = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    prepare(binary, work)
    us, eu = (stack.enter_context(contextlib.closing(Region(name, work))) for name in ("us", "eu"))
    until(lambda: all(region.call("GET", "/admin/v2/clusters") for region in (us, eu)), "the regions")
    return us, eu


def measure(binary: str) -> dict[str, dict[str, float]]:
    """The counts for one message of each path."""
    results = {}
    # Lag reports and polling allocate by the second, however many messages there are. Callgrind makes seconds plentiful.
    idle_rates: dict[Region, float] = {}

    @contextlib.contextmanager
    def counting(path: str, *regions: Region) -> Iterator[None]:
        for region in regions:
            region.take_counts()
        begun = time.monotonic()
        yield
        idle = (time.monotonic() - begun) * sum(idle_rates[region] for region in regions)
        total = sum((region.take_counts() for region in regions), collections.Counter())
        total["allocations"] = max(0, total["allocations"] - round(idle))
        results[path] = {column: total[column] / MESSAGES for column in COLUMNS}

    with contextlib.ExitStack() as stack:
        us, eu = start_regions(binary, stack)
        single, batched = "counts/single/t", "public/default/t"

        def publish(topic: str, count: int, *options: object) -> None:
            run(binary, "produce", topic, "--service-url", us.url, "--count", count, *options)

        run(binary, "join", f"us={us.admin}", f"eu={eu.admin}", "--namespace", "counts/warm")
        us.call("PUT", "/admin/v2/namespaces/counts/single")
        eu.call("PUT", "/admin/v2/namespaces/counts/single", {"replication_clusters": ["us", "eu"]})
        for topic in (single, batched, "counts/warm/t"):
            us.call("PUT", f"/admin/v2/persistent/{topic}/subscription/s")
            publish(topic, 1, "--size", 100)
        until(lambda: eu.stats("counts/warm/t")["replication"].get("us", {}).get("connected"), "the links")

        for region in (us, eu):
            region.take_counts()
        begun = time.monotonic()
        until(lambda: bool(eu.stats("counts/warm/t")) and time.monotonic() > begun + IDLE_SECONDS, "the idle period")
        for region in (us, eu):
            idle_rates[region] = region.take_counts()["allocations"] / (time.monotonic() - begun)

        with counting("published alone, 100 B", us):
            publish(single, MESSAGES, "--size", 100, "--no-batching")
        with counting("published in batches, 1 KiB", us):
            publish(batched, MESSAGES, "--size", 1024)
        with counting("dispatched from disk, 100 B", us):
            run(binary, "consume", single, "--service-url", us.url, "-s", "s", "-n", MESSAGES)
        with counting("replicated, 100 B, both ends", us, eu):
            # Not with `join`: the TLS handshakes of its link tests would be counted too.
            us.call("POST", "/admin/v2/namespaces/counts/single/replication", ["us", "eu"])
            until(lambda: eu.stats(single)["msgInCounter"] > MESSAGES, "replication")
    return results


def measure_message_ids(binary: str) -> dict[str, dict[str, float]]:
    """The counts to dispatch and acknowledge a message that the previous active region has published, in 20 ledgers."""
    results = {}
    with contextlib.ExitStack() as stack:
        us, eu = start_regions(binary, stack)
        for choice in ("local", "shared"):
            namespace, topic = f"counts/{choice}", f"counts/{choice}/t"
            failover = (binary, "failover", "run", namespace, "--yes", "--admin-url", us.admin)
            run(binary, "join", f"us={us.admin}", f"eu={eu.admin}", "--namespace", namespace)
            for region in (us, eu):
                retention = {"retentionTimeInMinutes": -1, "retentionSizeInMB": -1}
                region.call("POST", f"/admin/v2/namespaces/{namespace}/retention", retention)
            run(*failover, "--to=us", f"--message-ids={choice}")
            for _ in range(20):
                run(binary, "produce", topic, "--service-url", us.url, "--count", MESSAGES // 20, "--no-batching")
                us.call("PUT", f"/admin/v2/persistent/{topic}/unload")
            until(lambda topic=topic: eu.stats(topic)["msgInCounter"] >= MESSAGES, "replication")
            last = us.call("GET", f"/admin/v2/persistent/{topic}/lastMessageId")
            run(*failover, "--to=eu")
            is_kept = json.loads(last) == json.loads(eu.call("GET", f"/admin/v2/persistent/{topic}/lastMessageId"))
            assert is_kept == (choice == "shared")
        for turn, choice in enumerate(("local", "shared") * 3):
            options = ("--service-url", eu.url, "-s", turn, "--from=earliest", "-n", MESSAGES)
            eu.take_counts()
            run(binary, "consume", f"counts/{choice}/t", *options)
            total = eu.take_counts()
            results[f"{choice} IDs, round {turn // 2 + 1}"] = {column: total[column] / MESSAGES for column in COLUMNS}
    return results


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--message-ids"]):
        sys.exit(__doc__)
    print(f"{'for one message':30}" + "".join(f"{column:>14}" for column in COLUMNS))
    for name, row in (measure_message_ids if sys.argv[2:] else measure)(sys.argv[1]).items():
        print(f"{name:30}" + "".join(f"{value:14,.{0 if value >= 10 else 3}f}" for value in row.values()))
