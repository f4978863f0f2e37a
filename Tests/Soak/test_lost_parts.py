"""The active region keeps its namespace while one broker, bookie or etcd member is dead or frozen. Runs in `make drills`."""

import signal
import time
from types import SimpleNamespace

import pytest

import elections
from deployment import Deployment
from meridian import free_ports

# Longer than a lease, a broker's session, and the time after which sick storage moves a namespace.
FAULT_SECONDS = 25
MEMBERS = ("member-1", "member-2", "member-3")


def use_three_members(region):
    clients, peers = ([f"127.0.0.1:{port}" for port in free_ports(3)] for _ in range(2))
    etcd = region.commands.pop("etcd")
    for command in region.commands.values():
        command[command.index(region.metadata)] = f"etcd://{','.join(clients)}/region"
    cluster = ",".join(f"{name}=http://{peer}" for name, peer in zip(MEMBERS, peers))
    for name, client, peer in zip(MEMBERS, clients, peers):
        region.commands[name] = [
            *etcd[: etcd.index("etcd") + 1],
            f"--name={name}",
            f"--data-dir={region.directory / name}",
            f"--initial-cluster={cluster}",
            *(f"--{option}-client-urls=http://{client}" for option in ("listen", "advertise")),
            *(f"--{option}-peer-urls=http://{peer}" for option in ("listen", "initial-advertise")),
        ]


@pytest.fixture(scope="module")
def deployment(tmp_path_factory):
    deployment = Deployment(tmp_path_factory.mktemp("mesh"), 180)
    use_three_members(deployment.regions["us"])
    try:
        deployment.up()
        yield deployment
    finally:
        deployment.down()


@pytest.fixture(scope="module")
def voters(deployment):
    voters = elections.Elections(deployment)
    with voters.prepare() as shops, voters.pipeline:
        yield voters
        shops.check()
        voters.pipeline.verify()
    deployment.check_invariants()


@pytest.mark.parametrize("part", ["leader", "bookie-1", *MEMBERS])
@pytest.mark.parametrize("action", ["stop", "kill"])
def test_one_lost_part_moves_nothing(deployment, voters, action, part):
    us = deployment.regions["us"]
    if part == "leader":
        part = us.names.index(deployment.retry("a leader", lambda: us.admin("GET", "brokers/leaderBroker"))["brokerId"])
    with voters.watching(SimpleNamespace(action=action, part=part, loses_region=False)):
        us.running[part].send_signal(signal.SIGKILL if action == "kill" else signal.SIGSTOP)
        time.sleep(FAULT_SECONDS)
        if action == "kill":
            us.running.pop(part).wait(deployment.timeout)
            us.start(part)
        else:
            us.running[part].send_signal(signal.SIGCONT)
        deployment.await_healthy(us)
