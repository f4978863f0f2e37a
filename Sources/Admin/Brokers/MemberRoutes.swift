import Inputs
import Members

/// The processes that the region expects: `/meridian/v1/members`.
struct MemberRoutes {
  let services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let base: String = "/meridian/v1/members"
    routes.get(base, needs: .observe) { _ in try .json(await ask { try await $0.list() }) }
    routes.delete(base, needs: .operate) { request in
      guard let name = request.query["name"], !name.isEmpty else {
        throw AdminFailure(400, "The query parameter name is missing")
      }
      try await ask { try await $0.remove(name) }
      return .noContent
    }
    routes.put("\(base)/expected", needs: .operate) { request in
      var counts: [Member.Kind: Int] = [:]
      for (name, count) in try request.json([String: Int].self, "member counts") {
        guard let kind = Member.Kind(rawValue: name) else {
          throw AdminFailure(400, "Invalid kind \(name.shown): expected bookie, broker or proxy")
        }
        counts[kind] = count
      }
      try await ask { try await $0.expect(counts) }
      return .noContent
    }
    // It can read the metadata of every ledger, so observers may not call it.
    routes.get("\(base)/ok-to-stop", needs: .operate) { request in
      let names: [String] = ListText.read(request.query["names"] ?? "")
      guard !names.isEmpty else { throw AdminFailure(400, "The query parameter names is missing") }
      return try .json(await ask { try await $0.judgeStop(of: names, oneAtATime: request.flag("each")) })
    }
  }

  func ask<Value>(_ body: (any MemberAuthority) async throws -> Value) async throws -> Value {
    do { return try await body(services.sources.members ?? SoleMember(Member(.broker, services.brokerID()))) } catch let
      error as MemberError
    {
      throw AdminFailure(409, error.description)
    }
  }
}
