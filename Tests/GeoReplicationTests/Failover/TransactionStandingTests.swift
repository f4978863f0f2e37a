import FailoverFixtures
import Catalog
import Election
import EventLoops
import Failover
import PulsarWire
import TestSupport
import Testing
import Transactions

@testable import Broker

/// What transaction coordinators learn about failovers.
@Suite(.oneCore, .virtualTime) struct TransactionStandingTests {
  private struct Killed: Error {}

  @discardableResult
  private func failOver(
    _ mesh: GeoMesh, to target: String, isForced: Bool = false, killedAt: FailoverCoordinator.Event? = nil
  ) async throws -> FailoverCoordinator.Outcome {
    var sites: [String: any FailoverSite] = [:]
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    var (options, coordinator) = (FailoverCoordinator.Options(), FailoverCoordinator(mesh.namespace, sites: sites))
    (options.isForced, options.address) = (isForced, MandateSketch.address(target))
    coordinator.onEvent = { if $0 == killedAt { throw Killed() } }
    return try await coordinator.run(to: target, options)
  }

  private func standing(_ mesh: GeoMesh, in region: String) -> NamespaceStanding {
    mesh[region].broker.resolver.transactionStanding(of: mesh.namespace)
  }

  @Test func aPlannedFailoverFreezesEveryRegionAndIsDrained() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false) { mesh in
      try await failOver(mesh, to: "us")
      await #expect(throws: Killed.self) { try await failOver(mesh, to: "eu", killedAt: .activating) }
      #expect(mesh.names.allSatisfy { standing(mesh, in: $0).isFrozen })
      #expect(mesh.names.filter { standing(mesh, in: $0).isTarget } == ["eu"])
      try await failOver(mesh, to: "eu")
      let after = standing(mesh, in: "eu")
      #expect(after.epoch == 2 && after.activeRegion == "eu" && after.previousRegion == "us" && !after.isFrozen)
      #expect(after.entry(after: 1) == .drained)
    }
  }

  @Test(arguments: ["complete", "no quorum", "maximum lag", "survivor lost", "survivor cut off"])
  func onlyACompleteCollectionWithAQuorumCounts(story: String) async throws {
    let quorum = story == "no quorum" ? nil : ReplicationQuorum(regions: 2, maxLagMs: story == "maximum lag" ? 500 : 0)
    try await GeoMesh.with(
      GeoMesh.triangle, relays: false, namespace: { $0.replicationQuorum = quorum },
      broker: { $0.transactionCoordinatorEnabled = true }
    ) { mesh in
      try await failOver(mesh, to: "us")
      let topic = try GeoMesh.topic("t")
      try await TestProducer("p", to: topic, in: mesh["us"]).send(1)
      for region in mesh.regions { await eventually { try await region.stored(topic).count == 1 } }
      try await mesh.kill("us")
      if story == "survivor lost" { try await mesh.kill("ap") }
      if story == "survivor cut off" {
        try await mesh.cut("ap", "eu")
        await eventually {
          try await mesh["ap"].broker.refill.refillState(of: mesh.namespace, to: "eu").linkProblem != nil
        }
      }
      let outcome = try await failOver(mesh, to: "eu", isForced: true)
      #expect(standing(mesh, in: "eu").entry(after: 1) == (story == "complete" ? .collected : .forced))
      #expect(outcome.missedSurvivors == (story.hasPrefix("survivor") ? ["ap"] : []))
    }
  }

  /// Stores the records in `eu`, one after the other.
  private func policies(after homes: [NamespaceHome]) -> NamespacePolicies {
    var policies = NamespacePolicies()
    for home in homes {
      policies.epochTrail = EpochTrail.extending(
        policies.epochTrail, from: policies.home ?? NamespaceHome(), to: home, in: "eu")
      policies.home = home
    }
    return policies
  }

  @Test func aDrainDoesNotMakeUpForAnEarlierForcedFailover() {
    let first = MandateSketch.activeInUS
    let forced = first.activating("ap", at: MandateSketch.address("ap"), lost: ["us"], nowMs: 2)
    let planned = forced.activating("eu", at: MandateSketch.address("eu"), nowMs: 3)
    let reset = planned.resettingEpochs(nowMs: 4)
    // The second region has never heard of the forced failover.
    for homes in [[first, forced, planned], [first, planned], [first, forced, planned, reset]] {
      let standing = NamespaceStanding(policies(after: homes), vote: nil, in: "eu")
      #expect(standing.entry(after: 1) == .forced && standing.entry(after: 2) == .drained)
    }
  }

  @Test func whatAnEarlierReleaseHasStoredCountsAsForced() throws {
    var stored = policies(after: [MandateSketch.activeInUS])
    stored.home = stored.home?.activating("eu", at: MandateSketch.address("eu"), nowMs: 2)
    #expect(NamespaceStanding(stored, vote: nil, in: "eu").entry(after: 1) == .forced)
    let json = #"{"latest":{"epoch":2,"sinceMs":2},"unbrokenSince":{"epoch":0,"sinceMs":0}}"#
    stored.epochTrail = try PolicyJSON.decode(EpochTrail.self, from: Array(json.utf8), what: "trail")
    #expect(NamespaceStanding(stored, vote: nil, in: "eu").entry(after: 1) == .forced)
  }

  @Test func anElectionFreezesFromThePromiseUntilTheNewRecord() throws {
    struct Vote: Encodable {
      var promised = 7
      var mandate = MandateSketch()
    }
    let before = policies(after: [MandateSketch.activeInUS])
    let next = MandateSketch.activeInUS.activating("eu", at: MandateSketch.address("eu"), lost: ["us"], nowMs: 2)
    let after = policies(after: [MandateSketch.activeInUS, next])
    let promise = try PolicyJSON.decode(NamespaceVote.self, from: PolicyJSON.encode(Vote()), what: "vote")
    let (won, finished) = (try MandateSketch.won().vote(), try MandateSketch(holder: "eu", home: next).vote())
    #expect(!NamespaceStanding(before, vote: try MandateSketch().vote(), in: "ap").isFrozen)
    for vote in [promise, won, finished] {
      let standing = NamespaceStanding(before, vote: vote, in: "ap")
      #expect(standing.isFrozen && !standing.isTarget)
    }
    #expect(NamespaceStanding(before, vote: won, in: "eu").isTarget)
    for vote in [won, finished] { #expect(!NamespaceStanding(after, vote: vote, in: "ap").isFrozen) }
  }

  private func part(_ number: UInt64, in topic: String, coordinator: UInt64 = 0, epoch: Int = 1) throws
    -> TransactionPart
  {
    var part = TransactionPart(
      id: TransactionID(coordinator: coordinator, number: number), topic: try GeoMesh.topic(topic), region: "eu",
      epoch: epoch, isLocal: true)
    part.enteredEpoch = 2
    return part
  }

  @Test func theSurveysPagesNeverDivideATransaction() throws {
    // The third broker has just taken over a topic from the first.
    let brokers = try [("a", 1), ("b", 3), ("a", 1)].map { topic, step in
      try stride(from: UInt64(1), through: 20, by: step).map { try part($0, in: topic) }
    }
    var (survey, all, pages) = (TransactionSurvey(epoch: 2, coordinator: nil), [TransactionPart](), 0)
    repeat {
      var page = TransactionSurvey.Page([])
      for parts in brokers {
        var own = survey.page(of: parts)
        own.limit(to: 4)
        page.add(own)
      }
      all += page.complete
      (survey.after, pages) = (page.last, pages + 1)
    } while survey.after != nil
    #expect(pages == 5 && all == (brokers[0] + brokers[1]).sorted { ($0.id, $0.topic) < ($1.id, $1.topic) })
  }

  @Test func theSurveyWantsEarlierPartsOfOneCoordinator() throws {
    let parts = try [part(1, in: "a"), part(2, in: "a", coordinator: 1), part(3, in: "a", epoch: 2)]
    #expect(TransactionSurvey(epoch: 2, coordinator: 0).page(of: parts).complete == [parts[0]])
  }

  @Test func theSurveyFailsInAnotherEpoch() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await failOver(mesh, to: "us")
      try await TestProducer("p", to: GeoMesh.topic("t"), in: mesh["us"]).send(1)
      let site = mesh["us"].broker.failover
      await eventually { try await site.transactionParts(in: mesh.namespace, epoch: 1).isEmpty }
      await #expect(throws: (any Error).self) { try await site.transactionParts(in: mesh.namespace, epoch: 2) }
    }
  }
}
