"""Restored metadata lists ledgers that were deleted or offloaded after the backup, and lacks later ones."""

import contextlib
import json
import shutil

import pulsar
import transaction_frames as frames
from meridian import eventually
from object_stores import EAGER, OffloadingRegion, wait_for_rollover
from processes import run


def cli(region, *arguments, code=0):
    return run(*arguments, "--admin-url", region.admin_url, code=code)


def back_up(region):
    region.stop()
    shutil.copytree(region.directory / "data/metadata", region.directory / "older")
    region.start()


def restore(region):
    region.stop()
    shutil.rmtree(region.directory / "data/metadata")
    (region.directory / "older").rename(region.directory / "data/metadata")
    region.start()


def collect(region):
    """The bookie removes the entries of deleted ledgers."""
    cli(region, "bookie", "gc", "--all")


def publish(region, topic, prefix, count):
    payloads = [f"{prefix}{number}".encode() for number in range(count)]
    with contextlib.closing(region.client()) as client:
        producer = client.create_producer(topic, batching_enabled=False)
        for payload in payloads:
            producer.send(payload)
            wait_for_rollover(region, topic)
    return payloads


def consume(region, topic, last):
    with contextlib.closing(region.client()) as client:
        consumer, payloads = client.subscribe(topic, "s", initial_position=pulsar.InitialPosition.Earliest), []
        while last not in payloads:
            message = consumer.receive(30_000)
            payloads.append(message.data())
            consumer.acknowledge(message)
        consumer.close()
        return payloads


def test_consumers_continue_after_trimming_and_offloading(tmp_path):
    trimmed, offloaded = topics = "public/default/trimmed", "public/tiered/offloaded"
    store = tmp_path / "store"
    store.mkdir()
    with OffloadingRegion(tmp_path, **EAGER) as region:

        def ledgers(topic):
            return region.admin("GET", f"persistent/{topic}/internalStats")["ledgers"]

        def is_trimmed():
            region.admin("POST", f"persistent/{trimmed}/trim")
            return ledgers(trimmed)[0]["ledgerId"] > first

        region.start()
        cli(region, "namespaces", "create", "public/tiered")
        cli(region, "namespaces", "set-retention", "public/default", "--time=0", "--size=0")
        policy = ["--driver=filesystem", f"--directory={store}"]
        cli(region, "namespaces", "set-offload-policies", "public/tiered", *policy)
        for topic in topics:
            region.admin("PUT", f"persistent/{topic}/subscription/s")
        publish(region, trimmed, "a", 10)
        expected = publish(region, offloaded, "a", 10)
        first = ledgers(trimmed)[0]["ledgerId"]
        back_up(region)

        consume(region, trimmed, publish(region, trimmed, "b", 11)[-1])
        eventually(is_trimmed, every=0.5)
        unread = publish(region, trimmed, "c", 2)
        expected += publish(region, offloaded, "b", 22)
        region.admin("PUT", f"persistent/{offloaded}/offload", {"ledgerId": 2**62, "entryId": 0})
        eventually(lambda: sum(one.get("bookkeeperDeleted", False) for one in ledgers(offloaded)) >= 3, within=60)
        collect(region)
        restore(region)

        outcomes = [json.loads(cli(region, "ledgers", "adopt", topic, "--json")) for topic in topics]
        assert first in outcomes[0]["droppedLedgers"]
        assert outcomes[1]["offloadedLedgers"] and not outcomes[1]["droppedLedgers"]
        unread += publish(region, trimmed, "d", 1)
        expected += publish(region, offloaded, "d", 1)
        assert consume(region, trimmed, b"d0")[-3:] == unread
        assert consume(region, offloaded, b"d0") == expected


def test_a_coordinator_starts_without_a_ledger_that_was_deleted(tmp_path):
    topic = "persistent://public/default/output"
    with OffloadingRegion(tmp_path, transactionCoordinatorEnabled=True) as region:

        def commit(payload):
            with contextlib.closing(frames.Client(region.pulsar_port)) as client:
                assert client.commit(client.begin(topic, payload)) is None
                return client.visible(topic)

        region.start()
        region.admin("PUT", "persistent/public/default/output/subscription/s")
        commit(b"before")
        back_up(region)
        listed = json.loads(cli(region, "ledgers", "list", "--state=CLOSED", "--json"))
        logs = [one["ledgerID"] for one in listed if "transaction-coordinator~1" in json.dumps(one)]
        assert logs
        for ledger in map(str, logs):
            cli(region, "ledgers", "delete", ledger, "--confirm", ledger)
        collect(region)
        restore(region)
        assert commit(b"after") == [b"before", b"after"]


def test_adoption_warns_of_unconfirmed_commits_once_another_topic_has_trimmed(tmp_path):
    marked, other = (f"persistent://public/default/{name}" for name in ("marked", "other"))
    with OffloadingRegion(tmp_path, transactionCoordinatorEnabled=True) as region:

        def warns():
            outcome = json.loads(cli(region, "ledgers", "adopt", marked, "--dry-run", "--json"))
            return any("commit that was not confirmed" in warning for warning in outcome["warnings"])

        region.start()
        region.admin("PUT", "persistent/public/default/marked/subscription/s")
        back_up(region)
        with contextlib.closing(frames.Client(region.pulsar_port)) as client:
            assert client.commit(client.begin(marked, b"committed")) is None
        restore(region)
        eventually(lambda: marked in cli(region, "ledgers", "orphaned", "--json"))
        assert not warns()

        publish(region, "public/default/other", "trimmed", 1)
        cli(region, "topics", "unload", other)
        cli(region, "topics", "trim-topic", other)
        eventually(warns)
