/// Something that would stop clients or make them miss messages after a failover.
package struct FailoverFinding: Encodable, Sendable {
  package enum Code: String, Encodable, Sendable {
    case incomplete, linkDown, missingGrant, unreplicatedTopic, unreplicatedSubscription, wouldSkip, staleSubscription
    case noRetention, noWayBack, quorum, pulsarCluster, otherSurvivor, refill
  }

  package enum Severity: String, Encodable, Sendable {
    /// Stops `meridian failover run`.
    case problem
    case warning
  }

  private static let shownItems: Int = 10

  package let severity: Severity
  package let code: Code
  let message: String
  /// The topics, subscriptions or roles that it concerns.
  var items: [String] = []
  let remedy: String

  package var lines: [String] { lines(after: severity == .problem ? "Problem: " : "Warning: ") }

  package func lines(after label: String) -> [String] {
    var details = Array(items.prefix(Self.shownItems))
    if items.count > details.count { details.append("and \(items.count - details.count) more; --json lists all") }
    let head = "\(label)\(message)\(items.isEmpty ? "." : ":")"
    return [head] + details.map { "    \($0)" } + ["  \(remedy)"]
  }
}
