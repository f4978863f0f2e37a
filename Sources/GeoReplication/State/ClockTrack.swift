import EventLoops
import TopicLog

/// Turns the wall-clock times that entries carry into times of the loop's clock, which nobody sets.
///
/// It notes the difference of the two clocks. When the wall clock was set, entries up to the head of the last note keep the
/// difference that held when they were stored. An entry that came between that note and the next has the one that puts it between
/// the two; if both do, the one that makes it older. So an age can come out too large by a little, but never too small.
struct ClockTrack: Sendable {
  /// Milliseconds by which the difference may wander before it counts as set.
  static let tolerance: Int64 = 10
  /// Settings of the clock that are told apart.
  static let maximumSettings = 32
  /// An entry has its time when it is published, and is in the log at most so many milliseconds later.
  static let longestAppend: Int64 = 10_000

  /// Entries that were stored while the difference was the same, or while the clock was set.
  private struct Period {
    /// The last of them.
    var through: Position
    /// The wall clock minus the loop's, in milliseconds.
    var offset: Int64
    /// The difference after the clock was set, and the loop's time in which that was.
    var next: (offset: Int64, within: ClosedRange<Int64>)?

    func bornAtMs(storedAtMs: Int64) -> Int64 {
      let first = ClockTrack.subtract(offset, from: storedAtMs)
      guard let next else { return first }
      let second = ClockTrack.subtract(next.offset, from: storedAtMs)
      switch (next.within.contains(first), next.within.contains(second)) {
      case (true, false): return first
      case (false, true): return second
      default: return min(first, second)
      }
    }
  }

  /// The wall clock minus the loop's, in milliseconds.
  private var offset: Int64
  private var lastHead = Position.earliest
  private var lastNoteMs: Int64
  /// What held for entries up to a position, oldest first.
  private var former: [Period] = []
  /// Entries from a backup have their first timestamps, but have waited only since the restore.
  var imported: (through: Position, atMs: Int64)?

  init(now: NIODeadline, nowMs: Int64) {
    lastNoteMs = Self.milliseconds(now)
    offset = nowMs &- lastNoteMs
  }

  static func milliseconds(_ time: NIODeadline) -> Int64 { Int64(clamping: time.uptimeNanoseconds / 1_000_000) }

  private static func subtract(_ offset: Int64, from storedAtMs: Int64) -> Int64 {
    let born = storedAtMs.subtractingReportingOverflow(offset)
    return born.overflow ? .min : born.partialValue
  }

  /// Takes note of both clocks.
  ///
  /// - Parameters:
  ///   - head: the last entry of the log.
  ///   - done: nobody asks for entries up to there any more.
  mutating func note(now: NIODeadline, nowMs: Int64, head: Position, done: Position) {
    if let first = former.first, first.through <= done { former.removeAll { $0.through <= done } }
    let time = Self.milliseconds(now)
    let present = nowMs &- time
    let change = present.subtractingReportingOverflow(offset)
    if change.overflow || change.partialValue.magnitude > UInt64(Self.tolerance) {
      former.append(Period(through: lastHead, offset: offset))
      if head > lastHead {
        let earliest = min(lastNoteMs, time) - Self.longestAppend
        former.append(Period(through: head, offset: offset, next: (present, earliest...time)))
      }
      offset = present
      while former.count > Self.maximumSettings {
        let first = former.removeFirst()
        former[0].offset = max(
          first.offset, first.next?.offset ?? .min, former[0].offset, former[0].next?.offset ?? .min)
        former[0].next = nil
      }
    }
    lastNoteMs = time
    lastHead = max(lastHead, head)
  }

  /// When the entry at `position`, stored at `storedAtMs` by the wall clock, was stored by the loop's clock, in
  /// milliseconds: negative if that was before the machine started.
  func bornAtMs(_ position: Position, storedAtMs: Int64) -> Int64 {
    var storedAtMs: Int64 = storedAtMs
    if let imported, position <= imported.through { storedAtMs = imported.atMs }
    guard let period = former.first(where: { position <= $0.through }) else {
      return Self.subtract(offset, from: storedAtMs)
    }
    return period.bornAtMs(storedAtMs: storedAtMs)
  }
}
