"""Ledgers are re-attached to a topic that has been compacted since its metadata was restored."""

import contextlib
import shutil
import subprocess

import pulsar
from meridian import BINARY, Region, eventually

KEPT, TRIMMED = TOPICS = ("kept", "trimmed")


def test_the_view_gets_the_adopted_keys_or_the_adoption_is_refused(tmp_path):
    region = Region(tmp_path)

    def admin(method, topic, path):
        return region.admin(method, f"persistent/public/default/{topic}/{path}")

    def publish(**values):
        with contextlib.closing(region.client()) as client:
            for topic in TOPICS:
                producer = client.create_producer(topic, batching_enabled=False)
                for key, value in values.items():
                    producer.send(value, partition_key=key)

    def await_compaction(topic):
        eventually(lambda: admin("GET", topic, "compaction")["status"] == "SUCCESS")

    def table(topic):
        with contextlib.closing(region.client()) as client:
            reader, values = client.create_reader(topic, pulsar.MessageId.earliest, is_read_compacted=True), {}
            while reader.has_message_available():
                message = reader.read_next(30_000)
                values[message.partition_key()] = message.data()
            return {key: value for key, value in values.items() if value}

    def adopt(*arguments):
        command = [BINARY, "ledgers", "adopt", *arguments, f"--admin-url={region.admin_url}"]
        return subprocess.run(command, capture_output=True, text=True, timeout=90, check=False)

    def is_trimmed():
        admin("PUT", TRIMMED, "unload")
        admin("POST", TRIMMED, "trim")
        return admin("GET", TRIMMED, "internalStats")["numberOfEntries"] == 0

    metadata, older = region.directory / "data/metadata", region.directory / "older"
    region.start()
    try:
        admin("PUT", KEPT, "subscription/retains")
        admin("PUT", TRIMMED, "subscription/retains")
        publish(old=b"1", removed=b"1")
        region.stop()
        shutil.copytree(metadata, older)
        region.start()
        publish(lost=b"2", removed=b"", deleted=b"2", changed=b"2")
        region.kill()
        shutil.rmtree(metadata)
        older.rename(metadata)
        region.start()
        publish(deleted=b"", changed=b"3")
        for topic in TOPICS:
            admin("PUT", topic, "compaction")
            await_compaction(topic)
        admin("DELETE", TRIMMED, "subscription/retains")
        eventually(is_trimmed, every=0.5)

        assert adopt(f"public/default/{KEPT}").returncode == 0
        expected = {"old": b"1", "lost": b"2", "changed": b"3"}
        assert table(KEPT) == expected
        admin("PUT", KEPT, "compaction")
        await_compaction(KEPT)
        assert table(KEPT) == expected

        refused = adopt(f"public/default/{TRIMMED}")
        assert refused.returncode != 0 and "--of" in refused.stderr, refused
        assert adopt("public/default/other", f"--of=public/default/{TRIMMED}").returncode == 0
        assert table("other") == {"lost": b"2", "deleted": b"2", "changed": b"2"}
        assert table(TRIMMED) == {"old": b"1", "removed": b"1", "changed": b"3"}
    finally:
        region.kill()
