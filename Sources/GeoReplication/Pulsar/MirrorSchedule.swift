import Catalog
import EventLoops
import Queues

/// Decides when metadata is compared with a Pulsar cluster's. It stores only the jobs that are pending or failing.
struct MirrorSchedule {
  enum Job: Hashable, Sendable {
    case partitions(TopicName)
    case policies(NamespaceName)
  }

  private struct Failure {
    var reason: String
    var count: Int
    var since: NIODeadline?
    var retryAt: NIODeadline
  }

  /// For each kind of job, so that an admin API that does not answer delays no policies.
  static let maximumRunning: Int = 4
  private static let longestBackoffSeconds: Int64 = 30

  private var queues: [Deque<Job>] = [[], []]
  private var queued: Set<Job> = []
  private var running: Set<Job> = []
  private var failures: [Job: Failure] = [:]

  /// A job that is running runs once more, because it may have read the state before the change.
  mutating func request(_ job: Job) {
    if queued.insert(job).inserted, !running.contains(job) { queues[Self.lane(of: job)].append(job) }
  }

  mutating func requestRetries(now: NIODeadline) {
    for (job, failure) in failures where failure.retryAt <= now && !running.contains(job) { request(job) }
  }

  /// The jobs to start now. Each must be reported to ``finished(_:)``.
  mutating func start() -> [Job] {
    var jobs: [Job] = []
    for lane in queues.indices {
      while running.count(where: { Self.lane(of: $0) == lane }) < Self.maximumRunning, let job = queues[lane].popFirst()
      {
        queued.remove(job)
        running.insert(job)
        jobs.append(job)
      }
    }
    return jobs
  }

  mutating func finished(_ job: Job) {
    running.remove(job)
    if queued.contains(job) { queues[Self.lane(of: job)].append(job) }
  }

  /// Records the outcome of an attempt. Returns whether it has failed for a new reason.
  mutating func note(_ reason: String?, of job: Job, isTemporary: Bool = false, now: NIODeadline) -> Bool {
    let before: Failure? = failures.removeValue(forKey: job)
    guard let reason else { return false }
    let count: Int = before?.count ?? 0
    let backoff: TimeAmount = .seconds(min(Self.longestBackoffSeconds, 1 << min(count, 8)))
    failures[job] = Failure(
      reason: reason, count: count + 1, since: isTemporary ? before?.since ?? now : nil, retryAt: now + backoff)
    return reason != before?.reason
  }

  /// Failures from before an outage say nothing about the cluster that has come back.
  mutating func reconnected() {
    for job in exchange(&failures, with: [:]).keys { request(job) }
  }

  /// When the current series of temporary failures began.
  func failingSince(_ job: Job) -> NIODeadline? { failures[job]?.since }

  /// The reasons of the jobs that have failed more than once.
  var problems: [String] { failures.values.filter { $0.count > 1 }.map(\.reason).sorted() }

  private static func lane(of job: Job) -> Int { if case .partitions = job { 0 } else { 1 } }
}
