import Bytes
import Compression
import Protobuf
import PulsarWire

/// A decompressed batch, which can be written again without some of its messages.
struct Batch {
  struct Message {
    /// Its size prefix, metadata and payload within the batch.
    var bytes: Range<Int>
    var key: Range<Int>?
    var eventTimeMs: Int64 = 0
    var isTombstone: Bool = false
    var isCompactedOut: Bool = false
  }

  /// A batch that is larger when decompressed is not opened.
  private static let maxSize: Int = 64 << 20
  /// Nor is one with more messages: listing them would take several times the batch's size.
  static let maxMessages: Int = 1 << 20
  /// Takes the place of a removed message, so that the others keep their ids: `payload_size = 0, compacted_out = true`.
  private static let placeholder: [UInt8] = [0, 0, 0, 4, 24, 0, 32, 1]

  let payload: ByteBuffer
  let messages: [Message]
  private let header: EntryHeader
  /// For writing. Snappy batches are rewritten with zstd.
  private let codec: CompressionCodec

  /// Nil if the batch cannot be read.
  init?(_ header: EntryHeader, _ facts: MessageFacts) {
    guard let count: Int32 = facts.numMessagesInBatch, count > 0, count <= Self.maxMessages,
      let payload: ByteBuffer = Self.decompress(header.payload, facts),
      let messages: [Message] = try? payload.withUnsafeReadableBytes({ try Self.split($0, count: Int(count)) })
    else { return nil }
    self.payload = payload
    self.messages = messages
    self.header = header
    codec = facts.compression.codec ?? .zstd
  }

  /// The entry with only the messages at `kept`, in ascending order.
  func entry(keeping kept: [Int]) throws -> ByteBuffer {
    var plain: ByteBuffer = ByteBuffer(capacity: payload.readableBytes)
    var next: Int = 0
    for (index, message) in messages.enumerated() {
      if next < kept.count, kept[next] == index {
        plain.writeImmutableBuffer(payload.subslice(message.bytes))
        next += 1
      } else {
        plain.writeBytes(Self.placeholder)
      }
    }
    let body: ByteBuffer = try codec.compress(plain)
    var metadata: ByteBuffer = try MetadataField.removeAll(from: header.metadata)
    if codec != .none { MetadataField.compression.append(Int(codec.rawValue), to: &metadata) }
    MetadataField.uncompressedSize.append(plain.readableBytes, to: &metadata)
    // The list is optional, and must not push an entry over the clients' frame size.
    if metadata.readableBytes + 5 * kept.count + body.readableBytes <= max(1 << 20, header.entry.readableBytes) {
      for index in kept { MetadataField.compactedBatchIndexes.append(index, to: &metadata) }
    }
    return header.rewritten(metadata: metadata, body: body)
  }

  private static func decompress(_ payload: ByteBuffer, _ facts: MessageFacts) -> ByteBuffer? {
    let size: Int = Int(facts.uncompressedSize)
    if facts.compression == .none { return payload }
    if facts.compression == .snappy {
      return size <= maxSize ? Snappy.decompress(payload, uncompressedSize: size) : nil
    }
    return try? facts.compression.codec?.decompress(payload, uncompressedSize: size, limit: maxSize)
  }

  @_optimize(speed)
  private static func split(_ bytes: UnsafeRawBufferPointer, count: Int) throws -> [Message]? {
    var messages: [Message] = []
    var offset: Int = 0
    while messages.count < count {
      guard bytes.count - offset >= 4 else { return nil }
      let size: Int = Int(bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self).bigEndian)
      let start: Int = offset + 4
      guard size <= bytes.count - start else { return nil }
      var reader: ProtobufReader = ProtobufReader(UnsafeRawBufferPointer(rebasing: bytes[start..<start + size]))
      var message: Message = Message(bytes: 0..<0)
      var payloadSize: Int = -1
      while let tag: UInt32 = try reader.tag() {
        switch tag {
        case 18:
          let key: Range<Int> = try reader.range()
          message.key = start + key.lowerBound..<start + key.upperBound
        case 24: payloadSize = Int(try reader.int32())
        case 32: message.isCompactedOut = try reader.bool()
        case 40: message.eventTimeMs = try reader.int64()
        default: try reader.skip(tag)
        }
      }
      guard payloadSize >= 0, payloadSize <= bytes.count - start - size else { return nil }
      message.isTombstone = payloadSize == 0
      message.bytes = offset..<start + size + payloadSize
      offset = message.bytes.upperBound
      messages.append(message)
    }
    return messages
  }
}
