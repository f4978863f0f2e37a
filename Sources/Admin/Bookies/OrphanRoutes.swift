import Broker
import Catalog
import Bytes
import Ledgers
import TopicLog

/// Ledgers that are nobody's: `/api/v1/ledger/orphaned` shows them, `/api/v1/ledger/adopt` gives them to a topic.
struct OrphanRoutes {
  private struct Orphans: Encodable {
    var ledgers: [OrphanReport]
    var warnings: [String]
  }

  private struct Wish: Decodable {
    var ledgers: [LedgerID]?
  }

  /// The subscription that keeps what was given to a topic, unless the request names another one.
  private static let subscription = "adopted"

  var services: BookieAdminServices

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let base = "\(BookieAdminRoutes.base)/ledger"
    routes.get("\(base)/orphaned", needs: .operate) { request in
      let topic = try request.query["topic"].map { Name(try TopicName($0).description) }
      let search: OrphanSearch = try await Self.search(services)
      let found = try await search.all().map(\.report)
      let failures: [String: String] = search.archive?.listing.failures ?? [:]
      let warnings: [String] = failures.map { "failed to list the tiered storage of \($0.key): \($0.value)" }.sorted()
      return try .json(
        Orphans(ledgers: found.filter { topic == nil || $0.topic.map { Name($0) } == topic }, warnings: warnings))
    }
    routes.put("\(base)/adopt", needs: .operate) { request in
      guard let text = request.query["topic"] else { throw AdminFailure(400, "Missing query parameter: topic") }
      let topic = try TopicName(text)
      let source = try request.query["of"].map { try TopicName($0) } ?? topic
      let wish = request.isBodyEmpty ? nil : try request.json(Wish.self, "{\"ledgers\": [7, 8]}")
      let adoption = OrphanAdoption(
        search: try await Self.search(services), topic: topic,
        subscription: request.query["subscription"] ?? Self.subscription, isDryRun: try request.flag("dry_run"),
        allowsLoss: try request.flag("allow_loss"),
        offloaded: { try await services.broker?.storedEntry(at: $0, of: topic) },
        tieredPolicies: { Self.tieredPolicies(of: $0, services.broker) })
      return try .json(try await adoption.run(of: source, only: wish?.ledgers.map { Set($0) }))
    }
  }

  private static func tieredPolicies(of topic: TopicName, _ broker: Broker?) -> PersistencePolicies? {
    guard let broker else { return nil }
    let own: TopicPolicies? = broker.policies.cachedTopicPolicies(for: topic)
    let inherited: NamespacePolicies? = broker.policies.cachedPolicies(for: topic.namespace)
    let offload: OffloadPolicy = OffloadPolicy(topic: own, namespace: inherited, broker: broker.configuration.offload)
    guard offload.isRequested else { return nil }
    return own?.persistence ?? inherited?.persistence ?? broker.configuration.defaults.persistence
  }

  /// The bookies of this process look now, the others have looked when they started or last collected garbage.
  private static func search(_ services: BookieAdminServices) async throws -> OrphanSearch {
    for bookie in services.sources.bookies where bookie.isRunning { try await bookie.collectGarbage() }
    var search: OrphanSearch = OrphanSearch(operations: try services.operations)
    if let broker: Broker = services.broker { search.archive = try await ArchiveSearch(broker.archives) }
    return search
  }
}
