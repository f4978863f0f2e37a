import Catalog
import EventLoops
import MetadataStore
import Telemetry
import TopicLog
import Topics

/// Keeps the pages of the index of unloaded topics nearly current, in the background. Thread-safe.
///
/// A page is computed from the stored records, never from the index, so no load, deletion or move can race with it.
final class IdlePageWriter: Sendable {
  /// Every so many rounds, pages with few changes are written, and one page is checked for deleted topics.
  private static let slowRound: Int = 12
  /// The most pages with few changes that such a round writes, which bounds what they add to etcd's history.
  private static let sparePages: Int = 32

  private let context: BrokerContext
  private let directory: TopicDirectory
  private let idleTopics: IdleTopics
  private let replication: ReplicationAccess
  private let schedules: NIOLockedValueBox<[NamespaceName: IdlePageSchedule]> = NIOLockedValueBox([:])
  private let pageSize: Int
  /// The changes that a write is worth. A namespace with fewer unloaded topics needs no pages.
  private let threshold: Int

  init(context: BrokerContext, directory: TopicDirectory, idleTopics: IdleTopics, replication: ReplicationAccess) {
    (self.context, self.directory, self.idleTopics, self.replication) = (context, directory, idleTopics, replication)
    pageSize = context.configuration.idlePageSize
    threshold = max(1, pageSize / 24)
  }

  /// Notes that the records of a topic have changed.
  func note(_ name: TopicName) { schedule(name.namespace) { $0.note(name) } }

  /// Notes that a page lacks some topics.
  func note(_ count: Int, missingIn range: IdlePageRange) {
    if count > 0 { schedule(range.namespace) { $0.note(count, after: range.after) } }
  }

  private func schedule<Value>(_ namespace: NamespaceName, _ change: (inout IdlePageSchedule) -> Value) -> Value {
    schedules.withLockedValue { change(&$0[namespace, default: IdlePageSchedule(threshold: threshold)]) }
  }

  /// Runs until it is cancelled.
  func keepWriting(policyRevision: () -> UInt64) async {
    var (round, swept): (Int, String?) = (0, nil)
    var (revision, digests): (UInt64?, [NamespaceName: UInt64]) = (nil, [:])
    while true {
      await pauseUnlessCancelled(for: context.configuration.idlePageInterval)
      guard !Task.isCancelled else { return }
      guard idleTopics.hasSearched else { continue }
      round += 1
      let large: Set<NamespaceName> = Set(idleTopics.totals.filter { $0.value.topics >= threshold }.keys)
      let now: UInt64 = policyRevision()
      for name in large where revision != now || digests[name] == nil {
        guard let digest: UInt64 = basis(of: name)?.digest else { continue }
        if digests.updateValue(digest, forKey: name) ?? digest != digest { schedule(name) { $0.noteAll() } }
      }
      (revision, digests) = (now, digests.filter { context.policies.cachedPolicies(for: $0.key) != nil })
      await writeDuePages(in: large, isSlowRound: round % Self.slowRound == 0)
      guard round % Self.slowRound == 0 else { continue }
      await context.logger.attempt("check a page of the topic index", level: .debug) {
        try await sweep(after: &swept)
      }
    }
  }

  private func writeDuePages(in large: Set<NamespaceName>, isSlowRound: Bool) async {
    let wanted: [NamespaceName] = schedules.withLockedValue { all in
      all = all.filter { !$0.value.isEmpty && large.contains($0.key) }
      return all.filter { isSlowRound || $0.value.isUrgent }.keys.sorted()
    }
    var spare: Int = isSlowRound ? Self.sparePages : 0
    for name in wanted where !Task.isCancelled && (spare > 0 || schedule(name, { $0.isUrgent })) {
      var due: ArraySlice<IdlePageRange> = []
      await context.logger.attempt("write the topic index of \(name)", level: .debug) {
        let keys: [String] = try await context.metadata.keys(prefix: IdlePageRange.prefix(of: name))
        due = schedule(name) { $0.takeDue(among: IdlePageRange.all(in: name, keys: keys), spare: &spare) }[...]
        while let range: IdlePageRange = due.first {
          try await refresh(range)
          due.removeFirst()
        }
      }
      for range in due { note(threshold, missingIn: range) }
    }
  }

  /// Visits the next page of the region. Earlier releases delete namespaces without their pages, and so can a late write
  /// leave one.
  private func sweep(after last: inout String?) async throws {
    let keys: [String] = try await context.metadata.keys(prefix: IdlePageRange.root, after: last, limit: 2)
    last = keys.first
    guard let key: String = keys.first else { return }
    let parts: [Substring] = key.dropFirst(IdlePageRange.root.count).split(separator: "/")
    // A key that names no namespace is not a page.
    guard parts.count == 3, let name = try? NamespaceName("\(parts[0])/\(parts[1])") else { return }
    let prefix: String = IdlePageRange.prefix(of: name)
    guard context.policies.cachedPolicies(for: name) != nil else {
      for key in try await context.metadata.keys(prefix: prefix) { try await context.metadata.delete(key) }
      return
    }
    let ranges: [IdlePageRange] = IdlePageRange.all(in: name, keys: keys.filter { $0.hasPrefix(prefix) })
    if let range: IdlePageRange = ranges.first(where: { $0.key == key }) { try await refresh(range) }
  }

  private func basis(of name: NamespaceName) -> IdlePageBasis? {
    context.idlePageBasis(of: name, replicates: replication.replicatorFactory != nil)
  }

  /// Writes a page if it has changed, splits it if it has grown, and removes it if its range is empty.
  private func refresh(_ whole: IdlePageRange) async throws {
    guard let basis: IdlePageBasis = basis(of: whole.namespace) else { return }
    var stored: [UInt8]? = try await context.metadata.get(whole.key)?.value
    let known: IdlePage? = stored.flatMap { IdlePage($0, basis: basis.digest) }
    var range: IdlePageRange = whole
    while true {
      let run: StoredLogRun = try await range.readTopics(pageSize: pageSize, from: context.metadata)
      var page: IdlePage = IdlePage(basis: basis.digest)
      for (index, log) in run.logs.enumerated() {
        guard let fingerprint: UInt64 = log.fingerprint else { continue }
        page.entries[fingerprint] = known?.entries[fingerprint] ?? entry(for: log, of: run, in: range, basis)
        if index % 32 == 31 { await Task.yield() }
      }
      let encoded: [UInt8] = page.encoded
      guard context.policies.cachedPolicies(for: range.namespace) != nil else { return }
      if run.logs.isEmpty {
        if stored != nil { try await context.metadata.delete(range.key) }
      } else if encoded != stored {
        try await context.metadata.put(range.key, encoded)
      }
      // Leaves the store to the clients when all pages are due.
      try await pause(for: .milliseconds(10))
      guard let cut: String = run.cut else { return }
      (range.after, stored) = (cut, nil)
    }
  }

  /// Nil for a topic that has to be examined after a restart.
  private func entry(for log: StoredLogRun.Log, of run: StoredLogRun, in range: IdlePageRange, _ basis: IdlePageBasis)
    -> IdlePage.Entry?
  {
    guard let name: TopicName = range.topic(of: log), !directory.isPresent(name),
      context.policies.cachedTopicPolicies(for: name) == nil,
      // The examination reports damaged records.
      let stored: StoredLog = try? run.stored(log), !stored.needsOpening
    else { return nil }
    let topic: IdleTopic = IdleTopic(stored, idleSinceMs: 0)
    guard let replicas = replication.replicatorFactory == nil ? [:] : topic.settledReplicas(basis.policies) else {
      return nil
    }
    var record: IdleTopics.Record = IdleTopics.Record(name, topic, basis.policies)
    record.profile.settle(topic, with: replicas, basis.policies)
    guard let summary: IdleSummary = record.summary, record.unservedCursors.isEmpty, record.inboundGaps?.isEmpty == true
    else { return nil }
    return IdlePage.Entry(
      profile: record.profile, summary: summary.packed,
      isEverDue: topic.isEverDue(basis.policies, context.configuration, nowMs: WallClock.nowMs()))
  }
}
