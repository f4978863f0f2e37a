// Written by Tools/protogen from relay.proto: change that, then run scripts/protos.sh.
// swift-format-ignore-file

import Bytes
import FoundationEssentials
import Protobuf

/// Both numbers are increased by one, so that an absent position is before every entry.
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

struct CodedOrigin: Message {
  var region: String = ""
  var incarnation: UInt64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.region = try reader.string("Origin.region")
      case 16: self.incarnation = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.incarnation != 0 { writer.uint64(16, self.incarnation) }
    if !self.region.isEmpty { writer.string(10, self.region) }
  }
}

struct CodedWatermark: Message {
  var position: CodedPosition { get { _position?.value ?? CodedPosition() } set { _position = Boxed(newValue) } }
  var hasPosition: Bool { _position != nil }
  mutating func clearPosition() { _position = nil }
  var storedAtMs: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}
  private var _position: Boxed<CodedPosition>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_position)
      case 16: self.storedAtMs = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.storedAtMs != 0 { writer.int64(16, self.storedAtMs) }
    writer.message(10, _position)
  }
}

/// See RelayGrant.
struct CodedGrant: Message {
  var origin: CodedOrigin { get { _origin?.value ?? CodedOrigin() } set { _origin = Boxed(newValue) } }
  var hasOrigin: Bool { _origin != nil }
  mutating func clearOrigin() { _origin = nil }
  var epoch: Int64 = 0
  var version: Int64 = 0
  var head: CodedPosition { get { _head?.value ?? CodedPosition() } set { _head = Boxed(newValue) } }
  var hasHead: Bool { _head != nil }
  mutating func clearHead() { _head = nil }
  var terms: [CodedGrant.Terms] = []
  var denied: [String] = []
  var isWaiting: Bool = false
  var unknownFields = UnknownFields()
  init() {}
  private var _origin: Boxed<CodedOrigin>?
  private var _head: Boxed<CodedPosition>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_origin)
      case 16: self.epoch = try reader.int64()
      case 24: self.version = try reader.int64()
      case 34: try reader.message(&_head)
      case 42: try reader.message(&self.terms)
      case 50: self.denied.append(try reader.string("Grant.denied"))
      case 56: self.isWaiting = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.isWaiting { writer.bool(56, self.isWaiting) }
    for value in self.denied.reversed() { writer.string(50, value) }
    for value in self.terms.reversed() { writer.message(42, value) }
    writer.message(34, _head)
    if self.version != 0 { writer.int64(24, self.version) }
    if self.epoch != 0 { writer.int64(16, self.epoch) }
    writer.message(10, _origin)
  }

  struct Terms: Message {
    var region: String = ""
    /// 0 if it is not known.
    var incarnation: UInt64 = 0
    var generation: Int64 = 0
    var stored: CodedPosition { get { _stored?.value ?? CodedPosition() } set { _stored = Boxed(newValue) } }
    var hasStored: Bool { _stored != nil }
    mutating func clearStored() { _stored = nil }
    var done: CodedPosition { get { _done?.value ?? CodedPosition() } set { _done = Boxed(newValue) } }
    var hasDone: Bool { _done != nil }
    mutating func clearDone() { _done = nil }
    var isDirect: Bool = false
    /// As in the properties of a cursor, with an empty region name.
    var gaps: [String: Int64] = [:]
    /// Relays keep the entries for the region, but do not send them.
    var isPaused: Bool = false
    /// A bandwidth limit applies to the direct stream, so relays do not take over when it waits.
    var isLimited: Bool = false
    /// Up to here, the region gets only the messages of committed transactions.
    var history: CodedPosition { get { _history?.value ?? CodedPosition() } set { _history = Boxed(newValue) } }
    var hasHistory: Bool { _history != nil }
    mutating func clearHistory() { _history = nil }
    var unknownFields = UnknownFields()
    init() {}
    private var _stored: Boxed<CodedPosition>?
    private var _done: Boxed<CodedPosition>?
    private var _history: Boxed<CodedPosition>?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: self.region = try reader.string("Terms.region")
        case 16: self.incarnation = try reader.uint64()
        case 24: self.generation = try reader.int64()
        case 34: try reader.message(&_stored)
        case 42: try reader.message(&_done)
        case 48: self.isDirect = try reader.bool()
        case 58:
          var entry = try reader.nested()
          var key: String = ""
          var value: Int64 = 0
          while let tag = try entry.tag() {
            switch tag {
            case 10: key = try entry.string("Terms.gaps")
            case 16: value = try entry.int64()
            default: try entry.skip(tag)
            }
          }
          self.gaps[key] = value
        case 64: self.isPaused = try reader.bool()
        case 72: self.isLimited = try reader.bool()
        case 82: try reader.message(&_history)
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      writer.message(82, _history)
      if self.isLimited { writer.bool(72, self.isLimited) }
      if self.isPaused { writer.bool(64, self.isPaused) }
      for (key, value) in self.gaps.sorted(by: MessageWriter.isBehind) {
        let end = writer.count
        writer.int64(16, value)
        writer.string(10, key)
        writer.delimit(58, end)
      }
      if self.isDirect { writer.bool(48, self.isDirect) }
      writer.message(42, _done)
      writer.message(34, _stored)
      if self.generation != 0 { writer.int64(24, self.generation) }
      if self.incarnation != 0 { writer.uint64(16, self.incarnation) }
      if !self.region.isEmpty { writer.string(10, self.region) }
    }
  }
}

/// See RegionMarks.
struct CodedMarks: Message {
  var region: CodedOrigin { get { _region?.value ?? CodedOrigin() } set { _region = Boxed(newValue) } }
  var hasRegion: Bool { _region != nil }
  mutating func clearRegion() { _region = nil }
  var version: Int64 = 0
  var marks: [CodedMarks.Mark] = []
  var problems: [CodedMarks.Problem] = []
  /// The relayed streams that wait for a bandwidth limit.
  var limits: [CodedMarks.Problem] = []
  var supportsTransactions: Bool = false
  /// As meridian_vouch in CommandSendReceipt, for all the watermarks.
  var vouch: UInt32 = 0
  var resumesTransactions: Bool = false
  var unknownFields = UnknownFields()
  init() {}
  private var _region: Boxed<CodedOrigin>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_region)
      case 16: self.version = try reader.int64()
      case 26: try reader.message(&self.marks)
      case 34: try reader.message(&self.problems)
      case 42: try reader.message(&self.limits)
      case 48: self.supportsTransactions = try reader.bool()
      case 56: self.vouch = try reader.uint32()
      case 64: self.resumesTransactions = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.resumesTransactions { writer.bool(64, self.resumesTransactions) }
    if self.vouch != 0 { writer.uint32(56, self.vouch) }
    if self.supportsTransactions { writer.bool(48, self.supportsTransactions) }
    for value in self.limits.reversed() { writer.message(42, value) }
    for value in self.problems.reversed() { writer.message(34, value) }
    for value in self.marks.reversed() { writer.message(26, value) }
    if self.version != 0 { writer.int64(16, self.version) }
    writer.message(10, _region)
  }

  struct Mark: Message {
    var origin: CodedOrigin { get { _origin?.value ?? CodedOrigin() } set { _origin = Boxed(newValue) } }
    var hasOrigin: Bool { _origin != nil }
    mutating func clearOrigin() { _origin = nil }
    var watermark: CodedWatermark { get { _watermark?.value ?? CodedWatermark() } set { _watermark = Boxed(newValue) } }
    var hasWatermark: Bool { _watermark != nil }
    mutating func clearWatermark() { _watermark = nil }
    var carrier: String = ""
    var epoch: Int64 = 0
    var disputed: CodedPosition { get { _disputed?.value ?? CodedPosition() } set { _disputed = Boxed(newValue) } }
    var hasDisputed: Bool { _disputed != nil }
    mutating func clearDisputed() { _disputed = nil }
    var gaps: [String: Int64] = [:]
    var unknownFields = UnknownFields()
    init() {}
    private var _origin: Boxed<CodedOrigin>?
    private var _watermark: Boxed<CodedWatermark>?
    private var _disputed: Boxed<CodedPosition>?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: try reader.message(&_origin)
        case 18: try reader.message(&_watermark)
        case 26: self.carrier = try reader.string("Mark.carrier")
        case 32: self.epoch = try reader.int64()
        case 42: try reader.message(&_disputed)
        case 50:
          var entry = try reader.nested()
          var key: String = ""
          var value: Int64 = 0
          while let tag = try entry.tag() {
            switch tag {
            case 10: key = try entry.string("Mark.gaps")
            case 16: value = try entry.int64()
            default: try entry.skip(tag)
            }
          }
          self.gaps[key] = value
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      for (key, value) in self.gaps.sorted(by: MessageWriter.isBehind) {
        let end = writer.count
        writer.int64(16, value)
        writer.string(10, key)
        writer.delimit(50, end)
      }
      writer.message(42, _disputed)
      if self.epoch != 0 { writer.int64(32, self.epoch) }
      if !self.carrier.isEmpty { writer.string(26, self.carrier) }
      writer.message(18, _watermark)
      writer.message(10, _origin)
    }
  }

  struct Problem: Message {
    var origin: String = ""
    var destination: String = ""
    var reason: String = ""
    var unknownFields = UnknownFields()
    init() {}

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: self.origin = try reader.string("Problem.origin")
        case 18: self.destination = try reader.string("Problem.destination")
        case 26: self.reason = try reader.string("Problem.reason")
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      if !self.reason.isEmpty { writer.string(26, self.reason) }
      if !self.destination.isEmpty { writer.string(18, self.destination) }
      if !self.origin.isEmpty { writer.string(10, self.origin) }
    }
  }
}

struct CodedTable: Message {
  var grants: [CodedGrant] = []
  var marks: [CodedMarks] = []
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.grants)
      case 18: try reader.message(&self.marks)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.marks.reversed() { writer.message(18, value) }
    for value in self.grants.reversed() { writer.message(10, value) }
  }
}

/// See RelayOffer.
struct CodedOffer: Message {
  var origin: CodedOrigin { get { _origin?.value ?? CodedOrigin() } set { _origin = Boxed(newValue) } }
  var hasOrigin: Bool { _origin != nil }
  mutating func clearOrigin() { _origin = nil }
  var after: CodedPosition { get { _after?.value ?? CodedPosition() } set { _after = Boxed(newValue) } }
  var hasAfter: Bool { _after != nil }
  mutating func clearAfter() { _after = nil }
  /// 0: busy, 1: nothing, 2: next entry, 3: entries after a barrier, 4: entries after a hole.
  var kind: UInt32 = 0
  var entries: [CodedPosition] = []
  var unknownFields = UnknownFields()
  init() {}
  private var _origin: Boxed<CodedOrigin>?
  private var _after: Boxed<CodedPosition>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_origin)
      case 18: try reader.message(&_after)
      case 24: self.kind = try reader.uint32()
      case 34: try reader.message(&self.entries)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.entries.reversed() { writer.message(34, value) }
    if self.kind != 0 { writer.uint32(24, self.kind) }
    writer.message(18, _after)
    writer.message(10, _origin)
  }
}

/// See RelayAcceptance.
struct CodedAcceptance: Message {
  var origin: CodedOrigin { get { _origin?.value ?? CodedOrigin() } set { _origin = Boxed(newValue) } }
  var hasOrigin: Bool { _origin != nil }
  mutating func clearOrigin() { _origin = nil }
  var after: CodedPosition { get { _after?.value ?? CodedPosition() } set { _after = Boxed(newValue) } }
  var hasAfter: Bool { _after != nil }
  mutating func clearAfter() { _after = nil }
  var passing: CodedPosition { get { _passing?.value ?? CodedPosition() } set { _passing = Boxed(newValue) } }
  var hasPassing: Bool { _passing != nil }
  mutating func clearPassing() { _passing = nil }
  var through: CodedPosition { get { _through?.value ?? CodedPosition() } set { _through = Boxed(newValue) } }
  var hasThrough: Bool { _through != nil }
  mutating func clearThrough() { _through = nil }
  var unknownFields = UnknownFields()
  init() {}
  private var _origin: Boxed<CodedOrigin>?
  private var _after: Boxed<CodedPosition>?
  private var _passing: Boxed<CodedPosition>?
  private var _through: Boxed<CodedPosition>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_origin)
      case 18: try reader.message(&_after)
      case 26: try reader.message(&_passing)
      case 34: try reader.message(&_through)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(34, _through)
    writer.message(26, _passing)
    writer.message(18, _after)
    writer.message(10, _origin)
  }
}

/// The body of the link message Relay, and of its reply.
struct CodedExchange: Message {
  var table: CodedTable { get { _table?.value ?? CodedTable() } set { _table = Boxed(newValue) } }
  var hasTable: Bool { _table != nil }
  mutating func clearTable() { _table = nil }
  var orderID: Int64 = 0
  var offers: [CodedOffer] = []
  var acceptances: [CodedAcceptance] = []
  var unknownFields = UnknownFields()
  init() {}
  private var _table: Boxed<CodedTable>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_table)
      case 16: self.orderID = try reader.int64()
      case 26: try reader.message(&self.offers)
      case 34: try reader.message(&self.acceptances)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.acceptances.reversed() { writer.message(34, value) }
    for value in self.offers.reversed() { writer.message(26, value) }
    if self.orderID != 0 { writer.int64(16, self.orderID) }
    writer.message(10, _table)
  }
}

/// See RelayPlace.
struct CodedPlace: Message {
  var origin: CodedOrigin { get { _origin?.value ?? CodedOrigin() } set { _origin = Boxed(newValue) } }
  var hasOrigin: Bool { _origin != nil }
  mutating func clearOrigin() { _origin = nil }
  /// With incarnation 0 if it is not known.
  var destination: CodedOrigin { get { _destination?.value ?? CodedOrigin() } set { _destination = Boxed(newValue) } }
  var hasDestination: Bool { _destination != nil }
  mutating func clearDestination() { _destination = nil }
  var lastRead: CodedPosition { get { _lastRead?.value ?? CodedPosition() } set { _lastRead = Boxed(newValue) } }
  var hasLastRead: Bool { _lastRead != nil }
  mutating func clearLastRead() { _lastRead = nil }
  var last: CodedPosition { get { _last?.value ?? CodedPosition() } set { _last = Boxed(newValue) } }
  var hasLast: Bool { _last != nil }
  mutating func clearLast() { _last = nil }
  var notes: [CodedPlace.Note] = []
  var anchor: CodedWatermark { get { _anchor?.value ?? CodedWatermark() } set { _anchor = Boxed(newValue) } }
  var hasAnchor: Bool { _anchor != nil }
  mutating func clearAnchor() { _anchor = nil }
  var delivered: CodedWatermark { get { _delivered?.value ?? CodedWatermark() } set { _delivered = Boxed(newValue) } }
  var hasDelivered: Bool { _delivered != nil }
  mutating func clearDelivered() { _delivered = nil }
  var floor: CodedPosition { get { _floor?.value ?? CodedPosition() } set { _floor = Boxed(newValue) } }
  var hasFloor: Bool { _floor != nil }
  mutating func clearFloor() { _floor = nil }
  var generation: Int64 = 0
  var orderID: Int64 = 0
  var viewThrough: CodedPosition { get { _viewThrough?.value ?? CodedPosition() } set { _viewThrough = Boxed(newValue) } }
  var hasViewThrough: Bool { _viewThrough != nil }
  mutating func clearViewThrough() { _viewThrough = nil }
  var unknownFields = UnknownFields()
  init() {}
  private var _origin: Boxed<CodedOrigin>?
  private var _destination: Boxed<CodedOrigin>?
  private var _lastRead: Boxed<CodedPosition>?
  private var _last: Boxed<CodedPosition>?
  private var _anchor: Boxed<CodedWatermark>?
  private var _delivered: Boxed<CodedWatermark>?
  private var _floor: Boxed<CodedPosition>?
  private var _viewThrough: Boxed<CodedPosition>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_origin)
      case 18: try reader.message(&_destination)
      case 26: try reader.message(&_lastRead)
      case 34: try reader.message(&_last)
      case 42: try reader.message(&self.notes)
      case 50: try reader.message(&_anchor)
      case 58: try reader.message(&_delivered)
      case 66: try reader.message(&_floor)
      case 72: self.generation = try reader.int64()
      case 80: self.orderID = try reader.int64()
      case 90: try reader.message(&_viewThrough)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(90, _viewThrough)
    if self.orderID != 0 { writer.int64(80, self.orderID) }
    if self.generation != 0 { writer.int64(72, self.generation) }
    writer.message(66, _floor)
    writer.message(58, _delivered)
    writer.message(50, _anchor)
    for value in self.notes.reversed() { writer.message(42, value) }
    writer.message(34, _last)
    writer.message(26, _lastRead)
    writer.message(18, _destination)
    writer.message(10, _origin)
  }

  struct Note: Message {
    var region: String = ""
    var position: CodedPosition { get { _position?.value ?? CodedPosition() } set { _position = Boxed(newValue) } }
    var hasPosition: Bool { _position != nil }
    mutating func clearPosition() { _position = nil }
    var unknownFields = UnknownFields()
    init() {}
    private var _position: Boxed<CodedPosition>?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: self.region = try reader.string("Note.region")
        case 18: try reader.message(&_position)
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      writer.message(18, _position)
      if !self.region.isEmpty { writer.string(10, self.region) }
    }
  }
}

/// Saved with the cursor pulsar.dedup.
struct CodedRecord: Message {
  var table: CodedTable { get { _table?.value ?? CodedTable() } set { _table = Boxed(newValue) } }
  var hasTable: Bool { _table != nil }
  mutating func clearTable() { _table = nil }
  var places: [CodedPlace] = []
  var unknownFields = UnknownFields()
  init() {}
  private var _table: Boxed<CodedTable>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_table)
      case 18: try reader.message(&self.places)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.places.reversed() { writer.message(18, value) }
    writer.message(10, _table)
  }
}
