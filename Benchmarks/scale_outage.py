"""Many topics that are written while their destination is down, and drained when it returns."""

import json
import re
import time
from typing import Any

from scale_load import Publisher, Session, read_first_messages
from scale_regions import Broker, Region, cpu_cores, join
from scale_run import Run

NAMESPACE = "scale/outage"
PREFIX = f"persistent://{NAMESPACE}/t"
# How much younger than the truth a reported age may seem, because the clocks are read at different moments.
TOLERANCE_SECONDS = 0.05


def measure(run: Run) -> None:
    limit = int(run.settings.get("maxLoadedTopics", 5000)) or run.count
    with Region(run, "us") as us, Region(run, "eu") as eu:
        us.start()
        eu.start()
        join(run, us, eu, NAMESPACE)
        origin, remote = us.brokers[0], eu.brokers[0]
        empty = origin.heap_bytes()
        remote.kill()
        with Session(run, origin.port) as session:
            publisher = Publisher(session, PREFIX, closes=True)
            publisher.publish_all(range(1), "publishing the first message")
            first_receipt = time.monotonic()
            run.timed("writing the topics, s", lambda: publisher.publish_all(range(1, run.count), "writing topics"))
        run.wait(lambda: loaded_topics(origin) <= limit, "waiting for the topics to be unloaded", every=1)
        run.note("loaded topics during the outage", loaded_topics(origin))
        run.note("heap of the origin per topic, bytes", (origin.heap_bytes() - empty) / run.count)
        run.note("memory of the origin, MiB", origin.resident_bytes() >> 20)
        run.note("CPU usage of the origin, cores", cpu_cores(us.servers, 3))
        compare_lag(run, origin, first_receipt, "during the outage")

        origin.kill()
        origin.start()
        origin.wait_until_healthy()
        known = run.wait(lambda: link(origin).get("behindMessages") is not None, "waiting for the lag", every=0.2)
        run.note("after SIGKILL, the lag is known after, s", known)
        run.note("loaded topics after the restart", loaded_topics(origin))
        compare_lag(run, origin, first_receipt, "after the restart")

        remote.start()
        remote.wait_until_healthy()
        most = run.timed("draining, s", lambda: drain(run, origin))
        run.note("most loaded topics while draining", most)
        sample = [f"{PREFIX}{number}" for number in run.spread(100, run.count)]
        run.note("topics read in the remote region", read_first_messages(run, remote.port, sample))


def link(broker: Broker) -> dict[str, Any]:
    links: list[dict[str, Any]] = json.loads(broker.get("/meridian/v1/lag"))["links"]
    return links[0] if links else {}


def loaded_topics(broker: Broker) -> int:
    """Only a loaded topic reports this counter."""
    return len(re.findall(rf'^pulsar_in_messages_total{{.*topic="{PREFIX}', broker.get("/metrics"), re.M))


def compare_lag(run: Run, origin: Broker, first_receipt: float, when: str) -> None:
    age = time.monotonic() - first_receipt
    report = link(origin)
    messages, seconds = report.get("behindMessages"), report.get("behindSeconds")
    if messages is None or seconds is None:
        run.problems.append(f"the lag is unknown {when}")
        return
    run.note(f"reported minus true backlog {when}, messages", messages - run.count)
    run.note(f"reported minus true age {when}, s", seconds - age)
    if messages < run.count or seconds < age - TOLERANCE_SECONDS:
        run.problems.append(f"the lag is too low {when}: {messages:,} messages and {seconds:.1f} s")


def drain(run: Run, origin: Broker) -> int:
    """Returns the largest number of loaded topics. A scrape is costly, so they are counted only every five seconds."""
    most, next_count = 0, time.monotonic()
    while link(origin).get("behindMessages") != 0:
        run.check("draining")
        if time.monotonic() >= next_count:
            most, next_count = max(most, loaded_topics(origin)), time.monotonic() + 5
        time.sleep(0.2)
    return most
