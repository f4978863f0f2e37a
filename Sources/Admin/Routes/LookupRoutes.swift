import Ownership
import Broker
import Catalog
import HTTP
import Inputs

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
      let (topic, listener) = (try request.topic(domain), services.listener(of: request))
      if listener == nil, let shared = try await Self.sharedAddress(for: topic, request, services) {
        return try Self.answer(shared)
      }
      if let coordinator = try services.coordinatorLookup(of: topic, for: request) {
        let isOutside: Bool = services.usedPublicAddress(of: request) != nil
        return try Self.answer(
          await isOutside ? coordinator.addressFromOutside() : coordinator.address(listener: listener))
      }
      let remote = try await services.sources.member?.router.remoteLookup(
        topic, listener: listener, userAgent: request.headers["User-Agent"] ?? "", isTLS: request.isTLS,
        hasAuthorization: request.headers["Authorization"] != nil)
      let address: BrokerAddress
      switch remote {
      case .redirect(let region, let url):
        // The second header makes a proxy pass the redirect on to its client.
        let location = url + PercentCoding.encodeTarget(request.target)
        return AdminResponse(
          status: 307, headers: [("Location", location), ("X-Meridian-Active-Region", PercentCoding.encode(region))])
      case .owner(let owner): address = owner
      case nil:
        if let member = services.sources.member, services.usedPublicAddress(of: request) != nil {
          address = try await member.router.lookupFromOutside(topic, isAuthoritative: request.flag("authoritative"))
        } else {
          address = try await services.broker.router.lookup(
            topic, listener: listener, isAuthoritative: request.flag("authoritative"))
        }
      }
      return try Self.answer(address)
    }
    routes.get("\(one)/bundle", needs: .lookUp) { request in
      let policies = try await services.policies.policies(for: try request.namespace)
      return .text(BundleMap(policies.bundles).range(of: try request.topic(domain).bundleHash).description)
    }
  }

  /// Nil unless the caller has come through the shared address of the topic's namespace.
  private static func sharedAddress(for topic: TopicName, _ request: AdminRequest, _ services: AdminServices)
    async throws -> BrokerAddress?
  {
    guard let member = services.sources.member, let header = request.headers["Host"] else { return nil }
    let clients: SharedAddressClients = SharedAddressClients(of: member)
    guard let shared = clients.address(for: topic, usedAs: HostPort(header, defaultPort: 443)?.host) else { return nil }
    guard clients.hasOneBroker else {
      throw BrokerError(
        .preconditionFailed, "An HTTP lookup cannot lead through the shared address: connect to \(shared.serviceURL)")
    }
    if !topic.isCoordinatorAssignment, await !clients.awaitService(of: topic.namespace) {
      throw clients.refusal(in: topic.namespace)
    }
    var address: BrokerAddress = BrokerAddress(shared)
    address.webServiceURLTLS = "https://\(HostPort(header, defaultPort: 443)?.description ?? shared.host)"
    return address
  }

  private static func answer(_ address: BrokerAddress) throws -> AdminResponse {
    try .json(
      Answer(
        brokerUrl: address.serviceURL, brokerUrlTls: address.serviceURLTLS, httpUrl: address.webServiceURL,
        httpUrlTls: address.webServiceURLTLS, nativeUrl: address.serviceURL))
  }
}
