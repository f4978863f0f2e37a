import Broker
import Catalog
import EventLoops
import MetadataStore
import Offload
import Ownership
import Telemetry
import TopicLog
import Topics

/// The periodic work on tiered storage. Every broker reports ineffective policies; only the leader deletes.
/// Its rounds read only metadata, and leave all requests to stores to ``StoreJobs``.
struct OffloadUpkeep: Sendable {
  let storage: TieredStorage
  let broker: Broker
  let metadata: any MetadataStore
  let sweepInterval: Duration
  let logger: Logger

  func start(in parts: Assembly, on group: any EventLoopGroup) {
    let interval: Duration = max(.seconds(1), min(.seconds(60), broker.configuration.retentionCheckInterval))
    let reports: Task<Void, Never> = Task(on: group.next()) {
      var reported: Set<String> = []
      while !Task.isCancelled {
        await logger.attempt("check offload policies", level: .debug) { reported = try await report(after: reported) }
        await pauseUnlessCancelled(for: interval)
      }
    }
    let deletions: StoreJobs = StoreJobs(timeLimit: .minutes(10), on: group)
    let checks: StoreJobs = StoreJobs(timeLimit: .minutes(1), on: group)
    let sweeps: StoreJobs = StoreJobs(timeLimit: .hours(1), on: group)
    let tasks: [Task<Void, Never>] = [
      reports,
      asLeader("delete offloaded ledgers", first: interval, every: interval, on: group) {
        try await forgetDeletedNamespaces(cancelling: sweeps)
        try await collect(in: deletions)
      },
      asLeader("check offload credentials", first: interval, every: interval, on: group) {
        try await rememberKeys(in: checks)
      },
      // A broker that restarts often must sweep too.
      asLeader("sweep tiered storage", first: min(sweepInterval, .seconds(600)), every: sweepInterval, on: group) {
        try await sweep(in: sweeps)
      },
    ]
    parts.add("tiered storage maintenance") {
      for task in tasks { task.cancel() }
      for jobs in [deletions, checks, sweeps] { jobs.stop() }
    }
  }

  private func asLeader(
    _ what: String, first: Duration, every interval: Duration, on group: any EventLoopGroup,
    _ body: @escaping @Sendable () async throws -> Void
  ) -> Task<Void, Never> {
    Task(on: group.next()) {
      await pauseUnlessCancelled(for: first)
      while !Task.isCancelled {
        if broker.ownership?.isLeader != false { await logger.attempt(what) { try await body() } }
        await pauseUnlessCancelled(for: interval)
      }
    }
  }

  /// Logs each problem once, and returns all that remain.
  private func report(after reported: Set<String>) async throws -> Set<String> {
    var problems: Set<String> = []
    for (owner, namespace, policy) in broker.policies.requestedOffloadPolicies(broker: storage.defaults) {
      guard let problem = try await storage.problem(with: policy, in: namespace) else { continue }
      problems.insert("\(owner) \(problem)")
      guard !reported.contains("\(owner) \(problem)") else { continue }
      logger.warning(
        "offload policy has no effect; data stays on the bookies",
        metadata: ["policy": "\(owner)", "reason": "\(problem)"])
    }
    storage.counts.withLockedValue { $0.ineffectivePolicies = problems.count }
    return problems
  }

  /// Replaces remembered keys that no policy has any more. The admin API does so at once, but not for a policy that
  /// inherits its key, comes from another region, or was set while the store was unavailable.
  private func rememberKeys(in jobs: StoreJobs) async throws {
    var targets: [String: Set<OffloadPolicy.Target>] = [:]
    for (_, namespace, policy) in broker.policies.requestedOffloadPolicies(broker: storage.defaults) {
      // An incomplete policy is reported elsewhere.
      guard let target = try? policy.target() else { continue }
      targets["\(namespace) \(target.place.identifier)", default: []].insert(target)
    }
    guard !targets.isEmpty else { return }
    for record in try await storage.registry.all() {
      let current: Set<OffloadPolicy.Target> = targets["\(record.namespace) \(record.place)"] ?? []
      guard !current.contains(where: { $0.key == record.key }) else { continue }
      guard !current.isEmpty else { continue }
      let owner: SlotOwner = SlotOwner(path: record.namespace, store: record.place)
      jobs.start(
        for: owner,
        work: {
          for target in current {
            await logger.attempt("verify the new offload credentials of \(record.namespace)") {
              try await storage.rememberKey(of: target, in: NamespaceName(record.namespace))
            }
          }
        },
        onFailure: { warn("failed to verify new offload credentials", owner, $0) })
    }
  }

  /// Forgets the places of deleted namespaces, with their credentials, once nothing is left to delete there.
  private func forgetDeletedNamespaces(cancelling sweeps: StoreJobs) async throws {
    let garbage: OffloadGarbage = OffloadGarbage(metadata: metadata, archives: storage)
    let records: [OffloadPlaceRegistry.Record] = try await storage.registry.all()
    sweeps.keep(stores: Set(records.map(\.place)))
    for record in records where try await isDeleted(record.namespace) {
      if try await garbage.hasCopies(ofLogsStartingWith: "\(record.namespace)/") { continue }
      if try await isDeleted(record.namespace) { try await storage.registry.remove(record) }
    }
  }

  /// Retries the deletion of released copies.
  private func collect(in jobs: StoreJobs) async throws {
    let garbage: OffloadGarbage = OffloadGarbage(metadata: metadata, archives: storage)
    for batch in try await garbage.dueBatches() {
      jobs.start(
        for: batch.owner, work: { try await garbage.collect(batch) },
        onFailure: { warn("failed to delete offloaded ledgers", batch.owner, $0) })
    }
  }

  private func warn(_ message: String, _ owner: SlotOwner, _ error: any Error) {
    logger.warning(
      message, metadata: ["namespace": "\(owner.namespace)", "store": "\(owner.store)", "error": "\(error)"])
  }

  private func isDeleted(_ namespace: String) async throws -> Bool {
    let name: NamespaceName = try NamespaceName(namespace)
    guard broker.policies.cachedPolicies(for: name) == nil else { return false }
    return try await broker.policies.read(.namespace(name), NamespacePolicies.self) == nil
  }

  private func sweep(in jobs: StoreJobs) async throws {
    let all: [OffloadPlaceRegistry.Record] = try await storage.registry.all()
    let places: [String: [OffloadPlaceRegistry.Record]] = Dictionary(grouping: all, by: \.place)
    for (place, records) in places {
      let users: [SlotOwner] = records.map { SlotOwner(path: $0.namespace, store: place) }
      guard let first: SlotOwner = users.first else { continue }
      // A place that several tenants use must not wait for the share of one of them.
      let isShared: Bool = users.contains { $0.tenant != first.tenant }
      jobs.start(
        for: isShared ? SlotOwner(path: "", store: place) : first, work: { try await sweep(place, with: records) },
        onFailure: { sweepFailed(place, $0) })
    }
  }

  /// Sweeps a place with the first credentials that work.
  private func sweep(_ place: String, with records: [OffloadPlaceRegistry.Record]) async throws {
    var tried: Set<OffloadPolicy.Key?> = []
    for record in records where tried.insert(record.key).inserted {
      do {
        let report: SweepReport = try await storage.archive(record)
          .sweep(metadata: metadata, intervalMs: sweepInterval.milliseconds)
        storage.counts.withLockedValue { $0.orphans += report.deletedObjects + report.abortedUploads }
        guard report != SweepReport() else { return }
        logger.notice(
          "swept tiered storage",
          metadata: [
            "store": "\(place)", "deletedObjects": "\(report.deletedObjects)",
            "abortedUploads": "\(report.abortedUploads)", "keptUnreferenced": "\(report.unexplained)",
            "examples": "\(report.unexplainedKeys)",
          ])
        return
      } catch {
        try Task.checkCancellation()
        sweepFailed(place, error)
      }
    }
  }

  private func sweepFailed(_ place: String, _ error: any Error) {
    storage.counts.withLockedValue { $0.failures["sweep", default: 0] += 1 }
    logger.warning("failed to sweep tiered storage", metadata: ["store": "\(place)", "error": "\(error)"])
  }
}
