import Access
import Catalog

/// Lists of the namespaces that meet a condition. Pulsar's Java client still calls the V1 paths for them.
struct NamespaceSearchRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    for base in [AdminRoutes.base, "/admin"] {
      // The tenant is in the query, so the handler checks the permission.
      routes.get("\(base)/namespaces/:cluster/antiAffinity/:group", needs: .enter) { try await members($0) }
    }
    routes.get("/admin/namespaces/:tenant/:cluster", needs: .administer) { request in
      _ = try await services.policies.tenant(request.parameter("tenant"))
      _ = try await services.policies.cluster(request.parameter("cluster"))
      // This lists names of the form tenant/cluster/namespace, which cannot be created.
      return try .json([String]())
    }
  }

  private func members(_ request: AdminRequest) async throws -> AdminResponse {
    guard let tenant: String = request.query["tenant"] ?? request.query["property"] else {
      throw PolicyError(.badRequest, "Missing query parameter: tenant")
    }
    let policies: PolicyStore = services.policies
    var permission: Permission = Permission(.administer)
    permission.tenant = tenant
    try services.configuration.doorkeeper.require(permission, of: request.principal, by: policies)
    _ = try await policies.tenant(tenant)
    let (cluster, group): (String, String) = try (request.parameter("cluster"), request.parameter("group"))
    guard policies.cachedCluster(cluster) != nil else {
      throw PolicyError(.preconditionFailed, "Cluster \(cluster) does not exist")
    }
    let members: [NamespaceName] = policies.namespaces(of: tenant).filter {
      policies.cachedPolicies(for: $0)?.antiAffinityGroup == group
    }
    return try .json(members.map(\.description))
  }
}
