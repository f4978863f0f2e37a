/// The bytes that one broker's streams have sent to one region.
package struct LinkTraffic: Codable, Sendable, Equatable {
  package struct Count: Codable, Sendable, Equatable {
    /// Before link compression.
    package var bytes: UInt64
    /// After link compression, without TLS and TCP overhead.
    package var wireBytes: UInt64

    package init(bytes: UInt64 = 0, wireBytes: UInt64 = 0) { (self.bytes, self.wireBytes) = (bytes, wireBytes) }

    package static let zero: Count = Count()

    package static func + (a: Count, b: Count) -> Count {
      Count(bytes: a.bytes &+ b.bytes, wireBytes: a.wireBytes &+ b.wireBytes)
    }
  }

  /// The key of the sum of deleted namespaces that are no longer listed one by one.
  package static let deleted: String = "(deleted)"

  package var to: String
  /// How long the broker has been counting.
  package var seconds: Double
  package var namespaces: [String: Count]

  package init(to: String, seconds: Double, namespaces: [String: Count]) {
    (self.to, self.seconds, self.namespaces) = (to, seconds, namespaces)
  }
}
