import Access
import Catalog
import Failover
import PulsarWire
import TopicLog

/// What the metadata of a closed topic says about a forced failover. A value without I/O.
package struct StoredTakeover: Sendable {
  /// Whether the topic has messages of its own region after a cut.
  package enum Verdict: Hashable, Sendable {
    case nothing
    /// None, if ``StoredTakeover/isLastLocal(_:)`` is true of the entry at the cut.
    case dependsOnEntry
    case needsLoading
  }

  private let log: StoredLog
  private let properties: [String: Int64]
  private let snapshot: TopicProgress?
  /// Whether no entry follows the snapshot.
  private let isComplete: Bool

  /// Nil if the log must be recovered, or is open.
  package init?(_ log: StoredLog) {
    guard !log.needsOpening else { return nil }
    let cursor: StoredLog.Cursor? = log.cursors[Topic.progressCursorName]
    self.log = log
    properties = cursor?.properties ?? [:]
    snapshot = cursor?.attachment.flatMap { TopicProgress(maximumProducers: 1, snapshot: $0) }
    isComplete = cursor?.backlogEntries == 0
  }

  /// In the region that took over; nil if the topic must be loaded. A topic accepts nothing from a lost region until it has
  /// saved its cuts, so until then they are its watermarks.
  package func cuts(of name: TopicName, in home: NamespaceHome) -> [FailoverCut]? {
    guard let snapshot else { return log.lastEntry == nil && log.trimmedThrough == .earliest ? [] : nil }
    let isSaved: Bool = EpochEntry.isSaved(for: home, in: properties)
    guard isSaved || isComplete else { return nil }
    let lost: [String] = home.takeover?.regions ?? []
    var cuts: [FailoverCut] = []
    for (origin, mark) in snapshot.judge.origins.persisted.sorted(by: { $0.key.description < $1.key.description })
    where lost.contains(origin.region) {
      let watermark: Position = Position(ledgerID: mark.ledgerID, entryID: mark.entryID)
      guard let cut = isSaved ? EpochEntry.cut(of: origin, in: properties) : watermark else { continue }
      cuts.append(
        FailoverCut(topic: name.description, region: origin.region, incarnation: origin.incarnation, position: cut))
    }
    return cuts
  }

  /// In a region that was lost, once it is fenced.
  package func divergence(after cut: Position) -> Verdict {
    if localMessages == 0 { return .nothing }
    guard log.trimmedThrough <= cut else { return .needsLoading }
    guard let last = log.lastEntry, last > cut else { return .nothing }
    return localMessages != nil && cut.entryID >= 0 ? .dependsOnEntry : .needsLoading
  }

  /// Whether every later entry came from another region.
  package func isLastLocal(_ entry: LogEntry) -> Bool {
    // A damaged entry proves nothing.
    guard let count = (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata?.localMessages else { return false }
    return UInt64(bitPattern: count) == localMessages
  }

  private var localMessages: UInt64? { isComplete ? snapshot?.counters.localMessages : nil }
}
