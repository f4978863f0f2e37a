import Bytes

/// The last sequence ID that each producer name has stored in each other region, as far as replication has brought it.
///
/// No message is judged by these, because equal names in two regions can be different producers. When a producer attaches,
/// they decide which sequence ID is its own.
///
/// A lowered ID is saved before the producer is answered. The answer also waits for the pending writes of that name.
struct ReplicatedSequences: Sendable {
  typealias Mark = ProducerDeduplication.Mark

  private struct Record: Sendable {
    let region: String
    let incarnation: UInt64
    let mark: Mark
    /// By the origin's clock, but not after a local message that follows it in the log.
    var storedAtMs: Int64

    var tag: RegionTag { RegionTag(region: region, incarnation: incarnation) }
    var size: Int { 38 + region.utf8.count }
  }

  private struct Producer: Sendable {
    /// One for each region.
    var records: [Record] = []
    /// When this region last stored a message of that name; 0 if not since the first record.
    var localAtMs: Int64 = 0

    var latest: Record? { records.max { $0.storedAtMs < $1.storedAtMs } }
  }

  /// Its limit in memory, and that of a snapshot, which must fit into one metadata record.
  private static let maximumBytes: Int = 1 << 20
  /// What it may add to a snapshot that is full already.
  private static let reservedBytes: Int = 64 << 10
  private static let producerBytes: Int = 14

  private var producers: NameMap<Producer> = [:]
  private var bytes: Int = 0
  /// The highest timestamp of this region's messages, of any name.
  private(set) var latestLocalMs: Int64 = 0

  init() {}

  /// A replicated message is stored.
  mutating func record(_ name: String, _ mark: Mark, region: String, incarnation: UInt64, storedAtMs: Int64) {
    let new: Record = Record(region: region, incarnation: incarnation, mark: mark, storedAtMs: storedAtMs)
    if let index = producers.index(forKey: name) {
      if let place = producers.values[index].records.firstIndex(where: { $0.region == region }) {
        let old: Record = producers.values[index].records[place]
        // The history of a rebuilt region can arrive after its new messages.
        guard old.incarnation == incarnation || old.storedAtMs <= storedAtMs else { return }
        producers.values[index].records[place] = new
        return
      }
    } else {
      bytes += Self.producerBytes + name.utf8.count
    }
    producers[name, default: Producer()].records.append(new)
    bytes += new.size
    if bytes > Self.maximumBytes { dropOldest() }
  }

  /// A message that was published in this region is stored.
  mutating func recordLocal(_ name: String, storedAtMs: Int64) {
    latestLocalMs = max(latestLocalMs, storedAtMs)
    guard !producers.isEmpty, let index = producers.index(forKey: name) else { return }
    producers.values[index].localAtMs = storedAtMs
    // What has arrived is older, whatever the clocks say.
    for place in 0..<producers.values[index].records.count
    where producers.values[index].records[place].storedAtMs > storedAtMs {
      producers.values[index].records[place].storedAtMs = storedAtMs
    }
  }

  /// The last ID of that name in each region.
  func sequenceIDs(of name: String) -> [Int64] { producers[name]?.records.map(\.mark.sequence) ?? [] }

  /// Whether a chunk has arrived from any region. A later ID from before `sinceMs` may be a namesake's, and proves nothing.
  func has(_ chunk: ProducerDeduplication.Sequence, of name: String, sinceMs: Int64) -> Bool {
    let records: [Record] = producers[name]?.records ?? []
    return records.contains {
      $0.mark.covers(chunk) && ($0.storedAtMs >= sinceMs || $0.mark.chunkedSequence == chunk.first)
    }
  }

  /// The mark to judge an attaching producer by; nil for none. In doubt it is too low, so that a message is repeated and not lost.
  /// - Parameter present: this region's mark for that name.
  /// - Parameter isMirrored: whether the namespace has an active region, whose marks `present` has followed.
  func mark(
    for name: String, _ arrival: ProducerArrival, present: Mark?, region: String, incarnation: UInt64, nowMs: Int64,
    after move: LastMove = .unknown, isMirrored: Bool = false
  ) -> Mark? {
    let producer: Producer = producers[name] ?? Producer()
    let newer: Record? = producer.latest.flatMap { $0.storedAtMs > producer.localAtMs ? $0 : nil }
    // This region's own history, which a refill has returned.
    let restored: Mark? = newer?.region == region ? newer?.mark : nil
    switch arrival {
    case .new:
      // Its first message would otherwise be taken for the rest of its predecessor's unfinished chunks.
      return (present ?? restored).map { Mark(sequence: max($0.sequence, restored?.sequence ?? -1)) }
    case .returning(let ticket):
      if let present, ticket.region == RegionTag(region: region, incarnation: incarnation) { return present }
      let own: Record? = producer.records.first {
        $0.tag == ticket.region && ticket.precedes(storedAtMs: $0.storedAtMs, nowMs: nowMs)
      }
      if let own { return own.mark }
      let known: [Int64] = sequenceIDs(of: name) + [present?.sequence ?? -1]
      guard let match = known.filter(ticket.wasJudged).min() else { return nil }
      // A higher ID with the same digest matches if the ticket's region lacked that ID, and this one lacks the true one.
      if match < ProducerTicket.digestPeriod || move == .alwaysDrained { return Mark(sequence: match) }
      // An ID of this region had reached the ticket's region, or it would have been forgotten.
      guard case .lossless(let previous) = move, match == present?.sequence else { return nil }
      let origins: [Record] = producer.records.filter { $0.mark.sequence == match }
      return origins.allSatisfy { $0.tag == ticket.region && $0.region == previous } ? Mark(sequence: match) : nil
    case .moved(let origin):
      guard let newer, origin == nil || producer.records.contains(where: { $0.tag == origin }) else { return nil }
      // If several regions have stored that name, clocks have chosen `newer`. The mirror needs no clock.
      guard isMirrored, producer.localAtMs > 0 || producer.records.count > 1 else { return newer.mark }
      return present.map { $0.sequence < newer.mark.sequence ? $0 : newer.mark }
    case .unknown:
      guard let present else { return restored }
      return newer.flatMap { $0.mark.sequence < present.sequence ? $0.mark : nil } ?? present
    }
  }

  private var oldestFirst: [(key: String, value: Producer)] {
    producers.sorted {
      ($0.value.latest?.storedAtMs ?? 0, Name($0.key)) < ($1.value.latest?.storedAtMs ?? 0, Name($1.key))
    }
  }

  /// An eighth more than necessary, so that a flood of names costs a sort only now and then.
  private mutating func dropOldest() {
    for (name, producer) in oldestFirst where bytes > Self.maximumBytes / 8 * 7 {
      producers[name] = nil
      bytes -= Self.size(of: producer, named: name)
    }
  }

  private static func size(of producer: Producer, named name: String) -> Int {
    producer.records.reduce(producerBytes + name.utf8.count) { $0 + $1.size }
  }

  // MARK: Snapshot

  /// Appends the latest producers that the snapshot has room for. Writes nothing if it is empty.
  func encode(into buffer: inout ByteBuffer, isLast: Bool = true) {
    guard !producers.isEmpty || latestLocalMs > 0 || !isLast else { return }
    var kept: ArraySlice<(key: String, value: Producer)> = oldestFirst[...]
    var excess: Int = bytes - max(Self.reservedBytes, Self.maximumBytes - buffer.readableBytes)
    while excess > 0, let oldest = kept.popFirst() { excess -= Self.size(of: oldest.value, named: oldest.key) }
    buffer.writeInteger(UInt32(kept.count + (latestLocalMs > 0 ? 1 : 0)))
    if latestLocalMs > 0 {
      // As a producer without records, which earlier releases skip.
      Self.write("", into: &buffer)
      buffer.writeInteger(latestLocalMs)
      buffer.writeInteger(UInt32(0))
    }
    for (name, producer) in kept {
      Self.write(name, into: &buffer)
      buffer.writeInteger(producer.localAtMs)
      buffer.writeInteger(UInt32(producer.records.count))
      for record in producer.records {
        Self.write(record.region, into: &buffer)
        buffer.writeInteger(record.incarnation)
        buffer.writeInteger(record.storedAtMs)
        record.mark.encode(into: &buffer)
      }
    }
  }

  /// Nil if the bytes are damaged.
  init?(decoding buffer: inout ByteBuffer) {
    guard buffer.readableBytes > 0 else { return }
    guard let count = buffer.readInteger(as: UInt32.self) else { return nil }
    for _ in 0..<count {
      guard let name = Self.readText(&buffer), let localAtMs = buffer.readInteger(as: Int64.self),
        let records = buffer.readInteger(as: UInt32.self)
      else { return nil }
      for _ in 0..<records {
        guard let region = Self.readText(&buffer), let incarnation = buffer.readInteger(as: UInt64.self),
          let storedAtMs = buffer.readInteger(as: Int64.self), let mark = Mark.read(from: &buffer)
        else { return nil }
        record(name, mark, region: region, incarnation: incarnation, storedAtMs: storedAtMs)
      }
      producers[name]?.localAtMs = localAtMs
      latestLocalMs = max(latestLocalMs, localAtMs)
    }
  }

  private static func write(_ text: String, into buffer: inout ByteBuffer) {
    let length: UInt16 = UInt16(clamping: text.utf8.count)
    buffer.writeInteger(length)
    buffer.writeBytes(text.utf8.prefix(Int(length)))
  }

  private static func readText(_ buffer: inout ByteBuffer) -> String? {
    guard let length = buffer.readInteger(as: UInt16.self) else { return nil }
    return buffer.readString(length: Int(length))
  }
}
