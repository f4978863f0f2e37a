@testable import Catalog
import EventLoops
import PulsarWire
import Schemas
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Failover
@testable import Subscriptions
@testable import Topics

extension GeoMesh {
  func refiller(of target: String, without omitted: String? = nil) -> RefillCoordinator {
    var sites: [String: any RefillSite] = [:]
    for region in regions where region.name != omitted { sites[region.name] = region.broker.refill }
    var coordinator = RefillCoordinator(namespace, target: target, sites: sites)
    coordinator.stallTimeout = .seconds(20)
    return coordinator
  }

  func order(_ target: String, topic: TopicName? = nil) -> RefillOrder {
    RefillOrder(
      id: 1, region: target, sources: regions.map(\.name).filter { topology.isLinked($0, target) },
      lostRegions: names.filter { !self[$0].isRunning }, topic: topic?.description)
  }

  /// As the command creates the namespace.
  fileprivate func rebuildHeld(_ name: String) async throws {
    var order = order(name).at(.creating)
    order.lostRegions.removeAll { $0 == name }
    try await rebuild(name) { $0.refill = order }
  }

  func refill(_ target: String, topic: TopicName? = nil, replaces: Bool = false) async throws {
    var options = RefillPlan.Options()
    options.replaces = replaces
    let coordinator = refiller(of: target)
    #expect(try await coordinator.run(coordinator.plan(order(target, topic: topic), options)) == [])
    #expect(regions.allSatisfy { $0.policies.cachedPolicies(for: namespace)?.refill == nil })
  }
}

@Suite(.oneCore, .virtualTime) struct RefillTests {
  private struct Killed: Error {}
  private let topic: TopicName

  init() throws { topic = try GeoMesh.topic("t") }

  private func texts(_ region: GeoRegion) async throws -> [String] { try await region.stored(topic).map(\.text) }
  private func numbered(_ name: String, _ range: Range<Int>) -> [String] { range.map { "\(name)-\($0)" } }

  /// Returns when every running region has the messages.
  private func publish(_ name: String, _ count: Int, in region: String, _ mesh: GeoMesh) async throws {
    try await TestProducer(name, to: topic, in: mesh[region]).send(count)
    for region in mesh.regions { await eventually { try await texts(region).contains("\(name)-\(count - 1)") } }
  }

  @Test func partialHoldersAreMergedInOrder() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false) { mesh in
      try await TestProducer("p", to: topic, in: mesh["us"]).send(9) {
        $0.replicateTo = [$0.sequenceID % 2 == 0 ? "eu" : "ap"]
      }
      await eventually { try await texts(mesh["eu"]).count + texts(mesh["ap"]).count == 9 }
      try await mesh.rebuildHeld("us")
      try await mesh.refill("us")
      #expect(try await texts(mesh["us"]) == numbered("p", 0..<9))
    }
  }

  @Test func historyPrecedesNewMessagesAndIsNotEchoed() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await publish("old", 50, in: "us", mesh)
      try await mesh.kill("us")
      try await publish("meanwhile", 5, in: "eu", mesh)
      try await mesh.rebuildHeld("us")
      let producer = TestProducer("new", to: topic, in: mesh["us"])
      await #expect(throws: (any Error).self) { try await producer.send(1, within: .seconds(2)) }
      try await mesh.refill("us")
      try await publish("new", 1, in: "us", mesh)
      for region in mesh.regions {
        #expect(try await texts(region) == numbered("old", 0..<50) + numbered("meanwhile", 0..<5) + ["new-0"])
      }
    }
  }

  @Test(arguments: [false, true]) func aBacklogLimitDoesNotShortenTheHistory(replaces: Bool) async throws {
    try await GeoMesh.with(
      ["us-eu"], relays: false,
      namespace: {
        $0.replicationBacklogLimit = .init(maxAgeSeconds: 10, action: .drop)
        // The resend spans several measurements.
        $0.replicatorDispatchRate["eu"] = .unlimited
        $0.replicatorDispatchRate["eu"]?.dispatchThrottlingRateInMsg = 2
      },
      body: { mesh in
        try await publish("sent", 2, in: "eu", mesh)
        try await mesh.cut("us", "eu")
        try await TestProducer("dropped", to: topic, in: mesh["eu"]).send(10)
        await eventually(within: .seconds(60)) { await mesh.link(from: "eu", to: "us")?.gaps == 1 }
        try await mesh.heal("us", "eu")
        try await publish("later", 1, in: "eu", mesh)
        if !replaces { try await mesh.rebuildHeld("us") }
        try await mesh.refill("us", topic: replaces ? topic : nil, replaces: replaces)
        #expect(try await texts(mesh["us"]) == numbered("sent", 0..<2) + numbered("dropped", 0..<10) + ["later-0"])
        #expect(await mesh.link(from: "eu", to: "us")?.gaps == 0)
        #expect(
          try await mesh["us"].broker.topics.existingTopic(topic).onLoop { $0.inboundGaps["eu"]?.records ?? [] } == [])
      })
  }

  @Test func aStandbyNeedsALinkButNoReplicationToTheTarget() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await mesh["eu"].policies.setReplicationClusters(mesh.namespace, ["eu"])
      try await publish("p", 5, in: "us", mesh)
      try await mesh.rebuildHeld("us")
      try await mesh.cut("us", "eu")
      let error = await #expect(throws: FailoverError.self) { try await mesh.refill("us") }
      #expect(error?.description.contains("link to us is down") == true)
      try await mesh.heal("us", "eu")
      try await mesh.refill("us")
      #expect(try await texts(mesh["us"]) == numbered("p", 0..<5))
    }
  }

  @Test(arguments: [false, true]) func aThirdRegionsMessagesArrive(isLost: Bool) async throws {
    try await GeoMesh.with(isLost ? GeoMesh.triangle : GeoMesh.hub, relays: !isLost) { mesh in
      for name in mesh.names { try await publish(name, 20, in: name, mesh) }
      if isLost { try await mesh.kill("eu") }
      try await mesh.rebuildHeld("us")
      try await mesh.refill("us")
      #expect(try await sequences(mesh["us"].stored(topic)) == sequences(mesh["ap"].stored(topic)))
    }
  }

  @Test func aSpokeGetsADeletedTopicBackThroughTheHub() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      for name in mesh.names { try await publish(name, 20, in: name, mesh) }
      try await mesh.refill("us", topic: topic, replaces: true)
      #expect(try await sequences(mesh["us"].stored(topic)) == sequences(mesh["ap"].stored(topic)))
    }
  }

  @Test func partitionsSchemasAndSubscriptionsOfUnloadedTopicsReturn() async throws {
    try await GeoMesh.with(["us-eu"], relays: false, namespace: { $0.schemaCompatibilityStrategy = .alwaysCompatible })
    { mesh in
      let (eu, empty) = (mesh["eu"].broker, try GeoMesh.topic("empty"))
      try await eu.creator.createPartitionedTopic(empty, partitions: 3)
      for type in [ProtoSchema.TypeEnum.string, .int32, .int64] {
        try await eu.schemas.postSchema(SchemaDefinition(type: type, data: []), to: empty)
      }
      try await publish("p", 5, in: "us", mesh)
      try await eu.subscriptions.createSubscription("s", on: topic)
      try await mesh.rebuildHeld("us")
      await eu.operations.unloadNamespace(mesh.namespace)
      try await mesh.refill("us")
      #expect(try await mesh["us"].broker.creator.partitions(of: empty) == 3)
      #expect(
        try await mesh["us"].broker.schemas.schemaVersions(of: empty).map(\.schema.type) == [.string, .int32, .int64])
      #expect(try await SubscriptionCopy(mesh["us"]).backlog() == numbered("p", 0..<5))
    }
  }

  @Test func aRecreatedTopicIsReplacedOnlyOnRequestAndAfterItHasDrained() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      for name in mesh.names { try await publish(name, 10, in: name, mesh) }
      try await mesh["us"].broker.deleter.deleteTopic(topic, force: true)
      try await publish("later", 2, in: "eu", mesh)
      try await mesh.path(from: "us", to: "eu").setRefusing(true)
      try await mesh.path(from: "us", to: "eu").reset()
      try await TestProducer("new", to: topic, in: mesh["us"]).send(3)
      #expect(try await mesh.refiller(of: "us").plan(mesh.order("us")).warnings.contains { $0.contains("--replace") })
      let refusal = await #expect(throws: FailoverError.self) { try await mesh.refill("us", topic: topic) }
      #expect(refusal?.kind == .refused)
      let stall = await #expect(throws: FailoverError.self) {
        try await mesh.refill("us", topic: topic, replaces: true)
      }
      #expect(try await texts(mesh["us"]).count == 5 && stall?.kind == .timedOut)
      try await mesh.heal("us", "eu")
      try await mesh.refill("us", topic: topic, replaces: true)
      #expect(try await texts(mesh["us"]).count == 25)
      try await publish("last", 1, in: "us", mesh)
      #expect(try await sequences(mesh["us"].stored(topic)) == sequences(mesh["eu"].stored(topic)))
    }
  }

  @Test func anInterruptedRefillContinuesAfterRestartsOrIsCancelled() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await TestProducer("p", to: topic, in: mesh["us"]).send(300, padding: 10_000)
      await eventually { try await texts(mesh["eu"]).count == 300 }
      try await mesh.rebuildHeld("us")
      var (order, coordinator) = (mesh.order("us"), mesh.refiller(of: "us"))
      order.bytesPerSecond = 200_000
      coordinator.onProgress = { if $0.remainingBytes < 2_500_000 { throw Killed() } }
      await #expect(throws: Killed.self) { try await coordinator.run(coordinator.plan(order)) }
      #expect((1..<300).contains(try await texts(mesh["us"]).count))
      order.id = 2
      await #expect(throws: PolicyError.self) { try await mesh["eu"].broker.refill.store(order, in: mesh.namespace) }
      for name in mesh.names { try await mesh.restart(name) }
      try await mesh.refill("us")
      #expect(try await sequences(mesh["us"].stored(topic)) == ["p": Array(0..<300)])

      for region in mesh.regions { _ = try await region.broker.refill.store(order, in: mesh.namespace) }
      #expect(try await mesh.refiller(of: "us").cancel() == ["us", "eu"])
      try await publish("new", 1, in: "us", mesh)
    }
  }

  /// The history spans several blocks of the origin index. A deleted topic gets back entries of the current incarnation.
  @Test(arguments: [false, true]) func aReplicatedSubscriptionKeepsItsPosition(isRebuilt: Bool) async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let eu = try SubscriptionCopy(mesh["eu"])
      try await publish("before", 5, in: "us", mesh)
      try await eu.subscribe(at: .latest)
      try await publish("p", 2100, in: "us", mesh)
      try await publish("e", 2, in: "eu", mesh)
      try await eu.acknowledge(Set(numbered("p", 0..<2097) + ["e-0"]).subtracting(["p-7"]))
      try await eu.flush()
      if isRebuilt {
        try await mesh.rebuildHeld("us")
      } else {
        try await mesh["us"].broker.deleter.deleteTopic(topic, force: true)
      }
      let us = try SubscriptionCopy(mesh["us"])
      // A consumer has reconnected before the refill.
      if !isRebuilt { try await us.subscribe(at: .latest) }
      try await mesh.refill("us", topic: isRebuilt ? nil : topic)
      try await us.flush()
      for copy in [us, eu] { #expect(try await Set(copy.backlog()) == ["p-7", "p-2097", "p-2098", "p-2099", "e-1"]) }

      try await publish("new", 2, in: "us", mesh)
      try await eu.acknowledge(["p-2098"])
      try await eu.flush()
      try await us.acknowledge(["p-7", "p-2097", "e-1", "new-0"])
      try await us.flush()
      for copy in [us, eu] { #expect(try await copy.backlog() == ["new-1", "p-2099"]) }

      for (seeker, other, first) in [(us, eu, 2090), (eu, us, 3)] {
        try await seeker.subscription.seek(to: seeker.position("p-\(first)"))
        try await seeker.flush()
        // The regions order the origins differently, so the copy rewinds further and then acknowledges up to the start.
        await eventually {
          try await other.topic.perform { $0.subscriptions["s"]?.replica?.hasEarlyAcknowledgements == false }
        }
        #expect(try await other.backlog().filter { $0.hasPrefix("p") } == numbered("p", first..<2100).sorted())
      }
    }
  }

  @Test(arguments: [false, true]) func aRegionWithNewMessagesIsWarnedAndRefilled(relays: Bool) async throws {
    try await GeoMesh.with(["us-eu"], relays: relays) { mesh in
      try await publish("old", 3, in: "us", mesh)
      try await mesh.rebuild("us")
      try await publish("new", 1, in: "us", mesh)
      #expect(
        try await mesh.refiller(of: "us").plan(mesh.order("us")).warnings.first?.contains("newer messages") == true)
      try await mesh.refill("us")
      #expect(try await texts(mesh["us"]) == ["new-0"] + numbered("old", 0..<3))
    }
  }

  @Test(arguments: [false, true]) func aRestoredTopicIsTheSourceOfTheNextRefill(relays: Bool) async throws {
    try await GeoMesh.with(["us-eu"], relays: relays) { mesh in
      for name in mesh.names { try await publish(name, 3, in: name, mesh) }
      try await mesh["us"].broker.deleter.deleteTopic(topic, force: true)
      await eventually { await mesh.link(from: "eu", to: "us")?.gaps == 1 }
      try await mesh.refill("us", topic: topic)
      try await publish("new", 2, in: "us", mesh)
      try await mesh.rebuildHeld("eu")
      try await mesh.refill("eu")
      for region in mesh.regions {
        #expect(try await sequences(region.stored(topic)) == ["us": [0, 1, 2], "eu": [0, 1, 2], "new": [0, 1]])
        #expect(try await region.broker.topics.existingTopic(topic).perform { $0.inboundGaps } == [:])
      }
    }
  }

  private var replacing: RefillPlan.Options {
    var options = RefillPlan.Options()
    options.replaces = true
    return options
  }

  @Test func replacingIsRefusedUnlessEveryOriginReturns() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false) { mesh in
      var order = RefillOrder(id: 1, region: "us", sources: ["eu"], topic: topic.description)
      func refusal(_ order: RefillOrder) async throws -> String {
        try await mesh.refiller(of: "us", without: "ap").plan(order, replacing).refusal ?? "none"
      }
      try await publish("u", 1, in: "us", mesh)
      #expect(try await refusal(order).contains("from us to ap"))
      try await publish("a", 1, in: "ap", mesh)
      #expect(try await refusal(order).contains("lose the messages from ap"))
      order.lostRegions = ["ap"]
      #expect(try await refusal(order) == "none")
      try await mesh.cut("ap", "eu")
      try await TestProducer("b", to: topic, in: mesh["ap"]).send(1)
      await eventually { try await texts(mesh["us"]).count == 3 }
      #expect(try await refusal(order).contains("no source can send"))
      try await mesh["ap"].policies.setReplicationClusters(mesh.namespace, ["ap", "eu"])
      let plan = try await mesh.refiller(of: "us").plan(mesh.order("us", topic: topic), replacing)
      #expect(plan.refusal?.contains("ap no longer replicates") == true)
      let pulsar = RefillTopic.Origin(region: "ap", incarnation: 0, position: .earliest)
      #expect(RefillSenders().obstacle(to: pulsar, in: plan.topics[0], order)?.contains("Pulsar") == true)
    }
  }

  @Test func aMessagePublishedAfterThePlanIsNotDiscarded() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await mesh["us"].policies.setReplicationClusters(mesh.namespace, ["us"])
      try await publish("e", 1, in: "eu", mesh)
      let (coordinator, site) = (mesh.refiller(of: "us"), mesh["us"].broker.refill)
      let plan = try await coordinator.plan(mesh.order("us", topic: topic), replacing)
      #expect(plan.refusal == nil)
      try await TestProducer("late", to: topic, in: mesh["us"]).send(1)
      let error = await #expect(throws: FailoverError.self) { try await coordinator.run(plan) }
      #expect(error?.kind == .refused)
      #expect(try await site.refillState(of: mesh.namespace, to: "us").order == nil)
      _ = try await site.store(plan.order.at(.preparing), in: mesh.namespace)
      #expect(try await site.perform([RefillStep(topic, .discard(order: 1))], in: mesh.namespace)[0].problem != nil)
      #expect(try await texts(mesh["us"]) == ["e-0", "late-0"])
    }
  }

  @Test(arguments: [false, true]) func subscriptionsSurviveAnInterruptAfterTheDiscard(isCancelled: Bool) async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await publish("e", 2, in: "eu", mesh)
      try await mesh["us"].broker.subscriptions.createSubscription("s", on: topic)
      let site = mesh["us"].broker.refill
      _ = try await site.store(mesh.order("us", topic: topic).at(.preparing), in: mesh.namespace)
      #expect(try await site.perform([RefillStep(topic, .discard(order: 1))], in: mesh.namespace)[0].isDone)
      try await mesh.restart("us")
      if isCancelled { _ = try await mesh.refiller(of: "us").cancel() }
      try await mesh.refill("us", topic: topic, replaces: true)
      #expect(try await SubscriptionCopy(mesh["us"]).backlog() == ["e-0", "e-1"])
      #expect(try await SavedSubscriptions(of: topic, in: mesh["us"].broker.context.metadata).all() == [])
    }
  }

  @Test func aStoredSourceIsDroppedOnlyOnRequest() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false) { mesh in
      var (order, options) = (mesh.order("us"), RefillPlan.Options())
      for region in mesh.regions { _ = try await region.broker.refill.store(order, in: mesh.namespace) }
      let coordinator = mesh.refiller(of: "us", without: "ap")
      #expect(await coordinator.missingSources() == ["ap"])
      (order.sources, options.omitted) = (["eu"], ["ap"])
      #expect(try await coordinator.plan(order).refusal?.contains("ap is a source") == true)
      #expect(try await coordinator.plan(order, options).refusal == nil)
      order.lostRegions = ["ap"]
      #expect(try await coordinator.plan(order).refusal == nil)
      try await mesh.kill("us")
      #expect(await mesh.refiller(of: "us", without: "ap").missingSources() == ["ap"])
    }
  }

  @Test func aSourceThatCannotLearnOfARebuildIsReported() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false) { mesh in
      try await publish("a", 1, in: "ap", mesh)
      try await mesh.cut("ap", "eu")
      try await mesh.rebuild("ap")
      let (coordinator, order) = (mesh.refiller(of: "us"), mesh.order("us", topic: topic))
      let plan = try await coordinator.plan(order, replacing)
      #expect(plan.warnings.first?.contains("eu has no working link to ap") == true && plan.refusal != nil)
      try await mesh.heal("ap", "eu")
      await eventually { try await coordinator.plan(order, replacing).refusal == nil }
    }
  }

  @Test func aStuckTopicGivesWayAndIsNeverCountedAsDone() throws {
    let other = try GeoMesh.topic("u")
    var queue = RefillQueue(width: 1)
    queue.add(topic, bytesByRegion: ["eu": 10, "ap": 7])
    queue.add(other, bytesByRegion: ["eu": 5])
    #expect(queue.nextRound() == ["eu": [topic], "ap": [topic]])
    queue.record(RefillAnswer(), for: topic, from: "eu")
    queue.record(RefillAnswer(isDone: false, problem: "down"), for: topic, from: "ap")
    #expect(queue.remainingBytes == 12 && queue.problems.count == 1)
    #expect(queue.nextRound() == ["eu": [other]])
    queue.record(RefillAnswer(), for: other, from: "eu")
    #expect(queue.nextRound() == ["ap": [topic]])
    #expect(queue.remaining == 1)
  }

  @Test func aStepWithoutItsOrderIsNotDone() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await publish("p", 1, in: "us", mesh)
      let steps = [RefillStep(topic, .progress(order: 1, through: nil)), RefillStep(topic, .discard(order: 1))]
      #expect(try await mesh["eu"].broker.refill.perform(steps, in: mesh.namespace).map(\.isDone) == [false, false])
      #expect(try await texts(mesh["eu"]) == ["p-0"])
    }
  }
}
