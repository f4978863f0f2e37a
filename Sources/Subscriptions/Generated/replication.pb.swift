// Written by Tools/protogen from replication.proto: change that, then run scripts/protos.sh.
// swift-format-ignore-file

import Bytes
import FoundationEssentials
import Protobuf

struct CodedPosition: Message {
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

/// A set of messages, named by their positions in the logs of their origins.
struct CodedMessages: Message {
  var origins: [CodedMessages.Origin] = []
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.origins)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.origins.reversed() { writer.message(10, value) }
  }

  struct Batch: Message {
    var position: CodedPosition { get { _position?.value ?? CodedPosition() } set { _position = Boxed(newValue) } }
    var hasPosition: Bool { _position != nil }
    mutating func clearPosition() { _position = nil }
    /// Bit i is set while message i of the batch is not acknowledged.
    var remaining: [UInt64] = []
    var unknownFields = UnknownFields()
    init() {}
    private var _position: Boxed<CodedPosition>?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: try reader.message(&_position)
        case 17: self.remaining.append(try reader.fixed64())
        case 18:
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
        writer.delimit(18, end)
      }
      writer.message(10, _position)
    }
  }

  struct Origin: Message {
    var region: String = ""
    /// 0 for Apache Pulsar.
    var incarnation: UInt64 = 0
    /// Ascending positions, two for each span: the one before the span, and its last. A position is two numbers: the increase of
    /// the ledger id, and the increase of the entry id. The first position counts from -1:-1, and in a new ledger entry ids count from -1.
    var bounds: [UInt64] = []
    var batches: [CodedMessages.Batch] = []
    var unknownFields = UnknownFields()
    init() {}

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: self.region = try reader.string("Origin.region")
        case 16: self.incarnation = try reader.uint64()
        case 24: self.bounds.append(try reader.uint64())
        case 26:
          var list = try reader.nested()
          while !list.isAtEnd { self.bounds.append(try list.uint64()) }
        case 34: try reader.message(&self.batches)
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      for value in self.batches.reversed() { writer.message(34, value) }
      if !self.bounds.isEmpty {
        let end = writer.count
        for value in self.bounds.reversed() { writer.uint64(value) }
        writer.delimit(26, end)
      }
      if self.incarnation != 0 { writer.uint64(16, self.incarnation) }
      if !self.region.isEmpty { writer.string(10, self.region) }
    }
  }
}

struct CodedGeneration: Message {
  /// 0, or the time of the last reset in milliseconds since 1970. It always exceeds the epoch that it replaces.
  var epoch: Int64 = 0
  /// When the start was chosen; 0 for a subscription that existed before it was replicated.
  var startedAtMs: Int64 = 0
  /// Where the start was chosen.
  var region: String = ""
  /// The epoch comes from a reset. Otherwise it is 0, or one more than the epoch of a deletion.
  var isReset: Bool = false
  /// One more than the namespace's failover epoch in which the start was chosen; 0 if that is unknown.
  var nextFailoverEpoch: UInt32 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.epoch = try reader.int64()
      case 16: self.startedAtMs = try reader.int64()
      case 26: self.region = try reader.string("Generation.region")
      case 32: self.isReset = try reader.bool()
      case 40: self.nextFailoverEpoch = try reader.uint32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.nextFailoverEpoch != 0 { writer.uint32(40, self.nextFailoverEpoch) }
    if self.isReset { writer.bool(32, self.isReset) }
    if !self.region.isEmpty { writer.string(26, self.region) }
    if self.startedAtMs != 0 { writer.int64(16, self.startedAtMs) }
    if self.epoch != 0 { writer.int64(8, self.epoch) }
  }
}

/// See TableRuns.
struct CodedTableRuns: Message {
  var runs: [CodedTableRuns.Run] = []
  var dropped: CodedMessages { get { _dropped?.value ?? CodedMessages() } set { _dropped = Boxed(newValue) } }
  var hasDropped: Bool { _dropped != nil }
  mutating func clearDropped() { _dropped = nil }
  var clockMs: Int64 = 0
  var skipped: Bool = false
  var unknownFields = UnknownFields()
  init() {}
  private var _dropped: Boxed<CodedMessages>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.runs)
      case 18: try reader.message(&_dropped)
      case 24: self.clockMs = try reader.int64()
      case 32: self.skipped = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.skipped { writer.bool(32, self.skipped) }
    if self.clockMs != 0 { writer.int64(24, self.clockMs) }
    writer.message(18, _dropped)
    for value in self.runs.reversed() { writer.message(10, value) }
  }

  struct Seen: Message {
    var region: String = ""
    var beganMs: Int64 = 0
    var unknownFields = UnknownFields()
    init() {}

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: self.region = try reader.string("Seen.region")
        case 16: self.beganMs = try reader.int64()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if self.beganMs != 0 { writer.int64(16, self.beganMs) }
      if !self.region.isEmpty { writer.string(10, self.region) }
    }
  }

  struct Run: Message {
    var region: String = ""
    var beganMs: Int64 = 0
    var lastMs: Int64 = 0
    var start: CodedMessages { get { _start?.value ?? CodedMessages() } set { _start = Boxed(newValue) } }
    var hasStart: Bool { _start != nil }
    mutating func clearStart() { _start = nil }
    var through: CodedMessages { get { _through?.value ?? CodedMessages() } set { _through = Boxed(newValue) } }
    var hasThrough: Bool { _through != nil }
    mutating func clearThrough() { _through = nil }
    var reach: CodedMessages { get { _reach?.value ?? CodedMessages() } set { _reach = Boxed(newValue) } }
    var hasReach: Bool { _reach != nil }
    mutating func clearReach() { _reach = nil }
    var holesThrough: CodedMessages { get { _holesThrough?.value ?? CodedMessages() } set { _holesThrough = Boxed(newValue) } }
    var hasHolesThrough: Bool { _holesThrough != nil }
    mutating func clearHolesThrough() { _holesThrough = nil }
    var aheadMs: Int64 = 0
    var target: CodedMessages { get { _target?.value ?? CodedMessages() } set { _target = Boxed(newValue) } }
    var hasTarget: Bool { _target != nil }
    mutating func clearTarget() { _target = nil }
    var seen: [CodedTableRuns.Seen] = []
    var unknownFields = UnknownFields()
    init() {}
    private var _start: Boxed<CodedMessages>?
    private var _through: Boxed<CodedMessages>?
    private var _reach: Boxed<CodedMessages>?
    private var _holesThrough: Boxed<CodedMessages>?
    private var _target: Boxed<CodedMessages>?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: self.region = try reader.string("Run.region")
        case 16: self.beganMs = try reader.int64()
        case 24: self.lastMs = try reader.int64()
        case 34: try reader.message(&_start)
        case 42: try reader.message(&_through)
        case 50: try reader.message(&_reach)
        case 58: try reader.message(&_holesThrough)
        case 72: self.aheadMs = try reader.int64()
        case 82: try reader.message(&_target)
        case 90: try reader.message(&self.seen)
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      for value in self.seen.reversed() { writer.message(90, value) }
      writer.message(82, _target)
      if self.aheadMs != 0 { writer.int64(72, self.aheadMs) }
      writer.message(58, _holesThrough)
      writer.message(50, _reach)
      writer.message(42, _through)
      writer.message(34, _start)
      if self.lastMs != 0 { writer.int64(24, self.lastMs) }
      if self.beganMs != 0 { writer.int64(16, self.beganMs) }
      if !self.region.isEmpty { writer.string(10, self.region) }
    }
  }
}

/// See TableHistory.
struct CodedTableHistory: Message {
  var others: CodedTableRuns { get { _others?.value ?? CodedTableRuns() } set { _others = Boxed(newValue) } }
  var hasOthers: Bool { _others != nil }
  mutating func clearOthers() { _others = nil }
  var own: CodedTableRuns.Run { get { _own?.value ?? CodedTableRuns.Run() } set { _own = Boxed(newValue) } }
  var hasOwn: Bool { _own != nil }
  mutating func clearOwn() { _own = nil }
  var isFollowing: Bool = false
  var since: CodedMessages { get { _since?.value ?? CodedMessages() } set { _since = Boxed(newValue) } }
  var hasSince: Bool { _since != nil }
  mutating func clearSince() { _since = nil }
  var sent: CodedMessages { get { _sent?.value ?? CodedMessages() } set { _sent = Boxed(newValue) } }
  var hasSent: Bool { _sent != nil }
  mutating func clearSent() { _sent = nil }
  var owed: CodedMessages { get { _owed?.value ?? CodedMessages() } set { _owed = Boxed(newValue) } }
  var hasOwed: Bool { _owed != nil }
  mutating func clearOwed() { _owed = nil }
  var skipped: Bool = false
  var isUnplanned: Bool = false
  var isOvertaken: Bool = false
  var awaitsReach: Bool = false
  var unknownFields = UnknownFields()
  init() {}
  private var _others: Boxed<CodedTableRuns>?
  private var _own: Boxed<CodedTableRuns.Run>?
  private var _since: Boxed<CodedMessages>?
  private var _sent: Boxed<CodedMessages>?
  private var _owed: Boxed<CodedMessages>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_others)
      case 18: try reader.message(&_own)
      case 24: self.isFollowing = try reader.bool()
      case 34: try reader.message(&_since)
      case 42: try reader.message(&_sent)
      case 50: try reader.message(&_owed)
      case 56: self.skipped = try reader.bool()
      case 64: self.isUnplanned = try reader.bool()
      case 72: self.isOvertaken = try reader.bool()
      case 80: self.awaitsReach = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.awaitsReach { writer.bool(80, self.awaitsReach) }
    if self.isOvertaken { writer.bool(72, self.isOvertaken) }
    if self.isUnplanned { writer.bool(64, self.isUnplanned) }
    if self.skipped { writer.bool(56, self.skipped) }
    writer.message(50, _owed)
    writer.message(42, _sent)
    writer.message(34, _since)
    if self.isFollowing { writer.bool(24, self.isFollowing) }
    writer.message(18, _own)
    writer.message(10, _others)
  }
}

struct CodedReport: Message {
  var subscription: String { get { fields.value._subscription } _modify { yield &fields.value._subscription } }
  /// Not 0: the subscription was deleted at this epoch, and only next_failover_epoch is set as well.
  var deletedEpoch: Int64 { get { fields.value._deletedEpoch } _modify { yield &fields.value._deletedEpoch } }
  var generation: CodedGeneration { get { fields.value._generation?.value ?? CodedGeneration() } set { fields.value._generation = Boxed(newValue) } }
  var hasGeneration: Bool { fields.value._generation != nil }
  mutating func clearGeneration() { fields.value._generation = nil }
  /// The messages before the subscription's start. They do not count as acknowledged.
  var start: CodedMessages { get { fields.value._start?.value ?? CodedMessages() } set { fields.value._start = Boxed(newValue) } }
  var hasStart: Bool { fields.value._start != nil }
  mutating func clearStart() { fields.value._start = nil }
  var acknowledged: CodedMessages { get { fields.value._acknowledged?.value ?? CodedMessages() } set { fields.value._acknowledged = Boxed(newValue) } }
  var hasAcknowledged: Bool { fields.value._acknowledged != nil }
  mutating func clearAcknowledged() { fields.value._acknowledged = nil }
  /// The subscription itself is marked as replicated, regardless of the namespace policy.
  var isFlagged: Bool { get { fields.value._isFlagged } _modify { yield &fields.value._isFlagged } }
  /// This report and the following ones repeat every acknowledgement.
  var isResync: Bool { get { fields.value._isResync } _modify { yield &fields.value._isResync } }
  /// The subscription's properties, as in a cursor's attachment. Only with is_resync.
  var properties: Data { get { fields.value._properties } _modify { yield &fields.value._properties } }
  /// The receiver saves its cursor before it replies.
  var wantsSave: Bool { get { fields.value._wantsSave } _modify { yield &fields.value._wantsSave } }
  /// The subscription reads the compacted view, so a copy that has the view excludes nothing.
  var readsView: Bool { get { fields.value._readsView } _modify { yield &fields.value._readsView } }
  /// The subscription started in the compacted view, but its consumer reads the log. The start has moved past the view.
  var skippedView: Bool { get { fields.value._skippedView } _modify { yield &fields.value._skippedView } }
  /// See ConsumerKind.
  var isTable: Bool { get { fields.value._isTable } _modify { yield &fields.value._isTable } }
  var kindSinceMs: Int64 { get { fields.value._kindSinceMs } _modify { yield &fields.value._kindSinceMs } }
  var tableRuns: CodedTableRuns { get { fields.value._tableRuns?.value ?? CodedTableRuns() } set { fields.value._tableRuns = Boxed(newValue) } }
  var hasTableRuns: Bool { fields.value._tableRuns != nil }
  mutating func clearTableRuns() { fields.value._tableRuns = nil }
  /// The highest level of message ids that was acknowledged cumulatively in any region. See MessageIDLevel.
  var idFloor: Int64 { get { fields.value._idFloor } _modify { yield &fields.value._idFloor } }
  /// Set if the acknowledgements may include those of atomic transactions, whose intents lie within it. See ReportBarrier.
  var barrier: CodedMessages { get { fields.value._barrier?.value ?? CodedMessages() } set { fields.value._barrier = Boxed(newValue) } }
  var hasBarrier: Bool { fields.value._barrier != nil }
  mutating func clearBarrier() { fields.value._barrier = nil }
  /// With a barrier: how far the sender's own stream to the receiver has come.
  var delivered: CodedMessages { get { fields.value._delivered?.value ?? CodedMessages() } set { fields.value._delivered = Boxed(newValue) } }
  var hasDelivered: Bool { fields.value._delivered != nil }
  mutating func clearDelivered() { fields.value._delivered = nil }
  /// With a barrier: that stream ends with skipped entries, of which the receiver may not know yet.
  var endsInGap: Bool { get { fields.value._endsInGap } _modify { yield &fields.value._endsInGap } }
  /// With a barrier: the sender's watermarks, and the end of its own log.
  var held: CodedMessages { get { fields.value._held?.value ?? CodedMessages() } set { fields.value._held = Boxed(newValue) } }
  var hasHeld: Bool { fields.value._held != nil }
  mutating func clearHeld() { fields.value._held = nil }
  /// One more than the namespace's failover epoch in which the subscription was deleted; 0 if that is unknown.
  var nextFailoverEpoch: UInt32 { get { fields.value._nextFailoverEpoch } _modify { yield &fields.value._nextFailoverEpoch } }
  var unknownFields: UnknownFields { get { fields.value.unknownFields } set { fields.value.unknownFields = newValue } }
  init() {}
  private var fields = Boxed(Fields())
  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) { try fields.value.decode(from: &reader) }
  func encode(into writer: inout MessageWriter) { fields.value.encode(into: &writer) }

  private struct Fields: Hashable, Sendable {
    var unknownFields = UnknownFields()
    var _subscription: String = ""
    var _deletedEpoch: Int64 = 0
    var _generation: Boxed<CodedGeneration>?
    var _start: Boxed<CodedMessages>?
    var _acknowledged: Boxed<CodedMessages>?
    var _isFlagged: Bool = false
    var _isResync: Bool = false
    var _properties: Data = Data()
    var _wantsSave: Bool = false
    var _readsView: Bool = false
    var _skippedView: Bool = false
    var _isTable: Bool = false
    var _kindSinceMs: Int64 = 0
    var _tableRuns: Boxed<CodedTableRuns>?
    var _idFloor: Int64 = 0
    var _barrier: Boxed<CodedMessages>?
    var _delivered: Boxed<CodedMessages>?
    var _endsInGap: Bool = false
    var _held: Boxed<CodedMessages>?
    var _nextFailoverEpoch: UInt32 = 0

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: _subscription = try reader.string("Report.subscription")
        case 16: _deletedEpoch = try reader.int64()
        case 26: try reader.message(&_generation)
        case 34: try reader.message(&_start)
        case 42: try reader.message(&_acknowledged)
        case 48: _isFlagged = try reader.bool()
        case 56: _isResync = try reader.bool()
        case 66: _properties = try reader.bytes()
        case 72: _wantsSave = try reader.bool()
        case 80: _readsView = try reader.bool()
        case 88: _skippedView = try reader.bool()
        case 96: _isTable = try reader.bool()
        case 104: _kindSinceMs = try reader.int64()
        case 114: try reader.message(&_tableRuns)
        case 160: _idFloor = try reader.int64()
        case 170: try reader.message(&_barrier)
        case 178: try reader.message(&_delivered)
        case 184: _endsInGap = try reader.bool()
        case 194: try reader.message(&_held)
        case 240: _nextFailoverEpoch = try reader.uint32()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if _nextFailoverEpoch != 0 { writer.uint32(240, _nextFailoverEpoch) }
      writer.message(194, _held)
      if _endsInGap { writer.bool(184, _endsInGap) }
      writer.message(178, _delivered)
      writer.message(170, _barrier)
      if _idFloor != 0 { writer.int64(160, _idFloor) }
      writer.message(114, _tableRuns)
      if _kindSinceMs != 0 { writer.int64(104, _kindSinceMs) }
      if _isTable { writer.bool(96, _isTable) }
      if _skippedView { writer.bool(88, _skippedView) }
      if _readsView { writer.bool(80, _readsView) }
      if _wantsSave { writer.bool(72, _wantsSave) }
      if !_properties.isEmpty { writer.bytes(66, _properties) }
      if _isResync { writer.bool(56, _isResync) }
      if _isFlagged { writer.bool(48, _isFlagged) }
      writer.message(42, _acknowledged)
      writer.message(34, _start)
      writer.message(26, _generation)
      if _deletedEpoch != 0 { writer.int64(16, _deletedEpoch) }
      if !_subscription.isEmpty { writer.string(10, _subscription) }
    }
  }
}

/// The acknowledgements of a transaction, in an entry of the topic's log.
struct CodedIntent: Message {
  /// 1.
  var version: UInt32 = 0
  /// The cursor's meridian.intents.token.
  var resetToken: Int64 = 0
  /// Whole entries of the writer's log, as in Messages.Origin.bounds.
  var bounds: [UInt64] = []
  var parts: [CodedIntent.Part] = []
  var cumulativeEnd: CodedPosition { get { _cumulativeEnd?.value ?? CodedPosition() } set { _cumulativeEnd = Boxed(newValue) } }
  var hasCumulativeEnd: Bool { _cumulativeEnd != nil }
  mutating func clearCumulativeEnd() { _cumulativeEnd = nil }
  /// A Report of the same messages, if other regions are to apply them.
  var report: Data = Data()
  var unknownFields = UnknownFields()
  init() {}
  private var _cumulativeEnd: Boxed<CodedPosition>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.version = try reader.uint32()
      case 16: self.resetToken = try reader.int64()
      case 24: self.bounds.append(try reader.uint64())
      case 26:
        var list = try reader.nested()
        while !list.isAtEnd { self.bounds.append(try list.uint64()) }
      case 34: try reader.message(&self.parts)
      case 42: try reader.message(&_cumulativeEnd)
      case 50: self.report = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if !self.report.isEmpty { writer.bytes(50, self.report) }
    writer.message(42, _cumulativeEnd)
    for value in self.parts.reversed() { writer.message(34, value) }
    if !self.bounds.isEmpty {
      let end = writer.count
      for value in self.bounds.reversed() { writer.uint64(value) }
      writer.delimit(26, end)
    }
    if self.resetToken != 0 { writer.int64(16, self.resetToken) }
    if self.version != 0 { writer.uint32(8, self.version) }
  }

  struct Part: Message {
    var position: CodedPosition { get { _position?.value ?? CodedPosition() } set { _position = Boxed(newValue) } }
    var hasPosition: Bool { _position != nil }
    mutating func clearPosition() { _position = nil }
    /// The messages in the batch, or more.
    var size: UInt32 = 0
    /// Bit i is set if the transaction acknowledges message i.
    var messages: [UInt64] = []
    var unknownFields = UnknownFields()
    init() {}
    private var _position: Boxed<CodedPosition>?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: try reader.message(&_position)
        case 16: self.size = try reader.uint32()
        case 25: self.messages.append(try reader.fixed64())
        case 26:
          var list = try reader.nested()
          while !list.isAtEnd { self.messages.append(try list.fixed64()) }
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if !self.messages.isEmpty {
        let end = writer.count
        for value in self.messages.reversed() { writer.fixed64(value) }
        writer.delimit(26, end)
      }
      if self.size != 0 { writer.uint32(16, self.size) }
      writer.message(10, _position)
    }
  }
}

struct CodedReply: Message {
  var outcome: CodedReply.Outcome = .refused
  var reason: String = ""
  var backlogEntries: Int64 = 0
  /// The messages before the position at which the copy's cursor started.
  var excluded: CodedMessages { get { _excluded?.value ?? CodedMessages() } set { _excluded = Boxed(newValue) } }
  var hasExcluded: Bool { _excluded != nil }
  mutating func clearExcluded() { _excluded = nil }
  /// With APPLIED: transactions may have kept acknowledgements back, so the sender asks again. A reason says that they have.
  var isProvisional: Bool = false
  var unknownFields = UnknownFields()
  init() {}
  private var _excluded: Boxed<CodedMessages>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: if let value: CodedReply.Outcome = try reader.enumeration(tag, &unknownFields) { self.outcome = value }
      case 18: self.reason = try reader.string("Reply.reason")
      case 24: self.backlogEntries = try reader.int64()
      case 34: try reader.message(&_excluded)
      case 40: self.isProvisional = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.isProvisional { writer.bool(40, self.isProvisional) }
    writer.message(34, _excluded)
    if self.backlogEntries != 0 { writer.int64(24, self.backlogEntries) }
    if !self.reason.isEmpty { writer.string(18, self.reason) }
    if self.outcome.rawValue != 0 { writer.enumeration(8, self.outcome) }
  }

  enum Outcome: RawRepresentable, Hashable, CaseIterable, Sendable {
    case refused
    case applied
    /// Not everything was applied yet. The sender repeats the report.
    case busy
    /// The copy was created or rewound. The sender repeats every acknowledgement.
    case resync
    /// A value that is not in this version of the protocol.
    case UNRECOGNIZED(Int)

    static let allCases: [Self] = [.refused, .applied, .busy, .resync]
    init(rawValue: Int) {
      switch rawValue {
      case 0: self = .refused
      case 1: self = .applied
      case 2: self = .busy
      case 3: self = .resync
      default: self = .UNRECOGNIZED(rawValue)
      }
    }
    var rawValue: Int {
      switch self {
      case .refused: 0
      case .applied: 1
      case .busy: 2
      case .resync: 3
      case .UNRECOGNIZED(let value): value
      }
    }
  }
}

/// Saved with a subscription's cursor. See ReplicaRecord.
struct CodedRecord: Message {
  var generation: CodedGeneration { get { fields.value._generation?.value ?? CodedGeneration() } set { fields.value._generation = Boxed(newValue) } }
  var hasGeneration: Bool { fields.value._generation != nil }
  mutating func clearGeneration() { fields.value._generation = nil }
  var start: CodedMessages { get { fields.value._start?.value ?? CodedMessages() } set { fields.value._start = Boxed(newValue) } }
  var hasStart: Bool { fields.value._start != nil }
  mutating func clearStart() { fields.value._start = nil }
  var anchor: CodedPosition { get { fields.value._anchor?.value ?? CodedPosition() } set { fields.value._anchor = Boxed(newValue) } }
  var hasAnchor: Bool { fields.value._anchor != nil }
  mutating func clearAnchor() { fields.value._anchor = nil }
  var excluded: CodedMessages { get { fields.value._excluded?.value ?? CodedMessages() } set { fields.value._excluded = Boxed(newValue) } }
  var hasExcluded: Bool { fields.value._excluded != nil }
  mutating func clearExcluded() { fields.value._excluded = nil }
  var translated: CodedPosition { get { fields.value._translated?.value ?? CodedPosition() } set { fields.value._translated = Boxed(newValue) } }
  var hasTranslated: Bool { fields.value._translated != nil }
  mutating func clearTranslated() { fields.value._translated = nil }
  var lastLocal: CodedPosition { get { fields.value._lastLocal?.value ?? CodedPosition() } set { fields.value._lastLocal = Boxed(newValue) } }
  var hasLastLocal: Bool { fields.value._lastLocal != nil }
  mutating func clearLastLocal() { fields.value._lastLocal = nil }
  /// As in Messages.Origin.bounds.
  var expired: [UInt64] { get { fields.value._expired } _modify { yield &fields.value._expired } }
  var acknowledged: CodedMessages { get { fields.value._acknowledged?.value ?? CodedMessages() } set { fields.value._acknowledged = Boxed(newValue) } }
  var hasAcknowledged: Bool { fields.value._acknowledged != nil }
  mutating func clearAcknowledged() { fields.value._acknowledged = nil }
  var early: [CodedRecord.Early] { get { fields.value._early } _modify { yield &fields.value._early } }
  var startLimit: CodedMessages { get { fields.value._startLimit?.value ?? CodedMessages() } set { fields.value._startLimit = Boxed(newValue) } }
  var hasStartLimit: Bool { fields.value._startLimit != nil }
  mutating func clearStartLimit() { fields.value._startLimit = nil }
  var hasPassedUnacknowledged: Bool { get { fields.value._hasPassedUnacknowledged } _modify { yield &fields.value._hasPassedUnacknowledged } }
  /// ReplicaRecord.ViewStage.
  var viewStage: UInt32 { get { fields.value._viewStage } _modify { yield &fields.value._viewStage } }
  var viewHorizon: CodedPosition { get { fields.value._viewHorizon?.value ?? CodedPosition() } set { fields.value._viewHorizon = Boxed(newValue) } }
  var hasViewHorizon: Bool { fields.value._viewHorizon != nil }
  mutating func clearViewHorizon() { fields.value._viewHorizon = nil }
  var tableTakeover: UInt32 { get { fields.value._tableTakeover } _modify { yield &fields.value._tableTakeover } }
  var mayHaveRelayedHoles: Bool { get { fields.value._mayHaveRelayedHoles } _modify { yield &fields.value._mayHaveRelayedHoles } }
  var isTable: Bool { get { fields.value._isTable } _modify { yield &fields.value._isTable } }
  var kindSinceMs: Int64 { get { fields.value._kindSinceMs } _modify { yield &fields.value._kindSinceMs } }
  var table: CodedTableHistory { get { fields.value._table?.value ?? CodedTableHistory() } set { fields.value._table = Boxed(newValue) } }
  var hasTable: Bool { fields.value._table != nil }
  mutating func clearTable() { fields.value._table = nil }
  var unknownFields: UnknownFields { get { fields.value.unknownFields } set { fields.value.unknownFields = newValue } }
  init() {}
  private var fields = Boxed(Fields())
  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) { try fields.value.decode(from: &reader) }
  func encode(into writer: inout MessageWriter) { fields.value.encode(into: &writer) }

  private struct Fields: Hashable, Sendable {
    var unknownFields = UnknownFields()
    var _generation: Boxed<CodedGeneration>?
    var _start: Boxed<CodedMessages>?
    var _anchor: Boxed<CodedPosition>?
    var _excluded: Boxed<CodedMessages>?
    var _translated: Boxed<CodedPosition>?
    var _lastLocal: Boxed<CodedPosition>?
    var _expired: [UInt64] = []
    var _acknowledged: Boxed<CodedMessages>?
    var _early: [CodedRecord.Early] = []
    var _startLimit: Boxed<CodedMessages>?
    var _hasPassedUnacknowledged: Bool = false
    var _viewStage: UInt32 = 0
    var _viewHorizon: Boxed<CodedPosition>?
    var _tableTakeover: UInt32 = 0
    var _mayHaveRelayedHoles: Bool = false
    var _isTable: Bool = false
    var _kindSinceMs: Int64 = 0
    var _table: Boxed<CodedTableHistory>?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: try reader.message(&_generation)
        case 18: try reader.message(&_start)
        case 26: try reader.message(&_anchor)
        case 34: try reader.message(&_excluded)
        case 42: try reader.message(&_translated)
        case 50: try reader.message(&_lastLocal)
        case 56: _expired.append(try reader.uint64())
        case 58:
          var list = try reader.nested()
          while !list.isAtEnd { _expired.append(try list.uint64()) }
        case 66: try reader.message(&_acknowledged)
        case 74: try reader.message(&_early)
        case 82: try reader.message(&_startLimit)
        case 88: _hasPassedUnacknowledged = try reader.bool()
        case 96: _viewStage = try reader.uint32()
        case 106: try reader.message(&_viewHorizon)
        case 112: _tableTakeover = try reader.uint32()
        case 120: _mayHaveRelayedHoles = try reader.bool()
        case 128: _isTable = try reader.bool()
        case 136: _kindSinceMs = try reader.int64()
        case 146: try reader.message(&_table)
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      writer.message(146, _table)
      if _kindSinceMs != 0 { writer.int64(136, _kindSinceMs) }
      if _isTable { writer.bool(128, _isTable) }
      if _mayHaveRelayedHoles { writer.bool(120, _mayHaveRelayedHoles) }
      if _tableTakeover != 0 { writer.uint32(112, _tableTakeover) }
      writer.message(106, _viewHorizon)
      if _viewStage != 0 { writer.uint32(96, _viewStage) }
      if _hasPassedUnacknowledged { writer.bool(88, _hasPassedUnacknowledged) }
      writer.message(82, _startLimit)
      for value in _early.reversed() { writer.message(74, value) }
      writer.message(66, _acknowledged)
      if !_expired.isEmpty {
        let end = writer.count
        for value in _expired.reversed() { writer.uint64(value) }
        writer.delimit(58, end)
      }
      writer.message(50, _lastLocal)
      writer.message(42, _translated)
      writer.message(34, _excluded)
      writer.message(26, _anchor)
      writer.message(18, _start)
      writer.message(10, _generation)
    }
  }

  struct Early: Message {
    var reporter: String = ""
    var messages: CodedMessages { get { _messages?.value ?? CodedMessages() } set { _messages = Boxed(newValue) } }
    var hasMessages: Bool { _messages != nil }
    mutating func clearMessages() { _messages = nil }
    var unknownFields = UnknownFields()
    init() {}
    private var _messages: Boxed<CodedMessages>?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: self.reporter = try reader.string("Early.reporter")
        case 18: try reader.message(&_messages)
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      writer.message(18, _messages)
      if !self.reporter.isEmpty { writer.string(10, self.reporter) }
    }
  }
}

/// Saved with the cursor pulsar.dedup: the deletions that other regions may not know yet.
struct CodedDeletions: Message {
  var deletions: [CodedReport] = []
  var local: [CodedReport] = []
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.deletions)
      case 18: try reader.message(&self.local)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.local.reversed() { writer.message(18, value) }
    for value in self.deletions.reversed() { writer.message(10, value) }
  }
}
