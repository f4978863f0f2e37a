import Bytes
import Catalog
import EventLoops
import PulsarWire
import TopicLog
import Transactions

/// Carries out the orders and intents of one turn of a topic's loop, whose records share an append. Confined to that loop.
///
/// Each is judged when its record goes to the log, so a failover or a marker cannot come between the two.
final class OrderQueue: @unchecked Sendable {
  enum Request {
    case order(ParticipantOrder, (ParticipantReply) -> Void)
    case intent(TransactionRecord.Intent, TransactionID, role: String, (Result<Position, any Error>) -> Void)
  }

  private var queue: [Request] = []
  /// Orders behind a begin or a marker of their transaction that is on its way.
  private var parked: [TransactionID: [Request]] = [:]

  var isEmpty: Bool { queue.isEmpty }

  func add(_ request: Request, to topic: Topic) {
    if queue.isEmpty { topic.eventLoop.execute { [self] in run(exchange(&queue, with: []), topic) } }
    queue.append(request)
  }

  private func run(_ requests: [Request], _ topic: Topic) {
    guard let desk: TransactionDesk = topic.transactionDesk else { return }
    let standing: TransactionGate.Standing = topic.transactions.standing(nowMs: WallClock.nowMs())
    desk.trim(topic, nowMs: standing.nowMs)
    var (entries, writing): ([TransactionEntry], [Request]) = ([], [])
    for request in requests {
      guard let (id, record, isAtomic) = decide(request, desk, standing, topic) else { continue }
      let entry: TransactionEntry = TransactionEntry(
        id: id, content: .record(record), epoch: topic.writer.localEpoch, isAtomic: isAtomic, storedAtMs: standing.nowMs
      )
      desk.push(entry, to: topic)
      entries.append(entry)
      writing.append(request)
    }
    guard !entries.isEmpty else { return }
    Self.append(entries, to: topic, nowMs: standing.nowMs) { [self, entries, writing] indices, first in
      var again: [Request] = []
      for index in indices {
        let position: Position? = first.map {
          Position(ledgerID: $0.ledgerID, entryID: $0.entryID + Int64(index - indices.lowerBound))
        }
        switch writing[index] {
        case .order(_, let completion):
          if position == nil { completion(.retry(reason: Self.failure)) } else { again.append(writing[index]) }
          again += parked.removeValue(forKey: entries[index].id) ?? []
        case .intent(_, let id, _, let completion): confirm(intentOf: id, at: position, topic, completion)
        }
      }
      // Orders are safe to repeat, and their answers follow from what is stored now.
      if first != nil { run(again, topic) } else { for request in again { add(request, to: topic) } }
    }
  }

  /// - Parameter completion: gets the position of the first of these records; nil if they may not be stored.
  private static func append(
    _ records: [TransactionEntry], to topic: Topic, nowMs: Int64, completion: @escaping (Range<Int>, Position?) -> Void
  ) {
    var (bodies, ranges): (ByteBuffer, [Range<Int>]) = (ByteBuffer(capacity: records.count * 96), [])
    for entry in records {
      guard case .record(let record) = entry.content else { preconditionFailure("messages come from producers") }
      let start: Int = bodies.readableBytes
      record.writeEntry(publishTimeMs: nowMs, into: &bodies)
      ranges.append(start..<bodies.readableBytes)
    }
    var run: EntryRun = EntryRun(bodies: bodies, entries: records.count, headBytes: records.count * 64)
    let counters: [TopicCounters] = zip(records, ranges).map { entry, body in
      var header: BrokerEntryMetadataView = BrokerEntryMetadataView(brokerTimestampMs: nowMs)
      (header.transaction, header.isAtomic) = (entry.id, entry.isAtomic)
      let counters: TopicCounters = topic.writer.stamp(recordOf: body.count, &header)
      run.append(body: body) { header.encode(into: &$0) }
      return counters
    }
    let desk: TransactionDesk = topic.transactions.desk
    topic.log.append(run) { indices, result in
      if case .success(let first) = result {
        for (offset, record) in records[indices].enumerated() {
          desk.stored(record, at: Position(ledgerID: first.ledgerID, entryID: first.entryID + Int64(offset)))
        }
      } else {
        for record in records[indices] { desk.returned(record) }
      }
      let first: Position? = topic.writer.finish(records: indices.count, counters[indices.upperBound - 1], result)
      desk.settle(topic)
      completion(indices, first)
    }
  }

  private static let failure: String = "the topic failed to store the transaction's record"

  /// Answers the request, or returns the record that it needs.
  private func decide(
    _ request: Request, _ desk: TransactionDesk, _ standing: TransactionGate.Standing, _ topic: Topic
  ) -> (TransactionID, TransactionRecord, Bool)? {
    switch request {
    case .intent(let intent, let id, let role, let completion):
      do {
        try topic.requireOpen()
        guard intent.body.count <= topic.sharedPolicies.value.maxMessageSize else {
          throw TransactionError(.notAllowed, "The acknowledgement is larger than a message may be: split it")
        }
        let begin: TransactionRecord.Begin = try desk.gate.admit(
          to: id, role: role, adding: OpenPart.bytes(of: intent), desk.buffer, standing)
        return (id, .intent(intent), begin.isAtomic)
      } catch {
        completion(.failure(error))
      }
    case .order(let order, let completion):
      if let reply: ParticipantReply = Self.obstacle(to: order, topic) {
        completion(reply)
        return nil
      }
      let isHeld: Bool = topic.inboundRefill?.holdsProducers == true
      switch desk.gate.decide(order, desk.buffer, standing, refusal: { Self.refusal(of: order, isAtomic: $0, topic) }) {
      case .store(.begin, _) where isHeld, .store(.resume, _) where isHeld:
        // A record is a local entry too, and the region's history cannot be restored after one.
        completion(.retry(reason: "a refill holds the topic's producers"))
      case .store(let record, let isAtomic): return (order.id, record, isAtomic)
      case .reply(let reply): completion(reply)
      case .enrolled:
        desk.gate.enrolled(by: order)
        completion(.enrolled(destinations: topic.sharedPolicies.value.plan.remoteClusters.sorted()))
      case .decided(let outcome):
        completion(.decided(outcome, destinations: topic.sharedPolicies.value.plan.remoteClusters.sorted()))
      case .wait: parked[order.id, default: []].append(request)
      case .resolve(let outcome):
        // The audit reports it. The same cursor holds the snapshot, so the outcome is never saved without it.
        if case .resolve(_, _, .some(true)) = order, desk.buffer.open[order.id] != nil {
          let key: CursorKey = outcome == .committed ? .appliedUnjudgedAtMs : .hiddenAtMs
          topic.progressCursor.properties[key] = standing.nowMs
        }
        desk.resolve(order.id, outcome, topic)
        completion(.applied)
      case .awaitQuorum(let position):
        if let marker: OpenPart.Marker = desk.buffer.open[order.id]?.marker, marker.epoch == standing.epoch,
          topic.quorum?.hasMissed(marker.place, nowMs: standing.nowMs) == true
        {
          return (order.id, .marker(marker.record), true)
        }
        topic.quorum?.awaitVouched(position) { completion($0 ? .held : Self.lackOfQuorum(in: topic)) }
          ?? completion(Self.lackOfQuorum(in: topic))
      }
    }
    return nil
  }

  private static func refusal(of order: ParticipantOrder, isAtomic: Bool, _ topic: Topic) -> String? {
    guard case .resume = order else { return topic.transactionRefusal(isAtomic: isAtomic) }
    return TransactionResumption(topic).verdict(on: order.id)?.reason
  }

  private static func lackOfQuorum(in topic: Topic) -> ParticipantReply {
    .retry(reason: topic.transactionRefusal(isAtomic: true) ?? "the marker has not reached the replication quorum")
  }

  private static func obstacle(to order: ParticipantOrder, _ topic: Topic) -> ParticipantReply? {
    do {
      try topic.requireOpen()
      return nil
    } catch {
      // It needs no write, and may be what lets readers go on.
      if case .resolve = order, topic.state != .closed { return nil }
      return .retry(reason: error.message)
    }
  }

  private func confirm(
    intentOf id: TransactionID, at position: Position?, _ topic: Topic,
    _ completion: @escaping (Result<Position, any Error>) -> Void
  ) {
    guard let position, topic.state != .closed else {
      return completion(.failure(BrokerError(.persistence, "The acknowledgement may not be stored: send it again")))
    }
    guard let part: OpenPart = topic.transactionDesk?.buffer.open[id] else {
      return completion(.failure(TransactionError(.invalidStatus, "Transaction \(id) has ended")))
    }
    let isSynchronous: Bool = part.begin?.isSynchronous == true || part.isAtomic && topic.quorum?.isSynchronous == true
    guard isSynchronous else { return completion(.success(position)) }
    let lacking: TransactionError = TransactionError(
      .notAllowed, "The acknowledgement has not reached the replication quorum: abort transaction \(id)")
    topic.quorum?.awaitVouched(position) { completion($0 ? .success(position) : .failure(lacking)) }
      ?? completion(.failure(lacking))
  }
}
