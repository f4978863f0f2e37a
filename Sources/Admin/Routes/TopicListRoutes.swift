import Broker
import Catalog
import Ownership

/// The lists of a namespace's topics.
struct TopicListRoutes {
  let services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    routes.get("\(AdminRoutes.base)/namespaces/:tenant/:namespace/topics", needs: .lookUp) { request in
      let (mode, domains): (TopicListMode, [TopicDomain]) =
        switch try request.word("mode", of: ["PERSISTENT", "NON_PERSISTENT", "ALL"]) {
        case "NON_PERSISTENT": (.nonPersistent, [.nonPersistent])
        case "ALL": (.all, [.nonPersistent, .persistent])
        default: (.persistent, [.persistent])
        }
      // Client libraries send this parameter and no other.
      if request.query["mode"] != nil, request.query.count == 1,
        let names = try await services.clientQueries(for: request)?.topics(of: request.namespace, mode: mode)
      {
        return try .json(names)
      }
      return try await list(domains, request)
    }
    for domain in TopicDomain.allCases {
      let namespace: String = "\(AdminRoutes.base)/\(domain.rawValue)/:tenant/:namespace"
      routes.get(namespace, needs: .lookUp) { try await list([domain], $0) }
      routes.get("\(namespace)/partitioned", needs: .lookUp) { request in
        let isShown: (TopicName) -> Bool = try await filter(request)
        return try await .topics(
          services.policies.partitionedTopics(in: request.namespace, domain: domain), where: isShown)
      }
    }
    routes.get("\(AdminRoutes.base)/non-persistent/:tenant/:namespace/:bundle", needs: .lookUp) { request in
      try await BundleMap(services.policies.policies(for: request.namespace).bundles)
        .require(HashRange(request.parameter("bundle")))
      return try await list([.nonPersistent], request)
    }
  }

  /// Which topics the request asks for. Throws if the namespace does not exist.
  private func filter(_ request: AdminRequest) async throws -> (TopicName) -> Bool {
    _ = try await services.policies.policies(for: request.namespace)
    let includesSystem: Bool = try request.flag("includeSystemTopic")
    let bundle: String = request.parameters["bundle"] ?? request.query["bundle"] ?? ""
    let range: HashRange? = bundle.isEmpty ? nil : try HashRange(bundle)
    return { (includesSystem || !$0.isSystemTopic) && range?.contains($0.bundleHash) != false }
  }

  private func list(_ domains: [TopicDomain], _ request: AdminRequest) async throws -> AdminResponse {
    let isShown: (TopicName) -> Bool = try await filter(request)
    if domains == [.persistent], let page = try TopicPage(request) {
      return try await .topics(page.read(services, where: isShown)) { _ in true }
    }
    var topics: [TopicName] = []
    for domain in domains {
      // `mode=ALL` is the inventory of a namespace, so it includes partitions that are not loaded.
      if domains == [.nonPersistent], let broker = services.sources.member {
        topics += try await broker.catalog.loadedNonPersistentTopics(in: request.namespace)
      } else {
        topics += try await services.broker.catalog.listTopics(
          in: request.namespace, mode: domain == .persistent ? .persistent : .nonPersistent)
      }
    }
    return try await .topics(topics, where: isShown)
  }
}
