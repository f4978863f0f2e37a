"""An application for each real client library, with the settings that `meridian failover client-config` prints.

Each consumes a topic, and publishes 20 numbers a second to it until the file $STOP exists. An output line has the time in
milliseconds, an event and a value, separated by tabs. The events are:

    All              T (sending), S (receipt), R (received by the consumer), E (error)
    Java and Python  F and L (read by a reader that started at the first or the latest message, and stays half a second behind)
    Java             A (its present service URL), and for transactions B (beginning), C (committed), V (failed before the
                     commit), D (the commit failed, so the outcome is in doubt), X and Y (received from the two topics)

MERIDIAN_FRAMEWORKS has the compiled Go and Rust applications. They take URL TOPIC MODE, and the variables of `SETTINGS`.
"""

import collections
import contextlib
import itertools
import lzma
import os
import pathlib
import re
import subprocess
import sys
import threading

from balancer import HAPROXY, HAS_PRIVATE_HOSTS, with_hosts
from meridian import eventually
from printed_java import HAS_JAVA, java_command

FRAMEWORKS = os.environ.get("MERIDIAN_FRAMEWORKS")
# HAProxy has a loopback address of its own, because its admin port is outside the block of reserved ports.
SHARED_NAME, SHARED_HOST = "pulsar.meridian.test", "127.0.0.2"
TIMEOUT = 180
# What a load balancer or a language needs and this machine lacks.
BALANCER_LACKS = None if HAPROXY and HAS_PRIVATE_HOSTS else "haproxy, and permission for `unshare --mount`"
MISSING = {
    "java": None if HAS_JAVA else "PULSAR_HOME and java",
    "python": None,
    "go": None if FRAMEWORKS else "MERIDIAN_FRAMEWORKS",
    "rust": BALANCER_LACKS if FRAMEWORKS else "MERIDIAN_FRAMEWORKS",
}
# Where the printed Go and Rust code has each value.
SETTINGS = {
    "URL": r'"(pulsar(?:\+ssl)?://.*?)"',
    "TRUST": r'(?:TLSTrustCertsFilePath: |with_certificate_chain_file\()"(.*?)"',
    "TOKEN": r'(?:TokenFromFile|read_to_string)\("(.*?)"',
    "CONNECT": r"ConnectionTimeout: (\d+)",
    "KEEPALIVE": r"KeepAliveInterval: (\d+)",
}
# Go reports an acknowledgement while it has no connection. Rust fails some sends that were in flight, and repeats others.
EXPECTED_ERRORS = {"go": ("ack:",), "rust": ("receipt:", "send:", "receipt as duplicate")}


class LibraryApplication:
    def __init__(self, language, directory, setup, topic, mode=None, url=None):
        """`url` replaces the printed one, for Go and Rust."""
        self._mode, self._url = mode or ("avro" if language == "go" else "plain"), url
        self.language, self.name = language, topic.rpartition("/")[2]
        self.log, self._stop = directory / f"{self.name}.log", directory / f"{self.name}.stop"
        self._readers = "FL" if language in ("java", "python") else ""
        self._events, self.service_url = collections.defaultdict(list), None
        # The transactions that a failover has reported as void. The lost region may have confirmed them, or delivered a part.
        self.void = set()
        command, variables = self._command(directory, setup, topic)
        if SHARED_NAME in setup["settings"][language]:
            command = with_hosts(command, directory, SHARED_NAME, SHARED_HOST)
        with open(self.log, "a") as log:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": log}
            environment = os.environ | variables | {"STOP": self._stop}
            command = ["setpriv", "--pdeathsig=KILL", *command]
            self._process = subprocess.Popen(command, env=environment, text=True, **pipes)
        threading.Thread(target=self._read, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        if failure:
            print(f"--- {self}\n{self.log.read_text(errors='replace')[-2000:]}")
        self.kill()

    def __str__(self):
        text = f"{self.name}: {len(self._events['S'])} receipts, {self.repeats('R')} repeats, {len(self._events['E'])} errors"
        if self._readers:
            text += f", readers repeated {self.reader_repeats}"
        if self._events["B"]:
            text += f", {len(self._events['C'])} of {len(self._events['B'])} transactions committed"
        return text

    sent = property(lambda self: len(self._events["T"]))
    transactions = property(lambda self: self._numbers("X"))

    @property
    def reader_repeats(self):
        """A message that was read before its receipt does not count: if its region is lost, the producer sends it again."""
        receipts, count = {value: at for at, value in self._events["S"]}, 0
        for event in self._readers:
            first = {}
            for at, value in self._events[event]:
                count += value in first and receipts.get(value, at) < first[value]
                first.setdefault(value, at)
        return count

    def repeats(self, event):
        values = [value for _, value in self._events[event]]
        return len(values) - len(set(values))

    def pause(self, since):
        """The longest time that a number has needed, from when it was due until it had its receipt and was consumed.

        The time between events would hide a partition that stalls while the others work.
        """
        # In this order, because the application is still running.
        receipt, received, sent = ({value: at for at, value in reversed(self._events[event])} for event in "SRT")
        done = {value: max(receipt[value], received[value]) for value in receipt.keys() & received.keys()}
        # A send that blocks or fails delays the next number that succeeds.
        pairs = itertools.pairwise(sorted(done, key=int))
        return max((done[b] - sent[a] for a, b in pairs if done[b] >= since * 1000), default=0) / 1000

    def connections(self):
        """The remote port of each TCP connection that it has or is opening, by the local port."""
        sockets, process = set(), pathlib.Path(f"/proc/{self._process.pid}")
        for descriptor in process.glob("fd/*"):
            with contextlib.suppress(OSError):
                sockets.add(os.readlink(descriptor))
        rows = [line.split() for table in process.glob("net/tcp*") for line in table.read_text().splitlines()[1:]]
        return {int(row[1][-4:], 16): int(row[2][-4:], 16) for row in rows if f"socket:[{row[9]}]" in sockets}

    def kill(self):
        self._process.kill()
        self._process.wait()

    def evolve(self):
        """Java continues with a schema that its consumer has to download."""
        print(file=self._process.stdin, flush=True)

    def await_start(self):
        self._await(lambda: self.sent, "has started")

    def await_flow(self, since):
        """Waits for a receipt and every delivery of enough consecutive numbers to cover every partition."""

        def flows():
            done = set.intersection(*map(self._numbers, "SR" + self._readers))
            return any(done.issuperset(range(first, first + 20)) for first in done if first > since)

        self._await(flows, "publishes and consumes")

    def await_commits(self):
        """Waits for enough consecutive new transactions to cover every coordinator."""
        begun = len(self._events["B"])

        def commits():
            done = set.intersection(*map(self._numbers, "CXY"))
            return any(done.issuperset(range(first, first + 4)) for first in done if first >= begun)

        self._await(commits, "commits transactions")

    def finish(self):
        self._stop.touch()
        if self.language != "rust":
            self._await(lambda: self._numbers("T") <= self._numbers("S"), "has every receipt")
        self._await(lambda: self._numbers("B") == set.union(*map(self._numbers, "CVD")), "has ended its transactions")
        self.await_delivery()
        for one, other in ("XY", "YX"):
            self._await_all(self._numbers(one) - self.void, other, "transaction that it has received in part")
        received = self._numbers("X") | self._numbers("Y")
        assert not self._numbers("V") & received, f"{self.name} has received aborted messages"

    def await_delivery(self):
        for event in "R" + self._readers:
            self._await_all(self._numbers("S"), event, "acknowledged message")
        for event in "XY":
            self._await_all(self._numbers("C") - self.void, event, "committed transaction")

    def _await_all(self, numbers, event, what):
        try:
            self._await(lambda: numbers <= self._numbers(event), f"has event {event} for every {what}")
        except AssertionError as error:
            raise AssertionError(f"{error}; missing: {sorted(numbers - self._numbers(event))}") from None

    def _await(self, condition, what):
        def failures():
            expected = EXPECTED_ERRORS.get(self.language, ())
            errors = [text for _, text in self._events["E"] if not text.startswith(expected)]
            return errors or self._process.poll() is not None and [f"exit code {self._process.returncode}"]

        eventually(lambda: failures() or condition(), TIMEOUT, 0.2, f"{self.name} {what}")
        assert not failures(), f"{self.name}: {failures()}"

    def _numbers(self, event):
        return {int(value) for _, value in self._events[event]}

    def _read(self):
        with open(self.log, "a", buffering=1) as log, open(self.log.with_suffix(".events"), "a", buffering=1) as events:
            for line in self._process.stdout:
                event = re.fullmatch(r"(\d+)\t(\w)\t(.*)\n", line)
                if not event or event[2] == "E":
                    log.write(line)
                if event and event[2] == "A":
                    self.service_url = event[3]
                elif event:
                    events.write(line)
                    self._events[event[2]].append((int(event[1]), event[3]))

    def _command(self, directory, setup, topic):
        code = setup["settings"][self.language]
        if self.language == "java":
            builder = "PulsarClient.builder()"
            settings = {"java": code.replace(builder, f"{builder}.enableTransaction(true)")}
            program = java_command("LibraryApplication.java", directory, {"settings": settings}, "-Dlog4j2.level=INFO")
            return [*program, topic], {}
        if self.language == "python":
            return [sys.executable, pathlib.Path(__file__).with_name("library_application.py"), code, topic], {}
        program = directory / f"{self.language}-client"
        if not program.exists():
            program.write_bytes(lzma.decompress(pathlib.Path(FRAMEWORKS, f"{program.name}.xz").read_bytes()))
            program.chmod(0o755)
        variables = {name: found[1] for name, pattern in SETTINGS.items() if (found := re.search(pattern, code))}
        return [program, self._url or variables["URL"], topic, self._mode], variables
