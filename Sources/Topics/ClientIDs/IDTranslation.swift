import Compaction
import Access
import Bytes
import Catalog
import Failover
import MetadataStore
import PulsarWire
import Subscriptions
import TopicLog

/// Finds the places of message IDs that another region issued.
package struct IDTranslation: Sendable {
  private let topic: Topic

  package init(_ topic: Topic) { self.topic = topic }

  /// Whether an id is in a range of ledger ids that this log does not use. On the loop.
  package func isForeign(_ id: Position) -> Bool {
    let range = ClientMessageIDs.range(of: id)
    guard range > 0, range != LedgerNumbers.range(incarnation: topic.incarnation).lowerBound else { return false }
    // Adopted ledgers are in the range of an earlier incarnation.
    return topic.log.firstPosition(atOrAfter: Position(ledgerID: range, entryID: 0)).map(ClientMessageIDs.range)
      != range
  }

  /// The origin that issued an id, if it has sent entries here. On the loop.
  package func issuer(of id: Position) -> OriginKey? {
    topic.watermarks.keys.first {
      !$0.isPulsar && LedgerNumbers.range(incarnation: $0.incarnation).lowerBound == ClientMessageIDs.range(of: id)
    }
  }

  /// Whether a consumer that continues at the stored position `start` would be shown an ID below `id`.
  package func idsFall(
    below id: Position, from start: Position, in numbering: MessageNumbering, for options: ConsumerOptions
  ) async -> Bool {
    guard ClientMessageIDs.isMessage(id), numbering.start(at: id) == nil else { return false }
    let first: Position? = await topic.perform { topic in
      if options.wantsCompacted, let end = topic.history.viewThrough, start <= end { return start }
      return topic.log.firstPosition(atOrAfter: start)
    }
    // Entries that are still to come get local IDs.
    guard let first else { return numbering.local.continuing(after: id, at: start) != numbering.local }
    return numbering.shown(first) < id
  }

  /// Describes a stored position for another region. The result is empty if the log does not have that ledger.
  package func readPosition(at position: Position) async throws -> ReadPosition {
    if let place = try await topic.inTask({ _ in try await readPosition(inViewAt: position) }) { return place }
    var (search, entries) = try await originSearch()
    let start = entries.index(atOrAfter: Position(ledgerID: position.ledgerID, entryID: 0))
    guard start < entries.count, entries.position(at: start).ledgerID == position.ledgerID else {
      return ReadPosition()
    }
    let index = entries.index(atOrAfter: Position(ledgerID: position.ledgerID, entryID: max(0, position.entryID)))
    return try await search.describe(
      position, at: index, isEntry: index < entries.count && entries.position(at: index) == position)
  }

  /// What is known about a position in the issuer's log without asking it: its own earlier entries precede the position,
  /// and so does everything before its last epoch start.
  package func knownReadPosition(at position: Position, of issuer: OriginKey) async throws -> ReadPosition {
    let mark: ReadPosition.Mark = ReadPosition.Mark(issuer, position)
    var place: ReadPosition = ReadPosition(unread: [mark], entry: mark)
    let (start, wasRefilled): (EpochStart?, Bool) = await topic.perform {
      ($0.epochStarts.last(of: issuer, atOrBefore: position), $0.epochStarts.wasRefilled(issuer))
    }
    guard start != nil || wasRefilled else { return place }
    // Any of the issuer's entries may follow a position in its refilled history.
    guard try await isInSameLog(mark, as: start) else { return wasRefilled ? ReadPosition(entry: mark) : place }
    place.unread += (start?.watermarks ?? []).map { ReadPosition.Mark(OriginKey($0.origin), $0.last.successor) }
    return place
  }

  /// A region that replaces or restores its copy stores the history again, at later positions. It sends a new start before
  /// its next entry, so an entry from the same ledger shows that the history has ended, and that the start still applies.
  private func isInSameLog(_ mark: ReadPosition.Mark, as start: EpochStart?) async throws -> Bool {
    if start?.adjoins(mark.position) == true { return true }
    var search: OriginSearch = try await originSearch().0
    let last: Position? = search.watermarks.first { $0.origin == mark.origin }?.position
    if let last, last.ledgerID == mark.position.ledgerID, last <= mark.position { return true }
    return try await search.hasEntry(inLedgerUpTo: mark)
  }

  /// Where a reader continues that has reached `place` in another region.
  package func position(of place: ReadPosition, hasPulsarPeer: Bool) async throws -> (position: Position, isExact: Bool)
  {
    var (search, entries) = try await originSearch()
    // After the log was listed: entries that are trimmed meanwhile are then in one of the two.
    if let found = try await topic.inTask({ _ in try await position(inViewOf: place) }) { return found }
    let hasPulsarOrigin = await topic.perform { $0.watermarks.keys.contains(where: \.isPulsar) }
    let found = try await search.locate(place, hasPulsarEntries: hasPulsarPeer || hasPulsarOrigin)
    return (entries.position(at: found.index), found.isExact)
  }

  private func readPosition(inViewAt position: Position) async throws -> ReadPosition? {
    guard let end = topic.history.viewThrough, position <= end,
      ClientMessageIDs.range(of: position) == ClientMessageIDs.range(of: end)
    else { return nil }
    let search: ViewSearch = ViewSearch(topic.subscriptionSync.requireHost().index)
    let place: Position = Position(ledgerID: position.ledgerID, entryID: max(0, position.entryID))
    // The other region may still have the later entries that compaction has removed here.
    let read: OriginVector = try await search.vector(certainlyBefore: place).filter { !$0.key.isPulsar }
    let entry: ReadPosition.Mark? = try await search.origin(ofEntryAt: position).map { .init($0.origin, $0.position) }
    return ReadPosition(
      unread: read.map { ReadPosition.Mark($0.key, $0.value.successor) }.sorted { $0.incarnation < $1.incarnation },
      entry: entry?.origin.isPulsar == true ? nil : entry)
  }

  private func position(inViewOf place: ReadPosition) async throws -> (position: Position, isExact: Bool)? {
    guard topic.history.viewThrough != nil else { return nil }
    let search: ViewSearch = ViewSearch(topic.subscriptionSync.requireHost().index)
    let read: OriginVector = Dictionary(
      place.unread.map {
        ($0.origin, Position(ledgerID: $0.position.ledgerID, entryID: max(0, $0.position.entryID) - 1))
      },
      uniquingKeysWith: min)
    guard let first = try await search.first(beyond: read) else { return nil }
    let entry: ReadPosition.Mark? = try await search.origin(ofEntryAt: first).map { .init($0.origin, $0.position) }
    return (first, entry != nil && entry == place.entry)
  }

  private func originSearch() async throws -> (OriginSearch, EntryIndex) {
    let (entries, watermarks) = try await topic.onLoop { (EntryIndex(of: $0.log), $0.watermarks) }
    let local = OriginKey(region: topic.localCluster, incarnation: topic.incarnation)
    let marks = watermarks.filter { !$0.key.isPulsar && $0.value > OriginPosition.none }.map {
      ReadPosition.Mark($0.key, Position(ledgerID: $0.value.ledgerID, entryID: $0.value.entryID))
    }
    let search = OriginSearch(
      local: local, watermarks: marks.sorted { $0.incarnation < $1.incarnation }, count: entries.count
    ) { index, limit in
      let position = entries.position(at: index)
      let page: HistoryReader.Page = try await HistoryReader(of: topic, readsView: false).page(
        from: position, maxEntries: limit, maxBytes: 256 << 10)
      guard page.entries.first?.position == position else {
        throw BrokerError.notReady("Topic \(topic.name) was trimmed while a message id was translated: try again")
      }
      return try page.parsed().map { OriginSearch.Entry($0, local: local) }
    }
    return (search, entries)
  }
}

extension OriginSearch.Entry {
  fileprivate init(_ entry: HistoryEntry, local: OriginKey) {
    self.init()
    // Replicated subscriptions of Apache Pulsar write records too, which count as messages here.
    isHidden =
      entry.state == .record ? entry.broker?.transaction != nil : entry.state != .visible && entry.state != .undecided
    if let index = entry.broker?.index, let own = entry.broker?.localMessages { counts = (own, index &+ 1 &- own) }
    if entry.origin.map({ !$0.isPulsar }) ?? (entry.metadata.replicatedFrom == nil) {
      mark = .init(entry.origin ?? local, entry.originPosition)
    }
  }
}
