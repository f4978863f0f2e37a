import Access
import Catalog
import Credentials
import EventLoops

/// What the admin API needs to revoke tokens.
package protocol RevocationAuthority: Sendable {
  func listing() async throws -> RegionRevocations
  /// Throws if a broker still uses such a token.
  func add(_ revocation: Revocation, isDryRun: Bool) async throws
  /// Returns whether there was an entry for that token or role.
  func remove(like revocation: Revocation) async throws -> Bool
  /// This region first, then its peers. It waits for those that are about to confirm.
  func enforcement(of revocation: Revocation, until deadline: NIODeadline) async -> [RevocationEnforcement]
}

/// The routes of `meridian tokens revoke`, `revocations` and `unrevoke`.
struct RevocationRoutes {
  private static let longestWaitMs: Int = 15_000

  var services: AdminServices

  private var authority: any RevocationAuthority {
    get throws {
      guard let authority = services.sources.revocations else {
        throw AdminFailure(404, "Region \(services.localCluster) cannot revoke tokens")
      }
      return authority
    }
  }

  func register(_ routes: inout RouteBuilder) {
    let path: String = "/meridian/v1/revocations"
    routes.get(path, needs: .operate) { _ in try .json(await authority.listing()) }
    routes.post(path, needs: .operate) { try await revoke($0) }
    routes.delete(path, needs: .operate) { try await unrevoke($0) }
  }

  private func revoke(_ request: AdminRequest) async throws -> AdminResponse {
    let revocation: Revocation = try request.json(Revocation.self, "revocation")
    let waitMs: Int = min(max(try request.queryNumber("waitMs") ?? 0, 0), Self.longestWaitMs)
    let isDryRun: Bool = try request.flag("dryRun")
    let storesOnly: Bool = try request.flag("storeOnly")
    let proof: Proof = Proof(field: request.headers["Authorization"])
    if try !request.flag("allowOwn"), let own = services.initialConfiguration.doorkeeper.settings.identity(of: proof),
      revocation.applies(to: own)
    {
      throw PolicyError(
        .preconditionFailed,
        "This would revoke the token that you are using. Switch to a new token first, and with --role pass it as --keep. "
          + "To revoke your own token anyway, add --allow-own")
    }
    try await authority.add(revocation, isDryRun: isDryRun)
    guard !isDryRun else { return .noContent }
    let deadline: NIODeadline = .now() + .milliseconds(Int64(waitMs))
    var response: AdminResponse = .noContent
    if !storesOnly { response = try .json(await authority.enforcement(of: revocation, until: deadline)) }
    response.audited = "revoked \(revocation)"
    return response
  }

  private func unrevoke(_ request: AdminRequest) async throws -> AdminResponse {
    let subject: Revocation =
      switch (request.query["id"], request.query["role"]) {
      case (let id?, nil): .token(id: id, expiresAtMs: nil)
      case (nil, let role?): .role(role, issuedBeforeMs: 0, kept: [])
      default: throw PolicyError(.badRequest, "Specify either the query parameter id or role")
      }
    guard try await authority.remove(like: subject) else {
      throw PolicyError(.notFound, "Region \(services.localCluster) has not revoked \(subject)")
    }
    return .noContent
  }
}
