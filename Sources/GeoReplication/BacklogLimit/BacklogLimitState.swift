import Catalog
import EventLoops
import Statistics
import Topics

/// Decides from successive measurements of one namespace and destination when to hold producers, and what to drop.
///
/// While a broker does not answer, producers that are already held stay held for up to a minute.
struct BacklogLimitState: Sendable {
  /// What each topic may keep.
  struct Cut: Sendable, Equatable {
    var bytes: Int64?
    var seconds: Double?
    /// When the limit was reached. Cuts with the same value share one gap record.
    var since: NIODeadline
  }

  /// The fraction of a limit that a cut keeps, and below which producers resume. The margin makes both infrequent.
  private static let resumeLevel: Double = 0.9
  /// Dropping keeps a backlog near its limit, so only a much smaller one shows that replication has recovered.
  private static let recoveredLevel: Double = 0.5
  private static let growthWindow: TimeAmount = .seconds(60)
  /// How long a backlog that cannot be counted completely is assumed to be still at its limit.
  private static let countTimeout: TimeAmount = .seconds(60)

  private(set) var status: BacklogLimitStatus
  private var reachedAt: NIODeadline?
  private var confirmedAt: NIODeadline = .distantPast
  private var wasTooLarge: Bool = false
  private var history: [(at: NIODeadline, bytes: Double, seconds: Double, isComplete: Bool)] = []

  init(_ limit: ReplicationBacklogLimit) {
    status = BacklogLimitStatus(limit: limit, usedBytes: 0, ageSeconds: 0, isReached: false, isComplete: false)
  }

  var holdsProducers: Bool { status.isReached && status.limit.action == .hold }

  private var maxBytes: Double { status.limit.maxBytes.map { Double($0) } ?? .infinity }
  private var maxSeconds: Double { status.limit.maxAgeSeconds.map { Double($0) } ?? .infinity }

  /// - Parameter others: the shares of the other brokers; nil for one that did not answer.
  mutating func measure(own: BacklogShare, others: [BacklogShare?], now: NIODeadline) -> Cut? {
    var total: BacklogShare = own
    for other in others {
      if let other { total.add(other) } else { total.isComplete = false }
    }
    // A topic that is moving can be in two shares, so a sum must exceed the limit twice in a row.
    let isTooLarge: Bool = own.bytes >= maxBytes || (total.bytes >= maxBytes && wasTooLarge)
    let isTooOld: Bool = total.seconds >= maxSeconds
    wasTooLarge = total.bytes >= maxBytes
    if isTooLarge || isTooOld { reachedAt = reachedAt ?? now }

    let level: Double = max(total.bytes / maxBytes, total.seconds / maxSeconds)
    if level >= (status.limit.action == .hold ? Self.resumeLevel : Self.recoveredLevel) {
      confirmedAt = now
    } else if total.isComplete || now >= confirmedAt + Self.countTimeout {
      reachedAt = nil
    }

    let estimate: Double? = secondsLeft(total, now: now)
    status = BacklogLimitStatus(
      limit: status.limit, usedBytes: Int64(exactly: total.bytes) ?? .max, ageSeconds: total.seconds,
      secondsLeft: reachedAt == nil ? estimate : 0, isReached: reachedAt != nil, isComplete: total.isComplete)
    guard status.limit.action == .drop, isTooLarge || isTooOld, let reachedAt else { return nil }
    return Cut(
      bytes: isTooLarge ? total.topicLimit(forTotal: maxBytes * Self.resumeLevel) : nil,
      seconds: isTooOld ? maxSeconds * Self.resumeLevel : nil, since: reachedAt)
  }

  private mutating func secondsLeft(_ total: BacklogShare, now: NIODeadline) -> Double? {
    // Neither the messages in flight on a working link, nor topics that return to the count, are growth.
    let isWorking: Bool = total.seconds < 2 && total.bytes < maxBytes / 10
    if isWorking, total.isComplete { history = [] }
    history.removeAll { now - $0.at > Self.growthWindow }
    history.append((now, total.bytes, total.seconds, total.isComplete))
    guard !isWorking, let first = history.first(where: \.isComplete) ?? history.first, first.at < now else {
      return nil
    }
    let elapsed: Double = Double((now - first.at).nanoseconds) / 1e9
    func time(from before: Double, over current: Double, to limit: Double) -> Double {
      current > before ? max(0, limit - current) * elapsed / (current - before) : .infinity
    }
    let left: Double = min(
      time(from: first.bytes, over: total.bytes, to: maxBytes),
      time(from: first.seconds, over: total.seconds, to: maxSeconds))
    return left.isFinite ? left.rounded(.up) : nil
  }
}
