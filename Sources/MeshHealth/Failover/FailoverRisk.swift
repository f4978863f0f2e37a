import Failover
import Statistics

/// The messages of one region that the target of a failover does not have. An unknown figure is absent, never zero.
package struct FailoverRisk: Encodable, Sendable {
  package let region: String
  /// Upper bounds, as the region itself reports them.
  private(set) var unreplicated: FailoverFacts.Backlog?
  /// The target has all messages that the region published before this time, by that region's clock.
  private(set) var unknownSinceMs: Int64?
  /// From the region's last report. It may have accepted any number of messages afterwards.
  private(set) var lastReported: FailoverFacts.Backlog?
  /// The quorum that was in force for all topics in that report.
  private(set) var quorumRegions: Int?
  private(set) var quorumMaxLagMs: Int64?

  /// - Parameters:
  ///   - facts: nil if the region did not answer.
  ///   - contact: the target's last contact with the region.
  ///   - status: the region's last report.
  package init(
    of namespace: String, from region: String, to target: String, facts: FailoverFacts?, contact: SourceContact?,
    status: RegionStatus?
  ) {
    self.region = region
    if let facts, facts.problems.isEmpty, facts.topics.allSatisfy({ !$0.isReplicated || $0.backlog != nil }) {
      var sum = FailoverFacts.Backlog(messages: 0, bytes: 0, seconds: 0)
      for backlog in facts.topics.compactMap(\.backlog) {
        sum.messages &+= backlog.messages
        sum.bytes &+= backlog.bytes
        sum.seconds = max(sum.seconds, backlog.seconds)
      }
      unreplicated = sum
      return
    }
    unknownSinceMs = contact?.completeThroughMs[namespace].flatMap { $0 > 0 ? $0 : nil }
    guard let status else { return }
    if let lag = status.report.namespaces.first(where: { $0.namespace == namespace && $0.to == target }),
      let messages = lag.behindMessages, let bytes = lag.behindBytes, let seconds = lag.behindSeconds
    {
      lastReported = FailoverFacts.Backlog(messages: messages, bytes: bytes, seconds: seconds)
    }
    if status.isComplete, let quorum = status.quorums?.first(where: { $0.namespace == namespace }),
      quorum.topicsNotInForce == 0
    {
      (quorumRegions, quorumMaxLagMs) = (quorum.state.regions, quorum.state.maxLagMs)
    }
  }

  package var hasCount: Bool { unreplicated != nil || lastReported != nil }

  /// The figures after `label`, and then what else is known.
  package func lines(_ label: String) -> [String] {
    if let unreplicated { return ["\(label) \(region): \(Self.text(unreplicated))"] }
    let since = unknownSinceMs.flatMap { ISO8601.string(ms: $0) }
    var lines: [String] = ["\(label) \(region): unknown" + (since.map { " since \($0)" } ?? "")]
    if let lastReported {
      lines.append("  Its last report showed \(Self.text(lastReported)). It may have accepted more afterwards.")
    }
    if let quorumRegions, let quorumMaxLagMs {
      let rest = quorumMaxLagMs == 0 ? "" : ", except for \(Humanize.seconds(Double(quorumMaxLagMs) / 1000)) of them"
      lines.append(
        "  A replication quorum was in force. Unless it was changed since, \(quorumRegions) regions store "
          + "all acknowledged messages\(rest).")
    }
    return lines
  }

  private static func text(_ backlog: FailoverFacts.Backlog) -> String {
    "\(Humanize.seconds(backlog.seconds)), \(backlog.messages) message\(backlog.messages == 1 ? "" : "s"), "
      + Humanize.bytes(Double(backlog.bytes))
  }
}
