import Access
import TopicLog

/// A position in the log of each origin.
package typealias OriginVector = [OriginKey: Position]

extension OriginVector {
  /// The lower position of each origin. An origin that is absent stands before its first entry.
  func lowered(to other: OriginVector) -> OriginVector {
    var result: OriginVector = [:]
    for (origin, position) in self { result[origin] = other[origin].map { Swift.min(position, $0) } }
    return result
  }

  /// Takes the higher position of each origin, up to the number of origins that can be stored.
  mutating func raise(to other: OriginVector) {
    for (origin, position) in other where self[origin] != nil || count < MessageSet.maximumOrigins {
      self[origin] = Swift.max(position, self[origin] ?? position)
    }
  }

  func exceeds(_ other: OriginVector) -> Bool { contains { $0.value > other[$0.key] ?? .earliest } }
}

/// A set of messages, named by their positions in their origins' logs, so that it means the same in every region.
///
/// Dropping part of a set of acknowledgements causes repeats, never a loss.
struct MessageSet: Hashable, Sendable {
  static let maximumOrigins: Int = 256
  /// Estimates of the encoded sizes.
  static let spanBytes: Int = 8
  static func batchBytes(words: Int) -> Int { 24 + 8 * words }

  /// Whole entries. No set is empty.
  private(set) var entries: [OriginKey: SpanSet] = [:]
  /// Parts of batches: a clear bit is a message in the set. No dictionary is empty.
  private(set) var batches: [OriginKey: [Position: [Int64]]] = [:]

  init() {}

  /// Everything up to the positions of a vector.
  init(through vector: OriginVector) {
    for (origin, last) in vector { insert(origin, after: .earliest, through: last) }
  }

  var isEmpty: Bool { entries.isEmpty && batches.isEmpty }

  /// The highest position of each origin.
  var ends: OriginVector {
    entries.compactMapValues(\.last).merging(batches.compactMapValues { $0.keys.max() }, uniquingKeysWith: max)
  }

  var estimatedBytes: Int {
    let spans = entries.values.reduce(0) { $0 + $1.spans.count * Self.spanBytes }
    return batches.values.reduce(spans) { $1.values.reduce($0) { $0 + Self.batchBytes(words: $1.count) } }
  }

  /// Whether the set has a message of `origin` from `first` through `last`.
  func overlaps(_ origin: OriginKey, _ first: Position, _ last: Position) -> Bool {
    entries[origin]?.overlapping(first, last).isEmpty == false
      || batches[origin]?.keys.contains { first <= $0 && $0 <= last } == true
  }

  mutating func insert(_ origin: OriginKey, after: Position, through last: Position) {
    if after < last { entries[origin, default: SpanSet()].insert(after: after, through: last) }
  }

  mutating func insert(_ origin: OriginKey, batch position: Position, remaining: [Int64]) {
    let known = batches[origin]?[position]
    batches[origin, default: [:]][position] = known.map { zip($0, remaining).map(&) } ?? remaining
  }

  mutating func formUnion(_ other: MessageSet) {
    for (origin, spans) in other.entries { entries[origin, default: SpanSet()].formUnion(spans) }
    for (origin, parts) in other.batches {
      for (position, remaining) in parts { insert(origin, batch: position, remaining: remaining) }
    }
    for (origin, spans) in other.entries { removeBatches(of: origin, where: spans.contains) }
  }

  mutating func remove(through vector: OriginVector) {
    for (origin, last) in vector {
      entries[origin]?.remove(through: last)
      if entries[origin]?.isEmpty == true { entries[origin] = nil }
      removeBatches(of: origin) { $0 <= last }
    }
  }

  mutating func remove(_ origin: OriginKey, after: Position, through last: Position) {
    var span: MessageSet = MessageSet()
    span.insert(origin, after: after, through: last)
    _ = remove(span)
  }

  /// Removes the messages of another set, and returns those that this one had.
  mutating func remove(_ other: MessageSet) -> MessageSet {
    var removed: MessageSet = MessageSet()
    for (origin, set) in other.entries {
      for span in set.spans {
        for part in entries[origin]?.remove(span) ?? [] {
          removed.insert(origin, after: part.after, through: part.last)
        }
      }
      for (position, remaining) in batches[origin] ?? [:] where set.contains(position) {
        removed.insert(origin, batch: position, remaining: remaining)
      }
      removeBatches(of: origin, where: set.contains)
    }
    for (origin, parts) in other.batches {
      for (position, theirs) in parts {
        let isWhole: Bool =
          entries[origin]?.remove(PositionSpan(after: position.preceding, last: position)).isEmpty == false
        guard let own: [Int64] = isWhole ? [] : batches[origin]?[position] else { continue }
        let size: Int = 64 * max(own.count, theirs.count)
        let (remaining, spared): (BatchPart, BatchPart) = (BatchPart(own, size: size), BatchPart(theirs, size: size))
        batches[origin, default: [:]][position] = remaining.union(spared.complement).words
        removed.insert(origin, batch: position, remaining: remaining.union(spared).words)
      }
    }
    entries = entries.filter { !$0.value.isEmpty }
    return removed
  }

  /// Drops the oldest spans of each origin that has more than `count`.
  mutating func keepNewest(spans count: Int, of isLimited: (OriginKey) -> Bool = { _ in true }) {
    for (origin, set) in entries where set.spans.count > count && isLimited(origin) {
      entries[origin]?.removeFirst(set.spans.count - count)
    }
  }

  /// Removes and returns the oldest whole entries of each origin, about `bytes` in all.
  mutating func removeOldest(bytes: Int) -> MessageSet {
    var oldest = MessageSet()
    let share = max(1, bytes / Self.spanBytes / max(1, entries.count))
    for origin in Array(entries.keys) { oldest.entries[origin] = entries[origin]?.removeFirst(share) }
    entries = entries.filter { !$0.value.isEmpty }
    return oldest
  }

  private mutating func removeBatches(of origin: OriginKey, where isRemoved: (Position) -> Bool) {
    guard let rest = batches[origin]?.filter({ !isRemoved($0.key) }) else { return }
    batches[origin] = rest.isEmpty ? nil : rest
  }
}

extension MessageSet {
  var coded: CodedMessages {
    let origins = Set(entries.keys).union(batches.keys).sorted {
      ($0.region, $0.incarnation) < ($1.region, $1.incarnation)
    }
    var coded = CodedMessages()
    for origin in origins {
      var part = CodedMessages.Origin()
      (part.region, part.incarnation, part.bounds) = (origin.region, origin.incarnation, entries[origin]?.bounds ?? [])
      for (position, remaining) in (batches[origin] ?? [:]).sorted(by: { $0.key < $1.key }) {
        var batch = CodedMessages.Batch()
        (batch.position, batch.remaining) = (CodedPosition(position), remaining.map { UInt64(bitPattern: $0) })
        part.batches.append(batch)
      }
      coded.origins.append(part)
    }
    return coded
  }

  init(_ coded: CodedMessages) throws(InvalidReport) {
    guard coded.origins.count <= Self.maximumOrigins else {
      throw InvalidReport("it names more than \(Self.maximumOrigins) origins")
    }
    for part in coded.origins {
      let origin = OriginKey(region: try InvalidReport.checked(region: part.region), incarnation: part.incarnation)
      let spans = try SpanSet(bounds: part.bounds)
      if !spans.isEmpty { entries[origin] = spans }
      for batch in part.batches {
        insert(origin, batch: batch.position.position, remaining: batch.remaining.map { Int64(bitPattern: $0) })
      }
    }
  }
}

extension CodedPosition {
  init(_ position: Position) {
    self.init()
    (ledgerID, entryID) = (position.ledgerID, position.entryID)
  }

  var position: Position { Position(ledgerID: ledgerID, entryID: entryID) }
}
