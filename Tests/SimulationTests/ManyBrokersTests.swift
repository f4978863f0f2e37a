import Broker
import Catalog
import EventLoops
import MetadataStore
import Ownership
import TestSupport
import Testing

@testable import Simulation

@Suite("Simulation: brokers that share a region", .oneCore) struct ManyBrokersTests {
  private let stage = Stage(seed: 3, isVerbose: false)
  private let mesh: TopicSimulation
  private let region: RegionLife
  private let old: BrokerHost
  private let other: BrokerHost
  private let machine: Machine
  private let topic: TopicName

  init() throws {
    mesh = TopicSimulation(MeshShape(), stage)
    try mesh.start()
    region = mesh.regions[0]
    let owner = try #require(region.owner())
    (old, other) = (owner, region.brokers[region.brokers[0] === owner ? 1 : 0])
    machine = try #require(owner.machine)
    topic = try TopicName(MeshShape.Kind.plain.topic)
  }

  /// Whether a message is acknowledged in time.
  private func publish(within time: TimeAmount) -> Bool {
    stage.after(.zero) { region.application?.publish(.plain) }
    stage.world.advanceTime(by: time)
    return mesh.history.records.last?.acknowledgedAt != nil
  }

  @Test func withoutMetadataMessagesFlowUntilTheLeaseEndsAndNoLonger() throws {
    #expect(publish(within: .seconds(1)))
    for broker in region.brokers { broker.metadata?.isCut = true }
    #expect(publish(within: .milliseconds(500)))
    stage.world.advanceTime(by: .milliseconds(1100))
    #expect(!publish(within: .seconds(10)))
    for broker in region.brokers { broker.metadata?.isCut = false }
    try stage.run(atMost: .seconds(30)) { mesh.history.missing }
    #expect(old.machine === machine)
  }

  @Test func aBrokerThatComesBackSendsWhatTheOtherStored() throws {
    mesh.cut("us", "eu", for: .seconds(20))
    machine.process.isStopped = true
    #expect(publish(within: .seconds(15)) && region.owner() === other)
    other.crash(for: .hours(1))
    stage.world.advanceTime(by: .seconds(3))
    machine.process.isStopped = false
    try stage.run(atMost: .seconds(30)) { mesh.history.missing }
    #expect(old.machine === machine && region.owner() === old)
  }

  @Test func theLagOfASilentBrokerIsUnknownWithAnAge() throws {
    mesh.cut("us", "eu", for: .seconds(60))
    #expect(publish(within: .seconds(3)))
    #expect(other.lag?.links.first?.behindMessages == 1)
    mesh.cut(old.name, other.name, for: .seconds(60))
    stage.world.advanceTime(by: .seconds(5))
    let link = try #require(other.lag?.links.first)
    #expect(link.behindMessages == nil && link.reason.hasPrefix("no answer from broker \(old.name) for "))
  }

  @Test func aBrokerThatStopsHandsItsTopicsOver() {
    old.stop()
    #expect(publish(within: .milliseconds(700)))
  }

  @Test func nobodyServesBesideAVersionThatHasTheRegionAlone() throws {
    try region.metadata.change(
      RegionKeys.leader, to: Array(#"{"broker":"old:6650","process":"1"}"#.utf8), expected: .any)
    stage.world.advanceTime(by: .milliseconds(50))
    #expect(!publish(within: .seconds(5)))
    try region.metadata.change(RegionKeys.leader, to: nil, expected: .any)
    #expect(publish(within: .seconds(5)))
  }

  @Test func lookupsAndMessagesAskTheMetadataStoreNothing() throws {
    #expect(publish(within: .seconds(2)))
    let (broker, metadata) = try (#require(old.core).broker, #require(old.metadata))
    let before = metadata.calls
    _ = try stage.world.run(on: machine.process.next()) { [topic] in try await broker.router.lookup(topic) }
    #expect(publish(within: .milliseconds(20)) && metadata.calls == before)
  }
}
