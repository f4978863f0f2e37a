import FailoverFixtures
import Catalog
import Election
import EventLoops
import Failover
import LinkWire
import Ownership
import TestSupport
import Testing

@testable import Broker
@testable import FailoverService

/// Three regions that vote, with `us` active and a quorum of two.
@Suite(.oneCore, .virtualTime) struct PromotionTests {
  private let topic: TopicName

  init() throws { topic = try GeoMesh.topic("t") }

  private func address(of region: GeoRegion) -> String { "pulsar://127.0.0.1:\(region.port)" }

  private func coordinator(_ mesh: GeoMesh) -> FailoverCoordinator {
    var sites: [String: any FailoverSite] = [:]
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    return FailoverCoordinator(mesh.namespace, sites: sites)
  }

  private func withVoters(_ body: (GeoMesh) async throws -> Void) async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false, namespace: { $0.replicationQuorum = .init(regions: 2) }) {
      mesh in
      for region in mesh.regions {
        try await region.policies.updateCluster(region.name) { $0.brokerServiceUrl = address(of: region) }
      }
      var order = AutoFailoverOrder(.enable)
      (order.region, order.policy) = ("us", MandateSketch.trio)
      order.home = try await coordinator(mesh).run(to: "us").home
      for name in ["ap", "eu", "us"] {
        #expect(try await mesh[name].broker.autoFailover.obey(order, in: mesh.namespace).refusal == nil)
      }
      await eventually(within: .seconds(60)) {
        mesh.regions.allSatisfy { $0.broker.votes.vote(of: mesh.namespace)?.mandate.eligibleStandbys == ["eu", "ap"] }
      }
      try await body(mesh)
    }
  }

  @Test(arguments: [false, true]) func aStandbyKeepsWhatTheActiveRegionRetains(isPartitioned: Bool) async throws {
    try await withVoters { mesh in
      let part = isPartitioned ? topic.partition(1) : topic
      func delete(in name: String) async throws {
        let deleter = mesh[name].broker.deleter
        try await isPartitioned
          ? deleter.deletePartitionedTopic(topic, force: true) : deleter.deleteTopic(topic, force: true)
      }
      if isPartitioned { try await mesh["us"].broker.creator.createPartitionedTopic(topic, partitions: 2) }
      try await TestProducer("app", to: part, in: mesh["us"]).send(1)
      try await pause(for: .seconds(2))
      let retained = await #expect(throws: BrokerError.self) { try await delete(in: "eu") }
      #expect(retained?.kind == .conflict && retained?.message.contains("us retains its messages") == true)
      try await mesh.cut("us", "ap")
      let unasked = await #expect(throws: BrokerError.self) { try await delete(in: "ap") }
      #expect(unasked?.kind == .conflict && unasked?.message.contains("could not be asked") == true)
      try await mesh.heal("us", "ap")
      for name in ["us", "eu", "ap"] {
        try await pause(for: .seconds(15))
        #expect(try await mesh[name].stored(part).count == 1)
        try await delete(in: name)
      }
      for region in mesh.regions { #expect(try await region.broker.catalog.listTopics(in: mesh.namespace) == []) }
    }
  }

  @Test func theActiveRegionRestoresTheSubscriptionsThatAStandbyDeletes() async throws {
    try await withVoters { mesh in
      try await SubscriptionCopy(mesh["us"]).subscribe(at: .earliest)
      let copy = try SubscriptionCopy(mesh["eu"])
      await eventually { (try? await copy.backlog()) == [] }
      try await mesh["eu"].broker.deleter.deleteTopic(copy.name, force: true)
      await eventually { (try? await copy.backlog()) == [] }
    }
  }

  private func waitUntilServing(_ name: String, in mesh: GeoMesh) async {
    await eventually(within: .seconds(60)) { mesh[name].broker.leases.lease(of: mesh.namespace).isHeld }
  }

  @Test func theWinnerCollectsFromAnUnloadedTopicAndTheOldHolderBecomesAStandby() async throws {
    try await withVoters { mesh in
      let producer = TestProducer("p", to: topic, in: mesh["us"])
      try await producer.send(5)
      await eventually { try await mesh["eu"].stored(topic).count == 5 }
      try await mesh.cut("us", "eu")
      try await producer.send(7)
      try await mesh.kill("us")
      await mesh["ap"].broker.operations.unloadNamespace(mesh.namespace)
      await waitUntilServing("eu", in: mesh)
      #expect(try await mesh["eu"].stored(topic).count == 12)
      let home = mesh["eu"].broker.resolver.home(of: mesh.namespace)
      #expect(home.takeover?.regions == ["us"] && home.address?.serviceURL == address(of: mesh["eu"]))
      try await mesh.heal("us", "eu")
      try await mesh.restart("us")
      await eventually { mesh["us"].broker.resolver.home(of: mesh.namespace) == home }
    }
  }

  @Test func aMoveThatItsBrokerHasAbandonedIsCancelledButAnOperatorsIsNot() async throws {
    try await withVoters { mesh in
      let broker = mesh["us"].broker
      var interrupted = coordinator(mesh)
      interrupted.onEvent = { if $0 == .activating { throw CancellationError() } }
      func isMovingAfterASweep() async throws -> Bool {
        try await UnattendedMove.cancelIfAbandoned(in: mesh.namespace, by: broker)
        return broker.resolver.home(of: mesh.namespace).transition != nil
      }
      await #expect(throws: CancellationError.self) {
        try await UnattendedMove.mark(mesh.namespace, to: "eu", by: broker) {
          _ = try? await interrupted.run(to: "eu")
          if try await isMovingAfterASweep() { throw CancellationError() }
        }
      }
      let isStuck = try await isMovingAfterASweep()
      #expect(!isStuck)
      _ = try? await interrupted.run(to: "eu")
      #expect(try await isMovingAfterASweep())
    }
  }

  @Test func aRegionThatIsClosedToClientsIsNotElected() async throws {
    try await withVoters { mesh in
      let closed = mesh["eu"].broker
      try await closed.context.metadata.put(RegionKeys.closure, PolicyJSON.encode(RegionClosure(isClosed: true)))
      try await closed.clientGate.load()
      // The next write check comes before the promises end.
      try await mesh.kill("us")
      await eventually(within: .seconds(60)) { closed.votes.vote(of: mesh.namespace)?.mandate.holder != "us" }
      #expect(closed.votes.vote(of: mesh.namespace)?.mandate.holder == "ap")
    }
  }

  @Test func plannedFailoversGoThroughTheVotersAlsoOverLinks() async throws {
    try await withVoters { mesh in
      let home = try await coordinator(mesh).run(to: "eu").home
      #expect(home.region == "eu" && home.epoch == 2 && home.takeover == nil)
      await waitUntilServing("eu", in: mesh)
      #expect(!mesh["us"].broker.leases.lease(of: mesh.namespace).isHeld)
      try await PlannedMove(mesh.namespace, to: "us", .failback, mesh["eu"].broker, nil).run()
      await waitUntilServing("us", in: mesh)
      #expect(mesh["us"].broker.resolver.home(of: mesh.namespace).epoch == 3)
    }
  }

  @Test func aFailedFailbackIsAmongTheDecisions() async throws {
    try await withVoters { mesh in
      let broker = mesh["us"].broker
      try await broker.subscriptions.createSubscription("unreplicated", on: topic, at: .earliest)
      await FailoverAutomation(of: broker, reports: nil, on: broker.context.group.any()).failBack(
        mesh.namespace, to: "eu")
      await eventually {
        try await broker.elector.state(of: mesh.namespace)?.decisions.contains {
          $0.kind == "failbackFailed" && $0.text.hasPrefix("could not fail back to eu: ")
        } == true
      }
      #expect(broker.resolver.home(of: mesh.namespace).region == "us")
    }
  }

  @Test(arguments: [false, true]) func aLinkCarriesAHandoverOnlyToItsSender(isDrained: Bool) async throws {
    try await withVoters { mesh in
      let holder = LinkedRegion(region: "us", replication: mesh["eu"].broker.replication)
      var order = AutoFailoverOrder(.handOver)
      (order.region, order.isDrained) = ("ap", isDrained)
      var refusal: (any Error)?
      do { _ = try await holder.obey(order, in: mesh.namespace) } catch { refusal = error }
      let error = try #require(refusal)
      #expect(String(describing: error).contains("only to itself"))
      if isDrained {
        var sites: [String: any FailoverSite] = ["us": holder]
        for name in ["eu", "ap"] { sites[name] = mesh[name].broker.failover }
        #expect(try await FailoverCoordinator(mesh.namespace, sites: sites).run(to: "eu").home.takeover == nil)
      } else {
        order.region = "eu"
        let answer = try await holder.obey(order, in: mesh.namespace)
        #expect(answer.refusal == nil)
      }
      await waitUntilServing("eu", in: mesh)
    }
  }

  @Test func changesThatBypassTheVotersAreRefused() async throws {
    try await withVoters { mesh in
      let (region, namespace) = (mesh["eu"], mesh.namespace)
      let home = region.broker.resolver.home(of: namespace)
      let draining = home.beginning(to: "eu", nowMs: 1)
      await #expect(throws: PolicyError.self) {
        try await region.broker.failover.decide(FailoverDecision(draining, basedOn: home), of: namespace)
      }
      await #expect(throws: PolicyError.self) { try await region.broker.failover.settle(draining, of: namespace) }
      await #expect(throws: PolicyError.self) {
        try await region.policies.setReplicationClusters(namespace, ["us", "eu"])
      }
      await #expect(throws: PolicyError.self) {
        try await region.policies.updateNamespace(namespace) { $0.replicationQuorum = nil }
      }
      await #expect(throws: PolicyError.self) { try await region.policies.mark(.namespace(namespace)) }
      #expect(region.broker.resolver.home(of: namespace) == home)
    }
  }

  @Test func anAutomaticTakeoverIgnoresTheOptionsOfAnInterruptedCommand() async throws {
    try await withVoters { mesh in
      var order = AutoFailoverOrder(.prepare)
      (order.holds, order.acceptsLoss) = (true, true)
      #expect(try await mesh["eu"].broker.autoFailover.obey(order, in: mesh.namespace).refusal == nil)
      try await mesh.kill("us")
      await waitUntilServing("eu", in: mesh)
      #expect(mesh["eu"].broker.resolver.home(of: mesh.namespace).takeover?.lateMessages == .deliver)
    }
  }

  @Test(arguments: [ElectionCause.silence, .sickness, .reelection, .planned, .operatorOrder, .operatorAcceptsLoss])
  func optionsApplyToAnOrderedTakeoverOrOneUnderWay(cause: ElectionCause) throws {
    let mandate = try MandateSketch.won(MandateSketch.pair, .init(cause: cause)).vote().mandate
    func applies(during term: Term) throws -> Bool {
      try TakeoverOptions(AutoFailoverOrder(.prepare), in: "eu", during: term).apply(to: mandate)
    }
    #expect(try applies(during: 3) == [.planned, .operatorOrder, .operatorAcceptsLoss].contains(cause))
    #expect(try applies(during: 6))
    #expect(try !applies(during: 9))
  }

  @Test func aRebuiltHolderLearnsThatItNeedsALease() async throws {
    try await withVoters { mesh in
      // Nobody sends claims to the holder.
      let broker = mesh["us"].broker
      try await broker.context.metadata.delete(VoteKeys.key(of: mesh.namespace))
      try await broker.votes.refresh(mesh.namespace)
      try await VoteInquiry(broker: broker).learn(about: [mesh.namespace])
      #expect(broker.votes.vote(of: mesh.namespace)?.isLost == true)
      #expect(!broker.leases.lease(of: mesh.namespace).isHeld)
    }
  }

  @Test func aVoteIsReadAgainOnceInEachSession() async throws {
    try await withVoters { mesh in
      // Nothing follows the store for these votes.
      let (context, key) = (mesh["eu"].broker.context, VoteKeys.key(of: mesh.namespace))
      let votes = StoredVotes(of: "eu", in: context.metadata, logger: context.logger)
      try await votes.refresh(mesh.namespace, oncePer: "first")
      #expect(votes.isEmpty)
      let old = try #require(try await votes.refresh(mesh.namespace))
      try await votes.refresh(mesh.namespace, oncePer: "first")
      _ = try await coordinator(mesh).run(to: "eu")
      #expect(try await context.metadata.get(key)?.version != votes.version(of: mesh.namespace))
      try await votes.refresh(mesh.namespace, oncePer: "first")
      #expect(votes.vote(of: mesh.namespace)?.promised == old.promised)
      try await votes.refresh(mesh.namespace, oncePer: "second")
      #expect(votes.vote(of: mesh.namespace)?.promised ?? 0 > old.promised)
    }
  }

  @Test func aHolderThatStartsWithoutItsVoteLearnsOfItBeforeAnyElection() async throws {
    try await withVoters { mesh in
      var message = try LinkHome(MandateSketch.activeInUS, of: mesh.namespace)
      #expect(!message.expectsVote)
      message.expectVote()
      #expect(try message.decoded().home == MandateSketch.activeInUS && message.expectsVote)
      try await mesh["us"].broker.context.metadata.delete(VoteKeys.key(of: mesh.namespace))
      try await mesh.kill("us")
      try await mesh.restart("us")
      await eventually { mesh["us"].broker.votes.vote(of: mesh.namespace)?.isLost == true }
      #expect(mesh["us"].broker.votes.vote(of: mesh.namespace)?.mandate.holder == "us")
      #expect(!mesh["us"].broker.leases.lease(of: mesh.namespace).isHeld)
    }
  }
}
