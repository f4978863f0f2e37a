import Catalog

/// What a broker reports to the other brokers of its region about its use of the bandwidth limits.
package struct BandwidthReport: Codable, Sendable {
  struct Destination: Codable, Sendable {
    var demand: [NamespaceName: BandwidthDemand] = [:]
    /// The fraction of the link's limit that the broker uses or is about to use.
    var linkClaim: Double?
    /// The fraction of each namespace's limit that the broker uses or is about to use.
    var namespaceClaims: [NamespaceName: Double] = [:]
  }

  var destinations: [String: Destination] = [:]
  /// Whether some broker did not answer this one.
  var missesBroker: Bool = false
}
