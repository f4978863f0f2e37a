"""Publishing over HTTP, through either broker of a region."""

import base64
import json
from concurrent.futures import ThreadPoolExecutor

import pulsar
import pytest
from meridian import eventually
from processes import Cluster


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("rest")) as cluster:
        cluster.client = pulsar.Client(cluster.url, logger=pulsar.ConsoleLogger(pulsar.LoggerLevel.Error))
        yield cluster
        cluster.client.close()


def post(cluster, name, messages, at=0, domain="persistent", **fields):
    return cluster.call("POST", f"/topics/{domain}/public/default/{name}", {"messages": messages, **fields}, at=at)


def results(answer, field="errorCode"):
    assert answer.ok, answer.text
    return [result[field] for result in answer.json()["messagePublishResults"]]


def info(kind, definition=None):
    data = json.dumps(definition).encode() if definition else b""
    return json.dumps({"type": kind, "schema": base64.b64encode(data).decode()})


def first(cluster, name):
    return cluster.client.create_reader(name, pulsar.MessageId.earliest).read_next(20_000)


@pytest.mark.parametrize("domain", ["persistent", "non-persistent"])
def test_a_consumer_gets_all_fields_through_either_broker(cluster, domain):
    consumer = cluster.client.subscribe(f"{domain}://public/default/fields", "s")
    stats = f"{domain}/public/default/fields/stats"
    eventually(lambda: cluster.admin("GET", stats)["subscriptions"]["s"]["consumers"][0]["availablePermits"])
    for at, time in enumerate([1234, "1234"]):
        sent = {"payload": "größe", "key": "k", "properties": {"a": "b"}, "eventTime": time}
        assert results(post(cluster, "fields", [sent], at=at, domain=domain)) == [0]
        got = consumer.receive(20_000)
        assert (got.data().decode(), got.partition_key()) == ("größe", "k")
        assert (got.properties(), got.event_timestamp()) == ({"a": "b"}, 1234)
    assert cluster.admin("GET", stats)["publishers"] == []


def test_keys_select_the_partitions_of_the_java_client(cluster):
    cluster.admin("PUT", "persistent/public/default/parts/partitions", 8)
    ids = results(post(cluster, "parts", [{"payload": "", "key": key} for key in "abcdefgh"]), "messageId")
    assert [int(one.split(":")[2]) for one in ids] == [1, 2, 3, 4, 5, 6, 7, 0]
    assert first(cluster, "parts-partition-3").partition_key() == "c"
    assert results(post(cluster, "parts/partitions/5", [{"payload": "", "key": "a"}]), "messageId")[0].endswith(":1:5")
    assert post(cluster, "parts/partitions/8", [{"payload": ""}]).status_code == 404


def test_concurrent_requests_are_all_stored_despite_deduplication(cluster):
    with ThreadPoolExecutor(8) as pool:
        answers = pool.map(lambda n: post(cluster, "many", [{"payload": "x"}] * 2, at=n % 2), range(16))
    assert len({one for answer in answers for one in results(answer, "messageId")}) == 32


def test_a_request_cannot_use_the_name_of_a_client(cluster):
    assert results(post(cluster, "named", [{"payload": "x", "sequenceId": 1000}], producerName="orders")) == [0]
    assert first(cluster, "named").producer_name() == "RestProducer-orders"


def test_the_largest_request_passes_between_brokers(cluster):
    for at in (0, 1):
        assert results(post(cluster, "large", [{"payload": "x" * 1_900_000}], at=at)) == [0]


def test_values_are_encoded_with_their_schema(cluster):
    record = info("AVRO", {"type": "record", "name": "R", "fields": [{"name": "a", "type": ["null", "int"]}]})
    message = {"key": "7", "payload": '{"a": {"int": 3}}'}
    assert post(cluster, "typed", [message], keySchema=info("INT16"), valueSchema=record).json()["schemaVersion"] == 0
    got = first(cluster, "typed")
    assert (base64.b64decode(got.partition_key()), got.data()) == (b"\0\7", b"\2\6")
    assert results(post(cluster, "typed", [message], schemaVersion=0)) == [0]
    assert post(cluster, "typed", [message], schemaVersion=1).status_code == 404
    assert post(cluster, "typed", [message]).status_code == 409


@pytest.mark.parametrize("bad", [{"payload": "x"}, {"payload": None}, {"eventTime": "soon"}, {"deliverAt": -1}])
def test_one_invalid_message_stores_nothing(cluster, bad):
    answer = post(cluster, "never", [{"payload": "1"}, {"payload": "1"} | bad], valueSchema=info("INT32"))
    assert answer.status_code == 400, answer.text
    assert cluster.call("GET", "persistent/public/default/never/stats").status_code == 404


def test_a_rejected_message_has_its_own_result(cluster):
    cluster.admin("PUT", "persistent/public/default/small")
    cluster.admin("POST", "persistent/public/default/small/maxMessageSize", 500)
    messages = [{"payload": "x" * size} for size in (1, 900, 1)]
    eventually(lambda: results(post(cluster, "small", messages)) == [0, 2, 0])
