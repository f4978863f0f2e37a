"""A receipt means that the message is stored, and message ids do not fall, wherever a client moves."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import select
import shutil
import socket
import socketserver
import subprocess
import threading

import _pulsar
import pulsar
import pytest

from meridian import eventually, quiet
from sites import Sites


class Balancer(socketserver.ThreadingTCPServer):
    """One address for all regions, as DNS or a load balancer provides it."""

    daemon_threads = True

    def __init__(self, site):
        super().__init__(("127.0.0.1", 0), None)
        self.site, self.open = site, []
        self.url = f"pulsar://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def finish_request(self, client, _):
        if not self.site:
            return
        self.open.append(client)
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.site.pulsar_port)) as broker:
            while data := (ready := select.select([client, broker], [], [])[0][0]).recv(65536):
                (broker if ready is client else client).sendall(data)

    def move(self, namespace, site):
        old, self.site = self.site, site
        while self.open:
            with contextlib.suppress(OSError):
                self.open.pop().shutdown(socket.SHUT_RDWR)
        old.admin("PUT", f"namespaces/{namespace}/unload")

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Python:
    """An application with one topic. Its producer is named `shop`, and its consumer acknowledges cumulatively."""

    def __init__(self, topic, connect, access):
        self.topic, self.connect, self.access = f"{topic}-python", connect, access

    def produce(self, url):
        mode = getattr(pulsar.ProducerAccessMode, self.access)
        self.producer = self.connect(url).create_producer(self.topic, "shop", access_mode=mode)
        return self.producer.last_sequence_id()

    def send(self, number, sequence_id=None):
        # As a C++ application would: Python's own `send` takes the id 0 for none.
        message = _pulsar.MessageBuilder()
        message.content(b"%d" % number)
        if sequence_id is not None:
            message.sequence_id(sequence_id)
        self.producer._producer.send(message.build())

    def close(self):
        self.producer.close()

    def subscribe(self, url):
        self.consumer = self.connect(url).subscribe(self.topic, "s", replicate_subscription_state_enabled=True)

    def receive(self):
        message = self.consumer.receive(30_000)
        self.consumer.acknowledge_cumulative(message)
        return int(message.data())


class Java:
    def __init__(self, topic, jvm, access):
        self.topic, self.jvm, self.access = f"{topic}-java", jvm, access

    def ask(self, command, *words):
        print(command, self.topic, *words, file=self.jvm.stdin, flush=True)
        return next(int(line[2:]) for line in self.jvm.stdout if line.startswith("= "))

    def produce(self, url):
        return self.ask("produce", url, self.access)

    def send(self, number, sequence_id=None):
        self.ask("send", number, sequence_id)

    def close(self):
        self.ask("close")

    def subscribe(self, url):
        self.ask("subscribe", url)

    def receive(self):
        return self.ask("receive")


@pytest.fixture(scope="module")
def jvm():
    if "PULSAR_HOME" not in os.environ or not shutil.which("javac"):
        yield None
        return
    options = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", os.environ["PULSAR_HOME"] + "/lib/*"]
    command = ["java", *options, pathlib.Path(__file__).with_name("NumberedClients.java")]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        yield process
        process.kill()


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    settings = {"brokerDeduplicationEnabled": True, "authenticationEnabled": False, "authorizationEnabled": False}
    with Sites(tmp_path_factory.mktemp("sites"), **settings) as sites:
        yield sites


@pytest.fixture
def connect():
    clients = {}

    def client(url):
        if url not in clients:
            clients[url] = pulsar.Client(url, logger=quiet())
        return clients[url]

    yield client
    for each in clients.values():
        each.close()


@pytest.fixture
def applications(jvm, connect):
    return lambda topic, access="Shared": [Python(topic, connect, access)] + ([Java(topic, jvm, access)] if jvm else [])


def enable(sites, name):
    sites.run("replication", "enable", f"acme/{name}", "--regions=us,eu", "--retention=1d")
    return f"acme/{name}"


def failover(sites, namespace, to, *flags, code=0):
    return sites.run("failover", "run", namespace, "--to", to.name, "--yes", "--wait-for-clients=0s", *flags, code=code)


def entries(site, topic):
    return site.admin("GET", f"persistent/{topic}/internalStats")["numberOfEntries"]


def stored(client, topic):
    with contextlib.closing(client.create_reader(topic, pulsar.MessageId.earliest)) as reader:
        return [int(reader.read_next(20_000).data()) for _ in iter(reader.has_message_available, False)]


def replicated(sites, apps):
    eventually(lambda: all(entries(sites.us, app.topic) == entries(sites.eu, app.topic) for app in apps))


def send(apps, numbers, own_ids=False):
    for app in apps:
        for number in numbers:
            app.send(number, number if own_ids else None)


def flow(sites, apps, number):
    """One more message reaches each consumer, and its acknowledgement reaches both regions."""
    send(apps, [number])
    assert [app.receive() for app in apps] == [number] * len(apps)
    replicated(sites, apps)
    for site, path in [(site, f"persistent/{app.topic}/stats") for site in sites.all for app in apps]:
        eventually(lambda: site.admin("GET", path)["subscriptions"]["s"]["msgBacklog"] == 0)


@pytest.mark.parametrize("move", ["planned", "forced"])
def test_a_moved_producer_is_judged_by_its_own_sequence_ids(sites, applications, connect, move):
    us, eu = sites.all
    namespace = enable(sites, move)
    busy = applications(f"{namespace}/busy") + applications(f"{namespace}/busy-exclusive", "Exclusive")
    idle = applications(f"{namespace}/idle") + applications(f"{namespace}/idle-exclusive", "Exclusive")
    choosing, staying = applications(f"{namespace}/choosing"), applications(f"{namespace}/staying")
    with Balancer(us) as balancer:
        for app in busy + idle:
            app.produce(eu.url)
            send([app], range(5))
            app.close()
        assert {app.produce(balancer.url) for app in busy + idle + choosing} == {-1}
        assert {app.produce(eu.url) for app in staying} == {-1}
        send(busy, [5])
        send(choosing + staying, [0, 0, 1, 2, 1], own_ids=True)
        replicated(sites, busy + idle + choosing)
        if move == "planned":
            failover(sites, namespace, eu)
        else:
            # The producers move by themselves, while all regions are still active.
            balancer.site = eu
            us.kill()
            failover(sites, namespace, eu, "--force")
            us.start()
            for app in busy + idle:
                eventually(lambda: eu.admin("GET", f"persistent/{app.topic}/stats")["publishers"])
            # The stale sequence ids must not return from the last snapshot.
            eu.kill()
            eu.start()
        send(idle, [5])
        send(busy + idle, [6, 7])
        send(choosing + staying, range(8), own_ids=True)
        for app in busy + idle + choosing + staying:
            assert stored(connect(eu.url), app.topic) == list(range(8)), app.topic
            assert eu.admin("GET", f"persistent/{app.topic}/stats")["publishers"]
            app.close()


@pytest.mark.parametrize("event", ["restart", "failover"])
def test_a_python_producer_may_reconnect_before_its_first_receipt(sites, connect, event):
    us, eu = sites.all
    namespace = enable(sites, event)
    kinds = [
        {},
        {"producer_name": "shop"},
        {"producer_name": "shop", "batching_enabled": True},
        {"producer_name": "shop", "access_mode": pulsar.ProducerAccessMode.Exclusive},
    ]
    receipts = []

    def publish(numbers):
        for producer in producers:
            for number in numbers:
                producer.send_async(b"%d" % number, lambda result, _: receipts.append(result))

    with Balancer(us) as balancer:
        create = connect(balancer.url).create_producer
        producers = [create(f"{namespace}/{i}", send_timeout_millis=0, **kind) for i, kind in enumerate(kinds)]
        choosing = create(f"{namespace}/choosing", "shop")
        assert {producer.last_sequence_id() for producer in [*producers, choosing]} == {-1}
        us.stop() if event == "restart" else balancer.move(namespace, None)
        publish(range(50))
        us.start() if event == "restart" else failover(sites, namespace, eu)
        balancer.site = us
        eventually(lambda: receipts == [pulsar.Result.Ok] * 200 and choosing.is_connected(), within=60)
        publish(range(50, 100))
        eventually(lambda: receipts == [pulsar.Result.Ok] * 400)
        for producer in producers:
            assert stored(connect(us.url), producer.topic()) == list(range(100))
        # The library numbers the first of these itself.
        for number in (0, 1, 2, 1, 3):
            choosing.send(b"%d" % number, sequence_id=number)
        assert stored(connect(us.url), choosing.topic()) == [0, 1, 2, 3]


def test_a_producer_that_waited_for_the_topic_continues_its_sequence_ids(sites, applications, connect):
    us = sites.us
    for app in applications(enable(sites, "waiting") + "/t", "WaitForExclusive"):
        app.produce(us.url)
        send([app], range(3))
        app.close()
        holder = connect(us.url).create_producer(app.topic)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            told = pool.submit(app.produce, us.url)
            with contextlib.closing(holder):
                eventually(lambda: us.admin("GET", f"persistent/{app.topic}/stats")["waitingPublishers"])
            assert told.result() == 2
        app.send(3)
        assert stored(connect(us.url), app.topic) == list(range(4))
        app.close()


def test_a_cumulative_consumer_moves_between_active_regions(sites, applications, connect):
    namespace = enable(sites, "roaming")
    low, high = sorted(sites.all, key=lambda site: connect(site.url).create_producer("probe").send(b"").ledger_id())
    apps = applications(f"{namespace}/t")
    with Balancer(high) as balancer:
        for app in apps:
            app.subscribe(balancer.url)
            app.produce(balancer.url)
        start = pulsar.InitialPosition.Earliest
        local = connect(balancer.url).subscribe(apps[0].topic, "local", consumer_name="till", initial_position=start)
        flow(sites, apps, 0)
        local.acknowledge_cumulative(local.receive(20_000))
        for number, site in enumerate([low, high, low], 1):
            balancer.move(namespace, site)
            flow(sites, apps, number)
        assert low.admin("GET", f"/meridian/v1/namespaces/{namespace}/failover")["home"]["epoch"] == 0

        # Nothing shows the need of a subscription that is not replicated.
        # The exit code also depends on the clients of other tests, which closed right after their failovers.
        stalled = re.compile(r"(\w+) +stalled consumer +consumer (\S+)")
        rows = eventually(lambda: stalled.findall(sites.run("doctor", code=None)))
        assert rows == [(low.name, "till")]
        local.close()

        # The subscription's epoch is now above the one that the namespace gets.
        failover(sites, namespace, high, "--ignore-problems")
        flow(sites, apps, 4)


def test_the_last_epochs_are_announced_and_can_be_reset(sites, applications):
    us, eu = sites.all
    namespace = enable(sites, "worn")
    path = f"/meridian/v1/namespaces/{namespace}/failover"
    failover(sites, namespace, us)
    home = us.admin("GET", path)["home"]
    us.admin("POST", f"{path}/decide", {"home": home | {"epoch": 1020}, "basedOn": home})
    warning = f"{namespace} has 1 failover epoch left"
    eventually(lambda: warning in sites.run("lag", code=1))
    assert warning in sites.run("doctor", code=1)
    plan = sites.run("failover", "plan", namespace, "--to=eu")
    assert warning in plan and "No problems found" not in plan
    assert (
        f'meridian_failover_epochs_left{{cluster="us",namespace="{namespace}"}} 1\n' in us.call("GET", "/metrics").text
    )

    failover(sites, namespace, eu)
    app = applications(f"{namespace}/t")[0]
    app.subscribe(us.url)
    app.produce(us.url)
    flow(sites, [app], 0)
    app.consumer.close()
    eu.kill()
    assert "reset-epochs" in failover(sites, namespace, us, "--force", code=1)
    assert "eu is unreachable" in sites.run("failover", "reset-epochs", namespace, "--yes", code=1)
    sites.run("failover", "reset-epochs", namespace, "--yes", "--force")
    failover(sites, namespace, us, "--force", "--ignore-problems")
    eu.start()
    app.subscribe(us.url)
    flow(sites, [app], 1)
    failover(sites, namespace, eu)
    flow(sites, [app], 2)
    assert app.producer.send(b"3").ledger_id() >> 53 == 2
    eventually(lambda: "epochShortages" not in json.loads(sites.run("lag", "--json", "--namespace", namespace)))


def test_clients_continue_in_a_refilled_region(sites, applications, connect):
    """Last, because it empties a region."""
    # The region with the higher ledger ids is likely to draw lower ones.
    site = max(sites.all, key=lambda site: connect(site.url).create_producer("probe").send(b"").ledger_id())
    single, both = enable(sites, "single"), enable(sites, "both")
    failover(sites, single, site)
    apps, choosing = applications(f"{single}/t") + applications(f"{both}/t"), applications(f"{single}/choosing")
    with Balancer(site) as balancer:
        for app in apps:
            app.subscribe(balancer.url)
        for app in apps + choosing:
            app.produce(balancer.url)
        send(choosing, range(3), own_ids=True)
        flow(sites, apps, 0)
        replicated(sites, choosing)
        for app in choosing:
            app.close()
        site.kill()
        balancer.site = None
        shutil.rmtree(site.directory / "data")
        site.start()
        for namespace in (single, both):
            sites.run("replication", "refill", namespace, "--region", site.name, "--yes")
        balancer.site = site
        flow(sites, apps, 1)
        assert connect(site.url).create_producer(f"{single}/probe").send(b"").ledger_id() >> 53 == 2
        assert {app.produce(site.url) for app in choosing} == {2}

        for app in (apps[0], apps[-1], choosing[0]):
            sites.run("replication", "refill", app.topic, "--region", site.name, "--replace", "--yes")
        flow(sites, apps, 2)
        send(choosing, range(3), own_ids=True)
        for app in apps + choosing:
            assert stored(connect(site.url), app.topic) == [0, 1, 2], app.topic
