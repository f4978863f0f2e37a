// Written by Tools/protogen from cluster.proto: change that, then run scripts/protos.sh.
// swift-format-ignore-file

import Bytes
import FoundationEssentials
import Protobuf

struct WireHeader: Message {
  var memberID: UInt64 = 0
  var revision: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 16: self.memberID = try reader.uint64()
      case 24: self.revision = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.revision != 0 { writer.int64(24, self.revision) }
    if self.memberID != 0 { writer.uint64(16, self.memberID) }
  }
}

/// For calls that need no argument, or whose result is not used.
struct WireEmpty: Message {
  var header: WireHeader { get { _header?.value ?? WireHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<WireHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(10, _header)
  }
}

struct WireMember: Message {
  var id: UInt64 = 0
  var name: String = ""
  var peers: [String] = []
  var clients: [String] = []
  var isLearner: Bool = false
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.id = try reader.uint64()
      case 18: self.name = try reader.string("Member.name")
      case 26: self.peers.append(try reader.string("Member.peers"))
      case 34: self.clients.append(try reader.string("Member.clients"))
      case 40: self.isLearner = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.isLearner { writer.bool(40, self.isLearner) }
    for value in self.clients.reversed() { writer.string(34, value) }
    for value in self.peers.reversed() { writer.string(26, value) }
    if !self.name.isEmpty { writer.string(18, self.name) }
    if self.id != 0 { writer.uint64(8, self.id) }
  }
}

struct WireMemberList: Message {
  var members: [WireMember] = []
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 18: try reader.message(&self.members)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.members.reversed() { writer.message(18, value) }
  }
}

struct WireMemberAdd: Message {
  var peers: [String] = []
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.peers.append(try reader.string("MemberAdd.peers"))
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.peers.reversed() { writer.string(10, value) }
  }
}

struct WireMemberRemove: Message {
  var id: UInt64 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.id = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.id != 0 { writer.uint64(8, self.id) }
  }
}

struct WireStatus: Message {
  var header: WireHeader { get { _header?.value ?? WireHeader() } set { _header = Boxed(newValue) } }
  var hasHeader: Bool { _header != nil }
  mutating func clearHeader() { _header = nil }
  var version: String = ""
  var bytes: Int64 = 0
  var leader: UInt64 = 0
  var appliedIndex: UInt64 = 0
  var errors: [String] = []
  var bytesInUse: Int64 = 0
  var unknownFields = UnknownFields()
  init() {}
  private var _header: Boxed<WireHeader>?

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&_header)
      case 18: self.version = try reader.string("Status.version")
      case 24: self.bytes = try reader.int64()
      case 32: self.leader = try reader.uint64()
      case 56: self.appliedIndex = try reader.uint64()
      case 66: self.errors.append(try reader.string("Status.errors"))
      case 72: self.bytesInUse = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.bytesInUse != 0 { writer.int64(72, self.bytesInUse) }
    for value in self.errors.reversed() { writer.string(66, value) }
    if self.appliedIndex != 0 { writer.uint64(56, self.appliedIndex) }
    if self.leader != 0 { writer.uint64(32, self.leader) }
    if self.bytes != 0 { writer.int64(24, self.bytes) }
    if !self.version.isEmpty { writer.string(18, self.version) }
    writer.message(10, _header)
  }
}

struct WireCompaction: Message {
  var revision: Int64 = 0
  /// Answer only when the history has left the database.
  var physical: Bool = false
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.revision = try reader.int64()
      case 16: self.physical = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.physical { writer.bool(16, self.physical) }
    if self.revision != 0 { writer.int64(8, self.revision) }
  }
}

struct WireAlarmRequest: Message {
  /// 0 lists the alarms, and 2 disarms one.
  var action: Int32 = 0
  var memberID: UInt64 = 0
  var kind: Int32 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.action = try reader.int32()
      case 16: self.memberID = try reader.uint64()
      case 24: self.kind = try reader.int32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.kind != 0 { writer.int32(24, self.kind) }
    if self.memberID != 0 { writer.uint64(16, self.memberID) }
    if self.action != 0 { writer.int32(8, self.action) }
  }
}

struct WireAlarm: Message {
  var memberID: UInt64 = 0
  /// 1 is NOSPACE.
  var kind: Int32 = 0
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: self.memberID = try reader.uint64()
      case 16: self.kind = try reader.int32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    if self.kind != 0 { writer.int32(16, self.kind) }
    if self.memberID != 0 { writer.uint64(8, self.memberID) }
  }
}

struct WireAlarmList: Message {
  var alarms: [WireAlarm] = []
  var unknownFields = UnknownFields()
  init() {}

  mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 18: try reader.message(&self.alarms)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.alarms.reversed() { writer.message(18, value) }
  }
}
