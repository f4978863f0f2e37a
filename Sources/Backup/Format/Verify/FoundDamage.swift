/// The newest damage that a verification has found, for the region that writes the series.
package struct FoundDamage: Codable, Equatable, Sendable {
  package struct Answer: Codable, Sendable {
    /// False if a base has already started after the damage.
    package let startsBase: Bool
  }

  let series: String
  /// The manifest that is damaged, or that lists the damaged pack.
  let manifest: Int64
  let text: String
  /// Whether all damage consists of missing objects, so that the brokers' check notices their return.
  let isOnlyMissing: Bool
}
