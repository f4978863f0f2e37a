import MetadataStore

/// Reads from the metadata alone which bookies a region has, and where the replicas of its ledgers are.
package struct ReplicaCensus: Sendable {
  /// Bookies that store the same entries.
  package struct WriteSet: Hashable, Sendable {
    package let bookies: Set<String>
    /// Those whose replicas are damaged or may be incomplete.
    package let doubtful: Set<String>
    package let ackQuorum: Int
    package let isOpen: Bool

    func depends(on bookie: String, running: Set<String>) -> Bool {
      bookies.contains(bookie)
        && bookies.subtracting(running).union(doubtful).count >= min(bookies.count, max(2, ackQuorum))
    }
  }

  private let store: any MetadataStore

  package init(_ store: any MetadataStore) { self.store = store }

  /// Every bookie that has not been decommissioned, with its registration if it is running.
  package func bookies() async throws -> [(id: String, info: BookieInfo?)] {
    let registered: [String: BookieInfo] = try await BookieRegistration.readAll(store) { _ in }
    return try await names(below: BookieRegistration.cookies).union(registered.keys).sorted().map {
      ($0, registered[$0])
    }
  }

  package func bookiesInLimbo() async throws -> Set<String> { try await names(below: BookieRegistration.limbo) }

  /// The distinct write sets of all ledgers, each with one of its ledgers. It reads every ledger's metadata.
  package func writeSets() async throws -> [WriteSet: LedgerID] {
    let inLimbo: Set<String> = try await bookiesInLimbo()
    let suspects: [LedgerID: [SuspectCopies]] = try await suspects()
    var sets: [WriteSet: LedgerID] = [:]
    var after: LedgerID?
    repeat {
      let page: LedgerMetadataStore.Page = try await LedgerMetadataStore(store: store).list(after: after, limit: 500)
      for (id, found) in page.ledgers {
        let doubtful: Set<String> = inLimbo.union(suspects[id, default: []].map(\.bookie))
        for set in Self.writeSets(of: try found.get().metadata, doubtful: doubtful) { sets[set] = id }
      }
      after = page.next
    } while after != nil
    return sets
  }

  private static func writeSets(of ledger: LedgerMetadata, doubtful: Set<String>) -> [WriteSet] {
    var fragments: [LedgerFragment] = ledger.fragments
    if ledger.state != .closed {
      fragments.append(
        LedgerFragment(firstEntry: 0, lastEntry: .max, ensemble: ledger.lastSegment.ensemble, striping: ledger.striping)
      )
    }
    return fragments.flatMap { fragment in
      stride(from: fragment.firstEntry, through: fragment.lastEntry, by: 1).prefix(ledger.ensembleSize).map { entry in
        let bookies: Set<String> = Set(fragment.holders(of: entry))
        return WriteSet(
          bookies: bookies, doubtful: doubtful.intersection(bookies), ackQuorum: ledger.ackQuorumSize,
          isOpen: fragment.lastEntry == .max)
      }
    }
  }

  private func suspects() async throws -> [LedgerID: [SuspectCopies]] {
    var all: [LedgerID: [SuspectCopies]] = [:]
    for record in try await store.list(prefix: BookieRegistration.damaged) {
      if let (id, copies) = BookieRegistration.parseDamage(record) { all[id, default: []] += copies }
    }
    let marks = UnderReplicationStore(store: store)
    var after: LedgerID?
    repeat {
      let page: [UnderReplicatedLedger] = try await marks.list(after: after, limit: 1000).map(\.ledger)
      for mark in page where !mark.suspects.isEmpty { all[mark.ledgerID, default: []] += mark.suspects }
      after = page.last?.ledgerID
    } while after != nil
    return all
  }

  private func names(below prefix: String) async throws -> Set<String> {
    Set(try await store.keys(prefix: prefix).map { String($0.dropFirst(prefix.count)) })
  }
}
