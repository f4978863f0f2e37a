import PulsarWire

/// Learns the active region's verdict on a transaction from the logs, because coordinators forget outcomes after a day.
struct VerdictRules: Sendable {
  enum Verdict: Sendable { case void, committed, unknown, shownNowhere }

  /// All topics of each region together.
  private let regions: [String: TransactionEvidence]
  /// The target comes first only with what it hides from before a forced failover.
  private let target: String
  private let active: String?

  init(_ evidence: RefillVerdicts.Evidence, target: String, active: String?) {
    (self.target, self.active) = (target, active)
    regions = evidence.mapValues { copies in
      var all: TransactionEvidence = copies.values.reduce(into: TransactionEvidence()) { $0.add(page: $1) }
      all.standing.hasSkips = copies.values.contains(where: \.standing.hasSkips)
      // An adopted transaction is committed without the messages that arrive late.
      all.hidden.subtract(all.shown)
      return all
    }
  }

  func verdict(on id: TransactionID) -> Verdict {
    let showing: Int = regions.values.count { $0.shown.contains(id) }
    guard showing > 0 else { return .shownNowhere }
    let judge: TransactionEvidence? = active.flatMap { regions[$0] }
    // No failover can have made it void, so the target hides it only because it has lost a part.
    if let judge, judge.shown.contains(id), !judge.exposed.contains(id) { return .committed }
    if isForgottenCommit(id) { return .committed }
    if regions[target]?.hidden.contains(id) == true || judge?.hidden.contains(id) == true { return .void }
    if judge?.shown.contains(id) == true { return .committed }
    // The active region has trimmed or lost its parts, never got any, or cannot be asked.
    if regions.values.contains(where: { $0.voided.contains(id) }) { return .void }
    guard regions.values.contains(where: { $0.exposed.contains(id) }) else { return .committed }
    let hiding: [TransactionEvidence] = regions.values.filter { $0.hidden.contains(id) }
    // Without a gap, a standby hides a commit only if the active region does.
    if hiding.contains(where: { !$0.standing.hasSkips }) { return .void }
    return showing > 1 ? .committed : .unknown
  }

  /// Whether the only region that hides it has adopted and committed it, and has lost that marker in a restore.
  private func isForgottenCommit(_ id: TransactionID) -> Bool {
    let hiding: [(key: String, value: TransactionEvidence)] = regions.filter { $0.value.hidden.contains(id) }
    guard hiding.count == 1, let (region, own) = hiding.first, let origin = own.origin,
      own.adoptedBy?[origin]?.contains(id) != true, let active,
      active == region || regions[active]?.shown.contains(id) == true
    else { return false }
    return regions.values.contains { $0.shown.contains(id) && $0.adoptedBy?[origin]?.contains(id) == true }
  }
}
