/// Who a coordinator is, and its limits.
package struct CoordinatorSettings: Hashable, Sendable {
  /// The interval of ``CoordinatorEvent/tick``.
  package static let tickMs: Int64 = 250
  /// How long a request waits before it gets a retryable error.
  package static let parkingMs: Int64 = 20_000

  package var number: Int
  package var region: String
  /// Part of every ID. It should differ between regions and between incarnations of one: see ``tag(region:incarnation:)``.
  package var tag: UInt16
  package var maximumTimeoutMs: Int64 = 24 * 3_600_000
  /// Unfinished transactions of this coordinator.
  package var maximumOpen: Int = 25_000
  package var maximumOpenPerRole: Int = 10_000
  package var outcomeRetentionMs: Int64 = 24 * 3_600_000
  /// Runs of consecutive IDs with the same outcome. Beyond it, the oldest are forgotten early. Void outcomes and
  /// denials are each counted apart.
  package var maximumOutcomeRanges: Int = 100_000
  /// Void transactions that are listed.
  package var maximumVoid: Int = 1000
  /// Reported parts that are kept. Topics repeat the others.
  package var maximumParts: Int = 100_000
  /// Requests that wait.
  package var maximumParked: Int = 50_000

  package init(number: Int, region: String, tag: UInt16) {
    (self.number, self.region, self.tag) = (number, region, tag)
  }

  /// A digest that is the same in every process.
  package static func tag(region: String, incarnation: String) -> UInt16 {
    var hash: UInt32 = 2_166_136_261
    for byte in "\(region)/\(incarnation)".utf8 { hash = (hash ^ UInt32(byte)) &* 16_777_619 }
    return UInt16(truncatingIfNeeded: hash ^ (hash >> 16))
  }
}
