import Catalog
import PulsarWire
import Statistics
import Transactions

/// Selects transactions from the coordinators' views, and describes them.
struct TransactionListing: Sendable {
  var namespace: NamespaceName?
  /// A partitioned topic stands for its partitions.
  var topic: TopicName?
  var minimumAgeSeconds: Int = 0
  let nowMs: Int64

  /// Oldest first.
  func rows(of views: [CoordinatorView]) -> [TransactionSummary] {
    let open: [TransactionSummary] = views.flatMap(\.open).filter { selects($0.topics) }.map(summary(of:))
    let undecided: [TransactionSummary] = Dictionary(grouping: views.flatMap(\.undecided), by: \.id).values
      .filter { selects($0.flatMap(\.topics)) }.compactMap(summary(of:))
    return (open + undecided).filter { $0.ageSeconds ?? 0 >= Double(minimumAgeSeconds) }
      .sorted { ($1.ageSeconds ?? 0, $0.id, $0.state) < ($0.ageSeconds ?? 0, $1.id, $1.state) }
  }

  func summary(of open: CoordinatorView.Open) -> TransactionSummary {
    var row: TransactionSummary = TransactionSummary(id: open.id.description, state: open.status.rawValue)
    row.role = open.terms.role.isEmpty ? nil : open.terms.role
    row.ageSeconds = Self.seconds(from: open.terms.openedAtMs, to: nowMs)
    if [.open, .adopted, .delegated].contains(open.status) {
      row.secondsLeft = Self.seconds(from: nowMs, to: open.terms.deadlineMs)
    }
    row.topics = open.topics.map(\.description).sorted()
    return row
  }

  /// - Parameter parts: those of one transaction, one for each namespace.
  func summary(of parts: [CoordinatorView.Undecided]) -> TransactionSummary? {
    guard let oldest = parts.min(by: { $0.sinceMs < $1.sinceMs }) else { return nil }
    var row: TransactionSummary = TransactionSummary(id: oldest.id.description, state: "undecided")
    (row.origin, row.ageSeconds) = (oldest.region, Self.seconds(from: oldest.sinceMs, to: nowMs))
    row.topics = parts.flatMap(\.topics).map(\.description).sorted()
    return row
  }

  /// - Parameter statuses: by topic; without those that were not examined.
  static func addHeldTopics(to rows: inout [TransactionSummary], from statuses: [String: TopicTransactionStatus]) {
    for (index, row) in rows.enumerated() {
      let held: [TransactionSummary.HeldTopic] = row.topics.compactMap { topic in
        guard let status = statuses[topic], status.heldBackBy == row.id else { return nil }
        return TransactionSummary.HeldTopic(topic: topic, seconds: status.heldBackSeconds)
      }
      if !held.isEmpty || row.topics.allSatisfy({ statuses[$0] != nil }) { rows[index].holdsBack = held }
    }
  }

  private func selects(_ topics: [TopicName]) -> Bool {
    if let namespace, !topics.contains(where: { $0.namespace == namespace }) { return false }
    guard let topic else { return true }
    return topics.contains { $0 == topic || $0.partitionedTopic == topic }
  }

  private static func seconds(from startMs: Int64, to endMs: Int64) -> Double {
    max(0, Double(endMs) - Double(startMs)) / 1000
  }
}
