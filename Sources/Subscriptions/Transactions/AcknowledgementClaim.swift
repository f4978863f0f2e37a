import TopicLog

/// The messages of one log that a transaction acknowledges. It leaves out what was acknowledged before, because another
/// region may apply this transaction without an earlier one.
package struct AcknowledgementClaim: Hashable, Sendable {
  /// Whole entries. The spans after ``cumulativeEnd`` lie within one ledger each.
  var entries: SpanSet = SpanSet()
  var batches: [Position: BatchPart] = [:]
  /// Set for a cumulative acknowledgement: nothing up to here remains after the commit.
  var cumulativeEnd: Position?

  /// The last position that it names.
  package var horizon: Position { max(entries.last ?? .earliest, batches.keys.max() ?? .earliest) }

  /// The whole entries after ``cumulativeEnd``, in order.
  var individualRanges: [ClosedRange<Position>] {
    let end: Position = cumulativeEnd ?? .earliest
    return entries.overlapping(end.advanced(by: 1), .latest).map { max($0.after, end).advanced(by: 1)...$0.last }
  }

  /// Calls `body` for each entry after ``cumulativeEnd``, in no particular order; with nil for a whole one.
  func forEachIndividual(_ body: (Position, BatchPart?) -> Void) {
    for range in individualRanges {
      for entryID in range.lowerBound.entryID...range.upperBound.entryID {
        body(Position(ledgerID: range.upperBound.ledgerID, entryID: entryID), nil)
      }
    }
    for (position, part) in batches where position > cumulativeEnd ?? .earliest { body(position, part) }
  }

  mutating func insert(_ position: Position, _ part: BatchPart? = nil) {
    guard let part else { return entries.insert(after: position.preceding, through: position) }
    batches[position] = batches[position]?.union(part) ?? part
  }

  package mutating func formUnion(_ other: AcknowledgementClaim) {
    entries.formUnion(other.entries)
    for (position, part) in other.batches { insert(position, part) }
    if let end: Position = other.cumulativeEnd { cumulativeEnd = max(end, cumulativeEnd ?? end) }
  }
}

/// Why a transaction cannot acknowledge a message.
package enum ClaimRefusal: Error, Hashable, Sendable {
  case conflict(String)
  case notAllowed(String)
}

extension AcknowledgementClaim {
  /// What a client's IDs add to a cursor. They come from outside, so any value is possible.
  init(_ ids: [Acknowledgement], isCumulative: Bool, cursor: TopicCursor) throws(ClaimRefusal) {
    self.init()
    let visible: Position = cursor.log.lastVisible
    var padding: Int = 0
    for id in isCumulative ? ids.prefix(1) : ids[...] {
      guard id.position <= visible, cursor.log.contains(id.position), !cursor.isAcknowledged(id.position) else {
        throw .conflict(
          "Message \(id.position) is already acknowledged, has expired, or was received from another region.")
      }
      let part: BatchPart? = try Self.part(id, remaining: cursor.remainingBatchBits(id.position), isCumulative)
      // A claimed batch size costs the client nothing. No topic would accept more than this 1 MiB.
      padding += max(0, (part?.words.count ?? 0) - (id.effectiveAckSet?.count ?? 0))
      guard padding <= 1 << 17 else { throw .notAllowed("The acknowledgement names too many messages: split it.") }
      if isCumulative { add(through: part == nil ? id.position : id.position.preceding, to: cursor) }
      insert(id.position, part)
    }
  }

  /// Nil for the whole entry.
  private static func part(_ id: Acknowledgement, remaining: [Int64]?, _ isCumulative: Bool) throws(ClaimRefusal)
    -> BatchPart?
  {
    let size: Int? = id.batchSize.flatMap { $0 > 0 ? $0 : nil }
    guard let ackSet: [Int64] = id.effectiveAckSet else { return remaining.map { BatchPart($0) } }
    let named: BatchPart = BatchPart(ackSet: ackSet, size: size)
    let added: BatchPart = remaining.map(named.intersection) ?? named
    // Without a size, the clear bits include those beyond the batch.
    guard !added.isEmpty, added == named || isCumulative || size == nil else {
      throw .conflict("A message of batch \(id.position) is already acknowledged, or the batch index is not valid.")
    }
    return added
  }

  private mutating func add(through end: Position, to cursor: TopicCursor) {
    cumulativeEnd = end
    var done: Position = cursor.markDelete
    while let next: Position = cursor.firstIndividualAcknowledgement(atOrAfter: done.advanced(by: 1)), next <= end {
      entries.insert(after: done, through: next.preceding)
      let remaining: [Int64]? = cursor.remainingBatchBits(next)
      if let remaining { insert(next, BatchPart(remaining)) }
      done = remaining == nil ? cursor.endOfAcknowledged(after: next) : next
    }
    entries.insert(after: done, through: end)
  }
}
