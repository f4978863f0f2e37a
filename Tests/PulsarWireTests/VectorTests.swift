import Protobuf
import PulsarWire
import TestSupport
import Testing

/// Every command and all metadata against Python's protobuf, where that is installed.
@Suite("Generated messages", .oneCore)
struct VectorTests {
  private func check<M: Message>(_ type: M.Type, _ bytes: [UInt8]) throws {
    let message = try M(serializedBytes: bytes)
    #expect(message.unknownFields.data.isEmpty)
    #expect(try message.serializedBytes() == bytes)
  }

  @Test(
    "are read and written as Python does",
    .enabled(if: PythonVectors.isAvailable, "python3-protobuf and protoc are not installed"))
  func fresh() throws {
    let types = ["BaseCommand", "MessageMetadata", "SingleMessageMetadata", "BrokerEntryMetadata"]
    let vectors = try PythonVectors.make(types, of: "Sources/PulsarWire/Protos/pulsar.proto", count: 100)
    for vector in vectors {
      switch vector.type {
      case "BaseCommand": try check(ProtoBaseCommand.self, vector.bytes)
      case "MessageMetadata": try check(ProtoMessageMetadata.self, vector.bytes)
      case "SingleMessageMetadata": try check(ProtoSingleMessageMetadata.self, vector.bytes)
      default: try check(ProtoBrokerEntryMetadata.self, vector.bytes)
      }
    }
  }
}
