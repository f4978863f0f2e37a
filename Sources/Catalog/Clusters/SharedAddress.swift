import Inputs

/// The address of a load balancer that leads to a namespace's active region. Brokers recognize its clients by the host name
/// in their TLS handshake, and never send them to a region's own address.
package struct SharedAddress: Codable, Hashable, Sendable, CustomStringConvertible {
  /// In lower case, without a final dot.
  package let host: String
  package let port: Int

  /// Reads `host`, `host:port` or a `pulsar+ssl://` URL with one host.
  package init(_ text: String) throws(PolicyError) {
    let scheme: String = "pulsar+ssl://"
    var bare: Substring = text[...]
    if bare.prefix(scheme.count).lowercased() == scheme {
      bare = bare.dropFirst(scheme.count).dropLast(bare.hasSuffix("/") ? 1 : 0)
    }
    guard let address = HostPort(bare, defaultPort: 6651) else {
      throw PolicyError(
        .preconditionFailed, "Invalid shared address \(text.shown): expected e.g. orders.example.com:6651, for TLS")
    }
    (host, port) = (address.host, address.port)
    try check()
  }

  package var description: String { "\(host):\(port)" }
  package var serviceURL: String { "pulsar+ssl://\(self)" }

  /// - Parameter name: from a TLS handshake or a `Host` header, without a port.
  package func hasHost(_ name: String?) -> Bool { name.map { HostPort(host: $0, port: port).host == host } == true }
}

extension BrokerAddress {
  package init(_ shared: SharedAddress) {
    self.init(serviceURL: "", serviceURLTLS: shared.serviceURL, webServiceURL: "", webServiceURLTLS: "")
  }
}

extension SharedAddress: SelfChecking {
  /// Client libraries send no server name for an IP address, and Java sends none without a dot.
  package func check() throws(PolicyError) {
    func isLabel(_ label: Substring) -> Bool {
      (1...63).contains(label.utf8.count) && label.first != "-" && label.last != "-"
        && label.utf8.allSatisfy { (97...122).contains($0) || (48...57).contains($0) || $0 == 45 }
    }
    let labels: [Substring] = host.split(separator: ".", omittingEmptySubsequences: false)
    let isName: Bool = labels.count > 1 && labels.allSatisfy(isLabel) && labels.last?.first?.isLetter == true
    guard isName, host.utf8.count <= 253, (1...65_535).contains(port) else {
      throw PolicyError(
        .preconditionFailed,
        "Invalid shared address \(description.shown): expected a DNS name with a dot, such as orders.example.com:6651, "
          + "because brokers recognize its clients by that name")
    }
  }
}
