"""`join` and `leave` between regions with separate CAs and token keys, and what a peer's CA is trusted for."""

import contextlib
import json
import os
import pathlib
import ssl

import pulsar
import pytest
import requests

import wire
from guarded import openssl
from meridian import Region, eventually, free_ports, quiet
from processes import Cluster, run
from sites import Sites
from verification import verify

LINK, TRUST = 1000, 4
REFUSED = (ssl.SSLError, ConnectionError)
KEEP = {"retentionTimeInMinutes": 60, "retentionSizeInMB": 100}


def fingerprint(file):
    return openssl("x509", "-in", file, "-noout", "-fingerprint", "-sha256").decode().split("=")[1].strip()


def trusted(site, peer):
    return [one["fingerprint"] for one in site.admin("GET", "/meridian/v1/peers")[peer]["authorities"]]


def issue(authority, directory, name, dns="localhost", days=1):
    """A certificate as the owner of a CA's key could make it. Returns the chain file and the key file."""
    chain, key, extension = (directory / f"{name}-{dns}.{kind}" for kind in ("crt", "key", "ext"))
    new_key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key]
    extension.write_text(f"subjectAltName=DNS:{dns}")
    signing = ["-CA", authority / "ca.crt", "-CAkey", authority / "ca.key", "-set_serial", 7, "-extfile", extension]
    signed = openssl(
        "x509", "-req", *signing, "-days", days, data=openssl("req", "-new", *new_key, "-subj", f"/CN={name}")
    )
    chain.write_bytes(signed + (authority / "ca.crt").read_bytes())
    return str(chain), str(key)


class Link(wire.Wire):
    """A TLS connection with a client certificate that has sent CONNECT, as a region's link if one is given."""

    def __init__(self, site, certificate, region=None, token=""):
        super().__init__(site.tls_port)
        context = ssl.create_default_context(cafile=site.ca)
        context.load_cert_chain(*certificate)
        self.socket = context.wrap_socket(self.socket, server_hostname="localhost")
        features = {10: {1000: {1: region, 2: 1, 3: 2, 4: 1 << TRUST}}} if region else {}
        fields = {1: "test", 3: token, 4: 21, 5: "token" if token else "none"} | features
        assert self.ask(wire.frame(wire.CONNECT, fields))[0] == wire.CONNECTED

    def may_replicate(self, topic, region):
        stream = {1: topic, 2: 1, 3: 1, 4: f"pulsar.repl.{region}-->x", 1000: {1: region, 2: 1, 3: 1}}
        return self.ask(wire.frame(wire.PRODUCER, stream))[0] == wire.PRODUCER_SUCCESS

    def may_publish(self, topic, name="p"):
        return self.ask(wire.frame(wire.PRODUCER, {1: topic, 2: 2, 3: 2, 4: name}))[0] == wire.PRODUCER_SUCCESS

    def may_consume(self, topic):
        return self.ask(wire.frame(wire.SUBSCRIBE, {1: topic, 2: "s", 3: 0, 4: 3, 5: 3}))[0] == wire.SUCCESS

    def may_announce(self, *pems):
        return self.ask(wire.frame(LINK, {1: 4, 2: TRUST, 3: wire.message({1: list(pems)})}))[0] != wire.ERROR


def arrives(source, destination, topic):
    text = os.urandom(8).hex().encode()
    with contextlib.closing(source.client()) as sending, contextlib.closing(destination.client()) as receiving:
        consumer = receiving.subscribe(topic, text.decode())
        sending.create_producer(topic).send(text)
        while consumer.receive(30_000).data() != text:
            pass
    return True


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    """Joined for acme/orders. In us, a superuser role is named like the other region."""
    sites = Sites(tmp_path_factory.mktemp("sites"), replicationCaOverlapSeconds=3)
    sites.us.settings |= {"superUserRoles": "admin,eu", "replicationRequiresClientCertificate": False}
    with sites:
        us = sites.us
        us.admin("PUT", "tenants/acme", {"adminRoles": ["boss"], "allowedClusters": ["us"]})
        us.admin("PUT", "namespaces/acme/orders?bundles=8")
        us.admin("POST", "namespaces/acme/orders/retention", KEEP)
        us.admin("POST", "namespaces/acme/orders/deduplication", True)
        us.admin("POST", "namespaces/acme/orders/permissions/shop", ["consume"])
        us.admin("POST", "persistent/acme/orders/slow/messageTTL?messageTTL=77")
        sites.planned = sites.run("join", "us", "eu", "--namespace", "acme/orders", "--dry-run")
        assert us.admin("GET", "/meridian/v1/peers") == {}
        sites.joined = sites.run("join", "us", "eu", "--namespace", "acme/orders")
        yield sites


def test_join_exchanges_cas_and_copies_the_namespace(sites):
    us, eu = sites.us, sites.eu
    done = sites.joined.splitlines()
    done.remove(f"Regions to change: eu ({eu.https_url}), us ({us.https_url})")
    assert done[:-1] == sites.planned.splitlines()[:-1]
    for site, other in [(us, eu), (eu, us)]:
        assert trusted(site, other.name) == [fingerprint(other.ca)] and fingerprint(other.ca) in sites.joined
        assert not [key for key in site.admin("GET", f"clusters/{other.name}") if "Path" in key or "authent" in key]
        assert arrives(site, other, "acme/orders/both")
    assert eu.admin("GET", "namespaces/acme/orders/retention") == KEEP
    assert eu.admin("GET", "namespaces/acme/orders/deduplication") is True
    assert eu.admin("GET", "namespaces/acme/orders/permissions") == {"shop": ["consume"]}
    assert eu.admin("GET", "persistent/acme/orders/slow/messageTTL") == 77
    assert eu.admin("GET", "namespaces/acme/orders/bundles")["numBundles"] == 4
    assert eu.admin("GET", "tenants/acme")["adminRoles"] == []

    sites.add_context("frankfurt", eu)
    assert "us and eu were already joined" in sites.run("join", "us", "frankfurt")
    assert "demo" not in us.admin("GET", "tenants")
    assert "are both region eu" in sites.run("join", "eu", "frankfurt", code=1)
    assert "set-retention acme/bare" in sites.run("join", "us", "eu", "--namespace", "acme/bare")


@pytest.mark.parametrize("name, dns", [("eu", "localhost"), ("admin", "eu"), ("ap", "eu")])
def test_a_peers_certificate_can_only_replicate_shared_namespaces(sites, tmp_path, name, dns):
    us, topic = sites.us, f"persistent://acme/orders/{name}"
    certificate = issue(sites.eu.authority, tmp_path, name, dns)
    link = Link(us, certificate, "eu", token=us.token("admin"))
    assert not link.may_replicate("persistent://public/default/t", "eu")
    assert not link.may_publish(topic) and not link.may_consume(topic)
    assert not link.may_publish(topic, "pulsar.repl.ap-->us")
    assert link.may_replicate(topic, "eu")
    other = Link(us, certificate, "ap")
    assert not other.may_replicate(topic, "ap") and not other.may_announce()
    assert not Link(us, certificate).may_consume(topic)
    with pytest.raises(requests.ConnectionError):
        requests.get(us.https_url + "/admin/v2/tenants", cert=certificate, verify=us.ca, timeout=20)
    link.close()


def test_other_names_expired_certificates_and_other_cas_are_refused(sites, tmp_path):
    for name in ("admin", "ap", "us", "shop@eu"):
        with pytest.raises(REFUSED):
            Link(sites.us, issue(sites.eu.authority, tmp_path, name), name)
    with pytest.raises(REFUSED):
        Link(sites.us, issue(sites.eu.authority, tmp_path, "eu", days=-1), "eu")
    run("certs", "init", "--dir", tmp_path / "other")
    with pytest.raises(REFUSED):
        Link(sites.us, issue(tmp_path / "other", tmp_path, "eu"), "eu")


def test_only_the_peer_announces_its_cas(sites, tmp_path):
    us, before = sites.us, trusted(sites.us, "eu")
    superuser = Link(us, issue(us.authority, tmp_path, "admin"), "eu")
    assert not superuser.may_announce(pathlib.Path(us.ca).read_text())
    peer = Link(us, issue(sites.eu.authority, tmp_path, "eu"), "eu")
    assert peer.may_announce() and not peer.may_announce("not a certificate")
    assert trusted(us, "eu") == before


def test_a_peer_cannot_suppress_the_next_ca_by_announcing_it(sites, tmp_path):
    us, eu = sites.us, sites.eu
    run("certs", "init", "us", "--dir", tmp_path / "next")
    current, theirs, following = (pathlib.Path(file).read_text() for file in (us.ca, eu.ca, tmp_path / "next/ca.crt"))
    before, both = trusted(us, "eu"), [fingerprint(us.ca), fingerprint(tmp_path / "next/ca.crt")]
    peer = Link(us, issue(eu.authority, tmp_path, "eu"), "eu")

    def announced_during_the_claim():
        """The real eu soon withdraws the claim."""
        assert peer.may_announce(theirs, following)
        own = [one["fingerprint"] for one in us.admin("GET", "/meridian/v1/trust")["authorities"]]
        return both[1] in trusted(us, "eu") and own

    try:
        pathlib.Path(us.ca).write_text(current + following)
        eventually(lambda: trusted(eu, "us") == both)
        assert eventually(announced_during_the_claim) == both
    finally:
        peer.close()
        pathlib.Path(us.ca).write_text(current)
    eventually(lambda: trusted(us, "eu") == before and trusted(eu, "us") == both[:1])


def test_a_ca_that_was_removed_cannot_announce_itself_again(sites, tmp_path):
    us, eu = sites.us, sites.eu
    record, before = us.admin("GET", "/meridian/v1/peers")["eu"], trusted(us, "eu")
    run("certs", "create-ca", "--dir", tmp_path, "--common-name=leaked")
    roots = pathlib.Path(eu.ca).read_text(), (tmp_path / "ca.crt").read_text()
    certificate = issue(tmp_path, tmp_path, "eu")

    def connect():
        us.admin("PUT", "/meridian/v1/peers/eu", record | {"authorities": [{"pem": root} for root in roots]})
        return Link(us, certificate, "eu")

    with contextlib.closing(eventually(connect)) as link:
        us.admin("PUT", "/meridian/v1/peers/eu", record)
        # The connection ends within a second.
        with contextlib.suppress(OSError):
            link.may_announce(*roots)
    assert trusted(us, "eu") == before


def audited(site, **fields):
    lines = (site.directory / "audit").read_text().split("\n")[:-1]
    return [line for line in map(json.loads, lines) if fields.items() <= line.items()]


def test_a_peer_cannot_choose_where_messages_are_offloaded(sites, tmp_path):
    us, eu, topic = sites.us, sites.eu, "persistent/acme/orders/global"
    policy = {"managedLedgerOffloadDriver": "filesystem", "fileSystemURI": f"file://{tmp_path}"}
    answer = eu.call("POST", f"{topic}/offloadPolicies?isGlobal=true", policy)
    assert answer.status_code == 204
    eu.admin("POST", f"{topic}/maxConsumers?isGlobal=true", 5)
    eventually(lambda: us.admin("GET", f"{topic}/maxConsumers?isGlobal=true") == 5)
    assert us.call("GET", f"{topic}/offloadPolicies?isGlobal=true").status_code == 204
    assert "this region only" in answer.headers["Warning"]
    what = "set global maxConsumerPerTopic of persistent://acme/orders/global"
    eventually(lambda: audited(us, peer="eu", what=what, outcome="allowed"))

    us.admin("POST", f"{topic}/maxConsumers?isGlobal=true", 6)
    eventually(lambda: eu.admin("GET", f"{topic}/maxConsumers?isGlobal=true") == 6)
    assert eu.call("GET", f"{topic}/offloadPolicies?isGlobal=true").status_code == 200
    eu.admin("DELETE", f"{topic}/offloadPolicies?isGlobal=true")


def test_policies_in_the_property_of_release_0_1_are_checked_and_audited(sites, tmp_path):
    us, topic = sites.us, "persistent://acme/orders/legacy"
    path, link = "persistent/acme/orders/legacy", Link(us, issue(sites.eu.authority, tmp_path, "eu"), "eu")

    def tell(time_ms, **policies):
        text = json.dumps([{"topic": topic, "policies": policies, "stamp": {"timeMs": time_ms, "region": "eu"}}])
        fields = {1: topic, 2: 1, 3: 1, 4: "pulsar.repl.eu-->us", 6: {1: "meridian.policies", 2: text}}
        return link.ask(wire.frame(wire.PRODUCER, fields | {1000: {1: "eu", 2: 1, 3: 0}}))

    def refusals(what):
        return eventually(lambda: audited(us, peer="eu", what=f"set global {what} of {topic}", outcome="refused"))

    offload = {"s3ManagedLedgerOffloadCredentialSecret": "never-audited"}
    assert tell(1, maxConsumerPerTopic=5, offloadPolicies=offload)[0] != wire.ERROR
    assert us.admin("GET", f"{path}/maxConsumers?isGlobal=true") == 5
    for time_ms in (2**63 - 1, -(2**63)):
        kind, answer = tell(time_ms, maxConsumerPerTopic=6)
        assert kind == wire.ERROR and b"invalid timestamp" in answer
    assert "invalid timestamp" in refusals("policies")[0]["detail"]
    assert "each region sets this policy itself" in refusals("offloadPolicies")[0]["detail"]
    assert "never-audited" not in (us.directory / "audit").read_text()
    us.admin("POST", f"{path}/maxConsumers?isGlobal=true", 7)
    eventually(lambda: sites.eu.admin("GET", f"{path}/maxConsumers?isGlobal=true") == 7)

    us.admin("POST", "namespaces/acme/orders/residencyDeny", ["eu"])
    try:
        assert tell(2**45, maxConsumerPerTopic=8, messageTTLInSeconds=1)[0] != wire.ERROR
        assert "residency rule" in refusals("messageTTLInSeconds")[0]["detail"]
        assert us.admin("GET", f"{path}/maxConsumers?isGlobal=true") == 8
        assert us.admin("GET", f"{path}/messageTTL?isGlobal=true") is None
    finally:
        us.admin("POST", "namespaces/acme/orders/residencyDeny", [])
        link.close()


def test_produce_is_not_enough_to_send_policy_events(sites):
    us, events = sites.us, "persistent://acme/orders/__change_events"
    us.admin("POST", "namespaces/acme/orders/permissions/writer", ["produce"])
    with contextlib.closing(us.client("writer")) as client:
        client.create_producer("persistent://acme/orders/plain", producer_name="pulsar.repl.unknown-->us")
        with pytest.raises(pulsar.AuthorizationError):
            client.create_producer(events, producer_name="pulsar.repl.unknown-->us")
        with pytest.raises(pulsar.NotAllowedError):
            client.create_producer(events)
    with contextlib.closing(us.client("boss")) as client:
        client.create_producer(events, producer_name="pulsar.repl.unknown-->us")
    answer = us.call("POST", "/topics/persistent/acme/orders/__change_events", {"messages": [{"payload": "x"}]})
    assert "reserved" in answer.json()["reason"]
    assert events not in us.admin("GET", "persistent/acme/orders?includeSystemTopic=true")
    us.admin("DELETE", "namespaces/acme/orders/permissions/writer")


def test_a_namespace_that_is_shared_later_needs_no_grant(sites):
    for site in (sites.eu, sites.us):
        site.admin("PUT", "namespaces/acme/later", {"replication_clusters": ["us", "eu"]})
    assert arrives(sites.us, sites.eu, "acme/later/t")


def test_a_joined_namespace_can_be_made_one_way(sites):
    sites.run("join", "us", "eu", "--namespace", "acme/standby")
    sites.eu.admin("POST", "namespaces/acme/standby/replication", ["eu"])
    assert arrives(sites.us, sites.eu, "acme/standby/t")


def test_join_names_what_fails_and_keeps_an_operators_address(sites):
    us, eu = sites.us, sites.eu
    closed = f"pulsar+ssl://127.0.0.1:{free_ports(1)[0]}"
    us.admin("POST", "clusters/eu", us.admin("GET", "clusters/eu") | {"brokerServiceUrlTls": closed})
    said = sites.run("join", "us", "eu", code=1)
    assert "us cannot reach eu: port: " in said and "eu cannot reach" not in said
    assert us.admin("GET", "clusters/eu")["brokerServiceUrlTls"] == closed

    def fault(url):
        us.admin("POST", "clusters/eu", {"brokerServiceUrlTls": url})
        return [one["kind"] for one in us.admin("POST", "/meridian/v1/peers/eu/check", ["public/default"])]

    assert fault("pulsar+ssl://eu.invalid:6651") == ["dns"]
    assert fault(us.tls_url) == ["certificate"], "the link to eu must not trust the CA of us"
    assert fault(f"pulsar+ssl://[::ffff:127.0.0.1]:{eu.tls_port}") == ["certificate"], "the host name is verified"
    assert fault(eu.tls_url) == ["permission"]
    address = f"pulsar+ssl://localhost:{eu.tls_port}"
    sites.run("join", "us", "eu", "--link-url", f"eu={address}")
    assert "already joined" in sites.run("join", "us", "eu")
    assert us.admin("GET", "clusters/eu")["brokerServiceUrlTls"] == address
    assert arrives(us, eu, "acme/orders/moved")


def test_renewal_rotation_and_restart(sites, tmp_path, tmp_path_factory):
    """The steps of docs/guides/certificates.md#rotate-a-ca."""
    us, eu, new = sites.us, sites.eu, tmp_path_factory.mktemp("rotated") / "new"
    us.renew()
    old_link = Link(us, issue(eu.authority, tmp_path, "eu"), "eu")
    run("certs", "init", "eu", "--dir", new)
    both = [fingerprint(eu.ca), fingerprint(new / "ca.crt")]
    with open(eu.ca, "a") as trust:
        trust.write((new / "ca.crt").read_text())
    eventually(lambda: trusted(us, "eu") == both)
    run("certs", "renew", eu.certs / "eu.crt", "--dir", new, "--force")
    pathlib.Path(eu.ca).write_text((new / "ca.crt").read_text())
    eventually(lambda: trusted(us, "eu") == both[1:])
    eventually(lambda: not old_link.is_open())
    with pytest.raises(REFUSED):
        Link(us, issue(eu.authority, tmp_path, "eu"), "eu")
    eu.authority = new
    us.kill()
    run("metadata", "dump", "--from", f"rocksdb:{us.directory}/data/metadata", tmp_path / "dump")
    assert "/admin/peers/eu" in [json.loads(line).get("key") for line in (tmp_path / "dump").read_text().splitlines()]
    us.start()
    assert arrives(us, eu, "acme/orders/rotated") and arrives(eu, us, "acme/orders/rotated")
    verify("acme/orders/rotated", **sites.environment)


def test_leave_keeps_the_data_and_reports_the_backlog(sites, tmp_path):
    us, eu = sites.us, sites.eu
    said = sites.run("leave", "us", "eu", "--namespace", "acme/standby")
    assert "acme/standby us:eu" in said and "No data was deleted" in said
    assert not Link(eu, issue(us.authority, tmp_path, "us"), "us").may_replicate("persistent://acme/standby/x", "us")
    assert arrives(us, eu, "acme/orders/left")

    us.admin("POST", "persistent/acme/orders/left/replication", ["us", "eu"])
    link = Link(us, issue(eu.authority, tmp_path, "eu"), "eu")
    eu.kill()
    with contextlib.closing(us.client()) as client:
        producer = client.create_producer("acme/orders/left")
        for number in range(25):
            producer.send(b"%d" % number)
        assert "--force" in sites.run("leave", "us", "eu", code=1)
        leave = ["leave", "eu", "--from", "us", "--force"]
        eventually(lambda: "acme/orders us:eu: 25 messages not yet" in sites.run(*leave, "--dry-run"), every=0.3)
        output = sites.run(*leave)
        assert "eu was skipped" in output and "kept old values" in output
        assert us.admin("GET", "clusters") == ["us"] and us.admin("GET", "/meridian/v1/peers") == {}
        eventually(lambda: not link.is_open())
        eventually(lambda: us.admin("GET", "/meridian/v1/links") == [])
        reader = client.create_reader("acme/orders/left", pulsar.MessageId.earliest)
        assert [reader.read_next(20_000).data() for _ in range(26)][-1] == b"24"

    eu.start()
    plan = sites.run("join", "us", "eu", "--namespace", "acme/orders", "--dry-run")
    assert "eu still replicates acme/orders to us, where it is not accepted" in plan
    sites.run("leave", "eu")
    assert eu.admin("GET", "clusters") == ["eu"]
    assert "nothing to change" in sites.run("leave", "us", "eu")
    sites.run("join", "us", "eu", "--namespace", "acme/orders")
    assert arrives(eu, us, "acme/orders/again")


def test_brokers_and_a_self_made_ca_without_authentication(tmp_path):
    """Both brokers learn the CA without a restart. Where a trusted certificate is all that admits a client, a peer's does not."""
    run("certs", "init", "us", "--dir", tmp_path / "ca")
    run("certs", "issue", "us", "--dir", tmp_path / "ca")
    files = {"tlsCertificateFilePath": "us.crt", "tlsKeyFilePath": "us.key", "tlsTrustCertsFilePath": "ca.crt"}
    settings = {key: str(tmp_path / "ca" / file) for key, file in files.items()}
    eu = Region(tmp_path / "eu", "eu")
    try:
        with Cluster(tmp_path, tlsRequireTrustedClientCertOnConnect=True, **settings) as us:
            eu.start()
            us.client = lambda: pulsar.Client(us.url, logger=quiet())
            run("join", f"us=http://{us.names[0]}", f"eu={eu.admin_url}", "--namespace", "acme/orders")
            assert eu.admin("GET", "clusters/us")["brokerServiceUrlTls"].count("127.0.0.1") == 2
            assert arrives(us, eu, "acme/orders/a") and arrives(eu, us, "acme/orders/b")
            us.ca, us.tls_port = settings["tlsTrustCertsFilePath"], us.ports[1][1]
            link = Link(us, issue(eu.directory / "data/certs", tmp_path, "eu"))
            assert b"The link of region eu may not" in link.ask(wire.frame(wire.PRODUCER, {1: "t", 2: 1, 3: 1}))[1]
    finally:
        eu.stop()
