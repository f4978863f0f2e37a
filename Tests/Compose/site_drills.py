"""The fixture of the repair drills, which `make drills` runs: one site, and an application that runs during each repair."""

import contextlib
import itertools
import re
import threading
import time

import pulsar
import pytest

from meridian import eventually, quiet
from site_hosts import Sites, hosts

NUMBERS = itertools.count()
MESH = """
regions: { us: }
tenants: { acme: {} }
namespaces:
  acme/orders: { deduplication: true, retentionTime: 1d, grants: { shop: [produce, consume] } }
"""


class Application:
    """Publishes ten messages per second to four topics, for an hour at most, and consumes them. It never retries."""

    def __init__(self, url, options):
        self.topics = [f"persistent://acme/orders/drill-{next(NUMBERS)}" for _ in range(4)]
        self.sent, self.receipts, self.received = [], {}, {}
        self.client, self.stopping = pulsar.Client(url, logger=quiet(), **options), threading.Event()
        self.consumer = self.client.subscribe(self.topics, "shop", message_listener=self._receive)
        self.producers = [self.client.create_producer(topic, send_timeout_millis=0) for topic in self.topics]
        self.thread = threading.Thread(target=self._publish, daemon=True)
        self.thread.start()

    def _receive(self, consumer, message):
        self.received.setdefault(int(message.data()), time.time())
        consumer.acknowledge(message)

    def _publish(self):
        for number in itertools.takewhile(lambda _: not self.stopping.wait(0.1), range(36_000)):
            self.sent.append(time.time())
            self.producers[number % 4].send_async(b"%d" % number, lambda r, _, n=number: self.receipts.update({n: r}))

    def flows(self):
        later = range(len(self.sent), len(self.sent) + 4)
        eventually(lambda: all(n in self.received for n in later), within=180, every=0.2, what="messages flow")

    def finish(self):
        """Checks that each message was acknowledged and delivered, and describes the longest time to a delivery."""
        self.flows()
        self.stopping.set()
        self.thread.join()
        eventually(lambda: len(self.receipts) == len(self.received) == len(self.sent), within=120, what="all arrive")
        assert set(self.receipts.values()) == {pulsar.Result.Ok}
        pause, since = max((self.received[number] - sent, sent) for number, sent in enumerate(self.sent))
        return f"{len(self.sent)} messages, longest pause {pause:.1f} s at {time.strftime('%T', time.localtime(since))}"

    def check_stored(self, client):
        for first, topic in enumerate(self.topics):
            reader, expected = client.create_reader(topic, pulsar.MessageId.earliest), range(first, len(self.sent), 4)
            assert [int(reader.read_next(60_000).data()) for _ in expected] == list(expected)
            reader.close()

    def close(self):
        self.stopping.set()
        self.thread.join()
        self.client.close()


class DrillSite(Sites):
    def start(self, variables=""):
        self.finished = []
        self.connect(self.run("us", f"{variables} docker/site.sh up us us.example.com"))
        self.run("workstation", f"meridian mesh apply - --yes <<END{MESH}END")
        self.run("workstation", "ssh us.example.com meridian/docker/site.sh token shop >us/shop.token")

    def connect(self, printed):
        """Follows the last steps that site.sh has printed, and keeps their service URL."""
        steps = re.findall(r"on your workstation:\n(.*?)Console", printed, re.S)[-1]
        self.run("workstation", steps)
        self.service_url = re.search(r"--service-url (\S+)", steps)[1]

    def url(self, site):
        return self.service_url

    def doctor(self, code=0, *texts):
        def check():
            output = self.run("workstation", "meridian doctor --context us", codes=(code,), is_quiet=True)
            assert all(text in output for text in texts), output
            return output

        output = eventually(check, within=180, every=5, what=f"doctor exits with {code} and mentions {texts}")
        print("\n".join(line for line in output.splitlines() if not line.startswith("ok")))
        return output

    @contextlib.contextmanager
    def drill(self, name):
        """Afterwards, the messages of this drill and of all earlier ones must be stored once and in order."""
        with contextlib.closing(Application(self.url("us"), self.shop("us"))) as application:
            application.flows()
            yield application
            summary = application.finish()
        self.finished.append(application)
        self.check_stored()
        self.doctor()
        print(f"\nDRILL {name}: none lost of {summary}")

    def check_stored(self):
        with contextlib.closing(pulsar.Client(self.url("us"), logger=quiet(), **self.shop("us"))) as client:
            for application in self.finished:
                application.check_stored(client)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with hosts(tmp_path_factory.mktemp("site"), ["us"], DrillSite) as site:
        site.start()
        yield site
