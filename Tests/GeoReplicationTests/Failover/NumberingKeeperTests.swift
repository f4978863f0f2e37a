import EventLoops
import Failover
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import Topics

@Suite(.oneCore, .virtualTime) struct NumberingKeeperTests {
  private func failOver(_ mesh: GeoMesh, to target: String, _ choice: MessageIDChoice? = nil) async throws {
    var options = FailoverCoordinator.Options()
    (options.messageIDs, options.isForced) = (choice, mesh.regions.count < mesh.names.count)
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh[target].port)"))
    let sites = Dictionary(uniqueKeysWithValues: mesh.regions.map { ($0.name, $0.broker.failover as any FailoverSite) })
    _ = try await FailoverCoordinator(mesh.namespace, sites: sites).run(to: target, options)
  }

  private func withRegions(_ body: (GeoMesh, _ us: SubscriptionCopy, _ eu: SubscriptionCopy) async throws -> Void)
    async throws
  {
    try await GeoMesh.with(["us-eu"]) { mesh in
      for region in mesh.regions { try await region.useOwnLedgerIDs() }
      try await body(mesh, SubscriptionCopy(mesh["us"]), SubscriptionCopy(mesh["eu"]))
    }
  }

  private func ids(in copy: SubscriptionCopy) async throws -> [Position] {
    let numbering = try await copy.topic.messageNumbering()
    #expect(numbering.isShared)
    return try await copy.entries().map { numbering.shown($0.position) }
  }

  private func savedIndex(of copy: SubscriptionCopy) async throws -> RunIndex? {
    try await copy.topic.onLoop { TopicProgress(maximumProducers: 1, snapshot: $0.writer.encodeSnapshot())?.runs }
  }

  private func replaceIndex(of copy: SubscriptionCopy, rows: Int = 0) async throws {
    try await copy.topic.onLoop { topic in
      var index = RunIndex(after: topic.writer.position, logEpoch: topic.writer.logEpoch)
      index.usedInEpoch = topic.writer.localEpoch
      for row in 0..<Int64(rows) {
        let position = Position(ledgerID: topic.writer.position.ledgerID + 1 + row, entryID: 0)
        index.add(.init(first: position, origin: position, epoch: 0))
      }
      topic.numberingKeeper = NumberingKeeper(index)
    }
  }

  @Test(arguments: [false, true])
  func idsSurviveCrashesAndTheLossOfTheIndex(hasLocalHistory: Bool) async throws {
    try await withRegions { mesh, us, eu in
      for count in [300, 600] {
        try await (hasLocalHistory && count == 300 ? eu : us).producer.send(300)
        for copy in [us, eu] { await copy.wait(entries: count) }
        try await us.topic.onLoop { $0.log.endLedger() }
      }
      #expect(try await savedIndex(of: eu) == nil)
      try await failOver(mesh, to: "us", .shared)
      try await us.producer.send(5)
      await eu.wait(entries: 605)
      let (issued, renumbered) = (try await ids(in: us), hasLocalHistory ? 600 : 0)
      try await mesh.kill("eu")
      try await mesh.restart("eu")
      try await failOver(mesh, to: "eu")
      try await eu.producer.send(2)
      let shown = try await ids(in: eu)
      #expect(shown[renumbered..<605] == issued[renumbered...] && shown == Set(shown).sorted())
      #expect(try await savedIndex(of: eu)?.rows.count == (hasLocalHistory ? 2 : 4))
      try await replaceIndex(of: eu)
      #expect(try await ids(in: eu) == shown)

      try await failOver(mesh, to: "us")
      #expect(try await ids(in: us)[renumbered...] == shown[renumbered...])
      try await failOver(mesh, to: "us", .local)
      for copy in [us, eu] { await eventually { try await savedIndex(of: copy) == nil } }
    }
  }

  @Test func aLateMessageKeepsItsNewIDThroughACrash() async throws {
    try await withRegions { mesh, us, eu in
      try await failOver(mesh, to: "us", .shared)
      try await us.producer.send(2)
      await eu.wait(entries: 2)
      try await mesh.cut("us", "eu")
      try await us.producer.send(1)
      let issued = try await ids(in: us)
      try await mesh.kill("us")
      try await failOver(mesh, to: "eu")
      try await mesh.heal("us", "eu")
      try await mesh.restart("us")
      await eu.wait(entries: 3)
      try await mesh.kill("eu")
      try await mesh.restart("eu")
      let local = try await eu.topic.messageNumbering().local
      let late = try await local.shown(eu.position("us-2"))
      #expect(try await ids(in: eu) == [issued[0], issued[1], late])
    }
  }

  @Test func aFullIndexMarksTheRegionButKeepsTheIDsOfTheEpoch() async throws {
    try await withRegions { mesh, us, eu in
      try await failOver(mesh, to: "us", .shared)
      try await us.producer.send(2)
      let issued = try await ids(in: us)
      try await failOver(mesh, to: "eu")
      try await replaceIndex(of: eu, rows: RunIndex.maximumRows + 1)
      #expect(try await savedIndex(of: eu)?.isAbandoned == true)
      #expect(try await ids(in: eu) == issued)
      await eventually {
        try await eu.region.broker.context.policies.policies(for: mesh.namespace).seriesMark(in: "eu")?.reason
          == .indexFull
      }
    }
  }

  @Test(arguments: [false, true])
  func onlyACompactedViewKeepsTheRowsOfTrimmedLedgers(isCompacted: Bool) async throws {
    try await withRegions { mesh, us, eu in
      try await failOver(mesh, to: "us", .shared)
      for count in 1...4 {
        try await us.producer.send(1) { $0.partitionKey = "\(count)" }
        await eu.wait(entries: count)
        try await eu.topic.onLoop { $0.log.endLedger() }
      }
      let issued = try await ids(in: us)
      try await failOver(mesh, to: "eu")
      try await eu.producer.send(1)
      let topic = try await eu.topic
      let stored = try await eu.entries().prefix(4).map(\.position)
      if isCompacted { try await topic.compactor.compact() }
      await eventually {
        try await topic.snapshots.save()
        try await topic.log.truncate()
        return await topic.perform { $0.log.deletedThrough } == stored[3]
      }
      #expect(try await savedIndex(of: eu)?.rows.count == (isCompacted ? 5 : 2))
      guard isCompacted else { return }
      try await replaceIndex(of: eu, rows: RunIndex.maximumRows + 1)
      await eventually { try await savedIndex(of: eu)?.rows.count == 5 }
      let numbering = try await topic.messageNumbering()
      #expect(stored.map(numbering.shown) == issued)
    }
  }
}
