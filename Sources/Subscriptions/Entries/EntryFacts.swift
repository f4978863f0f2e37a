import Bytes
import PulsarWire
import TopicLog

/// What dispatch must know of a stored entry: read from its metadata without touching the payload.
package struct EntryFacts {
  /// The bytes that the broker's own metadata takes at the beginning.
  package var brokerMetadataLength = 0
  /// The messages in the entry, at least 1.
  package var messages = 1
  package var publishTimeMs: Int64 = 0
  /// 0: at once.
  var deliverAtMs: Int64 = 0
  /// A message of the broker to itself; consumers never see it.
  var isMarker = false
  package var isChunk = false
  var isFirstChunk = false
  var isLastChunk = false
  /// Whether it may be a batch from another region's compacted view.
  var mayBeCompacted: Bool = false
  /// The hash of the key; 0 unless asked for.
  var keyHash: UInt16 = 0

  package init(
    brokerMetadataLength: Int = 0, messages: Int = 1, publishTimeMs: Int64 = 0, deliverAtMs: Int64 = 0,
    isMarker: Bool = false, isChunk: Bool = false, isFirstChunk: Bool = false, isLastChunk: Bool = false,
    keyHash: UInt16 = 0
  ) {
    self.brokerMetadataLength = brokerMetadataLength
    self.messages = messages
    self.publishTimeMs = publishTimeMs
    self.deliverAtMs = deliverAtMs
    self.isMarker = isMarker
    self.isChunk = isChunk
    self.isFirstChunk = isFirstChunk
    self.isLastChunk = isLastChunk
    self.keyHash = keyHash
  }
}

extension EntryFacts {
  /// Reads the facts of `entry`, as stored.
  ///
  /// An entry that cannot be understood is one plain message: its consumer finds out and discards it, and nothing
  /// behind it waits for ever.
  /// - Parameter needsKey: whether `keyHash` is wanted.
  package init(_ entry: ByteBuffer, needsKey: Bool) {
    entry.withUnsafeReadableBytes { read($0, needsKey: needsKey) { entry } }
  }

  /// The same of an entry that was read with others.
  @inline(__always)
  init(_ index: Int, of entries: LogEntries, needsKey: Bool) {
    entries.withBytes(at: index) { read($0, needsKey: needsKey) { entries[index].payload } }
  }

  /// - Parameter entry: the same bytes as a buffer, which few entries need.
  @inline(__always)
  private mutating func read(_ bytes: UnsafeRawBufferPointer, needsKey: Bool, entry: () -> ByteBuffer) {
    do throws(PulsarWireError) {
      let layout = try EntryLayout(bytes)
      let metadata = try layout.facts(of: bytes)
      take(metadata, layout, size: bytes.count)
      if needsKey { keyHash = Self.keyHash(MessageMetadataView(entry().subslice(layout.metadata), facts: metadata)) }
    } catch {
      brokerMetadataLength = (try? EntryHeader.producerBytesOffset(in: entry())) ?? 0
    }
  }

  @inline(__always)
  private mutating func take(_ metadata: MessageFacts, _ layout: EntryLayout, size: Int) {
    brokerMetadataLength = layout.producerBytesOffset
    // A wrong count must not eat up all permits.
    messages = metadata.messageCount(inBytes: size)
    publishTimeMs = metadata.publishTimeMs
    deliverAtMs = metadata.deliverAtTimeMs ?? 0
    isMarker = metadata.markerType != nil
    mayBeCompacted = metadata.listsCompactedBatch
    isChunk = metadata.isChunk
    if isChunk {
      isFirstChunk = metadata.chunkID ?? 0 == 0
      isLastChunk = metadata.chunkID ?? 0 >= (metadata.numChunksFromMessage ?? 0) - 1
    }
  }

  /// Names the message whose chunk `entry` is: the same for all its chunks, in this process.
  static func chunkedMessage(_ entry: ByteBuffer) -> ChunkLanes.ID? {
    guard let header = try? EntryHeader.parse(entry), let metadata = try? MessageMetadataView(header.metadata),
      var uuid = metadata.uuid
    else { return nil }
    var hasher = Hasher()
    uuid.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
    return hasher.finalize()
  }

  /// The key is the ordering key, else the partition key. A message without either is spread by its producer and
  /// sequence id, so that it does not pile up with all others like it on one consumer.
  private static func keyHash(_ metadata: MessageMetadataView) -> UInt16 {
    if let key = metadata.orderingKey { return key.withUnsafeReadableBytes { Murmur3.keyHash($0) } }
    if let key = metadata.keyBytes {
      guard metadata.partitionKeyIsBase64, let bytes = Base64.decode(String(buffer: key)) else {
        return key.withUnsafeReadableBytes { Murmur3.keyHash($0) }
      }
      return bytes.withUnsafeBytes { Murmur3.keyHash($0) }
    }
    return Murmur3.keyHash("\(metadata.producerName)-\(metadata.sequenceID)")
  }
}

/// Base64 as clients write binary keys.
enum Base64 {
  /// The bytes that `text` stands for; nil if it is not base64.
  static func decode(_ text: String) -> [UInt8]? {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(text.utf8.count * 3 / 4)
    var bits: UInt32 = 0
    var held = 0
    for character in text.utf8 {
      let value: UInt32
      switch character {
      case UInt8(ascii: "A")...UInt8(ascii: "Z"): value = UInt32(character - UInt8(ascii: "A"))
      case UInt8(ascii: "a")...UInt8(ascii: "z"): value = UInt32(character - UInt8(ascii: "a")) + 26
      case UInt8(ascii: "0")...UInt8(ascii: "9"): value = UInt32(character - UInt8(ascii: "0")) + 52
      case UInt8(ascii: "+"): value = 62
      case UInt8(ascii: "/"): value = 63
      case UInt8(ascii: "="): continue
      default: return nil
      }
      bits = bits << 6 | value
      held += 6
      if held >= 8 {
        held -= 8
        bytes.append(UInt8(truncatingIfNeeded: bits >> UInt32(held)))
      }
    }
    return bytes
  }
}
