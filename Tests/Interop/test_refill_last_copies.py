"""`refill --replace` deletes no last copy of a message without a warning."""

import contextlib
import os
import pty
import subprocess

import pytest
from meridian import BINARY, eventually
from sites import Sites

NAMESPACE = "acme/orders"
TOPIC = f"{NAMESPACE}/t"
PATH = f"persistent/{TOPIC}"
REPLACE = ("replication", "refill", TOPIC, "--region=eu", "--replace")
WARNING = "no source can send"


@pytest.fixture
def sites(tmp_path):
    with Sites(tmp_path, ("us", "eu")) as sites:
        yield sites


def publish(site, count):
    with contextlib.closing(site.client()) as client:
        producer = client.create_producer(TOPIC, batching_enabled=False)
        for number in range(count):
            producer.send(b"%d" % number)


def entries(site):
    return site.admin("GET", f"{PATH}/internalStats")["numberOfEntries"]


def retain(site, limit):
    site.admin(
        "POST", f"namespaces/{NAMESPACE}/retention", {"retentionTimeInMinutes": limit, "retentionSizeInMB": limit}
    )


def plan(sites):
    return " ".join(sites.run(*REPLACE, "--dry-run").split())


def test_the_plan_warns_of_messages_from_before_the_regions_were_joined(sites):
    for name, site, count in (("us", sites.us, 20), ("eu", sites.eu, 5)):
        site.admin("PUT", "tenants/acme", {"allowedClusters": [name]})
        site.admin("PUT", f"namespaces/{NAMESPACE}", {"replication_clusters": [name]})
        retain(site, -1)
        publish(site, count)
    sites.run("replication", "enable", NAMESPACE, "--regions=us,eu", "--start-at=latest")
    for origin, name, other in ((sites.us, "eu", sites.eu), (sites.eu, "us", sites.us)):
        eventually(lambda o=origin, n=name: o.admin("GET", f"{PATH}/stats")["replication"][n]["connected"])
        expected = entries(other) + 2
        publish(origin, 2)
        eventually(lambda o=other, e=expected: entries(o) == e)
    assert (entries(sites.us), entries(sites.eu)) == (24, 9)
    assert WARNING in plan(sites)


def test_a_trim_during_the_confirmation_keeps_the_copy(sites):
    sites.run("replication", "enable", NAMESPACE, "--regions=us,eu", "--retention=1d")
    sites.eu.admin("PUT", f"{PATH}/subscription/local")
    publish(sites.us, 5)
    eventually(lambda: entries(sites.eu) == 5)
    assert WARNING not in plan(sites)

    def trim():
        sites.us.admin("PUT", f"{PATH}/unload")
        sites.us.admin("POST", f"{PATH}/trim")
        return entries(sites.us) == 0

    screen, terminal = pty.openpty()
    environment = os.environ | sites.environment
    with subprocess.Popen(
        [BINARY, *REPLACE], stdin=terminal, stdout=terminal, stderr=terminal, env=environment
    ) as process:
        os.close(terminal)
        try:
            shown = b""
            while b"to continue:" not in shown:
                shown += os.read(screen, 4096)
            retain(sites.us, 0)
            eventually(trim, 30, 0.5)
            os.write(screen, b"eu\n")
            # The read fails when the command has closed its terminal.
            with contextlib.suppress(OSError):
                while part := os.read(screen, 4096):
                    shown += part
            assert process.wait(30) == 1
        finally:
            process.kill()
            os.close(screen)
    assert b"changed since the plan" in b" ".join(shown.split())
    assert entries(sites.eu) == 5
    publish(sites.eu, 1)
    assert WARNING in plan(sites)
