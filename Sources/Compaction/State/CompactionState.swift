import Bytes
import TopicLog

/// Everything durable about a topic's compaction. It is the attachment of the `__compaction` cursor, so the view and
/// the position up to which the log may be trimmed change in one write.
struct CompactionState: Equatable, Sendable {
  /// A compaction that has not finished. Readers see none of it.
  struct Run: Equatable, Sendable {
    /// The last position to compact.
    var target: Position
    var startedAtMs: Int64
    /// The result of the passes so far; at first the published view.
    var base: CompactedView
    var draft: Draft?
    var removedMessages: Int64 = 0
    /// A resumed pass must judge as it did before, even if the setting has changed.
    var order: CompactionOrder = .log
    var tombstonesExpireThrough: Position = .latest
  }

  /// The checkpoint of a pass.
  struct Draft: Equatable, Sendable {
    /// Its horizon is the end of the pass.
    var view: CompactedView
    var rewrittenThrough: Position
  }

  struct Outcome: Equatable, Sendable {
    var finishedAtMs: Int64
    var durationMs: Int64
    var removedMessages: Int64
  }

  /// What readers see.
  var view: CompactedView = CompactedView()
  var run: Run?
  var lastSuccess: Outcome?
  var tombstones: TombstoneExpiry = TombstoneExpiry()

  /// The ledgers that must not be deleted.
  var ledgerIDs: Set<Int64> {
    Set([view, run?.base, run?.draft?.view].flatMap { $0?.segments ?? [] }.map(\.ledgerID))
  }

  /// Begins a run, or extends the unfinished one.
  mutating func request(through target: Position, nowMs: Int64) {
    var next: Run = run ?? Run(target: target, startedAtMs: nowMs, base: view)
    next.target = max(next.target, target)
    run = next
  }

  /// Gives up what was compacted after `position`, and begins a run that compacts it again. Returns whether there was any.
  ///
  /// The log must have all later entries. They have every value and tombstone that removed something from the rest of the view.
  mutating func reopen(after position: Position, order: CompactionOrder, nowMs: Int64) -> Bool {
    let target: Position = max(view.horizon, run?.target ?? .earliest)
    guard target > position else { return false }
    view.horizon = min(view.horizon, position)
    tombstones.waitingThrough = min(tombstones.waitingThrough, position)
    run = Run(target: target, startedAtMs: nowMs, base: view, order: order, tombstonesExpireThrough: .earliest)
    return true
  }

  /// Records a pass's progress. The pass that reaches the target publishes the view and ends the run.
  mutating func advance(to draft: Draft, removedMessages: Int64, nowMs: Int64) {
    guard var next: Run = run else { return }
    next.removedMessages += removedMessages
    next.draft = draft
    if draft.rewrittenThrough >= draft.view.horizon { (next.base, next.draft) = (draft.view, nil) }
    run = next
    guard next.draft == nil, next.base.horizon >= next.target else { return }
    view = next.base
    run = nil
    lastSuccess = Outcome(
      finishedAtMs: nowMs, durationMs: max(0, nowMs - next.startedAtMs), removedMessages: next.removedMessages)
  }
}
