import Catalog
import MeshHealth
import MeshOperations

/// `meridian replication enable` in the console.
struct EnableAction: Sendable {
  let request: ConsoleAction.Enable
  let regions: ActionRegions

  func prepare(_ plan: inout ActionPlan) async throws {
    let minutes: Int64? = try request.retention.map { try RetentionPolicies.minutes(reading: $0) }
    var admins: [RegionClient] = []
    for answer in await request.regions.results({ try await regions.admin(of: $0) }) {
      do { admins.append(try answer.get()) } catch { plan.add(.blocker, ["\(error)"]) }
    }
    if let present = try await admins.first(where: { $0.name == regions.localName })?.regions(of: request.namespace) {
      plan.add(.info, ["Now: \(request.namespace) is in \(present.joined(separator: ", "))."])
    }
    guard plan.whyNot == nil else { return }
    var operation: EnableOperation = EnableOperation(request.namespace, in: admins)
    (operation.chosen, operation.subscriptions) = (request.from, request.subscriptions)
    operation.retention = minutes.map { ($0, nil) }
    let enabling: EnableOperation.Plan = try await operation.plan()
    // These addresses depend on where each region is reached from, and a broker sees other ones than its operator.
    let joining: [String] = Set(enabling.changes.filter(\.writesClusterRecord).map(\.region)).sorted()
    guard joining.isEmpty else {
      throw MeshError(
        "This would add or change links in \(joining.joined(separator: ", ")), which the console does not do. "
          + "Run the command instead.")
    }
    plan.steps = enabling.steps
    plan.add(.warning, operation.notices(of: enabling))
    plan.perform { [operation] progress in
      let outcome: EnableOperation.Outcome = try await operation.run(enabling) { event in
        switch event {
        case .applied(let line), .note(let line): progress([line])
        case .awaitingLinks: progress(["Waiting for the links"])
        }
      }
      return outcome.lines + outcome.notes.map { "Note: \($0)" }
    }
  }
}
