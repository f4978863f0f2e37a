import Broker
import Catalog

/// `/meridian/v1/closure`: a rebuilt region that has started closed to clients.
struct ClosureRoutes {
  var services: AdminServices

  private var gate: ClientGate {
    get throws {
      guard let broker = services.sources.member else {
        throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
      }
      return broker.clientGate
    }
  }

  private func learnVotes(about namespaces: [NamespaceName]) async throws {
    guard let broker = services.sources.member else { return }
    try await VoteInquiry(broker: broker).learn(about: namespaces)
  }

  func register(_ routes: inout RouteBuilder) {
    let base: String = "/meridian/v1/closure"
    routes.get(base, needs: .observe) { _ in try .json(await gate.state()) }
    routes.delete(base, needs: .operate) { _ in
      if try gate.isClosed { try await learnVotes(about: services.policies.namespaces()) }
      try await gate.open()
      return try .json(await gate.state())
    }
    routes.post("\(base)/refilled/:tenant/:namespace", needs: .operate) { request in
      _ = try await services.policies.policies(for: request.namespace)
      try await learnVotes(about: [request.namespace])
      try await gate.noteRefilled(request.namespace)
      return try .json(await gate.state())
    }
  }
}
