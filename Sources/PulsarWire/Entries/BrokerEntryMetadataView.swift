import Bytes
import Protobuf

/// What the broker stores in front of a producer's bytes (`BrokerEntryMetadata`).
public struct BrokerEntryMetadataView: Hashable, Sendable {
  /// When the broker took the entry, in milliseconds since 1970.
  public var brokerTimestampMs: Int64?
  /// Zero-based index of the entry's last message in its topic partition.
  public var index: Int64?
  /// Messages published in this region up to and including this entry.
  public var localMessages: Int64?
  /// Bytes of producers' data published in this region up to and including this entry.
  public var localBytes: Int64?
  /// Set on an entry that came from another region.
  public var origin: OriginStamp?
  /// The topic, on the first entry of each ledger: whose a ledger is can be told when its metadata are lost.
  public var topic: String?
  /// The failover epoch of an entry that was published in this region.
  public var localEpoch: UInt32 = 0
  /// The highest epoch in the log, if the entry was stored after entries of a later epoch than its own. Otherwise 0.
  public var overtakenBy: UInt32 = 0
  /// The transaction that the entry belongs to.
  public var transaction: TransactionID?
  /// Whether the entry belongs to a transaction and arrived after a failover had judged it, so that it is never shown.
  public var isVoid: Bool = false
  /// Whether the entry's transaction is replicated before it is decided, so that each region applies all or none of it.
  public var isAtomic: Bool = false
  /// Whether a local entry reuses the sequence ID of an aborted message, below its producer's last ID.
  public var fillsHole: Bool = false
  /// Whether a local entry came from a backup. No region learns its sequence ID.
  public var isRestored: Bool = false

  /// The failover epoch in which the entry was published, in any region; 0 before the first failover, or if it is not known.
  public var publishEpoch: Int { Int(origin?.publishEpoch ?? localEpoch) }
  /// The highest epoch of the log's entries up to this one.
  public var logEpoch: Int { max(publishEpoch, Int(overtakenBy)) }

  /// Creates the metadata.
  public init(
    brokerTimestampMs: Int64? = nil, index: Int64? = nil, localMessages: Int64? = nil, localBytes: Int64? = nil,
    origin: OriginStamp? = nil, topic: String? = nil
  ) {
    self.brokerTimestampMs = brokerTimestampMs
    self.index = index
    self.localMessages = localMessages
    self.localBytes = localBytes
    self.origin = origin
    self.topic = topic
  }

  /// The same front of an entry, as ``encode(into:)`` writes it, with the topic's name in it; any other front as it is.
  public static func front(_ front: ByteBuffer, naming topic: String) -> ByteBuffer {
    var rest = front
    guard rest.readInteger(as: UInt16.self) == PulsarProtocol.brokerEntryMetadataMagic,
      let size = rest.readInteger(as: UInt32.self), let part = rest.readSlice(length: Int(size)),
      rest.readableBytes == 0,
      var metadata = try? part.parse({ reader throws(ProtobufError) in try decode(&reader) })
    else { return front }
    metadata.topic = topic
    var named = ByteBuffer()
    metadata.encode(into: &named)
    return named
  }

  /// Appends `[0x0e02][size][metadata]`, the front of a stored entry.
  public func encode(into buffer: inout ByteBuffer) {
    let size = encodedSize
    buffer.writeProtobuf(size: 6 + size) { writer in
      writer.uint16(PulsarProtocol.brokerEntryMetadataMagic)
      writer.uint32(UInt32(size))
      write(to: &writer)
    }
  }
}

extension BrokerEntryMetadataView {
  static func decode(_ reader: inout ProtobufReader) throws(ProtobufError) -> BrokerEntryMetadataView {
    var metadata = BrokerEntryMetadataView()
    while let tag = try reader.tag() {
      switch tag {
      case 8: metadata.brokerTimestampMs = try reader.int64()
      case 16: metadata.index = try reader.int64()
      case 8000: metadata.localMessages = try reader.int64()
      case 8008: metadata.localBytes = try reader.int64()
      case 8018:
        var nested = try reader.nested()
        metadata.origin = try OriginStamp.decode(&nested, merging: metadata.origin)
      case 8026: metadata.topic = try reader.byteString().text
      case 8032: metadata.localEpoch = try reader.uint32()
      case 8040: metadata.overtakenBy = try reader.uint32()
      case 8048:
        metadata.transaction = TransactionID(
          coordinator: try reader.varint(), number: metadata.transaction?.number ?? 0)
      case 8056:
        metadata.transaction = TransactionID(
          coordinator: metadata.transaction?.coordinator ?? 0, number: try reader.varint())
      case 8064: metadata.isVoid = try reader.bool()
      case 8072: metadata.isAtomic = try reader.bool()
      case 8120: metadata.fillsHole = try reader.bool()
      case 8128: metadata.isRestored = try reader.bool()
      default: try reader.skip(tag)
      }
    }
    return metadata
  }

  var encodedSize: Int {
    var size = 0
    if let brokerTimestampMs { size += ProtobufSize.field(8, brokerTimestampMs) }
    if let index { size += ProtobufSize.field(16, index) }
    if let localMessages { size += ProtobufSize.field(8000, localMessages) }
    if let localBytes { size += ProtobufSize.field(8008, localBytes) }
    if let origin { size += ProtobufSize.delimited(8018, origin.encodedSize) }
    if let topic { size += ProtobufSize.field(8026, topic) }
    if localEpoch != 0 { size += ProtobufSize.field(8032, UInt64(localEpoch)) }
    if overtakenBy != 0 { size += ProtobufSize.field(8040, UInt64(overtakenBy)) }
    if let transaction {
      size += ProtobufSize.field(8048, transaction.coordinator) + ProtobufSize.field(8056, transaction.number)
      if isVoid { size += ProtobufSize.field(8064, true) }
      if isAtomic { size += ProtobufSize.field(8072, true) }
    }
    if fillsHole { size += ProtobufSize.field(8120, true) }
    if isRestored { size += ProtobufSize.field(8128, true) }
    return size
  }

  func write(to writer: inout ProtobufWriter) {
    if let brokerTimestampMs { writer.field(8, brokerTimestampMs) }
    if let index { writer.field(16, index) }
    if let localMessages { writer.field(8000, localMessages) }
    if let localBytes { writer.field(8008, localBytes) }
    if let origin {
      writer.field(8018, UInt64(origin.encodedSize))
      origin.write(to: &writer)
    }
    if let topic { writer.field(8026, topic) }
    if localEpoch != 0 { writer.field(8032, UInt64(localEpoch)) }
    if overtakenBy != 0 { writer.field(8040, UInt64(overtakenBy)) }
    if let transaction {
      writer.field(8048, transaction.coordinator)
      writer.field(8056, transaction.number)
      if isVoid { writer.field(8064, true) }
      if isAtomic { writer.field(8072, true) }
    }
    if fillsHole { writer.field(8120, true) }
    if isRestored { writer.field(8128, true) }
  }
}
