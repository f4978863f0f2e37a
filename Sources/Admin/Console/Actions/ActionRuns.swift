import Catalog
import EventLoops
import MetadataStore
import Telemetry

/// Runs actions in the background and records them in the metadata store, so that any broker can report them.
package final class ActionRuns: Sendable {
  /// Each pool has its own limits, so that neither verifications nor tenants can keep a failover from starting.
  enum Pool: String, Sendable {
    case change, verify, tenant

    /// The plans and runs in flight on one broker.
    var capacity: Int { self == .change ? 16 : 4 }
  }

  package static let keys: String = "/console/actions/"
  /// The finished runs of each pool that a region keeps.
  static let keptRuns: Int = 32
  private static let records: String = keys + "records/"
  /// A key here is bound to the lease of a run, so it vanishes with the broker.
  private static let running: String = keys + "running/"
  private static let timeLimit: TimeAmount = .seconds(3600)

  private let metadata: any MetadataStore
  private let loop: any EventLoop
  private let logger: Logger
  private let inFlight: NIOLockedValueBox<[Pool: Int]> = NIOLockedValueBox([:])

  init(metadata: any MetadataStore, loop: any EventLoop, logger: Logger) {
    (self.metadata, self.loop, self.logger) = (metadata, loop, logger)
  }

  /// Runs `body` if the pool has capacity. A run that `body` starts takes over its place.
  func admitting<Value>(to pool: Pool, _ body: () async throws -> Value) async throws -> Value {
    defer { count(-1, in: pool) }
    guard count(1, in: pool) <= pool.capacity else {
      throw AdminFailure(429, "This broker is busy with \(pool.capacity) such actions: try again when one has finished")
    }
    return try await body()
  }

  /// Returns the ID of the run once it is recorded.
  func start(
    _ record: ActionRecord, in pool: Pool, _ work: @escaping ActionPlan.Work,
    onEnd: @escaping @Sendable (_ id: String, ActionRecord.State) -> Void
  ) async throws -> String {
    try await prune(pool)
    let id: String = "\(pool)-\(WallClock.nowMs())-\(String(Chance.number(in: 0...UInt64.max), radix: 16))"
    let lease: MetadataLease = try await metadata.grantLease(ttl: .seconds(10))
    try await metadata.put(Self.running + id, [], expected: .any, lease: lease)
    try await save(record, id)
    count(1, in: pool)
    Task(on: loop) {
      let ended: ActionRecord = await self.follow(work, record, id)
      onEnd(id, ended.status.state)
      await self.logger.attempt("save the result of a console action") { try await self.save(ended, id) }
      self.count(-1, in: pool)
      await lease.release()
    }
    return id
  }

  func record(of id: String) async throws -> ActionRecord? {
    guard (1...64).contains(id.utf8.count), id.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") })
    else { return nil }
    // In this order, because a run saves its result before it releases its lease.
    let isRunning: Bool = try await metadata.get(Self.running + id) != nil
    guard let stored = try await metadata.get(Self.records + id) else { return nil }
    var record: ActionRecord = try PolicyJSON.decode(ActionRecord.self, from: stored.value, what: "action record")
    if !isRunning { record.abandon() }
    return record
  }

  /// Saves the progress without making the work wait for the metadata store.
  private func follow(_ work: @escaping ActionPlan.Work, _ first: ActionRecord, _ id: String) async -> ActionRecord {
    let record: NIOLockedValueBox<ActionRecord> = NIOLockedValueBox(first)
    let (changes, sink) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    let task: Task<ActionPlan.Outcome, Never> = Task(on: loop) {
      defer { sink.finish() }
      let outcome: ActionPlan.Outcome = await work { lines in
        record.withLockedValue { $0.note(lines) }
        sink.yield()
      }
      guard Task.isCancelled else { return outcome }
      return .failed(["The action was stopped after one hour. Run its command, which has no time limit."])
    }
    let alarm: Scheduled<Void> = loop.scheduleTask(in: Self.timeLimit) { task.cancel() }
    defer { alarm.cancel() }
    for await _ in changes {
      await logger.attempt("save the progress of a console action") {
        try await save(record.withLockedValue { $0 }, id)
      }
    }
    var ended: ActionRecord = record.withLockedValue { $0 }
    ended.finish(await task.value)
    return ended
  }

  private func save(_ record: ActionRecord, _ id: String) async throws {
    try await metadata.put(Self.records + id, PolicyJSON.encode(record))
  }

  private func prune(_ pool: Pool) async throws {
    for key in try await metadata.keys(prefix: "\(Self.records)\(pool)-").dropLast(Self.keptRuns - 1) {
      guard try await metadata.get(Self.running + key.dropFirst(Self.records.count)) == nil else { continue }
      try await metadata.delete(key)
    }
  }

  @discardableResult
  private func count(_ change: Int, in pool: Pool) -> Int {
    inFlight.withLockedValue {
      $0[pool, default: 0] += change
      return $0[pool, default: 0]
    }
  }
}
