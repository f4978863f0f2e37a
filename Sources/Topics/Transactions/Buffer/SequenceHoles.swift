import Bytes
import PulsarWire
import Transactions

/// The sequence IDs that deduplication has passed, although their messages are undecided or will never be shown.
///
/// The IDs of an aborted or void transaction are *holes*: a message that is sent again with such an ID is stored.
struct SequenceHoles: Equatable, Sendable {
  /// What becomes of a message that deduplication takes for a duplicate.
  enum Verdict: Hashable, Sendable {
    case duplicate
    case fillsHole
    case refused(String)
  }

  private struct Span: Equatable, Sendable {
    var first: Int64
    var last: Int64
    /// Nil for a hole.
    var owner: TransactionID?
  }

  private struct Producer: Equatable, Sendable {
    /// Ascending and disjoint.
    var spans: [Span] = []
    /// Includes the holes that were given up for lack of room. Nothing there is stored or confirmed.
    var doubtful: ClosedRange<Int64>?
    var lastUse: Int64 = 0

    func indices(overlapping range: ClosedRange<Int64>) -> Range<Int> {
      spans.firstIndex(sortedWhere: { $0.last >= range.lowerBound }
      )..<spans.firstIndex(sortedWhere: { $0.first > range.upperBound })
    }
  }

  static let holesPerProducer: Int = 1024
  private static let maximumBytes: Int = 256 << 10
  static let spanBytes: Int = 20

  private var producers: [Name: Producer] = [:]
  /// Where each undecided transaction's spans are.
  private var owned: [TransactionID: [Name: ClosedRange<Int64>]] = [:]
  private var uses: Int64 = 0
  private var ownedSpans: Int = 0

  init() {}

  var isEmpty: Bool { producers.isEmpty }
  /// What undecided transactions take in a snapshot.
  var openBytes: Int { ownedSpans * Self.spanBytes }

  static func == (a: SequenceHoles, b: SequenceHoles) -> Bool {
    a.producers == b.producers && a.uses == b.uses && a.ownedSpans == b.ownedSpans
  }

  /// - Parameter mark: the last sequence ID that the producer has stored.
  func verdict(
    on sequence: ProducerDeduplication.Sequence, of name: String, in id: TransactionID?, mark: Int64
  ) -> Verdict {
    guard let producer: Producer = producers[Name(name)] else { return .duplicate }
    let range: ClosedRange<Int64> = sequence.first...max(sequence.first, min(sequence.last, mark))
    let spans: ArraySlice<Span> = producer.spans[producer.indices(overlapping: range)]
    if let other: TransactionID = spans.lazy.compactMap(\.owner).first(where: { $0 != id }) {
      return .refused("it repeats a message of the open transaction \(other)")
    }
    if let hole: Span = spans.first(where: { $0.owner == nil }) {
      let isInside: Bool = hole.first <= range.lowerBound && range.upperBound <= hole.last
      return isInside ? .fillsHole : .refused("only some of its messages belong to an aborted transaction")
    }
    guard spans.isEmpty, producer.doubtful?.overlaps(range) == true else { return .duplicate }
    return .refused("the topic no longer knows whether it repeats an aborted message")
  }

  /// A message is stored. Returns whether its IDs had been used by an undecided, aborted or void one.
  /// - Parameter id: its transaction, if that is undecided.
  mutating func stored(_ sequence: ProducerDeduplication.Sequence, of name: String, in id: TransactionID?) -> Bool {
    let (key, range): (Name, ClosedRange<Int64>) = (Name(name), sequence.first...sequence.last)
    let found: Range<Int> = producers[key]?.indices(overlapping: range) ?? 0..<0
    guard id != nil || !found.isEmpty else { return false }
    // The later chunks need the hole too.
    if let chunk = sequence.chunk, chunk.index < chunk.count &- 1, !found.isEmpty { return true }
    var producer: Producer = producers.removeValue(forKey: key) ?? Producer()
    var new: [Span] = []
    if let first: Span = producer.spans[found].first, first.first < range.lowerBound {
      new.append(Span(first: first.first, last: range.lowerBound - 1, owner: first.owner))
    }
    if let id {
      new.append(Span(first: range.lowerBound, last: range.upperBound, owner: id))
      own(range, of: key, by: id)
    }
    if let last: Span = producer.spans[found].last, last.last > range.upperBound {
      new.append(Span(first: range.upperBound + 1, last: last.last, owner: last.owner))
    }
    replace(found, with: new, in: &producer.spans)
    keep(producer, as: key)
    return !found.isEmpty
  }

  mutating func end(_ id: TransactionID, isCommitted: Bool) {
    guard !owned.isEmpty, let ranges: [Name: ClosedRange<Int64>] = owned.removeValue(forKey: id) else { return }
    for (key, range) in ranges.sorted(by: { $0.key < $1.key }) {
      guard let found: Range<Int> = producers[key]?.indices(overlapping: range),
        producers[key]?.spans[found].contains(where: { $0.owner == id }) == true,
        var producer: Producer = producers.removeValue(forKey: key)
      else { continue }
      let new: [Span] = producer.spans[found].compactMap {
        $0.owner != id ? $0 : isCommitted ? nil : Span(first: $0.first, last: $0.last)
      }
      replace(found, with: new, in: &producer.spans)
      if !isCommitted, producer.spans.count > Self.holesPerProducer { Self.giveUpOldHoles(of: &producer) }
      keep(producer, as: key)
    }
  }

  /// Forgets the holes of producers that deduplication has forgotten, and of the least recent ones that do not fit.
  /// - Returns: the latter. Deduplication must forget them too, or it would drop what they send again.
  mutating func prune(isKnown: (String) -> Bool, isBusy: (String) -> Bool) -> [String] {
    var (bytes, evicted): (Int, [String]) = (0, [])
    for (key, producer) in producers.sorted(by: { $0.value.lastUse > $1.value.lastUse }) {
      guard producer.spans.allSatisfy({ $0.owner == nil }) else { continue }
      guard isKnown(key.text) else {
        producers[key] = nil
        continue
      }
      bytes += 32 + key.text.utf8.count + producer.spans.count * Self.spanBytes
      guard bytes > Self.maximumBytes, !isBusy(key.text) else { continue }
      producers[key] = nil
      evicted.append(key.text)
    }
    return evicted
  }

  private mutating func own(_ range: ClosedRange<Int64>, of key: Name, by id: TransactionID) {
    let known: ClosedRange<Int64> = owned[id]?[key] ?? range
    owned[id, default: [:]][key] = min(known.lowerBound, range.lowerBound)...max(known.upperBound, range.upperBound)
  }

  private mutating func keep(_ producer: Producer, as key: Name) {
    uses &+= 1
    guard !producer.spans.isEmpty || producer.doubtful != nil else { return }
    producers[key] = Producer(spans: producer.spans, doubtful: producer.doubtful, lastUse: uses)
  }

  /// Joins spans that touch and have the same owner.
  private mutating func replace(_ indices: Range<Int>, with new: [Span], in spans: inout [Span]) {
    let wide: Range<Int> = max(0, indices.lowerBound - 1)..<min(spans.count, indices.upperBound + 1)
    var joined: [Span] = Array(spans[wide.lowerBound..<indices.lowerBound])
    for span in new + spans[indices.upperBound..<wide.upperBound] {
      if let last: Span = joined.last, last.owner == span.owner, last.last &+ 1 == span.first {
        joined[joined.count - 1].last = span.last
      } else {
        joined.append(span)
      }
    }
    ownedSpans += joined.count { $0.owner != nil } - spans[wide].count { $0.owner != nil }
    spans.replaceSubrange(wide, with: joined)
  }

  private static func giveUpOldHoles(of producer: inout Producer) {
    let holes: [Span] = producer.spans.filter { $0.owner == nil }
    guard holes.count > holesPerProducer else { return }
    let (first, last): (Int64, Int64) = (holes[0].first, holes[holes.count - holesPerProducer / 2 - 1].last)
    producer.spans.removeAll { $0.owner == nil && $0.last <= last }
    let known: ClosedRange<Int64> = producer.doubtful ?? first...last
    producer.doubtful = min(known.lowerBound, first)...max(known.upperBound, last)
  }

  // MARK: Snapshot

  func write(to writer: inout VarintWriter) {
    writer.signed(uses)
    writer.count(producers.count)
    for (key, producer) in producers.sorted(by: { $0.key < $1.key }) {
      writer.text(key.text)
      writer.signed(producer.lastUse)
      writer.flag(producer.doubtful != nil)
      if let range: ClosedRange<Int64> = producer.doubtful {
        writer.signed(range.lowerBound)
        writer.signed(range.upperBound)
      }
      writer.count(producer.spans.count)
      var previous: Int64 = 0
      for span in producer.spans {
        writer.signed(span.first &- previous)
        writer.signed(span.last &- span.first)
        writer.flag(span.owner != nil)
        if let owner: TransactionID = span.owner { writer.id(owner) }
        previous = span.last
      }
    }
  }

  init(from reader: inout VarintReader) throws(VarintReader.Damaged) {
    uses = try reader.signed()
    for _ in 0..<(try reader.count()) {
      let key: Name = Name(try reader.text())
      var producer: Producer = Producer(lastUse: try reader.signed())
      if try reader.flag() {
        let (first, last): (Int64, Int64) = (try reader.signed(), try reader.signed())
        try reader.require(first <= last)
        producer.doubtful = first...last
      }
      for _ in 0..<(try reader.count()) {
        let previous: Int64? = producer.spans.last?.last
        let first: Int64 = try reader.signed() &+ (previous ?? 0)
        var span: Span = Span(first: first, last: try reader.signed() &+ first)
        try reader.require(span.first <= span.last && previous.map { $0 < first } != false)
        if try reader.flag() {
          let owner: TransactionID = try reader.id()
          span.owner = owner
          own(span.first...span.last, of: key, by: owner)
          ownedSpans += 1
        }
        producer.spans.append(span)
      }
      producers[key] = producer
    }
  }
}
