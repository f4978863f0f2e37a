import Ledgers
import MetadataStore

/// How a topic's record is stored.
///
/// A release rewrites the whole record from memory, so it must not open one with fields that it would drop. Such a record
/// lists its required features. Releases from before that list ignore unknown fields, so the record also starts with a zero
/// byte, which is not valid protobuf and makes them refuse the topic.
extension TopicRecord {
  private enum Feature: String {
    case backup
    case offload
    case sideLedgers = "side-ledgers"
    case compactedBatches = "compacted-batches"
    case viewTransfer = "view-transfer"
    case autoFailover = "auto-failover"
    case transactions
  }

  /// Whether the log has had transactions. The list of features is all that says so.
  var hasTransactions: Bool {
    get { requiredFeatures.contains(Feature.transactions.rawValue) }
    set {
      requiredFeatures.removeAll { $0 == Feature.transactions.rawValue }
      if newValue { requiredFeatures.append(Feature.transactions.rawValue) }
    }
  }

  var hasBackup: Bool {
    get { requiredFeatures.contains(Feature.backup.rawValue) }
    set {
      requiredFeatures.removeAll { $0 == Feature.backup.rawValue }
      if newValue { requiredFeatures.append(Feature.backup.rawValue) }
    }
  }

  /// Whether the topic is served only with a lease. The list of features is all that says so.
  var needsLease: Bool {
    get { requiredFeatures.contains(Feature.autoFailover.rawValue) }
    set {
      requiredFeatures.removeAll { $0 == Feature.autoFailover.rawValue }
      if newValue { requiredFeatures.append(Feature.autoFailover.rawValue) }
    }
  }

  init(_ stored: MetadataRecord, of name: String) throws(TopicLogError) {
    do {
      try self.init(serializedBytes: stored.value.first == 0 ? Array(stored.value.dropFirst()) : stored.value)
    } catch {
      throw .metadata(topic: name, reason: "the record at \(stored.key) is damaged: \(error)")
    }
    if let unknown = requiredFeatures.first(where: { Feature(rawValue: $0) == nil }) {
      throw .metadata(
        topic: name, reason: "the topic requires the feature \(unknown.debugDescription); upgrade this broker")
    }
    guard hasValidNumbers else {
      throw .metadata(topic: name, reason: "the record at \(stored.key) is damaged: a number is out of range")
    }
  }

  /// Whether the epoch and the IDs can be incremented, and the sizes of all ledgers added up.
  private var hasValidNumbers: Bool {
    let usable: Range<Int64> = -1..<(1 << 62)
    var total: Int64 = 0
    for ledger in ledgers {
      guard usable.contains(ledger.ledgerID), usable.contains(ledger.createdAtMs), usable.contains(ledger.closedAtMs),
        LedgerBounds.sizes.contains(ledger.entries), LedgerBounds.sizes.contains(ledger.size), usable.contains(total)
      else { return false }
      total += ledger.entries + ledger.size
    }
    let ends: [Position] = [trimmedThrough.position, terminatedAt.position]
    return usable.contains(epoch) && ends.allSatisfy { usable.contains($0.ledgerID) && usable.contains($0.entryID) }
  }

  func encoded() throws -> [UInt8] {
    var record: TopicRecord = self
    record.requiredFeatures = []
    if ledgers.contains(where: { $0.hasOffload && $0.offload.verifiedAtMs > 0 }) {
      record.requiredFeatures.append(Feature.offload.rawValue)
    }
    if !sideLedgers.isEmpty { record.requiredFeatures.append(Feature.sideLedgers.rawValue) }
    if compactedBatchesBefore > 0 { record.requiredFeatures.append(Feature.compactedBatches.rawValue) }
    if hasBackup { record.hasBackup = true }
    if sendsView { record.requiredFeatures.append(Feature.viewTransfer.rawValue) }
    record.needsLease = needsLease
    record.hasTransactions = hasTransactions
    let bytes: [UInt8] = try record.serializedBytes()
    return record.requiredFeatures.isEmpty ? bytes : [0] + bytes
  }

  /// The ledgers with their locations.
  func segments(of name: String) throws(TopicLogError) -> [LedgerChain.Segment] {
    guard zip(ledgers, ledgers.dropFirst()).allSatisfy({ $0.ledgerID < $1.ledgerID }) else {
      throw .metadata(topic: name, reason: "the ledgers in the topic's metadata record are out of order")
    }
    return try ledgers.map { (ledger: Ledger) throws(TopicLogError) -> LedgerChain.Segment in
      var segment: LedgerChain.Segment = LedgerChain.Segment(
        ledgerID: ledger.ledgerID, entries: ledger.entries, size: ledger.size, createdAtMs: ledger.createdAtMs,
        closedAtMs: ledger.closedAtMs)
      segment.location = try location(of: ledger, in: name)
      return segment
    }
  }

  private func location(of ledger: Ledger, in name: String) throws(TopicLogError) -> LedgerLocation {
    guard ledger.hasOffload else { return .bookies }
    let offload: Offload = ledger.offload
    guard Int(offload.store) < stores.count else {
      throw .metadata(topic: name, reason: "ledger \(ledger.ledgerID) is offloaded to a store that the record lacks")
    }
    let copy: LedgerLocation.Copy = LedgerLocation.Copy(store: stores[Int(offload.store)], token: offload.token)
    guard offload.verifiedAtMs > 0 else { return .uploading(copy) }
    return offload.leftBookies ? .archive(copy) : .both(copy, verifiedAtMs: offload.verifiedAtMs)
  }

  /// - Parameter locations: one for each ledger.
  mutating func setLocations(_ locations: [LedgerLocation]) {
    for (index, location) in locations.enumerated() {
      guard let copy = location.copy else { continue }
      let store: Int = stores.firstIndex { $0.utf8.elementsEqual(copy.store.utf8) } ?? stores.count
      if store == stores.count { stores.append(copy.store) }
      ledgers[index].offload = .with {
        ($0.store, $0.token, $0.leftBookies) = (UInt32(store), copy.token, !location.isOnBookies)
        // The time no longer matters once the ledger has left the bookies.
        $0.verifiedAtMs = location.isOffloaded ? 1 : 0
        if case .both(_, let verifiedAtMs) = location { $0.verifiedAtMs = max(1, verifiedAtMs) }
      }
    }
  }

  /// Every copy in tiered storage, including unfinished and condemned ones.
  func archivedLedgers(of name: String) throws(TopicLogError) -> [ArchivedLedger] {
    let listed: [LedgerChain.Segment] = stores.isEmpty ? [] : try segments(of: name)
    return listed.compactMap { $0.archived(in: name) } + condemnedCopies.map(\.ledger)
  }
}

extension ArchivedLedgerRecord {
  init(_ ledger: ArchivedLedger) {
    self.init()
    (topic, ledgerID, entries) = (ledger.topic, ledger.ledgerID, ledger.entries)
    (size, token, store) = (ledger.size, ledger.token, ledger.store)
  }

  var ledger: ArchivedLedger {
    ArchivedLedger(topic: topic, ledgerID: ledgerID, entries: entries, size: size, token: token, store: store)
  }
}
