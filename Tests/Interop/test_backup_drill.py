"""Restores after the loss of all regions, and through faults of the target. `make drills` runs them.

MERIDIAN_WEED selects SeaweedFS as the store.
"""

import collections
import contextlib
import datetime
import os
import shutil
import signal
import subprocess
import time

import pytest
from backups import QUICK, Vault, publish, read_all
from drills import IS_FULL
from java_transactions import Java, needs_java, print_logs
from meridian import BINARY, eventually
from object_stores import s3_server
from processes import Cluster
from sites import KeyedSite, Sites
from test_transactions_failover import ORDERS, Shop, assert_each_once, cli

pytestmark = pytest.mark.skipif(not IS_FULL, reason="runs in `make drills`")

# Longer than the distance between a restored time and its snapshot of the subscriptions.
PHASE_SECONDS = 8


class Feed:
    """Keeps two workers busy, so that any moment has open transactions and partly acknowledged batches."""

    def __init__(self, client):
        self.workers = [Shop.worker(client) for _ in range(2)]
        self.producer = client.producer(topic=f"{ORDERS}/inputs", avro=True, settings={"batchingMaxMessages": 8})
        self.sent = []

    def commits(self):
        return sum(worker.progress()["commits"] for worker in self.workers)

    def run(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            items, before = [f"order-{len(self.sent) + number}" for number in range(40)], self.commits()
            self.producer.send(*({"item": item} for item in items))
            self.sent += items
            eventually(lambda before=before: self.commits() >= before + 6, 90, 0.01, "the pipeline commits")

    def moment(self):
        """The present, and the inputs that have their receipts. No other input has been sent."""
        now = datetime.datetime.now(datetime.UTC) + datetime.timedelta(milliseconds=1)
        time.sleep(0.005)
        return now.isoformat(timespec="milliseconds"), set(self.sent)


def run_until_destroyed(directory, vault):
    """Returns moments before, just after and long after the backing region has taken over."""
    sites = Sites(directory, kind=KeyedSite, transactionCoordinatorEnabled=True, backupIntervalSeconds=2)
    with Java(directory) as java, sites, contextlib.ExitStack() as on_failure:
        on_failure.callback(print_logs, directory)
        us, eu = sites.all
        cli(sites, f"replication enable {ORDERS} --regions=us,eu --retention=1d --subscriptions --share-credentials")
        for site in sites.all:
            site.admin("POST", f"namespaces/{ORDERS}/permissions/shop", ["produce", "consume"])
            site.admin("POST", f"namespaces/{ORDERS}/deduplication", True)
        us.admin("PUT", f"persistent/{ORDERS}/inputs/partitions", 2)
        cli(sites, f"failover run {ORDERS} --to=us --yes")
        cli(sites, f"namespaces set-replication-quorum {ORDERS} --regions=2 --context=us")
        cli(sites, f"backup enable {ORDERS} --context=eu --keep=1d --to={vault.url}", *vault.options)
        cli(sites, f"backup status {ORDERS} --context=eu --wait")
        trust = directory / "both.crt"
        trust.write_text("".join((site.certs / "ca.crt").read_text() for site in sites.all))
        feed = Feed(java.client(us.tls_url, token=us.token("shop"), trust=str(trust)))
        feed.run(PHASE_SECONDS)
        moments = [feed.moment()]
        feed.run(1)
        cli(sites, f"failover run {ORDERS} --to=eu --yes")
        feed.run(2)
        moments.append(feed.moment())
        feed.run(PHASE_SECONDS)
        moments.append(feed.moment())
        feed.run(3)
        cli(sites, f"backup status {ORDERS} --context=eu --wait")
        print(f"{len(feed.sent)} inputs, {[worker.progress() for worker in feed.workers]}")
        for site in sites.all:
            site.kill()
        on_failure.pop_all()
    shutil.rmtree(directory)
    return moments


def resume(client, region, namespace, sent):
    def items(*topics):
        readers = [client.reader(topic=f"{namespace}/{topic}", avro=True) for topic in topics]
        return collections.Counter(order["item"] for reader in readers for order in reader.rest())

    def backlog():
        return region.admin("GET", f"persistent/{namespace}/inputs/partitioned-stats")["subscriptions"]["s"][
            "msgBacklog"
        ]

    assert_each_once(items("inputs-partition-0", "inputs-partition-1"), sent, "restored inputs")
    restored = items("invoices")
    assert restored
    assert_each_once(items("parcels"), set(restored), "the other half of each transaction")
    consumer = client.consumer(topic=f"{namespace}/inputs", avro=True, settings={"subscriptionType": "Shared"})
    first, second = (client.producer(topic=f"{namespace}/{name}", avro=True) for name in ("invoices", "parcels"))
    with contextlib.closing(client.pipeline(consumer=consumer, first=first, second=second)):
        eventually(lambda: backlog() == 0, 90, 0.2, "the pipeline has consumed all inputs")
    for topic in ("invoices", "parcels"):
        assert_each_once(items(topic), {item.upper() for item in sent}, topic)
    print(f"{namespace}: {len(sent)} inputs; {len(restored)} outputs restored, and the rest written after resuming")


@needs_java
def test_each_restored_input_has_one_output_after_all_regions_are_destroyed(tmp_path):
    for name in ("store", "old", "new"):
        (tmp_path / name).mkdir()
    with s3_server(tmp_path / "store") as store:
        vault = Vault(tmp_path, store)
        moments = run_until_destroyed(tmp_path / "old", vault)
        print(vault.run("verify"))
        with Java(tmp_path) as java, Cluster(tmp_path / "new", transactionCoordinatorEnabled=True) as region:
            client = java.client(region.url)
            for namespace, (at, sent) in zip(("acme/standby", "acme/takeover", ORDERS), moments, strict=True):
                print(vault.restore(f"http://{region.names[0]}", namespace, f"--at={at}"))
                resume(client, region, namespace, sent)


def test_a_restore_survives_kills_of_its_command_and_of_the_owner(tmp_path):
    def has_entries(count):
        stats = region.call("GET", "persistent/public/copy/t/internalStats")
        return stats.ok and stats.json()["numberOfEntries"] >= count

    @contextlib.contextmanager
    def restoring(until):
        options = ["--into=public/copy", "--yes", f"--admin-url={admin}"]
        with subprocess.Popen([BINARY, "backup", "restore", vault.url, *vault.options, *options]) as command:
            try:
                eventually(lambda: has_entries(until), 60, 0.002)
                yield command
            finally:
                command.kill()

    # The first message is larger than an ordinary admin request may be.
    vault, payloads = Vault(tmp_path), [os.urandom(5_000_000)] + [os.urandom(100_000) for _ in range(800)]
    with Cluster(tmp_path, **QUICK) as region:
        admin = "http://" + ",".join(region.names)
        publish(region.url, "public/default/t", payloads)
        vault.enable(admin, "public/default")
        region.cli("backup", "status", "public/default", "--wait")
        with restoring(until=50):
            owner = region.owner("persistent://public/copy/t")
        assert not has_entries(len(payloads))
        with restoring(until=400) as command:
            region.end(owner, signal.SIGKILL)
            assert command.wait(120) == 0
        assert list(map(hash, read_all(region.url, "public/copy/t"))) == list(map(hash, payloads))
