import Catalog
import LogModel

/// The way out for a copy whose storage is lost. A refill cannot check what replacing it would lose, so an operator deletes it.
package enum UnreadableCopy {
  package static func remedy(for topic: TopicName, in region: String) -> String {
    let (name, place): (String, String) = (ShellWord.quoted(topic.description), ShellWord.quoted(region))
    return "If the storage in \(region) cannot be repaired, give up that copy, with the messages that only it has: run "
      + "`meridian topics delete \(name) --force --context \(place)`, and then "
      + "`meridian replication refill \(name) --region \(place) --replace`. "
      + "A standby first needs `meridian failover auto disable \(topic.namespace)`, if automatic failover is enabled"
  }

  /// Adds the remedy if the target cannot load the copy. Releases report that only in words.
  static func explaining(_ problem: String, of step: RefillStep, in region: String) -> String {
    guard step.action == .describe(target: region),
      problem.contains("could not be loaded") || problem.contains("failed to read topic log")
    else { return problem }
    return "\(problem)\(problem.hasSuffix(".") ? "" : ".") \(remedy(for: step.topic, in: region))"
  }
}

extension RefillSite {
  /// Reads the rest of a topic that has transactions, also behind undecided ones.
  package func readTransactions(of topic: TopicName, after start: Position, in region: String) async throws {
    let question: TransactionEvidence.Question = .outcomes(of: TransactionRanges(ascending: []))
    var next: Position? = start
    while let position = next {
      let step: RefillStep = RefillStep(topic, .examine(question: question, after: position))
      next = try await require([step], in: topic.namespace, of: region).first?.evidence?.next
    }
  }
}
