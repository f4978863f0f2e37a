import TestSupport
import Testing

@testable import Simulation

@Suite("Simulation: mixes", .oneCore) struct MixTests {
  private let mixes = (0..<1000).map { Mix(Dice($0)) }

  @Test func aDrawnMixIsValidAndSurvivesItsText() throws {
    for mix in mixes.prefix(50) { #expect(try Mix(mix.description) == mix) }
  }

  @Test func everyActionIsDrawnAndLeftOut() {
    let drawn = mixes.map { Set($0.steps.map(\.action.name)) }
    for name in Action.all.map(\.name) where name != "publish" {
      #expect(Set(drawn.map { $0.contains(name) }) == [true, false], "\(name)")
    }
  }

  @Test func aTopicWithOnlyReadersNeedsNoSubscriptionOnceTheQuorumIsLost() throws {
    try TopicSimulation(mix: "quorum >0:resume:active:2:0", seed: 1).run()
  }

  @Test(arguments: [
    "quorums", "relays", "allActive elections", ">0:commit:active:0:0", "0:kill:active:0:0", ">-1:kill:active:0:0",
    ">0:kill:us:0:0", ">0:kill:active:3:0", ">0:kill:active:0", ">",
  ])
  func anInvalidMixIsRefused(_ text: String) { #expect(throws: Violation.self) { try Mix(text) } }
}
