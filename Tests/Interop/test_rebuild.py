"""A region's public address, and a rebuilt region that stays closed to clients until it is refilled."""

import contextlib
import json
import shutil
import socket

import pulsar
import pytest
import requests

import wire
from meridian import eventually, free_ports
from processes import Cluster, run
from sites import KeyedSite, Sites

LOGGER = pulsar.ConsoleLogger(pulsar.LoggerLevel.Error)


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def start(site, *flags):
    """Only the public address has the name `localhost`."""
    site.start(f"--public-urls=pulsar://localhost:{site.pulsar_port},pulsar+ssl://localhost:{site.tls_port}", *flags)


@pytest.fixture
def sites(tmp_path):
    sites = Sites(tmp_path, kind=KeyedSite)
    try:
        for site in sites.all:
            start(site)
        yield sites
    finally:
        sites.__exit__()


def test_clients_stay_away_from_a_rebuilt_region_until_its_last_refill(sites, tmp_path):
    us, eu, topic = sites.us, sites.eu, "acme/orders/created"

    def cli(line, code=0):
        return sites.run(*line.split(), code=code)

    def polled(site, namespace):
        return site.call("GET", f"/meridian/v1/namespaces/{namespace}/failover/service-url")

    for namespace in ("acme/orders", "acme/logs"):
        cli(f"replication enable {namespace} --regions us,eu --retention 1d --subscriptions --share-credentials")
    cli("namespaces grant-permission acme/orders --role shop --actions produce,consume --context eu")
    assert polled(us, "acme/orders").json() == {"serviceUrl": f"pulsar://localhost:{us.pulsar_port}"}
    # Pulsar's migration call names no address.
    us.admin("POST", "namespaces/acme/orders/migration", True)
    assert polled(us, "acme/orders").json() == {"serviceUrl": f"pulsar://localhost:{eu.pulsar_port}"}
    # The standby asks the active region on behalf of an HTTP client. Go cannot be told to keep its address.
    public = f"pulsar://localhost:{eu.pulsar_port}"
    owner = us.call("GET", f"/lookup/v2/topic/persistent/{topic}")
    assert owner.json()["brokerUrl"] == public and "127.0.0.1" not in owner.text
    with contextlib.closing(wire.Wire(eu.pulsar_port)) as raw:
        raw.ask(wire.frame(wire.CONNECT, {1: "Pulsar Go v0.14.0", 3: eu.token("shop"), 4: 20, 5: "token"}))
        assert public.encode() in raw.ask(wire.frame(wire.LOOKUP, {1: f"persistent://{topic}", 2: 1}))[1]
    trust = tmp_path / "all.crt"
    both = json.loads(
        run("failover", "client-config", "acme/orders", "--json", "--trust-file", trust, **sites.environment)
    )
    assert "127.0.0.1" not in both["serviceUrl"]

    us.kill()
    shutil.rmtree(us.directory / "data")
    start(us, "--closed")
    us.kill()
    start(us)
    assert not listens(us.pulsar_port)
    assert polled(us, "acme/orders").status_code == 503
    lookup = requests.get(f"{us.admin_url}/lookup/v2/topic/persistent/{topic}", headers={"User-Agent": "Pulsar-CPP"})
    assert lookup.status_code == 503
    assert "closed to clients" in cli("doctor --context us", 1)

    # Links need the TLS port, so it is open. There, `us` knows one token but no grant, and does not know the other token.
    tokens = [pulsar.AuthenticationToken(site.token("shop")) for site in sites.all]
    primary, secondary = (pulsar.ServiceInfo(site.url, tokens[0]) for site in sites.all)
    clients = [pulsar.Client(pulsar.AutoClusterFailover(primary, [secondary], check_interval_ms=100), logger=LOGGER)]
    clients += [
        pulsar.Client(both["serviceUrl"], t, tls_trust_certs_file_path=str(trust), logger=LOGGER) for t in tokens
    ]
    eventually(lambda: clients[0].get_service_info().service_url == eu.url)

    def publish(payload):
        for client in clients:
            client.create_producer(topic).send(payload)

    publish(b"empty")
    output = cli("replication refill acme/orders --region us --yes")
    assert "acme/logs is not refilled" in output and not listens(us.pulsar_port)
    assert "does not copy backup and protection" in output
    assert "us is closed to clients" in cli("failover plan acme/orders --to us", 1)
    refusal = cli("replication open --region us", 1)
    assert "--yes" in refusal and "kept old values" in refusal
    publish(b"half")
    assert "stays closed" in cli("replication refill acme/logs --region us --yes --keep-closed")
    assert "us is now open" in cli("replication refill acme/logs --region us --yes")
    eventually(lambda: clients[0].get_service_info().service_url == us.url)
    publish(b"open")
    for client in clients:
        client.close()

    eventually(lambda: cli("failover run acme/orders --to us --yes"), every=1)
    assert polled(eu, "acme/orders").json() == {"serviceUrl": f"pulsar://localhost:{us.pulsar_port}"}
    us.kill()
    start(us, "--closed")
    stored = run("consume", topic, "--from", "earliest", "-n", 9, "--context", "us", **sites.environment)
    assert stored.split() == ["empty"] * 3 + ["half"] * 3 + ["open"] * 3


def test_brokers_and_proxies_listen_only_for_links_until_the_region_opens(tmp_path):
    cluster = Cluster(tmp_path, startClosed=True)
    link_ports = free_ports(2)
    for broker, port in enumerate(link_ports):
        mesh = f"mesh:pulsar+ssl://127.0.0.1:{port}"
        own = f"internal:pulsar://127.0.0.1:{cluster.ports[broker][0]},world:pulsar://localhost:{cluster.ports[broker][0]}"
        cluster.commands[broker] += [f"--bind-addresses={mesh}", f"--advertised-listeners={own},{mesh}"]
        cluster.commands[broker] += [f"--public-urls={cluster.url.replace('127.0.0.1', 'localhost')}"]
    with cluster:
        proxy, _, admin = cluster.proxy("proxy")
        client_ports = [proxy, *cluster.ports[0][:2], *cluster.ports[1][:2]]
        assert all(map(listens, link_ports)) and not any(map(listens, client_ports))
        assert "is now open" in cluster.cli("replication", "open", "--region", "us", "--yes")
        eventually(lambda: all(map(listens, client_ports)))
        run("produce", "t", "a", "--service-url", f"pulsar://127.0.0.1:{proxy}")
        assert "already open" in cluster.cli("replication", "open", "--region", "us")

        # An HTTP lookup through the proxy returns the owner's listener on the public host, unless it comes from inside.
        lookup = f"http://127.0.0.1:{admin}/lookup/v2/topic/persistent/public/default/t"
        owner = cluster.ports[cluster.owner("persistent://public/default/t")][0]
        for host in ("localhost", "127.0.0.1"):
            answer = requests.get(lookup, headers={"Host": f"{host}:{admin}"}, timeout=30)
            assert answer.json()["brokerUrl"] == f"pulsar://{host}:{owner}"
        with contextlib.closing(pulsar.Client(f"http://localhost:{admin}", logger=LOGGER)) as client:
            for number in range(8):
                client.create_producer(f"t{number}").send(b"a")
