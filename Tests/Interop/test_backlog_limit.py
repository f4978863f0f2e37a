"""The replication backlog limit and the start of a new region, through the command line and the real Pulsar client."""

import datetime
import json
import re
import subprocess
import time

import pulsar
import pytest
import requests

from meridian import Mesh, Region, eventually, free_ports, quiet
from processes import Cluster, run
from releases import V0_1_0
from verification import differences, verify

NAMESPACE = "demo/orders"
PAYLOAD = b"x" * 100_000


@pytest.fixture(scope="module")
def pair(tmp_path_factory):
    mesh = Mesh(tmp_path_factory.mktemp("limit"))
    keys = "syncPolicies: true, retentionTime: 1h, replicationBacklogLimit: { size: 1M, action: hold }, deduplication"
    mesh.topology.write_text(mesh.topology.read_text().replace("deduplication", keys))
    try:
        yield mesh.up()
    finally:
        mesh.down()


def cli(mesh, *arguments, ok=(0,), region="us"):
    return mesh.cli(*arguments, "--admin-url", mesh.admin_url(region), ok=ok)


def shows(mesh, pattern):
    def screen():
        text = mesh.cli("lag", "--data", str(mesh.data), ok=(0, 1, 2, 3)).stdout
        return re.search(pattern, " ".join(text.split())) and text

    print(eventually(screen, every=0.5, what=f"lag shows {pattern}"))


def test_producers_are_held_until_the_operator_chooses_to_drop(pair):
    client, results = pair.client("us"), []
    producer = client.create_producer(f"{NAMESPACE}/t", send_timeout_millis=0)
    pair.wan("us", "eu", "--cut")
    try:
        shows(pair, "us:eu DOWN")
        for _ in range(5):
            producer.send(PAYLOAD)
        shows(pair, r"demo/orders from us to eu uses \S+ of 1.00M. About \S+ left until producers are held")
        for _ in range(6):
            producer.send(PAYLOAD)
        shows(pair, "CRIT .* The limit was reached: producers are held")
        assert "us, backlog limit: Repair the link" in cli(pair, "doctor", ok=(1,)).stdout
        metrics = requests.get(pair.admin_url("us") + "/metrics", timeout=10).text
        assert re.search(r'backlog_limit_seconds_left\{.*remote_cluster="eu"\} 0\b', metrics)
        eventually(lambda: not producer.is_connected())
        producer.send_async(b"held", lambda result, _: results.append(result))
        shows(pair, "eu lacks at most 11 messages")

        cli(pair, "namespaces", "set-replication-backlog-limit", NAMESPACE, "--size", "1M", "--action", "drop")
        assert eventually(lambda: results) == [pulsar.Result.Ok]
        shows(pair, "1 gap .* dropped by the backlog limit")
    finally:
        pair.wan("us", "eu", "--heal")
        client.close()
    eventually(lambda: pair.admin("eu", "GET", f"persistent/{NAMESPACE}/t/internalStats")["numberOfEntries"] == 10)
    assert differences(verify(NAMESPACE, "--data", pair.data, expect="explained")) == {("eu", "gap"): 2}
    shows(pair, "WARN messages are missing in eu")
    pair.cli("accept-loss", "--link", "us:eu", "--confirm", "us:eu", "--data", str(pair.data))
    shows(pair, "links OK .* 1 gap")
    get = ("namespaces", "get-replication-backlog-limit", NAMESPACE, "--json")
    eventually(lambda: json.loads(cli(pair, *get, region="eu").stdout) == {"maxBytes": 1 << 20, "action": "drop"})


@pytest.mark.parametrize(
    "flags, error",
    [
        ("--size 10G", "--action"),
        ("--action drop", "--size, --age or both"),
        ("--size 100 --action drop", "at least 1M"),
        ("--age 0 --action hold", "expected 10 to"),
        ("--size 1G --action evict", "hold"),
    ],
)
def test_an_invalid_limit_is_refused(pair, flags, error):
    assert (
        error in cli(pair, "namespaces", "set-replication-backlog-limit", NAMESPACE, *flags.split(), ok=(1, 64)).stderr
    )


@pytest.mark.parametrize("start, expected", [("earliest", "abc"), ("time", "bc"), ("latest", "c")])
def test_a_new_region_starts_where_it_is_told(pair, start, expected):
    namespace = f"demo/{start}"
    cli(pair, "namespaces", "create", namespace, "--clusters", "us", "--replication-start-at", "2020-01-01T00:00Z")
    us, eu = pair.client("us"), pair.client("eu")
    producer = us.create_producer(f"{namespace}/t")
    producer.send(b"a")
    moment = time.time() + 0.01
    eventually(lambda: time.time() > moment + 0.01)
    producer.send(b"b")
    if start == "time":
        start = datetime.datetime.fromtimestamp(moment, datetime.UTC).isoformat()
    enable = ("replication", "enable", namespace, "--regions", "us,eu", "--retention", "1h", "--data", str(pair.data))
    assert "in the future" in pair.cli(*enable, "--start-at", "2999-01-01T00:00Z", ok=(64,)).stderr
    pair.cli(*enable, "--start-at", start)
    producer.send(b"c")
    reader = eu.create_reader(f"{namespace}/t", pulsar.MessageId.earliest)
    assert "".join(reader.read_next(30_000).data().decode() for _ in expected) == expected
    us.close()
    eu.close()
    report = verify(namespace, "--data", pair.data, expect="equal" if start == "earliest" else "explained")
    assert sum(differences(report).values()) == 3 - len(expected)


def test_the_limit_covers_all_brokers_of_a_region(tmp_path):
    with Cluster(tmp_path, metadataStoreSessionTimeoutMillis=10_000) as us:
        us.admin("PUT", "clusters/eu", {"brokerServiceUrl": f"pulsar://127.0.0.1:{free_ports(1)[0]}"})
        us.admin("PUT", "tenants/far", {"allowedClusters": ["us", "eu"]})
        limit = {"maxBytes": 1 << 20, "action": "drop"}
        us.admin("PUT", "namespaces/far/n", {"replication_clusters": ["us", "eu"], "replicationBacklogLimit": limit})
        owned = {us.admin("GET", f"/lookup/v2/topic/persistent/far/n/t{n}")["brokerUrl"]: n for n in range(16)}
        assert len(owned) == 2
        client = pulsar.Client(us.url, logger=quiet())
        for number in owned.values():
            producer = client.create_producer(f"far/n/t{number}")
            for _ in range(8):
                producer.send(PAYLOAD)
        client.close()

        def is_cut():
            report = us.admin("GET", "/meridian/v1/lag")
            (row,) = report["namespaces"]
            return (
                report["links"][0]["gaps"] > 0
                and 800_000 < row["behindBytes"] == row["backlogLimit"]["usedBytes"] < 1 << 20
            )

        eventually(is_cut, every=0.5)


@V0_1_0.required
def test_an_earlier_release_reads_the_gap_the_report_and_the_data(tmp_path):
    earlier = V0_1_0.binary
    us, eu = Region(tmp_path / "us", "us"), Region(tmp_path / "eu", "eu")
    run("certs", "create-ca", "--dir", tmp_path)

    def start(region, **options):
        run("certs", "issue", region.name, "--dir", tmp_path, "--if-due")
        files = tmp_path / region.name
        region.start(f"--tls-cert={files}.crt", f"--tls-key={files}.key", f"--tls-trust={tmp_path}/ca.crt", **options)

    def reasons(region, peer, field):
        stats = region.admin("GET", f"persistent/{NAMESPACE}/t/stats")
        return [gap["reason"] for gap in stats["replication"][peer][field]]

    try:
        start(us)
        start(eu, binary=earlier)
        run("join", f"us={us.admin_url}", f"eu={eu.admin_url}", "--namespace", NAMESPACE)
        eu.stop()
        us.admin("POST", f"namespaces/{NAMESPACE}/replicationBacklogLimit", {"maxBytes": 1 << 20, "action": "drop"})
        us.admin("POST", f"namespaces/{NAMESPACE}/replicationStartTime", 1000)
        client = pulsar.Client(us.url, logger=quiet())
        producer = client.create_producer(f"{NAMESPACE}/t")
        for _ in range(12):
            producer.send(PAYLOAD)
        client.close()
        eventually(lambda: reasons(us, "eu", "gaps") == ["skipped"])
        start(eu, binary=earlier)
        eventually(lambda: reasons(eu, "us", "inboundGaps") == ["skipped"])
        lag = subprocess.run([earlier, "lag", "--json", "--admin-url", us.admin_url], capture_output=True, timeout=30)
        assert json.loads(lag.stdout)["links"][0]["lag"]["gaps"] == 1
        us.kill()
        # The large messages bypassed the journal, so the rollback needs a clean stop.
        start(us)
        us.stop()
        start(us, binary=earlier)
        eventually(lambda: reasons(us, "eu", "gaps") == ["skipped"])
    finally:
        us.stop()
        eu.stop()
