"""A site with the scripts, secrets and settings of docker/, but with local processes instead of containers."""

import os
import shutil
import subprocess

import requests

from meridian import BINARY, eventually, free_ports
from processes import Processes, run
from topology import ROOT

# Answers the calls that site.sh makes for monitoring: there are no containers, and `run` creates a token.
DOCKER = """#!/bin/bash
[ "$1" = run ] || exit 0
while [ "$1" != tokens ]; do shift; done
exec meridian "${@/#\\/authority/$AUTHORITY}"
"""


class MonitoredSite(Processes):
    """One etcd member with mutual TLS, two bookies, two brokers and the proxies. The operator uses the one named `proxy`."""

    def __init__(self, directory, name, settings="", proxies=("proxy",)):
        super().__init__(directory, bookies=2)
        self.name, self.secrets, self.site = name, directory / "secrets", directory / "site"
        self.ca, self.token = self.secrets / "admin/ca.crt", self.site / "credentials/monitor.token"
        # By service: Pulsar, Pulsar over TLS, admin, and admin over TLS.
        self.ports = {service: free_ports(4) for service in ("broker-1", "broker-2", *proxies)}
        self.targets = {f"{service}:8080": ports[2] for service, ports in self.ports.items()}
        self.targets |= {f"bookie-{number}:8000": port for number, port in enumerate(self.http_ports, 1)}
        self.targets["etcd-1:2381"] = free_ports(1)[0]
        self._prepare()
        self._describe_processes(settings)

    metadata = property(lambda self: f"etcd:https://127.0.0.1:{self.etcd_port}")

    def address(self, service):
        return f"127.0.0.1:{self.ports[service][3]}"

    def script(self, name, *arguments, check=True):
        variables = {"REGION": self.name, "CA_NAME": self.name, "SECRETS": self.secrets, "SITE_DIR": self.site}
        variables |= {"AUTHORITY": self.directory / "authority", "PATH": f"{self.directory}/bin:{os.environ['PATH']}"}
        return subprocess.run(
            [ROOT / "docker" / name, *arguments], env=os.environ | variables, check=check, timeout=120
        )

    def cli(self, *arguments, **options):
        return run(*arguments, "--context", self.name, **options)

    def get(self, path, token=None, service="proxy"):
        headers = {"Authorization": f"Bearer {token.read_text().strip()}"} if token else {}
        return requests.get(f"https://{self.address(service)}{path}", headers=headers, verify=self.ca, timeout=30)

    def await_serving(self):
        admin = self.secrets / "admin/admin.token"
        for service in self.ports:
            eventually(lambda at=service: self.get("/admin/v2/brokers/health", admin, at).ok, within=90, every=0.2)

    def await_health(self):
        """Also adds the operator's context."""
        self.await_serving()
        admin = self.secrets / "admin/admin.token"
        urls = (
            f"--admin-url=https://{self.address('proxy')} --service-url=pulsar+ssl://127.0.0.1:{self.ports['proxy'][1]}"
        )
        run("context", "add", self.name, *urls.split(), "--token-file", admin, "--tls-trust", self.ca)

    def _prepare(self):
        for folder in ("bin", "authority", "site/prometheus"):
            (self.directory / folder).mkdir(parents=True)
        (self.directory / "bin/meridian").symlink_to(os.path.abspath(BINARY))
        (self.directory / "bin/docker").write_text(DOCKER)
        (self.directory / "bin/docker").chmod(0o755)
        (self.site / "site.env").write_text(f"REGION={self.name}\nRUNBOOK_URL=https://wiki.example.com/run?a=1&b=2\n")
        # In the container, the rules are also one level above the generated configuration.
        shutil.copy(ROOT / "docker/observability/prometheus/alerts.yml", self.site)
        self.script("secrets.sh", "once")
        self.script("site.sh", "share-metrics")

    def _config(self, service, source, settings):
        text = source.read_text().replace("/certs/", f"{self.secrets}/{service.split('-')[0]}/")
        text = text.replace("=/data/", f"={self.directory}/{service}-")
        for target, port in self.targets.items():
            text = text.replace(target, f"127.0.0.1:{port}")
        (self.directory / f"{service}.conf").write_text(text + settings)
        return f"--config={self.directory}/{service}.conf"

    def _describe_processes(self, settings):
        client, etcd = f"://127.0.0.1:{self.etcd_port}", self.secrets / "etcd/inside"
        self.commands["etcd"] = [word.replace(f"http{client}", f"https{client}") for word in self.commands["etcd"]]
        self.commands["etcd"] += (
            f"--cert-file={etcd}/etcd.crt --key-file={etcd}/etcd.key --trusted-ca-file={etcd}/ca.crt --client-cert-auth "
            f"--listen-metrics-urls=http://127.0.0.1:{self.targets['etcd-1:2381']}"
        ).split()
        quick = "lostBookieRecoveryDelay=0\n"
        for service in ("bookie-1", "bookie-2"):
            self.commands[service].append(self._config(service, ROOT / "docker/bookie.conf", quick))
        del self.commands["broker"]
        for service, ports in self.ports.items():
            role = service.split("-")[0]
            own, subject = self.secrets / role, self.name if role == "broker" else f"proxy@{self.name}"
            flags = (
                f"--metadata-store-url={self.metadata} --bind-address=127.0.0.1 --pulsar-port={ports[0]} "
                f"--pulsar-tls-port={ports[1]} --admin-port={ports[2]} --admin-tls-port={ports[3]} "
                f"--tls-cert={own}/{subject}.crt --tls-key={own}/{subject}.key --tls-trust={own}/ca.crt "
            )
            if role == "broker":
                flags += f"--cluster={self.name} --advertised-address=127.0.0.1 --data={self.directory}/{service} "
                flags += self._config(service, self.site / "broker-metrics.conf", settings)
            else:
                flags += f"--tls-with-brokers --metadata-trust={own}/inside/ca.crt "
                flags += f"--metadata-cert={own}/inside/proxy.crt --metadata-key={own}/inside/proxy.key"
            self.commands[service] = [BINARY, role, *flags.split()]
