import TopicLog

/// The reported acknowledgements that a copy does not apply, because they may be those of a transaction whose messages this
/// region lacks. An intent follows the messages that it names, so only those before the ``MissedIntents`` are in doubt.
///
/// Confined to the topic's loop; `async` members must run in a task on that loop.
final class DistrustedReports: @unchecked Sendable {
  private struct Found: Error {
    let position: Position
  }

  /// Limits the work for one report. The sender asks again.
  private static let pages: Int = 64

  private let index: OriginIndex
  private let cursor: TopicCursor
  private var bound: (place: Position, vector: OriginVector)?
  /// By reporter. After a load, the reporters repeat everything.
  private var withheld: [String: MessageSet] = [:]

  init(_ index: OriginIndex, _ cursor: TopicCursor) { (self.index, self.cursor) = (index, cursor) }

  func forget(_ region: String) { withheld[region] = nil }

  /// A report, with what was withheld of the earlier ones.
  func including(_ reported: MessageSet, from region: String) -> MessageSet {
    var all: MessageSet = reported
    if let earlier: MessageSet = withheld[region] { all.formUnion(earlier) }
    return all
  }

  /// What may be applied of a report. Without a `place`, what was withheld earlier is judged again.
  /// - Parameter inputs: the messages that are in doubt wherever they are stored.
  func admit(_ reported: MessageSet, from region: String, before place: Position?, inputs: MessageSet) async throws
    -> MessageSet
  {
    var (rest, doubted): (MessageSet, MessageSet) = (reported, inputs)
    if let place {
      if bound?.place != place {
        let vector: OriginVector = try await index.vector(at: place.preceding)
        bound = (place, vector)
      }
      doubted.formUnion(MessageSet(through: bound?.vector ?? [:]))
    } else {
      rest.formUnion(withheld.removeValue(forKey: region) ?? MessageSet())
      guard !inputs.isEmpty else { return rest }
    }
    withheld[region, default: MessageSet()].formUnion(rest.remove(doubted))
    return rest
  }

  /// The first unacknowledged message whose acknowledgement is withheld.
  /// - Parameter acknowledge: gets the records and hidden messages before it, which have no output to lose.
  func firstMessage(reportedBy region: String, acknowledge: (OriginRun, MessageSet) throws -> Void) async throws
    -> Position?
  {
    guard let set: MessageSet = withheld[region] else { return nil }
    var pages: Int = Self.pages
    while let next: Position = try await firstUnacknowledged(in: set, of: region) {
      let page: LogEntries = try await index.log.visibleEntries(from: next, maxEntries: 256, maxBytes: 256 << 10)
      guard pages > 0, page.first?.isMarker == true else { return next }
      pages -= 1
      for entry in page where entry.isMarker { try acknowledge(OriginRun.read(entry, local: index.local).run, set) }
    }
    withheld[region] = nil
    return nil
  }

  private func firstUnacknowledged(in set: MessageSet, of region: String) async throws -> Position? {
    do {
      try await index.search(for: set, inBacklogOf: cursor) { runs in
        var first: Position?
        for run in runs where first == nil {
          run.match(set, of: region) { range, remaining in
            let next: Position = index.log.position(after: cursor.endOfAcknowledged(after: range.lowerBound.preceding))
            guard range.contains(next) else { return }
            if let remaining, let own: [Int64] = cursor.remainingBatchBits(next),
              BatchPart(own).subtracting(BatchPart(remaining)).isEmpty
            {
              return
            }
            first = min(next, first ?? next)
          }
        }
        if let first { throw Found(position: first) }
      }
      return nil
    } catch let found as Found {
      return found.position
    }
  }
}
