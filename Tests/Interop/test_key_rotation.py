"""`meridian secrets` rotates the keys of a running site. `make drills` runs the long cases."""

import contextlib
import http.client
import json
import os
import signal
import ssl
import types

import pulsar
import pytest
import requests

from drills import IS_FULL
from load import Load
from meridian import BINARY, eventually
from monitored_site import MonitoredSite
from processes import run
from topology import ROOT

NAMESPACE, TOPIC = "acme/orders", "persistent://acme/orders/t"
KEYS = ("token-key", "ca", "internal-ca")


class Site(MonitoredSite):
    url = property(lambda self: f"pulsar+ssl://127.0.0.1:{self.ports['proxy'][1]}")

    def rotate(self, *arguments, flags=()):
        code = self.script("secrets.sh", "rotate", *arguments, check=False).returncode
        while code:
            assert code in (10, 11)
            if code == 11:
                self.end("etcd", signal.SIGTERM)
                self.start("etcd")
            code = self.script("secrets.sh", "continue", *flags, check=False).returncode

    def credentials(self, name, issuer="authority"):
        """A token and a client certificate of the role `shop`."""
        folder, key = self.directory / name, self.directory / "authority/tokens.private"
        run("certs", "issue", "shop", "--dir", self.directory / issuer, "--output", folder)
        token = run("tokens", "create", "--private-key", key, "--subject=shop").strip()
        return types.SimpleNamespace(token=token, pair=(str(folder / "shop.crt"), str(folder / "shop.key")))

    def verdicts(self, credentials):
        """Whether each broker accepts the token, and the certificate."""

        def accepts(service, **proof):
            url = f"https://{self.address(service)}/admin/v2/namespaces/{NAMESPACE}/topics"
            try:
                status = requests.get(url, verify=self.ca, timeout=20, **proof).status_code
            except requests.ConnectionError:
                return False
            assert status in (200, 401)
            return status == 200

        proofs = [{"headers": {"Authorization": f"Bearer {credentials.token}"}}, {"cert": credentials.pair}]
        return {accepts(service, **proof) for service in ("broker-1", "broker-2") for proof in proofs}

    def options(self, token):
        return {"authentication": pulsar.AuthenticationToken(token), "tls_trust_certs_file_path": str(self.ca)}

    def trusted(self, peer):
        peers = self.get("/meridian/v1/peers", self.secrets / "admin/admin.token").json()
        return [authority["subject"] for authority in peers[peer]["authorities"]]


class Witness(Site):
    def _describe_processes(self, settings):
        own, ports = self.secrets / "broker", self.ports["proxy"]
        flags = (
            f"--cluster={self.name} --data={self.directory}/votes --advertised-address=127.0.0.1 --bind-address=127.0.0.1 "
            f"--pulsar-port=off --admin-port=off --pulsar-tls-port={ports[1]} --admin-tls-port={ports[3]} "
            f"--tls-cert={own}/{self.name}.crt --tls-key={own}/{self.name}.key --tls-trust={own}/ca.crt"
        )
        config = self._config("broker", ROOT / "docker/witness.conf", settings)
        self.commands, self.ports = {"witness": [BINARY, "witness", config, *flags.split()]}, {"proxy": ports}


@pytest.fixture
def sites(request, tmp_path, monkeypatch):
    """Two joined sites that share credentials. A parameter names the variable with the servers' binary."""
    binary = os.environ.get(request.param) if getattr(request, "param", None) else BINARY
    if not binary:
        pytest.skip(f"needs {request.param}")
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    pair = [Site(tmp_path / name, name, "brokerDeduplicationEnabled=true\n") for name in ("us", "eu")]
    with contextlib.ExitStack() as stack:
        for site in pair:
            stack.callback(site.down)
            for name, command in site.commands.items():
                command[0] = binary if command[0] == BINARY else command[0]
                site.start(name)
        for site in pair:
            site.await_health()
        run("join", "us", "eu")
        run("replication", "enable", NAMESPACE, "--regions=us,eu", "--retention=1h", "--share-credentials")
        for site in pair:
            site.cli("namespaces", "grant-permission", NAMESPACE, "--role=shop", "--actions=produce,consume")
        yield pair


def await_verdict(sites, credentials, verdict):
    for site in sites:
        eventually(lambda site=site: site.verdicts(credentials) == {verdict}, 60, 1, f"{site.name} says {verdict}")


@pytest.mark.skipif(not IS_FULL, reason="runs in `make drills`")
@pytest.mark.parametrize("sites", [None, "MERIDIAN_0_3_0"], indirect=True)
def test_an_application_runs_through_a_rotation(sites):
    us, eu = sites
    current = old = us.credentials("old")
    with Load(us.url, [TOPIC], **us.options(lambda: current.token)) as load:
        us.rotate("add", *KEYS)
        current = us.credentials("new", "authority/next")
        for credentials in (old, current):
            await_verdict(sites, credentials, True)
        assert eu.trusted("us") == ["us", "Meridian CA us (2)"]
        assert "nothing to change" in run("join", "us", "eu", "--dry-run").lower()
        us.rotate("retire", *KEYS)
        await_verdict(sites, old, False)
        await_verdict(sites, current, True)
        run("join", "us", "eu")
        assert eu.trusted("us") == ["Meridian CA us (2)"]
        load.flows()
    for site in sites:
        load.verify(site.url, **site.options(current.token))
    eventually(lambda: run("doctor"), 90, 2)
    print(f"{len(load.history.sent[TOPIC])} messages, none lost; longest pause {load.waits[TOPIC]:.1f} s")


@pytest.mark.skipif(not IS_FULL, reason="runs in `make drills`")
def test_a_rotation_causes_no_automatic_failover(sites, tmp_path, request):
    (us, eu), witness = sites, Witness(tmp_path / "ap", "ap")
    request.addfinalizer(witness.down)
    witness.start("witness")
    witness.await_health()
    run("join", "us", "eu", "ap")
    for site in sites:
        site.cli("namespaces", "set-replication-quorum", NAMESPACE, "--regions=2")
    run("failover", "auto", "enable", NAMESPACE, "--active=us", "--witness=ap", "--continue-alone", "--yes")
    # The application trusts only the CAs of us, so it would stop after a failover.
    options = us.options(eu.credentials("shop").token)
    with Load(us.url, [TOPIC], **options) as load:
        for action in ("add", "retire"):
            witness.rotate(action, "token-key", "ca")
            us.rotate(action, *KEYS)
        assert "Meridian CA us (2)" in witness.trusted("us") and "Meridian CA ap (2)" in us.trusted("ap")
        run("join", "us", "eu", "ap")
        eventually(lambda: run("doctor"), 90, 2)
        load.flows()
    load.verify(us.url, **options)
    print(f"{len(load.history.sent[TOPIC])} messages, none lost; longest pause {load.waits[TOPIC]:.1f} s")


def test_leaked_keys_are_refused_everywhere_after_a_join(sites):
    us, eu = sites
    leaked, other = us.credentials("leaked"), eu.credentials("other")
    await_verdict(sites, leaked, True)
    context = ssl.create_default_context(cafile=us.ca)
    context.load_cert_chain(*leaked.pair)
    kept = http.client.HTTPSConnection(us.address("broker-1"), context=context)

    def is_closed():
        try:
            kept.request("GET", f"/admin/v2/namespaces/{NAMESPACE}/topics")
            kept.getresponse().read()
        except OSError:
            return True

    with contextlib.closing(kept), Load(eu.url, [TOPIC], **eu.options(other.token)) as load:
        assert not is_closed()
        us.rotate("replace", "token-key", "ca", flags=["--reload-time=0s"])
        eventually(is_closed, 30, 0.5, "the open connection of the leaked CA ends")
        new = us.credentials("new")
        await_verdict([us], new, True)
        eventually(lambda: run("join", "us", "eu") and eu.trusted("us") == ["Meridian CA us (2)"], 60, 1)
        await_verdict(sites, leaked, False)
        await_verdict(sites, new, True)
        load.flows()
    load.verify(us.url, **us.options(new.token))


def secrets(directory, *arguments, code=0):
    places = [f"--authority={directory}/authority", f"--output={directory}/secrets", "--host=us.example.com,10.0.0.1"]
    return run("secrets", arguments[0], "--region=us", *places, *arguments[1:], code=code)


def test_an_interrupted_step_is_finished(tmp_path):
    secrets(tmp_path, "issue")
    old = (tmp_path / "authority/ca.crt").read_text()
    obstacle = tmp_path / "authority/next"
    obstacle.touch()
    secrets(tmp_path, "rotate", "add", "ca", code=1)
    obstacle.unlink()
    secrets(tmp_path, "issue")
    assert (tmp_path / "secrets/admin/ca.crt").read_text() == old + (obstacle / "ca.crt").read_text()
    assert "in progress" in secrets(tmp_path, "status", code=10)
    added = secrets(tmp_path, "continue", "--reload-time=0s")
    assert all(text in added for text in ("generation 2 is already trusted", "all-regions.crt", "Reload HAProxy"))


def test_a_new_host_gets_new_certificates(tmp_path):
    secrets(tmp_path, "issue")
    secrets(tmp_path, "issue", "--host=bookie-5,10.0.0.2")
    for file in ("bookie/inside/bookie.crt", "proxy/proxy@us.crt"):
        facts = json.loads(run("certs", "inspect", tmp_path / "secrets" / file))
        assert {"bookie-5", "10.0.0.1", "10.0.0.2"} < set(facts[0]["hosts"])


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_retired_root_leaves_a_trust_file_that_was_edited(tmp_path, encoding):
    secrets(tmp_path, "issue")
    file, added = tmp_path / "secrets/broker/ca.crt", (tmp_path / "secrets/etcd/inside/ca.crt").read_text()
    file.write_text(f"# Ours\n{file.read_text()}\n# Added\n{added.strip()}", encoding=encoding, newline="\r\n")
    secrets(tmp_path, "rotate", "replace", "ca", code=10)
    assert file.read_text() == (tmp_path / "authority/ca.crt").read_text() + added


def test_mistakes_are_refused(tmp_path):
    assert "has no keys of region us" in secrets(tmp_path, "rotate", "replace", "ca", code=1)
    secrets(tmp_path, "issue")
    assert "reserved" in secrets(tmp_path, "issue", "--region=ca", code=64)
    assert "no old generation" in secrets(tmp_path, "rotate", "retire", "ca", code=1)
    assert "token-key" in secrets(tmp_path, "rotate", "add", code=64)
    run("certs", "revoke", tmp_path / "secrets/broker/us.crt", "--dir", tmp_path / "authority")
    assert "revoked" in secrets(tmp_path, "issue", code=1)
    assert (tmp_path / "authority/ca.crl").read_text() in (tmp_path / "secrets/proxy/revoked.crl").read_text()
    secrets(tmp_path, "issue", "--force")
    secrets(tmp_path, "issue", "--region=eu", f"--output={tmp_path}/eu")
    assert "shares the keys" in secrets(tmp_path, "rotate", "add", "ca", code=1)
