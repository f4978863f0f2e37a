"""Key files, `list`, `verify` and `expire`, and the backup that every release must restore.

`backup-v1` is a copy of what the fixture `written` made in the first release with backups. Never write it again.
"""

import contextlib
import json
import pathlib
import shutil

import pulsar
import pytest

from backups import QUICK, Vault, publish, read_all
from drills import IS_FULL
from meridian import eventually
from object_stores import OffloadingRegion, s3_server
from processes import run
from transaction_frames import SHARED, Client

GOLDEN = pathlib.Path(__file__).with_name("backup-v1")
SHOP = "public/shop"
RETENTION = {"defaultRetentionTimeInMinutes": -1, "defaultRetentionSizeInMB": -1}
PAYLOADS = [b"first", b"", bytes(range(256)), b"last"]


@pytest.fixture(scope="module")
def broker(tmp_path_factory):
    settings = QUICK | RETENTION | {"transactionCoordinatorEnabled": True}
    with OffloadingRegion(tmp_path_factory.mktemp("broker"), **settings) as region:
        yield region.start()


def write_table(broker):
    with contextlib.closing(broker.client()) as client:
        producer = client.create_producer(f"{SHOP}/prices", schema=pulsar.schema.StringSchema())
        for key, value in ["a1", "b2", "a3"]:
            producer.send(value, partition_key=key)
    path = f"persistent/{SHOP}/prices/compaction"
    broker.admin("PUT", path)
    eventually(lambda: broker.admin("GET", path)["status"] == "SUCCESS")


def write_transactions(broker):
    """Acknowledges the first order, and the third in a transaction."""
    orders, invoices = f"persistent://{SHOP}/orders", f"persistent://{SHOP}/invoices"
    with contextlib.closing(Client(broker.pulsar_port)) as client:
        consumer = client.subscribe(orders, kind=SHARED)
        positions = [client.receive(consumer).position for _ in PAYLOADS]
        assert client.acknowledge(consumer, positions[0]) is None
        assert client.abort(client.begin(invoices, b"aborted")) is None
        transaction = client.begin(invoices, b"committed")
        assert client.add_subscription(transaction, orders) is None
        assert client.acknowledge(consumer, positions[2], transaction) is None
        assert client.commit(transaction) is None


@pytest.fixture(scope="module")
def written(broker, tmp_path_factory):
    """A base under one key, and rounds under another."""
    vault = Vault(tmp_path_factory.mktemp("written"))
    broker.admin("PUT", f"namespaces/{SHOP}")
    broker.admin("POST", f"namespaces/{SHOP}/maxConsumersPerTopic", 17)
    broker.admin("PUT", f"persistent/{SHOP}/events/partitions", 3)
    write_table(broker)
    for topic in ("orders", "scratch", "events-partition-1"):
        publish(broker.url, f"{SHOP}/{topic}", PAYLOADS[:2])
    vault.enable(broker.admin_url, SHOP)
    eventually(lambda: vault.manifests() and vault.series()[0]["windows"], every=0.3)
    run("backup", "create-key", vault.key, "--add")
    publish(broker.url, f"{SHOP}/orders", PAYLOADS[2:])
    write_transactions(broker)
    broker.admin("DELETE", f"persistent/{SHOP}/scratch")
    run("backup", "status", SHOP, "--wait", "--admin-url", broker.admin_url)
    return vault


@pytest.fixture
def golden(tmp_path):
    vault = Vault(tmp_path)
    shutil.copytree(GOLDEN, tmp_path, dirs_exist_ok=True)
    return vault


@pytest.mark.parametrize("source", ["golden", "written"])
def test_a_backup_is_listed_verified_and_restored(broker, source, request):
    vault, into = request.getfixturevalue(source), f"public/{source}"
    (series,) = vault.series()
    assert (series["namespace"], series["region"], len(series["windows"])) == (SHOP, "standalone", 1)
    assert [deletion["name"] for deletion in series["deletions"]] == [f"persistent://{SHOP}/scratch"]
    assert "nothing has expired" in vault.run("expire")
    assert "The backup is intact." in vault.run("verify")
    vault.restore(broker.admin_url, into)
    assert f"persistent://{into}/scratch" not in broker.admin("GET", f"persistent/{into}")
    assert broker.admin("GET", f"namespaces/{into}/maxConsumersPerTopic") == 17
    assert broker.admin("GET", f"persistent/{into}/events/partitions")["partitions"] == 3
    assert broker.admin("GET", f"schemas/{into}/prices/schema")["type"] == "STRING"
    for topic, expected in {"orders": PAYLOADS, "events-partition-1": PAYLOADS[:2], "invoices": [b"committed"]}.items():
        assert read_all(broker.url, f"{into}/{topic}") == expected
    with contextlib.closing(broker.client()) as client:
        table = client.create_reader(f"{into}/prices", pulsar.MessageId.earliest, is_read_compacted=True)
        assert [table.read_next(20_000).data() for _ in range(2)] == [b"2", b"3"]
        consumer = client.subscribe(f"{into}/orders", "s")
        assert [consumer.receive(20_000).data() for _ in range(2)] == PAYLOADS[1::2]


def test_only_the_region_that_wrote_a_backup_is_compared(broker, written, golden):
    against = ["--against", "standalone", "--admin-url", broker.admin_url]
    (report,) = json.loads(written.run("verify", *against, "--json"))["series"]
    assert report["comparison"] == {"equalEntries": 10, "entriesOnlyInBackup": 2}
    assert "it was rebuilt" in golden.run("verify", *against, code=3)


def test_verify_names_each_object_that_is_missing_or_damaged(golden):
    missing, damaged, *_ = sorted(golden.path.glob("*/packs/*"))
    missing.unlink()
    damaged.write_bytes(damaged.read_bytes()[:-1])
    output = golden.run("verify", code=1)
    assert f"{missing} is missing" in output and f"{damaged} is damaged" in output and "intact" not in output


def test_a_wrong_key_or_directory_is_refused(golden):
    golden.key.unlink()
    run("backup", "create-key", golden.key)
    for verb in ("list", "verify", "expire"):
        assert f"{golden.manifests()[-1]} cannot be read: wrong key" in golden.run(verb, code=1)
    shutil.rmtree(golden.path)
    assert "found no backup" in golden.run("list", code=1) and not golden.path.exists()


def test_a_key_file_is_private_and_never_loses_a_key(tmp_path):
    key, link = Vault(tmp_path).key, tmp_path / "link"
    first = key.read_text().strip()
    assert key.stat().st_mode & 0o777 == 0o600
    assert "already exists" in run("backup", "create-key", key, code=1)
    key.write_text(first, encoding="utf-16")
    key.chmod(0o640)
    link.symlink_to(key)
    run("backup", "create-key", link, "--add")
    old, new = key.read_text().splitlines()
    assert old == first != new and key.stat().st_mode & 0o777 == 0o640


@pytest.mark.skipif(not IS_FULL, reason="part of `make drills`")
def test_a_bucket_stays_intact_while_bases_expire(broker, tmp_path):
    name, admin, sent = "public/expiring", broker.admin_url, []
    broker.admin("PUT", f"namespaces/{name}")
    with s3_server(tmp_path) as s3:
        vault = Vault(tmp_path, s3)
        vault.enable(admin, name, "--keep", "3s")
        starts = {eventually(lambda: vault.series()[0]["windows"], every=0.3)[0]["fromMs"]}
        while len(starts) < 4:
            assert len(sent) < 1000, "nothing expires"
            sent.append(b"%d" % len(sent))
            publish(broker.url, f"{name}/t", sent[-1:])
            (report,) = json.loads(vault.run("verify", "--json"))["series"]
            starts.add(report["windows"][0]["fromMs"])
        run("backup", "status", name, "--wait", "--admin-url", admin)
        run("backup", "disable", name, "--admin-url", admin)
        vault.run("expire")
        assert f"{len(sent)} equal" in vault.run("verify", "--against", "standalone", "--admin-url", admin)
        vault.restore(admin, "public/expired")
    assert read_all(broker.url, "public/expired/t") == sent
