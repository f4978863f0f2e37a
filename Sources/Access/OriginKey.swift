/// Which life of which region an entry was first published in: the key of a watermark.
public struct OriginKey: Hashable, Sendable, CustomStringConvertible {
  /// The region's name.
  public var region: String
  /// The region's incarnation; 0 for a Pulsar cluster, which has none.
  public var incarnation: UInt64

  /// A key of its two parts.
  public init(region: String, incarnation: UInt64) {
    self.region = region
    self.incarnation = incarnation
  }

  /// Whether it is a Pulsar cluster.
  package var isPulsar: Bool { incarnation == 0 }

  /// `region#incarnation`.
  public var description: String { "\(region)#\(incarnation)" }
}
