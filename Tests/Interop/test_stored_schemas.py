"""Schemas that an earlier release stored, and that this one would refuse or merge."""

import contextlib
import json

import _pulsar
import pulsar
import pytest

from meridian import Region, eventually
from processes import run
from releases import V0_1_0
from schema_verdicts import STRING, A, X, avro, field, pair, record
from verification import verify

NAMESPACE = "acme/orders"
TYPES = _pulsar.SchemaType
VERSIONS = {
    "spellings": (TYPES.AVRO, [record(A), dict(reversed(record(A).items()))]),
    "redefined": (TYPES.AVRO, [record(field(X), field(X, "b"))]),
    "json": (TYPES.JSON, [{"a": 1}, {"b": 2}]),
    "protobuf": (TYPES.PROTOBUF, [record(A, name="a-b")]),
}


class Declared(pulsar.schema.BytesSchema):
    def __init__(self, kind, definition):
        pulsar.schema.Schema.__init__(self, bytes, kind, definition, "s")


def use_every_version(region):
    with contextlib.closing(region.client()) as client:
        for name, (kind, definitions) in VERSIONS.items():
            for definition in definitions:
                schema = Declared(kind, definition)
                client.subscribe(f"{NAMESPACE}/{name}", "s", schema=schema, receiver_queue_size=0).close()
                client.create_producer(f"{NAMESPACE}/{name}", schema=schema).send(b"m")


def stored(region):
    answers = [region.admin("GET", f"schemas/{NAMESPACE}/{name}/schemas") for name in VERSIONS]
    return [[version["data"] for version in answer["getSchemaResponses"]] for answer in answers]


@V0_1_0.required
def test_they_serve_their_clients_replicate_and_verify(tmp_path):
    us, eu = Region(tmp_path / "us", "us"), Region(tmp_path / "eu", "eu")
    path, upload = f"schemas/{NAMESPACE}/uploaded/schema", pair(STRING, avro(X))
    expected = [[json.dumps(one, indent=True) for one in definitions] for _, definitions in VERSIONS.values()]
    run("certs", "create-ca", "--dir", tmp_path)

    def start(region, **options):
        run("certs", "issue", region.name, "--dir", tmp_path, "--if-due")
        files = tmp_path / region.name
        region.start(f"--tls-cert={files}.crt", f"--tls-key={files}.key", f"--tls-trust={tmp_path}/ca.crt", **options)

    try:
        start(us, binary=V0_1_0.binary)
        if "reason" in us.admin("POST", "schemas/public/default/t/compatibility", avro({})):
            pytest.skip("MERIDIAN_EARLIER already refuses these schemas")
        start(eu)
        run("join", f"us={us.admin_url}", f"eu={eu.admin_url}", "--namespace", NAMESPACE)
        eu.stop()
        use_every_version(us)
        us.admin("POST", path, upload)
        us.stop()
        start(eu)
        start(us)
        use_every_version(us)
        assert us.admin("POST", path, upload) == {"version": {"version": 0}}
        assert us.admin("GET", path)["data"] == upload["schema"]
        eventually(lambda: stored(eu) == expected, within=60)
        use_every_version(eu)
        verify(NAMESPACE, "--admin-url", us.admin_url)
        assert stored(us) == stored(eu) == expected
    finally:
        us.stop()
        eu.stop()
