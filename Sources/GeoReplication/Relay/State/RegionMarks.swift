import Access
import PulsarWire
import Statistics
import TopicLog
import Topics

/// An entry of an origin. The time tells it from another entry at the same position, after the origin was restored.
struct Watermark: Sendable, Equatable {
  var position: Position = .earliest
  /// 0 if it is not known.
  var storedAtMs: Int64 = 0

  func contradicts(_ other: Watermark) -> Bool {
    position == other.position && storedAtMs != other.storedAtMs && storedAtMs != 0 && other.storedAtMs != 0
  }
}

extension Watermark {
  init(_ stamp: OriginStamp) {
    self.init(position: Position(ledgerID: stamp.ledgerID, entryID: stamp.entryID), storedAtMs: stamp.storedAtMs)
  }
}

extension Position {
  /// The position just before this one, which need not exist.
  var predecessor: Position { Position(ledgerID: ledgerID, entryID: entryID &- 1) }
}

/// What one region stores of a topic partition.
struct RegionMarks: Sendable, Equatable {
  struct Mark: Sendable, Equatable {
    var watermark: Watermark = Watermark()
    /// The relay that delivers the origin's entries; nil for the origin itself.
    var carrier: String?
    /// The epoch of the origin's grant that the region knew.
    var epoch: Int64 = 0
    /// ``RelayGrant/Terms/stored``, if the region contradicts it. Otherwise the origin could not tell a loss from outdated marks.
    var disputed: Position?
    /// The entries that the region has recorded as lost.
    var gaps: ReplicationGaps = ReplicationGaps()
  }

  /// Why the region cannot forward an origin's entries.
  struct Problem: Sendable, Equatable {
    var origin: String
    var destination: String
    var reason: String
  }

  var region: OriginKey
  var version: Int64 = 0
  var marks: [OriginKey: Mark] = [:]
  var problems: [Problem] = []
  /// The lanes that wait for a bandwidth limit.
  var limits: [Problem] = []
  var hasTransactions: Bool = false
  var resumesTransactions: Bool = false
  /// For the transactional entries up to the watermarks.
  var vouch: Vouch = .withheld

  var hasDispute: Bool { marks.values.contains { $0.disputed != nil } }

  func watermark(of origin: OriginKey) -> Watermark { marks[origin]?.watermark ?? Watermark() }

  /// Disputes the grant if it assumes another incarnation of this region, or entries that the region does not have.
  mutating func compare(with grant: RelayGrant) {
    guard let terms = grant.terms[region.region] else { return }
    marks[grant.origin, default: Mark()].epoch = grant.epoch
    guard let incarnation = terms.incarnation,
      incarnation != region.incarnation || terms.stored > watermark(of: grant.origin).position
    else { return }
    marks[grant.origin]?.disputed = terms.stored
  }
}
