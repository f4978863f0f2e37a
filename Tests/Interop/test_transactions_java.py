"""Transactions in one region, with Apache Pulsar's unmodified Java client."""

import concurrent.futures
import contextlib
import json
import time

import pytest

import transaction_frames as frames
from guarded import token, with_tokens
from java_transactions import Java, JavaError, needs_java, print_logs
from meridian import Region, eventually, freeze

pytestmark = needs_java
SHARED = {"subscriptionType": "Shared"}
UNBATCHED = {"batchingEnabled": False}
OPEN_PER_ROLE = 4
SETTINGS = with_tokens() | {
    "anonymousUserRole": "root",
    "transactionCoordinatorEnabled": True,
    "maxActiveTransactionsPerRole": OPEN_PER_ROLE,
    "maxTransactionTimeoutSeconds": 3600,
    "defaultRetentionTimeInMinutes": -1,
    "defaultRetentionSizeInMB": -1,
    "retentionCheckIntervalInSeconds": 1,
    "brokerDeduplicationEntriesInterval": 1,
    "managedLedgerMaxEntriesPerLedger": 10,
    "managedLedgerMinLedgerRolloverTimeMinutes": 0,
    "managedLedgerOffloadDeletionLagMs": 0,
    "topicIdleUnloadSeconds": 1,
    "maxMessageSize": 65536,
}


def batches_of(size):
    return {"batchingMaxMessages": size, "batchingMaxPublishDelayMicros": 600_000_000}


def start(region):
    (region.directory / "conf").write_text("".join(f"{key}={value}\n" for key, value in SETTINGS.items()))
    return region.start(f"--config={region.directory}/conf")


@pytest.fixture(scope="module")
def region(tmp_path_factory):
    region = start(Region(tmp_path_factory.mktemp("transactions")))
    yield region
    region.stop()


@pytest.fixture(scope="module")
def java(tmp_path_factory):
    with Java(tmp_path_factory.mktemp("java")) as java:
        yield java


@pytest.fixture(scope="module")
def client(java, region):
    return java.client(region.url, token=token("app"))


@pytest.fixture
def namespace(request, region):
    """The admin path of a namespace of this test alone."""
    path = f"namespaces/public/{request.node.name}"
    region.admin("PUT", path)
    region.admin("POST", f"{path}/permissions/app", ["produce", "consume"])
    yield path
    print_logs(region.directory)


@pytest.fixture
def topic(namespace):
    return f"persistent://{namespace.removeprefix('namespaces/')}/t"


def path(topic):
    return topic.replace("://", "/")


def ledgers(region, topic):
    return region.admin("GET", f"{path(topic)}/internalStats")["ledgers"]


def test_a_pipeline_drains_a_terminated_topic(region, client, topic):
    consumer, producer = client.consumer(topic=topic), client.producer(topic=topic, settings=UNBATCHED)
    producer.send("a", "b")
    producer.close()
    last = region.admin("POST", f"{path(topic)}/terminate")
    for end in ("abort", "commit"):
        transaction = client.begin()
        consumer.acknowledge_each(count=2, transaction=transaction)
        assert not consumer.is_at_end()
        getattr(transaction, end)()
    eventually(consumer.is_at_end)
    region.admin("PUT", f"{path(topic)}/unload")
    assert region.admin("POST", f"{path(topic)}/terminate") == last
    assert client.reader(topic=topic).rest() == ["a", "b"]
    with pytest.raises(JavaError, match="TopicTerminated"):
        client.producer(topic=topic)


def test_a_peek_follows_its_isolation_level(java, region, client, topic):
    client.consumer(topic=topic).close()
    producer = client.producer(topic=topic, settings=UNBATCHED)
    transactions = {value: client.begin() for value in ("committed", "aborted", "open")}
    for value, transaction in transactions.items():
        producer.send(value, transaction=transaction)
    producer.send("plain")
    transactions["committed"].commit()
    transactions["aborted"].abort()
    for level, values in ("READ_COMMITTED", ["committed"]), ("READ_UNCOMMITTED", [*transactions, "plain"]):
        assert java.call("peek", url=region.admin_url, topic=topic, level=level) == values
    transactions["open"].abort()


def backlog(region, topic):
    return region.admin("GET", f"{path(topic)}/stats")["subscriptions"]["s"]["msgBacklog"]


def roll_over(region, topic, producer, value, transaction=None):
    """Sends the value until the topic has a new ledger, and returns what it has sent."""
    producer.send(value, transaction=transaction)
    last, sent = ledgers(region, topic)[-1]["ledgerId"], [value]
    while ledgers(region, topic)[-1]["ledgerId"] == last:
        producer.send(value, transaction=transaction)
        sent.append(value)
    return sent


def test_commit_and_abort_over_topics_partitions_and_batches(region, client, topic):
    region.admin("PUT", f"{path(topic)}-parted/partitions", 3)
    topics = [topic, f"{topic}-parted", f"{topic}-single"]
    producers = [client.producer(topic=name, settings=UNBATCHED if "single" in name else {}) for name in topics]
    consumers = [client.consumer(topic=name, settings=SHARED) for name in topics]
    committed, aborted = client.begin(), client.begin()
    for key in "abcdef":
        for producer in producers:
            producer.send(f"{key}1", f"{key}2", key=key, transaction=committed)
            producer.send("aborted", "aborted", key=key, transaction=aborted)
    aborted.abort()
    assert client.reader(topic=topic).rest() == []
    committed.commit()
    expected = [key + number for key in "abcdef" for number in "12"]
    for name, consumer in zip(topics, consumers):
        assert sorted(consumer.take(12)) == expected
        assert sorted(client.reader(topic=name).rest()) == expected


def test_inputs_are_consumed_only_by_a_commit(region, client, topic):
    region.admin("PUT", f"{path(topic)}/partitions", 2)
    inputs, outputs = client.producer(topic=topic, settings=UNBATCHED), client.producer(topic=f"{topic}-out")
    consumer = client.consumer(topic=topic, settings=SHARED)
    inputs.send(*"abcd")
    for is_committed in (False, True):
        transaction = client.begin()
        for message in [consumer.receive() for _ in range(4)]:
            outputs.send(message.value().upper(), transaction=transaction)
            consumer.acknowledge(message=message, transaction=transaction)
        transaction.commit() if is_committed else transaction.abort()
    assert sorted(client.consumer(topic=f"{topic}-out").until_end(outputs)) == list("ABCD")
    eventually(lambda: [backlog(region, f"{topic}-partition-{number}") for number in (0, 1)] == [0, 0])


def test_a_commit_and_an_abort_share_a_batch(client, topic):
    consumer = client.consumer(topic=topic, settings=SHARED)
    client.producer(topic=topic, settings=batches_of(4)).send(*"abcd")
    committed, aborted = client.begin(), client.begin()
    for transaction in (committed, aborted, committed, aborted):
        consumer.acknowledge(message=consumer.receive(), transaction=transaction)
    committed.commit()
    aborted.abort()
    again, last = [consumer.receive() for _ in range(2)], client.begin()
    assert [message.value() for message in again] == ["b", "d"]
    for message in again:
        consumer.acknowledge(message=message, transaction=last)
    last.commit()
    consumer.close()
    assert client.consumer(topic=topic).until_end(client.producer(topic=topic)) == []


def test_cumulative_acknowledgements_end_inside_a_batch(client, topic):
    consumer = client.consumer(topic=topic)
    client.producer(topic=topic, settings=batches_of(3)).send(*"abcdef")
    for is_committed in (False, True):
        messages, transaction = [consumer.receive() for _ in range(6)], client.begin()
        assert [message.value() for message in messages] == list("abcdef")
        consumer.acknowledge(message=messages[3], transaction=transaction, cumulative=True)
        transaction.commit() if is_committed else transaction.abort()
        consumer.close()
        consumer = client.consumer(topic=topic)
    assert consumer.until_end(client.producer(topic=topic)) == ["e", "f"]


def test_a_pending_or_acknowledged_message_is_a_conflict(client, topic):
    consumer = client.consumer(topic=topic, settings=SHARED)
    client.producer(topic=topic, settings=UNBATCHED).send("contested")
    message, winner = consumer.receive(), client.begin()
    consumer.acknowledge(message=message, transaction=winner)
    for _ in ("pending", "acknowledged"):
        loser = client.begin()
        with pytest.raises(JavaError, match="TransactionConflictException"):
            consumer.acknowledge(message=message, transaction=loser)
        loser.abort()
        client.commit_by_id(winner.id())


def test_chunks(region, client, topic):
    producer = client.producer(topic=topic, settings=UNBATCHED | {"chunkingEnabled": True})
    consumer = client.consumer(topic=topic)
    aborted, committed, reading = client.begin(), client.begin(), client.begin()
    producer.send("a" * 200_000, transaction=aborted)
    producer.send("c" * 200_000, transaction=committed)
    aborted.abort()
    committed.commit()
    message = consumer.receive()
    assert (set(message.value()), len(message.value())) == ({"c"}, 200_000)
    consumer.acknowledge(message=message, transaction=reading, cumulative=True)
    reading.commit()
    eventually(lambda: backlog(region, topic) == 0)


def test_key_shared_redelivers_in_order_after_an_abort(region, client, topic):
    consumer = client.consumer(topic=topic, settings={"subscriptionType": "Key_Shared"})
    producer, committed, aborted = client.producer(topic=topic, settings=UNBATCHED), client.begin(), client.begin()
    for value in "abc":
        producer.send(value, key="k", transaction=committed)
        producer.send("aborted", key="k", transaction=aborted)
    aborted.abort()
    committed.commit()
    for is_committed in (False, True):
        messages, transaction = [consumer.receive() for _ in range(3)], client.begin()
        assert [message.value() for message in messages] == list("abc")
        for message in messages:
            consumer.acknowledge(message=message, transaction=transaction)
        transaction.commit() if is_committed else transaction.abort()
    assert consumer.until_end(producer, key="k") == []


def test_a_delayed_message_needs_its_commit_and_its_time(client, topic):
    consumer, producer = client.consumer(topic=topic, settings=SHARED), client.producer(topic=topic)
    aborted, committed, due = client.begin(), client.begin(), frames.now_ms() + 2000
    producer.send("aborted", transaction=aborted, deliver_at_ms=due - 500)
    producer.send("committed", transaction=committed, deliver_at_ms=due)
    aborted.abort()
    committed.commit()
    assert consumer.take(1) == ["committed"]
    # The broker's delay tracker may be one tick early.
    assert frames.now_ms() >= due - 1000
    assert consumer.until_end(producer) == []


def test_a_timeout_aborts(client, topic):
    consumer, producer = client.consumer(topic=topic, settings=SHARED), client.producer(topic=topic)
    producer.send("input")
    message, transaction = consumer.receive(), client.begin(timeout_ms=3000)
    producer.send("expired", transaction=transaction)
    consumer.acknowledge(message=message, transaction=transaction)
    producer.send("behind")
    assert sorted(consumer.take(2)) == ["behind", "input"]
    with pytest.raises(JavaError, match="TransactionNotFoundException"):
        client.commit_by_id(transaction.id())


def test_a_reader_never_waits_for_a_marker_or_an_aborted_message(client, topic):
    producer, reader = client.producer(topic=topic), client.reader(topic=topic)
    for value, is_committed in (("first", False), ("second", True), ("third", False)):
        transaction = client.begin()
        producer.send(value, value, transaction=transaction)
        assert not reader.has_message()
        transaction.commit() if is_committed else transaction.abort()
        assert reader.rest() == [value, value] * is_committed
    assert client.reader(topic=topic).rest() == ["second", "second"]


def test_schemas(region, client, namespace, topic):
    region.admin("POST", f"{namespace}/schemaValidationEnforced", True)
    producer, consumer = client.producer(topic=topic, avro=True), client.consumer(topic=topic, avro=True)
    aborted, committed = client.begin(), client.begin()
    producer.send({"item": "aborted"}, transaction=aborted)
    producer.send({"item": "committed"}, transaction=committed)
    aborted.abort()
    committed.commit()
    assert consumer.take(1) == client.reader(topic=topic, avro=True).rest() == [{"item": "committed"}]


def test_deduplication_forgets_only_aborted_messages(region, client, namespace, topic):
    region.admin("POST", f"{namespace}/deduplication", True)
    producer = client.producer(topic=topic, settings=UNBATCHED)
    for value in ("aborted", "retried", "duplicate"):
        transaction = client.begin()
        producer.send(value, sequence=7, transaction=transaction)
        transaction.abort() if value == "aborted" else transaction.commit()
    assert client.reader(topic=topic).rest() == ["retried"]


def test_expiry_stops_at_an_open_transaction(region, client, topic):
    client.consumer(topic=topic).close()
    producer, transaction = client.producer(topic=topic), client.begin()
    producer.send("expires")
    producer.send("undecided", transaction=transaction)
    old = time.time() + 2
    eventually(lambda: time.time() > old)
    region.admin("POST", f"{path(topic)}/subscription/s/expireMessages/1")
    eventually(lambda: region.admin("GET", f"{path(topic)}/stats")["subscriptions"]["s"]["totalMsgExpired"])
    transaction.commit()
    assert client.consumer(topic=topic).until_end(producer) == ["undecided"]


def test_trimming_stops_at_an_open_transaction(region, client, namespace, topic):
    region.admin("POST", f"{namespace}/retention", {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0})
    producer, transaction = client.producer(topic=topic), client.begin()
    client.consumer(topic=topic).close()
    roll_over(region, topic, producer, "trimmed")
    first = ledgers(region, topic)[0]["ledgerId"]
    sent = roll_over(region, topic, producer, "kept", transaction) + roll_over(region, topic, producer, "behind")
    region.admin("DELETE", f"{path(topic)}/subscription/s")
    eventually(lambda: ledgers(region, topic)[0]["ledgerId"] > first, within=60)
    consumer = client.consumer(topic=topic)
    transaction.commit()
    assert [value for value in consumer.until_end(producer) if value != "trimmed"] == sent


def test_compaction_keeps_the_last_committed_value(region, client, topic):
    def compacted():
        region.admin("PUT", f"{path(topic)}/compaction")
        eventually(lambda: region.admin("GET", f"{path(topic)}/compaction")["status"] == "SUCCESS", within=60)
        return client.reader(topic=topic, compacted=True).rest()

    producer = client.producer(topic=topic)
    committed, aborted, late = client.begin(), client.begin(), client.begin()
    producer.send("replaced", key="k")
    for value, transaction in (("committed", committed), ("aborted", aborted), ("late", late)):
        producer.send(value, key="k", transaction=transaction)
    committed.commit()
    aborted.abort()
    assert compacted() == ["committed"]
    late.commit()
    assert compacted() == ["late"]


def test_aborted_messages_stay_hidden_in_tiered_storage(region, client, namespace, topic, tmp_path):
    store = {"managedLedgerOffloadDriver": "filesystem", "fileSystemURI": f"file://{tmp_path}"}
    region.admin("POST", f"{namespace}/offloadPolicies", store | {"managedLedgerOffloadThresholdInBytes": 0})
    producer, aborted, committed = client.producer(topic=topic), client.begin(), client.begin()
    roll_over(region, topic, producer, "aborted", aborted)
    sent = roll_over(region, topic, producer, "committed", committed)
    aborted.abort()
    committed.commit()
    sent += roll_over(region, topic, producer, "plain")
    eventually(lambda: sum(one.get("bookkeeperDeleted", False) for one in ledgers(region, topic)) >= 3, within=60)
    region.admin("PUT", f"{path(topic)}/unload")
    assert client.reader(topic=topic).rest() == sent


def test_a_topic_is_unloaded_as_idle_once_its_transactions_have_ended(region, client, topic):
    def is_loaded(name):
        return f'"{name}"' in json.dumps(region.admin("GET", "broker-stats/topics"))

    undecided, aborted = client.begin(), client.begin()
    for name, transaction in ((topic, undecided), (f"{topic}-ended", aborted)):
        producer = client.producer(topic=name)
        producer.send("plain")
        producer.send("transactional", transaction=transaction)
        eventually(lambda: is_loaded(name))
        producer.close()
    aborted.abort()
    eventually(lambda: not is_loaded(f"{topic}-ended"), within=60, every=0.2)
    undecided.commit()
    eventually(lambda: not is_loaded(topic), within=60, every=0.2)
    assert client.reader(topic=topic).rest() == ["plain", "transactional"]
    assert client.reader(topic=f"{topic}-ended").rest() == ["plain"]


def test_roles_and_limits(java, region, client, topic):
    with contextlib.closing(java.client(region.url, token=token("other"))) as other:
        transaction = client.begin()
        client.producer(topic=topic).send("mine", transaction=transaction)
        with pytest.raises(JavaError, match="does not belong to the role"):
            other.commit_by_id(transaction.id())
        with pytest.raises(JavaError, match="timeout must be 0 to 3600000 ms"):
            other.begin(timeout_ms=3_600_001)
        # The client takes the four coordinators in turn.
        held = [other.begin() for _ in range(4 * OPEN_PER_ROLE)]
        with pytest.raises(JavaError, match=f"has {OPEN_PER_ROLE} open transactions"):
            other.begin()
        client.begin().abort()
        for one in held:
            one.abort()
        other.begin().abort()
        transaction.commit()
    assert client.reader(topic=topic).rest() == ["mine"]


def test_the_region_is_killed_with_an_open_and_a_committing_transaction(region, client, topic):
    inputs, outputs = client.producer(topic=topic), [client.producer(topic=f"{topic}-{side}") for side in "ab"]
    consumer = client.consumer(topic=topic, settings=SHARED)
    transactions = {name: client.begin() for name in ("committed", "aborted", "committing", "open")}
    for name, transaction in transactions.items():
        inputs.send(name)
        consumer.acknowledge(message=consumer.receive(), transaction=transaction)
        for producer in outputs:
            producer.send(name, transaction=transaction)
    transactions["committed"].commit()
    transactions["aborted"].abort()
    consumer.close()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        freeze(region.process.pid)
        commit = pool.submit(transactions["committing"].commit)
        eventually(commit.running)
        region.kill()
        start(region)
        # The client may give up a request whose connection has closed. An application then repeats it.
        with contextlib.suppress(JavaError):
            commit.result()
    for name in ("committed", "committing"):
        client.commit_by_id(transactions[name].id())
    assert client.reader(topic=f"{topic}-a").rest() == ["committed", "committing"]
    outputs[0].send("continued", transaction=transactions["open"])
    transactions["open"].commit()
    assert client.reader(topic=f"{topic}-a").rest() == ["committed", "committing", "open", "continued"]
    assert client.reader(topic=f"{topic}-b").rest() == ["committed", "committing", "open"]
    assert client.consumer(topic=topic).until_end(inputs) == ["aborted"]


def test_the_transaction_of_a_killed_client_times_out(java, region, client, topic):
    """The last test, because it ends the JVM."""
    consumer, producer = client.consumer(topic=topic, settings=SHARED), client.producer(topic=topic, settings=UNBATCHED)
    producer.send("input")
    message, transaction = consumer.receive(), client.begin(timeout_ms=3000)
    consumer.acknowledge(message=message, transaction=transaction)
    producer.send("output", transaction=transaction)
    producer.send("behind")
    java.kill()
    with contextlib.closing(frames.Client(region.pulsar_port, token("app"))) as successor:
        consumer = successor.subscribe(topic, kind=frames.SHARED)
        assert sorted(successor.receive(consumer).payload for _ in range(2)) == [b"behind", b"input"]
        assert successor.visible(topic, consumer) == []
