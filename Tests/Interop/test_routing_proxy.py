"""A proxy leads one connection of a Go or Rust client to the owners of all its topics."""

import contextlib
import itertools
import signal

import pytest

import wire
from guarded import Guarded, bearer, certificate, token, with_tokens
from meridian import BINARY, eventually, free_ports, freeze
from processes import Cluster, run
from releases import V0_3_0
from transaction_frames import COORDINATORS, UNAUTHORIZED, Client
from wire import frame

GO, RUST, JAVA = "Pulsar-Go-v0.20.0", "pulsar-rs-v6.9.1", "Pulsar-Java-v4.0.8"
AUTH_CHALLENGE, AUTH_RESPONSE, TOPIC_MIGRATED = 36, 37, 68
NOT_READY = 6
HERE, AWAY = "persistent://acme/here/t", "persistent://acme/away/t"
NUMBERS = itertools.count()


class Site(Cluster):
    """The region us, whose public address is a proxy."""

    def __init__(self, directory):
        self.port = free_ports(1)[0]
        self.public = f"pulsar://127.0.0.1:{self.port}"
        super().__init__(
            directory,
            **with_tokens(),
            brokerClientAuthenticationPlugin="token",
            brokerClientAuthenticationParameters=token("root"),
            publicServiceUrls=self.public,
            transactionCoordinatorEnabled=True,
            metadataStoreSessionTimeoutMillis=10_000,
        )
        chain, key = certificate(directory, "us")
        for broker in (0, 1):
            self.commands[broker] += [f"--tls-cert={chain}", f"--tls-key={key}", f"--tls-trust={directory}/ca.crt"]

    def call(self, *arguments, **options):
        return super().call(*arguments, headers=bearer(token("root")), **options)

    def start_proxy(self, binary, port):
        flags = ["--bind-address=127.0.0.1", f"--pulsar-port={port}", "--admin-port=off"]
        self.commands[port] = [binary, "proxy", "--metadata-store-url", self.metadata, *flags]
        self.start(port)
        eventually(lambda: wire.Wire(port), what="the proxy listens").close()

    def topics(self):
        """A new one for each broker."""
        names = (f"{HERE}{number}" for number in itertools.islice(NUMBERS, 100))
        return [next(name for name in names if self.owner(name) == broker) for broker in (0, 1)]


@pytest.fixture(scope="module")
def us(tmp_path_factory):
    directory = tmp_path_factory.mktemp("routing")
    eu = Guarded(directory, "eu", **with_tokens())
    eu.write({"publicServiceUrls": eu.url})
    with Site(directory) as site, eu as site.eu:
        site.start_proxy(BINARY, site.port)
        urls, root = {"us": f"http://{site.names[0]}", "eu": site.eu.admin_url}, {"MERIDIAN_TOKEN": token("root")}
        run("join", *map("=".join, urls.items()), "--namespace=acme/here", "--namespace=acme/away", **root)
        for name, region in [("here", "us"), ("away", "eu")]:
            flags = [f"--to={region}", *(f"--admin-url={each}" for each in urls.values())]
            run("failover", "run", f"acme/{name}", "--yes", *flags, **root)
        yield site


@pytest.fixture
def connect(us):
    with contextlib.ExitStack() as stack:
        yield lambda version=GO, port=us.port, proof=None: stack.enter_context(
            contextlib.closing(Client(port, proof or token("root"), version))
        )


def look_up(client, topic):
    """The two URLs, and `proxy_through_service_url`."""
    answer = client.ask(frame(wire.LOOKUP, {1: topic, 2: next(client.ids)}))[1]
    return answer.get(1), answer.get(2), bool(answer.get(8))


def ask_for_producer(client, topic):
    return client.ask(frame(wire.PRODUCER, {1: topic, 2: 0, 3: next(client.ids)}))


def test_lookups_lead_to_the_public_address_and_omit_absent_urls(us, connect):
    for client in (connect(GO), connect(RUST)):
        for topic in (HERE, f"{COORDINATORS}-partition-0"):
            assert look_up(client, topic) == (us.public.encode(), None, False)
        assert look_up(client, AWAY) == (us.eu.url.encode(), None, False)
        assert look_up(client, "persistent://public/default/t")[2]
    assert look_up(connect(RUST, us.eu.pulsar_port), AWAY) == (us.eu.url.encode(), None, False)
    assert look_up(connect(JAVA), HERE)[2]


def test_go_keeps_a_way_back(us, connect):
    for port in (us.port, us.ports[0][0]):
        kind, command = ask_for_producer(connect(port=port), AWAY)
        assert (kind, command[3].decode(), command.get(4)) == (TOPIC_MIGRATED, f"{us.eu.url},127.0.0.1:{us.port}", None)


@V0_3_0.required
def test_a_proxy_that_does_not_route_is_used_as_before(us, connect):
    port = free_ports(1)[0]
    us.start_proxy(V0_3_0.binary, port)
    client = connect(port=port)
    assert look_up(client, HERE)[2]
    assert ask_for_producer(client, AWAY)[1][3].decode() == us.eu.url


def test_one_connection_reaches_all_owners_and_coordinators(us, connect):
    client, topics = connect(), us.topics()
    consumers = [client.subscribe(topic) for topic in topics]
    for coordinator, payload in enumerate([b"small", b"large" * 5000]):
        transaction = client.open(coordinator=coordinator)
        assert client.add(transaction, *topics) is None
        for topic in topics:
            assert client.send(topic, payload, transaction) is None
        assert client.commit(transaction) is None
        for consumer in consumers:
            assert client.receive(consumer).payload == payload
    assert client.ask(frame(wire.PING, {}))[0] == wire.PONG
    # No second broker's pong comes before the next response.
    assert look_up(client, HERE)[0] == us.public.encode()


def test_every_broker_checks_the_clients_own_role(us, connect):
    client = connect(proof=token("nobody"))
    assert [ask_for_producer(client, topic)[1][2] for topic in us.topics()] == [UNAUTHORIZED] * 2
    with contextlib.closing(wire.Wire(us.port)) as raw:
        assert raw.ask(wire.greeting("wrong", GO) + frame(wire.PRODUCER, {1: HERE, 2: 0, 3: 1}))[0] == wire.ERROR
        eventually(lambda: not raw.is_open(), what="the proxy closes the connection")


def test_a_broker_that_is_needed_later_gets_the_refreshed_token(us, connect):
    client = connect(proof=token("root", life=4))
    assert client.ask(b"")[0] == AUTH_CHALLENGE
    client.wire.socket.sendall(frame(AUTH_RESPONSE, {2: {1: "token", 2: token("root")}}))
    for topic in us.topics():
        assert client.send(topic, b"x") is None


def test_an_oversized_frame_ends_the_connection(connect):
    with pytest.raises(ConnectionResetError):
        connect().ask((100 << 20).to_bytes(4, "big"))


def test_a_stalled_broker_slows_its_client_and_a_lost_one_fails_only_its_topics(us, connect):
    client, (kept, lost) = connect(), us.topics()
    assert ask_for_producer(client, lost)[0] == wire.PRODUCER_SUCCESS
    freeze(us.running[1].pid)
    client.wire.socket.settimeout(1)
    with pytest.raises(TimeoutError):
        for sequence in range(100):
            client.wire.socket.sendall(wire.send(bytes(1 << 20), sequence=sequence))
    us.end(1, signal.SIGKILL)
    eventually(lambda: not client.wire.is_open(), what="the proxy closes the lost broker's client")
    client = connect()

    def is_served():
        kind, answer = ask_for_producer(client, lost)
        assert kind == wire.PRODUCER_SUCCESS or answer[2] == NOT_READY
        return kind == wire.PRODUCER_SUCCESS

    is_served()
    assert client.send(kept, b"x") is None
    eventually(is_served, within=60, what="the same connection reaches the next owner")
