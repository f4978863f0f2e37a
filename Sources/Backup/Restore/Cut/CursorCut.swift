import LogModel
import Subscriptions

/// What a restored subscription has acknowledged: a saved cursor, and the intents of the restored transactions.
struct CursorCut: Sendable {
  let saved: SavedSubscription
  /// False for a later subscription, unless a restored transaction has used it.
  private(set) var exists: Bool = true
  private(set) var acknowledged: AcknowledgedMessages = .init()
  let through: Position
  private let takenAtMs: Int64

  init(_ saved: SavedSubscription, atMs: Int64) {
    (self.saved, through, takenAtMs) = (saved, saved.acknowledgedThrough, atMs)
    acknowledged.insert(after: .earliest, through: through)
    for span in saved.acknowledged { acknowledged.insert(after: span.first.before, through: span.last) }
    for batch in saved.batches { acknowledged.insert(batch: batch.position, remaining: batch.remaining) }
  }

  /// A subscription without a cursor that is old enough starts where it was created.
  /// - Parameter viewThrough: the end of the compacted view, into which a mark-delete position cannot point.
  init(new saved: SavedSubscription, viewThrough: Position?, exists: Bool) {
    let start: Position = min(saved.createdAfter ?? .earliest, saved.acknowledgedThrough)
    let mayReadView: Bool = viewThrough.map { start <= $0 || start.entryID < 0 } ?? false
    (self.saved, self.exists, through) = (saved, exists, mayReadView ? .earliest : start)
    takenAtMs = saved.createdAtMs ?? .max
    acknowledged.insert(after: .earliest, through: through)
  }

  /// An intent follows its messages in the log, so one that the cursor has passed adds nothing.
  func needs(_ intent: SavedIntent) -> Bool {
    guard intent.position > through else { return false }
    return intent.isLocal
      ? intent.body.resetToken == saved.properties[.resetToken] ?? 0 || intent.storedAtMs > takenAtMs
      : intent.body.generationEpoch ?? .min >= saved.generationEpoch ?? 0 || intent.storedAtMs > takenAtMs
  }

  mutating func apply(_ intent: SavedIntent) {
    guard needs(intent) else { return }
    exists = true
    acknowledged.insert(intent.body, isLocal: intent.isLocal)
  }
}

extension SavedSubscription {
  /// Precedes the mark-delete position while the subscription reads the compacted view.
  var acknowledgedThrough: Position {
    properties[.compactedLedger, .compactedEntry].map { min($0.before, markDelete) } ?? markDelete
  }
}

extension Position {
  fileprivate var before: Position { Position(ledgerID: ledgerID, entryID: max(0, entryID) - 1) }
}
