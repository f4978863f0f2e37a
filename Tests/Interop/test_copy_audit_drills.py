"""The audit of copies with many idle topics, and in a healthy mesh that must raise no alarm. Only `make drills` runs them."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import re
import shutil
import signal
import time

import pulsar
import pytest
from auto_drills import TIMEOUT, AutoDrill, Voters
from drills import IS_FULL
from meridian import Mesh, eventually, free_ports
from ports import PortBlock

pytestmark = pytest.mark.skipif(not IS_FULL, reason="needs MERIDIAN_DRILLS=full")

SOAK_SECONDS = 20 * 60
TOPICS = [f"demo/orders/t{number}" for number in range(2000)]


def for_each(action, items):
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(action, items))


def test_a_restored_cluster_gets_all_idle_topics_again(tmp_path, request):
    # A cluster also uses ports above its own.
    blocks = [PortBlock(), PortBlock()]
    for block in blocks:
        request.addfinalizer(block.release)
    mesh = Mesh(tmp_path, take=lambda _: [port for block in blocks for port in block.take(3)])
    witness = "witness: {{ name: w, pulsar: {}, pulsarTls: {}, admin: {} }}\n".format(*free_ports(3))
    policies = "retentionTime: 1d, replicateSubscriptions: true, replicationQuorum: 2, autoFailover: true,"
    text = mesh.topology.read_text().replace(" pulsar:", " brokers: 2, bookies: 3, pulsar:")
    text = text.replace("deduplication: true,", policies)
    mesh.topology.write_text(text + witness + "settings: { topicIdleUnloadSeconds: 5 }\n")

    def await_ok():
        mesh.cli("lag", "--until-ok", "--max-wait=10m", f"--data={mesh.data}", timeout=660)

    def publish(topics, payload):
        def send(topic):
            client.subscribe(topic, "work").close()
            with contextlib.closing(client.create_producer(topic, send_timeout_millis=0)) as producer:
                producer.send(payload)

        await_ok()
        with contextlib.closing(mesh.client("us")) as client:
            for_each(send, topics)
        eventually(lambda: "orders/t" not in json.dumps(mesh.admin("us", "GET", "broker-stats/topics")), 600, 2)
        mesh.down()

    def check(topic):
        expected = [b"before", b"after"] if topic in TOPICS[::2] else [b"after"]
        with contextlib.closing(client.subscribe(topic, "work")) as consumer:
            assert [consumer.receive(120_000).data() for _ in expected] == expected, topic

    try:
        mesh.up()
        publish(TOPICS[::2], b"before")
        disks = list(mesh.data.glob("regions/eu.*/data"))
        for disk in disks:
            shutil.copytree(disk, tmp_path / disk.parent.name)
        mesh.up()
        publish(TOPICS, b"after")
        for disk in disks:
            shutil.rmtree(disk)
            (tmp_path / disk.parent.name).rename(disk)
        mesh.up()
        begun = time.monotonic()
        lag = ("lag", f"--data={mesh.data}")
        eventually(lambda: "COPY:" in mesh.cli(*lag, ok=range(4)).stdout, 60, what="the restore is noticed")
        await_ok()
        print(f"{len(TOPICS)} topics were repaired in {time.monotonic() - begun:.0f} s")
        for pid in re.findall(r'"us(?:\W[\w-]+)?" : (\d+)', (mesh.data / "mesh.json").read_text()):
            os.kill(int(pid), signal.SIGKILL)
        status = ("failover", "status", mesh.namespace, f"--data={mesh.data}")
        eventually(lambda: "eu is active" in mesh.cli(*status, ok=(0, 1)).stdout, TIMEOUT, 1, "eu is elected")
        with contextlib.closing(mesh.client("eu")) as client:
            for_each(check, TOPICS)
    finally:
        mesh.down()


def test_a_healthy_mesh_raises_no_alarm(tmp_path):
    settings = {
        "topicIdleUnloadSeconds": 5,
        "retentionCheckIntervalInSeconds": 5,
        "messageExpiryCheckIntervalInMinutes": 1,
        "managedLedgerMaxEntriesPerLedger": 10,
        "managedLedgerMinLedgerRolloverTimeMinutes": 0,
        "brokerDeleteInactiveTopicsFrequencySeconds": 5,
        "brokerDeleteInactiveTopicsMaxInactiveDurationSeconds": 10,
    }
    with (
        Voters(tmp_path, **settings) as voters,
        AutoDrill(voters, "kept", policies="--retention=1m --subscriptions") as kept,
        AutoDrill(voters, "table") as table,
        contextlib.closing(voters.us.client()) as client,
    ):
        voters.run("replication", "enable", "drill/unkept", "--regions=us,eu")
        for site in (voters.us, voters.eu):
            site.admin("DELETE", "namespaces/drill/unkept/retention")
            site.admin("POST", "namespaces/drill/kept/messageTTL", 45)
            site.admin("PUT", "namespaces/drill/table/compactionThreshold", 1000)
            site.admin(
                "POST", "namespaces/drill/table/retention", {"retentionTimeInMinutes": 1, "retentionSizeInMB": -1}
            )
        for topic in ("expiring", "listed", "rare"):
            client.subscribe(f"drill/kept/{topic}", "asleep").close()
        consumer = client.subscribe("drill/kept/consumed", "awake", pulsar.ConsumerType.Shared)

        def send(topic, **options):
            with contextlib.closing(client.create_producer(f"drill/{topic}")) as producer:
                producer.send(b"x" * 100, **options)

        end, passes = time.monotonic() + SOAK_SECONDS, 0
        for turn in itertools.takewhile(lambda _: time.monotonic() < end, itertools.count()):
            for topic in ("kept/expiring", "kept/consumed", f"kept/churn{turn % 9}", f"unkept/churn{turn % 25}"):
                send(topic)
            send("kept/listed", replication_clusters=["us"] if turn % 3 else ["us", "eu"])
            send("table/t" if turn % 15 else "kept/rare", partition_key=f"k{turn % 7}")
            consumer.acknowledge(consumer.receive(60_000))
            if turn >= 4:
                voters.us.admin("DELETE", f"persistent/drill/kept/churn{(turn - 4) % 9}?force=true&allRegions=true")
            for site in (voters.us, voters.eu):
                report = site.admin("GET", "/meridian/v1/mesh/reports")["local"]
                assert not report.get("copies"), report["copies"]
                passes += any(time.time() - one.get("checkedAtMs", 0) / 1000 < 60 for one in report["copyChecks"])
            time.sleep(1)
        assert passes > turn
        assert [drill.state("us")["eligibleStandbys"] for drill in (kept, table)] == [["eu"], ["eu"]]
