import Access
import EventLoops
import FoundationEssentials
import LinkWire
import MetadataStore
import PulsarWire
import TestSupport
import Testing
import Transactions

@testable import Broker
@testable import Catalog
@testable import Failover
@testable import GeoReplication
@testable import TopicLog
@testable import Topics

/// A target that calls `beforeDiscard` after the refill's last check.
private struct DiscardingSite: RefillSite {
  let site: any RefillSite
  let beforeDiscard: @Sendable () async throws -> Void

  func refillState(of namespace: NamespaceName, to target: String) async throws -> RefillState {
    try await site.refillState(of: namespace, to: target)
  }

  func store(_ order: RefillOrder, in namespace: NamespaceName) async throws -> RefillState {
    try await site.store(order, in: namespace)
  }

  func removeOrder(_ id: Int64, in namespace: NamespaceName, restored: String?) async throws -> RefillState {
    try await site.removeOrder(id, in: namespace, restored: restored)
  }

  func refillTopics(in namespace: NamespaceName, after: TopicName?) async throws -> RefillListing {
    try await site.refillTopics(in: namespace, after: after)
  }

  func perform(_ steps: [RefillStep], in namespace: NamespaceName) async throws -> [RefillAnswer] {
    if case .discard? = steps.first?.action { try await beforeDiscard() }
    return try await site.perform(steps, in: namespace)
  }
}

/// Transactions, former owners and backlogs that coincide with a refill of `us` from `eu`.
@Suite(.oneCore, .virtualTime) struct RefillRaceTests {
  private let topic: TopicName
  private let caller = TransactionCaller(role: "")

  init() throws { topic = try GeoMesh.topic("t") }

  private func withMesh(relays: Bool = false, _ body: (GeoMesh) async throws -> Void) async throws {
    try await GeoMesh.with(["us-eu"], relays: relays, broker: { $0.transactionCoordinatorEnabled = true }, body: body)
  }

  /// Returns when both regions have the messages.
  private func publish(in region: String, _ mesh: GeoMesh) async throws {
    try await TestProducer("old", to: topic, in: mesh[region]).send(2)
    for region in mesh.regions { await eventually { try await region.stored(topic).count == 2 } }
  }

  private func storeOrder(_ id: Int64 = 1, in region: String, _ mesh: GeoMesh) async throws {
    let order = RefillOrder(id: id, region: "us", sources: ["eu"], topic: topic.description)
    _ = try await mesh[region].broker.refill.store(order, in: mesh.namespace)
    let copy = try await mesh[region].broker.topics.existingTopic(topic)
    await eventually { try await copy.onLoop { $0.refillOrder?.id == id } }
  }

  /// Begins epoch 1.
  private func activateEU(_ mesh: GeoMesh) async throws {
    var (sites, options) = ([String: any FailoverSite](), FailoverCoordinator.Options())
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh["eu"].port)"))
    _ = try await FailoverCoordinator(mesh.namespace, sites: sites).run(to: "eu", options)
  }

  private func openTransaction(in region: GeoRegion) async throws -> TransactionID {
    let id = try await region.broker.transactions.handle(.open(timeoutMs: 3_600_000), coordinator: 0, by: caller)
    _ = try await region.broker.transactions.handle(.add(id, topics: [topic]), coordinator: 0, by: caller)
    return id
  }

  /// A begin record is a local entry, and the region's own messages cannot be restored after one.
  @Test func aTransactionJoinsATopicOnlyAfterItsRefill() async throws {
    try await withMesh { mesh in
      let us = mesh["us"]
      try await publish(in: "us", mesh)
      try await us.broker.deleter.deleteTopic(topic, force: true)
      try await us.broker.creator.createTopic(topic)
      try await storeOrder(in: "us", mesh)
      let joining = Task(on: testLoops.next()) { try await openTransaction(in: us) }
      try await pause(for: .seconds(1))
      #expect(try await us.broker.topics.existingTopic(topic).onLoop { $0.log.totalEntries } == 0)

      try await mesh.refill("us", topic: topic)
      _ = try await joining.value
      #expect(try await us.stored(topic).prefix(2).map(\.text) == ["old-0", "old-1"])
    }
  }

  /// Each would delete the other's only source.
  @Test func aReplacementStopsIfItsSourceIsBeingReplaced() async throws {
    try await withMesh { mesh in
      try await publish(in: "us", mesh)
      var options = RefillPlan.Options()
      options.replaces = true
      let sites: [String: any RefillSite] = ["us": mesh["us"].broker.refill, "eu": mesh["eu"].broker.refill]
      let coordinator = RefillCoordinator(mesh.namespace, target: "eu", sites: sites)
      let plan = try await coordinator.plan(
        RefillOrder(id: 2, region: "eu", sources: ["us"], topic: topic.description), options)
      try await storeOrder(in: "us", mesh)
      let error = await #expect(throws: FailoverError.self) { try await coordinator.run(plan) }
      #expect(error?.kind == .refused)
      #expect(try await mesh["eu"].stored(topic).count == 2)
      #expect(try await mesh["eu"].broker.refill.refillState(of: mesh.namespace, to: "eu").order == nil)
    }
  }

  @Test(arguments: ["us", "eu"]) func aSourceTrimsNothingBetweenTheLastCheckAndTheEnd(origin: String) async throws {
    try await withMesh { mesh in
      try await publish(in: origin, mesh)
      let source = try await mesh["eu"].broker.topics.existingTopic(topic)
      try await source.onLoop { $0.log.endLedger() }
      try await TestProducer("new", to: topic, in: mesh[origin]).send(1)
      for region in mesh.regions { await eventually { try await region.stored(topic).count == 3 } }
      let truncate: @Sendable () async throws -> Void = {
        // The replicator's cursor must have passed the entries.
        try await pause(for: .seconds(3))
        try await source.snapshots.save()
        try await source.log.truncate()
      }
      let sites: [String: any RefillSite] = [
        "us": DiscardingSite(site: mesh["us"].broker.refill, beforeDiscard: truncate), "eu": mesh["eu"].broker.refill,
      ]
      let coordinator = RefillCoordinator(mesh.namespace, target: "us", sites: sites)
      var options = RefillPlan.Options()
      options.replaces = true
      _ = try await coordinator.run(coordinator.plan(mesh.order("us", topic: topic), options))
      #expect(try await mesh["us"].stored(topic).map(\.text) == ["old-0", "old-1", "new-0"])
      await eventually {
        try await truncate()
        return await source.perform { $0.log.trimmedThrough > .earliest }
      }
    }
  }

  @Test func aFormerOwnerDoesNotDescribeTheDeletedCopy() async throws {
    try await withMesh { mesh in
      try await publish(in: "us", mesh)
      try await storeOrder(in: "us", mesh)
      let us = mesh["us"].broker
      let sender = LinkSender(region: "eu", incarnation: mesh["eu"].incarnation, principal: Principal())
      var request = LinkRelay()
      (request.topic, request.body) = (topic.description, Data(try RelayExchange(orderID: 1).encoded()))
      #expect(try await us.linkReceiver.receive(request, from: sender).outcome == .answered)

      // The next owner has deleted the topic, and this broker has not noticed.
      let key = try await us.topics.existingTopic(topic).onLoop { $0.log.keys.topic }
      try await us.context.metadata.delete(key)
      let error = await #expect(throws: BrokerError.self) { try await us.linkReceiver.receive(request, from: sender) }
      #expect(error?.message.contains("not served by this broker") == true)
    }
  }

  /// A former owner that has lost its metadata session does not get the order, but still answers relays.
  @Test func aSourceDoesNotTrustABrokerThatLacksTheOrder() async throws {
    try await withMesh(relays: true) { mesh in
      try await publish(in: "us", mesh)
      // The copy then has a watermark that covers everything the source could send.
      try await mesh.refill("us", topic: topic, replaces: true)
      try await storeOrder(2, in: "eu", mesh)
      let source = try await mesh["eu"].broker.topics.existingTopic(topic)
      try await pause(for: .seconds(10))
      #expect(try await !source.refillProgress(of: 2, through: nil).isDone)

      try await storeOrder(2, in: "us", mesh)
      await eventually { try await source.refillProgress(of: 2, through: nil).isDone }
    }
  }

  /// A refill can still rewind the cursor, so the target must not conclude that it has all earlier epochs.
  @Test(arguments: [false, true]) func aBacklogHasAFirstEpochOnlyOutsideARefill(isRefilling: Bool) async throws {
    try await withMesh { mesh in
      try await activateEU(mesh)
      try await publish(in: "eu", mesh)
      if isRefilling { for name in mesh.names { try await storeOrder(in: name, mesh) } }
      let source = try await mesh["eu"].broker.topics.existingTopic(topic)
      let replicator = try #require(await source.onLoop { $0.runningReplicators["us"] as? Replicator })
      await eventually {
        try await source.onLoop { _ in !replicator.owesHistory && replicator.unconfirmedBacklog?.messages == 0 }
      }
      try await mesh.cut("us", "eu")
      try await TestProducer("new", to: topic, in: mesh["eu"]).send(1)
      await eventually { try await source.onLoop { _ in replicator.oldestEpoch?.epoch == 1 } }

      let target = OwedEntries.Origin(region: "us", incarnation: mesh["us"].incarnation)
      let epochs = try await source.onLoop { _ in replicator.holdings(for: target).map(\.fromEpoch) }
      #expect(epochs == [isRefilling ? 0 : 1])
    }
  }

  /// The coordinator needs this to distinguish refilled history from late messages.
  @Test(arguments: [false, true]) func aPartReportsTheEpochInWhichItsTopicWasEmpty(wasEmpty: Bool) async throws {
    try await withMesh { mesh in
      try await mesh["eu"].broker.creator.createTopic(topic)
      if !wasEmpty { try await publish(in: "eu", mesh) }
      try await activateEU(mesh)
      let id = try await openTransaction(in: mesh["eu"])
      await eventually {
        let parts = try await mesh["us"].broker.topics.existingTopic(topic).onLoop { PartReporter.parts([id], of: $0) }
        return parts.map { $0.emptyInEpoch == 1 } == [wasEmpty]
      }
    }
  }
}
