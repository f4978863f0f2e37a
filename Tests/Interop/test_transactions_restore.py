"""A cluster's metadata is restored to a time before a commit that has reached only some of its topics."""

import contextlib
import json
import signal
import subprocess

import transaction_frames as frames
from meridian import BINARY, eventually
from processes import Cluster

MARKED, FIRST, LAST, LISTED = TOPICS = [
    f"persistent://public/default/{name}" for name in ("marked", "first", "last", "listed")
]


def run(*arguments):
    ended = subprocess.run([BINARY, *map(str, arguments)], capture_output=True, text=True, timeout=90, check=False)
    assert ended.returncode == 0, ended
    print(ended.stdout)
    return ended.stdout


def test_adoptions_of_single_topics_commit_a_transaction_in_all(tmp_path):
    with Cluster(tmp_path, brokers=1, transactionCoordinatorEnabled=True) as cluster:

        def admin(*arguments):
            return run(*arguments, f"--admin-url=http://{cluster.names[0]}")

        def connect():
            return contextlib.closing(frames.Client(cluster.ports[0][0]))

        def shown(topics):
            with connect() as client:
                return [client.visible(topic) for topic in topics]

        def orphans():
            return {ledger.get("topic") for ledger in json.loads(admin("ledgers", "orphaned", "--json"))}

        assert shown([LISTED]) == [[]]
        run("metadata", "dump", "--from", cluster.metadata, tmp_path / "dump")
        with connect() as client:
            committed, undecided = client.open(600_000), client.open(600_000)
            for topic in TOPICS:
                client.producer(topic)
                for transaction, payload in (committed, b"committed"), (undecided, b"undecided"):
                    assert (client.add(transaction, topic), client.send(topic, payload, transaction)) == (None, None)
        # These markers get ledgers of their own. Deleting those is like a crash before the markers were written.
        for topic in TOPICS[1:]:
            admin("topics", "unload", topic)
        with connect() as client:
            assert client.commit(committed) is None
        for topic in TOPICS[1:]:
            ledger = json.loads(admin("topics", "stats-internal", topic, "--json"))["ledgers"][-1]["ledgerId"]
            admin("ledgers", "delete", ledger, "--confirm", ledger)
        cluster.end(0, signal.SIGKILL)
        for number, port in enumerate(cluster.http_ports, 1):
            run("bookie", "gc", "--all", f"--admin-url=http://127.0.0.1:{port}")
            cluster.end(f"bookie-{number}", signal.SIGTERM)

        restored = cluster.metadata.replace("region-us", "restored")
        run("metadata", "restore", "--to", restored, tmp_path / "dump")
        for name, command in cluster.commands.items():
            if name != "etcd":
                command[command.index(cluster.metadata)] = restored
                cluster.start(name)
        eventually(cluster.serves, within=60)
        for number in (1, 2, 3):
            eventually(lambda: "have no metadata" in cluster.log(f"bookie-{number}"), within=60)
        eventually(lambda: orphans() >= {MARKED, FIRST, LAST})
        assert shown([LISTED]) == [[]]

        assert LAST in admin("ledgers", "adopt", FIRST, "--dry-run")
        first = json.loads(admin("ledgers", "adopt", FIRST, "--json"))
        assert (first["correctedTopics"], first["incompleteTopics"]) == ([LISTED], [LAST, MARKED])
        admin("ledgers", "adopt", MARKED)
        assert shown([MARKED]) == [[b"committed"]]
        # The verdict outlives the only marker.
        admin("topics", "delete", MARKED, "--force")
        admin("ledgers", "adopt", LAST)
        assert shown(TOPICS[1:]) == [[b"committed"]] * 3
