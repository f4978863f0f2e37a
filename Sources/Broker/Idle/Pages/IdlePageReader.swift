import Catalog
import EventLoops
import MetadataStore
import Ownership
import TopicLog
import Topics

/// Fills the index of unloaded topics from its pages, for the topics whose records still match them. Thread-safe.
struct IdlePageReader: Sendable {
  /// Pages that are read at the same time.
  private static let width: Int = 4

  let context: BrokerContext
  let directory: TopicDirectory
  let idleTopics: IdleTopics
  let resolver: PolicyResolver
  let replication: ReplicationAccess
  let writer: IdlePageWriter
  /// Has a topic examined.
  let discover: @Sendable (TopicName) -> Void

  /// Puts this broker's topics of a namespace in the index. Returns false, and does nothing, if there are no pages.
  func list(_ namespace: NamespaceName, as listing: IdleTopics.Listing) async throws -> Bool {
    let keys: [String] = try await context.metadata.keys(prefix: IdlePageRange.prefix(of: namespace))
    guard !keys.isEmpty,
      let basis: IdlePageBasis = context.idlePageBasis(of: namespace, replicates: replication.replicatorFactory != nil)
    else { return false }
    idleTopics.beginRestoring(namespace)
    defer { idleTopics.endRestoring(namespace) }
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      for (index, range) in IdlePageRange.all(in: namespace, keys: keys).enumerated() {
        if index >= Self.width { try await tasks.next() }
        try Task.checkCancellation()
        tasks.addTask(executorPreference: context.group.next()) { try await read(range, basis, listing) }
      }
      try await tasks.waitForAll()
    }
    return true
  }

  private func read(_ whole: IdlePageRange, _ basis: IdlePageBasis, _ listing: IdleTopics.Listing) async throws {
    let page: IdlePage? = try await context.metadata.get(whole.key).flatMap { IdlePage($0.value, basis: basis.digest) }
    var range: IdlePageRange = whole
    while true {
      let run: StoredLogRun = try await range.readTopics(
        pageSize: context.configuration.idlePageSize, from: context.metadata)
      writer.note(restore(run, in: range, from: page, basis, listing), missingIn: whole)
      guard let cut: String = run.cut else { return }
      try Task.checkCancellation()
      range.after = cut
    }
  }

  /// Returns the number of this broker's topics that the page lacks.
  private func restore(
    _ run: StoredLogRun, in range: IdlePageRange, from page: IdlePage?, _ basis: IdlePageBasis,
    _ listing: IdleTopics.Listing
  ) -> Int {
    let (revision, nowMs): (UInt64, Int64) = (resolver.policyRevision, WallClock.nowMs())
    // The topics whose lag is unknown are examined first.
    let dueMs: Int64 = nowMs + 2 * context.configuration.idlePageInterval.milliseconds
    var found: [(name: TopicName, record: IdleTopics.Record)] = []
    var missing: Int = 0
    for log in run.logs {
      guard let name: TopicName = range.topic(of: log), context.owns(name) else { continue }
      if let entry: IdlePage.Entry = log.fingerprint.flatMap({ page?.entries[$0] }), !directory.isPresent(name),
        context.policies.cachedTopicPolicies(for: name) == nil, var summary = IdleSummary(packed: entry.summary)
      {
        summary.idleSinceMs = nowMs
        found.append(
          (name, IdleTopics.Record(profile: entry.profile, summary: summary, dueMs: entry.isEverDue ? dueMs : nil)))
      } else if !directory.isLoaded(name) {
        discover(name)
        missing += 1
      }
    }
    // After a move or a restore of the store, the records may have changed since they were read.
    var added: [TopicName] = isCurrent(listing, range.namespace) ? idleTopics.restore(found, under: basis.rules) : []
    if !isCurrent(listing, range.namespace) || resolver.policyRevision != revision {
      for name in exchange(&added, with: []) { idleTopics.forget(name) }
    }
    let account: (any UnloadedReplicaAccount)? = replication.replicatorFactory as? any UnloadedReplicaAccount
    for name in added { account?.topicSettled(name) }
    if added.count < found.count {
      for (name, _) in found where !directory.isLoaded(name) { discover(name) }
    }
    if missing > 0 { idleTopics.changes.signal() }
    return missing
  }

  private func isCurrent(_ listing: IdleTopics.Listing, _ namespace: NamespaceName) -> Bool {
    listing
      == IdleTopics.Listing(
        holding: context.ownership?.holding(of: namespace), restorations: context.metadata.restorations)
  }
}
