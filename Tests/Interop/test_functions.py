"""Pulsar's function runtime, functions worker and WebSocket service run against secured regions."""

import base64
import contextlib
import filecmp
import json
import os
import pathlib
import shutil
import zipfile

import pytest
import requests

from guarded import bearer, with_tokens
from meridian import eventually
from processes import Cluster
from pulsar_programs import BYTE_BUDDY, HOME, Programs, WebSocket
from sites import KeyedSite, Sites

pytestmark = pytest.mark.skipif(
    not (HOME.exists() and BYTE_BUDDY and shutil.which("javac")), reason="needs PULSAR_HOME, Byte Buddy and javac"
)
APP = "persistent://acme/app"
NAMED = "--tenant acme --namespace app --name"
STRING = {"typeClassName": "java.lang.String"}


@pytest.fixture(scope="module")
def java(tmp_path_factory):
    """The programs run next to `us`. The sites have their own CAs and list each other's token keys."""
    directory = tmp_path_factory.mktemp("functions")
    sites = Sites(
        directory,
        kind=KeyedSite,
        brokerDeduplicationEnabled=True,
        defaultRetentionTimeInMinutes=-1,
        defaultRetentionSizeInMB=-1,
    )
    us, eu = sites.all
    keys = ",".join(site.settings["tokenPublicKey"] for site in sites.all)
    us.settings["tokenPublicKey"] = eu.settings["tokenPublicKey"] = keys
    (directory / "both.crt").write_text("".join(pathlib.Path(site.ca).read_text() for site in sites.all))
    java = Programs(directory, us, str(directory / "both.crt"))
    us.settings["functionWorkerWebServiceURL"] = java.worker_url
    us.settings["functionWorkerMetadataServiceUri"] = java.package_store
    with sites as java.sites, java:
        sites.run("join", "us", "eu", "--namespace=acme/app")
        sites.run("replication", "enable", "acme/app", "--regions=us,eu", "--subscriptions", "--share-credentials")
        for site in sites.all:
            site.admin("POST", "namespaces/acme/app/permissions/app", ["produce", "consume"])
        for role in ("deployer", "unlisted"):
            us.admin("POST", f"namespaces/acme/app/permissions/{role}", ["functions", "sources", "sinks"])
        java.websocket_service()
        java.zookeeper()
        java.bookie()
        java.worker()
        eventually(lambda: us.call("GET", "worker/cluster/leader/ready").ok, within=60)
        yield java


def stats(site, topic):
    return site.admin("GET", f"persistent/acme/app/{topic}/stats")


def test_a_websocket_user_must_be_listed_and_gets_only_the_services_grants(java):
    def status(token, namespace="acme/app"):
        with WebSocket(java.websocket_port, f"producer/persistent/{namespace}/guarded", token) as connection:
            return connection.status

    assert status(java.site.token("browser")) == 101
    assert status("invalid") == 401
    assert status(java.site.token("app")) == 500
    assert status(java.site.token("browser"), "public/default") == 403


def test_the_broker_and_the_worker_each_check_the_caller(java):
    def status(role, namespace="acme/app", url=java.site.admin_url):
        url, headers = f"{url}/admin/v3/functions/{namespace}", bearer(java.site.token(role))
        return requests.get(url, headers=headers, verify=java.ca, timeout=60).status_code

    assert status("deployer") == 200
    assert status("app") == status("deployer", "public/default") == 403
    # The worker would have accepted the broker's own token.
    assert status("unlisted") == status("unlisted", url=java.worker_url) == 500
    assert java.sites.eu.call("GET", "/admin/v3/functions/acme/app").status_code == 409


def test_a_large_package_passes_the_proxy_and_its_function_keeps_state(java, tmp_path):
    large = shutil.copy(java.jar, tmp_path)
    with zipfile.ZipFile(large, "a") as jar:
        jar.writestr("padding", os.urandom(20 << 20))
    settings = with_tokens(java.site.secret) | {"superUserRoles": "admin", "brokerClientTrustCertsFilePath": java.ca}
    settings["tokenPublicKey"] = java.site.settings["tokenPublicKey"]
    with Cluster(tmp_path, brokers=1, functionWorkerWebServiceURLTLS=java.worker_url, **settings) as cluster:
        proxy = f"http://127.0.0.1:{cluster.proxy('proxy')[2]}"
        create = (
            f"functions create {NAMED} count --jar {large} --classname Examples$Count -i {APP}/words -o {APP}/counts"
        )
        with pytest.raises(AssertionError, match="Role app may not manage the functions of acme/app"):
            java.admin(create, proxy, "app")
        java.admin(create, proxy)
        java.admin(f"functions download {NAMED} count --destination-file {tmp_path}/copy", proxy)
        assert filecmp.cmp(large, tmp_path / "copy", shallow=False)
    eventually(lambda: stats(java.site, "words")["subscriptions"]["acme/app/count"]["consumers"], within=60)
    assert java.admin(f"functions trigger {NAMED} count --trigger-value word").strip() == "word=1"
    assert json.loads(java.admin(f"functions querystate {NAMED} count --key word"))["stringValue"] == "1"
    java.admin(f"topics create-subscription {APP}/counts -s a/é+%2F")
    assert "a/é+%2F" in stats(java.site, "counts")["subscriptions"]
    java.admin(f"functions delete {NAMED} count")
    eventually(lambda: not stats(java.site, "words")["subscriptions"], within=60)


class Pipelines(contextlib.ExitStack):
    """Numbers pass a source, a function and a sink: once in bare instances, once in the worker. They also pass WebSockets."""

    TOPICS = ["bare-in", "bare-out", "managed-in", "managed-out", "web"]

    def __init__(self, java):
        super().__init__()
        self.java, self.input, self.sent, self.received = java, java.directory / "input", 0, 0
        self.input.touch()
        self.start_instances()
        self.deploy()
        topic = "persistent/acme/app/web"
        self.producer, self.consumer, self.reader = (
            self.enter_context(WebSocket(java.websocket_port, path, java.site.token("browser")))
            for path in (f"producer/{topic}?sendTimeoutMillis=0", f"consumer/{topic}/s", f"reader/{topic}")
        )

    def file(self, name):
        return json.dumps({"file": str(self.java.directory / name)}, separators=",:")

    def start_instances(self):
        def reading(topic):
            return STRING | {"inputSpecs": {f"{APP}/{topic}": {}}, "subscriptionPosition": "EARLIEST"}

        def writing(topic):
            return STRING | {"topic": f"{APP}/{topic}"}

        numbers = STRING | {"className": "Examples$Numbers", "configs": self.file("input")}
        lines = STRING | {"className": "Examples$Lines", "configs": self.file("bare")}
        start = self.java.instance
        start("SOURCE", "numbers", source=numbers, sink=writing("bare-in"))
        start("FUNCTION", "exclaim", className="Examples$Exclaim", source=reading("bare-in"), sink=writing("bare-out"))
        start("SINK", "lines", source=reading("bare-out"), sink=lines)

    def deploy(self):
        for line in [
            f"sources create {NAMED} in --source-type examples --source-config {self.file('input')}"
            f" --destination-topic-name {APP}/managed-in",
            f"functions create {NAMED} once --jar {self.java.jar} --classname Examples$Exclaim -i {APP}/managed-in"
            f" -o {APP}/managed-out --subs-position Earliest --processing-guarantees EFFECTIVELY_ONCE",
            f"sinks create {NAMED} out --archive file://{self.java.nar} --sink-config {self.file('managed')}"
            f" -i {APP}/managed-out --subs-position Earliest --cleanup-subscription=false",
        ]:
            self.java.admin(line, role="deployer")

    def send(self):
        for number in range(self.sent, self.sent + 5):
            self.producer.send(payload=base64.b64encode(b"%d" % number).decode())
        self.sent += 5
        os.truncate(self.input, self.sent)

    def flow_through(self, site):
        """Sends more numbers, and waits until none that was ever sent is missing."""
        self.send()
        for name in ("bare", "managed"):
            file, expected = self.java.directory / name, {f"{number}!" for number in range(self.sent)}
            eventually(lambda: set(file.read_text().split()) == expected, within=120, what=f"{name} is complete")
        numbers, self.received = range(self.received, self.sent), self.sent
        assert [self.producer.receive()["result"] for _ in numbers] == ["ok"] * len(numbers)
        for connection in (self.consumer, self.reader):
            missing = set(numbers)
            while missing:
                message = connection.receive()
                missing.discard(int(base64.b64decode(message["payload"])))
                connection.send(messageId=message["messageId"])
        for topic in self.TOPICS:
            found = stats(site, topic)
            assert found["publishers"] and all(each["consumers"] for each in found["subscriptions"].values()), topic


def test_functions_connectors_and_websockets_survive_a_restart_a_failover_and_a_failback(java):
    us, eu = java.sites.all
    with Pipelines(java) as pipelines:
        pipelines.flow_through(us)
        us.kill()
        pipelines.send()
        us.start()
        pipelines.flow_through(us)
        # Effectively-once output is numbered by the input's ledger ids, which fall in one of the two directions.
        for target in (eu, us):
            pipelines.send()
            java.sites.run("failover", "run", "acme/app", "--to", target.name, "--yes")
            pipelines.flow_through(target)
    assert json.loads(java.admin(f"functions status {NAMED} once"))["numRunning"] == 1
    java.admin(f"sinks update {NAMED} out --archive file://{java.nar} --parallelism 2")
    updated = us.admin("GET", "/admin/v3/sinks/acme/app/out")
    assert (updated["parallelism"], updated["cleanupSubscription"]) == (2, False)
    java.admin(f"sinks delete {NAMED} out")
    assert us.admin("GET", "/admin/v3/sinks/acme/app") == []
    eventually(lambda: not stats(us, "managed-out")["subscriptions"]["acme/app/out"]["consumers"], within=60)
    assert "acme/app/out" in stats(eu, "managed-out")["subscriptions"]
