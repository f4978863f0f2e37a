"""The calls of Spark's Pulsar connector through failovers with shared message IDs, and the IDs in the admin API."""

import concurrent.futures
import contextlib
import itertools
import json
import threading

import pulsar
import pytest

from auto_drills import TIMEOUT, AutoDrill, Voters
from drills import IS_FULL
from java_transactions import Java, JavaError, needs_java
from meridian import eventually, quiet

EARLIEST = [-1, -1]
EPOCH = 1 << 53


@pytest.fixture(scope="module")
def voters(tmp_path_factory):
    ledgers = {"managedLedgerMaxEntriesPerLedger": 25, "managedLedgerMinLedgerRolloverTimeMinutes": 0}
    with Voters(tmp_path_factory.mktemp("spark"), transactionCoordinatorEnabled=True, **ledgers) as voters:
        yield voters


def retried(call, **arguments):
    """Spark runs a task again if its connection fails."""
    for _ in range(3):
        with contextlib.suppress(JavaError):
            return call(**arguments)
    return call(**arguments)


class Query:
    """A streaming query with `failOnDataLoss=true`. `max_bytes` is its `maxBytesPerTrigger`."""

    def __init__(self, client, topic, max_bytes):
        self.client, self.topic, self.max_bytes = client, topic, max_bytes
        self.cursor = client.consumer(topic=topic, subscription=f"spark-{max_bytes}")
        self.start = self.reached = self.end = EARLIEST
        self.rows, self.batch, self.reader, self.is_retry = [], [], None, False

    def plan(self, site):
        """Chooses the end of the next batch. Returns whether there is one."""
        self.end = self._end_within_limit(site) if self.max_bytes else retried(self.cursor.last_id)
        assert self.end >= self.reached, self.topic
        return self.end != self.reached

    def _end_within_limit(self, site):
        stats = site.admin("GET", f"persistent/{self.topic}/internalStats")
        stats["ledgers"][-1] |= {"entries": stats["currentLedgerEntries"], "size": stats["currentLedgerSize"]}
        unread = [
            ([ledger["ledgerId"], entry], ledger["size"] // ledger["entries"])
            for ledger in stats["ledgers"]
            for entry in range(ledger["entries"])
            if [ledger["ledgerId"], entry] > self.reached
        ]
        totals = itertools.accumulate(size for _, size in unread)
        fitting = [end for (end, _), total in zip(unread, totals, strict=True) if total <= self.max_bytes]
        return max(fitting, default=self.reached)

    def read_one(self):
        if not self.reader:
            self.reader = retried(self.client.reader_at, topic=self.topic, id=self.reached)
            assert self.reached == EARLIEST or self.reader.receive().message_id() == self.reached, self.topic
        message = self.reader.receive()
        previous, self.reached = self.reached, message.message_id()
        assert previous <= self.reached <= self.end, self.topic
        self.batch.append(int(message.value()))
        # After a reconnect, an inclusive Java reader gets its last message again. Spark then runs the task again.
        if self.reached == previous:
            print(f"{self.topic}: message {previous} was repeated")
            assert not self.is_retry
            self._close_reader()
            self.reached, self.is_retry = self.start, True

    def _close_reader(self):
        self.reader.close()
        self.reader, self.batch = None, []

    def finish(self):
        while self.reached != self.end:
            self.read_one()
        self.rows += self.batch
        self._close_reader()
        self.start, self.is_retry = self.end, False
        retried(self.cursor.seek, id=self.end)

    def catch_up(self, site):
        while self.plan(site):
            self.finish()


def publish(site, topic, numbers):
    """Returns the IDs in the receipts."""
    receipts = []
    with contextlib.closing(site.client()) as client:
        producer = client.create_producer(topic)
        for number in numbers:
            producer.send_async(b"%d" % number, lambda _, one: receipts.append([one.ledger_id(), one.entry_id()]))
        eventually(lambda: len(receipts) == len(numbers), TIMEOUT)
    return receipts


@contextlib.contextmanager
def traffic(drill, printed, topic):
    """Publishes consecutive numbers, so that one is nearly always on its way to the quorum. Yields those with a receipt."""
    token, numbers, ended = pulsar.AuthenticationToken(drill.token_file.read_text()), [], threading.Event()
    client = pulsar.Client(printed["serviceUrl"], token, tls_trust_certs_file_path=printed["trustFile"], logger=quiet())

    def run():
        while not ended.is_set():
            producer.send(b"%d" % len(numbers))
            numbers.append(len(numbers))

    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.closing(client):
        producer = client.create_producer(topic, send_timeout_millis=0)
        running = pool.submit(run)
        try:
            yield numbers
        finally:
            ended.set()
        running.result(TIMEOUT)


def move(drill, to):
    print(drill.cli("failover run", f"--to={to} --yes --wait-for-clients=0s"))
    drill.await_settled(to)


@needs_java
def test_batches_end_at_their_ids_through_planned_and_automatic_failovers(voters, tmp_path):
    us, eu = voters.us, voters.eu
    with AutoDrill(voters, "spark", "--continue-alone --message-ids=shared") as drill, Java(tmp_path) as java:
        printed, topics = drill.client_config(), {name: f"{drill.namespace}/{name}" for name in ("idle", "busy")}
        client = java.client(printed["serviceUrl"], token=drill.token_file.read_text(), trust=printed["trustFile"])
        idle, busy = ([Query(client, topic, limit) for limit in (None, 2000)] for topic in topics.values())
        publish(us, topics["idle"], range(40))
        for query in idle:
            query.catch_up(us)

        def begin_batches(site):
            """One batch is running at the failover, and the other is only planned."""
            count = len(sent)
            eventually(lambda: len(sent) > count + 10, TIMEOUT)
            busy.reverse()
            assert all(query.plan(site) for query in busy)
            busy[0].read_one()

        def finish_batches(site):
            for query in busy:
                query.finish()
            assert not any(query.plan(site) for query in idle)

        with traffic(drill, printed, topics["busy"]) as sent:
            for source, target in (us, eu), (eu, us):
                begin_batches(source)
                move(drill, target.name)
                finish_batches(target)
            # The loss of a region takes another minute, so only `make drills` includes it.
            if IS_FULL:
                begin_batches(us)
                with drill.killed("us"):
                    drill.await_failover()
                    finish_batches(eu)
                    begin_batches(eu)
                drill.await_settled("eu")
                drill.await_ok()
                move(drill, "us")
                finish_batches(us)
        publish(us, topics["idle"], [40])
        for query in idle + busy:
            query.catch_up(us)
            assert query.rows == (sent if query in busy else list(range(41)))


def test_the_admin_api_shows_and_takes_shared_ids(voters):
    us, eu = voters.us, voters.eu

    def listed(stats):
        return [[ledger["ledgerId"], entry] for ledger in stats["ledgers"] for entry in range(ledger["entries"])]

    def id_at(route):
        answer = eu.admin("GET", f"{path}/{route}")
        return [answer["ledgerId"], answer["entryId"]]

    with AutoDrill(voters, "admin", options=None) as drill:
        topic = f"{drill.namespace}/t-partition-0"
        path, whole = f"persistent/{topic}", f"persistent/{drill.namespace}/t"
        us.admin("PUT", f"{whole}/partitions", 1)
        drill.set_quorum()
        drill.cli("failover run", "--to=us --message-ids=shared --yes")
        ids = publish(us, topic, range(10))
        # The regions' ledgers then end at different messages.
        us.admin("PUT", f"{path}/unload")
        ids += publish(us, topic, range(10, 40))
        drill.cli("failover run", "--to=eu --yes --wait-for-clients=0s")
        assert id_at("lastMessageId") == ids[-1]
        ids += publish(eu, topic, [40])

        assert listed(eu.admin("GET", f"{path}/internalStats?metadata=true")) == ids
        assert [*map(listed, eu.admin("GET", f"{whole}/partitioned-internalStats")["partitions"].values())] == [ids]
        assert (id_at("messageid/1"), id_at("getMessageIdByIndex?index=12")) == (ids[0], ids[12])
        stored = listed(json.loads(voters.run("topics", "stats-internal", topic, "--context=eu")))
        assert stored == listed(eu.admin("GET", f"{path}/internal-info"))
        assert max(stored + listed(us.admin("GET", f"{path}/internal-info")))[0] < EPOCH

        for name, (ledger, entry) in {"shared": ids[12], "stored": stored[12]}.items():
            answer = eu.call("GET", f"{path}/ledger/{ledger}/entry/{entry}")
            assert (answer.text, answer.headers["X-Pulsar-Message-ID"]) == ("12", "{}:{}".format(*ids[12]))
            eu.admin("PUT", f"{path}/subscription/{name}", {"ledgerId": -1, "entryId": -1})
            eu.admin("POST", f"{path}/subscription/{name}/resetcursor", {"ledgerId": ledger, "entryId": entry})
            cursor = eu.admin("GET", f"{path}/internalStats")["cursors"][name]
            assert cursor["markDeletePosition"] == "{}:{}".format(*ids[11])

        assert str(stored[-1][0]) in voters.run("ledgers", "show", ids[-1][0], "--context=eu")
        assert "another region" in voters.run("ledgers", "show", ids[0][0], "--context=eu", code=1)

        us.kill()
        with contextlib.ExitStack() as stack:
            stack.callback(us.start)
            client = stack.enter_context(contextlib.closing(eu.client()))
            client.create_producer(topic).send_async(b"41", None)
            eventually(lambda: len(listed(eu.admin("GET", f"{path}/internal-info"))) == 42)
            assert id_at("lastMessageId") == ids[-1] and listed(eu.admin("GET", f"{path}/internalStats")) == ids
