"""`meridian replication pause` and `resume`, between sites with separate credentials."""

import json

import requests
from guarded import bearer
from meridian import eventually
from sites import Sites

PAUSES = "/meridian/v1/replication/pauses"


def test_a_pause_survives_sigkill_and_loses_nothing(tmp_path):
    def cli(line, code=0):
        output = sites.run(*line.split(), code=code)
        print(f"$ meridian {line}\n{output}")
        return output

    def replication(line, code=0):
        return cli(f"replication {line} --context us", code)

    def publish(site, topic, count):
        client = site.client()
        producer = client.create_producer(topic, batching_enabled=False)
        for number in range(count):
            producer.send(b"%d" % number)
        client.close()

    def stats(site):
        return site.admin("GET", "persistent/acme/orders/t/partitioned-stats")

    def link():
        return us.admin("GET", "/meridian/v1/lag")["links"][0]

    def live():
        return us.admin("GET", "non-persistent/acme/orders/live/stats")["replication"]["eu"]

    with Sites(tmp_path) as sites:
        us, eu = sites.all
        cli("replication enable acme/orders --regions us,eu --retention 1d")
        us.admin("PUT", "persistent/acme/orders/t/partitions", 2)
        publish(us, "acme/orders/t", 10)
        eventually(lambda: link().get("behindMessages") == 0)

        for query, status in [("", 400), ("to=eu&namespce=a/b", 400), ("to=us", 412), ("to=mars", 404)]:
            assert us.call("POST", f"{PAUSES}?{query}").status_code == status
        for method in "GET", "POST", "DELETE":
            answer = requests.request(
                method, f"{us.admin_url}{PAUSES}?to=eu", headers=bearer(us.token("shop")), timeout=20
            )
            assert answer.status_code == 403
        assert "all partitions" in replication("pause acme/orders/t-partition-0", 1)

        replication("pause --to eu --reason maintenance\x1b[2J")
        replication("pause acme/orders/t")
        publish(us, "acme/orders/t", 20)
        cli("join us eu")
        us.kill()
        us.start()
        publish(eu, "acme/orders/t", 4)
        eventually(lambda: stats(us)["msgInCounter"] == 4 and stats(us)["replication"]["eu"]["connected"])
        eventually(lambda: link().get("behindMessages") == 20)
        publish(us, "non-persistent://acme/orders/live", 3)
        assert (live()["msgDropCount"], live()["msgOutCount"]) == (3, 0)

        for output in cli("lag --warn 1h --crit 2h", 1), cli("replication status acme/orders"), cli("doctor", 1):
            assert "maintenance" in output and "meridian replication resume --to eu" in output and "\x1b" not in output
        assert "resume --to eu" in cli("failover run acme/orders --to eu --yes", 1)
        assert stats(us)["replication"]["eu"]["pause"]["scope"] == {"to": "eu"}
        assert "replicationPausedTo" in cli("topics stats acme/orders/t-partition-0 --context us")
        assert 'meridian_link_pauses{cluster="us",remote_cluster="eu"} 2' in us.call("GET", "/metrics").text
        assert json.loads(cli("replication pauses --json --context eu"))["pauses"] == []

        assert "nothing was resumed" in replication("resume acme/orders", 1)
        assert "Still paused" in replication("resume --to eu")
        publish(us, "non-persistent://acme/orders/live", 3)
        eventually(lambda: live()["msgOutCount"] == 3)
        assert stats(eu)["msgInCounter"] == 14
        assert "Resumed" in replication("resume acme/orders/t")
        eventually(lambda: link().get("behindMessages") == 0)
        assert stats(eu)["msgInCounter"] == 34
        cli("verify acme/orders")
