import AdminClient
import Broker
import Catalog
import Failover
import FailoverService
import Inputs
import Members
import Ownership

/// The shared addresses of namespaces, as this region stores them. The commands keep the regions equal.
struct SharedAddressRoutes {
  let services: AdminServices

  private var broker: Broker {
    get throws {
      guard let broker = services.sources.member else {
        throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
      }
      return broker
    }
  }

  func register(_ routes: inout RouteBuilder) {
    let one: String = "/meridian/v1/namespaces/:tenant/:namespace/failover/address"
    routes.get("/meridian/v1/addresses", needs: .operate) { request in
      var found: AddressInventory = try await inventory()
      if let text = request.query["probe"] {
        found.publicHosts = try await CertificateNameWatch.probe(
          for: SharedAddress(text), by: broker, on: services.loop)
      }
      return try .json(found)
    }
    routes.put(one, needs: .operate) { request in
      let address: SharedAddress = try request.json(SharedAddress.self, "shared address")
      try address.check()
      let namespace: NamespaceName = try request.namespace
      if let refusal = try await inventory().refusal(of: address, for: namespace) {
        throw PolicyError(.preconditionFailed, "Cannot store the shared address of \(namespace): \(refusal)")
      }
      return try await store(address, of: namespace)
    }
    routes.delete(one, needs: .operate) { try await store(nil, of: $0.namespace) }
  }

  private func store(_ address: SharedAddress?, of namespace: NamespaceName) async throws -> AdminResponse {
    try await services.policies.updateNamespace(namespace) { $0.sharedAddress = address }
    var response: AdminResponse = .noContent
    response.audited = address?.description
    return response
  }

  private func inventory() async throws -> AddressInventory {
    let (broker, policies): (Broker, PolicyStore) = (try self.broker, services.policies)
    var inventory: AddressInventory = AddressInventory(region: services.localCluster)
    func note(_ address: BrokerAddress?, as use: String) {
      for endpoint in (address?.urls ?? []).flatMap({ PortProbe.endpoints(of: $0) }) {
        inventory.regionHosts[HostPort(host: endpoint.host, port: endpoint.port).host] = use
      }
    }
    for name in policies.namespaces() {
      let own: NamespacePolicies? = policies.cachedPolicies(for: name)
      inventory.shared["\(name)"] = own?.sharedAddress
      guard let home = own?.home, let region = home.region else { continue }
      note(home.address, as: "where the last failover of \(name) sent clients in region \(region)")
    }
    let brokers: [BrokerListeners] = [broker.ports.listeners] + (services.ownership?.others ?? []).map(\.listeners)
    for address in brokers.flatMap({ [$0.standard] + $0.named.values }) {
      note(address, as: "the host of a broker of region \(inventory.region)")
    }
    for name in policies.clusters() {
      note(policies.cachedCluster(name).map { BrokerAddress($0) }, as: "in the cluster record of region \(name)")
    }
    note(broker.configuration.publicAddress, as: "a public host of region \(inventory.region)")
    inventory.obstacle = try await obstacle(at: broker.failover.address, before: brokers)
    return inventory
  }

  private func obstacle(at address: BrokerAddress, before brokers: [BrokerListeners]) async throws -> String? {
    let region: String = services.localCluster
    guard !address.serviceURLTLS.isEmpty else {
      return
        "region \(region) has no pulsar+ssl address, and brokers recognize the clients of a shared address by their "
        + "TLS handshake: enable TLS, and set publicServiceUrls"
    }
    guard brokers.count == 1 || PublicAddress(address)?.isOfProxies(scheme: "pulsar+ssl", before: brokers) == true
    else {
      return
        "region \(region) has several brokers, and no proxy at \(address.serviceURLTLS) to take clients to the right "
        + "one: run `meridian proxy`, and set publicServiceUrls to its address"
    }
    let list: MemberList = try await MemberRoutes(services: services).ask { try await $0.list() }
    if let problem = list.metadataProblem { return "failed to check the releases in region \(region): \(problem)" }
    // An earlier broker would drop the address from the namespace's record, and an earlier proxy hides the server name.
    let earlier: Member? = list.members.first { member in
      guard member.kind == .broker || member.kind == .proxy, member.state != .missing else { return false }
      return member.version == Roster.unreportedVersion || member.version?.hasPrefix("0.4.") == true
    }
    return earlier.map { "\($0.kind) \($0.name) of region \(region) runs an earlier release: upgrade it first" }
  }
}
