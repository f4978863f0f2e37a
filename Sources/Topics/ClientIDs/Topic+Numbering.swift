import Catalog
import EventLoops
import TopicLog

/// The IDs under which clients see the topic's entries.
extension Topic {
  /// The numbering in the epoch that the topic is in.
  package func messageNumbering() async throws -> MessageNumbering {
    let home: NamespaceHome? = await eventLoop.perform { self.fence?.home }
    return try await messageNumbering(under: home ?? NamespaceHome())
  }

  /// The numbering in the epoch of `home`. In a series, it throws if the topic is in another epoch.
  package func messageNumbering(under home: NamespaceHome) async throws -> MessageNumbering {
    guard let series: MessageIDSeries = home.series, home.region == localCluster, !name.isSystemTopic else {
      return MessageNumbering(ClientMessageIDs(epoch: Int64(home.idEpoch)))
    }
    return try await inTask { try await $0.sharedNumbering(under: home, series) }
  }

  private func sharedNumbering(under home: NamespaceHome, _ series: MessageIDSeries) async throws -> MessageNumbering {
    // Sessions learn of an activation a moment before topics do.
    for _ in 0..<200 where fence?.home.epoch ?? 0 < home.epoch { try await pause(for: .milliseconds(10)) }
    try await fence?.entry(of: self)?.value
    let properties: [String: Int64] = progressCursor.properties
    guard fence?.hasEntered == true, EpochEntry.isSaved(for: home, in: properties), let numberingKeeper,
      let inherited: Position = properties[.inheritedLedger, .inheritedEntry]
    else { throw BrokerError.notReady("Topic \(name) is not in failover epoch \(home.epoch): try again") }
    return try await numberingKeeper.numbering(under: home, series, inherited: inherited, in: self)
  }

  /// Indexes all messages for a series that shares the history's IDs. Returns false if that needs too many rows.
  /// The work continues if the caller stops waiting.
  package func indexHistory() async throws -> Bool {
    try await inTask { topic in
      try await NumberingKeeper.started(in: topic, epoch: topic.fence?.home.epoch ?? 0).extend(to: 0, in: topic)
    }
  }

  /// The retained entries through `end` as clients see them, in order. On the loop.
  package func shownRuns(_ numbering: MessageNumbering, through end: Position) -> [MessageNumbering.Run] {
    log.internalStats.ledgers.filter { $0.ledgerID <= end.ledgerID }
      .flatMap { numbering.runs(inLedgerThrough: min(end, Position(ledgerID: $0.ledgerID, entryID: $0.entries - 1))) }
      .compactMap { run in
        var run: MessageNumbering.Run = run
        // Only this region's own messages are withdrawn, and no other region counts them in the ledger.
        let isOwn: Bool = ClientMessageIDs.stored(run.id) == run.first
        while isOwn, run.count > 0, log.withdrawn?.covers(run.last) == true { run.count -= 1 }
        return run.count > 0 ? run : nil
      }
  }
}
