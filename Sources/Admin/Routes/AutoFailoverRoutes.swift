import Broker
import Catalog
import Failover

/// `…/failover/auto`: one voter's side of automatic failover. A witness answers too, although it has no namespaces.
struct AutoFailoverRoutes {
  var services: AdminServices

  private var broker: Broker {
    get throws {
      guard let broker = services.sources.member else {
        throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
      }
      return broker
    }
  }

  func register(_ routes: inout RouteBuilder) {
    let one: String = "/meridian/v1/namespaces/:tenant/:namespace/failover/auto"
    routes.get("/meridian/v1/failover/auto", needs: .observe) { _ in try .json(await broker.elector.states()) }
    routes.get(one, needs: .observe) { request in
      let namespace: NamespaceName = try request.namespace
      guard let state = try await broker.elector.state(of: namespace) else {
        throw PolicyError(.notFound, "\(services.localCluster) has no vote on namespace \(namespace)")
      }
      return try .json(state)
    }
    routes.post(one, needs: .operate) { request in
      let order: AutoFailoverOrder = try request.json(AutoFailoverOrder.self, "order of automatic failover")
      let answer: AutoFailoverAnswer = try await broker.autoFailover.obey(order, in: request.namespace)
      var response: AdminResponse = try .json(answer)
      response.audited = "\(order.action.rawValue): \(answer.refusal ?? "accepted")"
      return response
    }
  }
}
