import Bytes
import Catalog
import EventLoops
import Failover
import PulsarWire
import TopicLog
import Transactions

/// Feeds a topic's entries to a ``LogScan``.
package struct LogScanner: Sendable {
  private let topic: Topic
  private let local: TopicTally.Origin
  private let others: Set<String>

  /// - Parameter others: the other regions of the namespace.
  package init(of topic: Topic, others: Set<String>) {
    (self.topic, self.others) = (topic, others)
    local = TopicTally.Origin(region: topic.localCluster, incarnation: topic.incarnation)
  }

  /// Reads at least once, even after the deadline.
  package func advance<Scan: LogScan>(_ scan: Scan, until deadline: NIODeadline) async throws -> Scan {
    var scan: Scan = scan
    while let start = scan.next.take() {
      guard start.ledgerID >= -1, (-1..<Int64.max).contains(start.entryID) else {
        throw BrokerError.badRequest("Invalid position \(start): expected IDs of -1 or more")
      }
      try Task.checkCancellation()
      var view: [LogEntry] = []
      if Scan.readsView { view = try await topic.inTask { Array(try await $0.history.readView(from: start)) } }
      let judged: JudgedEntries? = view.isEmpty ? try await read(from: start) : nil
      let entries: [LogEntry] = judged?.entries ?? view
      for entry in entries {
        guard entry.position <= scan.through, scan.add(try describe(entry, in: judged)) else { return scan }
      }
      scan.next = entries.last?.position.successor
      if .now() >= deadline { break }
    }
    return scan
  }

  private func read(from start: Position) async throws -> JudgedEntries {
    try await topic.onLoop { topic in
      try topic.requireOpen()
      return JudgedEntries.read(from: start, in: topic)
    }.get()
  }

  /// - Parameter batch: nil for an entry of the compacted view, which has only visible messages.
  private func describe(_ entry: LogEntry, in batch: JudgedEntries?) throws -> ScannedEntry {
    let header: EntryHeader = try EntryHeader.parse(entry.payload)
    let broker: BrokerEntryMetadataView? = header.brokerEntryMetadata
    let metadata = try MessageMetadataView(header.metadata)
    var scanned = ScannedEntry(of: local, at: entry.position)
    if let stamp = broker?.origin {
      scanned = ScannedEntry(
        of: TopicTally.Origin(region: stamp.region, incarnation: stamp.incarnation),
        at: Position(ledgerID: stamp.ledgerID, entryID: stamp.entryID))
      scanned.isRestricted = stamp.incarnation == 0
    } else {
      let recipients: [String] = metadata.replicateTo ?? []
      scanned.isRestricted = metadata.isReplicated || !recipients.isEmpty && !others.isSubset(of: recipients)
    }
    scanned.published = broker?.localMessages.map(UInt64.init(bitPattern:))
    scanned.isInView = batch == nil
    switch (batch?.disposition(of: broker), metadata.markerType) {
    case (.committed(isAtomic: true)?, let type?):
      scanned.content = .hidden
      if case .marker(let marker)? = TransactionRecord(decoding: header.payload, markerType: type),
        marker.outcome == .committed, marker.isImmediate
      {
        scanned.content = .immediateCommit
      }
    case (_, .some), (.hidden?, _): scanned.content = .hidden
    case (.undecided?, nil): scanned.content = .undecided
    case (.committed?, nil), (nil, nil):
      guard batch?.withdrawn?.contains(entry) == true else { break }
      scanned.content = batch?.isSavingWithdrawal == true ? .undecided : .hidden
    }
    return scanned
  }
}
