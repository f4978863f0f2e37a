import Statistics

/// A namespace's replication quorum, as the lag of a mesh shows it.
struct RegionQuorum: Encodable, Sendable, Equatable {
  let from: String
  /// False if the values come from an old report.
  let isCurrent: Bool
  let quorum: NamespaceQuorum

  /// The worst first.
  static func all(in members: [MeshView.Member]) -> [RegionQuorum] {
    members.flatMap { member in
      (member.status?.quorums ?? []).map {
        RegionQuorum(from: member.region.name, isCurrent: member.region.isCurrent, quorum: $0)
      }
    }.sorted { $0.quorum.urgency > $1.quorum.urgency }
  }

  /// Nil if nothing is known to be wrong.
  private var headline: String? {
    guard isCurrent else { return nil }
    if quorum.state.isHoldingProducers {
      return "producers of \(quorum.namespace) are \(quorum.state.refusesProducers ? "refused" : "held") in \(from)"
    }
    return quorum.state.isInForce ? nil : "the quorum of \(quorum.namespace) is not in force in \(from)"
  }

  func finding(_ thresholds: LagThresholds) -> Finding {
    let subject: Finding.Subject = .init(region: from, namespace: quorum.namespace)
    guard let headline else {
      return Finding(
        .quorumState, isCurrent ? .ok : .unknown, of: subject,
        "the quorum of \(quorum.namespace) \(isCurrent ? "is in force" : "is unknown without a current report")",
        remedy: "Check that the region is running and that its links are up.")
    }
    let state = quorum.state
    let affected = state.isHoldingProducers ? quorum.holdingTopics : quorum.topicsNotInForce
    let limit = state.maxLagMs > 0 ? " within \(Humanize.seconds(Double(state.maxLagMs) / 1000))" : ""
    var text = "\(headline), on \(affected) of \(Humanize.counted(quorum.topics, "topic")). "
    text += "Messages must reach \(state.regions) regions\(limit)"
    if state.heldReceipts > 0 {
      text +=
        ". Holding \(Humanize.counted(state.heldReceipts, "receipt")), for up to \(Humanize.seconds(state.heldSeconds))"
    }
    if let reason = state.reason { text += ". \(quorum.worstTopic): \(reason)" }
    let held: Finding.Severity = max(.warning, .init(thresholds.judge(behind: state.heldSeconds)))
    return Finding(
      .quorumState, state.refusesProducers ? .critical : held, of: subject, text,
      remedy: state.isHoldingProducers
        ? "To continue without this protection: meridian namespaces remove-replication-quorum \(quorum.namespace) --context \(from)"
        : "It takes effect when the earlier backlog is replicated.", headline: headline)
  }
}
