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

  /// What a namespace is made with; the rest of its policies are the region's to choose.
  private struct NewNamespace: Encodable {
    var replication_clusters: [String]
    var deduplicationEnabled: Bool?
    var replicationStartAt: String?
    var relay: RelayTopology?
  }

  /// Writes the cluster records, so that links find the emulated WAN.
  func connect() async throws { try await inEachRegion { try await connect($0, $1) } }

  /// Creates the tenants and namespaces, after ``connect()``.
  func provision() async throws {
    try await inEachRegion { try await provision($0, $1) }
    // Sync starts only when every region has the namespace.
    guard !topology.hasDeclarations else { return try await applyDeclarations() }
    try await inEachRegion { try await setSync($0, $1) }
  }

  /// Sets grants, policies, limits and sync as `meridian mesh apply` does. Activations wait until the links are up.
  private func applyDeclarations() async throws {
    let identity: AdminIdentity = MeshTokens(in: directory).identity
    let members: MeshMembers = try await MeshMembers(
      connecting: topology.members.map { ($0.name, $0.endpoint(as: identity)) }, group: group)
    var spec: MeshSpec = try topology.local.spec()
    for index in spec.namespaces.indices {
      spec.namespaces[index].elections = nil
      spec.namespaces[index].messageIDs = nil
    }
    var operation: ApplyOperation = ApplyOperation(spec, in: members)
    operation.joins = false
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
      try await put(client, "clusters/\(peer)", cluster, updatable: true)
      if remote.isWitness { _ = try await client.send("PUT", "/meridian/v1/witnesses/\(peer)") }
    }
  }

  private func provision(_ region: Topology.Region, _ client: AdminClient) async throws {
    let indirect: [String] = topology.indirectPeers(of: region.name)
    for other in indirect { try await put(client, "clusters/\(other)", ClusterData(), updatable: true) }
    for tenant in topology.tenants where tenant.regions.contains(region.name) {
      // A namespace may still list a region that it reached through relays, and the tenant must allow it until then.
      let present: TenantInfo? = try? await client.get("/admin/v2/tenants/\(tenant.name)")
      let known: [String] =
        [region.name] + topology.peers(of: region.name) + indirect + (present?.allowedClusters ?? [])
      let body = TenantInfo(allowedClusters: tenant.regions.filter(known.contains))
      try await put(client, "tenants/\(tenant.name)", body, updatable: true)
    }
    for namespace in topology.namespaces where namespace.regions.contains(region.name) {
      let destinations: [String] = topology.destinations(of: namespace, from: region.name)
      let clusters: [String] = namespace.regions.filter { $0 == region.name || destinations.contains($0) }
      let declared: [String] = namespace.settings.keys + (namespace.overrides[region.name]?.settings.keys ?? [])
      // A policy would override the broker's setting.
      let followsBroker: Bool =
        !namespace.declaresDeduplication && region.settings["brokerDeduplicationEnabled"] != nil
      let body = NewNamespace(
        replication_clusters: clusters, deduplicationEnabled: followsBroker ? nil : namespace.deduplication,
        replicationStartAt: namespace.replicationStartAt, relay: topology.relayTopology(of: namespace))
      try await put(client, "namespaces/\(namespace.name)", body, updatable: false)
      if let relay = body.relay { try await send(client, "POST", "namespaces/\(namespace.name)/relay", relay) }
      try await setStartAndLimit(of: namespace, client)
      try await setClusters(clusters, of: namespace, client)
      if namespace.relay == false { try await client.delete("/admin/v2/namespaces/\(namespace.name)/relay") }
      if let isOn = namespace.replicateSubscriptions {
        try await send(client, "POST", "namespaces/\(namespace.name)/replicateSubscriptions", isOn)
      }
      if !declared.contains("deduplication") {
        let path: String = "namespaces/\(namespace.name)/deduplication"
        if followsBroker {
          try await client.delete("/admin/v2/\(path)")
        } else {
          try await send(client, "POST", path, namespace.deduplication)
        }
      }
      // Relay neighbors report their progress to each other, even if messages flow in one direction only.
      for peer in topology.peers(of: region.name)
      where topology.authenticates
        && (namespace.flows(from: peer, to: region.name) || body.relay?.contains(peer) == true)
      {
        try await send(client, "POST", "namespaces/\(namespace.name)/permissions/\(peer)", ["produce"])
      }
      if let retention = namespace.retention, !declared.contains(NamespaceSetting.retention) {
        try await send(client, "POST", "namespaces/\(namespace.name)/retention", retention)
      }
    }
  }

  /// Runs before the clusters are set, so that the start applies to a region that is added to an existing mesh.
  private func setStartAndLimit(of namespace: Topology.Namespace, _ client: AdminClient) async throws {
    let path: String = "namespaces/\(namespace.name)"
    if let start = namespace.replicationStartAt {
      if let timeMs = namespace.replicationStartTimeMs {
        try await send(client, "POST", "\(path)/replicationStartTime", timeMs)
      } else {
        try await client.delete("/admin/v2/\(path)/replicationStartTime")
      }
      try await send(client, "POST", "\(path)/replicationStartAt", start)
    }
    switch namespace.replicationBacklogLimit {
    case .limited(let limit): try await send(client, "POST", "\(path)/replicationBacklogLimit", limit)
    case .off: try await client.delete("/admin/v2/\(path)/replicationBacklogLimit")
    case nil: break
    }
  }

  /// A region refuses a quorum that exceeds its clusters, so the quorum is lowered before them and raised after them.
  private func setClusters(_ clusters: [String], of namespace: Topology.Namespace, _ client: AdminClient) async throws {
    let path = "namespaces/\(namespace.name)"
    var raised: ReplicationQuorum?
    switch namespace.replicationQuorum {
    case .off: try await client.delete("/admin/v2/\(path)/replicationQuorum")
    case .required(let quorum) where clusters.count > 1:
      do {
        try await send(client, "POST", "\(path)/replicationQuorum", quorum)
      } catch let error as AdminClientError where error.status == 412 {
        raised = quorum
      }
    case .required, nil: break
    }
    try await send(client, "POST", "\(path)/replication", clusters)
    if let raised { try await send(client, "POST", "\(path)/replicationQuorum", raised) }
  }

  private func setSync(_ region: Topology.Region, _ client: AdminClient) async throws {
    for namespace in topology.namespaces where namespace.regions.contains(region.name) {
      let regions = topology.regions(of: namespace, reachedFrom: region.name)
      guard let isEnabled = namespace.syncPolicies, regions.count > 1 else { continue }
      let path = "/meridian/v1/namespaces/\(namespace.name)/sync"
      if isEnabled { try await client.put(path, ["regions": regions]) } else { try await client.delete(path) }
    }
  }

  private func put(_ client: AdminClient, _ path: String, _ body: some Encodable, updatable: Bool) async throws {
    do {
      try await send(client, "PUT", path, body)
    } catch let error as AdminClientError where error.status == 409 {
      if updatable { try await send(client, "POST", path, body) }
    }
  }

  private func send(_ client: AdminClient, _ method: String, _ path: String, _ body: some Encodable) async throws {
    _ = try await client.send(method, "/admin/v2/\(path)", body: [UInt8](JSONEncoder().encode(body)))
  }
}
