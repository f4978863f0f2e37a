import Access
import Compaction
import TopicLog

/// The part of a ``SubscriptionReplica`` that translates its ``CompactedStart``, in both directions. The entries of the view
/// cannot be acknowledged one by one, so that position moves over a prefix.
///
/// It is not saved: other regions repeat their acknowledgements when a topic is loaded. Confined to the topic's loop; `async`
/// members must run in a task on that loop.
///
/// If the consumer turns out to read the log, the subscription's start moves past the view.
final class ViewReplica: @unchecked Sendable {
  /// A consumer of this region has acknowledged the view before this position, and that is not translated yet.
  var consumedBefore: Position?
  /// The regions whose spans count for the removed entries of every origin. A span can cover an entry that was not addressed to
  /// its reporter, and a removed entry no longer shows that. A consumer of the log in a third region may still need it.
  var coveringRegions: Set<String> = []
  private var search: ViewSearch
  /// By reporter. Regions can order origins differently, so an acknowledgement can arrive before those of earlier entries.
  private var received: [String: MessageSet] = [:]

  init(_ index: OriginIndex) { search = ViewSearch(index) }

  /// The messages that a subscription at `place` does not need.
  func vector(before place: Position) async throws -> OriginVector {
    guard place.ledgerID >= 0 else { return [:] }
    // A copy, because searches can overlap.
    var running: ViewSearch = search
    defer { search = running }
    return try await running.vector(before: place)
  }

  func receive(_ set: MessageSet, from reporter: String) {
    var all: MessageSet = received[reporter] ?? MessageSet()
    for (origin, spans) in set.entries where all.entries[origin] != nil || all.entries.count < MessageSet.maximumOrigins
    {
      for span in spans.spans.prefix(ReplicaRecord.maximumSpans) {
        all.insert(origin, after: span.after, through: span.last)
      }
    }
    received[reporter] = all.removeOldest(bytes: ReplicaRecord.maximumEarlyBytes)
  }

  /// The first entry from `place` on that no region has acknowledged, and the acknowledgements before it.
  func firstUnacknowledged(from place: Position, through end: Position, start: OriginVector) async throws -> (
    next: Position?, passed: MessageSet
  ) {
    let reports: [(key: String, value: MessageSet)] = received.sorted { $0.key < $1.key }
    var passed: MessageSet = MessageSet()
    let next: Position? = try await search.first(from: place, through: end) { run in
      guard run.originFirst > start[run.origin] ?? .earliest else { return false }
      for (reporter, set) in reports where run.isFor(reporter) {
        guard let span = set.entries[run.origin]?.overlapping(run.originFirst, run.originFirst).first else { continue }
        let after: Position = coveringRegions.contains(reporter) ? span.after : run.originFirst.preceding
        passed.insert(run.origin, after: after, through: run.originFirst)
        if passed.entries[run.origin]?.spans.count ?? 0 > 2 * ReplicaRecord.maximumSpans {
          passed.keepNewest(spans: ReplicaRecord.maximumSpans)
        }
        return false
      }
      return true
    }
    return (next, passed)
  }
}
