"""`meridian replication refill` and the collection of a forced failover, between sites with separate credentials."""

import json
import os
import shutil
import signal
import subprocess

import pulsar
import pytest
import requests
from guarded import bearer
from meridian import BINARY, Mesh, eventually, quiet
from ports import PortBlock
from sites import Sites

TOPIC = "persistent://acme/orders/t"


def cli(sites, line, code=0):
    output = sites.run(*line.split(), code=code)
    print(f"$ meridian {line}\n{output}")
    return output


def entries(site):
    return site.admin("GET", "persistent/acme/orders/t/internalStats")["numberOfEntries"]


def publish(site, numbers):
    client = site.client("shop")
    producer = client.create_producer(TOPIC, schema=pulsar.schema.StringSchema())
    for number in numbers:
        producer.send(str(number))
    client.close()


def consume(site, count):
    client = site.client("shop")
    consumer = client.subscribe(TOPIC, "billing", initial_position=pulsar.InitialPosition.Earliest)
    messages = [consumer.receive(20_000) for _ in range(count)]
    for message in messages:
        consumer.acknowledge(message)
    client.close()
    return [int(message.data()) for message in messages]


def enable(sites):
    names = ",".join(site.name for site in sites.all)
    cli(sites, f"replication enable acme/orders --regions {names} --retention 1d --subscriptions")
    for site in sites.all:
        site.admin("POST", "namespaces/acme/orders/permissions/shop", ["produce", "consume"])


def test_a_lost_region_is_failed_over_rebuilt_and_refilled(tmp_path):
    with Sites(tmp_path, ("us", "eu", "ap")) as sites:
        us, eu, ap = sites.all
        enable(sites)
        cli(sites, "failover run acme/orders --to us --yes")
        eu.admin("POST", "tenants/acme", {"adminRoles": ["boss"], "allowedClusters": ["us", "eu", "ap"]})
        eu.admin("POST", "persistent/acme/orders/empty/replication", ["us", "eu"])
        eu.admin("PUT", "persistent/acme/orders/empty/partitions", 2)
        eu.admin("POST", "persistent/acme/orders/empty/maxProducers", 7)
        eu.admin("POST", "persistent/acme/orders/empty/maxConsumers?isGlobal=true", 9)
        publish(us, range(10))
        consume(us, 4)
        eventually(
            lambda: eu.admin("GET", "persistent/acme/orders/t/stats")["subscriptions"]["billing"]["msgBacklog"] == 6
        )
        eu.stop()
        publish(us, range(10, 20))
        eventually(lambda: entries(ap) == 20)
        us.kill()
        eu.start()
        assert "Not collected" not in cli(sites, "failover run acme/orders --to eu --force --yes --ignore-problems")
        assert entries(eu) == 20
        publish(eu, range(20, 25))
        assert "--lost us" in cli(sites, "replication refill acme/orders --region ap --yes", 1)
        cli(sites, "replication refill acme/orders --region ap --lost us --allow-producers --yes")

        shutil.rmtree(us.directory / "data")
        us.start()
        refill = "replication refill acme/orders --region us --from eu"
        assert "add --yes" in cli(sites, refill, 1)
        assert us.call("GET", "tenants/acme").status_code == 404
        assert "meridian verify acme/orders" in cli(sites, f"{refill} --yes")
        assert us.admin("GET", "persistent/acme/orders/empty/maxConsumers?isGlobal=true") == 9
        assert entries(us) == 25
        assert us.admin("GET", "tenants/acme")["adminRoles"] == ["boss"]
        assert us.admin("GET", "persistent/acme/orders/empty/partitions")["partitions"] == 2
        assert us.admin("GET", "persistent/acme/orders/empty/maxProducers") == 7
        assert us.admin("GET", "persistent/acme/orders/empty/replication") == ["us", "eu"]
        status = json.loads(cli(sites, "replication status acme/orders --json"))
        assert status["differences"] == status["notices"] == []
        cli(sites, "failover run acme/orders --to us --yes")
        assert consume(us, 21) == list(range(4, 25))
        cli(sites, "verify acme/orders")
        cli(sites, "lag --until-ok --max-wait 30s")
        assert "Nothing to accept" in cli(sites, "accept-loss us --confirm us")
        cli(sites, "accept-loss mars --confirm mars", 1)


def test_one_topic_is_held_cancelled_and_replaced(tmp_path):
    with Sites(tmp_path) as sites:
        us, eu = sites.all
        enable(sites)
        publish(us, range(10))
        publish(eu, range(10, 20))
        eventually(lambda: entries(us) == entries(eu) == 20)
        us.admin("DELETE", "persistent/acme/orders/t?force=true")
        publish(us, [20])
        refill = f"replication refill {TOPIC} --region us"
        assert "--replace" in cli(sites, f"{refill} --yes", 1)
        assert "no other region has a copy" in cli(sites, "replication refill acme/orders/typo --region us", 1)

        # The order that an interrupted command leaves.
        order = {"id": 1, "purpose": "refill", "region": "us", "sources": ["eu"], "lostRegions": [], "topic": TOPIC}
        order |= {"holdsProducers": True, "bytesPerSecond": 0, "stage": "creating"}
        client = pulsar.Client(us.url, pulsar.AuthenticationToken(us.token("shop")), logger=quiet())
        producer = client.create_producer(TOPIC, send_timeout_millis=1000)
        us.admin("POST", "/meridian/v1/namespaces/acme/orders/refill", order)
        with pytest.raises(pulsar.Timeout):
            producer.send(b"held")
        client.close()
        assert "us refuses producers" in cli(sites, "replication status acme/orders")
        assert "in progress" in cli(sites, "replication refill acme/orders --region eu --yes", 1)
        for result in ("cancelled", "notRunning"):
            notice, report = cli(sites, f"{refill} --cancel --json").split("\n", 1)
            assert notice.startswith("Regions to change: ") and json.loads(report)["result"] == result

        us.admin("POST", "tenants/acme", {"adminRoles": ["boss"], "allowedClusters": ["us", "eu"]})
        url, boss = f"{us.admin_url}/admin/v2/namespaces/acme/own", bearer(us.token("boss"))
        assert requests.put(url, json={"meridian_refill": order}, headers=boss, timeout=30).status_code in (401, 403)

        cli(sites, f"{refill} --replace --yes")
        publish(us, [21])
        assert sorted(consume(us, 22)) == list(range(22))
        cli(sites, "verify acme/orders")

        us.kill()
        cli(sites, "leave us --from eu --force")
        shutil.rmtree(us.directory / "data")
        us.start()
        assert "replication enable" in cli(sites, "replication refill acme/orders --region us --yes")
        assert entries(us) == 12
        enable(sites)
        cli(sites, "verify acme/orders")


def test_a_cancelled_replacement_is_in_doubt_and_replaces_no_complete_copy(tmp_path):
    with Sites(tmp_path) as sites:
        us, eu = sites.all
        enable(sites)
        publish(us, [f"{number:10000}" for number in range(30)])
        eventually(lambda: entries(eu) == 30)
        refill = f"replication refill {TOPIC} --region us"
        command = [BINARY, *f"{refill} --replace --yes --rate 10K".split()]
        with subprocess.Popen(command, env=os.environ | sites.environment) as slow:
            try:
                eventually(lambda: 0 < entries(us) < 30, 60)
            finally:
                slow.kill()
        cli(sites, f"{refill} --cancel")
        eventually(lambda: "lacks messages that it published" in " ".join(cli(sites, "lag", None).split()), 90, 1)
        assert "Repair us first" in cli(sites, f"replication refill {TOPIC} --region eu --replace --yes", 1)
        cli(sites, f"{refill} --replace --yes")
        cli(sites, "lag --until-ok --max-wait 1m")
        assert consume(us, 30) == list(range(30))


def test_a_region_that_joins_after_another_has_left_is_told_to_fetch_its_messages(tmp_path):
    with Sites(tmp_path, ("us", "eu", "ap")) as sites:
        us, eu, ap = sites.all
        cli(sites, "replication enable acme/orders --regions us,eu --retention 1d --subscriptions")
        for site in (us, eu):
            site.admin("POST", "namespaces/acme/orders/permissions/shop", ["produce", "consume"])
        consume(us, 0)
        publish(us, range(10))
        cli(sites, "failover run acme/orders --to eu --yes")
        cli(sites, "leave us --from eu")
        us.kill()
        cli(sites, "context remove us")
        cli(sites, "replication enable acme/orders --regions eu,ap --retention 1d --subscriptions")
        ap.admin("POST", "namespaces/acme/orders/permissions/shop", ["produce", "consume"])
        remedy = "replication refill acme/orders --region ap --lost us"
        eventually(lambda: remedy in " ".join(cli(sites, "lag", None).split()), 90, 1)
        cli(sites, "failover plan acme/orders --to ap", 1)
        cli(sites, f"{remedy} --yes")
        cli(sites, "failover run acme/orders --to ap --yes")
        assert consume(ap, 10) == list(range(10))


def test_a_throttled_refill_of_two_brokers_is_interrupted_and_continued(tmp_path, request):
    # A cluster also uses ports up to 107 above its own, which could lie in another worker's block.
    block = PortBlock()
    request.addfinalizer(block.release)
    mesh = Mesh(tmp_path, take=block.take)
    text = mesh.topology.read_text().replace("us: { ", "us: { brokers: 2, bookies: 3, ")
    mesh.topology.write_text(text.replace("deduplication: true", "retentionTime: 1d"))

    def run(line):
        ended = mesh.cli(*line.split(), "--data", str(mesh.data))
        print(ended.stdout, ended.stderr)
        return ended.stdout

    try:
        mesh.up().admin("us", "PUT", "persistent/demo/orders/t/partitions", 8)
        for name in mesh.names:
            run(f"produce demo/orders/t --count 400 --size 10kib --no-batching --context {name}")
            run("lag --until-ok --max-wait 30s")
        run("verify demo/orders")
        mesh.admin("us", "DELETE", "persistent/demo/orders/t/partitions?force=true")
        refill = "replication refill demo/orders/t --replace --yes --region"
        command = [BINARY, *refill.split(), "us", "--rate", "200K", "--data", mesh.data]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as slow:
            try:
                print(next(line for line in slow.stderr if "/s, ETA" in line))
            finally:
                slow.send_signal(signal.SIGINT)
            assert "Repeat the command" in slow.stderr.read()
        assert "Continue the refill" in run(f"{refill} us --rate 0")
        run("verify demo/orders")
        # The region with two brokers is the source.
        assert json.loads(run(f"{refill} eu --json"))["result"] == "done"
        run("verify demo/orders")
    finally:
        mesh.down()


def test_a_refill_keeps_listeners_and_stored_sources(tmp_path):
    sites = Sites(tmp_path)
    for site in sites.all:
        plain, secure = (url.rsplit(":", 1)[1] for url in (site.url, site.tls_url))
        site.settings["advertisedListeners"] = ",".join(
            f"{name}:pulsar://{host}:{plain},{name}:pulsar+ssl://{host}:{secure}"
            for name, host in (("internal", "127.0.0.1"), ("external", "localhost"))
        )
    with sites:
        us, eu = sites.all

        def records():
            return [us.admin("GET", "clusters/eu"), eu.admin("GET", "clusters/us")]

        cli(sites, "join us eu --listener external --namespace acme/orders")
        joined = records()
        assert [record["listenerName"] for record in joined] == ["external"] * 2
        refill = "replication refill acme/orders --region us --yes"
        cli(sites, refill)
        assert records() == joined
        us.kill()
        shutil.rmtree(us.directory / "data")
        us.start()
        cli(sites, refill)
        assert records() == joined

        # Neither region lists the other, so only the order leads to the source.
        order = {"id": 1, "purpose": "refill", "region": "us", "sources": ["eu"], "lostRegions": []}
        order |= {"holdsProducers": True, "bytesPerSecond": 0}
        path = "/meridian/v1/namespaces/acme/orders/refill"
        for flag in ("", "--cancel"):
            for site in sites.all:
                site.admin("POST", "namespaces/acme/orders/replication", [site.name])
                site.admin("POST", path, order)
            cli(sites, f"{refill} {flag}")
            assert all("order" not in site.admin("GET", path) for site in sites.all)


def test_a_topic_that_is_deleted_only_in_the_active_region_is_reported(tmp_path):
    with Sites(tmp_path) as sites:
        us, eu = sites.all
        enable(sites)
        cli(sites, "failover run acme/orders --to us --yes")
        publish(us, range(10))
        eventually(lambda: entries(eu) == 10)
        us.admin("DELETE", "persistent/acme/orders/t?force=true")
        report = eventually(lambda: cli(sites, "lag", 1), 60, 1)
        assert "missing messages that were published in it" in report and "--region us --replace" in report
        cli(sites, f"replication refill {TOPIC} --region us --replace --yes")
        eventually(lambda: cli(sites, "lag"), 60, 1)
        assert entries(us) == 10


def test_a_refill_keeps_the_residency_rule_of_a_lost_origin(tmp_path):
    with Sites(tmp_path, ("us", "eu", "ap")) as sites:
        us, eu, ap = sites.all
        enable(sites)
        us.admin("POST", "namespaces/acme/orders/enforcedResidencyDeny", ["ap"])
        eventually(lambda: "us withholds" in sites.run("lag", "--context", "eu", code=None))
        publish(us, range(3))
        eventually(lambda: eu.admin("GET", "persistent/acme/orders") and entries(eu) == 3)
        us.kill()
        forced = "failover run acme/orders --to ap --force --yes --ignore-problems"
        assert "a rule of us keeps its messages out of ap" in cli(sites, forced, code=1)
        refill = "replication refill acme/orders --region ap --allow-producers --yes"
        assert "use --without us" in cli(sites, f"{refill} --lost us", code=1)
        cli(sites, f"{refill} --without us")
        assert entries(ap) == 0
        assert "lacks" not in cli(sites, "verify acme/orders --exclude us", code=None)


def test_the_way_out_of_a_rebuilt_origins_residency_rule_works(tmp_path):
    with Sites(tmp_path, ("us", "eu", "ap")) as sites:
        us, eu, ap = sites.all
        cli(sites, "replication enable acme/orders --regions us,eu --retention 1d")
        us.admin("POST", "namespaces/acme/orders/permissions/shop", ["produce"])
        publish(us, range(3))
        eventually(lambda: eu.admin("GET", "persistent/acme/orders") and entries(eu) == 3)
        us.kill()
        shutil.rmtree(us.directory / "data")
        us.start()
        cli(sites, "replication refill acme/orders --region us --from eu --yes")
        assert "Warning: ap gets the history" in cli(
            sites, "replication enable acme/orders --regions us,eu,ap --dry-run"
        )
        us.admin("POST", "namespaces/acme/orders/enforcedResidencyDeny", ["ap"])
        refill = "replication refill acme/orders --region ap --from eu --without us --yes"
        eventually(lambda: "before us was rebuilt" in cli(sites, f"{refill} --dry-run", None), 30, 1)
        remedy = cli(sites, refill, 1).split("in eu: meridian ")[1].splitlines()[0]
        cli(sites, f"{remedy} --context eu")
        cli(sites, refill)
        assert ap.admin("GET", "persistent/acme/orders") == []


def test_doctor_names_an_order_that_is_left_only_in_the_target(tmp_path):
    with Sites(tmp_path) as sites:
        us, eu = sites.all
        enable(sites)
        publish(us, range(10))
        eventually(lambda: entries(eu) == 10)
        order = {"id": 1, "purpose": "refill", "region": "eu", "sources": ["us"], "lostRegions": []}
        order |= {"holdsProducers": False, "bytesPerSecond": 0}
        eu.admin("POST", "/meridian/v1/namespaces/acme/orders/refill", order)
        eventually(lambda: "the refill of acme/orders is unfinished" in cli(sites, "doctor", 1), 60, every=1)
        cli(sites, "replication refill acme/orders --region eu --cancel")
        eventually(lambda: cli(sites, "doctor"), 60, every=1)
