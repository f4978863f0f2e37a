"""Topics that are unloaded while clients, transactions and requests for statistics use them."""

import concurrent.futures
import contextlib
import json
import threading

import pulsar

from frame_pipeline import INTERVAL, Pipeline
from load import Load
from meridian import eventually
from processes import Cluster
from sites import Sites
from verification import verify

ORDERS = "acme/orders"


def path(topic):
    return topic.replace("://", "/")


@contextlib.contextmanager
def repeating(action):
    """Repeats the action in another thread during the block, and raises its error afterwards."""

    def repeat():
        while not ended.wait(5 * INTERVAL):
            action()

    ended = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        result = pool.submit(repeat)
        try:
            yield
        finally:
            ended.set()
    result.result()


def test_topics_and_bundles_are_unloaded_under_transactions(tmp_path):
    space, plain = "public/default", "persistent://public/default/plain"
    settings = {"transactionCoordinatorEnabled": True, "metadataStoreSessionTimeoutMillis": 30_000}
    with Cluster(tmp_path, **settings) as cluster:
        with (
            repeating(lambda: cluster.admin("GET", "broker-stats/topics?scope=region")),
            Load(cluster.url, [plain]) as load,
            Pipeline(space, cluster.ports[0][0]) as pipeline,
        ):
            pipeline.flows()
            for topic in (plain, pipeline.inputs[0], pipeline.outputs[0]):
                cluster.admin("PUT", f"{path(topic)}/unload")
                pipeline.flows(1)
            cluster.admin("PUT", f"namespaces/{space}/unload")
            pipeline.flows()
            # This moves coordinators too.
            for name in cluster.names:
                cluster.cli("brokers", "drain", name)
                pipeline.flows()
                cluster.cli("brokers", "undrain", name)
            load.flows()
            pipeline.verify()
        load.verify(cluster.url)


def test_replicated_topics_are_used_while_they_are_unloaded_as_idle(tmp_path):
    topics, rounds = [f"persistent://{ORDERS}/t{number}" for number in range(8)], 3

    def is_loaded(site, topic):
        return f'"{topic}"' in json.dumps(site.admin("GET", "broker-stats/topics"))

    def use(topic):
        """Each topic has its own pace, so some are loaded while others are unloaded."""
        for number in range(rounds):
            producer = here.create_producer(topic)
            producer.send(b"%d" % number)
            producer.close()
            consumer = there.subscribe(topic, "s", initial_position=pulsar.InitialPosition.Earliest)
            # An acknowledgement that the close overtakes is lost.
            while (received := int((message := consumer.receive(60_000)).data())) < number:
                consumer.acknowledge(message)
            assert received == number
            consumer.acknowledge(message)
            consumer.close()
            eventually(lambda: not any(is_loaded(site, topic) for site in sites.all), 90, 0.5, f"{topic} is unloaded")

    def observe():
        for site in sites.all:
            assert site.call("GET", "/metrics").ok

    with Sites(tmp_path, topicIdleUnloadSeconds=1) as sites:
        sites.run("replication", "enable", ORDERS, "--regions=us,eu", "--retention=1d")
        with (
            contextlib.closing(sites.us.client()) as here,
            contextlib.closing(sites.eu.client()) as there,
            repeating(observe),
            concurrent.futures.ThreadPoolExecutor(len(topics)) as pool,
        ):
            list(pool.map(use, topics))
        verify(ORDERS, **sites.environment)
