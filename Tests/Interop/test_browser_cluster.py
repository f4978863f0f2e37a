"""The console in a real browser, through the proxy of a region with two brokers."""

# ruff: noqa: F811
import signal

from playwright.sync_api import expect

from browser import browser, visit  # noqa: F401
from load import connect
from processes import Cluster


def test_the_proxy_shows_the_topics_of_all_brokers_and_a_dead_bookie(tmp_path, visit):
    with Cluster(tmp_path) as cluster:
        port, _, admin_port = cluster.proxy("proxy")
        cluster.admin("PUT", "persistent/public/default/wide/partitions", 6)
        partitions = [f"public/default/wide-partition-{number}" for number in range(6)]
        client = connect(f"pulsar://127.0.0.1:{port}")
        client.subscribe("wide", "billing")
        for partition in partitions:
            client.create_producer(partition).send(partition.encode())
        client.close()
        assert {cluster.owner(f"persistent://{partition}") for partition in partitions} == {0, 1}

        tab = visit(f"http://127.0.0.1:{admin_port}")
        expect(tab.title).to_have_text("No namespace is replicated yet")
        tab.look("one-region")
        tab.follow("Topics")
        for partition in partitions:
            tab.follow(partition)
            tab.press("Peek")
            expect(tab.main.locator("pre")).to_have_text(partition)
            tab.follow("public/default/wide")
        expect(tab.rows("Partitions")).to_have_count(6)
        tab.look("partitioned")
        tab.follow("billing")
        expect(tab.main).to_contain_text("Backlog in entries6")
        tab.follow("Brokers")
        expect(tab.rows("Brokers by lag").locator(".badge")).to_have_text(["Serving"] * 2)

        cluster.end(next(name for name in cluster.running if "bookie" in str(name)), signal.SIGKILL)
        tab.follow("Bookies")
        expect(tab.main).to_contain_text("Writable2 of 3")
        expect(tab.rows("Bookies by state").first).not_to_contain_text("Writable")
        tab.look("dead-bookie")
