/// Where the entries of a ledger are stored. A ledger only moves forward through these cases, unless its upload is
/// abandoned.
enum LedgerLocation: Hashable, Sendable {
  struct Copy: Hashable, Sendable {
    let store: String
    let token: UInt64
  }

  case bookies
  /// On the bookies. The copy may be incomplete, and is never read.
  indirect case uploading(Copy)
  indirect case both(Copy, verifiedAtMs: Int64)
  indirect case archive(Copy)

  var copy: Copy? {
    switch self {
    case .bookies: nil
    case .uploading(let copy), .both(let copy, _), .archive(let copy): copy
    }
  }

  /// Whether tiered storage has a verified copy.
  var isOffloaded: Bool {
    switch self {
    case .bookies, .uploading: false
    case .both, .archive: true
    }
  }

  var isOnBookies: Bool { if case .archive = self { false } else { true } }
}

extension LedgerChain.Segment {
  func archived(in topic: String) -> ArchivedLedger? {
    location.copy.map {
      ArchivedLedger(topic: topic, ledgerID: ledgerID, entries: entries, size: size, token: $0.token, store: $0.store)
    }
  }
}

extension LedgerChain {
  var offloadedSize: Int64 { segments.reduce(0) { $0 + ($1.location.isOffloaded ? $1.size : 0) } }

  /// The oldest closed ledger without a verified copy that a threshold selects, that was requested, or whose upload has begun.
  /// - Parameter requested: ledgers with a lower id were requested by an operator.
  func nextToOffload(_ rules: OffloadRules, requested: Int64, nowMs: Int64) -> Segment? {
    var remaining: Int64 = totalSize
    for segment in segments {
      defer { remaining -= segment.size }
      guard segment.closedAtMs > 0, segment.entries > 0, !segment.location.isOffloaded else { continue }
      let isTooMuch: Bool = rules.thresholdBytes.map { remaining > $0 } ?? false
      let isTooOld: Bool = rules.thresholdMs.map { nowMs - segment.closedAtMs >= $0 } ?? false
      if isTooMuch || isTooOld || segment.ledgerID < requested || segment.location.copy != nil { return segment }
    }
    return nil
  }

  /// The offloaded ledgers that the bookies have kept long enough, and that end at or before `replayed`.
  func releasable(_ rules: OffloadRules, replayed: Position, nowMs: Int64) -> [Segment] {
    guard let lagMs = rules.deletionLagMs else { return [] }
    return segments.filter {
      guard case .both(_, let verifiedAtMs) = $0.location else { return false }
      return nowMs - verifiedAtMs >= lagMs && $0.lastPosition <= replayed
    }
  }
}
