import Catalog
import Failover
import Transactions

/// What the undecided transactions of one topic mean for a failover. A value without I/O.
struct FailoverTransactions: Sendable {
  let parts: [TransactionPart]
  /// As ``EpochTrail/lastUndrainedEpoch(of:_:)``.
  let lastUndrainedEpoch: Int
  /// Whether the target receives atomic transactions before they are decided.
  let targetHasTransactions: Bool

  var facts: [FailoverFacts.Transaction] {
    parts.compactMap { part in
      kind(of: part).map { .init(id: "\(part.id)", kind: $0, isSynchronous: part.begin?.isSynchronous == true) }
    }
  }

  /// Why the backlog to the target cannot drain; nil if no transaction is the reason.
  var drainObstacle: String? {
    guard let part = parts.first(where: holdsReplication) else { return nil }
    // Topics store no marker of an atomic transaction during a failover.
    let first: String = part.begin?.isAtomic == true ? "cancel the failover, and " : ""
    return "the open transaction \(part.id) holds replication back: \(first)commit or abort it, or wait for its timeout"
  }

  /// Why the target cannot become active yet. It would judge the transaction without knowing the present verdict.
  func targetObstacle(active: String?) -> String? {
    guard let part = parts.first(where: isLeftOver) else { return nil }
    return
      "transaction \(part.id) from before an earlier failover is still undecided: if \(active ?? part.region) has it "
      + "open, cancel the failover and commit or abort it"
  }

  /// Nil if the failover does not affect it.
  private func kind(of part: TransactionPart) -> FailoverFacts.Transaction.Kind? {
    if isLeftOver(part) { return .leftOver }
    if part.marker != nil { return .ending }
    if holdsReplication(part) { return .holdsReplication }
    guard part.begin?.isAtomic != false else { return nil }
    return part.begin == nil || part.hasIntents || part.contents == .broken ? .unadoptable : .sending
  }

  private func isLeftOver(_ part: TransactionPart) -> Bool {
    part.epoch < lastUndrainedEpoch && part.begin?.isAtomic != false
  }

  private func holdsReplication(_ part: TransactionPart) -> Bool {
    part.isLocal && part.messages > 0 && (part.begin?.isAtomic == false || !targetHasTransactions)
  }
}
