"""`backup restore` into a namespace that is in use: with a quorum, a failover, a backlog limit and little disk space."""

import concurrent.futures
import contextlib
import datetime
import random
import subprocess

import pulsar
import pytest
from auto_drills import TIMEOUT, AutoDrill, Voters
from backups import QUICK, Vault, read_all
from meridian import BINARY, eventually
from processes import run
from sites import Sites
from test_copy_audit import assert_backlog, publish
from test_overload import running, small_disk  # noqa: F401
from test_stored_ids import down

COUNT = 40


@pytest.fixture(scope="module")
def voters(tmp_path_factory):
    with Voters(tmp_path_factory.mktemp("live"), **QUICK) as voters:
        yield voters


class Backup:
    """Has the topic `t` with a backlog of `COUNT` messages, which it then deletes everywhere."""

    def __init__(self, drill, partitions=0, schema=None, vault=None, regions=("us",)):
        self.drill, self.vault, self.us = drill, vault or Vault(drill.directory), drill.voters.us
        path = f"persistent/{drill.namespace}/t" + "/partitions" * partitions
        drill.voters.run(
            "backup", "enable", drill.namespace, "--to", self.vault.url, *self.vault.options, "--context=us"
        )
        if partitions:
            self.us.admin("PUT", path, partitions)
        if schema:
            with contextlib.closing(self.us.client()) as client:
                client.create_producer(f"{drill.namespace}/t", schema=schema).send("typed")
        publish(drill, "t", range(COUNT))
        self.at = datetime.datetime.now(datetime.UTC) + datetime.timedelta(milliseconds=1)
        for region in regions:
            drill.cli("backup status", f"--wait --context={region}")
        self.us.admin("DELETE", f"{path}?force=true&allRegions=true")
        eventually(lambda: drill.voters.eu.admin("GET", f"persistent/{drill.namespace}") == [], TIMEOUT)

    def restore(self, region, *options, code=0):
        arguments = (self.vault.url, *self.vault.options, "--topic=t", "--yes", f"--context={region}", *options)
        return self.drill.voters.run("backup", "restore", *arguments, code=code)

    def throttle(self, messages):
        self.drill.cli("namespaces set-replicator-dispatch-rate", f"--msg-dispatch-rate={messages} --context=us")


def is_closed(drill, region):
    return drill.voters[region].call("GET", f"/meridian/v1/namespaces/{drill.namespace}/restore").status_code == 200


def stored(drill, region, topic):
    return drill.voters[region].admin("GET", f"persistent/{drill.namespace}/{topic}/internalStats")["numberOfEntries"]


def await_arrival(drill, restore, topic):
    eventually(lambda: restore.done() or stored(drill, "eu", topic) > 0, TIMEOUT)
    assert not restore.done(), restore.result()


def test_a_restore_ends_when_the_quorum_has_it(voters):
    with AutoDrill(voters, "quorum") as drill:
        backup = Backup(drill)
        backup.throttle(3)
        assert "have not reached eu" in backup.restore("us")
        assert "excluded" not in drill.decisions("us")
        with down(voters.us):
            assert_backlog(drill, drill.await_failover(), "t", range(COUNT))


@pytest.mark.parametrize("partitions", [0, 1])
def test_repeating_a_restore_after_a_failover_finishes_it(voters, partitions):
    log = "t" + "-partition-0" * partitions
    with AutoDrill(voters, f"again{partitions}") as drill, concurrent.futures.ThreadPoolExecutor() as pool:
        backup = Backup(drill, partitions)
        backup.throttle(1)
        first = pool.submit(backup.restore, "us", code=1)
        await_arrival(drill, first, log)
        publish(drill, "other", [0])
        with contextlib.ExitStack() as outage:
            if partitions:
                drill.cli("failover run", "--to=eu --yes")
            else:
                outage.enter_context(down(voters.us))
                drill.await_failover()
            assert is_closed(drill, "eu")
            drill.cli("namespaces set-replicator-dispatch-rate", "--msg-dispatch-rate=-1 --context=eu")
            assert ("continues alone" in backup.restore("eu")) == (not partitions)
            publish(drill, "t", [COUNT], "eu")
        first.result()
        eventually(lambda: not is_closed(drill, "us"), TIMEOUT)
        drill.await_ok()
        assert drill.voters.eu.admin("GET", f"persistent/{drill.namespace}/t/retention")["retentionSizeInMB"] == -1
        assert [stored(drill, region, log) for region in voters.regions] == [COUNT + 1] * 2
        drill.cli("failover run", "--to=us --yes")
        assert_backlog(drill, "us", "t", range(COUNT + 1))


def test_requests_for_the_deleted_topic_in_the_standby_do_not_stop_a_restore(voters):
    with AutoDrill(voters, "polled") as drill, concurrent.futures.ThreadPoolExecutor() as pool:
        backup = Backup(drill)
        plans = pool.submit(lambda: [backup.restore("us", "--dry-run") for _ in range(10)])

        def poll():
            while not plans.done():
                voters.eu.admin("GET", f"persistent/{drill.namespace}/t/internalStats", ok=(404,))

        for poller in [pool.submit(poll) for _ in range(4)]:
            poller.result()
        plans.result()
        backup.restore("us")
        assert_backlog(drill, "us", "t", range(COUNT))


def test_the_standby_forgets_restored_sequence_ids_too(voters):
    with AutoDrill(voters, "forget") as drill:
        topic = f"{drill.namespace}/t"
        with contextlib.closing(voters.us.client()) as client:
            client.subscribe(topic, "work").close()
            producer = client.create_producer(topic, producer_name="shop")
            for _ in range(5):
                producer.send(b"old")
        Backup(drill).restore("us")
        drill.await_ok()
        drill.cli("failover run", "--to=eu --yes")
        with contextlib.closing(voters.eu.client()) as client:
            producer = client.create_producer(topic, producer_name="shop")
            assert producer.last_sequence_id() == -1
            producer.send(b"new", sequence_id=1)
        assert stored(drill, "eu", "t") == 5 + COUNT + 1


def test_a_topic_with_a_schema_reaches_the_quorum(voters):
    with AutoDrill(voters, "schema") as drill:
        assert "continues alone" not in Backup(drill, schema=pulsar.schema.StringSchema()).restore("us")
        assert voters.eu.admin("GET", f"schemas/{drill.namespace}/t/schema")["type"] == "STRING"
        assert_backlog(drill, "us", "t", range(COUNT))


def test_a_deleted_topic_comes_from_the_region_that_was_active(voters):
    with AutoDrill(voters, "series") as drill:
        vault = Vault(drill.directory)
        voters.run("backup", "enable", drill.namespace, "--to", vault.url, *vault.options, "--context=eu")
        drill.cli("backup status", "--wait --context=eu")
        backup = Backup(drill, vault=vault, regions=("us", "eu"))
        drill.cli("failover run", "--to=eu --yes")
        for region in voters.regions:
            drill.cli("backup status", f"--wait --context={region}")
        assert f"{drill.namespace} in us" in backup.restore("eu")
        assert_backlog(drill, "eu", "t", range(COUNT))


def test_an_abandoned_restore_can_be_repeated(voters):
    with AutoDrill(voters, "abandon") as drill, concurrent.futures.ThreadPoolExecutor() as pool:
        backup = Backup(drill)
        backup.throttle(1)
        first = pool.submit(backup.restore, "us", code=1)
        await_arrival(drill, first, "t")
        drill.cli("backup status", "--wait --context=us")
        drill.cli("backup abandon-restore", "--yes --context=us")
        first.result()
        backup.throttle(-1)
        eventually(lambda: not is_closed(drill, "eu"), TIMEOUT)
        drill.cli("backup status", "--wait --context=us")
        backup.restore("us")
        assert_backlog(drill, "us", "t", range(COUNT))


def test_the_backlog_limit_counts_from_the_restore(voters):
    with AutoDrill(voters, "limit", options=None) as drill:
        backup = Backup(drill)
        drill.cli("namespaces set-replication-backlog-limit", "--age=15s --action=drop --context=us")
        backup.throttle(8)
        eventually(lambda: (datetime.datetime.now(datetime.UTC) - backup.at).total_seconds() > 15, TIMEOUT)
        backup.restore("us")
        assert_backlog(drill, "eu", "t", range(COUNT))


def test_the_guides_procedure_keeps_the_old_and_the_new_messages(voters):
    with AutoDrill(voters, "guide", "--message-ids=shared") as drill:
        backup, live, beside = Backup(drill), f"{drill.namespace}/t", f"{drill.namespace}-restored"
        assert "change the shared message IDs" in backup.restore("us", "--dry-run")
        drill.cli("namespaces protect", "--keep=1d --context=us")
        with contextlib.closing(voters.us.client()) as client:
            producer = client.create_producer(live)
            producer.send(b"bad")
            after = datetime.datetime.now(datetime.UTC) + datetime.timedelta(milliseconds=1)
            at = f"--at={backup.at.isoformat(timespec='milliseconds')}"
            assert f"--into {beside}" in backup.restore("us", at, code=1)
            producer.send(b"%d" % COUNT)
            assert "Sequence IDs are not restored" in backup.restore("us", at, f"--into={beside}")
            voters.run("namespaces", "grant-permission", beside, "--role=shop", "--actions=consume", "--context=us")
            old = client.subscribe(f"{beside}/t", "work")
            assert [int(old.receive(60_000).data()) for _ in range(COUNT)] == list(range(COUNT))
        subscription = (live, "--subscription=work", "--context=us")
        voters.run("topics", "create-subscription", *subscription, "--messageId=earliest")
        voters.run("topics", "reset-cursor", *subscription, f"--time={after.isoformat(timespec='milliseconds')}")
        assert_backlog(drill, "us", "t", [COUNT])
        assert "keeps them" in drill.cli("failover status")


def test_a_restore_pauses_before_the_disk_is_full(tmp_path, small_disk):  # noqa: F811
    vault, payloads = Vault(tmp_path), [random.Random(n).randbytes(1 << 20) for n in range(30)]
    with running(tmp_path, diskCheckInterval=100, **QUICK) as (region, client):
        vault.enable(region.admin_url, "public/default")
        client.subscribe("t", "work").close()
        producer = client.create_producer("t")
        for payload in payloads:
            producer.send(payload)
        run("backup", "status", "public/default", "--wait", "--admin-url", region.admin_url)
        filler = tmp_path / "data/filler"
        filler.write_bytes(bytes(int((0.9 - small_disk()) * (600 << 20))))
        eventually(lambda: "have room for" in vault.restore(region.admin_url, "public/copy", "--dry-run"))
        command = [BINARY, "backup", "restore", vault.url, *vault.options, "--into=public/copy", "--yes"]
        with subprocess.Popen([*command, "--admin-url", region.admin_url], stderr=subprocess.PIPE) as restore:
            assert any(b"waiting for disk space" in line for line in restore.stderr)
            producer.send(b"served")
            assert small_disk() < 0.95
            filler.unlink()
            assert restore.wait(TIMEOUT) == 0
        assert read_all(region.url, "public/copy/t") == payloads


def test_the_plan_warns_if_another_region_lacks_the_space(tmp_path, small_disk):  # noqa: F811
    (tmp_path / "eu").mkdir()
    (tmp_path / "eu/data").symlink_to(tmp_path / "data")
    vault = Vault(tmp_path)
    with Sites(tmp_path, diskCheckInterval=100, **QUICK) as sites, contextlib.closing(sites.us.client()) as client:
        sites.run("join", "us", "eu", "--namespace=acme/orders", "--namespace=acme/copy")
        sites.run("backup", "enable", "acme/orders", "--to", vault.url, *vault.options, "--context=us")
        client.subscribe("acme/orders/t", "work").close()
        producer = client.create_producer("acme/orders/t")
        for number in range(20):
            producer.send(random.Random(number).randbytes(1 << 20))
        sites.run("backup", "status", "acme/orders", "--wait", "--context=us")
        plan = ("backup", "restore", vault.url, *vault.options, "--into=acme/copy", "--topic=t", "--dry-run")
        assert "room for" not in sites.run(*plan, "--context=us")
        (tmp_path / "data/filler").write_bytes(bytes(int((0.93 - small_disk()) * (600 << 20))))
        eventually(lambda: "eu has room for" in sites.run(*plan, "--context=us"))
