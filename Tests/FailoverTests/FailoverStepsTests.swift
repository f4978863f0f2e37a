import FailoverFixtures
import Catalog
import Election
import TestSupport
import Testing

@testable import Failover

@Suite(.oneCore) struct FailoverStepsTests {
  private static let toAP = MandateSketch.activeInUS.beginning(to: "ap", nowMs: 2)
  private static let toEU = MandateSketch.activeInUS.beginning(to: "eu", nowMs: 2)
  private static let inEU = toEU.activating("eu", at: MandateSketch.address("eu"), nowMs: 3)
  private static let afterAP = NamespaceHome().activating("ap", at: MandateSketch.address("ap"), nowMs: 1)
    .activating("us", at: MandateSketch.address("us"), nowMs: 2)

  private static let manual: [(StepScene, String)] = [
    (StepScene(), "schemas us, begin eu, drain ap eu us, move ap eu us, activate eu, announce"),
    (StepScene(home: toEU), "schemas us, drain ap eu us, move ap eu us, activate eu, announce"),
    (StepScene(home: toAP), "schemas us, begin ap, drain ap eu us, move ap eu us, activate eu, announce"),
    (StepScene(home: inEU), "conclude"),
    (StepScene(down: ["ap"]), "unreachable"),
    (
      StepScene(isForced: true, down: ["us"]),
      "begin eu, copy ap eu, collect us, drain ap eu, move ap eu, activate eu, announce"
    ),
    (
      StepScene(isForced: true, down: ["us"], slow: ["ap"]),
      "begin eu, copy ap eu, collect us, drain ap eu, collect ap us, move eu, activate eu, announce"
    ),
    (
      StepScene(isForced: true, hasTransactions: true, down: ["us"], collection: .init(wasFrozen: false)),
      "begin eu, copy ap eu, collect us, drain ap eu, collect us, move ap eu, activate eu, announce"
    ),
    (StepScene(isForced: true, home: toAP, down: ["ap"]), "collect ap us, activate eu, announce"),
    (
      StepScene(isForced: true, home: toAP, hasTransactions: true, down: ["ap"]),
      "copy eu us, collect ap us, activate eu, announce"
    ),
  ]

  private static let voted: [(StepScene, String)] = [
    (
      StepScene(),
      "prepare eu, schemas us, begin us, copy ap eu, drain ap eu us, move ap eu us, handOver us drained, await, announce"
    ),
    (
      StepScene(isForced: true, slow: ["us"]),
      "prepare eu, begin us, copy ap eu, drain ap eu us, handOver us, await, announce"
    ),
    (StepScene(isForced: true, down: ["us"]), "prepare eu, takeOver eu, await, announce"),
    (StepScene(isForced: true, down: ["us"], refusal: .notEligible), "prepare eu, takeOver eu, give up, refused"),
    (StepScene(home: inEU), "conclude, await, announce"),
  ]

  private static let elected: [(StepScene, String)] = [
    (StepScene(hasWitness: true), ""),
    (StepScene(cause: .planned), ""),
    (StepScene(), "begin eu, copy ap, collect us"),
    (StepScene(collection: .init(problems: ["a hole"])), "begin eu, copy ap, collect us, timedOut"),
    (StepScene(cause: .sickness), "begin eu, copy ap us, move us"),
    (StepScene(cause: .sickness, slow: ["us"]), "begin eu, copy ap us, move us, collect us"),
    (StepScene(home: afterAP, slow: ["ap"]), "begin eu, copy ap, collect us, drain ap, timedOut"),
  ]

  @Test(arguments: manual) func aCommandActivatesTheTarget(scene: StepScene, expected: String) throws {
    #expect(try calls(of: .command, in: scene) == expected)
  }

  @Test(arguments: voted) func aCommandLeavesTheActivationToTheVoters(scene: StepScene, expected: String) throws {
    #expect(try calls(of: .commandWithVoters, in: scene) == expected)
  }

  @Test(arguments: elected) func aWinnerFetchesWhatItMayLack(scene: StepScene, expected: String) throws {
    #expect(try calls(of: .winner, in: scene) == expected)
  }

  @Test(arguments: ["eu", "us"]) func onlyAnActiveTargetGetsItsNewAddress(active: String) throws {
    let (home, new) = (active == "eu" ? Self.inEU : MandateSketch.activeInUS, MandateSketch.address("eu-2"))
    let trace = try StepScene(starter: .commandWithVoters, home: home, holder: "eu", address: new).play()
    let stored = trace.actions.compactMap { if case .conclude(let next) = $0 { next.address } else { nil } }
    #expect(stored == [active == "eu" ? new : MandateSketch.address("us")])
  }

  @Test func noFailoverClaimsMoreThanItsStepsHaveShown() throws {
    var activations = 0
    for seed in UInt64(0)..<1000 {
      let scene = Self.scene(seed: seed)
      let trace = try scene.play()
      let note: Comment = "seed \(seed)"
      var (drained, collected) = (Set<String>(), Set<String>())
      for action in trace.actions {
        switch action {
        case .drain(let home, let regions, let isRequired) where home.transition?.step == .movingSubscriptions:
          drained = isRequired ? regions : regions.subtracting(scene.slow)
        case .collect(let origins, _): collected = scene.collection.problems.isEmpty ? origins : []
        case .order(let order, let region) where order.isDrained == true: #expect(drained.contains(region), note)
        case .decide(let decision, _) where scene.starter != .command:
          #expect(decision.asksVoters == true && decision.home.epoch == scene.home.epoch, note)
        default: break
        }
      }
      guard let activation = trace.activation else { continue }
      activations += 1
      try activation.home.validate()
      let lost = Set(activation.home.takeover?.regions ?? [])
      let isWinner = scene.starter == .winner
      #expect(scene.starter != .commandWithVoters && activation.home.epoch > scene.home.epoch, note)
      #expect(lost.isEmpty || scene.isForced || isWinner, note)
      if !isWinner || scene.cause != .planned { #expect(drained.union(lost).contains("us"), note) }
      if isWinner && scene.acceptsLoss {
        #expect(activation.isCollected == nil, note)
      } else if isWinner ? !scene.hasWitness : activation.isCollected == true {
        #expect(collected == lost, note)
      }
    }
    #expect(activations > 300)
  }

  private static func scene(seed: UInt64) -> StepScene {
    var state = seed &* 0x9E37_79B9_7F4A_7C15
    func pick<Value>(_ values: Value...) -> Value {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return values[Int(state >> 33) % values.count]
    }
    var scene = StepScene(starter: pick(.command, .commandWithVoters, .winner))
    (scene.isForced, scene.acceptsLoss) = (pick(false, true), pick(false, true))
    (scene.hasWitness, scene.hasTransactions) = (pick(false, true), pick(false, true))
    scene.home = pick(MandateSketch.activeInUS, toAP, toEU, toEU.movingSubscriptions(), afterAP)
    scene.cause = pick(.silence, .sickness, .planned, .operatorOrder)
    scene.down = pick([], [], ["us"], ["ap"], ["us", "ap"])
    scene.slow = pick([], ["us"], ["ap"], ["us", "eu", "ap"])
    scene.collection = pick(.init(), .init(problems: ["a hole"]), .init(wasFrozen: false))
    scene.refusal = pick(nil, .notEligible)
    return scene
  }

  /// The calls, and then the kind of the error.
  private func calls(of starter: StepScene.Starter, in scene: StepScene) throws -> String {
    var scene = scene
    scene.starter = starter
    let trace = try scene.play()
    var words = trace.actions.compactMap(text)
    if let error = trace.error { words.append("\(error.kind)") }
    return words.joined(separator: ", ")
  }

  private func text(of action: FailoverStepAction) -> String? {
    func line(_ verb: String, _ regions: Set<String>) -> String { ([verb] + regions.sorted()).joined(separator: " ") }
    return switch action {
    case .report: nil
    case .order(let order, let region): "\(order.action) \(region)\(order.isDrained == true ? " drained" : "")"
    case .sendSchemas(let regions, _): line("schemas", Set(regions))
    case .decide(let decision, let region): line(decision.home.transition == nil ? "activate" : "begin", [region])
    case .copy(_, let regions): line("copy", regions)
    case .collect(let origins, _): line("collect", origins)
    case .drain(let home, let regions, _): line(home.transition?.step == .draining ? "drain" : "move", regions)
    case .verify: "verify"
    case .awaitElection: "await"
    case .conclude: "conclude"
    case .announce: "announce"
    case .giveUp: "give up"
    }
  }
}
