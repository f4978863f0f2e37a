import Catalog
import TopicLog

/// The upper part of the message IDs that a consumer sees: an epoch, and then a region's range of ledger IDs.
///
/// A client discards every message below its last cumulative acknowledgement. A replicated subscription therefore keeps the
/// highest level at which it was acknowledged cumulatively in any region, and its consumers get no lower one.
package struct MessageIDLevel: Comparable, Hashable, Sendable {
  private static let rangeBits: Int64 = 20
  private static let rangeMask: Int64 = 1 << rangeBits - 1

  package let rawValue: Int64

  package init(rawValue: Int64) { self.rawValue = min(max(0, rawValue), Int64(Int32.max) << Self.rangeBits) }

  /// - Parameter epoch: counted like ``NamespaceHome/epoch``, so that the levels of an earlier cycle are lower.
  package init(epoch: Int, ledgerID: Int64) {
    let range: Int64 = (max(0, ledgerID) >> 33) & Self.rangeMask
    self.init(rawValue: Int64(epoch) << Self.rangeBits | range)
  }

  package var epoch: Int { Int(rawValue >> Self.rangeBits) }

  var nextEpoch: MessageIDLevel {
    let isLast: Bool = Int(rawValue >> Self.rangeBits) % NamespaceHome.epochsPerCycle >= NamespaceHome.lastEpoch
    return isLast ? self : MessageIDLevel(rawValue: rawValue + 1 << Self.rangeBits)
  }

  package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }

  /// The lowest epoch from `current` on in which a ledger is not below this level, or else the last one of that cycle.
  package func epoch(for ledgerID: Int64, atLeast current: Int) -> Int {
    let own: Int = Int(rawValue >> Self.rangeBits)
    let cycle: Int = current / NamespaceHome.epochsPerCycle
    guard own / NamespaceHome.epochsPerCycle == cycle else { return current }
    let needed: Int = MessageIDLevel(epoch: own, ledgerID: ledgerID) < self ? own + 1 : own
    return max(current, min(needed, cycle * NamespaceHome.epochsPerCycle + NamespaceHome.lastEpoch))
  }
}
