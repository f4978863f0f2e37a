/// The rate at which all brokers of a region may replicate to one destination, in bytes after link compression.
package struct BandwidthLimit: Codable, Hashable, Sendable {
  /// From 8 kbit/s to 8 Tbit/s. A smaller number is probably missing its unit.
  package static let range: ClosedRange<Int64> = 1000...1_000_000_000_000

  package var bytesPerSecond: Int64

  package init(bytesPerSecond: Int64) { self.bytesPerSecond = bytesPerSecond }
}

extension BandwidthLimit: SelfChecking {
  package func check() throws(PolicyError) {
    guard !Self.range.contains(bytesPerSecond) else { return }
    throw PolicyError(
      .preconditionFailed,
      "Invalid bandwidth limit of \(bytesPerSecond) bytes per second: expected \(Self.range.lowerBound) (8kbit) to "
        + "\(Self.range.upperBound) (8tbit)")
  }
}
