import Access
import TopicLog

/// Searches of a topic's log by origin position. They must run in a task on the log's loop.
extension OriginIndex {
  /// The last position of each origin at or before a local position.
  func vector(at position: Position) async throws -> OriginVector {
    guard log.trimmedThrough > .earliest || log.position(before: position.advanced(by: 1)) != nil else { return [:] }
    let head = head
    var vector = head.watermarks
    vector[local] = vector[local].map { min($0, position) }
    var (unseen, done) = (Set(vector.keys).subtracting(restoredThrough == nil ? [local] : []), position)
    while !unseen.isEmpty, done < head.position,
      let block = try await block(after: done, needsRuns: { !unseen.isDisjoint(with: $0.extents.keys) })
    {
      for run in block.runs.compactMap({ $0.clipped(after: done, through: head.position) }) {
        if unseen.remove(run.origin) != nil, !run.isNative(to: local) { vector[run.origin] = run.previous }
      }
      if block.foreignMessages == head.foreignMessages { break }
      done = block.last
    }
    return vector.filter { $0.value > .earliest }
  }

  /// The highest local position up to which every entry lies within a vector.
  ///
  /// It searches backwards, so that it reads the backlog and not the retained history.
  func lastPosition(within vector: OriginVector) async throws -> Position {
    let head = head
    var open = Set(head.watermarks.filter { $0.value > vector[$0.key] ?? .earliest }.keys)
    var (result, end) = (head.position, head.position.advanced(by: 1))
    guard !vector.isEmpty else { return .earliest }
    // Local entries have no chain, but the counters show where none follows the vector.
    let isPastRestored: Bool = vector[local] ?? .earliest >= restoredThrough ?? .earliest
    let localMessages = isPastRestored ? try await localMessages(through: vector[local] ?? .earliest) : nil
    while !open.isEmpty, let last = log.position(before: end), let block = try await block(after: last.preceding),
      block.start <= last
    {
      for run in block.runs.reversed() where run.first <= last {
        let bound = vector[run.origin] ?? .earliest
        if let beyond = run.positions(in: PositionSpan(after: bound, last: .latest)) {
          result = min(result, beyond.lowerBound.preceding)
        }
        if run.previous <= bound { open.remove(run.origin) }
      }
      if block.start <= vector[local] ?? .earliest || block.localMessages == localMessages ?? -1 { open.remove(local) }
      end = block.start
    }
    return result
  }

  /// The number of local messages up to a position; nil if the next entry is a local one, or there is none.
  private func localMessages(through position: Position) async throws -> Int64? {
    guard let next = entry(after: position) else { return nil }
    let entries: LogEntries = try await withCheckedThrowingContinuation { continuation in
      log.read(from: next, maxEntries: 1, maxBytes: 1) { continuation.resume(with: $0) }
    }
    guard let first = entries.first.map({ OriginRun.read($0, local: local) }) else { return nil }
    return first.run.origin == local ? nil : first.localMessages
  }

  /// Calls `body` with the runs of a cursor's backlog that may have messages of `set`, one block at a time.
  /// - Returns: the watermarks when the search began. Messages beyond them had not arrived.
  @discardableResult
  func search(for set: MessageSet, inBacklogOf cursor: TopicCursor, _ body: ([OriginRun]) throws -> Void) async throws
    -> OriginVector
  {
    let head = head
    var open: OriginVector = [:]
    for (origin, end) in set.ends {
      if let watermark = head.watermarks[origin], set.overlaps(origin, .earliest, watermark) {
        open[origin] = min(end, watermark)
      }
    }
    func matches(_ block: OriginBlock) -> Bool {
      block.extents.contains { set.overlaps($0.key, $0.value.lowerBound, $0.value.upperBound) }
    }
    let restored: Position = restoredThrough ?? .earliest
    var done = cursor.markDelete
    while !open.isEmpty, done < head.position, let block = try await block(after: done, needsRuns: matches) {
      if matches(block) { try body(block.runs.compactMap { $0.clipped(after: done) }) }
      done = cursor.endOfAcknowledged(after: block.last)
      open = open.filter { origin, end in
        if origin == local, done < end { return true }
        let end: Position = origin == local ? min(end, restored) : end
        return block.foreignMessages != head.foreignMessages && block.extents[origin]?.upperBound ?? .earliest < end
      }
    }
    return head.watermarks
  }
}
