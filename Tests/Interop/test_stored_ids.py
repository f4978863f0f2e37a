"""A message ID that an application has stored, as Spark does, stays usable, or the plan says that it will not."""

import concurrent.futures
import contextlib
import itertools

import pytest
import wire
from auto_drills import TIMEOUT, AutoDrill, Voters
from meridian import eventually
from transaction_frames import LAST_ID, Client, position

CLOSE_CONSUMER, SEEK, TOPIC_MIGRATED = 16, 28, 68
NUMBERS = itertools.count()


@pytest.fixture(scope="module")
def voters(tmp_path_factory):
    with Voters(tmp_path_factory.mktemp("ids")) as voters:
        yield voters


@pytest.fixture
def drill(voters):
    with AutoDrill(voters, f"n{next(NUMBERS)}", options=None) as drill:
        yield drill


def move(drill, to, options=""):
    return drill.cli("failover run", f"--to={to} --yes --wait-for-clients=0s {options}")


def share(drill):
    return move(drill, "us", "--message-ids=shared")


@contextlib.contextmanager
def down(site):
    site.kill()
    try:
        yield
    finally:
        site.start()


def connect(site, role="admin"):
    return contextlib.closing(Client(site.pulsar_port, site.token(role)))


def publish(drill, region, topic="t", count=1):
    with contextlib.closing(drill.voters[region].client()) as client:
        producer = client.create_producer(f"{drill.namespace}/{topic}")
        return [(one.ledger_id(), one.entry_id()) for one in (producer.send(b"%d" % n) for n in range(count))]


def last_id(drill, region):
    answer = drill.voters[region].admin("GET", f"persistent/{drill.namespace}/t/lastMessageId")
    return answer["ledgerId"], answer["entryId"]


def test_the_last_id_does_not_fall_when_both_regions_crash(voters, drill):
    drill.set_quorum()
    share(drill)
    last = publish(drill, "us", count=20)[-1]
    assert last_id(drill, "us") == last
    voters.us.kill()
    with down(voters.eu):
        voters.us.start()
        assert last_id(drill, "us") == last


def test_the_last_id_does_not_fall_when_a_crashed_region_takes_over_again(voters, drill):
    drill.set_quorum()
    share(drill)
    drill.enable()
    drill.await_settled("us")
    # The kill comes before `us` has saved that the quorum has these.
    last = publish(drill, "us", count=20)[-1]
    with down(voters.us):
        drill.await_failover()
        assert last_id(drill, "eu") == last
    drill.await_settled("eu")
    eventually(lambda: "will change" not in drill.cli("failover plan", "--to=us"), TIMEOUT, 1)
    # The plan reads that from `eu`, which tells `us` a moment later.
    record = f"/meridian/v1/namespaces/{drill.namespace}/failover"
    eventually(lambda: "'isConfirmed': True" in str(voters.us.admin("GET", record)), TIMEOUT)
    with down(voters.eu):
        voters.us.admin("PUT", f"persistent/{drill.namespace}/t/unload")
        assert "will change" not in move(drill, "us", "--force --ignore-problems")
        assert last_id(drill, "us") == last
    drill.await_settled("us")
    drill.disable()


def test_a_plan_names_the_partitions_whose_last_id_changes(drill):
    def named(options):
        findings = drill.json("failover plan", options)["findings"]
        return [item.split("/")[-1] for one in findings if "offsets/" in one.get("remedy", "") for item in one["items"]]

    for region, topic in ("eu", "other"), ("us", "t"):
        move(drill, region)
        publish(drill, region, topic)
    assert named("--to=us --message-ids=shared") == ["other", "t"]
    share(drill)
    drill.set_quorum()
    publish(drill, "us", "other")
    eventually(lambda: named("--to=eu") == ["t"], TIMEOUT)
    assert "kept" not in drill.cli("failover plan", "--to=eu --strict", code=1)
    (last,) = publish(drill, "us")
    eventually(lambda: named("--to=eu") == [], TIMEOUT)
    move(drill, "eu")
    assert last_id(drill, "eu") == last
    assert "offsets/" in drill.voters.run(
        "replication", "refill", f"{drill.namespace}/t", "--region=eu", "--replace", "--dry-run"
    )


def test_a_standby_gives_applications_the_ids_of_the_active_region(voters, drill):
    drill.set_quorum()
    share(drill)
    last, path = publish(drill, "us", count=3)[-1], f"persistent/{drill.namespace}/t"
    assert voters.eu.admin("GET", f"{path}/internalStats")["lastConfirmedEntry"] == "{}:{}".format(*last)
    assert last_id(drill, "eu") == last
    with down(voters.us):
        assert voters.eu.call("GET", f"{path}/internalStats").status_code == 503
        assert "ledgerId" in voters.run("topics", "stats-internal", f"{drill.namespace}/t", "--context=eu")


def test_a_consumer_is_answered_until_it_hears_of_a_planned_failover(voters, drill):
    share(drill)
    ids, path = publish(drill, "us", count=5), f"persistent/{drill.namespace}/t/stats"
    with connect(voters.us, "shop") as client, concurrent.futures.ThreadPoolExecutor() as pool:
        consumer = client.subscribe(f"persistent://{drill.namespace}/t")
        eventually(lambda: drill.cli("failover plan", "--to=eu"), TIMEOUT)
        moving = pool.submit(move, drill, "eu")
        eventually(lambda: not voters.us.admin("GET", path)["subscriptions"]["s"]["consumers"], TIMEOUT, 0.01)

        def ask(kind, body):
            answer = client.ask(wire.frame(kind, {1: consumer, 2: next(client.ids)} | body))
            while answer is None or answer[0] in (CLOSE_CONSUMER, TOPIC_MIGRATED):
                answer = client.read()
            assert answer[0] != wire.ERROR, answer
            return answer[1]

        assert position(ask(LAST_ID, {})[1]) == ids[-1]
        ask(SEEK, {3: dict(enumerate(ids[3], 1))})
        moving.result()
        eventually(lambda: voters.eu.admin("GET", path)["subscriptions"]["s"]["msgBacklog"] == 2, 30)
        publish(drill, "eu")
        eventually(lambda: voters.us.admin("GET", path)["msgInCounter"] == 6, TIMEOUT)
        assert position(ask(LAST_ID, {})[1]) == ids[-1]


def test_a_script_does_not_wait_for_a_warning_that_only_a_failover_ends(voters, drill):
    share(drill)
    publish(drill, "us")
    drill.cli("replication refill", "--region=eu --yes")
    eventually(lambda: "would change its message IDs" in drill.lag(), TIMEOUT)
    assert "WARN" in voters.run("lag", f"--namespace={drill.namespace}", "--until-ok", "--max-wait=30s")


@pytest.mark.parametrize("regions", [("us", "eu"), ("eu", "us"), ("us",)])
def test_only_a_topic_that_returns_beside_an_old_copy_changes_ids(voters, drill, regions):
    drill.set_quorum()
    share(drill)
    for region in ("eu", "us"):
        move(drill, region)
        publish(drill, region)
    for region in regions:
        voters[region].admin("DELETE", f"persistent/{drill.namespace}/t?force=true")
    publish(drill, "us")
    if len(regions) == 1:
        assert "A failover to eu changes them" in " ".join(drill.cli("failover status").split())
    else:
        drill.await_ok()
        assert "Message IDs were kept" in move(drill, "eu")


def test_a_reader_continues_after_an_id_whose_ledger_never_arrived(voters, drill):
    share(drill)
    for region in ("eu", "us"):
        move(drill, region)
        publish(drill, region, count=5)
    eventually(lambda: voters.eu.admin("GET", f"persistent/{drill.namespace}/t/stats")["msgInCounter"] == 10, TIMEOUT)
    drill.cli("replication pause", "--to=eu --context=us")
    voters.us.admin("PUT", f"persistent/{drill.namespace}/t/unload")
    (lost,) = publish(drill, "us")
    with down(voters.us):
        move(drill, "eu", "--force")
        (new,) = publish(drill, "eu")
        with connect(voters.eu) as client:
            reader = client.reader(f"persistent://{drill.namespace}/t", {9: dict(enumerate(lost, 1))})
            assert client.receive(reader).position == new


def test_a_reader_that_returns_starts_at_its_id_and_not_at_an_earlier_seek(voters, drill):
    share(drill)
    ids, topic = publish(drill, "us", count=5), f"persistent://{drill.namespace}/t"
    with connect(voters.us) as client:
        reader = client.subscribe(topic, "r", options={8: 0})
        assert client.ask(wire.frame(SEEK, {1: reader, 2: 99, 3: dict(enumerate(ids[4], 1))}))[0] == CLOSE_CONSUMER
    for region in ("eu", "us"):
        move(drill, region)
    with connect(voters.us) as client:
        reader = client.subscribe(topic, "r", options={8: 0, 9: dict(enumerate(ids[1], 1))})
        assert client.receive(reader).position == ids[1]
