import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Schemas

@Suite(.oneCore) struct SchemaHistoryTests {
  private let number = SchemaDefinition.record("int")
  private let respelled = SchemaDefinition.record("int", space: " ")
  private let text = SchemaDefinition.record("string")

  @Test func onlyReplicationAddsASecondSpelling() throws {
    let history = SchemaHistory(of: [number])
    #expect(try history.admit(respelled, from: .client, strategy: .full, allowsAutoUpdate: false)?.version == 0)
    #expect(try history.admit(respelled, from: .region, strategy: .alwaysIncompatible) == nil)
    #expect(SchemaHistory(of: [number, respelled]).version(of: respelled)?.version == 1)
    #expect(SchemaHistory(of: [number.keyed]).version(of: respelled.keyed)?.version == 0)
  }

  @Test func withoutAutoUpdateClientsCannotAddTheFirstVersion() {
    func sources(after old: [SchemaDefinition]) -> [SchemaSource] {
      [.client, .upload, .region, .pulsarReplicator].filter {
        SchemaHistory(of: old).accepts(number, from: $0, allowsAutoUpdate: false)
      }
    }
    #expect(sources(after: []) == [.upload, .region, .pulsarReplicator])
    #expect(sources(after: [.record("int", name: "Other")]) == [.upload, .region])
  }

  @Test func storedInvalidVersionsServeClientsAndCanBeReplaced() {
    let invalid = SchemaDefinition.record("int", name: "a-b")
    #expect(!SchemaHistory(of: []).accepts(invalid) && SchemaHistory(of: [invalid]).accepts(number))
    let history = SchemaHistory(of: [invalid, number])
    #expect(history.accepts(invalid) && history.acceptsConsumer(invalid, .fullTransitive))
  }

  @Test func storedIncompatibleVersionsServeClientsAndReplicate() {
    let first = SchemaHistory(of: [number.keyed])
    #expect(!first.accepts(text.keyed) && !first.acceptsConsumer(text.keyed))
    #expect(first.accepts(text.keyed, from: .region) && first.accepts(text.keyed, from: .pulsarReplicator))
    #expect(SchemaHistory(of: [number.keyed, text.keyed]).acceptsConsumer(number.keyed))
    // A regular evolution does exclude the consumers that it leaves behind.
    let widened = SchemaHistory(of: [number.keyed, SchemaDefinition.record("long").keyed])
    #expect(!widened.acceptsConsumer(number.keyed, .backward))
    #expect(!SchemaHistory(of: [number]).accepts(text, from: .region))
  }

  @Test func keyValueFormsConvert() throws {
    let pair = try #require(
      KeyValueDefinition(json: Array(#"{ "value": {"z": "\"}, \\", "a": [1]}, "key": "" }"#.utf8)))
    #expect(pair.key.isEmpty && pair.json == #"{"key":"","value":{"z":"\"}, \\","a":[1]}}"#)
    #expect(KeyValueDefinition(binary: [255, 255, 255, 255] + pair.binary.dropFirst(4)) == pair)
  }

  @Test func definitionsAreBounded() {
    func nested(_ levels: Int, _ type: String) -> SchemaDefinition {
      let head = String(repeating: #"{"type":"array","items":"#, count: levels - 1)
      return SchemaDefinition(.avro, head + "\"\(type)\"" + String(repeating: "}", count: levels - 1))
    }
    #expect(SchemaHistory(of: [nested(128, "int")]).accepts(nested(128, "long"), .backward))
    #expect(ParsedSchema(nested(129, "int")).malformation?.contains("128 levels") == true)
    let large = SchemaDefinition.record("int", space: String(repeating: " ", count: 1 << 20))
    #expect(ParsedSchema(large).malformation?.contains("the limit is 1048576") == true)
    let long = SchemaDefinition.record("int", name: String(repeating: "n", count: 1025))
    #expect(ParsedSchema(long).malformation?.contains("1024 bytes") == true)
  }

  @Test func aLongChainOfReferencesDoesNotExhaustTheStack() {
    func chain(_ holder: String) -> SchemaDefinition {
      let types = (0..<1000).map {
        #"{"type":"record","name":"T\#($0)","fields":[{"name":"a","type":"\#($0 == 0 ? "int" : "T\($0 - 1)")"}]}"#
      }
      let fields = #"{"name":"\#(holder)","type":["null",\#(types.joined(separator: ","))],"default":null}"#
      return SchemaDefinition(.avro, #"{"type":"record","name":"R","fields":[\#(fields),{"name":"z","type":"T999"}]}"#)
    }
    let history = SchemaHistory(of: [chain("x")])
    let error = #expect(throws: BrokerError.self) { try history.admit(chain("y"), from: .client, strategy: .full) }
    #expect(error?.message.contains("too complex") == true)
    #expect(history.accepts(chain("y"), from: .region))
  }
}
