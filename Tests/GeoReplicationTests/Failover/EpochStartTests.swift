import Access
import EventLoops
import Failover
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import GeoReplication
@testable import Topics

@Suite(.oneCore) struct EpochStartValueTests {
  private let us = OriginKey(region: "us.a", incarnation: 1)
  private let eu = OriginKey(region: "eu", incarnation: .max)

  private func at(_ ledger: Int64, _ entry: Int64) -> Position { Position(ledgerID: ledger, entryID: entry) }

  private func start(_ epoch: Int64) -> EpochStart {
    EpochStart(
      epoch: UInt32(epoch), first: at(10 * epoch, 0), previous: at(10 * epoch - 2, 7),
      watermarks: [.init(.init(us), last: at(3, epoch))])
  }

  @Test func aStartAppliesFromThePlaceAfterThePreviousEntry() {
    var starts = EpochStarts(local: us, properties: [:])
    for epoch: Int64 in [4, 2] { starts.add(start(epoch), of: eu) }
    let ids = [at(18, 7), at(18, 8), at(20, -1), at(20, 0), at(38, 7), at(39, 0), at(38, 8), at(99, 0)]
    #expect(ids.map { starts.last(of: eu, atOrBefore: $0)?.epoch ?? 0 } == [0, 2, 2, 2, 2, 2, 4, 4])
    #expect(starts.last(of: us, atOrBefore: at(99, 0)) == nil)
  }

  @Test func theLatestStartsAreStoredAndAPeerDisplacesNoOwnOne() {
    var properties: [String: Int64] = ["other": 1]
    for epoch: Int64 in 1...60 {
      var starts = EpochStarts(local: us, properties: properties)
      for _ in 0..<2 { starts.add(start(epoch), of: epoch <= 20 ? us : eu) }
      starts.write(into: &properties)
      #expect(EpochStarts(local: us, properties: properties) == starts)
    }
    let starts = EpochStarts(local: us, properties: properties)
    #expect(starts.ownEpoch == 20 && starts.last(of: eu, atOrBefore: at(450, 0)) == start(45))
    #expect(properties.count == 1 + 5 * (EpochStarts.maximumOwn + EpochStarts.maximumReceived))
  }

  @Test func aStreamSendsEachStartAfterItsWatermarkOnce() {
    var sent = SentEpochStarts(watermark: at(20, 0))
    func isDue(_ position: Position, _ found: EpochStart) -> Bool { sent.isDue(before: position, in: 2) { found } }
    #expect(!isDue(at(20, 1), start(2)))
    #expect(isDue(at(30, 0), start(3)) && isDue(at(30, 0), start(3)))
    sent.delivered(start(3))
    #expect(!isDue(at(30, 0), start(3)) && !isDue(at(31, 0), start(3)))
  }

  @Test func anInvalidStartIsRefused() throws {
    var request = TurnRequest(origin: .init(eu), epoch: 2, storedAtMs: 0, owed: OwedEntries(incarnation: 1))
    #expect(try TurnRequest(decoding: PolicyJSON.encode(request)).start == nil)
    request.start = start(2)
    let bytes: [UInt8] = try PolicyJSON.encode(request)
    #expect(try TurnRequest(decoding: bytes) == request)
    for (good, bad) in [("us.a", "us/a"), (":18", ":21")] {
      let text = String(decoding: bytes, as: UTF8.self).replacing(good, with: bad)
      #expect(throws: PolicyError.self) { try TurnRequest(decoding: Array(text.utf8)) }
    }
  }
}

/// A message ID of `eu` is used in `us` while `eu` is down.
@Suite(.oneCore, .virtualTime) struct EpochStartTests {
  private func failOver(_ mesh: GeoMesh, to target: String) async throws {
    var options = FailoverCoordinator.Options()
    options.isForced = mesh.regions.count < mesh.names.count
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh[target].port)"))
    var sites: [String: any FailoverSite] = [:]
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    _ = try await FailoverCoordinator(mesh.namespace, sites: sites).run(to: target, options)
  }

  /// `us` is active, and both regions have its two messages.
  private func begin(_ mesh: GeoMesh) async throws -> (us: SubscriptionCopy, eu: SubscriptionCopy) {
    for region in mesh.regions { try await region.useOwnLedgerIDs() }
    let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
    try await failOver(mesh, to: "us")
    try await us.producer.send(2)
    await eu.wait(entries: 2)
    return (us, eu)
  }

  private func read(from id: Position, plus step: Int64 = 0, in copy: SubscriptionCopy) async throws -> [String] {
    let moved = Position(ledgerID: id.ledgerID, entryID: id.entryID + step)
    let found = try await copy.region.broker.idResolver.requireResolved(moved, in: copy.topic)
    return try await copy.entries().filter { $0.position >= found.position }.map(\.text)
  }

  @Test(arguments: [["us-eu"], GeoMesh.hub])
  func nothingIsRepeatedAfterADrill(links: [String]) async throws {
    try await GeoMesh.with(links) { mesh in
      let (us, eu) = try await begin(mesh)
      try await failOver(mesh, to: "eu")
      for count in [4, 6, 8] {
        if count > 4 { try await mesh.restart("eu") }
        try await eu.producer.send(2)
        await us.wait(entries: count)
      }
      let issued = try await eu.entries()
      #expect(issued[2].position.entryID == 0, "the epoch begins a ledger")
      try await mesh.kill("eu")
      try await mesh.restart("us")
      for index in 2..<8 {
        let rest: [String] = issued[index...].map(\.text)
        #expect(try await read(from: issued[index].position, in: us) == rest)
        #expect(try await read(from: issued[index - 1].position, plus: 1, in: us) == rest)
        if index % 2 == 0 { #expect(try await read(from: issued[index].position, plus: -1, in: us) == rest) }
      }
      #expect(try await read(from: issued[7].position, plus: 1, in: us).isEmpty)
      #expect(try await read(from: issued[1].position, in: us).count == 8, "no start applies")
      // After `refill --replace`, such a ledger would begin with the messages of `us`.
      let unknown = Position(ledgerID: issued[7].position.ledgerID + 1, entryID: 0)
      #expect(try await read(from: unknown, in: us).count == 8)
    }
  }

  @Test(arguments: [["us-eu"], GeoMesh.hub])
  func anIDInRefilledHistorySkipsNothing(links: [String]) async throws {
    try await GeoMesh.with(links) { mesh in
      let (us, eu) = try await begin(mesh)
      try await mesh.refill("us", topic: us.name, replaces: true)
      try await TestProducer("new", to: us.name, in: mesh["us"]).send(2)
      await eu.wait(entries: 4)
      let ids: [Position] = try await us.entries().map(\.position)
      #expect(try await read(from: ids[1], in: eu) == ["us-1", "new-0", "new-1"])
      try await mesh.kill("us")
      try await mesh.restart("eu")
      #expect(try await read(from: ids[1], in: eu) == ["us-0", "us-1", "new-0", "new-1"])
      #expect(try await read(from: ids[3], in: eu) == ["new-1"])
    }
  }

  @Test func aCopyThatIsYoungerThanTheRefillSkipsNothingEither() async throws {
    try await GeoMesh.with(["us-eu"]) { mesh in
      let (us, eu) = try await begin(mesh)
      for region in ["us", "eu"] { try await mesh.refill(region, topic: us.name, replaces: true) }
      let id = try await us.entries()[1].position
      try await mesh.kill("us")
      try await mesh.restart("eu")
      #expect(try await read(from: id, in: eu) == ["us-0", "us-1"])
    }
  }

  @Test func aLateMessageIsNotSkippedUnlessItIsWithdrawn() async throws {
    try await GeoMesh.with(["us-eu"]) { mesh in
      let (us, eu) = try await begin(mesh)
      try await mesh.cut("us", "eu")
      try await us.producer.send(1)
      try await mesh.kill("us")
      try await failOver(mesh, to: "eu")
      try await eu.producer.send(2)
      try await mesh.heal("us", "eu")
      try await mesh.restart("us")
      for copy in [us, eu] { await copy.wait(entries: 5) }
      let id = try await eu.position("eu-1")
      try await mesh.kill("eu")
      #expect(try await read(from: id, in: us) == ["us-2", "eu-0", "eu-1"])

      let stored = try await us.entries()
      try await us.topic.onLoop { topic in
        var properties: [String: Int64] = [:]
        WithdrawnMessages.write(
          after: stored[1].position, through: stored[2].position, epoch: 2, trimmedThrough: .earliest, into: &properties
        )
        topic.log.withdraw(WithdrawnMessages(properties: properties, trimmedThrough: .earliest))
      }
      #expect(try await read(from: id, in: us) == ["eu-1"])
    }
  }
}
