import AdminAPI
import Catalog
import MeshHealth

/// Makes regions match a mesh file. Each plan starts from what the regions have, so an interrupted run can be repeated.
package struct ApplyOperation: MeshOperation {
  /// Whether to remove what the file lacks. Nothing is removed while a region does not answer.
  package var prunes: Bool = false
  /// False if the caller has connected the regions itself.
  package var joins: Bool = true

  private let spec: MeshSpec
  private let members: MeshMembers

  package init(_ spec: MeshSpec, in members: MeshMembers) { (self.spec, self.members) = (spec, members) }

  package func plan() async throws -> ApplyPlan {
    let declared: Set<NamespaceName> = Set(spec.namespaces.map(\.name))
    let results: [Result<RegionSnapshot, any Error>] = await members.clients.results {
      try await RegionSnapshot(reading: $0, detailed: declared)
    }
    var (regions, failures): ([String: RegionSnapshot], [String: String]) = ([:], members.failures)
    for (client, result) in zip(members.clients, results) {
      do { regions[client.name] = try result.get() } catch { failures[client.name] = "\(error)" }
    }
    var plan: ApplyPlan = ApplyPlan(prunes: prunes && failures.isEmpty)
    plan.unreachable = failures.sorted { $0.key < $1.key }.map(\.value)
    if prunes, !plan.prunes { plan.report(.notice, "nothing is removed until all regions answer") }
    try MeshDiff(spec: spec, regions: regions).addSteps(to: &plan)
    guard joins, !plan.hasProblems else { return plan }
    let links: [MeshSpec.Link] = spec.links.filter { regions[$0.one] != nil && regions[$0.other] != nil }
    let surveys: [Result<LinkSurvey, any Error>] = await links.results { link in
      try await LinkSurvey(
        [members.client(link.one), members.client(link.other)], declared: spec.members)
    }
    for (link, survey) in zip(links, surveys) {
      do { add(try survey.get(), for: link, to: &plan) } catch {
        plan.report(.critical, "\(link.one) and \(link.other) cannot be joined", items: ["\(error)"])
      }
    }
    return plan
  }

  /// Reports the lines of each step when it is done, and stops at the first step that fails.
  package func run(_ plan: ApplyPlan, progress: @escaping @Sendable (SetupProgress) -> Void) async throws {
    guard !plan.hasProblems else {
      throw MeshError(lines: plan.findings.filter { $0.severity == .critical }.flatMap(\.lines))
    }
    for step in plan.work {
      do { try await perform(step.action, progress) } catch {
        let reasons: [String] = (error as? MeshError)?.lines ?? ["\(error)"]
        throw MeshError(lines: ["this step failed: \(step.lines.first ?? "")"] + reasons)
      }
      for line in step.lines { progress(.applied(line)) }
    }
  }

  private func add(_ survey: LinkSurvey, for link: MeshSpec.Link, to plan: inout ApplyPlan) {
    guard let join = survey.join else { return plan.unreachable += survey.faults }
    let details: [String] = (join.authorityLines + join.steps).map { "  \($0)" }
    plan.add(.links, ["join \(link.one) and \(link.other)"] + details, .join(link.one, link.other, join))
  }

  private func perform(_ action: ApplyPlan.Action, _ progress: (SetupProgress) -> Void) async throws {
    switch action {
    case .request(let change): try await members.client(change.region).send(change)
    case .join(let one, let other, let join):
      let pair: [RegionClient] = try [members.client(one), members.client(other)]
      try await pair.apply(join.linkChanges) { _ in }
      try Self.require(await RegionJoiner(regions: pair, namespaces: []).checkLinks(withNamespaces: false))
    case .admit(let namespace, let sender, let name):
      let region: RegionClient = try members.client(name)
      let peers: [String: PeerRegion] = try await region.get(AdminPath.meridian(["peers"]))
      guard var peer = peers[sender] else { throw MeshError("\(name) is not joined with \(sender)") }
      if !peer.namespaces.contains("\(namespace)") { peer.namespaces.append("\(namespace)") }
      try await region.send(RegionChange(name, "", "PUT", AdminPath.meridian(["peers", sender]), peer))
    case .sync(let namespace, let name, let regions, let shared):
      let region: RegionClient = try members.client(name)
      var request: PolicySyncRequest = PolicySyncRequest(regions: regions)
      if !shared.isEmpty {
        // Otherwise the region would offer the others the value that it had when the override began.
        var report: PolicySyncReport = try await region.get(AdminPath.sync(namespace))
        for (key, value) in shared { report.values[key] = value == .null ? nil : value }
        request.values = report.values
      }
      try await region.send(RegionChange(name, "", "PUT", AdminPath.sync(namespace), request))
    case .awaitLinks(let namespace, let directions):
      progress(.awaitingLinks)
      var joiner: RegionJoiner = RegionJoiner(regions: members.clients, namespaces: [namespace])
      joiner.directions = directions
      try Self.require(await joiner.checkLinks(withNamespaces: true))
      try Self.require(await joiner.awaitLinks())
    case .leave(let namespace, let others):
      let regions: [RegionClient] = try others.keys.sorted().map(members.client)
      let leave: LeavePlan = try await LeavePlan(
        reading: regions, others: { others[$0] ?? [] }, namespaces: namespace.map { [$0] } ?? [])
      try await regions.apply(leave.changes) { _ in }
      for note in leave.notes { progress(.note(note)) }
    case .elections(let namespace, let regions, let setup):
      try await setup.apply(to: namespace, in: members.regionSet(regions)) {
        progress(.note("\(namespace): \($0.text)"))
      }
    }
  }

  private static func require(_ faults: [String]) throws(MeshError) {
    guard !faults.isEmpty else { return }
    throw MeshError(lines: faults + ["To connect to a region at another address, give it a `linkUrl` in the file."])
  }
}
