import Catalog
import Failover

/// Predicts what a failover does to the transactions of a namespace.
struct TransactionCheck: Sendable {
  private typealias Part = FailoverFacts.Transaction

  let namespace: NamespaceName
  let target: String
  let survey: FailoverSurvey
  /// By region, including the target.
  let facts: [String: FailoverFacts]
  /// The target's.
  let quorum: ReplicationQuorum?
  /// Whether a lost region may have given receipts without the quorum.
  var distrustsQuorum: Bool = false

  /// Nil if no loaded topic has had transactions, and none is known to use several namespaces.
  var findings: [Finding]? {
    let lists: [[Part]] = facts.values.flatMap(\.topics).compactMap(\.transactions)
    guard !lists.isEmpty || facts.values.contains(where: { $0.crossNamespaceTransactions == .seen }) else { return nil }
    guard survey.home.region != target else { return [] }
    let all: [String: [Part]] = Dictionary(grouping: lists.joined(), by: \.id)
    var (holding, leftOver, voided, adopted): ([String], [String], [String], [String]) = ([], [], [], [])
    for (id, parts) in all.sorted(by: { $0.key < $1.key }) {
      let kinds: Set<Part.Kind> = Set(parts.map(\.kind))
      if kinds.contains(.leftOver) {
        leftOver.append(id)
      } else if kinds.contains(.holdsReplication) {
        holding.append(id)
      } else if !kinds.contains(.ending) {
        if parts.allSatisfy(isAdoptable) { adopted.append(id) } else { voided.append(id) }
      }
    }
    let end: String = "Commit or abort them first, or wait for their timeout."
    let open: [Finding?] = [
      finding(holding, .warning, "would hold back the replication that the failover waits for", remedy: end),
      finding(leftOver, .warning, "from before an earlier failover would delay this one", remedy: end),
      finding(
        voided, .warning, "would be voided by \(target)", remedy: "Their commits fail, so clients must repeat them."),
      finding(adopted, .notice, "would be adopted by \(target), where clients can commit or abort them"),
    ]
    return [incapableTarget, crossing].compactMap { $0 } + (open + [missingQuorum]).compactMap { $0 }
  }

  private var incapableTarget: Finding? {
    guard survey.states[target]?.hasTransactions != true,
      survey.states.values.contains(where: { $0.hasTransactions == true })
        || !survey.unreachable.isEmpty
    else { return nil }
    return Finding(
      .noTransactions, .critical, of: subject, "the namespace uses transactions, and \(target) would refuse them",
      remedy: "Upgrade the brokers of \(target) if necessary, and set transactionCoordinatorEnabled=true there.")
  }

  private var missingQuorum: Finding? {
    guard incapableTarget == nil, quorum.map({ $0.maxLagMs == 0 && $0.regions > 1 }) != true else { return nil }
    return Finding(
      .transactionQuorum, .warning, of: subject,
      "the namespace uses transactions without a synchronous quorum, so a forced failover voids the open ones, and "
        + "Flink loses output that it has checkpointed",
      remedy:
        "For exactly-once output, run `meridian namespaces set-replication-quorum \(namespace) --regions 2` while "
        + "a region is active and a standby is up.")
  }

  private var crossing: Finding? {
    let answers: [FailoverFacts.Crossing] = facts.values.compactMap(\.crossNamespaceTransactions)
    guard !answers.isEmpty else { return nil }
    guard answers.contains(.seen) else {
      return Finding(
        .unchecked, .notice, of: subject, "failed to check whether transactions use several namespaces",
        remedy: "Run `meridian doctor` to try again.")
    }
    return Finding(
      .crossNamespaceTransactions, .warning, of: subject,
      "transactions use \(namespace) together with other namespaces, so \(target) can apply only a part of one",
      remedy: "Stop those applications until all their namespaces have failed over.")
  }

  private var subject: Finding.Subject { Finding.Subject(to: target, namespace: "\(namespace)") }

  private func isAdoptable(_ part: Part) -> Bool {
    guard part.kind == .sending else { return false }
    guard !survey.unreachable.isEmpty else { return true }
    guard !distrustsQuorum else { return false }
    return part.isSynchronous && quorum.map { $0.maxLagMs == 0 && survey.unreachable.count < $0.regions } == true
  }

  private func finding(_ ids: [String], _ severity: Finding.Severity, _ fate: String, remedy: String = "") -> Finding? {
    guard !ids.isEmpty else { return nil }
    let text: String = "\(ids.count) open transaction\(ids.count == 1 ? "" : "s") \(fate)"
    return Finding(.openTransactions, severity, of: subject, text, items: ids, remedy: remedy)
  }
}
