import Statistics

/// Finds the topics whose consumers get no new messages although no link lags.
struct StalledTopicChecks {
  let lag: MeshLag

  var findings: [Finding] { lag.abandonedTransactions.map(finding) + lag.refusedReplicators.map(finding) }

  private func finding(_ held: AbandonedTransaction) -> Finding {
    Finding(
      .abandonedTransaction, .warning, of: .init(region: held.region, namespace: held.namespace),
      "transaction \(held.id) from before a failover is idle, and holds back \(held.topic) in \(held.region)",
      remedy:
        "If no application will commit it, run `meridian transactions abort \(held.id) --context \(held.region)`. "
        + TransactionChecks.abortWarning,
      headline: "an idle transaction holds back \(held.namespace)")
  }

  private func finding(_ refusal: ReplicatorRefusal) -> Finding {
    Finding(
      .refusedReplicator, .warning, of: .init(region: refusal.to, namespace: refusal.namespace),
      "\(refusal.from) cannot replicate \(refusal.topic) to \(refusal.to) (\(refusal.reason))", remedy: refusal.remedy,
      headline: "\(refusal.to) refuses a topic of \(refusal.from)")
  }
}
