// Written by Tools/protogen from markers.proto: change that, then run scripts/protos.sh.
// swift-format-ignore-file

import Bytes
import FoundationEssentials
import Protobuf

/// Signed numbers, carried as in MessageIdData.
public struct ProtoMarkerPosition: Message {
  public var ledgerID: UInt64 { get { _ledgerID ?? 0 } set { _ledgerID = newValue } }
  public var hasLedgerID: Bool { _ledgerID != nil }
  public mutating func clearLedgerID() { _ledgerID = nil }
  public var entryID: UInt64 { get { _entryID ?? 0 } set { _entryID = newValue } }
  public var hasEntryID: Bool { _entryID != nil }
  public mutating func clearEntryID() { _entryID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _ledgerID: UInt64?
  private var _entryID: UInt64?

  public var missingField: String? {
    if _ledgerID == nil { return "Position.ledger_id" }
    if _entryID == nil { return "Position.entry_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _ledgerID = try reader.uint64()
      case 16: _entryID = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(16, _entryID)
    writer.uint64(8, _ledgerID)
  }
}

/// A position in the log of one cluster.
public struct ProtoMarkerClusterPosition: Message {
  public var cluster: String { get { _cluster ?? "" } set { _cluster = newValue } }
  public var hasCluster: Bool { _cluster != nil }
  public mutating func clearCluster() { _cluster = nil }
  public var position: ProtoMarkerPosition { get { _position?.value ?? ProtoMarkerPosition() } set { _position = Boxed(newValue) } }
  public var hasPosition: Bool { _position != nil }
  public mutating func clearPosition() { _position = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _cluster: String?
  private var _position: Boxed<ProtoMarkerPosition>?

  public var missingField: String? {
    if _cluster == nil { return "ClusterPosition.cluster" }
    if _position == nil { return "ClusterPosition.position" }
    if let value = _position?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _cluster = try reader.byteString().text
      case 18: try reader.message(&_position)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(18, _position)
    writer.string(10, _cluster)
  }
}

/// marker_type 10
public struct ProtoMarkerRequest: Message {
  public var snapshotID: String { get { _snapshotID ?? "" } set { _snapshotID = newValue } }
  public var hasSnapshotID: Bool { _snapshotID != nil }
  public mutating func clearSnapshotID() { _snapshotID = nil }
  public var sourceCluster: String { get { _sourceCluster ?? "" } set { _sourceCluster = newValue } }
  public var hasSourceCluster: Bool { _sourceCluster != nil }
  public mutating func clearSourceCluster() { _sourceCluster = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _snapshotID: String?
  private var _sourceCluster: String?

  public var missingField: String? {
    if _snapshotID == nil { return "Request.snapshot_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _snapshotID = try reader.byteString().text
      case 18: _sourceCluster = try reader.byteString().text
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(18, _sourceCluster)
    writer.string(10, _snapshotID)
  }
}

/// marker_type 11
public struct ProtoMarkerResponse: Message {
  public var snapshotID: String { get { _snapshotID ?? "" } set { _snapshotID = newValue } }
  public var hasSnapshotID: Bool { _snapshotID != nil }
  public mutating func clearSnapshotID() { _snapshotID = nil }
  public var end: ProtoMarkerClusterPosition { get { _end?.value ?? ProtoMarkerClusterPosition() } set { _end = Boxed(newValue) } }
  public var hasEnd: Bool { _end != nil }
  public mutating func clearEnd() { _end = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _snapshotID: String?
  private var _end: Boxed<ProtoMarkerClusterPosition>?

  public var missingField: String? {
    if _snapshotID == nil { return "Response.snapshot_id" }
    if _end == nil { return "Response.end" }
    if let value = _end?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _snapshotID = try reader.byteString().text
      case 18: try reader.message(&_end)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(18, _end)
    writer.string(10, _snapshotID)
  }
}

/// marker_type 13
public struct ProtoMarkerUpdate: Message {
  public var subscription: String { get { _subscription ?? "" } set { _subscription = newValue } }
  public var hasSubscription: Bool { _subscription != nil }
  public mutating func clearSubscription() { _subscription = nil }
  public var positions: [ProtoMarkerClusterPosition] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _subscription: String?

  public var missingField: String? {
    if _subscription == nil { return "Update.subscription" }
    for value in self.positions { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _subscription = try reader.byteString().text
      case 18: try reader.message(&self.positions)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.positions.reversed() { writer.message(18, value) }
    writer.string(10, _subscription)
  }
}
