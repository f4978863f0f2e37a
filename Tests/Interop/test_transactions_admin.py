"""What an operator sees of transactions: the command line, metrics, Pulsar's routes and `pulsar-admin`, and the console."""

# ruff: noqa: F811
import json
import os
import re
import shutil
import subprocess

import pytest
import requests
from playwright.sync_api import expect

from browser import browser, visit  # noqa: F401
from guarded import bearer, token
from meridian import eventually
from processes import run
from pulsar_programs import HOME, QUICK_START
from test_transactions_frames import client, connect, published, region  # noqa: F401
from transaction_frames import NOT_FOUND

LONG = 600_000


def name(transaction):
    return f"{transaction.high}:{transaction.low}"


def cli(region, *arguments, code=0):
    return run(*arguments, code=code, MERIDIAN_ADMIN_URL=region.admin_url)


def pulsar_route(region, path, method="GET", **options):
    return requests.request(method, f"{region.admin_url}/admin/v3/transactions/{path}", timeout=30, **options)


def test_the_command_line_finds_and_aborts_what_holds_a_topic_back(region, client, topic):
    first, second = client.begin(topic, b"a", timeout_ms=LONG), client.begin(topic, b"b", timeout_ms=LONG)
    rows = json.loads(cli(region, "transactions", "list", "--topic", topic, "--json"))["transactions"]
    assert [(row["id"], row["state"], row["role"], row["topics"], len(row["holdsBack"])) for row in rows] == [
        (name(first), "open", "app", [topic], 1),
        (name(second), "open", "app", [topic], 0),
    ]
    assert name(first) in cli(region, "transactions", "list", "--namespace", "public/default")
    for other in (["--namespace", "public/unique"], ["--older-than", "1h"]):
        assert name(first) not in cli(region, "transactions", "list", *other)
    assert topic in cli(region, "transactions", "show", f"({first.high},{first.low})")
    assert f"by transaction {name(first)}" in cli(region, "topics", "stats", topic)

    assert cli(region, "transactions", "abort", name(first)) == f"Transaction {name(first)} is aborted.\n"
    assert (client.commit(first), client.commit(second), client.visible(topic)) == (NOT_FOUND, None, [b"b"])
    stats = json.loads(cli(region, "topics", "stats", topic, "--json"))
    assert [stats[f"{kind}TxnCount"] for kind in ("ongoing", "committed", "aborted")] == [0, 1, 1]
    assert "heldBackBy" not in stats["transactions"]
    assert "it is committed" in cli(region, "transactions", "abort", name(second), code=1)
    assert "not found" in cli(region, "transactions", "abort", "1:5", code=1)
    assert "invalid transaction ID" in cli(region, "transactions", "show", "five", code=64)


def test_metrics_show_how_long_a_topic_is_held_back(region, client, topic):
    def value(series, query=""):
        text = requests.get(f"{region.admin_url}/metrics{query}", timeout=30).text
        return float(re.search(rf"^{series}\S* (\S+)$", text, re.M)[1])

    transaction = client.begin(topic, b"a", timeout_ms=LONG)
    held = rf'meridian_txn_held_back_seconds\S*topic="{topic}"'
    committed = r'pulsar_txn_committed_total\S*coordinator_id="1"'
    eventually(lambda: value(held) > 0)
    assert value(r'meridian_txn_held_back_seconds\S*namespace="public/default"', "?maxTopics=0") > 0
    before = value(committed)
    assert client.commit(transaction) is None
    assert value(held) == 0 and value("meridian_txn_commit_latency_count") > 0
    eventually(lambda: value(committed) == before + 1)


def test_pulsars_routes(region, client, topic):
    def get(path):
        answer = pulsar_route(region, path)
        assert answer.ok, answer.text
        return answer.json()

    consumer, (at,) = published(client, topic, b"input")
    transaction = client.begin(topic, b"output", timeout_ms=LONG)
    assert client.add_subscription(transaction, topic) is None
    assert client.acknowledge(consumer, at, transaction) is None
    short, halves = topic.removeprefix("persistent://"), f"{transaction.high}/{transaction.low}"
    metadata = get(f"transactionMetadata/{halves}")
    assert (metadata["status"], metadata["owner"], metadata["timeoutAt"]) == ("OPEN", "app", LONG)
    assert metadata["ackedPartitions"] == {topic: {"s": {}}}
    assert metadata["producedPartitions"][topic] == get(f"transactionInBufferStats/{short}/{halves}")
    assert get("slowTransactions/0")[metadata["txnId"]] == metadata and get(f"slowTransactions/{LONG}") == {}
    assert get("coordinatorStats")["1"] == get("coordinatorStats?coordinatorId=1")
    assert get(f"transactionBufferStats/{short}")["ongoingTxnSize"] == 1
    assert get(f"pendingAckStats/{short}/s")["ongoingTxnSize"] == 1
    position = f"positionStatsInPendingAck/{short}/s/{at[0]}/{at[1]}"
    assert get(position) == {"state": "PendingAck"}
    refusals = {"transactionMetadata/1/x": 400, "transactionMetadata/9/1": 404, f"pendingAckStats/{short}/none": 404}
    assert {path: pulsar_route(region, path).status_code for path in refusals} == refusals
    assert pulsar_route(region, "transactionCoordinator/replicas", "POST", json=8).status_code == 405

    assert pulsar_route(region, f"abortTransaction/{halves}", "POST", headers=bearer(token("other"))).status_code == 403
    assert pulsar_route(region, f"abortTransaction/{halves}", "POST").status_code == 204
    assert get(f"transactionInBufferStats/{short}/{halves}") == {"aborted": True}
    assert get(position) == {"state": "NotInPendingAck"}


def pulsar_admin(url, *arguments):
    # Without the telemetry plugin that probes for a cloud's metadata server.
    jars = ":".join(str(jar) for jar in sorted(HOME.glob("lib/*.jar")) if "gcp-resources" not in jar.name)
    tool = ["org.apache.pulsar.admin.cli.PulsarAdminTool", f"{HOME}/conf/client.conf", "--admin-url", url]
    ended = subprocess.run(
        ["java", *QUICK_START, "-cp", jars, *tool, "transactions", *map(str, arguments)],
        capture_output=True,
        text=True,
        timeout=300,
    )
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


@pytest.mark.skipif("PULSAR_HOME" not in os.environ or not shutil.which("java"), reason="needs PULSAR_HOME and Java")
def test_pulsar_admin(region, client, connect, topic):
    transaction = client.begin(topic, b"a", timeout_ms=LONG)
    url, halves = region.admin_url, ["-m", transaction.high, "-l", transaction.low]
    assert pulsar_admin(url, "coordinators-list").count("pulsar://") == 4
    assert topic in pulsar_admin(url, "transaction-metadata", *halves)
    assert re.search(r'"ongoingTxnSize" ?: 1', pulsar_admin(url, "transaction-buffer-stats", "-t", topic))
    pulsar_admin(url, "abort-transaction", *halves)
    # The first client has answered no ping while Java ran, so the broker may have closed its connection.
    assert connect().visible(topic) == []


def test_the_console_aborts_after_a_confirmation(region, client, visit):
    topic = "persistent://public/default/<b>held"
    transaction = client.begin(topic, b"a", timeout_ms=LONG)
    tab = visit(region.admin_url)
    tab.go("topic", topic=topic)
    expect(tab.main).to_contain_text(f"Transaction {name(transaction)} has held back consumers")
    tab.follow("Show transactions")
    row = tab.rows("Transactions by age").filter(has_text=name(transaction))
    expect(row.locator("[data-title='Holds back']")).to_contain_text("public/default/<b>held")
    row.get_by_role("button").click()
    tab.press("Cancel")
    assert json.loads(cli(region, "transactions", "show", name(transaction), "--json"))["state"] == "open"
    row.get_by_role("button").click()
    tab.look("transactions")
    tab.press("Abort")
    expect(tab.main).to_contain_text(f"Transaction {name(transaction)} is aborted.")
    expect(row).to_have_count(0)
    assert client.visible(topic) == []
