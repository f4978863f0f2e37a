import HTTP

/// How one attempt of a call failed.
enum EtcdFailure: Error {
  /// No answer: the request may have been carried out, or may still be.
  case lost(String)
  /// The cluster answered that it did not do it, and that it may do it later.
  case busy(String)
  /// The member answered that it cannot do it; another one may.
  case unable(String)
  /// The cluster answered that it does not do it.
  case refused(GRPCError.Code, String)
  /// This client is closed.
  case closed

  init(_ error: any Error) {
    switch error {
    case let failure as EtcdFailure: self = failure
    case let error as GRPCError: self.init(error)
    case is CancellationError: self = .lost("the call was cancelled")
    default: self = .lost("\(error)")
    }
  }

  private init(_ error: GRPCError) {
    switch error.code {
    // `Unavailable` until etcd 3.5, `FailedPrecondition` from 3.6 on.
    case .unavailable where Self.isOfMember(error.message), .failedPrecondition where Self.isOfMember(error.message):
      self = .unable(error.message)
    case .unavailable, .deadlineExceeded, .cancelled, .unknown, .internalError, .dataLoss, .aborted:
      self = .lost(error.message.isEmpty ? "\(error.code)" : error.message)
    case .resourceExhausted where error.message.contains("too many requests"):
      self = .busy(error.message)
    default:
      self = .refused(error.code, error.message)
    }
  }

  /// Learners, and members that have just started.
  private static func isOfMember(_ reason: String) -> Bool {
    reason.contains("not supported for learner") || reason.contains("not capable")
  }

  /// Whether another member should be asked next.
  var concernsMember: Bool {
    switch self {
    case .lost, .unable: true
    case .busy, .refused, .closed: false
    }
  }

  /// Whether etcd's quota is used up: then it takes nothing but deletions.
  var isFull: Bool {
    guard case .refused(.resourceExhausted, let reason) = self else { return false }
    return reason.contains("database space exceeded")
  }

  /// What a caller of the store is told.
  var metadataError: MetadataError {
    switch self {
    case _ where isFull:
      .storage(
        "etcd is full and accepts only deletions; run `meridian etcd clear-alarm` to compact and defragment it and disarm "
          + "the alarm (docs/guides/etcd.md).")
    case .lost(let reason), .busy(let reason), .unable(let reason): .storage("etcd is not responding: \(reason).")
    case .refused(let code, let reason): .storage("etcd rejected the request: \(reason) (\(code)).")
    case .closed: .closed
    }
  }
}
