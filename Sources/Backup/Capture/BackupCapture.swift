import Broker
import Catalog
import EventLoops
import MetadataStore
import Ownership
import Telemetry
import Topics

/// A broker's side of the backups: it copies the topics that the broker owns, when the leader asks. Thread-safe.
final class BackupCapture: Sendable {
  private struct Standing {
    /// The last pass, until it is committed. No earlier one can be committed.
    var pass: CapturePass?
    var report: CaptureReport?
    var commit: Task<Void, Never>?
    /// When a round last saved everything.
    var caughtUpAt: NIODeadline = .now()
    /// Since when the unsaved data has been a threat to a disk.
    var crowdedSince: NIODeadline?
  }

  private let broker: Broker
  private let interval: Duration
  private let requestRound: @Sendable (NamespaceName) async -> Void
  private let deletionWait: DeletionWait
  private let standings: NIOLockedValueBox<[NamespaceName: Standing]> = NIOLockedValueBox([:])
  /// By store.
  private let memories: NIOLockedValueBox<[String: CaptureMemory]> = NIOLockedValueBox([:])
  private var topics: BackupTopics { BackupTopics(broker) }

  init(broker: Broker, settings: BackupSettings, requestRound: @escaping @Sendable (NamespaceName) async -> Void) {
    (self.broker, interval, self.requestRound) = (broker, settings.interval, requestRound)
    deletionWait = DeletionWait(broker: broker, interval: interval, requestRound: requestRound)
    broker.deleter.attach(deletionWait)
  }

  // MARK: Rounds

  /// Uploads this broker's part of a round. The cursors stay where they are until ``commit(_:round:)``.
  func capture(_ order: CaptureOrder, into store: SeriesStore) async throws -> CaptureReport {
    let name: NamespaceName = order.namespace
    if broker.policies.backupPolicy(of: name)?.series != order.series {
      guard try await broker.policies.read(.namespace(name), NamespacePolicies.self)?.backup?.series == order.series
      else { throw BrokerError.notReady("Namespace \(name) is no longer backed up to series \(order.series)") }
    }
    await update(name) { $0.commit }?.value
    try Task.checkCancellation()
    let pass = CapturePass(order, of: broker, memory: memory(for: store), interval: interval)
    let abandoned: CapturePass? = update(name) { standing in
      standing.report = nil
      return exchange(&standing.pass, with: pass)
    }
    if let abandoned { await leave(abandoned) }
    // While rounds fail, loading many topics for each would be wasted.
    let most: Int = broker.configuration.maxLoadedTopics > 0 ? broker.configuration.maxLoadedTopics / 4 : .max
    let report: CaptureReport = try await pass.run(into: store, loads: abandoned == nil ? min(1000, max(16, most)) : 16)
    update(name) { if $0.pass === pass { $0.report = report } }
    return report
  }

  /// Advances the cursors after the leader has recorded the round. If this is never called, the next round repeats the entries.
  func commit(_ namespace: NamespaceName, round: UInt64) async {
    let commit: Task<Void, Never>? = update(namespace) { standing in
      guard let pass = standing.pass, pass.order.round == round, let report = standing.report else { return nil }
      if !report.hasMore, report.obstacle == nil { standing.caughtUpAt = .now() }
      (standing.pass, standing.report) = (nil, nil)
      standing.commit = Task(on: topics.group.next()) {
        await pass.commit()
        await self.leave(pass)
      }
      return standing.commit
    }
    await commit?.value
  }

  private func memory(for series: SeriesStore) -> CaptureMemory {
    memories.withLockedValue { all in
      let memory: CaptureMemory = all[series.bucket.store.name] ?? CaptureMemory(of: broker.storage.readMemory)
      all[series.bucket.store.name] = memory
      return memory
    }
  }

  private func leave(_ pass: CapturePass) async {
    // A topic that is slow to close must not delay the next round.
    try? await withTimeout(TimeAmount(interval), on: topics.group.next(), cancels: false) { await pass.leave() }
  }

  private func update<Value>(_ namespace: NamespaceName, _ change: (inout Standing) -> Value) -> Value {
    standings.withLockedValue { all in
      if all[namespace] == nil { all = all.filter { broker.policies.backupPolicy(of: $0.key) != nil } }
      return change(&all[namespace, default: Standing()])
    }
  }

  // MARK: Limits

  /// Skips forward at the namespace's maximum backlog, or before a disk fills. Returns why, if it has skipped.
  func enforceLimits(in namespace: NamespaceName) async -> String? {
    let relief = BacklogRelief(broker: broker, namespace: namespace)
    guard let reason = await reasonToSkip(relief), await relief.skip(because: reason) else { return nil }
    broker.logger.error(
      "the backup skipped messages, and has a hole until its next base is complete",
      metadata: ["namespace": "\(namespace)", "reason": "\(reason.explanation)"])
    return reason.explanation
  }

  private func reasonToSkip(_ relief: BacklogRelief) async -> BackupProgress.Interruption? {
    guard let policy: BackupPolicy = broker.policies.backupPolicy(of: relief.namespace) else { return nil }
    let isStalled: Bool = .now() - update(relief.namespace) { $0.caughtUpAt } > TimeAmount(interval * 2)
    let own: Int64 = await topics.backlogBytes(in: relief.namespace)
    if let limit: Int64 = policy.maxBacklogBytes {
      // The sum can exceed the limit only if some broker exceeds its even share.
      let share: Int64 = limit / Int64(1 + (broker.ownership?.others.count ?? 0))
      if own > limit { return .backlogLimit }
      if own > share, await own + relief.othersBacklog() > limit { return .backlogLimit }
      if own > share / 4, !isStalled { hurry(relief.namespace) }
    }
    guard let allowance: Int64 = BacklogRelief.diskAllowance(of: broker.bookies) else { return nil }
    let held: Int64 = await own + relief.pinnedBytes()
    let since: NIODeadline? = update(relief.namespace) { standing in
      standing.crowdedSince = held > allowance / 4 ? standing.crowdedSince ?? .now() : nil
      return standing.crowdedSince.map { max($0, standing.caughtUpAt) }
    }
    guard let since else { return nil }
    // A working store gets the chance to take the data first.
    if held > allowance, isStalled || .now() - since > .seconds(3) { return .diskSpace }
    if !isStalled { hurry(relief.namespace) }
    return nil
  }

  private func hurry(_ namespace: NamespaceName) {
    Task(on: topics.group.next()) { await self.requestRound(namespace) }
  }

  // MARK: Deletions

  /// The deleted topics that the leader has yet to record.
  func deletions(in namespace: NamespaceName) async throws -> [DeletionNote] {
    try await DeletionNote.completed(in: namespace, broker.policies.metadata)
  }

  func forget(_ notes: [DeletionNote]) async throws {
    _ = try await notes.concurrentMap(atOnce: 32) { [broker] in try await broker.policies.metadata.delete($0.key) }
  }
}
