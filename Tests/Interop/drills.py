"""Two secured regions, 75 ms apart, with applications that keep running while a drill breaks things."""

import collections
import http.server
import itertools
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time

import pulsar
import requests

from guarded import bearer
from meridian import BINARY, IS_SANITIZED, eventually, is_running, quiet
from printed_java import HAS_JAVA, java_command
from processes import run
from topology import Topology

HERE = pathlib.Path(__file__).parent
IS_FULL = os.environ.get("MERIDIAN_DRILLS") == "full"
RATE, PARTITIONS = (500, 4) if IS_FULL else (4 if IS_SANITIZED else 50, 2)
NAMESPACE = "demo/orders"
SUBSCRIPTIONS = ("cumulative", "shared")
CLIENTS = ["python", "java"] if HAS_JAVA else ["python"]


class Application:
    """A client process. `events[kind][number]` has the times at which it reported that event."""

    def __init__(self, name, directory, url, token, *failover_url, namespace=NAMESPACE, rate=RATE, setup=None):
        """The name begins with the language, as in `java` or `java-default`."""
        self.name, self.topic = name, f"persistent://{namespace}/{name}"
        self.events = collections.defaultdict(dict)
        program = [sys.executable, HERE / "drill_application.py"]
        if name.startswith("java"):
            program = java_command("DrillApplication.java", directory, setup or {})
        with open(directory / f"{name}.log", "w") as log:
            command = [*program, url, token, self.topic, str(rate), *failover_url]
            environment = os.environ | {"DRILL_SETUP": json.dumps(setup or {})}
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": log}
            self.process = subprocess.Popen(command, cwd=directory, env=environment, text=True, **pipes)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            if event := re.fullmatch(r"(\w+) (\d+)\n", line):
                self.events[event[1]].setdefault(int(event[2]), []).append(time.time())

    def numbers(self, kind):
        return set(self.events[kind])

    def await_all(self, numbers, *kinds, within=60):
        def check():
            for kind in kinds:
                missing = sorted(set(numbers) - self.numbers(kind))
                assert not missing, f"{self.name}: {len(missing)} without `{kind}`, from {missing[:5]}"
            return True

        eventually(check, within=within)

    def stop_publishing(self):
        print(file=self.process.stdin, flush=True)
        self.await_all([0], "stopped")
        self.await_all(self.numbers("sent"), "receipt")

    def pauses(self, since):
        """The longest wait for a receipt, and the longest time in which a consumer got no new message."""
        sent = self.events["sent"]
        waits = [times[0] - max(since, sent[number][0]) for number, times in self.events["receipt"].items()]
        arrivals = [sorted(max(since, times[0]) for times in self.events[name].values()) for name in SUBSCRIPTIONS]
        return max(waits), max(b - a for times in arrivals for a, b in itertools.pairwise(times))


class Drill(Topology):
    """The operator is in `eu`, unless `admin_from` is None: then both admin APIs stay reachable during a cut."""

    def __init__(self, directory, is_cluster, admin_from="eu"):
        super().__init__("cluster" if is_cluster else "standalone", directory)
        self.data, self.applications = directory / ".meridian", []
        processes = ", brokers: 2, bookies: 3" if is_cluster else ""
        policies = "deduplication: true, retentionTime: 1d, syncPolicies: true, replicateSubscriptions: true"
        lines = [
            "authentication: true",
            f"adminFrom: {admin_from}" if admin_from else "",
            "regions:",
            f"  us: {{ pulsar: 16650, pulsarTls: 16651, admin: 18080{processes} }}",
            "  eu: { pulsar: 26650, pulsarTls: 26651, admin: 28080 }",
            "links: [{ between: [us, eu], rtt: 75ms }]",
            "tenants: { demo: { regions: [us, eu] } }",
            f"namespaces: {{ {NAMESPACE}: {{ {policies} }} }}",
        ]
        (directory / "topology.yaml").write_text(self.moved("\n".join(lines)))
        self.urls = {"us": self.moved("pulsar://127.0.0.1:16650"), "eu": self.moved("pulsar://127.0.0.1:26650")}
        self.admin_urls = {"us": self.moved("http://127.0.0.1:18080"), "eu": self.moved("http://127.0.0.1:28080")}

    def __enter__(self):
        self.up()
        self.token = (self.data / "certs/admin.token").read_text().strip()
        return self

    def __exit__(self, *_):
        for application in self.applications:
            application.process.kill()
            application.process.wait()
        super().__exit__()

    def cli(self, line, *more, code=0):
        return run(*line.split(), *more, "--data", self.data, code=code)

    def failover(self, line, *more):
        return json.loads(self.cli(f"failover {line}", *more, NAMESPACE, "--json"))

    def up(self):
        self.cli("mesh up --detach", self.directory / "topology.yaml")

    def kill(self, region):
        found = re.findall(rf'"{region}(?:\W[\w-]+)?" : (\d+)', (self.data / "mesh.json").read_text())
        assert found
        for pid in found:
            os.kill(int(pid), signal.SIGKILL)
        eventually(lambda: not any(map(is_running, found)))

    def start_applications(self, polling=False, with_java=IS_FULL):
        """They know only `us`. With `polling` they also ask `eu` which region is active, as a dead `us` cannot tell them."""
        self.cli(f"namespaces grant-permission {NAMESPACE} --role shop --actions produce,consume")
        token = run(
            "tokens", "create", "--private-key", self.data / "certs/tokens.private", "--subject", "shop"
        ).strip()
        urls = [f"{self.admin_urls['eu']}/meridian/v1/namespaces/{NAMESPACE}/failover/service-url"] if polling else []
        for name in CLIENTS if with_java else ["python"]:
            self.cli(f"topics create-partitioned-topic {NAMESPACE}/{name} --partitions {PARTITIONS}")
            self.applications.append(Application(name, self.directory, self.urls["us"], token, *urls))
        eventually(lambda: all(one.events["receipt"] for one in self.applications), 180, what="the applications run")
        self.flows(seconds=3 if IS_FULL else 0.3)
        eventually(
            lambda: all(one["code"] == "messageIds" for one in self.failover("plan --to eu")["findings"]),
            what="the plan finds nothing",
        )
        self.since = time.time()

    def flows(self, seconds=0.3):
        """Waits until messages that are not sent yet have been acknowledged and consumed."""
        starts = [len(application.events["sent"]) + 1 for application in self.applications]
        for application, start in zip(self.applications, starts):
            application.await_all(range(start, start + int(seconds * RATE)), "receipt", *SUBSCRIPTIONS)

    def clients(self, region):
        """The number of producers and consumers that are connected to the region."""
        count = 0
        for name, partition in itertools.product([one.name for one in self.applications], range(PARTITIONS)):
            url = f"{self.admin_urls[region]}/admin/v2/persistent/{NAMESPACE}/{name}-partition-{partition}/stats"
            with requests.Session() as session:
                session.should_strip_auth = lambda *_: False  # Another broker of the region may own the partition.
                stats = session.get(url, headers=bearer(self.token), timeout=30).json()
            count += len(stats["publishers"]) + sum(len(one["consumers"]) for one in stats["subscriptions"].values())
        return count

    def serves_only(self, region):
        eventually(
            lambda: self.clients(region) == 3 * PARTITIONS * len(self.applications), 60, what=f"all are in {region}"
        )
        self.flows()

    def stored(self, application, region):
        """How often the region's log has each number."""
        counts = collections.Counter()
        client = pulsar.Client(self.urls[region], pulsar.AuthenticationToken(self.token), logger=quiet())
        try:
            for partition in range(PARTITIONS):
                reader = client.create_reader(f"{application.topic}-partition-{partition}", pulsar.MessageId.earliest)
                while reader.has_message_available():
                    counts[int(reader.read_next(30_000).data())] += 1
        finally:
            client.close()
        return counts

    def finish(self, title, region):
        """Prints the figures of each application, and fails if a consumer skipped a message that the region has."""
        results = []
        for application in self.applications:
            application.stop_publishing()
        for application in self.applications:
            stored, acknowledged = self.stored(application, region), application.numbers("receipt")
            application.await_all(stored, *SUBSCRIPTIONS)
            producers, consumers = application.pauses(self.since)
            repeated = max(sum(len(t) - 1 for t in application.events[name].values()) for name in SUBSCRIPTIONS)
            result = Result(application, producers, acknowledged - set(stored), stored.total() - len(stored))
            print(
                f"\n{title} ({self.name}, {application.name}, {RATE} messages/s): served again after {producers:.2f} s "
                f"(consumers {consumers:.2f} s); of {len(acknowledged)} messages {len(result.lost)} lost, "
                f"{repeated} repeated, {result.duplicates} stored twice",
                end="",
            )
            results.append(result)
        return results


Result = collections.namedtuple("Result", "application pause lost duplicates")


def run_and_kill(drill, target, changes):
    """Runs a failover through relays, which kill the command once the regions have carried out so many of its requests.

    Returns whether it was killed. A request that the command repeats counts once.
    """
    lock, seen = threading.Lock(), set()

    class Relay(http.server.BaseHTTPRequestHandler):
        def relay(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            url, headers = self.server.region + self.path, bearer(drill.token) | {"Content-Type": "application/json"}
            with lock:
                if len(seen) == changes:
                    return
                answer = requests.request(self.command, url, data=body, headers=headers, timeout=60)
                if self.command == "POST":
                    seen.add((url, body))
                if len(seen) == changes:
                    return command.kill()
            self.send_response_only(answer.status_code)
            self.send_header("Content-Length", str(len(answer.content)))
            self.send_header("Connection", "close")
            self.end_headers()
            self.wfile.write(answer.content)

        do_GET = do_POST = do_PUT = relay

    relays = [http.server.ThreadingHTTPServer(("127.0.0.1", 0), Relay) for _ in drill.admin_urls]
    for relay, url in zip(relays, drill.admin_urls.values()):
        relay.region = url
        threading.Thread(target=relay.serve_forever, args=[0.01], daemon=True).start()
    urls = [f"--admin-url=http://127.0.0.1:{relay.server_port}" for relay in relays]
    arguments = [BINARY, "failover", "run", NAMESPACE, "--to", target, "--yes", *urls]
    command = subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        output = command.communicate(timeout=120)[0]
        assert command.returncode in (0, -signal.SIGKILL), output
        return command.returncode != 0
    finally:
        command.kill()
        for relay in relays:
            relay.shutdown()
            relay.server_close()
