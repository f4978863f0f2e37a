import Catalog
import Statistics

/// Checks the lag, state, canary, gaps and pauses of each link.
struct LinkChecks {
  let lag: MeshLag
  let thresholds: LagThresholds

  var findings: [Finding] {
    let relevant: [MeshLag.Link] = lag.relevantLinks
    let current: [MeshLag.Link] = relevant.filter(\.isCurrent)
    var all: [Finding] = lag.links.map(backlog) + current.map(state)
    all += current.compactMap { LinkCanary($0.lag, from: $0.from)?.finding(thresholds) }
    all += LinkGaps.all(in: lag).map(\.finding)
    all += Dictionary(grouping: current, by: \.from).sorted { $0.key < $1.key }.flatMap { pauses(of: $0.key, $0.value) }
    return all + relevant.flatMap(warnings)
  }

  private func backlog(of link: MeshLag.Link) -> Finding {
    guard link.isCurrent else { return Finding(.linkLag, .unknown, of: link.subject, "no current report") }
    let stopped: MeshLag.Verdict = link.stoppedSeconds.map(thresholds.judge(stopped:)) ?? .ok
    let behind: MeshLag.Verdict = link.lag.behindSeconds.map(thresholds.judge(behind:)) ?? .unknown
    return Finding(
      .linkLag, .init(max(stopped, behind, link.lag.pausedTopics == nil ? .ok : .warning)), of: link.subject,
      (link.isStopped ? nil : link.lag.pauseLabel) ?? link.lag.state.label)
  }

  /// Whether the link makes progress, whatever its lag is.
  private func state(of link: MeshLag.Link) -> Finding {
    let own: LinkLag = link.lag
    let via: String = own.via.map { " (relayed via \($0.joined(separator: ",")))" } ?? ""
    let name: String = link.subject.link
    let next: String =
      own.isIndirect == true
      ? "Check each link of the path: `meridian links list --context \(link.from)`."
      : own.state == .down
        ? "Find the step that fails: `meridian links test \(name)`." : "See its details: `meridian links show \(name)`."
    let cause: String? = own.state == .behind ? LoadChecks(lag: lag).cause(from: link.from, to: own.to) : nil
    return Finding(
      own.isIndirect == true ? .path : .link, own.state == .ok || own.state == .catchingUp ? .ok : .warning,
      of: link.subject, "\(own.state.rawValue)\(via) \(own.reason)",
      remedy: own.pausedTopics != nil && own.state == .behind
        ? "A pause holds back messages. See how to resume: `meridian replication pauses --context \(link.from)`."
        : cause ?? next)
  }

  private func pauses(of region: String, _ links: [MeshLag.Link]) -> [Finding] {
    let severity: Finding.Severity = links.contains { $0.lag.pausedTopics != nil } ? .warning : .notice
    return links.map(\.lag).pauses(in: lag.namespace).map {
      Finding(
        .pause, severity, of: .init(region: region), $0.summary,
        remedy: "To resume: \($0.scope.resumeCommand) --context \(region)")
    }
  }

  private func warnings(of link: MeshLag.Link) -> [Finding] {
    (link.lag.warnings ?? []).map {
      Finding(.linkWarning, .notice, of: link.subject, $0, remedy: "Check the admin API of \(link.lag.to).")
    }
  }
}

extension [LinkLag] {
  /// Each pause of a region once, although several of its links may list it.
  package func pauses(in namespace: String?) -> [ReplicationPause] {
    var seen: Set<ReplicationPause.Scope> = []
    return flatMap { $0.pauses ?? [] }.filter {
      (namespace == nil || $0.scope.isWholeLink || $0.scope.namespace?.description == namespace)
        && seen.insert($0.scope).inserted
    }
  }
}
