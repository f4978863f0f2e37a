"""Link compression between secured regions, and what a broker accepts as compressed frames."""

import contextlib
import json
import re
import ssl
import struct

import pulsar
import pytest

import wire
from meridian import eventually
from processes import run
from sites import Sites

NAMESPACE = "acme/orders"
COMPRESSION = 1 << 62


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("compression")) as sites:
        sites.run("join", "us", "eu", "--namespace", NAMESPACE)
        # A region that the tests play themselves.
        run("certs", "issue", "ap", "--dir", sites.us.authority, "--output", sites.us.directory / "ap")
        yield sites


def wire_bytes(site):
    return sum(map(float, re.findall(r"meridian_link_wire_bytes_total{.*} (\S+)", site.call("GET", "/metrics").text)))


@pytest.mark.parametrize("domain", ["persistent", "non-persistent"])
def test_the_policy_and_the_setting_apply_to_open_streams(sites, domain):
    topic = f"{domain}://{NAMESPACE}/events"
    payloads = [json.dumps([{"order": n, "state": "paid"}] * size).encode() for n, size in enumerate([50, 900] * 3)]

    def cli(*arguments, code=0):
        return sites.run(*arguments, "--context", "us", code=code)

    def share():
        before = wire_bytes(sites.us)
        for payload in payloads:
            producer.send(payload)
        assert [consumer.receive(20_000).data() for _ in payloads] == payloads
        return (wire_bytes(sites.us) - before) / sum(map(len, payloads))

    with contextlib.closing(sites.us.client()) as us, contextlib.closing(sites.eu.client()) as eu:
        consumer = eu.subscribe(topic, "s", initial_position=pulsar.InitialPosition.Earliest)
        producer = us.create_producer(topic)
        assert 0 < share() < 0.1
        cli("namespaces", "set-link-compression", NAMESPACE, "--disable")
        assert "false" in cli("namespaces", "get-link-compression", NAMESPACE)
        assert share() > 1
        cli("namespaces", "remove-link-compression", NAMESPACE)
        assert share() < 0.1
        setting = ("brokers", "update-dynamic-config", "--config", "linkCompression", "--value")
        assert "expected auto, off, or a level from 1 to 19" in cli(*setting, "20", code=1)
        cli(*setting, "off")
        eventually(lambda: share() > 1)
        cli(*setting, "9")
        eventually(lambda: share() < 0.1)


def compressed(frame):
    """Begins a zstd stream with a raw block, and writes the frame's trailing zeros as run-length blocks."""
    head = frame.rstrip(b"\0")
    data = bytes.fromhex("28b52ffd0048") + (len(head) << 3).to_bytes(3, "little") + head
    for left in range(len(frame) - len(head), 0, -65536):
        data += (min(left, 65536) << 3 | 2).to_bytes(3, "little") + b"\0"
    return wire.sized(struct.pack(">IBBI", 0, 0, 0, len(frame)) + data)


def connect(site, region, capabilities):
    """With the certificate of ap, and a superuser's token."""
    context = ssl.create_default_context(cafile=site.ca)
    context.load_cert_chain(site.directory / "ap/ap.crt", site.directory / "ap/ap.key")
    link = wire.Wire(site.tls_port)
    link.socket = context.wrap_socket(link.socket, server_hostname="localhost")
    features = {1000: {1: region, 2: 1, 3: 2, 4: capabilities}} if region else {}
    greeting = wire.frame(wire.CONNECT, {1: "test", 3: site.token("admin"), 4: 21, 5: "token", 10: features})
    assert link.ask(greeting)[0] == wire.CONNECTED
    return contextlib.closing(link)


def answer(link):
    """Skips the signals that a link gets once per second."""
    return next(kind for kind, _ in (link.answer() for _ in range(30)) if kind != wire.PONG)


OPEN_PRODUCER = wire.frame(wire.PRODUCER, {1: "persistent://public/default/large", 2: 0, 3: 1})


@pytest.mark.parametrize("region, capabilities", [(None, 0), ("eu", COMPRESSION), ("ap", 0)])
def test_only_an_authenticated_region_that_negotiated_it_may_compress(sites, region, capabilities):
    with connect(sites.us, region, capabilities) as link, pytest.raises(ConnectionError):
        link.socket.sendall(compressed(OPEN_PRODUCER))
        answer(link)
    assert "compressed frames require an authenticated region" in (sites.us.directory / "log").read_text()


def test_backpressure_applies_between_the_frames_of_one_read(sites):
    rate = "brokers/configuration/brokerPublisherThrottlingMaxByteRate"
    sites.us.admin("POST", f"{rate}/1000")
    with connect(sites.us, "ap", COMPRESSION) as link:
        link.socket.sendall(compressed(OPEN_PRODUCER))
        assert answer(link) == wire.PRODUCER_SUCCESS
        link.socket.sendall(b"".join(compressed(wire.send(bytes(1_000_000), sequence=n)) for n in range(20)))
        assert answer(link) == wire.RECEIPT
        assert [link.answer()[0] for _ in range(2)] == [wire.PONG] * 2
        assert sites.us.admin("GET", "persistent/public/default/large/stats")["msgInCounter"] == 1
        sites.us.admin("DELETE", rate)
        assert [answer(link) for _ in range(19)] == [wire.RECEIPT] * 19
