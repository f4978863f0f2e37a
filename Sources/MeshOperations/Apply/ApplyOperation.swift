import Catalog
import EventLoops
import Failover
import MeshHealth

/// Makes regions match a mesh file. Each plan starts from what the regions have, so an interrupted run can be repeated.
package struct ApplyOperation: MeshOperation {
  /// Whether to remove what the file lacks. Nothing is removed while a region does not answer.
  package var prunes: Bool = false
  package var purpose: ApplyPurpose = .apply
  /// Whether to end a replication whose backlog has not arrived in time.
  package var allowsLoss: Bool = false
  package var backlogTimeout: TimeAmount = .seconds(BacklogWait.limitSeconds)

  private let spec: MeshSpec
  private let members: MeshMembers

  package init(_ spec: MeshSpec, in members: MeshMembers) { (self.spec, self.members) = (spec, members) }

  package func plan() async throws -> ApplyPlan {
    let declared: Set<NamespaceName> = Set(spec.namespaces.map(\.name))
    let results: [Result<RegionSnapshot, any Error>] = await members.clients.results { [purpose] in
      try await RegionSnapshot(reading: $0, detailed: declared, evenIfClosed: [.localMesh, .rebuild].contains(purpose))
    }
    var (regions, failures): ([String: RegionSnapshot], [String: String]) = ([:], members.failures)
    for (client, result) in zip(members.clients, results) {
      do { regions[client.name] = try result.get() } catch { failures[client.name] = "\(error)" }
    }
    let needsAddresses: Bool = spec.namespaces.contains { wanted in
      wanted.address?.address != nil || regions.values.contains { $0.namespaces[wanted.name]?.sharedAddress != nil }
    }
    for client in members.clients where needsAddresses && regions[client.name]?.isWitness == false {
      do {
        let inventory: AddressInventory = try await client.addressInventory()
        regions[client.name]?.addresses = inventory
      } catch {
        regions[client.name] = nil
        failures[client.name] = "\(error)"
      }
    }
    var plan: ApplyPlan = ApplyPlan(prunes: prunes && failures.isEmpty, purpose: purpose)
    plan.unreachable = failures.sorted { $0.key < $1.key }.map(\.value)
    if prunes, !plan.prunes { plan.report(.notice, "nothing is removed until all regions answer and are open") }
    try MeshDiff(spec: spec, regions: regions).addSteps(to: &plan)
    guard purpose != .localMesh, !plan.refused.includesMesh else { return plan }
    do {
      let answering: [RegionClient] = members.clients.filter { regions[$0.name] != nil }
      for change in try await RevocationCopies.changes(among: answering) { plan.add(.links, change) }
    } catch {
      plan.report(.critical, "token revocations cannot be copied", items: (error as? MeshError)?.lines ?? ["\(error)"])
    }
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

  /// Reports the lines of each step when it is done. It throws the plan's problems and the failed steps at the end.
  package func run(_ plan: ApplyPlan, progress: @escaping @Sendable (SetupProgress) -> Void) async throws {
    var run: ApplyRun = ApplyRun(plan, in: members, allowsLoss: allowsLoss, backlogTimeout: backlogTimeout)
    let errors: [String] =
      await run.finish(progress) + plan.findings.filter { $0.severity == .critical }.flatMap(\.lines)
    guard errors.isEmpty else { throw MeshError(lines: errors) }
  }

  private func add(_ survey: LinkSurvey, for link: MeshSpec.Link, to plan: inout ApplyPlan) {
    guard let join = survey.join else { return plan.unreachable += survey.faults }
    let details: [String] = (join.authorityLines + join.steps).map { "  \($0)" }
    plan.add(.links, ["join \(link.one) and \(link.other)"] + details, .join(link.one, link.other, join))
  }
}
