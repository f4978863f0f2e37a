"""Records a broker's verdicts on schemas. `PulsarVerdictTests` checks Meridian against those of Apache Pulsar 4.0.8.

Usage, with a standalone on this machine: schema_verdicts.py ADMIN_PORT PULSAR_PORT > schema-verdicts.jsonl

Each line is a schema of a group, or a question with one verdict for each schema of the group.
"""

import base64
import itertools
import json
import sys
import uuid

import requests

import wire

DIRECTIONS = ["BACKWARD", "FORWARD", "FULL"]
STRATEGIES = [*DIRECTIONS, *(f"{name}_TRANSITIVE" for name in DIRECTIONS), "ALWAYS_COMPATIBLE", "ALWAYS_INCOMPATIBLE"]
WIRE_TYPES = {"STRING": 1, "JSON": 2, "PROTOBUF": 3, "AVRO": 4, "INT32": 8, "KEY_VALUE": 15, "PROTOBUF_NATIVE": 20}


def compact(value):
    return json.dumps(value, separators=(",", ":"))


def text(kind, definition="", **properties):
    return {"type": kind, "schema": definition, "properties": properties}


def avro(value, kind="AVRO"):
    return text(kind, compact(value))


def field(kind, name="a", **more):
    return {"name": name, "type": kind, **more}


def record(*fields, name="R", **more):
    return {"type": "record", "name": name, "fields": fields, **more}


def enum(symbols="AB", name="E", **more):
    return {"type": "enum", "name": name, "symbols": list(symbols), **more}


def fixed(size=2, name="F", **more):
    return {"type": "fixed", "name": name, "size": size, **more}


def array(items):
    return {"type": "array", "items": items}


def mapping(values):
    return {"type": "map", "values": values}


def pair(key, value, encoding="INLINE"):
    parts = {"key": json.loads(key["schema"] or '""'), "value": json.loads(value["schema"] or '""')}
    types = {"key.schema.type": key["type"], "value.schema.type": value["type"], "kv.encoding.type": encoding}
    return text("KEY_VALUE", compact(parts), **types)


def native(root="p.M", kind=5, file="m.proto", package="p", imports=(), more=()):
    messages = [{1: "M", 2: [{1: "a", 3: 1, 4: 1, 5: kind}, *more], 3: {1: "Inner"}}, {1: "N"}]
    files = wire.message({1: [{1: "m.proto", 2: package, 3: list(imports), 4: messages}, {1: "other.proto"}]})
    names = {"rootMessageTypeName": root, "rootFileDescriptorName": file}
    return avro({"fileDescriptorSet": base64.b64encode(files).decode(), **names}, "PROTOBUF_NATIVE")


A, B, STRING = field("int"), field("string", "b"), text("STRING")
OPTIONAL = field(["null", "string"], "b", default=None)
X, Y, Z = record(A, name="X"), record(A, name="Y"), record(B, name="X")
PRIMITIVES = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"]
# fmt: off
FIELD_TYPES = {
    "primitives": [
        *PRIMITIVES, *(["null", kind] for kind in PRIMITIVES[2:]), ["int"], ["string", "int"], [], array("int"),
        array("long"), mapping("int"), mapping("long"), ["null", array("int")], ["null", array("string")],
        {"type": "int", "logicalType": "date"},
    ],
    "enums": [
        *(kind for named in [
            enum(), enum("ABC"), enum("A", default="A"), enum(name="G"), enum(name="n.E"), enum("ABC", name="n.E"),
            enum(name="G", aliases=["E"]), fixed(), fixed(3), fixed(name="n.F"), fixed(name="H", aliases=["F"]),
        ] for kind in (named, ["null", named])), "string",
    ],
    "nested records": [
        X, Y, Z, ["null", X], ["null", Y], ["null", Z], [Y, Z], [Z, Y], array(X), array(Y), array(Z), ["null", "R"],
        ["null", record(A, name="n.X")], ["null", record(field("long"), name="Y")], record(field(X), name="W"),
        ["null", record(field(Z), name="V")], ["null", record(field(["null", Y]), name="V")],
        [record(field(array("string")), name="V"), record(field(array("int")), name="U")],
        record(field(array("int")), name="W"), record(field(array("int")), name="n.U"),
    ],
}
FIELDS = [
    record(), record(A), record(A, name="Dto"), record(A, B), record(B, A), record(A, OPTIONAL), "int", array("int"),
    record(field("int", "c", aliases=["a"])), record(field("int", "c", aliases=["a"]), name="Dto"),
    record(field("int", "c", aliases=["a"]), name="Dto", aliases=["R"]), record(A, field("int", "c", aliases=["a"])),
]
DEFAULTS = [record(), *(record(field(kind, default=value)) for kind in [
    *PRIMITIVES, ["null", "string"], ["string", "null"], enum(), fixed(), array("int"), mapping("int"), X,
] for value in [None, True, 1, 1.5, "A", "NaN", [], ["A"], {}, {"a": 1}])]
SPELLINGS = [text("AVRO", json.dumps(record(A), indent=2, sort_keys=True)), avro(record(A), "JSON"), *map(avro, [
    record(A), record(A, doc="d"), record(A, aliases=["Q"]), record(A, owner="x"), record(A, name="n.R"),
    record(A, namespace="n"), record(A, namespace=""), record(A, type="error"), record(field({"type": "int"})),
    record(field({"type": "int", "logicalType": "date"})), record(A, B), record(B, A), record(field(enum())),
    record(field(enum("BA"))), record(field(enum(default="A"))), record(field("double", default=1)),
    record(field("double", default=1.0)), record(field(["null", "R"])), record(field(["null", {"type": "R"}])),
    *(record(A | more) for more in [
        {"doc": "d"}, {"aliases": ["c"]}, {"default": 1}, {"order": "ascending"}, {"order": "ignore"}, {"x": 1},
    ]),
])]
DEFINITIONS = [
    *(avro(value, kind) for kind in ["AVRO", "JSON", "PROTOBUF"] for value in [
        record(A), "int", "R", ["null", "int"], {}, 1, None, {"type": "object", "id": "a"}, {"type": "integer"},
        {"type": "record", "name": "R"}, record(A, A), record(A, name="a-b"), record(field("nope")),
    ]),
    *map(avro, [
        record(name="int"), record(name="1a"), record(name="Zoë"), record(name="a$b"), record(name=""), record(1),
        record(namespace="a-b.$c"), record(aliases="x"), record(aliases=[1]), record(aliases=["a-b"]), enum("AA"),
        record(field("int", "a.b")), record({"name": "a"}), record(A | {"order": "up"}), record(A | {"aliases": "x"}),
        record(field(["int", "int"])), record(field([["int"]])), record(field([array("int"), array("long")])),
        record(field(X), field(X, "b")), record(field(X), field("X", "b")), record(field("X", "b"), field(X)),
        record(field(X), field(record(field("X"), name="n.Y"), "b")), record(field({"type": {"type": "int"}})),
        record(field("int", default="x")), record(field("float", default="x")), enum("1"), enum([1]), enum(""),
        enum(default="C"), {"type": "enum", "name": "E"}, fixed(-1), fixed(0), fixed("2"), {"type": "array"},
        {"type": "map"}, {"type": "bytes", "logicalType": "decimal"},
    ]),
    text("AVRO"), text("JSON"), text("AVRO", '/* c */ "int"'), text("AVRO", '"int" x'), STRING, text("STRING", "null"),
    text("STRING", "x"), text("INT32", "x"), text("BYTES"), text("NONE", "x"), text("PROTOBUF_NATIVE", "{}"), native(),
    native("p.M.Inner"), native("p.Nope"), native("M"), native("M", package=""), native(file="nope.proto"),
    native(imports=["nope.proto"]), native(imports=["other.proto"]), native(more=[{1: "b", 3: 1, 4: 1, 5: 5}]),
    native(more=[{1: "a", 3: 2, 4: 1, 5: 5}]),
    *(native(more=[{1: "b", 3: 2, 4: 1, 5: 11, 6: name}]) for name in [".p.N", "N", ".p.Nope"]),
    pair(STRING, avro(record(A))), pair(STRING, avro(record(A, A))), pair(avro(X, "STRING"), STRING),
    pair(text("NOPE"), STRING), pair(text("BYTES"), native()), text("KEY_VALUE", '{"key":"","value":""}'),
    text("KEY_VALUE", "{}"), text("KEY_VALUE"),
]
# fmt: on
STEPS = [record(A), record(A, OPTIONAL), record(A, B), record(A, field("int", "b", default=0)), record()]
EVOLUTIONS = {kind: [avro(step, kind) for step in STEPS] for kind in ["AVRO", "JSON", "PROTOBUF"]}
EVOLUTIONS["values"] = [pair(STRING, avro(step)) for step in STEPS]
EVOLUTIONS["keys"] = [pair(avro(step, "JSON"), STRING) for step in STEPS]
EVOLUTIONS["native"] = [native(), native(kind=9), native("p.N"), native("q.M", package="q"), native("M")]
TYPES = [STRING, text("STRING", "null"), text("INT32"), *(schemas[0] for schemas in EVOLUTIONS.values())]
TYPES += [pair(STRING, STRING), pair(text("INT32"), STRING), pair(STRING, avro(X), "SEPARATED")]
TYPES += [pair(STRING, avro(Y, "JSON")), *(avro({"type": "object", "id": name}, "JSON") for name in "ab")]


class Broker:
    def __init__(self, admin_port, port):
        self.url, self.port, self.http = f"http://127.0.0.1:{admin_port}/admin/v2/", int(port), requests.Session()
        self.ids, self.prefix = itertools.count(), f"public/{uuid.uuid4().hex}"
        for strategy in STRATEGIES:
            policies = {"schema_compatibility_strategy": strategy, "bundles": {"numBundles": 1}}
            self.http.put(f"{self.url}namespaces/{self.prefix}{strategy}", json=policies).raise_for_status()

    def topic(self, strategy):
        return f"{self.prefix}{strategy}/t{next(self.ids)}"

    def upload(self, topic, schema):
        return self.http.post(f"{self.url}schemas/{topic}/schema", json=schema).ok

    def compatibility(self, topic, schema):
        answer = self.http.post(f"{self.url}schemas/{topic}/compatibility", json=schema)
        return answer.ok and answer.json()["compatibility"]

    def subscribe(self, topic, schema):
        data = schema["schema"].encode()
        if schema["type"] == "KEY_VALUE":
            data = b"".join(wire.sized(compact(part).encode() if part else b"") for part in json.loads(data).values())
        properties = [{1: key, 2: value} for key, value in schema["properties"].items()]
        declared = {1: "s", 3: data, 4: WIRE_TYPES[schema["type"]], 5: properties}
        command = {1: f"persistent://{topic}", 2: f"s{next(self.ids)}", 3: 0, 4: 0, 5: 0, 8: 0, 12: declared}
        connection = wire.Wire(self.port)
        connection.ask(wire.greeting())
        kind, _ = connection.ask(wire.frame(wire.SUBSCRIBE, command))
        connection.close()
        return kind == wire.SUCCESS

    def record(self, group, schemas, strategies, questions, histories=None):
        for schema in schemas:
            print(compact({"group": group, **schema}))
        for strategy, history in itertools.product(strategies, histories or [[n] for n in range(len(schemas))]):
            topic = self.topic(strategy)
            if not all(self.upload(topic, schemas[index]) for index in history):
                continue
            for question in questions:
                verdicts = "".join(".y"[getattr(self, question)(topic, schema)] for schema in schemas)
                row = {"group": group, "ask": question, "strategy": strategy, "history": history, "verdicts": verdicts}
                print(compact(row), flush=True)


def main():
    broker, both = Broker(*sys.argv[1:]), ["compatibility", "subscribe"]
    broker.record("definitions", DEFINITIONS, ["FULL"], ["compatibility"], [[]])
    # This strategy accepts an upload only if it is an existing version.
    broker.record("spellings", SPELLINGS, ["ALWAYS_INCOMPATIBLE"], ["upload"])
    broker.record("defaults", [*map(avro, DEFAULTS)], ["BACKWARD"], ["compatibility"], [[0]])
    broker.record("fields", [*map(avro, FIELDS)], ["BACKWARD"], ["compatibility"])
    for group, kinds in FIELD_TYPES.items():
        broker.record(group, [avro(record(field(kind))) for kind in kinds], ["BACKWARD"], ["compatibility"])
    broker.record("types", TYPES, ["FULL"], both)
    for group, schemas in EVOLUTIONS.items():
        broker.record(group, schemas, STRATEGIES, both, [[0], [1, 0], [2, 0]])


if __name__ == "__main__":
    main()
