// Written by Tools/protogen from ledger_metadata.proto: change that, then run scripts/protos.sh.
// swift-format-ignore-file

import Bytes
import FoundationEssentials
import Protobuf

struct ProtoLedgerMetadataFormat: Message {
  /// Copies written of each entry.
  var quorumSize: Int32 { get { _quorumSize ?? 0 } set { _quorumSize = newValue } }
  var hasQuorumSize: Bool { _quorumSize != nil }
  mutating func clearQuorumSize() { _quorumSize = nil }
  /// Bookies per segment.
  var ensembleSize: Int32 { get { _ensembleSize ?? 0 } set { _ensembleSize = newValue } }
  var hasEnsembleSize: Bool { _ensembleSize != nil }
  mutating func clearEnsembleSize() { _ensembleSize = nil }
  /// Payload bytes; meaningful once closed.
  var length: Int64 { get { _length ?? 0 } set { _length = newValue } }
  var hasLength: Bool { _length != nil }
  mutating func clearLength() { _length = nil }
  /// Set once closed; -1 for an empty ledger.
  var lastEntryID: Int64 { get { _lastEntryID ?? 0 } set { _lastEntryID = newValue } }
  var hasLastEntryID: Bool { _lastEntryID != nil }
  mutating func clearLastEntryID() { _lastEntryID = nil }
  var state: ProtoLedgerMetadataFormat.State { get { _state ?? .open } set { _state = newValue } }
  var hasState: Bool { _state != nil }
  mutating func clearState() { _state = nil }
  var segments: [ProtoLedgerMetadataFormat.Segment] = []
  var digestType: ProtoLedgerMetadataFormat.DigestType { get { _digestType ?? .crc32 } set { _digestType = newValue } }
  var hasDigestType: Bool { _digestType != nil }
  mutating func clearDigestType() { _digestType = nil }
  var password: Data { get { _password ?? Data() } set { _password = newValue } }
  var hasPassword: Bool { _password != nil }
  mutating func clearPassword() { _password = nil }
  /// Durable copies that acknowledge an entry; the write quorum if absent.
  var ackQuorumSize: Int32 { get { _ackQuorumSize ?? 0 } set { _ackQuorumSize = newValue } }
  var hasAckQuorumSize: Bool { _ackQuorumSize != nil }
  mutating func clearAckQuorumSize() { _ackQuorumSize = nil }
  /// Milliseconds since 1970.
  var creationTime: Int64 { get { _creationTime ?? 0 } set { _creationTime = newValue } }
  var hasCreationTime: Bool { _creationTime != nil }
  mutating func clearCreationTime() { _creationTime = nil }
  var customMetadata: [ProtoLedgerMetadataFormat.CustomMetadata] = []
  /// Tells two creators of one id apart.
  var creatorToken: Int64 { get { _creatorToken ?? 0 } set { _creatorToken = newValue } }
  var hasCreatorToken: Bool { _creatorToken != nil }
  mutating func clearCreatorToken() { _creatorToken = nil }
  var unknownFields = UnknownFields()
  init() {}
  private var _quorumSize: Int32?
  private var _ensembleSize: Int32?
  private var _length: Int64?
  private var _lastEntryID: Int64?
  private var _state: ProtoLedgerMetadataFormat.State?
  private var _digestType: ProtoLedgerMetadataFormat.DigestType?
  private var _password: Data?
  private var _ackQuorumSize: Int32?
  private var _creationTime: Int64?
  private var _creatorToken: Int64?

  var missingField: String? {
    if _quorumSize == nil { return "LedgerMetadataFormat.quorum_size" }
    if _ensembleSize == nil { return "LedgerMetadataFormat.ensemble_size" }
    if _length == nil { return "LedgerMetadataFormat.length" }
    if _state == nil { return "LedgerMetadataFormat.state" }
    for value in self.segments { if let missing = value.missingField { return missing } }
    return nil
  }

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _quorumSize = try reader.int32()
      case 16: _ensembleSize = try reader.int32()
      case 24: _length = try reader.int64()
      case 32: _lastEntryID = try reader.int64()
      case 40: if let value: ProtoLedgerMetadataFormat.State = try reader.enumeration(tag, &unknownFields) { _state = value }
      case 50: try reader.message(&self.segments)
      case 56: if let value: ProtoLedgerMetadataFormat.DigestType = try reader.enumeration(tag, &unknownFields) { _digestType = value }
      case 66: _password = try reader.bytes()
      case 72: _ackQuorumSize = try reader.int32()
      case 80: _creationTime = try reader.int64()
      case 90: try reader.message(&self.customMetadata)
      case 96: _creatorToken = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(96, _creatorToken)
    for value in self.customMetadata.reversed() { writer.message(90, value) }
    writer.int64(80, _creationTime)
    writer.int32(72, _ackQuorumSize)
    writer.bytes(66, _password)
    writer.enumeration(56, _digestType)
    for value in self.segments.reversed() { writer.message(50, value) }
    writer.enumeration(40, _state)
    writer.int64(32, _lastEntryID)
    writer.int64(24, _length)
    writer.int32(16, _ensembleSize)
    writer.int32(8, _quorumSize)
  }

  enum State: Int, CaseIterable, Sendable {
    case `open` = 1
    case inRecovery = 2
    case closed = 3
  }

  enum DigestType: Int, CaseIterable, Sendable {
    case crc32 = 1
    case hmac = 2
    case crc32C = 3
    case dummy = 4
  }

  /// A run of entries held by one ensemble.
  struct Segment: Message {
    var ensembleMembers: [String] = []
    var firstEntryID: Int64 { get { _firstEntryID ?? 0 } set { _firstEntryID = newValue } }
    var hasFirstEntryID: Bool { _firstEntryID != nil }
    mutating func clearFirstEntryID() { _firstEntryID = nil }
    var unknownFields = UnknownFields()
    init() {}
    private var _firstEntryID: Int64?

    var missingField: String? {
      if _firstEntryID == nil { return "Segment.first_entry_id" }
      return nil
    }

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: self.ensembleMembers.append(try reader.string("Segment.ensemble_members"))
        case 16: _firstEntryID = try reader.int64()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      writer.int64(16, _firstEntryID)
      for value in self.ensembleMembers.reversed() { writer.string(10, value) }
    }
  }

  struct CustomMetadata: Message {
    var key: String { get { _key ?? "" } set { _key = newValue } }
    var hasKey: Bool { _key != nil }
    mutating func clearKey() { _key = nil }
    var value: Data { get { _value ?? Data() } set { _value = newValue } }
    var hasValue: Bool { _value != nil }
    mutating func clearValue() { _value = nil }
    var unknownFields = UnknownFields()
    init() {}
    private var _key: String?
    private var _value: Data?

    mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
      while let tag = try reader.tag() {
        switch tag {
        case 10: _key = try reader.string("CustomMetadata.key")
        case 18: _value = try reader.bytes()
        default: try reader.keep(tag, &unknownFields)
        }
      }
    }

    /// From the last field to the first: a length is known when it is written.
    func encode(into writer: inout MessageWriter) {
      writer.write(unknownFields)
      writer.bytes(18, _value)
      writer.string(10, _key)
    }
  }
}
