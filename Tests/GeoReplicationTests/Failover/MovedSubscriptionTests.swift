import EventLoops
import Failover
import Subscriptions
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import Topics

/// What a region does to a subscription after it was cut off.
@Suite(.oneCore, .virtualTime) struct MovedSubscriptionTests {
  /// Subscribes as a client does, and disconnects.
  private func visit(_ name: String, in copy: SubscriptionCopy, isReplicated: Bool = true) async throws {
    let spec = SubscribeSpec(
      subscription: name, type: .shared, options: ConsumerOptions(consumerID: 1, name: "c"), isDurable: true,
      initial: .latest, rollbackSeconds: 0, isReplicated: isReplicated, properties: [:])
    let topic: Topic = try await copy.topic
    let consumer: SubscriptionConsumer = try await topic.subscriptions.subscribe(spec, sink: SilentSink())
    await topic.perform { _ in consumer.close() }
  }

  private func failOver(_ mesh: GeoMesh, to target: String, isForced: Bool) async throws {
    var sites: [String: any FailoverSite] = [:]
    for name in isForced ? [target] : mesh.names { sites[name] = mesh[name].broker.failover }
    var options = FailoverCoordinator.Options()
    options.isForced = isForced
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh[target].port)"))
    _ = try await FailoverCoordinator(mesh.namespace, sites: sites).run(to: target, options)
  }

  /// A consumer that was admitted during the drain would acknowledge messages after the last flush.
  @Test func noConsumerAttachesOnceTheSubscriptionsAreMoving() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let us = try SubscriptionCopy(mesh["us"])
      try await us.subscribe()
      try await failOver(mesh, to: "us", isForced: false)
      let topic: Topic = try await us.topic
      let draining: NamespaceHome = us.region.broker.resolver.home(of: mesh.namespace).beginning(to: "eu", nowMs: 1)
      await topic.perform { $0.fence?.apply(draining, to: $0) }
      try await visit("s", in: us)
      await topic.perform { $0.fence?.apply(draining.movingSubscriptions(), to: $0) }
      let error = await #expect(throws: BrokerError.self) { try await visit("s", in: us) }
      #expect(error?.kind == .notReady)
    }
  }

  @Test func onlyANewSubscriptionWaitsForTheQuorum() async throws {
    try await GeoMesh.with(["us-eu"], relays: false, namespace: { $0.replicationQuorum = .init(regions: 2) }) { mesh in
      let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
      try await us.subscribe()
      #expect(try await eu.region.broker.subscriptions.subscriptions(of: eu.name) == ["s"])

      try await mesh.cut("us", "eu")
      for isReloaded in [false, true] {
        if isReloaded { try await mesh.restart("us") }
        let error = await #expect(throws: BrokerError.self) { try await visit("new", in: us) }
        #expect(error?.message.contains("waiting for eu") == true)
        try await visit("s", in: us)
      }
      let error = await #expect(throws: BrokerError.self) {
        try await us.region.broker.subscriptions.createSubscription("new", on: us.name)
      }
      #expect(error?.kind == .notReady)

      try await mesh.heal("us", "eu")
      await eventually(within: .seconds(60)) { (try? await visit("new", in: us)) != nil }
      #expect(try await eu.region.broker.subscriptions.subscriptions(of: eu.name) == ["new", "s"])

      // eu lacks the policy, so it refuses the copy.
      try await us.region.policies.updateNamespace(mesh.namespace) { $0.replicateSubscriptions = true }
      await eventually { try await us.topic.onLoop { $0.policies.common.replicateSubscriptions } }
      try await visit("refused", in: us, isReplicated: false)
      #expect(try await eu.region.broker.subscriptions.subscriptions(of: eu.name) == ["new", "s"])
    }
  }

  @Test(arguments: ["unsubscribe", "seek", "clear-backlog"])
  func aReplacedRegionCannotTakeTheBacklogOfASubscriptionInUse(action: String) async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
      try await us.subscribe()
      try await failOver(mesh, to: "us", isForced: false)
      try await us.producer.send(2)
      await eventually { try await eu.backlog() == ["us-0", "us-1"] }
      try await mesh.cut("us", "eu")
      try await failOver(mesh, to: "eu", isForced: true)
      try await visit("s", in: eu)
      try await eu.producer.send(1)

      // This is later by the clock, but in the earlier epoch.
      switch action {
      case "unsubscribe": try await us.topic.subscriptions.delete("s", force: false)
      case "seek": try await us.subscription.seek(to: .latest)
      default: try await us.subscription.skipAll()
      }
      try await mesh.heal("us", "eu")
      // Clearing acknowledges exactly the messages that us had.
      let backlog: [String] = action == "clear-backlog" ? ["eu-0"] : ["eu-0", "us-0", "us-1"]
      for copy in [us, eu] {
        await eventually(within: .seconds(60)) { (try? await copy.backlog()) == backlog }
      }

      // In the current epoch, a deletion applies again.
      let epoch: Int = try await eu.topic.onLoop { $0.subscriptionSync.failoverEpoch }
      await eventually { try await us.topic.onLoop { $0.subscriptionSync.failoverEpoch == epoch } }
      try await us.topic.subscriptions.delete("s", force: false)
      await eventually { try await eu.topic.onLoop { $0.subscriptions.isEmpty } }
    }
  }
}
