import TestSupport
import Testing

@testable import Election

extension World {
  /// Replaces a region by an empty one. Its second broker and its messages are gone too.
  func destroy(_ machine: Machine) {
    restart(machine, losingDisk: true)
    machine.borrower = LeaseBorrower(run: dice.next())
    machine.logs = machine.logs.map { _ in [0, 0, 0] }
  }

  /// What `mesh rebuild` does. The refill is given, because this world replicates only the holder's own messages.
  func rejoin(_ machine: Machine) {
    for (index, name) in namespaces.enumerated() where machine.elector?.status(of: name) == nil {
      for other in machines { machine.logs[index] = zip(machine.logs[index], other.logs[index]).map(max) }
      handle(.rejoin(namespace: name, policy), at: machine)
    }
  }
}

@Suite(.oneCore) struct RejoinTests {
  @Test(arguments: Shape.allCases) func aRegionStartsIneligibleAndCanTakeOverLater(shape: Shape) {
    let world = World(shape)
    world.destroy(world.b)
    world.run(seconds: 20)
    #expect(world.mandate(at: world.b) == nil)
    world.rejoin(world.b)
    world.run(seconds: 2) { world.mandate(at: world.b) != nil }
    #expect(world.mandate(at: world.b)?.eligible == ["a"])
    #expect(world.run(seconds: 15) < 3)
    world.crash(world.a)
    world.run(seconds: 20)
    #expect(world.server == "b" && world.isFlowing && world.violation == nil)
  }

  @Test(arguments: ["a", "c"]) func itNeedsBothOtherVoters(absent: String) {
    let world = World()
    world.destroy(world.b)
    world.isolate(absent)
    for _ in 0..<20 {
      world.rejoin(world.b)
      world.run(seconds: 1)
    }
    #expect(world.mandate(at: world.b) == nil)
  }

  @Test func theHolderOfTheNewestMandateGetsNoVote() {
    let world = World()
    world.destroy(world.a)
    for _ in 0..<5 {
      world.rejoin(world.a)
      world.run(seconds: 1)
    }
    #expect(world.mandate(at: world.a) == nil)
    world.run(seconds: 20)
    world.rejoin(world.a)
    world.run(seconds: 2)
    #expect(world.mandate(at: world.a)?.holder == "b" && world.violation == nil)
  }

  @Test(arguments: Shape.allCases) func oneRegionServesWhileAnotherIsRebuiltAmongFaults(shape: Shape) {
    var rejoined = 0
    for seed in RandomFaultTests.first..<RandomFaultTests.first + RandomFaultTests.seeds {
      let world = World(shape, seed: seed) { $0.continuesAlone = seed % 4 != 3 }
      world.duplicates = true
      let victim = world.machine(world.dice.pick(world.policy.regions))
      for round in 0..<16 {
        // Messages that only the victim has acknowledged are lost with it, whatever the voters do.
        if round == 3 {
          for other in world.machines { other.logs[0] = zip(other.logs[0], victim.logs[0]).map(max) }
          world.destroy(victim)
          // A host's packets do not outlive its rebuild.
          world.run(seconds: 2)
        }
        let other = world.dice.pick(world.machines)
        switch world.dice.below(7) {
        case 0: world.cuts.formSymmetricDifference([world.dice.pick(RandomFaultTests.links)])
        case 1: world.isolate(other.name)
        case 2: world.delays[world.dice.pick(RandomFaultTests.links)] = 1...15
        case 3: world.restart(other)
        case 4: world.command(other, .takeOver(acceptsLoss: false))
        default: world.heal()
        }
        for _ in 0..<world.dice.pick([1, 4, 12]) {
          world.rejoin(victim)
          world.run(seconds: 1)
        }
      }
      #expect(world.violation == nil, "seed \(seed)")
      if world.decisions(of: victim.name).contains(where: { $0.kind == "enrolled" }) { rejoined += 1 }
    }
    #expect(rejoined >= RandomFaultTests.seeds / 2)
  }

  @Test func aRestartDoesNotProlongTheDamping() throws {
    let world = World()
    world.isolate("a")
    world.run(seconds: 14)
    world.heal()
    world.run(seconds: 100)
    let before = try #require(world.b.elector?.status(of: "n0")?.dampedFor)
    world.restart(world.b)
    #expect(before > 0 && world.b.elector?.status(of: "n0")?.dampedFor == before)
    // After a reboot, only the wall clock tells how much time has passed.
    let rebooted = Elector(
      name: "b", run: 1, stored: world.b.disk, leadsUntil: .distantFuture, now: BootTime(milliseconds: 5),
      wallClockMs: world.b.clock.milliseconds + 1000)
    #expect(rebooted.status(of: "n0")?.dampedFor == before - 1000)
  }
}
