"""An application that must survive failovers: SERVICE_URL TOKEN_FILE TRUST_FILE NAMESPACE RATE. shops.py checks its output.

It has the settings of `meridian failover client-config`, and resends nothing itself. For each number, it publishes an Avro
order and changes one key of the table `stock`. It consumes the orders of all applications, and keeps a view of the table.

Each input line is a command: `pause`, `resume`, `view`, `new-view`, or `evolve` and an Avro schema. The first line is the
schema to read with. Each output line is an event, as a JSON array.
"""

import functools
import itertools
import json
import os
import pathlib
import sys
import threading
import time
import traceback

import pulsar
from pulsar.schema import AvroSchema, StringSchema

NAME = "python"
OUTPUT = threading.Lock()


def report(*event):
    with OUTPUT:
        print(json.dumps(event), flush=True)


def run_or_exit(job):
    try:
        job()
    except Exception:
        report("error", traceback.format_exc())
    os._exit(1)


def connected(request, *arguments, **options):
    """The library reconnects what exists, but gives up a request that is in flight when a region fails."""
    while True:
        try:
            return request(*arguments, **options)
        except (pulsar.ConnectError, pulsar.Timeout) as error:
            report("retry", str(error))
            time.sleep(1)


class PatientAvroSchema(AvroSchema):
    """If a region dies during the download of a message's schema, AvroSchema decodes the message with the wrong one."""

    def _get_writer_schema(self, topic, version):
        return connected(super()._get_writer_schema, topic, version)


class Shop:
    def __init__(self, url, token_file, trust_file, namespace, rate):
        self.orders_topic, self.stock_topic, self.rate = f"{namespace}/orders", f"{namespace}/stock", float(rate)
        self.client = pulsar.Client(
            url,
            tls_trust_certs_file_path=trust_file,
            tls_validate_hostname=True,
            authentication=pulsar.AuthenticationToken(lambda: pathlib.Path(token_file).read_text().strip()),
            connection_timeout_ms=5000,
            logger=pulsar.FileLogger(pulsar.LoggerLevel.Info, "python-client.log"),
        )
        schema = PatientAvroSchema(None, json.loads(sys.stdin.readline()))
        self.consumer = connected(
            self.client.subscribe, self.orders_topic, NAME, pulsar.ConsumerType.Failover, schema=schema
        )
        self.stock, self.view = self.producer(self.stock_topic, StringSchema()), self.new_view()
        self.orders, self.fields, self.is_paused, self.lock = None, 0, True, threading.Lock()
        self.latest_view = None

    def producer(self, topic, schema, **options):
        return connected(
            self.client.create_producer,
            topic,
            schema=schema,
            send_timeout_millis=0,
            block_if_queue_full=True,
            **options,
        )

    def new_view(self):
        return connected(self.client.create_table_view, self.stock_topic, schema=StringSchema())

    def produce(self):
        def answered(topic, number, result, _):
            report(*("receipt", topic, number) if result == pulsar.Result.Ok else ("error", f"{number}: {result}"))

        numbers = itertools.count()
        while True:
            time.sleep(1 / self.rate)
            with self.lock:
                if self.is_paused:
                    continue
                number = next(numbers)
                order = {"customer": f"{NAME} {number}"} | {f"cents{n}": 100 * number + n for n in range(self.fields)}
                key, value = f"{NAME} {number // 20 + number % 4}", "" if number % 7 == 3 else str(number)
                report("sent", number, order, key, value)
                done = functools.partial(answered, "orders", number)
                self.orders.send_async(order, done, partition_key=key, properties={"id": f"{NAME} {number}"})
                self.stock.send_async(value, functools.partial(answered, "stock", number), partition_key=key)

    def consume(self):
        while True:
            message = self.consumer.receive()
            report("received", message.properties()["id"], message.value())
            try:
                self.consumer.acknowledge_cumulative(message)
            except pulsar.PulsarException:
                pass  # The next acknowledgement covers this message.

    def obey(self):
        for line in sys.stdin:
            command, _, argument = line.strip().partition(" ")
            table = {}
            with self.lock:
                if command == "evolve":
                    self.evolve(json.loads(argument))
                elif command == "view":
                    self.view.for_each(table.__setitem__)
                elif command == "new-view":
                    # The library can crash if a view is closed right after its creation, so the next one closes it.
                    if self.latest_view is not None:
                        self.latest_view.close()
                    self.latest_view = self.new_view()
                    self.latest_view.for_each(table.__setitem__)
                else:
                    self.is_paused = command == "pause"
            report("done", table)

    def evolve(self, schema):
        """A producer of this library has one schema. Its successor has the same name, and continues its sequence ids."""
        if self.orders:
            self.orders.close()
        self.orders = self.producer(self.orders_topic, AvroSchema(None, schema), producer_name=NAME)
        self.fields = len(schema["fields"]) - 1


def main():
    shop = Shop(*sys.argv[1:])
    for job in (shop.produce, shop.consume):
        threading.Thread(target=run_or_exit, args=[job], daemon=True).start()
    report("done", {})
    shop.obey()


if __name__ == "__main__":
    run_or_exit(main)
