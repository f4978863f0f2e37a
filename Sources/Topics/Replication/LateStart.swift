import Statistics
import TopicLog

/// The history that a new region was never sent because it started at `latest` or at a time. It is saved with the replication
/// cursor, so that `meridian verify` can distinguish it from a loss. Unlike a gap record, it does not keep the topic loaded.
package struct LateStart: Sendable {
  private let through: Position

  /// Nil if the cursor leaves nothing out.
  init?(_ initial: InitialPosition) {
    guard case .at(let first) = initial, first.ledgerID >= 0 else { return nil }
    through = Position(ledgerID: first.ledgerID, entryID: first.entryID - 1)
  }

  package init?(properties: [String: Int64]) {
    guard let saved = properties[.startLedger, .startEntry] else { return nil }
    through = saved
  }

  var gap: ReplicationGap {
    ReplicationGap(from: .earliest, through: through, recordedAtMs: 0, reason: .startsAtLatest)
  }

  /// - Parameter cursor: a cursor that moves back sends the entries after it, so they are no longer left out.
  package func write(into properties: inout [String: Int64], cursor: Position = .latest) {
    let last: Position = min(through, cursor)
    properties[.startLedger, .startEntry] = last > .earliest ? last : nil
  }
}
