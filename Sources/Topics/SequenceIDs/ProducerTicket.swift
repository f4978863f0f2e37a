/// Says where and when a shared producer attached, and which last sequence ID it was judged by.
///
/// It travels as the topic epoch, which means nothing for a shared producer. Client libraries repeat that number when they
/// reconnect, so a broker can distinguish a new producer from one that has stayed and one that has changed regions.
struct ProducerTicket: Hashable, Sendable {
  /// Above every real topic epoch, and below the largest that earlier releases accept.
  private static let marker: Int64 = 1 << 61
  private static let timeMask: Int64 = 1 << 33 - 1
  /// How far another region's clock may be ahead.
  private static let skewMs: Int64 = 86_400_000

  /// An ID below this is the lowest one with its digest.
  static let digestPeriod: Int64 = 4093

  /// From the top: the marker, 16 bits of the region, 12 of the sequence ID and 33 of the time.
  let topicEpoch: Int64

  /// - Parameter others: the other IDs that regions may have for the producer's name. If a higher one has the same digest, the
  ///   ticket names no ID, so that a message can be repeated but not lost.
  init(region: RegionTag, lastSequenceID: Int64, others: [Int64] = [], nowMs: Int64) {
    let own: Int64 = Self.digest(lastSequenceID)
    let isAmbiguous: Bool = others.contains { $0 > lastSequenceID && Self.digest($0) == own }
    let (place, digest): (Int64, Int64) = (Int64(region.value) << 45, isAmbiguous ? 0 : own << 33)
    topicEpoch = Self.marker | place | digest | nowMs & Self.timeMask
  }

  /// Nil for a real topic epoch, such as one from Apache Pulsar.
  init?(topicEpoch: Int64) {
    guard topicEpoch >> 61 == 1 else { return nil }
    self.topicEpoch = topicEpoch
  }

  var region: RegionTag { RegionTag(value: UInt16(truncatingIfNeeded: topicEpoch >> 45)) }

  func wasJudged(by sequenceID: Int64) -> Bool {
    sequenceID >= 0 && (topicEpoch >> 33) & 0xFFF == Self.digest(sequenceID)
  }

  /// By the clock of its region. After 98 days the result is too late, which can repeat a message but never drops one.
  func attachedAtMs(nowMs: Int64) -> Int64 {
    let latest: Int64 = nowMs + Self.skewMs
    return latest - ((latest - topicEpoch) & Self.timeMask)
  }

  /// The time for a new ticket. It follows the region's earlier messages even if the clock has gone back, because another
  /// region takes every later message of that name for this producer's. A time too far ahead would be read as long ago.
  static func timeMs(nowMs: Int64, afterMs: Int64) -> Int64 {
    afterMs <= nowMs ? nowMs : min(afterMs, nowMs + skewMs / 2) + 1
  }

  /// Whether the ticket's region stored a message after this producer attached. One from the future proves nothing.
  func precedes(storedAtMs: Int64, nowMs: Int64) -> Bool {
    storedAtMs >= attachedAtMs(nowMs: nowMs) && storedAtMs <= nowMs + Self.skewMs / 12
  }

  private static func digest(_ sequenceID: Int64) -> Int64 { sequenceID < 0 ? 0 : 1 + sequenceID % digestPeriod }
}

/// A digest of one incarnation of a region, short enough to be part of a topic epoch.
struct RegionTag: Hashable, Sendable {
  let value: UInt16
}

extension RegionTag {
  init(region: String, incarnation: UInt64) {
    let mixed: UInt64 = region.utf8.reduce(incarnation) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    self.init(value: UInt16(mixed % 65521))
  }
}
