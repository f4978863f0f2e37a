import Access
import Catalog
import EventLoops
import FoundationEssentials
import LinkWire
import Ownership
import PulsarWire
import TestSupport
import Testing
import TopicLog
import Topics

@testable import Broker
@testable import Transactions

extension Broker {
  /// Repeats the request after a temporary failure, as a session does.
  @discardableResult
  fileprivate func ask(_ request: CoordinatorRequest, of coordinator: Int = 1) async throws -> TransactionID {
    let deadline = NIODeadline.now() + .seconds(60)
    while true {
      do {
        return try await transactions.handle(request, coordinator: coordinator, by: TransactionCaller(role: ""))
      } catch let error as BrokerError where error.kind == .notReady && .now() < deadline {
        try await pause(for: .milliseconds(10))
      }
    }
  }

  fileprivate func refusal(of request: CoordinatorRequest) async -> TransactionError.Kind? {
    await #expect(throws: TransactionError.self) { try await self.ask(request) }?.kind
  }

  /// Returns after the receipt.
  fileprivate func publish(_ text: String, to topic: TopicName, in id: TransactionID? = nil) async throws {
    let client = try await WireClient.connect(port: ports.pulsarPort ?? 0)
    try await client.producer(topic.description)
    var send = SendCommand(producerID: 1, sequenceID: 0)
    if let id { (send.txnMostBits, send.txnLeastBits) = (id.coordinator, id.number) }
    try await client.send(send, WireClient.entry(text))
    _ = try await client.receipt()
    try await client.close()
  }

  /// What a consumer gets before a plain message that is published now.
  fileprivate func visible(in topic: TopicName) async throws -> [String] {
    try await publish("end", to: topic)
    let client = try await WireClient.connect(port: ports.pulsarPort ?? 0)
    try await client.subscribe(topic.description, "reader")
    var texts: [String] = []
    while case let text = try await client.text(), text != "end" { texts.append(text) }
    try await client.close()
    return texts
  }
}

@Suite(.oneCore, .serialized) struct CoordinatorHostTests {
  enum Phase: CaseIterable { case never, opened, added, sent, ending, ended }

  private let topics: [TopicName]

  init() throws { topics = try ["a", "b"].map { try TopicName("persistent://public/default/\($0)") } }

  private func with(_ body: (Broker) async throws -> Void) async throws {
    try await TestRegion.with({ $0.transactionCoordinatorEnabled = true }) { try await body($0.broker) }
  }

  @Test(arguments: Phase.allCases, [true, false])
  func aTransactionEndsAsAskedWheneverItsCoordinatorIsReloaded(at phase: Phase, commits: Bool) async throws {
    try await with { broker in
      func reload(at now: Phase) async { if now == phase { await broker.transactions.slots.unload(1) } }
      let id = try await broker.ask(.open(timeoutMs: 600_000))
      await reload(at: .opened)
      try await broker.ask(.add(id, topics: topics))
      await reload(at: .added)
      for topic in topics { try await broker.publish("m", to: topic, in: id) }
      await reload(at: .sent)
      async let ended = broker.ask(.end(id, commits: commits))
      await reload(at: .ending)
      #expect(try await ended == id)
      await reload(at: .ended)
      #expect(try await broker.ask(.end(id, commits: commits)) == id)
      #expect(try await broker.transactions.find(id).outcome == (commits ? .committed : .aborted))
      if !commits { #expect(await broker.refusal(of: .end(id, commits: true)) == .notFound) }
      for topic in topics { #expect(try await broker.visible(in: topic) == (commits ? ["m"] : [])) }
      #expect(try await broker.ask(.open(timeoutMs: 600_000)).number > id.number)
    }
  }

  @Test func aTopicsReportLoadsTheCoordinatorWhichEndsAnOverdueTransaction() async throws {
    try await with { broker in
      // The topic and the log exist before the timeout begins. A begin record holds no reader back.
      try await broker.ask(.add(broker.ask(.open(timeoutMs: 600_000)), topics: [topics[1]]))
      let id = try await broker.ask(.open(timeoutMs: 5000))
      try await broker.ask(.add(id, topics: [topics[1]]))
      try await broker.publish("m", to: topics[1], in: id)
      await broker.transactions.slots.unload(1)
      #expect(try await broker.visible(in: topics[1]) == [])
      #expect(await broker.refusal(of: .end(id, commits: true)) == .notFound)
    }
  }

  @Test func aCoordinatorContinuesWithoutALedgerThatWasGivenUp() async throws {
    try await with { broker in
      let id = try await broker.ask(.open(timeoutMs: 600_000))
      try await broker.ask(.add(id, topics: [topics[0]]))
      try await broker.publish("m", to: topics[0], in: id)
      await broker.transactions.slots.unload(1)
      try await broker.ask(.end(id, commits: true))
      await broker.transactions.slots.unload(1)
      let ledgers = try await TopicLog.ledgers(of: CoordinatorJournal.name(of: 1), in: broker.context.metadata)
      try await broker.context.loader.ledgers.deleteLedger(#require(ledgers?.log.last))
      for _ in 1...2 {
        // The earlier ledger shows it as open.
        #expect(try await broker.transactions.find(id).open == nil)
        try await broker.ask(.end(broker.ask(.open(timeoutMs: 600_000)), commits: true))
        await broker.transactions.slots.unload(1)
      }
      #expect(try await broker.visible(in: topics[0]) == ["m"])
    }
  }

  /// A standby that asks about a forgotten ID follows its commit marker. An ID that is merely unknown is void.
  @Test func theOutcomesInALostLedgerCountAsForgotten() async throws {
    try await with { broker in
      let lost = try await broker.ask(.open(timeoutMs: 600_000))
      try await broker.ask(.add(lost, topics: [topics[0]]))
      await broker.transactions.slots.unload(1)
      try await broker.ask(.end(lost, commits: true))
      await broker.transactions.slots.unload(1)
      let ledgers = try await TopicLog.ledgers(of: CoordinatorJournal.name(of: 1), in: broker.context.metadata)
      try await broker.context.loader.ledgers.deleteLedger(#require(ledgers?.log.last))
      let later = try await broker.ask(.open(timeoutMs: 600_000))
      await broker.transactions.slots.unload(1)

      let (loader, loop) = (broker.context.loader, broker.context.group.next())
      let (successor, history) = try await Task(on: loop) {
        try await CoordinatorJournal.open(1, loader: loader, on: loop) {}
      }.value
      await successor.close()
      var outcomes = OutcomeStore(maximumRuns: 10)
      for item in history.checkpoint ?? [] {
        for case .forgot(let number) in try CoordinatorLog.records(in: item) { outcomes.forget(through: number) }
      }
      // Other regions' IDs have other tags.
      for tag: UInt64 in [0, 1 << 47] {
        #expect(outcomes.mayHaveForgotten(TransactionID(coordinator: 1, number: lost.number ^ tag)))
        #expect(!outcomes.mayHaveForgotten(TransactionID(coordinator: 1, number: later.number ^ tag)))
      }
    }
  }

  @Test func noTenantSharesTheKeysOfACoordinatorsLog() {
    #expect(!NamespaceName.isValidPart(CoordinatorJournal.name(of: 0)))
  }

  @Test func nothingIsStoredOrRunUntilTransactionsAreUsed() async throws {
    try await with { broker in
      try await broker.publish("m", to: topics[0])
      #expect(try await broker.transactions.views().map(\.number) == [0, 1, 2, 3])
      #expect(broker.transactions.slots.running.isEmpty)
      #expect(try await broker.context.metadata.keys(prefix: "/topics/transaction", after: nil, limit: 9).isEmpty)
      try await broker.ask(.open(timeoutMs: 600_000))
      #expect(await broker.transactions.localViews.map(\.openCount) == [1])
      #expect(try await broker.catalog.listTopics(in: topics[0].namespace) == [topics[0]])
    }
  }

  @Test func topicsThatCannotTakePartHangNothing() async throws {
    try await TestRegion.with({ ($0.transactionCoordinatorEnabled, $0.allowAutoTopicCreation) = (true, false) }) {
      let broker = $0.broker
      try await broker.topics.open(topics[0])
      let id = try await broker.ask(.open(timeoutMs: 600_000))
      for name in ["persistent://public/default/b", "persistent://no/where/t", "non-persistent://public/default/t"] {
        #expect(await broker.refusal(of: .add(id, topics: [try TopicName(name)])) == .notAllowed)
      }
      try await broker.ask(.add(id, topics: [topics[0]]))
      try await broker.deleter.deleteTopic(topics[0], force: true)
      #expect(try await broker.ask(.end(id, commits: true)) == id)
      #expect(try await broker.catalog.listTopics(in: topics[0].namespace) == [])
    }
  }

  @Test func aFormerOwnerDoesNotAnswerFromMemory() async throws {
    try await with { broker in
      let id = try await broker.ask(.open(timeoutMs: 600_000))
      try await broker.ask(.end(id, commits: true))
      let host = try #require(broker.transactions.slots.running(1))
      let (loader, loop) = (broker.context.loader, broker.context.group.next())
      let (successor, _) = try await Task(on: loop) {
        try await CoordinatorJournal.open(1, loader: loader, on: loop) {}
      }.value
      await successor.close()
      let unknown = CoordinatorRequest.end(TransactionID(coordinator: 1, number: id.number + 1), commits: false)
      let error = await #expect(throws: BrokerError.self) {
        try await host.submit(.request(request: unknown, caller: TransactionCaller(role: "")))
      }
      #expect(error?.kind == .notReady)
      #expect(try await broker.ask(.end(id, commits: true)) == id)
    }
  }

  @Test func aRegionCannotEndTheTransactionsOfANamespaceThatItDoesNotReplicate() async throws {
    try await with { broker in
      let id = try await broker.ask(.open(timeoutMs: 600_000))
      try await broker.ask(.add(id, topics: topics))
      let question = RegionQuestion(
        coordinator: 1, namespace: topics[0].namespace, epoch: 0,
        body: .end(id, commits: false, by: TransactionCaller(role: "", isSuperuser: true)))
      let message = try CoordinatorLink.message(
        CoordinatorLink.Call.question(question: question), 1, in: topics[0].namespace)
      do {
        let reply = try await CoordinatorLink(broker: broker).receive(
          message, from: LinkSender(region: "us", incarnation: 1, principal: Principal()))
        let answer = try PolicyJSON.decode(RegionAnswer.self, from: Array(reply.body), what: "answer")
        if case .refused = answer {} else { Issue.record("The answer was \(answer).") }
      } catch let error as BrokerError {
        #expect(error.kind == .notAllowed)
      }
      #expect(try await broker.ask(.end(id, commits: true)) == id)
    }
  }

  @Test func transactionsPassBetweenBrokersAndFollowADrain() async throws {
    try await TwoBrokers.with { brokers in
      func owner(of topic: TopicName) async throws -> Broker {
        try await brokers[brokers[0].ownership?.remoteOwner(of: topic) == nil ? 0 : 1]
      }
      var ids: [TransactionID] = []
      for number in 0..<TransactionLimits.coordinators {
        let id = try await brokers[0].ask(.open(timeoutMs: 600_000), of: number)
        try await brokers[1].ask(.add(id, topics: topics), of: number)
        for topic in topics { try await owner(of: topic).publish("m\(number)", to: topic, in: id) }
        ids.append(id)
      }
      #expect(brokers.map(\.transactions.slots.running.count) == [2, 2])
      try await brokers[0].ownership?.drain("two:80")
      await eventually { brokers[1].transactions.slots.running.isEmpty }
      for (number, id) in ids.enumerated() { try await brokers[1].ask(.end(id, commits: number != 2), of: number) }
      for topic in topics { #expect(try await brokers[0].visible(in: topic) == ["m0", "m1", "m3"]) }
    }
  }
}
