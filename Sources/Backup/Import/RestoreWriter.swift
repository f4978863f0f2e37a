import Bytes
import Catalog
import EventLoops
import Queues

/// Sends the topics of a restore to their region, with bounded memory. One task uses it, and its requests run in the background.
///
/// To resume, append everything again: entries that the region has are only added to the digests.
package final class RestoreWriter: @unchecked Sendable {
  /// A topic without partitions, or one partition.
  package final class Log: @unchecked Sendable {
    package let name: TopicName
    fileprivate var batch: RestoreBatch = RestoreBatch()
    /// Of the entries before the batch.
    fileprivate var digest: RestoreDigest = RestoreDigest()
    /// The last append, which returns how many entries the region has.
    fileprivate var tail: Task<Int64, any Error>?
    fileprivate var isFinished: Bool = false

    fileprivate init(_ name: TopicName) { self.name = name }

    /// The number of the next entry.
    package var entries: Int64 { digest.entries + batch.entries }
  }

  private static let maximumRequests: Int = 16
  /// For all batches that are being filled, and again for those in flight.
  private static let maximumBytes: Int = 8 << 20

  /// Gets what the restore is waiting for.
  var onWait: @Sendable (RestoreProgress) -> Void = { _ in }
  private var space: RestoreSpace = .init()
  private let target: RestoreTarget
  private let loop: any EventLoop
  private var order: RestoreOrder
  private var logs: [TopicName: Log] = [:]
  private var filling: (logs: [Log], bytes: Int) = ([], 0)
  private var requests: Deque<(task: Task<Int64, any Error>, bytes: Int)> = Deque()
  private var bytesInFlight: Int = 0

  package init(_ target: RestoreTarget, order: RestoreOrder, on loop: any EventLoop) {
    (self.target, self.order, self.loop) = (target, order, loop)
  }

  deinit {
    while let request = requests.popFirst() { request.task.cancel() }
  }

  package func create(_ topics: [RestoredTopic]) async throws {
    let order: RestoreOrder = try await storedOrder()
    _ = try await (order.admitsReplication ? [] : topics).concurrentMap(atOnce: Self.maximumRequests) { [target] in
      try await target.create($0, for: order)
    }
    for name in topics.lazy.flatMap(\.logs) where logs[name] == nil { logs[name] = Log(name) }
  }

  package func log(_ name: TopicName) throws -> Log {
    guard let log: Log = logs[name] else { throw BrokerError(.internalError, "The restore has not created \(name)") }
    return log
  }

  /// - Parameter entry: a message as its region stored it.
  nonisolated(nonsending) package func append(_ entry: ByteBuffer, to log: Log) async throws {
    precondition(!log.isFinished, "a finished log accepts no entries")
    // An earlier run has written and compared everything.
    guard !order.admitsReplication else { return }
    let before: Int = log.batch.bytes.readableBytes
    if before == 0 { filling.logs.append(log) }
    do { try log.batch.add(entry) } catch {
      throw BrokerError.badRequest("Entry \(log.entries) of \(log.name) is damaged in the backup: \(error)")
    }
    filling.bytes += log.batch.bytes.readableBytes - before
    if log.batch.bytes.readableBytes >= RestoreBatch.fullBytes {
      filling.logs.removeAll { $0 === log }
      try await flush(log)
    } else if filling.bytes >= Self.maximumBytes {
      for log in exchange(&filling.logs, with: []) { try await flush(log) }
    }
  }

  /// Compares the log with what was appended, and completes it. Every log needs this call, including empty ones.
  package func finish(
    _ log: Log, subscriptions: [RestoredSubscription], isCompacted: Bool = false, isTerminated: Bool = false
  ) async throws {
    try await flush(log)
    log.isFinished = true
    guard !order.admitsReplication else { return }
    let steps: [RestoreStep] =
      subscriptions.map { .subscribe(subscription: $0) }
      + [.finish(isCompacted: isCompacted, isTerminated: isTerminated)]
    let tail: Task<Int64, any Error>? = log.tail.take()
    try await start(bytes: 0) { [target, order, name = log.name, digest = log.digest] in
      _ = try await tail?.value
      try await Self.compare(name, with: digest, in: target, order)
      for step in steps {
        while try await !target.perform(step, on: name, for: order).isDone {}
      }
      return digest.entries
    }
  }

  /// Waits for all logs, and opens the target to clients. Returns whether it has opened without its quorum.
  @discardableResult
  package func open() async throws -> Bool {
    if let name: TopicName = logs.values.lazy.filter({ !$0.isFinished }).map(\.name).min() {
      throw BrokerError(.internalError, "The restore has not finished \(name)")
    }
    while !requests.isEmpty { try await awaitOldest() }
    // The region takes a missing order for a repeated request, and clients can create abandoned topics again.
    let own: RestoreOrder = try await storedOrder()
    guard try await target.stored(own) == own else { throw RestoreSite.notInProgress(in: target.namespace) }
    return try await target.open(own, logs: logs.count) { onWait(.replicating($0)) }
  }

  private func storedOrder() async throws -> RestoreOrder {
    if order.stage == .reserving { order = try await target.stored(order) }
    return order
  }

  private func flush(_ log: Log) async throws {
    guard log.batch.entries > 0 else { return }
    try await awaitSpace(for: log)
    let (batch, first): (RestoreBatch, Int64) = (exchange(&log.batch, with: RestoreBatch()), log.digest.entries)
    filling.bytes -= batch.bytes.readableBytes
    log.digest.add(batch)
    // A finished task can keep what it has captured, and each append would keep all earlier ones.
    let work: NIOLockedValueBox<(RestoreBatch, Task<Int64, any Error>?)> = .init((batch, log.tail))
    log.tail = try await start(bytes: batch.bytes.readableBytes) { [target, order, name = log.name] in
      let (batch, previous) = work.withLockedValue { exchange(&$0, with: (RestoreBatch(), nil)) }
      if let stored: Int64 = try await previous?.value, stored >= first + batch.entries { return stored }
      return try await target.append(batch, to: name, after: first, for: order)
    }
  }

  private func awaitSpace(for log: Log) async throws {
    let deadline: NIODeadline = .now() + target.retryTime
    while true {
      if space.needsReport(now: .now()) {
        space.report(try await target.outlook(asksPeers: false).roomBytes, now: .now())
      }
      if space.spend(log.batch.bytes.readableBytes) { return }
      // An earlier run has stored the batch.
      if try await log.tail?.value ?? 0 >= log.entries { return }
      guard .now() < deadline else {
        throw BrokerError.notReady(
          "The restore would make a bookie read-only: add disk space or bookies, or delete data")
      }
      onWait(.awaitingSpace)
      try await pause(for: TimeAmount.seconds(1))
    }
  }

  @discardableResult
  private func start(bytes: Int, _ request: @escaping @Sendable () async throws -> Int64) async throws
    -> Task<Int64, any Error>
  {
    while requests.count >= Self.maximumRequests || bytesInFlight >= Self.maximumBytes { try await awaitOldest() }
    try Task.checkCancellation()
    let task: Task<Int64, any Error> = Task(on: loop) { try await request() }
    requests.append((task, bytes))
    bytesInFlight += bytes
    return task
  }

  /// A request that has failed stays in the queue, so that ``open()`` fails too.
  private func awaitOldest() async throws {
    guard let (task, bytes) = requests.first else { return }
    _ = try await withTaskCancellationHandler(operation: { try await task.value }, onCancel: { task.cancel() })
    _ = requests.popFirst()
    bytesInFlight -= bytes
  }

  private static func compare(
    _ name: TopicName, with expected: RestoreDigest, in target: RestoreTarget, _ order: RestoreOrder
  ) async throws {
    var answer: RestoreAnswer = RestoreAnswer(isDone: false, digest: RestoreDigest())
    while !answer.isDone, let digest: RestoreDigest = answer.digest {
      answer = try await target.perform(.digest(after: digest), on: name, for: order)
    }
    guard answer.digest == expected else {
      throw BrokerError(
        .conflict,
        "The \(answer.digest?.entries ?? 0) entries of \(name) differ from the \(expected.entries) in the backup, so it "
          + "stays closed: run `meridian backup abandon-restore \(target.namespace)`, and restore again")
    }
  }
}
