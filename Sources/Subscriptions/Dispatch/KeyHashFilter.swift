/// The key hashes that a reader asks for.
package struct KeyHashFilter: Sendable {
  /// In order, without overlaps.
  private let ranges: [KeyHashRange]

  /// - Throws: `consumerAssign` if a range is out of bounds or overlaps another.
  package init(_ ranges: [KeyHashRange]) throws(SubscriptionError) {
    self.ranges = ranges.sorted { $0.start < $1.start }
    var previous: KeyHashRange?
    for range in self.ranges {
      guard range.start >= 0, range.end <= Int(UInt16.max), range.start <= range.end else {
        throw .consumerAssign("The key hash range [\(range.start), \(range.end)] is not within [0, 65535].")
      }
      if let previous { try range.requireNoOverlap(with: previous) }
      previous = range
    }
  }

  func contains(_ hash: UInt16) -> Bool {
    var (low, high): (Int, Int) = (0, ranges.count)
    while low < high {
      let middle: Int = (low + high) / 2
      if ranges[middle].end < Int(hash) { low = middle + 1 } else { high = middle }
    }
    return low < ranges.count && ranges[low].contains(hash)
  }
}

extension KeyHashRange {
  fileprivate func requireNoOverlap(with other: KeyHashRange) throws(SubscriptionError) {
    guard overlaps(other) else { return }
    throw .consumerAssign("The key hash range [\(start), \(end)] overlaps [\(other.start), \(other.end)].")
  }
}
