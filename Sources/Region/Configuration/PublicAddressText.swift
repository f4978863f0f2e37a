import Catalog
import Inputs

/// A region's public address as text: one URL per scheme, separated by commas. A URL can list several hosts.
package enum PublicAddressText {
  /// Returns nil for an empty list.
  package static func read(_ text: String) throws(InputError) -> BrokerAddress? {
    var urls: [String] = []
    for item in ListText.read(text) {
      if urls.isEmpty || item.firstRange(of: "://") != nil {
        urls.append(item)
      } else {
        urls[urls.count - 1] += "," + item
      }
    }
    guard !urls.isEmpty else { return nil }
    var byScheme: [String: String] = [:]
    for item in urls {
      let url: ServiceURLText = try ServiceURLText.read(item, schemes: ListenerAddress.allSchemes)
      guard !url.endpoints.contains(where: { ["0.0.0.0", "::"].contains($0.host) }) else {
        throw InputError("clients cannot connect to \(item.shown): expected a host name or a specific IP address")
      }
      let hosts: String = url.endpoints.map { "\(HostText(host: $0.host, port: $0.port))" }.joined(separator: ",")
      byScheme[url.scheme] = (byScheme[url.scheme].map { $0 + "," } ?? "\(url.scheme)://") + hosts
    }
    guard byScheme["pulsar"] != nil || byScheme["pulsar+ssl"] != nil else {
      throw InputError("\(text.shown) has no URL for Pulsar clients: expected e.g. pulsar+ssl://us.example.com:6651")
    }
    return BrokerAddress(
      serviceURL: byScheme["pulsar"] ?? "", serviceURLTLS: byScheme["pulsar+ssl"] ?? "",
      webServiceURL: byScheme["http"] ?? "", webServiceURLTLS: byScheme["https"] ?? "")
  }

  static func text(_ address: BrokerAddress?) -> String {
    (address?.urls ?? []).filter { !$0.isEmpty }.joined(separator: ",")
  }
}
