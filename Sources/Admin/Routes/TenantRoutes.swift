import Catalog

/// `/admin/v2/tenants`
struct TenantRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let policies = services.policies
    let base = AdminRoutes.base + "/tenants"
    let services = services
    ResidencyRoutes(services: services).register(&routes)
    routes.get(base, needs: .operate) { _ in try .json(policies.tenants()) }
    routes.get("\(base)/:tenant", needs: .administer) { request in
      try .json(await policies.tenant(try request.parameter("tenant")))
    }
    routes.put("\(base)/:tenant", needs: .operate) { request in
      try await policies.createTenant(try request.parameter("tenant"), try request.json(TenantInfo.self, "tenant info"))
      return .noContent
    }
    routes.post("\(base)/:tenant", needs: .operate) { request in
      try await policies.updateTenant(try request.parameter("tenant"), try request.json(TenantInfo.self, "tenant info"))
      return .noContent
    }
    routes.delete("\(base)/:tenant", needs: .operate) { request in
      try await services.broker.deleter.deleteTenant(try request.parameter("tenant"), force: try request.flag("force"))
      let warning: String =
        "Deleted by force, which Pulsar refuses by default; forceDeleteTenantAllowed=false prevents it"
      return .noContent(warning: try request.flag("force") ? warning : nil)
    }
  }
}
