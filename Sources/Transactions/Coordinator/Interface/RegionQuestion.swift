import Catalog
import PulsarWire

/// What a coordinator asks the coordinator of the same number in another region. It is safe to repeat.
package struct RegionQuestion: Codable, Hashable, Sendable {
  /// In which capacity a region is asked for outcomes.
  package enum Capacity: String, Codable, Sendable, CaseIterable {
    /// It wrote the transactions.
    case origin
    /// It is active, and judges the transactions of earlier epochs.
    case judge
    /// It was active in the epoch before.
    case predecessor
  }

  package enum Body: Codable, Hashable, Sendable {
    /// Answered with `statuses`, in the same order. At most ``TransactionLimits/batch`` IDs. Without any, it is
    /// answered only by a region that knows of no later epoch and of no failover.
    case status([TransactionID], Capacity)
    /// Hands the transaction over if it is new there, and adds topics of the question's namespace.
    case add(TransactionID, TransactionTerms, topics: [TopicName])
    case end(TransactionID, commits: Bool, by: TransactionCaller)
  }

  package var coordinator: Int
  /// The link must be authorized for it.
  package var namespace: NamespaceName
  /// The namespace's epoch in the asking region.
  package var epoch: Int
  package var body: Body
  /// For an `add`, the time on the clock that its terms refer to.
  package var askedAtMs: Int64?
  /// Absent from release 0.3.0, which commits its own transaction without waiting for messages that were added elsewhere.
  package var awaitsResumedMessages: Bool? = true

  package init(coordinator: Int, namespace: NamespaceName, epoch: Int, body: Body) {
    (self.coordinator, self.namespace, self.epoch, self.body) = (coordinator, namespace, epoch, body)
  }
}

/// The answer to a ``RegionQuestion``.
package enum RegionAnswer: Codable, Hashable, Sendable {
  package enum Status: Codable, Hashable, Sendable {
    /// Ask again.
    case pending
    /// The region has opened or adopted the transaction, and no decision has taken effect.
    case open
    /// It is finished when all its markers are stored. A verdict is about what another region or epoch has written.
    case ended(TransactionOutcome, isFinished: Bool, isVerdict: Bool)
    case forgotten
  }

  case statuses([Status])
  case added
  case ended(TransactionOutcome)
  /// The region knows nothing of the transaction in this namespace. The host also answers an `end` with it for a region
  /// that has no coordinators.
  case unknown
  case refused(TransactionError)
  case unavailable(reason: String)
}

/// A question on its way to a region.
package struct RegionCall: Hashable, Sendable {
  package var region: String
  package var question: RegionQuestion
  var number: UInt64
}

/// Whose a transaction is, and how long it may stay open.
package struct TransactionTerms: Codable, Hashable, Sendable {
  private enum CodingKeys: String, CodingKey { case role, openedAtMs, deadlineMs }

  package var role: String
  package var openedAtMs: Int64
  package var deadlineMs: Int64
  /// The region whose credential opened it. Only the coordinator that gave it its ID knows, and only with authentication.
  var issuer: String?

  package init(role: String, openedAtMs: Int64, deadlineMs: Int64) {
    (self.role, self.openedAtMs, self.deadlineMs) = (role, openedAtMs, deadlineMs)
  }

  var timeoutMs: Int64 { deadlineMs &- openedAtMs }

  /// The same terms on a clock that is `ms` ahead.
  func shifted(by ms: Int64) -> TransactionTerms {
    func shift(_ time: Int64) -> Int64 { min(max(time &+ ms, 0), 1 << 53) }
    return TransactionTerms(role: role, openedAtMs: shift(openedAtMs), deadlineMs: shift(deadlineMs))
  }
}
