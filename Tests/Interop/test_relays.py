"""Relays between secured regions that each have their own CA and token key."""

import contextlib
import json
import socket
import threading

import pulsar
import pytest

from meridian import eventually
from releases import V0_1_0
from sites import Site, Sites

NAMESPACE = "acme/orders"
TOPIC = f"{NAMESPACE}/created"
ENABLE = ("replication", "enable", NAMESPACE, "--regions", "us,eu,ap")
DISABLE = ("replication", "disable", NAMESPACE)


class Path:
    """A network path to a site's TLS port that can be cut."""

    def __init__(self, site):
        self.target = ("127.0.0.1", int(site.tls_url.rsplit(":", 1)[1]))
        self.server = socket.create_server(("127.0.0.1", 0))
        self.flag = f"--link-url={site.name}=pulsar+ssl://localhost:{self.server.getsockname()[1]}"
        self.is_cut, self.sockets, self.lock = False, [], threading.Lock()
        self.source_ports = []
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError), self.server:
            while True:
                near, _ = self.server.accept()
                far = socket.socket()
                with self.lock:
                    if self.is_cut or far.connect_ex(self.target):
                        near.close()
                        far.close()
                        continue
                    self.sockets += [near, far]
                    self.source_ports.append(far.getsockname()[1])
                for ends in ((near, far), (far, near)):
                    threading.Thread(target=self.copy, args=ends, daemon=True).start()

    @staticmethod
    def copy(source, sink):
        with contextlib.suppress(OSError), source:
            while data := source.recv(65536):
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def cut(self, is_cut=True):
        with self.lock:
            self.is_cut = is_cut
            while is_cut and self.sockets:
                with contextlib.suppress(OSError):
                    self.sockets.pop().shutdown(socket.SHUT_RDWR)

    def close(self):
        self.cut()
        self.server.shutdown(socket.SHUT_RDWR)


@pytest.fixture
def sites(tmp_path):
    with Sites(tmp_path, ("us", "eu", "ap")) as started:
        yield started


@pytest.fixture
def cut(sites):
    """Makes a full mesh with relays. Returns a function that cuts or heals the link between `eu` and another region."""
    paths = {site.name: [Path(site), Path(sites.eu)] for site in (sites.us, sites.ap)}
    sites.run("join", "us", "ap")
    for name, both in paths.items():
        sites.run("join", name, "eu", *(path.flag for path in both))
    sites.run(*ENABLE, "--relay", "--retention", "1d")
    yield lambda name, is_cut=True: [path.cut(is_cut) for path in paths[name]]
    for path in paths["us"] + paths["ap"]:
        path.close()


def publish(site, start, end, **options):
    with contextlib.closing(site.client()) as client:
        producer = client.create_producer(TOPIC)
        for number in range(start, end):
            producer.send(b"%d" % number, **options)


def assert_holds(site, count):
    with contextlib.closing(site.client()) as client:
        reader = client.create_reader(TOPIC, pulsar.MessageId.earliest)
        assert [int(reader.read_next(30_000).data()) for _ in range(count)] == list(range(count))
        assert not reader.has_message_available()


def mesh_lag(site):
    return site.admin("GET", "/meridian/v1/mesh/lag")


def await_link(source, to, **expected):
    def matches():
        (lag,) = [k["lag"] for k in mesh_lag(source)["links"] if (k["from"], k["lag"]["to"]) == (source.name, to)]
        assert {key: lag.get(key) for key in expected} == expected, lag
        return True

    eventually(matches, within=30, every=0.2)


def test_a_hub_relays_between_regions_that_are_not_joined(sites):
    us, eu, ap = sites.all
    sites.run("join", "us", "ap")
    assert "no path between ap and eu" in sites.run(*ENABLE, "--relay", code=1)
    assert "acme" not in us.admin("GET", "tenants")
    sites.run("replication", "enable", NAMESPACE, "--regions", "us,ap", "--relay", "--retention", "1d")
    sites.run("join", "eu", "ap")
    assert "over these links: ap<->eu, ap<->us." in sites.run(*ENABLE)
    assert "nothing to change" in sites.run(*ENABLE, "--dry-run")
    assert list(us.admin("GET", "/meridian/v1/peers")) == ["ap"]
    await_link(us, "eu", state="ok", via=["ap"], isIndirect=True, topics=0)

    publish(us, 0, 20)
    assert_holds(eu, 20)
    # This is the only error after which the Python client gives up a message instead of resending it.
    with pytest.raises(pulsar.ChecksumError):
        publish(us, 99, 100, replication_clusters=["us", "eu"])
    publish(eu, 20, 30)
    assert_holds(us, 30)

    # The report that eu has from us may be older than the relayed link.
    eventually(lambda: "us:eu via ap" in sites.run("lag", "--until-ok", "--ascii", "--context", "eu"))
    assert "us:eu via ap" in sites.run("replication", "status", NAMESPACE)
    assert "path to eu" in eventually(lambda: sites.run("doctor"))
    assert "RELAY FROM" in sites.run("topics", "stats", TOPIC, "--context", "ap")
    up = [line for line in us.call("GET", "/metrics").text.splitlines() if line.startswith("meridian_link_up{")]
    assert len(up) == 1 and '"ap"' in up[0]
    assert 'origin_cluster="us",remote_cluster="eu"} 20' in ap.call("GET", "/metrics").text

    assert "only through relays" in sites.run(*DISABLE, "--relay-only", code=1)
    assert "would have no path" in sites.run("leave", "ap", code=1)
    assert "still uses relays" in sites.run("join", "us", "eu")
    sites.run(*ENABLE)
    sites.run(*DISABLE, "--relay-only")
    status = json.loads(sites.run("replication", "status", NAMESPACE, "--json"))
    assert not any("relay" in region for region in status["regions"])
    publish(us, 30, 40)
    for site in sites.all:
        assert_holds(site, 40)
    sites.run("verify", NAMESPACE)


def test_messages_avoid_a_cut_link_and_return_to_it(sites, cut):
    us, eu, _ = sites.all
    publish(us, 0, 10)
    assert_holds(eu, 10)
    cut("us")
    publish(us, 10, 20)
    assert_holds(eu, 20)
    await_link(us, "eu", state="down", via=["ap"], behindMessages=0, isIndirect=None)
    assert mesh_lag(eu)["losses"] == []
    cut("us", False)
    publish(us, 20, 30)
    await_link(us, "eu", state="ok", via=None, behindMessages=0)
    assert_holds(eu, 30)
    sites.run("verify", NAMESPACE)


def test_survivors_converge_after_the_origin_is_killed(sites, cut):
    us, eu, ap = sites.all
    publish(us, 0, 10)
    assert_holds(eu, 10)
    cut("us")
    cut("ap")
    publish(us, 10, 50)
    assert_holds(ap, 50)
    us.kill()
    assert_holds(eu, 10)
    cut("ap", False)
    assert_holds(eu, 50)
    eventually(lambda: (lag := mesh_lag(eu))["silentSources"] and not lag["losses"], every=0.2)
    sites.run(*DISABLE, "--regions", "us", "--force")
    assert eu.admin("GET", f"namespaces/{NAMESPACE}/relay") == {"links": {"ap": ["eu"], "eu": ["ap"]}}
    sites.run("verify", NAMESPACE, "--exclude", "us")


@V0_1_0.required
def test_an_earlier_release_cannot_be_reached_through_relays(tmp_path):
    old = Site(tmp_path, "ap", auditLogFile=None)
    with Sites(tmp_path) as sites, contextlib.ExitStack() as stack:
        stack.callback(old.stop)
        old.start(binary=V0_1_0.binary)
        sites.add_context("ap", old)
        sites.run("join", "us", "eu")
        assert "region ap runs an earlier release" in sites.run(*ENABLE, "--relay", code=1)


def test_a_refill_passes_a_message_whose_link_was_removed(sites, cut):
    us, eu, _ = sites.all
    publish(us, 0, 1)
    assert_holds(eu, 1)
    cut("us")
    publish(us, 100, 101, replication_clusters=["eu"])
    publish(us, 1, 20)
    publish(us, 101, 102, replication_clusters=["eu"])
    publish(us, 20, 41)
    sites.run("leave", "us", "eu", "--force")
    sites.run(*ENABLE)
    refill = f"replication refill {NAMESPACE} --region eu"
    eventually(lambda: "excludes every relay to eu" in json.dumps(mesh_lag(us)), within=30)
    assert refill in json.dumps(mesh_lag(us))
    assert "some messages were skipped" in sites.run(*refill.split(), "--yes")
    assert_holds(eu, 41)
    gaps = us.admin("GET", f"persistent/{TOPIC}/stats")["replication"]["eu"]["gaps"]
    assert [(gap["reason"], gap["throughEntryId"]) for gap in gaps] == [("skipped", 1), ("skipped", 21)]
    sites.run("lag", "--until-ok", "--max-wait", "30s")
