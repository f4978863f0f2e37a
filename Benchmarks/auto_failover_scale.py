"""Measures what many namespaces with automatic failover cost: while they are idle, and when the active region is killed."""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import time
from collections.abc import Callable
from typing import Any

from auto_drills import TIMEOUT, AutoDrill, Voters
from meridian import eventually

IDLE_SECONDS: int = 15
NAMESPACES_PER_TOPIC: int = 10
ROUTE: str = "/meridian/v1/namespaces/{}/failover/{}"


def each(action: Callable[[str], object], names: list[str]) -> None:
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        list(pool.map(action, names))


def cpu_seconds(site: Any) -> float:
    fields: list[str] = pathlib.Path(f"/proc/{site.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def metric(site: Any, name: str) -> int:
    values: list[str] = re.findall(rf"^{name}(?:{{.*}})? (\S+)", site.call("GET", "/metrics").text, re.M)
    assert values, f"{site.name} has no metric {name}"
    return round(sum(map(float, values)))


def has_loaded_topics(site: Any) -> bool:
    return bool(re.search(r'^pulsar_in_messages_total{.*/idle"', site.call("GET", "/metrics").text, re.M))


def states(site: Any) -> list[Any]:
    return list(site.admin("GET", "/meridian/v1/failover/auto"))


def enable(voters: Any, model: Any, names: list[str]) -> None:
    """Gives the namespaces the voters of `model`, as the command does, which is too slow for so many."""

    def create(name: str) -> None:
        for site in (voters.us, voters.eu):
            site.admin("PUT", f"namespaces/{name}", {"replication_clusters": voters.regions})
            site.admin("POST", f"namespaces/{name}/deduplication", True)
            site.admin("POST", f"namespaces/{name}/replicationQuorum", {"regions": 2, "maxLagMs": 0})

    def enrol(name: str) -> None:
        order: dict[str, object] = {"action": "enable", "region": "us", "afterTerm": model["term"]}
        order |= {"policy": model["policy"], "home": model["home"]}
        for site in reversed(voters.all):
            answer: Any = site.admin("POST", ROUTE.format(name, "auto"), order)
            assert not answer.get("refusal"), answer

    each(create, names)
    each(enrol, names)


def await_eligible(voters: Any, count: int) -> None:
    def is_ready(site: Any) -> bool:
        return sum(one["activeRegion"] == "us" and one["eligibleStandbys"] == ["eu"] for one in states(site)) == count

    eventually(lambda: all(map(is_ready, voters.all)), TIMEOUT, 2, "eu is eligible in every namespace")


def add_idle_topics(voters: Any, names: list[str]) -> None:
    with contextlib.closing(voters.us.client()) as client:
        producers: list[Any] = [client.create_producer(f"persistent://{name}/idle") for name in names]
        for producer in producers:
            producer.send(b"message")
        assert has_loaded_topics(voters.us)
    eventually(lambda: not any(map(has_loaded_topics, (voters.us, voters.eu))), TIMEOUT, 2, "the topics are unloaded")


def report_idle(voters: Any, count: int) -> None:
    carried: int = voters.network.carried_bytes
    before: list[float] = [cpu_seconds(site) for site in voters.all]
    time.sleep(IDLE_SECONDS)
    rate: float = (voters.network.carried_bytes - carried) / IDLE_SECONDS
    used: list[str] = [f"{s.name} {(cpu_seconds(s) - b) * 60 / IDLE_SECONDS:.2f}" for s, b in zip(voters.all, before)]
    print(f"{count} idle: {rate:.0f} bytes/s on all links; CPU seconds per minute: {', '.join(used)}", flush=True)


def report_failover(voters: Any, names: list[str]) -> None:
    """The CPU time includes the answers to this function's questions."""
    loads: int = metric(voters.eu, "pulsar_topic_load_times_count")
    cpu: float = cpu_seconds(voters.eu)
    start: float = time.monotonic()
    voters.us.kill()
    served: list[float] = []
    for name in names:
        eventually(
            lambda n=name: voters.eu.call("GET", ROUTE.format(n, "active")).ok, TIMEOUT, 0.25, f"eu serves {name}"
        )
        served.append(time.monotonic() - start)
    cpu = cpu_seconds(voters.eu) - cpu
    loads = metric(voters.eu, "pulsar_topic_load_times_count") - loads
    print(f"us killed: eu served {names[0]} after {served[0]:.1f} s, and all {len(names)} after {served[-1]:.1f} s")
    print(f"eu used {cpu:.1f} CPU seconds and loaded {loads} topics, including those for the loss report", flush=True)


def measure_namespaces(directory: pathlib.Path, further: int) -> None:
    voters: Any = Voters(directory)
    for region in voters.regions:
        voters[region].settings["topicIdleUnloadSeconds"] = 2
    names: list[str] = [f"drill/n{number}" for number in range(further)]
    with voters, AutoDrill(voters, "first") as drill:
        report_idle(voters, 1)
        cpu: float = cpu_seconds(voters.us)
        enable(voters, drill.state("us"), names)
        await_eligible(voters, further + 1)
        print(f"{further} enabled: us used {cpu_seconds(voters.us) - cpu:.1f} CPU seconds", flush=True)
        add_idle_topics(voters, names[::NAMESPACES_PER_TOPIC])
        await_eligible(voters, further + 1)
        report_idle(voters, further + 1)
        report_failover(voters, [drill.namespace, *names])
