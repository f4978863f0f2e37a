import Catalog
import Inputs

/// One host of a region's service URL, with the HTTP address that says whether it serves a namespace.
struct RegionHost: Hashable, Sendable {
  struct Endpoint: Hashable, Sendable {
    let scheme: String
    let address: HostText

    var url: String { "\(scheme)://\(address)" }
  }

  let region: String
  let service: Endpoint
  /// Nil if the region has no HTTP address.
  let web: Endpoint?

  static func all(of region: String, at address: BrokerAddress, usesTLS: Bool) throws -> [RegionHost] {
    let services: [Endpoint] = try endpoints(of: usesTLS ? address.serviceURLTLS : address.serviceURL)
    let webs: [Endpoint] = try endpoints(
      of: usesTLS && !address.webServiceURLTLS.isEmpty ? address.webServiceURLTLS : address.webServiceURL)
    return services.enumerated().map { index, service in
      // The lists can differ in order, and a machine can have several proxies.
      let local: [Endpoint] = webs.filter { $0.address.host == service.address.host }
      let earlier: Int = services[..<index].count { $0.address.host == service.address.host }
      let (choices, place): ([Endpoint], Int) = local.isEmpty ? (webs, index) : (local, earlier)
      return RegionHost(region: region, service: service, web: choices.isEmpty ? nil : choices[place % choices.count])
    }
  }

  private static func endpoints(of url: String) throws -> [Endpoint] {
    guard !url.isEmpty else { return [] }
    let parsed: ServiceURLText = try ServiceURLText.read(url, schemes: ListenerAddress.allSchemes)
    return parsed.endpoints.map { Endpoint(scheme: parsed.scheme, address: HostText(host: $0.host, port: $0.port)) }
  }
}

extension [RegionHost] {
  /// In the order of their first hosts.
  var regions: [String] {
    var seen: Set<String> = []
    return map(\.region).filter { seen.insert($0).inserted }
  }

  func startingWith(region: String?) -> [RegionHost] {
    filter { $0.region == region } + filter { $0.region != region }
  }
}

extension [RegionHost.Endpoint] {
  /// One URL with the hosts that have the scheme of the first.
  var url: String {
    guard let scheme = first?.scheme else { return "" }
    return "\(scheme)://" + filter { $0.scheme == scheme }.map(\.address.description).joined(separator: ",")
  }
}
