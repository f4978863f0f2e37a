import Ownership
import Catalog
import Ledgers
import MetadataStore

/// `/admin/v2/brokers`, `/admin/v2/bookies` and what tools probe: one broker, its health, its version.
struct BrokerRoutes {

  private struct BookieInfo: Encodable {
    var bookieId: String
  }

  private struct Bookies: Encodable {
    var bookies: [BookieInfo]
  }

  var services: AdminServices
  var check: HealthCheck

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let base = "\(AdminRoutes.base)/brokers"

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
    routes.get("\(base)/health", needs: .probe) { request in
      if let redirect = try services.redirectToNamedBroker(request) { return redirect }
      _ = try await ready(request)
      let health = await check.health()
      guard health.isWhole else { throw AdminFailure(503, health.text) }
      // Pulsar's own tools take anything but `ok` for a failure.
      return .text(try request.flag("details") ? health.text : "ok")
    }
    routes.get("\(base)/version", needs: .enter) { _ in .text(services.configuration.version) }
    routes.get("\(base)/internal-configuration", needs: .operate) { _ in
      // One store has everything. A functions worker looks for its own ZooKeeper in BookKeeper's field.
      let store = services.configuration.metadataStoreURL
      return try .json([
        "zookeeperServers": store, "configurationStoreServers": store, "ledgersRootPath": "/ledgers",
        "metadataStoreUrl": store, "configurationMetadataStoreUrl": store,
        "bookkeeperMetadataServiceUri": services.configuration.functionPackageStoreURI ?? store,
        "stateStorageServiceUrl": "",
      ])
    }
    routes.get("\(base)/backlog-quota-check", needs: .operate) { _ in
      services.broker.operations.checkBacklogQuotas()
      return .noContent
    }
    routes.get("\(AdminRoutes.base)/bookies/all", needs: .observe) { _ in
      let prefix = "/bookies/available/"
      let keys = try await services.metadata.keys(prefix: prefix)
      return try .json(Bookies(bookies: keys.map { BookieInfo(bookieId: String($0.dropFirst(prefix.count))) }))
    }
  }
}
