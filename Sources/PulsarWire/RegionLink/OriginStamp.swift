import Protobuf

/// Where an entry came from: the key of its watermark (region, incarnation) and its position there (`MeridianOrigin`).
///
/// It travels in SEND, comes back as the watermark of SEND_RECEIPT, and is stored in front of the entry.
public struct OriginStamp: Hashable, Sendable {
  /// Name of the region where a client published the entry.
  public var region: String
  /// The region's incarnation: a region rebuilt under the same name has another.
  public var incarnation: UInt64
  /// The entry's ledger in its origin.
  public var ledgerID: Int64
  /// The entry's id in that ledger.
  public var entryID: Int64
  /// Ledger of the entry that the origin sent before this one, -1 for the first.
  public var previousLedgerID: Int64
  /// Entry that the origin sent before this one, -1 for the first.
  public var previousEntryID: Int64
  /// When the origin stored the entry, in milliseconds since 1970: tells it from another one that has its position, after
  /// the origin was restored from an older copy. 0 if it is not known.
  public var storedAtMs: Int64
  /// Whether the previous position and ``missing`` account for every entry of the origin between the two. Without a chain, any
  /// earlier entry may be missing.
  public var hasChain: Bool = false
  /// As ``BrokerEntryMetadataView/fillsHole`` in the origin.
  public var fillsHole: Bool = false
  /// As ``BrokerEntryMetadataView/isRestored`` in the origin.
  public var isRestored: Bool = false
  /// The failover epoch in which the entry was published; 0 before the first failover, or if it is not known.
  public var publishEpoch: UInt32 = 0
  /// What the origin left out since the previous entry; nearly always nil.
  public var missing: [MissingEntries]?
  /// The epoch of the grant that a relay needs to forward the entry; 0 if the origin sent it without relays.
  public var grantEpoch: Int64 = 0

  /// Creates a stamp; without a previous position it is the first of its stream.
  public init(
    region: String, incarnation: UInt64, ledgerID: Int64, entryID: Int64, previousLedgerID: Int64 = -1,
    previousEntryID: Int64 = -1, storedAtMs: Int64 = 0
  ) {
    self.region = region
    self.incarnation = incarnation
    self.ledgerID = ledgerID
    self.entryID = entryID
    self.previousLedgerID = previousLedgerID
    self.previousEntryID = previousEntryID
    self.storedAtMs = storedAtMs
  }

  /// The value of the generated type; absent positions are -1.
  public init(_ proto: ProtoMeridianOrigin) {
    self.init(
      region: proto.region, incarnation: proto.incarnation,
      ledgerID: proto.hasLedgerID ? proto.ledgerID : -1, entryID: proto.hasEntryID ? proto.entryID : -1,
      previousLedgerID: proto.hasPreviousLedgerID ? proto.previousLedgerID : -1,
      previousEntryID: proto.hasPreviousEntryID ? proto.previousEntryID : -1, storedAtMs: proto.storedAtMs)
    (hasChain, grantEpoch) = (proto.hasChain, proto.grantEpoch)
    (publishEpoch, fillsHole, isRestored) = (proto.publishEpoch, proto.fillsHole, proto.restored)
    guard !proto.missing.isEmpty else { return }
    missing = proto.missing.map { MissingEntries(region: $0.region, ledgerID: $0.ledgerID, entryID: $0.entryID) }
  }

  /// Removes the previous position and the notes unless they are a chain that may be stored.
  package mutating func dropUnlessChain() {
    if let missing, MissingEntries.encodedSize(of: missing) > MissingEntries.maximumBytes { hasChain = false }
    if !hasChain { (previousLedgerID, previousEntryID, missing) = (-1, -1, nil) }
  }

  /// The generated type's value, for cold commands. A previous position of -1 is left unset.
  public var proto: ProtoMeridianOrigin {
    var proto = ProtoMeridianOrigin()
    proto.region = region
    proto.incarnation = incarnation
    proto.ledgerID = ledgerID
    proto.entryID = entryID
    if previousLedgerID != -1 { proto.previousLedgerID = previousLedgerID }
    if previousEntryID != -1 { proto.previousEntryID = previousEntryID }
    if storedAtMs != 0 { proto.storedAtMs = storedAtMs }
    if hasChain { proto.hasChain = true }
    if grantEpoch != 0 { proto.grantEpoch = grantEpoch }
    if publishEpoch != 0 { proto.publishEpoch = publishEpoch }
    if fillsHole { proto.fillsHole = true }
    if isRestored { proto.restored = true }
    proto.missing = (missing ?? []).map { note in
      .with { ($0.region, $0.ledgerID, $0.entryID) = (note.region, note.ledgerID, note.entryID) }
    }
    return proto
  }
}

extension OriginStamp {
  static func decode(
    _ reader: inout ProtobufReader, merging earlier: OriginStamp? = nil
  ) throws(ProtobufError) -> OriginStamp {
    var stamp = earlier ?? OriginStamp(region: "", incarnation: 0, ledgerID: -1, entryID: -1)
    while let tag = try reader.tag() {
      switch tag {
      case 10: stamp.region = try reader.byteString().text
      case 16: stamp.incarnation = try reader.varint()
      case 24: stamp.ledgerID = try reader.int64()
      case 32: stamp.entryID = try reader.int64()
      case 40: stamp.previousLedgerID = try reader.int64()
      case 48: stamp.previousEntryID = try reader.int64()
      case 56: stamp.storedAtMs = try reader.int64()
      case 64: stamp.hasChain = try reader.varint() != 0
      case 74:
        var nested = try reader.nested()
        let note = try MissingEntries(decoding: &nested)
        // So many notes exceed the size limit already, which discards the chain.
        if stamp.missing?.count ?? 0 < 32 { stamp.missing = (stamp.missing ?? []) + [note] }
      case 80: stamp.grantEpoch = try reader.int64()
      case 88: stamp.publishEpoch = try reader.uint32()
      case 96: stamp.fillsHole = try reader.varint() != 0
      case 104: stamp.isRestored = try reader.varint() != 0
      default: try reader.skip(tag)
      }
    }
    return stamp
  }

  var encodedSize: Int {
    var size =
      ProtobufSize.field(10, region) + ProtobufSize.field(16, incarnation) + ProtobufSize.field(24, ledgerID)
      + ProtobufSize.field(32, entryID)
    if previousLedgerID != -1 { size += ProtobufSize.field(40, previousLedgerID) }
    if previousEntryID != -1 { size += ProtobufSize.field(48, previousEntryID) }
    if storedAtMs != 0 { size += ProtobufSize.field(56, storedAtMs) }
    if hasChain { size += ProtobufSize.field(64, true) }
    if let missing { size += MissingEntries.encodedSize(of: missing) }
    if grantEpoch != 0 { size += ProtobufSize.field(80, grantEpoch) }
    if publishEpoch != 0 { size += ProtobufSize.field(88, UInt64(publishEpoch)) }
    if fillsHole { size += ProtobufSize.field(96, true) }
    if isRestored { size += ProtobufSize.field(104, true) }
    return size
  }

  func write(to writer: inout ProtobufWriter) {
    writer.field(10, region)
    writer.field(16, incarnation)
    writer.field(24, ledgerID)
    writer.field(32, entryID)
    if previousLedgerID != -1 { writer.field(40, previousLedgerID) }
    if previousEntryID != -1 { writer.field(48, previousEntryID) }
    if storedAtMs != 0 { writer.field(56, storedAtMs) }
    if hasChain { writer.field(64, true) }
    if let missing { for note in missing { note.write(to: &writer) } }
    if grantEpoch != 0 { writer.field(80, grantEpoch) }
    if publishEpoch != 0 { writer.field(88, UInt64(publishEpoch)) }
    if fillsHole { writer.field(96, true) }
    if isRestored { writer.field(104, true) }
  }
}
