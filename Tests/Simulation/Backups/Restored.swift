import Bytes
import Catalog

/// What a restored namespace contains.
struct Restored {
  let logs: [Chronicle.Log]
  /// By the local name of a whole topic.
  var partitions: [String: Int] = [:]
  var schemas: [String: [ByteBuffer: String]] = [:]

  /// - Parameter topic: in any namespace.
  func log(of topic: TopicName) -> Chronicle.Log? { logs.last { $0.name.localName == topic.localName } }

  func schema(of message: SeenMessage, in topic: TopicName) -> String? {
    message.content.schemaVersion.flatMap { schemas[topic.partitionedTopic.localName]?[$0] }
  }
}
