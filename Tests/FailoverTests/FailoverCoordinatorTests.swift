import Catalog
import EventLoops
import Failover
import TestSupport
import Testing

/// The sequence of a failover, against regions that only store their records.
@Suite(.oneCore, .virtualTime) struct FailoverCoordinatorTests {
  private struct Killed: Error {}

  private final class World: Sendable {
    struct State {
      var homes = ["us": NamespaceHome(), "eu": NamespaceHome(), "ap": NamespaceHome()]
      var down: Set<String> = []
      var stuck: Set<String> = []
      /// The regions that go down as soon as they have stored a release.
      var frail: Set<String> = []
      var random: UInt64 = 0
      var mostWriters = 0

      var writers: [String] { homes.filter { $1.access(for: .producer, in: $0) == .serve }.keys.sorted() }
    }

    let state = NIOLockedValueBox(State())
    var now: State { state.withLockedValue { $0 } }

    func coordinator(killedAt step: FailoverCoordinator.Event? = nil) -> FailoverCoordinator {
      var sites: [String: any FailoverSite] = [:]
      for name in now.homes.keys { sites[name] = Site(name: name, world: self) }
      var coordinator = FailoverCoordinator(.publicDefault, sites: sites)
      coordinator.onEvent = { if $0 == step { throw Killed() } }
      return coordinator
    }

    static func activeInUS(seed: UInt64 = 0) async throws -> World {
      let world = World()
      _ = try await world.coordinator().run(to: "us")
      world.state.withLockedValue { ($0.mostWriters, $0.random) = (0, seed) }
      return world
    }
  }

  private struct Site: FailoverSite {
    let name: String
    let world: World
    let refill: (any RefillSite)? = nil

    private func store(_ home: NamespaceHome, basedOn base: NamespaceHome?) async throws -> FailoverState {
      let delay = world.state.withLockedValue { state -> Int in
        state.random = state.random &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return 1 << Int(state.random >> 61)
      }
      try await pause(for: .milliseconds(delay))
      return try world.state.withLockedValue { all in
        guard !all.down.contains(name), var own = all.homes[name] else { throw Killed() }
        if own <= base ?? own { own = max(own, home) }
        all.homes[name] = own
        if own.region == nil, all.frail.contains(name) {
          all.down.insert(name)
          throw Killed()
        }
        all.mostWriters = max(all.mostWriters, all.writers.count)
        var state = FailoverState(
          namespace: "public/default", region: name, home: own, address: address(name),
          destinations: all.homes.keys.filter { $0 != name })
        if all.stuck.contains(name), own.transition != nil { state.pending = ["a backlog"] }
        return state
      }
    }

    func state(of: NamespaceName) async throws -> FailoverState { try await store(NamespaceHome(), basedOn: nil) }
    func discardHeld(of namespace: NamespaceName) async throws -> FailoverState { try await state(of: namespace) }
    func settle(_ home: NamespaceHome, of: NamespaceName) async throws -> FailoverState {
      try await store(home, basedOn: nil)
    }
    func decide(_ decision: FailoverDecision, of: NamespaceName) async throws -> FailoverState {
      try await store(decision.home, basedOn: decision.basedOn)
    }
  }

  private static func address(_ region: String) -> BrokerAddress {
    BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://\(region):6650"))
  }

  private func failure(_ body: () async throws -> FailoverCoordinator.Outcome) async -> FailoverError.Kind? {
    do { _ = try await body() } catch { return (error as? FailoverError)?.kind }
    return nil
  }

  @Test(
    arguments: [FailoverCoordinator.Event.draining, .movingSubscriptions, .activating, .redirecting],
    ["us", "eu", "ap"])
  func aKilledCommandIsFinishedOrTurnedAround(step: FailoverCoordinator.Event, next: String) async throws {
    let world = try await World.activeInUS()
    await #expect(throws: Killed.self) { try await world.coordinator(killedAt: step).run(to: "eu") }
    let home = try await world.coordinator().run(to: next).home
    #expect(home.epoch == (step == .redirecting ? (next == "eu" ? 2 : 3) : (next == "us" ? 1 : 2)))
    #expect(world.now.writers == [next] && world.now.mostWriters == 1)
    #expect(Set(world.now.homes.values) == [home])
  }

  @Test func concurrentCommandsNeverMakeTwoRegionsActive() async throws {
    for seed in UInt64(0)..<300 {
      let world = try await World.activeInUS(seed: seed)
      await withTaskGroup(of: Void.self) { group in
        for (index, target) in ["eu", "ap", "us"].enumerated() {
          group.addTask {
            await pauseUnlessCancelled(for: .milliseconds(index * Int(seed % 200)))
            _ = try? await world.coordinator().run(to: target)
          }
        }
      }
      _ = try await world.coordinator().run(to: "eu")
      #expect(world.now.writers == ["eu"] && world.now.mostWriters == 1, "seed \(seed)")
    }
  }

  @Test func aPlannedFailoverNeedsEveryRegionAndCanBeCancelled() async throws {
    let world = World()
    world.state.withLockedValue { $0.down = ["ap"] }
    #expect(await failure { try await world.coordinator().run(to: "eu") } == .unreachable)
    #expect(Set(world.now.homes.values) == [NamespaceHome()])
    world.state.withLockedValue { ($0.down, $0.stuck) = ([], ["ap"]) }
    #expect(await failure { try await world.coordinator().run(to: "eu") } == .timedOut)
    #expect(world.now.writers == ["eu"])
    #expect(try await world.coordinator().cancel().home.epoch == 0)
    #expect(world.now.writers.count == 3)
  }

  @Test(arguments: [false, true]) func noStandbyContinuesASeriesAfterAnUnheardRelease(releases: Bool) async throws {
    let world = try await World.activeInUS()
    var shared = SharedMessageIDs()
    shared.series = MessageIDSeries(id: 1, firstEpoch: 1, firstRegion: "us", hasLocalHistory: false)
    world.state.withLockedValue { all in
      for name in all.homes.keys { all.homes[name]?.sharedIDs = shared }
      if releases { all.frail = ["us"] } else { all.down = ["us"] }
    }
    if releases {
      await #expect(throws: FailoverError.self) { try await world.coordinator().release() }
      #expect(world.now.homes["us"]?.epoch == 2)
    }
    var options = FailoverCoordinator.Options()
    options.isForced = true
    #expect(try await world.coordinator().run(to: "eu", options).home.series == (releases ? nil : shared.series))
  }

  @Test func forceOutranksAnActivationThatNobodyHeardOf() async throws {
    let world = try await World.activeInUS()
    _ = try? await world.coordinator(killedAt: .redirecting).run(to: "eu")
    world.state.withLockedValue { $0.down = ["eu"] }
    #expect(await failure { try await world.coordinator().cancel() } == .unreachable)
    #expect(await failure { try await world.coordinator().run(to: "us") } == .unreachable)
    var options = FailoverCoordinator.Options()
    (options.isForced, options.holds) = (true, true)
    let home = try await world.coordinator().run(to: "us", options).home
    #expect(world.now.homes["eu"]?.epoch == 2 && home.epoch == 3 && home.heldRegions.contains("eu"))
    #expect(await failure { try await world.coordinator().release() } == .held)
    #expect(await failure { try await world.coordinator().endHold(discarding: true) } == .unreachable)
  }

  @Test func theLastEpochIsKeptForARelease() async throws {
    let world = try await World.activeInUS()
    world.state.withLockedValue { $0.homes["us"]?.epoch = NamespaceHome.lastEpoch - 1 }
    #expect(await failure { try await world.coordinator().run(to: "eu") } == .refused)
    for _ in 0..<2 { #expect(try await world.coordinator().release().home.epoch == NamespaceHome.lastEpoch) }
    #expect(world.now.writers.count == 3)
  }

  @Test func epochsAreNotResetWhileARegionRunsAnEarlierRelease() async throws {
    let world = try await World.activeInUS()
    #expect(await failure { try await world.coordinator().resetEpochs(isForced: true) } == .refused)
    #expect(world.now.homes.values.allSatisfy { $0.epoch == 1 })
  }

  @Test func aRebuiltActiveRegionStartsAnEpochThatLosesToAFailover() throws {
    let url = BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://host:6650"))
    let home = NamespaceHome().activating("us", at: url, nowMs: 10)
    let rebuilt = home.copied(into: "us", over: NamespaceHome())
    try rebuilt.validate()
    #expect(rebuilt.epoch == 2 && rebuilt.region == "us")
    #expect(rebuilt < home.activating("eu", at: url, lost: ["us"], nowMs: 11))
    #expect(home.copied(into: "eu", over: NamespaceHome()) == home)
    #expect(home.beginning(to: "eu", nowMs: 12).copied(into: "us", over: home).epoch == 1)
  }

  @Test func aStartingBrokerWaitsLongOnlyForAStandby() {
    let start = NIODeadline.now()
    var wait = StartupWait(peers: ["eu"], at: start, limit: .seconds(10))
    let (open, active) = (NamespaceHome(), NamespaceHome().activating("us", at: Self.address("us"), nowMs: 1))
    func waits(_ home: NamespaceHome, after seconds: Int64) -> Bool {
      wait.awaited(among: ["eu"], home, at: start + .seconds(seconds)) != nil
    }
    #expect([waits(open, after: 1), waits(open, after: 2)] == [true, false])
    _ = wait.failed("eu")
    #expect([waits(open, after: 1), waits(active, after: 9), waits(active, after: 10)] == [false, true, false])
    // The lost region may have returned, and taken over in its turn.
    #expect([waits(open.activating("us", at: Self.address("us"), lost: ["eu"], nowMs: 1), after: 9)] == [true])
    _ = wait.heard("eu")
    #expect([waits(active, after: 0)] == [false])
  }
}
