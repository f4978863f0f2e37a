import EventLoops
import TopicLog

/// What one region has not been told about one subscription. At most one report is in flight.
///
/// Reports use the connection of the topic's stream. While nothing changes, no timer runs and no report is sent.
struct ReportOutbox: Sendable {
  /// Of each origin. Only entries without a chain make this many spans.
  static let maximumSpans: Int = 32_768

  /// The time of the oldest change that the region has not confirmed.
  private(set) var staleSince: NIODeadline?
  /// Whether the region has had the whole state at some time.
  private(set) var wasCurrent: Bool = false
  /// Why the region did not apply the last report.
  private(set) var problem: String?
  /// Whether the region may lack anything, so that everything is reported again.
  private(set) var needsResync: Bool = true
  /// Whether the region is to save its cursor before it confirms.
  private(set) var wantsSave: Bool = false
  /// Whether the region was sent acknowledgements that it may have only in memory.
  private(set) var hasUnsaved: Bool = false
  private var unsent: MessageSet = MessageSet()
  /// The blocks of the log in which individual acknowledgements have changed.
  private var blocks: Set<Position> = []
  /// The time of the first change since the last report was begun.
  private var changedAt: NIODeadline?
  private var inFlight: (spans: MessageSet, blocks: [Position], saves: Bool) = (MessageSet(), [], false)
  private var retryAt: NIODeadline
  private var failures: Int = 0

  init(now: NIODeadline) { (staleSince, retryAt) = (now, now) }

  /// When the next report may be sent; nil if there is nothing to report.
  var dueAt: NIODeadline? { staleSince == nil ? nil : retryAt }

  mutating func changed(blocks changed: Set<Position> = [], at time: NIODeadline) {
    (staleSince, changedAt) = (staleSince ?? time, changedAt ?? time)
    if !needsResync { blocks.formUnion(changed) }
  }

  /// Adds translated acknowledgements. They cause no report by themselves, because they may have come from this very region.
  mutating func add(_ acknowledged: MessageSet) {
    unsent.formUnion(acknowledged)
    unsent.keepNewest(spans: Self.maximumSpans)
  }

  /// The region may have lost what it confirmed.
  mutating func resync(now: NIODeadline) {
    (needsResync, blocks, retryAt, failures) = (true, [], now, 0)
    changed(at: now)
  }

  /// The subscription has a new start. Earlier acknowledgements must not be sent under it.
  mutating func restart(now: NIODeadline) {
    (unsent, inFlight) = (MessageSet(), (MessageSet(), [], false))
    resync(now: now)
  }

  mutating func requestSave(now: NIODeadline) {
    (wantsSave, inFlight.saves, retryAt) = (true, false, now)
    changed(at: now)
  }

  /// No report can be sent, so changes are not collected one by one.
  mutating func suspend() { (needsResync, blocks) = (true, []) }

  /// Begins a report, and returns the changed blocks in order.
  /// - Parameter everything: the whole state, which a resync needs.
  mutating func begin(everything: () -> (spans: MessageSet, blocks: Set<Position>)) -> [Position] {
    (changedAt, inFlight.saves) = (nil, wantsSave)
    // After a refusal, an empty report finds out whether the region accepts reports again.
    if needsResync, problem == nil {
      let all = everything()
      add(all.spans)
      (needsResync, blocks) = (false, all.blocks)
    }
    return blocks.sorted()
  }

  mutating func take(block: Position) {
    if blocks.remove(block) != nil { inFlight.blocks.append(block) }
  }

  /// Returns the spans for the report, and whether that is all of them.
  mutating func takeSpans(bytes: Int) -> (spans: MessageSet, isAll: Bool) {
    guard !needsResync else { return (MessageSet(), false) }
    inFlight.spans = unsent.removeOldest(bytes: bytes)
    return (inFlight.spans, unsent.isEmpty)
  }

  /// - Parameter isComplete: whether the report had every change from before it was begun.
  mutating func finish(_ reply: SubscriptionReply, isComplete: Bool, now: NIODeadline) {
    let sent = inFlight
    (inFlight, problem) = ((MessageSet(), [], false), nil)
    if !sent.spans.isEmpty || !sent.blocks.isEmpty { hasUnsaved = true }
    if case .applied = reply {
      failures = 0
      guard isComplete, !needsResync else { return }
      if sent.saves { hasUnsaved = false }
      (staleSince, wasCurrent, wantsSave) = (changedAt, true, wantsSave && !sent.saves)
      return
    }
    add(sent.spans)
    changed(blocks: Set(sent.blocks), at: now)
    if case .refused(let reason) = reply { problem = reason }
    if reply != .busy { suspend() }
    retryAt = now + .milliseconds(125 << Int64(min(failures, reply == .busy ? 2 : 5)))
    failures += 1
  }
}
