"""Sites with separate secrets accept each other's applications for one namespace, and for nothing else."""

import contextlib
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pulsar
import pytest
import requests

from guarded import bearer, certificate
from meridian import eventually, free_ports, quiet
from processes import Cluster, run
from sites import KeyedSite, Sites

HAS_JAVA = "PULSAR_HOME" in os.environ and shutil.which("javac")
# Publishes each line of its input, and prints what it then receives.
JAVA = """
public class Shop {
  public static void main(String[] arguments) throws Exception {
    String topic = "acme/orders/java";
    SETTINGS
    try (var certified = PulsarClient.builder().serviceUrl(arguments[0]).tlsTrustCertsFilePath(arguments[1])
        .authentication(AuthenticationFactory.TLS(arguments[2], arguments[3])).build()) {
      certified.getPartitionsForTopic(topic, true).get();
    }
    var consumer = client.newConsumer().topic(topic).subscriptionName("s").subscribe();
    for (var lines = new java.util.Scanner(System.in); lines.hasNextLine(); ) {
      String line = lines.nextLine();
      producer.send(line.getBytes());
      while (!new String(consumer.receive().getData()).equals(line)) {}
      System.out.println("received " + line);
    }
  }
}
"""


def enable(sites, namespace, *flags, code=0):
    return sites.run("replication", "enable", namespace, "--regions=us,eu", "--retention=1h", *flags, code=code)


def grant(sites, namespace, *roles):
    for site in sites.all:
        for role in roles:
            site.admin("POST", f"namespaces/{namespace}/permissions/{role}", ["produce", "consume"])


def status(site, path, proof, method="GET"):
    """The HTTP status for a token or a certificate's files; 401 also if the handshake fails."""
    options = {"headers": bearer(proof)} if isinstance(proof, str) else {"cert": proof}
    url = site.https_url + (path if path[0] == "/" else f"/admin/v2/namespaces/{path}/topics")
    try:
        return requests.request(method, url, verify=site.ca, timeout=20, **options).status_code
    except requests.ConnectionError:
        return 401


@contextlib.contextmanager
def producing(url, ca, topic, proof):
    credential = pulsar.AuthenticationToken(proof) if isinstance(proof, str) else pulsar.AuthenticationTLS(*proof)
    with contextlib.closing(pulsar.Client(url, credential, tls_trust_certs_file_path=ca, logger=quiet())) as client:
        producer = client.create_producer(topic)
        producer.send(b"x")
        yield producer


def token_file(site, role):
    path = site.directory / f"{role}.token"
    path.write_text(site.token(role) + "\n")
    return path


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("sites"), kind=KeyedSite) as sites:
        yield sites


def test_only_grants_in_the_shared_namespace_count(sites):
    us, eu = sites.all
    enable(sites, "acme/shared", "--share-credentials")
    enable(sites, "acme/private")
    eu.admin("POST", "tenants/acme", {"adminRoles": ["boss"], "allowedClusters": ["us", "eu"]})
    for namespace in ("acme/shared", "acme/private"):
        grant(sites, namespace, "shop", "admin", "us")
    assert "eu accepts the application credentials of us." in sites.run("replication", "status", "acme/shared")
    assert "credentials" not in sites.run("replication", "status", "acme/private")
    assert "trust in" not in enable(sites, "acme/shared", "--share-credentials")

    for issue in (us.token, lambda role: certificate(us.authority, role)):
        expected = {"shop": 200, "boss": 403, "admin": 401, "us": 401}
        assert {role: status(eu, "acme/shared", issue(role)) for role in expected} == expected
        shop = issue("shop")
        for path in ("acme/private", "/admin/v2/clusters", "/admin/v2/namespaces/acme/shared"):
            assert status(eu, path, shop) == 403
        with pytest.raises(pulsar.AuthorizationError), producing(eu.tls_url, eu.ca, "acme/private/t", shop):
            pass
    assert status(us, "acme/shared", eu.token("shop")) == 200
    assert status(eu, "/meridian/v1/namespaces/acme/private/credentials/us", eu.token("boss"), "PUT") == 403


def test_the_plan_tests_a_token_at_the_standby(sites):
    us, eu = sites.all
    enable(sites, "acme/planned")
    grant(sites, "acme/planned", "shop")
    sites.run("failover", "run", "acme/planned", "--to=us", "--yes")
    plan, shop = ["failover", "plan", "acme/planned", "--to=eu"], token_file(us, "shop")
    unshared = sites.run(*plan)
    assert "eu does not accept all credentials of us" in unshared and "No problems" not in unshared
    assert re.search("application (cannot connect|lacks permissions)", sites.run(*plan, "--as", shop, code=1))
    enable(sites, "acme/planned", "--share-credentials")
    assert "No problems found" in sites.run(*plan, "--as", shop)
    assert "other may not publish to acme/planned" in sites.run(*plan, "--as", token_file(us, "other"), code=1)
    assert [site.admin("GET", "namespaces/acme/planned/topics") for site in sites.all] == [[], []]

    tenant = us.admin("GET", "tenants/acme")
    us.admin("POST", "tenants/acme", tenant | {"adminRoles": ["shop"]})
    assert "lose their admin rights in eu" in sites.run(*plan, "--strict", "--as", shop, code=1)
    us.admin("POST", "tenants/acme", tenant)


def test_a_superuser_stops_a_planned_failover_until_both_keys_are_listed(tmp_path):
    def move(target, *flags, code=0):
        return " ".join(sites.run("failover", "run", "acme/work", f"--to={target}", "--yes", *flags, code=code).split())

    with Sites(tmp_path, kind=KeyedSite) as sites:
        us, eu = sites.all
        trust = tmp_path / "both.crt"
        trust.write_text("".join(Path(site.ca).read_text() for site in sites.all))
        enable(sites, "acme/work")
        move("us")
        with producing(us.tls_url, str(trust), "acme/work/t", us.token("admin")) as producer:
            assert "admin: its credential is not shared with eu" in move("eu", code=1)
            enable(sites, "acme/work", "--share-credentials")
            refusal = move("eu", code=1)
            assert "admin: a shared credential cannot be a superuser" in refusal and "shares superusers" in refusal
            for flag in ("--force", "--ignore-problems"):
                assert "cannot be a superuser" in move("eu", flag, "--dry-run")

            for site, other in ((us, eu), (eu, us)):
                site.settings["tokenPublicKey"] += "," + other.der_public_key()
                site.write_settings()
            eventually(lambda: status(eu, "acme/work", us.token("admin")) == 200)
            assert "would refuse" not in move("eu")
            producer.send(b"in eu")
        # The keys do not help a client certificate.
        with producing(eu.tls_url, eu.ca, "acme/work/t", certificate(eu.authority, "admin")):
            assert "cannot be a superuser" in move("us", code=1)


@pytest.mark.parametrize(
    "line", ["replication disable acme/ended --credentials-only", "replication disable acme/ended", "leave us eu"]
)
def test_open_connections_end_with_the_sharing(sites, line):
    us, eu = sites.all
    enable(sites, "acme/ended", "--share-credentials")
    grant(sites, "acme/ended", "shop")
    with (
        producing(eu.tls_url, eu.ca, "acme/ended/t", us.token("shop")) as first,
        producing(eu.tls_url, eu.ca, "acme/ended/t", certificate(us.authority, "shop")) as second,
        producing(eu.tls_url, eu.ca, "acme/ended/t", eu.token("shop")) as local,
    ):
        assert "eu: stopped accepting the credentials of us for acme/ended" in sites.run(*line.split())
        eventually(lambda: not first.is_connected() and not second.is_connected())
        local.send(b"y")
    enable(sites, "acme/ended")
    assert status(eu, "acme/ended", us.token("shop")) in (401, 403)


def test_a_symmetric_key_is_refused_with_steps_that_work(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sites(tmp_path) as sites:
        refusal = " ".join(enable(sites, "acme/orders", "--share-credentials", code=1).split())
        assert sites.eu.admin("GET", "clusters") == ["eu"]
        create_keys, create_token = re.findall(r"meridian (tokens .*?) \d\. ", refusal)
        for site in sites.all:
            monkeypatch.chdir(site.directory)
            run(*create_keys.split())
            site.settings["tokenPublicKey"] = f"file://{site.directory}/tokens.public"
            site.write_settings()
        issued_by_eu = run(*create_token.split()).strip()
        eventually(
            lambda: all(s.admin("GET", "/meridian/v1/credentials")["credentials"]["tokenKeys"] for s in sites.all)
        )
        assert "us cannot share tokens signed with tokenSecretKey" in enable(
            sites, "acme/orders", "--share-credentials"
        )
        grant(sites, "acme/orders", "ROLE")
        assert [status(sites.us, "acme/orders", text) for text in (issued_by_eu, sites.eu.token("ROLE"))] == [200, 401]


def test_a_cluster_and_its_proxy_follow_rotation_and_revocation(tmp_path):
    sites = Sites(tmp_path, kind=KeyedSite)
    us, eu = sites.all
    settings = {key: str(value) for key, value in us.settings.items() if value is not None}
    cluster = Cluster(tmp_path, brokers=1, **settings, proxyRoles="gate")
    with cluster, contextlib.ExitStack() as stack:
        stack.callback(eu.stop)
        eu.start()
        gate, (https,) = certificate(us.authority, "gate"), free_ports(1)
        tls = [f"--tls-cert={gate[0]}", f"--tls-key={gate[1]}", f"--tls-trust={us.ca}", "--tls-with-brokers"]
        _, us.tls_port, us.admin_port = cluster.proxy("proxy", *tls, f"--admin-tls-port={https}")
        us.https_url = f"https://localhost:{https}"
        enable(sites, "acme/orders", "--share-credentials")
        grant(sites, "acme/orders", "shop", "shop@eu", "gate")
        grant(sites, "public/default", "shop", "shop@eu", "gate")
        proofs = [eu.token("shop"), certificate(eu.authority, "shop@eu"), certificate(eu.authority, "shop")]
        eventually(lambda: [status(us, "acme/orders", proof) for proof in proofs] == [200] * 3)
        assert [status(us, "public/default", proof) for proof in proofs] == [403] * 3
        assert status(us, "acme/orders", certificate(eu.authority, "admin")) == 401
        producers = [stack.enter_context(producing(us.tls_url, us.ca, "acme/orders/t", proof)) for proof in proofs]

        run("certs", "revoke", proofs[1][0], "--dir", eu.authority)
        for site in sites.all:
            site.replace_key()
        eventually(lambda: [producer.is_connected() for producer in producers] == [False, False, True], within=40)
        assert [status(us, "acme/orders", proof) for proof in [*proofs, eu.token("shop")]] == [401, 401, 200, 200]
        eventually(lambda: status(eu, "acme/orders", us.token("shop")) == 200)


class Applications(contextlib.ExitStack):
    """The Python and Java code that `client-config` printed, each with a consumer."""

    def start(self, settings, directory, *java_arguments):
        self.java, self.log = None, directory / "java.log"
        self.python = {}
        exec(settings["python"], self.python)
        self.callback(self.python["client"].close)
        self.producer = self.python["create_producer"]("acme/orders/python")
        self.consumer = self.python["client"].subscribe("acme/orders/python", "s")
        if not HAS_JAVA:
            return
        imports = "\n".join(re.findall(r"^// (import .*)", settings["java"], re.MULTILINE))
        (directory / "Shop.java").write_text(imports + JAVA.replace("SETTINGS", settings["java"]))
        # Without the telemetry plugin that probes for a cloud's metadata server.
        jars = [
            str(jar) for jar in Path(os.environ["PULSAR_HOME"]).glob("lib/*.jar") if "gcp-resources" not in jar.name
        ]
        command = [
            "java",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            ":".join(jars),
            directory / "Shop.java",
        ]
        log = self.enter_context(open(self.log, "w"))
        self.java = self.enter_context(
            subprocess.Popen([*command, *java_arguments], stdin=subprocess.PIPE, stdout=log, text=True)
        )
        self.callback(self.java.kill)

    def flow(self, word):
        self.producer.send_async(word.encode(), lambda *_: None)
        while self.consumer.receive(60_000).data() != word.encode():
            pass
        if self.java:
            print(word, file=self.java.stdin, flush=True)
            eventually(lambda: f"received {word}" in self.log.read_text() or self.java.poll(), within=120, what=word)
            assert self.java.poll() is None


def test_the_printed_settings_survive_the_loss_of_the_issuing_region(tmp_path):
    with Sites(tmp_path, kind=KeyedSite) as sites, Applications() as applications:
        us, eu = sites.all
        enable(sites, "acme/orders", "--share-credentials", "--subscriptions")
        grant(sites, "acme/orders", "shop")
        move, bundle = ["failover", "run", "acme/orders", "--yes"], tmp_path / 'all "regions".crt'
        sites.run(*move, "--to=us")
        command = ["failover", "client-config", "acme/orders", "--trust-file", bundle]
        setup = json.loads(sites.run(*command, "--token-file", token_file(us, "shop"), "--json"))
        assert (setup["serviceUrl"], setup["warnings"]) == (f"{eu.tls_url},127.0.0.1:{us.tls_port}", [])
        assert "javax.net.ssl.trustStore" in setup["notes"][-1]
        assert bundle.read_text() == Path(eu.ca).read_text() + Path(us.ca).read_text()
        applications.start(setup["settings"], tmp_path, eu.tls_url, bundle, *certificate(us.authority, "shop"))
        applications.flow("first")

        us.kill()
        eu.kill()
        eu.start()
        sites.run(*move, "--to=eu", "--force")
        applications.flow("forced")
        assert "region us is unreachable" in sites.run(*command, code=1)

        lost = us.token("shop")
        shutil.rmtree(us.directory / "data")
        us.replace_key()
        token_file(us, "admin")
        us.start("--closed")
        assert "before it was rebuilt" in sites.run("replication", "refill", "acme/orders", "--region=us", "--yes")
        tokens = [lost, us.token("shop"), eu.token("shop")]
        assert [status(site, "acme/orders", text) for site in sites.all for text in tokens] == [200] * 6
        sites.run(*move, "--to=us")
        applications.flow("back")
        enable(sites, "acme/orders", "--share-credentials", "--forget-lost-keys")
        assert [status(site, "acme/orders", text) for site in sites.all for text in tokens] == [401, 200, 200] * 2
