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
      try await topic.onLoop { try $0.requireOpen() }
      let page: HistoryReader.Page = try await HistoryReader(of: topic, readsView: Scan.readsView).page(
        from: start, through: scan.through)
      for entry in try page.parsed() where !scan.add(describe(entry, isInView: page.isView)) { return scan }
      scan.next = page.next
      if .now() >= deadline { break }
    }
    return scan
  }

  private func describe(_ entry: HistoryEntry, isInView: Bool) -> ScannedEntry {
    var scanned = ScannedEntry(of: entry.origin.map(TopicTally.Origin.init) ?? local, at: entry.originPosition)
    scanned.isRestricted =
      entry.origin?.isPulsar ?? (entry.metadata.isReplicated || !others.allSatisfy(entry.isAddressed))
    (scanned.published, scanned.isInView) = (entry.broker?.localMessages.map(UInt64.init(bitPattern:)), isInView)
    scanned.content = entry.state == .visible ? .visible : entry.state == .undecided ? .undecided : .hidden
    if entry.disposition == .committed(isAtomic: true), case .marker(let marker)? = entry.record,
      marker.outcome == .committed, marker.isImmediate
    {
      scanned.content = .immediateCommit
    }
    return scanned
  }
}
