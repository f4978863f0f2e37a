import Catalog
import EventLoops
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Subscriptions
@testable import Topics

/// Replicated subscriptions between `us` and `eu`, which have no working direct link.
@Suite(.oneCore, .virtualTime) struct RelayedSubscriptionTests {
  @Test(arguments: [GeoMesh.hub, GeoMesh.chain, GeoMesh.ring, GeoMesh.triangle])
  func creationAcknowledgementsResetAndDeletionArrive(links: [String]) async throws {
    try await GeoMesh.with(links) { mesh in
      let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
      try await us.subscribe()
      try await us.flush()
      #expect(try await eu.backlog() == [])
      if links == GeoMesh.triangle { try await mesh.cut("us", "eu") }
      for copy in [us, eu] { try await copy.producer.send(3) }
      for copy in [us, eu] { await copy.wait(entries: 6) }
      try await us.acknowledge(["us-0", "us-2", "eu-1"])
      try await us.flush()
      #expect(try await eu.backlog() == ["eu-0", "eu-2", "us-1"])
      for copy in [us, eu] {
        await eventually { try await copy.stats().map { $0.staleSeconds == 0 && $0.problem == nil } == true }
      }
      try await eu.subscription.seek(to: .earliest)
      await eventually { try await us.backlog().count == 6 }
      try await us.topic.subscriptions.delete("s", force: false)
      for copy in try mesh.regions.map(SubscriptionCopy.init) {
        await eventually {
          try await copy.topic.onLoop { $0.subscriptions.isEmpty && $0.subscriptionSync.isQuiet(except: []) }
        }
      }
    }
  }

  @Test func aMessageThatASpokeNeverGotIsNotSkipped() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
      try await us.subscribe()
      try await us.producer.send(3) { if $0.sequenceID == 1 { $0.replicateTo = ["us", "ap"] } }
      await eventually { try await eu.backlog() == ["us-0", "us-2"] }
      try await eu.acknowledge(["us-0", "us-2"])
      try await eu.flush()
      try await eu.topic.subscriptionSync.flush(to: "ap")
      try await SubscriptionCopy(mesh["ap"]).topic.subscriptionSync.flush(to: "us")
      for name in ["us", "ap"] { #expect(try await SubscriptionCopy(mesh[name]).backlog() == ["us-1"]) }
    }
  }

  @Test func theCopyIsStaleWhileAFarLinkIsDown() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
      try await us.subscribe()
      try await us.producer.send(2)
      await eu.wait(entries: 2)
      try await us.flush()
      // The relay's own copy is not needed.
      try await us.topic.subscriptionSync.flush(to: "ap")
      try await mesh["ap"].broker.subscriptions.setReplicated(false, subscription: "s", on: us.name)
      try await mesh.cut("ap", "eu")
      try await us.acknowledge(["us-0"])
      await eventually { try await us.stats()?.staleSeconds ?? 0 > 3 }
      #expect(try await us.stats()?.problem?.contains("ap→eu") == true)
      try await mesh.heal("ap", "eu")
      await eventually { try await us.stats()?.staleSeconds == 0 }
      #expect(try await eu.backlog() == ["us-1"])

      // Only the load ID shows that the spoke has lost what it confirmed.
      try await mesh.rebuild("eu")
      let rebuilt = try SubscriptionCopy(mesh["eu"])
      try await rebuilt.subscribe()
      await rebuilt.wait(entries: 2)
      await eventually { try await rebuilt.backlog() == ["us-1"] }
    }
  }

  @Test func idleTopicsUnloadAndAnAcknowledgementLoadsThem() async throws {
    try await GeoMesh.with(
      GeoMesh.chain, broker: { ($0.topicIdleUnloadTime, $0.retentionCheckInterval) = (.seconds(2), .seconds(1)) },
      body: { mesh in
        let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
        func isUnloaded() -> Bool { !mesh.regions.contains { $0.broker.directory.isPresent(us.name) } }
        try await us.subscribe()
        try await us.producer.send(2)
        await eventually(within: .seconds(60)) { isUnloaded() }
        try await us.acknowledge(["us-0"])
        await eventually(within: .seconds(60)) { isUnloaded() }
        for _ in 0..<100 {
          try #require(isUnloaded())
          try await pause(for: .milliseconds(100))
        }
        try await mesh.cut("sa", "eu")
        #expect(try await eu.backlog() == ["us-1"])
      })
  }
}
