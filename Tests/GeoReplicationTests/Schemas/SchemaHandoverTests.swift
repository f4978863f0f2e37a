import EventLoops
import Failover
import LinkWire
import PulsarWire
import Schemas
import TestSupport
import Testing

@testable import Broker
@testable import Catalog

@Suite(.oneCore, .virtualTime) struct SchemaHandoverTests {
  /// The topics that a failover has offered.
  private typealias Offers = NIOLockedValueBox<Set<String>>

  private let schema = SchemaDefinition(type: .string, data: [])

  /// Stores a history as replication does, so that it is not announced.
  private func add(_ name: String, in mesh: GeoMesh) async throws {
    let record = SchemaRecord(version: 0, schema: schema, timestampMs: 1, isDeleted: false)
    _ = try await mesh["us"].broker.context.schemas.merge(
      [record.meaning], [record], into: GeoMesh.topic(name), changedAtMs: nil, strategy: .alwaysCompatible)
  }

  /// From now on, `eu` ignores the courier, whose offers have a time.
  private func watchOffers(in mesh: GeoMesh) -> Offers {
    let offers = Offers([])
    let exchange = mesh["eu"].broker.schemaExchange
    mesh["eu"].broker.linkInbox.register(LinkSchemas.self) { message, sender in
      guard !message.topics.contains(where: { $0.hasChangedAtMs }) else { throw BrokerError.notReady("ignored") }
      offers.withLockedValue { $0.formUnion(message.topics.map(\.topic)) }
      return try await exchange.receive(message, from: sender)
    }
    return offers
  }

  private func awaitLink(in mesh: GeoMesh) async {
    await eventually { try mesh["us"].broker.replication.supports(.schemas, "eu", in: mesh.namespace) }
  }

  @Test func onlyChangedHistoriesAreOfferedWhileClientsAreStopped() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let offers = watchOffers(in: mesh)
      for index in 0..<260 { try await add("t\(index)", in: mesh) }
      await awaitLink(in: mesh)
      var sites: [String: any FailoverSite] = [:]
      for region in mesh.regions { sites[region.name] = region.broker.failover }
      var coordinator = FailoverCoordinator(mesh.namespace, sites: sites)
      coordinator.onEvent = { event in
        guard event == .draining else { return }
        offers.withLockedValue { $0 = [] }
        // One in each range that the last step reads.
        for name in ["late", "z"] { try await add(name, in: mesh) }
      }
      var options = FailoverCoordinator.Options()
      options.address = BrokerAddress(
        ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh["eu"].port)"))
      _ = try await coordinator.run(to: "eu", options)
      let late = try ["late", "z"].map { try GeoMesh.topic($0).description }
      let offered = offers.withLockedValue { $0 }
      #expect(offered == Set(late))
      let stored = try await mesh["eu"].broker.context.schemas.topics(in: mesh.namespace, after: nil)
      #expect(stored.count == 262)
    }
  }

  @Test(arguments: ["restart", "unfinished", "another failover", "policy"])
  func progressCountsOnlyWhileItIsValid(after change: String) async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let offers = watchOffers(in: mesh)
      if change == "policy" { try await mesh.update { $0.replicationClusters = ["us"] } }
      for name in ["a", "b"] { try await add(name, in: mesh) }
      var home = NamespaceHome().beginning(to: "eu", nowMs: 1)
      func handover(_ record: NamespaceHome) -> SchemaHandover {
        SchemaHandover(of: mesh.namespace, to: "eu", in: record, by: mesh["us"].broker)
      }
      await awaitLink(in: mesh)
      var isDone = try await handover(home).prepare(isFirst: true)
      while !isDone, change != "unfinished" { isDone = try await handover(home).prepare(isFirst: false) }
      if change == "restart" { try await mesh.restart("us") }
      if change == "another failover" { home = home.cancelling().beginning(to: "eu", nowMs: 2) }
      if change == "policy" { try await mesh.update { $0.replicationClusters = ["eu", "us"] } }
      await awaitLink(in: mesh)
      offers.withLockedValue { $0 = [] }
      try await handover(home.movingSubscriptions()).finish()
      let count = offers.withLockedValue { $0.count }
      #expect(count == (change == "restart" ? 0 : 2))
      let stored = try await mesh["eu"].broker.context.schemas.topics(in: mesh.namespace, after: nil)
      #expect(stored.count == 2)
    }
  }
}
