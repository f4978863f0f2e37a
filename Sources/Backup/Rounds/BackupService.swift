import Broker
import Catalog
import EventLoops
import Statistics
import Telemetry

/// A broker's side of backups. It does nothing periodically until a namespace has a backup policy. Thread-safe.
package final class BackupService: BackupHost {
  private struct Running {
    let backup: NamespaceBackup
    let task: Task<Void, Never>
    /// What the status shows while the metadata store does not answer.
    var lastRecord: SeriesRecord?
  }

  /// Less than the timeout of a request between brokers.
  private static let longestWait: Duration = .seconds(15)

  private let site: BackupSite
  private let agent: RoundAgent
  private let running: NIOLockedValueBox<[NamespaceName: Running]> = NIOLockedValueBox([:])
  private let follower: NIOLockedValueBox<Task<Void, Never>?> = NIOLockedValueBox(nil)

  package init(of broker: Broker, settings: BackupSettings, access: BackupAccess, on loop: any EventLoop) {
    site = BackupSite(broker, settings: settings, access: access, on: loop)
    agent = RoundAgent(site)
    broker.backups.attach(self)
  }

  private var policies: PolicyStore { site.broker.policies }

  package func start() {
    let changes: AsyncStream<PolicyChange> = policies.changes()
    let task: Task<Void, Never> = Task(on: site.loop) { [self] in
      for (namespace, _) in policies.backupPolicies() { follow(namespace) }
      for await case .namespace(let namespace) in changes { follow(namespace) }
      for namespace in running.withLockedValue({ $0.keys.sorted() }) { end(namespace) }
    }
    follower.withLockedValue { $0 = task }
  }

  package func stop() async {
    let task: Task<Void, Never>? = follower.withLockedValue { $0.take() }
    task?.cancel()
    await task?.value
    site.inboundLagMs.withLockedValue { $0 = nil }
  }

  /// - Parameter measure: how far this region is behind each other region, in milliseconds.
  package func recordInboundLag(_ measure: @escaping @Sendable (NamespaceName) -> [String: Int64]) {
    site.inboundLagMs.withLockedValue { $0 = measure }
  }

  // MARK: Administration

  /// Stores the policy if every broker can use it. The series continues unless the policy specifies another place.
  package func enable(_ wanted: BackupPolicy, in namespace: NamespaceName) async throws {
    try wanted.check()
    let stored: NamespacePolicies = try await policies.policies(for: namespace)
    let fresh: String = SeriesRegistry.newSeries()
    func replacing(_ present: BackupPolicy?) -> BackupPolicy {
      var policy: BackupPolicy = wanted
      policy.series = present.flatMap { $0.to.isSamePlace(as: wanted.to) ? $0.series : nil } ?? fresh
      return policy
    }
    do {
      if let refusal = site.residencyRefusal(of: wanted, stored, in: namespace) { throw BackupError(.invalid, refusal) }
      try await requireEarlierKey(for: replacing(stored.backup), in: namespace)
      try await BackupProbe(site: site).check(replacing(stored.backup))
    } catch {
      throw PolicyError(.preconditionFailed, "Cannot back up \(namespace) to \(wanted.to): \(error)")
    }
    try await policies.updateNamespace(namespace) { $0.backup = replacing($0.backup) }
    try await site.registry.align(namespace)
    if stored.backup != nil { Task(on: site.loop) { await self.requestRound(of: namespace) } }
  }

  /// Deletes nothing in the store.
  package func disable(_ namespace: NamespaceName) async throws {
    try await site.registry.changePolicy(of: namespace) { $0 = nil }
    try await removeRecords(of: namespace)
  }

  /// Returns when the leader has run a round, or has not managed to within some seconds.
  package func requestRound(of namespace: NamespaceName) async {
    await BackupSite.requestRound(of: namespace, from: site.broker)
  }

  /// Records the damage that a verification has found.
  package func note(_ damage: FoundDamage, in namespace: NamespaceName) async throws -> FoundDamage.Answer {
    var startsBase: Bool = false
    do {
      try await site.registry.update(namespace, series: damage.series) { startsBase = $0.note(damage) }
    } catch is SeriesRegistry.Superseded {
      throw PolicyError(.conflict, "Region \(policies.localCluster) is not writing that series of \(namespace)")
    }
    if startsBase { await requestRound(of: namespace) }
    return FoundDamage.Answer(startsBase: startsBase)
  }

  /// Throws `notFound` unless the namespace has a backup policy.
  package func status(of namespace: NamespaceName) async throws -> BackupStatus {
    guard let stored = try await site.registry.storedPolicies(of: namespace) else {
      throw SeriesRegistry.missing(namespace)
    }
    guard let policy = stored.backup, let record = try await site.registry.align(namespace) else {
      throw PolicyError(
        .notFound,
        "Namespace \(namespace) has no backup in region \(policies.localCluster): see `meridian backup enable`")
    }
    return record.status(of: namespace, policy, intervalMs: site.settings.intervalMs, nowMs: WallClock.nowMs())
  }

  package func statuses() async -> [BackupStatus] {
    let namespaces: [NamespaceName] = running.withLockedValue { $0.keys.sorted() }
    guard !namespaces.isEmpty else { return [] }
    // Lag reports must not wait for the metadata store. The last records then show a growing age.
    let records: [String: SeriesRecord]? = try? await withTimeout(.milliseconds(500), on: site.loop) { [site] in
      try await site.registry.all()
    }
    let nowMs: Int64 = WallClock.nowMs()
    return namespaces.compactMap { namespace in
      guard let policy = policies.backupPolicy(of: namespace) else { return nil }
      let record: SeriesRecord = running.withLockedValue { running in
        let last: SeriesRecord? = running[namespace]?.lastRecord.flatMap { $0.series == policy.series ? $0 : nil }
        let record: SeriesRecord = records?[policy.series] ?? last ?? SeriesRecord(series: policy.series, nowMs: nowMs)
        running[namespace]?.lastRecord = record
        return record
      }
      return record.status(of: namespace, policy, intervalMs: site.settings.intervalMs, nowMs: nowMs)
    }
  }

  package func answer(_ call: String) async throws -> String {
    var answer = BackupAnswer()
    switch try PolicyJSON.decode(BackupCall.self, from: Array(call.utf8), what: "backup request") {
    case .capture(let order, let recorded): answer = await agent.capture(order, recorded: recorded)
    case .commit(let namespace, let ticket): agent.commit(namespace, ticket: ticket)
    case .probe(let policy, let pack): answer = await BackupProbe(site: site).read(pack, under: policy)
    case .round(let namespace): try await runRound(of: namespace)
    }
    return String(decoding: try PolicyJSON.encode(answer), as: UTF8.self)
  }

  private func runRound(of namespace: NamespaceName) async throws {
    guard let backup = running.withLockedValue({ $0[namespace]?.backup }) else {
      throw BrokerError.notReady("The broker is not backing up \(namespace)")
    }
    await backup.demandRound(waitingAtMost: Self.longestWait)
  }

  /// A series whose objects need two key files could be restored with neither.
  private func requireEarlierKey(for policy: BackupPolicy, in namespace: NamespaceName) async throws {
    guard let record = try await site.registry.align(namespace), record.series == policy.series, let head = record.head
    else { return }
    let store: SeriesStore = try await site.open(policy)
    do {
      _ = try await site.request(to: policy.to.url, within: .seconds(10)) { try await store.manifest(head) }
    } catch let error as BackupError {
      guard error.kind == .wrongKey else { return }
      throw BackupError(.wrongKey, "\(error); keep the earlier keys in the file, or disable the backup first")
    }
  }

  // MARK: Following the policies

  private func follow(_ namespace: NamespaceName) {
    running.withLockedValue { $0[namespace]?.backup }?.policiesChanged()
    let isRunning: Bool = running.withLockedValue { $0[namespace] != nil }
    guard isRunning != (policies.backupPolicy(of: namespace) != nil) else { return }
    guard isRunning else {
      let backup = NamespaceBackup(namespace, at: site)
      let task: Task<Void, Never> = Task(on: site.loop) { await backup.run() }
      return running.withLockedValue { $0[namespace] = Running(backup: backup, task: task) }
    }
    end(namespace)
    Task(on: site.loop) { [self] in
      await site.broker.logger.attempt("remove the backup records of \(namespace)") {
        try await removeRecords(of: namespace)
      }
    }
  }

  private func end(_ namespace: NamespaceName) {
    running.withLockedValue { $0.removeValue(forKey: namespace) }?.task.cancel()
    agent.forget(namespace)
  }

  private func removeRecords(of namespace: NamespaceName) async throws {
    while true {
      let notes: [DeletionNote] = try await site.capture.deletions(in: namespace)
      guard try await site.registry.align(namespace) == nil, !notes.isEmpty else { return }
      try await site.capture.forget(notes)
    }
  }
}
