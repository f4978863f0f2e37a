"""Many topics with a subscription and a message each, replicated between two regions."""

import itertools
import time
from collections.abc import Callable

from scale_load import Publisher, Rejected, Session, read_first_messages
from scale_regions import Broker, Region, command, cpu_cores, join
from scale_run import Run, Stopped

NAMESPACE = "scale/topics"
PREFIX = f"persistent://{NAMESPACE}/t"
# The share of the time limit after which no more topics are created, so that the other figures are still measured.
CREATION_SHARE = 0.6


def embedded(run: Run) -> None:
    measure(run, brokers=None)


def etcd(run: Run) -> None:
    measure(run, brokers=1)


def measure(run: Run, brokers: int | None, then: Callable[[Region, Region], None] | None = None) -> None:
    """`then` gets the filled regions at the end."""
    with Region(run, "us", brokers) as us, Region(run, "eu", brokers) as eu:
        us.start()
        eu.start()
        join(run, us, eu, NAMESPACE)
        origin, remote = us.brokers[0], eu.brokers[0]
        empty = origin.heap_bytes()
        count = create(run, us, eu)
        run.timed("then the lag is OK after, s", lambda: wait_for_replication(run, origin))
        run.note("CPU time of the servers per topic, ms", cpu_seconds(us, eu) * 1000 / count)
        run.note("heap of the origin per topic after the load, bytes", (origin.heap_bytes() - empty) / count)
        for region in (us, eu):
            run.note(f"memory of region {region.name}, MiB", sum(s.resident_bytes() for s in region.servers) >> 20)
        run.note("metadata files of the origin per topic, bytes", us.metadata_bytes() / count)

        listed = run.timed("listing the remote topics, s", lambda: len(remote.admin(f"namespaces/{NAMESPACE}/topics")))
        if listed < count:
            run.problems.append(f"the remote region lists {listed:,} of {count:,} topics")
        run.timed("scraping the metrics, s", lambda: origin.get("/metrics"))
        sample = [f"{PREFIX}{number}" for number in run.spread(100, count)]
        run.note("topics read in the remote region", read_first_messages(run, remote.port, sample))

        origin.kill()
        run.timed("restart after SIGKILL to first receipt, s", lambda: restart(run, origin, count - 1))
        run.timed("then the lag is OK again after, s", lambda: wait_for_replication(run, origin))
        run.note("heap of the origin per topic after the restart, bytes", (origin.heap_bytes() - empty) / count)
        # The restart published one more message.
        run.note("backlog in the origin's metrics, messages", origin.metric("pulsar_broker_msg_backlog"))
        run.note("CPU usage of the origin after the restart, cores", cpu_cores(us.servers, min(5, count / 500)))
        if then:
            then(us, eu)


def cpu_seconds(*regions: Region) -> float:
    return sum(server.cpu_seconds() for region in regions for server in region.servers)


def create(run: Run, us: Region, eu: Region) -> int:
    """Returns the number of topics. They are numbered from 0 without gaps."""
    start = reported = time.monotonic()
    own_cpu, receipts = time.process_time(), 0
    topics = itertools.takewhile(lambda _: run.remaining > run.time_limit * (1 - CREATION_SHARE), range(run.count))
    with Session(run, us.brokers[0].port) as session:
        publisher = Publisher(session, PREFIX, closes=True)
        try:
            for receipts in publisher.publish(topics):
                run.check(f"creating topics: {publisher.summary(receipts, run.count)}")
                if time.monotonic() > reported + 10:
                    reported = time.monotonic()
                    memory = sum(server.resident_bytes() for server in us.servers + eu.servers) >> 20
                    run.progress(f"{publisher.summary(receipts, run.count)}; the servers use {memory:,} MiB")
        finally:
            run.note("topics", receipts)
            run.note("creating them, s", time.monotonic() - start)
    if not receipts:
        raise Stopped("reached the time limit before the first topic")
    if receipts < run.count:
        run.problems.append(
            f"stopped creating topics because of the time limit: {publisher.summary(receipts, run.count)}"
        )
    run.note("CPU time of the load generator per topic, ms", (time.process_time() - own_cpu) * 1000 / receipts)
    return receipts


def wait_for_replication(run: Run, origin: Broker) -> None:
    """Waits until no message is more than 100 ms behind."""
    limits = ["--warn=100ms", "--timeout=60s", f"--max-wait={max(1, int(run.remaining) - 1)}s"]
    command(run, "lag", "--until-ok", "--link=us:eu", *limits, "--admin-url", origin.admin_url)


def restart(run: Run, broker: Broker, topic: int) -> None:
    """Returns at the first receipt."""
    broker.start()
    while True:
        try:
            with Session(run, broker.port) as session:
                return Publisher(session, PREFIX, closes=True).publish_all(range(topic, topic + 1), "restarting")
        except (ConnectionError, Rejected):
            # A broker rejects clients until the lease of its previous process has expired.
            broker.check()
            run.check("restarting")
            time.sleep(0.02)
