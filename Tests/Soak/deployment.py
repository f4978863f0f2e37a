"""Three regions in a full mesh with relays. Each has etcd, three bookies, two brokers, its own CA and its own token key."""

import os
import shutil
import subprocess
import time

import pulsar
import requests

from guarded import bearer
from meridian import BINARY, free_ports
from network import Network
from processes import Cluster
from sites import KeyedSite

REGIONS = ("us", "eu", "ap")
NAMESPACE = "soak/traffic"
BROKERS = (0, 1)
BOOKIES = ("bookie-1", "bookie-2", "bookie-3")
SETTINGS = {
    "metadataStoreSessionTimeoutMillis": 10_000,
    "transactionCoordinatorEnabled": True,
    "loadBalancerReportUpdateMinIntervalMillis": 5000,
    # Ledgers roll over even under a light load.
    "managedLedgerMaxEntriesPerLedger": 500,
    "managedLedgerMinLedgerRolloverTimeMinutes": 0,
}


class RegionSession(requests.Session):
    def rebuild_auth(self, *_):
        """Keeps the token when one broker redirects to the other."""


class SecuredCluster(Cluster):
    def __init__(self, directory, name, binary, network):
        self.name, self.peers = name, [peer for peer in REGIONS if peer != name]
        self.site = KeyedSite(directory, name)
        self.admin_token, self.app_token = (self.site.token(role) for role in ("admin", "app"))
        security = {
            key: str(value) if isinstance(value, os.PathLike) else value
            for key, value in self.site.settings.items()
            if value is not None
        }
        super().__init__(self.site.directory, **security, **SETTINGS)
        (self.directory / "admin.token").write_text(self.admin_token)
        self.https_ports = free_ports(len(BROKERS))
        # Each peer has its own listener, so that its connections pass through its own link even after a lookup.
        self.wan_ports = {peer: free_ports(len(BROKERS)) for peer in self.peers}
        for broker, (plain, tls, _) in enumerate(self.ports):
            listeners = [f"internal:pulsar://127.0.0.1:{plain}", f"internal:pulsar+ssl://127.0.0.1:{tls}"]
            for peer, ports in self.wan_ports.items():
                network.forward(peer, name, ports[broker], tls)
                listeners.append(f"from-{peer}:pulsar+ssl://127.0.0.1:{ports[broker]}")
            self.commands[broker] += [
                f"--cluster={name}",
                f"--public-urls={self.url},{address('https', self.https_ports)}",
                f"--admin-tls-port={self.https_ports[broker]}",
                f"--advertised-listeners={','.join(listeners)}",
            ]
        # etcd is killed with its region.
        self.commands["etcd"].remove("--unsafe-no-fsync")
        for command in self.commands.values():
            # setsid: Linux shares CPU time by session, and 18 servers in one session starve on a busy machine.
            # setpriv: no server outlives the test, even if the client library crashes it.
            command[:1] = ["setsid", "setpriv", "--pdeathsig=KILL", binary if command[0] == BINARY else command[0]]

    url = property(lambda self: address("pulsar+ssl", [ports[1] for ports in self.ports]))

    def call(self, method, path, body=None, at=0, timeout=60):
        url = f"http://{self.names[at]}" + (path if path[0] == "/" else f"/admin/v2/{path}")
        with RegionSession() as session:
            return session.request(method, url, json=body, headers=bearer(self.admin_token), timeout=timeout)

    def client(self, log):
        return pulsar.Client(
            self.url,
            pulsar.AuthenticationToken(self.app_token),
            operation_timeout_seconds=120,
            tls_trust_certs_file_path=self.site.ca,
            logger=pulsar.FileLogger(pulsar.LoggerLevel.Info, str(log)),
        )


def address(scheme, ports):
    return f"{scheme}://" + ",".join(f"127.0.0.1:{port}" for port in ports)


class Deployment:
    def __init__(self, directory, timeout):
        self.directory, self.timeout, self.network = directory, timeout, Network()
        # A build may replace the original during the run.
        self._binary = shutil.copy(BINARY, directory / "meridian")
        self.regions = {name: SecuredCluster(directory, name, self._binary, self.network) for name in REGIONS}

    def run(self, *arguments):
        """Runs `meridian` with a context for each region, and with none of the caller's."""
        environment = {key: value for key, value in os.environ.items() if not key.startswith("MERIDIAN_")}
        ended = subprocess.run(
            [self._binary, *arguments],
            cwd=self.directory,
            env=environment | {"XDG_CONFIG_HOME": str(self.directory / "config")},
            capture_output=True,
            text=True,
            timeout=self.timeout,
        )
        with open(self.directory / "commands.log", "a") as log:
            print(time.strftime("%H:%M:%S"), "meridian", *arguments, f"\n{ended.stdout}{ended.stderr}", file=log)
        return ended

    def cli(self, *arguments):
        ended = self.run(*arguments)
        assert ended.returncode == 0, ended.stdout + ended.stderr
        return ended.stdout

    def retry(self, what, action, every=0.5):
        """Returns the result of `action` once it succeeds. Fails immediately if a process exits."""
        deadline = time.monotonic() + self.timeout
        while True:
            self.check_processes()
            try:
                return action()
            except (AssertionError, requests.RequestException, pulsar.PulsarException) as error:
                if time.monotonic() > deadline:
                    raise AssertionError(f"waited {self.timeout} s for {what}: {error}") from None
            time.sleep(every)

    def repeat(self, line):
        """A command can be refused while the mesh recovers from the previous fault. commands.log has every attempt."""
        return self.retry(line, lambda: self.cli(*line.split()), every=3)

    def admin(self, region, method, path, body=None, at=0):
        def attempt():
            answer = region.call(method, path, body, at)
            # An attempt that timed out may have created the resource.
            assert answer.ok or answer.status_code == 409 and "exist" in answer.text, (
                f"{answer.status_code} {answer.text}"
            )

        self.retry(f"{method} {path} in {region.name}", attempt)

    def start(self, region, processes):
        if "etcd" in processes:
            region.start("etcd")
            self._await_http(f"etcd in {region.name}", region.etcd_port, "health")
        for process in processes:
            if process != "etcd":
                region.start(process)
        self.await_healthy(region)

    def await_healthy(self, region):
        for bookie, port in zip(BOOKIES, region.http_ports):
            self._await_http(f"{bookie} in {region.name}", port, "api/v1/bookie/is_ready")
        for broker in BROKERS:
            self.admin(region, "GET", "brokers/health", at=broker)

    def _await_http(self, what, port, path):
        self.retry(what, lambda: requests.get(f"http://127.0.0.1:{port}/{path}", timeout=30).raise_for_status())

    def up(self):
        for name, region in self.regions.items():
            self.start(region, region.commands)
            urls = ["--admin-url", address("https", region.https_ports), "--service-url", region.url]
            files = ["--token-file", region.directory / "admin.token", "--tls-trust", region.site.ca]
            self.cli("context", "add", name, *urls, *files)
        self.join("--namespace", NAMESPACE)
        links = {name: region.peers for name, region in self.regions.items()}
        for region in self.regions.values():
            for policy, value in {
                "retention": {"retentionTimeInMinutes": -1, "retentionSizeInMB": -1},
                "deduplication": True,
                "permissions/app": ["produce", "consume"],
                "relay": {"links": links},
            }.items():
                self.admin(region, "POST", f"namespaces/{NAMESPACE}/{policy}", value)

    def join(self, *options):
        self.retry("join", lambda: self.cli("join", *REGIONS, *options), every=5)
        for name, region in self.regions.items():
            for peer in region.peers:
                record = self.retry("a cluster record", lambda: region.admin("GET", f"clusters/{peer}"))
                record["brokerServiceUrlTls"] = address("pulsar+ssl", self.regions[peer].wan_ports[name])
                record["listenerName"] = f"from-{name}"
                self.admin(region, "POST", f"clusters/{peer}", record)

    def rebuild(self, region):
        """Starts a stopped region with its keys and without its data, closed to clients."""
        for process in ("etcd", *BOOKIES):
            shutil.rmtree(region.directory / process)
        for broker in BROKERS:
            if "--closed" not in region.commands[broker]:
                region.commands[broker].append("--closed")
        self.start(region, region.commands)
        self.join()

    def down(self):
        for region in self.regions.values():
            region.down()

    def check_processes(self):
        for region in self.regions.values():
            for name, process in region.running.items():
                assert process.poll() is None, (
                    f"unexpected exit with {process.returncode}; see {region.directory}/{name}.log"
                )

    def check_invariants(self):
        """Reads the logs too, because a restart resets the metric."""
        for region in self.regions.values():
            for broker in BROKERS:
                for line in region.log(broker).splitlines():
                    assert "invariant violated" not in line, f"broker {broker} in {region.name}: {line}"
                counts = self.retry("metrics", lambda: violation_counts(region, broker))
                assert not any(counts), f"broker {broker} in {region.name} reports an invariant violation"


def violation_counts(region, broker):
    lines = region.call("GET", "/metrics", at=broker).text.splitlines()
    counts = [float(line.split()[1]) for line in lines if line.startswith("meridian_invariant_violations_total")]
    assert counts, "meridian_invariant_violations_total is missing"
    return counts
