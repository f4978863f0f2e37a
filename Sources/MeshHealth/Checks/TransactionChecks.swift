import Catalog
import Statistics

/// Finds the topics that a transaction has held back for long, and the transactions that a failover can tear.
package struct TransactionChecks {
  /// The threshold of the shipped alert.
  package static let heldBackSeconds: Int = 600
  static let abortWarning: String = "Aborting loses its messages, including output that Flink has checkpointed."
  private static let listed: Int = 10

  let subject: Finding.Subject
  let answer: Result<TransactionList, InspectionFacts.Failure>

  private var here: String { "--context \(subject.region ?? "")" }

  var findings: [Finding] {
    switch answer {
    // Earlier releases have no transactions.
    case .failure(let failure) where failure.httpStatus == 404: return []
    case .failure(let failure): return [unchecked("failed to list transactions: \(failure)")]
    case .success(let list):
      let unexamined: [Finding] = list.transactions.filter { $0.holdsBack == nil }.prefix(1).map {
        unchecked("failed to examine the topics of transaction \($0.id)")
      }
      return list.transactions.compactMap(heldBack).prefix(Self.listed) + unexamined
        + crossing(list.crossedNamespaces ?? [])
    }
  }

  private func crossing(_ namespaces: [String]) -> [Finding] {
    guard !namespaces.isEmpty else { return [] }
    let others: String = namespaces.count > Self.listed ? " and \(namespaces.count - Self.listed) more" : ""
    let finding: Finding = Finding(
      .crossNamespaceTransactions, .notice, of: subject,
      "transactions over several namespaces are in use, and a failover can apply only a part of one: "
        + namespaces.prefix(Self.listed).joined(separator: ", ") + others,
      remedy: "Keep the topics of a transaction in one namespace. To enforce that, run `meridian namespaces "
        + "set-single-namespace-transactions NAMESPACE --enable`.")
    return [finding]
  }

  private func heldBack(by row: TransactionSummary) -> Finding? {
    let held: [TransactionSummary.HeldTopic] = (row.holdsBack ?? []).filter {
      $0.seconds >= Double(Self.heldBackSeconds)
    }
    guard let longest = held.max(by: { $0.seconds < $1.seconds }) else { return nil }
    let others: String = held.count > 1 ? " and \(Humanize.counted(held.count - 1, "other topic"))" : ""
    return Finding(
      .heldBackTopic, .warning, of: subject,
      "transaction \(row.id) has held back \(longest.topic)\(others) for \(Humanize.seconds(longest.seconds))",
      remedy:
        "Run `meridian transactions show \(ShellWord.quoted(row.id)) \(here)`. If no application will end it, run "
        + "`meridian transactions abort \(ShellWord.quoted(row.id)) \(here)`. \(Self.abortWarning)")
  }

  private func unchecked(_ text: String) -> Finding {
    Finding(.unchecked, .notice, of: subject, text, remedy: "Try again: `meridian transactions list \(here)`.")
  }
}
