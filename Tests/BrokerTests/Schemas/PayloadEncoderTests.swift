import PulsarWire
import TestSupport
import Testing

@testable import Schemas

/// The expected bytes are those of Pulsar's Java client 4.0.8 and its Avro library.
@Suite(.oneCore) struct PayloadEncoderTests {
  private let schema = """
    {"type":"record","name":"n.R","fields":[{"name":"l","type":{"type":"array","items":"long"}},
    {"name":"m","type":{"type":"map","values":"float"}},{"name":"e","type":{"type":"enum","name":"E","symbols":["A","B"]}},
    {"name":"b","type":"bytes"},{"name":"r","type":["null","R"]}]}
    """
  private let value = """
    {"l":[-9223372036854775808,300],"m":{"k":1},"e":"B","b":"ÿ","r":{"n.R":{"l":[],"m":{},"e":"A","b":"","r":null}}}
    """

  private func hex(_ type: ProtoSchema.TypeEnum, _ text: String) throws -> String {
    try PayloadEncoder(SchemaDefinition(type: type, data: Array(schema.utf8))).encode(text)
      .map { String(Int($0) + 256, radix: 16).dropFirst() }.joined()
  }

  @Test func valuesHaveTheBytesOfTheJavaClient() throws {
    #expect(try hex(.float, "1.5") == "3fc00000")
    #expect(try hex(.double, "-2.25") == "c002000000000000")
    #expect(try hex(.int16, "-2") == "fffe")
    #expect(try hex(.timestamp, "1000") == "00000000000003e8")
    #expect(try hex(.instant, "2026-01-31T12:00:00.999999999Z") == "00000000697deec03b9ac9ff")
    #expect(try hex(.localDate, "2026-01-31") == "0000000000005004")
    #expect(try hex(.localTime, "10:15") == "0000218f73646800")
    #expect(try hex(.localDateTime, "1969-12-31T23:59:59.5") == "ffffffffffffffff00004e9473819b00")
    #expect(try hex(.avro, value) == "04ffffffffffffffffff01d8040002026b0000803f000202ff020000000000")
  }

  @Test func invalidValuesAreRefused() {
    let deep = String(repeating: "[", count: 65) + String(repeating: "]", count: 65)
    let cases: [(ProtoSchema.TypeEnum, String)] = [
      (.int8, "128"), (.bool, "maybe"), (.localDate, "2026-02-30"), (.json, "{"), (.json, deep), (.protobuf, ""),
      (.avro, "{}"), (.avro, value.replacing("300", with: "1.5")), (.avro, value.replacing("ÿ", with: "€")),
      (.avro, value.replacing("n.R", with: "X")), (.avro, value.replacing("\"B\"", with: "\"B\",\"x\":1")),
    ]
    for (type, text) in cases { #expect(throws: (any Error).self, "\(text)") { try hex(type, text) } }
  }

  @Test func everyLongSurvivesTheAvroEncoding() throws {
    let encoder = try PayloadEncoder(SchemaDefinition(type: .avro, data: Array("\"long\"".utf8)))
    var random = SeededGenerator(seed: 36)
    for _ in 0..<500 {
      let number = Int64(truncatingIfNeeded: random.next()) >> Int.random(in: 0..<64, using: &random)
      let zigzag = try encoder.encode("\(number)").reversed().reduce(UInt64(0)) { $0 << 7 | UInt64($1 & 0x7f) }
      #expect(Int64(zigzag >> 1) ^ -Int64(zigzag & 1) == number)
    }
  }
}
