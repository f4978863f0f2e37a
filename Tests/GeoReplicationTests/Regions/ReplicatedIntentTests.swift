import Access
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
@testable import Subscriptions
@testable import Topics

private func transaction(_ number: UInt64) -> TransactionID { TransactionID(coordinator: 0, number: number) }

extension SubscriptionCopy {
  /// An intent as this region writes it. The message itself stands in for the intent's entry.
  fileprivate func intent(for text: String) async throws -> StoredIntent {
    let (position, subscription) = (try await position(text), try await subscription)
    let body = try await topic.inTask { _ in
      let claim = try AcknowledgementClaim(
        [Acknowledgement(position)], isCumulative: false, cursor: subscription.cursor)
      return IntentBody(
        claim, resetToken: subscription.resetToken, progress: try await subscription.replica?.progress(for: claim))
    }
    return StoredIntent(
      intent: TransactionRecord.Intent(subscription: Name("s"), horizon: position, body: body.encoded),
      position: position, origin: nil, originPosition: position, epoch: 0, isAtomic: true)
  }

  fileprivate func copy(_ intent: StoredIntent, from other: SubscriptionCopy, at text: String) async throws
    -> StoredIntent
  {
    var copy = intent
    (copy.position, copy.origin) = (
      try await position(text), OriginKey(region: other.region.name, incarnation: other.region.incarnation)
    )
    return copy
  }

  fileprivate func store(_ intent: StoredIntent, _ number: UInt64) async throws {
    try await topic.onLoop { $0.transactionAcknowledgements.stored(intent, of: transaction(number)) }
  }

  /// After a commit, returns when the cursor is saved.
  fileprivate func end(_ intent: StoredIntent, _ number: UInt64, _ outcome: TransactionOutcome) async throws {
    let isSaved = NIOLockedValueBox(outcome != .committed)
    try await topic.onLoop {
      $0.transactionAcknowledgements.ended(transaction(number), outcome, intents: [intent]) {
        isSaved.withLockedValue { $0 = true }
      }
    }
    await eventually { isSaved.withLockedValue { $0 } }
  }

  fileprivate func perform(_ order: ParticipantOrder) async throws -> ParticipantReply {
    let topic = try await topic
    return await withCheckedContinuation { reply in
      topic.eventLoop.execute { topic.transactions.perform(order) { reply.resume(returning: $0) } }
    }
  }

  /// Returns why the transaction may not acknowledge the messages, each of which it sends by itself.
  func acknowledge(_ positions: [Position], in number: UInt64) async throws -> [TransactionError.Kind?] {
    let (topic, subscription, consumer) = (try await topic, try await subscription, try await connect())
    let errors = NIOLockedValueBox<[(any Error)?]>([])
    try await topic.onLoop { topic in
      for position in positions {
        topic.transactionAcknowledgements.acknowledge(
          [Acknowledgement(position)], isCumulative: false, by: consumer, of: subscription, in: transaction(number),
          role: ""
        ) { error in errors.withLockedValue { $0.append(error) } }
      }
    }
    await eventually { errors.withLockedValue { $0.count } == positions.count }
    try await topic.onLoop { _ in consumer.close() }
    return try errors.withLockedValue { $0 }.map { error in try error.map { try #require($0 as? TransactionError).kind }
    }
  }

  fileprivate func isHeld() async throws -> Bool {
    try await topic.onLoop { $0.subscriptions["s"]?.transactions?.holdsDispatch == true }
  }
}

/// Runs `body` with the copies in the active region `us` and in its standby `eu`, which both have three messages.
private func withStandby(
  _ links: [String] = ["us-eu"], _ body: (SubscriptionCopy, SubscriptionCopy) async throws -> Void
) async throws {
  try await GeoMesh.with(links, relays: links.count > 1, broker: { $0.transactionCoordinatorEnabled = true }) { mesh in
    let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
    var (sites, options) = ([String: any FailoverSite](), FailoverCoordinator.Options())
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(us.region.port)"))
    try await us.region.broker.creator.createTopic(us.name)
    _ = try await FailoverCoordinator(mesh.namespace, sites: sites).run(to: "us", options)
    try await us.subscribe()
    try await us.producer.send(3)
    // The topic and the copy do not exist at first.
    await eventually { (try? await eu.backlog()) == ["us-0", "us-1", "us-2"] }
    try await body(us, eu)
  }
}

@Suite(.oneCore, .serialized) struct ReplicatedIntentTests {
  @Test(.virtualTime, arguments: [["us-eu"], ["us-ap", "ap-eu"]])
  func aStandbyFollowsACommitAndNotAnAbort(links: [String]) async throws {
    try await withStandby(links) { us, eu in
      let (transactions, caller) = (us.region.broker.transactions, TransactionCaller(role: ""))
      for (text, commits) in [("us-0", false), ("us-1", true)] {
        let id = try await transactions.handle(.open(timeoutMs: 3_600_000), coordinator: 0, by: caller)
        _ = try await transactions.handle(.add(id, topics: [us.name]), coordinator: 0, by: caller)
        #expect(try await us.acknowledge([us.position(text)], in: id.number) == [nil])
        _ = try await transactions.handle(.end(id, commits: commits), coordinator: 0, by: caller)
      }
      try await us.acknowledge(["us-2"])
      await eventually { try await eu.backlog().filter { $0.hasPrefix("us-") } == ["us-0"] }
      await eventually { try await !eu.isHeld() }
      #expect(try await us.stats()?.problem == nil)
    }
  }

  @Test(.virtualTime) func aTerminatedStandbyFollowsMergedAcknowledgements() async throws {
    try await withStandby { us, eu in
      try await us.producer.send(40)
      await eventually { try await eu.backlog().count == 43 }
      for copy in [us, eu] { _ = try await copy.topic.terminate() }
      let (transactions, caller) = (us.region.broker.transactions, TransactionCaller(role: ""))
      let texts = try await us.backlog()
      let id = try await transactions.handle(.open(timeoutMs: 3_600_000), coordinator: 0, by: caller)
      _ = try await transactions.handle(.add(id, topics: [us.name]), coordinator: 0, by: caller)
      for text in texts where text != "us-1" {
        #expect(try await us.acknowledge([us.position(text)], in: id.number) == [nil])
      }
      await eventually { try await eu.topic.onLoop { $0.transactionDesk?.buffer.open[id]?.entries } == 42 }
      #expect(try await eu.topic.onLoop { $0.transactionDesk?.buffer.open[id]?.intents.count } == 11)
      _ = try await transactions.handle(.end(id, commits: true), coordinator: 0, by: caller)
      for copy in [us, eu] { await eventually { try await copy.backlog().filter { $0.hasPrefix("us-") } == ["us-1"] } }
    }
  }

  @Test(.virtualTime) func aStandbyKeepsTheInputOfAVoidTransactionAndSaysSoUntilItExpires() async throws {
    try await withStandby { us, eu in
      let intent = try await us.intent(for: "us-0")
      let copy = try await eu.copy(intent, from: us, at: "us-1")
      try await eu.store(copy, 1)
      try await us.store(intent, 1)
      try await us.end(intent, 1, .committed)
      try await us.flush()
      // Nothing more is acknowledged, so the sender must ask by itself.
      try await eu.end(copy, 1, .void)
      await eventually { try await us.stats()?.problem?.contains("void or lost") == true }
      try await us.acknowledge(["us-1", "us-2"])
      try await us.flush()
      #expect(try await eu.backlog() == ["us-0"])
      _ = try await eu.subscription.expireMessages(through: eu.position("us-0"), isExcluded: false)
      await eventually { try await us.stats()?.problem == nil }
    }
  }

  @Test(.virtualTime) func aReportWaitsForItsIntentsAndCannotOvertakeAGap() async throws {
    try await withStandby { us, eu in
      let intent = try await us.intent(for: "us-0")
      let origin = OriginKey(region: "us", incarnation: us.region.incarnation)
      let beyond = try await us.position("us-2").advanced(by: 5)
      func send(replicated: Position, endsInGap: Bool) async throws -> SubscriptionReply? {
        var progress = try #require(try IntentBody(decoding: intent.intent.body).progress)
        progress.barrier = ReportBarrier(
          intents: [origin: beyond], local: origin, replicated: replicated, endsInGap: endsInGap)
        return try await eu.topic.subscriptionSync.receive([SubscriptionReport("s", .progress(progress))], from: "us")
          .first
      }
      #expect(try await send(replicated: .earliest, endsInGap: false) == .busy)
      await eventually {
        guard case .provisional(_, _, let problem) = try await send(replicated: beyond, endsInGap: true) else {
          return false
        }
        return problem != nil
      }
      let copy = try await eu.subscription
      let passedOn = try await eu.topic.onLoop { $0.transactionAcknowledgements.barrier(of: copy, stream: nil) }
      #expect(passedOn?.intents[origin] == beyond)
      #expect(try await eu.backlog() == ["us-0", "us-1", "us-2"])
    }
  }

  @Test(.virtualTime) func anInputThatArrivesAfterTheNoticeOfItsGapIsKept() async throws {
    try await withStandby { us, eu in
      let last = try await us.position("us-2")
      let gap = ReplicationGap(
        from: last, through: last.advanced(by: 1), recordedAtMs: WallClock.nowMs(), reason: .skipped)
      _ = try await eu.topic.onLoop { $0.noteGaps([gap], from: "us") }
      try await us.producer.send(2)
      await eu.wait(entries: 5)
      // The standby never gets this intent.
      let intent = try await us.intent(for: "us-3")
      try await us.store(intent, 1)
      try await us.end(intent, 1, .committed)
      try await us.acknowledge(["us-4"])
      try await us.flush()
      #expect(try await eu.backlog() == ["us-0", "us-1", "us-2", "us-3"])
    }
  }

  @Test(.virtualTime) func acknowledgementsShareAnIntentAndStayPendingAcrossARestart() async throws {
    try await GeoPair.with { pair in
      let us = try SubscriptionCopy(pair.us)
      try await us.subscribe()
      try await us.producer.send(2)
      await us.wait(entries: 2)
      let (positions, nowMs) = (try await us.entries().map(\.position), WallClock.nowMs())
      for number: UInt64 in [1, 2] {
        let order = ParticipantOrder.enrol(
          transaction(number), role: "", openedAtMs: nowMs, deadlineMs: nowMs + 36_000_000, epoch: 0, isAtomic: false)
        #expect(try await us.perform(order) == .enrolled(destinations: ["eu"]))
      }
      #expect(try await us.acknowledge(positions, in: 1) == [nil, nil])
      #expect(try await us.topic.onLoop { $0.log.totalEntries } == 5)
      try await pair.us.stop()
      try await pair.us.start()
      #expect(try await us.acknowledge(positions, in: 2) == [.conflict, .conflict])
      let commit = ParticipantOrder.mark(transaction(1), .committed, epoch: 0, isImmediate: true, participants: [:])
      #expect(try await us.perform(commit) == .applied)
      let subscription = try await us.subscription
      #expect(try await us.topic.onLoop { _ in positions.allSatisfy(subscription.cursor.isAcknowledged) })
      await eventually { try await us.topic.onLoop { $0.transactionDesk?.buffer.unsaved.isEmpty == true } }
      try await SubscriptionCopy(pair.eu).wait(entries: 2)
      await eventually { try await SubscriptionCopy(pair.eu).backlog() == [] }
    }
  }

  @Test(.virtualTime) func aReportIsConfirmedWithoutWhatUndecidedIntentsName() async throws {
    try await GeoPair.with { pair in
      let (us, eu) = (try SubscriptionCopy(pair.us), try SubscriptionCopy(pair.eu))
      try await us.subscribe()
      try await us.producer.send(4)
      await eu.wait(entries: 4)
      var copies: [StoredIntent] = []
      for (number, outcome) in [TransactionOutcome.committed, .aborted, .committed].enumerated() {
        let intent = try await us.intent(for: "us-\(number)")
        copies.append(try await eu.copy(intent, from: us, at: "us-\(number)"))
        try await eu.store(copies[number], UInt64(number + 1))
        try await us.store(intent, UInt64(number + 1))
        try await us.end(intent, UInt64(number + 1), outcome)
      }
      try await us.acknowledge(["us-1", "us-3"])
      try await us.flush()
      #expect(try await us.backlog() == [])
      #expect(try await eu.backlog() == ["us-0", "us-1", "us-2"])
      try await eu.end(copies[0], 1, .committed)
      #expect(try await eu.backlog() == ["us-1", "us-2"])
      try await eu.end(copies[1], 2, .aborted)
      await eventually { try await eu.backlog() == ["us-2"] }
      #expect(try await eu.isHeld())
      try await eu.end(copies[2], 3, .void)
      await eventually { try await !eu.isHeld() }
    }
  }

  @Test(.virtualTime) func aCommittedIntentCreatesTheCopyAndAcknowledgesAMessageBeforeItArrives() async throws {
    try await GeoPair.with { pair in
      let (us, eu) = (try SubscriptionCopy(pair.us), try SubscriptionCopy(pair.eu))
      try await us.subscribe()
      try await us.producer.send(2)
      await eu.wait(entries: 2)
      var intent = try await eu.copy(us.intent(for: "us-1"), from: us, at: "us-1")
      var body = try IntentBody(decoding: intent.intent.body)
      let (origin, last) = (try #require(intent.origin), intent.originPosition)
      body.progress?.acknowledged.insert(origin, after: last, through: last.advanced(by: 1))
      (intent.intent.subscription, intent.intent.body) = (Name("other"), body.encoded)
      try await eu.end(intent, 1, .committed)
      let copy = try await eu.topic.subscriptions.existing("other")
      try await us.producer.send(1)
      await eu.wait(entries: 3)
      let positions = try await eu.entries().map(\.position)
      await eventually {
        try await eu.topic.onLoop { _ in positions.map(copy.cursor.isAcknowledged) } == [false, true, true]
      }
    }
  }
}
