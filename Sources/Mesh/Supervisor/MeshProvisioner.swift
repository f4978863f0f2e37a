import AdminClient
import Catalog
import EventLoops
import FoundationEssentials
import MeshOperations

/// Tells the regions of a local mesh of each other: clusters, tenants, namespaces. Doing it again changes nothing.
struct MeshProvisioner {
  let topology: Topology
  let directory: MeshDirectory
  let group: any EventLoopGroup
  /// Port of the WAN proxy through which a region reaches another.
  let proxyPort: @Sendable (_ from: String, _ to: String) -> Int?

  /// Writes the cluster records, so that links find the emulated WAN.
  func connect() async throws { try await inEachRegion { try await connect($0, $1) } }

  /// Creates the tenants and namespaces, after ``connect()``.
  func provision() async throws {
    let identity: AdminIdentity = MeshTokens(in: directory).identity
    let members: MeshMembers = try await MeshMembers(
      connecting: topology.members.map { ($0.name, $0.endpoint(as: identity)) }, group: group)
    var operation: ApplyOperation = ApplyOperation(try topology.startSpec(), in: members)
    operation.purpose = .localMesh
    let plan: ApplyPlan = try await operation.plan()
    guard plan.unreachable.isEmpty else { throw MeshError(lines: plan.unreachable) }
    try await operation.run(plan) { _ in }
  }

  private func inEachRegion(_ step: (Topology.Region, AdminClient) async throws -> Void) async throws {
    for region in topology.members {
      let client = try AdminClient(
        url: "http://127.0.0.1:\(region.adminPort)", as: MeshTokens(in: directory).identity, timeout: .seconds(30),
        group: group)
      defer { client.close() }
      do {
        try await step(region, client)
      } catch {
        throw MeshError("region \(region.name): \(error)")
      }
    }
  }

  private func connect(_ region: Topology.Region, _ client: AdminClient) async throws {
    for peer in topology.peers(of: region.name) {
      guard let remote = topology.region(peer) else { continue }
      var cluster = ClusterData()
      cluster.serviceUrl = "http://127.0.0.1:\(remote.adminPort)"
      cluster.brokerServiceUrl = "pulsar://127.0.0.1:\(remote.pulsarPort)"
      cluster.brokerServiceUrlTls = "pulsar+ssl://127.0.0.1:\(remote.pulsarTLSPort)"
      // Every connection of the link goes through the emulated WAN, also one to a broker that a lookup names.
      let ways = remote.url("pulsar+ssl") { proxyPort(region.name, $0.name) }
      if remote.brokers == 0 {
        (cluster.proxyServiceUrl, cluster.proxyProtocol) = (ways, "SNI")
      } else {
        (cluster.brokerServiceUrlTls, cluster.listenerName) = (ways, "from-\(region.name)")
      }
      cluster.brokerClientTlsEnabled = true
      cluster.brokerClientTrustCertsFilePath = directory.certificates + "/ca.crt"
      cluster.brokerClientCertificateFilePath = directory.certificate(region.name)
      cluster.brokerClientKeyFilePath = directory.privateKey(region.name)
      if topology.authenticates { cluster.authenticateByCertificate() }
      try await store(cluster, of: peer, client)
      if remote.isWitness { _ = try await client.send("PUT", "/meridian/v1/witnesses/\(peer)") }
    }
    for other in topology.indirectPeers(of: region.name) { try await store(ClusterData(), of: other, client) }
  }

  private func store(_ cluster: ClusterData, of name: String, _ client: AdminClient) async throws {
    let (path, body): (String, [UInt8]) = ("/admin/v2/clusters/\(name)", [UInt8](try JSONEncoder().encode(cluster)))
    do { _ = try await client.send("PUT", path, body: body) } catch {
      guard error.status == 409 else { throw error }
      _ = try await client.send("POST", path, body: body)
    }
  }
}
