import LogModel
import Subscriptions

/// What a restored subscription has acknowledged: a saved cursor, and the intents of the restored transactions.
struct CursorCut: Sendable {
  let saved: SavedSubscription
  /// False for a later subscription, unless a restored transaction has used it.
  private(set) var exists: Bool = true
  private(set) var acknowledged: AcknowledgedMessages = .init()
  private(set) var through: Position
  private let intents: IntentFilter
  private var isNew: Bool = false
  /// The last reset since the cursor was saved, with the lowest position of them all.
  private var reset: CursorReset?

  init(_ saved: SavedSubscription, atMs: Int64) {
    (self.saved, through) = (saved, saved.acknowledgedThrough)
    intents = IntentFilter(saved, takenAtMs: atMs)
    acknowledge(upTo: .latest)
  }

  /// A subscription without a cursor that is old enough starts where it was created.
  /// - Parameter viewThrough: the end of the compacted view, into which a mark-delete position cannot point.
  init(new saved: SavedSubscription, viewThrough: Position?, exists: Bool) {
    let start: Position = min(saved.createdAfter ?? .earliest, saved.acknowledgedThrough)
    (self.saved, self.exists, through) = (saved, exists, start.asStart(viewThrough: viewThrough))
    intents = IntentFilter(saved, takenAtMs: saved.createdAtMs ?? .max)
    isNew = true
    acknowledge(upTo: .latest)
  }

  /// Takes back what the resets that followed the saved cursor have delivered again. It must precede the intents.
  mutating func rewind(by resets: [CursorReset]) {
    let lastResetMs: Int64? = isNew ? nil : saved.properties[.resetAtMs]
    let knownMs: Int64 = max(lastResetMs ?? .min, saved.createdAtMs ?? .min)
    let later: [CursorReset] = resets.filter { $0.atMs > knownMs }
    guard var last: CursorReset = later.max(by: { $0.atMs < $1.atMs }) else { return }
    for other in later { last.after = min(last.after, other.after) }
    (reset, through) = (last, min(through, last.after))
    acknowledge(upTo: last.after)
  }

  private mutating func acknowledge(upTo limit: Position) {
    acknowledged = AcknowledgedMessages()
    acknowledged.insert(after: .earliest, through: through)
    guard !isNew else { return }
    for span in saved.acknowledged where span.first <= limit {
      acknowledged.insert(after: span.first.before, through: min(span.last, limit))
    }
    for batch in saved.batches where batch.position <= limit {
      acknowledged.insert(batch: batch.position, remaining: batch.remaining)
    }
  }

  /// An intent follows its messages in the log, so one that the cursor has passed adds nothing.
  func needs(_ intent: SavedIntent) -> Bool {
    guard intent.position > through else { return false }
    guard let reset, intent.position > reset.after else { return intents.admits(intent) }
    return reset.intents.admits(intent)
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

  /// A subscription whose cursor was put here may read the compacted view first.
  func asStart(viewThrough: Position?) -> Position {
    guard let viewThrough, self <= viewThrough || entryID < 0 else { return self }
    return .earliest
  }
}
