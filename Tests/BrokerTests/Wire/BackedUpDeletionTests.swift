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

  @Test func aTopicThatAcceptsAMessageWhileItsDeletionIsRecordedStays() async throws {
    try await TestRegion.with { region in
      let (name, topics) = (try TopicName("t"), BackupTopics(region.broker))
      try await region.policies.updateNamespace(name.namespace) {
        $0.backup = BackupPolicy(to: BackupLocation("file:///vault"), keyFile: "/key")
      }
      try await region.broker.creator.createTopic(name)
      let wait = DeletionWait(broker: region.broker, interval: .seconds(2)) { _ in await Self.save(topics.loaded(name))
      }
      region.broker.deleter.attach(wait)
      region.metadata.delayWrite(of: DeletionNote.prefix(of: name.namespace)) {
        await topics.unload(try #require(topics.loaded(name)))
        let client = try await region.connect()
        _ = try await client.producer("t")
        try await client.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("late"))
        _ = try await client.receipt()
        try await client.close()
      }

      let refusal = await #expect(throws: BrokerError.self) {
        try await region.broker.deleter.deleteTopic(name, force: true)
      }
      #expect(refusal?.kind == .notReady && refusal?.message.contains("it was unloaded") == true)
      #expect(try await region.broker.catalog.exists(name))
      #expect(try await DeletionNote.completed(in: name.namespace, region.metadata).isEmpty)

      try await region.broker.deleter.deleteTopic(name, force: true)
      #expect(try await DeletionNote.completed(in: name.namespace, region.metadata).map(\.topic) == [name])
      withExtendedLifetime(wait) {}
    }
  }
}
