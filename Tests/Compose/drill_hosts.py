"""A site on three hosts. Each host has its own network, mount and process namespaces, and its own Docker engine.

`ssh` and `scp` are replaced by scripts that enter those namespaces.
"""

import contextlib
import ipaddress
import os
import shutil
import ssl

import pytest

from containers import IMAGE, call
from site_drills import DrillSite
from engines import Host
from meridian import eventually
from site_hosts import blocks

SSH = """#!/bin/sh
while [ "$1" = -o ]; do shift 2; done
pid=$(cat "$HOSTS/$1.pid" 2>/dev/null) || { echo "ssh: no route to host $1" >&2; exit 255; }
shift
proc=/proc; [ ! -d /run/proc ] || proc=/run/proc
exec nsenter --net="$proc/$pid/ns/net" --mount="$proc/$pid/ns/mnt" \\
  env -i PATH="$PATH" HOSTS="$HOSTS" sh -c "cd $HOSTS/home; $*"
"""
SCP = '#!/bin/sh\nexec ssh "${2%%:*}" cp -r "${2#*:}" "$PWD/$3"\n'


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    directory = tmp_path_factory.mktemp("hosts")
    (directory / "home").mkdir()
    with contextlib.ExitStack() as stack:
        network = call("docker", "network", "create", f"meridian-test-hosts-{os.getpid()}")
        stack.callback(call, "docker", "network", "rm", network)
        subnet = ipaddress.ip_network(call("docker", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", network))
        addresses = {name: str(subnet[number]) for number, name in enumerate(("us", "us2", "us3", "us4"), 11)}
        site = DrillSite(directory, addresses)
        (directory / "bin/ssh").write_text(SSH)
        (directory / "bin/scp").write_text(SCP)
        site.hosts = {}
        for name, address in addresses.items():
            host = Host(directory, f"br-{network[:12]}", ipaddress.ip_interface(f"{address}/{subnet.prefixlen}"))
            if name != "us":
                shutil.rmtree(host.home / "meridian")
            stack.callback(shutil.rmtree, f"{host.home}.docker", ignore_errors=True)
            stack.callback(host.lose_power)
            host.boot()
            site.hosts[name] = host
        site.run("workstation", f"docker save {IMAGE} | ssh us.example.com docker load")
        site.start(f"MERIDIAN_IMAGE={IMAGE} HEALTH_INTERVAL=120s")
        yield site


def test_a_running_site_is_spread(site):
    with site.drill("add two hosts"):
        printed = site.run(*blocks("Spread")[0])
    assert "survives the loss of any one host" in printed
    site.connect(printed)


def test_certificates_are_renewed_on_every_host(site):
    def served(*ports):
        return {ssl.get_server_certificate((site.addresses[host], port), timeout=30) for host, port in ports}

    def replaced(ports, place, script):
        before = served(*ports)
        site.run(place, script)
        eventually(lambda: not served(*ports) & before, within=90, every=1, what="the certificates are reloaded")

    proxies = [("us", 6651), ("us2", 6653), ("us3", 6654)]
    with site.drill("renew the certificates of three hosts"):
        replaced(proxies, "us2", "docker/site.sh renew")
        # A host also renews by itself, in the daily check that a restart of the service brings forward.
        expiring = "certs issue proxy@us --dir /authority --output /secrets/proxy --ip us3.example.com --days 5"
        replaced(proxies[2:], "us3", f"docker/site.sh compose run --rm -T certs {expiring}")
        replaced(proxies[2:], "us3", "docker/site.sh compose restart renewal")


def test_a_host_returns_after_a_power_failure(site):
    with site.drill("lose a host that returns") as application:
        site.hosts["us3"].lose_power()
        application.flows()
        assert "failed to reach" in site.run("us", "docker/site.sh roll", codes=(1,), merged=True)
        site.run("us", "docker/site.sh up")
        site.hosts["us3"].boot()
        assert "has newer settings" in site.run("us3", "docker/site.sh up", codes=(1,), merged=True)
        site.run("us", "docker/site.sh up")


def test_the_first_host_is_lost_permanently(site):
    with site.drill("lose the first host") as application:
        site.hosts["us"].lose_power()
        application.flows()
        site.check_stored()
        site.doctor(1, "etcd-1", "bookie-4")
        site.connect(site.run(*blocks("Spread")[1]))


def test_the_site_is_restored_and_deleted_from_any_host(site):
    site.run("us4", "docker/site.sh backup ../us.backup; docker/site.sh down")
    for host in ("us2", "us3", "us4"):
        site.run(host, "docker volume rm --force " + " ".join(f"meridian-site-us_etcd-{n}" for n in (1, 2, 3)))
    site.run("us4", "docker/site.sh restore ../us.backup --metadata")
    site.check_stored()
    site.run("us3", "docker/site.sh down -v")
    for host in ("us2", "us3", "us4"):
        assert site.run(host, "docker ps -aq; docker volume ls -q -f name=meridian; ls site") == ""
