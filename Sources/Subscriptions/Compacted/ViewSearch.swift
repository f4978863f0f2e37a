import Access
import Compaction
import TopicLog

/// Translates between origin positions and places in the part of the compacted view that the log has trimmed.
///
/// `async` members must run in a task on the log's loop.
package struct ViewSearch {
  /// An origin's next entry in the view; nil if it has none up to the end.
  private typealias Next = (local: Position, origin: Position)?

  private let index: OriginIndex
  /// What the last search found, so that a subscription which moves forward reads the view once for each origin.
  private var known: (from: Position, end: Position, next: [OriginKey: Next]) = (.earliest, .earliest, [:])

  package init(_ index: OriginIndex) { self.index = index }

  /// For each origin, the position up to which its entries precede `place` or were removed by compaction.
  package mutating func vector(before place: Position) async throws -> OriginVector {
    let end: Position = index.log.trimmedThrough
    var vector: OriginVector = try await index.vector(at: end)
    var next: [OriginKey: Next] =
      known.end == end && known.from <= place ? known.next.filter { $0.value?.local ?? .latest >= place } : [:]
    var unseen: Set<OriginKey> = origins(in: vector).subtracting(next.keys)
    if !unseen.isEmpty {
      _ = try await first(from: place, through: end) { run in
        if unseen.remove(run.origin) != nil { next[run.origin] = (run.first, run.originFirst) }
        return unseen.isEmpty
      }
    }
    for origin in unseen { next.updateValue(nil, forKey: origin) }
    known = (place, end, next)
    for case (let origin, let entry?) in next { vector[origin] = entry.origin.preceding }
    // The log was trimmed under the search, so the vector may cover entries that were not looked at.
    guard end == index.log.trimmedThrough else { return try await self.vector(before: place) }
    return vector
  }

  /// For each origin, a position up to which its entries are known to precede `place`. A removed entry may have been on
  /// either side of `place`, so only the entries that the view still has count.
  package func vector(certainlyBefore place: Position) async throws -> OriginVector {
    let (local, watermarks): (OriginKey, OriginVector) = (index.local, index.head.watermarks)
    var vector: OriginVector = [:]
    if index.restoredThrough == nil, watermarks[local] != nil {
      vector[local] = place.preceding
      if watermarks.count == 1 { return vector }
    }
    _ = try await first(from: .earliest, through: place) { run in
      if run.isNative(to: local) {
        vector[local] = place.preceding
      } else {
        vector[run.origin] = run.first < place ? run.originFirst : run.originFirst.preceding
      }
      return false
    }
    return vector
  }

  /// The first entry that lies beyond a vector; nil if the view has none.
  package func first(beyond vector: OriginVector) async throws -> Position? {
    guard let end: Position = index.history.viewThrough else { return nil }
    let ends: OriginVector = try await index.vector(at: end)
    let (all, local): (Set<OriginKey>, OriginKey) = (origins(in: ends), index.local)
    let open: Set<OriginKey> = all.filter { ends[$0] ?? .earliest > vector[$0] ?? .earliest }
    guard let origin: OriginKey = open.first else { return nil }
    let bound: Position = vector[origin] ?? .earliest
    if all.count == 1, !origin.isPulsar {
      return try await index.history.firstInView { OriginRun.read($0, local: local).run.originFirst <= bound }
    }
    let from: Position = open == [local] ? bound.successor : .earliest
    return try await first(from: from, through: end) { $0.originFirst > vector[$0.origin] ?? .earliest }
  }

  /// The name of the entry at a position; nil if the view has none there.
  package func origin(ofEntryAt position: Position) async throws -> (origin: OriginKey, position: Position)? {
    guard let entry: LogEntry = try await index.history.readView(from: position, maxEntries: 1).first,
      entry.position == position
    else { return nil }
    let run: OriginRun = OriginRun.read(entry, local: index.local).run
    return (run.origin, run.originFirst)
  }

  /// Reads the view in order until `matches` is true of an entry.
  func first(from: Position, through end: Position, where matches: (OriginRun) -> Bool) async throws -> Position? {
    var (next, count): (Position, Int) = (from, 16)
    while next <= end {
      let entries: LogEntries = try await index.history.readView(from: next, maxEntries: count)
      guard let last: LogEntry = entries.last else { break }
      for entry in entries where entry.position <= end && matches(OriginRun.read(entry, local: index.local).run) {
        return entry.position
      }
      (next, count) = (last.position.successor, min(4 * count, 4096))
    }
    return nil
  }

  /// A vector has the local region even if that has published nothing.
  private func origins(in vector: OriginVector) -> Set<OriginKey> {
    Set(vector.keys).subtracting(index.hasLocalEntries ? [] : [index.local])
  }
}
