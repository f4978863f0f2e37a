"""The Python application of libraries.py: PRINTED_CODE TOPIC. It repeats no call."""

import functools
import itertools
import os
import sys
import threading
import time

import pulsar

SCHEMA = {"type": "record", "name": "Number", "fields": [{"name": "n", "type": "int"}]}
# The library's default logger writes to standard output.
EVENTS = os.dup(1)
os.dup2(2, 1)


def report(event, value):
    os.write(EVENTS, f"{time.time_ns() // 1_000_000}\t{event}\t{value}\n".encode())


def consume(consumer, message):
    try:
        report("R", message.value()["n"])
        consumer.acknowledge(message)
    except Exception as error:
        report("E", repr(error))


def read(reader, event):
    try:
        while True:
            message = reader.read_next()
            report(event, message.partition_key())
            time.sleep(max(0, message.publish_timestamp() / 1000 + 0.5 - time.time()))
    except Exception as error:
        report("E", repr(error))


def answered(number, result, _):
    report(*(("S", number) if result == pulsar.Result.Ok else ("E", result)))


def main(code, topic):
    printed = {}
    exec(code, printed)
    schema = printed["CheckedAvroSchema"](None, SCHEMA)
    printed["client"].subscribe(topic, "s", pulsar.ConsumerType.Shared, schema=schema, message_listener=consume)
    producer = printed["create_producer"](topic, schema=schema)
    for event, first in (("F", pulsar.MessageId.earliest), ("L", pulsar.MessageId.latest)):
        reader = printed["reader_client"].create_reader(topic, first)
        threading.Thread(target=read, args=[reader, event], daemon=True).start()
    for number in itertools.count():
        if os.path.exists(os.environ["STOP"]):
            break
        report("T", number)
        producer.send_async({"n": number}, functools.partial(answered, number), partition_key=str(number))
        time.sleep(0.05)
    sys.stdin.read()
    os._exit(0)


if __name__ == "__main__":
    main(*sys.argv[1:])
