import Catalog
import Election
import EventLoops
import Failover
import FailoverFixtures
import TestSupport
import Testing

@testable import Broker
@testable import FailoverService

/// How failovers start, continue and end a series in three regions, with `us` active at first.
@Suite(.oneCore, .virtualTime) struct SeriesFailoverTests {
  @discardableResult
  private func run(
    _ mesh: GeoMesh, to target: String, _ choice: MessageIDChoice? = nil, at step: FailoverCoordinator.Event? = nil,
    _ action: @escaping @Sendable () async throws -> Void = {}
  ) async throws -> FailoverCoordinator.Outcome {
    var (coordinator, options) = (coordinator(mesh), FailoverCoordinator.Options())
    options.messageIDs = choice
    coordinator.onEvent = { if $0 == step { try await action() } }
    let outcome = try await coordinator.run(to: target, options)
    #expect(outcome.unconfirmed.isEmpty && outcome.home.region == target && outcome.home.transition == nil)
    return outcome
  }

  private func coordinator(_ mesh: GeoMesh) -> FailoverCoordinator {
    var sites: [String: any FailoverSite] = [:]
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    return FailoverCoordinator(mesh.namespace, sites: sites)
  }

  private func withRegions(voting: Bool, _ body: (GeoMesh) async throws -> Void) async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false, namespace: { $0.replicationQuorum = .init(regions: 2) }) {
      mesh in
      for region in mesh.regions {
        try await region.useOwnLedgerIDs()
        try await region.policies.updateCluster(region.name) {
          $0.brokerServiceUrl = "pulsar://127.0.0.1:\(region.port)"
        }
      }
      var order = AutoFailoverOrder(.enable)
      (order.region, order.policy) = ("us", MandateSketch.trio)
      order.home = try await run(mesh, to: "us").home
      try await TestProducer("app", to: GeoMesh.topic("t"), in: mesh["us"]).send(3)
      guard voting else { return try await body(mesh) }
      for name in ["ap", "eu", "us"] { _ = try await mesh[name].broker.autoFailover.obey(order, in: mesh.namespace) }
      await eventually(within: .seconds(60)) {
        mesh.regions.allSatisfy { $0.broker.votes.vote(of: mesh.namespace)?.mandate.eligibleStandbys == ["eu", "ap"] }
      }
      try await body(mesh)
    }
  }

  private func marking(_ name: String, in mesh: GeoMesh) -> @Sendable () async throws -> Void {
    let (policies, namespace) = (mesh[name].policies, mesh.namespace)
    return {
      _ = try await policies.updateNamespace(namespace) { $0.seriesEnrolment?.mark = SeriesMark(.gap, region: name) }
    }
  }

  @Test(arguments: [false, true], ["us", "eu"]) func aSeriesStartsContinuesAndEnds(voting: Bool, first: String)
    async throws
  {
    try await withRegions(voting: voting) { mesh in
      let home = try await run(mesh, to: first, .shared).home
      let series = try #require(home.series, "\(home.summary)")
      #expect(series.firstEpoch == (first == "us" ? 2 : 34))
      #expect(try await run(mesh, to: first, .shared).home == home)
      #expect(try await run(mesh, to: "ap").messageIDs == .kept(series))
      let last = try await run(mesh, to: first == "us" ? "ap" : "us", .local).home
      #expect(last.sharedIDs == nil && last.epoch == home.epoch + 2)
    }
  }

  @Test(arguments: [false, true], ["us", "eu"])
  func aDifferenceDuringTheDrainPreventsTheStart(voting: Bool, target: String) async throws {
    try await withRegions(voting: voting) { mesh in
      let home = try await run(mesh, to: target, .shared, at: .movingSubscriptions, marking("ap", in: mesh)).home
      #expect(home.series == nil && home.sharedIDs?.setback?.kind == .marked && home.epoch == (target == "us" ? 1 : 2))
      #expect(try await run(mesh, to: target, .local).home.epoch == home.epoch)
      for region in mesh.regions {
        #expect(try await region.policies.policies(for: mesh.namespace).seriesEnrolment == nil)
      }
    }
  }

  @Test(arguments: [false, true]) func aMarkAtTheLastMomentEndsTheSeries(voting: Bool) async throws {
    try await withRegions(voting: voting) { mesh in
      try await run(mesh, to: "us", .shared)
      let outcome = try await run(mesh, to: "eu", at: .activating, marking("eu", in: mesh))
      #expect(outcome.home.series == nil && outcome.messageIDs.reason?.kind == .marked)
      #expect(try await run(mesh, to: "us").home.series?.firstEpoch == 4)
      try await marking("ap", in: mesh)()
      let (standby, namespace) = (mesh["eu"].policies, mesh.namespace)
      let restart = try await run(mesh, to: "us", .shared, at: .draining) {
        let home = try await standby.policies(for: namespace).home
        #expect(home?.sharedIDs?.setback?.kind == .marked)
      }
      #expect(restart.home.series?.firstEpoch == 5)
    }
  }

  @Test(arguments: [false, true]) func anInterruptedStartIsCancelledOrRepeated(voting: Bool) async throws {
    try await withRegions(voting: voting) { mesh in
      for choice in [nil, MessageIDChoice.shared] {
        await #expect(throws: CancellationError.self) {
          try await run(mesh, to: "us", .shared, at: .activating) { throw CancellationError() }
        }
        let home = try await run(mesh, to: "us", choice).home
        #expect(home.series?.firstEpoch == (choice == nil ? nil : 2))
      }
    }
  }

  @Test(arguments: [false, true]) func onlyAForcedPlanCountsTheMarkOfAnotherStandby(isForced: Bool) async throws {
    try await withRegions(voting: false) { mesh in
      try await run(mesh, to: "us", .shared)
      try await marking("ap", in: mesh)()
      var options = FailoverCoordinator.Options()
      options.isForced = isForced
      let plan = await coordinator(mesh).messageIDPlan(to: "eu", options, survey: coordinator(mesh).survey())
      #expect(plan.outlook.reason?.kind == (isForced ? .marked : nil))
    }
  }

  @Test func aStandbyMustNotMissTheEnd() async throws {
    try await withRegions(voting: false) { mesh in
      try await run(mesh, to: "us", .shared)
      try await mesh.kill("ap")
      await #expect(throws: FailoverError.self) { try await run(mesh, to: "us", .local) }
      await #expect(throws: FailoverError.self) { try await coordinator(mesh).release() }
      try await mesh.restart("ap")
      #expect(try await coordinator(mesh).release().home.series == nil)
    }
  }

  @Test(arguments: [false, true]) func aFailbackContinuesOrStartsASeries(isMarked: Bool) async throws {
    try await withRegions(voting: true) { mesh in
      let series = try #require(await run(mesh, to: "us", .shared).home.series)
      try await mesh.kill("us")
      let broker = mesh["eu"].broker
      await eventually(within: .seconds(60)) { broker.leases.lease(of: mesh.namespace).isHeld }
      #expect(broker.resolver.home(of: mesh.namespace).series == series)
      try await mesh.restart("us")
      await eventually(within: .seconds(60)) {
        let survey = await LinkedFailover(broker: broker).coordinator(mesh.namespace, target: "us").survey()
        return survey.states.values.count { $0.home.region == "eu" && $0.auto?.silentVoters == [] } == 3
      }
      if isMarked { try await marking("us", in: mesh)() }
      try await PlannedMove(mesh.namespace, to: "us", .failback, broker, nil).run(at: MandateSketch.address("us"))
      let home = broker.resolver.home(of: mesh.namespace)
      #expect(home.region == "us" && home.series?.firstEpoch == (isMarked ? 4 : 2), "\(home.summary)")
    }
  }
}
