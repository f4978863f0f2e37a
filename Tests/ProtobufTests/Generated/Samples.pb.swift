// Written by Tools/protogen from Samples.proto: change that, then run scripts/protos.sh.
// swift-format-ignore-file

import Bytes
import FoundationEssentials
import Protobuf

enum SampleColour: Int, CaseIterable, Sendable {
  case red = 1
  case darkBlue = 5
  case none = -1
}

struct SampleLeaf: Message {
  var name: String { get { _name ?? "" } set { _name = newValue } }
  var hasName: Bool { _name != nil }
  mutating func clearName() { _name = nil }
  var next: SampleLeaf { get { _next?.value ?? SampleLeaf() } set { _next = Boxed(newValue) } }
  var hasNext: Bool { _next != nil }
  mutating func clearNext() { _next = nil }
  var unknownFields = UnknownFields()
  init() {}
  private var _name: String?
  private var _next: Boxed<SampleLeaf>?

  var missingField: String? {
    if _name == nil { return "Leaf.name" }
    if let value = _next?.value, let missing = value.missingField { return missing }
    return nil
  }

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _name = try reader.string("Leaf.name")
      case 18: try reader.message(&_next)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(18, _next)
    writer.string(10, _name)
  }
}

struct SampleEverything: Message {
  var real: Double { get { fields.value._real ?? 0 } set { fields.value._real = newValue } }
  var hasReal: Bool { fields.value._real != nil }
  mutating func clearReal() { fields.value._real = nil }
  var small: Int32 { get { fields.value._small ?? -7 } set { fields.value._small = newValue } }
  var hasSmall: Bool { fields.value._small != nil }
  mutating func clearSmall() { fields.value._small = nil }
  var large: Int64 { get { fields.value._large ?? 0 } set { fields.value._large = newValue } }
  var hasLarge: Bool { fields.value._large != nil }
  mutating func clearLarge() { fields.value._large = nil }
  var smallNatural: UInt32 { get { fields.value._smallNatural ?? 0 } set { fields.value._smallNatural = newValue } }
  var hasSmallNatural: Bool { fields.value._smallNatural != nil }
  mutating func clearSmallNatural() { fields.value._smallNatural = nil }
  var largeNatural: UInt64 { get { fields.value._largeNatural ?? 0 } set { fields.value._largeNatural = newValue } }
  var hasLargeNatural: Bool { fields.value._largeNatural != nil }
  mutating func clearLargeNatural() { fields.value._largeNatural = nil }
  var fixed: UInt64 { get { fields.value._fixed ?? 0 } set { fields.value._fixed = newValue } }
  var hasFixed: Bool { fields.value._fixed != nil }
  mutating func clearFixed() { fields.value._fixed = nil }
  var yes: Bool { get { fields.value._yes ?? true } set { fields.value._yes = newValue } }
  var hasYes: Bool { fields.value._yes != nil }
  mutating func clearYes() { fields.value._yes = nil }
  var text: String { get { fields.value._text ?? "none" } set { fields.value._text = newValue } }
  var hasText: Bool { fields.value._text != nil }
  mutating func clearText() { fields.value._text = nil }
  var raw: Data { get { fields.value._raw ?? Data() } set { fields.value._raw = newValue } }
  var hasRaw: Bool { fields.value._raw != nil }
  mutating func clearRaw() { fields.value._raw = nil }
  var colour: SampleColour { get { fields.value._colour ?? .darkBlue } set { fields.value._colour = newValue } }
  var hasColour: Bool { fields.value._colour != nil }
  mutating func clearColour() { fields.value._colour = nil }
  var leaf: SampleLeaf { get { fields.value._leaf?.value ?? SampleLeaf() } set { fields.value._leaf = Boxed(newValue) } }
  var hasLeaf: Bool { fields.value._leaf != nil }
  mutating func clearLeaf() { fields.value._leaf = nil }
  var numbers: [Int64] { get { fields.value._numbers } _modify { yield &fields.value._numbers } }
  var packedNumbers: [UInt64] { get { fields.value._packedNumbers } _modify { yield &fields.value._packedNumbers } }
  var texts: [String] { get { fields.value._texts } _modify { yield &fields.value._texts } }
  var leaves: [SampleLeaf] { get { fields.value._leaves } _modify { yield &fields.value._leaves } }
  var counts: [String: Int64] { get { fields.value._counts } _modify { yield &fields.value._counts } }
  var blobs: [String: Data] { get { fields.value._blobs } _modify { yield &fields.value._blobs } }
  var flags: [Bool] { get { fields.value._flags } _modify { yield &fields.value._flags } }
  var unknownFields: UnknownFields { get { fields.value.unknownFields } set { fields.value.unknownFields = newValue } }
  init() {}
  private var fields = Boxed(Fields())
  var missingField: String? { fields.value.missingField }
  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) { try fields.value.decode(from: &reader) }
  func encode(into writer: inout MessageWriter) { fields.value.encode(into: &writer) }

  private struct Fields: Hashable, Sendable {
    var unknownFields = UnknownFields()
    var _real: Double?
    var _small: Int32?
    var _large: Int64?
    var _smallNatural: UInt32?
    var _largeNatural: UInt64?
    var _fixed: UInt64?
    var _yes: Bool?
    var _text: String?
    var _raw: Data?
    var _colour: SampleColour?
    var _leaf: Boxed<SampleLeaf>?
    var _numbers: [Int64] = []
    var _packedNumbers: [UInt64] = []
    var _texts: [String] = []
    var _leaves: [SampleLeaf] = []
    var _counts: [String: Int64] = [:]
    var _blobs: [String: Data] = [:]
    var _flags: [Bool] = []

    var missingField: String? {
      if let value = _leaf?.value, let missing = value.missingField { return missing }
      for value in _leaves { if let missing = value.missingField { return missing } }
      return nil
    }

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 9: _real = try reader.double()
        case 16: _small = try reader.int32()
        case 24: _large = try reader.int64()
        case 32: _smallNatural = try reader.uint32()
        case 40: _largeNatural = try reader.uint64()
        case 49: _fixed = try reader.fixed64()
        case 56: _yes = try reader.bool()
        case 66: _text = try reader.string("Everything.text")
        case 74: _raw = try reader.bytes()
        case 80: if let value: SampleColour = try reader.enumeration(tag, &unknownFields) { _colour = value }
        case 90: try reader.message(&_leaf)
        case 96: _numbers.append(try reader.int64())
        case 98:
          var list = try reader.nested()
          while !list.isAtEnd { _numbers.append(try list.int64()) }
        case 105: _packedNumbers.append(try reader.fixed64())
        case 106:
          var list = try reader.nested()
          while !list.isAtEnd { _packedNumbers.append(try list.fixed64()) }
        case 114: _texts.append(try reader.string("Everything.texts"))
        case 122: try reader.message(&_leaves)
        case 130:
          var entry = try reader.nested()
          var key: String = ""
          var value: Int64 = 0
          while let tag = try entry.tag() {
            switch tag {
            case 10: key = try entry.string("Everything.counts")
            case 16: value = try entry.int64()
            default: try entry.skip(tag)
            }
          }
          _counts[key] = value
        case 138:
          var entry = try reader.nested()
          var key: String = ""
          var value: Data = Data()
          while let tag = try entry.tag() {
            switch tag {
            case 10: key = try entry.string("Everything.blobs")
            case 18: value = try entry.bytes()
            default: try entry.skip(tag)
            }
          }
          _blobs[key] = value
        case 8000: _flags.append(try reader.bool())
        case 8002:
          var list = try reader.nested()
          while !list.isAtEnd { _flags.append(try list.bool()) }
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      for value in _flags.reversed() { writer.bool(8000, value) }
      for (key, value) in _blobs.sorted(by: MessageWriter.isBehind) {
        let end = writer.count
        writer.bytes(18, value)
        writer.string(10, key)
        writer.delimit(138, end)
      }
      for (key, value) in _counts.sorted(by: MessageWriter.isBehind) {
        let end = writer.count
        writer.int64(16, value)
        writer.string(10, key)
        writer.delimit(130, end)
      }
      for value in _leaves.reversed() { writer.message(122, value) }
      for value in _texts.reversed() { writer.string(114, value) }
      if !_packedNumbers.isEmpty {
        let end = writer.count
        for value in _packedNumbers.reversed() { writer.fixed64(value) }
        writer.delimit(106, end)
      }
      for value in _numbers.reversed() { writer.int64(96, value) }
      writer.message(90, _leaf)
      writer.enumeration(80, _colour)
      writer.bytes(74, _raw)
      writer.string(66, _text)
      writer.bool(56, _yes)
      writer.fixed64(49, _fixed)
      writer.uint64(40, _largeNatural)
      writer.uint32(32, _smallNatural)
      writer.int64(24, _large)
      writer.int32(16, _small)
      writer.double(9, _real)
    }
  }
}

/// Without enough fields to live behind a reference.
struct SampleChoice: Message {
  var id: Int32 { get { _id ?? 0 } set { _id = newValue } }
  var hasID: Bool { _id != nil }
  mutating func clearID() { _id = nil }
  var answer: OneOf_Answer?
  enum OneOf_Answer: Hashable, Sendable {
    case word(String)
    case tree(SampleLeaf)
    case number(Int64)
  }
  var word: String {
    get { if case .word(let value)? = answer { value } else { "" } }
    set { answer = .word(newValue) }
  }
  var tree: SampleLeaf {
    get { if case .tree(let value)? = answer { value } else { SampleLeaf() } }
    set { answer = .tree(newValue) }
  }
  var number: Int64 {
    get { if case .number(let value)? = answer { value } else { 0 } }
    set { answer = .number(newValue) }
  }
  var unknownFields = UnknownFields()
  init() {}
  private var _id: Int32?

  var missingField: String? {
    if _id == nil { return "Choice.id" }
    if case .tree(let value)? = answer, let missing = value.missingField { return missing }
    return nil
  }

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _id = try reader.int32()
      case 18: answer = .word(try reader.string("Choice.word"))
      case 26:
        var value = tree
        try reader.message(&value)
        answer = .tree(value)
      case 32: answer = .number(try reader.int64())
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if case .number(let value)? = answer { writer.int64(32, value) }
    if case .tree(let value)? = answer { writer.message(26, value) }
    if case .word(let value)? = answer { writer.string(18, value) }
    writer.int32(8, _id)
  }
}
