import AdminAPI
import Bytes
import Catalog
import JSONCoding
import MeshHealth

/// Plans `meridian replication enable`: what `join` does for the namespace, with policy sync from one region's values.
package struct ReplicationEnabler: Sendable {
  /// The regions have different values, and the operator has not said whose to use.
  package struct Conflict: Error {
    package let differences: [PolicyComparison.Difference]
  }

  package struct Plan: Sendable {
    /// The region whose policies all get; nil if the namespace is new everywhere.
    package let source: String?
    /// The keys that get another value in some region.
    package let differences: [PolicyComparison.Difference]
    package let join: JoinPlan
    package let changes: [RegionChange]
    /// Nil without relays.
    package let relay: RelayTopology?
    /// Sentences for the operator.
    package let notes: [String]
  }

  private static let retentionKey: String = PolicyTable.shared.retentionPolicies.facts.namespace?.syncName ?? ""

  private static let subscriptionsKey: String =
    PolicyTable.shared.replicateSubscriptions.facts.namespace?.syncName ?? ""

  private let regions: [RegionAdmin]
  private let namespace: NamespaceName
  private let startAt: StartPointChange?

  /// - Parameter startAt: where new regions start; nil keeps the source's policies.
  package init(regions: [RegionAdmin], namespace: NamespaceName, startAt: ReplicationStartPoint? = nil) {
    (self.regions, self.namespace) = (regions, namespace)
    self.startAt = startAt.map { StartPointChange(point: $0, namespace: namespace) }
  }

  /// Reads the regions and changes nothing.
  ///
  /// - Parameters:
  ///   - chosen: the cluster name of the region whose values win.
  ///   - retention: the retention for all regions. Without a size, the source's limit stays, or there is none.
  ///   - subscriptions: whether to turn on `replicateSubscriptions`. False keeps the source's value.
  ///   - relays: whether to turn on relays. False keeps them if they are on.
  /// - Throws: ``Conflict`` or ``MeshError``.
  package func plan(
    from chosen: String?, retention: (minutes: Int64, mebibytes: Int64?)?, subscriptions: Bool = false,
    relays: Bool = false
  )
    async throws -> Plan
  {
    let relay: RelayTopology? = try await RelaySurvey(of: namespace, in: regions, isRequested: relays)?.topology()
    var (unsynced, notes): (Set<String>, [String]) = ([], [])
    for region in regions where relay?.contains(region.name) == false {
      if try await !region.supportsPolicySync() { unsynced.insert(region.name) }
      notes.append(
        "\(region.name) runs an earlier release or Apache Pulsar. It is left out of the relays, and uses only its direct links."
          + (unsynced.contains(region.name)
            ? " It cannot sync policies either, so set its retention and grants there." : ""))
    }
    if let chosen, unsynced.contains(chosen) {
      throw MeshError("region \(chosen) cannot sync policies, so --from cannot use it")
    }
    let reports = try await read(without: unsynced)
    if let chosen, !reports.contains(where: { $0.region == chosen }) {
      throw MeshError("namespace \(namespace) does not exist in \(chosen), so --from cannot use its policies")
    }
    if subscriptions, let region = reports.first(where: { $0.report.overrides.contains(Self.subscriptionsKey) })?.region
    {
      throw MeshError(
        """
        region \(region) overrides \(Self.subscriptionsKey), so --subscriptions would not apply there. Run in \(region): \
        meridian replication override \(namespace) \(Self.subscriptionsKey) --remove
        """)
    }
    for region in regions where subscriptions { try await region.requireReplicatedSubscriptions() }
    try await startAt?.requireEffect(in: regions, reports)
    let comparison = PolicyComparison(
      reports, ignoring: retention == nil ? nil : Self.retentionKey, subscriptions ? Self.subscriptionsKey : nil,
      startAt?.positionKey, startAt?.timeKey)
    guard chosen != nil || comparison.conflicts.isEmpty else { throw Conflict(differences: comparison.conflicts) }
    let source = chosen ?? comparison.naturalSource
    let start = reports.first { $0.region == source }?.report
    var values = start?.values ?? [:]
    if let retention { values[Self.retentionKey] = Self.retention(retention, replacing: values[Self.retentionKey]) }
    if subscriptions { values[Self.subscriptionsKey] = .bool(true) }
    startAt?.apply(to: &values)
    let request = PolicySyncRequest(
      regions: regions.map(\.name).filter { !unsynced.contains($0) }.sorted(), values: values,
      topics: (start?.topics ?? [:]).mapValues(\.values))

    // A region that lacks the namespace copies it from the first one that has it.
    let ordered = regions.filter { $0.name == source } + regions.filter { $0.name != source }
    let join = try await RegionJoiner(regions: ordered, namespaces: [namespace], relay: relay).plan(
      listener: nil, linkURLs: [:])
    let sync = try ordered.filter { !unsynced.contains($0.name) }.compactMap { region -> RegionChange? in
      let present = reports.first { $0.region == region.name }?.report
      if let present, Self.isDone(present, request) { return nil }
      let summary = "\(present?.regions.isEmpty == false ? "updated" : "started") policy sync of \(namespace)"
      return try RegionChange(region.name, summary, "PUT", AdminPath.sync(namespace), request)
    }
    // A destination gets its retention before the first message is sent to it.
    let startsSending = { (change: RegionChange) in change.path == AdminPath.namespace(namespace, "replication") }
    let changes = join.changes.filter { !startsSending($0) } + sync + join.changes.filter(startsSending)
    return Plan(
      source: source, differences: comparison.differences, join: join, changes: changes, relay: relay, notes: notes)
  }

  private func read(without unsynced: Set<String>) async throws -> [(region: String, report: PolicySyncReport)] {
    var reports: [(region: String, report: PolicySyncReport)] = []
    for region in regions where !unsynced.contains(region.name) {
      guard try await region.supportsPolicySync() else {
        throw MeshError(
          "region \(region.name) runs an earlier release or Apache Pulsar, and cannot sync policies. "
            + "Upgrade it, or replicate without policy sync: meridian join --namespace \(namespace)")
      }
      guard let report = try await region.policySync(of: namespace) else { continue }
      if let missing = report.regions.first(where: { name in !regions.contains { $0.name == name } }) {
        throw MeshError(
          """
          the policies of namespace \(namespace) are also synced with region \(missing). Add that region to \
          --regions, or remove it with `meridian replication disable \(namespace) --regions \(missing)`
          """)
      }
      reports.append((region.name, report))
    }
    return reports
  }

  private static func isDone(_ present: PolicySyncReport, _ request: PolicySyncRequest) -> Bool {
    present.regions.sorted() == request.regions && present.values == request.values
      && present.topics?.mapValues(\.values) == request.topics
  }

  private static func retention(_ wanted: (minutes: Int64, mebibytes: Int64?), replacing old: JSONValue?) -> JSONValue {
    var size = wanted.minutes == 0 ? 0 : Int64(-1)
    if wanted.minutes != 0, case .object(let fields) = old, case .integer(let limit) = fields["retentionSizeInMB"],
      limit > 0
    {
      size = limit
    }
    return .object([
      "retentionTimeInMinutes": .integer(wanted.minutes), "retentionSizeInMB": .integer(wanted.mebibytes ?? size),
    ])
  }
}

extension RegionAdmin {
  /// Policy sync came with the same release as this route.
  func supportsPolicySync() async throws -> Bool {
    let peers: JSONValue? = try await find(AdminPath.meridian(["peers"]))
    return peers != nil
  }

  /// A region reports on its subscriptions only if all of its brokers can replicate them.
  fileprivate func requireReplicatedSubscriptions() async throws {
    let reports: MeshReports? = try await find(AdminPath.meridian(["mesh", "reports"]))
    guard reports?.local.subscriptions == nil else { return }
    throw MeshError("region \(name) runs an earlier release and cannot replicate subscriptions. Upgrade it first")
  }

  /// Nil if the region lacks the namespace, or has no policy sync.
  func policySync(of namespace: NamespaceName) async throws -> PolicySyncReport? {
    try await find(AdminPath.sync(namespace), query: ["topics": "true"])
  }
}
