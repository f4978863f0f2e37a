import Ownership
import Catalog

/// `/lookup/v2/topic/{domain}/{tenant}/{namespace}/{topic}`: where clients with an HTTP service URL find a topic's broker.
struct LookupRoutes {
  /// Clients read `brokerUrlTls` without asking whether it is there: every field is always sent, empty where unknown.
  struct Answer: Codable, Equatable {
    var brokerUrl: String
    var brokerUrlTls: String
    var httpUrl: String
    var httpUrlTls: String
    var nativeUrl: String
  }

  var services: AdminServices
  var domain: TopicDomain

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let domain = domain
    let one = "/lookup/v2/topic/\(domain.rawValue)/:tenant/:namespace/:topic"
    routes.get(one, needs: .lookUp) { request in
      let address = try await services.broker.lookup(
        request.topic(domain), listener: services.listener(of: request), isAuthoritative: request.flag("authoritative"))
      return try .json(
        Answer(
          brokerUrl: address.serviceURL, brokerUrlTls: address.serviceURLTLS, httpUrl: address.webServiceURL,
          httpUrlTls: address.webServiceURLTLS, nativeUrl: address.serviceURL))
    }
    routes.get("\(one)/bundle", needs: .lookUp) { request in
      let policies = try await services.policies.policies(for: try request.namespace)
      return .text(BundleMap(policies.bundles).range(of: try request.topic(domain).bundleHash).description)
    }
  }

}
