"""Bandwidth limits in a region of two brokers, through the command line and the real Pulsar client."""

import json
import os
import time

import pulsar

from meridian import Region, eventually, quiet
from processes import Cluster, run

LIMIT = 100_000


def test_brokers_share_a_limit_in_wire_bytes(tmp_path, request):
    eu = Region(tmp_path / "eu", "eu").start()
    request.addfinalizer(eu.stop)
    run("certs", "create-ca", "--dir", tmp_path / "ca")
    run("certs", "issue", "us", "--dir", tmp_path / "ca")
    files = {"tlsCertificateFilePath": "us.crt", "tlsKeyFilePath": "us.key", "tlsTrustCertsFilePath": "ca.crt"}
    settings = {key: str(tmp_path / "ca" / file) for key, file in files.items()}
    with Cluster(tmp_path, metadataStoreSessionTimeoutMillis=10_000, **settings) as us:
        run("join", f"us=http://{us.names[0]}", f"eu={eu.admin_url}", "--namespace", "far/n")
        limit = ("clusters", "set-replication-bandwidth")
        assert "ambiguous" in us.cli(*limit, "eu", "--bandwidth", "100mb", code=64)
        assert "8kbit" in us.cli(*limit, "eu", "--bandwidth", "100", code=1)
        assert "local region" in us.cli(*limit, "us", "--bandwidth", "1MB", code=1)
        us.cli(*limit, "eu", "--bandwidth", "800kbit")
        us.admin("POST", "clusters/eu", us.admin("GET", "clusters/eu"))
        assert json.loads(us.cli("clusters", "get-replication-bandwidth", "eu", "--json")) == {"bytesPerSecond": LIMIT}

        topics = {us.owner(topic): topic for topic in (f"persistent://far/n/t{n}" for n in range(16))}
        client = pulsar.Client(us.url, logger=quiet())
        request.addfinalizer(client.close)

        def publish(topic, count):
            producer = client.create_producer(topic)
            for _ in range(count):
                producer.send_async(os.urandom(10_000) + bytes(10_000), lambda *_: None)
            producer.flush()

        def claim(broker):
            return us.admin("GET", "/meridian/v1/peer/bandwidth", at=broker)["destinations"]["eu"]["linkClaim"]

        def received(*names):
            return sum(eu.admin("GET", f"{name.replace('://', '/')}/stats")["msgInCounter"] for name in names)

        def wire_rate(*names):
            start, before = time.monotonic(), received(*names)
            eventually(lambda: received(*names) >= before + 25)
            return (received(*names) - before) * 10_000 / (time.monotonic() - start)

        publish(topics[0], 300)
        eventually(lambda: claim(0) > 0.95)
        publish(topics[1], 300)
        eventually(lambda: abs(claim(0) - claim(1)) < 0.01 and received(topics[1]) > 3)
        assert 0.6 * LIMIT < wire_rate(*topics.values()) < 1.25 * LIMIT
        eventually(lambda: us.admin("GET", "/meridian/v1/lag")["links"][0]["reason"] == "bandwidth limit of the link")
        us.cli("clusters", "remove-replication-bandwidth", "eu")
        eventually(lambda: received(*topics.values()) == 600)

        us.cli("namespaces", "set-replication-bandwidth", "far/n", "--bandwidth", "100kB")
        volatile, start = "non-persistent://far/n/v", time.monotonic()
        publish(volatile, 25)
        eventually(lambda: received(volatile) == 25)
        assert time.monotonic() - start > 1.8
