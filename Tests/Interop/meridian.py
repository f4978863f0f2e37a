"""Real Meridian processes for the tests: regions and meshes on free ports, with data in temporary directories."""

import json
import os
import pathlib
import signal
import subprocess
import time
import traceback

import pulsar
import requests

from ports import free_ports

BINARY = os.environ.get("MERIDIAN_BIN", str(pathlib.Path(__file__).parents[2] / ".build/debug/meridian"))
# Set by scripts/test-tsan.sh. Those servers are many times slower, so tests send less, poll less often and wait longer.
IS_SANITIZED = "TSAN_OPTIONS" in os.environ


def eventually(check, within=20, every=0.05, what=None):
    """Waits until `check()` is truthy and returns it; an exception counts as not yet."""
    if IS_SANITIZED:
        within, every = 3 * within, min(1, 10 * every)
    deadline = time.monotonic() + within
    last = None
    while time.monotonic() < deadline:
        try:
            value = check()
            if value:
                return value
            last = value
        except Exception as error:  # noqa: BLE001 - the last one is reported
            last = error
        time.sleep(every)
    # A summary of failures has only this message, and a test has many waits.
    caller = traceback.extract_stack(limit=2)[0]
    what = what or f"the condition at {os.path.basename(caller.filename)}:{caller.lineno}"
    raise AssertionError(f"{what} did not hold within {within} s; last: {last!r}")


class Region:
    """One `meridian standalone` process."""

    command = "standalone"

    def __init__(self, directory, name="standalone"):
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.name = name
        self.pulsar_port, self.tls_port, self.admin_port = free_ports(3)
        self.process = None

    url = property(lambda self: f"pulsar://127.0.0.1:{self.pulsar_port}")
    tls_url = property(lambda self: f"pulsar+ssl://127.0.0.1:{self.tls_port}")
    admin_url = property(lambda self: f"http://127.0.0.1:{self.admin_port}")
    ca = property(lambda self: str(self.directory / "data/certs/ca.crt"))

    def start(self, *arguments, binary=BINARY, environment=None):
        log = open(self.directory / "log", "ab")
        self.process = subprocess.Popen(
            [
                binary,
                self.command,
                "--data",
                str(self.directory / "data"),
                "--cluster",
                self.name,
                "--pulsar-port",
                str(self.pulsar_port),
                "--pulsar-tls-port",
                str(self.tls_port),
                "--admin-port",
                str(self.admin_port),
                "--bind-address",
                "127.0.0.1",
                "--advertised-address",
                "127.0.0.1",
                *arguments,
            ],
            stdout=log,
            stderr=log,
            env=environment,
        )
        eventually(self.is_serving, within=60, what=f"region {self.name} serves")
        return self

    def is_serving(self):
        if self.process.poll() is not None:
            raise AssertionError(f"region {self.name} ended: {(self.directory / 'log').read_text()[-2000:]}")
        return requests.get(self.admin_url + "/admin/v2/brokers/ready", timeout=2).status_code == 200

    def kill(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait(10)

    def stop(self):
        if self.process and self.process.poll() is None:
            self.process.terminate()
            try:
                self.process.wait(15)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait(10)
                raise AssertionError(f"region {self.name} did not stop within 15 s of SIGTERM")

    def admin(self, method, path, body=None, ok=(200, 204)):
        answer = requests.request(
            method,
            f"{self.admin_url}/admin/v2/{path}",
            data=None if body is None else json.dumps(body),
            headers={"Content-Type": "application/json"},
            timeout=30,
        )
        assert answer.status_code in ok, f"{method} {path}: {answer.status_code} {answer.text}"
        return answer.json() if answer.text else None

    def client(self, **options):
        return pulsar.Client(self.url, operation_timeout_seconds=20, logger=quiet(), **options)


class Witness(Region):
    """One `meridian witness` process."""

    command = "witness"


class Mesh:
    """A mesh of `meridian mesh up --detach`, on free ports."""

    def __init__(
        self, directory, regions=("us", "eu"), rtt="0ms", namespace="demo/orders", options=None, take=free_ports
    ):
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.data = self.directory / "mesh"
        self.names = list(regions)
        self.namespace = namespace
        ports = take(3 * len(regions))
        self.ports = {name: ports[3 * i : 3 * i + 3] for i, name in enumerate(regions)}
        lines = ["regions:"]
        for name, (pulsar_port, tls_port, admin_port) in self.ports.items():
            lines.append(f"  {name}: {{ pulsar: {pulsar_port}, pulsarTls: {tls_port}, admin: {admin_port} }}")
        lines.append("links:")
        for i, a in enumerate(regions):
            for b in regions[i + 1 :]:
                lines.append(f"  - {{ between: [{a}, {b}], rtt: {rtt} }}")
        everywhere = ", ".join(regions)
        lines += [
            "tenants:",
            f"  {namespace.split('/')[0]}: {{ regions: [{everywhere}] }}",
            "namespaces:",
            f"  {namespace}: {{ regions: [{everywhere}], deduplication: true, replicationStartAt: earliest }}",
        ]
        self.topology = self.directory / "topology.yaml"
        self.topology.write_text("\n".join(lines) + "\n")

    def cli(self, *arguments, ok=(0,), timeout=120):
        result = subprocess.run(
            [BINARY, *arguments], capture_output=True, text=True, timeout=timeout, env={**os.environ, "LANG": "C.UTF-8"}
        )
        assert result.returncode in ok, (
            f"meridian {' '.join(arguments)}: {result.returncode}\n{result.stdout}\n{result.stderr}\n{self.logs()}"
        )
        return result

    def logs(self):
        text = ""
        for log in [self.data / "mesh.log", *self.data.glob("regions/*/meridian.log")]:
            if log.exists():
                text += f"--- {log}\n{log.read_text()[-1500:]}\n"
        return text

    def up(self):
        self.cli("mesh", "up", str(self.topology), "--data", str(self.data), "--detach")
        return self

    def down(self):
        self.cli("mesh", "down", "--data", str(self.data), ok=(0, 1))

    def status(self):
        return json.loads(self.cli("mesh", "status", "--json", "--data", str(self.data)).stdout)

    def pid(self, name):
        status = self.status()
        return next(r.get("pid") for r in [*status["regions"], status.get("witness", {})] if r.get("name") == name)

    def kill(self, name):
        pid = self.pid(name)
        os.kill(pid, signal.SIGKILL)
        # The main thread can be a zombie while the others still hold the process's ports.
        eventually(lambda: not is_running(pid) and not has_other_threads(pid), what=f"region {name} is dead")

    def wan(self, *arguments):
        return self.cli("mesh", "wan", *arguments, "--data", str(self.data))

    def lag(self, *arguments, ok=(0, 1, 2, 3)):
        result = self.cli("lag", "--json", "--data", str(self.data), *arguments, ok=ok)
        return json.loads(result.stdout), result.returncode

    def url(self, name):
        return f"pulsar://127.0.0.1:{self.ports[name][0]}"

    def admin_url(self, name):
        return f"http://127.0.0.1:{self.ports[name][2]}"

    def client(self, name, **options):
        return pulsar.Client(self.url(name), operation_timeout_seconds=30, logger=quiet(), **options)

    def admin(self, name, method, path, body=None, ok=(200, 204)):
        answer = requests.request(
            method,
            f"{self.admin_url(name)}/admin/v2/{path}",
            data=None if body is None else json.dumps(body),
            headers={"Content-Type": "application/json"},
            timeout=30,
        )
        assert answer.status_code in ok, f"{method} {path}: {answer.status_code} {answer.text}"
        return answer.json() if answer.text else None


def is_running(pid):
    try:
        with open(f"/proc/{pid}/stat") as stat:
            return stat.read().rsplit(")", 1)[1].split()[0] not in ("Z", "X")
    except (FileNotFoundError, ProcessLookupError):
        return False


def has_other_threads(pid):
    try:
        return len(os.listdir(f"/proc/{pid}/task")) > 1
    except (FileNotFoundError, ProcessLookupError):
        return False


def freeze(pid):
    """Returns when no thread of the process runs any more: they go on for a moment after SIGSTOP is sent."""
    os.kill(pid, signal.SIGSTOP)
    threads = pathlib.Path(f"/proc/{pid}/task")
    eventually(
        lambda: all(stat.read_text().rsplit(")", 1)[1].split()[0] == "T" for stat in threads.glob("*/stat")),
        every=0.001,
        what=f"process {pid} stands still",
    )


def quiet():
    """A logger that keeps the client library's chatter out of the test output."""
    import logging

    logger = logging.getLogger("pulsar")
    logger.setLevel(logging.CRITICAL)
    return logger
