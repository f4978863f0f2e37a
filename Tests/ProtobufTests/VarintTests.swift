import Protobuf
import TestSupport
import Testing

@Suite(.oneCore) struct VarintTests {
  private func encoded(_ value: UInt64) -> [UInt8] {
    value < 0x80 ? [UInt8(value)] : [UInt8(value & 0x7f) | 0x80] + encoded(value >> 7)
  }

  private let values = (0..<64).flatMap { (bits: Int) -> [UInt64] in
    [1 << bits, .max >> bits, 0x9e37_79b9_7f4a_7c15 >> bits]
  }

  @Test(arguments: [0x00, 0x7f, 0xff] as [UInt8]) func everyLengthIsReadWhateverFollows(byte: UInt8) throws {
    for value in values {
      for following in 0...8 {
        try (encoded(value) + [UInt8](repeating: byte, count: following)).withUnsafeBytes { bytes in
          var reader = ProtobufReader(bytes)
          let read = try reader.varint()
          #expect(read == value)
          #expect(reader.position == bytes.count - following)
        }
      }
    }
  }

  @Test func oneThatEndsBehindItsMessageIsTruncated() throws {
    for bytes in values.map(encoded) where bytes.count > 1 {
      try ([UInt8(bytes.count - 1)] + bytes + [UInt8](repeating: 0, count: 8)).withUnsafeBytes { all in
        var outer = ProtobufReader(all)
        var reader = try outer.nested()
        #expect(throws: ProtobufError.truncated) { try reader.varint() }
      }
    }
  }
}
