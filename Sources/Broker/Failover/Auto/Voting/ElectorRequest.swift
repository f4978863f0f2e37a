import Catalog
import Election
import Failover

/// What a broker passes to the broker that runs its region's elector. The names are on the wire: keep them.
package enum ElectorRequest: Codable, Sendable {
  package struct Answer: Codable, Sendable {
    var decision: ElectionDecision?
    var states: [AutoFailoverState] = []
    /// For the sender of a message.
    var messages: [VoterMessage] = []
  }

  /// - Parameter sender: the region that the link has proven.
  case message(VoterMessage, sender: String)
  /// - Parameter rejoins: see ``AutoFailoverOrder/rejoins``.
  case command(ElectionCommand<NamespaceHome>, namespace: NamespaceName, rejoins: Bool? = nil)
  case report(ElectionReport<NamespaceHome>, namespace: NamespaceName)
  /// Of one namespace, or of all.
  case states(namespace: NamespaceName?)

  /// How long the other broker waits. A message is worth little once the next renewal is due.
  package var timeout: Duration {
    switch self {
    case .message, .report: .seconds(2)
    case .states: .seconds(3)
    case .command: .seconds(30)
    }
  }
}
