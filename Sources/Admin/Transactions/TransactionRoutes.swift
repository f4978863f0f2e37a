import Bytes
import Catalog
import EventLoops
import Inputs
import PulsarWire
import Statistics

/// Meridian's own routes for transactions, and the console's. They also work while transactions are disabled, so that
/// those that are left can be found and ended.
struct TransactionRoutes: Sendable {
  private let admin: TransactionAdmin

  init(services: AdminServices) { admin = TransactionAdmin(services: services) }

  func register(_ routes: inout RouteBuilder) {
    let (base, console): (String, String) = ("/meridian/v1/transactions", "\(ConsoleRoutes.base)/transactions")
    for path in [base, console] {
      routes.get(path, needs: .observe) { try .json(await admin.list(Self.listing($0))) }
    }
    routes.get("\(base)/:id", needs: .observe) { try .json(await admin.show(TransactionAdmin.id($0.parameter("id")))) }
    routes.post("\(base)/:id/abort", needs: .operate) { try await abort($0.parameter("id")) }
    routes.post("\(base)/abort", needs: .operate) { request in
      guard let role: String = request.query["role"], !role.isEmpty else {
        throw AdminFailure(400, "Missing query parameter role: expected the role whose transactions to abort")
      }
      let result: RoleAbortResult = try await admin.abortAll(of: Name(role))
      var response: AdminResponse = try .json(result)
      response.audited = "aborted \(result.aborted) transactions of role \(role.shown)"
      return response
    }
    routes.post("\(console)/abort", needs: .operate) { request in
      try request.requireJSONContentType()
      return try await abort(request.json([String: String].self, "transaction")["id"] ?? "")
    }
  }

  private func abort(_ text: String) async throws -> AdminResponse {
    let id: TransactionID = try TransactionAdmin.id(text)
    var response: AdminResponse = try .json(await admin.abort(id))
    response.audited = "aborted transaction \(id)"
    return response
  }

  private static func listing(_ request: AdminRequest) throws -> TransactionListing {
    let age: Int = try request.queryNumber("olderThanSeconds") ?? 0
    guard age >= 0 else { throw AdminFailure(400, "Invalid olderThanSeconds \(age): expected 0 or more") }
    return try TransactionListing(
      namespace: request.query["namespace"].map { try NamespaceName($0) },
      topic: request.query["topic"].map { try TopicName($0) }, minimumAgeSeconds: age, nowMs: WallClock.nowMs())
  }
}
