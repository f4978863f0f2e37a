import Protobuf
import TestSupport
import Testing

@Suite("Malformed bytes", .oneCore)
struct MalformedTests {
  private func expect(_ error: ProtobufError, _ bytes: [UInt8], _ place: SourceLocation = #_sourceLocation) {
    #expect(throws: error, sourceLocation: place) { try SampleEverything(serializedBytes: bytes) }
  }

  @Test("Each kind has its error")
  func errors() {
    expect(.truncated, [0x18])
    expect(.truncated, [0x18, 0x80])
    expect(.truncated, [0x31, 1, 2])
    expect(.truncated, [0x42, 2, 0x61])
    expect(.truncated, [0x42, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f])
    expect(.truncated, [0x62, 1, 0x80])
    expect(.truncated, [0xfb, 1, 0x08, 1])
    expect(.malformedVarint, [0x18] + [UInt8](repeating: 0xff, count: 10))
    expect(.malformedVarint, [0x18] + [UInt8](repeating: 0xff, count: 9) + [2])
    expect(.malformedTag, [0x00, 1])
    expect(.malformedTag, [0x1e, 1])
    expect(.malformedTag, [0xfc, 1])
    expect(.malformedTag, [0xfb, 1, 0x0c])
    expect(.malformedTag, [0xf8, 0xff, 0xff, 0xff, 0xff, 1, 0])
    expect(.invalidUTF8("Everything.text"), [0x42, 1, 0xff])
    expect(.invalidUTF8("Everything.counts"), [0x82, 1, 3, 0x0a, 1, 0xc0])
  }

  @Test("Depth has a limit")
  func depth() throws {
    func nested(_ levels: Int) throws -> [UInt8] {
      var leaf = SampleLeaf.with { $0.name = "" }
      for _ in 1..<levels { leaf = .with { [leaf] in ($0.name, $0.next) = ("", leaf) } }
      return try leaf.serializedBytes()
    }
    #expect(throws: Never.self) { try SampleLeaf(serializedBytes: nested(ProtobufReader.maximumDepth + 1)) }
    #expect(throws: ProtobufError.tooDeep) {
      try SampleLeaf(serializedBytes: nested(ProtobufReader.maximumDepth + 2))
    }
    expect(.tooDeep, [UInt8](repeating: 0x0b, count: 100_000))
  }

  /// `MERIDIAN_FUZZ_SEED` repeats a run.
  @Test("No bytes crash the decoder, and what it takes it writes again")
  func fuzz() throws {
    let seed = Seed.fromEnvironment
    print("fuzz: MERIDIAN_FUZZ_SEED=\(seed)")
    var random = Seed(state: seed)
    let valid = try PythonVectors.read("Tools/protogen/vectors.txt").map(\.bytes)
    var taken = 0
    for _ in 0..<20_000 {
      var bytes = valid[Int.random(in: 0..<valid.count, using: &random)]
      for _ in 0..<Int.random(in: 1...4, using: &random) where !bytes.isEmpty {
        let index = Int.random(in: 0..<bytes.count, using: &random)
        switch Int.random(in: 0...4, using: &random) {
        case 0: bytes[index] = .random(in: 0...255, using: &random)
        case 1: bytes[index] ^= 1 << UInt8.random(in: 0...7, using: &random)
        case 2: bytes.removeSubrange(index...)
        case 3: bytes.remove(at: index)
        default: bytes.insert([0x00, 0x7f, 0x80, 0xff][Int.random(in: 0...3, using: &random)], at: index)
        }
      }
      if let message = try? SampleEverything(serializedBytes: bytes) {
        taken += 1
        // Written and read, it is the same; by its bytes, since a number may be none.
        let written = try message.serializedBytes()
        #expect(try SampleEverything(serializedBytes: written).serializedBytes() == written)
      }
      _ = try? SampleChoice(serializedBytes: bytes)
    }
    #expect(taken > 100)
  }
}
