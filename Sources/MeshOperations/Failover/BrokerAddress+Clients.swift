import AdminClient
import Catalog
import Failover
import Inputs

extension FailoverState {
  /// Where clients reach the answering region. The operator's own route counts only if the region has no public address.
  func clientAddress(seenFrom endpoint: RegionEndpoint) throws -> BrokerAddress {
    try isAddressPublic == true ? address : address.seen(from: endpoint)
  }
}

extension BrokerAddress {
  var serviceURLs: [String] { [serviceURL, serviceURLTLS].filter { !$0.isEmpty } }

  /// In canonical form.
  var hosts: [String] {
    urls.flatMap { PortProbe.endpoints(of: $0) }.map { HostPort(host: $0.host, port: $0.port).host }
  }

  /// A cluster record can have internal names, so the addresses of the operator's context take precedence. Loopback
  /// addresses do not, because they may be tunnels that no client can use.
  func seen(from endpoint: RegionEndpoint) throws -> BrokerAddress {
    guard let service = endpoint.serviceURL else { return self }
    return try replacing(
      [service, endpoint.adminURL].filter { url in
        (try? Self.read(url))?.endpoints.contains { JoiningRegion.isThisMachine($0.host) } == false
      })
  }

  /// Each URL replaces the one with the same scheme.
  func replacing(_ urls: [String]) throws -> BrokerAddress {
    var address = self
    for text in urls {
      let url = try Self.read(text)
      let hosts: [String] = url.endpoints.map { "\(HostText(host: $0.host, port: $0.port))" }
      let normal = "\(url.scheme)://\(hosts.joined(separator: ","))"
      switch url.scheme {
      case "pulsar": address.serviceURL = normal
      case "pulsar+ssl": address.serviceURLTLS = normal
      case "http": address.webServiceURL = normal
      default: address.webServiceURLTLS = normal
      }
    }
    return address
  }

  private static func read(_ url: String) throws -> ServiceURLText {
    try ServiceURLText.read(url, schemes: ListenerAddress.allSchemes)
  }
}
