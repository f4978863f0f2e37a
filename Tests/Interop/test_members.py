"""A region notices the loss of each kind of process, and is repaired in place while an application publishes."""

import base64
import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import time

import pytest
import requests

from load import Load
from meridian import BINARY, eventually, free_ports
from processes import Cluster, run

ETCD = ["e0", "e1", "e2"]
QUOTA = 8 << 20


class Site(Cluster):
    """A cluster whose three etcd members start through `meridian etcd run`."""

    def __init__(self, directory):
        self.clients, peers = (dict(zip(ETCD, free_ports(3))) for _ in range(2))
        super().__init__(directory, metadataStoreSessionTimeoutMillis=10_000)
        del self.commands["etcd"]
        self.formed = directory / "formed"
        initial = ",".join(f"{name}=http://127.0.0.1:{port}" for name, port in peers.items())
        members = {}
        for name in ETCD:
            client, peer = self.etcd_url(name), f"http://127.0.0.1:{peers[name]}"
            members[name] = (
                f"{BINARY} etcd run --program={os.environ.get('MERIDIAN_TEST_ETCD', 'etcd')} "
                f"--new-cluster-unless={self.formed} -- --name={name} --data-dir={directory / name} "
                f"--listen-client-urls={client} --advertise-client-urls={client} --listen-peer-urls={peer} "
                f"--initial-advertise-peer-urls={peer} --initial-cluster={initial} --quota-backend-bytes={QUOTA}"
            ).split()
        self.commands = members | {
            name: ["env", "MERIDIAN_WAIT_FOR_ETCD=true", *each] for name, each in self.commands.items()
        }

    metadata = property(lambda self: "etcd://" + ",".join(f"127.0.0.1:{port}" for port in self.clients.values()))

    def etcd_url(self, name):
        return f"http://127.0.0.1:{self.clients[name]}"

    def direct(self, *arguments, code=0):
        return run(*arguments, code=code, MERIDIAN_METADATA_STORE_URL=self.metadata)

    def troubles(self):
        members = json.loads(self.direct("members", "list", "--json"))["members"]
        return {each["name"]: each["state"] for each in members if each["state"] != "up"}

    def settles(self, troubles=()):
        def holds():
            assert self.troubles() == dict(troubles)
            return True

        eventually(holds, within=120, every=0.5)

    def wipe(self, name):
        self.end(name, signal.SIGKILL)
        shutil.rmtree(self.directory / name)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with Site(tmp_path_factory.mktemp("members")) as site:
        site.settles()
        eventually(lambda: run("etcd", "ready", "--url", site.etcd_url("e0"), "--touch", site.formed) == "")
        yield site


@pytest.fixture
def load(site, request):
    with Load(site.url, [f"persistent://public/default/{request.node.name}"]) as load:
        yield load
        site.settles()
        load.flows()
    load.verify(site.url)
    print(f"longest pause: {max(load.waits.values()):.1f} s")


def test_doctor_fails_for_lost_members_and_the_remedies_repair_them(site, load):
    site.proxy("proxy")
    proxy = eventually(
        lambda: next(
            each["name"] for each in site.admin("GET", "/meridian/v1/members")["members"] if each["kind"] == "proxy"
        )
    )
    assert "OK to stop" in site.cli("ok-to-stop", "--each", "etcd", "bookie", "broker", "--wait=30s")
    assert "is running" in site.cli("members", "remove", proxy, code=1)
    site.cli("autorecovery", "disable")
    site.end("proxy", signal.SIGTERM)
    site.wipe("e2")
    site.wipe("bookie-3")
    lost = time.monotonic()
    assert "first repair bookie-3" in site.direct("ok-to-stop", "bookie-1", code=1)
    site.settles(dict.fromkeys([proxy, "e2", "bookie-3"], "missing"))
    assert "first repair e2" in site.direct("ok-to-stop", "e0", code=1)
    assert "already down" in site.direct("ok-to-stop", "e2")
    assert "member e2" in site.direct("etcd", "defragment", code=1)
    assert "no quorum" in site.direct("etcd", "replace", "e0", code=1)
    site.start("bookie-3")
    assert site.running["bookie-3"].wait(60) == 1

    def fails():
        advice = " ".join(row.get("advice", "") for row in json.loads(site.cli("doctor", "--json", code=1)))
        return all(remedy in advice for remedy in ["etcd run", "bookie replace bookie-3", f"members remove {proxy}"])

    eventually(fails, within=120, every=2)
    eventually(
        lambda: {"bookie-3", "etcd e2"}
        <= set(site.admin("GET", "/meridian/v1/console/overview")["regions"][0].get("troubledMembers", [])),
        within=120,
        every=2,
    )
    print(f"doctor failed after {time.monotonic() - lost:.0f} s", site.cli("doctor", code=1), sep="\n")
    site.cli("members", "remove", proxy)
    site.cli("bookie", "replace", "bookie-3", "--confirm=bookie-3")
    site.start("bookie-3")
    site.start("e2")
    site.settles({"bookie-3": "recovering"})
    assert "no readable replica" in site.cli("ok-to-stop", "--each", "bookie", code=1)
    site.cli("autorecovery", "enable")
    site.settles()
    eventually(lambda: site.cli("doctor"), within=60, every=1)


def test_a_member_with_damaged_data_is_replaced(site, load):
    site.end("e1", signal.SIGTERM)
    (site.directory / "e1/member/snap/db").write_bytes(b"damaged")
    eventually(lambda: site.direct("etcd", "replace", "e1"), within=60, every=1)
    site.start("e1")
    site.settles()
    assert (site.directory / "e1/member.replaced/snap/db").read_bytes() == b"damaged"


def test_an_interrupted_replacement_is_reported_and_finished(site):
    members = json.loads(site.direct("etcd", "members", "--json"))["members"]
    site.wipe("e2")
    removal = {"ID": str(int(members[2]["id"], 16))}

    def is_removed():
        answer = requests.post(site.etcd_url("e0") + "/v3/cluster/member/remove", json=removal, timeout=30)
        return answer.ok or "member not found" in answer.text

    eventually(is_removed, within=60, every=1)
    site.settles({"(removed member)": "missing"})
    assert "would lose its quorum" in site.direct("ok-to-stop", "e0", code=1)
    site.start("e2")
    site.settles()


def test_a_bookie_that_does_not_answer_is_reported(site):
    # The bookie keeps its registration, but advertises an address on which it does not listen.
    command = site.commands["bookie-2"]
    for flags, troubles in [(["--host=127.0.0.2", "--bind-address=127.0.0.1"], {"bookie-2": "unreachable"}), ([], {})]:
        site.end("bookie-2", signal.SIGTERM)
        site.commands["bookie-2"] = command + flags
        site.start("bookie-2")
        site.settles(troubles)


def test_one_command_clears_a_space_alarm(site, load):
    def put(size):
        record = {"key": "eA==", "value": base64.b64encode(bytes(size)).decode()}
        return requests.post(site.etcd_url("e0") + "/v3/kv/put", json=record, timeout=30)

    eventually(lambda: "space exceeded" in put(200_000).text, within=60)
    eventually(lambda: "NOSPACE" in site.direct("etcd", "members"))
    eventually(lambda: run("etcd", "ready", "--url", site.etcd_url("e0")) == "")
    assert "OK to stop" in site.direct("ok-to-stop", "e0", "--wait=30s")
    assert site.direct("etcd", "clear-alarm").count("defragmented") == 3
    assert put(QUOTA // 10).ok


@pytest.mark.skipif("MERIDIAN_TEST_ETCD" not in os.environ, reason="needs etcd 3.5 and strace; `make drills` runs it")
def test_sessions_survive_a_stalled_disk_on_the_leader(site, load):
    def leaders():
        members = json.loads(site.direct("etcd", "members", "--json"))["members"]
        return [each["name"] for each in members if each.get("status", {}).get("isLeader")]

    def sessions():
        first, end = (
            base64.b64encode(b"/meridian/records/region/brokers/sessions" + last).decode() for last in (b"/", b"0")
        )
        answer = requests.post(site.etcd_url("e0") + "/v3/kv/range", json={"key": first, "range_end": end}, timeout=30)
        return [each["lease"] for each in answer.json()["kvs"]]

    [leader], before = leaders(), sessions()
    stall = ["strace", "-fqq", "-o/dev/null", "-etrace=fdatasync", "-einject=fdatasync:delay_enter=15s"]
    assert subprocess.run(["timeout", "16", *stall, f"-p{site.running[leader].pid}"]).returncode == 124
    site.settles()
    load.flows()
    assert leaders() != [leader] and sessions() == before and len(before) == 2


def test_a_proxy_listens_on_both_address_families(site):
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        hosts = ["127.0.0.1", "::1"]
    except OSError:
        hosts = ["127.0.0.1"]
    port = site.proxy("dual", "--bind-address=::")[0]
    for host in hosts:
        with socket.create_connection((host, port), timeout=10) as connection:
            assert connection.getpeername()[:2] == (host, port)


def test_an_empty_member_that_may_form_a_cluster_does_not_reuse_its_identity(site):
    def identity():
        members = json.loads(site.direct("etcd", "members", "--json"))["members"]
        return next(each["id"] for each in members if "e0" in each.values())

    old = identity()
    site.formed.unlink()
    site.wipe("e0")
    for name in ("e1", "e2"):
        site.end(name, signal.SIGKILL)
    before = len(site.log("e0"))
    site.start("e0")
    eventually(lambda: "needs a majority of empty members" in site.log("e0")[before:])
    site.start("e1")
    eventually(lambda: "have no quorum" in site.log("e0")[before:], within=60)
    assert not (site.directory / "e0/member").exists()
    site.start("e2")
    eventually(lambda: identity() != old, within=60, every=1)
    site.formed.touch()


@pytest.mark.parametrize(
    "advertised, listened, flags",
    [("http://[::1]", "http://0.0.0.0", []), ("https://127.0.0.1", "https://127.0.0.1", ["--peer-auto-tls"])],
)
def test_empty_members_find_each_other_wherever_etcd_would(tmp_path, advertised, listened, flags):
    if "::" in advertised:
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            pytest.skip("needs IPv6")
    ports = list(free_ports(4))
    members = {"a": ports[:2], "b": ports[2:]}
    initial = ",".join(f"{name}={advertised}:{peer}" for name, (peer, _) in members.items())
    with contextlib.ExitStack() as running:
        for name, (peer, client) in members.items():
            url, log = f"http://127.0.0.1:{client}", tmp_path / f"{name}.log"
            command = (
                f"{BINARY} etcd run --new-cluster -- --name={name} --data-dir={tmp_path / name} "
                f"--listen-client-urls={url} --advertise-client-urls={url} --listen-peer-urls={listened}:{peer} "
                f"--initial-advertise-peer-urls={advertised}:{peer} --initial-cluster={initial}"
            ).split()
            output = running.enter_context(log.open("w"))
            member = running.enter_context(subprocess.Popen(command + flags, stdout=output, stderr=output))
            running.callback(member.kill)
            if name == "a":
                eventually(lambda: "needs a majority of empty members" in log.read_text())
        eventually(lambda: run("etcd", "ready", "--url", url) == "", within=60)


def test_empty_members_form_no_new_cluster(site):
    for name in ("e1", "e2"):
        site.wipe(name)
    site.end("e0", signal.SIGKILL)
    for name in ("e1", "e2"):
        before = len(site.log(name))
        site.start(name)
        eventually(lambda: "neither a first installation nor a restore" in site.log(name)[before:])
    site.start("e0")
    eventually(lambda: "have no quorum" in site.log("e2")[before:], within=60)
    assert site.end("e2", signal.SIGTERM) == 0 and not (site.directory / "e2/member").exists()
