"""Topic maintenance with tiered storage: a store that hangs, a topic that is loaded, and truncation."""

import contextlib
import select
import socket
import socketserver
import threading

import requests
from meridian import eventually
from object_stores import EAGER, OffloadingRegion, s3_server
from test_offload import AT_ONCE, cli, directory_policy, ledgers, publish, read, wait_until_only_offloaded


class Forwarder(socketserver.BaseRequestHandler):
    """Passes a connection on to the store, and discards its bytes while the server's `hangs` is set."""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.target)) as store:
            other = {self.request: store, store: self.request}
            while True:
                for source in select.select(list(other), [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    if not self.server.hangs:
                        other[source].sendall(data)


@contextlib.contextmanager
def forwarding_to(port):
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Forwarder) as server:
        server.target, server.hangs, server.daemon_threads = port, False, True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


def test_a_store_that_hangs_delays_no_other_namespace_and_is_named(tmp_path):
    stuck, other, archive = [f"public/stuck/t{number}" for number in range(5)], "public/default/t", tmp_path / "archive"
    with s3_server(tmp_path) as store, forwarding_to(store.port) as path, OffloadingRegion(tmp_path, **EAGER) as region:
        bucket, endpoint = store.bucket(), f"http://127.0.0.1:{path.server_address[1]}"
        policy = store.policy(bucket) | {"s3ManagedLedgerOffloadServiceEndpoint": endpoint}
        region.start().admin("PUT", "namespaces/public/stuck", {"offload_policies": policy})
        compacted = ["public/stuck/c0", "public/stuck/c1"]
        for topic in [*stuck, *compacted, other]:
            publish(region, topic, count=2)
            region.admin("PUT", f"persistent/{topic}/unload")
        for topic in compacted:
            region.admin("POST", f"persistent/{topic}/offloadPolicies", AT_ONCE)
            wait_until_only_offloaded(region, topic, count=1)

        path.hangs = True
        region.admin("POST", "namespaces/public/stuck/offloadThreshold", 0)
        for topic in compacted:
            region.admin("PUT", f"persistent/{topic}/compaction")
        assert any(bucket in line and "stuck" in line for line in cli(region, "doctor", code=1).splitlines())

        # A request to the store fails only after two minutes.
        region.admin("POST", "namespaces/public/default/offloadPolicies", directory_policy(archive) | AT_ONCE)
        eventually(lambda: list(archive.rglob("*.ledger")), within=60, what="the unloaded topic is offloaded")
        region.admin("PUT", f"persistent/{other}/compaction")
        eventually(
            lambda: region.admin("GET", f"persistent/{other}/compaction")["status"] == "SUCCESS",
            within=60,
            what="the other namespace is compacted",
        )


def test_a_topic_is_offloaded_when_it_is_loaded(tmp_path):
    topic, archive = "public/default/t", tmp_path / "archive"
    with OffloadingRegion(tmp_path, **EAGER | {"retentionCheckIntervalInSeconds": 3600}) as region:
        publish(region.start(), topic, count=2)
        region.admin("PUT", f"persistent/{topic}/unload")
        policy = directory_policy(archive) | AT_ONCE
        (archive / "meridian").write_text("in the way")
        region.admin("POST", "namespaces/public/default/offloadPolicies", policy)
        # After this failure, the unloaded topic is not due again for an hour.
        eventually(lambda: "failed to offload" in (tmp_path / "log").read_text(), what="the first attempt fails")
        eventually(
            lambda: "pulsar_in_bytes_total{" not in requests.get(f"{region.admin_url}/metrics", timeout=30).text,
            what="the topic is closed again",
        )
        (archive / "meridian").unlink()
        eventually(lambda: ledgers(region, topic)[0]["offloaded"], within=20, what="the loaded topic is offloaded")


def test_truncation_ignores_retention_and_deletes_the_offloaded_copy(tmp_path):
    topic, archive = "public/default/t", tmp_path / "archive"
    with OffloadingRegion(tmp_path, **EAGER) as region:
        region.start().admin("POST", "namespaces/public/default/offloadPolicies", directory_policy(archive) | AT_ONCE)
        with contextlib.closing(region.client()) as client:
            client.subscribe(topic, "s").close()
        payloads = publish(region, topic, count=12)
        wait_until_only_offloaded(region, topic, count=1)
        region.admin("POST", f"persistent/{topic}/trim")
        assert region.admin("GET", f"persistent/{topic}/internalStats")["numberOfEntries"] == 12
        region.admin("DELETE", f"persistent/{topic}/truncate")
        assert region.admin("GET", f"persistent/{topic}/internalStats")["numberOfEntries"] == 2
        assert read(region, topic, 2) == payloads[10:]
        eventually(lambda: not list(archive.rglob("*.ledger")), what="the offloaded copy is deleted")
