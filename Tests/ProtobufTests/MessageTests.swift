import TestSupport
import Bytes
import Foundation
import Testing

@testable import Protobuf

@Suite("Messages", .oneCore)
struct MessageTests {
  @Test("Absent fields read as their defaults")
  func defaults() {
    var message = SampleEverything()
    #expect(message.small == -7 && message.yes && message.text == "none" && message.colour == .darkBlue)
    #expect(message.real == 0 && message.raw.isEmpty && message.leaf == SampleLeaf() && message.numbers.isEmpty)
    #expect(!message.hasSmall && !message.hasLeaf)
    message.small = -7
    message.leaf.name = "x"
    #expect(message.hasSmall && message.hasLeaf && message.leaf.name == "x")
    message.clearSmall()
    message.clearLeaf()
    #expect(message == SampleEverything())
  }

  @Test("Values have the bytes that protobuf's documentation gives them")
  func bytes() throws {
    let message = SampleEverything.with {
      $0.small = -1
      $0.largeNatural = 150
      $0.fixed = 1
      $0.colour = .none
      $0.numbers = [1, 300]
      $0.packedNumbers = [2]
      $0.counts = ["b": 2, "a": 1]
    }
    let minusOne: [UInt8] = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1]
    var expected: [UInt8] = [0x10] + minusOne + [0x28, 0x96, 1, 0x31, 1, 0, 0, 0, 0, 0, 0, 0, 0x50] + minusOne
    expected += [0x60, 1, 0x60, 0xac, 2, 0x6a, 8, 2, 0, 0, 0, 0, 0, 0, 0]
    expected += [0x82, 1, 5, 0x0a, 1, 0x61, 0x10, 1, 0x82, 1, 5, 0x0a, 1, 0x62, 0x10, 2]
    #expect(try message.serializedBytes() == expected)
    #expect(try message.serializedData() == Data(expected))
    #expect(try SampleEverything(serializedBytes: expected) == message)
    var buffer = ByteBuffer(string: "x")
    try message.serialize(into: &buffer)
    buffer.moveReaderIndex(forwardBy: 1)
    #expect(try SampleEverything(serializedBytes: buffer) == message)
  }

  @Test("A copy does not change with its original")
  func copies() {
    var first = SampleEverything()
    first.texts = ["a"]
    var second = first
    second.texts.append("b")
    second.leaf.name = "leaf"
    let third = second
    second.leaf.name = "other"
    #expect(first.texts == ["a"] && !first.hasLeaf && third.leaf.name == "leaf")
    #expect(Set([first, second, third, third]).count == 3)
  }

  @Test("Packed and unpacked lists are the same")
  func lists() throws {
    let packed = try SampleEverything(serializedBytes: [0x62, 3, 1, 0xac, 2, 0xc2, 0x3e, 2, 1, 0])
    let unpacked = try SampleEverything(serializedBytes: [0x60, 1, 0x60, 0xac, 2, 0xc0, 0x3e, 1, 0xc0, 0x3e, 0])
    #expect(packed == unpacked && packed.numbers == [1, 300] && packed.flags == [true, false])
  }

  @Test("A message that comes in parts is merged, the last value counts")
  func merging() throws {
    let name: [UInt8] = [0x5a, 3, 0x0a, 1, 0x61]
    let next: [UInt8] = [0x5a, 5, 0x12, 3, 0x0a, 1, 0x62]
    var message = try SampleEverything(serializedBytes: name + next + [0x18, 1, 0x18, 2])
    #expect(message.leaf.name == "a" && message.leaf.next.name == "b" && message.large == 2)
    try message.merge(serializedBytes: [0x5a, 3, 0x0a, 1, 0x63, 0x60, 1] as [UInt8])
    #expect(message.leaf.name == "c" && message.leaf.next.name == "b" && message.numbers == [1])
  }

  @Test("Of a oneof the last field counts")
  func oneOf() throws {
    var choice = try SampleChoice(serializedBytes: [0x08, 1, 0x12, 1, 0x61, 0x20, 5])
    #expect(choice.answer == .number(5) && choice.word.isEmpty && choice.number == 5)
    choice.tree.name = "leaf"
    #expect(try SampleChoice(serializedBytes: choice.serializedBytes()).answer == .tree(.with { $0.name = "leaf" }))
  }

  @Test("What is unknown is kept, whatever its wire type")
  func unknown() throws {
    let fields: [[UInt8]] = [
      [0xf8, 1, 0x96, 1], [0xf9, 1, 1, 2, 3, 4, 5, 6, 7, 8], [0xfa, 1, 2, 9, 9], [0xfd, 1, 1, 2, 3, 4],
      // A group with a group and a text in it.
      [0xfb, 1, 0x0b, 0x12, 1, 0x0c, 0x0c, 0xfc, 1],
      // A known field with another wire type, and a colour that does not exist.
      [0x1a, 1, 5], [0x50, 77],
    ]
    for field in fields {
      let message = try SampleEverything(serializedBytes: field + [0x18, 9])
      #expect(message.large == 9 && message.unknownFields.data == field && !message.hasColour)
      #expect(try message.serializedBytes() == [0x18, 9] + field)
    }
  }

  @Test("Required fields are required, in embedded messages too")
  func required() throws {
    #expect(throws: ProtobufError.missingField("Choice.id")) { try SampleChoice().serializedBytes() }
    #expect(throws: ProtobufError.missingField("Choice.id")) { try SampleChoice(serializedBytes: [0x20, 1]) }
    #expect(throws: ProtobufError.missingField("Leaf.name")) { try SampleEverything(serializedBytes: [0x5a, 0]) }
    #expect(throws: ProtobufError.missingField("Leaf.name")) { try SampleEverything(serializedBytes: [0x7a, 0]) }
    let choice = SampleChoice.with {
      $0.id = 1
      $0.tree = SampleLeaf()
    }
    #expect(choice.missingField == "Leaf.name" && !choice.isInitialized)
  }
}
