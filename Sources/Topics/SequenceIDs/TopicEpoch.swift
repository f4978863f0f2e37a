/// The topic epochs of exclusive producers.
///
/// Each region counts its own. With replication and deduplication an epoch also contains its region, so that a producer from
/// another region is not taken for the last one here. The lowest byte is left to earlier releases, which add one.
enum TopicEpoch {
  private static let countShift: Int64 = 24
  private static let regionShift: Int64 = 8

  static func next(after current: Int64?, in region: RegionTag?) -> Int64 {
    let last: Int64 = min(current ?? -1, .max - 1)
    guard let region, last < 1 << 60 else { return last + 1 }
    let count: Int64 = max(0, last) >> countShift + 1
    return count << countShift | Int64(region.value) << regionShift
  }

  static func region(of epoch: Int64) -> RegionTag? {
    epoch >> countShift > 0 ? RegionTag(value: UInt16(truncatingIfNeeded: epoch >> regionShift)) : nil
  }

  /// Whether a producer that holds `epoch` is fenced. Equal counts of two regions do not fence each other.
  static func isOlder(_ epoch: Int64, than current: Int64) -> Bool {
    epoch < current && (epoch >> countShift != current >> countShift || region(of: epoch) == region(of: current))
  }
}
