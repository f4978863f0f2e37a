import Access
import TopicLog

/// Finds out whether a `readCompacted` consumer has repeated old values without the values that replaced them. A value without I/O.
///
/// A consumer that moves ahead of its acknowledgements goes back in the topic. Its table is right again only when it has repeated
/// everything that earlier runs had acknowledged. Each region judges its own last run, because only it has the log that the run read.
/// It reports what it has found, so that the finding outlasts the region.
struct TableHistory: Hashable, Sendable {
  /// Whether the consumer continued after messages that it had to repeat. Only a new generation clears it.
  var hasSkipped: Bool = false
  /// Whether the cursor has passed such messages without a run. A run that is reported later can still explain that.
  private(set) var isOvertaken: Bool = false
  /// Whether the cursor may have single acknowledgements that ``reach(_:)`` has not been told.
  var awaitsReach: Bool = false
  /// What this region's runs left to repeat, and no later run has begun before. It can include messages that this region never gets.
  private(set) var owed: MessageSet = MessageSet()
  /// This region's last run, until it is judged.
  private var own: TableRun?
  /// Whether the cursor has moved only for that run's consumer.
  private var isFollowing: Bool = false
  /// Where the consumer began in this region, over all its connections since it came here, and how far it was sent messages.
  private var since: OriginVector = [:]
  private var sent: OriginVector = [:]
  /// Whether it came here without a planned failover, and so perhaps without some of its acknowledgements.
  private var isUnplanned: Bool = false
  /// The oldest first.
  private var others: TableRuns = TableRuns()

  init() {}

  var reported: TableRuns {
    TableRuns(all: others.all + (own.map { [$0] } ?? []), dropped: others.dropped, hasSkipped: hasSkipped)
  }

  /// - Parameter mustRepeat: whether this region has messages that the run has yet to repeat. ``target`` alone does not show that,
  ///   because it can include messages that this region never gets.
  func reported(nowMs: Int64, mustRepeat: Bool) -> TableRuns {
    var runs: TableRuns = reported
    if !runs.all.isEmpty { runs.clockMs = nowMs }
    if own != nil { runs.all[runs.all.count - 1].target = mustRepeat ? target ?? [:] : [:] }
    return runs
  }

  /// Whether the consumer may have kept old values.
  var isStale: Bool { hasSkipped || isOvertaken || others.all.contains(where: wasAbandoned) }

  /// No run has acknowledged anything beyond this.
  var end: OriginVector { reported.all.reduce(into: others.dropped) { $0.raise(to: $1.end) } }

  var isRunning: Bool { own != nil && isFollowing }

  /// How far this region's run has yet to come, because it went back: as far as any earlier run, but only to where a later one
  /// began. Nil if it has come that far.
  var target: OriginVector? {
    guard let own, hasGoneBack(own) else { return nil }
    let target: OriginVector = others.all.filter { $0.follows(own) }.reduce(reached(before: own)) { $1.skipped(of: $0) }
    return target.exceeds(own.through) ? target : nil
  }

  /// Whether this region has the last run of all, so that the consumer can still continue here.
  var hasLastRun: Bool { own.map { own in !others.all.contains { $0.follows(own) } } ?? false }

  /// Whether a consumer in another region has run, or its acknowledgements have arrived, since this region's last run.
  func hasBeenElsewhere(than region: String) -> Bool {
    others.all.contains { $0.region != region && (!isFollowing || own?.precedes($0) != false) }
  }

  /// Whether another run has acknowledged a message.
  func wasConsumed(_ position: Position, of origin: OriginKey) -> Bool {
    ([others.dropped] + others.all.map(\.through)).contains { $0[origin] ?? .earliest >= position }
  }

  // MARK: This region's consumer

  mutating func begin(in region: String, after start: OriginVector, hasHoles: Bool, isHandedOver: Bool, nowMs: Int64) {
    if !hasLastRun { (since, sent, isUnplanned) = (start, [:], false) }
    if !isHandedOver { isUnplanned = true }
    // No other region can report more about this one's last run, and the new run would hide it.
    if reported.all.contains(where: { $0.region == region && wasAbandoned($0) }) { hasSkipped = true }
    retire()
    let time: Int64 = timeAfterOthers(nowMs)
    (own, isFollowing) = (TableRun(region: region, beganMs: time, lastMs: time, start: start, through: start), true)
    if hasHoles, !isHandedOver {
      // The holes that the consumer left in the region from which it comes are its own.
      let causes: [TableRun] = others.all.filter { $0.region == region || $0.region != others.all.last?.region }
      own?.holesThrough = causes.reduce(into: others.dropped) { $0.raise(to: $1.end) }
    }
    acknowledged(nowMs: nowMs)
  }

  /// The acknowledgements from before the run have been translated.
  mutating func raiseStart(to vector: OriginVector) {
    if since == own?.start { since.raise(to: vector) }
    own?.start.raise(to: vector)
  }

  mutating func send(_ position: Position, of origin: OriginKey) {
    guard let last: Position = sent[origin] else { return sent.raise(to: [origin: position]) }
    sent[origin] = max(last, position)
  }

  mutating func acknowledged(nowMs: Int64) {
    guard isFollowing, var run: TableRun = own else { return }
    run.advance(toMs: timeAfterOthers(nowMs), nowMs: nowMs)
    for other in others.all where other.region != run.region && !run.knew(other) {
      run.seenMs[other.region] = other.beganMs
    }
    own = run
  }

  /// The consumer has acknowledged a message out of order or in part.
  /// - Parameter highest: the last such message, if it is known. Of other origins, it may have acknowledged all that it was sent.
  mutating func reach(_ highest: OriginVector) {
    if isFollowing { own?.reach.raise(to: sent.merging(highest) { $1 }) }
  }

  /// The cursor has acknowledged everything up to a vector.
  mutating func translated(through vector: OriginVector) {
    if isFollowing { own?.advance(through: vector) }
    owed.remove(through: vector)
  }

  /// This region's clock was set forward, or back if negative.
  mutating func clockStepped(byMs stepMs: Int64) {
    own?.shift(byMs: -stepMs)
    for index in others.all.indices { others.all[index].shift(byMs: -stepMs) }
  }

  // MARK: Other regions

  /// - Parameter acknowledged: how far the cursor has come, also without the consumer.
  mutating func merge(_ runs: TableRuns, in region: String, acknowledged: OriginVector, nowMs: Int64) {
    if runs.hasSkipped { hasSkipped = true }
    guard !runs.all.isEmpty else { return }
    others.dropped.raise(to: runs.dropped)
    for var run in runs.all {
      run.shift(byMs: runs.clockMs - nowMs)
      if run.region == region, hasLostAcknowledgements(of: run) { others.dropped.raise(to: run.reach) }
      if own?.isSame(as: run) == true {
        own?.merge(run)
      } else if let index: Int = others.all.firstIndex(where: run.isSame) {
        others.all[index].merge(run)
      } else if run.region == region, reported.all.allSatisfy({ $0.region != region || $0.precedes(run) }) {
        // This region has lost it, and with it what it had sent.
        retire()
        (own, isFollowing, isUnplanned, since, sent) = (run, false, true, run.start, others.dropped)
        for other in runs.all { sent.raise(to: other.end) }
      } else {
        others.all.append(run)
      }
    }
    trim()
    // Transactions, refills and earlier releases acknowledge without naming a run.
    isOvertaken = !isFollowing && target?.lowered(to: acknowledged).exceeds(own?.through ?? [:]) == true
  }

  /// Whether a crash has taken single acknowledgements from this region's cursor that another region still has.
  private func hasLostAcknowledgements(of run: TableRun) -> Bool {
    if let saved: TableRun = reported.all.first(where: run.isSame) { return run.reach.exceeds(saved.reach) }
    // An old run was dropped, not lost.
    return others.all.count(where: run.precedes) < TableRuns.kept / 2
  }

  /// Another region's acknowledgements are about to be applied.
  mutating func yield() {
    isFollowing = false
    guard let run: TableRun = own, !hasLastRun else { return }
    var skipped: MessageSet = MessageSet(through: target ?? [:])
    skipped.remove(through: run.through)
    if owed.entries.count + skipped.entries.count <= MessageSet.maximumOrigins { owed.formUnion(skipped) }
    retire()
  }

  /// Whether a region's last run still had to repeat messages when it was last reported, and every later run began after one of
  /// them. If that region returns, it can still report that the run had caught up.
  private func wasAbandoned(_ run: TableRun) -> Bool {
    guard run.target.exceeds(run.through) else { return false }
    let all: [TableRun] = reported.all
    guard !all.contains(where: { $0.region == run.region && run.precedes($0) }) else { return false }
    let later: [TableRun] = all.filter { $0.follows(run) }
    return !later.isEmpty && later.reduce(run.target) { $1.skipped(of: $0) }.exceeds(run.through)
  }

  // MARK: Order

  private func reached(before run: TableRun) -> OriginVector {
    others.all.filter { !$0.follows(run) }.reduce(into: others.dropped) { $0.raise(to: end(of: $1)) }
  }

  /// How far a run may have acknowledged messages without this region's knowledge.
  private func end(of run: TableRun) -> OriginVector {
    isUnplanned && run.region != own?.region ? run.end : run.through
  }

  /// Whether the consumer was sent a message that it had acknowledged before, on this connection or since it came here.
  private func hasGoneBack(_ run: TableRun) -> Bool {
    reached(before: run).lowered(to: sent).exceeds(run.start)
      || others.all.contains {
        $0.region != run.region && !$0.follows(run) && end(of: $0).lowered(to: sent).exceeds(since)
      }
  }

  private mutating func retire() {
    (hasSkipped, isOvertaken) = (hasSkipped || isOvertaken, false)
    if let last: TableRun = own.take() { others.all.append(last) }
    trim()
  }

  /// Whatever the clocks say, a run follows those that its region knows.
  private func timeAfterOthers(_ nowMs: Int64) -> Int64 {
    min(max(nowMs, (others.all.last?.lastMs ?? 0) + 1), SubscriptionGeneration.validTimes.upperBound)
  }

  /// Each region's last run and the one after it stay, because that region needs them when it returns.
  private mutating func trim() {
    others.all.sort { $0.precedes($1) }
    while others.all.count > TableRuns.kept {
      let runs: [TableRun] = others.all
      let isLast: [Bool] = runs.indices.map { at in !runs[(at + 1)...].contains { $0.region == runs[at].region } }
      let index: Int? = runs.indices.first { !isLast[$0] && ($0 == 0 || !isLast[$0 - 1]) }
      if wasAbandoned(runs[index ?? 0]) { hasSkipped = true }
      let run: TableRun = others.all.remove(at: index ?? 0)
      others.dropped.raise(to: run.through)
    }
  }
}

extension TableHistory {
  /// Nil if no `readCompacted` consumer has left a trace.
  var coded: CodedTableHistory? {
    guard self != TableHistory() else { return nil }
    var coded = CodedTableHistory()
    (coded.others, coded.owed) = (others.coded, owed.coded)
    (coded.isFollowing, coded.skipped) = (isFollowing, hasSkipped)
    (coded.since, coded.sent) = (MessageSet(through: since).coded, MessageSet(through: sent).coded)
    (coded.isUnplanned, coded.isOvertaken, coded.awaitsReach) = (isUnplanned, isOvertaken, awaitsReach)
    if let own { coded.own = own.coded }
    return coded
  }

  init(_ coded: CodedTableHistory) throws(InvalidReport) {
    others = try TableRuns(coded.others)
    (owed, isFollowing, hasSkipped) = (try MessageSet(coded.owed), coded.isFollowing, coded.skipped)
    (since, sent) = (try MessageSet(coded.since).ends, try MessageSet(coded.sent).ends)
    (isUnplanned, isOvertaken, awaitsReach) = (coded.isUnplanned, coded.isOvertaken, coded.awaitsReach)
    if coded.hasOwn { own = try TableRun(coded.own) }
  }
}
