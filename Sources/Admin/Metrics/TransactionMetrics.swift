import Statistics
import Transactions

/// The metrics of transaction coordinators, and of topics that have had transactions.
enum TransactionMetrics {
  static func coordinator(_ view: CoordinatorView, cluster: String) -> [MetricSample] {
    let labels: [MetricSample.Label] = [.init("cluster", cluster), .init("coordinator_id", "\(view.number)")]
    let counters: [(String, Int)] = [
      ("pulsar_txn_created_total", view.counters.opened), ("pulsar_txn_committed_total", view.counters.committed),
      ("pulsar_txn_aborted_total", view.counters.aborted), ("pulsar_txn_timeout_total", view.counters.timedOut),
      ("meridian_txn_refused_total", view.counters.refused), ("meridian_txn_released_total", view.counters.released),
      ("meridian_txn_void_total", view.counters.voided), ("meridian_txn_adopted_total", view.counters.adopted),
    ]
    return [
      MetricSample("pulsar_txn_active_count", Double(view.openCount), labels: labels),
      MetricSample("meridian_txn_undecided", Double(view.undecidedCount), labels: labels),
    ] + counters.map { MetricSample($0, Double($1), labels: labels, kind: .counter) }
  }

  static func topic(_ stats: TopicStats, _ labels: [MetricSample.Label]) -> [MetricSample] {
    guard let status = stats.transactions else { return [] }
    return [
      MetricSample("pulsar_txn_tb_active_total", Double(stats.ongoingTxnCount), labels: labels),
      MetricSample("pulsar_txn_tb_committed_total", Double(stats.committedTxnCount), labels: labels, kind: .counter),
      MetricSample("pulsar_txn_tb_aborted_total", Double(stats.abortedTxnCount), labels: labels, kind: .counter),
      MetricSample("meridian_txn_held_back_seconds", status.heldBackSeconds, labels: labels),
    ]
  }
}
