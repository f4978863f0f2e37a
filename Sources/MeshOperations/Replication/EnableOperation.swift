import AdminAPI
import Bytes
import Catalog
import Failover
import JSONCoding
import MeshHealth

/// Replicates a namespace: what joining does for it, with policy sync from one region's values.
package struct EnableOperation: MeshOperation {
  package struct Plan: OperationPlan {
    /// The region whose policies all get; nil if the namespace is new everywhere.
    package let source: String?
    /// The keys that get another value in some region.
    package let differences: [PolicyComparison.Difference]
    package let join: JoinPlan
    package let changes: [RegionChange]
    /// Nil without relays.
    package let relay: RelayTopology?
    package let findings: [Finding]

    package var steps: [String] { changes.steps + ["Wait until the links are up"] }
  }

  package struct Outcome: Sendable {
    package let lines: [String]
    /// One for each region that retains nothing of the namespace.
    package let notes: [String]
  }

  private static let retentionKey: String = PolicyTable.shared.retentionPolicies.facts.namespace?.syncName ?? ""

  private static let subscriptionsKey: String =
    PolicyTable.shared.replicateSubscriptions.facts.namespace?.syncName ?? ""

  /// The cluster name of the region whose values win. Without it, the regions must agree.
  package var chosen: String?
  /// The retention for all regions. Without a size, the source's limit stays, or there is none.
  package var retention: (minutes: Int64, mebibytes: Int64?)?
  /// Whether to turn on `replicateSubscriptions`. False keeps the source's value.
  package var subscriptions: Bool = false
  /// Whether to turn on relays. False keeps them if they are on.
  package var relays: Bool = false
  /// Whether the regions accept each other's application credentials. False keeps what is shared.
  package var sharesCredentials: Bool = false
  /// Whether to stop accepting the keys that rebuilt regions have lost.
  package var forgetsLostKeys: Bool = false
  /// Where new regions start; nil keeps the source's policies.
  package var startPoint: ReplicationStartPoint?
  /// For the table of policies that differ.
  package var layout: TableLayout = TableLayout()

  private let regions: [RegionClient]
  private let namespace: NamespaceName

  package init(_ namespace: NamespaceName, in regions: [RegionClient]) {
    (self.namespace, self.regions) = (namespace, regions)
  }

  package func plan() async throws -> Plan {
    try RegionClient.requireDistinct(regions)
    let startAt: StartPointChange? = startPoint.map { StartPointChange(point: $0, namespace: namespace) }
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
    let global: GlobalPolicyComparison = try await GlobalPolicyComparison.read(
      namespace, in: regions.filter { !unsynced.contains($0.name) })
    let compared: [(region: String, report: PolicySyncReport)] = reports.map {
      (region: $0.region, report: global.added(to: $0.report, of: $0.region))
    }
    let comparison = PolicyComparison(
      compared, ignoring: retention == nil ? nil : Self.retentionKey, subscriptions ? Self.subscriptionsKey : nil,
      startAt?.positionKey, startAt?.timeKey)
    guard chosen != nil || comparison.conflicts.isEmpty else {
      let remedy: String = "Nothing was changed. Add --from REGION to give all regions the values of that region."
      throw MeshError(
        lines: ["the regions have different policies for \(namespace)"] + comparison.conflicts.lines(layout) + [remedy])
    }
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
    var changes = join.changes.filter { !startsSending($0) } + sync + join.changes.filter(startsSending)
    // They go first, because the link carries global policies as soon as it is admitted.
    if let source { changes.insert(contentsOf: try global.changes(copying: source, in: namespace), at: 0) }
    if sharesCredentials {
      let sharing: SharingPlan = try await SharingPlan(
        enabling: namespace, reading: regions, forgetsLost: forgetsLostKeys)
      changes += sharing.changes
      notes += sharing.notes
    }
    try await shareAddress(among: regions.filter { !unsynced.contains($0.name) }, changes: &changes, notes: &notes)
    notes += try await voidOutputNotes(known: reports.first?.region)
    let warnings: [Finding] = try await KeyOrderWarning.findings(
      joining: regions.filter { !unsynced.contains($0.name) }, in: [namespace])
    return Plan(
      source: source, differences: comparison.differences, join: join, changes: changes, relay: relay,
      findings: notes.map { Finding(.operation, .notice, $0) } + join.warnings + warnings)
  }

  /// Regions that have different addresses are left to `meridian failover run`.
  private func shareAddress(among members: [RegionClient], changes: inout [RegionChange], notes: inout [String])
    async throws
  {
    var stored: [String: SharedAddress] = [:]
    for region in members {
      let state: FailoverState? = try await region.find(AdminPath.failover(namespace))
      stored[region.name] = state?.sharedAddress
    }
    guard let address = stored.values.first, Set(stored.values).count == 1 else { return }
    for region in members where stored[region.name] == nil {
      try await region.adopt(address, of: namespace, changes: &changes, notes: &notes)
    }
  }

  /// Each origin sends a new region what it has committed itself. Only a refill asks for the active region's verdicts.
  private func voidOutputNotes(known: String?) async throws -> [String] {
    guard let member = regions.first(where: { $0.name == known }),
      let state: FailoverState = try await member.find(AdminPath.failover(namespace)), state.mayHaveVoidOutput == true
    else { return [] }
    return regions.map(\.name).filter { $0 != member.name && !state.destinations.contains($0) }.map {
      "\($0) would show the transactions that an earlier failover made void. If `meridian failover divergence \(namespace)` "
        + "lists any, run `meridian replication refill TOPIC --region \($0) --replace` for each of their topics."
    }
  }

  /// What the operator should read before the changes.
  package func notices(of plan: Plan) -> [String] {
    var lines: [String] = plan.join.linkChanges.contains(where: plan.changes.shows) ? plan.join.authorityLines : []
    if let source = plan.source, !plan.differences.isEmpty {
      lines.append("All regions get the values of \(source):")
      lines += plan.differences.lines(layout.indented(by: 2)).map { "  \($0)" }
    }
    return lines + plan.findings.map { ($0.severity == .warning ? "Warning: " : "Note: ") + $0.text }
  }

  package func run(_ plan: Plan, progress: @escaping @Sendable (SetupProgress) -> Void) async throws -> Outcome {
    for change in plan.changes {
      do {
        try await regions.apply([change]) { if plan.changes.shows($0) { progress(.applied($0.line)) } }
      } catch let error as MeshError where error.isConflict {
        // Another command may have created it meanwhile. Any other conflict occurs again.
        let rest: [RegionChange] = try await self.plan().changes.filter {
          $0.region == change.region && $0.path == change.path
        }
        try await regions.apply(rest) { progress(.applied($0.line)) }
      } catch let error as MeshError where error.isUnsupported && change.path == AdminPath.topicPolicies(namespace) {
        throw MeshError(
          "region \(change.region) runs an earlier release and cannot replace its global topic policies. "
            + "Upgrade it, or make them equal with `meridian topics ... --global`. Then repeat this command")
      }
    }
    progress(.awaitingLinks)
    let joiner: RegionJoiner = RegionJoiner(regions: regions, namespaces: [namespace], relay: plan.relay)
    var faults: [String] = try await joiner.checkLinks(withNamespaces: true)
    if faults.isEmpty { faults = try await joiner.awaitLinks() }
    guard faults.isEmpty else {
      let remedy: String =
        "The changes were kept. Replication starts when the links are up; `meridian join` sets their addresses."
      throw MeshError(lines: faults + [remedy])
    }
    var lines: [String] = [
      "\(namespace) is replicated between \(regions.map(\.name).joined(separator: ", ")), with policy sync."
    ]
    if let relay = plan.relay { lines.append("Relays are on, over these links: \(relay.linkList).") }
    if subscriptions {
      lines.append("All of its durable subscriptions are replicated; `meridian lag --subs` shows their state.")
    }
    if sharesCredentials {
      lines.append(
        "Application credentials are shared. For client settings, run: meridian failover client-config \(namespace)")
    }
    let notes: [String] = await joiner.retentionNotices().map(\.description)
    return Outcome(lines: lines, notes: notes)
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

extension RegionClient {
  /// Policy sync came with the same release as this route.
  func supportsPolicySync() async throws -> Bool {
    let peers: JSONValue? = try await find(AdminPath.meridian(["peers"]))
    return peers != nil
  }

  /// A region reports on its subscriptions only if all of its brokers can replicate them.
  fileprivate func requireReplicatedSubscriptions() async throws {
    let reports: MeshReports? = try await find(AdminPath.meridian(["mesh", "reports"]))
    guard reports?.local.subscriptions != nil else {
      throw MeshError("region \(name) runs an earlier release and cannot replicate subscriptions. Upgrade it first")
    }
    struct Member: Decodable {
      let name: String
      let settings: [String: String]?
    }
    let key: String = "enableReplicatedSubscriptions"
    let members: [Member]? = try await find(AdminPath.meridian(["brokers"]))
    let disabled: [String] = (members ?? []).filter { $0.settings?[key] == "false" }.map { $0.name.printable }
    // A standalone region publishes no settings in its list of brokers.
    let own: [String: String] = try await settings()
    guard !disabled.isEmpty || own[key] == "false" else { return }
    let brokers: String = disabled.isEmpty ? "its brokers" : disabled.joined(separator: ", ")
    throw MeshError(
      "region \(name) has \(key)=false, so --subscriptions would not apply there. Set it to true on \(brokers) first")
  }

  /// Nil if the region lacks the namespace, or has no policy sync.
  func policySync(of namespace: NamespaceName) async throws -> PolicySyncReport? {
    try await find(AdminPath.sync(namespace), query: ["topics": "true"])
  }
}
