"""Whatever waits for a frozen broker ends or moves with that broker's session."""

import concurrent.futures
import signal

import requests

import wire
from meridian import eventually, freeze
from processes import Cluster

SPACE = "public/default"
# Below every timeout that would end the same calls without the session: 30 s between brokers, and 120 s at the proxy.
PATIENCE = 28


def test_calls_end_or_move_with_the_session_and_changes_are_not_repeated(tmp_path):
    with Cluster(tmp_path, metadataStoreSessionTimeoutMillis=10_000) as cluster:
        port, _, admin = cluster.proxy("proxy")
        topic = f"persistent/{SPACE}/p"
        cluster.admin("PUT", f"{topic}/partitions", 1)
        cluster.admin("PUT", f"{topic}/subscription/s")
        frozen = cluster.owner(f"persistent://{SPACE}/p-partition-0")
        other, proxy = f"http://{cluster.names[1 - frozen]}", f"http://127.0.0.1:{admin}"
        client = wire.Wire(port)
        client.ask(wire.frame(wire.CONNECT, {1: "test", 4: 21, 6: f"127.0.0.1:{cluster.ports[frozen][0]}"}))
        assert client.is_open()

        def call(method, url, body=None):
            try:
                answer = requests.request(method, url, json=body, timeout=PATIENCE)
            except requests.Timeout:
                return "no answer"
            return (answer.status_code, "was not repeated" in answer.text)

        moved = (200, False)
        expected = [
            (moved, "GET", f"{proxy}/admin/v2/{topic}-partition-0/stats"),
            (moved, "GET", f"{other}/admin/v2/{topic}/partitioned-stats"),
            ((502, True), "POST", f"{proxy}/admin/v2/{topic}-partition-0/subscription/s/skip_all"),
            ((503, True), "POST", f"{other}/admin/v2/{topic}/subscription/s/skip_all"),
            ((503, True), "POST", f"{other}/topics/{topic}", {"messages": [{"payload": "once"}]}),
            # The proxy picks a broker at random for each of these. No functions worker is configured.
            *[(moved, "GET", f"{proxy}/admin/v2/tenants")] * 8,
            *[(call("GET", url), "GET", url) for url in [f"{proxy}/admin/v3/functions/{SPACE}"] * 8],
        ]
        freeze(cluster.running[frozen].pid)
        with concurrent.futures.ThreadPoolExecutor(len(expected)) as pool:
            answers = list(pool.map(lambda row: call(*row[1:]), expected))
        assert answers == [row[0] for row in expected]
        eventually(lambda: not client.is_open(), what="the proxy closes the frozen broker's client")
        client.close()
        cluster.end(frozen, signal.SIGKILL)
        stats = cluster.admin("GET", f"{topic}-partition-0/stats", at=1 - frozen)
        assert stats["subscriptions"]["s"]["msgBacklog"] == 0
