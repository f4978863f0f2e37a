"""The applications of the failover tests, connected as the page describes."""

import collections

import pulsar

from cluster import TIMEOUT
from drills import SUBSCRIPTIONS, Application
from meridian import quiet
from shops import PARTITIONS, Shops

NAMESPACE, RATE = "acme/orders", 20


class Numbers:
    """drill_application.py, with the settings that `failover client-config` prints."""

    def __init__(self, directory, setup, name="python"):
        self._token, self._trust = (directory / "shop.token").read_text().strip(), directory / setup["trustFile"]
        options = {"namespace": NAMESPACE, "rate": RATE, "setup": setup}
        self._application = Application(name, directory, setup["serviceUrl"], self._token, **options)

    def await_progress(self):
        if not self._application.numbers("stopped"):
            start = len(self._application.events["sent"]) + 1
            self._application.await_all(range(start, start + 5), "receipt", *SUBSCRIPTIONS, within=TIMEOUT)

    def finish(self):
        self._application.stop_publishing()
        self._application.await_all(self._application.numbers("sent"), *SUBSCRIPTIONS, within=TIMEOUT)
        assert not self._application.numbers("failed")

    def pauses(self, since):
        return self._application.pauses(since)

    def check_stored(self, region):
        """The region, which must be active, has each number once."""
        url, counts = f"pulsar+ssl://{region}.example.com:6651", collections.Counter()
        client = pulsar.Client(
            url, pulsar.AuthenticationToken(self._token), tls_trust_certs_file_path=str(self._trust), logger=quiet()
        )
        try:
            for partition in range(PARTITIONS):
                topic = f"{self._application.topic}-partition-{partition}"
                reader = client.create_reader(topic, pulsar.MessageId.earliest)
                while reader.has_message_available():
                    counts[int(reader.read_next(1000 * TIMEOUT).data())] += 1
        finally:
            client.close()
        sent = collections.Counter(self._application.numbers("sent"))
        assert not sent - counts, f"{region} lost {sorted(sent - counts)[:10]}"
        assert not counts - sent, f"{region} has duplicates of {sorted(counts - sent)[:10]}"
        return counts.total()

    def close(self):
        self._application.process.kill()
        self._application.process.wait()


class Applications:
    def __init__(self, shell, stack):
        """`stack` ends them."""
        for topic in ("orders", "python"):
            shell.run(f"meridian topics create-partitioned-topic {NAMESPACE}/{topic} --partitions {PARTITIONS}")
        token = shell.directory / "shop.token"
        setup = shell.json(f"meridian failover client-config {NAMESPACE} --token-file {token} --json")
        directory = shell.directory / "shops"
        directory.mkdir()
        self.shops = stack.enter_context(Shops(directory, NAMESPACE, setup, token, timeout=TIMEOUT))
        self.numbers = Numbers(shell.directory, setup)
        stack.callback(self.numbers.close)
        self.numbers.await_progress()

    def await_progress(self):
        self.shops.await_progress()
        self.numbers.await_progress()

    def check(self):
        self.shops.check()
        self.numbers.await_progress()
