import Catalog

/// What one region knows that decides whether it can store a shared address: the answer to `GET /meridian/v1/addresses`.
package struct AddressInventory: Codable, Hashable, Sendable {
  package let region: String
  /// By namespace.
  package var shared: [String: SharedAddress] = [:]
  /// The hosts at which clients reach one region only, each with a phrase such as `a public host of region us`.
  package var regionHosts: [String: String] = [:]
  /// Why the region cannot serve the clients of any shared address, and what to do.
  package var obstacle: String?
  /// Nil unless the request has asked for their certificates.
  package var publicHosts: [PublicHost]?

  package init(region: String) { self.region = region }

  /// Nil if the namespace can have this address. Brokers see only the host that a client has used, so ports do not count.
  package func refusal(of address: SharedAddress, for namespace: NamespaceName) -> String? {
    if let use = regionHosts[address.host] {
      return "\(address.host) is \(use): give the load balancer a DNS name of its own"
    }
    let users: [String] = shared.filter { $0.value.host == address.host && $0.key != "\(namespace)" }.map(\.key)
    guard let other = users.min() else { return obstacle }
    return "namespace \(other) uses the host \(address.host) in \(region): "
      + "give each namespace its own DNS name, which may lead to the same load balancer"
  }
}
