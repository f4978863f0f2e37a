import Bytes

/// Remembers the last sequence id of every producer of a topic, so that a message which its producer sends again after
/// a lost receipt is stored once.
///
/// Two marks per producer: what was *pushed* towards storage and what is *persisted*. A message at or below the second
/// is a duplicate; one between the two was sent before and its fate is open, so that neither storing nor confirming it
/// would be right. The chunks of a large message share a sequence id and are told apart by their number.
///
/// Events in, verdicts out: no clock, no I/O. The order of calls is the order of the log.
struct ProducerDeduplication: Sendable {
  /// The ids of one message, or of one batch, or of one chunk.
  struct Sequence: Hashable, Sendable {
    /// Of the first message.
    var first: Int64
    /// Of the last message; the same as `first` for a single one.
    var last: Int64
    /// The chunk's number and the number of chunks; nil for a message in one piece.
    var chunk: (index: Int32, count: Int32)?

    init(_ first: Int64, through last: Int64? = nil, chunk: (index: Int32, count: Int32)? = nil) {
      self.first = first
      self.last = max(first, last ?? first)
      self.chunk = chunk
    }

    static func == (a: Sequence, b: Sequence) -> Bool {
      a.first == b.first && a.last == b.last && a.chunk?.index == b.chunk?.index && a.chunk?.count == b.chunk?.count
    }

    func hash(into hasher: inout Hasher) {
      hasher.combine(first)
      hasher.combine(last)
      hasher.combine(chunk?.index)
    }

    fileprivate var partial: (index: Int32, isLast: Bool)? {
      chunk.map { ($0.index, $0.index >= $0.count - 1) }
    }
  }

  enum Verdict: Hashable, Sendable {
    /// New: store it; its mark has been moved.
    case store
    /// Stored before: confirm it without storing.
    case duplicate
    /// Sent before and neither confirmed nor failed yet: the producer must ask again later.
    case undetermined
  }

  /// Where a C++ producer continues that reconnects before its first receipt. These IDs are tracked separately, and never make
  /// a lower ID a duplicate: Python takes an application's ID 0 for none, so such an ID can come before the application's ID 1.
  static var renumberedIDs: Range<Int64> { 8_000_000_000_000_000..<8_010_000_000_000_000 }

  /// How far one producer has come.
  struct Mark: Hashable, Sendable {
    var sequence: Int64 = -1
    /// The message whose chunks are arriving, and its last chunk seen. Otherwise the last renumbered message, and `Int32.max`.
    var chunkedSequence: Int64 = -1
    var chunk: Int32 = -1

    /// The mark of a producer whose last message this is.
    static func after(_ last: Sequence) -> Mark {
      var mark: Mark = Mark(sequence: renumberedIDs.contains(last.first) ? 0 : max(0, last.first) - 1)
      mark.advance(last)
      return mark
    }

    static func read(from buffer: inout ByteBuffer) -> Mark? {
      guard let sequence = buffer.readInteger(as: Int64.self), let chunked = buffer.readInteger(as: Int64.self),
        let chunk = buffer.readInteger(as: Int32.self)
      else { return nil }
      return Mark(sequence: sequence, chunkedSequence: chunked, chunk: chunk)
    }

    func encode(into buffer: inout ByteBuffer) {
      buffer.writeInteger(sequence)
      buffer.writeInteger(chunkedSequence)
      buffer.writeInteger(chunk)
    }

    func covers(_ s: Sequence) -> Bool {
      if s.first <= sequence { return true }
      if renumberedIDs.contains(s.first), renumberedIDs.contains(chunkedSequence) {
        return (s.first, s.chunk?.index ?? .max) <= (chunkedSequence, chunk)
      }
      guard let partial = s.partial else { return false }
      return chunkedSequence == s.first && partial.index <= chunk
    }

    mutating func advance(_ s: Sequence) {
      if let partial = s.partial, !partial.isLast {
        chunkedSequence = s.first
        chunk = partial.index
      } else if renumberedIDs.contains(s.last) {
        (sequence, chunkedSequence, chunk) = (max(sequence, 0), s.last, .max)
      } else {
        sequence = max(sequence, s.last)
        guard !renumberedIDs.contains(chunkedSequence) else { return }
        chunkedSequence = -1
        chunk = -1
      }
    }
  }

  private struct Producer: Sendable {
    var pushed = Mark()
    var persisted = Mark()
    /// When it last stored something, in the order of the log: what decides who is forgotten.
    var lastUse: Int64 = 0
  }

  /// Bytes of a snapshot, which is saved in one record.
  private static let maximumBytes = 1 << 20

  /// The most producers remembered; the disconnected ones that have been silent longest are forgotten first.
  let maximumProducers: Int
  private var producers: NameMap<Producer> = [:]
  private var connected: NameMap<Bool> = [:]
  /// What `producers` take in a snapshot.
  private var bytes = 0
  private var uses: Int64 = 0
  /// Producers that were forgotten because the names of all were too long together.
  private(set) var crowdedOut = 0

  init(maximumProducers: Int) {
    self.maximumProducers = max(1, maximumProducers)
  }

  /// Producers remembered.
  var count: Int { producers.count }

  /// The last sequence id that is certainly stored; -1 for a producer never seen.
  func lastPersisted(_ producer: String) -> Int64 { producers[producer]?.persisted.sequence ?? -1 }

  func mark(of producer: String) -> Mark? { producers[producer]?.persisted }

  /// Whether a message of the producer is neither stored nor failed yet.
  func isStoring(_ producer: String) -> Bool { producers[producer].map { $0.pushed != $0.persisted } ?? false }

  mutating func connect(_ producer: String) { connected[producer] = true }

  /// It counts as a use, because the producer may be about to reconnect and resend.
  mutating func disconnect(_ producer: String) {
    guard connected.removeValue(forKey: producer) != nil, let known = producers[producer], known.lastUse > 0 else {
      return
    }
    uses += 1
    let use: Int64 = uses
    producers[producer]?.lastUse = use
  }

  /// Judges a message before it is stored.
  mutating func push(_ producer: String, _ sequence: Sequence) -> Verdict {
    let known = producers[producer]
    if let known, known.pushed.covers(sequence) {
      return known.persisted.covers(sequence) ? .duplicate : .undetermined
    }
    if known == nil { bytes += Self.size(producer) }
    producers[producer, default: Producer()].pushed.advance(sequence)
    return .store
  }

  /// The message is stored.
  mutating func persist(_ producer: String, _ sequence: Sequence) {
    uses += 1
    if let index = producers.index(forKey: producer) {
      producers.values[index].persisted.advance(sequence)
      producers.values[index].lastUse = uses
    } else {
      bytes += Self.size(producer)
      var new = Producer(lastUse: uses)
      new.persisted.advance(sequence)
      producers[producer] = new
    }
    dropExcess()
  }

  /// An entry found in the log after a restart, in log order.
  mutating func replay(_ producer: String, _ sequence: Sequence) {
    let known = producers[producer]
    // It was stored while deduplication was off, and its producer continues from it.
    if known?.persisted.covers(sequence) == true { return follow(producer, sequence) }
    if known == nil { bytes += Self.size(producer) }
    producers[producer, default: Producer()].pushed.advance(sequence)
    persist(producer, sequence)
  }

  /// The active region stored this message last. It replaces what is known of the producer, even a higher sequence ID.
  mutating func follow(_ producer: String, _ sequence: Sequence) { replaceMark(of: producer, with: .after(sequence)) }

  /// The mark after the active region has stored a message in a hole.
  func mark(of producer: String, filling sequence: Sequence) -> Mark {
    mark(of: producer).flatMap { $0.sequence >= sequence.last ? $0 : nil } ?? .after(sequence)
  }

  /// Restores a mark that a message in a hole has lowered.
  mutating func raise(_ producer: String, to mark: Mark) {
    if lastPersisted(producer) < mark.sequence { replaceMark(of: producer, with: mark) }
  }

  mutating func replaceMark(of producer: String, with mark: Mark?) {
    guard let mark else { return forget(producer) }
    uses += 1
    if producers.updateValue(Producer(pushed: mark, persisted: mark, lastUse: uses), forKey: producer) == nil {
      bytes += Self.size(producer)
      dropExcess()
    }
  }

  /// Nothing is in flight any more and something failed: what is not stored has not been sent.
  mutating func forgetUnpersisted() {
    for name in producers.keys {
      guard let producer = producers[name] else { continue }
      if producer.lastUse == 0 {
        forget(name)
      } else {
        producers[name]?.pushed = producer.persisted
      }
    }
    dropExcess()
  }

  private mutating func dropExcess() {
    let isCrowded = bytes > Self.maximumBytes
    guard producers.count > maximumProducers || isCrowded else { return }
    // An eighth more, so that a flood of names costs a sort only now and then.
    let (count, size) = (maximumProducers - maximumProducers / 8, Self.maximumBytes - Self.maximumBytes / 8)
    let idle = producers.filter { $0.value.pushed == $0.value.persisted }
      .sorted { $0.value.lastUse < $1.value.lastUse }
    let (kept, left) = (idle.filter { connected[$0.key] != nil }, idle.filter { connected[$0.key] == nil })
    for (name, _) in left + kept {
      guard producers.count > count || isCrowded && bytes > size else { return }
      if producers.count <= count { crowdedOut += 1 }
      forget(name)
    }
  }

  private mutating func forget(_ name: String) {
    if producers.removeValue(forKey: name) != nil { bytes -= Self.size(name) }
  }

  /// What a producer takes in a snapshot.
  private static func size(_ name: String) -> Int { 22 + name.utf8.count }

  // MARK: Snapshot

  /// Appends what is persisted to `buffer`, in the order of last use.
  func encode(into buffer: inout ByteBuffer) {
    let stored = producers.filter { $0.value.lastUse > 0 }.sorted { $0.value.lastUse < $1.value.lastUse }
    buffer.writeInteger(UInt32(stored.count))
    for (name, producer) in stored {
      let bytes = name.utf8.prefix(Int(UInt16.max))
      buffer.writeInteger(UInt16(bytes.count))
      buffer.writeBytes(bytes)
      producer.persisted.encode(into: &buffer)
    }
  }

  /// Reads what ``encode(into:)`` wrote; nil if it is damaged.
  init?(maximumProducers: Int, decoding buffer: inout ByteBuffer) {
    self.init(maximumProducers: maximumProducers)
    guard let count = buffer.readInteger(as: UInt32.self) else { return nil }
    for _ in 0..<count {
      guard let length = buffer.readInteger(as: UInt16.self), let name = buffer.readString(length: Int(length)),
        let mark = Mark.read(from: &buffer)
      else { return nil }
      uses += 1
      if producers.updateValue(Producer(pushed: mark, persisted: mark, lastUse: uses), forKey: name) == nil {
        bytes += Self.size(name)
      }
    }
    dropExcess()
  }
}
