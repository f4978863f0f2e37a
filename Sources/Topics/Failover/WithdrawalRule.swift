import Catalog
import TopicLog

/// Decides whether a region that has lost an election withdraws a topic's late messages. A value without I/O.
///
/// The winner has every message that got a receipt. A message is withdrawn only if no destination has it or can still get
/// it, and the topic's own quorum has not settled it. Withdrawing only some would deliver old values without the newer ones.
package struct WithdrawalRule: Sendable {
  package enum Destination: Equatable, Sendable {
    /// It has no open stream, or entries are on their way.
    case unknown
    /// It has the late messages, or its watermark proves nothing.
    case doubtful
    case stores(through: Position, incarnation: UInt64)
  }

  enum Verdict: Equatable, Sendable {
    case deliver, wait
    case withdraw(after: Position)
  }

  var home: NamespaceHome
  var local: String
  var unsettled: ReceiptGate.Unsettled
  var destinations: [String: Destination]
  /// Whether the topic has durably forgotten its producers. Otherwise a resend could count as a duplicate of a hidden message.
  var hasEnteredEpoch: Bool
  /// Up to here, a late message may have replaced an acknowledged value. Nil while a compaction is in progress.
  var compactedThrough: Position?

  var verdict: Verdict {
    guard home.isLosslessElection(from: local), home.transition == nil, let winner = home.region,
      let copy = destinations[winner], !destinations.values.contains(.doubtful)
    else { return .deliver }
    guard case .stores(let cut, let incarnation) = copy else { return .wait }
    // A winner that was rebuilt, or has deleted the topic, no longer has every acknowledged message.
    guard home.takeover?.losslessIn == "\(incarnation)", cut > .earliest || unsettled.isExact else { return .deliver }
    for case .stores(let through, _) in destinations.values where through > cut { return .deliver }
    guard hasEnteredEpoch, let compactedThrough, !destinations.values.contains(.unknown) else { return .wait }
    let start: Position = max(cut, unsettled.after)
    return compactedThrough <= start ? .withdraw(after: start) : .deliver
  }
}
