import Access
import AdminClient
import Catalog
import Credentials
import Foundation
import TestSupport
import Testing

@testable import Admin

@Suite(.oneCore) struct RoutePermissionTests {
  private let docs = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../docs")
  private let secret = [UInt8](repeating: 7, count: 32)

  private func withAllRoutes(_ body: (AdminFixture) async throws -> Void) async throws {
    var (sources, access) = (AdminSources(), AccessConfiguration())
    sources.storage = BookieAdminSources(bookies: [])
    (access.authenticates, access.authorizes, access.providers, access.secretKeys) = (
      true, true, ["token"], Base64.encode(secret)
    )
    (access.superUsers, access.observers) = (["superuser"], ["observer"])
    try await AdminFixture.run(
      sources: sources,
      configure: {
        try $0.doorkeeper.use(Authenticator(access))
        // Whoever is let in gets as far as 413, or the error of a missing functions worker or broker, so nothing is changed.
        $0.maximumBodySize = 0
      }, body)
  }

  @Test func everyRouteAnswersEveryKindOfCallerAsTheManualSays() async throws {
    let page = try String(contentsOf: docs.appendingPathComponent("reference/permissions.md"), encoding: .utf8)
    let rows = page.split(separator: "\n").map {
      $0.split(separator: "|").map { $0.trimmingCharacters(in: [" ", "`"]) }
    }
    let roles = try #require(rows.first { $0.first == "Permission" }).enumerated().dropFirst()
    try await withAllRoutes { api in
      try await api.policies.updateTenant("public", TenantInfo(adminRoles: ["tenant admin"], allowedClusters: ["us"]))
      try await api.policies.createTenant("other", TenantInfo(adminRoles: ["other tenant"], allowedClusters: ["us"]))
      var auth = AuthPolicies()
      auth.namespaceAuth = ["producer": ["produce"], "consumer": ["consume"]]
      try await api.policies.updateNamespace(.publicDefault) { $0.authPolicies = auth }
      for (column, role) in roles {
        let token = try Token.make(["sub": .string(role)], key: TokenKey(.secret, secret))
        var caller = api
        caller.client = try AdminClient(
          url: api.client.url,
          as: AdminIdentity(ClientCredential(plugin: role == "unauthenticated" ? nil : "token", parameters: token)),
          timeout: .seconds(30))
        for route in try await api.server.routes.get().handlers {
          let isAllowed = try #require(rows.first { $0.first == "\(route.action)" })[column] == "yes"
          let path = route.pattern.replacing(":tenant", with: "public").replacing(":namespace", with: "default")
            .replacing(":range", with: "0x0")
          let admitted = !route.streamsBody ? 413 : route.pattern.contains("/restore/") ? 503 : 409
          #expect(
            await caller.status(route.method, path, "1")
              == (isAllowed ? admitted : role == "unauthenticated" ? 401 : 403),
            "\(role): \(route.method) \(path)")
        }
      }
    }
  }
}
