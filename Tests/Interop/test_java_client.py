"""Protocol features that only Apache Pulsar's Java client uses. One JVM runs all checks of ClientChecks.java."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import types

import pytest

from load import connect
from meridian import Region
from processes import Cluster, run
from test_relays import Path

pytestmark = pytest.mark.skipif(
    "PULSAR_HOME" not in os.environ or not shutil.which("javac"), reason="needs PULSAR_HOME and a JDK"
)


@pytest.fixture(scope="module")
def java():
    options = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", os.environ["PULSAR_HOME"] + "/lib/*"]
    command = ["java", *options, pathlib.Path(__file__).with_name("ClientChecks.java")]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as jvm:

        def check(*words):
            print(*words, file=jvm.stdin, flush=True)
            return next(line for line in jvm.stdout if line.startswith("result: ")).removeprefix("result: ").strip()

        yield check
        jvm.kill()


@pytest.fixture(scope="module")
def region(tmp_path_factory):
    region = Region(tmp_path_factory.mktemp("java")).start()
    yield region
    region.stop()


@pytest.mark.parametrize(
    "check", ["addedPartition", "activeConsumer", "keyHashRanges", "forcedUnsubscribe", "topicLists"]
)
def test_consumer_features(java, region, check):
    assert java(check, region.url, region.admin_url) == "ok"


def test_redelivery_always_starts_at_the_first_unacknowledged_message(java, region):
    assert java("redelivery", region.url, region.admin_url, 200) == "ok"


def test_the_client_recognizes_that_there_are_no_transactions(java, region):
    assert "doesn't enable the transaction coordinator" in java("transactions", region.url)


def test_clients_stay_with_a_mapped_port(java, region):
    def came_through(path, stats):
        port = int(stats["publishers"][0]["address"].rsplit(":", 1)[1])
        return port in path.source_ports

    for target in (region.url, region.tls_url):
        with contextlib.closing(Path(types.SimpleNamespace(name="mapped", tls_url=target))) as path:
            url = f"{target.rsplit(':', 1)[0]}:{path.server.getsockname()[1]}"
            with contextlib.closing(connect(url, tls_trust_certs_file_path=region.ca)) as client:
                producer = client.create_producer("mapped")
                assert came_through(path, region.admin("GET", "persistent/public/default/mapped/stats"))
                producer.close()
            if target == region.tls_url:
                continue
            assert came_through(path, json.loads(java("producerStats", url, region.admin_url)))
            before = len(path.source_ports)
            run("produce", "mapped", "x", "--service-url", url)
            assert len(path.source_ports) >= before + 2, "one connection for the lookup, and one for the producer"


def test_a_pattern_consumer_follows_the_topics_of_two_brokers(java, tmp_path):
    with Cluster(tmp_path) as cluster:
        for name, port in (("direct", cluster.ports[0][0]), ("proxied", cluster.proxy("proxy")[0])):
            assert java("pattern", f"pulsar://127.0.0.1:{port}", f"http://{cluster.names[1]}", name) == "ok"
            assert {cluster.owner(f"persistent://public/default/{name}-{number}") for number in range(8)} == {0, 1}
