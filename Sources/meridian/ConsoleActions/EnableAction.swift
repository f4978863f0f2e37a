import Admin
import Catalog
import ClientCommands
import MeshHealth
import MeshOperations

/// `meridian replication enable` in the console.
struct EnableAction: Sendable {
  let request: ConsoleAction.Enable
  let regions: ActionRegions

  func prepare(_ plan: inout ActionPlan) async throws {
    let minutes: Int64? = try request.retention.map { try RetentionArgument.minutes($0) }
    var admins: [RegionAdmin] = []
    for answer in await request.regions.results({ try await regions.admin(of: $0) }) {
      do { admins.append(try answer.get()) } catch { plan.add(.blocker, ["\(error)"]) }
    }
    if let present = try await admins.first(where: { $0.name == regions.localName })?.regions(of: request.namespace) {
      plan.add(.info, ["Now: \(request.namespace) is in \(present.joined(separator: ", "))."])
    }
    guard plan.whyNot == nil else { return }
    let run: EnableRun = try await EnableRun(
      request.namespace, in: admins, from: request.from, retention: minutes.map { ($0, nil) },
      subscriptions: request.subscriptions)
    let changes: [RegionChange] = run.plan.changes
    // These addresses depend on where each region is reached from, and a broker sees other ones than its operator.
    let joining: [String] = Set(changes.filter(\.writesClusterRecord).map(\.region)).sorted()
    guard joining.isEmpty else {
      throw CommandFailure(
        "This would add or change links in \(joining.joined(separator: ", ")), which the console does not do. "
          + "Run the command instead.")
    }
    plan.steps = changes.filter(changes.shows).map { "\($0.region): \($0.summary)" } + ["Wait until the links are up"]
    plan.add(.warning, run.notices)
    plan.perform { progress in
      try await run.apply { change in
        if changes.shows(change) { progress(["\(change.region): \(change.summary)"]) }
      }
      progress(["Waiting for the links"])
      return try await run.awaitLinks() + run.retentionNotes()
    }
  }
}
