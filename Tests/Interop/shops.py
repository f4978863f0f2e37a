"""Runs shop_application.py and ShopApplication.java, and checks everything that they see. Java needs PULSAR_HOME."""

import collections
import dataclasses
import datetime
import json
import pathlib
import re
import subprocess
import sys
import threading
import time

import pulsar

from printed_java import HAS_JAVA, java_command

HERE = pathlib.Path(__file__).resolve().parent
PARTITIONS, MOST_FIELDS, DEFAULT = 2, 64, -1
# The C++ library's table view recurses for each message that is already queued, and thousands overflow the default stack.
PYTHON = ["prlimit", f"--stack={512 << 20}:", sys.executable, HERE / "shop_application.py"]


def schema(size):
    """The newest field comes first, so that no other version decodes a message correctly."""
    fields = [{"name": f"cents{n}", "type": "long", "default": DEFAULT} for n in reversed(range(size))]
    return json.dumps({"type": "record", "name": "Order", "fields": [*fields, {"name": "customer", "type": "string"}]})


@dataclasses.dataclass
class Sale:
    """An order, and the change of the table that was sent with it. An empty value deletes the key."""

    order: dict
    key: str
    value: str
    sent: float
    receipts: dict = dataclasses.field(default_factory=dict)
    # A forced failover can deliver it late or twice.
    may_be_late: bool = False
    may_be_lost: bool = False


class Shop:
    def __init__(self, name, directory, command):
        self.name, self.sales, self.received, self.answers, self.errors = name, [], [], [], []
        self.log = directory / f"{name}.log"
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        self.process = subprocess.Popen(list(map(str, command)), cwd=directory, text=True, **pipes)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        with open(self.log, "w", buffering=1) as log:
            for line in self.process.stdout:
                log.write(f"{time.strftime('%H:%M:%S')} {line}")
                match json.loads(line) if line.startswith('["') else None:
                    case "sent", _, order, key, value:
                        self.sales.append(Sale(order, key, value, time.time()))
                    case "receipt", topic, number:
                        self.sales[number].receipts[topic] = time.time()
                    case "received", name, order:
                        self.received.append((name, {field: v for field, v in order.items() if v != DEFAULT}))
                    case "done", table:
                        self.answers.append(table)
                    case "error", text:
                        self.errors.append(text)
        self.errors.append(f"exited with {self.process.wait()}")


class Shops:
    """The namespace needs deduplication, retention, and the topic `orders` with PARTITIONS partitions."""

    def __init__(self, directory, namespace, setup, token_file, rate=4, timeout=180):
        """`setup` is the output of `failover client-config --json`, with the absolute path of `token_file`."""
        self._directory, self._namespace, self._timeout = directory, namespace, timeout
        self._connection, self._rate = (setup["serviceUrl"], token_file, setup["trustFile"]), rate
        self._commands = {"python": [*PYTHON, *self._connection]}
        if HAS_JAVA:
            self._commands["java"] = java_command("ShopApplication.java", directory, setup, "-Dlog4j2.level=INFO")
        self._shops, self._evolutions, self._stored, self._summary = [], 0, [], ""

    def __enter__(self):
        arguments = [self._namespace, self._rate]
        self._shops = [Shop(name, self._directory, command + arguments) for name, command in self._commands.items()]
        try:
            for shop in self._shops:
                # Python's consumer registers this as version 0, which no message uses.
                self._ask(shop, schema(MOST_FIELDS))
            self._evolve()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for shop in self._shops:
            shop.process.kill()
            shop.process.wait()

    def excuse(self, report, killed, is_wiped):
        """Exempts the messages that the report of a forced failover puts at risk, and no others."""
        since = datetime.datetime.fromisoformat(re.search(r"unknown since (\S+Z)", report)[1]).timestamp()
        assert killed - since < 120, report
        for sale in self._sales().values():
            times = [sale.receipts.get(topic, float("inf")) for topic in ("orders", "stock")]
            if sale.sent <= killed + 1 and max(times) >= since:
                sale.may_be_late = True
                sale.may_be_lost |= is_wiped and min(times) <= killed + 1

    def excuse_resent(self, since):
        """With a synchronous quorum, a failover loses nothing. A message that had no receipt yet can be stored twice."""
        for sale in self._sales().values():
            if max(sale.receipts.get(topic, float("inf")) for topic in ("orders", "stock")) >= since:
                sale.may_be_late = True

    def await_progress(self):
        """Waits until messages that are sent from now on have receipts and have reached every consumer."""
        counts = {shop: len(shop.sales) + 4 for shop in self._shops}
        self._until(lambda: [f"{shop.name} sends nothing" for shop in counts if len(shop.sales) < counts[shop]])
        sales = self._sales()
        self._await_receipts(sales)
        self._await_delivery({name for name, sale in sales.items() if not sale.may_be_late})

    def check(self):
        """Checks all orders and both tables in the active region. The applications then continue with new schemas."""
        self.await_progress()
        for shop in self._shops:
            self._ask(shop, "pause")
        sales = self._sales()
        self._await_receipts(sales)
        required = {name for name, sale in sales.items() if not sale.may_be_lost}
        self._await_delivery(required)
        # A consumer may have had them from the old region, which sends them only when it has loaded its topics again.
        if late := {name for name in required if sales[name].may_be_late}:
            self._until(lambda: [f"{name} has not arrived" for name in late - set(self._read_orders())])
        self._stored = self._read_orders()
        counts = collections.Counter(self._stored)
        assert not (lost := required - counts.keys()), f"acknowledged but not stored: {sorted(lost)[:10]}"
        assert not (twice := [n for n in counts if counts[n] > 1 + sales[n].may_be_late]), f"duplicates: {twice[:10]}"
        check_order("the log", self._stored, sales)
        self._await_delivery(set(counts))
        for shop in self._shops:
            for name, order in shop.received:
                assert order == sales[name].order, f"{shop.name} decoded {sales[name].order} as {order}"
            check_order(shop.name, dict(shop.received), sales)
            self._until(lambda: table_faults(f"the view of {shop.name}", self._ask(shop, "view"), sales))
            assert not (faults := table_faults(f"a new view of {shop.name}", self._ask(shop, "new-view"), sales)), (
                faults
            )
        self._summary = self._describe(sales)
        self._evolve()

    def __str__(self):
        """As of the last check."""
        return self._summary

    def _describe(self, sales):
        stored, decoded = set(self._stored), sum(len(shop.received) for shop in self._shops)
        return (
            f"{' and '.join(self._commands)} sent {len(sales):,} orders with {len({len(s.order) for s in sales.values()})} schemas, "
            f"and decoded {decoded:,} correctly ({decoded - sum(len(dict(s.received)) for s in self._shops):,} redelivered). "
            f"Forced failovers put {sum(sale.may_be_late for sale in sales.values()):,} at risk: "
            f"{len(sales) - len(stored):,} were lost with a wiped region, and {len(self._stored) - len(stored):,} stored twice."
        )

    def _evolve(self):
        for shop in self._shops:
            self._ask(shop, f"evolve {schema(self._evolutions % MOST_FIELDS)}")
            self._ask(shop, "resume")
            self._evolutions += 1
        self.await_progress()

    def _sales(self):
        return {f"{shop.name} {number}": sale for shop in self._shops for number, sale in enumerate(shop.sales)}

    def _ask(self, shop, line):
        shop.answers.clear()
        print(line, file=shop.process.stdin, flush=True)
        self._until(lambda: [] if shop.answers else [f"{shop.name} did not answer {line[:20]}"], every=0.02)
        return shop.answers[0]

    def _await_receipts(self, sales):
        self._until(lambda: [f"{name} has no receipt" for name, sale in sales.items() if len(sale.receipts) < 2])

    def _await_delivery(self, names):
        for shop in self._shops:
            self._until(
                lambda: [f"{shop.name} did not receive {n}" for n in sorted(names - dict(shop.received).keys())]
            )

    def _until(self, find_problems, every=0.25):
        deadline = time.monotonic() + self._timeout
        while True:
            for shop in self._shops:
                assert not shop.errors, f"{shop.name}: {shop.errors[0]}; see {shop.log}"
            if not (problems := find_problems()):
                return
            assert time.monotonic() < deadline, f"{len(problems)} problems after {self._timeout} s: {problems[:10]}"
            time.sleep(every)

    def _read_orders(self):
        url, token_file, trust_file = self._connection
        client = pulsar.Client(
            url,
            pulsar.AuthenticationToken(token_file.read_text().strip()),
            operation_timeout_seconds=self._timeout,
            tls_trust_certs_file_path=str(trust_file),
            logger=pulsar.FileLogger(pulsar.LoggerLevel.Info, str(self._directory / "clients.log")),
        )
        names = []
        for partition in range(PARTITIONS):
            reader = client.create_reader(f"{self._namespace}/orders-partition-{partition}", pulsar.MessageId.earliest)
            while reader.has_message_available():
                names.append(reader.read_next(1000 * self._timeout).properties()["id"])
        client.close()
        return names


def check_order(place, names, sales):
    last = {}
    for name in names:
        if not (sale := sales[name]).may_be_late:
            number = int(name.split()[1])
            assert last.get(sale.key, -1) < number, f"{place} has {name} after number {last[sale.key]}"
            last[sale.key] = number


def table_faults(place, table, sales):
    """A key must have its last value. An earlier one is right only if all later ones may have been lost."""
    allowed = collections.defaultdict(lambda: {None})
    for sale in sales.values():
        allowed[sale.key] = {sale.value or None} | (allowed[sale.key] if sale.may_be_lost else set())
    wrong = [key for key in sorted({*allowed, *table}) if table.get(key) not in allowed[key]]
    return [f"{place} has {key} = {table.get(key)}, expected {allowed[key]}" for key in wrong]
