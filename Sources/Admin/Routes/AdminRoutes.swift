import Catalog
import Telemetry

/// All routes of the admin server, by area.
enum AdminRoutes {
  /// The base of Pulsar's admin API.
  static let base = "/admin/v2"

  static func table(_ services: AdminServices, logger: Logger) -> RouteTable<Route> {
    var routes = RouteBuilder()
    ClusterRoutes(services: services).register(&routes)
    TenantRoutes(services: services).register(&routes)
    NamespaceRoutes(services: services).register(&routes)
    NamespacePolicyRoutes(services: services).register(&routes)
    TopicListRoutes(services: services).register(&routes)
    for domain in TopicDomain.allCases {
      TopicRoutes(services: services, domain: domain).register(&routes)
      routes.atOwner(
        { try await services.redirectToOwner($0, domain) },
        { routes in
          TopicStatsRoutes(services: services, domain: domain).register(&routes)
          SubscriptionRoutes(services: services, domain: domain).register(&routes)
          BacklogRoutes(services: services, domain: domain).register(&routes)
          OffloadRoutes(services: services, domain: domain).register(&routes)
          MessageRoutes(services: services, domain: domain).register(&routes)
        })
      routes.warning(TopicWarnings(services: services, domain: domain).ofPolicyCall) { routes in
        TopicPolicyRoutes(services: services, domain: domain).register(&routes)
        SubscriptionPolicyRoutes(services: services, domain: domain).register(&routes)
      }
      ProduceRoutes(services: services, domain: domain).register(&routes)
      LookupRoutes(services: services, domain: domain).register(&routes)
    }
    SchemaRoutes(services: services).register(&routes)
    // Shared, because only one storage check may run at a time.
    let health: HealthCheck = HealthCheck(services)
    BrokerRoutes(services: services, check: health).register(&routes)
    MembershipRoutes(services: services).register(&routes)
    MemberRoutes(services: services).register(&routes)
    ConfigurationRoutes(services: services).register(&routes)
    ShutdownRoutes(services: services, logger: logger).register(&routes)
    BundleRoutes(services: services).register(&routes)
    PlacementRoutes(services: services).register(&routes)
    BrokerStatsRoutes(services: services).register(&routes)
    ResourceGroupRoutes(services: services).register(&routes)
    ResourceQuotaRoutes(services: services).register(&routes)
    NamespaceSearchRoutes(services: services).register(&routes)
    BulkGrantRoutes(services: services).register(&routes)
    RackRoutes(services: services).register(&routes)
    MetricsRoutes(services: services).register(&routes)
    MeridianRoutes(services: services).register(&routes)
    TransactionRoutes(services: services).register(&routes)
    PulsarTransactionRoutes(services: services).register(&routes)
    FunctionRoutes(services: services).register(&routes)
    PauseRoutes(services: services, logger: logger).register(&routes)
    LinkRoutes(services: services).register(&routes)
    CanaryRoutes(services: services).register(&routes)
    BackupRoutes(services: services).register(&routes)
    VerifyRoutes(services: services).register(&routes)
    PeerRoutes(services: services).register(&routes)
    CredentialRoutes(services: services).register(&routes)
    RevocationRoutes(services: services).register(&routes)
    ConsoleRoutes(services: services, logger: logger, health: health).register(&routes)
    if let storage = services.sources.storage {
      BookieAdminRoutes(
        services: BookieAdminServices(sources: storage, broker: services.sources.member, logger: logger)
      ).register(&routes)
    }
    return routes.table
  }
}
