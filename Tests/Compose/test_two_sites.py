"""Runs the commands of docs/two-sites.md as they are written, with an IP address in place of each host name.

Each host is a directory with its own copy of docker/, and an address of this machine on which only that site publishes its
ports. `ssh` and `scp` are replaced by scripts that work on those directories.
"""

import concurrent.futures
import json
import os
import re
import shutil
import socket
import ssl

import pulsar
import pytest
import requests

from containers import call, docker_objects
from guarded import bearer
from load import Load
from meridian import BINARY, eventually
from topology import ROOT

PAGE = (ROOT / "docs/two-sites.md").read_text()
SITES = ("us", "eu")
SSH = '#!/bin/sh\nexport PUBLISH_ADDRESS="$1"\ncd "$HOSTS/$1" && shift && exec sh -c "$*"\n'
SCP = '#!/bin/sh\nexec cp "$1" "$HOSTS/${2%%:*}/${2#*:}" "$3"\n'


def blocks(heading):
    """The shell blocks of the sections whose heading starts with a pattern, each with the place where it runs."""
    sections = re.findall(rf"^## (?:{heading}).*?(?=^## |\Z)", PAGE, re.S | re.M)
    found = re.findall(r"```sh (\w+)\n(.*?)```", "".join(sections), re.S)
    assert found
    return found


class Sites:
    def __init__(self, directory, addresses):
        self.addresses, self.workstation = addresses, directory / "workstation"
        tools = directory / "bin"
        for place in (tools, self.workstation):
            place.mkdir()
        (tools / "meridian").symlink_to(os.path.abspath(BINARY))
        for name, script in (("ssh", SSH), ("scp", SCP)):
            (tools / name).write_text(script)
            (tools / name).chmod(0o755)
        for address in addresses.values():
            shutil.copytree(ROOT / "docker", directory / address / "meridian/docker")
        self.environment = {
            **os.environ,
            "PATH": f"{tools}:{os.environ['PATH']}",
            "HOSTS": str(directory),
            "XDG_CONFIG_HOME": str(self.workstation / ".config"),
        }

    def run(self, place, script, **options):
        """Runs a script on the workstation, or in the checkout on a site's host."""
        for name, address in self.addresses.items():
            script = script.replace(f"{name}.example.com", address)
        command = ["bash", "-ec", script]
        if place != "workstation":
            command = ["ssh", self.addresses[place], f"set -e; cd meridian; {script}"]
        output = call(*command, cwd=self.workstation, env=self.environment, **options)
        print(f"{place}$ {script.strip()}\n{output}")
        return output

    def follow(self, heading):
        return "\n".join(self.run(place, script) for place, script in blocks(heading))

    def on_both(self, scripts, **options):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda job: self.run(*job, **options), scripts))

    def file(self, site, name):
        return self.workstation / site / name

    def url(self, site):
        return f"pulsar+ssl://{self.addresses[site]}:6651"

    def shop(self, site):
        return {
            "authentication": pulsar.AuthenticationToken(self.file(site, "shop.token").read_text().strip()),
            "tls_trust_certs_file_path": str(self.file(site, "ca.crt")),
            "tls_validate_hostname": True,
        }

    def serial_numbers(self):
        """The serial number of the certificate on each Pulsar port."""
        found = set()
        for site, address in self.addresses.items():
            context = ssl.create_default_context(cafile=self.file(site, "ca.crt"))
            for port in (6651, 6661, 6671):
                with context.wrap_socket(socket.create_connection((address, port), 30), server_hostname=address) as tls:
                    found.add(tls.getpeercert()["serialNumber"])
        return found


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    assert not docker_objects("^meridian-(wan-)?site-"), "a site already exists, and this test would delete its data"
    # No container joins these networks. Their gateways are addresses of this machine that every container can reach.
    networks = {site: f"meridian-test-host-{site}-{os.getpid()}" for site in SITES}
    addresses = {}
    for site, network in networks.items():
        call("docker", "network", "create", network)
        addresses[site] = call("docker", "network", "inspect", "-f", "{{(index .IPAM.Config 0).Gateway}}", network)
    sites = Sites(tmp_path_factory.mktemp("sites"), addresses)
    try:
        sites.on_both(blocks(r"1\."))
        sites.follow(r"[23]\.")
        yield sites
    finally:
        last = "set +e; s=docker/site.sh; $s compose logs --tail=40 broker-1 broker-2; $s compose kill; $s down -v"
        sites.on_both([(site, last) for site in SITES], codes=(0, 1))
        call("docker", "network", "rm", *networks.values())
    assert docker_objects("^meridian-(wan-)?site-") == []


def test_the_page_needs_at_most_five_commands_per_site_and_two_more():
    def count(heading):
        return sum(len(script.replace("\\\n", "").splitlines()) for _, script in blocks(heading))

    assert count(r"[12]\.") <= 5 * len(SITES) and count(r"3\.") <= 2


def test_the_sites_share_nothing_and_publish_only_the_listed_ports(sites):
    listed = {port for row in re.findall(r"^\| (\d[\d, ]*) \|", PAGE, re.M) for port in row.split(", ")}
    used = []
    for site in SITES:
        names = call("docker", "ps", "-q", "-f", f"label=com.docker.compose.project=meridian-site-{site}").split()
        containers = json.loads(call("docker", "inspect", *names))
        bindings = [one["HostConfig"]["PortBindings"] or {} for one in containers]
        assert {host["HostPort"] for ports in bindings for hosts in ports.values() for host in hosts} == listed
        used.append(
            {mount["Source"] for one in containers for mount in one["Mounts"]}
            | {network for one in containers for network in one["NetworkSettings"]["Networks"]}
        )
    assert used[0] & used[1] == {"none"}

    def status(site, headers):
        url = f"https://{sites.addresses[site]}:8443/admin/v2/tenants"
        return requests.get(url, headers=headers, verify=sites.file(site, "ca.crt"), timeout=30).status_code

    admin_of_us = bearer(sites.file("us", "admin.token").read_text().strip())
    assert [status("us", admin_of_us), status("eu", admin_of_us), status("us", {})] == [200, 401, 401]


def test_replication_survives_renewal_failures_and_an_upgrade(sites):
    assert "order 1" in sites.follow("Verify").splitlines()
    for site in SITES:
        assert "1440" in sites.run("workstation", f"meridian namespaces get-retention acme/orders --context {site}")
    sites.run("workstation", "meridian namespaces set-deduplication acme/orders --enable --context us")
    deduplication = "meridian namespaces get-deduplication acme/orders --context eu"
    eventually(lambda: "true" in sites.run("workstation", deduplication), what="the policy is synced")

    def load(site):
        topics = [f"persistent://acme/orders/{site}-{number}" for number in range(4)]
        return Load(sites.url(site), topics, **sites.shop(site))

    with load("us") as us, load("eu") as eu:
        before = sites.serial_numbers()
        sites.follow("Renew")
        eventually(lambda: not sites.serial_numbers() & before, within=60, every=0.5, what="certificates are reloaded")
        # From here on every link needs a new handshake, with the new certificates.
        sites.run("eu", "docker/site.sh compose restart broker-1")
        sites.run("us", "docker/site.sh compose kill etcd-1 bookie-2 broker-1")
        us.flows()
        assert "already running" in sites.run("us", "docker/site.sh up")
        sites.run("us", "docker/site.sh roll")
        us.flows()
        eu.flows()
    for site in SITES:
        for sent in (us, eu):
            sent.verify(sites.url(site), **sites.shop(site))

    lag = eventually(lambda: sites.run("workstation", "meridian lag --ascii --context eu"), within=60, every=1)
    assert "us:eu" in lag and "eu:us" in lag
    for site in SITES:
        eventually(lambda: sites.run("workstation", f"meridian doctor --context {site}"), within=120, every=1)
    sites.on_both([(site, "docker/site.sh meridian doctor") for site in SITES])
