import EventLoops
import TestSupport
import Testing

@testable import Simulation

@Suite("Simulation: brokers of the remote region freeze", .oneCore) struct FrozenPeerTests {
  private let stage = Stage(seed: 3, isVerbose: false)
  private let mesh: TopicSimulation

  init() throws {
    var shape = MeshShape()
    shape.roundTrip = .milliseconds(120)
    mesh = TopicSimulation(shape, stage)
    try mesh.start()
  }

  private func publish(thenWait time: TimeAmount) {
    stage.after(.zero) { mesh.regions[0].application?.publish(.plain) }
    stage.world.advanceTime(by: time)
  }

  @Test func streamsLeaveAFrozenOwnerWhicheverBrokerItIs() throws {
    var frozen: Set<String> = []
    for _ in 0..<2 {
      publish(thenWait: .seconds(10))
      let owner = try #require(mesh.regions[1].owner())
      let machine = try #require(owner.machine)
      frozen.insert(owner.name)
      machine.process.isStopped = true
      publish(thenWait: .zero)
      let record = try #require(mesh.history.records.last)
      var waitedMs = 0
      while !record.isStored(in: "eu"), waitedMs < 40_000 {
        stage.world.advanceTime(by: .milliseconds(100))
        waitedMs += 100
      }
      // The heartbeat timeout; a second each for its check, the link's retry and the lookup's; and eight round trips each for
      // the control connection and the stream's.
      #expect(waitedMs <= 5000 + 3 * 1000 + 16 * 120, "\(owner.name)")
      machine.process.isStopped = false
    }
    #expect(frozen.count == 2)
    #expect(stage.violation == nil)
  }

  @Test func theLagNamesABrokerThatCannotBeReached() throws {
    publish(thenWait: .seconds(5))
    let owner = try #require(mesh.regions[1].owner())
    mesh.cut("us", owner.name, for: .seconds(20))
    publish(thenWait: .seconds(18))
    let reason = try #require(mesh.regions[0].owner()?.lag?.links.first?.reason)
    #expect(reason.contains(owner.name), "\(reason)")
    try stage.run(atMost: .seconds(15)) { mesh.history.missing }
  }

  @Test func attemptsDoNotPileUpAtAFrozenRegion() throws {
    publish(thenWait: .seconds(5))
    let machines = mesh.regions[1].brokers.compactMap(\.machine)
    let before = machines.map(\.wires.count)
    for machine in machines { machine.process.isStopped = true }
    publish(thenWait: .seconds(25))
    // Two brokers and the application of the frozen region keep trying.
    let queued = zip(machines, before).map { $0.wires.count - $1 }
    #expect(queued.allSatisfy { $0 <= 30 }, "\(queued)")
    for machine in machines { machine.process.isStopped = false }
    try stage.run(atMost: .seconds(15)) { mesh.history.missing }
  }
}
