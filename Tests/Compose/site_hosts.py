"""Hosts on which the commands of the manual run as they are written.

Each host is a directory with its own copy of docker/, and an address of this machine on which only that site publishes its
ports. `ssh` and `scp` are replaced by scripts that work on those directories.
"""

import concurrent.futures
import contextlib
import os
import re
import shutil
import socket
import ssl
import time

import pulsar
import requests

from containers import call, docker_objects, leftovers
from guarded import bearer
from meridian import BINARY
from topology import ROOT

PAGE = (ROOT / "docs/two-sites.md").read_text()
FAILOVER, AUTOMATIC, BACKUP, REBUILD, UPGRADE = (
    (ROOT / f"docs/guides/{name}.md").read_text()
    for name in ("failover", "automatic-failover", "back-up-metadata", "rebuild-a-region", "upgrade")
)
SITES = ("us", "eu")
SSH = '#!/bin/sh\nexport PUBLISH_ADDRESS="$1"\ncd "$HOSTS/$1" && shift && exec sh -c "$*"\n'
SCP = '#!/bin/sh\nexec cp $(printf "%s\\n" "$@" | sed "s|^[0-9.]*:/|/|; s|^\\([0-9.]*\\):|$HOSTS/\\1/|")\n'


def blocks(heading, page=PAGE):
    """The shell blocks of the sections whose heading starts with a pattern, each with the place where it runs."""
    sections = re.findall(rf"^## (?:{heading}).*?(?=^## |\Z)", page, re.S | re.M)
    found = re.findall(r"```sh (\w+)\n(.*?)```", "".join(sections), re.S)
    assert found
    return found


def block_with(text, page):
    """The only unlabelled shell block of a page that contains a text."""
    (script,) = (script for script in re.findall(r"```sh\n(.*?)```", page, re.S) if text in script)
    return script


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

    def run(self, place, script, is_quiet=False, **options):
        """Runs a script on the workstation, or in the checkout on a site's host."""
        for name, address in self.addresses.items():
            script = script.replace(f"{name}.example.com", address)
        command = ["bash", "-ec", script]
        if place != "workstation":
            command = ["ssh", self.addresses[place], f"set -e; cd meridian; {script}"]
        begun = time.monotonic()
        output = call(*command, cwd=self.workstation, env=self.environment, **options)
        if not is_quiet:
            print(f"{time.strftime('%T')}, after {time.monotonic() - begun:.0f} s: {place}$ {script.strip()}\n{output}")
        return output

    def follow(self, heading, page=PAGE):
        return "\n".join(self.run(place, script) for place, script in blocks(heading, page))

    def fail_over(self, situation):
        """The blocks of the failover guide are labelled by situation, and all run on the workstation."""
        scripts = [script for label, script in blocks("", FAILOVER) if label == situation]
        assert scripts
        return self.run("workstation", "".join(scripts))

    def polled_url(self, site):
        """What Java's ControlledClusterFailover gets, with the application's token from `us`."""
        url = f"https://{self.addresses[site]}:8443/meridian/v1/namespaces/acme/orders/failover/service-url"
        shop = bearer(self.file("us", "shop.token").read_text().strip())
        return requests.get(url, headers=shop, verify=self.file(site, "ca.crt"), timeout=30).json()["serviceUrl"]

    def on_both(self, scripts, **options):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda job: self.run(*job, **options), scripts))

    def file(self, site, name):
        return self.workstation / site / name

    def url(self, site):
        return f"pulsar+ssl://{self.addresses[site]}:6651,{self.addresses[site]}:6652"

    def shop(self, site):
        return {
            "authentication": pulsar.AuthenticationToken(self.file(site, "shop.token").read_text().strip()),
            "tls_trust_certs_file_path": str(self.file(site, "ca.crt")),
            "tls_validate_hostname": True,
        }

    def serial_numbers(self):
        """The serial number of the certificate on each Pulsar port."""
        found = set()
        for site in SITES:
            address = self.addresses[site]
            context = ssl.create_default_context(cafile=self.file(site, "ca.crt"))
            for port in (6651, 6652, 6661, 6671):
                with context.wrap_socket(socket.create_connection((address, port), 30), server_hostname=address) as tls:
                    found.add(tls.getpeercert()["serialNumber"])
        return found


@contextlib.contextmanager
def hosts(directory, names, kind=Sites):
    # A network has no data, and one that is stuck can remain from the previous test.
    existing = docker_objects("^meridian-(wan-)?site-", networks=False)
    assert not existing, "a site already exists, and this test would delete its data"
    # No container joins these networks. Their gateways are addresses of this machine that every container can reach.
    networks = {site: f"meridian-test-host-{site}-{os.getpid()}" for site in names}
    addresses = {}
    for site, network in networks.items():
        call("docker", "network", "create", network)
        addresses[site] = call("docker", "network", "inspect", "-f", "{{(index .IPAM.Config 0).Gateway}}", network)
    sites = kind(directory, addresses)
    try:
        yield sites
    finally:
        last = "set +e; s=docker/site.sh; $s compose logs --tail=20; $s compose kill; $s down -v"
        sites.on_both([(site, last) for site in names], codes=(0, 1), merged=True)
        call("docker", "network", "rm", *networks.values())
    assert leftovers("^meridian-(wan-)?site-") == []
