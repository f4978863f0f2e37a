import AdminAPI
import Catalog
import JSONCoding
import MeshHealth
import Statistics

/// How one namespace is replicated, in each of its regions: what `meridian replication status --json` prints.
package struct ReplicationStatus: Encodable, Sendable {
  package struct Region: Encodable, Sendable {
    package let name: String
    /// Why nothing else is known of the region.
    package var problem: String?
    /// The regions that it replicates the namespace to.
    package var sendsTo: [String] = []
    /// The regions that it syncs policies with.
    package var syncsWith: [String] = []
    /// The namespace's retention in this region; nil if the brokers' default applies.
    package var retention: RetentionPolicies?
    /// Whether it replicates all durable subscriptions, instead of only those that ask for it.
    package var replicateSubscriptions: Bool?
    /// Messages that are not replicated yet, at most, by destination. An unknown number is absent.
    package var backlog: [String: UInt64] = [:]
    /// The keys that it overrides; those of a topic follow the topic's name and a space.
    package var overrides: [String] = []
    /// The refill that it takes part in.
    package var refill: RefillOrder?
    /// Its relay topology; nil if relays are off.
    package var relay: RelayTopology?
    /// The relays that its messages pass, by destination; nil if all use direct links.
    package var via: [String: [String]]?
    /// Its pauses that apply to the namespace; nil if there are none.
    package var pauses: [ReplicationPause]?
    /// The regions whose application credentials it accepts; nil if there are none.
    package var acceptsCredentialsOf: [String]?

    fileprivate var issuers: [String] { acceptsCredentialsOf ?? [] }
  }

  package let namespace: String
  package private(set) var regions: [Region] = []
  package private(set) var differences: [PolicyComparison.Difference] = []
  package private(set) var notices: [String] = []

  /// - Parameter unavailable: the other regions of the namespace, each with the reason why it cannot be asked.
  package init(
    of namespace: NamespaceName, in admins: [RegionClient], unavailable: [(name: String, reason: String)]
  ) async throws {
    self.namespace = namespace.description
    var reports: [(region: String, report: PolicySyncReport)] = []
    var withheld: [WithheldNotice] = []
    var sharing: [RegionCredentials] = []
    for admin in admins {
      var region = Region(name: admin.name)
      defer { regions.append(region) }
      guard let policies: NamespacePolicies = try await admin.find(AdminPath.namespace(namespace)) else {
        region.problem = "the namespace does not exist"
        continue
      }
      // The region applies the tenant's limits itself. An earlier release has none, and lacks this route.
      let path = AdminPath.meridian(["namespaces", namespace.tenant, namespace.localName, "withheld"])
      let causes: [String: String] = try await admin.find(path) ?? [:]
      withheld += WithheldNotice.all(causes, of: self.namespace, from: admin.name)
      let plan = ReplicationPlan(namespace: policies, limits: .unlimited, local: admin.name)
      region.sendsTo = plan.remoteClusters.subtracting(causes.keys).sorted()
      // Sorted, because the order of the stored links is no difference.
      region.relay = policies.relay.map { RelayTopology(links: $0.links, maxRetainedBytes: $0.maxRetainedBytes) }
      var via: [String: [String]] = [:]
      for other in plan.indirectClusters where region.sendsTo.contains(other) {
        via[other] = plan.relay?.path(from: admin.name, to: other, through: region.sendsTo.contains)
      }
      region.refill = policies.refill
      region.retention = policies.retentionPolicies
      region.replicateSubscriptions = policies.replicateSubscriptions ?? false
      if let lag: LagReport = try await admin.find(AdminPath.meridian(["lag"])) {
        for other in region.sendsTo { region.backlog[other] = Self.backlog(of: namespace, to: other, in: lag) }
        for row in lag.namespaces where row.namespace == self.namespace { via[row.to] = row.via ?? via[row.to] }
        let pauses: [ReplicationPause] = lag.links.pauses(in: self.namespace)
          .filter { pause in
            !pause.scope.isWholeLink || (region.sendsTo + plan.relayNeighbors).contains { $0 == pause.scope.to }
              || lag.namespaces.contains { $0.namespace == namespace.description && $0.to == pause.scope.to }
          }
        region.pauses = pauses.isEmpty ? nil : pauses
      }
      region.via = via.isEmpty ? nil : via
      if try await !admin.sharedIssuers(of: namespace).isEmpty, let own = try await admin.credentials(of: namespace) {
        region.acceptsCredentialsOf = own.accepted.keys.filter { $0 != admin.name }.sorted()
        sharing.append(own)
      }
      guard let report = try await admin.policySync(of: namespace) else { continue }
      reports.append((admin.name, report))
      region.syncsWith = report.regions.filter { $0 != admin.name }.sorted()
      region.overrides =
        report.overrides
        + (report.topics ?? [:]).flatMap { topic, own in own.overrides.map { "\(topic) \($0)" } }.sorted()
    }
    regions += unavailable.map { Region(name: $0.name, problem: $0.reason) }
    regions.sort { $0.name < $1.name }
    differences = PolicyComparison(reports).differences
    notices = withheld.map(\.description) + relayNotices
    notices += Set(regions.compactMap { $0.refill?.conflict(in: namespace) }).sorted()
    notices += regions.filter { $0.refill?.region == $0.name && $0.refill?.holdsProducers == true }.map {
      "\($0.name) refuses producers until the refill ends."
    }
    notices += oneSided(\.sendsTo, "replicates to") + oneSided(\.syncsWith, "syncs policies with")
    notices += credentialNotices(sharing, in: namespace)
    for source in regions where source.replicateSubscriptions == true {
      notices += regions.filter { source.sendsTo.contains($0.name) && $0.replicateSubscriptions == false }.map {
        "replicateSubscriptions is on in \(source.name) but off in \($0.name). It must be on in both regions."
      }
    }
    for admin in admins where regions.contains(where: { $0.sendsTo.contains(admin.name) }) {
      let notice = await RetentionNotice.check(namespace: self.namespace, region: admin.name, client: admin.client)
      if let notice { notices.append(notice.description) }
    }
  }

  /// The relay topology, if all of its regions that answered have the same one.
  package var commonRelay: RelayTopology? { Set(relayRegions.map(\.relay)).count == 1 ? relayRegions[0].relay : nil }

  private var relayRegions: [Region] {
    regions.filter { region in region.problem == nil && regions.contains { $0.relay?.contains(region.name) == true } }
  }

  private var relayNotices: [String] {
    let pathless: [String] = regions.flatMap { region in
      region.sendsTo.filter { region.relay?.separates(region.name, $0) == true && region.via?[$0] == nil }.map {
        "\(region.name) has no permitted path to \($0), so it refuses messages for that region."
      }
    }
    guard !relayRegions.isEmpty, commonRelay == nil else { return pathless }
    let values: [String] = relayRegions.map { region in
      "\(region.name): \(region.relay?.linkList ?? "off")"
        + (region.relay?.maxRetainedBytes.map { ", maxRetainedBytes \($0)" } ?? "")
    }
    return pathless + [
      "The relay topologies differ (\(values.joined(separator: "; "))). Run: meridian replication enable \(namespace) "
        + "--regions \(regions.map(\.name).joined(separator: ","))"
    ]
  }

  /// - Parameter sharing: the regions that accept shared credentials.
  private func credentialNotices(_ sharing: [RegionCredentials], in namespace: NamespaceName) -> [String] {
    var found: Set<String> = []
    for own in sharing {
      for other in regions where other.problem == nil && other.name != own.name && !other.issuers.contains(own.name) {
        found.insert(
          "\(other.name) does not accept the credentials of \(own.name). Run `meridian replication enable \(namespace) "
            + "--regions \(regions.map(\.name).joined(separator: ",")) --share-credentials`.")
      }
      for (name, record) in own.accepted {
        if !record.lost.isEmpty { found.insert(SharingPlan.lostKeysNote(of: name, in: namespace)) }
        if name != own.name, sharing.contains(where: { $0.name == name && $0.offer.credentials != record.current }) {
          found.insert("\(own.name) has not received the current keys, CAs and CRLs of \(name) yet.")
        }
      }
      found.formUnion(own.offer.credentials.unshared.map { "\(own.name) cannot share \($0)." })
    }
    return found.sorted()
  }

  private static func backlog(of namespace: NamespaceName, to other: String, in lag: LagReport) -> UInt64? {
    if let row = lag.namespaces.first(where: { $0.to == other && $0.namespace == namespace.description }) {
      return row.behindMessages
    }
    // If the link has counted all of its topics, none is in this namespace.
    return lag.links.first { $0.to == other }?.behindMessages.map { _ in 0 }
  }

  private func oneSided(_ peers: KeyPath<Region, [String]>, _ relation: String) -> [String] {
    regions.flatMap { one in
      regions.filter { other in
        other.problem == nil && one[keyPath: peers].contains(other.name) && !other[keyPath: peers].contains(one.name)
      }
      .map { "\(one.name) \(relation) \($0.name), but not the other way round." }
    }
  }
}

extension RegionClient {
  /// The regions that this region replicates or syncs a namespace with, and itself; nil if it lacks the namespace.
  package func regions(of namespace: NamespaceName) async throws -> [String]? {
    guard let policies: NamespacePolicies = try await find(AdminPath.namespace(namespace)) else { return nil }
    let sync: PolicySyncReport? = try await find(AdminPath.sync(namespace))
    let relays: [String] = policies.relay?.regionNames ?? []
    return Set(policies.replicationClusters + (sync?.regions ?? []) + relays + [name]).sorted()
  }

  /// The namespaces that this region replicates to another.
  package func replicatedNamespaces() async throws -> [NamespaceName] {
    var replicated: [NamespaceName] = []
    for tenant in try await get(AdminPath.pulsar(["tenants"]), as: [String].self) {
      for text in try await find(AdminPath.pulsar(["namespaces", tenant])) ?? [String]() {
        let namespace = try NamespaceName(text)
        if try await regions(of: namespace)?.count ?? 0 > 1 { replicated.append(namespace) }
      }
    }
    return replicated
  }

  /// The admin URL in this region's record of another one.
  package func adminURL(of other: String) async throws -> String? {
    let record: ClusterData? = try await find(AdminPath.pulsar(["clusters", other]))
    return [record?.serviceUrlTls, record?.serviceUrl].compactMap { $0 }.first { !$0.isEmpty }
  }

  /// The change that turns `replicateSubscriptions` off; nil if it is off already.
  package func stoppingSubscriptions(of namespace: NamespaceName) async throws -> RegionChange? {
    let policies: NamespacePolicies? = try await find(AdminPath.namespace(namespace))
    guard policies?.replicateSubscriptions == true else { return nil }
    let path = AdminPath.namespace(namespace, "replicateSubscriptions")
    return try RegionChange(name, "turned off replicateSubscriptions of \(namespace)", "DELETE", path)
  }

  /// The change that turns policy sync of a namespace off with `others`; nil if it is off already.
  package func stoppingSync(of namespace: NamespaceName, with others: [String]) async throws -> RegionChange? {
    guard let report: PolicySyncReport = try await find(AdminPath.sync(namespace)),
      report.regions.contains(where: others.contains)
    else { return nil }
    let (rest, path) = (report.regions.filter { !others.contains($0) }, AdminPath.sync(namespace))
    guard rest.count > 1 else { return try RegionChange(name, "stopped policy sync of \(namespace)", "DELETE", path) }
    let summary = "changed policy sync of \(namespace) to \(rest.joined(separator: ", "))"
    return try RegionChange(name, summary, "PUT", path, PolicySyncRequest(regions: rest))
  }
}
