/// `/admin/v2/brokers/configuration`: a broker's effective settings, and the region's dynamic settings.
struct ConfigurationRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let base: String = "\(AdminRoutes.base)/brokers/configuration"
    routes.get(base, needs: .operate) { _ in try .json(services.sources.settings?.names ?? []) }
    routes.get("\(base)/values", needs: .operate) { _ in
      try .json(await services.sources.settings?.storedValues() ?? [:])
    }
    routes.get("\(base)/runtime", needs: .operate) { request in
      try services.redirectToNamedBroker(request)
        ?? services.identified(.json(services.configuration.runtimeConfiguration()))
    }
    // Unlike its other changes, Pulsar answers these two with 200.
    routes.post("\(base)/:name/:value", needs: .operate) { request in
      try await settings.set(request.parameter("name"), to: request.parameter("value"))
      return AdminResponse(status: 200)
    }
    routes.delete("\(base)/:name", needs: .operate) { request in
      try await settings.remove(request.parameter("name"))
      return AdminResponse(status: 200)
    }
  }

  private var settings: any DynamicSettingsAuthority {
    get throws {
      guard let settings = services.sources.settings else {
        throw AdminFailure(412, "This server has no dynamic settings")
      }
      return settings
    }
  }
}
