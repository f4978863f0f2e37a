import TestSupport
@testable import Schemas
@testable import Catalog
import PulsarWire
import Testing

@testable import Broker

@Suite(.oneCore) struct SchemaCompatibilityTests {
  private func record(_ fields: String) -> SchemaDefinition {
    SchemaDefinition(
      type: .avro, data: Array(#"{"type":"record","name":"R","namespace":"n","fields":[\#(fields)]}"#.utf8))
  }

  private func allows(
    _ new: SchemaDefinition, after old: [SchemaDefinition], _ strategy: SchemaCompatibilityStrategy
  ) -> Bool {
    SchemaHistory(of: old).accepts(new, strategy)
  }

  private let a = #"{"name":"a","type":"int"}"#
  private let optional = #"{"name":"b","type":["null","string"],"default":null}"#
  private let required = #"{"name":"b","type":"string"}"#

  /// What Java's clients could not use would end them for everybody.
  @Test(arguments: [
    (
      "\u{FEFF}{\"type\":\"record\",\"name\":\"Bill\",\"fields\":[]}",
      "the text begins with an invisible byte-order mark"
    ),
    ("{\"type\":\"record\",\"name\":\"Bill\",\"fields\":[],}", "invalid JSON, line 1: expected a key in quotes"),
    ("{\"type\":\"record\",\"name\":\"Bill\"}", "a record has no 'fields'"),
    ("{\"type\":\"record\",\"name\":\"eu-bill\",\"fields\":[]}", "invalid name `eu-bill`: use only letters"),
    (
      #"{"type":"record","name":"B","fields":[{"name":"x","type":"int"},{"name":"x","type":"long"}]}"#,
      "a record has a duplicate field `x`"
    ),
    (#"{"type":"record","name":"B","fields":[{"name":"x","type":{"type":"enum","name":"7"}}]}"#, "invalid name `7`"),
  ])
  func schemasThatNobodyCanReadAreRefused(json: String, reason: String) {
    let schema = SchemaDefinition(type: .avro, data: Array(json.utf8))
    #expect(ParsedSchema(schema).malformation?.contains(reason) == true)
  }

  @Test func commentsAreNoPartOfASchema() {
    let text = "// bills\n" + #"{"type":"record","name":"n.Bill_1","fields":[/* none */]}"#
    #expect(ParsedSchema(SchemaDefinition(type: .avro, data: Array(text.utf8))).malformation == nil)
    #expect(ParsedSchema(SchemaDefinition(type: .json, data: Array("bill".utf8))).malformation != nil)
    #expect(ParsedSchema(SchemaDefinition(type: .json, data: Array("{}".utf8))).malformation != nil)
  }

  @Test func whatTheTypeSaysNeedsNoDefinition() {
    func isTaken(_ type: ProtoSchema.TypeEnum, _ data: String) -> Bool {
      ParsedSchema(SchemaDefinition(type: type, data: Array(data.utf8))).malformation == nil
    }
    #expect(isTaken(.string, "") && isTaken(.string, "null") && isTaken(.int64, ""))
    #expect(!isTaken(.string, "text") && !isTaken(.int64, "null") && !isTaken(.localDate, "x"))
    #expect(!isTaken(.protobufNative, "{}") && !isTaken(.protobufNative, "message M {}"))
  }

  @Test func aNewFieldWithADefaultFitsEveryWay() {
    for strategy in [SchemaCompatibilityStrategy.backward, .forward, .full, .fullTransitive] {
      #expect(allows(record("\(a),\(optional)"), after: [record(a)], strategy))
    }
  }

  @Test func aDefaultMayFitAnyBranchOfAUnion() {
    let flag = #"{"name":"b","type":["null","boolean"],"default":false}"#
    #expect(allows(record("\(a),\(flag)"), after: [record(a)], .full))
    #expect(allows(record(a), after: [record("\(a),\(flag)")], .full))
    #expect(!allows(record(#"\#(a),{"name":"b","type":["null","int"],"default":"x"}"#), after: [record(a)], .full))
  }

  @Test func namesMayContainADollarSign() {
    #expect(allows(.record("int", name: "Outer$Inner"), after: [], .full))
    #expect(!allows(.record("string", name: "Outer$Inner"), after: [.record("int", name: "Outer$Inner")], .full))
  }

  @Test func aTypeMayBeDefinedTwiceInTheSameWay() {
    func twice(_ first: Int, _ second: Int) -> SchemaDefinition {
      let fields = [("x", first), ("y", second)].map {
        #"{"name":"\#($0.0)","type":{"type":"fixed","name":"F","size":\#($0.1)}}"#
      }
      return record(fields.joined(separator: ","))
    }
    #expect(allows(twice(1, 1), after: [], .full) && !allows(twice(1, 2), after: [], .full))
    #expect(!allows(twice(2, 2), after: [twice(1, 1)], .full))
  }

  @Test func avrosLimitsDoNotApplyToJSON() {
    func json(_ fields: String) -> SchemaDefinition { SchemaDefinition(type: .json, data: record(fields).data) }
    let irregular = #"{"name":"content-type","type":"string","default":null}"#
    #expect(allows(json("\(a),\(irregular)"), after: [json(a)], .full))
    #expect(!allows(json("\(a),\(required)"), after: [json(a)], .full))
    let unknown = json(#"{"name":"a","type":"integer"}"#)
    #expect(allows(unknown, after: [], .full) && allows(unknown, after: [SchemaDefinition(.json, "{}")], .full))
    #expect(!allows(unknown, after: [json(a)], .full) && allows(unknown, after: [json(a)], .alwaysCompatible))
    #expect(SchemaHistory(of: [json(a)]).acceptsConsumer(unknown))
  }

  @Test func aNewFieldWithoutADefaultFitsOnlyForward() {
    #expect(!allows(record("\(a),\(required)"), after: [record(a)], .backward))
    #expect(allows(record("\(a),\(required)"), after: [record(a)], .forward))
    #expect(!allows(record("\(a),\(required)"), after: [record(a)], .full))
    #expect(allows(record(a), after: [record("\(a),\(required)")], .backward))
  }

  @Test func numbersGrowButDoNotShrink() {
    let long = record(#"{"name":"a","type":"long"}"#)
    #expect(allows(long, after: [record(a)], .backward))
    #expect(!allows(long, after: [record(a)], .forward))
    #expect(!allows(record(#"{"name":"a","type":"string"}"#), after: [record(a)], .backward))
  }

  @Test func transitiveStrategiesLookAtEveryVersion() {
    let first = record(#"{"name":"a","type":"int"},{"name":"c","type":"int"}"#)
    let second = record(#"{"name":"a","type":"int"}"#)
    let third = record(#"{"name":"a","type":"int"},{"name":"c","type":"string","default":""}"#)
    #expect(allows(third, after: [first, second], .backward))
    #expect(!allows(third, after: [first, second], .backwardTransitive))
  }

  @Test func enumsUnionsAndRecursion() {
    func enumeration(_ symbols: String, _ more: String = "") -> SchemaDefinition {
      record(#"{"name":"e","type":{"type":"enum","name":"E","symbols":[\#(symbols)]\#(more)}}"#)
    }
    #expect(allows(enumeration(#""A""#), after: [enumeration(#""A","B""#)], .backward))
    #expect(allows(enumeration(#""A""#, #","default":"A""#), after: [enumeration(#""A","B""#)], .backward))
    let list = record(#"{"name":"next","type":["null","n.R"],"default":null}"#)
    #expect(allows(list, after: [list], .fullTransitive))
    let wide = record(#"{"name":"a","type":["int","string"]}"#)
    #expect(allows(wide, after: [record(a)], .backward))
    #expect(!allows(record(a), after: [wide], .backward))
  }

  @Test func typesDoNotMixAndTheExtremesAreExtreme() {
    let text = SchemaDefinition(type: .string, data: [])
    #expect(!allows(text, after: [record(a)], .backward))
    #expect(allows(text, after: [record(a)], .alwaysCompatible))
    #expect(!allows(record("\(a),\(optional)"), after: [record(a)], .alwaysIncompatible))
    #expect(allows(record(a), after: [], .alwaysIncompatible))
  }

  @Test(arguments: ["", "{", "[]x", #"{"type":"record"}"#, #"{"type":"record","name":"R","fields":[{"type":"x"}]}"#])
  func malformedAvroIsRefused(text: String) {
    #expect(!allows(SchemaDefinition(type: .avro, data: Array(text.utf8)), after: [], .alwaysCompatible))
  }

  @Test func deepNestingIsRefusedWithoutACrash() {
    let deep =
      String(repeating: #"{"type":"array","items":"#, count: 500) + #""int""# + String(repeating: "}", count: 500)
    #expect(!allows(SchemaDefinition(type: .avro, data: Array(deep.utf8)), after: [], .full))
  }

  @Test func versionsAreEightBytesBigEndian() {
    #expect(SchemaRecord.bytes(of: 258) == [0, 0, 0, 0, 0, 0, 1, 2])
    #expect(SchemaRecord.version(of: [0, 0, 0, 0, 0, 0, 1, 2]) == 258)
    #expect(SchemaRecord.version(of: [1]) == nil)
  }
}
