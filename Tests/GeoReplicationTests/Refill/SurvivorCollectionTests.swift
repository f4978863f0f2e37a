import Catalog
import EventLoops
import TestSupport
import Testing

@testable import Broker
@testable import Failover

/// A region whose topics are complete. One kind of call takes a minute and ignores cancellation.
private struct SlowSite: RefillSite {
  var slowCall = ""
  var topics = 1
  let checked = NIOLockedValueBox(0)

  private func answer<Value>(_ call: String, _ value: Value) async throws -> Value {
    if call == slowCall {
      try await Task(on: MultiThreadedEventLoopGroup.singleton.any()) { try await pause(for: .seconds(60)) }.value
    }
    return value
  }

  func refillState(of _: NamespaceName, to _: String) async throws -> RefillState {
    try await answer("state", RefillState(incarnation: 1))
  }

  func store(_: RefillOrder, in _: NamespaceName) async throws -> RefillState {
    try await answer("store", RefillState(incarnation: 1))
  }

  func removeOrder(_: Int64, in _: NamespaceName, restored _: String?) -> RefillState { RefillState(incarnation: 1) }

  func refillTopics(in _: NamespaceName, after _: TopicName?) async throws -> RefillListing {
    try await answer("topics", RefillListing(stored: (0..<topics).map { try GeoMesh.topic("t\($0)") }, loaded: []))
  }

  func perform(_ steps: [RefillStep], in _: NamespaceName) async throws -> [RefillAnswer] {
    checked.withLockedValue { $0 += steps.count }
    return try await answer("steps", steps.map { _ in RefillAnswer() })
  }
}

/// A forced failover from `us` to `eu`, when `ap` has more of the messages.
@Suite(.oneCore, .virtualTime) struct SurvivorCollectionTests {
  private struct Killed: Error {}
  private let topic: TopicName

  init() throws { topic = try GeoMesh.topic("t") }

  private func coordinator(_ mesh: GeoMesh) -> FailoverCoordinator {
    var sites: [String: any FailoverSite] = [:]
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    return FailoverCoordinator(mesh.namespace, sites: sites)
  }

  @discardableResult
  private func failOver(
    _ mesh: GeoMesh, to target: String, holds: Bool = false, killedAt: FailoverCoordinator.Event? = nil
  )
    async throws -> [String]
  {
    var (options, coordinator) = (FailoverCoordinator.Options(), coordinator(mesh))
    (options.isForced, options.holds) = (target == "eu", holds)
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh[target].port)"))
    coordinator.onEvent = { if $0 == killedAt { throw Killed() } }
    return try await coordinator.run(to: target, options).uncollected
  }

  /// Every region has five messages, and then `us` loses its link to `eu`.
  private func start(_ mesh: GeoMesh) async throws -> TestProducer {
    try await failOver(mesh, to: "us")
    let producer = TestProducer("p", to: topic, in: mesh["us"])
    try await producer.send(5)
    for name in mesh.names { await wait(for: 5, in: mesh[name]) }
    try await mesh.cut("us", "eu")
    return producer
  }

  private func wait(for count: Int, in region: GeoRegion) async {
    await eventually { try await region.stored(topic).count == count }
  }

  private func orders(_ mesh: GeoMesh) -> Int {
    mesh.regions.count { $0.policies.cachedPolicies(for: mesh.namespace)?.refill != nil }
  }

  @Test(arguments: [false, true]) func aQuorumOfTwoLosesNothingAndResendsAreDropped(relays: Bool) async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: relays, namespace: { $0.replicationQuorum = .init(regions: 2) }) {
      mesh in
      try await start(mesh).send(7)
      try await mesh.kill("us")
      await mesh["ap"].broker.operations.unloadNamespace(mesh.namespace)
      #expect(try await failOver(mesh, to: "eu") == [])
      #expect(try await mesh["eu"].stored(topic).count == 12 && orders(mesh) == 0)
      try await TestProducer("p", to: topic, in: mesh["eu"]).send(14)
      #expect(try await sequences(mesh["eu"].stored(topic)) == ["p": Array(0..<14)])
    }
  }

  @Test(arguments: [false, true]) func onlyUncollectedMessagesDivergeAndAreHeld(relays: Bool) async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: relays) { mesh in
      let producer = try await start(mesh)
      try await producer.send(7)
      await wait(for: 12, in: mesh["ap"])
      try await mesh.cut("us", "ap")
      try await producer.send(3)
      try await mesh.kill("us")
      #expect(try await failOver(mesh, to: "eu", holds: true) == [])
      for name in ["ap", "eu"] { try await mesh.heal("us", name) }
      try await mesh.restart("us")
      await eventually { mesh["us"].broker.resolver.home(of: mesh.namespace).region == "eu" }
      let cuts = try await mesh["eu"].broker.failover.cuts(of: mesh.namespace)
      let divergence = try await mesh["us"].broker.failover.divergence(of: mesh.namespace, cuts: cuts)
      #expect(divergence.map { [$0.messages, $0.pendingMessages] } == [[3, 3]])
      try await pause(for: .seconds(5))
      #expect(try await mesh["eu"].stored(topic).count == 12)
      _ = try await coordinator(mesh).endHold(discarding: false)
      await eventually { try await sequences(mesh["eu"].stored(topic)) == ["p": Array(0..<15)] }
    }
  }

  @Test func aRelayCannotDeliverHeldMessages() async throws {
    try await GeoMesh.with(GeoMesh.triangle) { mesh in
      let producer = try await start(mesh)
      try await mesh.cut("ap", "eu")
      try await producer.send(7)
      await wait(for: 12, in: mesh["ap"])
      try await mesh.kill("us")
      #expect(try await failOver(mesh, to: "eu", holds: true).first?.contains("link to eu is down") == true)
      try await mesh.heal("ap", "eu")
      try await pause(for: .seconds(10))
      #expect(try await mesh["eu"].stored(topic).count == 5)
      _ = try await coordinator(mesh).endHold(discarding: false)
      await wait(for: 12, in: mesh["eu"])
    }
  }

  private func collect(from sites: [String: SlowSite], within time: TimeAmount) async throws -> [String] {
    try await SurvivorCollection(
      namespace: topic.namespace, target: "eu", sites: sites, deadline: .now() + time, patience: .seconds(3),
      onEvent: { _ in }
    ).run(lost: ["us"]).problems
  }

  @Test(arguments: ["state", "store", "topics", "steps"]) func hungSurvivorsDoNotExtendTheDeadline(call: String)
    async throws
  {
    let (slow, healthy, begun) = (SlowSite(slowCall: call), SlowSite(), NIODeadline.now())
    let failures = try await collect(
      from: ["eu": SlowSite(), "a": slow, "b": slow, "c": slow, "d": healthy], within: .seconds(10))
    #expect(.now() < begun + .seconds(11))
    #expect(failures.last?.contains("timed out") == true)
    #expect(healthy.checked.withLockedValue { $0 } == 1)
    // The abandoned calls end within the test.
    try await pause(for: .seconds(60))
  }

  @Test func roundsWithProgressFollowEachOtherWithoutAPause() async throws {
    #expect(try await collect(from: ["eu": SlowSite(), "ap": SlowSite(topics: 4000)], within: .seconds(2)) == [])
  }

  @Test func aBarrierIsReportedAndNotPassed() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false) { mesh in
      try await start(mesh).send(3) { if $0.sequenceID == 6 { $0.replicateTo = ["eu"] } }
      await wait(for: 7, in: mesh["ap"])
      try await mesh.kill("us")
      let begun = NIODeadline.now()
      #expect(try await failOver(mesh, to: "eu").count == 2)
      #expect(try await mesh["eu"].stored(topic).count == 6 && .now() < begun + .seconds(15))
      try await mesh.heal("us", "eu")
      try await mesh.restart("us")
      await eventually { try await sequences(mesh["eu"].stored(topic)) == ["p": Array(0..<8)] }
    }
  }

  @Test(arguments: [false, true]) func anInterruptedRunLeavesNoOrderOnceItEnds(isCancelled: Bool) async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false) { mesh in
      _ = try await start(mesh)
      try await mesh.kill("us")
      await #expect(throws: Killed.self) { try await failOver(mesh, to: "eu", killedAt: .activating) }
      let order = try #require(mesh["ap"].policies.cachedPolicies(for: mesh.namespace)?.refill)
      if isCancelled { _ = try await coordinator(mesh).cancel() } else { try await failOver(mesh, to: "eu") }
      await #expect(throws: PolicyError.self) { try await mesh["ap"].broker.refill.store(order, in: mesh.namespace) }
      #expect(orders(mesh) == 0)
    }
  }
}
