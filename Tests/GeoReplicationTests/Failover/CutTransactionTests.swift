import Catalog
import EventLoops
import Failover
import PulsarClient
import TestSupport
import Testing
import TopicLog
import Topics

@testable import Broker

/// Failovers between real regions whose clients use transactions.
@Suite(.oneCore, .virtualTime) struct CutTransactionTests {
  private struct Aborted: Error {}
  private let topic: TopicName

  init() throws { topic = try GeoMesh.topic("t") }

  private func withMesh(_ body: (GeoMesh) async throws -> Void) async throws {
    try await GeoMesh.with(["us-eu"], relays: false, broker: { $0.transactionCoordinatorEnabled = true }, body: body)
  }

  private func withClient(of region: GeoRegion, _ body: (PulsarClient) async throws -> Void) async throws {
    let client = try PulsarClient(serviceURL: "pulsar://127.0.0.1:\(region.port)")
    do { try await body(client) } catch {
      await client.close()
      throw error
    }
    await client.close()
  }

  private func coordinator(_ mesh: GeoMesh) -> FailoverCoordinator {
    var sites: [String: any FailoverSite] = [:]
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    return FailoverCoordinator(mesh.namespace, sites: sites)
  }

  private func failOver(_ mesh: GeoMesh, to target: String, holds: Bool = false) async throws {
    var options = FailoverCoordinator.Options()
    (options.isForced, options.holds) = (holds, holds)
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh[target].port)"))
    _ = try await coordinator(mesh).run(to: target, options)
  }

  private func visible(in region: GeoRegion) async throws -> Int {
    let log = try await region.broker.topics.existingTopic(topic).log
    return try await VisibleMessages(of: log).first(100).count
  }

  @Test func aPlannedFailoverWaitsForATransactionThatHoldsReplicationBack() async throws {
    try await withMesh { mesh in
      try await withClient(of: mesh["us"]) { client in
        let producer = try await client.producer(topic: "\(topic)")
        try await client.withTransaction(timeout: .seconds(600)) { transaction in
          _ = try await producer.send(Message("open"), in: transaction)
          let error = await #expect(throws: FailoverError.self) { try await failOver(mesh, to: "eu") }
          #expect(error?.description.contains("transaction \(transaction.id) holds replication back") == true)
        }
      }
      try await failOver(mesh, to: "eu")
      #expect(try await visible(in: mesh["eu"]) == 1)
    }
  }

  @Test func aCutTransactionIsListedAsVoidAndNeverDelivered() async throws {
    try await withMesh { mesh in
      try await failOver(mesh, to: "us")
      try await withClient(of: mesh["us"]) { client in
        let producer = try await client.producer(topic: "\(topic)")
        try await client.withTransaction(timeout: .seconds(600)) { transaction in
          _ = try await producer.send(Message("before"), in: transaction)
          await eventually {
            try await mesh["eu"].broker.topics.existingTopic(topic).undecidedTransactions(in: 1).first?.messages == 1
          }
          try await mesh.cut("us", "eu")
          _ = try await producer.send(Message("after"), in: transaction)
        }
        await #expect(throws: Aborted.self) {
          try await client.withTransaction { transaction in
            _ = try await producer.send(Message("aborted"), in: transaction)
            throw Aborted()
          }
        }
        _ = try await producer.send(Message("plain"))
      }
      try await mesh.kill("us")
      try await failOver(mesh, to: "eu", holds: true)
      var request = DivergenceRequest(epoch: 2, topics: [])
      request.wantsVerdicts = true
      let active = mesh["eu"].broker.failover
      await eventually { [request] in try await active.answer(request, in: mesh.namespace)?.verdicts?.void.count == 1 }
      let verdicts = try #require(try await active.answer(request, in: mesh.namespace)?.verdicts)

      try await mesh.heal("us", "eu")
      try await mesh.restart("us")
      await eventually { mesh["us"].broker.resolver.home(of: mesh.namespace).region == "eu" }
      let lost = mesh["us"].broker.failover
      let topics = try await lost.divergence(of: mesh.namespace, cuts: active.cuts(of: mesh.namespace))
      #expect(topics.map { [$0.messages, $0.pendingMessages] } == [[1, 1]])
      let void = DivergentTransaction.all(verdicts, topics)
      #expect(void.map(\.messages) == [2] && void.map(\.wasCommitted) == [true])
      let page = try await lost.divergentEntries(of: topic, after: .earliest)
      #expect(page.entries.map(\.transaction) == [void.first?.id, void.first?.id, nil])
      let reader = VoidReader(of: topic) { try await mesh[$0].broker.failover.voidPage($1) }
      for (regions, expected) in [(["eu"], ["eu"]), (["eu", "us"], ["us", "us"])] {
        var read: [String] = []
        try await reader.read(from: regions.map { ($0, Set(void.map(\.id))) }) { region, entries in
          read += entries.map { _ in region }
        }
        #expect(read == expected)
      }

      _ = try await coordinator(mesh).endHold(discarding: false)
      await eventually {
        try await lost.divergence(of: mesh.namespace, cuts: active.cuts(of: mesh.namespace)).first?.pendingMessages == 0
      }
      #expect(try await visible(in: mesh["eu"]) == 1)
    }
  }
}
