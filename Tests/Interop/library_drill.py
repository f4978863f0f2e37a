"""Two sites of many processes, a witness, and an application for each client library, for drills and benchmarks.

with LibraryDrill(directory, "shared-automatic") as drill:
    drill.prepare()
    drill.start_applications(drill.us)
    with drill.step("lost active region", drill.eu):
        drill.us.down()

A case names how clients reach a region: at the `shared` address, or at its own `proxies` or `brokers`. It then says whether a
failover is `manual` or `automatic`. Rust needs one address, so it always starts at HAProxy.
"""

import contextlib
import itertools
import json
import os
import signal
import time
import unittest.mock

import requests

from auto_drills import CLIENTS, ROUND_TRIP, WITNESS
from balancer import Balancer
from drills import IS_FULL
from guarded import bearer
from libraries import MISSING, SHARED_HOST, SHARED_NAME, TIMEOUT, LibraryApplication
from meridian import eventually, free_ports, freeze
from monitored_site import MonitoredSite
from network import Network
from processes import run
from sites import Sites

NAMESPACE = "acme/orders"
FAILOVER = f"/meridian/v1/namespaces/{NAMESPACE}/failover"
LANGUAGES = [language for language, lack in MISSING.items() if not lack]
BROKERS, PROXIES = ["broker-1", "broker-2"], ["proxy", "proxy-2"]


def link_listener(a, b):
    """`replication enable` joins the regions again, with the default listener."""
    return "-".join(sorted([a, b])) if WITNESS in (a, b) else "mesh"


def advertised_listeners(network, name, voters, port):
    """Each other voter reaches a broker's TLS port through the emulated network."""
    listeners = [f"internal:pulsar+ssl://127.0.0.1:{port}"]
    for peer in sorted(set(voters) - {name}):
        listeners.append(f"{link_listener(name, peer)}:pulsar+ssl://{forward(network, peer, name, port)}")
    return ",".join(listeners)


def forward(network, source, destination, target):
    (port,) = free_ports(1)
    network.forward(source, destination, port, target, ROUND_TRIP)
    return f"127.0.0.1:{port}"


class PublicSite(MonitoredSite):
    """Its public address is two proxies, which are reached through the emulated network, or else its two brokers."""

    def __init__(self, directory, name, network, voters, has_proxies):
        settings = "transactionCoordinatorEnabled=true\n"
        super().__init__(directory / name, name, settings, proxies=PROXIES if has_proxies else PROXIES[:1])
        self.commands["etcd"].remove("--unsafe-no-fsync")

        # For each proxy, its public ports and their targets.
        self._network, self._forwarded = network, {}

        def public(service, kind):
            target = self.ports[service][kind]
            port = free_ports(1)[0] if has_proxies else target
            if has_proxies:
                self._forwarded.setdefault(service, {})[port] = target
            return f"127.0.0.1:{port}"

        self.hosts = {service: public(service, 1) for service in (PROXIES if has_proxies else BROKERS)}
        self.admin_hosts = [public(service, 3) for service in self.hosts]
        self.public_url = "pulsar+ssl://" + ",".join(self.hosts.values())
        for broker in BROKERS:
            self.commands[broker].append(f"--public-urls={self.public_url},https://{','.join(self.admin_hosts)}")
            plain, secure, http, https = self.ports[broker]
            own = f"internal:pulsar://127.0.0.1:{plain},internal:http://127.0.0.1:{http},internal:https://127.0.0.1:{https}"
            with open(self.directory / f"{broker}.conf", "a") as file:
                print(f"advertisedListeners={own},{advertised_listeners(network, name, voters, secure)}", file=file)
        if IS_FULL:
            # As in the soak test: Linux shares CPU time by session, and so many servers in one starve on a busy machine.
            for command in self.commands.values():
                command[:0] = ["setsid", "setpriv", "--pdeathsig=KILL"]

    def start(self, name):
        super().start(name)
        for port, target in self._forwarded.get(name, {}).items():
            self._network.forward(CLIENTS, self.name, port, target, 0)

    def end(self, name, with_signal, within=30):
        for port in self._forwarded.get(name, {}):
            self._network.remove(port)
        return super().end(name, with_signal, within)

    def down(self):
        for name in self._forwarded.keys() & self.running.keys():
            for port in self._forwarded[name]:
                self._network.remove(port)
        super().down()

    def call(self, method, path, body=None):
        """As superuser, at a broker. A path without a leading slash is below /admin/v2."""
        url = f"https://{self.address('broker-1')}" + (path if path[0] == "/" else f"/admin/v2/{path}")
        headers = bearer((self.secrets / "admin/admin.token").read_text().strip())
        with requests.Session() as session:
            # A broker redirects to the owner, which needs the token too.
            session.should_strip_auth = lambda *_: False
            return session.request(method, url, json=body, headers=headers, verify=str(self.ca), timeout=60)

    def admin(self, method, path, body=None):
        answer = self.call(method, path, body)
        assert answer.ok, f"{self.name}: {method} {path}: {answer.status_code} {answer.text}"
        return answer.json() if answer.text else None

    def is_active(self):
        return self.call("GET", f"{FAILOVER}/active").ok

    def rotate(self, action):
        """A step of the rotation of its CA."""
        code = self.script("secrets.sh", "rotate", action, "ca", check=False).returncode
        while code:
            assert code == 10
            code = self.script("secrets.sh", "continue", check=False).returncode

    def launch(self, *names):
        for name in names or self.commands:
            self.start(name)
        self.await_serving()

    @contextlib.contextmanager
    def frozen(self, *names):
        processes = [self.running[name] for name in names or self.running]
        for process in processes:
            freeze(process.pid)
        yield
        for process in processes:
            process.send_signal(signal.SIGCONT)


class LibraryDrill(contextlib.ExitStack):
    def __init__(self, directory, case, languages=LANGUAGES):
        super().__init__()
        self.directory, self.languages, self.applications = directory, languages, []
        self.is_shared, self.is_automatic = "shared" in case, "automatic" in case
        self.has_proxies = "brokers" not in case
        self.voters = ["us", "eu", WITNESS] if self.is_automatic else ["us", "eu"]
        # Those of the last step, by application.
        self.pauses = {}
        self.balancer = None
        self._numbers, self._port = itertools.count(1), free_ports(1)[0]

    def prepare(self):
        variables = {"XDG_CONFIG_HOME": str(self.directory / "config"), "EXTRA_CERT_NAMES": SHARED_NAME}
        self.enter_context(unittest.mock.patch.dict(os.environ, variables))
        self.network = self.enter_context(contextlib.closing(Network()))
        self.us, self.eu = (
            PublicSite(self.directory, name, self.network, self.voters, self.has_proxies) for name in ("us", "eu")
        )
        for site in (self.us, self.eu):
            self.callback(site.down)
            for name in site.commands:
                site.start(name)
        if self.is_automatic:
            sites = Sites(self.directory, names=(), witness=WITNESS)
            self._witness = sites.witness
            listeners = advertised_listeners(self.network, WITNESS, self.voters, self._witness.tls_port)
            self._witness.settings["advertisedListeners"] = listeners
            self.enter_context(sites)
        for site in (self.us, self.eu):
            site.await_health()
        for a, b in itertools.combinations(self.voters, 2):
            run("join", a, b, f"--listener={link_listener(a, b)}")
        self._prepare_namespace()
        (self.directory / "shop.token").write_text(
            run("tokens", "create", "--subject=shop", f"--private-key={self.us.directory}/authority/tokens.private")
        )
        self.print_settings()
        if "haproxy" in self.setup["settings"]:
            self.balancer = self.enter_context(Balancer(self.directory, self.setup, standby="eu", host=SHARED_HOST))

    def _prepare_namespace(self):
        self.cli("replication enable", "--regions=us,eu --retention=1d --subscriptions --share-credentials")
        for name in ("us", "eu"):
            self.cli("namespaces grant-permission", f"--role=shop --actions=produce,consume --context={name}")
            if self.is_automatic:
                self.cli("namespaces set-deduplication", f"--enable --context={name}")
                self.cli("namespaces set-replication-quorum", f"--regions=2 --context={name}")
        address = f"--address={SHARED_NAME}:{self._port}" if self.is_shared else ""
        if self.is_automatic:
            self.cli("failover auto enable", f"--active=us --witness={WITNESS} --continue-alone --yes {address}")
        else:
            self.cli("failover run", f"--to=us --yes {address}")

    def cli(self, command, options=""):
        """An operator's command can be refused while a region is still starting."""
        return eventually(lambda: [run(*command.split(), NAMESPACE, *options.split())], TIMEOUT, 1, command)[0]

    def client_config(self, options=""):
        files = f"--trust-file={self.directory}/all.crt --token-file={self.directory}/shop.token"
        return json.loads(self.cli("failover client-config", f"{files} --json {options}"))

    def print_settings(self):
        """This also writes the trust file of the applications and HAProxy."""
        self.setup = self.client_config()
        assert self.setup["warnings"] == [], self.setup["warnings"]
        if "rust" in self.languages and not self.is_shared:
            settings = self.client_config(f"--address={SHARED_NAME}:{self._port}")["settings"]
            self.setup["settings"] |= {name: settings[name] for name in ("rust", "haproxy")}

    # Applications

    def start_applications(self, active, languages=None, partitions=4, url=None):
        started = []
        for language in (one for one in self.languages if languages is None or one in languages):
            topic = f"persistent://{NAMESPACE}/{language}-{next(self._numbers)}"
            active.admin("PUT", f"{topic.replace('://', '/')}/partitions", partitions)
            started.append(self.enter_context(LibraryApplication(language, self.directory, self.setup, topic, url=url)))
            # The JVM starts sooner without the others' traffic.
            started[-1].await_start()
        for one in started:
            one.await_flow(0)
        self.applications += started
        return started

    def finish(self, applications):
        """Stops them, and fails if one has lost or skipped a message."""
        for one in list(applications):
            one.finish()
            print(one)
            # Without a quorum, the messages that a lost region had not replicated are published twice.
            assert not (self.is_automatic and one.reader_repeats), one
            self._check_route(one)
            if one.void:
                self._check_void(one)
            one.kill()
            self.applications.remove(one)

    def _check_void(self, java):
        """The active region shows no part of a void transaction, and both parts of every other one."""
        (active,) = (site for site in (self.us, self.eu) if site.is_active())
        for topic in (f"{NAMESPACE}/{java.name}-{side}" for side in ("debits", "credits")):

            def shows_the_others(topic=topic):
                shown = set(map(int, active.cli("consume", topic, "--from=earliest", "--timeout=1s").split()))
                assert shown == java.transactions - java.void, f"{topic}: {shown ^ java.transactions}, {java.void}"
                return True

            eventually(shows_the_others, TIMEOUT, 1)

    def _check_route(self, application):
        """Each library logs where it connects. Lookups name the brokers, but never a public address."""
        if self.is_shared:
            assert set(application.connections().values()) <= {self._port}, f"{application.name} has bypassed HAProxy"
            log = application.log.read_text(errors="replace")
            public = [host for site in (self.us, self.eu) for host in (*site.hosts.values(), *site.admin_hosts)]
            assert SHARED_NAME in log and not [host for host in public if host in log], application.log

    # Steps

    @contextlib.contextmanager
    def step(self, title, active):
        """After the block, every application must work in the region `active`."""
        since = time.time()
        yield
        for one, sent in [(one, one.sent) for one in self.applications]:
            one.await_flow(sent)
        eventually(active.is_active, TIMEOUT, 0.5, f"{active.name} is active")
        for one in self.applications:
            if one.language == "java":
                self._check_java(one, active)
            if self.is_automatic:
                one.await_delivery()
            self._check_route(one)
        self.pauses = {one.name: one.pause(since) for one in self.applications}
        pauses = ", ".join(f"{name} {seconds:.1f} s" for name, seconds in self.pauses.items())
        print(f"{time.strftime('%T', time.localtime(since))} {title}: the longest pauses were {pauses}")

    def _check_java(self, java, active):
        if not self.is_shared:
            eventually(lambda: java.service_url.split("//")[1] in active.public_url, TIMEOUT, what="Java has switched")
        java.evolve()
        sent = java.sent
        java.await_commits()
        java.await_flow(sent)

    def move(self, to):
        self.cli("failover run", f"--to={to.name} --yes")

    def bring_back(self, lost):
        """Without a quorum, its last messages arrive only now, and its newest transactions can be void."""
        lost.launch()

        def is_decided():
            return "openTransactions" not in json.loads(self.cli("failover divergence", "--json"))

        eventually(is_decided, TIMEOUT, 1, "every transaction has a verdict")
        export = self.directory / "divergence.jsonl"
        self.cli("failover divergence", f"--export={export}")
        void = [line for line in map(json.loads, export.read_text().splitlines()) if "transaction" in line]
        for one in self.applications:
            one.void = {int(line["payload"]) for line in void if f"/{one.name}-" in line["topic"]}

    def await_standby(self, standby):
        """Waits until the region could take over without a loss."""
        self.cli("failover plan", f"--to={standby.name}")

        def is_eligible():
            states = [site.admin("GET", f"{FAILOVER}/auto") for site in sites]
            return all(state["eligibleStandbys"] == [standby.name] and not state["silentVoters"] for state in states)

        if self.is_automatic:
            sites = (self.us, self.eu, self._witness)
            eventually(is_eligible, TIMEOUT, 0.5, f"{standby.name} is eligible")

    @contextlib.contextmanager
    def isolated(self, site):
        """Drops all packets from and to a region with proxies."""
        with contextlib.ExitStack() as stack:
            for other in {CLIENTS, *self.voters} - {site.name}:
                stack.enter_context(self.network.cut(site.name, other))
            yield
