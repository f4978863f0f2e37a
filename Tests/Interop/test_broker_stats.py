"""Pulsar's broker statistics and rack routes, with real clients and bookies."""


def test_broker_stats_have_pulsars_layout_and_live_values(region):
    namespace, bundle = "public/broker-stats", "0x00000000_0xffffffff"
    topic = f"persistent://{namespace}/t"
    region.admin("PUT", f"namespaces/{namespace}?bundles=1")
    client = region.client()
    try:
        consumer, producer = client.subscribe(topic, "s"), client.create_producer(topic)
        for _ in range(3):
            producer.send(b"m")
        consumer.receive(10_000)
        nested, flat, load, metrics = (
            region.admin("GET", f"broker-stats/{path}") for path in ("topics", "topics?flat", "load-report", "metrics")
        )
    finally:
        client.close()

    stats = nested[namespace][bundle]["persistent"][topic]
    assert (stats["producerCount"], stats["msgInCount"], stats["subscriptions"]["s"]["msgBacklog"]) == (1, 3, 3)
    assert flat[namespace][topic]["msgInCounter"] == 3
    own = load["lastStats"][f"{namespace}/{bundle}"]
    assert (own["topics"], own["producerCount"], own["consumerCount"]) == (1, 1, 1)
    assert load["loadReportType"] == "LocalBrokerData" and load["cpu"]["usage"] > 0
    assert 0 < load["memory"]["usage"] < load["memory"]["limit"]
    named = {one["dimensions"].get("namespace") or one["dimensions"].get("metric"): one["metrics"] for one in metrics}
    assert named[namespace]["brk_msg_backlog"] == 3
    assert named["broker_connection"]["brk_active_connections"] >= 1


def test_a_bookie_has_its_rack_before_it_starts(region):
    path, rack = "bookies/racks-info/later:3181", {"rack": "/r1", "hostname": "h1"}
    region.admin("POST", f"{path}?group=later", rack)
    assert region.admin("GET", path) == rack
    assert region.admin("GET", "bookies/racks-info")["later"] == {"later:3181": rack}
    region.admin("DELETE", path)
    region.admin("GET", path, ok=(404,))
