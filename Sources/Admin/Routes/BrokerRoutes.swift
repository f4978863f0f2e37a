import Statistics
import Catalog
import Bytes
import Ledgers
import MetadataStore

/// `/admin/v2/brokers`, `/admin/v2/bookies` and what tools probe: one broker, its health, its version.
struct BrokerRoutes {
  private struct Leader: Encodable {
    var brokerId: String
    var serviceUrl: String
  }

  private struct BookieInfo: Encodable {
    var bookieId: String
  }

  private struct RackInfo: Encodable {
    var rack: String
    var hostname: String
  }

  private struct Bookies: Encodable {
    var bookies: [BookieInfo]
  }

  private struct OwnedNamespace: Encodable {
    var broker_assignment = "shared"
    var is_controlled = false
    var is_active = true
  }

  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let base = "\(AdminRoutes.base)/brokers"
    routes.get(base, needs: .observe) { _ in try .json([services.brokerID()]) }
    routes.get("\(base)/:cluster", needs: .observe) { request in
      let cluster = try request.parameter("cluster")
      _ = try await services.policies.cluster(cluster)
      return try .json(cluster == services.localCluster ? [services.brokerID()] : [])
    }
    routes.get("\(base)/:cluster/:broker/ownedNamespaces", needs: .observe) { request in
      guard try request.parameter("broker") == services.brokerID() else {
        throw PolicyError(.notFound, "There is no broker \(try request.parameter("broker")) here")
      }
      var owned: [String: OwnedNamespace] = [:]
      for namespace in services.policies.namespaces() {
        let bounds = services.policies.cachedPolicies(for: namespace)?.bundles?.boundaries ?? []
        for (lower, upper) in zip(bounds, bounds.dropFirst()) {
          owned["\(namespace)/\(lower)_\(upper)"] = OwnedNamespace()
        }
      }
      return try .json(owned)
    }
    routes.get("\(base)/leaderBroker", needs: .observe) { _ in
      try .json(Leader(brokerId: services.brokerID(), serviceUrl: "http://\(services.brokerID())"))
    }
    let ready: RouteBuilder.Handler = { _ in
      do {
        try await services.sources.health()
      } catch {
        throw AdminFailure(503, "\(error)")
      }
      return .text("ok")
    }
    // Who restarts what is not ready does not help a full disk.
    routes.get("\(base)/ready", needs: .probe, ready)
    routes.get("/status.html", needs: .probe, ready)
    let check = HealthCheck(services)
    routes.get("\(base)/health", needs: .probe) { request in
      _ = try await ready(request)
      let health = await check.health()
      guard health.isWhole else { throw AdminFailure(503, health.text) }
      // Pulsar's own tools take anything but `ok` for a failure.
      return .text(try request.flag("details") ? health.text : "ok")
    }
    routes.get("\(base)/version", needs: .observe) { _ in .text(services.configuration.version) }
    // No setting can be changed while the broker runs.
    routes.get("\(base)/configuration", needs: .operate) { _ in try .json([String]()) }
    routes.get("\(base)/configuration/values", needs: .operate) { _ in try .json([String: String]()) }
    routes.get("\(base)/configuration/runtime", needs: .operate) { _ in
      try .json(services.configuration.runtimeConfiguration)
    }
    routes.get("\(base)/internal-configuration", needs: .operate) { _ in
      // One store has everything; there are no functions, so nothing keeps their state.
      let store = services.configuration.metadataStoreURL
      return try .json([
        "metadataStoreUrl": store, "configurationMetadataStoreUrl": store, "bookkeeperMetadataServiceUri": store,
        "stateStorageServiceUrl": "",
      ])
    }
    routes.get("\(base)/backlog-quota-check", needs: .operate) { _ in
      services.broker.checkBacklogQuotas()
      return .text("ok")
    }
    routes.get("\(AdminRoutes.base)/bookies/all", needs: .observe) { _ in
      let prefix = "/bookies/available/"
      let keys = try await services.metadata.keys(prefix: prefix)
      return try .json(Bookies(bookies: keys.map { BookieInfo(bookieId: String($0.dropFirst(prefix.count))) }))
    }
    routes.get("\(AdminRoutes.base)/bookies/racks-info", needs: .observe) { _ in
      guard let ledgers = services.sources.storage?.ledgers else { return try .json([String: String]()) }
      var groups: [String: [String: RackInfo]] = [:]
      for bookie in try await LedgerOperator(client: ledgers).bookies() {
        guard bookie.group != nil || bookie.networkLocation?.isEmpty == false else { continue }
        groups[bookie.group ?? "default", default: [:]][bookie.id] = RackInfo(rack: bookie.rack, hostname: bookie.host)
      }
      return try .json(groups)
    }
    routes.get("\(AdminRoutes.base)/broker-stats/topics", needs: .observe) { _ in
      var byNamespace: [String: NameMap<TopicStats>] = [:]
      for (topic, stats) in await services.broker.loadedTopicStats(StatsOptions()) {
        byNamespace[topic.namespace.description, default: [:]][topic.description] = stats
      }
      return try .json(byNamespace)
    }
    routes.get("\(AdminRoutes.base)/resourcegroups", needs: .observe) { _ in try .json([String]()) }
  }
}
