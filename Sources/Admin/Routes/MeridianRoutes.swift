import AdminAPI
import EventLoops

/// Meridian's own reports: `/meridian/v1/{region,lag,links}`
struct MeridianRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let services = services
    routes.get("/meridian/v1/region", needs: .observe) { _ in
      let now = WallClock.nowMs()
      return try .json(
        RegionReport(
          name: services.localCluster, incarnation: String(services.configuration.incarnation),
          version: services.configuration.version, startedAtMs: services.startedAtMs,
          uptimeSeconds: Double(max(0, now - services.startedAtMs)) / 1000, clockMs: now))
    }
    MeshRoutes(services: services).register(&routes)
    FailoverRoutes(services: services).register(&routes)
    AutoFailoverRoutes(services: services).register(&routes)
    ClosureRoutes(services: services).register(&routes)
    CopyRoutes(services: services).register(&routes)
    RefillRoutes(services: services).register(&routes)
    RestoreRoutes(services: services).register(&routes)
    let sources = services.sources
    for (path, source) in [("lag", sources.lag), ("links", sources.links)] {
      routes.get("/meridian/v1/\(path)", needs: .observe) { _ in
        guard let source else {
          throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
        }
        return try .json(try await source())
      }
    }
  }
}
