import TestSupport
import Testing

@testable import Election

@Suite(.oneCore) struct DoubtTests {
  private func doubt(_ machine: Machine, in world: World, yields: Bool = false) {
    world.handle(.doubts([world.namespaces[0]: yields]), at: machine)
  }

  @Test func aStandbyInDoubtIsElectedOnlyOnceThatEnds() {
    let world = World()
    doubt(world.b, in: world)
    world.crash(world.a)
    world.run(seconds: 40)
    world.command(world.b, .takeOver(acceptsLoss: false))
    world.run(seconds: 5)
    #expect(world.server == "a" && !world.isFlowing && world.decisions(of: "b").contains(.refused(.notEligible)))
    world.handle(.doubts([:]), at: world.b)
    world.run(seconds: 5)
    #expect(world.server == "b" && world.violation == nil)
  }

  @Test func anOperatorCanAcceptTheLoss() {
    let world = World()
    doubt(world.b, in: world)
    world.crash(world.a)
    world.run(seconds: 15)
    world.command(world.b, .takeOver(acceptsLoss: true))
    world.run(seconds: 5)
    #expect(world.server == "b")
  }

  @Test(arguments: [false, true], [false, true]) func onlyARestoredHolderWithAStandbyYields(
    isRestored: Bool, hasStandby: Bool
  ) {
    let world = World()
    if !hasStandby { world.crash(world.b) }
    world.run(seconds: 15)
    doubt(world.a, in: world, yields: isRestored)
    world.run(seconds: 15)
    #expect(world.server == (isRestored && hasStandby ? "b" : "a") && world.violation == nil)
  }
}
