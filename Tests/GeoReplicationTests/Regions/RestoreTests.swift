import Catalog
import Foundation
import GeoReplication
import TestSupport
import Testing
import Transport

/// A region that is set back to an older copy of its disks gives positions again that other regions have seen.
@Suite(.oneCore, .virtualTime) struct RestoreTests {
  @Test func positionsThatAreGivenAgainDoNotLookStored() async throws {
    let topic = try GeoPair.topic("restored")
    try await TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority()
      let eu = try await GeoRegion("eu", in: directory, authority: authority)
      try await eu.start()
      var us = try await GeoRegion("us", in: directory, authority: authority)
      try await us.start()
      try await us.know(eu)
      try await eu.know(us)
      for region in [us, eu] {
        try await region.policies.createTenant("demo", TenantInfo(allowedClusters: ["us", "eu"]))
        var policies = NamespacePolicies()
        policies.replicationClusters = region === us ? ["us", "eu"] : ["eu"]
        policies.allowedClusters = ["us", "eu"]
        policies.deduplicationEnabled = true
        policies.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
        try await region.policies.createNamespace(topic.namespace, policies)
      }
      try await TestProducer("copied", to: topic, in: us).send(5)
      await eventually { try await eu.stored(topic).count == 5 }
      try await us.end()
      let disks = URL(fileURLWithPath: directory.file("us"))
      let copy = URL(fileURLWithPath: directory.file("copy"))
      try FileManager.default.copyItem(at: disks, to: copy)

      us = try await GeoRegion("us", in: directory, authority: authority)
      try await us.start()
      try await TestProducer("lost", to: topic, in: us).send(10)
      await eventually { try await eu.stored(topic).count == 15 }
      try await us.end()

      try FileManager.default.removeItem(at: disks)
      try FileManager.default.moveItem(at: copy, to: disks)
      try await eu.stop()
      us = try await GeoRegion("us", in: directory, authority: authority)
      try await us.start()
      // More than were lost: the log reaches beyond what the other region has.
      try await TestProducer("new", to: topic, in: us).send(30)
      try await eu.start()
      await eventually { [us] in
        let reason = await us.replication.lag().links.first?.reason ?? ""
        if reason.contains("restored from an older copy") { return true }
        return try await eu.stored(topic).count == 45
      }
      // Which ledger gets which number is chance: either none of the positions was seen there, or nothing is sent.
      let new = sequences(try await eu.stored(topic))["new"] ?? []
      #expect(new.isEmpty || new == Array(0..<30))
      try await us.end()
      try await eu.end()
    }
  }
}
