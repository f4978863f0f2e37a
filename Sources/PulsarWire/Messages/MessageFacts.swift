import Protobuf

/// The numbers and flags of a message's metadata, and where its texts are. It holds no reference: copies cost next to nothing.
public struct MessageFacts: Hashable, Sendable {
  /// Where a field's value is in the metadata.
  @usableFromInline struct Place: Hashable, Sendable {
    @usableFromInline let start: UInt32
    @usableFromInline let end: UInt32

    init(_ range: Range<Int> = 0..<0) { (start, end) = (UInt32(range.lowerBound), UInt32(range.upperBound)) }

    /// Nil if the field is absent: a value always has its tag before it.
    @inlinable var range: Range<Int>? { end == 0 ? nil : Int(start)..<Int(end) }
  }

  /// Sequence id of the entry's first message.
  public private(set) var sequenceID: UInt64 = 0
  /// When the producer published, in milliseconds since 1970 by its clock.
  public private(set) var publishTimeMs: Int64 = 0
  /// Sequence id of a batch's last message; 0 if the producer did not say.
  public private(set) var highestSequenceID: UInt64 = 0
  /// Present on a batch. Untrusted: may be 0 or negative; `messageCount` is safe.
  public private(set) var numMessagesInBatch: Int32?
  /// How the payload is compressed.
  public private(set) var compression: CompressionType = .none
  /// Size of the payload before compression, in bytes. Untrusted.
  public private(set) var uncompressedSize: UInt32 = 0
  /// The application's time, in milliseconds since 1970; 0 for none.
  public private(set) var eventTimeMs: Int64 = 0
  /// When a delayed message becomes visible, in milliseconds since 1970.
  public private(set) var deliverAtTimeMs: Int64?
  /// Set on a marker; its kind.
  public private(set) var markerType: Int32?
  /// Chunked messages: how many chunks there are.
  public private(set) var numChunksFromMessage: Int32?
  /// Chunked messages: bytes of all chunks.
  public private(set) var totalChunkMessageSize: Int32?
  /// Chunked messages: which chunk this is, from 0.
  public private(set) var chunkID: Int32?
  /// Whether the message has no value (a tombstone in a compacted topic).
  public private(set) var nullValue = false
  /// Whether the message has no key, as opposed to an empty one.
  public private(set) var nullPartitionKey = false
  /// Whether `partitionKey` is base64 of the actual key.
  public private(set) var partitionKeyIsBase64 = false
  /// Whether the payload is encrypted.
  public private(set) var isEncrypted = false
  /// Whether the message belongs to a transaction.
  public private(set) var hasTransaction = false

  private(set) var producerNamePlace = Place()
  @usableFromInline private(set) var replicatedFromPlace = Place()
  private(set) var partitionKeyPlace = Place()
  private(set) var orderingKeyPlace = Place()
  @usableFromInline private(set) var schemaVersionPlace = Place()
  private(set) var uuidPlace = Place()
  package private(set) var hasReplicateTo = false
  /// Whether the metadata lists the messages that compaction has kept of the batch. Untrusted.
  package private(set) var listsCompactedBatch: Bool = false
  /// Whether the message has at least one property.
  public private(set) var hasProperties = false

  /// The facts of metadata that say nothing.
  public init() {}

  /// Reads the metadata. Throws for malformed bytes or an absent required field. Strings may be any bytes.
  public init(_ encoded: UnsafeRawBufferPointer) throws(PulsarWireError) {
    var reader = ProtobufReader(encoded)
    do { try read(&reader) } catch { throw PulsarWireError(error) }
  }

  /// Whether the message names a version of a schema.
  @inlinable public var hasSchemaVersion: Bool { schemaVersionPlace.range?.isEmpty == false }

  /// Whether the message has a partition key.
  public var hasPartitionKey: Bool { partitionKeyPlace.range != nil }

  /// Whether the message came from another region.
  @inlinable public var isReplicated: Bool { replicatedFromPlace.range != nil }

  /// Where the name of that region is in the metadata.
  package var replicatedFromRange: Range<Int>? { replicatedFromPlace.range }

  /// Whether the payload is compressed or encrypted, so that compressing it gains nothing.
  package var isOpaque: Bool { isEncrypted || compression != .none }

  /// Messages in the entry, at least 1 whatever the producer says.
  @inlinable public var messageCount: Int { Int(max(1, numMessagesInBatch ?? 1)) }

  /// Messages in an entry of so many bytes: never more than its bytes, or what they were before compression, can tell
  /// apart. For counters, which a producer must not lead astray.
  @inlinable public func messageCount(inBytes bytes: Int) -> Int {
    let uncompressed = compression == .none ? bytes : max(bytes, min(Int(uncompressedSize), 1000 * bytes))
    return min(messageCount, max(1, uncompressed))
  }

  /// Whether the entry is one chunk of a message in more than one.
  @inlinable public var isChunk: Bool { (numChunksFromMessage ?? 0) > 1 }

  mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) {
    var hasName = false
    var hasSequence = false
    var hasTime = false
    while let tag = try reader.tag() {
      switch tag {
      case 10:
        producerNamePlace = Place(try reader.range())
        hasName = true
      case 16:
        sequenceID = try reader.varint()
        hasSequence = true
      case 24:
        publishTimeMs = try reader.int64()
        hasTime = true
      case 34:
        var pair = try reader.nested()
        try MessageProperty.check(&pair)
        hasProperties = true
      case 42: replicatedFromPlace = Place(try reader.range())
      case 50: partitionKeyPlace = Place(try reader.range())
      case 58:
        _ = try reader.range()
        hasReplicateTo = true
      case 64: compression = CompressionType(rawValue: try reader.int32())
      case 72: uncompressedSize = try reader.uint32()
      case 88: numMessagesInBatch = try reader.int32()
      case 96: eventTimeMs = try reader.int64()
      case 106:
        try reader.skip(tag)
        isEncrypted = true
      case 130: schemaVersionPlace = Place(try reader.range())
      case 136: partitionKeyIsBase64 = try reader.bool()
      case 146: orderingKeyPlace = Place(try reader.range())
      case 152: deliverAtTimeMs = try reader.int64()
      case 160: markerType = try reader.int32()
      case 176, 184:
        try reader.skip(tag)
        hasTransaction = true
      case 192: highestSequenceID = try reader.varint()
      case 200: nullValue = try reader.bool()
      case 210: uuidPlace = Place(try reader.range())
      case 216: numChunksFromMessage = try reader.int32()
      case 224: totalChunkMessageSize = try reader.int32()
      case 232: chunkID = try reader.int32()
      case 240: nullPartitionKey = try reader.bool()
      case 248:
        try reader.skip(tag)
        listsCompactedBatch = true
      default: try reader.skip(tag)
      }
    }
    guard hasName else { throw .missingField("MessageMetadata.producer_name") }
    guard hasSequence else { throw .missingField("MessageMetadata.sequence_id") }
    guard hasTime else { throw .missingField("MessageMetadata.publish_time") }
  }
}
