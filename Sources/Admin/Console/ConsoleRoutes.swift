import Telemetry

/// The API of the web console. Any broker answers each route for its whole region, and never redirects.
struct ConsoleRoutes {
  static let base: String = "/meridian/v1/console"

  var services: AdminServices
  var logger: Logger
  var health: HealthCheck

  func register(_ routes: inout RouteBuilder) {
    ActionRoutes(services: services, logger: logger).register(&routes)
    ConsoleBrokerRoutes(services: services).register(&routes)
    ConsoleBookieRoutes(services: services).register(&routes)
    OverviewRoutes(services: services, health: health).register(&routes)
    BrowseRoutes(services: services).register(&routes)
  }
}
