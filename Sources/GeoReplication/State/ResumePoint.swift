import Statistics
import TopicLog

/// Where a stream goes on in the log, by what the remote says that it has, and what the remote lacks for good.
struct ResumePoint: Sendable, Equatable {
  /// What the remote will never get: the entries behind `from` up to `through`, at most.
  struct Gap: Sendable, Equatable {
    var from: Position
    var through: Position
    var reason: ReplicationGap.Reason
  }

  /// Everything up to here is done.
  private(set) var acknowledged: Position
  private(set) var gap: Gap?

  /// The remote has entries up to `watermark`.
  ///
  /// - Parameters:
  ///   - acknowledged: up to where everything was done before.
  ///   - lastStored: the last entry that the remote had; `nil` if not known.
  ///   - firstAvailable: the oldest entry that is still in the log.
  ///   - trimmed: the last one that is not; `.earliest` if not known.
  ///   - restored: the last one that a refill has returned to this region.
  init(
    watermark: Position, acknowledged: Position, lastStored: Position?, firstAvailable: Position?, trimmed: Position,
    restored: Position? = nil
  ) {
    // What lies between the watermark and the cursor is not for the remote, unless it had more.
    self.acknowledged = max(watermark, acknowledged)
    // The first stream can open before the cursor has passed the restored entries.
    if lastStored == nil, acknowledged < watermark, let restored, watermark < restored {
      gap = Gap(from: watermark, through: restored, reason: .lost)
    }
    guard watermark <= acknowledged, watermark < lastStored ?? acknowledged else { return }
    // The remote lost what it had acknowledged: what is still here goes again; what is not, is a gap on record.
    self.acknowledged = watermark
    var through = acknowledged
    if trimmed > .earliest {
      // Nothing is missing if the remote has the last of what was trimmed.
      through = min(trimmed, acknowledged)
    } else if let firstAvailable, firstAvailable <= acknowledged {
      through = firstAvailable.ledgerID > watermark.ledgerID ? Self.before(firstAvailable) : watermark
    }
    if through > watermark { gap = Gap(from: watermark, through: through, reason: .lost) }
  }

  /// The remote has nothing, but had entries up to `lost`.
  init(lost: Position, acknowledged: Position, firstAvailable: Position?, owed: ReplicatorState.Owed) {
    switch owed {
    case .backlog(let reason):
      self.acknowledged = acknowledged
      gap = Gap(from: .earliest, through: lost, reason: reason)
    case .entries(let start, let reason):
      self.acknowledged = start < lost ? min(start, acknowledged) : acknowledged
      if start > .earliest { gap = Gap(from: .earliest, through: min(start, lost), reason: reason) }
    case .history(let isWhole):
      // An empty log has nothing to send again, and no receipt would ever move the cursor back to the end.
      self.acknowledged = firstAvailable == nil ? acknowledged : .earliest
      // A cursor that an interrupted refill has rewound is just before the first entry, and has passed none.
      guard let firstAvailable,
        firstAvailable <= lost || isWhole && lost == Self.before(firstAvailable) && lost.entryID < 0
      else {
        gap = Gap(from: .earliest, through: lost, reason: .lost)
        return
      }
      if !isWhole { gap = Gap(from: .earliest, through: Self.before(firstAvailable), reason: .lost) }
    }
  }

  private static func before(_ position: Position) -> Position {
    Position(ledgerID: position.ledgerID, entryID: position.entryID - 1)
  }
}

extension ReplicatorState.Owed {
  /// Whether an entry that the cursor has passed is owed again.
  func includes(_ position: Position) -> Bool {
    switch self {
    case .backlog: false
    case .entries(let start, _): start < position
    case .history: true
    }
  }
}
