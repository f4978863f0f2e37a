import EventLoops
import PulsarWire
import Statistics
import Subscriptions
import TopicLog

extension Topic {
  /// Fills the fields about transactions. On the topic's loop.
  func writeTransactions(to stats: inout TopicStats, _ options: StatsOptions) {
    let wantsParts: Bool = options.includesTransactionParts == true
    guard transactions.isUsed || wantsParts else { return }
    let buffer: TopicTransactionStats = transactions.stats
    stats.ongoingTxnCount = Int64(buffer.open.count)
    (stats.committedTxnCount, stats.abortedTxnCount) = (Int64(buffer.commits), Int64(buffer.aborts + buffer.voids))
    var status: TopicTransactionStatus = TopicTransactionStatus()
    (status.maxReadPosition, status.storedAborted) = (log.lastVisible.description, buffer.aborted)
    if let sinceMs = buffer.heldBackSinceMs, let first = buffer.open.compactMap(\.firstMessage).min() {
      status.heldBackBy = buffer.open.first { $0.firstMessage == first }?.id.description
      status.heldBackSeconds = max(0, Double(WallClock.nowMs()) - Double(sinceMs)) / 1000
    }
    if wantsParts { status.parts = parts(of: buffer) }
    stats.transactions = status
  }

  private func parts(of buffer: TopicTransactionStats) -> [String: TopicTransactionStatus.Part] {
    var parts: [String: TopicTransactionStatus.Part] = [:]
    for open in buffer.open { parts[open.id.description] = .init(startPosition: open.firstMessage?.description) }
    for subscription in subscriptions.values.sorted(by: { $0.name < $1.name }) {
      for pending in subscription.pendingAcknowledgements?.summaries ?? [] {
        parts[pending.id.description, default: .init(startPosition: nil)].acknowledgements.append(
          .init(subscription: subscription.name, cumulativePosition: pending.cumulative?.description))
      }
    }
    return parts
  }
}
