import Catalog
import PulsarWire
import TestSupport
import Testing
import Topics

@testable import Broker
@testable import Subscriptions

@Suite(.oneCore) struct ConsumerProtocolTests {
  private func publish(_ count: UInt64, to topic: String, in region: TestRegion) async throws {
    let client = try await region.connect()
    try await client.producer(topic)
    for number in 0..<count {
      try await client.send(
        SendCommand(producerID: 1, sequenceID: number),
        WireClient.entry("\(number)", sequence: number) { $0.partitionKey = "\(number)" })
    }
    _ = try await client.receiptsAmongMessages(Int(count))
  }

  private func redeliver(epoch: UInt64) -> ProtoBaseCommand {
    .init(ProtoCommandRedeliverUnacknowledgedMessages.with { ($0.consumerID, $0.consumerEpoch) = (1, epoch) })
  }

  @Test func everyEpochStartsAtTheFirstUnacknowledgedMessage() async throws {
    try await TestRegion.with { region in
      // The topics are on different loops, so one is not on the connection's.
      let client = try await region.connect()
      for topic in ["a", "b"] {
        try await publish(50, to: topic, in: region)
        try await client.subscribe(topic, "s", permits: 1) { $0.consumerEpoch = 3 }
        var last = try await client.message().command
        #expect(last.consumerEpoch == 3)
        for epoch: UInt64 in 4...100 {
          try await client.send(redeliver(epoch: epoch))
          try await client.flow(1, epoch == 100 ? 50 : 5)
        }
        while last.consumerEpoch != 100 || last.messageID.entryID != 49 {
          let next = try await client.message().command
          #expect(next.messageID.entryID == (next.consumerEpoch == last.consumerEpoch ? last.messageID.entryID + 1 : 0))
          last = next
        }
        try await client.send(.init(ProtoCommandCloseConsumer.with { ($0.consumerID, $0.requestID) = (1, 1) }))
        _ = try await client.receive(.success)
      }
    }
  }

  @Test func anEpochThatChangesWhileSubscribingIsUsed() async throws {
    try await TestRegion.with { region in
      try await publish(1, to: "t", in: region)
      let client = try await region.connect()
      try await client.sendSubscribe("t", "s") { $0.consumerEpoch = 0 }
      try await client.send(redeliver(epoch: 1))
      _ = try await client.receive(.success)
      try await client.flow(1, 1)
      #expect(try await client.message().command.consumerEpoch == 1)
      try await client.subscribe("t", "s") { $0.consumerEpoch = 2 }
      #expect(try await client.message().command.consumerEpoch == 2)
    }
  }

  @Test func thereIsNoEpochWhereItWouldStrandMessages() async throws {
    try await TestRegion.with(links: false, { $0.exposingBrokerEntryMetadataToClientEnabled = false }) { region in
      try await region.broker.creator.createPartitionedTopic(TopicName("p"), partitions: 1)
      try await region.broker.creator.updatePartitions(TopicName("p"), to: 2)
      try await region.broker.creator.createTopic(TopicName("pattern"))
      for topic in ["p-partition-0", "p-partition-1", "pattern", "shared", "non-persistent://public/default/t"] {
        let client = try await region.connect { $0.supportsBrokerEntryMetadata = true }
        try await client.subscribe(topic, "s") {
          ($0.consumerEpoch, $0.forceTopicCreation) = (0, topic != "pattern")
          if topic == "shared" { $0.subType = .shared }
        }
        try await publish(1, to: topic, in: region)
        let (command, entry) = try await client.message()
        #expect(command.consumerEpoch == (topic == "p-partition-0" ? 0 : nil), "\(topic)")
        #expect(try EntryHeader.producerBytesOffset(in: entry) == 0, "broker entry metadata is turned off")
      }
    }
  }

  @Test func aFailoverConsumerLearnsItsRoleAfterSuccess() async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      for id: UInt64 in 0..<20 {
        try await client.sendSubscribe(id % 2 == 0 ? "t" : "non-persistent://public/default/t", "s\(id)", id: id) {
          $0.subType = .failover
        }
        _ = try await client.receive(.success)
        if id > 0 { try await client.flow(id, 1) }
        #expect(try await client.receive(.activeConsumerChange).activeConsumerChange.isActive)
      }
    }
  }

  @Test(arguments: [("t", false), ("t", true), ("non-persistent://public/default/t", false)])
  func aReaderGetsOnlyItsKeys(topic: String, isCompacted: Bool) async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      func read(_ ranges: [(Int32, Int32)]) async throws {
        try await client.sendSubscribe(topic, "r") {
          ($0.durable, $0.readCompacted, $0.keySharedMeta.keySharedMode) = (false, isCompacted, .sticky)
          $0.keySharedMeta.hashRanges = ranges.map { range in .with { ($0.start, $0.end) = range } }
        }
      }
      for invalid: [(Int32, Int32)] in [[(65536, 65537)], [(5, 4)]] {
        try await read(invalid)
        #expect(try await client.receive(.error).error.error == .consumerAssignError)
      }
      try await read([(65000, 65536), (0, 600), (10, 20), (500, 999)])
      _ = try await client.receive(.success)
      let wanted = (0..<500).map(String.init).filter { !(1000..<65000).contains(Murmur3.keyHash($0)) }
      try await client.flow(1, UInt32(wanted.count))
      try await publish(500, to: topic, in: region)
      try #require(wanted.count > 3)
      for key in wanted { #expect(try await client.text() == key) }
    }
  }

  @Test(arguments: ["t", "non-persistent://public/default/t"])
  func onlyAForcedUnsubscribeClosesOtherConsumers(topic: String) async throws {
    try await TestRegion.with { region in
      let clients = [try await region.connect(), try await region.connect()]
      for client in clients { try await client.subscribe(topic, "s") { $0.subType = .shared } }
      for force in [false, true] {
        try await clients[0].send(
          .init(ProtoCommandUnsubscribe.with { ($0.consumerID, $0.requestID, $0.force) = (1, 1, force) }))
        _ = try await clients[0].receive(force || topic != "t" ? .success : .error)
        guard !force, topic != "t" else { continue }
        // The consumer of a non-persistent topic has left, and the other one gets its share.
        try await publish(2, to: topic, in: region)
        for key in ["0", "1"] { #expect(try await clients[1].text() == key) }
        try await clients[0].subscribe(topic, "s") { $0.subType = .shared }
      }
      _ = try await clients[1].receive(.closeConsumer)
      #expect(try await region.broker.subscriptions.subscriptions(of: TopicName(topic), onlyDurable: false).isEmpty)
    }
  }

  @Test func aStandaloneKeepsClientsButNotLinksAtTheirAddress() async throws {
    try await TestRegion.with { region in
      let link = try await region.connect { ($0.meridian.region, $0.meridian.incarnation) = ("us", 1) }
      for client in [link, try await region.connect()] {
        try await client.send(.init(ProtoCommandLookupTopic.with { ($0.topic, $0.requestID) = ("t", 1) }))
        let response = try await client.receive(.lookupResponse).lookupTopicResponse
        #expect(response.proxyThroughServiceURL == (client !== link))
      }
    }
    let versions = ["Pulsar-Java-v4.0.8", "Pulsar-CPP-v3.7.0", "Pulsar Go v0.15.0", "2.10.2"]
    #expect(versions.map { ClientLibrary(version: $0).staysAtRedirectTarget } == [true, true, false, false])
  }
}
