"""Authentication and authorization with real clients. Those in Java, and Apache Pulsar, take part if PULSAR_HOME is set."""

import hmac
import json
import os
import shutil
import subprocess
import time

import pulsar
import pytest
import requests

from guarded import PLUGIN, PROVIDER, SECRET, USERS, Guarded, Issuer, bearer, certificate, signed, token, with_tokens
from load import Load, connect
from meridian import BINARY, Region, eventually, free_ports
from processes import Cluster, run

TOPICS = "/admin/v2/persistent/public/default"
METHODS = ["token", "basic", "tls", "oauth2"]
PULSAR = os.environ.get("PULSAR_HOME", "") + "/bin/pulsar"
needs_pulsar = pytest.mark.skipif(
    "PULSAR_HOME" not in os.environ or not shutil.which("java"), reason="PULSAR_HOME is not set, or there is no Java"
)


@pytest.fixture(scope="module")
def home(tmp_path_factory):
    return tmp_path_factory.mktemp("access")


@pytest.fixture(scope="module")
def issuer(home):
    with Issuer(home) as issuer:
        yield issuer
        issuer.shutdown()


@pytest.fixture(scope="module")
def us(home, issuer):
    (home / "users").write_text(USERS)
    settings = with_tokens() | {
        "authenticationProviders": f"{PROVIDER}Token,{PROVIDER}Tls,{PROVIDER}Basic,openid",
        "basicAuthConf": f"file://{home}/users",
        "openIDAllowedTokenIssuers": issuer.url,
        "openIDAllowedAudiences": "mesh",
        "openIDRequireIssuersUseHttps": False,
        "openIDKeyIdCacheMissRefreshSeconds": 0,
        "authenticationRefreshCheckSeconds": 3,
        "replicatorRoles": "eu=app",
    }
    with Guarded(home, "us", **settings) as us:
        us.cli("namespaces grant-permission public/default --role app --actions produce,consume")
        yield us


@pytest.fixture(scope="module")
def eu(home, us):
    with Guarded(home, "eu") as eu:
        eu.cli("clusters create us --broker-url-secure", us.tls_url, "--tls-trust-certs-filepath", us.ca)
        share(eu, "us")
        yield eu


@pytest.fixture(scope="module")
def plugins(home, issuer):
    """Each way to be `app`, as Java's clients are told it."""
    return {
        "token": (f"{PLUGIN}AuthenticationToken", f"token:{token('app')}"),
        "basic": (f"{PLUGIN}AuthenticationBasic", '{"userId":"app","password":"secret"}'),
        "tls": (f"{PLUGIN}AuthenticationTls", "tlsCertFile:{},tlsKeyFile:{}".format(*certificate(home, "app"))),
        "oauth2": (f"{PLUGIN}oauth2.AuthenticationOAuth2", issuer.parameters),
    }


def share(region, other):
    region.cli(f"tenants update public --allowed-clusters {region.name},{other}")
    region.cli(f"namespaces set-clusters public/default --clusters {region.name},{other}")


def read(region, topic):
    return run(
        "consume",
        topic,
        "--from=earliest",
        "-n",
        1,
        "--timeout=30",
        "--service-url",
        region.url,
        MERIDIAN_TOKEN=token("root"),
    ).strip()


def java(*arguments, **variables):
    ended = subprocess.run(
        [PULSAR, *map(str, arguments)], capture_output=True, text=True, timeout=120, env=os.environ | variables
    )
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


@pytest.mark.parametrize("method", METHODS)
def test_the_python_client_and_the_command_line_prove_a_role(us, home, issuer, plugins, method, topic):
    proof = {
        "token": lambda: pulsar.AuthenticationToken(token("app")),
        "basic": lambda: pulsar.AuthenticationBasic("app", "secret"),
        "tls": lambda: pulsar.AuthenticationTLS(*certificate(home, "app")),
        "oauth2": lambda: pulsar.AuthenticationOauth2(
            json.dumps({"issuer_url": issuer.url, "private_key": str(issuer.client), "audience": "mesh"})
        ),
    }[method]()
    client = connect(us.tls_url, authentication=proof, tls_trust_certs_file_path=us.ca)
    client.create_producer(topic).send(b"x")
    with pytest.raises(pulsar.AuthorizationError):
        client.create_producer("public/other/t")
    client.close()
    who = dict(zip(["MERIDIAN_AUTH_PLUGIN", "MERIDIAN_AUTH_PARAMS"], plugins[method]), MERIDIAN_TLS_TRUST=us.ca)
    assert run("consume", topic, "--from=earliest", "-n", 1, "--service-url", us.tls_url, **who) == "x\n"
    assert "Role app may not operate" in run("tenants", "list", "--admin-url", us.https_url, code=1, **who)


def test_wrong_credentials_are_refused_and_recorded(us, issuer):
    for wrong in [
        "x",
        token("root", -1),
        token("root", secret=SECRET[::-1]),
        issuer.token(aud="x"),
        issuer.token(iss=issuer.url + "/x"),
    ]:
        assert us.get(TOPICS, wrong).status_code == 401
    pairs = [("root", "secret"), ("root", "wrong"), ("app", "wrong"), ("nobody", "secret"), None]
    assert [requests.get(us.admin_url + TOPICS, auth=pair, timeout=20).status_code for pair in pairs] == [200] + [
        401
    ] * 4
    assert "requires credentials" in run("produce", "t", "x", "--service-url", us.url, code=1)
    eventually(
        lambda: us.audited(
            detail="Authentication failed: the token has expired", outcome="refused", address="127.0.0.1"
        )
    )
    assert us.audited(role="root", outcome="allowed", detail="HTTP 204: produce,consume")


def test_where_roles_come_from_and_closed_metrics(tmp_path):
    rules = {"tokenAuthClaim": "role", "tlsRoleSource": "DNS", "authenticateMetricsEndpoint": True}
    settings = with_tokens() | rules | {"authenticationProviders": "token,tls", "superUserRoles": "root,boss.example"}
    with Guarded(tmp_path, "us", **settings) as us:
        by_claim = signed({"alg": "HS256"}, {"role": "root"}, lambda text: hmac.digest(SECRET, text, "sha256"))
        assert [us.get(TOPICS, proof).status_code for proof in (by_claim, token("root"))] == [200, 401]
        assert [us.get("/metrics", proof).status_code for proof in (by_claim, "none")] == [200, 401]
        run("certs", "issue", "app", "--dir", tmp_path, "--dns", "boss.example")
        shown = [(f"{tmp_path}/app.crt", f"{tmp_path}/app.key"), certificate(tmp_path, "root")]
        answers = [requests.get(us.https_url + TOPICS, cert=one, verify=us.ca, timeout=20) for one in shown]
        assert [answer.status_code for answer in answers] == [200, 403]


def test_a_tenant_cannot_choose_its_bookies(us):
    us.cli("tenants create own --admin-roles owner")
    url, owner = f"{us.admin_url}/admin/v2/namespaces/own/n", bearer(token("owner"))
    bodies = [{"bookieAffinityGroup": {"bookkeeperAffinityGroupPrimary": "g"}}, {}]
    assert [requests.put(url, json=body, headers=owner, timeout=20).status_code for body in bodies] == [403, 204]


def test_a_tenant_cannot_enable_relays_or_order_a_refill(us):
    us.cli("tenants create relaying --admin-roles owner")
    url, owner = f"{us.admin_url}/admin/v2/namespaces/relaying/n", bearer(token("owner"))
    relay = {"links": {"us": ["eu"], "eu": ["us"]}}
    refill = {"id": 1, "purpose": "refill", "region": "eu", "sources": ["us"], "lostRegions": []}
    refill |= {"holdsProducers": True, "bytesPerSecond": 0}
    bodies = [{"relay": relay}, {"meridian_refill": refill}]
    assert [requests.put(url, json=body, headers=owner, timeout=20).status_code for body in bodies] == [403, 204]
    for path, body in [("relay", relay), ("refill", refill)]:
        assert requests.post(f"{url}/{path}", json=body, headers=owner, timeout=20).status_code == 403
        assert requests.delete(f"{url}/{path}", headers=owner, timeout=20).status_code == 403
    assert not {"relay", "meridian_refill"} & requests.get(url, headers=owner, timeout=20).json().keys()


def test_an_issuers_keys_are_kept_until_it_has_a_new_one(us, issuer):
    old = issuer.token()
    assert all(us.get(TOPICS, old).ok for _ in range(5)) and issuer.fetches == 1
    issuer.rotate()
    eventually(lambda: us.get(TOPICS, issuer.token()).ok)
    assert issuer.fetches == 2 and us.get(TOPICS, old).status_code == 401


def test_a_connection_lives_as_long_as_it_has_fresh_tokens(us):
    given, ends = [], time.time() + 3

    def supplier():
        given.append(token("app", 3))
        return given[-1]

    def publishers():
        return {one["producerName"]: one["address"] for one in us.get(f"{TOPICS}/expiry/stats").json()["publishers"]}

    clients = [
        connect(us.url, authentication=pulsar.AuthenticationToken(proof)) for proof in (supplier, token("app", 3))
    ]
    producers = [client.create_producer("expiry", name) for client, name in zip(clients, ["fresh", "stale"])]
    address = publishers()["fresh"]
    eventually(lambda: "stale" not in publishers())
    assert time.time() < ends + 6  # The refresh period is 3 s.
    eventually(lambda: len(set(given)) >= 3)
    producers[0].send(b"x")
    assert publishers() == {"fresh": address}
    for client in clients:
        client.close()


def test_a_grant_that_ends_sends_its_clients_away(us):
    def present():
        stats = us.get(f"{TOPICS}/revoked/stats").json()
        return len(stats["publishers"]), len(stats["subscriptions"]["s"]["consumers"])

    us.cli("topics grant-permission revoked -r guest -a produce,consume")
    client = connect(us.url, authentication=pulsar.AuthenticationToken(token("guest")))
    _kept = client.create_producer("revoked"), client.subscribe("revoked", "s")
    assert present() == (1, 1)
    us.cli("namespaces grant-subscription-permission public/default -s s --roles app")
    eventually(lambda: present() == (1, 0))
    us.cli("topics revoke-permission revoked -r guest")
    eventually(lambda: present() == (0, 0))
    client.close()
    us.cli("topics grant-permission revoked -r guest -a produce")
    us.cli("topics delete revoked --force")
    assert "guest" not in us.cli("namespaces policies public/default")
    us.cli("namespaces revoke-subscription-permission public/default -s s -r app")
    assert json.loads(us.cli("namespaces subscription-permission public/default --json")) == {}


@pytest.mark.parametrize("method", METHODS)
def test_a_link_says_what_it_lacks_and_then_proves_its_role(us, eu, plugins, method, topic):
    eu.cli("clusters update us --auth-plugin", "")
    eventually(lambda: "requires credentials" in eu.get("/meridian/v1/links").text)
    run("produce", topic, method, "--service-url", eu.url)
    eu.cli("clusters update us --auth-plugin", plugins[method][0], "--auth-parameters", plugins[method][1])
    assert read(us, topic) == method


def test_a_role_that_stands_for_no_region_cannot_replicate(us, eu, topic):
    eu.cli("clusters update us --auth-plugin token --auth-parameters", token("root"))
    run("produce", topic, "x", "--service-url", eu.url)
    eventually(lambda: us.audited(role="root", outcome="refused", what="replicate into " + topic.split("//")[1]))


def test_a_link_reads_its_file_again_when_it_is_challenged(us, eu, home):
    first = token("app", 6)
    (home / "link.token").write_text(first)
    eu.cli(f"clusters update us --auth-plugin token --auth-parameters file://{home}/link.token")
    run("produce", "challenged", "x", "--service-url", eu.url)
    assert read(us, "challenged") == "x"
    (home / "link.token").write_text(token("app") + "\r\n")
    connections = eu.text("log").count("link established")
    eventually(lambda: us.get(TOPICS, first).status_code == 401)
    run("produce", "answered", "y", "--service-url", eu.url)
    assert read(us, "answered") == "y" and eu.text("log").count("link established") == connections


def test_a_refusal_for_residency_is_recorded(us, eu, plugins):
    eu.cli("clusters update us --auth-plugin token --auth-parameters", plugins["token"][1])
    us.cli("namespaces create public/home")
    us.cli("namespaces grant-permission public/home -r app -a produce")
    us.cli("namespaces set-residency-deny public/home --clusters us")
    eu.cli("namespaces create public/home --clusters us,eu")
    run("produce", "public/home/t", "x", "--service-url", eu.url)
    lines = eventually(lambda: us.audited(role="app", outcome="refused", what="replicate into public/home/t"))
    assert "residencyDeny" in lines[0]["detail"]


def test_doctor_and_perf_prove_a_role(us, topic):
    who = {"MERIDIAN_TOKEN": token("root"), "MERIDIAN_TLS_TRUST": us.ca}
    for admin, service in [(us.admin_url, us.url), (us.https_url, us.tls_url)]:
        ended = subprocess.run(
            [BINARY, "doctor", "--admin-url", admin], env=os.environ | who, capture_output=True, text=True
        )
        line = next(line for line in ended.stdout.splitlines() if "names and ports" in line)
        assert line.startswith("ok") and service in line
    load = ["--rate=100", "--duration=1s", "--warmup=0s", "--no-limits"]
    run("perf", "replicate", topic, "--source-url", us.url, "--destination-url", us.tls_url, *load, **who)


def test_secrets_do_not_come_back(us, eu, topic):
    secret = token("app")
    eu.cli("clusters update us --auth-plugin token --auth-parameters", secret)
    eu.cli("clusters update us --url", us.admin_url)
    run("produce", topic, "x", "--service-url", eu.url)
    assert read(us, topic) == "x"
    shown = eu.cli("clusters get us") + us.get("/admin/v2/brokers/configuration/runtime").text
    shown += run("config", "show", "--config", us.directory / "conf")
    shown += "".join(region.text(name) for region in (us, eu) for name in ("log", "audit"))
    assert "eyJ" not in shown and us.settings["tokenSecretKey"][-20:] not in shown


def test_a_running_mesh_is_closed_and_its_key_replaced_without_an_outage(tmp_path):
    with Guarded(tmp_path, "us") as us, Guarded(tmp_path, "eu") as eu:
        run("join", f"us={us.admin_url}", f"eu={eu.admin_url}")
        new = SECRET[::-1]
        proof = pulsar.AuthenticationToken(token("app", secret=new))
        stranger = connect(us.url)
        _kept = stranger.create_producer("t")
        with Load(us.url, ["persistent://demo/orders/t"], authentication=proof) as load:
            for region, role in [(us, "app"), (eu, "us")]:
                region.change(
                    **with_tokens(SECRET, new) | {"accessLogOnly": True, "authenticationProviders": "token,tls"}
                )
                eventually(lambda: region.audited(role=role, outcome="would be refused"))
                region.cli(f"namespaces grant-permission demo/orders -r {role} -a produce")
            assert us.get(f"{TOPICS}/t/stats").json()["publishers"]
            for region in (us, eu):
                region.change(accessLogOnly=False)
            eventually(lambda: us.get(f"{TOPICS}/t/stats").json()["publishers"] == [])
            stranger.close()
            us.change(tokenSecretKey=with_tokens(new)["tokenSecretKey"])
            assert us.get(TOPICS).status_code == 401
            load.flows()
        load.verify(eu.url, authentication=pulsar.AuthenticationToken(token("root")))
        assert not us.audited(role="app", outcome="refused") and not eu.audited(outcome="refused")


def test_a_bookie_and_a_proxy_that_are_open_say_so(tmp_path):
    cluster = Cluster(tmp_path, brokers=1)
    cluster.commands["bookie-1"] += ["--bind-address=0.0.0.0"]
    cluster.commands["bookie-2"] += ["--bind-address=0.0.0.0", "--insecure"]
    with cluster:
        said = [[words in cluster.log(f"bookie-{n}") for words in ("IS OPEN", "--insecure")] for n in (1, 2, 3)]
        assert said == [[True, True], [True, False], [False, False]]
        cluster.proxy("proxy", "--bind-address=0.0.0.0")
        eventually(lambda: "THIS PROXY IS OPEN" in cluster.log("proxy"))


def test_brokers_and_a_proxy_pass_on_who_asks(tmp_path):
    chain, key = certificate(tmp_path, "us")
    tls = [f"--tls-cert={chain}", f"--tls-key={key}", f"--tls-trust={tmp_path}/ca.crt"]
    own = {"brokerClientAuthenticationPlugin": "token", "brokerClientAuthenticationParameters": token("root")}
    cluster = Cluster(
        tmp_path,
        **with_tokens()
        | own
        | {"authenticationProviders": "token,tls", "proxyRoles": "us", "superUserRoles": "root,us"},
    )
    for broker in (0, 1):
        cluster.commands[broker] += tls
    with cluster:
        _, port, admin = cluster.proxy("proxy", *tls, "--tls-with-brokers")
        cluster.admin("PUT", f"{TOPICS}/p/partitions", 8, headers=bearer(token("root")))
        produce = ["produce", "p", "x", f"--service-url=pulsar+ssl://localhost:{port}", tls[2]]
        shown = {
            name: "--tls-cert={} --tls-key={}".format(*certificate(tmp_path, name)).split() for name in ("app", "root")
        }
        assert "requires credentials" in run(*produce, code=1)
        assert "Role app, through the proxy us, may not" in run(*produce, *shown["app"], code=1)
        run(*produce, *shown["root"])
        run(*produce, *shown["app"], MERIDIAN_TOKEN=token("root"))
        url = f"http://127.0.0.1:{admin}{TOPICS}/p/partitioned-stats"
        assert requests.get(url, timeout=20).status_code == 401
        assert requests.get(url, headers=bearer(token("root")), timeout=20).json()["msgInCounter"] == 2


@needs_pulsar
@pytest.mark.parametrize("method", METHODS)
def test_javas_client_and_admin_prove_a_role(us, plugins, method, topic):
    who = ["--auth-plugin", plugins[method][0], "--auth-params", plugins[method][1]]
    java("client", "--url", us.tls_url, "--tlsTrustCertsFilePath", us.ca, *who, "produce", topic, "-m", "x")
    assert '"msgInCounter" : 1' in java(
        "admin", "--admin-url", us.https_url, "--tls-trust-cert-path", us.ca, *who, "topics", "stats", topic
    )


@needs_pulsar
def test_javas_client_answers_a_challenge_from_its_supplier(us, tmp_path):
    file, given = tmp_path / "token", []

    def renew(life=6):
        given.append(token("app", life))
        (tmp_path / "next").write_text(given[-1])
        os.replace(tmp_path / "next", file)
        return us.get(f"{TOPICS}/supplied/stats").json()["subscriptions"]["s"]["consumers"]

    us.cli("topics create-subscription supplied -s s")
    renew()
    who = ["--auth-plugin", f"{PLUGIN}AuthenticationToken", "--auth-params", f"file://{file}"]
    command = [PULSAR, "client", "--url", us.url, *who, "consume", "supplied", "-s", "s"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as client:
        try:
            address = eventually(renew, within=90, every=0.2)[0]["address"]
            for _ in range(2):
                last = given[-1]
                eventually(lambda: renew() and us.get(TOPICS, last).status_code == 401, every=0.2)
            assert [one["address"] for one in renew(3600)] == [address]
            run("produce", "supplied", "still here", "--service-url", us.url, MERIDIAN_TOKEN=token("root"))
            assert "still here" in client.communicate(timeout=60)[0]
        finally:
            client.kill()


@needs_pulsar
def test_javas_client_and_admin_follow_redirects_between_brokers(tmp_path, plugins):
    own = {"brokerClientAuthenticationPlugin": "token", "brokerClientAuthenticationParameters": token("root")}
    who = ["--auth-plugin", plugins["token"][0], "--auth-params", f"token:{token('root')}"]
    with Cluster(tmp_path, **with_tokens() | own) as cluster:
        root = {"headers": bearer(token("root"))}
        cluster.admin("PUT", "namespaces/public/fresh", {"bundles": {"numBundles": 16}}, **root)
        cluster.admin("PUT", "persistent/public/fresh/p/partitions", 16, **root)
        java(
            "client", "--url", f"pulsar://127.0.0.1:{cluster.ports[0][0]}", *who, "produce", "public/fresh/p", "-m", "x"
        )
        stats = cluster.admin("GET", "persistent/public/fresh/p/partitioned-stats", **root)
        far = next(name for name, one in stats["partitions"].items() if cluster.names[1] in one["ownerBroker"])
        assert stats["msgInCounter"] == 1
        assert cluster.names[1] in java(
            "admin", "--admin-url", f"http://{cluster.names[0]}", *who, "topics", "stats", far
        )


@needs_pulsar
@pytest.mark.parametrize("algorithm", ["RS256", "ES512"])
def test_keys_and_tokens_are_pulsars(tmp_path, algorithm):
    tools = [
        lambda *a: run("tokens", *a),
        lambda *a: java("org.apache.pulsar.utils.auth.tokens.TokensCliUtils", *a, "-a", algorithm),
    ]
    private, public, file = (tmp_path / name for name in ("private", "public", "token"))
    tools[0]("create-key-pair", "-a", algorithm, "--output-private-key", private, "--output-public-key", public)
    for maker, checker in (tools, tools[::-1]):
        file.write_text(maker("create", "--private-key", f"file://{private}", "-s", "someone", "-e", "1h").strip())
        assert "someone" in checker("validate", "--public-key", f"file://{public}", "-f", file)


@needs_pulsar
def test_links_to_and_from_an_apache_pulsar_that_wants_tokens(tmp_path, plugins):
    far = Region(tmp_path / "java", "java")
    settings = with_tokens() | {
        "clusterName": "java",
        "bindAddress": "127.0.0.1",
        "advertisedAddress": "127.0.0.1",
        "brokerServicePort": far.pulsar_port,
        "webServicePort": far.admin_port,
        "brokerClientAuthenticationPlugin": plugins["token"][0],
        "brokerClientAuthenticationParameters": f"token:{token('root')}",
        "managedLedgerDefaultEnsembleSize": 1,
        "managedLedgerDefaultWriteQuorum": 1,
        "managedLedgerDefaultAckQuorum": 1,
    }
    (tmp_path / "java.conf").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    flags = f"-nfw -nss -a 127.0.0.1 --bookkeeper-port {free_ports(1)[0]}".split()
    far.process = subprocess.Popen([PULSAR, "standalone", "-c", tmp_path / "java.conf", *flags], cwd=far.directory)
    far.cli = Guarded.cli.__get__(far)
    try:
        with Guarded(tmp_path, "us", **with_tokens(), replicatorRoles="java=app") as us:
            eventually(lambda: far.cli("namespaces policies public/default"), within=120, every=1)
            for region, other in [(us, far), (far, us)]:
                region.cli("namespaces grant-permission public/default -r app -a produce")
                region.cli("topics create from-java")
                region.cli(
                    f"clusters create {other.name} --url {other.admin_url} --broker-url {other.url}",
                    "--auth-plugin",
                    plugins["token"][0],
                    "--auth-parameters",
                    plugins["token"][1],
                )
                share(region, other.name)
            for region, other in [(us, far), (far, us)]:
                run("produce", f"from-{region.name}", "x", "--service-url", region.url, MERIDIAN_TOKEN=token("app"))
                assert read(other, f"from-{region.name}") == "x"
    finally:
        far.kill()
