import Foundation
import TestSupport
import Testing

@testable import Election

@Suite(.oneCore) struct RandomFaultTests {
  /// Set `MERIDIAN_ELECTION_SEEDS` for a longer search.
  static let seeds = UInt64(ProcessInfo.processInfo.environment["MERIDIAN_ELECTION_SEEDS"] ?? "") ?? 24
  static let first = UInt64(ProcessInfo.processInfo.environment["MERIDIAN_SEED"] ?? "") ?? 0
  /// The holder and a standby ask for each other's votes at the same moment.
  static let crossedRequests: UInt64 = 276_563_551_675
  static let links = ["ab", "ac", "ba", "bc", "ca", "cb"]

  @Test(arguments: Shape.allCases) func oneRegionServesAndNothingIsLost(shape: Shape) {
    var moves = 0
    for seed in Array(Self.first..<Self.first + Self.seeds) + [Self.crossedRequests] {
      let world = World(shape, seed: seed, namespaces: 2) { $0.continuesAlone = seed % 4 != 3 }
      (world.duplicates, world.clocksHaveStopped) = (true, seed % 3 == 2)
      drift(world)
      for _ in 0..<20 {
        disturb(world)
        world.run(seconds: world.dice.pick([0.1, 0.3, 2, 6, 13]))
      }
      world.heal()
      world.run(seconds: 12)
      world.run(seconds: 40) { world.isFlowing }
      #expect(world.violation == nil, "seed \(seed)")
      #expect(world.isFlowing, "seed \(seed)")
      moves += world.referees.map(\.moves).reduce(0, +)
    }
    #expect(moves >= Self.seeds / 2)
  }

  @Test(arguments: Shape.allCases) func nothingIsDecidedWithoutAFault(shape: Shape) {
    let world = World(shape, seed: 1, namespaces: 3)
    let decisions = world.audit.count
    world.duplicates = true
    drift(world)
    for link in Self.links { world.delays[link] = 1...4 }
    #expect(world.run(seconds: 90) < 2)
    #expect(world.audit.count == decisions)
    #expect(world.violation == nil)
  }

  private func drift(_ world: World) {
    for machine in world.machines {
      (machine.rate, machine.borrowerRate) = (world.dice.pick([95, 100, 105]), world.dice.pick([95, 100, 105]))
    }
  }

  private func disturb(_ world: World) {
    let machine = world.dice.pick(world.machines)
    let namespace = world.dice.below(world.namespaces.count)
    let target = world.machine(world.dice.pick(world.policy.regions))
    switch world.dice.below(100) {
    case ..<20: world.cuts.formSymmetricDifference([world.dice.pick(Self.links)])
    case ..<32:
      world.cuts = []
      world.isolate(machine.name)
    case ..<39: world.delays[world.dice.pick(Self.links)] = 1...world.dice.pick([15, 90])
    case ..<47: (machine.isPaused, machine.clockStops) = (!machine.isPaused, world.clocksHaveStopped)
    case ..<51: world.crash(machine)
    case ..<57: world.restart(machine)
    case ..<62:
      world.run(seconds: 12) { machine.write?.isDone == true }
      world.restart(machine)
    case ..<65: world.restart(world.c, losingDisk: world.policy.witness != nil)
    case ..<68: (machine.writeDelay, machine.loanDelay) = (world.dice.pick([300, 2000]), world.dice.pick([0, 800]))
    case ..<70: machine.isSick.toggle()
    // Operators are not damped, so they make a namespace move more than once.
    case ..<78:
      for region in world.machines { world.command(region, .takeOver(acceptsLoss: false), namespace: namespace) }
    case ..<82: world.command(machine, .handOver(to: target.name, isDrained: false), namespace: namespace)
    case ..<86: if machine !== target { world.failOver(namespace, from: machine, to: target) }
    default: world.heal()
    }
  }
}
