import PulsarWire

/// Gathers acknowledgements: which entries are done, and what to tell the broker next.
///
/// A batch is one entry: it is acknowledged when all its messages are, or in part, by the bits of the messages that are
/// left, where the broker takes that. The last chunk of a message stands for all of them.
struct AckTracker {
  struct Entry: Hashable, Comparable {
    var ledgerID: Int64
    var entryID: Int64

    static func < (a: Entry, b: Entry) -> Bool { (a.ledgerID, a.entryID) < (b.ledgerID, b.entryID) }
  }

  /// What one round tells the broker; the cumulative part goes first.
  struct Round: Equatable {
    var cumulative: MessageIDData?
    var individual: [MessageIDData] = []

    var isEmpty: Bool { cumulative == nil && individual.isEmpty }
  }

  private let acknowledgesIndexes: Bool
  private let maxGroupSize: Int
  private var batches: [Entry: BatchBits] = [:]
  private var chunks: [Entry: [Entry]] = [:]
  private var done: [Entry] = []
  private var partial: Set<Entry> = []
  private var cumulative: MessageIDData?
  /// The highest cumulative acknowledgement so far, sent or not.
  private var cumulativeMark: MessageID?
  /// The id range of the last entry that was delivered.
  private(set) var deliveredRange: Int64 = .max

  init(acknowledgesIndexes: Bool, maxGroupSize: Int) {
    self.acknowledgesIndexes = acknowledgesIndexes
    self.maxGroupSize = max(1, maxGroupSize)
  }

  /// Whether nothing waits to be told.
  var isEmpty: Bool { done.isEmpty && partial.isEmpty && cumulative == nil }

  /// Entries now come from this id range. A mark in a higher one would suppress all their cumulative acknowledgements.
  mutating func enter(range: Int64) {
    deliveredRange = range
    if let mark = cumulativeMark, mark.range > range { cumulativeMark = nil }
  }

  /// A batch came.
  ///
  /// - Returns: the messages to hand over: without those that were acknowledged before, when it comes again.
  mutating func delivered(batch entry: Entry, count: Int, ackSet: [Int64]) -> BatchBits {
    var bits = batches[entry] ?? BatchBits(count: count)
    bits.intersect(ackSet: ackSet)
    if let mark = cumulativeMark, mark.ledgerID == entry.ledgerID, mark.entryID == entry.entryID, mark.batchIndex >= 0 {
      bits.removeAll(through: Int(mark.batchIndex))
    }
    batches[entry] = bits
    return bits
  }

  /// A batch that came has turned out to be damaged.
  mutating func forget(batch entry: Entry) {
    batches[entry] = nil
    partial.remove(entry)
  }

  /// A message in chunks came; the last one's id is the message's.
  mutating func delivered(chunks entries: [Entry]) {
    guard let last = entries.last else { return }
    chunks[last] = entries
  }

  /// The entries that a message is in: all chunks of one in chunks.
  func entries(of id: MessageID) -> [Entry] {
    let entry = id.entry
    return chunks[entry] ?? [entry]
  }

  /// A message is done.
  ///
  /// - Returns: whether so much waits that it is to be told at once.
  mutating func acknowledge(_ id: MessageID) -> Bool { acknowledge(CollectionOfOne(id), of: id) }

  /// The messages from `next` on are done, as far as they are of one entry; moves `next` behind them.
  ///
  /// - Returns: whether so much waits that it is to be told at once.
  mutating func acknowledge(_ ids: ArraySlice<MessageID>, from next: inout Int) -> Bool {
    let (start, first) = (next, ids[next])
    next += 1
    while first.batchIndex >= 0, next < ids.endIndex, ids[next].batchIndex >= 0, ids[next].entry == first.entry {
      next += 1
    }
    return next == start + 1 ? acknowledge(first) : acknowledge(ids[start..<next], of: first)
  }

  /// - Parameter ids: messages of one batch, or one that is in none; `id` is the first.
  private mutating func acknowledge(_ ids: some Sequence<MessageID>, of id: MessageID) -> Bool {
    let entry = id.entry
    guard id.entryID >= 0 else { return false }
    guard id.batchIndex >= 0 else {
      if !chunks.isEmpty, let all = chunks.removeValue(forKey: entry) { done += all } else { done.append(entry) }
      return done.count + partial.count >= maxGroupSize
    }
    // A batch that is not known any more was acknowledged in whole, or belongs to another consumer.
    guard let index = batches.index(forKey: entry) else { return false }
    var isNews = false
    for id in ids where batches.values[index].remove(Int(id.batchIndex)) { isNews = true }
    guard isNews else { return false }
    if batches.values[index].isEmpty {
      batches.remove(at: index)
      partial.remove(entry)
      done.append(entry)
    } else {
      batches.values[index].hasPlainAcknowledgement = true
      if acknowledgesIndexes { partial.insert(entry) }
    }
    return done.count + partial.count >= maxGroupSize
  }

  /// A message and all before it are done.
  mutating func acknowledgeCumulative(_ id: MessageID) {
    guard id.entryID >= 0, id.range <= deliveredRange else { return }
    if let mark = cumulativeMark, id <= mark { return }
    cumulativeMark = id
    let entry = id.entry
    batches = batches.filter { $0.key >= entry }
    chunks = chunks.filter { $0.key > entry }
    partial = partial.filter { $0 >= entry }
    done.removeAll { $0 <= entry }
    guard id.batchIndex >= 0, var bits = batches[entry] else {
      cumulative = MessageIDData(ledgerID: id.ledgerID, entryID: id.entryID)
      return
    }
    bits.removeAll(through: Int(id.batchIndex))
    partial.remove(entry)
    if bits.isEmpty {
      batches[entry] = nil
      cumulative = MessageIDData(ledgerID: id.ledgerID, entryID: id.entryID)
    } else {
      bits.hasPlainAcknowledgement = true
      batches[entry] = bits
      if acknowledgesIndexes {
        cumulative = MessageIDData(
          ledgerID: id.ledgerID, entryID: id.entryID, batchSize: id.batchSize > 0 ? id.batchSize : nil,
          ackSet: bits.ackSet)
      } else if id.entryID > 0 {
        // Everything before the batch is done; the batch itself is not yet.
        cumulative = MessageIDData(ledgerID: id.ledgerID, entryID: id.entryID - 1)
      }
    }
  }

  /// The IDs of an ACK in a transaction. They name only these messages, so that transactions can share a batch.
  func transactionalIDs(_ ids: [MessageID], isCumulative: Bool) -> [MessageIDData] {
    var whole: Set<Entry> = []
    var parts: [Entry: (size: Int32, left: BatchBits)] = [:]
    for id in ids {
      guard id.batchIndex >= 0 else {
        whole.formUnion(isCumulative ? [id.entry] : entries(of: id))
        continue
      }
      var part: (size: Int32, left: BatchBits) = parts[id.entry] ?? (id.batchSize, BatchBits(count: Int(id.batchSize)))
      if isCumulative {
        part.left.removeAll(through: Int(id.batchIndex))
      } else {
        _ = part.left.remove(Int(id.batchIndex))
      }
      parts[id.entry] = part
    }
    return whole.union(parts.keys).sorted().map { entry in
      guard !whole.contains(entry), let part = parts[entry], !part.left.isEmpty else {
        return MessageIDData(ledgerID: entry.ledgerID, entryID: entry.entryID)
      }
      return MessageIDData(
        ledgerID: entry.ledgerID, entryID: entry.entryID, batchSize: part.size, ackSet: part.left.ackSet)
    }
  }

  /// A transaction that has acknowledged these messages is committed. They are not told again: a plain acknowledgement would
  /// reach a region in which the transaction is void.
  mutating func committed(_ ids: [MessageID], isCumulative: Bool) {
    for id in ids {
      let entry: Entry = id.entry
      if isCumulative {
        batches = batches.filter { $0.key >= entry }
        chunks = chunks.filter { $0.key >= entry }
        partial = partial.filter { $0 >= entry }
      }
      chunks[entry] = nil
      guard var bits = batches[entry] else { continue }
      if isCumulative { bits.removeAll(through: Int(id.batchIndex)) } else { _ = bits.remove(Int(id.batchIndex)) }
      guard id.batchIndex < 0 || bits.isEmpty else {
        bits.hasCommittedAcknowledgement = true
        batches[entry] = bits
        continue
      }
      forget(batch: entry)
      if bits.hasPlainAcknowledgement { done.append(entry) }
    }
  }

  /// The consumer subscribes again. A broker that crashed may have forgotten what it was told: what it delivers again must be
  /// acknowledged again.
  mutating func resubscribed() {
    if cumulative == nil { cumulativeMark = nil }
    // A failover can void a commit, and deliver its messages again under the same IDs.
    for (entry, bits) in batches where bits.hasCommittedAcknowledgement { forget(batch: entry) }
  }

  /// Takes out what is to be told now.
  mutating func drain() -> Round {
    var round = Round(cumulative: cumulative)
    round.individual = done.map { MessageIDData(ledgerID: $0.ledgerID, entryID: $0.entryID) }
    for entry in partial.sorted() {
      guard let bits = batches[entry] else { continue }
      round.individual.append(
        MessageIDData(ledgerID: entry.ledgerID, entryID: entry.entryID, ackSet: bits.ackSet))
    }
    cumulative = nil
    done.removeAll(keepingCapacity: true)
    partial.removeAll(keepingCapacity: true)
    return round
  }

  /// A round did not reach the broker: it is to be told again, with what came since.
  mutating func restore(_ round: Round) {
    if let lost = round.cumulative {
      let isBehind = cumulative.map { ($0.ledgerID, $0.entryID) < (lost.ledgerID, lost.entryID) } ?? true
      if isBehind { cumulative = lost }
    }
    for lost in round.individual {
      let entry = Entry(ledgerID: lost.ledgerID, entryID: lost.entryID)
      if lost.ackSet.isEmpty {
        done.append(entry)
      } else if batches[entry] != nil {
        partial.insert(entry)
      }
    }
  }

  /// Forgets everything: the subscription was moved.
  mutating func reset() {
    self = AckTracker(acknowledgesIndexes: acknowledgesIndexes, maxGroupSize: maxGroupSize)
  }
}
