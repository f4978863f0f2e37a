"""An application for the failover drills: SERVICE_URL TOKEN TOPIC RATE [FAILOVER_URL].

It publishes numbers until it reads a line, and exits when its input ends. Two consumers stay half a second behind, so a
failover always finds a backlog. Each event is a line: `sent`, `receipt`, `failed`, `cumulative` or `shared`, and the number.

With DRILL_SETUP, it uses TLS and a schema. The variable has the output of `meridian failover client-config --json`, or only
its `trustFile` for a client with the library's defaults.
"""

import functools
import json
import os
import sys
import threading
import time

import pulsar
import requests

SETUP = json.loads(os.environ.get("DRILL_SETUP", "{}"))
# The library's default logger writes to standard output.
EVENTS = os.dup(1)
os.dup2(2, 1)


def report(event, number):
    os.write(EVENTS, f"{event} {number}\n".encode())


class PolledService(pulsar.ServiceInfoProvider):
    """Does what Java's ControlledClusterFailover does."""

    def __init__(self, url, token, failover_url):
        self.url, self.token, self.failover_url = url, token, failover_url

    def initial_service_info(self):
        return pulsar.ServiceInfo(self.url, pulsar.AuthenticationToken(self.token))

    def initialize(self, update):
        threading.Thread(target=self.poll, args=[update], daemon=True).start()

    def poll(self, update):
        while True:
            time.sleep(0.5)
            answer = requests.get(self.failover_url, headers={"Authorization": f"Bearer {self.token}"}, timeout=60)
            if answer.ok and answer.json()["serviceUrl"] != self.url:
                self.url = answer.json()["serviceUrl"]
                update(self.initial_service_info())


def consume(name, consumer, acknowledge):
    while True:
        message = consumer.receive()
        time.sleep(max(0, message.publish_timestamp() / 1000 + 0.5 - time.time()))
        report(name, int(message.data()))
        try:
            acknowledge(message)
        except pulsar.PulsarException:
            pass  # The message is delivered again, and counts as repeated.


def produce(producer, rate, stopping):
    def answered(number, result, _):
        report("receipt" if result == pulsar.Result.Ok else "failed", number)

    start = time.monotonic()
    for number in range(900 * rate):
        if stopping.wait(max(0, start + number / rate - time.monotonic())):
            break
        report("sent", number)
        text = f"{number:<200}"
        done = functools.partial(answered, number)
        producer.send_async(text if SETUP else text.encode(), done, partition_key=str(number))
    report("stopped", 0)


def connect(url, token, failover_url):
    if "settings" in SETUP:
        names = {}
        exec(SETUP["settings"]["python"], names)
        return names["client"]
    if SETUP:
        return pulsar.Client(url, pulsar.AuthenticationToken(token), tls_trust_certs_file_path=SETUP["trustFile"])
    logger = pulsar.FileLogger(pulsar.LoggerLevel.Info, "python-client.log")
    if failover_url:
        return pulsar.Client(PolledService(url, token, failover_url), logger=logger)
    return pulsar.Client(url, pulsar.AuthenticationToken(token), logger=logger)


def main(url, token, topic, rate, failover_url=None):
    client = connect(url, token, failover_url)
    schema = pulsar.schema.StringSchema() if SETUP else pulsar.schema.BytesSchema()
    ordered = client.subscribe(topic, "cumulative", pulsar.ConsumerType.Failover, schema=schema)
    shared = client.subscribe(topic, "shared", pulsar.ConsumerType.Shared, schema=schema)
    producer = client.create_producer(
        topic,
        schema=schema,
        batching_enabled=True,
        send_timeout_millis=0,
        max_pending_messages=50_000,
        block_if_queue_full=True,
    )
    stopping = threading.Event()
    for job, *arguments in [
        (consume, "cumulative", ordered, ordered.acknowledge_cumulative),
        (consume, "shared", shared, shared.acknowledge),
        (produce, producer, int(rate), stopping),
    ]:
        threading.Thread(target=job, args=arguments, daemon=True).start()
    for _ in sys.stdin:
        stopping.set()
    os._exit(0)


if __name__ == "__main__":
    main(*sys.argv[1:])
