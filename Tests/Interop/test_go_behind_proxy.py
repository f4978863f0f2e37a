"""The real Go client behind a proxy that routes its connection to two brokers."""

import contextlib
import signal

import pulsar
import pytest

from guarded import Guarded, token, with_tokens
from libraries import MISSING, LibraryApplication
from meridian import BINARY, eventually, free_ports, quiet
from processes import run
from test_routing_proxy import GO, HERE, Site, look_up
from transaction_frames import Client

pytestmark = pytest.mark.skipif(bool(MISSING["go"]), reason=f"needs {MISSING['go']}")

NAMESPACE, PARTITIONS = "acme/here", 8


@pytest.fixture(scope="module")
def us(tmp_path_factory):
    """The active region. No proxy runs at its public address yet."""
    directory = tmp_path_factory.mktemp("go")
    (directory / "token").write_text(token("root"))
    with Site(directory) as site, Guarded(directory, "eu", **with_tokens()) as eu:
        urls, root = {"us": f"http://{site.names[0]}", "eu": eu.admin_url}, {"MERIDIAN_TOKEN": token("root")}
        run("join", *map("=".join, urls.items()), f"--namespace={NAMESPACE}", **root)
        flags = [f"--admin-url={url}" for url in urls.values()]
        run("failover", "run", NAMESPACE, "--to=us", "--yes", *flags, **root)
        site.admin("POST", f"namespaces/{NAMESPACE}/deduplication", False)
        yield site


@contextlib.contextmanager
def proxy(us, port):
    us.start_proxy(BINARY, port)
    try:
        yield
    finally:
        us.end(port, signal.SIGKILL)


def create_topic(us, name):
    """Returns its name and those of its partitions."""
    us.admin("PUT", f"persistent/{NAMESPACE}/{name}/partitions", PARTITIONS)
    topic = f"persistent://{NAMESPACE}/{name}"
    return topic, [f"{topic}-partition-{number}" for number in range(PARTITIONS)]


def start_go(us, port, topic):
    code = f'"pulsar://127.0.0.1:{port}" TokenFromFile("{us.directory}/token")'
    return LibraryApplication("go", us.directory, {"settings": {"go": code}}, topic, "plain")


def await_lookups(port, stay):
    """Waits until both brokers have probed the public address. Each new connection asks a random one."""

    def stays():
        with contextlib.closing(Client(port, token("root"), GO)) as client:
            return look_up(client, HERE)[2]

    eventually(lambda: all(stays() == stay for _ in range(12)), 60, what="the brokers have probed the public address")


def stored_numbers(us, topics):
    numbers = []
    with contextlib.closing(pulsar.Client(us.url, pulsar.AuthenticationToken(token("root")), logger=quiet())) as client:
        for topic in topics:
            reader = client.create_reader(topic, pulsar.MessageId.earliest)
            while reader.has_message_available():
                numbers.append(int(reader.read_next(60_000).data()))
    return sorted(numbers)


def test_a_client_that_cannot_reach_the_public_address_stays_at_its_proxy(us):
    (port,), (topic, _) = free_ports(1), create_topic(us, "inside")
    with proxy(us, port):
        await_lookups(port, stay=True)
        with start_go(us, port, topic) as go:
            go.await_flow(0)
            go.finish()
            assert set(go.connections().values()) == {port}


def test_a_clean_restart_of_one_broker_keeps_the_connections_and_repeats_nothing(us):
    """The proxy picks each connection's first broker at random, so several clients cover both."""
    topics = dict(create_topic(us, f"restarted-{number}") for number in range(4))
    # A client with topics at only one broker would have no other connection to keep.
    topics = {topic: names for topic, names in topics.items() if set(map(us.owner, names)) == {0, 1}}
    assert topics
    with proxy(us, us.port), contextlib.ExitStack() as stack:
        await_lookups(us.port, stay=False)
        clients = {topic: stack.enter_context(start_go(us, us.port, topic)) for topic in topics}
        for go in clients.values():
            go.await_flow(0)
        before = {go: go.connections() for go in clients.values()}
        assert us.end(1, signal.SIGTERM) == 0
        us.start(1)
        eventually(us.serves, 60, what="the broker serves again")
        for go, sent in [(go, go.sent) for go in clients.values()]:
            go.await_flow(sent)
        for go in clients.values():
            go.finish()
        for topic, go in clients.items():
            assert go.connections() == before[go] and list(before[go].values()) == [us.port]
            assert stored_numbers(us, topics[topic]) == list(range(go.sent))
