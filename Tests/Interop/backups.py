"""A backup's store and key for the tests, with the commands that use them."""

import contextlib
import json

import pulsar

from meridian import quiet
from processes import run

# Settings for a round in every half second.
QUICK = {"backupIntervalSeconds": 0.5}


class Vault:
    """A directory, or a new bucket of an `S3Server`. `admin` is always a region's admin URL."""

    def __init__(self, directory, s3=None):
        self.key, self.path = directory / "backup.key", directory / "vault"
        self.url, self.options = f"file://{self.path}", ["--key-file", self.key]
        run("backup", "create-key", self.key)
        if s3:
            credentials = directory / "credentials"
            credentials.write_text(f"[default]\naws_access_key_id={s3.key}\naws_secret_access_key={s3.secret}\n")
            self.url = f"s3://{s3.bucket()}/vault"
            self.options += ["--endpoint", s3.url, "--credentials-file", credentials]

    def enable(self, admin, namespace, *options, code=0):
        return run(
            "backup", "enable", namespace, "--to", self.url, *self.options, *options, "--admin-url", admin, code=code
        )

    def run(self, verb, *options, code=0):
        """Runs `list`, `verify`, `expire` or `restore`."""
        return run("backup", verb, self.url, *self.options, *options, code=code)

    def restore(self, admin, into, *options):
        return self.run("restore", "--into", into, "--yes", "--admin-url", admin, *options)

    def series(self):
        return json.loads(self.run("list", "--json"))

    def manifests(self):
        return sorted(self.path.glob("*/manifests/[0-9]*"))


def publish(url, topic, payloads):
    with contextlib.closing(pulsar.Client(url, logger=quiet())) as client:
        producer = client.create_producer(f"persistent://{topic}", batching_enabled=False)
        for payload in payloads:
            producer.send(payload)


def read_all(url, topic):
    with contextlib.closing(pulsar.Client(url, logger=quiet())) as client:
        reader, payloads = client.create_reader(f"persistent://{topic}", pulsar.MessageId.earliest), []
        while reader.has_message_available():
            payloads.append(reader.read_next(20_000).data())
        return payloads
