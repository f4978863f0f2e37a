import Statistics
import EventLoops
import Telemetry
import TopicLog

/// What a replicator keeps with its cursor.
enum CursorProperty {
  static let stored = "meridian.stored"
  static let dropped = "meridian.dropped"
  static let incarnation = "meridian.incarnation"
  /// 0 until a Pulsar cluster is sent something. Older cursors do not have it.
  static let begun = "meridian.begun"

  /// Whether a Pulsar cluster may have been sent something: of an older cursor that is not known.
  static func mayHaveBegun(_ properties: [String: Int64]) -> Bool { properties[begun] != 0 }

  static func read(_ name: String, from properties: [String: Int64]) -> Position? {
    guard let ledger = properties["\(name).ledger"], let entry = properties["\(name).entry"] else { return nil }
    return Position(ledgerID: ledger, entryID: entry)
  }

  fileprivate static func write(_ position: Position?, as name: String, to properties: inout [String: Int64]) {
    properties["\(name).ledger"] = position?.ledgerID
    properties["\(name).entry"] = position?.entryID
  }
}

extension Replicator {
  /// Puts it on record that the remote will never get some entries: here at once, there with the next stream.
  func record(_ from: Position, _ through: Position, _ reason: ReplicationGap.Reason) {
    logger.error(
      "the remote region lacks messages for good",
      metadata: ["why": "\(reason.rawValue)", "behind": "\(from)", "through": "\(through)"])
    gaps.add(ReplicationGap(from: from, through: through, recordedAtMs: WallClock.nowMs(), reason: reason))
    untoldGap = true
    saveProperties()
    flushProperties()
  }

  func saveProperties() {
    var properties: [String: Int64] = [:]
    CursorProperty.write(state.lastStored, as: CursorProperty.stored, to: &properties)
    CursorProperty.write(state.dropped, as: CursorProperty.dropped, to: &properties)
    properties[CursorProperty.incarnation] = remoteIncarnation.map { Int64(bitPattern: $0) }
    properties[CursorProperty.begun] = hasBegun ? 1 : 0
    gaps.write(into: &properties, region: link.remote)
    if cursor.properties != properties { cursor.properties = properties }
  }

  /// Makes the cursor durable at once.
  @discardableResult
  func flushProperties() -> EventLoopFuture<Void> {
    let saved = eventLoop.makeFutureWithTask { [cursor] in try await cursor.flush() }
    saved.whenFailure { [logger] error in
      logger.warning("the record of what is missing could not be saved yet", metadata: ["reason": "\(error)"])
    }
    return saved
  }

  func moveCursor(to position: Position) {
    saveProperties()
    cursor.acknowledgeCumulative(position)
    cursor.readPosition = max(cursor.readPosition, position)
    if position >= topic.log.lastConfirmed {
      state.noteCaughtUp(head: topic.log.lastConfirmed, now: .now())
    }
  }
}
