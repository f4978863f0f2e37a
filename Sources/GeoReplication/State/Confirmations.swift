import TopicLog
import Topics

/// What automatic failover must know about a remote region's confirmations. It is not saved: a new stream tells it again.
struct Confirmations: Sendable {
  private var through: Position = .earliest
  private var term: Int64?
  /// Where the cursor was before the region turned out to have lost entries.
  private var lostThrough: Position = .earliest

  /// The last word of a region that has vouched, and the watermark that it came with.
  private(set) var vouch: Vouch = .withheld
  private(set) var vouchedThrough: Position = .earliest

  /// The region has had the entries up to `watermark`. What it has vouched for stays valid while it stores it.
  mutating func note(_ new: Vouch, through watermark: Position) {
    if new == .withheld {
      vouchedThrough = min(vouchedThrough, watermark)
    } else {
      (vouch, vouchedThrough) = (new, watermark)
    }
  }

  /// The region itself has said that it stores the entries up to `watermark`.
  /// - Parameter promised: its election term, read after it stored them; nil if it has no elections.
  mutating func confirmed(through watermark: Position?, promised: Int64?) {
    (through, term) = (watermark ?? .earliest, promised)
  }

  mutating func rewound(from cursor: Position) { lostThrough = max(lostThrough, cursor) }

  /// Nil if the watermark has moved without the region's own word, as it does when relays report it.
  func promised(for watermark: Position?) -> Int64? { watermark ?? .earliest <= through ? term : nil }

  func areOwedAgain(after cursor: Position) -> Bool { cursor < lostThrough }
}
