"""Pulsar's Java client as Python objects. One JVM runs TransactionClients.java, which works with any Pulsar broker."""

import json
import os
import pathlib
import shutil
import subprocess
import time

import pytest

needs_java = pytest.mark.skipif(
    "PULSAR_HOME" not in os.environ or not shutil.which("javac"), reason="needs PULSAR_HOME and a JDK"
)
LOGGING = """
appender.out.type = Console
appender.out.name = out
appender.out.layout.type = PatternLayout
appender.out.layout.pattern = %d %c{1} %m %ex{1}%n
logger.retries.name = org.apache.pulsar.client.impl.ConnectionHandler
logger.retries.level = error
logger.pool.name = org.apache.pulsar.client.impl.ConnectionPool
logger.pool.level = error
rootLogger.level = warn
rootLogger.appenderRef.out.ref = out
"""


class JavaError(Exception):
    """Has the names and messages of an exception and its causes."""


class Java:
    """What the client logs is printed, so pytest shows it for a test that fails."""

    def __init__(self, directory):
        (directory / "log4j2.properties").write_text(LOGGING)
        # Without the telemetry plugin that probes for a cloud's metadata server.
        jars = [jar for jar in pathlib.Path(os.environ["PULSAR_HOME"]).glob("lib/*.jar") if "gcp-res" not in jar.name]
        options = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", ":".join(map(str, sorted(jars)))]
        options.append(f"-Dlog4j.configurationFile={directory}/log4j2.properties")
        command = ["java", *options, pathlib.Path(__file__).with_name("TransactionClients.java")]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def call(self, verb, **arguments):
        request = {"verb": verb} | {name: value for name, value in arguments.items() if value is not None}
        print(json.dumps(request, default=lambda one: one.handle), file=self.process.stdin, flush=True)
        for line in self.process.stdout:
            if not line.startswith("result: "):
                print(line, end="")
                continue
            result = json.loads(line.removeprefix("result: "))
            if "error" in result:
                raise JavaError(f"{verb}: {result['error']}")
            value = result["value"]
            return JavaObject(self, value["handle"]) if isinstance(value, dict) and "handle" in value else value
        raise AssertionError(f"the JVM ended with {self.process.wait()}")

    def client(self, url, **options):
        return self.call("client", url=url, **options)


class JavaObject:
    """A client, producer, consumer, reader, message, transaction or pipeline. Its other methods are the program's verbs."""

    def __init__(self, java, handle):
        self.java, self.handle = java, handle

    def __getattr__(self, verb):
        return lambda **arguments: self.java.call(verb, target=self, **arguments)

    def begin(self, timeout_ms=120_000):
        return self.java.call("begin", target=self, timeout_ms=timeout_ms)

    def send(self, *values, **options):
        self.java.call("send", target=self, values=values, **options)

    def commit_by_id(self, transaction_id):
        """As Flink does it."""
        self.java.call("commit_by_id", target=self, high=transaction_id[0], low=transaction_id[1])

    def take(self, count):
        return [self.receive().value() for _ in range(count)]

    def rest(self):
        """The values that a reader gets while `hasMessageAvailable` is true."""
        return [self.receive().value() for _ in iter(self.has_message, False)]

    def until_end(self, producer, **options):
        """The values that a consumer gets before a new plain message."""
        producer.send(end := f"end {time.monotonic_ns()}", **options)
        return [value for value in iter(lambda: self.receive().value(), end) if not value.startswith("end ")]


def print_logs(directory):
    """The end of each server's log, for pytest to show if the test has failed."""
    for log in sorted([*directory.glob("*log"), *directory.glob("*/log")]):
        lines = [
            line for line in log.read_text(errors="replace").splitlines() if "closed client connection" not in line
        ]
        print(f"--- {log}", *lines[-80:], sep="\n")
