import Catalog
import Statistics

/// Checks the lag and the safeguards of each namespace, and whether a region lacks its messages.
struct NamespaceChecks {
  let lag: MeshLag
  let thresholds: LagThresholds

  var findings: [Finding] {
    let quorums: [Finding] = lag.quorums.map { $0.finding(thresholds) }
    let clients: [Finding] = lag.missingClients.compactMap(\.finding)
    return [lag.namespaces.compactMap(backlog), clients, quorums, limits, missing, unkept, subscriptions].flatMap { $0 }
  }

  private func backlog(of row: MeshLag.Namespace) -> Finding? {
    guard row.isCurrent, let seconds = row.lag.behindSeconds else {
      return Finding(.namespaceLag, .unknown, of: row.subject, "lag unknown")
    }
    var verdict: MeshLag.Verdict = max(thresholds.judge(behind: seconds), row.lag.pausedTopics == nil ? .ok : .warning)
    // A topic of another namespace can be what blocks the link.
    if let link = lag.links.first(where: { $0.from == row.from && $0.lag.to == row.lag.to }),
      let stopped = link.stoppedSeconds,
      link.lag.state == .down && row.lag.isIndirect != true || row.lag.blockedTopics != 0
    {
      verdict = max(verdict, thresholds.judge(stopped: stopped))
    }
    guard verdict != .ok else { return nil }
    return Finding(.namespaceLag, .init(verdict), of: row.subject, "\(Humanize.seconds(seconds)) behind")
  }

  /// The most urgent first.
  private var limits: [Finding] {
    func left(_ row: MeshLag.Namespace) -> Double { row.lag.backlogLimit?.secondsLeft ?? .infinity }
    return lag.namespaces.filter { $0.isCurrent && $0.lag.backlogLimit != nil }.sorted { left($0) < left($1) }
      .compactMap(limit)
  }

  private func limit(of row: MeshLag.Namespace) -> Finding? {
    guard let status = row.lag.backlogLimit else { return nil }
    let usage: [String?] = [
      status.limit.maxBytes.map { "\(Humanize.bytes(Double(status.usedBytes))) of \(Humanize.bytes(Double($0)))" },
      status.limit.maxAgeSeconds.map { "\(Humanize.seconds(status.ageSeconds)) of \(Humanize.seconds(Double($0)))" },
    ]
    let start: String =
      "\(row.lag.namespace) from \(row.from) to \(row.lag.to) uses \(status.isComplete ? "" : "at least ")"
      + usage.compactMap { $0 }.joined(separator: " and ")
    let effect: String = status.limit.action == .hold ? "producers are held" : "the oldest messages are dropped"
    let remedy: String =
      "Repair the link, or raise the limit in \(row.from) with `meridian namespaces set-replication-backlog-limit`."
    guard !status.isReached else {
      return Finding(
        .backlogLimit, .critical, of: row.subject, "\(start). The limit was reached: \(effect)", remedy: remedy,
        headline: "\(row.lag.namespace) has reached its replication backlog limit in \(row.from)")
    }
    let outlook: String? = status.secondsLeft.map { ". About \(Humanize.seconds($0)) left until \(effect)" }
    return Finding(
      .backlogLimit, outlook != nil || status.ageSeconds >= 5 ? .notice : .ok, of: row.subject,
      start + (outlook ?? ", and is not growing"), remedy: remedy)
  }

  private var missing: [Finding] {
    let losses: [Finding] = lag.losses.map {
      Finding(
        $0.isRelayed == true || $0.isUnconfirmed == true ? .relayedLoss : .loss, .warning,
        of: .init(region: $0.origin, to: $0.missingIn, namespace: $0.namespace), $0.description, remedy: $0.remedy)
    }
    return losses
      + lag.blockedRelays.map {
        Finding(
          .blockedRelay, .warning, of: .init(region: $0.relay, to: $0.to, namespace: $0.namespace), $0.problem,
          remedy: $0.remedy)
      }
  }

  private var unkept: [Finding] {
    let retention: [Finding] = lag.notices.map {
      Finding(
        .retention, thresholds.isStrict ? .warning : .notice, of: .init(region: $0.region, namespace: $0.namespace),
        $0.problem, remedy: $0.remedy)
    }
    return retention
      + lag.withheld.map {
        Finding(
          .withheld, $0.isConflict ? .warning : .notice, of: .init(namespace: $0.namespace), $0.problem,
          remedy: $0.remedy)
      }
  }

  private var subscriptions: [Finding] {
    guard let all = lag.subscriptions else { return [] }
    let groups: [Finding] = all.namespaces.map {
      Finding(
        .subscriptions, .init($0.verdict(thresholds)),
        of: .init(region: $0.from, to: $0.lag.to, namespace: $0.lag.namespace), $0.state(thresholds),
        items: $0.lag.worst.compactMap { copy in copy.problem.map { "\(copy.subscription) of \(copy.topic): \($0)" } })
    }
    return groups + all.unknown.map { Finding(.subscriptions, .unknown, of: .init(region: $0.region), $0.reason) }
  }
}
