import Protobuf
import TestSupport
import Testing

@Suite("Against Python's protobuf", .oneCore)
struct VectorTests {
  private func check(_ vector: PythonVectors.Vector) throws {
    if vector.type == "Choice" {
      try check(SampleChoice.self, vector.bytes)
    } else {
      try check(SampleEverything.self, vector.bytes)
    }
  }

  private func check<M: Message>(_ type: M.Type, _ bytes: [UInt8]) throws {
    let message = try M(serializedBytes: bytes)
    #expect(message.unknownFields.data.isEmpty)
    #expect(try message.serializedBytes() == bytes)
  }

  @Test("Messages of a former run are read, and written with the same bytes")
  func stored() throws {
    let vectors = try PythonVectors.read("Tools/protogen/vectors.txt")
    #expect(vectors.count == 30)
    for vector in vectors { try check(vector) }
  }

  @Test(
    "Fresh messages are read, and written with the same bytes",
    .enabled(if: PythonVectors.isAvailable, "python3-protobuf and protoc are not installed"))
  func fresh() throws {
    let vectors = try PythonVectors.make(["Choice", "Everything"], of: "Tools/protogen/Samples.proto", count: 200)
    #expect(vectors.count == 400)
    for vector in vectors { try check(vector) }
  }
}
