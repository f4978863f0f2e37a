import Bytes
import EventLoops
import Failover
import PulsarWire
import Statistics
import TestSupport
import Testing
import TopicLog
import Transactions

@testable import Broker
@testable import Catalog
@testable import GeoReplication
@testable import Topics

/// A transaction with messages in one topic.
private struct OpenTransaction: Sendable {
  let id: TransactionID
  let region: GeoRegion
  let producer: TestProducer

  init(_ name: String, to topic: TopicName, in region: GeoRegion) async throws {
    let (transactions, caller) = (region.broker.transactions, TransactionCaller(role: ""))
    self.region = region
    id = try await transactions.handle(.open(timeoutMs: 3_600_000), coordinator: 0, by: caller)
    _ = try await transactions.handle(.add(id, topics: [topic]), coordinator: 0, by: caller)
    producer = TestProducer(name, to: topic, in: region, transaction: id)
  }

  func end(commits: Bool) async throws {
    _ = try await region.broker.transactions.handle(
      .end(id, commits: commits), coordinator: 0, by: TransactionCaller(role: ""))
  }
}

@Suite(.oneCore, .virtualTime) struct TransactionReplicationTests {
  private let topic: TopicName
  private static let enable: @Sendable (inout BrokerConfiguration) -> Void = { $0.transactionCoordinatorEnabled = true }

  init() throws { topic = try GeoMesh.topic("t") }

  /// Creates the topic in `us`, and makes that region the active one.
  private func activate(_ mesh: GeoMesh) async throws {
    var (sites, options) = ([String: any FailoverSite](), FailoverCoordinator.Options())
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh["us"].port)"))
    try await mesh["us"].broker.creator.createTopic(topic)
    _ = try await FailoverCoordinator(mesh.namespace, sites: sites).run(to: "us", options)
  }

  private func run(_ name: String, commits: Bool, in region: GeoRegion) async throws {
    let transaction = try await OpenTransaction(name, to: topic, in: region)
    try await transaction.producer.send(1)
    try await transaction.end(commits: commits)
  }

  /// The stored entries: `r` for a record, and otherwise the text, with a `*` if it has a transaction's ID.
  private func log(of region: GeoRegion) async throws -> [String] {
    let log = try await region.broker.topics.existingTopic(topic).log
    var (all, last) = ([String](), Position.earliest)
    while true {
      let entries = try await log.eventLoop.flatSubmit { [last] in
        let promise = log.eventLoop.makePromise(of: LogEntries.self)
        guard let next = log.firstPosition(atOrAfter: log.position(after: last)) else {
          return log.eventLoop.makeSucceededFuture([] as LogEntries)
        }
        log.read(from: next, maxEntries: 100, maxBytes: 1 << 20) {
          promise.completeWith($0.mapError { $0 as any Error })
        }
        return promise.futureResult
      }.get()
      guard let end = entries.last else { return all }
      last = end.position
      for entry in entries {
        let header = try EntryHeader.parse(entry.payload)
        let text = String(buffer: header.payload) + (header.brokerEntryMetadata?.transaction == nil ? "" : "*")
        all.append(try MessageMetadataView(header.metadata).markerType == nil ? text : "r")
      }
    }
  }

  private func expect(_ entries: [String], in region: GeoRegion, at place: SourceLocation = #_sourceLocation) async {
    // The topic does not exist until a stream has opened.
    await eventually(sourceLocation: place) { (try? await log(of: region)) == entries }
  }

  private func status(from region: GeoRegion, to remote: String) async -> ReplicatorStatus? {
    await region.replication.replicatorStatuses(to: remote) { [topic] in $0 == topic }.first
  }

  private func expectNoLag(from region: GeoRegion, to remote: String, at place: SourceLocation = #_sourceLocation) async
  {
    await eventually(sourceLocation: place) { await status(from: region, to: remote)?.backlog?.messages == 0 }
  }

  @Test(arguments: [["us-eu"], ["us-ap", "ap-eu"]])
  func withAllRegionsActiveOnlyCommittedMessagesTravel(links: [String]) async throws {
    try await GeoMesh.with(links, relays: links.count > 1, broker: Self.enable) { mesh in
      let (us, eu) = (mesh["us"], mesh["eu"])
      try await us.broker.creator.createTopic(topic)
      let open = try await OpenTransaction("a", to: topic, in: us)
      try await open.producer.send(2)
      try await TestProducer("p", to: topic, in: us).send(1)
      await eventually { await status(from: us, to: "eu")?.reason == "held back by open transaction \(open.id)" }
      // Longer than a stream may stall.
      try await pause(for: .seconds(40))
      #expect(await status(from: us, to: "eu")?.isBlocked == false)
      #expect(try await eu.stored(topic).isEmpty)

      try await open.end(commits: true)
      try await run("b", commits: false, in: us)
      await expect(["a-0", "a-1", "p-0"], in: eu)
      await expectNoLag(from: us, to: "eu")
      #expect(await status(from: us, to: "eu")?.gaps.isEmpty == true)
    }
  }

  @Test(arguments: [["us-eu"], ["us-ap", "ap-eu"]])
  func anAtomicTransactionTravelsAtOnceAndReachesTheQuorum(links: [String]) async throws {
    let quorum = ReplicationQuorum(regions: links.count + 1)
    try await GeoMesh.with(
      links, relays: links.count > 1, namespace: { $0.replicationQuorum = quorum }, broker: Self.enable
    ) { mesh in
      try await activate(mesh)
      let open = try await OpenTransaction("a", to: topic, in: mesh["us"])
      try await open.producer.send(2)
      #expect(try await log(of: mesh["eu"]) == ["r", "a-0*", "a-1*"])
      try await open.end(commits: true)
      #expect(try await log(of: mesh["eu"]) == ["r", "a-0*", "a-1*", "r"])
      await expectNoLag(from: mesh["us"], to: "eu")
      guard links.count == 1 else { return }
      #expect(try await mesh["us"].broker.statistics.topicStats(topic).replication["eu"]?.msgOutCount == 2)
      #expect(try await mesh["eu"].broker.statistics.topicStats(topic).msgInCounter == 2)
    }
  }

  @Test func aRegionWithoutTransactionsGetsOnlyCommittedMessagesAndFormsNoQuorum() async throws {
    try await GeoMesh.with(
      ["us-eu", "us-ap", "eu-ap"], relays: false, broker: { $0.transactionCoordinatorEnabled = $0.clusterName != "ap" }
    ) { mesh in
      try await activate(mesh)
      try await run("a", commits: false, in: mesh["us"])
      try await run("b", commits: true, in: mesh["us"])
      await expect(["r", "a-0*", "r", "r", "b-0*", "r"], in: mesh["eu"])
      await expect(["b-0"], in: mesh["ap"])
      await expectNoLag(from: mesh["us"], to: "ap")

      let loaded = try await mesh["us"].broker.topics.existingTopic(topic)
      try await mesh.update { $0.replicationQuorum = ReplicationQuorum(regions: 3) }
      await eventually(on: loaded.eventLoop) { loaded.transactionRefusal(isAtomic: true)?.contains("in ap:") == true }
      try await mesh.update { $0.replicationQuorum = ReplicationQuorum(regions: 2) }
      await eventually(on: loaded.eventLoop) { loaded.transactionRefusal(isAtomic: true) == nil }
      #expect(await loaded.eventLoop.perform { loaded.transactionRefusal(isAtomic: false) } != nil)
    }
  }

  @Test func aRebuiltRegionGetsDecidedTransactionsAsHistoryAndAnOpenOneWhole() async throws {
    try await GeoMesh.with(
      ["us-eu"], relays: false, namespace: { $0.replicationStartAt = .earliest }, broker: Self.enable
    ) { mesh in
      try await activate(mesh)
      try await run("a", commits: false, in: mesh["us"])
      try await run("b", commits: true, in: mesh["us"])
      let open = try await OpenTransaction("c", to: topic, in: mesh["us"])
      try await open.producer.send(1)
      await expectNoLag(from: mesh["us"], to: "eu")
      try await mesh.rebuild("eu")
      await expect(["b-0", "r", "c-0*"], in: mesh["eu"])
      try await open.end(commits: true)
      await expect(["b-0", "r", "c-0*", "r"], in: mesh["eu"])
    }
  }

  @Test func aMarkerThatWasSkippedIsStoredAgainAndReachesTheQuorum() async throws {
    try await GeoMesh.with(
      ["us-eu"], relays: false, namespace: { $0.replicationQuorum = ReplicationQuorum(regions: 2) }, broker: Self.enable
    ) { mesh in
      try await activate(mesh)
      let open = try await OpenTransaction("a", to: topic, in: mesh["us"])
      try await open.producer.send(1)
      let scope = ReplicationPause.Scope(to: "eu")
      _ = try await mesh["us"].policies.pauseReplication(ReplicationPause(scope, sinceMs: 1, reason: ""), force: true)
      // It may give up before the pause ends, and is repeated below.
      async let first: Void? = try? open.end(commits: true)
      await expect(["r", "a-0*", "r"], in: mesh["us"])
      try await mesh["us"].broker.topics.existingTopic(topic).skipReplication(before: nil, to: "eu")
      _ = try await mesh["us"].policies.resumeReplication(scope)
      await expect(["r", "a-0*", "r", "r"], in: mesh["us"])
      await expect(["r", "a-0*", "r"], in: mesh["eu"])
      _ = await first
      try await open.end(commits: true)
    }
  }

  @Test func aStandbyVouchesAgainWithoutNewMessages() async throws {
    try await GeoMesh.with(
      ["us-eu"], relays: false, namespace: { $0.replicationQuorum = ReplicationQuorum(regions: 2) }, broker: Self.enable
    ) { mesh in
      try await activate(mesh)
      let open = try await OpenTransaction("a", to: topic, in: mesh["us"])
      await expect(["r"], in: mesh["eu"])
      let standby = try await mesh["eu"].broker.topics.existingTopic(topic)
      let vouch = standby.vouch
      await standby.eventLoop.perform { standby.inbound.vouch(.withheld) }
      async let sent: Void = open.producer.send(1)
      await expect(["r", "a-0*"], in: mesh["eu"])
      await expectNoLag(from: mesh["us"], to: "eu")
      #expect(open.producer.acknowledged == 0)
      await standby.eventLoop.perform { standby.inbound.vouch(vouch) }
      try await sent
    }
  }
}
