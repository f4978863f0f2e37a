import Catalog
import Failover
import MeshHealth

/// What a rebuilt region still lacks, according to the other regions. The mesh file only adds what they cannot know.
package struct RebuildPlan: OperationPlan {
  package struct Namespace: Sendable {
    package let name: NamespaceName
    /// Nil if the region has its messages.
    package var refill: RefillRequest?
    /// Whether its policies in the region are only those that a refill has copied.
    var isNew: Bool = false
    var hasElections: Bool = false
    package var activeRegion: String?
    /// Whether the old region can have acknowledged messages that it never replicated.
    package var mayHaveLostMessages: Bool = false
    /// The policies that the file sets for this region alone.
    var overrides: [String] = []
  }

  package let region: RegionClient
  package let survivors: [RegionClient]
  package let isClosed: Bool
  /// Whether the other regions know it by another CA. Applications then do not trust it either.
  package private(set) var hasNewAuthority: Bool = false
  package private(set) var namespaces: [Namespace] = []
  package private(set) var findings: [Finding] = []
  let links: ApplyPlan

  package var steps: [String] {
    let refills: [String] = namespaces.filter { $0.refill != nil }.map {
      "refill \($0.name) under the regional policies of the file, and compare it"
        + ($0.overrides.isEmpty ? "" : " (overrides: \($0.overrides.joined(separator: ", ")))")
    }
    let votes: [String] = namespaces.filter(\.hasElections).map { "restore or check the vote on \($0.name)" }
    return links.steps + refills + votes + (isClosed && !hasNewAuthority ? ["open \(region.name) to clients"] : [])
  }

  /// - Parameter absent: the regions that are lost or left out.
  init(
    of region: RegionClient, survivors: [RegionClient], _ spec: MeshSpec, absent: (lost: [String], omitted: [String]),
    links: () async throws -> ApplyPlan
  ) async throws {
    let closure: RegionClosure = try await region.find(RegionOpening.path) ?? RegionClosure(isClosed: false)
    var states: [FailoverState] = []
    for survivor in survivors {
      let listed: [FailoverState] = try await survivor.find(AdminPath.meridian(["failover"])) ?? []
      states += listed
    }
    self.links = try await links()
    (self.region, self.survivors, isClosed) = (region, survivors, closure.isClosed)
    try await compareAuthorities()
    let shared: [NamespaceName] = try RegionClosure(isClosed: false).missingNamespaces(of: region.name, among: states)
      .map { try NamespaceName($0) }
    let byName: [String: [FailoverState]] = Dictionary(grouping: states, by: \.namespace)
    let declared: [NamespaceName: MeshSpec.Namespace] = Dictionary(spec.namespaces.map { ($0.name, $0) }) { $1 }
    let listed: Set<NamespaceName> = Set(shared)
    for name in listed.union(declared.filter { $1.copy(in: region.name) != nil }.keys).sorted() {
      var request: RefillRequest = RefillRequest(name)
      request.extraSources = try await receivers(of: declared[name])
      guard listed.contains(name) || !request.extraSources.isEmpty else {
        try await reportIfMissing(name)
        continue
      }
      let known: [FailoverState] = byName["\(name)"] ?? []
      let others: Set<String> = Set(known.flatMap(\.destinations))
      (request.lost, request.omitted) = (absent.lost.filter(others.contains), absent.omitted.filter(others.contains))
      request.omitted += Set(known.flatMap(\.pulsarClusters)).subtracting(request.omitted).sorted()
      var planned: Namespace = try await namespace(request, known, closure)
      let overrides: [String] = declared[name]?.copy(in: region.name)?.overrides ?? []
      planned.overrides = overrides.sorted().map { NamespaceSetting($0).label(in: name) }
      namespaces.append(planned)
    }
  }

  /// Says where the file is out of date, because the region then does not get the file's value.
  mutating func compareSurvivors(with policies: RegionalPolicies) async throws {
    let names: [NamespaceName] = namespaces.filter { $0.isNew && policies.declared($0.name) != nil }.map(\.name)
    var lines: [String] = []
    for survivor in survivors where !names.isEmpty {
      let snapshot: RegionSnapshot = try await RegionSnapshot(
        reading: survivor, detailed: Set(names), evenIfClosed: true)
      for name in names { lines += try policies.differences(of: name, in: snapshot) }
    }
    guard !lines.isEmpty else { return }
    findings.append(
      Finding(
        .operation, .warning,
        "the other regions differ from the file, and \(region.name) follows them, apart from its overrides and regional settings",
        items: lines.distinctNames,
        remedy: "The rebuild does not make these changes. If the file is right, apply it afterwards."))
  }

  private mutating func compareAuthorities() async throws {
    guard let own: RegionTrust = try await region.find(AdminPath.meridian(["trust"])) else { return }
    for survivor in survivors where !hasNewAuthority {
      let peers: [String: PeerRegion] = try await survivor.find(AdminPath.meridian(["peers"])) ?? [:]
      let known: [String] = peers[region.name]?.authorities.map(\.fingerprint) ?? []
      hasNewAuthority = !known.isEmpty && !own.inUse.allSatisfy(known.contains)
    }
    guard hasNewAuthority else { return }
    findings.append(
      Finding(
        .operation, .warning, "\(region.name) has a new CA, so applications cannot follow a failover to it yet",
        remedy: "After the refill, give them and HAProxy the trust file from `meridian failover client-config`."))
  }

  private func namespace(_ request: RefillRequest, _ known: [FailoverState], _ closure: RegionClosure) async throws
    -> Namespace
  {
    var (namespace, survey): (Namespace, FailoverSurvey) = (Namespace(name: request.namespace), FailoverSurvey())
    for state in known { survey.states[state.region] = state }
    namespace.activeRegion = survey.electedRegion ?? survey.home.region
    namespace.hasElections =
      survey.auto.map { $0.policy.mode != .off && $0.policy.regions.contains(region.name) } == true
    let own: RefillState = try await region.refillState(of: namespace.name, to: region.name)
    namespace.isNew = isClosed || !own.hasNamespace
    let takeover: NamespaceHome.Takeover? = survey.home.takeover
    let isLossless: Bool = takeover?.losslessIn != nil && takeover?.isAfterRestart != true
    namespace.mayHaveLostMessages =
      survey.home.region == nil || takeover?.regions.contains(region.name) == true && !isLossless
    // Only a closed region remembers its refills. An open one may have got its namespaces without their history.
    if isClosed, closure.refilled.contains("\(namespace.name)"), own.hasNamespace, own.order?.region != region.name {
      let state: FailoverState = try await region.get(AdminPath.failover(namespace.name))
      if state.copy?.isInDoubt != true { return namespace }
    }
    guard ![namespace.activeRegion, survey.home.region, survey.home.transition?.to].contains(region.name) else {
      let eligible: String? = survey.auto?.eligibleStandbys.first { survey.states[$0] != nil }
      let heir: String = eligible ?? known.first?.region ?? "REGION"
      let isAlone: Bool = survey.states[heir]?.auto.map { $0.needsLease && $0.silentVoters.count > 1 } == true
      throw MeshError(lines: [
        "\(region.name) is still the active region of \(namespace.name), so nothing was changed",
        "If it has lost its data, first move the namespace: meridian failover run \(namespace.name) --to \(heir) --force"
          + (isAlone ? " --without-majority" : ""),
      ])
    }
    namespace.refill = request
    return namespace
  }

  /// The survivors of one-way replication do not list the region that sent to them.
  private func receivers(of declared: MeshSpec.Namespace?) async throws -> [String] {
    guard let declared, let own = declared.copy(in: region.name) else { return [] }
    var names: [String] = []
    for survivor in survivors
    where own.destinations.contains(survivor.name)
      && declared.copy(in: survivor.name)?.destinations.contains(region.name) == false
    {
      if try await survivor.regions(of: declared.name) != nil { names.append(survivor.name) }
    }
    return names
  }

  private mutating func reportIfMissing(_ name: NamespaceName) async throws {
    guard try await region.regions(of: name) == nil else { return }
    findings.append(
      Finding(
        .operation, .warning,
        "the file has \(name) in \(region.name), but no other region replicates it there, so it is left out",
        remedy: "If it is still wanted, restore it from a backup or refill it afterwards, and apply the file."))
  }
}
