/// The part of the lag screen that `--subs` adds.
struct SubscriptionTables {
  private typealias Listed = (group: MeshSubscriptions.Namespace, copy: SubscriptionLag.Copy)

  static let namespaceTable: FittingTable = FittingTable(columns: [
    .init(title: "SUBSCRIPTIONS OF"), .init(title: "LINK"), .init(title: "COPIES", isRight: true, rank: 1),
    .init(title: "STALE", isRight: true), .init(title: "STATE"),
  ])
  static let copyTable: FittingTable = FittingTable(columns: [
    .init(title: "SUBSCRIPTION"), .init(title: "TOPIC"), .init(title: "LINK"), .init(title: "STALE", isRight: true),
    .init(title: "BACKLOG", isRight: true, rank: 1), .init(title: "STATE"),
  ])

  let subscriptions: MeshSubscriptions
  let findings: [Finding]
  let thresholds: LagThresholds
  let style: LagScreen.Style

  /// The worst finding, in a few words.
  var headline: String {
    guard let worst = findings.atLeast(.warning).worstFirst.first else {
      return total == 0 ? "no replicated subscriptions" : "subscriptions ok"
    }
    guard let namespace = worst.subject.namespace else { return "subscriptions unknown" }
    return "subscriptions of \(namespace) \(worst.subject.link): \(worst.text)"
  }

  var namespaces: [String] {
    var table = Self.namespaceTable
    table.rows = subscriptions.namespaces.map { group -> [String] in
      let age = group.lag.copies == 0 ? "-" : stale(group.lag.staleSeconds, in: group)
      return [group.lag.namespace, link(group), String(group.lag.copies), age, group.state(thresholds)]
    }
    return lines(of: table, total: subscriptions.namespaces.count)
  }

  var copies: [String] {
    var table = Self.copyTable
    let all: [Listed] = subscriptions.namespaces.flatMap { group in group.lag.worst.map { (group, $0) } }
    table.rows = all.sorted { $0.copy.isWorse(than: $1.copy) }.map { group, copy -> [String] in
      [
        copy.subscription, String(copy.topic.trimmingPrefix("persistent://")), link(group),
        stale(copy.staleSeconds, in: group), copy.backlogEntries.map { String($0) } ?? "-",
        group.isCurrent ? state(of: copy) : "unknown",
      ]
    }
    return lines(of: table, total: total)
  }

  var notices: [String] {
    var lines = subscriptions.unknown.map { "The state of the subscriptions in \($0.region) is unknown: \($0.reason)." }
    if subscriptions.namespaces.contains(where: { $0.lag.unreplicated > 0 }) {
      lines.append(
        """
        \(thresholds.isStrict ? "Warning" : "Notice"): a subscription that is not replicated loses its position in a \
        failover. To replicate all subscriptions of a namespace, run `meridian replication enable` with --subscriptions.
        """)
    }
    return lines
  }

  private var limit: Int { max(0, style.namespaces) }
  private var total: Int { subscriptions.namespaces.reduce(0) { $0 &+ $1.lag.copies } }

  private func link(_ group: MeshSubscriptions.Namespace) -> String { style.name(from: group.from, to: group.lag.to) }

  private func stale(_ seconds: Double?, in group: MeshSubscriptions.Namespace) -> String {
    (group.isCurrent ? seconds : nil).map(Humanize.seconds) ?? "unknown"
  }

  private func state(of copy: SubscriptionLag.Copy) -> String {
    if copy.wouldSkip { return "WOULD SKIP" + (copy.problem.map { ": \($0)" } ?? "") }
    if let problem = copy.problem { return problem }
    guard let seconds = copy.staleSeconds else { return "not confirmed by the destination" }
    return thresholds.judge(behind: seconds) > .ok ? "stale" : "ok"
  }

  private func lines(of table: FittingTable, total: Int) -> [String] {
    var table: FittingTable = table
    table.limit = min(limit, table.rows.count)
    guard table.limit > 0 else { return [] }
    return table.lines(style.layout) + (total > table.limit ? ["and \(total - table.limit) more"] : [])
  }
}
