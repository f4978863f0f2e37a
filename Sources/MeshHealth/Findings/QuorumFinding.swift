import Statistics

/// A namespace's replication quorum, as the lag of a mesh shows it.
struct QuorumFinding: Encodable, Sendable, Equatable {
  let from: String
  /// False if the values come from an old report.
  let isCurrent: Bool
  let quorum: NamespaceQuorum

  /// The worst first.
  static func all(in members: [MeshView.Member]) -> [QuorumFinding] {
    members.flatMap { member in
      (member.status?.quorums ?? []).map {
        QuorumFinding(from: member.region.name, isCurrent: member.region.isCurrent, quorum: $0)
      }
    }.sorted { $0.quorum.urgency > $1.quorum.urgency }
  }

  /// Nil if nothing is known to be wrong.
  var headline: String? {
    guard isCurrent else { return nil }
    if quorum.state.isHoldingProducers {
      return "producers of \(quorum.namespace) are \(quorum.state.refusesProducers ? "refused" : "held") in \(from)"
    }
    return quorum.state.isInForce ? nil : "the quorum of \(quorum.namespace) is not in force in \(from)"
  }

  var description: String? {
    guard let headline else { return nil }
    let state = quorum.state
    let affected = state.isHoldingProducers ? quorum.holdingTopics : quorum.topicsNotInForce
    let limit = state.maxLagMs > 0 ? " within \(Humanize.seconds(Double(state.maxLagMs) / 1000))" : ""
    var text = "QUORUM: \(headline), on \(affected) of \(Humanize.counted(quorum.topics, "topic")). "
    text += "Messages must reach \(state.regions) regions\(limit)."
    if state.heldReceipts > 0 {
      text +=
        " Holding \(Humanize.counted(state.heldReceipts, "receipt")), for up to \(Humanize.seconds(state.heldSeconds))."
    }
    if let reason = state.reason { text += " \(quorum.worstTopic): \(reason)." }
    guard state.isHoldingProducers else { return text }
    return text
      + " To continue without this protection, run in \(from): meridian namespaces remove-replication-quorum \(quorum.namespace)"
  }

  func verdict(_ thresholds: LagThresholds) -> MeshLag.Verdict {
    guard isCurrent else { return .unknown }
    guard headline != nil else { return .ok }
    return quorum.state.refusesProducers ? .critical : max(.warning, thresholds.judge(behind: quorum.state.heldSeconds))
  }
}
