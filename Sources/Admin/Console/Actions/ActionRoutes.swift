import Access
import Catalog
import EventLoops
import HTTP
import Inputs
import JSONCoding
import Telemetry

/// `/meridian/v1/console/actions`: plans and runs commands on behalf of the console's user.
struct ActionRoutes: Sendable {
  private struct PlanAnswer: Encodable {
    let summary: String
    let command: String
    let canRun: Bool
    let whyNot: String?
    let steps: [String]
    let findings: [ActionPlan.Finding]
  }

  private static let expiryNoticeMs: Int64 = 120_000

  private let services: AdminServices
  private let runs: ActionRuns

  private var doorkeeper: Doorkeeper { services.initialConfiguration.doorkeeper }

  init(services: AdminServices, logger: Logger) {
    self.services = services
    runs = ActionRuns(metadata: services.metadata, loop: services.loop, logger: logger)
  }

  func register(_ routes: inout RouteBuilder) {
    let base: String = "\(ConsoleRoutes.base)/actions"
    routes.post("\(base)/plan", needs: .enter) { try await describe($0) }
    routes.post("\(base)/run", needs: .enter) { try await run($0) }
    routes.get(base, needs: .enter) { request in
      guard let id = request.query["id"] else { throw AdminFailure(400, "The query parameter id is missing") }
      guard let record = try await runs.record(of: id),
        ConsoleScope(request, services).operates || record.wasStarted(by: request.principal.role)
      else { throw AdminFailure(404, "Action \(id.shown) was not found: it is too old, or another role started it") }
      return try .json(record.status)
    }
  }

  private func describe(_ request: AdminRequest) async throws -> AdminResponse {
    let action: ConsoleAction = try action(in: request)
    var plan: ActionPlan = ActionPlan()
    if ConsoleScope(request, services).allows(action.permission) {
      plan = try await runs.admitting(to: pool(of: action, request)) { try await self.plan(action, request) }
    } else {
      let needed: String = action.permission.tenant.map { "an admin of tenant \($0)" } ?? "a superuser"
      plan.add(.blocker, ["\(request.principal) may not run this action: it needs \(needed)."])
    }
    return try .json(
      PlanAnswer(
        summary: action.summary, command: action.command, canRun: plan.whyNot == nil, whyNot: plan.whyNot,
        steps: plan.steps, findings: plan.findings))
  }

  private func run(_ request: AdminRequest) async throws -> AdminResponse {
    let (action, principal): (ConsoleAction, Principal) = (try action(in: request), request.principal)
    try doorkeeper.require(action.permission, of: principal, by: services.policies, for: action.command)
    let pool: ActionRuns.Pool = pool(of: action, request)
    let id: String = try await runs.admitting(to: pool) {
      let plan: ActionPlan = try await plan(action, request)
      guard plan.whyNot == nil, let work = plan.work else { throw AdminFailure(409, plan.whyNot ?? "Nothing to run") }
      let record: ActionRecord = ActionRecord(action, by: principal.role, on: services.brokerID())
      return try await runs.start(record, in: pool, work) { id, state in
        doorkeeper.audit?.record(principal, action.command, .allowed, "console action \(id) \(state)")
      }
    }
    var response: AdminResponse = try .json(["id": id])
    response.audited = "started console action \(id): \(action.command)"
    return response
  }

  private func plan(_ action: ConsoleAction, _ request: AdminRequest) async throws -> ActionPlan {
    guard let sources = services.sources.consoleActions else {
      throw AdminFailure(503, "This server does not run console actions. Run: \(action.command)")
    }
    var plan: ActionPlan = await ActionPlan(action, in: ActionRegions(for: action, request, services, sources))
    if let endMs = request.principal.endMs, endMs < WallClock.nowMs() + Self.expiryNoticeMs {
      plan.add(.warning, ["Your credentials expire within two minutes. An action that is unfinished then will fail."])
    }
    return plan
  }

  private func action(in request: AdminRequest) throws -> ConsoleAction {
    try request.requireJSONContentType()
    return try ActionFields.action(request.json([String: JSONValue].self, "action"), in: services.localCluster)
  }

  private func pool(of action: ConsoleAction, _ request: AdminRequest) -> ActionRuns.Pool {
    guard case .verify = action else { return .change }
    return ConsoleScope(request, services).operates ? .verify : .tenant
  }
}
