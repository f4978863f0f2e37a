"""Authorities, revocation, versions and ciphers, and TLS towards bookies and etcd, with real processes."""

import json
import pathlib
import signal
import socket
import ssl
import struct
import subprocess

import pulsar
import pytest
import requests

import wire
from guarded import Guarded, bearer, certificate, openssl, token, with_tokens
from load import Load, connect
from meridian import BINARY, eventually, free_ports
from processes import Cluster, run

BY_CERTIFICATE = with_tokens() | {"authenticationProviders": "token,tls"}
ORDERS = "persistent://demo/orders/t"


def facts(file, directory, code=0):
    return json.loads(run("certs", "inspect", file, "--dir", directory, code=code))


def context(trust, shown=None, newest=ssl.TLSVersion.MAXIMUM_SUPPORTED):
    made = ssl.create_default_context(cafile=trust)
    made.maximum_version = newest
    if shown:
        made.load_cert_chain(*shown)
    return made


def handshake(port, made):
    with made.wrap_socket(socket.create_connection(("127.0.0.1", port), 20), server_hostname="localhost") as one:
        return one.cipher()[0], one.getpeercert()["serialNumber"]


def call(region, shown, path="/admin/v2/tenants"):
    return requests.get(region.https_url + path, cert=shown, verify=region.ca, timeout=20).status_code


def stands(region):
    return region.text("log").count("link established")


def test_the_life_of_a_certificate(tmp_path):
    assert len(run("certs", "init", "us", "eu", "--dir", tmp_path).split()) == 4
    assert run("certs", "init", "us", "--dir", tmp_path) == ""
    # A region's authority works without the root's key.
    (tmp_path / "ca.key").unlink()
    chain, _ = certificate(tmp_path, "shop@us")
    first = facts(chain, tmp_path)
    assert [(one["name"], one["isAuthority"]) for one in first] == [("shop@us", False), ("Meridian issuer of us", True)]
    check = ["verify", "-CAfile", tmp_path / "ca.crt", "-untrusted", chain, "-CRLfile", tmp_path / "ca.crl"]
    assert b"OK" in openssl(*check, "-crl_check_all", chain)
    assert run("certs", "renew", chain, "--dir", tmp_path) == ""
    assert run("certs", "renew", chain, "--dir", tmp_path, "--force").strip() == chain
    second = facts(chain, tmp_path)[0]
    assert second["hosts"] == first[0]["hosts"] and second["serialNumber"] != first[0]["serialNumber"]
    run("certs", "revoke", chain, "--dir", tmp_path)
    assert facts(chain, tmp_path, code=1)[0]["state"] == "revoked"
    assert "is revoked" in run("certs", "renew", chain, "--dir", tmp_path, "--force", code=1)
    assert "cannot be revoked" in run("certs", "revoke", tmp_path / "ca.crt", "--dir", tmp_path, code=1)


def by_openssl(directory, issuer, name, extension="subjectAltName=DNS:localhost", days=1):
    """A certificate as whoever has the key of a region's authority could make it."""
    (chain, key), place = (directory / f"{name}.{kind}" for kind in ("crt", "key")), directory / "regions" / issuer
    request = openssl("req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-subj", f"/CN={name}")
    signing = ["-CA", place / "ca.crt", "-CAkey", place / "ca.key", "-set_serial", 7, "-days", days]
    (directory / "extension").write_text(extension)
    signing += ["-extfile", directory / "extension"]
    chain.write_bytes(openssl("x509", "-req", *signing, data=request) + (place / "ca.crt").read_bytes())
    return str(chain), str(key)


def test_certificates_are_renewed_whenever_half_of_their_life_is_over(tmp_path):
    run("certs", "init", "us", "--dir", tmp_path)
    chain, _ = by_openssl(tmp_path, "us", "us", days=0)
    with subprocess.Popen([BINARY, "certs", "renew", chain, "--dir", tmp_path, "--every", "1s"]) as renewal:
        try:
            eventually(lambda: facts(chain, tmp_path)[0]["serialNumber"] != "07")
            by_openssl(tmp_path, "us", "us", days=0)
            eventually(lambda: facts(chain, tmp_path)[0]["serialNumber"] != "07")
        finally:
            renewal.kill()


def test_nobody_renews_a_certificate_without_its_key(tmp_path):
    run("certs", "init", "us", "eu", "--dir", tmp_path)
    own, _ = certificate(tmp_path, "us")
    pathlib.Path(by_openssl(tmp_path, "eu", "eu", days=0)[0]).replace(own)
    assert "is not the key of" in run("certs", "renew", own, "--dir", tmp_path, code=1)


def test_what_the_root_has_issued_goes_over_to_the_regions_authority(tmp_path):
    chain, _ = certificate(tmp_path, "us")
    run("certs", "init", "us", "--dir", tmp_path)
    certificate(tmp_path, "us")
    assert facts(chain, tmp_path)[0]["issuer"] == "Meridian issuer of us"


def test_the_authority_of_a_region_speaks_for_no_other(tmp_path):
    run("certs", "init", "us", "eu", "--dir", tmp_path)
    with Guarded(tmp_path, "us", **BY_CERTIFICATE | {"superUserRoles": "root,boss@us,boss@eu"}) as us:
        names = ["boss@eu", "boss@us", "root", "ap"]
        assert [call(us, by_openssl(tmp_path, "eu", name)) for name in names] == [200, 401, 401, 401]
        # One more authority below that of `eu`, with its name in other letters.
        place, upper = tmp_path / "regions/upper", "MERIDIAN ISSUER OF EU"
        place.mkdir()
        for made, name in zip(by_openssl(tmp_path, "eu", upper, "basicConstraints=critical,CA:TRUE"), ["crt", "key"]):
            pathlib.Path(made).rename(place / f"ca.{name}")
        assert call(us, by_openssl(tmp_path, "upper", "root")) == 401


def test_a_link_does_not_take_a_third_region_for_the_one_it_calls(tmp_path):
    run("certs", "init", "us", "eu", "ap", "--dir", tmp_path)
    chain, key = certificate(tmp_path, "ap")
    with Guarded(tmp_path, "us") as us, Guarded(tmp_path, "eu", tlsCertificateFilePath=chain, tlsKeyFilePath=key) as eu:
        said = run("join", f"us={us.admin_url}", f"eu={eu.admin_url}", code=1)
        assert "the CA of region ap may not issue certificates for region eu" in said


def test_what_is_revoked_is_cut_off_and_nobody_else(tmp_path):
    run("certs", "init", "us", "eu", "--dir", tmp_path)
    settings = BY_CERTIFICATE | {"tlsCrlFilePath": tmp_path / "ca.crl"}
    with Guarded(tmp_path, "us", **settings) as us, Guarded(tmp_path, "eu", **settings) as eu:
        run("join", f"us={us.admin_url}", f"eu={eu.admin_url}", MERIDIAN_TOKEN=token("root"))
        shown, clients, kept = {name: certificate(tmp_path, f"{name}@us") for name in ("good", "lost")}, [], []
        for name, files in shown.items():
            us.cli(f"namespaces grant-permission demo/orders -r {name}@us -a produce")
            proof = pulsar.AuthenticationTLS(*files)
            clients.append(connect(us.tls_url, authentication=proof, tls_trust_certs_file_path=us.ca))
            kept.append(clients[-1].create_producer(ORDERS, name))

        def publishers():
            stats = us.get("/admin/v2/persistent/demo/orders/t/stats").json()
            return {one["producerName"]: one["address"] for one in stats["publishers"]}

        before = publishers()
        run("certs", "revoke", shown["lost"][0], "--dir", tmp_path)
        eventually(lambda: publishers() == {"good": before["good"]})
        with pytest.raises((requests.exceptions.SSLError, requests.ConnectionError)):
            call(us, shown["lost"])
        assert stands(us) == stands(eu) == 1
        run("certs", "revoke", tmp_path / "regions/eu/ca.crt", "--dir", tmp_path)
        for region in (us, eu):
            eventually(lambda: "revoked" in region.get("/meridian/v1/links").text, within=40)
        kept[0].send(b"x")
        for client in clients:
            client.close()


def test_versions_and_ciphers(tmp_path):
    ciphers = {
        "tlsCiphers": "TLS_CHACHA20_POLY1305_SHA256,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
        "webServiceTlsCiphers": "TLS_AES_128_GCM_SHA256",
    }
    with Guarded(tmp_path, "us", **ciphers) as us, Guarded(tmp_path, "eu", tlsProtocols="TLSv1.3") as eu:
        new, old = context(us.ca), context(us.ca, newest=ssl.TLSVersion.TLSv1_2)
        https = us.settings["webServicePortTls"]
        assert [handshake(*pair)[0] for pair in [(us.tls_port, new), (us.tls_port, old), (https, new)]] == [
            "TLS_CHACHA20_POLY1305_SHA256",
            "ECDHE-ECDSA-AES128-GCM-SHA256",
            "TLS_AES_128_GCM_SHA256",
        ]
        for port in (https, eu.tls_port):
            with pytest.raises(ssl.SSLError):
                handshake(port, old)
    (tmp_path / "wrong").write_text("tlsCiphers=TLS_AES_128_GCM_SHA256,ROT13\n")
    assert 'unknown cipher suite "ROT13"' in run("config", "show", "--config", tmp_path / "wrong", code=1)


@pytest.mark.parametrize(
    "rule",
    [{"brokerClientTlsProtocols": "TLSv1.3"}, {"brokerClientTlsCiphers": "ECDHE-ECDSA-AES256-GCM-SHA384"}],
    ids=["version", "cipher"],
)
def test_a_link_keeps_to_its_own_rules(tmp_path, rule):
    with (
        Guarded(tmp_path, "us", **rule) as us,
        Guarded(tmp_path, "eu", tlsCiphers="ECDHE-ECDSA-AES128-GCM-SHA256") as eu,
    ):
        for region, other in [(us, eu), (eu, us)]:
            region.cli(
                f"clusters create {other.name} --broker-url-secure", other.tls_url, "--tls-trust-certs-filepath", us.ca
            )
            region.cli("tenants update public --allowed-clusters us,eu")
            region.cli("namespaces set-clusters public/default --clusters us,eu")
        eventually(lambda: stands(eu) and "alert" in us.get("/meridian/v1/links").text)
        assert not stands(us)


def test_the_root_is_replaced_under_load_and_nothing_is_lost(tmp_path):
    """The steps of docs/guides/certificates.md#rotate-a-ca."""
    new, trust = tmp_path / "new", tmp_path / "trust.crt"
    run("certs", "init", "us", "eu", "--dir", tmp_path)
    run("certs", "init", "us", "eu", "--dir", new, "--common-name", "Meridian mesh CA 2")
    roots = [(place / "ca.crt").read_text() for place in (tmp_path, new)]
    lists, revoked = [(place / "ca.crl").read_text() for place in (tmp_path, new)], tmp_path / "revoked.crl"
    trust.write_text(roots[0])
    revoked.write_text(lists[0])
    settings = BY_CERTIFICATE | {
        "tlsTrustCertsFilePath": trust,
        "tlsCrlFilePath": revoked,
        "brokerDeduplicationEnabled": True,
    }
    with Guarded(tmp_path, "us", **settings) as us, Guarded(tmp_path, "eu", **settings) as eu:
        run("join", f"us={us.admin_url}", f"eu={eu.admin_url}", MERIDIAN_TOKEN=token("root"))
        us.cli("namespaces grant-permission demo/orders -r app@us -a produce")
        old_app, new_app = certificate(tmp_path, "app@us"), certificate(new, "app@us")

        def takes(region, shown):
            try:
                return requests.get(region.https_url + "/admin/v2/clusters", cert=shown, verify=trust, timeout=20).ok
            except requests.ConnectionError:
                return False

        def publisher():
            return us.get("/admin/v2/persistent/demo/orders/t/stats").json()["publishers"][0]["address"]

        run("certs", "issue", "app@us", "--dir", tmp_path, "--output", tmp_path / "app")
        proof = pulsar.AuthenticationTLS(f"{tmp_path}/app/app@us.crt", f"{tmp_path}/app/app@us.key")
        with Load(us.tls_url, [ORDERS], authentication=proof, tls_trust_certs_file_path=str(trust)) as load:
            address = publisher()
            revoked.write_text("".join(lists))
            trust.write_text("".join(roots))
            eventually(lambda: all(takes(region, shown) for region in (us, eu) for shown in (old_app, new_app)))
            for region in (us, eu):
                run("certs", "renew", tmp_path / f"{region.name}.crt", "--dir", new, "--force")
                eventually(lambda: handshake(region.tls_port, context(new / "ca.crt")))
                load.flows()
            run("certs", "renew", tmp_path / "app/app@us.crt", "--dir", new, "--force")
            assert publisher() == address and stands(us) == stands(eu) == 1
            trust.write_text(roots[1])
            revoked.write_text(lists[1])
            eventually(lambda: all(takes(region, new_app) and not takes(region, old_app) for region in (us, eu)))
            # The connections of the old root end, and are made again with the new files.
            eventually(lambda: publisher() != address and stands(us) > 1, within=60)
            load.flows()
        load.verify(eu.url, authentication=pulsar.AuthenticationToken(token("root")))


def bookie_answers(port, trust, shown):
    """Whether a read, a read that fences, an add and a batch read are refused as unauthorized."""
    one = wire.Wire(port)
    if shown:
        one.socket.sendall(wire.sized(wire.message({1: {1: 3, 2: 9, 3: 1}, 106: b""})))
        one.take(int.from_bytes(one.take(4), "big"))
        one.socket = context(trust, shown).wrap_socket(one.socket, server_hostname="localhost")
    place, key, refused = struct.pack(">qq", 1 << 40, 0), bytes(20), []
    for request in (
        b"\2\2\0\0" + place,
        b"\2\7\0\0" + place + bytes(20),
        b"\2\2\0\1" + place + key,
        b"\2\1\0\0" + key + place + bytes(24),
    ):
        one.socket.sendall(wire.sized(request))
        refused.append(int.from_bytes(one.take(int.from_bytes(one.take(4), "big"))[4:8], "big") == 102)
    one.close()
    return refused


def test_bookies_are_closed_one_by_one_under_load(tmp_path):
    """The steps of docs/guides/certificates.md#secure-the-bookies."""
    run("certs", "init", "--dir", tmp_path)
    own, trust = certificate(tmp_path, "broker"), str(tmp_path / "ca.crt")
    cluster, bookies = Cluster(tmp_path), [f"bookie-{number}" for number in (1, 2, 3)]
    https = dict(zip(bookies, free_ports(3)))

    def roll_bookies(**settings):
        for name in bookies:
            (tmp_path / f"{name}.json").write_text(json.dumps(settings | {"httpServerTlsPort": https[name]}))
            cluster.commands[name] += [f"--config={tmp_path}/{name}.json"]
            starts = cluster.log(name).count(f"bookie {name} is ready")
            cluster.end(name, signal.SIGTERM)
            cluster.start(name)
            eventually(lambda: cluster.log(name).count(f"bookie {name} is ready") > starts)
            load.flows()

    chain, key = certificate(tmp_path, "bookie")
    files = {
        "tlsCertificatePath": chain,
        "tlsKeyStore": key,
        "tlsTrustStore": trust,
        "tlsHostnameVerificationEnabled": True,
        "tlsCrlFilePath": f"{tmp_path}/ca.crl",
        "tlsEnabledProtocols": "TLSv1.3",
    }
    with cluster:
        with Load(cluster.url, [f"persistent://public/default/t{number}" for number in range(4)]) as load:
            roll_bookies(**files)
            settings = json.loads((tmp_path / "broker.json").read_text()) | {
                "bookkeeperTLSClientAuthentication": True,
                "bookkeeperTLSCertificateFilePath": own[0],
                "bookkeeperTLSKeyFilePath": own[1],
                "bookkeeperTLSTrustCertsFilePath": trust,
                "bookkeeper_tlsHostnameVerificationEnabled": True,
            }
            (tmp_path / "broker.json").write_text(json.dumps(settings))
            for broker in (0, 1):
                cluster.end(broker, signal.SIGTERM)
                cluster.start(broker)
                eventually(lambda: cluster.is_healthy(broker), within=60)
            roles = {"authorizedRoles": "broker,bookie", "readOnlyRoles": "backup"}
            roll_bookies(**files, **roles, **BY_CERTIFICATE, tlsClientAuthentication=True)
        load.verify(cluster.url)

        page = (pathlib.Path(__file__).parents[2] / "docs/reference/permissions.md").read_text()
        lines = [line for line in page.splitlines() if line.startswith(("| READ", "| BATCH", "| ADD"))]
        rows = [line.split(" | ")[1:] for line in lines if "_TO_TXN" not in line]
        callers = [None, *(certificate(tmp_path, name) for name in ("shop", "backup", "broker"))]
        found = [bookie_answers(cluster.bookie_ports[0], trust, shown) for shown in callers]
        assert [[cell.startswith("-") for cell in row] for row in rows] == [list(row) for row in zip(*found)]

        url = f"https://localhost:{https['bookie-1']}/api/v1/ledger/list"
        proofs = [{}, {"cert": callers[1]}, {"headers": bearer(token("root"))}]
        assert [requests.get(url, verify=trust, timeout=20, **proof).status_code for proof in proofs] == [401, 403, 200]
        assert run("health", "--bookie", f"--admin-url=http://127.0.0.1:{cluster.http_ports[0]}") == "ok\n"

        with pytest.raises(ssl.SSLError):
            handshake(https["bookie-1"], context(trust, newest=ssl.TLSVersion.TLSv1_2))
        run("certs", "revoke", callers[2][0], "--dir", tmp_path)
        eventually(lambda: all("reloaded certificates" in cluster.log(name) for name in bookies))
        with pytest.raises(OSError):
            bookie_answers(cluster.bookie_ports[0], trust, callers[2])

        # Bookies that show the names of another host get nothing from a broker that connects anew.
        run("certs", "issue", "bookie", "--dir", tmp_path, "--dns", "elsewhere", "--ip", "192.0.2.1")
        eventually(lambda: all(cluster.log(name).count("reloaded certificates") > 1 for name in bookies))
        cluster.end(0, signal.SIGTERM)
        cluster.start(0)
        refusal = 'certificate is not valid for "127.0.0.1"'
        eventually(
            lambda: cluster.call("GET", "brokers/health").status_code >= 500 and refusal in cluster.log(0), within=60
        )


def test_an_etcd_whose_certificate_is_revoked_is_not_believed(tmp_path):
    run("certs", "init", "--dir", tmp_path)
    (chain, key), own, trust = certificate(tmp_path, "etcd"), certificate(tmp_path, "broker"), tmp_path / "ca.crt"
    cluster = Cluster(tmp_path)
    address = f"127.0.0.1:{cluster.etcd_port}"
    cluster.commands["etcd"] = [
        word.replace(f"http://{address}", f"https://{address}") for word in cluster.commands["etcd"]
    ]
    cluster.commands["etcd"] += [
        f"--cert-file={chain}",
        f"--key-file={key}",
        f"--trusted-ca-file={trust}",
        "--client-cert-auth",
    ]
    cluster.start("etcd")
    flags = [
        f"--metadata-store-url=etcd:https://{address}",
        f"--tls-crl={tmp_path}/ca.crl",
        f"--metadata-trust={trust}",
    ]
    flags += [f"--metadata-cert={own[0]}", f"--metadata-key={own[1]}", "--bind-address=127.0.0.1"]
    ports = free_ports(2)
    flags += [f"--pulsar-port={ports[0]}", f"--admin-port={ports[1]}"]
    try:
        eventually(lambda: requests.get(f"https://{address}/health", cert=own, verify=trust, timeout=2).ok, within=60)
        cluster.commands["proxy"] = [cluster.commands[0][0], "proxy", *flags]
        cluster.start("proxy")
        eventually(lambda: requests.get(f"http://127.0.0.1:{ports[1]}/metrics", timeout=2).ok)
        cluster.end("proxy", signal.SIGTERM)
        run("certs", "revoke", chain, "--dir", tmp_path)
        assert "revoked" in run("proxy", *flags, code=1)
    finally:
        cluster.down()


def test_a_proxy_passes_admin_calls_on_over_tls_without_lending_its_certificate(tmp_path):
    chain, key = certificate(tmp_path, "us")
    trust = str(tmp_path / "ca.crt")
    tls, (https, front) = [f"--tls-cert={chain}", f"--tls-key={key}", f"--tls-trust={trust}"], free_ports(2)
    roles = {"proxyRoles": "us", "superUserRoles": "root,us", "webServicePortTls": https}
    cluster = Cluster(tmp_path, brokers=1, **BY_CERTIFICATE | roles)
    cluster.commands[0] += tls
    with cluster:
        cluster.proxy(
            "proxy", *tls, "--tls-with-brokers", f"--admin-tls-port={front}", "--tls-ciphers=TLS_AES_128_GCM_SHA256"
        )
        assert handshake(front, context(trust))[0] == "TLS_AES_128_GCM_SHA256"
        claims = {"X-Original-Principal": "root", "X-Meridian-Proxy": "root"}
        proofs = [{}, {"headers": claims}, {"cert": certificate(tmp_path, "app"), "headers": claims}]
        proofs += [{"cert": certificate(tmp_path, "root")}, {"headers": bearer(token("root"))}]
        url = f"https://localhost:{front}/admin/v2/tenants"
        statuses = [requests.get(url, verify=trust, timeout=20, **proof).status_code for proof in proofs]
        assert statuses == [401, 401, 403, 200, 200]


def test_a_proxy_is_ready_only_when_all_its_ports_listen(tmp_path):
    chain, key = certificate(tmp_path, "us")
    # Many forwarded ports make the start long enough to observe.
    admin, nobody, *others = free_ports(100)
    flags = [f"--{kind}-port={port}" for kind, port in zip(["pulsar", "pulsar-tls", "admin-tls"], others)]
    flags += [f"--forward={port}=127.0.0.1:{nobody}" for port in others[3:]]
    flags += [f"--admin-port={admin}", f"--tls-cert={chain}", f"--tls-key={key}", "--bind-address=127.0.0.1"]

    def is_ready():
        with socket.create_connection(("127.0.0.1", admin), 10) as probe:
            probe.sendall(b"GET /status.html HTTP/1.1\r\nHost: proxy\r\n\r\n")
            return probe.recv(12, socket.MSG_WAITALL) == b"HTTP/1.1 200"

    with Cluster(tmp_path, brokers=1) as cluster:
        cluster.commands["proxy"] = [BINARY, "proxy", "--metadata-store-url", cluster.metadata, *flags]
        for _ in range(5):
            cluster.start("proxy")
            eventually(is_ready, 60, every=0, what="the proxy is ready")
            for port in [others[2], *reversed(others)]:
                socket.create_connection(("127.0.0.1", port), 10).close()
            cluster.end("proxy", signal.SIGKILL)
