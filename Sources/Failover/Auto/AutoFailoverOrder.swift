import Catalog
import Election

/// An operator's command to one voter.
package struct AutoFailoverOrder: Codable, Hashable, Sendable {
  package enum Action: String, Codable, Sendable {
    /// For all three voters, with the same `region`, `policy`, `home` and `afterTerm`.
    case enable
    /// For the active region, with `policy`. The mode `off` disables elections.
    case configure
    /// For the active region, with the target as `region`.
    case handOver
    /// For a standby, when the active region is lost.
    case takeOver
    /// For a region without a majority. It turns elections off.
    case overrule
    /// For each voter, once elections are off.
    case forget
    /// For the target of a manual failover, before its election, with `holds`, `acceptsLoss` and `address`.
    case prepare
  }

  package var action: Action
  package var region: String?
  package var policy: ElectionPolicy?
  package var home: NamespaceHome?
  /// At least the highest term that a voter has promised for the namespace.
  package var afterTerm: Term?
  /// For `handOver`: a planned failover has drained the region. The region checks this itself.
  package var isDrained: Bool?
  /// For `configure`: the voter is a standby without a vote, and asks the other voters of `policy` for theirs.
  package var rejoins: Bool?
  /// For `takeOver`: the standby need not be eligible.
  package var acceptsLoss: Bool?
  /// For `prepare`: whether to hold back the messages that are left behind.
  package var holds: Bool?
  /// For `prepare`: where clients reach the target.
  package var address: BrokerAddress?
  /// For `prepare`: nil keeps the stored choice.
  package var messageIds: MessageIDChoice?

  package init(_ action: Action) { self.action = action }
}

/// A voter's answer to an ``AutoFailoverOrder``.
package struct AutoFailoverAnswer: Codable, Hashable, Sendable {
  /// Why the order has no effect, as the raw value of an ``ElectionDecision/Refusal``; nil if it was accepted.
  package var refusal: String?
  /// The state afterwards; nil if the voter has no vote.
  package var state: AutoFailoverState?

  package init(refusal: ElectionDecision.Refusal?, state: AutoFailoverState?) {
    (self.refusal, self.state) = (refusal?.rawValue, state)
  }

  package func isRefused(as reason: ElectionDecision.Refusal) -> Bool { refusal == reason.rawValue }
}
