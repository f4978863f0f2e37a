"""An application for each real client library, with the settings that `meridian failover client-config` prints.

Each consumes a topic, and publishes 20 numbers a second to it until the file $STOP exists. An output line has the time in
milliseconds, an event and a value, separated by tabs. The events are T (sending), S (receipt), R (received) and E (error), and
for Java A (its present service URL).

MERIDIAN_FRAMEWORKS has the compiled Go and Rust applications. They take URL TOPIC MODE, and the variables of `SETTINGS`.
"""

import collections
import itertools
import lzma
import os
import pathlib
import re
import subprocess
import sys
import threading

from balancer import HAPROXY
from meridian import eventually
from printed_java import HAS_JAVA, java_command

FRAMEWORKS = os.environ.get("MERIDIAN_FRAMEWORKS")
# Lets one process resolve the shared name.
NSS_WRAPPER = next(pathlib.Path("/usr/lib").glob("*/libnss_wrapper.so"), None)
SHARED_NAME, TIMEOUT = "pulsar.meridian.test", 180
# What a language needs and this machine lacks.
MISSING = {
    "java": None if HAS_JAVA else "PULSAR_HOME and java",
    "python": None,
    "go": None if FRAMEWORKS else "MERIDIAN_FRAMEWORKS",
    "rust": None if FRAMEWORKS and HAPROXY and NSS_WRAPPER else "MERIDIAN_FRAMEWORKS, haproxy and libnss-wrapper",
}
# Where the printed Go and Rust code has each value.
SETTINGS = {
    "URL": r'"(pulsar\+ssl://.*?)"',
    "TRUST": r'(?:TLSTrustCertsFilePath: |with_certificate_chain_file\()"(.*?)"',
    "TOKEN": r'(?:TokenFromFile|read_to_string)\("(.*?)"',
    "CONNECT": r"ConnectionTimeout: (\d+)",
    "KEEPALIVE": r"KeepAliveInterval: (\d+)",
}
# Go reports an acknowledgement while it has no connection, and Rust does not resend what was in flight.
EXPECTED_ERRORS = {"go": ("ack:",), "rust": ("receipt:", "send:")}


class LibraryApplication:
    def __init__(self, language, directory, setup, topic, mode=None):
        self._mode = mode or ("avro" if language == "go" else "plain")
        self.language, self._name = language, topic.rpartition("/")[2]
        self._log, self._stop = directory / f"{self._name}.log", directory / f"{self._name}.stop"
        self._events, self.service_url = collections.defaultdict(list), None
        command, variables = self._command(directory, setup, topic)
        with open(self._log, "a") as log:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": log}
            environment = os.environ | variables | {"STOP": self._stop}
            command = ["setpriv", "--pdeathsig=KILL", *command]
            self._process = subprocess.Popen(command, env=environment, text=True, **pipes)
        threading.Thread(target=self._read, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        self._process.kill()
        self._process.wait()
        if failure:
            print(f"--- {self}\n{self._log.read_text(errors='replace')[-2000:]}")

    def __str__(self):
        times = [time for time, _ in self._events["R"]]
        pause = max((b - a for a, b in itertools.pairwise(times)), default=0) / 1000
        return (
            f"{self._name}: {len(self._events['S'])} receipts, {len(times) - len(self._numbers('R'))} repeats, "
            f"{len(self._events['E'])} errors, longest pause {pause:.1f} s"
        )

    sent = property(lambda self: len(self._events["T"]))

    def evolve(self):
        """Java continues with a schema that its consumer has to download."""
        print(file=self._process.stdin, flush=True)

    def await_start(self):
        self._await(lambda: self.sent, "has started")

    def await_flow(self, since):
        """Waits for a receipt and a delivery of enough consecutive numbers to cover every partition."""

        def flows():
            done = self._numbers("S") & self._numbers("R")
            return any(done.issuperset(range(first, first + 20)) for first in done if first > since)

        self._await(flows, "publishes and consumes")

    def finish(self):
        self._stop.touch()
        if self.language != "rust":
            self._await(lambda: self._numbers("T") <= self._numbers("S"), "has every receipt")
        self.await_delivery()

    def await_delivery(self):
        acknowledged = self._numbers("S")
        self._await(lambda: acknowledged <= self._numbers("R"), "has received every acknowledged message")

    def _await(self, condition, what):
        def failures():
            expected = EXPECTED_ERRORS.get(self.language, ())
            return [text for _, text in self._events["E"] if not text.startswith(expected)] or self._process.poll()

        eventually(lambda: failures() or condition(), TIMEOUT, 0.2, f"{self._name} {what}")
        assert not failures(), f"{self._name}: {failures()}"

    def _numbers(self, event):
        return {int(value) for _, value in self._events[event]}

    def _read(self):
        with open(self._log, "a", buffering=1) as log:
            for line in self._process.stdout:
                event = re.fullmatch(r"(\d+)\t(\w)\t(.*)\n", line)
                if not event or event[2] == "E":
                    log.write(line)
                if event and event[2] == "A":
                    self.service_url = event[3]
                elif event:
                    self._events[event[2]].append((int(event[1]), event[3]))

    def _command(self, directory, setup, topic):
        code = setup["settings"][self.language]
        if self.language == "java":
            return [*java_command("LibraryApplication.java", directory, setup, "-Dlog4j2.level=INFO"), topic], {}
        if self.language == "python":
            return [sys.executable, pathlib.Path(__file__).with_name("library_application.py"), code, topic], {}
        program = directory / f"{self.language}-client"
        if not program.exists():
            program.write_bytes(lzma.decompress(pathlib.Path(FRAMEWORKS, f"{program.name}.xz").read_bytes()))
            program.chmod(0o755)
        variables = {name: found[1] for name, pattern in SETTINGS.items() if (found := re.search(pattern, code))}
        if self.language == "rust":
            (directory / "hosts").write_text(f"127.0.0.1 {SHARED_NAME}\n")
            variables |= {"LD_PRELOAD": NSS_WRAPPER, "NSS_WRAPPER_HOSTS": directory / "hosts"}
        return [program, variables.pop("URL"), topic, self._mode], variables
