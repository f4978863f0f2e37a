import Catalog

/// The routes of `meridian links canary`.
struct CanaryRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let path: String = "/meridian/v1/links/canary"
    routes.get(path, needs: .observe) { _ in try .json(await services.policies.canaries()) }
    routes.put(path, needs: .operate) { try await set(true, $0) }
    routes.delete(path, needs: .operate) { try await set(false, $0) }
  }

  private func set(_ isEnabled: Bool, _ request: AdminRequest) async throws -> AdminResponse {
    try await services.policies.setCanary(isEnabled, to: request.query["to"])
    var answer: AdminResponse = .noContent
    answer.audited = request.query["to"] ?? "all links"
    return answer
  }
}
