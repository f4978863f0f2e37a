"""A stored message ID while its region is down, and a rollback of regions that have epoch starts and resume records."""

import contextlib

import pulsar
import pytest

import transaction_frames as frames
from meridian import BINARY, eventually
from releases import V0_3_0
from sites import Sites

NAMESPACE = "acme/orders"
TOPIC = f"persistent://{NAMESPACE}/t"


@pytest.fixture
def sites(tmp_path):
    settings = {"authenticationEnabled": False, "authorizationEnabled": False, "transactionCoordinatorEnabled": True}
    with Sites(tmp_path, **settings) as sites:
        sites.run("replication", "enable", NAMESPACE, "--regions=us,eu", "--retention=1d")
        failover(sites, sites.us)
        yield sites


def failover(sites, to, *flags):
    sites.run("failover", "run", NAMESPACE, "--to", to.name, "--yes", "--wait-for-clients=0s", *flags)


def publish(site, numbers):
    with contextlib.closing(site.client()) as client:
        producer = client.create_producer(TOPIC)
        return {number: producer.send(b"%d" % number) for number in numbers}


def read(site, after=pulsar.MessageId.earliest):
    with contextlib.closing(site.client()) as client:
        reader = client.create_reader(TOPIC, after)
        return [int(reader.read_next(20_000).data()) for _ in iter(reader.has_message_available, False)]


def await_replication(sites):
    path = f"persistent/{NAMESPACE}/t/internalStats"
    eventually(lambda: len({site.admin("GET", path)["numberOfEntries"] for site in sites.all}) == 1)


def restart(sites, site, binary):
    site.stop()
    site.start(binary=binary)
    eventually(lambda: sites.run("lag"))


def test_a_stored_id_repeats_nothing_while_its_region_is_down(sites):
    us, eu = sites.all
    publish(us, range(200))
    failover(sites, eu)
    # The origin is killed before it has sent the start, and the receiver right after.
    us.kill()
    ids = publish(eu, range(200, 250))
    eu.kill()
    us.start()
    eu.start()
    ids |= publish(eu, range(250, 300))
    await_replication(sites)
    us.kill()
    eu.kill()
    us.start()
    failover(sites, us, "--force")
    publish(us, [300])
    for number in (200, 249, 250, 280, 299):
        assert read(us, ids[number]) == list(range(number + 1, 301))
    with contextlib.closing(us.client()) as client:
        consumer = client.subscribe(TOPIC, "job", start_message_id_inclusive=True)
        for number in (249, 299):
            # As Flink restores a checkpoint.
            consumer.seek(pulsar.MessageId(-1, ids[number].ledger_id(), ids[number].entry_id() + 1, -1))
            assert int(consumer.receive(20_000).data()) == number + 1


@V0_3_0.required
def test_a_rollback_after_epoch_starts_and_resume_records(sites):
    us, eu = sites.all
    publish(us, range(3))
    with contextlib.closing(frames.Client(us.pulsar_port)) as client:
        committed, aborted = client.begin(TOPIC, b"3"), client.begin(TOPIC, b"-1")
    failover(sites, eu)
    with contextlib.closing(frames.Client(eu.pulsar_port)) as client:
        assert client.send(TOPIC, b"4", committed) is None and client.send(TOPIC, b"-2", aborted) is None
        assert client.commit(committed) is None and client.abort(aborted) is None
    ids = publish(eu, [5, 6])
    await_replication(sites)

    # Each release sends a new epoch to the other.
    us.kill()
    restart(sites, us, V0_3_0.binary)
    for number, site in ((7, us), (8, eu)):
        failover(sites, site)
        ids |= publish(site, [number])
        assert read(site) == list(range(number + 1))
    await_replication(sites)
    restart(sites, eu, V0_3_0.binary)
    assert read(eu) == list(range(9))
    sites.run("verify", NAMESPACE)

    eu.kill()
    us.stop()
    us.start(binary=BINARY)
    failover(sites, us, "--force")
    assert read(us, ids[5]) == [6, 7, 8]
    # The earlier release kept that start, but was not sent the next one.
    assert read(us, ids[8]) == [7, 8]
