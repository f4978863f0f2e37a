import Access
import Catalog

/// What the admin API needs to show and change the credentials that namespaces share.
package struct CredentialSources: Sendable {
  let store: SharedIssuerStore
  let offer: @Sendable () async throws -> CredentialOffer
  let reload: @Sendable (NamespaceName) async throws -> SharedIssuerStore.Records

  /// - Parameter reload: applies the stored records of a namespace to this broker, and returns them.
  package init(
    store: SharedIssuerStore, offer: @escaping @Sendable () async throws -> CredentialOffer,
    reload: @escaping @Sendable (NamespaceName) async throws -> SharedIssuerStore.Records
  ) {
    (self.store, self.offer, self.reload) = (store, offer, reload)
  }
}

/// The routes of `meridian replication enable --share-credentials`.
struct CredentialRoutes {
  var services: AdminServices

  private var sources: CredentialSources {
    get throws {
      guard let sources = services.sources.credentials else {
        throw AdminFailure(404, "Region \(services.localCluster) cannot share credentials")
      }
      return sources
    }
  }

  func register(_ routes: inout RouteBuilder) {
    let all: String = "/meridian/v1/namespaces/:tenant/:namespace/credentials"
    routes.get("/meridian/v1/credentials", needs: .operate) { _ in try .json(await sources.offer()) }
    routes.get(all, needs: .operate) { request in
      let namespace: NamespaceName = try request.namespace
      _ = try await services.policies.policies(for: namespace)
      return try .json(await sources.reload(request.namespace)[namespace] ?? [:])
    }
    routes.put("\(all)/:region", needs: .operate) { request in
      let record: SharedIssuer = try request.json(SharedIssuer.self, "shared credentials")
      guard !record.all.isEmpty else {
        throw PolicyError(.badRequest, "Invalid shared credentials: current is missing")
      }
      try GuestIssuers.validate(record)
      _ = try await services.policies.policies(for: request.namespace)
      try services.policies.requireNoWitness(among: [request.parameter("region")])
      return try await store(record, request)
    }
    routes.delete("\(all)/:region", needs: .operate) { try await store(nil, $0) }
  }

  private func store(_ record: SharedIssuer?, _ request: AdminRequest) async throws -> AdminResponse {
    try await sources.store.update(request.parameter("region"), in: request.namespace) { _ in record }
    _ = try await sources.reload(request.namespace)
    return .noContent
  }
}
