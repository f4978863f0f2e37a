"""`meridian verify` between secured regions that share no secret."""

import contextlib
import json
import os
import shutil
import signal
import subprocess

import pulsar
import pytest
import requests
from guarded import bearer
from meridian import BINARY, Mesh, eventually
from object_stores import EAGER, wait_for_rollover
from sites import Sites
from verification import differences, verify


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    """The last test that uses them rebuilds us."""
    archive = tmp_path_factory.mktemp("archive")
    settings = EAGER | {"managedLedgerOffloadDriver": "filesystem", "fileSystemURI": f"file://{archive}"}
    with Sites(tmp_path_factory.mktemp("verify"), observerRoles="watcher", **settings) as sites:
        sites.run("join", "us", "eu", "--namespace", "acme/orders")
        yield sites


def test_offloaded_compacted_partitioned_batched_and_chunked_messages(sites):
    us, eu = sites.us, sites.eu
    us.admin("PUT", "persistent/acme/orders/parts/partitions", 3)
    with contextlib.closing(us.client()) as client:
        cold = client.create_producer("acme/orders/cold", batching_enabled=False, schema=pulsar.schema.StringSchema())
        for number in range(35):
            cold.send(str(number), partition_key=str(number % 3))
            wait_for_rollover(us, "acme/orders/cold")
        client.create_producer("acme/orders/größe %", chunking_enabled=True).send(os.urandom(6 << 20))
    sites.run("produce", "acme/orders/parts", "--count=5000", "--size=50", "--compression=zstd", "--context=us")
    sites.run("produce", "acme/orders/cold", "from eu", "--context=eu")
    report = verify("acme/orders/parts", "--context=eu", **sites.environment)
    assert (report["topics"], report["comparedMessages"], report["regions"]) == (3, 5000, ["eu", "us"])

    topic = "persistent/acme/orders/cold"
    eu.admin("PUT", f"{topic}/compaction")
    eventually(lambda: eu.admin("GET", f"{topic}/compaction")["status"] == "SUCCESS")
    us.admin("PUT", f"{topic}/offload", {"ledgerId": 2**62, "entryId": 0})
    eventually(lambda: us.admin("GET", f"{topic}/internalStats")["ledgers"][0]["bookkeeperDeleted"], within=60)
    for site in sites.all:
        site.admin("PUT", "namespaces/acme/orders/unload")
    output = sites.run("verify", "acme/orders", "--max-wait=60s")
    assert "Compared 5038 messages" in output and output.endswith("comparison: nothing.\nVerdict: EQUAL\n")


def test_permissions_and_invalid_input(sites):
    us, base = sites.us, "/meridian/v1/namespaces/acme/orders/verify"
    sites.run("produce", "acme/orders/guarded", "a", "--context=us")
    us.admin("POST", "tenants/acme", {"adminRoles": ["owner"], "allowedClusters": ["us", "eu"]})
    low, high = ({"ledgerID": number, "entryID": number} for number in (-(2**63), 2**63 - 1))
    body = {"after": low, "through": high, "windows": [], "regions": [], "maxBytes": 1000}
    for role, status in {"owner": 200, "watcher": 403, "other": 403, None: 401}.items():
        url, headers = us.admin_url + base, bearer(us.token(role)) if role else {}
        answers = [requests.get(url + path, headers=headers, timeout=30) for path in ("", "/guarded")]
        answers.append(requests.post(f"{url}/guarded/digests", json=body, headers=headers, timeout=30))
        assert [answer.status_code for answer in answers] == [status] * 3
    for change in ({"maxBytes": 0}, {"maxBytes": 1 << 40}, {"export": [1]}, {"after": "x"}):
        us.admin("POST", f"{base}/guarded/digests", body | change, ok=(400,))
    assert us.admin("POST", f"{base}/guarded/digests", body | {"after": high})["entriesRead"] == 0
    us.admin("POST", f"{base}/absent/digests", body, ok=(404,))
    assert "has the topic" in sites.run("verify", "acme/orders/absent", code=3)
    assert "has the namespace" in sites.run("verify", "acme/absent", code=3)
    assert "stores no messages" in sites.run("verify", "non-persistent://acme/orders/t", code=64)
    assert "at least 1KiB" in sites.run("verify", "acme/orders", "--rate=0", code=64)


def test_a_lost_region_is_not_compared_and_a_rebuilt_one_differs(sites, tmp_path):
    topic, file = "acme/orders/lost", tmp_path / "missing.jsonl"
    sites.run("produce", topic, "a", "b", "c", "--key=k", "--context=us")
    verify(topic, **sites.environment)
    sites.us.kill()
    (omission,) = verify(topic, expect="notCompared", **sites.environment)["notCompared"]
    assert omission["region"] == "us" and "Cannot reach" in omission["reason"]

    shutil.rmtree(sites.us.directory / "data")
    sites.us.start()
    report = verify(topic, "--export", file, expect="different", **sites.environment)
    assert differences(report) == {("us", "missing"): 3}
    assert "File exists" in sites.run("verify", topic, "--export", file, code=3)
    lines = [json.loads(line) for line in file.read_text().splitlines()]
    assert [(one["payload"], one["key"], one["region"], one["missingIn"]) for one in lines] == [
        (payload, "k", "eu", ["us"]) for payload in "abc"
    ]


def test_the_demo_ends_with_verify(tmp_path):
    mesh, log = Mesh(tmp_path), tmp_path / "output"
    with open(log, "w") as output:
        demo = subprocess.Popen([BINARY, "mesh", "up", mesh.topology, "--demo", "--data", mesh.data], stdout=output)
    try:
        # The demo's producers keep running meanwhile.
        eventually(lambda: " out " in log.read_text(), within=90)
        eventually(lambda: len(verify("demo/orders", "--data", mesh.data)["origins"]) == 2, within=60)
        demo.send_signal(signal.SIGINT)
        assert demo.wait(60) == 0
        assert "/console/" in log.read_text()
        assert log.read_text().endswith("Verdict: EQUAL\n")
    finally:
        demo.kill()
        mesh.down()
