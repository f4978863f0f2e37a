import Bytes
import EventLoops

/// A topic's maintenance timer, when each periodic job last ran, and which jobs are running.
package struct MaintenanceSchedule: Sendable {
  /// A periodic job. There is room for eight.
  package enum Job: Int, Sendable {
    case trim, expiry, backlogAge, eviction, roleHolders, idleSubscriptions, inactiveDeletion, visit
  }

  /// How often a topic in use checks whether a job is due.
  static let tickMs: Int64 = 1000

  private var lastRunsMs: InlineArray<8, Int64> = InlineArray(repeating: 0)
  /// One bit for each job.
  private var running: UInt8 = 0
  /// Whether the timer is more than a tick away, or is not set.
  private(set) var isAsleep: Bool = false
  @Rare private var timer: Scheduled<Void>?

  // MARK: Jobs

  func lastMs(_ job: Job) -> Int64 { lastRunsMs[job.rawValue] }

  func isRunning(_ job: Job) -> Bool { running & (1 << job.rawValue) != 0 }

  var hasRunningJob: Bool { running != 0 }

  /// Whether what was last done at `lastMs` is due again. A clock that was set back does not stop it.
  static func isDue(_ lastMs: Int64, everyMs interval: Int64, nowMs: Int64) -> Bool {
    nowMs - lastMs >= interval || nowMs < lastMs
  }

  /// Whether `job` is not running and its interval has passed.
  func isDue(_ job: Job, everyMs interval: Int64, nowMs: Int64) -> Bool {
    !isRunning(job) && Self.isDue(lastMs(job), everyMs: interval, nowMs: nowMs)
  }

  /// Starts the next interval of `job`.
  mutating func ran(_ job: Job, atMs nowMs: Int64) { lastRunsMs[job.rawValue] = nowMs }

  /// Starts the next interval of `job` if it is due, and returns whether it was.
  mutating func takeTurn(_ job: Job, everyMs interval: Int64, nowMs: Int64) -> Bool {
    guard isDue(job, everyMs: interval, nowMs: nowMs) else { return false }
    ran(job, atMs: nowMs)
    return true
  }

  mutating func begin(_ job: Job) { running |= 1 << job.rawValue }

  mutating func end(_ job: Job) { running &= ~(1 << job.rawValue) }

  package mutating func makeDue(_ job: Job) { ran(job, atMs: 0) }

  /// Makes the jobs due whose policies changed.
  mutating func hurry(from old: EffectivePolicies, to new: EffectivePolicies) {
    if old.messageTTLSeconds != new.messageTTLSeconds { makeDue(.expiry) }
    if old.backlogQuotas != new.backlogQuotas { makeDue(.backlogAge) }
    if old.retentionTimeMinutes != new.retentionTimeMinutes || old.retentionSizeMB != new.retentionSizeMB {
      makeDue(.trim)
    }
  }

  // MARK: Timer

  var hasTimer: Bool { timer != nil }

  /// Replaces the timer with one that fires in `delayMs`; nil for both if nothing is ever due.
  mutating func setTimer(_ next: Scheduled<Void>?, delayMs: Int64?) {
    cancelTimer()
    timer = next
    isAsleep = delayMs ?? .max > Self.tickMs
  }

  mutating func cancelTimer() {
    timer?.cancel()
    timer = nil
  }
}
