import Failover
import TopicLog

/// Finds the entries of a stream that an epoch start must precede. A value without I/O.
///
/// Not only a new epoch has a new start: so has a topic that was created again, or whose broker was upgraded.
struct SentEpochStarts {
  /// The destination needs no start up to this position in the origin's log.
  private var through: Position
  /// Within one ledger, only another epoch brings another start.
  private var checked: (ledgerID: Int64, epoch: Int) = (-1, 0)

  init(watermark: Position) { through = watermark }

  /// Whether the start that `find` returns for this entry has yet to be sent.
  mutating func isDue(before position: Position, in epoch: Int, find: () -> EpochStart?) -> Bool {
    guard checked != (position.ledgerID, epoch) else { return false }
    if let start = find(), start.first > through { return true }
    checked = (position.ledgerID, epoch)
    return false
  }

  mutating func delivered(_ start: EpochStart) { through = max(through, start.first) }
}
