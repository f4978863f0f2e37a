import TestSupport
@testable import Catalog
@testable import JSONCoding
import Bytes
import FoundationEssentials
import Testing

@Suite(.oneCore) struct JSONTreeTests {
  private struct Everything: Codable, Equatable {
    var text = "a\"\\/\u{8}\u{c}\n\r\t\u{1}é😀"
    var whole = Int64.min
    var large = UInt64.max
    var parts = [0.1, 1, -2.5e300, .leastNonzeroMagnitude]
    var small: Float = 0.1
    var flags = [true, false]
    var nothing: Int?
    var nested: [String: [Int?]] = ["a": [1, nil], "b": []]
    var numbers = [1: "one", 2: "two"]
  }

  @Test func whatIsWrittenIsReadAgainHereAndElsewhere() throws {
    let value = Everything()
    for isIndented in [false, true] {
      let text = try JSONTreeEncoder.encode(value, isIndented: isIndented)
      #expect(try JSONTreeDecoder.decode(Everything.self, from: text) == value)
      #expect(try JSONDecoder().decode(Everything.self, from: Data(text)) == value)
    }
    let foreign = [UInt8](try JSONEncoder().encode(value))
    #expect(try JSONTreeDecoder.decode(Everything.self, from: foreign) == value)
  }

  @Test func namesThatLookTheSameAreKeptApart() throws {
    let (one, two) = ("\u{e9}", "e\u{301}")
    #expect(one == two)
    let map: NameMap<Int> = [one: 1, two: 2]
    let text = try JSONTreeEncoder.encode(map)
    #expect(Array(text) == Array("{\"\(two)\":2,\"\(one)\":1}".utf8))
    #expect(try JSONTreeDecoder.decode(NameMap<Int>.self, from: text) == map)
  }

  @Test func textForPeopleHasALineForEachValue() throws {
    let map: NameMap<[Int]> = ["b": [1, 2], "a": []]
    let text = String(decoding: try JSONTreeEncoder.encode(map, isIndented: true), as: UTF8.self)
    #expect(text == "{\n  \"a\" : [],\n  \"b\" : [\n    1,\n    2\n  ]\n}")
  }

  @Test(arguments: [
    "", " ", "{", "[1,]", "[1 2]", "{\"a\"}", "{\"a\":1,}", "{a:1}", "01", "1.", "-", "+1", "1e", "tru", "nulls", "\"",
    "\"\\x\"",
    "\"\\u12\"", "\"\\ud800x\"", "\"\\ud800\\u0041\"", "\"\n\"", "1 1", "'a'", "NaN",
  ])
  func whatIsNoJSONIsRefused(_ text: String) {
    #expect(throws: JSONSyntaxError.self) { try JSONParser.parse(Array(text.utf8)) }
  }

  @Test func depthAndBytesThatAreNoTextDoNoHarm() {
    let deep = [UInt8](repeating: UInt8(ascii: "["), count: 1_000_000)
    #expect(throws: JSONSyntaxError.self) { try JSONParser.parse(deep) }
    #expect(throws: JSONSyntaxError.self) { try JSONParser.parse([0x22, 0xff, 0x22]) }
  }

  @Test func numbersThatDoNotFitAreRefusedAndWholeOnesTaken() throws {
    func decode<Value: Decodable>(_ type: Value.Type, _ text: String) throws -> Value {
      try JSONTreeDecoder.decode(type, from: Array(text.utf8))
    }
    #expect(try decode(Int.self, "1.0") == 1)
    #expect(try decode(Int.self, "1e3") == 1000)
    #expect(try decode(Double.self, "\"-Infinity\"") == -.infinity)
    #expect(try decode(String.self, #""\ud83d\ude00\/""#) == "😀/")
    for text in ["1.5", "300", "-1"] { #expect(throws: DecodingError.self) { try decode(UInt8.self, text) } }
    #expect(throws: DecodingError.self) { try decode(Double.self, "1e999") }
    #expect(throws: DecodingError.self) { try decode([Int].self, "[1,\"2\"]") }
  }
}
