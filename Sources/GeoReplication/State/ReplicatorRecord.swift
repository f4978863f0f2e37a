import Statistics
import TopicLog

/// What ``ReplicatorState`` saves in the properties of its cursor.
struct ReplicatorRecord: Equatable, Sendable {
  /// Only of a new cursor is it known that a Pulsar cluster was sent nothing.
  static let initialProperties: [String: Int64] = [CursorKey.begun.rawValue: 0]

  var lastStored: Position?
  var dropped: Position?
  var remote: RemoteRecord

  /// Replaces the record, and withdraws the topic's claim that it is settled.
  ///
  /// - Parameter savedGaps: the gaps that `properties` is known to hold. Their keys are costly to build.
  func write(into properties: inout [String: Int64], region: String, savedGaps: ReplicationGaps? = nil) {
    properties[.settled] = nil
    properties[.rested] = remote.wasIdle ? (remote.expectsCopy ? 2 : 1) : nil
    properties[.storedLedger, .storedEntry] = lastStored
    properties[.droppedLedger, .droppedEntry] = dropped
    properties[.incarnation] = remote.incarnation.map { Int64(bitPattern: $0) }
    properties[.begun] = remote.hasBegun ? 1 : 0
    if remote.gaps != savedGaps { remote.gaps.write(into: &properties, region: region) }
  }
}

extension ReplicatorRecord {
  init(properties: [String: Int64], region: String) {
    let rested: Int64? = properties[.rested]
    lastStored = properties[.storedLedger, .storedEntry]
    dropped = properties[.droppedLedger, .droppedEntry]
    remote = RemoteRecord(
      incarnation: properties[.incarnation].map { UInt64(bitPattern: $0) }, hasBegun: properties[.begun] != 0,
      wasIdle: rested != nil, expectsCopy: rested == 2, gaps: ReplicationGaps(properties: properties, region: region))
  }
}
