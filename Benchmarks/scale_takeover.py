"""A broker takes over replicated topics that each have an open ledger."""

import time

from scale_load import Publisher, Session, read_first_messages
from scale_regions import Region, command, join
from scale_run import Run

NAMESPACE = "scale/takeover"
PREFIX = f"persistent://{NAMESPACE}/t"


def measure(run: Run) -> None:
    with Region(run, "us", brokers=2) as us, Region(run, "eu") as eu:
        us.start()
        eu.start()
        join(run, us, eu, NAMESPACE)
        first, second = us.brokers
        # A drained broker gets topics only when no other broker is left.
        command(run, "brokers", "drain", second.admin_url.removeprefix("http://"), "--admin-url", second.admin_url)
        with Session(run, first.port) as session:
            # The producers stay connected, so that their ledgers stay open.
            Publisher(session, PREFIX, closes=False).publish_all(range(run.count), "opening ledgers")
            run.note("open ledgers", run.count)
            first.kill()
        lookup = f"/lookup/v2/topic/{PREFIX.replace('://', '/')}0"
        run.note("SIGKILL to new owner, s", run.wait(lambda: second.url in second.answers(lookup), "awaiting an owner"))

        start = time.monotonic()
        with Session(run, second.port) as session:
            publisher = Publisher(session, PREFIX, closes=False)
            waiting = run.spread(max(1, run.count // 100), run.count)
            publisher.publish_all(waiting, "serving the waiting producers")
            run.note("takeover to the last receipt of producers on 1% of the topics, s", time.monotonic() - start)

            # Before these topics get a second message, which would hide the loss of the first.
            sample = [f"{PREFIX}{max(0, number - 1)}" for number in run.spread(10, run.count)]
            run.timed(
                "ten consumers that arrive next have a message after, s",
                lambda: read_first_messages(run, second.port, sample),
            )

            publisher.publish_all(range(run.count), "recovering all topics")
            run.note("takeover to a receipt on every topic, s", time.monotonic() - start)
