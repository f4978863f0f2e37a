import Catalog
import EventLoops
import PulsarWire
import TestSupport
import Testing
import TopicLog
import Topics

@testable import Backup
@testable import Broker

@Suite(.oneCore, .virtualTime) struct BackedUpDeletionTests {
  /// Moves the backup's cursor to the end, as a round does.
  private static func save(_ topic: Topic?) async {
    await topic?.eventLoop.perform {
      guard let topic, let log = topic.log.stored else { return }
      topic.backup.update { ($0.position, $0.state) = (topic.log.lastConfirmed, BackupStanding.digest(of: log)) }
    }
  }

  /// Runs `body`, and `interlude` while the first deletion is recorded. The topic must then be deleted.
  private func check(
    interlude: @escaping @Sendable (TestRegion, TopicName) async throws -> Void,
    _ body: (TestRegion, TopicName) async throws -> Void
  ) async throws {
    try await TestRegion.with { region in
      let (name, topics) = (try TopicName("t"), BackupTopics(region.broker))
      try await region.policies.updateNamespace(name.namespace) {
        $0.backup = BackupPolicy(to: BackupLocation("file:///vault"), keyFile: "/key")
      }
      try await region.broker.creator.createTopic(name)
      let wait = DeletionWait(broker: region.broker, interval: .seconds(2)) { _ in await Self.save(topics.loaded(name))
      }
      region.broker.deleter.attach(wait)
      region.metadata.delayWrite(of: DeletionNote.prefix(of: name.namespace)) { try await interlude(region, name) }
      try await body(region, name)
      await eventually("the topic is deleted") { try await !region.broker.catalog.exists(name) }
      #expect(try await DeletionNote.completed(in: name.namespace, region.metadata).map(\.topic) == [name])
      withExtendedLifetime(wait) {}
    }
  }

  private static func reloadAndPublish(in region: TestRegion, to name: TopicName) async throws {
    let topics = BackupTopics(region.broker)
    await topics.unload(try #require(topics.loaded(name)))
    let client = try await region.connect()
    _ = try await client.producer("t")
    try await client.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("late"))
    _ = try await client.receipt()
    try await client.close()
  }

  @Test func aTopicThatAcceptsAMessageWhileItsDeletionIsRecordedStays() async throws {
    try await check(interlude: Self.reloadAndPublish) { region, name in
      let refusal = await #expect(throws: BrokerError.self) {
        try await region.broker.deleter.deleteTopic(name, force: true)
      }
      #expect(refusal?.kind == .notReady && refusal?.message.contains("it was unloaded") == true)
      #expect(try await region.broker.catalog.exists(name))
      #expect(try await DeletionNote.completed(in: name.namespace, region.metadata).isEmpty)
      try await region.broker.deleter.deleteTopic(name, force: true)
    }
  }

  @Test func anInterruptedDeletionInAllRegionsSaysThatItContinues() async throws {
    try await check(interlude: Self.reloadAndPublish) { region, name in
      let error = await #expect(throws: BrokerError.self) {
        try await region.broker.globalDeleter.deleteInAllRegions(name, isPartitioned: false, force: true)
      }
      #expect(error?.message.contains("is recorded, and continues by itself") == true)
    }
  }

  @Test func overlappingDeletionsBothSucceed() async throws {
    try await check {
      try await $0.broker.deleter.deleteTopic($1, force: true)
    } _: {
      try await $0.broker.deleter.deleteTopic($1, force: true)
    }
  }
}
