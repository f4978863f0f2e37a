"""The faults of the soak test. The seed decides their order, targets and durations; their effect also depends on timing."""

import dataclasses
import random
import signal
import time

import elections
import failovers
from deployment import BOOKIES, NAMESPACE, REGIONS
from traffic import LOGS, PARTITIONED

KINDS = (
    "cut link",
    *elections.KINDS,
    "kill broker",
    "stop broker",
    "kill bookie",
    "stop bookie",
    "kill region",
    "stop region",
    "unload topic",
    "unload namespace",
    "disconnect link",
    *failovers.KINDS,
)


@dataclasses.dataclass(frozen=True)
class Fault:
    kind: str
    region: str
    peer: str
    topic: str
    bookie: str
    seconds: int
    # The link that is cut before the fault, and healed after the mesh has recovered by relays.
    cut: tuple[str, str] | None

    def __str__(self):
        if self.kind in elections.KINDS:
            return f"{self.kind} of the active region of {elections.NAMESPACE}"
        if self.kind in failovers.KINDS:
            return f"{self.kind}, with the standby {self.region} (or else {self.peer})"
        action, target = self.kind.split()
        place = {
            "link": f"{self.region}-{self.peer}",
            "broker": f"of {self.topic} in {self.region}",
            "bookie": f"{self.bookie} in {self.region}",
            "region": self.region,
            "topic": f"{self.topic} in {self.region}",
            "namespace": f"in {self.region}",
        }[target]
        duration = f" for {self.seconds} s" if action in ("cut", "kill", "stop") else ""
        return f"{self.kind} {place}{duration}" + (f", with {'-'.join(self.cut)} cut" if self.is_during_cut else "")

    @property
    def loses_region(self):
        return self.kind in (*elections.KINDS, "kill region", "stop region", "forced failover")

    @property
    def is_during_cut(self):
        return self.cut is not None and self.kind != "cut link"


def schedule(seed, kinds):
    """Endless rounds of the kinds. Each starts with a cut and an automatic failover, so that even a short run has both."""
    generator = random.Random(seed)
    first = [KINDS[0], *{elections.KIND}.intersection(kinds)]
    others = [kind for kind in kinds if kind not in first]
    while True:
        for kind in (*first, *generator.sample(others, len(others))):
            region, peer = generator.sample(REGIONS, 2)
            cut = (
                tuple(generator.sample(REGIONS, 2))
                if generator.random() < 0.4 and kind not in (*elections.KINDS, *failovers.KINDS)
                else None
            )
            # Shorter and longer than the session timeout.
            seconds = generator.randint(1, 20)
            topic, bookie = generator.choice(LOGS), generator.choice(BOOKIES)
            yield Fault(kind, region, peer, topic, bookie, seconds, (region, peer) if kind == "cut link" else cut)


def inject(fault, deployment, traffic, operator):
    """Returns when the fault has ended, and the messages sent during it have been delivered."""
    if fault.kind in elections.KINDS:
        operator.elections.lose_active(fault.kind)
    elif fault.kind in failovers.KINDS:
        operator.inject(fault)
    elif fault.cut:
        with deployment.network.cut(*fault.cut):
            time.sleep(fault.seconds)
            if fault.is_during_cut:
                disrupt(fault, deployment)
            traffic.await_delivery([PARTITIONED])
    else:
        disrupt(fault, deployment)
    traffic.await_delivery()
    operator.shops.await_progress()


def disrupt(fault, deployment):
    region = deployment.regions[fault.region]
    match fault.kind.split():
        case "disconnect", _:
            deployment.network.disconnect(fault.region, fault.peer)
        case "unload", "topic":
            deployment.admin(region, "PUT", f"persistent/{fault.topic}/unload")
        case "unload", "namespace":
            deployment.admin(region, "PUT", f"namespaces/{NAMESPACE}/unload")
        case action, target:
            if target == "broker":
                processes = [deployment.retry("a lookup", lambda: region.owner(f"persistent://{fault.topic}"))]
            else:
                processes = [fault.bookie] if target == "bookie" else list(region.commands)
            deployment.check_processes()
            for process in processes:
                region.running[process].send_signal(signal.SIGKILL if action == "kill" else signal.SIGSTOP)
            time.sleep(fault.seconds)
            if action == "kill":
                for process in processes:
                    region.running.pop(process).wait(deployment.timeout)
                deployment.start(region, processes)
            else:
                for process in processes:
                    region.running[process].send_signal(signal.SIGCONT)
                deployment.await_healthy(region)
