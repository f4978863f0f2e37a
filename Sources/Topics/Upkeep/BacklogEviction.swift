import Catalog
import EventLoops
import Subscriptions
import Telemetry
import TopicLog

/// Moves subscriptions forward until their backlogs are below a size quota, but no further than the first undecided message.
struct BacklogEviction: Sendable {
  let log: TopicLog
  let limit: Int64
  let logger: Logger

  /// Up to 5% more than the excess is evicted, so that the next message does not start another eviction.
  private var target: Int64 { max(1, limit - limit / 20) }

  func run(on subscriptions: [Subscription]) async throws {
    // Whole ledgers go even if nothing can be read.
    if let end: Position = await log.eventLoop.perform({ log.lastLedgerEnd(followedBy: limit) }) {
      for subscription in subscriptions { try await evict(subscription, through: end) }
    }
    var border: Position?
    for subscription in subscriptions {
      guard let first: Position = try await reading({ try await excessStart(of: subscription) }) else { continue }
      // It depends only on the log, so one search serves all.
      if border == nil { border = try await reading { try await lastToEvict(from: first) } }
      try await evict(subscription, through: max(first, border ?? first))
    }
  }

  /// The first message of a backlog that is over the quota. The cursor's figure assumes messages of equal size, so it is checked.
  private func excessStart(of subscription: Subscription) async throws -> Position? {
    let first: Position? = await log.eventLoop.perform {
      subscription.cursor.firstMessage.flatMap {
        $0 <= log.lastVisible && log.messageSize(from: $0) >= limit ? $0 : nil
      }
    }
    guard let first else { return nil }
    return try await log.lastEntry(in: first...first) { log.messageSize(from: $0) >= limit }?.position
  }

  private func lastToEvict(from first: Position) async throws -> Position? {
    try await log.lastEntry(in: first ... .latest) { entry in
      let size: Int64 = log.messageSize(from: entry)
      return size >= limit || size - Int64(entry.payload.readableBytes) >= target
    }?.position
  }

  private func reading(_ body: @escaping @Sendable () async throws -> Position?) async throws -> Position? {
    // A search in tiered storage makes many requests.
    try await withTimeout(.seconds(6 * TopicMaintenance.readSeconds), on: log.eventLoop) { try await body() }
  }

  private func evict(_ subscription: Subscription, through last: Position) async throws {
    let entries: Int64 = await log.eventLoop.perform { subscription.evict(through: last) }
    guard entries > 0 else { return }
    logger.evicted(entries, of: subscription, quota: BacklogQuota.destinationStorage)
    try await subscription.cursor.flush()
  }
}

extension Logger {
  func evicted(_ entries: Int64, of subscription: Subscription, quota: String) {
    warning(
      "backlog quota exceeded; evicted unacknowledged messages",
      metadata: ["subscription": "\(subscription.name)", "entries": "\(entries)", "quota": "\(quota)"])
  }
}
