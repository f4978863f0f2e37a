import AdminAPI
import AdminClient
import Catalog
import MeshOperations
import Statistics

/// `meridian replication pause` and `resume` in the console.
struct PauseAction: Sendable {
  private let scope: ReplicationPause.Scope
  private let region: String
  private let client: AdminClient

  init(_ scope: ReplicationPause.Scope, in region: String, _ regions: ActionRegions) async throws {
    (self.scope, self.region) = (scope, region)
    client = try await regions.admin(of: region).client
  }

  func preparePause(_ plan: inout ActionPlan, reason: String?, isForced: Bool) async throws {
    let options: [String: String] = ["reason": reason ?? "", "force": "\(isForced)"]
    plan.steps = ["Stop replication \(scope) in \(region)", "Keep the messages in the backlog until it is resumed"]
    do {
      let preview: PauseOutcome = try await send("GET", "/preview", options)
      for warning in preview.warnings { plan.add(.warning, [warning]) }
      for pause in (preview.changed ? [] : [preview.pause].compactMap { $0 }) + preview.others {
        plan.add(.info, ["Already paused: \(pause.summary)."])
      }
    } catch let error as AdminClientError where error.code == .routeNotFound {
      plan.add(.warning, ["Region \(region) runs an earlier release, and checks the pause only when it is applied."])
    }
    if scope.topic?.isPersistent != true { plan.add(.info, [PauseOutcome.nonPersistentNotice]) }
    plan.perform { _ in
      let outcome: PauseOutcome = try await send("POST", "", options)
      return outcome.pauseLines + outcome.warnings.map { "Warning: \($0)" }
    }
  }

  func prepareResume(_ plan: inout ActionPlan) async throws {
    plan.steps = ["Remove the pause on replication \(scope) in \(region)", "Send the backlog"]
    let all: ReplicationPauses = try await client.get(ReplicationPauses.route)
    if let pause = all.pauses.first(where: { $0.scope == scope }) {
      plan.add(.info, ["Now: \(pause.summary)."])
    } else {
      plan.add(.blocker, ["Nothing to resume: no pause in \(region) has exactly this name and destination."])
    }
    for other in all.pauses where other.scope != scope && other.scope.overlaps(scope) {
      plan.add(.warning, ["Another pause stays: \(other.summary).", other.remedy(in: region)])
    }
    plan.perform { _ in
      let outcome: PauseOutcome = try await send("DELETE", "", [:])
      guard outcome.changed || outcome.others.isEmpty else { throw MeshError(lines: outcome.resumeLines) }
      return outcome.resumeLines
    }
  }

  private func send(_ method: String, _ suffix: String, _ options: [String: String]) async throws -> PauseOutcome {
    var query: [String: String] = options
    query["namespace"] = scope.namespace?.description
    query["topic"] = scope.topic?.description
    query["to"] = scope.to
    let body: [UInt8] = try await client.send(method, ReplicationPauses.route + suffix, query: query).body
    return try PolicyJSON.decode(PauseOutcome.self, from: body, what: "answer")
  }
}
