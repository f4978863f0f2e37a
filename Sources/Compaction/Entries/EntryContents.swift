import Bytes
import Protobuf
import PulsarWire

/// What compaction sees in a stored entry.
enum EntryContents {
  /// Written by a broker; consumers never receive it.
  case marker
  /// Its keys cannot be read: an encrypted batch, or an entry that does not parse.
  case opaque(batchSize: Int32?)
  /// - Parameter batchSize: 1 for an encrypted batch of one message, whose key is on the outside.
  case single(key: ByteBuffer?, isTombstone: Bool, batchSize: Int32?)
  /// - Parameter message: the same for all chunks of a message, and for no other message.
  case chunk(key: ByteBuffer?, message: [UInt8], isLast: Bool)
  case batch(Batch)

  init(_ entry: ByteBuffer) {
    guard let header: EntryHeader = try? EntryHeader.parse(entry),
      let metadata: MessageMetadataView = try? MessageMetadataView(header.metadata)
    else {
      self = .opaque(batchSize: nil)
      return
    }
    let facts: MessageFacts = metadata.facts
    if facts.markerType != nil {
      self = .marker
    } else if facts.isChunk, let uuid: String = metadata.uuid {
      let isLast: Bool = facts.chunkID ?? 0 >= (facts.numChunksFromMessage ?? 0) - 1
      // The uuid is the producer's name and sequence id, which repeat when a named producer restarts.
      var message: [UInt8] = Array("\(facts.publishTimeMs) \(uuid.utf8.count) \(uuid)".utf8)
      if let key: ByteBuffer = metadata.keyBytes { message += key.readableBytesView }
      self = .chunk(key: metadata.keyBytes, message: message, isLast: isLast)
    } else if let count: Int32 = facts.numMessagesInBatch {
      if !facts.isEncrypted, let batch: Batch = Batch(header, facts) {
        self = .batch(batch)
      } else if facts.isEncrypted, count == 1, let key: ByteBuffer = metadata.keyBytes {
        self = .single(key: key, isTombstone: false, batchSize: 1)
      } else {
        self = .opaque(batchSize: count)
      }
    } else {
      self = .single(key: metadata.keyBytes, isTombstone: Self.isEmpty(header, facts), batchSize: nil)
    }
  }

  /// Compression and encryption make bytes out of an empty payload, so its stated size decides.
  private static func isEmpty(_ header: EntryHeader, _ facts: MessageFacts) -> Bool {
    if facts.nullValue || header.payloadRange.isEmpty { return true }
    guard facts.uncompressedSize == 0, facts.isEncrypted || facts.compression != .none else { return false }
    return !MetadataField.uncompressedSize.values(in: header.metadata).isEmpty
  }
}
