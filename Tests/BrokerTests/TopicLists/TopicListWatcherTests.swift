import Catalog
import PulsarWire
import TestSupport
import Testing
import Topics

@testable import Broker

extension ProtoBaseCommand {
  static func watch(_ pattern: String, id: UInt64 = 1, hash: String = "") -> ProtoBaseCommand {
    .init(
      ProtoCommandWatchTopicList.with {
        ($0.requestID, $0.watcherID, $0.namespace, $0.topicsPattern, $0.topicsHash) = (
          1, id, "public/default", pattern, hash
        )
      })
  }
}

extension WireClient {
  /// Retries as clients do: on a busy machine, one pattern can use up the connection's time for compiling.
  func answer(toWatch command: ProtoBaseCommand) async throws -> ProtoBaseCommand {
    var answer = ProtoBaseCommand()
    await eventually {
      try await send(command)
      answer = try await nextCommand()
      return answer.error.error != .tooManyRequests
    }
    return answer
  }

  func watch(_ pattern: String, id: UInt64 = 1, hash: String = "") async throws -> ProtoCommandWatchTopicListSuccess {
    let answer = try await answer(toWatch: .watch(pattern, id: id, hash: hash))
    try #require(answer.type == .watchTopicListSuccess)
    return answer.watchTopicListSuccess
  }
}

@Suite(.oneCore) struct TopicListWatcherTests {
  private func full(_ names: String...) -> [String] { names.map { "persistent://public/default/\($0)" } }

  @Test func listsAreFilteredAndHashed() async throws {
    try await TestRegion.with { region in
      for name in ["a", "b", "__change_events"] { try await region.broker.topics.open(TopicName(name)) }
      func list(_ more: (inout ProtoCommandGetTopicsOfNamespace) -> Void) async throws
        -> ProtoCommandGetTopicsOfNamespaceResponse
      {
        var request = ProtoCommandGetTopicsOfNamespace.with { ($0.requestID, $0.namespace) = (1, "public/default") }
        more(&request)
        let client = try await region.connect()
        try await client.send(.init(request))
        return try await client.receive(.getTopicsOfNamespaceResponse).getTopicsOfNamespaceResponse
      }
      let some = try await list { $0.topicsPattern = ".*/a" }
      #expect(some.topics == full("a") && some.filtered && some.changed)
      let same = try await list { ($0.topicsPattern, $0.topicsHash) = (".*/a", some.topicsHash) }
      #expect(same.topics.isEmpty && !same.changed)
      let all = try await list { $0.topicsPattern = ".*/(?!a)." }
      #expect(all.topics == full("a", "b") && !all.filtered)
      #expect(try await list { $0.namespace = "public/no-such" }.topics.isEmpty)
    }
  }

  @Test func watchersFollowChangesEvenIfTheMetadataWatchEnds() async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      try await region.broker.creator.createTopic(TopicName("a1"))
      let first = try await client.watch(".*/[a_].*")
      #expect(first.topic == full("a1"))
      #expect(try await client.watch(".*/[a_].*", hash: first.topicsHash).topic.isEmpty)
      for name in ["b", "__change_events"] { try await region.broker.topics.open(TopicName(name)) }
      try await region.broker.creator.createPartitionedTopic(TopicName("a2"), partitions: 1)
      let update = try await client.receive(.watchTopicUpdate).watchTopicUpdate
      #expect(update.newTopics == full("a2-partition-0"))
      #expect(update.topicsHash == TopicList(full("a1", "a2-partition-0")).hash)
      try await region.broker.deleter.deleteTopic(TopicName("a1"), force: true)
      #expect(try await client.receive(.watchTopicUpdate).watchTopicUpdate.deletedTopics == full("a1"))
      region.metadata.endTopicWatches()
      try await region.broker.creator.updatePartitions(TopicName("a2"), to: 2)
      #expect(try await client.receive(.watchTopicUpdate).watchTopicUpdate.newTopics == full("a2-partition-1"))
    }
  }

  @Test func watchersAreLimitedAndReleased() async throws {
    try await TestRegion.with {
      ($0.maxTopicListWatchersPerConnection, $0.maxWatchedTopicPatterns, $0.subscriptionPatternMaxLength) = (2, 1, 3)
    } _: { region in
      let (client, other) = (try await region.connect(), try await region.connect())
      for id: UInt64 in 1...2 { _ = try await client.watch("a", id: id) }
      for (who, pattern, words) in [
        (client, "a", "one connection (2)"), (other, "b", "patterns (1)"), (other, "long", "MaxLength (3)"),
      ] {
        let error = try await who.answer(toWatch: .watch(pattern, id: 3)).error
        #expect(error.error == .notAllowedError && error.message.contains(words))
      }
      try await client.send(.init(ProtoCommandWatchTopicListClose.with { ($0.requestID, $0.watcherID) = (2, 1) }))
      _ = try await client.receive(.success)
      _ = try await client.watch("a", id: 3)
      try await client.close()
      await eventually { region.broker.sessions.connectionCount == 1 }
      _ = try await other.watch("b")
    }
  }

  @Test func aFloodOfComplexPatternsIsRefused() async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      for _ in 0..<300 { try await client.send(.watch(".*a.{40}")) }
      var codes: Set<ProtoServerError> = []
      for _ in 0..<300 { codes.insert(try await client.receive(.error).error.error) }
      #expect(codes == [.notAllowedError, .tooManyRequests])
    }
  }
}
