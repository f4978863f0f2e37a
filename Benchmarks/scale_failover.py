"""Failovers of a namespace with many topics, as an operator runs them."""

import json

import scale_topics
from scale_load import Publisher, Session
from scale_regions import Region, command, join
from scale_run import Run
from scale_topics import NAMESPACE, PREFIX

LATE_TOPICS = 10


def embedded(run: Run) -> None:
    measure(run, brokers=None)


def etcd(run: Run) -> None:
    measure(run, brokers=2)


def after_topics(run: Run) -> None:
    """Reuses the regions of `topics-embedded`. Their subscriptions are not replicated, which the plan reports."""
    scale_topics.measure(run, None, then=lambda us, eu: fail_over(run, us, eu, "--ignore-problems"))


def measure(run: Run, brokers: int | None) -> None:
    with Region(run, "us", brokers) as us, Region(run, "eu", brokers) as eu:
        us.start()
        eu.start()
        # The load generator does not follow lookups, so it needs one broker to own all topics of the origin.
        for other in us.brokers[1:]:
            command(run, "brokers", "drain", other.admin_url.removeprefix("http://"), "--admin-url", other.admin_url)
        join(run, us, eu, NAMESPACE)
        for region in (us, eu):
            url = f"--admin-url={region.brokers[0].admin_url}"
            command(run, "namespaces", "set-deduplication", NAMESPACE, "--enable", url)
        command(run, "replication", "enable", NAMESPACE, "--regions=us,eu", "--subscriptions", *addresses(us, eu))
        scale_topics.create(run, us, eu)
        scale_topics.wait_for_replication(run, us.brokers[0])
        fail_over(run, us, eu)


def addresses(*regions: Region) -> list[str]:
    return [f"--admin-url={region.brokers[0].admin_url}" for region in regions]


def loads(*regions: Region) -> float:
    return sum(broker.metric("pulsar_topic_load_times_count") for region in regions for broker in region.brokers)


def fail_over(run: Run, us: Region, eu: Region, *flags: str) -> None:
    def step(name: str, running: list[Region], verb: str, *arguments: str) -> str:
        before = loads(*running)
        output = run.timed(
            f"{name}, s", lambda: command(run, "failover", verb, NAMESPACE, *arguments, *addresses(*running))
        )
        run.note(f"topics loaded during the {name}", loads(*running) - before)
        return output

    both, at_once = [us, eu], ["--yes", "--wait-for-clients=0s", *flags]
    step("plan", both, *(["run", "--dry-run", *flags] if flags else ["plan"]), "--to=eu")
    step("planned failover", both, "run", "--to=eu", *at_once)
    step("failback", both, "run", "--to=us", *at_once)

    # Messages that `eu` cannot receive before `us` is lost.
    late = min(LATE_TOPICS, int(run.figures["topics"]))
    for broker in eu.brokers:
        broker.stop()
    with Session(run, us.brokers[0].port) as session:
        Publisher(session, PREFIX, closes=True).publish_all(range(late), "publishing late messages")
    for broker in us.brokers:
        broker.kill()
    restart(eu)
    step("forced failover", [eu], "run", "--to=eu", "--force", "--hold", *at_once)
    restart(us)
    report = json.loads(step("divergence", both, "divergence", "--json"))
    found = sum(topic["messages"] for region in report["regions"] for topic in region["topics"])
    if found != late:
        run.problems.append(f"the divergence has {found} messages instead of {late}")
    step("delivery of the divergence", both, "divergence", "--deliver")


def restart(region: Region) -> None:
    for broker in region.brokers:
        broker.start()
    for broker in region.brokers:
        broker.wait_until_healthy()
