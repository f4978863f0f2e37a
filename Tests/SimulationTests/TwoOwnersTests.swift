import TestSupport
import Broker
import Catalog
import EventLoops
import Testing

@testable import Simulation

@Suite("Simulation: two brokers believe that they have the seat", .oneCore) struct TwoOwnersTests {
  private let stage = Stage(seed: 3, isVerbose: false)
  private let mesh: TopicSimulation
  private let old: BrokerHost
  private let machine: Machine

  init() throws {
    mesh = TopicSimulation(MeshShape(), stage)
    try mesh.start()
    old = try #require(mesh.regions[0].seated)
    machine = try #require(old.machine)
  }

  @Test func whoHasLostTheSeatClaimsNoTopic() throws {
    let broker = try #require(old.core).broker
    try mesh.regions[0].metadata.change("/region/broker", to: Array("another".utf8), expected: .any)
    let error = #expect(throws: BrokerError.self) {
      try stage.world.run(on: machine.process.next()) {
        let topic = try TopicName(MeshShape.Kind.plain.topic)
        try await broker.unloadTopic(topic)
        try await broker.createSubscription("late", on: topic)
      }
    }
    #expect(error?.message.contains("lost the region's seat") == true)
  }

  @Test func whoGetsTheSeatBackSendsWhatTheOtherStored() throws {
    let region = mesh.regions[0]
    mesh.cut("us", "eu", for: .seconds(20))
    machine.process.isStopped = true
    stage.after(.seconds(10)) { region.application?.publish(.plain) }
    stage.world.advanceTime(by: .seconds(15))
    let record = try #require(mesh.history.records.first)
    #expect(record.acknowledgedAt != nil)
    region.seated?.crash(for: .hours(1))
    stage.world.advanceTime(by: .seconds(3))
    machine.process.isStopped = false
    try stage.run(atMost: .seconds(30)) { mesh.history.missing }
    #expect(old.machine === machine && record.isStored(in: "eu"))
  }
}
