"""The mesh of docs/two-sites.md, steps 1 to 5, with one application on a host of its own, behind docker/haproxy.yaml."""

import contextlib
import ipaddress
import json
import os
import re
import shutil
import time

import pulsar
import requests

from balancer import with_hosts
from containers import call
from engines import Host
from libraries import LibraryApplication
from meridian import eventually, quiet
from site_hosts import PAGE, SITES, Sites, block_with, blocks, hosts
from topology import ROOT

NAME, TOPIC, PARTITIONS = "orders.example.com", "persistent://acme/orders/numbers", 4
TIMEOUT = 300
RELOAD = re.search(r"^# +(docker compose .*?) +reload", (ROOT / "docker/haproxy.yaml").read_text(), re.M)[1]


def other(site):
    return SITES[1 - SITES.index(site)]


def with_compose(script):
    """Compose 1.29 is a command of its own."""
    is_plugin = "Compose version" in call("docker", "compose", "version", codes=(0, 1, 125))
    return script if is_plugin else script.replace("docker compose", "docker-compose")


class Application(LibraryApplication):
    """The printed Python settings, on a host where the shared address leads to HAProxy."""

    def __init__(self, host, directory, setup):
        self._host = host
        super().__init__("python", directory, setup, TOPIC)

    def _command(self, directory, setup, topic):
        command, variables = super()._command(directory, setup, topic)
        return [
            "nsenter",
            f"--target={self._host.pid}",
            "--net",
            f"--wd={directory}",
            *with_hosts(command, directory, NAME, "127.0.0.1"),
        ], variables

    acknowledged = property(lambda self: self._numbers("S"))


class GuideMesh(Sites):
    def start(self, stack):
        self.stack, self.pauses = stack, []
        self.on_both(blocks(r"1\."))
        self.follow(r"[23]\.")
        self.run("workstation", blocks(r"4\.")[0][1], is_quiet=True)
        self._boot_application_host()
        self.run_haproxy()
        self.cli(f"topics create-partitioned-topic {TOPIC} -p {PARTITIONS} --context us")
        self.application = stack.enter_context(Application(self.host, self.workstation, self.client_config()))
        self.application.await_flow(0)

    def cli(self, line, is_quiet=False, **options):
        return self.run("workstation", f"meridian {line}", is_quiet, **options)

    def client_config(self):
        """This also writes the application's trust file. On a busy machine, a site can answer too late."""
        line = "failover client-config acme/orders --token-file us/shop.token --json"
        return json.loads(eventually(lambda: self.cli(line, True), TIMEOUT, 1, "all sites answer"))

    # The application's host

    def _boot_application_host(self):
        """HAProxy needs the ports that the sites publish. The host has no route to a package mirror, so it is sent the image."""
        directory = self.workstation.parent
        network = call("docker", "network", "create", f"meridian-test-application-{os.getpid()}")
        self.stack.callback(call, "docker", "network", "rm", network)
        subnet = ipaddress.ip_network(call("docker", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", network))
        self.host = Host(directory, f"br-{network[:12]}", ipaddress.ip_interface(f"{subnet[11]}/{subnet.prefixlen}"))
        (directory / "home").mkdir()
        shutil.copytree(ROOT / "docker", self.host.home / "docker")
        self.stack.callback(shutil.rmtree, f"{self.host.home}.docker", ignore_errors=True)
        self.stack.callback(self.host.lose_power)
        self.host.boot()
        self.host.run(f"ip route add default via {subnet[1]}; mount -t tmpfs -o mode=755 tmpfs /srv")
        call("sh", "-ec", with_compose("docker compose -f docker/haproxy.yaml -p meridian-haproxy build"))
        call("sh", "-ec", f"docker save meridian-haproxy | nsenter -t {self.host.pid} -n -m docker load")

    def on_application_host(self, script):
        """It has the workstation's contexts too."""
        command = [
            "nsenter",
            "-t",
            self.host.pid,
            "-n",
            "-m",
            "-p",
            "sh",
            "-ec",
            f"cd {self.host.home}\n{with_compose(script)}",
        ]
        output = call(*command, env=self.environment, merged=True)
        print(f"{time.strftime('%T')}: application$ {script.strip()}\n{output}")
        return output

    def run_haproxy(self, command=None):
        """Step 5. `command` replaces its last line."""
        *files, start = block_with("docker/haproxy.yaml", PAGE).splitlines()
        eventually(lambda: [self.on_application_host("\n".join(files))], TIMEOUT, 1, "all sites answer")
        self.on_application_host(command or start)

    # Observations

    def get(self, site, path, **options):
        url = f"https://{self.addresses[site]}:8443{path}"
        return requests.get(url, verify=self.file(site, "ca.crt"), timeout=30, **options)

    def is_active(self, site):
        with contextlib.suppress(requests.RequestException):
            return self.get(site, "/meridian/v1/namespaces/acme/orders/failover/active").ok

    def active(self):
        (site,) = eventually(lambda: list(filter(self.is_active, SITES)), TIMEOUT, 0.5, "a site is active")
        return site

    def state(self, site):
        token = self.file(site, "admin.token").read_text().strip()
        path = "/meridian/v1/namespaces/acme/orders/failover/auto"
        return self.get(site, path, headers={"Authorization": f"Bearer {token}"}).json()

    @contextlib.contextmanager
    def step(self, title):
        """Afterwards, the application must work, and have received every acknowledged message."""
        since = time.time()
        print(f"\n==== {title}")
        yield
        self.application.await_flow(self.application.sent)
        self.application.await_delivery()
        self.pauses.append(f"{title}: longest pause {self.application.pause(since):.1f} s")
        print(f"==== {self.pauses[-1]}, after {time.time() - since:.0f} s, at a load of {os.getloadavg()[0]:.0f}")

    def check_stored(self):
        """The active site stores each acknowledged message once, and in order."""
        site, acknowledged, stored = self.active(), self.application.acknowledged, []
        token = pulsar.AuthenticationToken(self.file("us", "shop.token").read_text().strip())
        options = {"authentication": token, "tls_trust_certs_file_path": str(self.file(site, "ca.crt"))}
        # Later messages end each partition's reading.
        self.application.await_flow(max(acknowledged))
        with contextlib.closing(pulsar.Client(self.url(site), logger=quiet(), **options)) as client:
            for partition in range(PARTITIONS):
                reader = client.create_reader(f"{TOPIC}-partition-{partition}", pulsar.MessageId.earliest)
                numbers = [-1]
                while numbers[-1] <= max(acknowledged):
                    numbers.append(int(reader.read_next(60_000).partition_key()))
                assert numbers == sorted(set(numbers)), (
                    f"{site} has a duplicate or a wrong order in partition {partition}"
                )
                stored += numbers
        assert not acknowledged - set(stored), f"{site} lacks acknowledged messages"

    # Faults and repairs

    def containers(self, site, service=None):
        labels = [f"project=meridian-site-{site}", *([f"service={service}"] if service else [])]
        return call("docker", "ps", "-q", *(f"--filter=label=com.docker.compose.{label}" for label in labels)).split()

    def kill(self, site):
        # A starved machine can cost the standby its eligibility just after the health check.
        eventually(lambda: other(site) in self.state(site)["eligibleStandbys"], TIMEOUT, 1, "the standby is eligible")
        call("docker", "kill", *self.containers(site))
        eventually(lambda: self.is_active(other(site)), TIMEOUT, 0.5, f"{other(site)} is elected")

    def repair(self, context, finding, advice):
        """Waits until `doctor` shows a finding on a terminal, and pastes the command below a piece of its advice."""

        def find():
            doctor = f"script -qec 'stty cols 100; NO_COLOR=1 meridian doctor --context {context}' /dev/null"
            screen = self.run("workstation", doctor, True, codes=(1,))
            # Text is wrapped, and a command has a line of its own.
            steps = re.findall(r"(.*?)^ {8,}((?:ssh|meridian) [^\n]*)", screen, re.S | re.M)
            commands = [command for text, command in steps if advice in " ".join(text.split())]
            assert finding in " ".join(screen.split()) and commands, screen
            print(screen)
            return commands[0]

        self.run("workstation", eventually(find, TIMEOUT, 2, f"doctor says what to do about {finding!r}"))

    def revive(self, site):
        self.repair(other(site), f"{site} is down", f"Start what is stopped in {site}")

    def reboot(self, site):
        """What systemd runs. Returns the output of the stop."""
        stopped = self.run_unit(site, "ExecStop")
        assert not self.containers(site)
        self.run_unit(site, "ExecStart")
        return stopped

    def run_unit(self, site, key):
        (command,) = re.findall(rf"^{key}=(.*)", (ROOT / "docker/meridian-site@.service").read_text(), re.M)
        return self.run("workstation", f"ssh {site}.example.com {command}")

    def await_health(self):
        for site in SITES:
            self.cli(f"lag --until-ok --max-wait {TIMEOUT}s --context {site}", True)
            eventually(lambda: self.cli(f"doctor --context {site}", True), TIMEOUT, 3, f"doctor passes in {site}")


@contextlib.contextmanager
def guide_mesh(directory):
    with hosts(directory, [*SITES, "ap"], GuideMesh) as mesh, contextlib.ExitStack() as stack:
        stack.callback(lambda: print("", *(f"DRILL {line}" for line in mesh.pauses), sep="\n"))
        mesh.start(stack)
        yield mesh
        mesh.application.finish()
        print(mesh.application)
