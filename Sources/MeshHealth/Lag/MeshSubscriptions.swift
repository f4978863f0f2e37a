/// The replicated subscriptions of a whole mesh: what `meridian lag --subs` adds.
struct MeshSubscriptions: Encodable, Sendable, Equatable {
  struct Namespace: Encodable, Sendable, Equatable {
    let from: String
    /// False if the report is old or does not cover all topics. The figures are then lower bounds.
    let isCurrent: Bool
    let lag: SubscriptionLag

    func state(_ thresholds: LagThresholds) -> String {
      guard isCurrent else { return "unknown" }
      let counts: [(Int, String)] = [
        (lag.wouldSkip, "would skip messages"), (lag.withProblem &- lag.wouldSkip, "not following"),
        (lag.unknown, "unknown"), (lag.unreplicated, "not replicated"),
      ]
      var parts = counts.filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }
      if thresholds.judge(behind: lag.staleSecondsAtLeast) > .ok { parts.insert("stale", at: 0) }
      return parts.isEmpty ? "ok" : parts.joined(separator: ", ")
    }

    func verdict(_ thresholds: LagThresholds) -> MeshLag.Verdict {
      guard isCurrent else { return .unknown }
      if lag.wouldSkip > 0 { return .critical }
      let isFaulty = lag.withProblem > 0 || thresholds.isStrict && lag.unreplicated > 0
      return max(
        thresholds.judge(behind: lag.staleSecondsAtLeast), lag.unknown > 0 ? .unknown : isFaulty ? .warning : .ok)
    }
  }

  /// A source whose subscriptions are not all known.
  struct Unknown: Encodable, Sendable, Equatable {
    let region: String
    let reason: String
  }

  /// The worst first.
  private(set) var namespaces: [Namespace] = []
  private(set) var unknown: [Unknown] = []

  init(_ members: [MeshView.Member]) {
    for member in members {
      let (name, doubt) = (member.region.name, Self.doubt(about: member))
      if let doubt { unknown.append(Unknown(region: name, reason: doubt)) }
      namespaces += (member.status?.subscriptions ?? []).map { Namespace(from: name, isCurrent: doubt == nil, lag: $0) }
    }
    namespaces.sort { $0.isCurrent == $1.isCurrent ? $0.lag.urgency > $1.lag.urgency : $1.isCurrent }
  }

  /// - Parameter regions: the regions that the rest of the output shows.
  mutating func narrow(link: (from: String, to: String)?, namespace: String?, regions: [String]) {
    if let link { namespaces.removeAll { $0.from != link.from || $0.lag.to != link.to } }
    if let namespace { namespaces.removeAll { $0.lag.namespace != namespace } }
    unknown.removeAll { !regions.contains($0.region) || $0.region == link?.to }
  }

  private static func doubt(about member: MeshView.Member) -> String? {
    guard member.region.isCurrent, let status = member.status else { return "it has no current report" }
    guard status.subscriptions != nil else {
      return status.isTruncated
        ? "its relayed report omits them; query the region directly" : "it runs an earlier release"
    }
    let isCovered = status.isComplete && status.report.links.allSatisfy { $0.behindSeconds != nil }
    return isCovered ? nil : "a broker does not answer, or topics are still being loaded"
  }
}
