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
    let tasks: [Task<Void, Never>] = [
      reports,
      asLeader("delete offloaded ledgers", first: interval, every: interval, on: group) { try await collect() },
      asLeader("check offload credentials", first: interval, every: interval, on: group) { try await rememberKeys() },
      // A broker that restarts often must sweep too.
      asLeader("sweep tiered storage", first: min(sweepInterval, .seconds(600)), every: sweepInterval, on: group) {
        try await sweep()
      },
    ]
    parts.add("tiered storage maintenance") { for task in tasks { task.cancel() } }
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
  private func rememberKeys() async throws {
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
      for target in current {
        await logger.attempt("verify the new offload credentials of \(record.namespace)") {
          try await storage.rememberKey(of: target, in: NamespaceName(record.namespace))
        }
      }
    }
  }

  /// Forgets the places of deleted namespaces, with their credentials, once nothing is left to delete there. Then it
  /// retries the deletion of released copies.
  private func collect() async throws {
    let garbage: OffloadGarbage = OffloadGarbage(metadata: metadata, archives: storage)
    for record in try await storage.registry.all() where try await isDeleted(record.namespace) {
      if try await garbage.hasCopies(ofLogsStartingWith: "\(record.namespace)/") { continue }
      if try await isDeleted(record.namespace) { try await storage.registry.remove(record) }
    }
    try await garbage.collect()
  }

  private func isDeleted(_ namespace: String) async throws -> Bool {
    let name: NamespaceName = try NamespaceName(namespace)
    guard broker.policies.cachedPolicies(for: name) == nil else { return false }
    return try await broker.policies.read(.namespace(name), NamespacePolicies.self) == nil
  }

  /// Sweeps each place once, with the first credentials that work.
  private func sweep() async throws {
    var swept: Set<String> = []
    for record in try await storage.registry.all() where !swept.contains(record.place) {
      do {
        let report: SweepReport = try await storage.archive(record).sweep(metadata: metadata)
        swept.insert(record.place)
        storage.counts.withLockedValue { $0.orphans += report.deletedObjects + report.abortedUploads }
        guard report != SweepReport() else { continue }
        logger.notice(
          "swept tiered storage",
          metadata: [
            "store": "\(record.place)", "deletedObjects": "\(report.deletedObjects)",
            "abortedUploads": "\(report.abortedUploads)", "keptUnreferenced": "\(report.unexplained)",
            "examples": "\(report.unexplainedKeys)",
          ])
      } catch {
        guard !Task.isCancelled else { return }
        storage.counts.withLockedValue { $0.failures["sweep", default: 0] += 1 }
        logger.warning("failed to sweep tiered storage", metadata: ["store": "\(record.place)", "error": "\(error)"])
      }
    }
  }
}
