import Catalog

/// One host of the address at which clients reach a region.
package struct PublicHost: Codable, Hashable, Sendable {
  /// `host:port`, in canonical form.
  package let address: String
  /// False if it is from the region's cluster record, which can be internal.
  package let isConfigured: Bool
  package let isTLS: Bool
  /// The hosts of shared addresses that its certificate does not cover; nil if the certificate was not seen.
  package var missingNames: [String]?

  package init(_ address: String, isConfigured: Bool = true, isTLS: Bool = true, missingNames: [String]? = nil) {
    (self.address, self.isConfigured, self.isTLS, self.missingNames) = (address, isConfigured, isTLS, missingNames)
  }
}

extension SharedAddress {
  /// Whether a certificate with these DNS names is valid for the host. A wildcard stands for exactly one label.
  package func isCovered(by names: [String]) -> Bool {
    let parent: Substring = host.drop { $0 != "." }
    // TLS libraries refuse a wildcard for a whole top-level domain.
    let wildcard: String? = parent.dropFirst().contains(".") ? "*\(parent)" : nil
    return names.contains { hasHost($0) || $0.lowercased() == wildcard }
  }
}
