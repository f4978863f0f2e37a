// Written by Tools/protogen from link.proto: change that, then run scripts/protos.sh.
// swift-format-ignore-file

import Bytes
import FoundationEssentials
import Protobuf

/// The reply to a message that needs no other answer than success.
public struct LinkDone: Message {
  public var unknownFields = UnknownFields()
  public init() {}

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
  }
}

/// Topic policies that were set with isGlobal=true. Reply: Done.
public struct LinkGlobalPolicies: Message {
  public var topics: [LinkGlobalPolicy] = []
  public var unknownFields = UnknownFields()
  public init() {}

  public var missingField: String? {
    for value in self.topics { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.topics)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.topics.reversed() { writer.message(10, value) }
  }
}

public struct LinkGlobalPolicy: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  /// The JSON of the admin API. An empty object means that the policies were removed.
  public var policies: Data { get { _policies ?? Data() } set { _policies = newValue } }
  public var hasPolicies: Bool { _policies != nil }
  public mutating func clearPolicies() { _policies = nil }
  public var stamp: LinkStamp { get { _stamp?.value ?? LinkStamp() } set { _stamp = Boxed(newValue) } }
  public var hasStamp: Bool { _stamp != nil }
  public mutating func clearStamp() { _stamp = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _policies: Data?
  private var _stamp: Boxed<LinkStamp>?

  public var missingField: String? {
    if _topic == nil { return "GlobalPolicy.topic" }
    if _policies == nil { return "GlobalPolicy.policies" }
    if _stamp == nil { return "GlobalPolicy.stamp" }
    if let value = _stamp?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("GlobalPolicy.topic")
      case 18: _policies = try reader.bytes()
      case 26: try reader.message(&_stamp)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(26, _stamp)
    writer.bytes(18, _policies)
    writer.string(10, _topic)
  }
}

/// When and where a change was made. The later change wins; the region's name breaks a tie.
public struct LinkStamp: Message {
  public var timeMs: Int64 { get { _timeMs ?? 0 } set { _timeMs = newValue } }
  public var hasTimeMs: Bool { _timeMs != nil }
  public mutating func clearTimeMs() { _timeMs = nil }
  public var region: String { get { _region ?? "" } set { _region = newValue } }
  public var hasRegion: Bool { _region != nil }
  public mutating func clearRegion() { _region = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _timeMs: Int64?
  private var _region: String?

  public var missingField: String? {
    if _timeMs == nil { return "Stamp.time_ms" }
    if _region == nil { return "Stamp.region" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _timeMs = try reader.int64()
      case 18: _region = try reader.string("Stamp.region")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(18, _region)
    writer.int64(8, _timeMs)
  }
}

/// Changes of one namespace and its topics. Without a namespace it only carries the clock. Reply: PolicySyncReply.
public struct LinkPolicySync: Message {
  /// The sender's sync clock.
  public var clockMs: Int64 { get { _clockMs ?? 0 } set { _clockMs = newValue } }
  public var hasClockMs: Bool { _clockMs != nil }
  public mutating func clearClockMs() { _clockMs = nil }
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  public var subjects: [LinkPolicySubject] = []
  /// Changes when the sender may have lost entries of the namespace. The receiver then sends all of its own again.
  public var epoch: Int64 { get { _epoch ?? 0 } set { _epoch = newValue } }
  public var hasEpoch: Bool { _epoch != nil }
  public mutating func clearEpoch() { _epoch = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _clockMs: Int64?
  private var _namespace: String?
  private var _epoch: Int64?

  public var missingField: String? {
    if _clockMs == nil { return "PolicySync.clock_ms" }
    for value in self.subjects { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _clockMs = try reader.int64()
      case 18: _namespace = try reader.string("PolicySync.namespace")
      case 26: try reader.message(&self.subjects)
      case 32: _epoch = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(32, _epoch)
    for value in self.subjects.reversed() { writer.message(26, value) }
    writer.string(18, _namespace)
    writer.int64(8, _clockMs)
  }
}

public struct LinkPolicySubject: Message {
  /// Absent for the namespace itself.
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var entries: [LinkPolicyEntry] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?

  public var missingField: String? {
    for value in self.entries { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("PolicySubject.topic")
      case 18: try reader.message(&self.entries)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.entries.reversed() { writer.message(18, value) }
    writer.string(10, _topic)
  }
}

public struct LinkPolicyEntry: Message {
  public var key: String { get { _key ?? "" } set { _key = newValue } }
  public var hasKey: Bool { _key != nil }
  public mutating func clearKey() { _key = nil }
  /// JSON; absent if the key was removed.
  public var value: Data { get { _value ?? Data() } set { _value = newValue } }
  public var hasValue: Bool { _value != nil }
  public mutating func clearValue() { _value = nil }
  public var stamp: LinkStamp { get { _stamp?.value ?? LinkStamp() } set { _stamp = Boxed(newValue) } }
  public var hasStamp: Bool { _stamp != nil }
  public mutating func clearStamp() { _stamp = nil }
  /// Of a grant: the actions that were removed after the stamp. No value with an earlier stamp restores them.
  public var removedActions: [LinkRemovedAction] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _key: String?
  private var _value: Data?
  private var _stamp: Boxed<LinkStamp>?

  public var missingField: String? {
    if _key == nil { return "PolicyEntry.key" }
    if _stamp == nil { return "PolicyEntry.stamp" }
    if let value = _stamp?.value, let missing = value.missingField { return missing }
    for value in self.removedActions { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _key = try reader.string("PolicyEntry.key")
      case 18: _value = try reader.bytes()
      case 26: try reader.message(&_stamp)
      case 34: try reader.message(&self.removedActions)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.removedActions.reversed() { writer.message(34, value) }
    writer.message(26, _stamp)
    writer.bytes(18, _value)
    writer.string(10, _key)
  }
}

public struct LinkRemovedAction: Message {
  public var action: String { get { _action ?? "" } set { _action = newValue } }
  public var hasAction: Bool { _action != nil }
  public mutating func clearAction() { _action = nil }
  public var timeMs: Int64 { get { _timeMs ?? 0 } set { _timeMs = newValue } }
  public var hasTimeMs: Bool { _timeMs != nil }
  public mutating func clearTimeMs() { _timeMs = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _action: String?
  private var _timeMs: Int64?

  public var missingField: String? {
    if _action == nil { return "RemovedAction.action" }
    if _timeMs == nil { return "RemovedAction.time_ms" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _action = try reader.string("RemovedAction.action")
      case 16: _timeMs = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(16, _timeMs)
    writer.string(10, _action)
  }
}

public struct LinkPolicySyncReply: Message {
  /// The receiver's sync clock.
  public var clockMs: Int64 { get { _clockMs ?? 0 } set { _clockMs = newValue } }
  public var hasClockMs: Bool { _clockMs != nil }
  public mutating func clearClockMs() { _clockMs = nil }
  /// Entries with invalid values. All others were merged.
  public var rejections: [LinkPolicyRejection] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _clockMs: Int64?

  public var missingField: String? {
    if _clockMs == nil { return "PolicySyncReply.clock_ms" }
    for value in self.rejections { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _clockMs = try reader.int64()
      case 18: try reader.message(&self.rejections)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.rejections.reversed() { writer.message(18, value) }
    writer.int64(8, _clockMs)
  }
}

public struct LinkPolicyRejection: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var key: String { get { _key ?? "" } set { _key = newValue } }
  public var hasKey: Bool { _key != nil }
  public mutating func clearKey() { _key = nil }
  public var reason: String { get { _reason ?? "" } set { _reason = newValue } }
  public var hasReason: Bool { _reason != nil }
  public mutating func clearReason() { _reason = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _key: String?
  private var _reason: String?

  public var missingField: String? {
    if _key == nil { return "PolicyRejection.key" }
    if _reason == nil { return "PolicyRejection.reason" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("PolicyRejection.topic")
      case 18: _key = try reader.string("PolicyRejection.key")
      case 26: _reason = try reader.string("PolicyRejection.reason")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(26, _reason)
    writer.string(18, _key)
    writer.string(10, _topic)
  }
}

/// Entries that the receiver will never get. Sent on the connection of the topic's stream. Reply: Done, once the records are durable.
public struct LinkGaps: Message {
  /// A topic or one partition.
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  /// The latest gaps, oldest first; at most 8.
  public var gaps: [LinkGap] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?

  public var missingField: String? {
    if _topic == nil { return "Gaps.topic" }
    for value in self.gaps { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("Gaps.topic")
      case 18: try reader.message(&self.gaps)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.gaps.reversed() { writer.message(18, value) }
    writer.string(10, _topic)
  }
}

/// The entries after `from`, up to and including `through`, as positions in the sender's log.
public struct LinkGap: Message {
  public var fromLedgerID: Int64 { get { _fromLedgerID ?? 0 } set { _fromLedgerID = newValue } }
  public var hasFromLedgerID: Bool { _fromLedgerID != nil }
  public mutating func clearFromLedgerID() { _fromLedgerID = nil }
  public var fromEntryID: Int64 { get { _fromEntryID ?? 0 } set { _fromEntryID = newValue } }
  public var hasFromEntryID: Bool { _fromEntryID != nil }
  public mutating func clearFromEntryID() { _fromEntryID = nil }
  public var throughLedgerID: Int64 { get { _throughLedgerID ?? 0 } set { _throughLedgerID = newValue } }
  public var hasThroughLedgerID: Bool { _throughLedgerID != nil }
  public mutating func clearThroughLedgerID() { _throughLedgerID = nil }
  public var throughEntryID: Int64 { get { _throughEntryID ?? 0 } set { _throughEntryID = newValue } }
  public var hasThroughEntryID: Bool { _throughEntryID != nil }
  public mutating func clearThroughEntryID() { _throughEntryID = nil }
  public var recordedAtMs: Int64 { get { _recordedAtMs ?? 0 } set { _recordedAtMs = newValue } }
  public var hasRecordedAtMs: Bool { _recordedAtMs != nil }
  public mutating func clearRecordedAtMs() { _recordedAtMs = nil }
  /// As in the admin API: lost, deleted, startsAtLatest or skipped.
  public var reason: String { get { _reason ?? "" } set { _reason = newValue } }
  public var hasReason: Bool { _reason != nil }
  public mutating func clearReason() { _reason = nil }
  /// Whether the replication backlog limit skipped the entries, rather than an operator.
  public var byBacklogLimit: Bool { get { _byBacklogLimit ?? false } set { _byBacklogLimit = newValue } }
  public var hasByBacklogLimit: Bool { _byBacklogLimit != nil }
  public mutating func clearByBacklogLimit() { _byBacklogLimit = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _fromLedgerID: Int64?
  private var _fromEntryID: Int64?
  private var _throughLedgerID: Int64?
  private var _throughEntryID: Int64?
  private var _recordedAtMs: Int64?
  private var _reason: String?
  private var _byBacklogLimit: Bool?

  public var missingField: String? {
    if _fromLedgerID == nil { return "Gap.from_ledger_id" }
    if _fromEntryID == nil { return "Gap.from_entry_id" }
    if _throughLedgerID == nil { return "Gap.through_ledger_id" }
    if _throughEntryID == nil { return "Gap.through_entry_id" }
    if _recordedAtMs == nil { return "Gap.recorded_at_ms" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _fromLedgerID = try reader.int64()
      case 16: _fromEntryID = try reader.int64()
      case 24: _throughLedgerID = try reader.int64()
      case 32: _throughEntryID = try reader.int64()
      case 40: _recordedAtMs = try reader.int64()
      case 50: _reason = try reader.string("Gap.reason")
      case 56: _byBacklogLimit = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(56, _byBacklogLimit)
    writer.string(50, _reason)
    writer.int64(40, _recordedAtMs)
    writer.int64(32, _throughEntryID)
    writer.int64(24, _throughLedgerID)
    writer.int64(16, _fromEntryID)
    writer.int64(8, _fromLedgerID)
  }
}

/// The sender's own report, followed by the reports of other regions that it knows. Reply: LagReports.
public struct LinkLagReports: Message {
  public var reports: [LinkLagReport] = []
  public var unknownFields = UnknownFields()
  public init() {}

  public var missingField: String? {
    for value in self.reports { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.reports)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.reports.reversed() { writer.message(10, value) }
  }
}

public struct LinkLagReport: Message {
  /// The JSON of a RegionStatus; at most 64 KiB.
  public var status: Data { get { _status ?? Data() } set { _status = newValue } }
  public var hasStatus: Bool { _status != nil }
  public mutating func clearStatus() { _status = nil }
  /// An upper bound of the report's age when it arrives.
  public var ageMs: Int64 { get { _ageMs ?? 0 } set { _ageMs = newValue } }
  public var hasAgeMs: Bool { _ageMs != nil }
  public mutating func clearAgeMs() { _ageMs = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _status: Data?
  private var _ageMs: Int64?

  public var missingField: String? {
    if _status == nil { return "LagReport.status" }
    if _ageMs == nil { return "LagReport.age_ms" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _status = try reader.bytes()
      case 16: _ageMs = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(16, _ageMs)
    writer.bytes(10, _status)
  }
}

/// The CA certificates (PEM) that the sender uses or is about to use; an empty list changes nothing. Reply: Done.
public struct LinkTrust: Message {
  public var authorities: [String] = []
  public var unknownFields = UnknownFields()
  public init() {}

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.authorities.append(try reader.string("Trust.authorities"))
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.authorities.reversed() { writer.string(10, value) }
  }
}

/// From one voter of automatic failover to another. Reply: Election, with an array of messages.
public struct LinkElection: Message {
  /// An ElectionMessage, as JSON.
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  /// The last mark of the receiver's lineage that the sender has stored, as JSON.
  public var seen: Data { get { _seen ?? Data() } set { _seen = newValue } }
  public var hasSeen: Bool { _seen != nil }
  public mutating func clearSeen() { _seen = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _body: Data?
  private var _seen: Data?

  public var missingField: String? {
    if _body == nil { return "Election.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _body = try reader.bytes()
      case 18: _seen = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(18, _seen)
    writer.bytes(10, _body)
  }
}

/// A step of a failover that a broker coordinates, for a namespace with automatic failover. Reply: Failover.
public struct LinkFailover: Message {
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  /// A FailoverCall or its result, as JSON.
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _namespace: String?
  private var _body: Data?

  public var missingField: String? {
    if _namespace == nil { return "Failover.namespace" }
    if _body == nil { return "Failover.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _namespace = try reader.string("Failover.namespace")
      case 18: _body = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(18, _body)
    writer.string(10, _namespace)
  }
}

/// From a transaction coordinator to the one with the same number in another region. Reply: Coordinator.
public struct LinkCoordinator: Message {
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  public var coordinator: UInt32 { get { _coordinator ?? 0 } set { _coordinator = newValue } }
  public var hasCoordinator: Bool { _coordinator != nil }
  public mutating func clearCoordinator() { _coordinator = nil }
  /// The call or its answer, as JSON.
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _namespace: String?
  private var _coordinator: UInt32?
  private var _body: Data?

  public var missingField: String? {
    if _namespace == nil { return "Coordinator.namespace" }
    if _coordinator == nil { return "Coordinator.coordinator" }
    if _body == nil { return "Coordinator.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _namespace = try reader.string("Coordinator.namespace")
      case 16: _coordinator = try reader.uint32()
      case 26: _body = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(26, _body)
    writer.uint32(16, _coordinator)
    writer.string(10, _namespace)
  }
}

/// Asks a region whether it could take the clients of a namespace. Reply: Readiness.
public struct LinkReadiness: Message {
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  /// A ReadinessCall or its result, as JSON.
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _namespace: String?
  private var _body: Data?

  public var missingField: String? {
    if _namespace == nil { return "Readiness.namespace" }
    if _body == nil { return "Readiness.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _namespace = try reader.string("Readiness.namespace")
      case 18: _body = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(18, _body)
    writer.string(10, _namespace)
  }
}

/// Asks for the receiver's public keys, CAs and CRLs. Refused unless the namespace shares credentials with the sender.
public struct LinkCredentials: Message {
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  /// SHA-256 of the credentials that the sender has.
  public var knownDigest: Data { get { _knownDigest ?? Data() } set { _knownDigest = newValue } }
  public var hasKnownDigest: Bool { _knownDigest != nil }
  public mutating func clearKnownDigest() { _knownDigest = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _namespace: String?
  private var _knownDigest: Data?

  public var missingField: String? {
    if _namespace == nil { return "Credentials.namespace" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _namespace = try reader.string("Credentials.namespace")
      case 18: _knownDigest = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(18, _knownDigest)
    writer.string(10, _namespace)
  }
}

public struct LinkCredentialsReply: Message {
  /// JSON, as in GET /meridian/v1/credentials. Absent if it matches known_digest.
  public var credentials: Data { get { _credentials ?? Data() } set { _credentials = newValue } }
  public var hasCredentials: Bool { _credentials != nil }
  public mutating func clearCredentials() { _credentials = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _credentials: Data?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _credentials = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(10, _credentials)
  }
}

/// Asks whether the receiver still accepts tokens that the sender has revoked. It changes nothing.
public struct LinkRevocationCheck: Message {
  /// JSON, as in POST /meridian/v1/revocations.
  public var revocation: Data { get { _revocation ?? Data() } set { _revocation = newValue } }
  public var hasRevocation: Bool { _revocation != nil }
  public mutating func clearRevocation() { _revocation = nil }
  /// The fingerprints of the sender's token keys and OpenID issuers.
  public var signers: [String] = []
  /// Only for relays: a namespace that shares credentials.
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _revocation: Data?
  private var _namespace: String?

  public var missingField: String? {
    if _revocation == nil { return "RevocationCheck.revocation" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _revocation = try reader.bytes()
      case 18: self.signers.append(try reader.string("RevocationCheck.signers"))
      case 26: _namespace = try reader.string("RevocationCheck.namespace")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(26, _namespace)
    for value in self.signers.reversed() { writer.string(18, value) }
    writer.bytes(10, _revocation)
  }
}

public struct LinkRevocationCheckReply: Message {
  /// JSON, as one region in the answer to POST /meridian/v1/revocations/check.
  public var enforcement: Data { get { _enforcement ?? Data() } set { _enforcement = newValue } }
  public var hasEnforcement: Bool { _enforcement != nil }
  public mutating func clearEnforcement() { _enforcement = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _enforcement: Data?

  public var missingField: String? {
    if _enforcement == nil { return "RevocationCheckReply.enforcement" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _enforcement = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(10, _enforcement)
  }
}

/// Asks whether the receiver needs a topic that the sender wants to delete as inactive. Reply: TopicUseReply.
public struct LinkTopicUse: Message {
  /// A topic or one partition.
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  /// No region needs the topic, and the sender is deleting it. Sent only after a reply with wants_release.
  public var release: Bool { get { _release ?? false } set { _release = newValue } }
  public var hasRelease: Bool { _release != nil }
  public mutating func clearRelease() { _release = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _release: Bool?

  public var missingField: String? {
    if _topic == nil { return "TopicUse.topic" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("TopicUse.topic")
      case 16: _release = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(16, _release)
    writer.string(10, _topic)
  }
}

public struct LinkTopicUseReply: Message {
  public var needed: Bool { get { _needed ?? false } set { _needed = newValue } }
  public var hasNeeded: Bool { _needed != nil }
  public mutating func clearNeeded() { _needed = nil }
  /// Why it is needed, for the log.
  public var reason: String { get { _reason ?? "" } set { _reason = newValue } }
  public var hasReason: Bool { _reason != nil }
  public mutating func clearReason() { _reason = nil }
  /// The receiver has no replicator to the sender, so it cannot ask, and keeps its copy until it is released.
  public var wantsRelease: Bool { get { _wantsRelease ?? false } set { _wantsRelease = newValue } }
  public var hasWantsRelease: Bool { _wantsRelease != nil }
  public mutating func clearWantsRelease() { _wantsRelease = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _needed: Bool?
  private var _reason: String?
  private var _wantsRelease: Bool?

  public var missingField: String? {
    if _needed == nil { return "TopicUseReply.needed" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _needed = try reader.bool()
      case 18: _reason = try reader.string("TopicUseReply.reason")
      case 24: _wantsRelease = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(24, _wantsRelease)
    writer.string(18, _reason)
    writer.bool(8, _needed)
  }
}

/// A topic is deleted in all regions. Reply: TopicDeletionReply, once the receiver's copy is deleted.
public struct LinkTopicDeletion: Message {
  /// A topic or a partitioned topic, not a partition.
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  /// The region in which the operator ran the command. Other regions forward the message.
  public var origin: String { get { _origin ?? "" } set { _origin = newValue } }
  public var hasOrigin: Bool { _origin != nil }
  public mutating func clearOrigin() { _origin = nil }
  /// Identifies the deletion, together with the origin.
  public var id: UInt64 { get { _id ?? 0 } set { _id = newValue } }
  public var hasID: Bool { _id != nil }
  public mutating func clearID() { _id = nil }
  /// The time since the deletion. Unlike a timestamp, it does not depend on synchronized clocks.
  public var ageMs: Int64 { get { _ageMs ?? 0 } set { _ageMs = newValue } }
  public var hasAgeMs: Bool { _ageMs != nil }
  public mutating func clearAgeMs() { _ageMs = nil }
  /// With relays: the sender's destinations. The receiver may relay to them even if it does not replicate to them itself.
  public var regions: [String] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _origin: String?
  private var _id: UInt64?
  private var _ageMs: Int64?

  public var missingField: String? {
    if _topic == nil { return "TopicDeletion.topic" }
    if _origin == nil { return "TopicDeletion.origin" }
    if _id == nil { return "TopicDeletion.id" }
    if _ageMs == nil { return "TopicDeletion.age_ms" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("TopicDeletion.topic")
      case 18: _origin = try reader.string("TopicDeletion.origin")
      case 24: _id = try reader.uint64()
      case 32: _ageMs = try reader.int64()
      case 42: self.regions.append(try reader.string("TopicDeletion.regions"))
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.regions.reversed() { writer.string(42, value) }
    writer.int64(32, _ageMs)
    writer.uint64(24, _id)
    writer.string(18, _origin)
    writer.string(10, _topic)
  }
}

public struct LinkTopicDeletionReply: Message {
  public var outcome: LinkTopicDeletionReply.Outcome { get { _outcome ?? .notReplicated } set { _outcome = newValue } }
  public var hasOutcome: Bool { _outcome != nil }
  public mutating func clearOutcome() { _outcome = nil }
  /// With NOT_REPLICATED: the receiver keeps the topic because its namespace is protected.
  public var isProtected: Bool { get { _isProtected ?? false } set { _isProtected = newValue } }
  public var hasIsProtected: Bool { _isProtected != nil }
  public mutating func clearIsProtected() { _isProtected = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _outcome: LinkTopicDeletionReply.Outcome?
  private var _isProtected: Bool?

  public var missingField: String? {
    if _outcome == nil { return "TopicDeletionReply.outcome" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: if let value: LinkTopicDeletionReply.Outcome = try reader.enumeration(tag, &unknownFields) { _outcome = value }
      case 16: _isProtected = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(16, _isProtected)
    writer.enumeration(8, _outcome)
  }

  public enum Outcome: Int, CaseIterable, Sendable {
    /// The receiver does not replicate the topic with the sender, and keeps it.
    case notReplicated = 0
    /// The topic was deleted, or did not exist.
    case deleted = 1
    /// The receiver's topic was created after the deletion, and is kept.
    case recreated = 2
  }
}

/// Asks which regions would refuse to delete a topic or its schema. Reply: ProtectionCheckReply.
public struct LinkProtectionCheck: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  /// The receiver asks those of its destinations that are not listed here.
  public var asked: [String] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?

  public var missingField: String? {
    if _topic == nil { return "ProtectionCheck.topic" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("ProtectionCheck.topic")
      case 18: self.asked.append(try reader.string("ProtectionCheck.asked"))
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.asked.reversed() { writer.string(18, value) }
    writer.string(10, _topic)
  }
}

public struct LinkProtectionCheckReply: Message {
  /// The regions in which the namespace is protected.
  public var regions: [String] = []
  public var unknownFields = UnknownFields()
  public init() {}

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.regions.append(try reader.string("ProtectionCheckReply.regions"))
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.regions.reversed() { writer.string(10, value) }
  }
}

/// Changes of a topic's replicated subscriptions. Sent on the connection of the topic's stream. Reply: SubscriptionsReply.
public struct LinkSubscriptions: Message {
  /// A topic or one partition.
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  /// Each is a Report of replication.proto in the Subscriptions module.
  public var reports: [Data] = []
  /// Only inside Routed. Changes whenever the sender loads the topic; the receiver then reports everything again.
  public var loadID: Int64 { get { _loadID ?? 0 } set { _loadID = newValue } }
  public var hasLoadID: Bool { _loadID != nil }
  public mutating func clearLoadID() { _loadID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _loadID: Int64?

  public var missingField: String? {
    if _topic == nil { return "Subscriptions.topic" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("Subscriptions.topic")
      case 18: self.reports.append(try reader.bytes())
      case 24: _loadID = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(24, _loadID)
    for value in self.reports.reversed() { writer.bytes(18, value) }
    writer.string(10, _topic)
  }
}

public struct LinkSubscriptionsReply: Message {
  /// One Reply for each report, in the same order.
  public var replies: [Data] = []
  /// As in Subscriptions.
  public var loadID: Int64 { get { _loadID ?? 0 } set { _loadID = newValue } }
  public var hasLoadID: Bool { _loadID != nil }
  public mutating func clearLoadID() { _loadID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _loadID: Int64?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: self.replies.append(try reader.bytes())
      case 16: _loadID = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(16, _loadID)
    for value in self.replies.reversed() { writer.bytes(10, value) }
  }
}

/// The receiver replies once the sender has stored every entry that the receiver had for it when this message arrived.
/// Sent on the connection of the topic's stream. Reply: Done.
public struct LinkStreamBarrier: Message {
  /// A topic or one partition.
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?

  public var missingField: String? {
    if _topic == nil { return "StreamBarrier.topic" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("StreamBarrier.topic")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(10, _topic)
  }
}

/// Kind 8. Asks for the failover records of the namespaces that the sender may replicate into. Reply: HomesReply.
public struct LinkHomes: Message {
  /// The version of the last reply. If it is still current, the reply has no records.
  public var knownVersion: UInt64 { get { _knownVersion ?? 0 } set { _knownVersion = newValue } }
  public var hasKnownVersion: Bool { _knownVersion != nil }
  public mutating func clearKnownVersion() { _knownVersion = nil }
  /// Asks for the namespaces after this one.
  public var after: String { get { _after ?? "" } set { _after = newValue } }
  public var hasAfter: Bool { _after != nil }
  public mutating func clearAfter() { _after = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _knownVersion: UInt64?
  private var _after: String?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _knownVersion = try reader.uint64()
      case 18: _after = try reader.string("Homes.after")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(18, _after)
    writer.uint64(8, _knownVersion)
  }
}

public struct LinkHomesReply: Message {
  public var version: UInt64 { get { _version ?? 0 } set { _version = newValue } }
  public var hasVersion: Bool { _version != nil }
  public mutating func clearVersion() { _version = nil }
  /// Ordered by namespace.
  public var homes: [LinkHome] = []
  public var more: Bool { get { _more ?? false } set { _more = newValue } }
  public var hasMore: Bool { _more != nil }
  public mutating func clearMore() { _more = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _version: UInt64?
  private var _more: Bool?

  public var missingField: String? {
    if _version == nil { return "HomesReply.version" }
    for value in self.homes { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _version = try reader.uint64()
      case 18: try reader.message(&self.homes)
      case 24: _more = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(24, _more)
    for value in self.homes.reversed() { writer.message(18, value) }
    writer.uint64(8, _version)
  }
}

/// Kind 9, when sent by itself: the sender migrates a namespace to the receiver, or ends that. Reply: the receiver's Home.
public struct LinkHome: Message {
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  /// The failover record, as JSON.
  public var record: Data { get { _record ?? Data() } set { _record = newValue } }
  public var hasRecord: Bool { _record != nil }
  public mutating func clearRecord() { _record = nil }
  /// Only in a reply: the receiver's public address for clients, as JSON, if it has one.
  public var publicAddress: Data { get { _publicAddress ?? Data() } set { _publicAddress = newValue } }
  public var hasPublicAddress: Bool { _publicAddress != nil }
  public mutating func clearPublicAddress() { _publicAddress = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _namespace: String?
  private var _record: Data?
  private var _publicAddress: Data?

  public var missingField: String? {
    if _namespace == nil { return "Home.namespace" }
    if _record == nil { return "Home.record" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _namespace = try reader.string("Home.namespace")
      case 18: _record = try reader.bytes()
      case 122: _publicAddress = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(122, _publicAddress)
    writer.bytes(18, _record)
    writer.string(10, _namespace)
  }
}

/// Asks which entries precede a position in the receiver's log. A reader or a seek has brought that position to the sender.
/// Reply: ReadPositionReply.
public struct LinkReadPosition: Message {
  /// A topic or one partition.
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var ledgerID: Int64 { get { _ledgerID ?? 0 } set { _ledgerID = newValue } }
  public var hasLedgerID: Bool { _ledgerID != nil }
  public mutating func clearLedgerID() { _ledgerID = nil }
  public var entryID: Int64 { get { _entryID ?? 0 } set { _entryID = newValue } }
  public var hasEntryID: Bool { _entryID != nil }
  public mutating func clearEntryID() { _entryID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _ledgerID: Int64?
  private var _entryID: Int64?

  public var missingField: String? {
    if _topic == nil { return "ReadPosition.topic" }
    if _ledgerID == nil { return "ReadPosition.ledger_id" }
    if _entryID == nil { return "ReadPosition.entry_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("ReadPosition.topic")
      case 16: _ledgerID = try reader.int64()
      case 24: _entryID = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(24, _entryID)
    writer.int64(16, _ledgerID)
    writer.string(10, _topic)
  }
}

/// A position in the log of the region where an entry was published.
public struct LinkOriginMark: Message {
  public var region: String { get { _region ?? "" } set { _region = newValue } }
  public var hasRegion: Bool { _region != nil }
  public mutating func clearRegion() { _region = nil }
  public var incarnation: UInt64 { get { _incarnation ?? 0 } set { _incarnation = newValue } }
  public var hasIncarnation: Bool { _incarnation != nil }
  public mutating func clearIncarnation() { _incarnation = nil }
  public var ledgerID: Int64 { get { _ledgerID ?? 0 } set { _ledgerID = newValue } }
  public var hasLedgerID: Bool { _ledgerID != nil }
  public mutating func clearLedgerID() { _ledgerID = nil }
  public var entryID: Int64 { get { _entryID ?? 0 } set { _entryID = newValue } }
  public var hasEntryID: Bool { _entryID != nil }
  public mutating func clearEntryID() { _entryID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _region: String?
  private var _incarnation: UInt64?
  private var _ledgerID: Int64?
  private var _entryID: Int64?

  public var missingField: String? {
    if _region == nil { return "OriginMark.region" }
    if _incarnation == nil { return "OriginMark.incarnation" }
    if _ledgerID == nil { return "OriginMark.ledger_id" }
    if _entryID == nil { return "OriginMark.entry_id" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _region = try reader.string("OriginMark.region")
      case 16: _incarnation = try reader.uint64()
      case 24: _ledgerID = try reader.int64()
      case 32: _entryID = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(32, _entryID)
    writer.int64(24, _ledgerID)
    writer.uint64(16, _incarnation)
    writer.string(10, _region)
  }
}

public struct LinkReadPositionReply: Message {
  /// An origin's entries before its mark precede the position. Empty if the receiver's log does not have that ledger.
  public var unread: [LinkOriginMark] = []
  /// The entry at the position.
  public var entry: LinkOriginMark { get { _entry?.value ?? LinkOriginMark() } set { _entry = Boxed(newValue) } }
  public var hasEntry: Bool { _entry != nil }
  public mutating func clearEntry() { _entry = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _entry: Boxed<LinkOriginMark>?

  public var missingField: String? {
    for value in self.unread { if let missing = value.missingField { return missing } }
    if let value = _entry?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.unread)
      case 18: try reader.message(&_entry)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.message(18, _entry)
    for value in self.unread.reversed() { writer.message(10, value) }
  }
}

/// A standby looks a topic up in the active region, on behalf of a client's HTTP lookup. Reply: TopicOwnerReply.
public struct LinkTopicOwner: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var listener: String { get { _listener ?? "" } set { _listener = newValue } }
  public var hasListener: Bool { _listener != nil }
  public mutating func clearListener() { _listener = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _listener: String?

  public var missingField: String? {
    if _topic == nil { return "TopicOwner.topic" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("TopicOwner.topic")
      case 18: _listener = try reader.string("TopicOwner.listener")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(18, _listener)
    writer.string(10, _topic)
  }
}

/// The URLs of the broker that owns the topic.
public struct LinkTopicOwnerReply: Message {
  public var service: String { get { _service ?? "" } set { _service = newValue } }
  public var hasService: Bool { _service != nil }
  public mutating func clearService() { _service = nil }
  public var secureService: String { get { _secureService ?? "" } set { _secureService = newValue } }
  public var hasSecureService: Bool { _secureService != nil }
  public mutating func clearSecureService() { _secureService = nil }
  public var admin: String { get { _admin ?? "" } set { _admin = newValue } }
  public var hasAdmin: Bool { _admin != nil }
  public mutating func clearAdmin() { _admin = nil }
  public var secureAdmin: String { get { _secureAdmin ?? "" } set { _secureAdmin = newValue } }
  public var hasSecureAdmin: Bool { _secureAdmin != nil }
  public mutating func clearSecureAdmin() { _secureAdmin = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _service: String?
  private var _secureService: String?
  private var _admin: String?
  private var _secureAdmin: String?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _service = try reader.string("TopicOwnerReply.service")
      case 18: _secureService = try reader.string("TopicOwnerReply.secure_service")
      case 26: _admin = try reader.string("TopicOwnerReply.admin")
      case 34: _secureAdmin = try reader.string("TopicOwnerReply.secure_admin")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(34, _secureAdmin)
    writer.string(26, _admin)
    writer.string(18, _secureService)
    writer.string(10, _service)
  }
}

/// Kind 15. The schema histories of at most 250 topics of one namespace. Reply: SchemasReply.
public struct LinkSchemas: Message {
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  public var topics: [LinkSchemaOffer] = []
  public var unknownFields = UnknownFields()
  public init() {}
  private var _namespace: String?

  public var missingField: String? {
    if _namespace == nil { return "Schemas.namespace" }
    for value in self.topics { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _namespace = try reader.string("Schemas.namespace")
      case 18: try reader.message(&self.topics)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.topics.reversed() { writer.message(18, value) }
    writer.string(10, _namespace)
  }
}

public struct LinkSchemaOffer: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  /// The whole history, oldest first. A number that regions use for different schemas appears once for each.
  public var meanings: [LinkSchemaMeaning] = []
  /// Some of the records that the last reply asked for.
  public var records: [LinkSchemaRecord] = []
  /// If present, a receiver that has deleted the topic since then ignores the offer.
  public var changedAtMs: Int64 { get { _changedAtMs ?? 0 } set { _changedAtMs = newValue } }
  public var hasChangedAtMs: Bool { _changedAtMs != nil }
  public mutating func clearChangedAtMs() { _changedAtMs = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _changedAtMs: Int64?

  public var missingField: String? {
    if _topic == nil { return "SchemaOffer.topic" }
    for value in self.meanings { if let missing = value.missingField { return missing } }
    for value in self.records { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("SchemaOffer.topic")
      case 18: try reader.message(&self.meanings)
      case 26: try reader.message(&self.records)
      case 32: _changedAtMs = try reader.int64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.int64(32, _changedAtMs)
    for value in self.records.reversed() { writer.message(26, value) }
    for value in self.meanings.reversed() { writer.message(18, value) }
    writer.string(10, _topic)
  }
}

public struct LinkSchemaMeaning: Message {
  public var version: Int64 { get { _version ?? 0 } set { _version = newValue } }
  public var hasVersion: Bool { _version != nil }
  public mutating func clearVersion() { _version = nil }
  /// The first 16 bytes of the SHA-256 of "<type>:<definition>". Empty for the mark of a deletion.
  public var digest: Data { get { _digest ?? Data() } set { _digest = newValue } }
  public var hasDigest: Bool { _digest != nil }
  public mutating func clearDigest() { _digest = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _version: Int64?
  private var _digest: Data?

  public var missingField: String? {
    if _version == nil { return "SchemaMeaning.version" }
    if _digest == nil { return "SchemaMeaning.digest" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _version = try reader.int64()
      case 18: _digest = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(18, _digest)
    writer.int64(8, _version)
  }
}

public struct LinkSchemaRecord: Message {
  public var version: Int64 { get { _version ?? 0 } set { _version = newValue } }
  public var hasVersion: Bool { _version != nil }
  public mutating func clearVersion() { _version = nil }
  /// A Schema.Type of pulsar.proto.
  public var type: Int64 { get { _type ?? 0 } set { _type = newValue } }
  public var hasType: Bool { _type != nil }
  public mutating func clearType() { _type = nil }
  public var definition: Data { get { _definition ?? Data() } set { _definition = newValue } }
  public var hasDefinition: Bool { _definition != nil }
  public mutating func clearDefinition() { _definition = nil }
  public var propertyKeys: [String] = []
  public var propertyValues: [String] = []
  public var timestampMs: Int64 { get { _timestampMs ?? 0 } set { _timestampMs = newValue } }
  public var hasTimestampMs: Bool { _timestampMs != nil }
  public mutating func clearTimestampMs() { _timestampMs = nil }
  public var isDeleted: Bool { get { _isDeleted ?? false } set { _isDeleted = newValue } }
  public var hasIsDeleted: Bool { _isDeleted != nil }
  public mutating func clearIsDeleted() { _isDeleted = nil }
  /// The region that grants the next number. Absent if the version was registered without other regions.
  public var authorRegion: String { get { _authorRegion ?? "" } set { _authorRegion = newValue } }
  public var hasAuthorRegion: Bool { _authorRegion != nil }
  public mutating func clearAuthorRegion() { _authorRegion = nil }
  public var authorIncarnation: UInt64 { get { _authorIncarnation ?? 0 } set { _authorIncarnation = newValue } }
  public var hasAuthorIncarnation: Bool { _authorIncarnation != nil }
  public mutating func clearAuthorIncarnation() { _authorIncarnation = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _version: Int64?
  private var _type: Int64?
  private var _definition: Data?
  private var _timestampMs: Int64?
  private var _isDeleted: Bool?
  private var _authorRegion: String?
  private var _authorIncarnation: UInt64?

  public var missingField: String? {
    if _version == nil { return "SchemaRecord.version" }
    if _type == nil { return "SchemaRecord.type" }
    if _definition == nil { return "SchemaRecord.definition" }
    if _timestampMs == nil { return "SchemaRecord.timestamp_ms" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _version = try reader.int64()
      case 16: _type = try reader.int64()
      case 26: _definition = try reader.bytes()
      case 34: self.propertyKeys.append(try reader.string("SchemaRecord.property_keys"))
      case 42: self.propertyValues.append(try reader.string("SchemaRecord.property_values"))
      case 48: _timestampMs = try reader.int64()
      case 56: _isDeleted = try reader.bool()
      case 66: _authorRegion = try reader.string("SchemaRecord.author_region")
      case 72: _authorIncarnation = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(72, _authorIncarnation)
    writer.string(66, _authorRegion)
    writer.bool(56, _isDeleted)
    writer.int64(48, _timestampMs)
    for value in self.propertyValues.reversed() { writer.string(42, value) }
    for value in self.propertyKeys.reversed() { writer.string(34, value) }
    writer.bytes(26, _definition)
    writer.int64(16, _type)
    writer.int64(8, _version)
  }
}

public struct LinkSchemasReply: Message {
  /// One for each offer, in the same order.
  public var topics: [LinkSchemaAnswer] = []
  public var unknownFields = UnknownFields()
  public init() {}

  public var missingField: String? {
    for value in self.topics { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.topics)
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    for value in self.topics.reversed() { writer.message(10, value) }
  }
}

public struct LinkSchemaAnswer: Message {
  public var wanted: [LinkSchemaMeaning] = []
  public var refusal: String { get { _refusal ?? "" } set { _refusal = newValue } }
  public var hasRefusal: Bool { _refusal != nil }
  public mutating func clearRefusal() { _refusal = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _refusal: String?

  public var missingField: String? {
    for value in self.wanted { if let missing = value.missingField { return missing } }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: try reader.message(&self.wanted)
      case 18: _refusal = try reader.string("SchemaAnswer.refusal")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(18, _refusal)
    for value in self.wanted.reversed() { writer.message(10, value) }
  }
}

/// Kind 16. Asks for the exclusive use of a version number. Reply: SchemaClaimReply, once a grant is durable.
public struct LinkSchemaClaim: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var version: Int64 { get { _version ?? 0 } set { _version = newValue } }
  public var hasVersion: Bool { _version != nil }
  public mutating func clearVersion() { _version = nil }
  /// If present, only this incarnation of the receiver may grant the number.
  public var incarnation: UInt64 { get { _incarnation ?? 0 } set { _incarnation = newValue } }
  public var hasIncarnation: Bool { _incarnation != nil }
  public mutating func clearIncarnation() { _incarnation = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _version: Int64?
  private var _incarnation: UInt64?

  public var missingField: String? {
    if _topic == nil { return "SchemaClaim.topic" }
    if _version == nil { return "SchemaClaim.version" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("SchemaClaim.topic")
      case 16: _version = try reader.int64()
      case 24: _incarnation = try reader.uint64()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint64(24, _incarnation)
    writer.int64(16, _version)
    writer.string(10, _topic)
  }
}

public struct LinkSchemaClaimReply: Message {
  public var isGranted: Bool { get { _isGranted ?? false } set { _isGranted = newValue } }
  public var hasIsGranted: Bool { _isGranted != nil }
  public mutating func clearIsGranted() { _isGranted = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _isGranted: Bool?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: _isGranted = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(8, _isGranted)
  }
}

/// A standby asks the active region on behalf of a client. Reply: ClientQueryReply.
public struct LinkClientQuery: Message {
  public var question: LinkClientQuery.Question { get { _question ?? .partitions } set { _question = newValue } }
  public var hasQuestion: Bool { _question != nil }
  public mutating func clearQuestion() { _question = nil }
  /// A namespace for TOPICS, otherwise a topic.
  public var name: String { get { _name ?? "" } set { _name = newValue } }
  public var hasName: Bool { _name != nil }
  public mutating func clearName() { _name = nil }
  /// PARTITIONS: whether the client allows automatic creation.
  public var creates: Bool { get { _creates ?? false } set { _creates = newValue } }
  public var hasCreates: Bool { _creates != nil }
  public mutating func clearCreates() { _creates = nil }
  /// SCHEMA: absent for the latest.
  public var version: Int64 { get { _version ?? 0 } set { _version = newValue } }
  public var hasVersion: Bool { _version != nil }
  public mutating func clearVersion() { _version = nil }
  /// TOPICS: the domains, a pattern that the receiver may ignore, and the topics_hash of the list that the sender has.
  public var persistent: Bool { get { _persistent ?? false } set { _persistent = newValue } }
  public var hasPersistent: Bool { _persistent != nil }
  public mutating func clearPersistent() { _persistent = nil }
  public var nonPersistent: Bool { get { _nonPersistent ?? false } set { _nonPersistent = newValue } }
  public var hasNonPersistent: Bool { _nonPersistent != nil }
  public mutating func clearNonPersistent() { _nonPersistent = nil }
  public var pattern: String { get { _pattern ?? "" } set { _pattern = newValue } }
  public var hasPattern: Bool { _pattern != nil }
  public mutating func clearPattern() { _pattern = nil }
  public var knownHash: String { get { _knownHash ?? "" } set { _knownHash = newValue } }
  public var hasKnownHash: Bool { _knownHash != nil }
  public mutating func clearKnownHash() { _knownHash = nil }
  /// PARTITIONS: asks for one of these with shared message IDs instead. An earlier release sends no report.
  public var wantsInternalStats: Bool { get { _wantsInternalStats ?? false } set { _wantsInternalStats = newValue } }
  public var hasWantsInternalStats: Bool { _wantsInternalStats != nil }
  public mutating func clearWantsInternalStats() { _wantsInternalStats = nil }
  public var wantsLastID: Bool { get { _wantsLastID ?? false } set { _wantsLastID = newValue } }
  public var hasWantsLastID: Bool { _wantsLastID != nil }
  public mutating func clearWantsLastID() { _wantsLastID = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _question: LinkClientQuery.Question?
  private var _name: String?
  private var _creates: Bool?
  private var _version: Int64?
  private var _persistent: Bool?
  private var _nonPersistent: Bool?
  private var _pattern: String?
  private var _knownHash: String?
  private var _wantsInternalStats: Bool?
  private var _wantsLastID: Bool?

  public var missingField: String? {
    if _question == nil { return "ClientQuery.question" }
    if _name == nil { return "ClientQuery.name" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: if let value: LinkClientQuery.Question = try reader.enumeration(tag, &unknownFields) { _question = value }
      case 18: _name = try reader.string("ClientQuery.name")
      case 24: _creates = try reader.bool()
      case 32: _version = try reader.int64()
      case 40: _persistent = try reader.bool()
      case 48: _nonPersistent = try reader.bool()
      case 58: _pattern = try reader.string("ClientQuery.pattern")
      case 66: _knownHash = try reader.string("ClientQuery.known_hash")
      case 72: _wantsInternalStats = try reader.bool()
      case 80: _wantsLastID = try reader.bool()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bool(80, _wantsLastID)
    writer.bool(72, _wantsInternalStats)
    writer.string(66, _knownHash)
    writer.string(58, _pattern)
    writer.bool(48, _nonPersistent)
    writer.bool(40, _persistent)
    writer.int64(32, _version)
    writer.bool(24, _creates)
    writer.string(18, _name)
    writer.enumeration(8, _question)
  }

  public enum Question: Int, CaseIterable, Sendable {
    case partitions = 0
    case schema = 1
    case topics = 2
  }
}

public struct LinkClientQueryReply: Message {
  /// The error for the client, as JSON with its kind and message.
  public var error: Data { get { _error ?? Data() } set { _error = newValue } }
  public var hasError: Bool { _error != nil }
  public mutating func clearError() { _error = nil }
  public var partitions: UInt32 { get { _partitions ?? 0 } set { _partitions = newValue } }
  public var hasPartitions: Bool { _partitions != nil }
  public mutating func clearPartitions() { _partitions = nil }
  public var schema: LinkSchemaRecord { get { _schema?.value ?? LinkSchemaRecord() } set { _schema = Boxed(newValue) } }
  public var hasSchema: Bool { _schema != nil }
  public mutating func clearSchema() { _schema = nil }
  public var topics: [String] = []
  public var isUnchanged: Bool { get { _isUnchanged ?? false } set { _isUnchanged = newValue } }
  public var hasIsUnchanged: Bool { _isUnchanged != nil }
  public mutating func clearIsUnchanged() { _isUnchanged = nil }
  /// As JSON.
  public var report: Data { get { _report ?? Data() } set { _report = newValue } }
  public var hasReport: Bool { _report != nil }
  public mutating func clearReport() { _report = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _error: Data?
  private var _partitions: UInt32?
  private var _schema: Boxed<LinkSchemaRecord>?
  private var _isUnchanged: Bool?
  private var _report: Data?

  public var missingField: String? {
    if let value = _schema?.value, let missing = value.missingField { return missing }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _error = try reader.bytes()
      case 16: _partitions = try reader.uint32()
      case 26: try reader.message(&_schema)
      case 34: self.topics.append(try reader.string("ClientQueryReply.topics"))
      case 40: _isUnchanged = try reader.bool()
      case 50: _report = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(50, _report)
    writer.bool(40, _isUnchanged)
    for value in self.topics.reversed() { writer.string(34, value) }
    writer.message(26, _schema)
    writer.uint32(16, _partitions)
    writer.bytes(10, _error)
  }
}

/// A message that relays pass on to another region. Reply: RoutedReply.
public struct LinkRouted: Message {
  /// The namespace whose relay topology is used. The enclosed message must concern it.
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  /// The source, the relays and the destination.
  public var path: [String] = []
  public var sourceIncarnation: UInt64 { get { _sourceIncarnation ?? 0 } set { _sourceIncarnation = newValue } }
  public var hasSourceIncarnation: Bool { _sourceIncarnation != nil }
  public mutating func clearSourceIncarnation() { _sourceIncarnation = nil }
  public var kind: UInt32 { get { _kind ?? 0 } set { _kind = newValue } }
  public var hasKind: Bool { _kind != nil }
  public mutating func clearKind() { _kind = nil }
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _namespace: String?
  private var _sourceIncarnation: UInt64?
  private var _kind: UInt32?
  private var _body: Data?

  public var missingField: String? {
    if _namespace == nil { return "Routed.namespace" }
    if _sourceIncarnation == nil { return "Routed.source_incarnation" }
    if _kind == nil { return "Routed.kind" }
    if _body == nil { return "Routed.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _namespace = try reader.string("Routed.namespace")
      case 18: self.path.append(try reader.string("Routed.path"))
      case 24: _sourceIncarnation = try reader.uint64()
      case 32: _kind = try reader.uint32()
      case 42: _body = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(42, _body)
    writer.uint32(32, _kind)
    writer.uint64(24, _sourceIncarnation)
    for value in self.path.reversed() { writer.string(18, value) }
    writer.string(10, _namespace)
  }
}

public struct LinkRoutedReply: Message {
  /// The destination's reply and incarnation.
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var incarnation: UInt64 { get { _incarnation ?? 0 } set { _incarnation = newValue } }
  public var hasIncarnation: Bool { _incarnation != nil }
  public mutating func clearIncarnation() { _incarnation = nil }
  /// Why there is no reply.
  public var error: String { get { _error ?? "" } set { _error = newValue } }
  public var hasError: Bool { _error != nil }
  public mutating func clearError() { _error = nil }
  /// The index in the path of the region that was not reached. Absent if the error is the destination's answer.
  public var unreached: UInt32 { get { _unreached ?? 0 } set { _unreached = newValue } }
  public var hasUnreached: Bool { _unreached != nil }
  public mutating func clearUnreached() { _unreached = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _body: Data?
  private var _incarnation: UInt64?
  private var _error: String?
  private var _unreached: UInt32?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _body = try reader.bytes()
      case 16: _incarnation = try reader.uint64()
      case 26: _error = try reader.string("RoutedReply.error")
      case 32: _unreached = try reader.uint32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint32(32, _unreached)
    writer.string(26, _error)
    writer.uint64(16, _incarnation)
    writer.bytes(10, _body)
  }
}

/// Asks whether a stream may send the entries of a failover epoch. Sent on the stream's connection. Reply: OrderTurnReply.
public struct LinkOrderTurn: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  /// A TurnRequest, as JSON.
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _body: Data?

  public var missingField: String? {
    if _topic == nil { return "OrderTurn.topic" }
    if _body == nil { return "OrderTurn.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("OrderTurn.topic")
      case 18: _body = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(18, _body)
    writer.string(10, _topic)
  }
}

public struct LinkOrderTurnReply: Message {
  /// What the stream must wait for. Absent if it may send.
  public var obstacle: String { get { _obstacle ?? "" } set { _obstacle = newValue } }
  public var hasObstacle: Bool { _obstacle != nil }
  public mutating func clearObstacle() { _obstacle = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _obstacle: String?

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _obstacle = try reader.string("OrderTurnReply.obstacle")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(10, _obstacle)
  }
}

/// Asks which origins' entries a region has yet to send to a destination. Reply: OwedEntriesReply.
public struct LinkOwedEntries: Message {
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  public var destination: String { get { _destination ?? "" } set { _destination = newValue } }
  public var hasDestination: Bool { _destination != nil }
  public mutating func clearDestination() { _destination = nil }
  public var destinationIncarnation: UInt64 { get { _destinationIncarnation ?? 0 } set { _destinationIncarnation = newValue } }
  public var hasDestinationIncarnation: Bool { _destinationIncarnation != nil }
  public mutating func clearDestinationIncarnation() { _destinationIncarnation = nil }
  /// The receiver passes the question on to this region, which the destination cannot reach.
  public var region: String { get { _region ?? "" } set { _region = newValue } }
  public var hasRegion: Bool { _region != nil }
  public mutating func clearRegion() { _region = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _destination: String?
  private var _destinationIncarnation: UInt64?
  private var _region: String?

  public var missingField: String? {
    if _topic == nil { return "OwedEntries.topic" }
    if _destination == nil { return "OwedEntries.destination" }
    if _destinationIncarnation == nil { return "OwedEntries.destination_incarnation" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("OwedEntries.topic")
      case 18: _destination = try reader.string("OwedEntries.destination")
      case 24: _destinationIncarnation = try reader.uint64()
      case 34: _region = try reader.string("OwedEntries.region")
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.string(34, _region)
    writer.uint64(24, _destinationIncarnation)
    writer.string(18, _destination)
    writer.string(10, _topic)
  }
}

public struct LinkOwedEntriesReply: Message {
  /// An OwedEntries, as JSON.
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _body: Data?

  public var missingField: String? {
    if _body == nil { return "OwedEntriesReply.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _body = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(10, _body)
  }
}

/// Sent to the broker that owns the topic. Reply: RelayReply.
public struct LinkRelay: Message {
  /// A topic or one partition.
  public var topic: String { get { _topic ?? "" } set { _topic = newValue } }
  public var hasTopic: Bool { _topic != nil }
  public mutating func clearTopic() { _topic = nil }
  /// An Exchange of relay.proto.
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  /// Whether the receiver loads the topic, and whether it also creates it.
  public var loads: Bool { get { _loads ?? false } set { _loads = newValue } }
  public var hasLoads: Bool { _loads != nil }
  public mutating func clearLoads() { _loads = nil }
  public var creates: Bool { get { _creates ?? false } set { _creates = newValue } }
  public var hasCreates: Bool { _creates != nil }
  public mutating func clearCreates() { _creates = nil }
  /// Of the partitioned topic that is to be created.
  public var partitions: UInt32 { get { _partitions ?? 0 } set { _partitions = newValue } }
  public var hasPartitions: Bool { _partitions != nil }
  public mutating func clearPartitions() { _partitions = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _topic: String?
  private var _body: Data?
  private var _loads: Bool?
  private var _creates: Bool?
  private var _partitions: UInt32?

  public var missingField: String? {
    if _topic == nil { return "Relay.topic" }
    if _body == nil { return "Relay.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _topic = try reader.string("Relay.topic")
      case 18: _body = try reader.bytes()
      case 24: _loads = try reader.bool()
      case 32: _creates = try reader.bool()
      case 40: _partitions = try reader.uint32()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.uint32(40, _partitions)
    writer.bool(32, _creates)
    writer.bool(24, _loads)
    writer.bytes(18, _body)
    writer.string(10, _topic)
  }
}

public struct LinkRelayReply: Message {
  public var outcome: LinkRelayReply.Outcome { get { _outcome ?? .answered } set { _outcome = newValue } }
  public var hasOutcome: Bool { _outcome != nil }
  public mutating func clearOutcome() { _outcome = nil }
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _outcome: LinkRelayReply.Outcome?
  private var _body: Data?

  public var missingField: String? {
    if _outcome == nil { return "RelayReply.outcome" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 8: if let value: LinkRelayReply.Outcome = try reader.enumeration(tag, &unknownFields) { _outcome = value }
      case 18: _body = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(18, _body)
    writer.enumeration(8, _outcome)
  }

  public enum Outcome: Int, CaseIterable, Sendable {
    case answered = 0
    case notLoaded = 1
    /// The topic does not exist.
    case absent = 2
    /// The receiver's policies do not make the sender its neighbor.
    case disabled = 3
  }
}

/// Audits the receiver's copy of a namespace. Reply: Copies.
public struct LinkCopies: Message {
  /// Empty in a call about the receiver's lineage.
  public var namespace: String { get { _namespace ?? "" } set { _namespace = newValue } }
  public var hasNamespace: Bool { _namespace != nil }
  public mutating func clearNamespace() { _namespace = nil }
  /// A CopyCall or its result, as JSON.
  public var body: Data { get { _body ?? Data() } set { _body = newValue } }
  public var hasBody: Bool { _body != nil }
  public mutating func clearBody() { _body = nil }
  public var unknownFields = UnknownFields()
  public init() {}
  private var _namespace: String?
  private var _body: Data?

  public var missingField: String? {
    if _namespace == nil { return "Copies.namespace" }
    if _body == nil { return "Copies.body" }
    return nil
  }

  public mutating func decode(from reader: inout ProtobufReader) throws(ProtobufError) {
    while let tag = try reader.tag() {
      switch tag {
      case 10: _namespace = try reader.string("Copies.namespace")
      case 18: _body = try reader.bytes()
      default: try reader.keep(tag, &unknownFields)
      }
    }
  }

  /// From the last field to the first: a length is known when it is written.
  public func encode(into writer: inout MessageWriter) {
    writer.write(unknownFields)
    writer.bytes(18, _body)
    writer.string(10, _namespace)
  }
}
