import Access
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
  /// When the newest run of another region began that its region knew at `lastMs`.
  var seenMs: Int64 = 0

  /// It has acknowledged nothing beyond this.
  var end: OriginVector { through.merging(reach, uniquingKeysWith: max) }

  func isSame(as other: TableRun) -> Bool { beganMs == other.beganMs && region == other.region }

  func precedes(_ other: TableRun) -> Bool {
    (lastMs, region, beganMs) < (other.lastMs, other.region, other.beganMs)
  }

  /// Whether it came after another run, and was not over before that began, although its clock may be ahead.
  func follows(_ other: TableRun, aheadMs: Int64) -> Bool {
    other.precedes(self) && (seenMs >= other.beganMs || lastMs - aheadMs >= other.beganMs)
  }

  /// Every field only grows, so a region that has lost its last changes gets them back from the others.
  mutating func merge(_ other: TableRun) {
    (lastMs, seenMs) = (max(lastMs, other.lastMs), max(seenMs, other.seenMs))
    start.raise(to: other.start)
    through.raise(to: other.through)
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
}

extension TableRun {
  var coded: CodedTableRuns.Run {
    var coded = CodedTableRuns.Run()
    (coded.region, coded.beganMs, coded.lastMs) = (region, beganMs, lastMs)
    (coded.start, coded.through) = (MessageSet(through: start).coded, MessageSet(through: through).coded)
    (coded.reach, coded.holesThrough) = (MessageSet(through: reach).coded, MessageSet(through: holesThrough).coded)
    coded.seenMs = seenMs
    return coded
  }

  init(_ coded: CodedTableRuns.Run) throws(InvalidReport) {
    guard [coded.beganMs, coded.lastMs, coded.seenMs].allSatisfy(SubscriptionGeneration.validTimes.contains) else {
      throw InvalidReport("a time is out of range")
    }
    (region, beganMs, lastMs) = (try InvalidReport.checked(region: coded.region), coded.beganMs, coded.lastMs)
    (start, through) = (try MessageSet(coded.start).ends, try MessageSet(coded.through).ends)
    (reach, holesThrough) = (try MessageSet(coded.reach).ends, try MessageSet(coded.holesThrough).ends)
    seenMs = coded.seenMs
  }
}

extension TableRuns {
  var coded: CodedTableRuns {
    var coded = CodedTableRuns()
    (coded.runs, coded.dropped) = (all.map(\.coded), MessageSet(through: dropped).coded)
    coded.clockMs = clockMs
    return coded
  }

  init(_ coded: CodedTableRuns) throws(InvalidReport) {
    guard coded.runs.count <= 8 * Self.kept else {
      throw InvalidReport("it names too many runs of readCompacted consumers")
    }
    (all, dropped) = (try coded.runs.map(TableRun.init), try MessageSet(coded.dropped).ends)
    clockMs = min(max(0, coded.clockMs), SubscriptionGeneration.validTimes.upperBound)
  }
}
