"""Restored metadata lists ledgers that were deleted or offloaded after the backup, and lacks later ones."""

import contextlib
import json
import shutil

import pulsar
import pytest
import requests
import transaction_frames as frames
from meridian import eventually
from object_stores import EAGER, OffloadingRegion, wait_for_rollover
from processes import run
from sites import Sites

SKIPS = "readers that have received newer messages skip the recovered ones"
UNCHECKED = "could not check whether persistent://public/default/orders had messages after"


def cli(region, *arguments, code=0):
    return run(*arguments, "--admin-url", region.admin_url, code=code)


def back_up(region, is_open=False):
    region.kill() if is_open else region.stop()
    shutil.copytree(region.directory / "data/metadata", region.directory / "older")
    region.start()


def restore(region):
    region.stop()
    shutil.rmtree(region.directory / "data/metadata")
    (region.directory / "older").rename(region.directory / "data/metadata")
    region.start()


def collect(region):
    """The bookie removes the entries of deleted ledgers."""
    cli(region, "bookie", "gc", "--all")


def fragment(region, ledger, *slots):
    """Returns a function after which, once `ledger` is deleted, only the bookies at `slots` of its ensemble have it."""
    ensemble = json.loads(cli(region, "ledgers", "show", str(ledger), "--json"))["segments"][0]["ensemble"]

    def collect_elsewhere():
        eventually(lambda: str(ledger) not in cli(region, "ledgers", "list", "--json"), what="the ledger is deleted")
        for bookie in set(ensemble) - {ensemble[slot] for slot in slots}:
            cli(region, "bookie", "gc", "--bookie", bookie)

    return collect_elsewhere


def ledgers_of(region, topic):
    return [one["ledgerId"] for one in region.admin("GET", f"persistent/{topic}/internalStats")["ledgers"]]


def offload(region, topic):
    """Offloads all ledgers but the last. A request leaves out a full ledger that is still being closed."""

    def is_offloaded():
        region.admin("PUT", f"persistent/{topic}/offload", {"ledgerId": 2**62, "entryId": 0}, ok=(204, 409))
        ledgers = region.admin("GET", f"persistent/{topic}/internalStats")["ledgers"]
        return all(one.get("bookkeeperDeleted") for one in ledgers[:-1])

    eventually(is_offloaded, within=60, every=0.5)


@contextlib.contextmanager
def tiered_topic(directory):
    (directory / "store").mkdir()
    with OffloadingRegion(directory, **EAGER) as region:
        region.start()
        policy = ["--driver=filesystem", f"--directory={directory / 'store'}"]
        cli(region, "namespaces", "set-offload-policies", "public/default", *policy)
        region.admin("PUT", "persistent/public/default/orders/subscription/s")
        yield region, "public/default/orders"


def publish(region, topic, prefix, count):
    payloads = [f"{prefix}{number}".encode() for number in range(count)]
    with contextlib.closing(region.client()) as client:
        producer = client.create_producer(topic, batching_enabled=False)
        for payload in payloads:
            producer.send(payload)
            wait_for_rollover(region, topic)
    return payloads


def consume(region, topic, last):
    with contextlib.closing(region.client()) as client:
        consumer, payloads = client.subscribe(topic, "s", initial_position=pulsar.InitialPosition.Earliest), []
        while last not in payloads:
            message = consumer.receive(30_000)
            payloads.append(message.data())
            consumer.acknowledge(message)
        consumer.close()
        return payloads


def test_consumers_continue_after_trimming_and_offloading(tmp_path):
    trimmed, offloaded = topics = "public/default/trimmed", "public/tiered/offloaded"
    store = tmp_path / "store"
    store.mkdir()
    with OffloadingRegion(tmp_path, **EAGER) as region:

        def ledgers(topic):
            return region.admin("GET", f"persistent/{topic}/internalStats")["ledgers"]

        def is_trimmed():
            region.admin("POST", f"persistent/{trimmed}/trim")
            return ledgers(trimmed)[0]["ledgerId"] > first

        region.start()
        cli(region, "namespaces", "create", "public/tiered")
        cli(region, "namespaces", "set-retention", "public/default", "--time=0", "--size=0")
        policy = ["--driver=filesystem", f"--directory={store}"]
        cli(region, "namespaces", "set-offload-policies", "public/tiered", *policy)
        for topic in topics:
            region.admin("PUT", f"persistent/{topic}/subscription/s")
        publish(region, trimmed, "a", 10)
        expected = publish(region, offloaded, "a", 10)
        first = ledgers(trimmed)[0]["ledgerId"]
        back_up(region)

        consume(region, trimmed, publish(region, trimmed, "b", 11)[-1])
        eventually(is_trimmed, every=0.5)
        unread = publish(region, trimmed, "c", 2)
        expected += publish(region, offloaded, "b", 22)
        offload(region, offloaded)
        collect(region)
        restore(region)

        outcomes = [json.loads(cli(region, "ledgers", "adopt", topic, "--json")) for topic in topics]
        assert first in outcomes[0]["droppedLedgers"]
        assert outcomes[1]["offloadedLedgers"] and not outcomes[1]["droppedLedgers"]
        unread += publish(region, trimmed, "d", 1)
        expected += publish(region, offloaded, "d", 1)
        assert consume(region, trimmed, b"d0")[-3:] == unread
        assert consume(region, offloaded, b"d0") == expected


@pytest.mark.parametrize("slot", [0, 2], ids=["with its ends", "without its first entry"])
def test_the_offloaded_copy_replaces_a_fragment_on_the_bookies(tmp_path, slot):
    with tiered_topic(tmp_path) as (region, topic):
        expected = publish(region, topic, "a", 10)
        back_up(region)
        expected += publish(region, topic, "b", 12)
        listed, orphaned = ledgers_of(region, topic)[:2]
        collect_elsewhere = fragment(region, orphaned, slot)
        offload(region, topic)
        collect_elsewhere()
        restore(region)

        outcome = json.loads(cli(region, "ledgers", "adopt", topic, "--json"))
        assert (outcome["offloadedLedgers"], outcome["warnings"]) == ([listed], [])
        assert [one["entries"] for one in outcome["ledgers"]] == [10, 2]
        expected += publish(region, topic, "c", 1)
        assert consume(region, topic, b"c0") == expected
        assert str(orphaned) not in cli(region, "ledgers", "orphaned", "--json")


@contextlib.contextmanager
def unreadable_objects(directory):
    objects = {path: path.read_bytes() for path in (directory / "store").rglob("*.ledger")}
    for path, content in objects.items():
        path.write_bytes(content[:20])
    yield
    for path, content in objects.items():
        path.write_bytes(content)


@pytest.mark.parametrize("before_adoption", ["idle", "used", "offloaded again"])
def test_the_offloaded_copy_restores_the_end_of_a_ledger_that_was_open(tmp_path, before_adoption):
    with tiered_topic(tmp_path) as (region, topic):
        expected = publish(region, topic, "a", 2)
        back_up(region, is_open=True)
        # Every entry keeps a replica, but the third bookie denies the last one.
        collect_elsewhere = fragment(region, ledgers_of(region, topic)[0], 0, 1)
        expected += publish(region, topic, "b", 1)
        offload(region, topic)
        collect_elsewhere()
        restore(region)
        if before_adoption != "idle":
            assert consume(region, topic, publish(region, topic, "early", 1)[0]) == [b"a0", b"early0"]
            expected.append(b"early0")
        with unreadable_objects(tmp_path):
            assert "may lack the end" in cli(region, "ledgers", "adopt", topic, code=1)
        if before_adoption == "offloaded again":
            offload(region, topic)

        assert (SKIPS in cli(region, "ledgers", "adopt", topic)) == (before_adoption != "idle")
        expected += publish(region, topic, "c", 1)
        assert consume(region, topic, b"c0") == expected


@contextlib.contextmanager
def missing_object(directory, ledger):
    (path,) = (directory / "store").rglob(f"{ledger}-*.ledger")
    aside = path.rename(directory / "aside")
    yield
    aside.rename(path)


def delete_the_end_of_an_open_ledger(region, topic):
    """Like the next three, returns the payloads, the ledger that only tiered storage has, and what the bookies lack."""
    published = publish(region, topic, "a", 2)
    back_up(region, is_open=True)
    ledger = ledgers_of(region, topic)[0]
    collect_elsewhere = fragment(region, ledger, 0, 1)
    published += publish(region, topic, "b", 1)
    offload(region, topic)
    collect_elsewhere()
    return published, ledger, published[1:2]


def delete_an_open_ledger(region, topic):
    published = publish(region, topic, "a", 12)
    back_up(region, is_open=True)
    published += publish(region, topic, "b", 1)
    ledger = ledgers_of(region, topic)[1]
    collect_everywhere = fragment(region, ledger)
    offload(region, topic)
    collect_everywhere()
    return published, ledger, published[10:12]


def delete_the_end_of_an_orphan(region, topic):
    back_up(region)
    published = publish(region, topic, "a", 3)
    ledger = ledgers_of(region, topic)[0]
    collect_elsewhere = fragment(region, ledger, 1)
    cli(region, "topics", "unload", topic)
    published += publish(region, topic, "b", 1)
    offload(region, topic)
    collect_elsewhere()
    return published, ledger, published[2:3]


def delete_an_orphan_between_others(region, topic):
    back_up(region)
    published = publish(region, topic, "a", 22)
    ledger = ledgers_of(region, topic)[1]
    collect_everywhere = fragment(region, ledger)
    offload(region, topic)
    collect_everywhere()
    return published, ledger, published[10:20]


@pytest.mark.parametrize("remedy", ["store", "consent"])
@pytest.mark.parametrize(
    "delete",
    [
        delete_the_end_of_an_open_ledger,
        delete_an_open_ledger,
        delete_the_end_of_an_orphan,
        delete_an_orphan_between_others,
    ],
)
def test_adoption_counts_the_messages_that_only_a_missing_object_has(tmp_path, delete, remedy):
    with tiered_topic(tmp_path) as (region, topic):
        expected, ledger, missing = delete(region, topic)
        gap = "1 message is missing" if len(missing) == 1 else f"{len(missing)} messages are missing"
        restore(region)

        with missing_object(tmp_path, ledger):
            assert gap in cli(region, "ledgers", "adopt", topic, code=1)
            assert gap in cli(region, "ledgers", "adopt", topic, "--dry-run", code=1)
            if remedy == "consent":
                assert gap in cli(region, "ledgers", "adopt", topic, "--allow-loss")
                assert consume(region, topic, expected[-1]) == [one for one in expected if one not in missing]
                return
        assert json.loads(cli(region, "ledgers", "adopt", topic, "--json"))["warnings"] == []
        assert consume(region, topic, expected[-1]) == expected


def offload_all_but_the_last(region, topic):
    """Restores the metadata to before 22 messages in three ledgers, and returns both."""
    back_up(region)
    published = publish(region, topic, "a", 22)
    ledgers = ledgers_of(region, topic)
    collect_everywhere = fragment(region, ledgers[1])
    offload(region, topic)
    collect_everywhere()
    restore(region)
    return published, ledgers


def test_adoption_reports_a_gap_between_listed_ledgers(tmp_path):
    with tiered_topic(tmp_path) as (region, topic):
        _, (first, second, third) = offload_all_but_the_last(region, topic)
        adopt = ("ledgers", "adopt", topic, f"--ledgers={first},{third}")
        planned = cli(region, *adopt, "--dry-run")
        assert f"remain orphaned: {second}\n" in planned and "missing" not in planned
        with missing_object(tmp_path, second):
            assert f"10 messages are missing between ledgers {first} and {third}" in cli(region, *adopt)


def test_adoption_reports_a_missing_first_object_and_attaches_it_later(tmp_path):
    with tiered_topic(tmp_path) as (region, topic):
        expected, (first, second, _) = offload_all_but_the_last(region, topic)
        with missing_object(tmp_path, first):
            (warning,) = json.loads(cli(region, "ledgers", "adopt", topic, "--json"))["warnings"]
        assert warning.startswith(f"10 messages of persistent://{topic} were not found before ledger {second},")
        assert "not found" not in cli(region, "ledgers", "adopt", topic, "--subscription=again")
        assert consume(region, topic, expected[-1]) == expected


@pytest.mark.parametrize("count", [2, 12], ids=["the only one", "after another"])
def test_adoption_says_that_the_last_object_may_be_missing(tmp_path, count):
    with tiered_topic(tmp_path) as (region, topic):
        back_up(region)
        publish(region, topic, "a", count)
        *earlier, last = ledgers_of(region, topic)
        collect_everywhere = fragment(region, last)
        cli(region, "namespaces", "set-offload-threshold", "public/default", "--size=0")
        # The topic creates no newer ledger until it gets a message.
        cli(region, "topics", "unload", topic)
        assert ledgers_of(region, topic)[-1] == last
        collect_everywhere()
        restore(region)

        with missing_object(tmp_path, last):
            printed = " ".join(cli(region, "ledgers", "adopt", topic, code=0 if earlier else 1).split())
        # Only the output of a failed command includes standard error.
        assert earlier or "If you set an offload policy after the backup" in printed
        assert f"{UNCHECKED} {f'ledger {earlier[-1]}' if earlier else 'the ledgers that it lists'}," in printed


@pytest.mark.parametrize("backup", ["before", "after"])
def test_the_indices_that_a_late_adoption_skips_are_not_missing_messages(tmp_path, backup):
    with tiered_topic(tmp_path) as (region, topic):
        expected = publish(region, topic, "a", 2)
        back_up(region)
        shutil.copytree(region.directory / "older", tmp_path / "first")
        expected += publish(region, topic, "b", 3)
        restore(region)
        expected += publish(region, topic, "c", 2)
        cli(region, "ledgers", "adopt", topic)
        back_up(region) if backup == "after" else (tmp_path / "first").rename(region.directory / "older")
        expected += publish(region, topic, "d", 1)
        restore(region)

        outcome = json.loads(cli(region, "ledgers", "adopt", topic, "--subscription=again", "--json"))
        assert outcome["warnings"] == []
        assert consume(region, topic, b"d0") == expected


@pytest.mark.parametrize("newer", [0, 1])
def test_adoption_warns_of_readers_that_have_passed_the_ledgers(tmp_path, newer):
    with tiered_topic(tmp_path) as (region, topic):
        back_up(region)
        publish(region, topic, "orphaned", 2)
        restore(region)
        publish(region, topic, "newer", newer)
        assert (SKIPS in cli(region, "ledgers", "adopt", topic)) == bool(newer)


def test_a_fragment_is_not_adopted_while_its_copy_is_unreadable(tmp_path):
    with tiered_topic(tmp_path) as (region, topic):
        back_up(region)
        expected = publish(region, topic, "a", 3)
        # That bookie has the first two entries, which look like a whole ledger.
        collect_elsewhere = fragment(region, ledgers_of(region, topic)[0], 1)
        cli(region, "topics", "unload", topic)
        expected += publish(region, topic, "b", 1)
        offload(region, topic)
        collect_elsewhere()
        restore(region)

        with unreadable_objects(tmp_path):
            assert "may lack the end" in cli(region, "ledgers", "adopt", topic, code=1)
        cli(region, "ledgers", "adopt", topic)
        assert consume(region, topic, b"b0") == expected


def test_a_fragment_without_a_copy_is_left_out_with_consent(tmp_path):
    with tiered_topic(tmp_path) as (region, topic):
        back_up(region)
        published = publish(region, topic, "a", 12)
        ledger = ledgers_of(region, topic)[0]
        collect_elsewhere = fragment(region, ledger, 0)
        offload(region, topic)
        collect_elsewhere()
        restore(region)
        shutil.rmtree(tmp_path / "store")
        (tmp_path / "store").mkdir()

        assert "add --allow-loss" in cli(region, "ledgers", "adopt", topic, code=1)
        assert f"only a part of ledger {ledger}" in cli(region, "ledgers", "adopt", topic, "--allow-loss")
        assert consume(region, topic, b"a11") == published[10:]


def test_adoption_reports_a_fragment_whose_topic_is_unknown(tmp_path):
    with tiered_topic(tmp_path) as (region, topic):
        back_up(region)
        publish(region, topic, "a", 12)
        ledger = ledgers_of(region, topic)[0]
        collect_elsewhere = fragment(region, ledger, 2)
        offload(region, topic)
        collect_elsewhere()
        restore(region)
        shutil.rmtree(tmp_path / "store")
        (tmp_path / "store").mkdir()

        assert f"first entries are unreadable: {ledger}." in cli(region, "ledgers", "adopt", topic)
        assert "No bookie has its first entry" in cli(region, "ledgers", "orphaned", "--wide")
        details = requests.get(f"{region.admin_url}/api/v1/autorecovery/details", timeout=30).json()
        assert details["orphanedLedgers"] == 1


@pytest.mark.parametrize("is_fragment", [False, True])
def test_a_coordinator_starts_without_a_ledger_that_was_deleted(tmp_path, is_fragment):
    topic = "persistent://public/default/output"
    with OffloadingRegion(tmp_path, transactionCoordinatorEnabled=True) as region:

        def commit(payload):
            with contextlib.closing(frames.Client(region.pulsar_port)) as client:
                assert client.commit(client.begin(topic, payload)) is None
                return client.visible(topic)

        region.start()
        region.admin("PUT", "persistent/public/default/output/subscription/s")
        commit(b"before")
        back_up(region)
        listed = json.loads(cli(region, "ledgers", "list", "--state=CLOSED", "--json"))
        logs = [one["ledgerID"] for one in listed if "transaction-coordinator~1" in json.dumps(one)]
        assert logs
        collect_elsewhere = fragment(region, logs[0], 2)
        for ledger in map(str, logs):
            cli(region, "ledgers", "delete", ledger, "--confirm", ledger)
        collect_elsewhere() if is_fragment else collect(region)
        restore(region)
        assert commit(b"after") == [b"before", b"after"]


def test_a_commit_stays_whole_if_its_marker_is_adopted_into_another_topic(tmp_path):
    source, target = (f"persistent://public/default/{name}" for name in ("source", "target"))
    with OffloadingRegion(tmp_path, transactionCoordinatorEnabled=True) as region:

        def connect():
            return contextlib.closing(frames.Client(region.pulsar_port))

        region.start()
        region.admin("PUT", "persistent/public/default/source/subscription/s")
        with connect() as client:
            transaction = client.begin(source, b"before", timeout_ms=600_000)
        back_up(region)
        with connect() as client:
            assert (client.send(source, b"after", transaction, sequence=50), client.commit(transaction)) == (None, None)
        restore(region)
        eventually(lambda: source in cli(region, "ledgers", "orphaned", "--json"))

        outcome = json.loads(cli(region, "ledgers", "adopt", target, "--of", source, "--json"))
        assert outcome["correctedTopics"] == [source]
        assert [warning.endswith(source) for warning in outcome["warnings"] if SKIPS in warning] == [True]
        with connect() as client:
            assert [client.visible(topic) for topic in (source, target)] == [[b"before"], [b"after"]]


@contextlib.contextmanager
def commit_missed_by_the_standby(tmp_path, *topics):
    """Restores us to before a commit that eu has not got, and leaves eu stopped."""
    with Sites(tmp_path, transactionCoordinatorEnabled=True) as sites:
        us, eu = sites.all

        def entries(site):
            paths = [f"{topic.replace(':/', '')}/internalStats" for topic in topics]
            return [site.admin("GET", path)["numberOfEntries"] for path in paths]

        sites.run("replication", "enable", "acme/orders", "--regions=us,eu", "--retention=1d", "--subscriptions")
        sites.run("failover", "run", "acme/orders", "--to=us", "--yes")
        with as_admin(us) as client:
            transaction = client.open(600_000)
            for topic in topics:
                client.producer(topic)
                assert (client.add(transaction, topic), client.send(topic, b"committed", transaction)) == (None, None)
        eventually(lambda: entries(eu) == entries(us))
        back_up(us)
        eu.stop()
        with as_admin(us) as client:
            assert client.commit(transaction) is None
        restore(us)
        eventually(lambda: all(topic in sites.run("ledgers", "orphaned", "--json", "--context=us") for topic in topics))
        yield sites, transaction


def as_admin(site):
    return contextlib.closing(frames.Client(site.pulsar_port, site.token("admin")))


def follow_lag_and_fail_over(sites, *topics):
    eu = sites.all[1]
    eu.start()
    for topic in topics:
        eventually(lambda topic=topic: f"{topic}  after" in sites.run("lag", code=None), within=60)
        sites.run("replication", "refill", topic, "--region=eu", "--replace", "--yes")
    sites.run("failover", "run", "acme/orders", "--to=eu", "--yes", "--wait-for-clients=0s")
    with as_admin(eu) as client:
        return [client.visible(topic) for topic in topics]


def test_a_standby_that_missed_a_commit_without_a_marker_is_reported(tmp_path):
    topic = "persistent://acme/orders/source"
    with commit_missed_by_the_standby(tmp_path, topic) as (sites, _):
        adopt = ("ledgers", "adopt", f"{topic}-2", "--of", topic, "--context=us")
        assert "would split 1 committed transaction " in sites.run(*adopt, code=1)
        assert "a standby may hide" in sites.run(*adopt, "--allow-loss")
        assert follow_lag_and_fail_over(sites, topic) == [[b"committed"]]


def test_a_standby_that_missed_a_commit_which_was_aborted_after_the_restore_is_reported(tmp_path):
    topics = [f"persistent://acme/orders/{name}" for name in ("first", "second")]
    with commit_missed_by_the_standby(tmp_path, *topics) as (sites, transaction):
        with as_admin(sites.all[0]) as client:
            assert client.abort(transaction) is None
        printed = [sites.run("ledgers", "adopt", topic, "--context=us") for topic in topics]
        assert f"for all of these topics: {', '.join(topics)}" in printed[0]
        assert follow_lag_and_fail_over(sites, *topics) == [[b"committed"]] * 2


def test_adoption_warns_of_unconfirmed_commits_once_another_topic_has_trimmed(tmp_path):
    marked, other = (f"persistent://public/default/{name}" for name in ("marked", "other"))
    with OffloadingRegion(tmp_path, transactionCoordinatorEnabled=True) as region:

        def warns():
            outcome = json.loads(cli(region, "ledgers", "adopt", marked, "--dry-run", "--json"))
            return any("commit that was not confirmed" in warning for warning in outcome["warnings"])

        region.start()
        region.admin("PUT", "persistent/public/default/marked/subscription/s")
        back_up(region)
        with contextlib.closing(frames.Client(region.pulsar_port)) as client:
            assert client.commit(client.begin(marked, b"committed")) is None
        restore(region)
        eventually(lambda: marked in cli(region, "ledgers", "orphaned", "--json"))
        assert not warns()

        publish(region, "public/default/other", "trimmed", 1)
        cli(region, "topics", "unload", other)
        cli(region, "topics", "trim-topic", other)
        eventually(warns)
