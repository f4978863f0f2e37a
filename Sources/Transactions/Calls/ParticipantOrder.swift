import PulsarWire

/// What a coordinator asks of a topic. Every order is safe to repeat.
package enum ParticipantOrder: Codable, Hashable, Sendable {
  /// Stores the begin record. `epoch` and `isAtomic` are the same for all topics of the namespace.
  /// `reach` is set if an authenticated role's transaction has several namespaces.
  case enrol(
    TransactionID, role: String, openedAtMs: Int64, deadlineMs: Int64, epoch: Int, isAtomic: Bool,
    reach: TransactionReach? = nil)
  /// Stores a resume record, after which an adopted transaction accepts messages in this epoch. It only answers
  /// ``TransactionPart/awaitsResume``, so a broker of an earlier release does not get it.
  case resume(TransactionID, epoch: Int)
  /// Stores the marker, unless the topic has one of this epoch.
  case mark(TransactionID, TransactionOutcome, epoch: Int, isImmediate: Bool, participants: [String: Int])
  /// Applies an outcome that the coordinator has stored, without an entry in the log.
  /// `isUnjudged` is true for a commit that a failover may have made void, and whose verdict is forgotten. With a void
  /// outcome, it is true if other regions may show the transaction, because only this one has lost a part.
  case resolve(TransactionID, TransactionOutcome, isUnjudged: Bool? = nil)

  package var id: TransactionID {
    switch self {
    case .enrol(let id, _, _, _, _, _, _), .mark(let id, _, _, _, _), .resolve(let id, _, _), .resume(let id, _): id
    }
  }
}

/// A topic's answer to a ``ParticipantOrder``.
package enum ParticipantReply: Codable, Hashable, Sendable {
  /// With the other regions that the topic is replicated to.
  case enrolled(destinations: [String])
  /// Only for `enrol`: the topic already has this region's marker, or remembers the outcome.
  case decided(TransactionOutcome, destinations: [String])
  /// The outcome is in effect, or the topic has nothing undecided of the transaction, or does not exist.
  case applied
  /// The marker is stored, has reached the quorum if there is one, and takes effect with `resolve`.
  case held
  /// The topic is in a later epoch, and the transaction is undecided there. It never takes this order.
  case superseded(epoch: Int)
  /// Not now. The order may have taken effect.
  case retry(reason: String)
  /// Only for `enrol`.
  case refused(TransactionError)
}
