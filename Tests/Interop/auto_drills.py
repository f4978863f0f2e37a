"""Three voters that share no secret, 75 ms apart, and drills of automatic failover on them.

with Voters(tmp_path) as voters, AutoDrill(voters, "killed") as drill:
    drill.start_applications("python")
    with drill.killed("us"):
        drill.finish("killed", drill.await_failover())
"""

import collections
import contextlib
import itertools
import json
import signal
import threading
import time

import pulsar
import requests

from drills import PARTITIONS, SUBSCRIPTIONS, Application
from meridian import IS_SANITIZED, eventually, free_ports, freeze
from network import Network
from sites import KeyedSite, Sites
from verification import verify

ROUND_TRIP = 0.075
RATE = 2 if IS_SANITIZED else 50
# The limit of each wait. Clients with default settings need more than a minute.
TIMEOUT = 180
# Longer than a voter's promise and an election, so that a failover that is not due has the time to happen.
FAULT_SECONDS = 15
WITNESS, CLIENTS = "witness", "clients"

Figures = collections.namedtuple("Figures", "name producers consumers acknowledged lost repeated duplicates")


class Voter(KeyedSite):
    """Clients reach it at `public_url`, through the emulated network."""

    def __init__(self, directory, name, **settings):
        super().__init__(directory, name, **settings)
        self.public_port, self.public_https_port = free_ports(2)
        self.public_url = f"pulsar+ssl://127.0.0.1:{self.public_port}"
        if name == WITNESS:
            self.command = "witness"
        else:
            self.settings["publicServiceUrls"] = f"{self.public_url},https://127.0.0.1:{self.public_https_port}"


class Voters(Sites):
    """The commands reach every admin API during a cut, so that a drill can watch both sides."""

    def __init__(self, directory, names=("us", "eu", WITNESS), **settings):
        super().__init__(directory, names, kind=Voter, **settings)
        self.directory, self.names, self.network = directory, names, Network()
        self.regions = [name for name in names if name != WITNESS]
        self._link_ports = {pair: free_ports(1)[0] for pair in itertools.permutations(names, 2)}
        for (a, b), port in self._link_ports.items():
            self.network.forward(a, b, port, self[b].tls_port, ROUND_TRIP)
        for name in self.regions:
            site = self[name]
            self.network.forward(CLIENTS, name, site.public_port, site.tls_port, 0)
            self.network.forward(CLIENTS, name, site.public_https_port, site.settings["webServicePortTls"], 0)

    def __getitem__(self, name):
        return getattr(self, name)

    def __enter__(self):
        super().__enter__()
        try:
            for pair in itertools.combinations(self.names, 2):
                self.join(*pair)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        super().__exit__()
        self.network.close()

    def link_url(self, source, destination):
        return f"pulsar+ssl://127.0.0.1:{self._link_ports[source, destination]}"

    @contextlib.contextmanager
    def operator_behind_public_address(self, name):
        site = self[name]
        direct = site.https_url

        def use(url):
            site.https_url = url
            self.run("context", "remove", name)
            self.add_context(name, site)

        use(f"https://localhost:{site.public_https_port}")
        try:
            yield
        finally:
            use(direct)

    def join(self, *pair):
        urls = [f"--link-url={b}={self.link_url(a, b)}" for a, b in (pair, pair[::-1])]
        self.run("join", *pair, *urls)


class AutoDrill:
    """A namespace of its own, because a namespace that has failed over is damped for ten minutes."""

    def __init__(self, voters, name, options="--continue-alone", policies="--retention=1d --subscriptions"):
        """Without `options`, the namespace has no quorum and automatic failover is not enabled."""
        self.voters, self.namespace, self._options = voters, f"drill/{name}", options
        self.directory, self.policies = voters.directory / f"drill-{name}", policies
        self.directory.mkdir()
        self.token_file = self.directory / "shop.token"
        self.token_file.write_text(voters.us.token("shop"))
        self.applications, self.since = [], time.time()
        self._claims, self._ended = {name: [] for name in voters.regions}, threading.Event()

    def __enter__(self):
        regions = ",".join(self.voters.regions)
        self.cli("replication enable", f"--regions={regions} {self.policies} --share-credentials")
        self.cli("namespaces set-deduplication", "--enable --context=us")
        self.cli("namespaces grant-permission", "--role=shop --actions=produce,consume --context=us")
        self._await_policies("deduplication", lambda is_enabled: is_enabled)
        self._await_policies("permissions", lambda grants: "shop" in grants)
        if self._options is not None:
            self.set_quorum()
            try:
                self.enable(self._options)
                self.await_settled("us")
            except AssertionError:
                print(self.describe())
                raise
        return self

    def __exit__(self, failure, *_):
        self._ended.set()
        if failure:
            print(self.describe())
        for application in self.applications:
            application.process.kill()
            application.process.wait()

    def cli(self, command, options="", code=0):
        return self.voters.run(*command.split(), self.namespace, *options.split(), code=code)

    def json(self, command, options=""):
        """The document, without the warnings around it."""
        output = "\n" + self.cli(command, f"{options} --json")
        return json.JSONDecoder().raw_decode(output[output.index("\n{") + 1 :])[0]

    def enable(self, options="", code=0):
        witness = f"--witness={WITNESS}" if WITNESS in self.voters.names else ""
        return self.cli("failover auto enable", f"--active=us {witness} --yes {options}", code=code)

    def set_quorum(self):
        for region in self.voters.regions:
            self.cli("namespaces set-replication-quorum", f"--regions=2 --context={region}")

    def _await_policies(self, policy, check):
        path = f"namespaces/{self.namespace}/{policy}"
        eventually(lambda: all(check(self.voters[n].admin("GET", path)) for n in self.voters.regions), TIMEOUT)

    # What the voters say

    def path(self, route):
        return f"/meridian/v1/namespaces/{self.namespace}/failover/{route}"

    def state(self, voter):
        return self.voters[voter].admin("GET", self.path("auto"))

    def decisions(self, voter):
        return [decision["kind"] for decision in self.state(voter)["decisions"]]

    def is_active(self, region):
        """Asks as a load balancer does, without credentials."""
        status = requests.get(self.voters[region].admin_url + self.path("active"), timeout=30).status_code
        assert status in (200, 503), f"{region} answered {status}"
        return status == 200

    def await_settled(self, active):
        """Waits until every voter hears the others, and knows that `active` serves and all standbys are eligible."""
        standbys = sorted(set(self.voters.regions) - {active})

        def check():
            for name in self.voters.names:
                state = self.state(name)
                assert (state["activeRegion"], sorted(state["eligibleStandbys"])) == (active, standbys), state
                assert not state["silentVoters"] and not state.get("takeover"), state
            return [name for name in self.voters.regions if self.is_active(name)] == [active]

        eventually(check, TIMEOUT, every=0.25, what=f"{active} is active, with eligible standbys")

    def await_failover(self):
        """Returns the region that has taken over from `us`."""
        standbys = self.voters.regions[1:]
        (winner,) = eventually(lambda: list(filter(self.is_active, standbys)), TIMEOUT, 0.1, "a standby is active")
        self.elected_after = time.time() - self.since
        eventually(lambda: "promoted" in self.decisions(winner), TIMEOUT, what="the takeover is recorded")
        return winner

    def lag(self):
        """The screen for this namespace, in one line."""
        return " ".join(self.voters.run("lag", f"--namespace={self.namespace}", code=None).split())

    def await_ok(self):
        self.voters.run("lag", f"--namespace={self.namespace}", "--until-ok", "--max-wait=2m")

    def await_problem(self, text):
        """`lag`, `doctor`, `failover status` and the alert's metric must all show it."""

        def check():
            screen = self.lag()
            assert text in screen and " OK " not in screen[:40], screen
            assert text in " ".join(self.voters.run("doctor", code=1).split())
            assert text in " ".join(self.cli("failover status").split())
            lines = [line for site in self.voters.all for line in site.call("GET", "/metrics").text.splitlines()]
            return any(line.startswith("meridian_auto_failover_not_ready") and float(line.split()[1]) for line in lines)

        eventually(check, TIMEOUT, 1, f"health reports: {text}")

    def describe(self):
        lines = [f"\nThe logs of {self.namespace} are in {self.voters.directory}. The fault began at {self.since:.3f}."]
        for site in self.voters.all:
            try:
                state = site.call("GET", self.path("auto")).text
            except requests.RequestException as error:
                state = f"no answer: {error}"
            log = (site.directory / "log").read_text(errors="replace").splitlines()[-30:]
            lines += [f"--- {site.name}: {state}", *log]
        for one in self.applications:
            counts = {kind: len(numbers) for kind, numbers in list(one.events.items())}
            log = (self.directory / f"{one.name}.log").read_text(errors="replace").splitlines()[-10:]
            lines += [f"--- {one.name}: exit code {one.process.poll()}, {counts}", *log]
        return "\n".join(lines)

    # Applications

    def client_config(self):
        return self.json(
            "failover client-config", f"--trust-file={self.directory}/ca.crt --token-file={self.token_file}"
        )

    def start_applications(self, *names):
        """`java` and `python` have the printed settings, and `java-default` and `python-default` only the URL.

        `python-local` is inside `us`: it knows no other region, and no cut separates it from `us`.
        """
        printed = self.client_config()
        for name in names:
            self.voters.us.admin("PUT", f"persistent/{self.namespace}/{name}/partitions", PARTITIONS)
            url = self.voters.us.tls_url if name.endswith("-local") else printed["serviceUrl"]
            setup = {"trustFile": printed["trustFile"]} if "-" in name else printed
            options = {"namespace": self.namespace, "rate": RATE, "setup": setup}
            self.applications.append(Application(name, self.directory, url, self.token_file.read_text(), **options))
        eventually(
            lambda: all(one.events["receipt"] for one in self.applications), TIMEOUT, what="the applications run"
        )
        self.flows()
        eventually(lambda: self.cli("failover plan", "--to=eu"), TIMEOUT, 1, "the plan finds no problem")

    def flows(self, seconds=1, applications=None):
        """Waits until the messages of the next seconds have been acknowledged and consumed."""
        starts = {one: len(one.events["sent"]) + 1 for one in applications or self.applications}
        for one, start in starts.items():
            one.await_all(range(start, start + seconds * RATE), "receipt", *SUBSCRIPTIONS, within=TIMEOUT)

    def stored(self, application, region):
        """How often the region's log has each number."""
        counts = collections.Counter()
        site = self.voters[region]
        credential = pulsar.AuthenticationToken(site.token("admin"))
        logger = pulsar.FileLogger(pulsar.LoggerLevel.Info, str(self.directory / "reader.log"))
        client = pulsar.Client(site.tls_url, credential, tls_trust_certs_file_path=site.ca, logger=logger)
        with contextlib.closing(client):
            for partition in range(PARTITIONS):
                reader = client.create_reader(f"{application.topic}-partition-{partition}", pulsar.MessageId.earliest)
                while reader.has_message_available():
                    counts[int(reader.read_next(1000 * TIMEOUT).data())] += 1
        return counts

    # Faults. Each is undone at the end of its block, so that the next drill can use the voters.

    @contextlib.contextmanager
    def killed(self, name):
        self._begin()
        self.voters[name].kill()
        try:
            yield
        finally:
            self.voters[name].start()

    @contextlib.contextmanager
    def stopped(self, name):
        self._begin()
        self.voters[name].stop()
        try:
            yield
        finally:
            self.voters[name].start()

    @contextlib.contextmanager
    def sick(self, name):
        """Its bookies are read-only, as with a full disk."""

        def switch(wish):
            self.voters.run("bookie", "readonly", wish, "--all", f"--context={name}")

        self._begin()
        switch("on")
        try:
            yield
        finally:
            switch("off")

    @contextlib.contextmanager
    def without_address(self, name):
        """Its public address is dead, as without its proxy. Its links work."""
        with self.dropping((CLIENTS, name), (name, CLIENTS)):
            self.voters.network.disconnect(CLIENTS, name)
            yield

    @contextlib.contextmanager
    def frozen(self, name):
        self._begin()
        freeze(self.voters[name].process.pid)
        try:
            yield
        finally:
            self.voters[name].process.send_signal(signal.SIGCONT)

    @contextlib.contextmanager
    def dropping(self, *directions):
        """Drops the packets from the first to the second of each pair."""
        self._begin()
        with contextlib.ExitStack() as stack:
            for direction in directions:
                stack.enter_context(self.voters.network.cut(*direction, one_way=True))
            yield

    def isolated(self, name):
        others = [other for other in (*self.voters.names, CLIENTS) if other != name]
        return self.dropping(*[pair for other in others for pair in ((name, other), (other, name))])

    def _begin(self):
        if not any(self._claims.values()):
            self._claims["us"].append((time.monotonic(), None))
            eventually(lambda: self.is_active("us"), TIMEOUT, what="us is active before the fault")
            for region in self.voters.regions:
                threading.Thread(target=self._watch, args=[region], daemon=True).start()
        self.since = time.time()

    def _watch(self, region):
        """Records when each question was asked and answered, if the region said that it is active."""
        url = self.voters[region].admin_url + self.path("active")
        while not self._ended.wait(1 if IS_SANITIZED else 0.1):
            asked = time.monotonic()
            with contextlib.suppress(requests.RequestException):
                if requests.get(url, timeout=30).status_code == 200:
                    self._claims[region].append((asked, time.monotonic()))

    # Verdicts

    def finish(self, title, region, applications=None):
        """Stops the applications, prints their figures, and fails if `region` or a consumer lacks a message.

        Call it before a lost region returns, because its late messages would hide a loss.
        """
        applications, figures = applications or self.applications, []
        self.flows(applications=applications)
        for one in applications:
            one.stop_publishing()
        for one in applications:
            stored, acknowledged = self.stored(one, region), one.numbers("receipt")
            lost, duplicates = sorted(acknowledged - set(stored)), stored.total() - len(stored)
            one.await_all(stored, *SUBSCRIPTIONS)
            producers, consumers = one.pauses(self.since)
            repeated = max(sum(len(t) - 1 for t in list(one.events[name].values())) for name in SUBSCRIPTIONS)
            figures.append(Figures(one.name, producers, consumers, len(acknowledged), lost, repeated, duplicates))
            print(
                f"{title} ({one.name}): served again after {producers:.1f} s (consumers {consumers:.1f} s); of "
                f"{len(acknowledged)} messages {len(lost)} lost, {repeated} repeated, {duplicates} stored twice"
            )
        assert not any(one.lost for one in figures), figures
        return figures

    def check_recovery(self, active):
        """After the fault: the namespace has moved to `active` or stayed there, and the mesh is as safe as before."""
        self.await_settled(active)
        assert {name for name, claims in self._claims.items() if claims} <= {"us", active}
        if active == "us":
            assert not {"elected", "promoted"} & {kind for n in self.voters.regions[1:] for kind in self.decisions(n)}
        else:
            assert self.decisions(active).count("promoted") == 1
            overlap = self._claims["us"][-1][0] - eventually(lambda: self._claims[active])[0][1]
            assert overlap < 0, f"us still called itself active {overlap:.3f} s after {active} did"
        verify(self.namespace, **self.voters.environment)

    def disable(self):
        """Keeps the namespace out of the next drill's failover."""
        self.cli("failover auto disable")
        for site in self.voters.all:
            assert site.call("GET", self.path("auto")).status_code == 404, f"{site.name} has kept its vote"
