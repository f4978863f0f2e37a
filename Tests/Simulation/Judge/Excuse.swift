/// A documented reason why a check does not apply to one message or transaction. See ``Stage/excuse(_:by:if:)``.
enum Excuse: String, CaseIterable {
  /// A disaster or an operator destroyed its only copy.
  case lastCopy
  /// It was within the lag that its region reported before it was lost.
  case reportedLag
  /// An operator discarded it in a region that was serving clients, or took over before the warning was heeded.
  case discarded
  case retention
  /// It was resent without deduplication.
  case resend
  /// It was resent to a region that may not know its sequence ID.
  case forgottenSequenceID
  /// A failover that may lose messages left it behind.
  case lateMessage
  case severalActiveRegions
  /// A region got it as history, possibly after newer messages.
  case refilledHistory
  case voidCommit
  case severalNamespaces
  /// A clock has jumped past its timeout.
  case wrongClock
  /// A reader went on in a restored region that lacked it, and health has said so.
  case restoredReader

  /// Where the manual states the rule.
  var rule: String {
    switch self {
    case .lastCopy, .reportedLag, .resend, .severalActiveRegions: "docs/concepts/replication.md#what-is-not-guaranteed"
    case .discarded, .retention: "docs/concepts/policies.md#when-messages-are-deleted"
    case .forgottenSequenceID: "docs/internals/failover.md#deduplication"
    case .lateMessage: "docs/guides/failover.md#the-region-returns"
    case .refilledHistory: "docs/guides/rebuild-a-region.md#how-a-refill-works"
    case .voidCommit: "docs/concepts/transactions.md#failover"
    case .severalNamespaces: "docs/concepts/transactions.md#limits"
    case .wrongClock: "docs/concepts/policies.md#message-time"
    case .restoredReader: "docs/guarantees.md#known-faults"
    }
  }
}
