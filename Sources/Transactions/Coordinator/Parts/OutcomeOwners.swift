/// The roles or namespaces that have outcomes in a run of IDs, as a Bloom filter, so that a run has a fixed size.
package struct OutcomeOwners: OptionSet, Hashable, Sendable {
  package let rawValue: Int

  package init(rawValue: Int) { self.rawValue = rawValue }

  /// Three bits that are the same in every process.
  init(_ name: String) {
    var hash: UInt64 = 0
    for byte in name.utf8 { hash = (hash ^ hash >> 32 ^ UInt64(byte)) &* 0x9e37_79b9_7f4a_7c15 }
    rawValue = name.isEmpty ? Self.unknown.rawValue : (1...3).reduce(0) { $0 | 2 << Int((hash >> (16 * $1)) % 63) }
  }

  /// Stands for clients without a role, and for outcomes that were stored without an owner.
  static let unknown: OutcomeOwners = OutcomeOwners(rawValue: 1)

  /// Counts a run for each bit, and returns the lowest count: about that of the owner with the fewest runs.
  func count(in counts: inout [Int]) -> Int {
    var (rest, lowest): (Int, Int) = (rawValue, .max)
    while rest != 0 {
      counts[rest.trailingZeroBitCount] += 1
      lowest = min(lowest, counts[rest.trailingZeroBitCount])
      rest &= rest &- 1
    }
    return lowest
  }
}
