"""The server processes of `make scale`. All listen on the loopback interface."""

import contextlib
import json
import os
import pathlib
import re
import subprocess
import time
from typing import Any

import requests

from meridian import BINARY, free_ports
from scale_run import Run, Stopped

SETTINGS = {
    "brokerDeleteInactiveTopicsEnabled": "false",
    "defaultRetentionSizeInMB": "-1",
    "defaultRetentionTimeInMinutes": "-1",
    "loadBalancerSheddingEnabled": "false",
    "managedLedgerCacheSizeMB": "32",
    "metadataStoreSessionTimeoutMillis": "10000",
}


def command(run: Run, *arguments: object) -> str:
    """Runs `meridian` and returns its output."""
    line = [BINARY, *map(str, arguments)]
    environment = os.environ | {"XDG_CONFIG_HOME": str(run.directory)}
    try:
        ended = subprocess.run(line, capture_output=True, text=True, timeout=max(1, run.remaining), env=environment)
    except subprocess.TimeoutExpired:
        raise Stopped(f"reached the time limit in `meridian {arguments[0]}`") from None
    if ended.returncode:
        raise Stopped(f"`meridian {arguments[0]}` failed: {(ended.stdout + ended.stderr)[-500:]}")
    return ended.stdout


class Server:
    """A process that can be started again with the same arguments."""

    def __init__(self, log: pathlib.Path, arguments: list[str]) -> None:
        self.log, self.arguments = log, arguments
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(self.arguments, stdout=log, stderr=log)

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait(60)
            self.process = None

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def check(self) -> None:
        if self.process and self.process.poll() is not None:
            raise Stopped(f"{self.log.stem} exited with {self.process.returncode}: {self.log.read_text()[-500:]}")

    def proc(self, name: str) -> str:
        self.check()
        return pathlib.Path(f"/proc/{self.process.pid}/{name}").read_text() if self.process else ""

    def cpu_seconds(self) -> float:
        return sum(map(int, self.proc("stat").split()[13:15])) / os.sysconf("SC_CLK_TCK")

    def resident_bytes(self) -> int:
        """Without the pages of files."""
        return sum(int(size) << 10 for size in re.findall(r"RssAnon:\s*(\d+)", self.proc("status")))


class Broker(Server):
    def __init__(self, run: Run, directory: pathlib.Path, arguments: list[str]) -> None:
        self.run = run
        self.port, self.tls_port, admin_port = free_ports(3)
        self.url, self.admin_url = f"pulsar://127.0.0.1:{self.port}", f"http://127.0.0.1:{admin_port}"
        ports = [f"--pulsar-port={self.port}", f"--pulsar-tls-port={self.tls_port}", f"--admin-port={admin_port}"]
        addresses = ["--bind-address=127.0.0.1", "--advertised-address=127.0.0.1"]
        super().__init__(directory.with_suffix(".log"), [BINARY, *arguments, f"--data={directory}", *ports, *addresses])

    def get(self, path: str) -> str:
        answer = requests.get(self.admin_url + path, timeout=max(5, self.run.remaining))
        if not answer.ok:
            raise Stopped(f"GET {path} failed with status {answer.status_code}: {answer.text[:300]}")
        return str(answer.text)

    def admin(self, path: str) -> Any:
        return json.loads(self.get(f"/admin/v2/{path}"))

    def metric(self, name: str) -> float:
        """The sum over all labels."""
        return sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)", self.get("/metrics"), re.M)))

    def heap_bytes(self) -> float:
        return self.metric("meridian_heap_used_bytes")

    def answers(self, path: str) -> str:
        """The body of a successful response, or the empty string."""
        self.check()
        try:
            answer = requests.get(self.admin_url + path, timeout=5)
        except requests.RequestException:
            return ""
        return str(answer.text or "ok") if answer.ok else ""

    def wait_until_healthy(self) -> None:
        self.run.wait(lambda: self.answers("/admin/v2/brokers/health"), f"starting {self.log.stem}", every=0.1)


class Region:
    """A standalone process, or with `brokers` a region of etcd, three bookies and that many brokers."""

    def __init__(self, run: Run, name: str, brokers: int | None = None) -> None:
        self.run, self.name, self.directory = run, name, run.directory / name
        self.directory.mkdir()
        self.storage: list[Server] = []
        common = [f"--cluster={name}", f"--config={self.write_configuration()}"]
        role = ["standalone"] if brokers is None else ["broker", self.add_storage()]
        self.brokers = [Broker(run, self.directory / f"{name}-broker-{n}", role + common) for n in range(brokers or 1)]

    def write_configuration(self) -> pathlib.Path:
        certs = self.directory / "certs"
        for verb in ("init", "issue"):
            command(self.run, "certs", verb, self.name, "--dir", certs)
        tls = {
            "tlsCertificateFilePath": f"{certs}/{self.name}.crt",
            "tlsKeyFilePath": f"{certs}/{self.name}.key",
            "tlsTrustCertsFilePath": f"{certs}/ca.crt",
        }
        path = self.directory / "broker.conf"
        path.write_text("".join(f"{key}={value}\n" for key, value in (SETTINGS | tls | self.run.settings).items()))
        return path

    def add_storage(self) -> str:
        """Returns the flag that specifies the metadata store."""
        client, peer = (f"http://127.0.0.1:{port}" for port in free_ports(2))
        etcd = [
            "etcd",
            f"--data-dir={self.directory}/etcd",
            f"--listen-client-urls={client}",
            f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster=default={peer}",
            f"--quota-backend-bytes={8 << 30}",
            "--auto-compaction-retention=5m",
            "--log-level=error",
            "--unsafe-no-fsync",
        ]
        self.storage.append(Server(self.directory / f"{self.name}-etcd.log", etcd))
        store = f"--metadata-store-url={client.replace('http', 'etcd')}/{self.name}"
        for bookie in (f"{self.name}-bookie-{number}" for number in range(3)):
            port, http_port = free_ports(2)
            arguments = [BINARY, "bookie", "run", store, f"--bookie-id={bookie}", f"--data={self.directory / bookie}"]
            addresses = [f"--port={port}", f"--http-port={http_port}", "--bind-address=127.0.0.1"]
            self.storage.append(Server(self.directory / f"{bookie}.log", arguments + addresses))
        return store

    @property
    def servers(self) -> list[Server]:
        return [*self.storage, *self.brokers]

    def metadata_bytes(self) -> int:
        """The size of etcd's database, which its quota limits, or of the embedded store's tables."""
        total = 0
        for path in [*self.directory.glob("etcd/member/snap/db"), *self.directory.glob("*/metadata/*.sst")]:
            # RocksDB can replace a table at any time.
            with contextlib.suppress(FileNotFoundError):
                total += path.stat().st_size
        return total

    def start(self) -> None:
        for server in self.servers:
            server.start()
        for broker in self.brokers:
            broker.wait_until_healthy()

    def __enter__(self) -> "Region":
        return self

    def __exit__(self, *_: object) -> None:
        for server in reversed(self.servers):
            server.kill()


def join(run: Run, first: Region, second: Region, namespace: str) -> None:
    regions = [f"{region.name}={region.brokers[0].admin_url}" for region in (first, second)]
    command(run, "join", *regions, "--namespace", namespace)


def cpu_cores(servers: list[Server], seconds: float) -> float:
    """The average CPU usage during the next seconds."""
    before = sum(server.cpu_seconds() for server in servers)
    time.sleep(seconds)
    return (sum(server.cpu_seconds() for server in servers) - before) / seconds
