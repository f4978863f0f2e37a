"""Java, Python, Go and Rust with the printed settings, through every kind of failover. `make drills` runs all cases."""

import contextlib
import json
import time

import pytest

from balancer import balancer
from drills import IS_FULL
from libraries import MISSING, SHARED_NAME, TIMEOUT, LibraryApplication
from meridian import eventually, free_ports
from monitored_site import MonitoredSite
from processes import run
from sites import Sites

NAMESPACE, PARTITIONS = "acme/orders", 4
LANGUAGES = [language for language, lack in MISSING.items() if not lack]
CASES = ["proxies-manual", "brokers-manual", "proxies-automatic", "brokers-automatic"]


class PublicSite(MonitoredSite):
    """Its public address is its proxy, or both of its brokers."""

    def __init__(self, directory, name, has_proxy):
        super().__init__(directory / name, name)
        self.commands["etcd"].remove("--unsafe-no-fsync")
        brokers = ["broker-1", "broker-2"]
        public = ["proxy"] if has_proxy else brokers
        self.link_url, self.public_url = (
            "pulsar+ssl://" + ",".join(f"127.0.0.1:{self.ports[one][1]}" for one in group)
            for group in (brokers, public)
        )
        for broker in brokers:
            self.commands[broker].append(
                f"--public-urls={self.public_url},https://{','.join(map(self.address, public))}"
            )
        if IS_FULL:
            # As in the soak test: Linux shares CPU time by session, and so many servers in one starve on a busy machine.
            for command in self.commands.values():
                command[:0] = ["setsid", "setpriv", "--pdeathsig=KILL"]

    def launch(self):
        for name in self.commands:
            self.start(name)


class LibraryDrill(contextlib.ExitStack):
    def __init__(self, directory, case):
        super().__init__()
        self.directory, self.is_automatic, self.applications = directory, "automatic" in case, []
        self.us, self.eu = (PublicSite(directory, name, "proxies" in case) for name in ("us", "eu"))

    def prepare(self):
        for site in (self.us, self.eu):
            self.callback(site.down)
            site.launch()
        for site in (self.us, self.eu):
            site.await_health()
        voters = ["us", "eu"]
        if self.is_automatic:
            self.enter_context(Sites(self.directory, names=(), witness="witness"))
            voters.append("witness")
        run("join", *voters, *(f"--link-url={site.name}={site.link_url}" for site in (self.us, self.eu)))
        self.cli("replication enable", "--regions=us,eu --retention=1d --subscriptions --share-credentials")
        for name in ("us", "eu"):
            self.cli("namespaces grant-permission", f"--role=shop --actions=produce,consume --context={name}")
            if self.is_automatic:
                self.cli("namespaces set-replication-quorum", f"--regions=2 --context={name}")
        if self.is_automatic:
            self.cli("failover auto enable", "--active=us --witness=witness --continue-alone --yes")
        else:
            self.cli("failover run", "--to=us --yes")
        token = self.directory / "shop.token"
        token.write_text(
            run("tokens", "create", "--subject=shop", f"--private-key={self.us.directory}/authority/tokens.private")
        )
        files = f"--trust-file={self.directory}/all.crt --token-file={token} --json"
        wrong = json.loads(self.cli("failover client-config", f"{files} --address=other.meridian.test"))
        assert len(wrong["warnings"]) >= 2 and all("EXTRA_CERT_NAMES" in text for text in wrong["warnings"]), wrong
        self.setup = json.loads(
            self.cli("failover client-config", f"{files} --address={SHARED_NAME}:{free_ports(1)[0]}")
        )
        assert self.setup["warnings"] == []
        if "rust" in LANGUAGES:
            self.enter_context(balancer(self.directory, self.setup, standby="eu"))

    def cli(self, command, options):
        """An operator's command can be refused while a region is still starting."""
        return eventually(lambda: [run(*command.split(), NAMESPACE, *options.split())], TIMEOUT, 1, command)[0]

    def start_applications(self, suffix, active):
        topics = {language: f"persistent://{NAMESPACE}/{language}-{suffix}" for language in LANGUAGES}
        for topic in topics.values():
            active.cli("topics", "create-partitioned-topic", topic, f"--partitions={PARTITIONS}")
        for language, topic in topics.items():
            application = self.enter_context(LibraryApplication(language, self.directory, self.setup, topic))
            self.applications.append(application)
            # The JVM starts sooner without the others' traffic.
            application.await_start()

    def check(self, step, active):
        begun = time.monotonic()
        for one, sent in [(one, one.sent) for one in self.applications]:
            one.await_flow(sent)
        print(f"{time.strftime('%T')} {step}: every application works after {time.monotonic() - begun:.1f} s")
        for java in (one for one in self.applications if one.language == "java"):
            eventually(lambda: java.service_url.split("//")[1] in active.public_url, TIMEOUT, what="Java has switched")
            java.evolve()
            java.await_flow(java.sent)


@pytest.mark.parametrize("case", CASES if IS_FULL else CASES[:1])
def test_every_library_follows(case, tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    monkeypatch.setenv("EXTRA_CERT_NAMES", SHARED_NAME)
    with LibraryDrill(tmp_path, case) as drill:
        us, eu = drill.us, drill.eu
        drill.prepare()
        drill.start_applications("first", us)
        drill.check("start", us)
        plan = drill.cli("failover plan", "--to=eu")
        assert ("pulsar-rs" in plan) == ("rust" in LANGUAGES) and "Pulsar Go" not in plan, plan

        eu.down()
        drill.check("lost standby", us)
        eu.launch()
        for step, target in (("planned failover", eu), ("failback", us)):
            drill.cli("failover run", f"--to={target.name} --yes")
            drill.check(step, target)
        if IS_FULL:
            # Java and Go now use the URL of TOPIC_MIGRATED, which has both regions.
            eu.down()
            drill.check("lost standby after a move", us)
            eu.launch()
            drill.cli("failover plan", "--to=eu")

        for one in drill.applications:
            one.await_delivery()
        if drill.is_automatic:
            run("lag", "--until-ok", "--max-wait=1m", "--context=us")
        us.down()
        if not drill.is_automatic:
            drill.cli("failover run", "--to=eu --yes --force --context=eu")
        drill.check("lost active region", eu)
        drill.start_applications("second", eu)
        drill.check("start while it is down", eu)

        # Without a quorum, the last messages of the lost region arrive when it returns.
        if IS_FULL and not drill.is_automatic:
            us.launch()
        for one in drill.applications if IS_FULL else drill.applications[len(LANGUAGES) :]:
            one.finish()
            print(one)
    if lacks := [f"{language} needs {lack}" for language, lack in MISSING.items() if lack]:
        pytest.skip(f"passed only with {', '.join(LANGUAGES)}: {'; '.join(lacks)}")


@pytest.mark.parametrize(
    "option, error",
    [
        ("--language=rust", "needs --address"),
        ("--language=perl", "expected one of java, python, go, node"),
        ("--address=pulsar://one:6650", "without a scheme"),
        ("--address=one:0", "port from 1 to 65535"),
    ],
)
def test_invalid_options_are_refused(option, error):
    assert error in run("failover", "client-config", NAMESPACE, option, code=64)
