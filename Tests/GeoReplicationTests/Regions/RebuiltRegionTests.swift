@testable import Topics
@testable import Catalog
import EventLoops
import Foundation
import GeoReplication
import TestSupport
import Testing
import Transport

@testable import Broker

/// A region that is set up anew under its name, with nothing on its disks.
@Suite(.oneCore, .virtualTime) struct RebuiltRegionTests {
  @Test(arguments: [(ReplicationStart.earliest, 0), (.latest, 200), (.earliest, 120), (.latest, 120)])
  func itIsFilledFromWhatOthersHave(start: ReplicationStart, first: Int) async throws {
    let topic = try GeoPair.topic("rebuilt")
    try await TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority()
      let us = try await GeoRegion("us", in: directory, authority: authority)
      var eu = try await GeoRegion("eu", in: directory, authority: authority)
      for region in [us, eu] { try await region.start() }
      try await us.know(eu)
      try await eu.know(us)
      for region in [us, eu] { try await configure(region, topic, start) }
      let here = TestProducer("app-us", to: topic, in: us)
      try await here.send(120)
      if first == 120 {
        let timeMs = WallClock.nowMs() + 1
        try await us.policies.updateNamespace(topic.namespace) { $0.replicationStartTime = timeMs }
        await eventually { WallClock.nowMs() > timeMs }
      }
      try await here.send(80)
      try await TestProducer("app-eu", to: topic, in: eu).send(50)
      await eventually { [eu] in try await eu.stored(topic).count == 250 }
      await eventually { try await us.stored(topic).count == 250 }
      await eventually { await us.replication.lag().links.first?.behindMessages == 0 }

      try await eu.end()
      try FileManager.default.removeItem(atPath: directory.file("eu"))
      try await here.send(200)
      eu = try await GeoRegion("eu", in: directory, authority: authority)
      try await eu.start()
      try await eu.know(us)
      try await configure(eu, topic, start)
      try await us.know(eu)

      // In order, once each, and nothing that was published in the life that it lost.
      let expected = Array(UInt64(first)..<400)
      await eventually { [eu] in try await eu.stored(topic).count >= expected.count }
      await eventually { await us.replication.lag().links.first?.behindMessages == 0 }
      #expect(sequences(try await eu.stored(topic)) == ["app-us": expected])
      let gaps = await us.replication.lag().links.first?.gapRecords?.map(\.gap.reason) ?? []
      #expect(gaps == (first == 0 ? [] : [.startsAtLatest]))
      try await us.end()
      try await eu.end()
    }
  }

  /// Nobody uses the topic, and the region had all of it: no stream led there when it was lost.
  @Test func itIsFilledWithWhatRests() async throws {
    let topic = try GeoPair.topic("resting")
    try await TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority()
      let us = try await GeoRegion("us", in: directory, authority: authority)
      var eu = try await GeoRegion("eu", in: directory, authority: authority)
      for region in [us, eu] { try await region.start() }
      try await us.know(eu)
      try await eu.know(us)
      for region in [us, eu] { try await configure(region, topic, .earliest, restsAfter: 1) }
      try await TestProducer("app", to: topic, in: us).send(10)
      await eventually { [eu] in try await eu.stored(topic).count == 10 }
      let here = try await us.broker.topics.existingTopic(topic)
      await eventually { try await here.onLoop { $0.runningReplicators["eu"]?.isResting == true } }

      try await eu.end()
      try FileManager.default.removeItem(atPath: directory.file("eu"))
      eu = try await GeoRegion("eu", in: directory, authority: authority)
      try await eu.start()
      try await eu.know(us)
      try await configure(eu, topic, .earliest, restsAfter: 1)
      try await us.know(eu)
      await eventually { [eu] in try await eu.stored(topic).map(\.sequence) == Array(0..<10) }
      try await us.end()
      try await eu.end()
    }
  }

  private func configure(
    _ region: GeoRegion, _ topic: TopicName, _ start: ReplicationStart, restsAfter seconds: Int = 60
  ) async throws {
    try await region.policies.createTenant("demo", TenantInfo(allowedClusters: ["us", "eu"]))
    var policies = NamespacePolicies()
    policies.replicationClusters = ["us", "eu"]
    policies.replicationStartAt = start
    policies.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
    policies.inactiveTopicPolicies = InactiveTopicPolicies(
      inactiveTopicDeleteMode: "delete_when_no_subscriptions", maxInactiveDurationSeconds: seconds,
      deleteWhileInactive: true)
    try await region.policies.createNamespace(topic.namespace, policies)
  }
}
