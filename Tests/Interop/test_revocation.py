"""`meridian tokens revoke` with real clients, in a cluster and across regions."""

import base64
import contextlib
import json
import shutil
import signal

import pulsar
import pytest
import requests

from guarded import bearer, encoded
from meridian import eventually, quiet
from processes import Cluster, run
from releases import V0_3_0
from sites import KeyedSite, Sites

P256_ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551


def issue(key, role, name=None):
    """Writes a new token next to the key, and returns its file."""
    file, draft = key.parent / f"{name or role}.token", key.parent / "draft"
    draft.write_text(run("tokens", "create", "--private-key", key, "--subject", role).strip())
    return draft.replace(file)


def with_other_signature(text):
    """If (r, s) is a valid ECDSA signature, so is (r, -s)."""
    signed, _, signature = text.rpartition(".")
    raw = base64.urlsafe_b64decode(signature + "==")
    return f"{signed}.{encoded(raw[:32] + (P256_ORDER - int.from_bytes(raw[32:], 'big')).to_bytes(32, 'big'))}"


def accepts(port, text, path="/admin/v2/clusters"):
    status = requests.get(f"http://127.0.0.1:{port}{path}", headers=bearer(text), timeout=30).status_code
    assert status in (200, 401, 403)
    return status != 401


@contextlib.contextmanager
def producing(url, text, topic="t"):
    with contextlib.closing(pulsar.Client(url, pulsar.AuthenticationToken(text), logger=quiet())) as client:
        producer = client.create_producer(topic)
        producer.send(b"x")
        yield producer


def states(output):
    return {row["region"]: row["state"] for row in json.loads(output)["regions"]}


class SecuredCluster(Cluster):
    def __init__(self, directory):
        self.key, public = directory / "private", directory / "public"
        run("tokens", "create-key-pair", "-a", "ES256", "--output-private-key", self.key, "--output-public-key", public)
        access = {
            "authenticationEnabled": True,
            "authenticationProviders": "token",
            "tokenPublicKey": f"file://{public}",
        }
        self.own, self.operator = issue(self.key, "broker"), issue(self.key, "admin")
        super().__init__(
            directory,
            **access,
            brokerClientAuthenticationPlugin="token",
            brokerClientAuthenticationParameters=f"file://{self.own}",
            metadataStoreSessionTimeoutMillis=20_000,
        )
        (directory / "bookie.json").write_text(json.dumps(access))
        self.commands["bookie-1"].append(f"--config={directory}/bookie.json")

    def tokens(self, *arguments, code=0):
        url = f"--admin-url=http://{self.names[0]}"
        return run("tokens", *arguments, url, code=code, MERIDIAN_TOKEN=f"file://{self.operator}")

    def answers(self, text):
        """Whether the brokers, the console's API and a bookie accept the token."""
        return {accepts(ports[2], text) for ports in self.ports} | {
            accepts(self.ports[1][2], text, "/meridian/v1/console/session"),
            accepts(self.http_ports[0], text, "/api/v1/bookie/info"),
        }

    def restart(self, broker):
        self.end(broker, signal.SIGTERM)
        self.start(broker)
        eventually(self.serves, within=60)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with SecuredCluster(tmp_path_factory.mktemp("revocation")) as cluster:
        yield cluster


def test_a_revoked_token_is_refused_by_every_process(cluster):
    leaked, other = issue(cluster.key, "shop", "leaked"), issue(cluster.key, "shop")
    altered = with_other_signature(leaked.read_text())
    port, _, proxy_admin = cluster.proxy("proxy")
    assert cluster.answers(altered) == {True}
    with (
        producing(cluster.url, leaked.read_text()) as direct,
        producing(f"pulsar://127.0.0.1:{port}", altered) as proxied,
        producing(cluster.url, other.read_text()) as innocent,
    ):
        assert "us: enforced" in cluster.tokens("revoke", "--token-file", leaked)
        assert cluster.answers(altered) == {False} and not accepts(proxy_admin, altered)
        eventually(lambda: not direct.is_connected() and not proxied.is_connected())
        innocent.send(b"y")
    cluster.restart(1)
    assert cluster.answers(altered) == {False}
    assert json.loads(run("tokens", "show", "-f", leaked))["id"] in cluster.tokens("revocations")

    jti = json.loads(run("tokens", "show", "-f", other))["claims"]["jti"]
    cluster.tokens("revoke", "--id", jti)
    assert cluster.answers(other.read_text()) == {False}
    cluster.tokens("unrevoke", "--id", jti)
    eventually(lambda: cluster.answers(other.read_text()) == {True})


@pytest.mark.parametrize(("role", "reason"), [("admin", "token that you are using"), ("broker", "brokerClientAuth")])
def test_the_regions_own_tokens_must_be_replaced_first(cluster, role, reason):
    old = (cluster.directory / f"{role}.token").read_text()
    assert reason in cluster.tokens("revoke", "--role", role, "--wait=0", code=1)
    assert cluster.answers(old) == {True}
    new = issue(cluster.key, role)
    cluster.tokens("revoke", "--role", role, "--keep", cluster.own, "--keep", cluster.operator)
    later = issue(cluster.key, role, "later")
    assert [cluster.answers(text) for text in (old, new.read_text(), later.read_text())] == [{False}, {True}, {True}]


def test_mistakes_are_refused(cluster):
    assert "specify --id" in cluster.tokens("revoke", code=64)
    assert "--token-file" in cluster.tokens("revoke", "--id", cluster.operator.read_text(), code=1)
    assert "ahead" in cluster.tokens("revoke", "--role=b", "--issued-before=2999-01-01T00:00:00Z", code=1)
    assert "has not revoked" in cluster.tokens("unrevoke", "--role=b", code=1)


@V0_3_0.required
def test_a_broker_of_the_previous_release_is_named(cluster):
    cluster.commands[1][0] = V0_3_0.binary
    cluster.restart(1)
    output = cluster.tokens("revoke", "--id=a", "--wait=2s", code=2)
    assert f"broker {cluster.names[1]} runs an earlier release" in output


def share(sites):
    sites.run("replication", "enable", "acme/orders", "--regions=us,eu", "--retention=1h", "--share-credentials")
    sites.eu.admin("POST", "namespaces/acme/orders/permissions/shop", ["produce"])


def revoke_inside(site, *arguments, code=0):
    """As an operator who has credentials for this site only."""
    flags = ["--json", "--admin-url", site.admin_url]
    return states(run("tokens", "revoke", *arguments, *flags, code=code, MERIDIAN_TOKEN=site.token("admin")))


def test_shared_credentials_carry_their_revocations(tmp_path):
    with Sites(tmp_path, kind=KeyedSite) as sites:
        us, eu = sites.all
        share(sites)
        with producing(eu.url, us.token("shop"), "acme/orders/t") as guest:
            assert revoke_inside(us, "--role=shop", "--wait=60s") == {"us": "enforced", "eu": "enforced"}
            assert not accepts(eu.admin_port, us.token("shop"))
            eventually(lambda: not guest.is_connected())
        assert all(accepts(site.admin_port, eu.token("shop")) for site in sites.all)
        assert revoke_inside(us, "-f", issue(eu.key, "foreign"), "--wait=0", code=2)["(issuer)"] == "unknown"

        eu.kill()
        assert revoke_inside(us, "--role=late", code=2) == {"us": "enforced", "eu": "unknown"}
        eu.start()
        assert not accepts(eu.admin_port, us.token("shop"))
        eventually(lambda: not accepts(eu.admin_port, us.token("late")), within=60)

        us.kill()
        shutil.rmtree(us.directory / "data")
        us.start("--closed")
        sites.run("replication", "refill", "acme/orders", "--region=us", "--yes")
        assert [accepts(site.admin_port, us.token("shop")) for site in sites.all] == [False, False]


def test_a_region_with_the_same_key_needs_a_context(tmp_path):
    sites = Sites(tmp_path, witness="w")
    us, eu, witness = sites.all
    witness.settings["tokenSecretKey"] += "," + us.settings["tokenSecretKey"]
    with sites:
        sites.run("join", "us", "eu", "w")
        expected = {"us": "enforced", "eu": "unaffected", "w": "notEnforced"}
        assert revoke_inside(us, "--role=shop", code=2) == expected
        assert accepts(witness.admin_port, us.token("shop"))
        assert states(sites.run("tokens", "revoke", "--role=shop", "--context=us", "--json")) == expected | {
            "w": "enforced"
        }
        assert not accepts(witness.admin_port, us.token("shop")) and accepts(eu.admin_port, eu.token("shop"))


@V0_3_0.required
def test_a_region_of_the_previous_release_is_named_and_catches_up(tmp_path):
    sites = Sites(tmp_path, kind=KeyedSite)
    us, eu = sites.all
    eu.binary = V0_3_0.binary
    with sites:
        share(sites)
        assert revoke_inside(us, "--role=shop", code=2) == {"us": "enforced", "eu": "notEnforced"}
        eu.stop()
        eu.start(binary=us.binary)
        eventually(lambda: not accepts(eu.admin_port, us.token("shop")), within=60)
