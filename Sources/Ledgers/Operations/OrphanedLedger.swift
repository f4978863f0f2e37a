import BookieWire
import Bytes
import EventLoops
import MetadataStore

/// A ledger that bookies hold and that no metadata name: its entries can be read, and it can be given metadata again.
public struct OrphanedLedger: Hashable, Sendable {
  /// The ledger.
  public var ledgerID: LedgerID
  /// The bookies that have entries of it.
  public var bookies: [String]
  /// The highest entry, as far as they have told.
  public var lastEntry: EntryID
  /// What the bookies know its writer by; empty: nothing. Two ledgers may have one number, but not one key.
  public var key: [UInt8]

  /// Metadata by which every entry is looked for on every bookie that has some: which one had which place is not known.
  func metadata(
    also spare: [String] = [], through last: EntryID, length: Int64, createdMs: Int64, owner: String?
  ) -> LedgerMetadata {
    let ensemble = bookies + spare
    var options = LedgerOptions(ensembleSize: ensemble.count, writeQuorumSize: ensemble.count, ackQuorumSize: 1)
    if !key.isEmpty { options.customMetadata[LedgerMasterKey.metadataName] = key }
    if let owner {
      options.customMetadata["application"] = Array("pulsar".utf8)
      options.customMetadata["component"] = Array("managed-ledger".utf8)
      options.customMetadata["pulsar/managed-ledger"] = Array(owner.utf8)
    }
    var metadata = LedgerMetadata(
      options: options, ensemble: ensemble, createdMs: createdMs,
      creatorToken: Chance.number(in: Int64.min...Int64.max))
    metadata.state = .closed
    metadata.lastEntry = last
    metadata.length = length
    return metadata
  }
}

extension LedgerOperator {
  /// The ledgers that bookies hold and that no metadata name, though nobody deleted them, in the order of their ids. Bookies
  /// tell of them when they start, and when they look for garbage.
  public func orphanedLedgers() async throws -> [OrphanedLedger] { try await orphanedLedgers(upTo: .max) }

  package func orphanedLedgers(upTo limit: Int) async throws -> [OrphanedLedger] {
    let store = client.marks.store
    var found: [LedgerID: [OrphanedLedger]] = [:]
    for (bookie, ledgers) in try await OrphanedLedgers.all(in: store).sorted(by: { $0.key < $1.key }) {
      for var ledger in ledgers {
        // A bookie stores entries under any ID.
        ledger.lastEntry = max(-1, min(ledger.lastEntry, LedgerBounds.lastEntries.upperBound - 1))
        var known = found[ledger.ledgerID] ?? []
        if let index = known.firstIndex(where: { $0.key == ledger.key }) {
          known[index].bookies.append(bookie)
          known[index].lastEntry = max(known[index].lastEntry, ledger.lastEntry)
        } else {
          known.append(
            OrphanedLedger(
              ledgerID: ledger.ledgerID, bookies: [bookie], lastEntry: ledger.lastEntry, key: ledger.key))
        }
        found[ledger.ledgerID] = known
      }
    }
    // Since they were told of, some may have been given back, or deleted.
    let deleted = try await DeletedLedgers.among(found.keys, in: store)
    var orphans: [OrphanedLedger] = []
    for id in found.keys.sorted() where !deleted.contains(id) && orphans.count < limit {
      if try await store.get(LedgerMetadataStore.key(id)) == nil { orphans += found[id] ?? [] }
    }
    return orphans
  }

  /// The last segment of an open ledger, to be read like an orphan; nil if the ledger is closed. Other reads stop before the
  /// entries whose acknowledgement the bookies have not heard of.
  package func openEnd(of id: LedgerID) async throws -> OrphanedLedger? {
    let ledger: LedgerMetadata = try await client.ledgerMetadata(id)
    guard ledger.state != .closed else { return nil }
    var tail: OrphanedLedger = OrphanedLedger(
      ledgerID: id, bookies: ledger.lastSegment.ensemble, lastEntry: -1, key: [])
    tail.lastEntry = try await end(of: tail, fences: false).last
    return tail
  }

  /// Removes a ledger's metadata without marking it as deleted, so a bookie that still has it keeps it as an orphan.
  package func forget(_ id: LedgerID) async throws { try await client.store.delete(id) }

  /// Those of the entries that some bookie has whole. Throws ``LedgerError/dataUnavailable(_:)`` if one that may have what the
  /// others lack does not answer.
  public func read(_ entries: [EntryID], of orphan: OrphanedLedger) async throws -> [EntryID: LedgerEntry] {
    let access = try access(orphan)
    let codec = LedgerEntryCodec(digest: access.metadata.digest)
    var found: [EntryID: LedgerEntry] = [:]
    var silent: [String] = []
    for bookie in orphan.bookies {
      let missing = entries.filter { found[$0] == nil }
      guard !missing.isEmpty else { return found }
      for (entry, copy) in zip(missing, try await access.read(missing, from: bookie)) {
        switch copy {
        case .good(let bytes):
          let (header, payload) = try codec.decode(bytes, ledgerID: orphan.ledgerID, entryID: entry)
          found[entry] = LedgerEntry(
            ledgerID: orphan.ledgerID, entryID: entry, cumulativeLength: header.length, payload: payload)
        case .unreachable: if !silent.contains(bookie) { silent.append(bookie) }
        case .absent, .damaged: break
        }
      }
    }
    guard silent.isEmpty || entries.allSatisfy({ found[$0] != nil }) else {
      throw LedgerError.dataUnavailable(
        "\(silent.joined(separator: ", ")) may have entries of ledger \(orphan.ledgerID) and cannot be reached.")
    }
    return found
  }

  /// Where the ledger ends, as its bookies say, every one of which must answer.
  /// - Parameter fences: whether nobody may write to the ledger from now on.
  /// - Returns: the highest entry that any of them has, and up to which one all are known to have been acknowledged.
  public func end(
    of orphan: OrphanedLedger, fences: Bool
  ) async throws -> (last: EntryID, acknowledged: EntryID) {
    let bookies = try client.bookies(on: client.group.next())
    let loop = bookies.eventLoop
    let key = fences ? LedgerMasterKey(bytes: orphan.key) : nil
    let codec = LedgerEntryCodec(digest: .crc32c)
    var end: (last: EntryID, acknowledged: EntryID) = (-1, -1)
    for bookie in orphan.bookies {
      let answer = try await loop.flatSubmit { () -> EventLoopFuture<[EntryID]?> in
        let promise = loop.makePromise(of: [EntryID]?.self)
        bookies.connection(to: bookie).read(
          ledgerID: orphan.ledgerID, entryID: ReadRequest.lastEntry, fencingKey: key
        ) { code, bytes in
          switch ReadMeaning(code) {
          case .found:
            let header: LedgerEntryHeader? = codec.checkedHeader(of: bytes, ledgerID: orphan.ledgerID, entryID: nil)
            promise.succeed(header.map { [$0.entryID, $0.lastAddConfirmed] })
          case .absent: promise.succeed([-1, -1])
          case .doubtful, .noAnswer: promise.succeed(nil)
          }
        }
        return promise.futureResult
      }.get()
      guard let answer else {
        throw LedgerError.dataUnavailable("\(bookie) did not report its entries of ledger \(orphan.ledgerID).")
      }
      end = (max(end.last, answer[0]), max(end.acknowledged, answer[1]))
    }
    return end
  }

  /// The first of the entries up to `last` that no bookie has; nil: all are there. Reads all of them.
  public func firstMissingEntry(of orphan: OrphanedLedger, through last: EntryID) async throws -> EntryID? {
    var next: EntryID = 0
    var count = 16
    while next <= last {
      let entries = Array(next...min(last, next + EntryID(count) - 1))
      let found = try await read(entries, of: orphan)
      if let missing = entries.first(where: { found[$0] == nil }) { return missing }
      let bytes = found.values.reduce(0) { $0 + $1.payload.readableBytes }
      count = max(1, min(1024, (4 << 20) / max(1, bytes / entries.count)))
      next += EntryID(entries.count)
      try Task.checkCancellation()
    }
    return nil
  }

  /// Gives the ledger metadata again, closed behind `last`. What only some of its bookies have is copied to the others. Metadata
  /// that exist are not replaced.
  /// - Parameters:
  ///   - createdMs: when it was made, in ms since 1970.
  ///   - owner: the log that it belongs to.
  public func adopt(
    _ orphan: OrphanedLedger, through last: EntryID, length: Int64, createdMs: Int64, owner: String
  ) async throws {
    try await client.directory.refresh()
    let others = client.directory.registered.values.filter { !$0.isDraining && !$0.isReadOnly }.map(\.id).sorted()
    // One copy is not enough for anybody.
    let spare = orphan.bookies.count == 1 ? others.filter { $0 != orphan.bookies[0] }.prefix(1) : []
    let metadata = orphan.metadata(
      also: Array(spare), through: last, length: length, createdMs: createdMs, owner: owner)
    guard try await client.store.create(orphan.ledgerID, metadata) != nil else {
      throw LedgerError.invalidRequest("ledger \(orphan.ledgerID) already has metadata.")
    }
    let doubts = metadata.lastSegment.ensemble.map { SuspectCopies(bookie: $0, first: 0, last: last) }
    try await client.marks.mark(orphan.ledgerID) { _ = $0.add(suspects: doubts) }
  }

  private func access(_ orphan: OrphanedLedger) throws -> ReplicaAccess {
    ReplicaAccess(
      id: orphan.ledgerID, metadata: orphan.metadata(through: orphan.lastEntry, length: 0, createdMs: 0, owner: nil),
      bookies: try client.bookies(on: client.group.next()))
  }
}
