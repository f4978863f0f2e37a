"""Each repair of docs/two-sites.md on a site with one host. The drills build on each other."""

import os
import re

from containers import call
from meridian import eventually
from site_hosts import PAGE, block_with


def repair(site, task):
    (command,) = re.findall(rf"^\| {task}[^|]*\| `(.*)` \|", PAGE, re.M)
    return site.run("us", command)


def refused(site, arguments):
    return site.run("us", f"STOP_TIMEOUT=5s docker/site.sh {arguments}", codes=(1, 64), merged=True)


def containers(*services):
    labels = [f"label=com.docker.compose.service={service}" for service in services]
    return [call("docker", "ps", "-aq", "-f", "name=meridian-site-us", "-f", label) for label in labels]


def lose(member, *volumes):
    call("docker", "rm", "-f", *containers(member))
    call("docker", "volume", "rm", *(f"meridian-site-us_{volume}" for volume in volumes))


def test_an_etcd_member_loses_its_volume(site):
    with site.drill("replace an etcd member"):
        lose("etcd-2", "etcd-2")
        site.doctor(1, "etcd-2")
        assert "etcd-1 was not stopped" in refused(site, "replace etcd-1")
        repair(site, "Replace an etcd member")
    with site.drill("defragment etcd"):
        repair(site, "Defragment")


def test_invalid_settings_restart_nothing(site):
    before = containers("etcd-1", "bookie-1", "broker-1", "proxy")
    for role, key in (("broker", "maxProducersPerTopic"), ("bookie", "gcWaitTime"), ("proxy", "consoleEnabled")):
        site.run("us", f"echo {key}=many >site/{role}.env")
        assert f"the {role} settings are invalid" in refused(site, "roll")
        site.run("us", f"rm site/{role}.env")
    assert containers("etcd-1", "bookie-1", "broker-1", "proxy") == before


def test_a_roll_repairs_the_lost_member_first(site):
    with site.drill("roll with a lost etcd volume"):
        lose("etcd-3", "etcd-3")
        assert re.findall(r"(\S+) replaced", site.run("us", "docker/site.sh roll"))[:2] == ["etcd-3", "etcd-1"]


def test_a_bookie_loses_a_volume(site):
    with site.drill("replace a bookie"):
        lose("bookie-2", "ledgers-2")
        site.doctor(1, "bookie-2")
        repair(site, "Replace a bookie")


def test_a_bookie_is_added_on_a_disk_that_then_grows(site, tmp_path):
    def await_state(state):
        listing = "meridian bookie list --context us"
        eventually(lambda: re.search(f"bookie-5.*{state}", site.run("workstation", listing, True)), within=120, every=2)

    call("mount", "-t", "tmpfs", "-o", "size=2g", "tmpfs", tmp_path)
    try:
        (tmp_path / "ledgers").mkdir()
        with site.drill("add a bookie, and enlarge its full volume"):
            site.run("us", block_with("/mnt/disk2", PAGE).replace("/mnt/disk2", str(tmp_path)))
            await_state("writable")
            free = os.statvfs(tmp_path)
            call("fallocate", "-l", free.f_bavail * free.f_frsize - (60 << 20), tmp_path / "filler")
            await_state("read-?only")
            site.doctor(1, "bookie-5")
            call("mount", "-o", "remount,size=8g", tmp_path)
            await_state("writable")
        with site.drill("remove two bookies"):
            repair(site, "Remove a bookie")
            site.run("us", "docker/site.sh remove bookie-5")
        assert not os.listdir(tmp_path / "ledgers")
        call("docker", "volume", "rm", "meridian-site-us_ledgers-5")
    finally:
        call("umount", "--lazy", tmp_path)


def test_brokers_and_proxies_come_and_go(site):
    with site.drill("lose a broker and a proxy"):
        call("docker", "kill", *containers("broker-2", "proxy"))
        site.doctor(1, "broker-2.us.internal:8080 is missing", "proxy is missing")
        repair(site, "Start the members")
    with site.drill("add and remove a broker"):
        assert ":6681" in repair(site, "Add a broker")
        repair(site, "Remove a broker")
    with site.drill("add and remove a proxy"):
        assert ":6653" in repair(site, "Add a proxy")
        repair(site, "Remove a proxy")
    assert "unknown member broker-1" in refused(site, "remove broker-1")
    assert "always has three" in refused(site, "remove etcd-1")


def test_a_space_alarm_does_not_stop_a_roll(site):
    with site.drill("raise etcd's quota during a space alarm"):
        site.run("us", "ETCD_QUOTA_BYTES=16384 docker/site.sh compose up -d --no-deps etcd-3")
        site.doctor(1, "clear-alarm")
        repair(site, "Raise the quota")
        repair(site, "Clear a space alarm")


def test_deleting_the_site_empties_a_volume_on_another_disk(site, tmp_path):
    (tmp_path / "ledgers").mkdir()
    listed = site.run("us", "docker/site.sh members")
    number = next(number for number in range(1, 6) if f"bookie-{number} " not in listed)
    script = block_with("/mnt/disk2", PAGE).replace("/mnt/disk2", str(tmp_path))
    site.run("us", script.replace("ledgers-5", f"ledgers-{number}"))
    site.run("us", "docker/site.sh down && docker/site.sh up")
    site.check_stored()
    assert os.listdir(tmp_path / "ledgers")
    site.run("us", "docker/site.sh down -v")
    assert not os.listdir(tmp_path / "ledgers")
