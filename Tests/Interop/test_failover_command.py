"""`meridian failover` between sites with separate credentials, and the commands of its runbook."""

import base64
import json
import os
import re
import subprocess

import pulsar
import pytest
from guarded import SECRET, token, with_tokens
from meridian import BINARY, eventually, free_ports, quiet
from sites import KeyedSite, Sites
from topology import ROOT
from verification import differences, verify


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    """Each site has its own CA and token key, and also trusts a key for applications."""
    sites = Sites(tmp_path_factory.mktemp("sites"))
    for site in sites.all:
        site.settings["tokenSecretKey"] = with_tokens(site.secret, SECRET)["tokenSecretKey"]
    with sites:
        yield sites


def cli(sites, line, code=0):
    return sites.run(*line.split(), code=code)


def test_the_plan_finds_what_would_stop_clients_and_run_refuses(sites):
    def findings(code):
        plan = json.loads(cli(sites, "failover plan acme/plain --to eu --json", code))
        found = {(one["severity"], one["code"]): one["items"] for one in plan["findings"]}
        assert found.pop(("warning", "credentials"), None) is not None
        assert found.pop(("notice", "messageIds"), None) is not None
        return found

    cli(sites, "join us eu --namespace acme/plain")
    cli(sites, "namespaces grant-permission acme/plain --role shop --actions consume --context us")
    shop, admin, topic = sites.us.client("shop"), sites.us.client(), "persistent://acme/plain/t"
    consumer, producer = shop.subscribe(topic, "billing"), admin.create_producer(topic)
    producer.send(b"a")
    assert eventually(lambda: len(found := findings(1)) == 4 and found) == {
        ("problem", "unreplicatedSubscription"): [f"billing on {topic}"],
        ("problem", "missingGrant"): ["shop may not consume from acme/plain/t"],
        ("warning", "missingGrant"): ["shop may not consume from acme/plain"],
        ("warning", "noRetention"): [topic],
    }
    assert "--ignore-problems" in cli(sites, "failover run acme/plain --to eu --yes --force", 1)
    assert "step 4 of 4" in cli(sites, "failover run acme/plain --to eu --ignore-problems --dry-run")
    assert "add --yes" in cli(sites, "failover run acme/plain --to eu --ignore-problems", 1)
    assert json.loads(cli(sites, "failover status acme/plain --json"))["home"]["revision"] == 0

    consumer.acknowledge(consumer.receive(20_000))
    cli(sites, "replication enable acme/plain --regions us,eu --retention 1d --subscriptions --from us")
    eventually(lambda: findings(0) == {})
    shop.close()
    admin.close()


def test_a_client_with_a_common_token_and_both_cas_follows(sites, tmp_path):
    cli(sites, "replication enable acme/tls --regions us,eu --retention 1d --subscriptions")
    cli(sites, "namespaces grant-permission acme/tls --role shop --actions produce,consume")
    trust = tmp_path / "both.crt"
    trust.write_text("".join((site.certs / "ca.crt").read_text() for site in sites.all))
    credential = pulsar.AuthenticationToken(token("shop"))
    client = pulsar.Client(sites.us.tls_url, credential, tls_trust_certs_file_path=str(trust), logger=quiet())
    consumer, producer = client.subscribe("acme/tls/t", "billing"), client.create_producer("acme/tls/t")
    eventually(lambda: cli(sites, "failover plan acme/tls --to eu"))
    cli(sites, "failover run acme/tls --to eu --yes")
    producer.send(b"a")
    assert consumer.receive(30_000).data() == b"a"
    assert sites.eu.admin("GET", "persistent/acme/tls/t/stats")["publishers"]
    client.close()
    cli(sites, "failover release acme/tls")


def test_all_namespaces_move_and_are_released(sites):
    def homes():
        return {one["namespace"]: one["home"] for one in json.loads(cli(sites, "failover status --json"))}

    for name in ("a", "b"):
        cli(sites, f"replication enable acme/{name} --regions us,eu")
    # One context is enough to find the other.
    url = f"pulsar+ssl://localhost:{free_ports(1)[0]}"
    cli(sites, f"failover run --all --to eu --yes --context us --service-url {url}")
    cli(sites, "failover run --all --to eu --yes")
    cli(sites, "failover cancel --all")
    assert {"acme/a", "acme/b"} <= set(homes())
    for home in homes().values():
        assert home["region"] == "eu" and url in home["address"].values()
    assert re.search(r"us +1 +sent to eu +sent to eu", cli(sites, "failover status acme/a"))
    cli(sites, "failover release --all")
    assert not any("region" in home for home in homes().values())


@pytest.mark.parametrize(
    "line, code, text",
    [
        ("run --to eu", 64, "either a namespace or --all"),
        ("run acme/a --to eu --hold", 64, "--hold needs --force"),
        ("run acme/none --to eu --yes", 1, "404"),
        ("run public/default --to eu --yes", 1, "not replicated"),
        ("plan public/default --to mars", 1, "mars"),
        ("plan public/default --to eu --service-url ftp://x", 1, "ftp"),
        ("divergence public/default --deliver", 1, "no messages of namespace public/default are held"),
    ],
)
def test_mistakes_are_explained(sites, line, code, text):
    assert text in cli(sites, f"failover {line}", code)


def test_the_runbook_for_a_lost_region(tmp_path):
    blocks = re.findall(r"```sh ([a-z-]+)\n(.*?)```", (ROOT / "docs/guides/failover.md").read_text(), re.S)
    followed, topic = {"drill"}, "acme/orders/created"

    def follow(label):
        followed.add(label)
        script = f'meridian() {{ "{os.path.abspath(BINARY)}" "$@"; }}\n' + "".join(b for n, b in blocks if n == label)
        options = {"cwd": tmp_path, "env": os.environ | sites.environment, "capture_output": True, "text": True}
        ended = subprocess.run(["bash", "-exc", script], timeout=150, **options)
        assert ended.returncode == 0, ended.stdout + ended.stderr
        return ended.stdout

    def as_shop(site, publish=(), expect=()):
        client = site.client("shop")
        consumer, producer = client.subscribe(topic, "billing"), client.create_producer(topic)
        for payload in publish:
            producer.send(payload)
        for payload in expect:
            message = consumer.receive(30_000)
            assert message.data() == payload
            consumer.acknowledge(message)
        consumer.close()
        client.close()

    def backlog(site):
        return site.admin("GET", f"persistent/{topic}/stats")["subscriptions"]["billing"]["msgBacklog"]

    with Sites(tmp_path, kind=KeyedSite) as sites:
        us, eu = sites.us, sites.eu
        (us.directory / "shop.token").write_text(us.token("shop"))
        assert "No problems found." in follow("prepare")
        as_shop(us, publish=[b"a", b"b"], expect=[b"a"])
        eventually(lambda: eu.admin("GET", f"persistent/{topic}/stats")["msgInCounter"] == 2 and backlog(eu) == 1)

        eu.stop()
        client = us.client("shop")
        batches = {"batching_enabled": True, "batching_max_publish_delay_ms": 60_000}
        producer = client.create_producer(topic, compression_type=pulsar.CompressionType.ZSTD, **batches)
        for payload in (b"c\n", b"\xff"):
            producer.send_async(payload, lambda *_: None, properties={"größe": "1"}, partition_key="k")
        producer.flush()
        client.close()
        us.kill()
        eu.start()

        assert "add --force" in cli(sites, "failover run acme/orders --to eu --yes", 1)
        assert "Left behind in us: unknown" in follow("lost")
        as_shop(eu, publish=[b"d"], expect=[b"b", b"d"])
        assert "is unknown until" in cli(sites, "failover divergence acme/orders", 1)

        us.start()
        follow("returned")
        text, binary = map(json.loads, (tmp_path / "late.jsonl").read_text().splitlines())
        assert (text["payload"], text["key"], text["properties"]) == ("c\n", "k", {"größe": "1"})
        assert base64.b64decode(binary["payloadBase64"]) == b"\xff"
        assert "File exists" in cli(sites, f"failover divergence acme/orders --export {tmp_path}/late.jsonl", 1)
        as_shop(eu, expect=[b"c\n", b"\xff"])
        cli(sites, "failover dismiss acme/orders")
        follow("failback")
        as_shop(us, publish=[b"e"], expect=[b"e"])
        follow("planned")
        as_shop(eu, publish=[b"f"], expect=[b"f"])
        assert "all regions are active" in follow("release")
        verify("acme/orders", **sites.environment)

        us.kill()
        follow("lost")
        follow("unreplicated")
        follow("gone")
        as_shop(eu, publish=[b"g"], expect=[b"g"])
    assert followed == {label for label, _ in blocks}


def test_held_messages_block_a_failback_until_they_are_discarded(sites):
    cli(sites, "replication enable acme/held --regions us,eu --retention 1d")
    sites.eu.stop()
    cli(sites, "produce acme/held/t unwanted --context us")
    sites.us.kill()
    sites.eu.start()
    cli(sites, "failover run acme/held --to eu --force --hold --yes")
    sites.us.start()
    assert "still held" in cli(sites, "failover run acme/held --to us --yes", 1)
    assert "add --yes" in cli(sites, "failover divergence acme/held --discard", 1)
    assert "were discarded" in cli(sites, "failover divergence acme/held --discard --yes")
    cli(sites, "failover release acme/held")
    cli(sites, "produce acme/held/t wanted --context us")
    assert "wanted" in cli(sites, "consume acme/held/t --from earliest -n 1 --context eu").splitlines()
    assert differences(verify("acme/held", expect="explained", **sites.environment)) == {("eu", "gap"): 1}
