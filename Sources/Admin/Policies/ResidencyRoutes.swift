import Catalog
import HTTP

/// The residency rules that only superusers can change, and the regions that a namespace is withheld from.
struct ResidencyRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let policies = services.policies
    register(&routes, "\(AdminRoutes.base)/tenants/:tenant/enforcedResidencyDeny") { _ in nil }
    register(&routes, "\(AdminRoutes.base)/namespaces/:tenant/:namespace/enforcedResidencyDeny") { try $0.namespace }
    routes.get("/meridian/v1/namespaces/:tenant/:namespace/withheld", needs: .administer) { request in
      let namespace = try request.namespace
      _ = try await policies.policies(for: namespace)
      return try .json(policies.withheldRegions()[namespace, default: [:]].mapValues(\.rawValue))
    }
  }

  /// - Parameter scope: the namespace that a request is about; nil for the whole tenant.
  private func register(
    _ routes: inout RouteBuilder, _ path: String, scope: @escaping @Sendable (AdminRequest) throws -> NamespaceName?
  ) {
    let policies = services.policies
    routes.get(path, needs: .administer) { request in
      let rules = try await policies.enforcedResidency(of: request.parameter("tenant"))
      guard let namespace = try scope(request) else { return try .json(rules[nil]) }
      // The rule of a deleted namespace is still shown.
      if rules[namespace].isEmpty { _ = try await policies.policies(for: namespace) }
      return try .json(request.flag("applied") ? rules.applied(to: namespace).sorted() : rules[namespace])
    }
    routes.set(path, needs: .operate) { request in
      let regions = try request.json([String].self, "list of regions")
      try await policies.setEnforcedResidency(regions, of: request.parameter("tenant"), namespace: scope(request))
      var answer = AdminResponse.noContent(warning: services.warning(denying: regions))
      answer.audited = regions.joined(separator: ",")
      return answer
    }
    routes.delete(path, needs: .operate) { request in
      try await policies.setEnforcedResidency([], of: request.parameter("tenant"), namespace: scope(request))
      return .noContent
    }
  }
}

extension AdminServices {
  /// A deny list may name a region that does not exist yet, but a misspelled name denies nothing.
  func warning(denying regions: [String]) -> String? {
    let unknown: String = regions.filter { policies.cachedCluster($0) == nil }.joined(separator: ", ")
    return unknown.isEmpty
      ? nil : "The rule is stored, but no cluster is named \(unknown.prefix(200)): check the spelling"
  }
}

extension AdminResponse {
  /// A change that was made, with a `Warning` header if the caller should look at it again.
  static func noContent(warning: String?) -> AdminResponse {
    AdminResponse(status: 204, headers: warning.map { [("Warning", HTTPFieldText.warning($0))] } ?? [])
  }
}
