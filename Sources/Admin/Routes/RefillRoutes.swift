import Broker
import Catalog
import Failover
import Inputs

/// `/meridian/v1/namespaces/{tenant}/{namespace}/refill`: this region's side of a refill.
struct RefillRoutes {
  var services: AdminServices

  private var site: RegionRefill {
    get throws {
      guard let broker = services.sources.member else {
        throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
      }
      return broker.refill
    }
  }

  func register(_ routes: inout RouteBuilder) {
    let one: String = "/meridian/v1/namespaces/:tenant/:namespace/refill"
    routes.get(one, needs: .operate) { request in
      try .json(await site.refillState(of: request.namespace, to: request.query["to"] ?? services.localCluster))
    }
    routes.post(one, needs: .operate) { request in
      let order: RefillOrder = try request.json(RefillOrder.self, "refill order")
      var response: AdminResponse = try .json(await site.store(order, in: request.namespace))
      response.audited = "\(order.purpose.rawValue) of \(order.region)"
      return response
    }
    routes.delete(one, needs: .operate) { request in
      guard let id = request.query["id"].flatMap({ Int64($0) }) else {
        throw PolicyError(.badRequest, "The query parameter id must be the ID of the refill order")
      }
      return try .json(await site.removeOrder(id, in: request.namespace, restored: request.query["restored"]))
    }
    routes.get("\(one)/topics", needs: .operate) { request in
      let after: TopicName? = try request.query["after"].map { try TopicName($0) }
      return try .json(await site.refillTopics(in: request.namespace, after: after))
    }
    routes.post("\(one)/steps", needs: .operate) { request in
      try .json(await site.perform(request.json([RefillStep].self, "list of refill steps"), in: request.namespace))
    }
  }
}
