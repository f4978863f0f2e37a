import FailoverFixtures
import Catalog
import Election
import EventLoops
import Failover
import LogModel
import TestSupport
import Testing

/// `eu` takes over from `us`, against regions that only store their records.
@Suite(.oneCore, .virtualTime) struct TakeoverTests {
  private struct Down: Error {}

  private struct World {
    var homes = ["us": MandateSketch.activeInUS, "eu": MandateSketch.activeInUS, "ap": MandateSketch.activeInUS]
    var down: Set<String> = []
    var stuck: Set<String> = []
    /// How far each region has saved the messages of `us`, by topic.
    var marks: [String: [TopicName: Int64]] = [:]
    var calls: [String] = []
  }

  private struct Site: TakeoverSite, RefillSite {
    let name: String
    let world: NIOLockedValueBox<World>

    var refill: (any RefillSite)? { self }
    private var isStuck: Bool { world.withLockedValue { $0.stuck.contains(name) } }
    private var marks: [TopicName: Int64] { world.withLockedValue { $0.marks[name] ?? [:] } }

    @discardableResult
    private func call(_ what: String, storing home: NamespaceHome = NamespaceHome()) throws -> FailoverState {
      try world.withLockedValue { world in
        world.calls.append("\(name) \(what)")
        guard !world.down.contains(name) else { throw Down() }
        let own = max(world.homes[name] ?? home, home)
        world.homes[name] = own
        return FailoverState(
          namespace: "public/default", region: name, home: own, address: MandateSketch.address(name), destinations: [])
      }
    }

    func state(of: NamespaceName) throws -> FailoverState { try call("state") }
    func discardHeld(of: NamespaceName) throws -> FailoverState { try call("discard") }
    func fence(_: Term, in: NamespaceName) throws -> FailoverState { try call("fence") }
    func decide(_ decision: FailoverDecision, of: NamespaceName) throws -> FailoverState {
      try call("decide", storing: decision.home)
    }

    func settle(_ home: NamespaceHome, of: NamespaceName) throws -> FailoverState {
      var state = try call("settle", storing: home)
      if isStuck { state.pending = ["a backlog"] }
      return state
    }

    func savedWatermarks(of topics: [TopicName], in: NamespaceName) -> [SavedWatermarks] {
      topics.map { topic in
        guard let entry = marks[topic] else { return .unknown }
        let origin = RefillTopic.Origin(region: "us", incarnation: 1, position: Position(ledgerID: 1, entryID: entry))
        return SavedWatermarks(origins: [origin], isComplete: true)
      }
    }

    func refillState(of: NamespaceName, to: String) -> RefillState { RefillState(incarnation: 1) }
    func removeOrder(_: Int64, in: NamespaceName, restored: String?) -> RefillState { RefillState(incarnation: 1) }
    func store(_: RefillOrder, in: NamespaceName) throws -> RefillState {
      try call("order")
      return RefillState(incarnation: 1)
    }

    func refillTopics(in: NamespaceName, after: TopicName?) -> RefillListing {
      RefillListing(stored: marks.keys.sorted(), loaded: [])
    }

    func perform(_ steps: [RefillStep], in: NamespaceName) throws -> [RefillAnswer] {
      try steps.map { step in
        try call("loads \(step.topic.localName)")
        var answer = RefillAnswer(isDone: !isStuck, problem: isStuck ? "a hole" : nil)
        answer.isBlocked = isStuck
        return answer
      }
    }
  }

  private let world = NIOLockedValueBox(World())
  private var calls: [String] { world.withLockedValue { $0.calls } }

  private func run(_ sketch: MandateSketch, silent: Set<String> = [], acceptsLoss: Bool = false) async throws
    -> NamespaceHome
  {
    var others: [String: any TakeoverSite] = [:]
    for name in sketch.policy.regions where name != "eu" { others[name] = Site(name: name, world: world) }
    let mandate = try sketch.vote().mandate
    let plan = try #require(TakeoverPlan(mandate))
    var options = FailoverCoordinator.Options()
    options.acceptsLoss = acceptsLoss
    let decision = try await FailoverCoordinator.takeOver(
      .publicDefault, plan, options, own: Site(name: "eu", world: world), others: others, sources: [], silent: silent)
    #expect(world.withLockedValue { $0.homes["eu"] } ?? NamespaceHome() <= decision.basedOn)
    return decision.home
  }

  private func topic(_ name: String) throws -> TopicName { try TopicName("persistent://public/default/\(name)") }

  @Test func withAWitnessNoOtherRegionIsAsked() async throws {
    let home = try await run(.won())
    #expect(calls == ["eu fence"])
    #expect(home.epoch == 2 && home.region == "eu" && home.address == MandateSketch.address("eu"))
    #expect(home.takeover == .init(regions: ["us"], lateMessages: .deliver))
  }

  @Test func aRepeatedAttemptKeepsItsActivation() async throws {
    let first = try await run(.won())
    world.withLockedValue { $0.homes["eu"] = first }
    #expect(try await run(.won()) == first)
    // Two more winners have not finished since, and one of them may have used epoch 3.
    #expect(try await run(.won(MandateSketch.pair, .init(abandoned: 2))).epoch == 4)
  }

  @Test func aPlannedHandoverLeavesNobodyBehind() async throws {
    let home = try await run(.won(MandateSketch.pair, .init(cause: .planned)), silent: ["us"])
    #expect(home.region == "eu" && home.takeover == nil)
  }

  @Test func anInterruptedFailoverToALostRegionDoesNotBlockTheWinner() async throws {
    world.withLockedValue { $0.homes["eu"] = MandateSketch.activeInUS.beginning(to: "us", nowMs: 2) }
    let home = try await run(.won(), silent: ["us"])
    #expect(home.epoch == 2 && home.transition == nil)
  }

  @Test(arguments: [false, true]) func aSickHolderIsLeftBehindOnlyIfItCannotDrain(isStuck: Bool) async throws {
    world.withLockedValue { $0.stuck = isStuck ? ["us"] : [] }
    let home = try await run(.won(MandateSketch.pair, .init(cause: .sickness)))
    #expect(home.takeover?.regions == (isStuck ? ["us"] : nil))
    #expect(world.withLockedValue { $0.homes["us"]?.transition?.step } == .movingSubscriptions)
  }

  @Test func theSurvivorIsFencedFirstAndLoadsOnlyWhatTheWinnerMayLack() async throws {
    let (same, behind, new) = (try topic("same"), try topic("behind"), try topic("new"))
    world.withLockedValue { $0.marks = ["ap": [same: 5, behind: 5, new: 0], "eu": [same: 5, behind: 4]] }
    #expect(try await run(.won(MandateSketch.trio)).takeover?.regions == ["us"])
    #expect(
      calls.filter { !$0.hasPrefix("eu") } == ["ap fence", "ap decide", "ap order", "ap loads behind", "ap loads new"])
  }

  @Test(arguments: [false, true]) func anIncompleteCollectionNeedsAnOperator(isDown: Bool) async throws {
    let name = try topic("t")
    world.withLockedValue { ($0.marks, $0.stuck, $0.down) = (["ap": [name: 1]], ["ap"], isDown ? ["ap"] : []) }
    let error = await #expect(throws: FailoverError.self) { try await run(.won(MandateSketch.trio)) }
    #expect(error?.description.contains("--allow-loss") == true)
    #expect(try await run(.won(MandateSketch.trio), acceptsLoss: true).region == "eu")
  }

  @Test func aSurvivorThatWasActiveEarlierSendsItsOwnBacklogFirst() async throws {
    var sketch = MandateSketch.won(MandateSketch.trio)
    sketch.home.previous = "ap"
    world.withLockedValue { [home = sketch.home] in
      ($0.homes, $0.stuck) = (["us": home, "eu": home, "ap": home], ["ap"])
    }
    let error = await #expect(throws: FailoverError.self) { try await run(sketch) }
    #expect(error?.description.contains("ap has not sent its backlog") == true)
    #expect(try await run(sketch, acceptsLoss: true).region == "eu")
    world.withLockedValue { $0.stuck = [] }
    #expect(try await run(sketch).takeover?.regions == ["us"])
  }

  @Test func aHoldOutlastsTheNextTakeover() async throws {
    var sketch = MandateSketch.won(MandateSketch.trio)
    sketch.home.takeover = .init(regions: ["ap"], lateMessages: .hold)
    #expect(try await run(sketch).heldRegions.contains("ap"))
  }

  @Test func theLastEpochIsRefusedBeforeAnythingChanges() async throws {
    var sketch = MandateSketch.won()
    sketch.home.epoch = NamespaceHome.lastEpoch - 2
    try await run(sketch).validate()
    sketch.takeover?.abandoned = 1
    let error = await #expect(throws: FailoverError.self) { try await run(sketch) }
    #expect(error?.description.contains("reset-epochs") == true)
    #expect(calls == ["eu fence", "eu fence"])
  }
}
