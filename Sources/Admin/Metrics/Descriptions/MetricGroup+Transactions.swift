extension MetricGroup {
  static let transactionCoordinators: MetricGroup = MetricGroup(
    title: "Transaction coordinators",
    note: "Reported by the broker that runs the coordinator. The counters restart when the coordinator moves.",
    labels: ["cluster", "coordinator_id"],
    metrics: [
      .gauge("pulsar_txn_active_count", "Transactions that are open or are being ended."),
      .gauge("meridian_txn_undecided", "Undecided transactions of other regions or of earlier failover epochs."),
      .counter("pulsar_txn_created_total", "Transactions opened."),
      .counter("pulsar_txn_committed_total", "Transactions committed."),
      .counter("pulsar_txn_aborted_total", "Transactions aborted, including those that timed out."),
      .counter("pulsar_txn_timeout_total", "Transactions aborted because of their timeout."),
      .counter("meridian_txn_refused_total", "Transactions that were not opened because of a limit."),
      .counter(
        "meridian_txn_released_total",
        "Committed transactions of other regions or of earlier failover epochs that were applied in this region."),
      .counter("meridian_txn_void_total", "Transactions that are not applied in this region because they are void."),
      .counter("meridian_txn_adopted_total", "Open transactions that this region took over in a failover."),
    ])

  static let topicTransactions: MetricGroup = MetricGroup(
    title: "Transactions in topics",
    note: "Reported for loaded topics that have had transactions.",
    labels: ["cluster", "namespace", "topic"],
    metrics: [
      .gauge("pulsar_txn_tb_active_total", "Transactions that are undecided in the topic."),
      .counter("pulsar_txn_tb_committed_total", "Transactions committed in the topic since it was loaded."),
      .counter("pulsar_txn_tb_aborted_total", "Transactions aborted or void in the topic since it was loaded."),
      .gauge(
        "meridian_txn_held_back_seconds",
        "How long an undecided transaction has held back the topic's consumers, in seconds; 0 if none does."),
    ])
}
