import Bytes
import Protobuf

/// A position as a client sees it (`MessageIdData`).
///
/// Ledger and entry ids are signed, although the protocol carries them as `uint64`: "earliest" is (-1, -1), "latest" is
/// (2^63-1, 2^63-1), and clients do send (ledger, -1).
public struct MessageIDData: Hashable, Sendable {
  /// The ledger.
  public var ledgerID: Int64
  /// The entry in the ledger; may be -1.
  public var entryID: Int64
  /// The topic partition, -1 for none.
  public var partition: Int32
  /// The message within a batch, -1 for none.
  public var batchIndex: Int32
  /// The number of messages in the batch, if the sender said so.
  public var batchSize: Int32? {
    get { rest?.value.batchSize }
    set { changeRest { $0.batchSize = newValue } }
  }
  /// Bits of a batch's messages that are still not acknowledged, 64 to a word; empty for a whole entry.
  public var ackSet: [Int64] {
    get { bits ?? [] }
    set { changeRest { $0.bits = newValue.isEmpty ? nil : newValue } }
  }
  /// The same, but nil for a whole entry.
  public var bits: [Int64]? { rest?.value.bits }

  /// What most ids do not have. Without it an id fits into registers.
  @usableFromInline struct Rest: Hashable, Sendable {
    var batchSize: Int32?
    var bits: [Int64]?
    var firstChunk: MessageIDData?
  }

  @usableFromInline var rest: Boxed<Rest>?

  private mutating func changeRest<Failure: Error>(_ change: (inout Rest) throws(Failure) -> Void) throws(Failure) {
    var changed = rest.take() ?? Boxed(Rest())
    try change(&changed.value)
    rest = changed.value == Rest() ? nil : changed
  }

  /// The first chunk's position, on the id of a chunked message's last chunk.
  public var firstChunkMessageID: MessageIDData? {
    get { rest?.value.firstChunk }
    set { changeRest { $0.firstChunk = newValue } }
  }

  /// Creates a position.
  @inlinable @inline(__always)
  public init(
    ledgerID: Int64, entryID: Int64, partition: Int32 = -1, batchIndex: Int32 = -1, batchSize: Int32? = nil,
    ackSet: [Int64]? = nil, firstChunkMessageID: MessageIDData? = nil
  ) {
    self.ledgerID = ledgerID
    self.entryID = entryID
    self.partition = partition
    self.batchIndex = batchIndex
    if let batchSize { self.batchSize = batchSize }
    if let ackSet { self.ackSet = ackSet }
    if let firstChunkMessageID { self.firstChunkMessageID = firstChunkMessageID }
  }

  /// The value of the generated type.
  public init(_ proto: ProtoMessageIdData) {
    self.init(
      ledgerID: Int64(bitPattern: proto.ledgerID), entryID: Int64(bitPattern: proto.entryID),
      partition: proto.partition, batchIndex: proto.batchIndex,
      batchSize: proto.hasBatchSize ? proto.batchSize : nil, ackSet: proto.ackSet,
      firstChunkMessageID: proto.hasFirstChunkMessageID ? MessageIDData(proto.firstChunkMessageID) : nil)
  }

  /// The generated type's value, for cold commands. Fields at their default are left unset.
  public var proto: ProtoMessageIdData {
    var proto = ProtoMessageIdData()
    proto.ledgerID = UInt64(bitPattern: ledgerID)
    proto.entryID = UInt64(bitPattern: entryID)
    if partition != -1 { proto.partition = partition }
    if batchIndex != -1 { proto.batchIndex = batchIndex }
    if let batchSize { proto.batchSize = batchSize }
    proto.ackSet = ackSet
    if let firstChunkMessageID { proto.firstChunkMessageID = firstChunkMessageID.proto }
    return proto
  }
}

extension MessageIDData {
  /// How deep first-chunk ids may nest: the protocol has a use for one level.
  static let maximumDepth = 4

  /// Decodes an embedded id; a second occurrence of the same field merges into the first, as protobuf asks.
  @inline(__always)
  static func decode(
    _ reader: inout ProtobufReader, merging earlier: MessageIDData? = nil, depth: Int = 0
  ) throws(ProtobufError) -> MessageIDData {

    var id = earlier ?? MessageIDData(ledgerID: 0, entryID: 0)
    var hasLedger = earlier != nil
    var hasEntry = hasLedger
    while let tag = try reader.tag() {
      switch tag {
      case 8:
        id.ledgerID = try reader.int64()
        hasLedger = true
      case 16:
        id.entryID = try reader.int64()
        hasEntry = true
      case 24: id.partition = try reader.int32()
      case 32: id.batchIndex = try reader.int32()
      case 40, 42, 48, 58: try id.readRest(tag, &reader, depth: depth)
      default: try reader.skip(tag)
      }
    }
    guard hasLedger else { throw .missingField("MessageIdData.ledgerId") }
    guard hasEntry else { throw .missingField("MessageIdData.entryId") }
    return id
  }

  @inline(never)
  private mutating func readRest(_ tag: UInt32, _ reader: inout ProtobufReader, depth: Int) throws(ProtobufError) {
    try changeRest { rest throws(ProtobufError) in
      switch tag {
      case 48: rest.batchSize = try reader.int32()
      case 58:
        guard depth + 1 < Self.maximumDepth else { throw .invalidField("MessageIdData.first_chunk_message_id") }
        var nested = try reader.nested()
        rest.firstChunk = try Self.decode(&nested, merging: rest.firstChunk, depth: depth + 1)
      default: try reader.words(tag, into: &rest.bits)
      }
    }
  }

  @inline(__always)
  var encodedSize: Int {
    var size = ProtobufSize.field(8, ledgerID) + ProtobufSize.field(16, entryID)
    if partition != -1 { size += ProtobufSize.field(24, partition) }
    if batchIndex != -1 { size += ProtobufSize.field(32, batchIndex) }
    return size + (rest?.value.encodedSize ?? 0)
  }

  @inline(__always)
  func write(to writer: inout ProtobufWriter) {
    writer.field(8, ledgerID)
    writer.field(16, entryID)
    if partition != -1 { writer.field(24, partition) }
    if batchIndex != -1 { writer.field(32, batchIndex) }
    rest?.value.write(to: &writer)
  }
}

extension MessageIDData.Rest {
  @inline(never)
  fileprivate var encodedSize: Int {
    var size = 0
    for word in bits ?? [] { size += ProtobufSize.field(40, word) }
    if let batchSize { size += ProtobufSize.field(48, batchSize) }
    if let firstChunk { size += ProtobufSize.delimited(58, firstChunk.encodedSize) }
    return size
  }

  @inline(never)
  fileprivate func write(to writer: inout ProtobufWriter) {
    for word in bits ?? [] { writer.field(40, word) }
    if let batchSize { writer.field(48, batchSize) }
    if let firstChunk {
      writer.field(58, UInt64(firstChunk.encodedSize))
      firstChunk.write(to: &writer)
    }
  }

}

extension ProtobufReader {
  /// Appends one word of an acknowledgement set, or packed ones. No words stay nil.
  mutating func words(_ tag: UInt32, into set: inout [Int64]?) throws(ProtobufError) {
    var words = set.take() ?? []
    if tag & 7 == 0 { words.append(try int64()) } else { try packed(into: &words) { Int64(bitPattern: $0) } }
    set = words.isEmpty ? nil : words
  }
}
