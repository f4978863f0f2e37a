import LogModel

/// A pass over a part of a topic's log. It is sent back and forth until it ends, so brokers keep no state for it.
package protocol LogScan: Codable, Sendable {
  /// Where it continues; nil at its end.
  var next: Position? { get set }
  var through: Position { get }
  /// Whether it also reads what only the compacted view still has.
  static var readsView: Bool { get }
  /// Takes the next entry, and returns whether more are needed.
  mutating func add(_ entry: ScannedEntry) -> Bool
}

/// What a ``LogScan`` learns about an entry.
package struct ScannedEntry: Sendable {
  package enum Content: Sendable {
    case visible, undecided, hidden
    /// The marker of a transaction that was committed without waiting for another region.
    case immediateCommit
  }

  package let origin: TopicTally.Origin
  /// In the log of its origin.
  package let position: Position
  package var content: Content = .visible
  /// Whether it is not addressed to every region, or comes from Apache Pulsar.
  package var isRestricted: Bool = false
  package var isInView: Bool = false
  /// ``TopicTally/published`` after this entry.
  package var published: UInt64?

  package init(of origin: TopicTally.Origin, at position: Position) {
    (self.origin, self.position) = (origin, position)
  }
}

/// Finds the first message that a region has published after a watermark.
package struct TailScan: LogScan {
  struct Message: Codable, Sendable {
    let position: Position
    let isUndecided: Bool
    let isRestricted: Bool
  }

  package static let readsView: Bool = false

  package var next: Position?
  package let through: Position
  private let origin: TopicTally.Origin
  private let watermark: Position
  private let total: UInt64
  /// How much the region had published up to the watermark; nil if that entry is gone.
  private(set) var published: UInt64?
  private(set) var message: Message?
  private(set) var hasImmediateCommit: Bool = false

  init(of source: TopicTally, after watermark: Position, through end: Position) {
    (origin, self.watermark, total, through) = (source.origin, watermark, source.published, max(watermark, end))
    if watermark == source.end || watermark == .earliest && total == 0 {
      published = total
    } else {
      next = watermark
      if watermark == .earliest, source.trimmedThrough == .earliest { published = 0 }
    }
  }

  package mutating func add(_ entry: ScannedEntry) -> Bool {
    if entry.origin == origin {
      switch entry.content {
      case _ where entry.position == watermark: published = entry.published
      // A refill has returned it, so it is stored after the watermark's place.
      case _ where entry.position < watermark: break
      case .hidden: break
      case .immediateCommit: hasImmediateCommit = true
      case .visible, .undecided:
        message = Message(
          position: entry.position, isUndecided: entry.content == .undecided, isRestricted: entry.isRestricted)
      }
    }
    // Everything after the last local entry came from other regions.
    return message == nil && entry.published ?? 0 < total
  }
}

/// Sums up which messages of each origin a region retains.
package struct DigestScan: LogScan {
  struct Messages: Codable, Sendable {
    /// These two include the compacted view.
    let oldest: Position
    var last: Position
    /// The first one in the log.
    var first: Position?
    /// For the first one and each requested start, a checksum of the positions from there on.
    var sums: [Position: UInt64] = [:]
  }

  package static let readsView: Bool = true

  package var next: Position? = .earliest
  package let through: Position
  /// Later messages of these origins may still be on their way.
  private let ends: [TopicTally.Origin: Position]
  /// Where the logs of the other regions begin.
  private let starts: [TopicTally.Origin: [Position]]
  private(set) var found: [TopicTally.Origin: Messages] = [:]
  private(set) var hasRestricted: Bool = false

  /// - Parameter earlier: the previous pass in every region.
  init(through: Position, ends: [TopicTally.Origin: Position], after earlier: [DigestScan]) {
    (self.through, self.ends) = (through, ends)
    starts = Dictionary(grouping: earlier.flatMap(\.found), by: \.key).mapValues { $0.compactMap(\.value.first) }
    if through == .earliest { next = nil }
  }

  package mutating func add(_ entry: ScannedEntry) -> Bool {
    let (origin, position): (TopicTally.Origin, Position) = (entry.origin, entry.position)
    guard entry.content == .visible || entry.content == .undecided, position <= ends[origin] ?? .latest else {
      return true
    }
    var messages: Messages = found.removeValue(forKey: origin) ?? Messages(oldest: position, last: position)
    messages.last = position
    if messages.first == nil, !entry.isInView {
      messages.first = position
      for start in starts[origin, default: []] + [position] { messages.sums[start] = 0 }
    }
    var index: Dictionary<Position, UInt64>.Index = messages.sums.startIndex
    while index != messages.sums.endIndex {
      if messages.sums.keys[index] <= position { Self.mix(position, into: &messages.sums.values[index]) }
      messages.sums.formIndex(after: &index)
    }
    found[origin] = messages
    hasRestricted = entry.isRestricted
    return !hasRestricted
  }

  /// The result has 53 bits, so that it is exact in JSON.
  private static func mix(_ position: Position, into sum: inout UInt64) {
    func step(_ sum: UInt64, _ value: Int64) -> UInt64 {
      let product: UInt64 = (sum &+ UInt64(bitPattern: value) &+ 1) &* 0x9E37_79B9_7F4A_7C15
      return product ^ product >> 32
    }
    sum = (sum &+ step(step(step(0, position.ledgerID), position.entryID), 0)) & (1 << 53 - 1)
  }
}
