import Broker
import Bytes
import Catalog
import Compaction
import EventLoops
import Subscriptions
import TopicLog
import Topics

/// The owner's work on one restored log. Nothing trims the log while it is closed, so its length is the restore's progress.
package struct LogImport: Sendable {
  /// After this time, a step answers that it must be continued.
  private static let stepTime: TimeAmount = .milliseconds(500)

  private let topic: Topic
  private let order: RestoreOrder
  private let broker: Broker
  private var restore: TopicRestore { TopicRestore(topic) }

  init(_ topic: Topic, for order: RestoreOrder, in broker: Broker) {
    (self.topic, self.order, self.broker) = (topic, order, broker)
  }

  /// Stores those entries of a ``RestoreBatch`` that the log does not have yet.
  /// - Parameter count: how many entries precede the batch.
  package func append(_ body: ByteBuffer, after count: Int64) async throws -> RestoreAnswer {
    let entries: [TopicRestore.Entry] = try RestoreBatch.entries(
      in: body, maxMessageSize: broker.configuration.maxMessageSize)
    return try await onLoop { try await store(entries, in: body, after: count) }
  }

  package func perform(_ step: RestoreStep) async throws -> RestoreAnswer {
    switch step {
    case .digest(let start): try await onLoop { try await digest(after: start) }
    case .subscribe(let subscription): try await onLoop { try await create(subscription) }
    case .finish(let isCompacted, let isTerminated):
      try await onLoop { try await finish(isCompacted: isCompacted, isTerminated: isTerminated) }
    }
  }

  private func onLoop(_ body: @escaping @Sendable () async throws -> RestoreAnswer) async throws -> RestoreAnswer {
    try await Task(on: topic.eventLoop) {
      try restore.requireClosed(for: order)
      return try await body()
    }.value
  }

  // MARK: Entries

  private func store(_ entries: [TopicRestore.Entry], in body: ByteBuffer, after count: Int64) async throws
    -> RestoreAnswer
  {
    let stored: Int64 = topic.log.totalEntries
    guard (0...stored).contains(count) else {
      throw BrokerError(
        .conflict, "Topic \(topic.name) has \(stored) entries, but the request continues after \(count)")
    }
    let share: StorageQueue.Share = broker.storage.share(of: topic.name.namespace.description)
    var (rest, last): (ArraySlice<TopicRestore.Entry>, EventLoopFuture<Bool>?) = (
      entries.dropFirst(Int(stored - count)), nil
    )
    while let start: Int = rest.first?.body.lowerBound {
      let run: ArraySlice<TopicRestore.Entry> = rest.prefix { $0.body.lowerBound - start < StorageQueue.turnBytes }
      let ticket: StorageQueue.Ticket = await turn(in: share, bytes: run[run.endIndex - 1].body.upperBound - start)
      do {
        try restore.requireClosed(for: order)
        last = try restore.append(run, in: body, after: count + Int64(run.startIndex))
      } catch {
        share.finish(ticket, wasServed: false)
        throw error
      }
      last?.whenSuccess { share.finish(ticket, wasServed: $0) }
      rest = rest[run.endIndex...]
    }
    // The log confirms in order, and a failure fails everything after it.
    guard try await last?.get() != false else {
      throw BrokerError.notReady("Failed to write to topic \(topic.name): \(topic.log.ledgerFailure ?? "try again")")
    }
    return RestoreAnswer(entries: topic.log.totalEntries)
  }

  private func turn(in share: StorageQueue.Share, bytes: Int) async -> StorageQueue.Ticket {
    if let ticket: StorageQueue.Ticket = share.enter(.publish, bytes: bytes) { return ticket }
    return await withCheckedContinuation { continuation in
      share.wait(.publish, bytes: bytes, on: topic.eventLoop) { continuation.resume(returning: $0) }
    }
  }

  private func digest(after start: RestoreDigest) async throws -> RestoreAnswer {
    let deadline: NIODeadline = .now() + Self.stepTime
    var digest: RestoreDigest = start
    while let next: Position = topic.log.position(atIndex: digest.entries) {
      var batch: RestoreBatch = RestoreBatch()
      for entry in try await topic.read(from: next, maxEntries: 10_000, maxBytes: RestoreBatch.fullBytes) {
        try batch.add(entry.payload)
      }
      digest.add(batch)
      if .now() >= deadline { break }
    }
    return RestoreAnswer(isDone: topic.log.position(atIndex: digest.entries) == nil, digest: digest)
  }

  // MARK: Subscriptions

  /// Only the cursor is written. The topic makes a subscription of it when it is next loaded.
  private func create(_ subscription: RestoredSubscription) async throws -> RestoreAnswer {
    try restore.requireSubscriptionName(subscription.name)
    try TextLimits.check(subscription.properties, "subscription properties")
    let cursor: TopicCursor = try await Subscription.openCursor(
      subscription.name, log: topic.log, initial: .earliest, properties: subscription.properties,
      isReplicated: subscription.isReplicated)
    try restore.requireClosed(for: order)
    cursor.isActive = false
    if subscription.isExempt { cursor.properties[.replicationOff] = 1 }
    for range in subscription.acknowledged where !range.isEmpty { try await acknowledge(range, in: cursor) }
    for batch in subscription.partial {
      _ = cursor.acknowledge(try position(of: batch.entry), batchAckSet: batch.remaining)
    }
    try await cursor.flush()
    return RestoreAnswer()
  }

  private func acknowledge(_ range: Range<Int64>, in cursor: TopicCursor) async throws {
    let last: Position = try position(of: range.upperBound - 1)
    guard range.lowerBound != 0 else { return cursor.acknowledgeCumulative(last) }
    for entry in range {
      _ = cursor.acknowledge(try position(of: entry))
      guard entry % 20_000 == 0 else { continue }
      // A range after an early hole can span the whole log, and other topics share the loop.
      try await pause(for: TimeAmount.microseconds(100))
      try restore.requireClosed(for: order)
    }
  }

  private func position(of entry: Int64) throws -> Position {
    guard let position: Position = topic.log.position(atIndex: entry) else {
      throw BrokerError.badRequest("Invalid entry \(entry): topic \(topic.name) has \(topic.log.totalEntries) entries")
    }
    return position
  }

  // MARK: Finishing

  private func finish(isCompacted: Bool, isTerminated: Bool) async throws -> RestoreAnswer {
    if isCompacted, try await !compact() { return RestoreAnswer(isDone: false) }
    // The other regions need every entry, even if new replicators start at the end, or retention is zero.
    let own: TopicPolicies = try await broker.policies.topicPolicies(for: topic.name).effective
    for region in broker.policies.replicationPlan(in: topic.name.namespace, topic: own)?.remoteClusters.sorted() ?? [] {
      _ = try await topic.log.openCursor(Topic.replicatorCursorName(region), initial: .earliest)
    }
    try await restore.saveProgress()
    if isTerminated, topic.log.terminatedPosition == nil { _ = try await topic.terminate() }
    try await broker.operations.unloadTopic(topic.name)
    return RestoreAnswer()
  }

  /// Returns whether the view covers the whole log.
  private func compact() async throws -> Bool {
    let compaction: TopicCompaction = restore.compaction
    try await compaction.retainLog()
    if !compaction.isRunning, compaction.view.horizon < topic.log.lastConfirmed { try await compaction.request() }
    let deadline: NIODeadline = .now() + Self.stepTime
    while compaction.isRunning, .now() < deadline { try await pause(for: TimeAmount.milliseconds(10)) }
    if case .failed(let reason) = compaction.status {
      throw BrokerError(.persistence, "Failed to compact topic \(topic.name): \(reason)")
    }
    return !compaction.isRunning && compaction.view.horizon >= topic.log.lastConfirmed
  }
}
