"""`meridian kubernetes`, against an API server that the test runs itself."""

import base64
import concurrent.futures
import copy
import http.server
import json
import signal
import ssl
import threading
import time

import pytest

from load import connect
from meridian import eventually, free_ports
from processes import Cluster, run


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle_any(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, answer = 401, {}
        if self.command == "PATCH" and self.headers["Content-Type"] != "application/merge-patch+json":
            status = 415
        elif self.headers["Authorization"] == "Bearer pod":
            status, answer = self.server.answer(self.command, self.path, json.loads(body or "{}"))
        text = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = handle_any

    def log_message(self, *_):
        pass


class API(http.server.ThreadingHTTPServer):
    def __init__(self, directory):
        super().__init__(("127.0.0.1", 0), Handler)
        self.directory, self.objects, self.failures, self.deleted = directory, {}, [], []
        run("certs", "create-ca", "--dir", directory)
        run("certs", "issue", "api", "--dir", directory)
        (directory / "token").write_text("pod")
        (directory / "namespace").write_text("ns")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(directory / "api.crt", directory / "api.key")
        self.socket = context.wrap_socket(self.socket, server_side=True)

    def answer(self, method, path, body):
        path, _, query = path.partition("?")
        key = path.removeprefix("/api/v1/").removeprefix("/apis/apps/v1/").removeprefix("namespaces/ns/")
        if method == "GET":
            return (200, self.objects[key]) if key in self.objects else (404, {"reason": "NotFound"})
        if self.failures:
            return self.failures.pop(0), {"message": "not now"}
        if query == "dryRun=All":
            return 200, {}
        if method == "DELETE":
            self.deleted.append(key)
            return 200, self.objects.pop(key, {})
        if method == "PATCH":
            if key not in self.objects:
                return 404, {"reason": "NotFound"}
            for part in body:
                self.objects[key][part] |= body[part]
            return 200, self.objects[key]
        if method == "POST":
            key += "/" + body["metadata"]["name"]
        version = self.objects.get(key, {"metadata": {}})["metadata"].get("resourceVersion")
        if version != body["metadata"].get("resourceVersion"):
            return 409, {}
        body["metadata"]["resourceVersion"] = str(int(version or 0) + 1)
        self.objects[key] = body
        return 200, body

    def cli(self, *arguments, code=0):
        place = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self.server_port)}
        # The commands that `roll` starts find no region here.
        place["MERIDIAN_ADMIN_URL"] = f"http://127.0.0.1:{self.server_port}"
        return run("kubernetes", *arguments, "--service-account", self.directory, code=code, **place)

    def secrets(self, *arguments, code=0):
        return self.cli("secrets", "--prefix=p", "--region=us", "--dns=*.p-broker.svc", *arguments, code=code)

    def get(self, name, key):
        return base64.b64decode(self.objects[f"secrets/p-{name}"]["data"][key])

    def put(self, name, key, value):
        self.objects[f"secrets/p-{name}"]["data"][key] = base64.b64encode(value).decode()

    def changed(self, action):
        before = copy.deepcopy(self.objects)
        action()
        return {key.removeprefix("secrets/p-") for key in self.objects if self.objects[key] != before.get(key)}

    state = property(lambda self: self.objects["configmaps/p-state"]["data"])


@pytest.fixture
def api(tmp_path):
    with API(tmp_path / "account") as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def test_secrets_are_created_once(api, tmp_path):
    api.failures = [503, 409]
    assert len(api.changed(lambda: api.secrets("--skip=proxy-tls"))) == 10
    assert api.changed(api.secrets) == {"proxy-tls"}
    assert api.changed(api.secrets) == set()
    assert api.get("admin", "ca.crt") == api.get("broker-tls", "ca.crt") != api.get("inside-etcd", "ca.crt")
    for name, token, key in [
        ("admin", "admin", "mesh"),
        ("monitor", "monitor", "mesh"),
        ("broker-token", "broker", "region"),
    ]:
        (tmp_path / "key").write_bytes(api.get("trust", f"{key}.public"))
        (tmp_path / "token").write_bytes(api.get(name, f"{token}.token"))
        claims = run("tokens", "validate", "--public-key", tmp_path / "key", "-f", tmp_path / "token")
        assert json.loads(claims)["sub"] == token


def test_only_what_is_due_is_renewed(api, tmp_path):
    api.secrets()
    for name in ("ca.crt", "ca.key"):
        (tmp_path / name).write_bytes(api.get("authority", f"inside-{name}"))
    run("certs", "issue", "etcd", "--dir", tmp_path, "--dns=localhost,*.p-broker.svc", "--days=40")
    for kind in ("crt", "key"):
        api.put("inside-etcd", f"tls.{kind}", (tmp_path / f"etcd.{kind}").read_bytes())
    (tmp_path / "private").write_bytes(api.get("authority", "tokens.private"))
    old = run("tokens", "create", "--private-key", tmp_path / "private", "--subject=admin", "--expiry-time=40d")
    api.put("admin", "admin.token", old.encode())
    assert api.changed(api.secrets) == {"inside-etcd", "admin"}

    trusted = api.get("broker-tls", "ca.crt") + (api.directory / "ca.crt").read_bytes()
    api.put("broker-tls", "ca.crt", trusted)
    assert len(api.changed(lambda: api.secrets("--ip=192.0.2.1"))) == 6
    assert api.get("broker-tls", "ca.crt") == trusted


def test_keys_are_never_replaced(api):
    api.secrets()
    foreign = (api.directory / "api.crt").read_bytes()
    api.put("proxy-tls", "tls.crt", foreign)
    assert "Secret p-proxy-tls: tls.crt was not issued by" in api.secrets(code=1)
    assert api.get("proxy-tls", "tls.crt") == foreign
    assert "cannot be renamed" in api.secrets("--region=eu", code=1)
    del api.objects["secrets/p-authority"]
    assert "restore it from a backup" in api.secrets(code=1)
    assert "secrets/p-authority" not in api.objects


def rotate(api, *generations, code=0):
    return api.secrets("--reload-time=0s", *[f"--generations={wanted}" for wanted in generations], code=code)


def test_keys_follow_their_generations(api):
    api.secrets()
    old, added = api.get("authority", "ca.crt"), (api.directory / "ca.crt").read_bytes()
    api.put("broker-tls", "ca.crt", old + added)
    certificate = api.get("broker-tls", "tls.crt")
    rotate(api, "ca=1,2")
    new = api.get("authority", "next-ca.crt")
    assert (api.get("broker-tls", "ca.crt"), api.get("broker-tls", "tls.crt")) == (old + new + added, certificate)
    assert api.changed(lambda: (api.secrets(), rotate(api, "ca=1,2"))) == set()
    # The step is stored, but one Secret is not written. A renewal repairs that, and leaves the next step to the hook.
    api.put("proxy-tls", "tls.crt", added)
    rotate(api, "ca=2", code=1)
    api.put("proxy-tls", "tls.crt", b"")
    assert "generation 1 is still trusted (in progress)" in api.secrets()
    rotate(api, "ca=2")
    assert api.get("broker-tls", "ca.crt") == new + added
    assert api.get("broker-tls", "tls.crt").endswith(api.get("authority", "region-ca.crt"))
    assert api.changed(lambda: rotate(api, "token-key=2")) == {"authority", "trust", "admin", "monitor", "broker-token"}
    assert api.get("trust", "mesh.public") == api.get("authority", "tokens.public")
    assert "cannot change from [2] to [1]" in rotate(api, "ca=1", code=1)
    assert "existingSecrets" in api.secrets("--generations=ca=3", "--skip=broker-tls", code=64)
    for invalid in ("ca", "ca=", "=1", "ca=0", "ca=1,x", "ca=1,2,3", "key=1", f"ca={2**63 - 1}"):
        assert "one or two numbers" in rotate(api, invalid, code=64)


def test_the_internal_ca_waits_for_etcd(api):
    api.secrets()
    assert "expected [1] or [1, 2]" in rotate(api, "internal-ca=2", code=1)
    rotate(api, "internal-ca=1,2")
    for trusted, updated, code in [("1", 3, 1), ("1,2", 2, 1), ("1,2", 3, 0)]:
        api.objects["statefulsets/p-etcd"] = {
            "metadata": {"generation": 2},
            "spec": {"replicas": 3, "template": {"metadata": {"annotations": {"meridian.io/internal-ca": trusted}}}},
            "status": {"observedGeneration": 2, "updatedReplicas": updated},
        }
        assert bool(api.changed(lambda code=code: rotate(api, "internal-ca=2", code=code))) == (code == 0)


def test_own_tokens_are_replaced_once(api):
    api.secrets()
    cutoff = int(time.time()) + 1
    eventually(lambda: time.time() > cutoff + 0.1)
    flags = ["--reload-time=0s", time.strftime("--replace-tokens-before=%FT%TZ", time.gmtime(cutoff))]
    assert api.changed(lambda: api.secrets(*flags)) == {"admin", "monitor", "broker-token"}
    assert api.changed(lambda: api.secrets(*flags)) == set()
    assert "in the future" in api.secrets("--replace-tokens-before=2100-01-01T00:00:00Z", code=64)


def test_pinned_values_cannot_change(api):
    api.failures = [403]
    assert "status 403: not now" in api.cli("pin", "--config-map=p-state", "region=us", code=1)
    api.cli("pin", "--config-map=p-state", "region=us")
    assert "region cannot change" in api.cli("pin", "--config-map=p-state", "region=eu", "mode=cluster", code=1)
    assert api.state == {"region": "us"}


def test_a_zone_becomes_the_rack(api, tmp_path):
    api.objects["nodes/a"] = {"metadata": {"labels": {"topology.kubernetes.io/zone": "east-1"}}}
    api.objects["nodes/b"] = {"metadata": {}}
    source, output = tmp_path / "in.conf", tmp_path / "out.conf"
    source.write_text("bookiePort=3182")
    for node, rack in [("a", "/east-1"), ("b", "")]:
        api.cli("rack", "--node", node, "--config", source, "--output", output)
        shown = json.loads(run("config", "show", "--role=bookie", "--config", output, "--json"))
        assert (shown["bookiePort"], shown["networkLocation"]) == ("3182", rack)
    assert "not found" in api.cli("rack", "--node=c", "--config", source, "--output", output, code=1)


def approve(api, replicas, *flags, code=0):
    """Runs the hook while the region is down, and returns the number that the StatefulSet may have."""
    own = ["--config-map=p-state", "--prefix=p-bookie", f"--replicas={replicas}", "--annotate"]
    api.cli("bookies", *own, f"--admin-url=http://127.0.0.1:{free_ports(1)[0]}", *flags, code=code)
    metadata = api.objects.get("statefulsets/p-bookie", {}).get("metadata", {})
    return metadata.get("annotations", {}).get("meridian.io/bookies")


def test_only_a_safe_number_of_bookies_is_approved(api):
    assert approve(api, 4) is None
    api.objects["statefulsets/p-bookie"] = {"metadata": {}, "spec": {"replicas": 4}}
    assert approve(api, 4, "--finish") == "4"
    assert approve(api, 5) == "5"
    assert approve(api, 3, code=1) == "5"
    assert approve(api, 3, "--finish") == "5"
    api.failures = [403]
    assert approve(api, 5, code=1) == "5"


def test_running_bookies_count_without_a_record(api):
    api.objects["statefulsets/p-bookie"] = {"metadata": {}, "spec": {"replicas": 5}}
    assert approve(api, 4, code=1) is None
    assert api.state == {"bookies": "5"}
    # An upgrade that failed after it had emptied the last bookie can be repeated.
    api.state.update(bookies="4", retiredBookies="4")
    assert approve(api, 4) == "4"


def test_bookies_are_emptied_before_they_leave_and_can_return(api, tmp_path):
    def scale(replicas, *flags, address, code=0):
        own = ["--config-map=p-state", "--prefix=bookie", f"--replicas={replicas}", f"--admin-url=http://{address}"]
        return api.cli("bookies", *own, *flags, code=code)

    # The StatefulSet counts from 0 and the cluster from 1, so bookie-0 is like a pod that has never started.
    nobody = f"127.0.0.1:{free_ports(1)[0]}"
    scale(4, address=nobody)
    scale(3, address=nobody, code=1)
    assert api.state == {"bookies": "4"}

    with Cluster(tmp_path, brokers=1, managedLedgerDefaultEnsembleSize=2) as cluster:
        address = cluster.names[0]

        def states():
            return {one["bookieId"]: one["state"] for one in cluster.admin("GET", "/api/v1/bookie/list_all")}

        def is_used():
            return json.loads(cluster.cli("ledgers", "list", "--bookie=bookie-3", "--json"))

        client = connect(cluster.url)
        for number in range(20):
            client.subscribe(f"topic-{number}", "s")
            client.create_producer(f"topic-{number}").send(b"kept")
        client.close()
        cluster.admin("PUT", "namespaces/public/default/unload")
        assert is_used()

        assert "1 would remain" in scale(2, address=address, code=1)
        assert set(states().values()) == {"writable"}
        scale(3, address=address)
        assert api.state["bookies"] == "3" and not is_used()
        cluster.end("bookie-3", signal.SIGTERM)
        eventually(lambda: states()["bookie-3"] == "unavailable", within=60)
        assert "is down" not in cluster.cli("health")
        assert "bookie-3" not in cluster.cli("members", "list")

        scale(4, address=nobody)
        cluster.start("bookie-3")
        scale(4, "--finish", address=address)
        eventually(lambda: states()["bookie-3"] == "writable", within=60)
        assert api.state == {"bookies": "4"}


def test_a_segment_without_entries_is_not_stored_on_its_bookies(tmp_path):
    def ledgers(*flags):
        return json.loads(cluster.cli("ledgers", "list", "--topic=public/default/idle", "--json", *flags))

    with Cluster(tmp_path, brokers=1, managedLedgerDefaultEnsembleSize=2) as cluster:
        cluster.admin("PUT", "persistent/public/default/idle/subscription/s")
        client = connect(cluster.url)
        client.create_producer("idle").send(b"kept")
        client.close()
        cluster.cli("autorecovery", "disable")
        first = ledgers()[0]["segments"][0]["ensemble"]
        cluster.end(first[0], signal.SIGTERM)
        [successor] = set(eventually(lambda: ledgers()[0]["segments"][1]["ensemble"], within=60)) - set(first)
        cluster.admin("PUT", "namespaces/public/default/unload")
        eventually(lambda: ledgers("--state=CLOSED", f"--bookie={first[1]}"))
        assert not ledgers("--state=CLOSED", f"--bookie={successor}")


def test_a_bookie_that_starts_or_stops_is_listed_exactly_once(tmp_path):
    def watch(state):
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            listed = cluster.admin("GET", "/api/v1/bookie/list_all")
            assert [one["bookieId"] for one in listed] == ["bookie-1", "bookie-2", "bookie-3"]
            if listed[-1]["state"] == state:
                return True

    with Cluster(tmp_path, brokers=1) as cluster, concurrent.futures.ThreadPoolExecutor(4) as pool:
        for _ in range(3):
            stopped = pool.map(watch, ["unavailable"] * 4)
            cluster.end("bookie-3", signal.SIGTERM)
            assert all(stopped)
            started = pool.map(watch, ["writable"] * 4)
            cluster.start("bookie-3")
            assert all(started)


def deploy(api, **states):
    """A release whose pods are current and ready, except those in `states`, as in etcd_0="old crashing"."""
    pods = []
    for kind in ("etcd", "bookie", "broker"):
        status = {"observedGeneration": 1, "updateRevision": "new", "availableReplicas": 3}
        metadata = {"name": f"p-{kind}", "generation": 1}
        api.objects[f"statefulsets/p-{kind}"] = {"metadata": metadata, "spec": {"replicas": 3}, "status": status}
        for number in range(3):
            state = states.get(f"{kind}_{number}", "")
            labels = {"controller-revision-hash": "old" if "old" in state else "new"}
            metadata = {"name": f"p-{kind}-{number}", "generateName": f"p-{kind}-", "labels": labels}
            if "leaving" in state:
                metadata["deletionTimestamp"] = "2026-01-01T00:00:00Z"
            ready = {"type": "Ready", "status": str("crashing" not in state and "unready" not in state)}
            started = {"started": "crashing" not in state}
            pods.append({"metadata": metadata, "status": {"conditions": [ready], "containerStatuses": [started]}})
    api.objects["pods"] = {"metadata": {}, "items": pods}
    api.objects["deployments/p-proxy"] = {"metadata": {}, "spec": {"replicas": 0}}


@pytest.mark.parametrize(
    ("states", "reason", "deleted"),
    [
        (("old", "old", ""), "ok-to-stop p-etcd-1", []),
        (("old unready", "old", "old"), "ok-to-stop p-etcd-0", []),
        (("old crashing", "old", "crashing"), "p-etcd-0 is down", ["pods/p-etcd-0"]),
        (("crashing", "old", "old"), "p-etcd-0 is not ready", []),
        (("old", "old", "old leaving"), "being deleted", []),
    ],
    ids=str,
)
def test_without_an_answer_from_the_region_only_a_pod_that_is_down_is_replaced(api, states, reason, deleted):
    deploy(api, **{f"etcd_{number}": state for number, state in enumerate(states)})
    assert reason in api.cli("await", "--prefix=p", "--patience=0s", code=1)
    api.cli("roll", "--prefix=p", "--once")
    assert api.deleted == deleted


def test_only_a_stopped_region_may_form_a_new_etcd_cluster(api):
    deploy(api)
    api.cli("roll", "--prefix=p", "--once")
    assert "needs a stopped region" in api.cli("await", "--prefix=p", "--restore", code=1)
    for kind in ("bookie", "broker"):
        api.objects[f"statefulsets/p-{kind}"]["spec"]["replicas"] = 0
    api.cli("await", "--prefix=p", "--restore", "--patience=0s", code=1)
    assert api.state == {"etcdClusterState": "existing"}
    del api.objects["pods"]["items"][3:]
    api.cli("await", "--prefix=p", "--restore")
    api.cli("roll", "--prefix=p", "--once")
    assert api.state == {}


def test_a_pinned_value_keeps_its_note(api):
    for value, code in [("3", 0), ("3; note", 0), ("3", 0), ("5; note", 1)]:
        api.cli("pin", "--config-map=p-state", f"members={value}", code=code)
    assert api.state == {"members": "3; note"}


def test_volumes_only_grow(api):
    def claim(size):
        return {"metadata": {"name": "data"}, "spec": {"resources": {"requests": {"storage": size}}}}

    api.objects["statefulsets/b"] = {"metadata": {"uid": "1"}, "spec": {"volumeClaimTemplates": [claim("1536Mi")]}}
    claims = {"persistentvolumeclaims/data-b-0": claim("1536Mi"), "persistentvolumeclaims/data-b-1": claim("3G")}
    api.objects |= claims
    before = copy.deepcopy(api.objects)
    api.cli("volumes", "b/data/3/1.5Gi/")
    api.cli("volumes", "b/data/3/2Gi/", "--dry-run")
    assert "cannot shrink" in api.cli("volumes", "b/data/3/1536M/", code=1)
    assert "storage class" in api.cli("volumes", "b/data/3/2Gi/fast", code=1)
    for size in ("", "Gi", "1.2.3Gi", "-2Gi", "2GB"):
        assert "invalid volume" in api.cli("volumes", f"b/data/3/{size}/", code=64)
    api.failures = [403]
    assert "--cascade=orphan" in api.cli("volumes", "b/data/3/2Gi/", code=1)
    assert api.objects == before
    api.cli("volumes", "b/data/3/2Gi/")
    assert list(claims.values()) == [claim("2Gi"), claim("3G")] and api.deleted == ["statefulsets/b"]
