"""Each limit refuses, is counted, and leaves other clients alone. The greedy client comes from 127.0.0.2."""

import contextlib
import pathlib
import re
import resource
import ssl
import struct
import time
import zlib

import pulsar
import pytest
import requests

import wire
from guarded import Guarded, bearer, certificate, token, with_tokens
from load import connect
from meridian import eventually
from processes import Cluster, run
from wire import Wire

GREEDY = "127.0.0.2"
MIB = 1 << 20
TOPIC = "persistent://public/default/"


@pytest.fixture(scope="module", autouse=True)
def descriptors():
    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (before[1], before[1]))
    yield
    resource.setrlimit(resource.RLIMIT_NOFILE, before)


@pytest.fixture(scope="module")
def usual(tmp_path_factory):
    """With the default limits."""
    with Guarded(tmp_path_factory.mktemp("usual"), "us", **with_tokens()) as region:
        yield region


@pytest.fixture(scope="module")
def strict(tmp_path_factory):
    limits = {
        "brokerMaxConnectionsPerIp": 20,
        "brokerMaxConnectionsPerRole": 30,
        "brokerMaxConnectionsPerTenant": 10,
        "maxTlsHandshakesPerSecondPerIp": 20,
        "maxProducersPerConnection": 10_000,
        "maxConsumersPerConnection": 100,
        "maxConcurrentLookupRequest": 10,
        "maxMessageMetadataSize": 4096,
        "maxMessagesPerBatch": 1000,
        "maxUncompressedMessageSize": 8 * MIB,
    }
    with Guarded(tmp_path_factory.mktemp("strict"), "us", **with_tokens(), **limits) as region:
        yield region


@pytest.fixture
def dial():
    """Makes connections that end with the test; with a role, they have said CONNECT."""
    with contextlib.ExitStack() as stack:

        def dial(port, role=None, source=GREEDY, start=b""):
            one = stack.enter_context(contextlib.closing(Wire(port, source)))
            with contextlib.suppress(ConnectionError):
                one.socket.sendall(start)
            if role:
                one.welcome = one.ask(wire.greeting(token(role)))
            return one

        yield dial


def refusals(url, limit):
    text = requests.get(f"{url}/metrics", timeout=20).text
    return float(re.search(rf'^meridian_limit_refusals_total{{.*limit="{limit}".*}} (\S+)', text, re.M)[1])


@contextlib.contextmanager
def counted(region, limit, least=1):
    """Also sees that another client is served afterwards."""
    before = refusals(region.admin_url, limit)
    yield
    eventually(lambda: refusals(region.admin_url, limit) >= before + least, what=f"{limit} is counted")
    run("produce", "calm", "x", "--service-url", region.tls_url, "--tls-trust", region.ca, MERIDIAN_TOKEN=token("root"))


def resident(region):
    return int(pathlib.Path(f"/proc/{region.process.pid}/statm").read_text().split()[1]) * resource.getpagesize()


def producer(topic, number=0):
    return wire.frame(wire.PRODUCER, {1: topic, 2: number, 3: number})


def consumer(topic, number=0):
    """Shared, from the first message on."""
    return wire.frame(wire.SUBSCRIBE, {1: topic, 2: "s", 3: 1, 4: number, 5: number, 13: 1})


def pipelined(one, frames):
    """The kinds of the answers."""
    kinds = []
    for start in range(0, len(frames), 500):
        one.socket.sendall(b"".join(part := frames[start : start + 500]))
        kinds += [one.answer()[0] for _ in part]
    return kinds


@pytest.mark.parametrize(
    ("port", "limit", "start"),
    [("pulsar_port", "pendingConnections", b"\0\0\1"), ("admin_port", "httpConnections", b"GET /")],
)
def test_5000_half_open_connections(usual, dial, port, limit, start):
    before = resident(usual)
    with counted(usual, limit, 5000 - 4096):
        flood = [dial(getattr(usual, port), start=start) for _ in range(5000)]
        eventually(lambda: sum(one.is_open() for one in flood) <= 4096)
        assert dial(usual.pulsar_port, "root", "127.0.0.1").welcome[0] == wire.CONNECTED
    assert resident(usual) - before < 64 * MIB


def test_a_slow_loris_on_each_port(tmp_path, dial):
    chain, key = certificate(tmp_path, "us")
    tls = [f"--tls-cert={chain}", f"--tls-key={key}"]
    cluster = Cluster(tmp_path, brokers=1, connectionGreetingTimeoutSeconds=2)
    (tmp_path / "bookie.conf").write_text("connectionGreetingTimeoutSeconds=2\n")
    cluster.commands["bookie-1"] += [f"--config={tmp_path}/bookie.conf"]
    cluster.commands[0] += tls
    frame, hello, request = b"\0\0\1\0", b"\x16\3\1\1\0\1\0\0\xfc\3\3", b"GET /"
    with cluster:
        proxy = cluster.proxy("proxy", *tls, "--greeting-timeout=2")
        starts = {cluster.bookie_ports[0]: frame, cluster.http_ports[0]: request}
        for ports in (cluster.ports[0], proxy):
            starts |= dict(zip(ports, [frame, hello, request]))
        calm = connect(f"pulsar://127.0.0.1:{proxy[0]}")
        sender = calm.create_producer("t")
        began, slow = time.monotonic(), {port: dial(port) for port in starts}
        for port, one in slow.items():
            one.socket.sendall(starts[port])

        def drip():
            for one in slow.values():
                with contextlib.suppress(ConnectionError):
                    one.socket.sendall(b"a")
            return not any(one.is_open() for one in slow.values())

        eventually(drip, within=10, every=0.2, what="all are closed")
        assert time.monotonic() - began >= 2
        sender.send(b"x")
        for port in (cluster.ports[0][2], proxy[2], cluster.http_ports[0]):
            assert [refusals(f"http://127.0.0.1:{port}", limit) > 0 for limit in ("greetingTime", "httpTime")] == [1, 1]
        calm.close()


def test_a_flood_of_handshakes(strict, dial):
    outgoing = ssl.MemoryBIO()
    with pytest.raises(ssl.SSLWantReadError):
        ssl.create_default_context(cafile=strict.ca).wrap_bio(
            ssl.MemoryBIO(), outgoing, server_hostname="localhost"
        ).do_handshake()
    hello, done, began = outgoing.read(), 0, time.monotonic()
    with counted(strict, "handshakes", 100):
        # On a busy machine, whole handshakes in a row would stay below the limit.
        for _ in range(100):
            for one in [dial(strict.tls_port, start=hello) for _ in range(10)]:
                with contextlib.suppress(ConnectionError), contextlib.closing(one):
                    done += one.socket.recv(1) == hello[:1]
        assert 20 <= done <= 20 * (time.monotonic() - began + 2)


@pytest.mark.parametrize(("role", "limit", "size"), [(None, "greetingBytes", MIB), ("root", "frameSize", 6 * MIB)])
def test_a_frame_that_is_too_large(usual, dial, role, limit, size):
    with counted(usual, limit):
        one = dial(usual.pulsar_port, role)
        with contextlib.suppress(ConnectionError):
            one.socket.sendall(struct.pack(">II", size, 100) + bytes(MIB // 2))
        eventually(lambda: not one.is_open())


@pytest.mark.parametrize(
    ("limit", "most", "sources"),
    [("connectionsOfAddress", 20, ["127.0.0.3"]), ("connectionsOfRole", 30, ["127.0.0.4", "127.0.0.5"])],
)
def test_connections_of_an_address_and_of_a_role(strict, dial, limit, most, sources):
    with counted(strict, limit):
        *let_in, last = [dial(strict.pulsar_port, limit, source) for source in (sources * 40)[: most + 1]]
        assert {one.welcome[0] for one in let_in} == {wire.CONNECTED}
        assert b"maximum number of connections" in last.welcome[1]
    let_in[0].close()
    eventually(lambda: dial(strict.pulsar_port, limit, sources[0]).welcome[0] == wire.CONNECTED)


def test_connections_of_a_tenant(strict, dial):
    strict.cli("tenants create full --admin-roles owner")
    strict.cli("namespaces create full/n")

    def ask(role):
        return dial(strict.pulsar_port, role, "127.0.0.6").ask(producer("persistent://full/n/t"))

    with counted(strict, "connectionsOfTenant"):
        assert b"may not publish" in ask("outsider")[1]
        assert [ask("owner")[0] for _ in range(11)] == [wire.PRODUCER_SUCCESS] * 10 + [wire.ERROR]


@pytest.mark.parametrize(
    ("limit", "most", "frame", "success"),
    [("producers", 10_000, producer, wire.PRODUCER_SUCCESS), ("consumers", 100, consumer, wire.SUCCESS)],
)
def test_producers_and_consumers_of_one_connection(strict, dial, limit, most, frame, success):
    before, one = resident(strict), dial(strict.pulsar_port, "root")
    with counted(strict, limit, 5):
        kinds = pipelined(one, [frame(f"{TOPIC}{limit}-{number % 20}", number) for number in range(most + 5)])
        assert (kinds.count(success), kinds.count(wire.ERROR)) == (most, 5)
    assert resident(strict) - before < 128 * MIB


def test_pending_lookups(strict, dial):
    with counted(strict, "lookups"):
        frames = [wire.frame(wire.LOOKUP, {1: f"{TOPIC}{number}", 2: number}) for number in range(2000)]
        assert set(pipelined(dial(strict.pulsar_port, "root"), frames)) == {wire.LOOKUP + 1}


def test_a_long_name(usual, dial, topic):
    with counted(usual, "texts"):
        frame = wire.frame(wire.PRODUCER, {1: topic, 2: 0, 3: 0, 4: "n" * 100_000})
        assert b"at most" in dial(usual.pulsar_port, "root").ask(frame)[1]


@pytest.mark.parametrize(
    ("limit", "metadata"),
    [
        ("metadataSize", {4: [{1: f"key-{number}", 2: "value"} for number in range(1000)]}),
        ("batchCount", {11: 1001}),
        *(("uncompressedSize", {8: codec, 9: 8 * MIB + 1}) for codec in (1, 2, 3, 4)),
    ],
)
def test_an_entry_that_asks_too_much_of_its_consumers(strict, dial, limit, metadata):
    one = dial(strict.pulsar_port, "root")
    one.ask(producer(TOPIC + "entries"))
    with counted(strict, limit):
        kind, text = one.ask(wire.send(bytes(10_000), metadata))
        assert kind == wire.SEND_ERROR and b"An entry may have at most" in text


def bomb(codec):
    """Zeros as (number of the codec, bytes, size when expanded): as many as fit a message, a gibibyte at most."""
    if codec == "zlib":
        packer = zlib.compressobj(9)
        first, piece = (packer.compress(bytes(MIB)) + packer.flush(zlib.Z_FULL_FLUSH) for _ in range(2))
        return 2, first + piece * 1023 + b"\3\0" + struct.pack(">HH", 1024 * MIB % 65521, 1), 1024 * MIB
    if codec == "zstd":
        blocks = [(131072 << 3 | 2 | last).to_bytes(3, "little") + b"\0" for last in [0] * 8191 + [1]]
        return 3, b"\x28\xb5\x2f\xfd\0\x38" + b"".join(blocks), 1024 * MIB
    if codec == "lz4":
        return 1, b"\x1f\0\1\0" + b"\xff" * (4 * MIB) + b"\0\xc0" + bytes(12), 1 + 19 + 255 * 4 * MIB + 12
    return 4, wire.varint(1 + 64 * MIB) + b"\0\0" + b"\xfe\1\0" * MIB, 1 + 64 * MIB


@pytest.mark.parametrize("codec", ["lz4", "zlib", "zstd", "snappy"])
def test_a_bomb_is_expanded_by_nobody(usual, dial, codec, topic):
    (number, data, size), before = bomb(codec), resident(usual)
    one = dial(usual.pulsar_port, "root")
    one.ask(producer(topic))
    # It says how large it is, it lies about that, and it claims to hold many messages.
    for sequence, claims in enumerate([{9: size}, {9: 100}, {9: size, 11: 10**6}]):
        assert one.ask(wire.send(data, {8: number} | claims, sequence))[0] == wire.RECEIPT
    assert one.ask(wire.send(b"x", {11: 10**6}, 3))[0] == wire.SEND_ERROR
    assert one.ask(wire.send(data, {8: number, 9: size, 11: 2**31 - 1}, 4))[0] == wire.SEND_ERROR
    who = {"MERIDIAN_TOKEN": token("root"), "MERIDIAN_SERVICE_URL": usual.url}
    run("produce", topic, "behind", **who)
    usual.cli("topics create-subscription", topic, "-s", "peek", "--message-id", "earliest")
    assert usual.get(f"/admin/v2/{topic.replace('://', '/')}/subscription/peek/position/1").content == data
    assert run("consume", topic, "--from=earliest", "-n", 1, "--timeout=20", **who) == "behind\n"
    assert resident(usual) - before < 128 * MIB


@pytest.mark.parametrize(
    ("limit", "status", "headers", "body"),
    [
        ("httpHead", 431, {"X-Long": "a" * 200_000}, b"{}"),
        ("httpBody", 413, {}, bytes(2 * MIB + 1)),
        ("jsonDepth", 400, {}, b"[" * 100_000),
    ],
    ids=["head", "body", "depth"],
)
def test_a_call_that_is_too_large(usual, limit, status, headers, body):
    with counted(usual, limit):
        url = f"{usual.admin_url}/admin/v2/tenants/large"
        assert requests.put(url, data=body, headers=headers | bearer(token("root")), timeout=20).status_code == status


def test_a_consumer_that_reads_nothing(tmp_path, dial, topic):
    with Guarded(tmp_path, "us", **with_tokens(), keepAliveIntervalSeconds=1) as region:
        client = connect(region.url, authentication=pulsar.AuthenticationToken(token("root")))
        sender = client.create_producer(topic, batching_enabled=False)
        for _ in range(32):
            sender.send(bytes(MIB))
        client.close()
        one = dial(region.pulsar_port, "root")
        with counted(region, "slowReader"):
            one.socket.sendall(consumer(topic))
            one.answer()
            one.socket.sendall(wire.frame(wire.FLOW, {1: 0, 2: 1000}))
            # It shows that it lives until it is sent away.
            with pytest.raises(ConnectionError):
                for _ in range(300):
                    one.socket.sendall(wire.frame(wire.PONG, {}))
                    time.sleep(0.2)
        path = f"/admin/v2/{topic.replace('://', '/')}/stats"
        eventually(lambda: region.get(path).json()["subscriptions"]["s"]["consumers"] == [])


def test_the_manual_names_every_limit(usual):
    page = (pathlib.Path(__file__).parents[2] / "docs/reference/limits.md").read_text()
    limits = re.findall(r'limit="(\w+)"', usual.get("/metrics").text)
    assert limits and [limit for limit in limits if f"| `{limit}` |" not in page] == []
