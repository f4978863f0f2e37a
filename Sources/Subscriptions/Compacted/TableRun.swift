import Access
import EventLoops
import TopicLog

/// What one `readCompacted` consumer did on one connection: it began after `start`, and acknowledged in order up to `through`.
struct TableRun: Hashable, Sendable {
  let region: String
  /// When it was first sent a message. It names the run within its region.
  let beganMs: Int64
  /// The same, or its last acknowledgement. Runs are ordered by this, so one that outlasts another counts as the later one.
  var lastMs: Int64
  var start: OriginVector
  var through: OriginVector
  /// It may have acknowledged single messages up to here, also inside a batch.
  var reach: OriginVector = [:]
  /// It began with such acknowledgements of other runs, which no planned failover had checked, and may have skipped up to here.
  var holesThrough: OriginVector = [:]
  /// For each other region, when the newest run began that this one's region knew at `lastMs`.
  var seenMs: [String: Int64] = [:]
  /// How far `lastMs` is ahead of the clock of the region that has this value. Negative if it is behind.
  var aheadMs: Int64 = 0
  /// Its region has reported that it must still repeat messages after `through`, up to here. Empty otherwise.
  var target: OriginVector = [:]

  /// It has acknowledged nothing beyond this.
  var end: OriginVector { through.merging(reach, uniquingKeysWith: max) }

  func isSame(as other: TableRun) -> Bool { beganMs == other.beganMs && region == other.region }

  func precedes(_ other: TableRun) -> Bool {
    (lastMs, region, beganMs) < (other.lastMs, other.region, other.beganMs)
  }

  /// Whether it came after another run, and was not over before that began, although its clock may be ahead.
  /// The clocks decide only if neither region knew the other's run.
  func follows(_ other: TableRun) -> Bool {
    guard other.precedes(self) else { return false }
    if knew(other) { return true }
    let beganAtLatestMs: Int64 = other.beganMs - min(0, other.aheadMs)
    return !other.knew(self) && lastMs - aheadMs >= beganAtLatestMs
  }

  func knew(_ other: TableRun) -> Bool { (seenMs[other.region] ?? -1) >= other.beganMs }

  /// The part of `target` that the consumer has skipped if it began this run afterwards.
  func skipped(of target: OriginVector) -> OriginVector {
    target.lowered(to: start.merging(holesThrough, uniquingKeysWith: max))
  }

  mutating func advance(toMs time: Int64, nowMs: Int64) {
    lastMs = max(lastMs, time)
    aheadMs = lastMs - nowMs
  }

  mutating func advance(through vector: OriginVector) {
    if vector.exceeds(through) { target = [:] }
    through.raise(to: vector)
  }

  /// Relates the run to a clock that is `differenceMs` behind the previous one.
  mutating func shift(byMs differenceMs: Int64) {
    let limit: Int64 = SubscriptionGeneration.validTimes.upperBound
    aheadMs = min(max(-limit, aheadMs + differenceMs), limit)
  }

  /// Takes what is newer, so a region that has lost its last changes gets them back from the others.
  mutating func merge(_ other: TableRun) {
    // A report's time in transit makes its sender's clock seem behind, so the highest estimate is the best.
    if (other.lastMs, other.aheadMs) > (lastMs, aheadMs) { aheadMs = other.aheadMs }
    advance(through: other.through)
    if through == other.through { target.raise(to: other.target) }
    lastMs = max(lastMs, other.lastMs)
    for (region, time) in other.seenMs where seenMs[region] != nil || seenMs.count < MessageSet.maximumOrigins {
      seenMs[region] = max(time, seenMs[region] ?? 0)
    }
    start.raise(to: other.start)
    reach.raise(to: other.reach)
  }
}

/// The runs that a region knows. Reports carry them.
struct TableRuns: Hashable, Sendable {
  /// How many a region keeps besides its own last one.
  static let kept: Int = 8

  var all: [TableRun] = []
  /// How far the dropped runs had come. They count as earlier than all others, which can cause an alarm but never hides one.
  var dropped: OriginVector = [:]
  /// When the report was made, by its sender's clock.
  var clockMs: Int64 = 0
  /// The sender's ``TableHistory/hasSkipped``, which must outlast the region that found it.
  var hasSkipped: Bool = false
}

/// Notices when the wall clock is set, by comparing it with the boot clock.
struct ClockSteps: Sendable {
  private var offsetMs: Int64?

  /// Returns how far the wall clock was set forward, or back if negative, since the last step that this returned.
  mutating func take(wallMs: Int64, bootMs: Int64) -> Int64 {
    let current: Int64 = wallMs - bootMs
    let stepMs: Int64 = current - (offsetMs ?? current)
    guard offsetMs == nil || abs(stepMs) >= WallClock.toleratedSkewMs else { return 0 }
    offsetMs = current
    return stepMs
  }
}

extension TableRun {
  var coded: CodedTableRuns.Run {
    var coded = CodedTableRuns.Run()
    (coded.region, coded.beganMs, coded.lastMs) = (region, beganMs, lastMs)
    (coded.start, coded.through) = (MessageSet(through: start).coded, MessageSet(through: through).coded)
    (coded.reach, coded.holesThrough) = (MessageSet(through: reach).coded, MessageSet(through: holesThrough).coded)
    coded.aheadMs = aheadMs
    for region in seenMs.keys.sorted() {
      var seen = CodedTableRuns.Seen()
      (seen.region, seen.beganMs) = (region, seenMs[region] ?? 0)
      coded.seen.append(seen)
    }
    if !target.isEmpty { coded.target = MessageSet(through: target).coded }
    return coded
  }

  init(_ coded: CodedTableRuns.Run) throws(InvalidReport) {
    let times: [Int64] = [coded.beganMs, coded.lastMs] + coded.seen.map(\.beganMs)
    guard times.allSatisfy(SubscriptionGeneration.validTimes.contains) else {
      throw InvalidReport("a time is out of range")
    }
    (region, beganMs, lastMs) = (try InvalidReport.checked(region: coded.region), coded.beganMs, coded.lastMs)
    (start, through) = (try MessageSet(coded.start).ends, try MessageSet(coded.through).ends)
    (reach, holesThrough) = (try MessageSet(coded.reach).ends, try MessageSet(coded.holesThrough).ends)
    target = try MessageSet(coded.target).ends
    for seen in coded.seen.prefix(MessageSet.maximumOrigins) {
      let name: String = try InvalidReport.checked(region: seen.region)
      seenMs[name] = seen.beganMs
    }
    shift(byMs: coded.aheadMs)
  }
}

extension TableRuns {
  var coded: CodedTableRuns {
    var coded = CodedTableRuns()
    (coded.runs, coded.dropped) = (all.map(\.coded), MessageSet(through: dropped).coded)
    (coded.clockMs, coded.skipped) = (clockMs, hasSkipped)
    return coded
  }

  init(_ coded: CodedTableRuns) throws(InvalidReport) {
    guard coded.runs.count <= 8 * Self.kept else {
      throw InvalidReport("it names too many runs of readCompacted consumers")
    }
    (all, dropped) = (try coded.runs.map(TableRun.init), try MessageSet(coded.dropped).ends)
    clockMs = min(max(0, coded.clockMs), SubscriptionGeneration.validTimes.upperBound)
    hasSkipped = coded.skipped
  }
}
