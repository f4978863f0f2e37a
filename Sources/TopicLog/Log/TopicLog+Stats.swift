extension TopicLog {
  /// What Pulsar's `internalStats` shows.
  public var internalStats: TopicLogStats {
    eventLoop.assertInEventLoop()
    let current = roller.currentLedger.flatMap { chain.segment($0) }
    return TopicLogStats(
      entriesAddedCounter: roller.entriesAdded, numberOfEntries: chain.totalEntries, totalSize: chain.totalSize,
      currentLedgerEntries: current?.entries ?? 0, currentLedgerSize: current?.size ?? 0,
      lastLedgerCreatedTimestampMs: roller.lastLedgerCreatedMs,
      lastLedgerCreationFailureTimestampMs: roller.lastLedgerFailureMs,
      pendingAddEntriesCount: roller.queued, lastConfirmedEntry: chain.lastConfirmed, state: stateName,
      ledgers: chain.segments.map {
        .init(
          ledgerID: $0.ledgerID, entries: $0.entries, size: $0.size, closedAtMs: $0.closedAtMs,
          isOffloaded: $0.location.isOffloaded, isOnBookies: $0.location.isOnBookies)
      }, cursors: cursors.mapValues(\.stats), properties: properties, cachedBytes: reader.cachedBytes,
      cacheHits: reader.cacheHits, cacheMisses: reader.cacheMisses)
  }

  private var stateName: String {
    switch endReason {
    case .fenced?, .appendUndecided?, .invariantViolated?: return "Fenced"
    case .some: return "Closed"
    case nil: break
    }
    if record.terminatedAt != nil { return "Terminated" }
    switch roller.phase {
    case .idle: return "ClosedLedger"
    case .opening: return "CreatingLedger"
    case .writing: return "LedgerOpened"
    case .draining, .replacing: return "ClosingLedger"
    case .stopped: return "Closed"
    }
  }
}
