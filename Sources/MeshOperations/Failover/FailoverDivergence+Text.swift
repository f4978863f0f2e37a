import Failover

extension FailoverDivergence {
  /// Empty without transactions.
  package var transactionLines: [String] {
    let region: String = active ?? "the active region"
    var notes: [String] = transactionProblem.map { ["Unknown for the transactions in \(region): \($0)"] } ?? []
    if let openTransactions {
      notes.append("Transactions that \(region) has not decided yet: \(openTransactions.joined(separator: ", "))")
    }
    if hasUnlistedTransactions == true { notes.append("\(region) has too many transactions to list them all.") }
    guard let voidTransactions else { return notes }
    return ["Void transactions, which are never delivered in \(region):"] + voidTransactions.map { "    \($0.text)" }
      + notes
  }
}

extension DivergentTransaction {
  var text: String {
    let fate: String = wasCommitted.map { $0 ? "committed" : "not committed" } ?? "perhaps committed"
    let names: [String] = topics + (topicCount > topics.count ? ["and \(topicCount - topics.count) more"] : [])
    return "\(id): \(fate) in the old region, \(messages) message\(messages == 1 ? "" : "s")"
      + (names.isEmpty ? "" : " in \(names.joined(separator: ", "))")
  }
}
