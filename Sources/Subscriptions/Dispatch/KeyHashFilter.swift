/// The key hashes that a reader asks for.
package struct KeyHashFilter: Sendable {
  /// In order, without overlaps.
  private let ranges: [KeyHashRange]

  /// - Throws: `consumerAssign` if a range contains no hash, which would silently hide messages.
  package init(_ ranges: [KeyHashRange]) throws(SubscriptionError) {
    var merged: [KeyHashRange] = []
    for range in ranges.sorted(by: { $0.start < $1.start }) {
      guard max(range.start, 0) <= min(range.end, Int(UInt16.max)) else {
        throw .consumerAssign("The key hash range [\(range.start), \(range.end)] contains no hash from 0 to 65535.")
      }
      if let last = merged.last, last.overlaps(range) {
        merged[merged.count - 1].end = max(last.end, range.end)
      } else {
        merged.append(range)
      }
    }
    self.ranges = merged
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
