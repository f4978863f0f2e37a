import Broker
import Catalog
import Verification

/// `/meridian/v1/namespaces/{tenant}/{namespace}/verify`: this region's side of `meridian verify`.
struct VerifyRoutes {
  var services: AdminServices

  private var broker: Broker {
    get throws {
      guard let broker = services.sources.member else {
        throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
      }
      return broker
    }
  }

  /// A digest reveals a message that can be guessed, so observers have no access.
  func register(_ routes: inout RouteBuilder) {
    let base: String = "/meridian/v1/namespaces/:tenant/:namespace/verify"
    routes.get(base, needs: .administer) { request in
      func topic(_ key: String) throws -> TopicName? {
        try request.query[key].map { try TopicName(domain: .persistent, namespace: request.namespace, localName: $0) }
      }
      return try .json(
        await broker.verification.verifyListing(of: request.namespace, topic: topic("topic"), after: topic("after")))
    }
    routes.get("/meridian/v1/namespaces/:tenant/:namespace/schemas", needs: .administer) { request in
      let after: TopicName? = try request.query["after"].map {
        try TopicName(domain: .persistent, namespace: request.namespace, localName: $0)
      }
      _ = try await services.policies.policies(for: request.namespace)
      return try .json(await broker.verification.schemas(in: request.namespace, after: after))
    }
    routes.get("\(base)/:topic", needs: .administer) {
      try .json(await broker.verification.copy(of: $0.topic(.persistent)))
    }
    routes.post("\(base)/:topic/digests", needs: .administer) { request in
      let page: DigestRequest = try request.json(DigestRequest.self, "digest request")
      return try .json(await broker.verification.digests(of: request.topic(.persistent), page))
    }
  }
}
