import PulsarWire

/// Why a transaction was not committed, or is not known to be.
public enum TransactionFailure: Error, CustomStringConvertible, Sendable, Equatable {
  /// It is not committed, and never will be. Its work can be repeated in a new transaction.
  case aborted(TransactionID, reason: String)
  /// The commit was not confirmed, but may have taken effect. Call ``PulsarClient/commitTransaction(_:)`` until that returns or
  /// throws ``aborted(_:reason:)``, before you repeat the work or go on consuming.
  case outcomeUnknown(TransactionID, reason: String)
  /// It was used after its body had ended.
  case ended(TransactionID)

  /// One sentence.
  public var description: String {
    switch self {
    case .aborted(let id, let reason): "transaction \(id) was not committed: \(reason)"
    case .outcomeUnknown(let id, let reason):
      "the outcome of transaction \(id) is unknown, so commit it again to find out: \(reason)"
    case .ended(let id): "transaction \(id) has ended; use it only inside withTransaction"
    }
  }
}
