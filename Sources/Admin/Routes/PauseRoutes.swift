import Broker
import Catalog
import EventLoops
import Inputs
import Telemetry

/// `/meridian/v1/replication/pauses`. Only superusers change pauses, so a tenant cannot undo an operator's.
struct PauseRoutes {
  var services: AdminServices
  var logger: Logger

  func register(_ routes: inout RouteBuilder) {
    let path: String = "/meridian/v1/replication/pauses"
    routes.get(path, needs: .observe) { _ in try .json(await services.policies.storedPauses()) }
    routes.get("\(path)/preview", needs: .operate) { try .json(await pause($0, isPreview: true).outcome) }
    routes.post(path, needs: .operate) { request in
      let (outcome, scope) = try await pause(request, isPreview: false)
      return try answer(outcome, "paused", scope)
    }
    routes.delete(path, needs: .operate) { request in
      let scope: ReplicationPause.Scope = try Self.scope(of: request)
      return try answer(await services.policies.resumeReplication(scope), "resumed", scope)
    }
  }

  private func pause(_ request: AdminRequest, isPreview: Bool) async throws -> (
    outcome: PauseOutcome, scope: ReplicationPause.Scope
  ) {
    let scope: ReplicationPause.Scope = try Self.scope(of: request, alsoAccepting: ["reason", "force"])
    let reason: String? = request.query["reason"].flatMap { $0.isEmpty ? nil : $0 }
    var outcome: PauseOutcome = try await services.policies.pauseReplication(
      ReplicationPause(scope, sinceMs: WallClock.nowMs(), reason: reason), force: request.flag("force"),
      isPreview: isPreview)
    if let topic = scope.topic, await isMissing(topic) {
      outcome.warnings.append("Topic \(topic) does not exist. The pause applies when it is created.")
    }
    return (outcome, scope)
  }

  /// False if that cannot be checked, because the pause is stored already.
  private func isMissing(_ topic: TopicName) async -> Bool {
    guard topic.isPersistent, services.policies.cachedPartitions(of: topic) == nil else { return false }
    return (try? await services.sources.member?.catalog.exists(topic)) == false
  }

  private func answer(_ outcome: PauseOutcome, _ action: String, _ scope: ReplicationPause.Scope) throws
    -> AdminResponse
  {
    if outcome.changed {
      logger.info("replication \(action)", metadata: ["scope": "\(scope)", "reason": outcome.pause?.reason ?? ""])
    }
    var response: AdminResponse = try .json(outcome)
    response.audited = "\(action) replication \(scope)"
    return response
  }

  /// Strict, because an ignored parameter would widen the scope.
  private static func scope(of request: AdminRequest, alsoAccepting others: [String] = []) throws
    -> ReplicationPause.Scope
  {
    let known: [String] = ["namespace", "topic", "to"] + others
    let expected: String = "expected the query parameters \(known.joined(separator: ", "))"
    if let unknown = request.query.keys.filter({ !known.contains($0) }).min() {
      throw PolicyError(.badRequest, "Unknown parameter \(unknown.shown): \(expected)")
    }
    guard request.isBodyEmpty else { throw PolicyError(.badRequest, "Unexpected request body: \(expected)") }
    guard request.queryList("to").count <= 1 else {
      throw PolicyError(.badRequest, "Specify one destination per request")
    }
    let namespace: NamespaceName? = try request.query["namespace"].map { try NamespaceName($0) }
    let topic: TopicName? = try request.query["topic"].map { try TopicName($0) }
    if let namespace, let topic, topic.namespace != namespace {
      throw PolicyError(.badRequest, "Topic \(topic) is not in namespace \(namespace): specify the topic's full name")
    }
    return ReplicationPause.Scope(namespace: namespace, topic: topic, to: request.query["to"])
  }
}
