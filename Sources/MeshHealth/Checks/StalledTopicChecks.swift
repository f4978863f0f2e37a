import Catalog
import Statistics

/// Finds the topics whose consumers get no new messages although no link lags.
struct StalledTopicChecks {
  let lag: MeshLag

  var findings: [Finding] {
    let held: [Finding] = lag.abandonedTransactions.map(finding) + lag.refusedReplicators.map(finding)
    return held + lag.missingTopics.map(finding)
  }

  private func finding(_ missing: MissingTopic) -> Finding {
    let name: String = ShellWord.quoted(missing.topic.partitionedTopic.description)
    var command: String = "create \(name)"
    if let partition = missing.topic.partition {
      let verb: String = missing.hasPartitions ? "update" : "create"
      command = "\(verb)-partitioned-topic \(name) --partitions \(min(partition, Int.max - 1) + 1)"
    }
    return Finding(
      .missingTopic, .warning, of: .init(region: missing.region, namespace: missing.topic.namespace.description),
      "clients keep asking for \(missing.topic), which does not exist in \(missing.region)",
      remedy:
        "If it was created just before the failover, run `meridian topics \(command) --context \(missing.region)`. "
        + "Otherwise, stop those clients.",
      headline: "clients wait for a topic that \(missing.region) lacks")
  }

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
