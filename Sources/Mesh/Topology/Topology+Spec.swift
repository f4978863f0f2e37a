import Bytes
import Catalog
import Election
import JSONCoding
import MeshOperations

extension Topology {
  /// The names of the regions and the witness, each with the context that leads to it.
  package var contexts: [(name: String, context: String)] { members.map { ($0.name, $0.context ?? $0.name) } }

  /// What applies to a local mesh, whose links lead through the emulated WAN, and whose regions have one token key.
  package var local: Topology {
    var local: Topology = self
    for index in regions.indices { (local.regions[index].linkURL, local.regions[index].listener) = (nil, nil) }
    local.witness?.linkURL = nil
    local.witness?.listener = nil
    for index in namespaces.indices {
      local.namespaces[index].shareCredentials = nil
      local.namespaces[index].address = nil
    }
    return local
  }

  /// What `meridian mesh up` applies first. Activations wait until the links are up.
  func startSpec() throws -> MeshSpec {
    var spec: MeshSpec = try local.spec()
    for index in spec.namespaces.indices {
      spec.namespaces[index].elections = nil
      spec.namespaces[index].messageIDs = nil
      for (place, copy) in spec.namespaces[index].copies.enumerated() where copy.settings["deduplication"] == nil {
        // A policy would override the broker's setting.
        let followsBroker: Bool = region(copy.region)?.settings["brokerDeduplicationEnabled"] != nil
        spec.namespaces[index].copies[place].settings["deduplication"] =
          followsBroker ? JSONValue.null : JSONValue.bool(false)
      }
    }
    return spec
  }

  /// Replaces the regions that one region sends a namespace to. It has no effect on a namespace that the region lacks.
  package mutating func send(_ namespace: String, from source: String, to targets: [String]) throws {
    guard let index = namespaces.firstIndex(where: { $0.name == namespace && $0.regions.contains(source) }) else {
      return
    }
    let reached: [String] = regions(of: namespaces[index], reachedFrom: source)
    if let unknown = targets.first(where: { !reached.contains($0) }) {
      throw MeshError(
        "\(source) cannot send \(namespace) to \(unknown): expected one of \(reached.joined(separator: ", "))")
    }
    namespaces[index].overrides[source, default: Override()].sendTo = targets
  }

  /// What the file wants of each region.
  /// - Parameter cluster: the cluster name for a name in the file.
  package func spec(naming cluster: (String) -> String = { $0 }) throws -> MeshSpec {
    var spec: MeshSpec = MeshSpec()
    spec.members = members.map {
      MeshSpec.Member(cluster($0.name), isWitness: $0.isWitness, linkURL: $0.linkURL, listener: $0.listener)
    }
    for member in members { spec.clusterNames[member.name] = cluster(member.name) }
    spec.links = links.map { link in
      let limits: [String: Int64] = Dictionary(link.replicationBandwidth.map { (cluster($0), $1) }) { one, _ in one }
      return MeshSpec.Link(cluster(link.ends[0]), cluster(link.ends[1]), bandwidth: limits)
    }
    for tenant in tenants {
      for region in tenant.regions {
        var info: TenantInfo =
          tenant.overrides[region] ?? TenantInfo(adminRoles: tenant.adminRoles, allowedClusters: tenant.regions)
        info.allowedClusters = Self.unique(info.allowedClusters + [region]).map(cluster)
        spec.tenants[tenant.name, default: [:]][cluster(region)] = info
        spec.enforcedDeny[tenant.name, default: [:]][cluster(region)] = tenant.enforcedDeny[region]
      }
    }
    spec.namespaces = try namespaces.map { try self.spec(of: $0, naming: cluster) }
    return spec
  }

  /// Nil if the file does not say.
  func elections(of namespace: Namespace, naming cluster: (String) -> String = { $0 }) -> ElectionSetup? {
    guard let wanted = namespace.autoFailover else { return nil }
    guard wanted.isEnabled else { return .off }
    let regions: [String] = Self.unique(namespace.regions).map(cluster)
    var policy: ElectionPolicy = ElectionPolicy(
      regions: regions, witness: regions.count == 2 ? witness.map { cluster($0.name) } : nil,
      mode: wanted.observes ? .observing : .enforcing, continuesAlone: wanted.continuesAlone,
      failsBack: wanted.failsBack)
    policy.allowsLoss = wanted.allowsLoss
    var setup: ElectionSetup = ElectionSetup(policy)
    setup.policies =
      (namespace.replicateSubscriptions == nil ? [.replicateSubscriptions] : [])
      + (namespace.relay == nil ? [.relay] : [])
    return setup
  }

  private func spec(of namespace: Namespace, naming cluster: (String) -> String) throws -> MeshSpec.Namespace {
    var wanted: MeshSpec.Namespace = MeshSpec.Namespace(try NamespaceName(namespace.name))
    (wanted.syncsPolicies, wanted.sharesCredentials) = (namespace.syncPolicies, namespace.shareCredentials)
    (wanted.relays, wanted.elections) = (namespace.relay, elections(of: namespace, naming: cluster))
    wanted.messageIDs = namespace.messageIDSetup(naming: cluster)
    wanted.address = namespace.address
    wanted.relay = relayTopology(of: namespace).map { relay in
      RelayTopology(links: Dictionary(relay.links.map { (cluster($0), $1.map(cluster).sorted()) }) { one, _ in one })
    }
    let common: NameMap<JSONValue> = try Self.settings(of: namespace)
    for region in Self.unique(namespace.regions) {
      var copy: MeshSpec.Copy = MeshSpec.Copy(in: cluster(region))
      copy.destinations = Self.unique(destinations(of: namespace, from: region)).map(cluster)
      copy.reached = Self.unique(regions(of: namespace, reachedFrom: region)).filter { $0 != region }.map(cluster)
      let own: NameMap<JSONValue> = namespace.overrides[region]?.settings ?? [:]
      (copy.settings, copy.overrides) = (common.merging(own) { $1 }, own.keys.distinctNames)
      copy.sections = namespace.sections.union(namespace.overrides[region]?.sections ?? [])
      // A region that only receives refuses a quorum, but policy sync can bring it one.
      if case .required? = namespace.replicationQuorum, copy.destinations.isEmpty {
        copy.ignored = [NamespaceSetting.quorum]
      }
      wanted.copies.append(copy)
    }
    return wanted
  }

  private static func settings(of namespace: Namespace) throws -> NameMap<JSONValue> {
    var settings: NameMap<JSONValue> = namespace.settings
    if namespace.declaresDeduplication { settings["deduplication"] = .bool(namespace.deduplication) }
    if let isOn = namespace.replicateSubscriptions { settings["replicateSubscriptions"] = .bool(isOn) }
    if let retention = namespace.retention { settings[NamespaceSetting.retention] = try DeclaredPolicy.json(retention) }
    if let start = namespace.replicationStartAt {
      settings["replicationStartAt"] = .string(start)
      settings["replicationStartTime"] = namespace.replicationStartTimeMs.map(JSONValue.integer) ?? JSONValue.null
    }
    switch namespace.replicationQuorum {
    case .required(let quorum): settings[NamespaceSetting.quorum] = try DeclaredPolicy.json(quorum)
    case .off: settings[NamespaceSetting.quorum] = JSONValue.null
    case nil: break
    }
    switch namespace.replicationBacklogLimit {
    case .limited(let limit): settings["replicationBacklogLimit"] = try DeclaredPolicy.json(limit)
    case .off: settings["replicationBacklogLimit"] = JSONValue.null
    case nil: break
    }
    return settings
  }

  private static func unique(_ names: [String]) -> [String] {
    var seen: Set<String> = []
    return names.filter { seen.insert($0).inserted }
  }
}
