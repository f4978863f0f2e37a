import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import Broker

/// What only one client can have does not stay with one that does not answer. These clients answer no PING.
@Suite(.oneCore, .virtualTime) struct RoleHolderTests {
  private func withRegion(_ timeout: Duration = .milliseconds(100), _ body: (TestRegion) async throws -> Void)
    async throws
  {
    try await TestRegion.with({ $0.connectionLivenessCheckTimeout = timeout }, body)
  }

  @Test(arguments: ["persistent", "non-persistent"])
  func anExclusiveConsumerTakesOver(domain: String) async throws {
    try await withRegion { region in
      let topic = "\(domain)://public/default/t"
      let (hung, other) = (try await region.connect(), try await region.connect())
      try await hung.subscribe(topic, "s")
      try await other.subscribe(topic, "s")
      try await hung.closed()
      try await other.close()
    }
  }

  @Test(arguments: ["persistent", "non-persistent"])
  func anExclusiveProducerTakesOver(domain: String) async throws {
    try await withRegion { region in
      let topic = "\(domain)://public/default/t"
      let (hung, other) = (try await region.connect(), try await region.connect())
      try await hung.producer(topic, name: "a") { $0.producerAccessMode = .exclusive }
      let answer = try await other.producer(topic, name: "b") { $0.producerAccessMode = .exclusive }
      #expect(answer.producerReady && answer.topicEpoch == 1)
      try await hung.closed()
      try await other.close()
    }
  }

  @Test func whoWaitsForATopicGetsIt() async throws {
    try await withRegion { region in
      let (hung, other) = (try await region.connect(), try await region.connect())
      try await hung.producer("t", name: "a") { $0.producerAccessMode = .exclusive }
      let waiting = try await other.producer("t", name: "b") { $0.producerAccessMode = .waitForExclusive }
      #expect(!waiting.producerReady)
      #expect(try await other.receive(.producerSuccess).producerSuccess.producerReady)
      try await other.close()
    }
  }

  @Test func aStandbyBecomesActive() async throws {
    try await withRegion { region in
      let (hung, standby) = (try await region.connect(), try await region.connect())
      try await hung.sendSubscribe("t", "s") { $0.subType = .failover }
      _ = try await hung.receive(.success)
      _ = try await hung.receive(.activeConsumerChange)
      try await standby.sendSubscribe("t", "s") {
        $0.subType = .failover
        $0.priorityLevel = 1
      }
      _ = try await standby.receive(.success)
      try await standby.flow(1, 1)
      var notices: [Bool] = []
      while notices.last != true {
        let command = try await standby.nextCommand()
        if command.type == .activeConsumerChange { notices.append(command.activeConsumerChange.isActive) }
      }
      #expect(notices == [false, true])
      try await hung.closed()
      try await standby.close()
    }
  }

  @Test func aSharedConsumerThatReconnectsEndsItsSilentPredecessor() async throws {
    try await withRegion { region in
      var clients = [try await region.connect()]
      clients += [try await region.connect(), try await region.connect()]
      for (client, name) in zip(clients, ["a", "b", "a"]) {
        try await client.sendSubscribe("t", "s") { ($0.subType, $0.consumerName) = (.shared, name) }
        _ = try await client.receive(.success)
      }
      try await clients[0].closed()
      // The other consumer is as silent, but nobody has asked for its place.
      try await clients[1].producer("t", name: "p")
      for client in clients.dropFirst() { try await client.close() }
    }
  }

  @Test func whoAnswersStays() async throws {
    try await withRegion(.seconds(30)) { region in
      let (holder, other) = (try await region.connect(), try await region.connect())
      try await holder.subscribe("t", "s")
      try await other.sendSubscribe("t", "s")
      let refusal = Task(on: testLoops.next()) { try await other.receive(.error).error.error }
      // Whatever comes from it is a sign of life.
      let life = Task(on: testLoops.next()) {
        while !Task.isCancelled {
          try await holder.flow(1, 1)
          try await pause(for: .milliseconds(5))
        }
      }
      #expect(try await refusal.value == .consumerBusy)
      life.cancel()
      _ = await life.result
      try await holder.close()
      try await other.close()
    }
  }
}
