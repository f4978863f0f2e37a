import FailoverFixtures
import Catalog
import Election
import EventLoops
import Failover
import TestSupport
import Testing

/// Manual failovers from `us` to `eu`, against regions that apply the rules and elect whomever they are told to.
@Suite(.oneCore, .virtualTime) struct VotedFailoverTests {
  private struct Down: Error {}

  private struct World {
    var homes = ["us": MandateSketch.activeInUS, "eu": MandateSketch.activeInUS]
    var mandate = MandateSketch()
    var down: Set<String> = []
    var stuck: String?
    var orders: [String] = []
    var isCollected = false

    mutating func electEU(isDrained: Bool) {
      mandate.home = mandate.home.activating(
        "eu", at: MandateSketch.address("eu"), lost: isDrained ? [] : ["us"], nowMs: 5)
      (mandate.holder, homes["eu"]) = ("eu", mandate.home)
    }
  }

  private struct Site: FailoverSite {
    let name: String
    let world: NIOLockedValueBox<World>
    let refill: (any RefillSite)? = nil

    private func store(_ home: NamespaceHome, asksVoters: Bool = false) throws -> FailoverState {
      try world.withLockedValue { world in
        guard !world.down.contains(name), let present = world.homes[name] else { throw Down() }
        let vote = try world.mandate.vote()
        let rules = HomeRules(of: .publicDefault, in: name, vote: vote)
        if home > present, let refusal = rules.refusal(of: home, over: present, asksVoters: asksVoters) {
          throw FailoverError(.refused, refusal)
        }
        world.homes[name] = max(present, home)
        var state = FailoverState(
          namespace: "public/default", region: name, home: max(present, home), address: MandateSketch.address(name),
          destinations: world.homes.keys.filter { $0 != name })
        state.auto = AutoFailoverState(namespace: "public/default", voter: name, vote: vote)
        if vote.mandate.holder == name { state.auto?.leaseLeftMs = 8000 }
        if world.stuck == name, state.home.transition != nil { state.pending = ["a backlog"] }
        return state
      }
    }

    func state(of: NamespaceName) throws -> FailoverState { try store(NamespaceHome()) }
    func discardHeld(of: NamespaceName) throws -> FailoverState { try store(NamespaceHome()) }
    func settle(_ home: NamespaceHome, of: NamespaceName) throws -> FailoverState { try store(home) }
    func decide(_ decision: FailoverDecision, of: NamespaceName) throws -> FailoverState {
      if decision.isCollected == true { world.withLockedValue { $0.isCollected = true } }
      return try store(decision.home, asksVoters: decision.asksVoters == true)
    }

    func obey(_ order: AutoFailoverOrder, in: NamespaceName) -> AutoFailoverAnswer {
      world.withLockedValue { world in
        world.orders.append("\(name) \(order.action)" + (order.isDrained == true ? " drained" : ""))
        if order.action == .overrule { (world.mandate.needsLease, world.mandate.policy.mode) = (false, .off) }
        if order.action == .handOver || order.action == .takeOver {
          guard world.mandate.eligible.contains("eu") || order.acceptsLoss == true else {
            return AutoFailoverAnswer(refusal: .notEligible, state: nil)
          }
          world.electEU(isDrained: order.isDrained == true)
        }
        return AutoFailoverAnswer(refusal: nil, state: nil)
      }
    }
  }

  private let world = NIOLockedValueBox(World())
  private var orders: [String] { world.withLockedValue { $0.orders } }

  private var coordinator: FailoverCoordinator {
    var sites: [String: any FailoverSite] = [:]
    for name in world.withLockedValue({ $0.homes.keys }) { sites[name] = Site(name: name, world: world) }
    return FailoverCoordinator(.publicDefault, sites: sites)
  }

  private func force(acceptsLoss: Bool = false, overrules: Bool = false) async throws -> NamespaceHome {
    var options = FailoverCoordinator.Options()
    (options.isForced, options.acceptsLoss, options.overrules) = (true, acceptsLoss, overrules)
    return try await coordinator.run(to: "eu", options).home
  }

  private func interrupt(at step: FailoverCoordinator.Event) async {
    var interrupted = coordinator
    interrupted.onEvent = { if $0 == step { throw Down() } }
    await #expect(throws: Down.self) { try await interrupted.run(to: "eu") }
  }

  @Test(arguments: [FailoverCoordinator.Event.draining, .movingSubscriptions, .activating, .redirecting])
  func anInterruptedFailoverIsHandedOverOnce(step: FailoverCoordinator.Event) async throws {
    await interrupt(at: step)
    let outcome = try await coordinator.run(to: "eu")
    #expect(outcome.home.region == "eu" && outcome.home.epoch == 2 && outcome.unconfirmed.isEmpty)
    #expect(orders.filter { $0 != "eu prepare" } == ["us handOver drained"])
    #expect(world.withLockedValue { $0.homes["us"] } == outcome.home)
  }

  @Test func aCancellationNeedsTheHolderAndNotTheTarget() async throws {
    await interrupt(at: .activating)
    world.withLockedValue { $0.down = ["us"] }
    await #expect(throws: FailoverError.self) { try await coordinator.cancel() }
    world.withLockedValue { $0.down = ["eu"] }
    #expect(try await coordinator.cancel().home.access(for: .producer, in: "us") == .serve)
  }

  @Test(arguments: [false, true]) func aHolderThatAnswersHandsOver(isStuck: Bool) async throws {
    world.withLockedValue { $0.stuck = isStuck ? "us" : nil }
    #expect(try await force().region == "eu")
    #expect(orders == ["eu prepare", isStuck ? "us handOver" : "us handOver drained"])
  }

  @Test(arguments: [false, true]) func aSeriesNeedsTheThirdRegionDrainedToo(isShared: Bool) async throws {
    var (home, shared) = (MandateSketch.activeInUS, SharedMessageIDs())
    shared.series = MessageIDSeries(id: 1, firstEpoch: 1, firstRegion: "us", hasLocalHistory: false)
    home.sharedIDs = isShared ? shared : nil
    world.withLockedValue {
      ($0.homes, $0.mandate.policy, $0.stuck) = (["us": home, "eu": home, "ap": home], MandateSketch.trio, "ap")
    }
    #expect(try await force().region == "eu")
    #expect(orders.last == (isShared ? "us handOver" : "us handOver drained"))
  }

  @Test func aStandbyThatIsNotEligibleNeedsAllowLoss() async throws {
    world.withLockedValue { ($0.down, $0.mandate.eligible) = (["us"], ["us"]) }
    let error = await #expect(throws: FailoverError.self) { try await force() }
    #expect(error?.description.contains("--allow-loss") == true)
    #expect(try await force(acceptsLoss: true).region == "eu")
  }

  @Test(arguments: [false, true]) func aQuorumProvesNothingIfTheLostRegionMayContinueAlone(mayContinue: Bool)
    async throws
  {
    world.withLockedValue { ($0.down, $0.mandate.policy.continuesAlone) = (["us"], mayContinue) }
    #expect(try await force(overrules: true).region == "eu")
    #expect(world.withLockedValue { $0.isCollected } == !mayContinue)
  }

  @Test func withoutAMajorityElectionsAreTurnedOffFirst() async throws {
    world.withLockedValue { $0.down = ["us"] }
    #expect(try await force(overrules: true).takeover?.regions == ["us"])
    #expect(orders == ["eu overrule"])
  }

  @Test func aReleaseIsRefused() async {
    let error = await #expect(throws: FailoverError.self) { try await coordinator.release() }
    #expect(error?.description.contains("auto disable") == true)
  }
}
