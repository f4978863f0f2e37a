import Failover
import Statistics

/// The messages of one region that the target of a failover does not have. An unknown figure is absent, never zero.
///
/// Every command and the console take the figure and its wording from here.
package struct FailoverRisk: Encodable, Sendable {
  private typealias Backlog = FailoverFacts.Backlog
  private enum CodingKeys: CodingKey {
    case region, unreplicated, unknownSinceMs, lastReported, quorumRegions, quorumMaxLagMs
  }

  package let region: String
  /// Upper bounds, as the region itself reports them.
  private(set) var unreplicated: FailoverFacts.Backlog?
  /// The target has all messages that the region published before this time, by that region's clock.
  private var unknownSinceMs: Int64?
  /// From the region's last report. It may have accepted any number of messages afterwards.
  private(set) var lastReported: FailoverFacts.Backlog?
  /// The quorum that was in force for all topics in that report.
  private var quorumRegions: Int?
  private var quorumMaxLagMs: Int64?

  private let target: String
  /// What the other regions last heard, if only this machine has received `lastReported`. The console knows no more.
  private var lastRelayed: Backlog?
  /// The age of `unreplicated`, if another region has relayed it.
  private var ageSeconds: Double?
  private var hasGaps: Bool = false
  private var hasShortfalls: Bool = false

  /// On a link, or for the namespace that `lag` is narrowed to.
  init(_ link: MeshLag.Link, in lag: MeshLag) {
    (region, target) = (link.from, link.lag.to)
    let source: MeshLag.Region? = lag.regions.first { $0.name == link.from }
    let backlog: Backlog? = Self.backlog(
      of: lag.namespace, on: link.lag, lag.namespaces.lazy.filter { $0.from == link.from }.map(\.lag),
      isTruncated: source?.isTruncated == true)
    guard link.isCurrent else {
      lastReported = backlog
      guard let status = lag.meshReports[region], let old = status.report.links.first(where: { $0.to == link.lag.to })
      else { return }
      lastRelayed = Self.backlog(of: lag.namespace, on: old, status.report.namespaces, isTruncated: status.isTruncated)
      return
    }
    (unreplicated, ageSeconds) = (backlog, source?.via == nil ? nil : link.ageSeconds)
    hasGaps = LinkGaps.all(in: lag).contains { $0.count > 0 && $0.name == LinkName(from: link.from, to: link.lag.to) }
    hasShortfalls = lag.copies.contains { $0.region == link.lag.to }
    if lag.unrecoverableLedgers[link.lag.to] != nil { unreplicated = nil }
  }

  /// - Parameters:
  ///   - facts: nil if the region did not answer, or can still accept messages after a failover.
  ///   - lag: narrowed to the namespace.
  ///   - contact: the target's last contact with the region.
  ///   - status: the region's last report.
  package init(
    of namespace: String, from region: String, to target: String, facts: FailoverFacts?, lag: MeshLag? = nil,
    contact: SourceContact?, status: RegionStatus?
  ) {
    (self.region, self.target) = (region, target)
    if let lag, let link = lag.relevantLinks.first(where: { $0.from == region && $0.lag.to == target }) {
      let reported: FailoverRisk = FailoverRisk(link, in: lag)
      lastReported = reported.unreplicated ?? reported.lastReported
      (lastRelayed, hasGaps, hasShortfalls) = (reported.lastRelayed, reported.hasGaps, reported.hasShortfalls)
    }
    if let facts, facts.problems.isEmpty, facts.topics.allSatisfy({ !$0.isReplicated || $0.backlog != nil }) {
      var sum = FailoverFacts.Backlog(messages: 0, bytes: 0, seconds: 0)
      for backlog in facts.topics.compactMap(\.backlog) {
        sum.messages &+= backlog.messages
        sum.bytes &+= backlog.bytes
        sum.seconds = max(sum.seconds, backlog.seconds)
      }
      (unreplicated, lastReported) = (sum, nil)
      return
    }
    unknownSinceMs = contact?.completeThroughMs[namespace].flatMap { $0 > 0 ? $0 : nil }
    if let status, status.isComplete, let quorum = status.quorums?.first(where: { $0.namespace == namespace }),
      quorum.topicsNotInForce == 0
    {
      (quorumRegions, quorumMaxLagMs) = (quorum.state.regions, quorum.state.maxLagMs)
    }
  }

  /// The figures after `label`, and then what else is known.
  package func lines(_ label: String) -> [String] {
    guard unreplicated == nil else { return ["\(label) \(region): \(amount)"] }
    let since = unknownSinceMs.flatMap { ISO8601.string(ms: $0) }
    var lines: [String] = ["\(label) \(region): unknown" + (since.map { " since \($0)" } ?? "")]
    lines += Self.lastReports([self]).map { "  \($0)" }
    if let quorumRegions, let quorumMaxLagMs {
      let rest = quorumMaxLagMs == 0 ? "" : ", except for \(Humanize.seconds(Double(quorumMaxLagMs) / 1000)) of them"
      lines.append(
        "  A replication quorum was in force. Unless it was changed since, \(quorumRegions) regions store "
          + "all acknowledged messages\(rest).")
    }
    return lines
  }

  /// What follows "if", for the risks of one region that is running.
  static func outlook(_ risks: [FailoverRisk]) -> String {
    guard let first = risks.first else { return "" }
    let failure: String = first.ageSeconds.map { "had failed \(Humanize.seconds($0)) ago" } ?? "fails now"
    let parts: [String] = risks.map { "\($0.target) \($0.ageSeconds == nil ? "lacks" : "would lack") \($0.amount)" }
    return "\(first.region) \(failure), \(parts.joined(separator: "; "))"
  }

  /// Sentences about the risks of one region that is silent.
  static func lastReports(_ risks: [FailoverRisk]) -> [String] {
    func lacked(_ backlog: (FailoverRisk) -> Backlog?) -> String {
      risks.compactMap { risk in
        backlog(risk).map { "\(risk.target) lacked \(Humanize.counted($0.messages, "message"))" }
      }
      .joined(separator: " and ")
    }
    let (last, relayed): (String, String) = (lacked(\.lastReported), lacked(\.lastRelayed))
    guard let region = risks.first?.region, !last.isEmpty || !relayed.isEmpty else { return [] }
    let caveat: String = "The loss can be far larger: messages published after that report are not counted."
    guard !last.isEmpty, !relayed.isEmpty, last != relayed else {
      return ["In the last report of \(region), \(last.isEmpty ? relayed : last). \(caveat)"]
    }
    return [
      "In the last report of \(region) to the other regions, \(relayed).",
      "In a later report to this machine, \(last). \(caveat)",
    ]
  }

  /// Whether the target is known to lack nothing.
  var isNone: Bool { unreplicated?.messages == 0 && !hasGaps && !hasShortfalls }

  /// Such as `at most 2 messages (0.01s, 80B)`; nil unless the target lacks a known backlog and nothing else.
  var plainBacklog: String? { unreplicated?.messages ?? 0 > 0 && !hasGaps && !hasShortfalls ? amount : nil }

  private var amount: String {
    guard let unreplicated else { return "an unknown number of messages" }
    let known: [String] = (hasGaps ? ["its gaps"] : []) + (hasShortfalls ? ["what the audit reports"] : [])
    let gaps: String = known.isEmpty ? "" : " besides \(known.joined(separator: " and "))"
    guard unreplicated.messages > 0 else { return "nothing\(gaps)" }
    return "at most \(Humanize.counted(unreplicated.messages, "message")) "
      + "(\(Humanize.seconds(unreplicated.seconds)), \(Humanize.bytes(Double(unreplicated.bytes))))\(gaps)"
  }

  private static func backlog(
    of namespace: String?, on link: LinkLag, _ rows: some Sequence<NamespaceLag>, isTruncated: Bool
  ) -> Backlog? {
    func known(_ messages: UInt64?, _ bytes: UInt64?, _ seconds: Double?) -> Backlog? {
      guard let messages, let seconds else { return nil }
      return Backlog(messages: messages, bytes: bytes ?? 0, seconds: seconds)
    }
    let whole: Backlog? = known(link.behindMessages, link.behindBytes, link.behindSeconds)
    guard let namespace else { return whole }
    if let row = rows.first(where: { $0.namespace == namespace && $0.to == link.to }) {
      return known(row.behindMessages, row.behindBytes, row.behindSeconds)
    }
    // A namespace without topics has no row, and neither has one that a truncated report omits.
    return whole == nil || isTruncated && whole?.messages != 0 ? nil : known(0, 0, 0)
  }
}
