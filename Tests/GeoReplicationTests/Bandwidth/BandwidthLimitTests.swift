import Catalog
import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore, .virtualTime) struct BandwidthLimitTests {
  /// The padding would compress to nothing.
  private func uncompressed(_ policies: inout NamespacePolicies) { policies.linkCompression = false }

  private func publish(_ count: Int, of size: Int, to topic: TopicName, in region: GeoRegion) async throws {
    try await TestProducer("app", to: topic, in: region).send(count, padding: size)
  }

  /// Checks rarely, because these waits are long.
  private func poll(seconds: Int, _ condition: @escaping @Sendable () async throws -> Bool) async {
    await eventually(within: .seconds(seconds)) {
      await pauseUnlessCancelled(for: .milliseconds(250))
      return try await condition()
    }
  }

  private func seconds(since start: NIODeadline) -> Double { Double((NIODeadline.now() - start).nanoseconds) / 1e9 }

  @Test func aLinkLimitSurvivesARestartAndLetsLiveTopicsPass() async throws {
    try await GeoPair.with(
      namespaceInUS: uncompressed,
      body: { pair in
        try await pair.us.policies.setBandwidthLimit(.init(bytesPerSecond: 100_000), to: "eu")
        try await pair.us.stop()
        try await pair.us.start()
        let (bulk, live) = (try GeoPair.topic("bulk"), try GeoPair.topic("live"))
        let producer = TestProducer("live", to: live, in: pair.us)
        try await producer.send(1)
        await eventually { try await pair.eu.stored(live).count == 1 }
        let start = NIODeadline.now()
        try await publish(21, of: 50_000, to: bulk, in: pair.us)
        await eventually { await pair.link(from: pair.us)?.reason == "bandwidth limit of the link" }
        for count in 2...9 {
          try await producer.send(1)
          let sent = NIODeadline.now()
          await eventually { try await pair.eu.stored(live).count == count }
          #expect(seconds(since: sent) < 0.1)
        }
        await poll(seconds: 30) { await pair.link(from: pair.us)?.behindMessages == 0 }
        #expect((9.5...11).contains(seconds(since: start)))
        #expect(try await pair.eu.stored(bulk).count == 21)
      })
  }

  @Test func aLongWaitIsNotAStallAndEndsWithTheLimit() async throws {
    try await GeoPair.with(
      namespaceInUS: {
        uncompressed(&$0)
        $0.replicationBandwidth = .init(bytesPerSecond: 1000)
      },
      body: { pair in
        let (topic, start) = (try GeoPair.topic("large"), NIODeadline.now())
        try await publish(5, of: 40_000, to: topic, in: pair.us)
        await poll(seconds: 60) { await pair.link(from: pair.us)?.behindMessages == 3 }
        #expect(seconds(since: start) > 39)
        let report = await pair.us.replication.lag()
        #expect(report.namespaces.map(\.reason) == ["bandwidth limit of \(topic.namespace)"])
        #expect(report.links[0].resentEntries == 0 && !report.links[0].history.contains { $0.state == .blocked })
        try await pair.us.policies.updateNamespace(topic.namespace) { $0.replicationBandwidth = nil }
        await eventually(within: .seconds(1)) { try await pair.eu.stored(topic).count == 5 }
      })
  }

  @Test(arguments: [
    ("us", "ap", "bandwidth limit of the link to ap"), ("ap", "eu", "relay ap: bandwidth limit of the link"),
  ])
  func theOriginReportsTheLimitOfAnyHop(from: String, to: String, reason: String) async throws {
    try await GeoMesh.with(
      GeoMesh.hub, namespace: uncompressed,
      body: { mesh in
        try await mesh[from].policies.setBandwidthLimit(.init(bytesPerSecond: 2000), to: to)
        let (topic, start) = (try GeoMesh.topic("relayed"), NIODeadline.now())
        try await publish(3, of: 30_000, to: topic, in: mesh["us"])
        await eventually { await mesh.link(from: "us", to: "eu")?.reason == reason }
        await poll(seconds: 60) { try await mesh["eu"].stored(topic).count == 3 }
        #expect((29.0...35).contains(seconds(since: start)))
        await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 0 }
        #expect(await mesh.link(from: "us", to: "eu")?.history.filter { $0.state == .blocked } == [])
      })
  }

  @Test func relaysTakeOverOnlyWhenTheLimitedLinkFails() async throws {
    try await GeoMesh.with(
      GeoMesh.hub + ["us-eu"], namespace: uncompressed,
      body: { mesh in
        let topic = try GeoMesh.topic("detour")
        let producer = TestProducer("app", to: topic, in: mesh["us"])
        try await producer.send(1)
        await eventually { try await mesh["eu"].stored(topic).count == 1 }
        try await mesh["us"].policies.setBandwidthLimit(.init(bytesPerSecond: 5000), to: "eu")
        let start = NIODeadline.now()
        try await producer.send(11, padding: 30_000)
        await poll(seconds: 30) { try await mesh["eu"].stored(topic).count >= 4 }
        #expect(seconds(since: start) > 11)
        try await mesh.cut("us", "eu", silently: true)
        await poll(seconds: 15) { try await mesh["eu"].stored(topic).count == 12 }
      })
  }
}
