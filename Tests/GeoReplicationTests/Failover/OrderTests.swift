import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import Broker
@testable import Catalog
@testable import Failover
@testable import Topics

/// One topic of a mesh, and the order in which its messages were published.
private final class Story {
  let mesh: GeoMesh
  let topic: TopicName
  private(set) var published: [String] = []
  private var orders: Int64 = 0

  init(_ mesh: GeoMesh) throws { (self.mesh, topic) = (mesh, try GeoMesh.topic("t")) }

  func texts(_ region: String) async throws -> [String] { try await mesh[region].stored(topic).map(\.text) }

  @discardableResult
  func publish(_ count: Int = 3, in region: String, to regions: [String] = []) async throws -> [String] {
    let name = "\(region)\(published.count)"
    try await TestProducer(name, to: topic, in: mesh[region]).send(count) { $0.replicateTo = regions }
    published += (0..<count).map { "\(name)-\($0)" }
    return published.suffix(count)
  }

  @discardableResult
  func failOver(to target: String, isForced: Bool = false, without omitted: String = "") async throws -> NamespaceHome {
    var (sites, options) = ([String: any FailoverSite](), FailoverCoordinator.Options())
    for region in mesh.regions where region.name != omitted { sites[region.name] = region.broker.failover }
    options.isForced = isForced
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh[target].port)"))
    return try await FailoverCoordinator(mesh.namespace, sites: sites).run(to: target, options).home
  }

  func takeTurns(_ regions: String..., without omitted: String = "") async throws {
    for region in regions {
      try await failOver(to: region, without: omitted)
      try await publish(in: region)
    }
  }

  /// Rebuilds the region first, unless its copy is replaced.
  func refill(_ target: String, replaces: Bool = false) async throws {
    orders += 1
    let order = RefillOrder(
      id: orders, region: target, sources: mesh.topology.links[target] ?? [], topic: replaces ? topic.description : nil)
    if !replaces { try await mesh.rebuild(target) { $0.refill = order.at(.creating) } }
    // The regions hear of the new incarnation before they get the order.
    try await pause(for: .seconds(5))
    var (sites, options) = ([String: any RefillSite](), RefillPlan.Options())
    for region in mesh.regions { sites[region.name] = region.broker.refill }
    options.replaces = replaces
    var coordinator = RefillCoordinator(mesh.namespace, target: target, sites: sites)
    coordinator.stallTimeout = .seconds(25)
    #expect(try await coordinator.run(coordinator.plan(order, options)) == [])
    #expect(try await texts(target) == published)
    let gaps = try await mesh[target].broker.topics.existingTopic(topic).onLoop {
      $0.inboundGaps.values.flatMap(\.records)
    }
    #expect(gaps == [])
  }

  func expect(
    _ expected: [String]? = nil, in region: String? = nil, within seconds: Int = 20,
    at place: SourceLocation = #_sourceLocation
  ) async throws {
    let expected = expected ?? published
    for name in region.map({ [$0] }) ?? mesh.regions.map(\.name) {
      await eventually(within: .seconds(seconds), sourceLocation: place) {
        try await self.texts(name).count >= expected.count
      }
      #expect(try await texts(name) == expected, "in \(name)", sourceLocation: place)
    }
  }

  /// `us` is active, and `ap` lacks its last messages because their link is cut. Returns what `ap` has.
  func leaveAPBehind() async throws -> [String] {
    try await takeTurns("us")
    try await expect()
    let stored = published
    try await mesh.cut("us", "ap")
    try await publish(in: "us")
    try await expect(in: "eu")
    return stored
  }
}

@Suite(.oneCore, .virtualTime) struct OrderTests {
  private static let meshes = [(GeoMesh.triangle, false), (GeoMesh.triangle, true), (GeoMesh.hub, true)]

  private func tell(_ links: [String] = GeoMesh.triangle, relays: Bool = false, _ body: (Story) async throws -> Void)
    async throws
  {
    try await GeoMesh.with(links, relays: relays) { try await body(Story($0)) }
  }

  @Test func aThirdRegionWaitsForALinkThatIsCut() async throws {
    try await tell { story in
      let stored = try await story.leaveAPBehind()
      try await story.takeTurns("eu", "us", "eu")
      try await story.mesh.restart("ap")
      try await pause(for: .seconds(45))
      #expect(try await story.texts("ap") == stored)
      #expect(await story.mesh.link(from: "eu", to: "ap")?.reason.contains("earlier messages of us") == true)
      try await story.mesh.heal("us", "ap")
      try await story.expect()
    }
  }

  @Test(arguments: [false, true]) func aRegionThatWasCutOffCatchesUpInOrder(relays: Bool) async throws {
    try await tell(relays: relays) { story in
      try await story.failOver(to: "us")
      for region in ["us", "eu"] { try await story.mesh.cut(region, "ap") }
      try await story.publish(in: "us")
      try await story.takeTurns("eu", "us", "eu", "us")
      try await story.mesh.heal("eu", "ap")
      try await pause(for: .seconds(5))
      if !relays { try await story.mesh.heal("us", "ap") }
      try await story.expect()
    }
  }

  @Test(arguments: [false, true]) func aPauseHoldsBackLaterEpochsUntilItsBacklogIsSentOrSkipped(skips: Bool)
    async throws
  {
    try await tell { story in
      let (us, scope) = (story.mesh["us"], ReplicationPause.Scope(to: "ap"))
      _ = try await us.policies.pauseReplication(ReplicationPause(scope, sinceMs: 1, reason: "works"), force: false)
      try await story.takeTurns("us", "eu")
      try await pause(for: .seconds(5))
      #expect(try await story.texts("ap") == [])
      if skips {
        try await us.broker.topics.existingTopic(story.topic).discardReplicationBacklog()
      } else {
        _ = try await us.policies.resumeReplication(scope)
      }
      try await story.expect(story.published.suffix(skips ? 3 : 6), in: "ap")
    }
  }

  @Test func neitherMessagesForOtherRegionsNorLaterOnesAreWaitedFor() async throws {
    try await tell { story in
      try await story.failOver(to: "us")
      try await story.publish(in: "us", to: ["eu"])
      try await pause(for: .seconds(3))
      for region in ["us", "eu"] { try await story.mesh.cut(region, "ap") }
      try await story.takeTurns("eu", "us")
      try await story.mesh.heal("eu", "ap")
      try await story.expect(Array(story.published[3..<6]), in: "ap")
    }
  }

  @Test func aStoppedRegionThatOwesNothingIsNotWaitedFor() async throws {
    try await tell { story in
      try await story.takeTurns("us")
      try await story.expect()
      try await story.failOver(to: "eu")
      try await story.mesh.kill("us")
      try await story.publish(in: "eu")
      try await story.expect(within: 1)
    }
  }

  @Test(arguments: [false, true]) func aLostRegionIsNotWaitedFor(isForced: Bool) async throws {
    try await tell { story in
      let stored = try await story.leaveAPBehind()
      if !isForced { try await story.failOver(to: "eu") }
      try await story.mesh.kill("us")
      if isForced { try await story.failOver(to: "eu", isForced: true) }
      let new = try await story.publish(in: "eu")
      try await story.expect(stored + new, in: "ap", within: isForced ? 1 : 35)

      try await story.mesh.restart("ap")
      try await story.mesh.restart("us")
      try await story.mesh.heal("us", "ap")
      try await story.expect(stored + new + story.published[3..<6], in: "ap")
      let entries = try await story.mesh["ap"].broker.topics.existingTopic(story.topic).inTask {
        try await $0.read(from: $0.log.lastConfirmed, maxEntries: 1)
      }
      let last = try EntryHeader.parse(#require(entries.first).payload).brokerEntryMetadata
      #expect(last?.publishEpoch == 1 && last?.overtakenBy == 2)
    }
  }

  @Test func aForcedFailoverToTheWaitingRegionLeavesNoSurvivorBehind() async throws {
    try await tell { story in
      _ = try await story.leaveAPBehind()
      try await story.takeTurns("eu")
      try await story.mesh.kill("us")
      #expect(try await story.failOver(to: "ap", isForced: true).takeover?.regions == ["us"])
      #expect(try await story.texts("ap") == story.published)
    }
  }

  @Test func anAddedRegionWaitsForThePoliciesOfEveryOrigin() async throws {
    try await tell { story in
      let mesh = story.mesh
      for name in mesh.names {
        try await mesh[name].policies.setReplicationClusters(mesh.namespace, name == "ap" ? ["ap"] : ["us", "eu"])
      }
      try await story.takeTurns("us", "eu", "us", without: "ap")
      for name in ["ap", "eu", "us"] {
        try await mesh[name].policies.setReplicationClusters(mesh.namespace, ["us", "eu", "ap"])
        try await pause(for: .seconds(3))
      }
      try await story.expect()
    }
  }

  @Test(arguments: meshes) func refillsKeepTheOrderOfFailovers(links: [String], relays: Bool) async throws {
    try await tell(links, relays: relays) { story in
      try await story.publish(in: "eu")
      for (target, replaces) in [("us", false), ("eu", true), ("ap", false), ("eu", false)] {
        try await story.takeTurns("us", "eu", "us")
        try await story.expect()
        try await story.refill(target, replaces: replaces)
      }
    }
  }

  @Test(arguments: [false, true]) func refillsKeepTheOrderOfIncarnations(hasActiveRegion: Bool) async throws {
    try await tell(["us-eu"]) { story in
      if hasActiveRegion { try await story.failOver(to: "us") }
      for target in ["us", "us", "us", "eu"] {
        try await story.publish(in: "us")
        try await story.expect()
        try await story.refill(target)
      }
    }
  }

  @Test(arguments: meshes) func aRefillIncludesWhatAnEarlierOneReturnedToItsOrigin(links: [String], relays: Bool)
    async throws
  {
    try await tell(links, relays: relays) { story in
      try await story.publish(20, in: "eu")
      try await story.expect()
      try await story.refill("eu", replaces: true)
      try await story.publish(5, in: "eu")
      try await story.expect()
      try await story.refill("us")
      try await story.refill("us", replaces: true)
      try await story.publish(in: "eu")
      try await story.expect()
    }
  }
}
