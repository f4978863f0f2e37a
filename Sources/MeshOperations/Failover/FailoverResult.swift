import Catalog
import Failover
import MeshHealth

/// What `run`, `cancel` or `release` did with one namespace.
package struct FailoverResult: Encodable, Sendable {
  private enum CodingKeys: String, CodingKey {
    case namespace, home, unconfirmed, uncollected, missedSurvivors, error, loss, clients, findings, sharedAddress
    case messageIDs = "messageIds"
  }

  package let namespace: NamespaceName
  package private(set) var home: NamespaceHome?
  /// The regions that have not confirmed the change, with the reasons.
  package private(set) var unconfirmed: [String: String]?
  /// Why the target may lack messages that another survivor has.
  package private(set) var uncollected: [String]?
  /// The standbys that may have released transactions which the target voids.
  package internal(set) var missedSurvivors: [String]?
  package private(set) var error: String?
  /// What a forced failover left behind.
  package internal(set) var loss: [FailoverRisk]?
  package internal(set) var clients: MovedClients?
  package internal(set) var messageIDs: MessageIDReport?
  var sharedAddress: String?
  var findings: [Finding]?
  var soleCopy: Finding?
  /// Whether the record is that of an earlier failover, which the voters may have made.
  var mayFollowElection: Bool = false

  init(_ namespace: NamespaceName, _ outcome: FailoverCoordinator.Outcome) {
    (self.namespace, home, unconfirmed) = (namespace, outcome.home, outcome.unconfirmed)
    uncollected = outcome.uncollected.isEmpty ? nil : outcome.uncollected
  }

  package init(_ namespace: NamespaceName, error: any Error) { (self.namespace, self.error) = (namespace, "\(error)") }

  package var lines: [String] {
    guard let home else { return [] }
    var lines: [String] = ["\(namespace): \(home.statusText)"]
    if let sharedAddress { lines.append("Shared address: \(sharedAddress)") }
    for (region, reason) in (unconfirmed ?? [:]).sorted(by: { $0.key < $1.key }) {
      lines.append("\(region) has not confirmed this, and treats clients as before until it hears of it: \(reason)")
    }
    lines += (uncollected ?? []).map { "Not collected from the other survivors: \($0)" }
    lines += (missedSurvivors ?? []).map {
      "The failover may have missed \($0): it may have released transactions that \(home.region ?? "the target") voids."
    }
    lines += (loss ?? []).flatMap { $0.lines("Left behind in") }
    lines += soleCopy?.lines ?? []
    lines += home.takeoverLines(namespace, hasVoters: mayFollowElection)
    lines += messageIDs?.resultLines ?? []
    lines += clients?.lines ?? []
    // Producers are still stopped, so this must be the last thing that the operator reads.
    return lines + (findings ?? []).filter { $0.code == .quorum }.flatMap(\.lines)
  }
}
