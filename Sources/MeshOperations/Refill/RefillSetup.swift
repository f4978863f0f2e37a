import AdminAPI
import AdminClient
import Bytes
import Catalog
import Failover
import JSONCoding

/// The changes that give the target of a refill its links, tenant, namespace and policies. Planning changes nothing.
package struct RefillSetup: Sendable {
  /// Cluster records and CAs, between the target and each source.
  package private(set) var linkChanges: [RegionChange] = []
  package private(set) var namespaceChanges: [RegionChange] = []
  /// The CAs that `linkChanges` make a region trust.
  package private(set) var authorities: [String] = []
  package private(set) var warnings: [String] = []
  /// The source whose values a new namespace gets, if policy sync does not make them the same in every region.
  private(set) var unsyncedSource: String?

  private let namespace: NamespaceName
  private let target: RegionClient
  private let sources: [RegionClient]

  /// - Parameter sources: the policies come from the first one.
  init(_ plan: RefillPlan, of namespace: NamespaceName, target: RegionClient, sources: [RegionClient]) async throws {
    (self.namespace, self.target, self.sources) = (namespace, target, sources)
    let grants: [RegionChange] = try await planLinks()
    if plan.needsPreparation, let source = sources.first {
      guard let shared = try await source.policySync(of: namespace) else {
        throw MeshError("namespace \(namespace) does not exist in \(source.name)")
      }
      let own: PolicySyncReport? = try await target.policySync(of: namespace)
      if let own, plan.stored?.stage != .creating {
        let keys: [String] = PolicyComparison([(source.name, shared), (target.name, own)]).differences
          .filter { $0.topic == nil }.map(\.key)
        if !keys.isEmpty {
          warnings.append(
            "\(target.name) keeps its own values of \(keys.prefix(10).joined(separator: ", ")). To copy those of "
              + "\(source.name), first run `meridian replication enable \(namespace) --from \(source.name)` with --regions"
          )
        }
        let lost: Set<String> = Set(
          plan.topics.filter { $0.target?.isUnused != false || plan.replaces }.map { "\($0.name.partitionedTopic)" })
        let present: NamespacePolicies = try await target.get(AdminPath.namespace(namespace))
        try await planTopicPolicies(
          of: source, own.regions.isEmpty ? shared : nil, destinations: present.replicationClusters,
          where: lost.contains)
      } else {
        try await planNamespace(plan.order, like: source, shared, exists: own != nil)
      }
    }
    namespaceChanges += grants
    try await planCredentials(isBeingCreated: plan.stored?.stage == .creating)
  }

  private mutating func planCredentials(isBeingCreated: Bool) async throws {
    var others: [RegionCredentials] = []
    for source in sources where try await !source.sharedIssuers(of: namespace).isEmpty {
      if let region = try await source.credentials(of: namespace) { others.append(region) }
    }
    guard others.contains(where: { $0.accepted[target.name] != nil }) else { return }
    guard let own = try await target.credentials(of: namespace) else {
      return warnings.append("\(target.name) runs an earlier release, and will refuse the credentials of other regions")
    }
    let isCreated: Bool = namespaceChanges.contains { $0.path == AdminPath.namespace(namespace) }
    let sharing: SharingPlan = try SharingPlan(
      restoring: namespace, in: own, from: others, isNew: isCreated || isBeingCreated)
    namespaceChanges += sharing.changes
    warnings += sharing.notes.map { String($0.dropLast()) }
  }

  /// Tests the links before the namespace depends on them.
  func apply() async throws {
    try await (sources + [target]).apply(linkChanges) { _ in }
    for source in sources {
      let faults: [String] = try await joiner(source).checkLinks(withNamespaces: false)
      guard faults.isEmpty else {
        throw MeshError(
          faults.joined(separator: "; ") + ". A refill needs both directions: run `meridian join` for these regions, "
            + "with --listener or --link-url if they need it")
      }
    }
    try await (sources + [target]).apply(namespaceChanges) { _ in }
  }

  private func joiner(_ source: RegionClient) -> RegionJoiner {
    RegionJoiner(regions: [source, target], namespaces: [namespace])
  }

  /// Returns the grants that the links need once the namespace exists.
  private mutating func planLinks() async throws -> [RegionChange] {
    var grants: [RegionChange] = []
    let revocations: [RegionChange] = try await RevocationCopies.changes(among: sources + [target])
    linkChanges += revocations
    for source in sources {
      let join: JoinPlan = try await RegionJoiner.planRepair(between: source, and: target, for: namespace)
      linkChanges += join.linkChanges
      let tenant: String = AdminPath.pulsar(["tenants", namespace.tenant])
      if try await !source.get(tenant, as: TenantInfo.self).allowedClusters.isEmpty {
        linkChanges += join.namespaceChanges.filter { $0.region == source.name && $0.path == tenant }
      }
      grants += join.namespaceChanges.filter { $0.path.hasPrefix(AdminPath.namespace(namespace, "permissions")) }
      for (region, authority) in join.authorities where join.linkChanges.contains(where: { !$0.isDetail }) {
        let line: String = "CA of \(region): \(authority.subject), SHA-256 \(authority.fingerprint)"
        if !authorities.contains(line) { authorities.append(line) }
      }
    }
    return grants
  }

  private mutating func planNamespace(
    _ order: RefillOrder, like source: RegionClient, _ shared: PolicySyncReport, exists: Bool
  )
    async throws
  {
    guard order.topic == nil else {
      throw MeshError(
        "namespace \(namespace) does not exist in \(target.name): refill the namespace instead of one topic")
    }
    let model: NamespacePolicies = try await source.get(AdminPath.namespace(namespace))
    var known: Set<String> = Set(try await target.otherClusters() + order.sources + [target.name])
    for region in model.relay?.links.keys.sorted() ?? [] where known.insert(region).inserted {
      try add(
        "new cluster \(region), without a direct link", "PUT", AdminPath.pulsar(["clusters", region]), ClusterData())
    }
    // The rules that a superuser has set in the source are not copied, so the regions that they exclude are left out.
    known.subtract(try await source.withheldRegions(of: namespace).keys)
    let wanted: Set<String> = Set(model.replicationClusters + order.sources + [target.name])
    for region in wanted.subtracting(known).sorted() {
      warnings.append("\(target.name) will not replicate to \(region). `meridian replication enable` can add it later")
    }
    var policies: NamespacePolicies = try Self.policies(NamespacePolicies(), with: shared.values, in: target.name)
    policies.replicationClusters = wanted.intersection(known).sorted()
    policies.allowedClusters = model.allowedClusters.filter(known.contains)
    // The hold is part of the write that creates the namespace, so no producer can come first.
    (policies.relay, policies.refill) = (model.relay, order.at(.creating))
    policies.bundles = model.bundles
    try await planTenant(like: source, regions: policies.replicationClusters, known: known)
    if !exists {
      let regions: String = policies.replicationClusters.joined(separator: ", ")
      try add(
        "new namespace \(namespace) in \(regions), with the policies and grants of \(source.name)", "PUT",
        AdminPath.namespace(namespace), policies)
    }
    let state: FailoverState = try await source.get(AdminPath.failover(namespace))
    if state.home != NamespaceHome() {
      try add(
        "failover state: \(state.home.summary)", "POST", AdminPath.failover(namespace, "decide"),
        FailoverDecision(state.home, basedOn: state.home))
    }
    if let address = state.sharedAddress {
      var (changes, notes): ([RegionChange], [String]) = ([], [])
      try await target.adopt(address, of: namespace, changes: &changes, notes: &notes)
      namespaceChanges += changes
      warnings += notes
    }
    try await planTopicPolicies(of: source, shared, destinations: policies.replicationClusters) { _ in true }
    // Without values: the copies have no stamps, so any later change in another region wins.
    let synced: [String] = shared.regions.filter(known.contains)
    if synced.contains(target.name), synced.count > 1 {
      try add(
        "policy sync with \(synced.joined(separator: ", "))", "PUT", AdminPath.sync(namespace),
        PolicySyncRequest(regions: synced))
    } else {
      unsyncedSource = source.name
    }
  }

  private mutating func planTenant(like source: RegionClient, regions: [String], known: Set<String>) async throws {
    let path: String = AdminPath.pulsar(["tenants", namespace.tenant])
    let model: TenantInfo = try await source.get(path)
    let present: TenantInfo? = try await target.find(path)
    var tenant: TenantInfo = present ?? model
    if present == nil { tenant.allowedClusters.removeAll { !known.contains($0) } }
    if present?.allowedClusters.isEmpty != true {
      tenant.allowedClusters += regions.filter { !tenant.allowedClusters.contains($0) }
    }
    guard tenant != present else { return }
    let roles: String =
      tenant.adminRoles.isEmpty ? "" : ", administered by \(tenant.adminRoles.joined(separator: ", "))"
    try add(
      "\(present == nil ? "new" : "changed") tenant \(namespace.tenant)\(roles)", present == nil ? "PUT" : "POST", path,
      tenant)
  }

  /// - Parameter shared: nil if policy sync has kept the shared values in the target.
  private mutating func planTopicPolicies(
    of source: RegionClient, _ shared: PolicySyncReport?, destinations: [String], where isWanted: (String) -> Bool
  )
    async throws
  {
    let path: String = AdminPath.topicPolicies(namespace)
    let entries: [TopicPolicyEntry] = try (shared?.topics ?? [:]).filter { isWanted($0.key) }.map {
      TopicPolicyEntry(topic: $0.key, local: try Self.policies(TopicPolicies(), with: $0.value.values, in: target.name))
    }
    for start in stride(from: 0, to: entries.count, by: 200) {
      let batch: [TopicPolicyEntry] = Array(entries[start...].prefix(200))
      try add(
        "policies of \(batch.count) topic\(batch.count == 1 ? "" : "s"), from \(source.name)", "POST", path, batch)
    }
    let own: [TopicPolicyEntry] = try await target.find(path) ?? []
    let kept: Set<String> = Set(own.filter { $0.local.replicationClusters != nil }.map(\.topic))
    let listed: [TopicPolicyEntry] = try await source.get(path)
    let settled: Set<String> = Set(own.filter { $0.global != TopicPolicies() }.map(\.topic))
    try planGlobalPolicies(listed.filter { isWanted($0.topic) && !settled.contains($0.topic) }, of: source)
    for entry in listed where isWanted(entry.topic) && !kept.contains(entry.topic) {
      guard let regions = entry.local.replicationClusters, regions.contains(target.name) else { continue }
      // Without its list, the topic's new messages would go to every region of the namespace.
      let allowed: [String] = regions.filter { $0 == target.name || destinations.contains($0) }
      try add(
        "\(entry.topic) in \(allowed.joined(separator: ", "))", "POST",
        AdminClient.path(of: TopicName(entry.topic)) + "/replication", allowed)
    }
  }

  /// The link offers them again only after a backoff, and a topic's retention must apply before its messages arrive.
  private mutating func planGlobalPolicies(_ listed: [TopicPolicyEntry], of source: RegionClient) throws {
    let entries: [TopicPolicyEntry] = listed.compactMap { entry in
      var global: TopicPolicies = entry.global
      // The listing hides their secrets.
      global.offloadPolicies = nil
      return global == TopicPolicies()
        ? nil : TopicPolicyEntry(topic: entry.topic, local: TopicPolicies(), global: global)
    }
    for start in stride(from: 0, to: entries.count, by: 200) {
      let batch: [TopicPolicyEntry] = Array(entries[start...].prefix(200))
      try add(
        "global policies of \(batch.count) topic\(batch.count == 1 ? "" : "s"), from \(source.name)", "POST",
        AdminPath.topicPolicies(namespace) + "?global=true", batch)
    }
  }

  private static func policies<Policies: SharedPolicies>(
    _ empty: Policies, with values: NameMap<JSONValue>, in region: String
  )
    throws -> Policies
  {
    var policies: Policies = empty
    for (name, value) in values {
      guard let key = PolicySyncKey(name), policies.shares(key, in: region) else { continue }
      try policies.setShared(key, to: String(decoding: try PolicyJSON.encode(value), as: UTF8.self), in: region)
    }
    return policies
  }

  private mutating func add(_ summary: String, _ method: String, _ path: String, _ body: some Encodable) throws {
    namespaceChanges.append(try RegionChange(target.name, summary, method, path, body))
  }
}

extension RegionClient {
  /// The regions that a rule keeps the namespace out of, with the causes.
  func withheldRegions(of namespace: NamespaceName) async throws -> [String: String] {
    try await find(AdminPath.meridian(["namespaces", namespace.tenant, namespace.localName, "withheld"])) ?? [:]
  }
}
