"""`meridian lag`, `doctor` and `accept-loss` against secured regions that are distant, frozen, killed and rebuilt."""

import contextlib
import json
import os
import queue
import shutil
import signal
import socket
import subprocess
import threading
import time

import pytest
import requests

from guarded import Guarded, bearer, token, with_tokens
from meridian import BINARY, Region, eventually, free_ports, freeze
from processes import Cluster
from releases import V0_1_0
from verification import differences, verify

NAMES = ("us", "eu", "ap")
SECURED = with_tokens() | {"observerRoles": "watcher", "replicatorRoles": "us=us,eu=eu,ap=ap"}


def meridian(*arguments, role="root", **variables):
    variables = {"MERIDIAN_TOKEN": token(role), "LANG": "C.UTF-8"} | variables
    return subprocess.run(
        [BINARY, *map(str, arguments)], capture_output=True, text=True, timeout=90, env=os.environ | variables
    )


def at(*regions):
    return [f"--admin-url={getattr(region, 'admin_url', region)}" for region in regions]


def lag(*arguments, **options):
    return json.loads(meridian("lag", "--json", *arguments, **options).stdout)


def until(check, *arguments):
    """The first lag document for which `check` holds."""

    def attempt():
        document = lag(*arguments)
        assert check(document), json.dumps(document)
        return document

    return eventually(attempt, within=60, every=0.2)


def current_links(document):
    return {(link["from"], link["lag"]["to"]) for link in document["links"] if link["isCurrent"]}


def losses(document):
    return {(loss["missingIn"], loss["heldBy"]): loss.get("messages") for loss in document["losses"]}


def doctor(*arguments, **options):
    ended = meridian("doctor", "--json", *arguments, **options)
    findings = json.loads(ended.stdout)
    assert ended.returncode == any("advice" in finding for finding in findings)
    return [finding for finding in findings if finding["status"] != "ok"]


@contextlib.contextmanager
def delayed(port, round_trip):
    """A loopback port that forwards to `port` with a delay in each direction."""
    listener = socket.create_server(("127.0.0.1", 0))

    def read(source, pending):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                pending.put((time.monotonic() + round_trip / 2, data))
        pending.put(None)

    def write(pending, sink):
        with contextlib.suppress(OSError):
            while item := pending.get():
                time.sleep(max(0, item[0] - time.monotonic()))
                sink.sendall(item[1])
            sink.shutdown(socket.SHUT_WR)

    def accept():
        with contextlib.suppress(OSError):
            while True:
                client = listener.accept()[0]
                server = socket.create_connection(("127.0.0.1", port))
                for source, sink in [(client, server), (server, client)]:
                    pending = queue.Queue()
                    threading.Thread(target=read, args=(source, pending), daemon=True).start()
                    threading.Thread(target=write, args=(pending, sink), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    with listener:
        yield listener.getsockname()[1]
        listener.shutdown(socket.SHUT_RDWR)


def replicate(region, others, namespace="acme/orders"):
    """Makes one region send the namespace to the others."""
    for other in others:
        region.cli(
            f"clusters create {other.name} --url {other.admin_url} --broker-url-secure {other.tls_url}",
            f"--tls-trust-certs-filepath={other.ca}",
            "--auth-plugin=token",
            f"--auth-parameters={token(region.name)}",
        )
    names = ",".join(each.name for each in [region, *others])
    region.cli(f"tenants create acme --allowed-clusters {names}")
    region.cli(f"namespaces create {namespace} --clusters {names}")
    for name in NAMES:
        region.cli(f"namespaces grant-permission {namespace} --role {name} --actions produce")


def produce(region, count, *flags):
    ended = meridian("produce", "acme/orders/t", *["m"] * count, "--no-batching", "--service-url", region.url, *flags)
    assert ended.returncode == 0, ended.stderr


@pytest.fixture(scope="module", autouse=True)
def private_cache(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_CACHE_HOME", str(tmp_path_factory.mktemp("cache")))
        yield


@contextlib.contextmanager
def secured(directory, names):
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Guarded(directory, name, **SECURED)) for name in names]


@pytest.fixture(scope="module")
def regions(tmp_path_factory):
    """Three regions that replicate acme/orders to each other. The last test that uses them rebuilds us."""
    with secured(tmp_path_factory.mktemp("lag"), NAMES) as regions:
        for region in regions:
            replicate(region, [other for other in regions if other is not region])
        produce(regions[0], 10)
        until(lambda document: document["verdict"] == "OK" and len(current_links(document)) == 6, *at(regions[0]))
        yield regions


def test_one_address_answers_for_the_mesh_to_observers_only(regions):
    us = regions[0]
    document = us.get("/meridian/v1/mesh/lag", token("watcher")).json()
    assert len(current_links(document)) == 6
    relayed = [region for region in document["regions"] if region["name"] != "us"]
    assert [region["via"] for region in relayed] == ["us", "us"]
    assert all(0 < region["ageSeconds"] <= 6 for region in relayed)
    for path in ("lag", "reports"):
        assert us.get(f"/meridian/v1/mesh/{path}", token("app")).status_code == 403
        assert requests.get(f"{us.admin_url}/meridian/v1/mesh/{path}", timeout=10).status_code == 401
    for variables, status in [({"role": "app"}, 403), ({"MERIDIAN_TOKEN": token("root", secret=b"x" * 32)}, 401)]:
        ended = meridian("lag", *at(us), **variables)
        assert ended.returncode == 3 and f"HTTP {status}" in ended.stdout and "does not answer" not in ended.stdout


def test_a_region_that_refuses_is_shown_through_its_neighbour(regions, tmp_path):
    us, eu, _ = regions
    for region, secret in [(us, token("watcher")), (eu, token("root", secret=b"x" * 32))]:
        (tmp_path / region.name).write_text(secret)
        add = ["context", "add", region.name, *at(region), "--token-file", tmp_path / region.name]
        assert meridian(*add, XDG_CONFIG_HOME=str(tmp_path)).returncode == 0
    document = lag("--context=us", "--context=eu", XDG_CONFIG_HOME=str(tmp_path), MERIDIAN_TOKEN="")
    refused = document["regions"][1]
    assert (refused["name"], refused["answered"], refused["httpStatus"], refused["via"]) == ("eu", False, 401, "us")
    assert len(current_links(document)) == 6


def test_a_distant_region_is_read_over_tls(regions):
    us = regions[0]
    with delayed(us.settings["webServicePortTls"], 0.22) as port:
        address = f"https://localhost:{port}"
        assert len(current_links(lag(*at(address), MERIDIAN_TLS_TRUST=us.ca))) == 6
        ended = meridian("lag", *at(address), "--timeout=200ms", MERIDIAN_TLS_TRUST=us.ca)
        assert ended.returncode == 3 and "no answer within 0.20s" in ended.stdout


def test_notices_change_no_exit_code_unless_strict(regions):
    us, eu, _ = regions
    assert eventually(lambda: doctor(*at(*regions)) == [])
    eu.cli("namespaces set-retention acme/orders --time 0 --size 0")
    try:
        document = until(lambda document: document["retentionNotices"], *at(us))
        assert document["retentionNotices"] == [{"namespace": "acme/orders", "region": "eu"}]
        ended = meridian("lag", *at(us), "--until-ok", "--max-wait=30s")
        remedy = "meridian namespaces set-retention acme/orders --time 1d --size 10G --"
        assert ended.returncode == 0 and remedy in ended.stdout
        assert meridian("lag", *at(us), "--strict", "--until-ok", "--max-wait=500ms").returncode == 1
        notices = {finding["check"]: finding for finding in doctor(*at(*regions))}
        assert {check: finding["status"] for check, finding in notices.items()} == {
            "retention": "notice",
            "policy drift": "notice",
        }
        assert "us: not set" in notices["policy drift"]["found"]
        assert "policy drift" in [finding["check"] for finding in doctor(*at(us), role="watcher")]
        assert meridian("doctor", "--strict", *at(eu)).returncode == 1
    finally:
        eu.cli("namespaces remove-retention acme/orders")


def test_a_lost_and_then_rebuilt_region_is_not_ok_until_the_loss_is_accepted(regions):
    us, eu, ap = regions

    def is_complete_in_ap():
        contacts = ap.get("/meridian/v1/mesh/reports").json()["local"]["contacts"]
        return any(each["origin"]["region"] == "us" and each["completeThroughMs"]["acme/orders"] for each in contacts)

    # A region saves what it has heard only periodically, and when it stops.
    eventually(is_complete_in_ap, within=60)
    ap.stop()
    produce(us, 50)
    produce(us, 7, "--replicate-to=eu")
    until(lambda document: document["links"][0]["lag"].get("behindMessages") == 0, *at(us), "--link=us:eu")
    until(lambda document: document["links"][0]["lag"].get("behindMessages", 0) >= 50, *at(eu), "--link=us:ap")
    us.kill()
    ap.__enter__()

    document = until(lambda document: losses(document) == {("ap", "eu"): 50}, *at(eu))
    assert document["verdict"] != "OK"
    assert all(link["isLowerBound"] for link in document["links"] if link["from"] == "us")
    sources = {source["to"]: source for source in document["silentSources"]}
    assert sources["ap"]["completeThroughMs"] < sources["eu"]["newestMessageMs"], "ap remembers it after its restart"
    screen = meridian("lag", *at(eu)).stdout
    assert "eu last heard from us" in screen and "lower bound" in screen and "If us fails now" not in screen

    shutil.rmtree(us.directory / "data")
    us.__enter__()
    replicate(us, [eu, ap])
    missing = {("us", "eu"): 67, ("us", "ap"): 10, ("ap", "eu"): 50}
    until(lambda document: losses(document) == missing and document["verdict"] == "WARN", *at(us))
    assert "lost messages" in [finding["check"] for finding in doctor(*at(us)) if finding["status"] == "fail"]

    accept = ("accept-loss", "us", "--missing-in=ap")
    refusal = meridian("accept-loss", "us", "--confirm=us", *at(eu)).stderr
    assert "meridian replication refill acme/orders --region ap" in refusal and "--lost" not in refusal
    assert "--confirm us" in meridian(*accept, *at(eu)).stderr
    assert "no message loss" in meridian("accept-loss", "eu", "--confirm=eu", *at(eu)).stderr
    assert "403" in meridian(*accept, "--confirm=us", *at(eu), role="watcher").stderr
    running = {"origin": {"region": "us", "incarnation": us.get("/meridian/v1/lag").json()["incarnation"]}}
    url = f"{us.admin_url}/meridian/v1/mesh/accepted-losses"
    assert requests.post(url, json=running | {"throughMs": 1}, headers=bearer(token("root"))).status_code == 409
    assert meridian(*accept, "--confirm=us", *at(eu)).returncode == 0
    accepted = "accepted message loss from region us"
    eventually(lambda: any(accepted in line.get("detail", "") for line in eu.audited(role="root")))
    eu.kill()
    eu.__enter__()
    assert eu.get("/meridian/v1/mesh/reports").json()["local"]["acceptedLosses"][0]["acceptedBy"] == "root"
    assert meridian("lag", *at(ap), "--until-ok", "--max-wait=60s").returncode == 0
    # Accepting the loss does not make the regions equal.
    report = verify("acme/orders", *at(*regions), expect="different", MERIDIAN_TOKEN=token("root"))
    assert differences(report) == {("us", "missing"): 67, ("ap", "missing"): 50}


def test_the_destination_of_one_way_replication_knows_its_source(tmp_path):
    with secured(tmp_path, ["us", "eu"]) as (us, eu):
        replicate(eu, [])
        replicate(us, [eu])
        produce(us, 3)
        until(lambda document: current_links(document) == {("us", "eu")} and document["namespaces"], *at(eu))
        assert "one-sided replication" in [finding["check"] for finding in doctor(*at(eu))]
        until(lambda document: document["links"][0]["lag"].get("behindMessages") == 0, *at(eu))
        freeze(us.process.pid)
        try:
            started = time.monotonic()
            document = lag(*at(us, eu), "--timeout=1s")
            assert document["verdict"] == "UNKNOWN" and time.monotonic() - started < 5
        finally:
            us.kill()
        eu.stop()
        eu.__enter__()
        shutil.rmtree(us.directory / "data")
        us.__enter__()
        replicate(us, [eu])
        until(lambda document: losses(document) == {("us", "eu"): 3}, *at(eu))
        eu.cli("topics delete acme/orders/t --force")
        until(lambda document: document["verdict"] == "OK", *at(eu))


def test_a_frozen_broker_does_not_hide_its_region(tmp_path):
    with Cluster(tmp_path, metadataStoreSessionTimeoutMillis=30_000) as cluster:
        freeze(cluster.running[0].pid)
        try:
            document = lag(*at("http://" + ",".join(cluster.names)))
        finally:
            os.kill(cluster.running[0].pid, signal.SIGCONT)
        assert [(region["name"], region["answered"]) for region in document["regions"]] == [("us", True)]


def test_doctor_fails_for_an_address_that_the_region_itself_cannot_reach(tmp_path):
    region = Region(tmp_path)
    region.start(f"--advertised-listeners=wrong:pulsar://127.0.0.1:{free_ports(1)[0]}")
    try:
        (fault,) = doctor(*at(region))
        assert (fault["check"], fault["status"]) == ("names and ports", "fail")
        assert "inside the region" in fault["found"]
    finally:
        region.stop()


@V0_1_0.required
def test_a_region_of_the_previous_release_is_asked_directly(tmp_path):
    us, eu = Guarded(tmp_path, "us", **SECURED), Guarded(tmp_path, "eu", **SECURED)
    with us, contextlib.ExitStack() as stack:
        stack.callback(eu.start(f"--config={eu.directory}/conf", binary=V0_1_0.binary).stop)
        replicate(us, [eu])
        replicate(eu, [us])
        produce(eu, 1)
        eventually(lambda: json.loads(us.cli("topics stats acme/orders/t --json"))["msgInCounter"] == 1, within=60)
        until(lambda document: document["verdict"] == "OK" and len(current_links(document)) == 2, *at(us, eu))
        alone = lag(*at(us))
        assert (alone["verdict"], current_links(alone)) == ("OK", {("us", "eu")})
