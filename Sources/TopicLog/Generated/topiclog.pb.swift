// Written by Tools/protogen from topiclog.proto: change that, then run scripts/protos.sh.
// swift-format-ignore-file

import Bytes
import FoundationEssentials
import Protobuf

/// The place of one entry: the ledger that holds it and its number there.
struct PositionRecord: Message {
  var ledgerID: Int64 = 0
  var entryID: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.ledgerID = try reader.int64()
      case 16: self.entryID = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.entryID != 0 { writer.int64(16, self.entryID) }
    if self.ledgerID != 0 { writer.int64(8, self.ledgerID) }
  }
}

/// A topic's log. Written by its owner only, always by compare-and-set on the version last seen.
struct TopicRecord: Message {
  /// In the order of the log, which is the order of their ids. The last ones may be unclosed.
  var ledgers: [TopicRecord.Ledger] { get { fields.value._ledgers } _modify { yield &fields.value._ledgers } }
  /// Raised by each takeover.
  var epoch: Int64 { get { fields.value._epoch } _modify { yield &fields.value._epoch } }
  /// A random number drawn by each takeover: tells our own write from another's after a lost answer.
  var owner: UInt64 { get { fields.value._owner } _modify { yield &fields.value._owner } }
  /// Milliseconds since 1970.
  var createdAtMs: Int64 { get { fields.value._createdAtMs } _modify { yield &fields.value._createdAtMs } }
  /// Set once the topic is terminated: its last entry.
  var terminatedAt: PositionRecord { get { fields.value._terminatedAt?.value ?? PositionRecord() } set { fields.value._terminatedAt = Boxed(newValue) } }
  var hasTerminatedAt: Bool { fields.value._terminatedAt != nil }
  mutating func clearTerminatedAt() { fields.value._terminatedAt = nil }
  /// The last entry of the last ledger that was trimmed.
  var trimmedThrough: PositionRecord { get { fields.value._trimmedThrough?.value ?? PositionRecord() } set { fields.value._trimmedThrough = Boxed(newValue) } }
  var hasTrimmedThrough: Bool { fields.value._trimmedThrough != nil }
  mutating func clearTrimmedThrough() { fields.value._trimmedThrough = nil }
  var properties: [String: String] { get { fields.value._properties } _modify { yield &fields.value._properties } }
  /// Ledgers that left the log but may still exist: whoever owns the log deletes them.
  var condemnedLedgers: [Int64] { get { fields.value._condemnedLedgers } _modify { yield &fields.value._condemnedLedgers } }
  /// The topic is being deleted: whoever finds this finishes the deletion.
  var deleting: Bool { get { fields.value._deleting } _modify { yield &fields.value._deleting } }
  /// A release that does not know one of these must not touch the topic. See TopicRecord+Coding.swift.
  var requiredFeatures: [String] { get { fields.value._requiredFeatures } _modify { yield &fields.value._requiredFeatures } }
  /// The places in tiered storage that the ledgers refer to.
  var stores: [String] { get { fields.value._stores } _modify { yield &fields.value._stores } }
  /// Copies of trimmed ledgers that are still to be handed to OffloadGarbage.
  var condemnedCopies: [ArchivedLedgerRecord] { get { fields.value._condemnedCopies } _modify { yield &fields.value._condemnedCopies } }
  /// See SideLedgers.
  var sideLedgers: [Int64] { get { fields.value._sideLedgers } _modify { yield &fields.value._sideLedgers } }
  /// Ledgers with a lower id may have batches from another region's compacted view.
  var compactedBatchesBefore: Int64 { get { fields.value._compactedBatchesBefore } _modify { yield &fields.value._compactedBatchesBefore } }
  /// A replicator's position is in the compacted view.
  var sendsView: Bool { get { fields.value._sendsView } _modify { yield &fields.value._sendsView } }
  /// Only in a protected namespace. See TrimDelay.
  var trimMarks: [TopicRecord.TrimMark] { get { fields.value._trimMarks } _modify { yield &fields.value._trimMarks } }
  var truncatedLedger: Int64 { get { fields.value._truncatedLedger ?? 0 } set { fields.value._truncatedLedger = newValue } }
  var hasTruncatedLedger: Bool { fields.value._truncatedLedger != nil }
  mutating func clearTruncatedLedger() { fields.value._truncatedLedger = nil }
  var truncationEpoch: Int64 { get { fields.value._truncationEpoch ?? 0 } set { fields.value._truncationEpoch = newValue } }
  var hasTruncationEpoch: Bool { fields.value._truncationEpoch != nil }
  mutating func clearTruncationEpoch() { fields.value._truncationEpoch = nil }
  var unknownFields: UnknownFields { get { fields.value.unknownFields } set { fields.value.unknownFields = newValue } }
  init() {}
  private var fields = Boxed(Fields())
  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) { try fields.value.decode(from: &reader) }
  func encode(into writer: inout MessageWriter) { fields.value.encode(into: &writer) }

  private struct Fields: Hashable, Sendable {
    var unknownFields = UnknownFields()
    var _ledgers: [TopicRecord.Ledger] = []
    var _epoch: Int64 = 0
    var _owner: UInt64 = 0
    var _createdAtMs: Int64 = 0
    var _terminatedAt: Boxed<PositionRecord>?
    var _trimmedThrough: Boxed<PositionRecord>?
    var _properties: [String: String] = [:]
    var _condemnedLedgers: [Int64] = []
    var _deleting: Bool = false
    var _requiredFeatures: [String] = []
    var _stores: [String] = []
    var _condemnedCopies: [ArchivedLedgerRecord] = []
    var _sideLedgers: [Int64] = []
    var _compactedBatchesBefore: Int64 = 0
    var _sendsView: Bool = false
    var _trimMarks: [TopicRecord.TrimMark] = []
    var _truncatedLedger: Int64?
    var _truncationEpoch: Int64?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: try reader.message(&_ledgers)
        case 16: _epoch = try reader.int64()
        case 25: _owner = try reader.fixed64()
        case 32: _createdAtMs = try reader.int64()
        case 42: try reader.message(&_terminatedAt)
        case 50: try reader.message(&_trimmedThrough)
        case 58:
          var entry = try reader.nested()
          var key: String = ""
          var value: String = ""
          while let tag = try entry.tag() {
            switch tag {
            case 10: key = try entry.string("TopicRecord.properties")
            case 18: value = try entry.string("TopicRecord.properties")
            default: try entry.skip(tag)
            }
          }
          _properties[key] = value
        case 64: _condemnedLedgers.append(try reader.int64())
        case 66:
          var list = try reader.nested()
          while !list.isAtEnd { _condemnedLedgers.append(try list.int64()) }
        case 72: _deleting = try reader.bool()
        case 82: _requiredFeatures.append(try reader.string("TopicRecord.required_features"))
        case 90: _stores.append(try reader.string("TopicRecord.stores"))
        case 98: try reader.message(&_condemnedCopies)
        case 104: _sideLedgers.append(try reader.int64())
        case 106:
          var list = try reader.nested()
          while !list.isAtEnd { _sideLedgers.append(try list.int64()) }
        case 112: _compactedBatchesBefore = try reader.int64()
        case 120: _sendsView = try reader.bool()
        case 162: try reader.message(&_trimMarks)
        case 168: _truncatedLedger = try reader.int64()
        case 176: _truncationEpoch = try reader.int64()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      writer.int64(176, _truncationEpoch)
      writer.int64(168, _truncatedLedger)
      for value in _trimMarks.reversed() { writer.message(162, value) }
      if _sendsView { writer.bool(120, _sendsView) }
      if _compactedBatchesBefore != 0 { writer.int64(112, _compactedBatchesBefore) }
      if !_sideLedgers.isEmpty {
        let end = writer.count
        for value in _sideLedgers.reversed() { writer.int64(value) }
        writer.delimit(106, end)
      }
      for value in _condemnedCopies.reversed() { writer.message(98, value) }
      for value in _stores.reversed() { writer.string(90, value) }
      for value in _requiredFeatures.reversed() { writer.string(82, value) }
      if _deleting { writer.bool(72, _deleting) }
      if !_condemnedLedgers.isEmpty {
        let end = writer.count
        for value in _condemnedLedgers.reversed() { writer.int64(value) }
        writer.delimit(66, end)
      }
      for (key, value) in _properties.sorted(by: MessageWriter.isBehind) {
        let end = writer.count
        writer.string(18, value)
        writer.string(10, key)
        writer.delimit(58, end)
      }
      writer.message(50, _trimmedThrough)
      writer.message(42, _terminatedAt)
      if _createdAtMs != 0 { writer.int64(32, _createdAtMs) }
      if _owner != 0 { writer.fixed64(25, _owner) }
      if _epoch != 0 { writer.int64(16, _epoch) }
      for value in _ledgers.reversed() { writer.message(10, value) }
    }
  }

  struct Ledger: Message {
    var ledgerID: Int64 = 0
    var entries: Int64 = 0
    /// Bytes of payload.
    var size: Int64 = 0
    /// Milliseconds since 1970.
    var createdAtMs: Int64 = 0
    /// Milliseconds since 1970; 0 while the ledger may still be written.
    var closedAtMs: Int64 = 0
    /// Absent while the ledger is only on the bookies.
    var offload: TopicRecord.Offload { get { _offload?.value ?? TopicRecord.Offload() } set { _offload = Boxed(newValue) } }
    var hasOffload: Bool { _offload != nil }
    mutating func clearOffload() { _offload = nil }
    var unknownFields = UnknownFields()
    init() {}
    private var _offload: Boxed<TopicRecord.Offload>?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 8: self.ledgerID = try reader.int64()
        case 16: self.entries = try reader.int64()
        case 24: self.size = try reader.int64()
        case 32: self.createdAtMs = try reader.int64()
        case 40: self.closedAtMs = try reader.int64()
        case 50: try reader.message(&_offload)
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      writer.message(50, _offload)
      if self.closedAtMs != 0 { writer.int64(40, self.closedAtMs) }
      if self.createdAtMs != 0 { writer.int64(32, self.createdAtMs) }
      if self.size != 0 { writer.int64(24, self.size) }
      if self.entries != 0 { writer.int64(16, self.entries) }
      if self.ledgerID != 0 { writer.int64(8, self.ledgerID) }
    }
  }

  /// The ledgers up to last_ledger that no earlier mark covers have been trimmable since this time.
  struct TrimMark: Message {
    var lastLedger: Int64 = 0
    var sinceMs: Int64 = 0
    var unknownFields = UnknownFields()
    init() {}

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 8: self.lastLedger = try reader.int64()
        case 16: self.sinceMs = try reader.int64()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if self.sinceMs != 0 { writer.int64(16, self.sinceMs) }
      if self.lastLedger != 0 { writer.int64(8, self.lastLedger) }
    }
  }

  struct Offload: Message {
    /// An index into stores.
    var store: UInt32 = 0
    var token: UInt64 = 0
    /// Milliseconds since 1970; 0 while the upload is unfinished.
    var verifiedAtMs: Int64 = 0
    /// The ledger is deleted from the bookies, or condemned.
    var leftBookies: Bool = false
    var unknownFields = UnknownFields()
    init() {}

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 8: self.store = try reader.uint32()
        case 17: self.token = try reader.fixed64()
        case 24: self.verifiedAtMs = try reader.int64()
        case 32: self.leftBookies = try reader.bool()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if self.leftBookies { writer.bool(32, self.leftBookies) }
      if self.verifiedAtMs != 0 { writer.int64(24, self.verifiedAtMs) }
      if self.token != 0 { writer.fixed64(17, self.token) }
      if self.store != 0 { writer.uint32(8, self.store) }
    }
  }
}

/// See ArchivedLedger.
struct ArchivedLedgerRecord: Message {
  var topic: String = ""
  var ledgerID: Int64 = 0
  var entries: Int64 = 0
  var size: Int64 = 0
  var token: UInt64 = 0
  var store: String = ""
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.topic = try reader.string("ArchivedLedgerRecord.topic")
      case 16: self.ledgerID = try reader.int64()
      case 24: self.entries = try reader.int64()
      case 32: self.size = try reader.int64()
      case 41: self.token = try reader.fixed64()
      case 50: self.store = try reader.string("ArchivedLedgerRecord.store")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if !self.store.isEmpty { writer.string(50, self.store) }
    if self.token != 0 { writer.fixed64(41, self.token) }
    if self.size != 0 { writer.int64(32, self.size) }
    if self.entries != 0 { writer.int64(24, self.entries) }
    if self.ledgerID != 0 { writer.int64(16, self.ledgerID) }
    if !self.topic.isEmpty { writer.string(10, self.topic) }
  }
}

/// A cursor's state: in a cursor ledger's entries while its log is open, in the metadata store after a graceful close.
struct CursorSnapshot: Message {
  /// Everything up to here is acknowledged.
  var markDelete: PositionRecord { get { _markDelete?.value ?? PositionRecord() } set { _markDelete = Boxed(newValue) } }
  var hasMarkDelete: Bool { _markDelete != nil }
  mutating func clearMarkDelete() { _markDelete = nil }
  /// The first ranges acknowledged beyond it; all of them unless there are bitmaps.
  var acknowledged: [CursorSnapshot.Range] = []
  /// The first batches acknowledged in part; all of them unless there are packed ones.
  var partial: [CursorSnapshot.PartialEntry] = []
  var properties: [String: Int64] = [:]
  var attachment: Data { get { _attachment ?? Data() } set { _attachment = newValue } }
  var hasAttachment: Bool { _attachment != nil }
  mutating func clearAttachment() { _attachment = nil }
  /// All entries acknowledged beyond mark_delete, if they make more ranges than are written above.
  var bitmaps: [CursorSnapshot.Bitmap] = []
  /// All batches acknowledged in part, if they are more than are written above.
  var packedPartial: [CursorSnapshot.PackedPartial] = []
  /// See CursorReplication.
  var replication: Data { get { _replication ?? Data() } set { _replication = newValue } }
  var hasReplication: Bool { _replication != nil }
  mutating func clearReplication() { _replication = nil }
  var replicationPin: PositionRecord { get { _replicationPin?.value ?? PositionRecord() } set { _replicationPin = Boxed(newValue) } }
  var hasReplicationPin: Bool { _replicationPin != nil }
  mutating func clearReplicationPin() { _replicationPin = nil }
  /// The same for the state of a relay.
  var relay: Data { get { _relay ?? Data() } set { _relay = newValue } }
  var hasRelay: Bool { _relay != nil }
  mutating func clearRelay() { _relay = nil }
  var relayPin: PositionRecord { get { _relayPin?.value ?? PositionRecord() } set { _relayPin = Boxed(newValue) } }
  var hasRelayPin: Bool { _relayPin != nil }
  mutating func clearRelayPin() { _relayPin = nil }
  /// Only in the cursor from which the log is replayed. It covers at least the entries up to mark_delete.
  var records: SavedRecordIndex { get { _records?.value ?? SavedRecordIndex() } set { _records = Boxed(newValue) } }
  var hasRecords: Bool { _records != nil }
  mutating func clearRecords() { _records = nil }
  /// See ViewAcknowledgements. Each range is its first position and the one after its last. A position is its ledger id minus
  /// that of the previous position (-1 at first), and its entry id; within the same ledger, minus the previous one.
  var viewRanges: [Int64] = []
  var viewPartial: [CursorSnapshot.PackedPartial] = []
  var unknownFields = UnknownFields()
  init() {}
  private var _markDelete: Boxed<PositionRecord>?
  private var _attachment: Data?
  private var _replication: Data?
  private var _replicationPin: Boxed<PositionRecord>?
  private var _relay: Data?
  private var _relayPin: Boxed<PositionRecord>?
  private var _records: Boxed<SavedRecordIndex>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_markDelete)
      case 18: try reader.message(&self.acknowledged)
      case 26: try reader.message(&self.partial)
      case 34:
        var entry = try reader.nested()
        var key: String = ""
        var value: Int64 = 0
        while let tag = try entry.tag() {
          switch tag {
          case 10: key = try entry.string("CursorSnapshot.properties")
          case 16: value = try entry.int64()
          default: try entry.skip(tag)
          }
        }
        self.properties[key] = value
      case 42: _attachment = try reader.bytes()
      case 50: try reader.message(&self.bitmaps)
      case 58: try reader.message(&self.packedPartial)
      case 66: _replication = try reader.bytes()
      case 74: try reader.message(&_replicationPin)
      case 82: _relay = try reader.bytes()
      case 90: try reader.message(&_relayPin)
      case 98: try reader.message(&_records)
      case 104: self.viewRanges.append(try reader.int64())
      case 106:
        var list = try reader.nested()
        while !list.isAtEnd { self.viewRanges.append(try list.int64()) }
      case 114: try reader.message(&self.viewPartial)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.viewPartial.reversed() { writer.message(114, value) }
    if !self.viewRanges.isEmpty {
      let end = writer.count
      for value in self.viewRanges.reversed() { writer.int64(value) }
      writer.delimit(106, end)
    }
    writer.message(98, _records)
    writer.message(90, _relayPin)
    writer.bytes(82, _relay)
    writer.message(74, _replicationPin)
    writer.bytes(66, _replication)
    for value in self.packedPartial.reversed() { writer.message(58, value) }
    for value in self.bitmaps.reversed() { writer.message(50, value) }
    writer.bytes(42, _attachment)
    for (key, value) in self.properties.sorted(by: MessageWriter.isBehind) {
      let end = writer.count
      writer.int64(16, value)
      writer.string(10, key)
      writer.delimit(34, end)
    }
    for value in self.partial.reversed() { writer.message(26, value) }
    for value in self.acknowledged.reversed() { writer.message(18, value) }
    writer.message(10, _markDelete)
  }

  struct Range: Message {
    var ledgerID: Int64 = 0
    /// First and last acknowledged entry.
    var first: Int64 = 0
    var last: Int64 = 0
    var unknownFields = UnknownFields()
    init() {}

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 8: self.ledgerID = try reader.int64()
        case 16: self.first = try reader.int64()
        case 24: self.last = try reader.int64()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if self.last != 0 { writer.int64(24, self.last) }
      if self.first != 0 { writer.int64(16, self.first) }
      if self.ledgerID != 0 { writer.int64(8, self.ledgerID) }
    }
  }

  struct PartialEntry: Message {
    var ledgerID: Int64 = 0
    var entryID: Int64 = 0
    /// Bit i is set while message i of the batch is not acknowledged.
    var remaining: [UInt64] = []
    var unknownFields = UnknownFields()
    init() {}

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 8: self.ledgerID = try reader.int64()
        case 16: self.entryID = try reader.int64()
        case 25: self.remaining.append(try reader.fixed64())
        case 26:
          var list = try reader.nested()
          while !list.isAtEnd { self.remaining.append(try list.fixed64()) }
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if !self.remaining.isEmpty {
        let end = writer.count
        for value in self.remaining.reversed() { writer.fixed64(value) }
        writer.delimit(26, end)
      }
      if self.entryID != 0 { writer.int64(16, self.entryID) }
      if self.ledgerID != 0 { writer.int64(8, self.ledgerID) }
    }
  }

  struct Bitmap: Message {
    var ledgerID: Int64 = 0
    /// The first entry that a bit is there for, divided by 4096.
    var firstChunk: Int64 = 0
    /// See ChunkCoding.
    var chunks: Data = Data()
    var unknownFields = UnknownFields()
    init() {}

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 8: self.ledgerID = try reader.int64()
        case 16: self.firstChunk = try reader.int64()
        case 26: self.chunks = try reader.bytes()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if !self.chunks.isEmpty { writer.bytes(26, self.chunks) }
      if self.firstChunk != 0 { writer.int64(16, self.firstChunk) }
      if self.ledgerID != 0 { writer.int64(8, self.ledgerID) }
    }
  }

  struct PackedPartial: Message {
    var ledgerID: Int64 = 0
    /// See PartialCoding.
    var entries: Data = Data()
    var unknownFields = UnknownFields()
    init() {}

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 8: self.ledgerID = try reader.int64()
        case 18: self.entries = try reader.bytes()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if !self.entries.isEmpty { writer.bytes(18, self.entries) }
      if self.ledgerID != 0 { writer.int64(8, self.ledgerID) }
    }
  }
}

/// See RecordIndex.
struct SavedRecordIndex: Message {
  var ledgers: [SavedRecordIndex.Ledger] = []
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.ledgers)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.ledgers.reversed() { writer.message(10, value) }
  }

  struct Ledger: Message {
    var ledgerID: Int64 = 0
    /// Of all transaction records in the ledger.
    var count: Int64 = 0
    var size: Int64 = 0
    /// The records before this entry have no bit.
    var exactFrom: Int64 = 0
    /// As in CursorSnapshot.Bitmap.
    var firstChunk: Int64 = 0
    var chunks: Data = Data()
    var unknownFields = UnknownFields()
    init() {}

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 8: self.ledgerID = try reader.int64()
        case 16: self.count = try reader.int64()
        case 24: self.size = try reader.int64()
        case 32: self.exactFrom = try reader.int64()
        case 40: self.firstChunk = try reader.int64()
        case 50: self.chunks = try reader.bytes()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if !self.chunks.isEmpty { writer.bytes(50, self.chunks) }
      if self.firstChunk != 0 { writer.int64(40, self.firstChunk) }
      if self.exactFrom != 0 { writer.int64(32, self.exactFrom) }
      if self.size != 0 { writer.int64(24, self.size) }
      if self.count != 0 { writer.int64(16, self.count) }
      if self.ledgerID != 0 { writer.int64(8, self.ledgerID) }
    }
  }
}

/// A cursor's record in the metadata store.
struct CursorRecord: Message {
  /// The topic owner's epoch at the time of writing.
  var epoch: Int64 = 0
  /// The ledger whose last entry is the newest snapshot; absent after a graceful close.
  var cursorLedgerID: Int64 { get { _cursorLedgerID ?? 0 } set { _cursorLedgerID = newValue } }
  var hasCursorLedgerID: Bool { _cursorLedgerID != nil }
  mutating func clearCursorLedgerID() { _cursorLedgerID = nil }
  /// Full after a graceful close; otherwise the state when the cursor ledger was started.
  var snapshot: CursorSnapshot { get { _snapshot?.value ?? CursorSnapshot() } set { _snapshot = Boxed(newValue) } }
  var hasSnapshot: Bool { _snapshot != nil }
  mutating func clearSnapshot() { _snapshot = nil }
  /// Milliseconds since 1970.
  var createdAtMs: Int64 = 0
  var writtenAtMs: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}
  private var _cursorLedgerID: Int64?
  private var _snapshot: Boxed<CursorSnapshot>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.epoch = try reader.int64()
      case 16: _cursorLedgerID = try reader.int64()
      case 26: try reader.message(&_snapshot)
      case 32: self.createdAtMs = try reader.int64()
      case 40: self.writtenAtMs = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.writtenAtMs != 0 { writer.int64(40, self.writtenAtMs) }
    if self.createdAtMs != 0 { writer.int64(32, self.createdAtMs) }
    writer.message(26, _snapshot)
    writer.int64(16, _cursorLedgerID)
    if self.epoch != 0 { writer.int64(8, self.epoch) }
  }
}
