"""The calls that the replicators and tools of Pulsar 5 make, and those of Pulsar 4 do not."""

import contextlib
import json
import queue
import socketserver
import threading

import pulsar
import pytest
import requests

import transaction_frames as frames
import wire
from guarded import bearer
from meridian import eventually, free_ports
from sites import Sites

GET_OR_CREATE_SCHEMA, REPLICATOR = 39, "pulsar.repl.legacy-->us"
EXEMPTION = "is_allow_auto_update_schema_with_replicator"


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("five"), ["us"], replicatorRoles="legacy=link") as sites:
        sites.us.admin("PUT", "clusters/legacy", {"brokerServiceUrl": f"pulsar://127.0.0.1:{free_ports(1)[0]}"})
        sites.us.admin("PUT", "tenants/acme", {"allowedClusters": ["us", "legacy"]})
        yield sites


def create(sites, namespace, roles=("link", "shop")):
    sites.us.admin("PUT", f"namespaces/{namespace}", {"replication_clusters": ["us"]})
    for role in roles:
        sites.us.admin("POST", f"namespaces/{namespace}/permissions/{role}", ["produce"])


@contextlib.contextmanager
def producer(sites, topic, role="link", name=REPLICATOR):
    """Yields a function that returns whether the schema with so many optional fields is accepted."""

    def register(count):
        fields = [{"name": f"f{index}", "type": "int", "default": 0} for index in range(count)]
        schema = {1: "t", 3: json.dumps({"type": "record", "name": "R", "fields": fields}), 4: 4}
        return 2 not in client.ask(wire.frame(GET_OR_CREATE_SCHEMA, {1: 2, 2: topic, 3: schema, 4: REPLICATOR}))[1]

    with contextlib.closing(frames.Client(sites.us.pulsar_port, sites.us.token(role))) as client:
        assert client.ask(wire.frame(wire.PRODUCER, {1: topic, 2: 1, 3: 1, 4: name}))[0] == wire.PRODUCER_SUCCESS
        yield register


def await_refusals(sites, *topics):
    def refused():
        return json.loads(sites.run("lag", "--json", code=1 if topics else 0)).get("refusedReplicators", [])

    eventually(lambda: [one["topic"] for one in refused()] == list(topics))


def test_replicators_add_schemas_as_the_policy_says(sites):
    def allow(producers, replicators, ok=(204,)):
        us.admin("POST", f"{policy}?allowAutoUpdateSchemaWithReplicator={replicators}", producers, ok)
        return us.admin("GET", "namespaces/acme/schemas")[EXEMPTION]

    us, topic, policy = sites.us, "persistent://acme/schemas/t", "namespaces/acme/schemas/isAllowAutoUpdateSchema"
    create(sites, "acme/schemas")
    assert EXEMPTION not in us.admin("GET", "namespaces/acme/schemas")
    us.admin("POST", policy, False)
    assert us.admin("GET", "namespaces/acme/schemas")[EXEMPTION] is False
    assert EXEMPTION not in sites.run("namespaces", "policies", "acme/schemas", "--json")
    with producer(sites, topic) as register, producer(sites, f"{topic}2") as register_first:
        assert register(1) and not register(2)
        await_refusals(sites, topic)
        assert allow(False, "false") is False and not register_first(1)
        assert allow(False, "true") is True and register(2) and register_first(1)
    await_refusals(sites)
    assert allow(True, "false", ok=(400,)) is allow(True, "perhaps", ok=(400,)) is True
    with producer(sites, topic, "shop", "shop") as register:
        assert not register(3)


def test_a_link_creates_only_the_topics_that_its_producer_could(sites):
    def call(method, path, body=None, role="link"):
        url = f"{sites.us.admin_url}/admin/v2/persistent/acme/{path}"
        return requests.request(method, url, json=body, headers=bearer(sites.us.token(role)), timeout=30).status_code

    create(sites, "acme/new")
    create(sites, "acme/other", roles=())
    assert [call("GET", "new/t/partitions"), call("PUT", "new/t"), call("PUT", "new/t")] == [404, 204, 409]
    assert call("PUT", "new/p/partitions", 2) == 204
    assert call("PUT", "new/u", role="shop") == call("PUT", "new/u/partitions", 2, role="shop") == 403
    assert call("PUT", "other/t") == call("PUT", "new/u", {"a": "b"}) == call("DELETE", "new/t") == 403

    sites.us.admin("POST", "namespaces/acme/new/autoTopicCreation", {"allowAutoTopicCreation": False})
    assert call("PUT", "new/u") == call("PUT", "new/u/partitions", 2) == 403
    await_refusals(sites, "persistent://acme/new/u")
    for command in "lag", "doctor":
        assert "an admin of tenant acme" in " ".join(sites.run(command, code=1).split())
    sites.us.admin("PUT", "persistent/acme/new/u")
    with producer(sites, "persistent://acme/new/u"):
        await_refusals(sites)


def test_partitions_that_cannot_be_compared_are_a_warning(sites):
    create(sites, "acme/far")
    sites.us.admin("PUT", "persistent/acme/far/t")
    answer = sites.us.call("POST", "namespaces/acme/far/replication?compareTopicPartitions=true", ["us", "legacy"])
    assert answer.status_code == 204 and "Failed to compare the partitions" in answer.headers["Warning"]


class PulsarStandIn(socketserver.StreamRequestHandler):
    """Answers a replicator until it registers a schema."""

    def handle(self):
        url, opened = self.server.url, None
        while size := int.from_bytes(self.rfile.read(4), "big"):
            command = frames.fields(self.rfile.read(size)[4:])
            kind, body = command[1], frames.fields(command[command[1]])
            opened = body[4] if kind == wire.PRODUCER else opened
            if kind == GET_OR_CREATE_SCHEMA:
                self.server.names.put((opened, body.get(4)))
            answers = {
                wire.CONNECT: (wire.CONNECTED, {1: "Pulsar Server", 2: 21}),
                wire.PING: (wire.PONG, {}),
                wire.LOOKUP: (wire.LOOKUP + 1, {1: url, 3: 1, 4: body.get(2)}),
                wire.PRODUCER: (wire.PRODUCER_SUCCESS, {1: body.get(3), 2: opened}),
            }
            if kind in answers:
                self.wfile.write(wire.frame(*answers[kind]))


def test_a_replicator_registers_schemas_under_its_name(sites):
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), PulsarStandIn) as server, contextlib.ExitStack() as stack:
        server.daemon_threads, server.names = True, queue.Queue()
        server.url = f"pulsar://127.0.0.1:{server.server_address[1]}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)
        sites.us.admin("PUT", "clusters/five", {"brokerServiceUrl": server.url})
        sites.us.admin("PUT", "tenants/out", {"allowedClusters": ["us", "five"]})
        sites.us.admin("PUT", "namespaces/out/ns", {"replication_clusters": ["us", "five"]})
        client = stack.enter_context(contextlib.closing(sites.us.client()))
        client.create_producer("out/ns/t", schema=pulsar.schema.StringSchema()).send("text")
        assert server.names.get(timeout=60) == (b"pulsar.repl.us-->five",) * 2
