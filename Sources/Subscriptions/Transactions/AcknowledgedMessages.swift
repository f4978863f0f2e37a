import Access
import LogModel

/// The acknowledgements of a cursor and of intents, for a reader that has a log's entries but not the log.
package struct AcknowledgedMessages: Sendable {
  package enum Extent: Equatable, Sendable {
    case nothing
    /// Bit i is set while message i of the batch is not acknowledged.
    case part(remaining: [Int64])
    case whole
  }

  /// An entry's position in the log of its origin.
  package struct Origin: Sendable {
    fileprivate let key: OriginKey
    fileprivate let position: Position

    package init(of entry: LogEntry, local: OriginKey) {
      let run: OriginRun = OriginRun.read(entry, local: local).run
      (key, position) = (run.origin, run.originFirst)
    }
  }

  private var entries: SpanSet = .init()
  private var batches: [Position: [Int64]] = [:]
  private var byOrigin: MessageSet = .init()

  package init() {}

  package mutating func insert(after: Position, through last: Position) { entries.insert(after: after, through: last) }

  package mutating func insert(batch position: Position, remaining: [Int64]) {
    guard !entries.contains(position) else { return }
    batches[position] = batches[position].map { zip($0, remaining).map(&) } ?? remaining
  }

  /// Adds only what the intent names, even if it is cumulative: earlier transactions may not be applied.
  /// - Parameter isLocal: whether the intent was written to this very log.
  package mutating func insert(_ intent: IntentBody, isLocal: Bool) {
    if isLocal {
      for span in intent.claim.entries.spans { insert(after: span.after, through: span.last) }
      for (position, part) in intent.claim.batches { insert(batch: position, remaining: part.complement.words) }
    } else if let named: MessageSet = intent.progress?.acknowledged {
      for (origin, set) in named.entries {
        for span in set.spans { byOrigin.insert(origin, after: span.after, through: span.last) }
      }
      for (origin, parts) in named.batches {
        for (position, remaining) in parts { byOrigin.insert(origin, batch: position, remaining: remaining) }
      }
    }
  }

  /// - Parameter origin: called only if there are intents of other regions.
  package func extent(at position: Position, messages: Int, origin: () -> Origin) -> Extent {
    guard !entries.contains(position) else { return .whole }
    var remaining: [Int64]? = batches[position]
    if !byOrigin.isEmpty {
      let origin: Origin = origin()
      guard byOrigin.entries[origin.key]?.contains(origin.position) != true else { return .whole }
      if let theirs: [Int64] = byOrigin.batches[origin.key]?[origin.position] {
        remaining = remaining.map { zip($0, theirs).map(&) } ?? theirs
      }
    }
    guard let remaining else { return .nothing }
    let rest = BatchPart(remaining, size: min(messages, 64 * remaining.count))
    return rest.isEmpty ? .whole : .part(remaining: rest.words)
  }
}

extension IntentBody {
  /// Of the replicated subscription for which it was written.
  package var generationEpoch: Int64? { progress?.generation.epoch }
}
