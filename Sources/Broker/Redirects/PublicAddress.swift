import Catalog
import EventLoops
import Inputs

/// A region's `publicServiceUrls`, and the addresses of its brokers for the clients that use them.
package struct PublicAddress: Sendable {
  private let address: BrokerAddress
  private let hosts: Set<String>
  private let answers: [HostPort: Bool]

  package init?(_ address: BrokerAddress?, live: LiveHosts? = nil) {
    guard let address else { return nil }
    (self.address, answers) = (address, live?.answers ?? [:])
    self.hosts = Set(Self.endpoints(in: address.urls).map { $0.host })
  }

  /// The address with one host in each URL, because a lookup response cannot list several.
  var oneHost: BrokerAddress { oneHost(for: UsedAddress()) }

  func oneHost(for used: UsedAddress) -> BrokerAddress {
    var chance: Chance = Chance()
    let number: UInt64 = chance.next()
    func choice(in url: String) -> UInt64 {
      UInt64(used.choose(among: Self.endpoints(in: [url]), answers: answers, chance: number))
    }
    let plain: UInt64 = choice(in: address.serviceURL.isEmpty ? address.serviceURLTLS : address.serviceURL)
    let secure: UInt64 = address.serviceURLTLS.isEmpty ? plain : choice(in: address.serviceURLTLS)
    return BrokerAddress(
      serviceURL: RedirectURL.oneHost(of: address.serviceURL, choice: plain),
      serviceURLTLS: RedirectURL.oneHost(of: address.serviceURLTLS, choice: secure),
      webServiceURL: RedirectURL.oneHost(of: address.webServiceURL, choice: plain),
      webServiceURLTLS: RedirectURL.oneHost(of: address.webServiceURLTLS, choice: secure))
  }

  func isBypassed(by used: UsedAddress, scheme: String) -> Bool {
    used.bypasses(
      Self.endpoints(in: [scheme == "pulsar+ssl" ? address.serviceURLTLS : address.serviceURL]), answers: answers)
  }

  /// Whether an HTTP client has connected to this address. Clients inside the region know the proxy by another name.
  /// - Parameter host: the `Host` header.
  package func matches(host: String?, isProxied: Bool) -> Bool {
    guard let host else { return false }
    let web: [HostPort] = Self.endpoints(in: [address.webServiceURL, address.webServiceURLTLS])
    for port in [80, 443] {
      guard let used = HostPort(host, defaultPort: port) else { return false }
      if web.contains(used) || (isProxied && hosts.contains(used.host)) { return true }
    }
    return false
  }

  /// The broker's listener on one of the public hosts. The listener for links comes last.
  package func listener(of broker: BrokerListeners) -> BrokerAddress? {
    let sorted: [String] = broker.named.keys.sorted()
    let link: String = BrokerPorts.linkListener
    let names: [String] = sorted.filter { $0 != link } + [link]
    let named: [BrokerAddress] = names.compactMap { broker.named[$0] }
    let candidates: [BrokerAddress] = [broker.standard] + named
    return candidates.first { isPublic([$0.serviceURL, $0.serviceURLTLS]) }
  }

  /// The response to an HTTP lookup in a region that can have several brokers.
  ///
  /// After an HTTP lookup, a client does not tell a proxy which broker it wants. The public address itself therefore leads to
  /// the owner only while there is no other broker.
  func route(to owner: BrokerListeners, isOnlyBroker: Bool) -> BrokerAddress {
    guard var found = listener(of: owner) else { return isOnlyBroker ? oneHost : owner.standard }
    // A listener without an admin URL has the broker's internal one.
    if !isPublic([found.webServiceURL]) { found.webServiceURL = oneHost.webServiceURL }
    if !isPublic([found.webServiceURLTLS]) { found.webServiceURLTLS = oneHost.webServiceURLTLS }
    return found
  }

  /// Whether it has a URL of this scheme that lists none of the brokers themselves.
  package func isOfProxies(scheme: String, before brokers: [BrokerListeners]) -> Bool {
    let own: [HostPort] = Self.endpoints(in: [scheme == "pulsar+ssl" ? address.serviceURLTLS : address.serviceURL])
    let direct: [BrokerAddress] = brokers.flatMap { [$0.standard] + $0.named.values }
    return !own.isEmpty && !Self.endpoints(in: direct.flatMap(\.urls)).contains(where: own.contains)
  }

  private func isPublic(_ urls: [String]) -> Bool {
    Self.endpoints(in: urls).contains { hosts.contains($0.host) }
  }

  private static func endpoints(in urls: [String]) -> [HostPort] {
    var all: [HostPort] = []
    for url in urls {
      guard let read = try? ServiceURLText.read(url, schemes: ListenerAddress.allSchemes) else { continue }
      for endpoint in read.endpoints { all.append(HostPort(host: endpoint.host, port: endpoint.port)) }
    }
    return all
  }
}
