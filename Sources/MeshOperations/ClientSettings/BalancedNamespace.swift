import Catalog
import Inputs

/// A namespace behind a load balancer.
struct BalancedNamespace: Sendable {
  /// From Pulsar's TLS port to its HTTPS port.
  private static let adminPortOffset: Int = 8443 - 6651

  let namespace: NamespaceName
  /// The active region first: a balancer that has just started prefers it.
  let hosts: [RegionHost]
  let service: RegionHost.Endpoint
  /// Nil unless the address is stored, and every region has an HTTPS address.
  private(set) var admin: RegionHost.Endpoint?
  /// Whether brokers know the address, and keep its clients there.
  private(set) var isStored: Bool = false

  /// An address that only the command line knows.
  init(_ namespace: NamespaceName, at given: HostText, before hosts: [RegionHost], usesTLS: Bool) throws {
    let address: HostText = HostText(host: given.host, port: given.port ?? (usesTLS ? 6651 : 6650))
    if let host = hosts.first(where: { $0.service.address == address }) {
      throw MeshError("\(address) is the address of region \(host.region): expected the address of the load balancer")
    }
    if let host = hosts.first(where: { $0.web == nil }) {
      throw MeshError(
        "region \(host.region) has no HTTP address for HAProxy's health check: add one to its publicServiceUrls")
    }
    self.namespace = namespace
    self.hosts = hosts
    service = RegionHost.Endpoint(scheme: usesTLS ? "pulsar+ssl" : "pulsar", address: address)
  }

  init(_ namespace: NamespaceName, at shared: SharedAddress, before hosts: [RegionHost]) throws {
    try self.init(namespace, at: HostText(host: shared.host, port: shared.port), before: hosts, usesTLS: true)
    isStored = true
    guard hosts.allSatisfy({ $0.web?.scheme == "https" }) else { return }
    let above: Int = shared.port + Self.adminPortOffset
    let port: Int = above <= 65_535 ? above : shared.port - Self.adminPortOffset
    admin = RegionHost.Endpoint(scheme: "https", address: HostText(host: shared.host, port: port))
  }
}
