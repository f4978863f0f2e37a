"""A topic's publish rate, as a client with several producers on one connection sees it."""

import pulsar
import requests
from meridian import eventually


def test_a_flooded_topic_delays_no_other_and_loses_nothing(region):
    path = f"{region.admin_url}/admin/v2/persistent/public/default/flooded"
    client = pulsar.Client(region.url, logger=pulsar.ConsoleLogger(pulsar.LoggerLevel.Error))
    consumer = client.subscribe("flooded", "s")
    requests.post(f"{path}/publishRate", json={"publishThrottlingRateInMsg": 1}, timeout=30).raise_for_status()
    slow, other = client.create_producer("flooded", send_timeout_millis=0), client.create_producer("unflooded")
    receipts = []
    # More than the producer's queue in the broker holds.
    for number in range(400):
        slow.send_async(str(number).encode().ljust(100_000), lambda result, _: receipts.append(result))
    other.send(b"overtakes")
    assert len(receipts) < 30
    requests.delete(f"{path}/publishRate", timeout=30).raise_for_status()
    assert [int(consumer.receive(30_000).data()) for _ in range(400)] == list(range(400))
    eventually(lambda: receipts == [pulsar.Result.Ok] * 400)
    client.close()
