import Access
import AdminClient
import Catalog
import EventLoops
import LogModel
import MeshOperations

package enum RestoreProgress: Sendable {
  case creating
  /// The bytes that were copied or found unnecessary, of about ``RestorePlan/bytes``.
  case copying(bytes: Int64)
  case awaitingSpace
  case comparing(done: Int, of: Int)
  case replicating(String)
}

package struct RestoreResult: Sendable {
  package let atMs: Int64
  package let topics: Int
  /// Whether the region continues alone, so that no other one has the messages yet.
  package let isAlone: Bool
  package fileprivate(set) var entries: Int64 = 0
  package fileprivate(set) var messages: Int64 = 0
  package fileprivate(set) var bytes: Int64 = 0
}

/// Restores a namespace or some of its topics to a time. It reads the bucket itself, so the region needs no key.
package struct RestoreOperation: MeshOperation {
  /// How long a request is repeated while the region is unavailable.
  package var retryTime: TimeAmount = .seconds(120)
  private let request: RestoreRequest
  private let bucket: BackupBucket
  private let client: AdminClient
  private let loop: any EventLoop

  package init(_ request: RestoreRequest, from bucket: BackupBucket, to client: AdminClient, on loop: any EventLoop) {
    (self.request, self.bucket, self.client, self.loop) = (request, bucket, client, loop)
  }

  package func plan() async throws -> RestorePlan {
    var (series, choiceWarning): (SeriesReader, String?) = try await request.chooseSeries(in: bucket)
    let region = try await RestoreRegion(client, namespace: request.into ?? series.head.series.namespace)
    if request.series == nil, let order = region.unfinished, order.source == bucket.name,
      !order.id.hasPrefix(series.store.id)
    {
      // A failover has changed the default since the restore began.
      series = try await SeriesReader(bucket.series(String(order.id.prefix { $0 != " " })))
      choiceWarning = nil
    }
    try region.residency(of: series.head).requireAllowed(
      in: region.namespace, ignoresAllowedClusters: request.ignoresAllowedClusters)
    guard !request.withGrants || region.existing == nil else {
      throw BackupError(.invalid, "--with-grants needs a new namespace, but \(region.namespace) already exists")
    }
    let timeMs: Int64? = request.atMs ?? region.unfinished?.atMs
    let endMs: Int64? = timeMs == region.unfinished?.atMs ? region.unfinished?.deletionEndMs : nil
    var plan: RestorePlan = try await planBeforeDeletion(series, at: timeMs, through: endMs, in: region)
    if request.atMs == nil, request.series == nil, region.unfinished == nil,
      plan.atMs < series.coverage.windows.last?.throughMs ?? .min
    {
      // Another region may have been active before the deletion. If none was, the plan says what this series may lack.
      var earlier: RestoreRequest = request
      earlier.atMs = plan.atMs
      if let active = try? await earlier.chooseSeries(in: bucket).series, active.store.id != series.store.id {
        try region.residency(of: active.head).requireAllowed(
          in: region.namespace, ignoresAllowedClusters: request.ignoresAllowedClusters)
        plan = try await planBeforeDeletion(active, at: nil, through: nil, in: region)
        (series, choiceWarning) = (active, nil)
      }
    }
    let warnings: [String?] = request.atMs == nil ? [choiceWarning, try await series.laterPacksWarning()] : []
    try await RestoreTarget(client, namespace: region.namespace).check(plan.order)
    plan.storeWarnings = warnings.compactMap { $0 }
    plan.inbound = try await InboundHistory.read(series, around: plan.atMs)
    plan.outlook = try await RestoreTarget(client, namespace: region.namespace).outlook(asksPeers: true)
    return plan
  }

  package func run(_ plan: RestorePlan, progress: @escaping @Sendable (RestoreProgress) -> Void) async throws
    -> RestoreResult
  {
    let target = RestoreTarget(client, namespace: plan.namespace, retryTime: retryTime)
    progress(.creating)
    try await target.begin(plan.order, policies: plan.namespacePolicies)
    let writer = RestoreWriter(target, order: plan.order, on: loop)
    writer.onWait = progress
    try await writer.create(plan.topics)
    let copied: [SavedTopicID: LogNumbering] = try await copy(plan, with: writer, progress)
    try await finish(plan, copied, with: writer, progress)
    let isAlone: Bool = try await writer.open()
    return copied.values.reduce(into: RestoreResult(atMs: plan.atMs, topics: plan.topics.count, isAlone: isAlone)) {
      ($0.entries, $0.messages, $0.bytes) = ($0.entries + $1.entries, $0.messages + $1.messages, $0.bytes + $1.bytes)
    }
  }

  /// Without a requested time, it goes back to when the topic or namespace last existed, and restores its logs to their ends.
  private func planBeforeDeletion(
    _ series: SeriesReader, at timeMs: Int64?, through endMs: Int64?, in region: RestoreRegion
  ) async throws
    -> RestorePlan
  {
    do { return try await plan(series, at: timeMs, through: endMs, in: region) } catch {
      guard request.atMs == nil, let deleted = error as? DeletedSubject, deleted.isEverything,
        let earlierMs = deleted.restoreAtMs, earlierMs < timeMs ?? .max
      else { throw error }
      return try await planBeforeDeletion(series, at: earlierMs, through: deleted.endMs, in: region)
    }
  }

  private func plan(_ series: SeriesReader, at timeMs: Int64?, through endMs: Int64?, in region: RestoreRegion)
    async throws -> RestorePlan
  {
    var wanted: CutScope = try scope(of: series, at: timeMs, in: region)
    if let endMs, let window: BackupWindow = series.coverage.window(of: wanted.base) {
      wanted.deletionEndMs = max(wanted.atMs, min(endMs, window.throughMs))
    }
    var reader = CutReader(series: series, scope: wanted, loop: loop)
    if request.skipsDamaged { reader.damage = SkippedDamage(in: series, scope: reader.scope) }
    let cut: RestoreCut = try await reader.decide()
    if reader.damage?.losses.isEmpty != false { try await requireNoEarlierDeletion(in: cut, of: series, wanted) }
    return try RestorePlan(request, of: cut, from: reader, to: region)
  }

  /// Throws if a requested topic was deleted before the base began, which a cut cannot know.
  private func requireNoEarlierDeletion(in cut: RestoreCut, of series: SeriesReader, _ scope: CutScope) async throws {
    guard !scope.topics.isEmpty, cut.survey.deletedAtMs == nil else { return }
    let saved: [TopicName] = try cut.topics().map(\.name)
    let unknown: Set<TopicName> = scope.topics.subtracting(saved).subtracting(cut.survey.deletions.latest.keys)
    guard !unknown.isEmpty else { return }
    var seen: Set<SavedTopicID> = []
    var times = DeletionTimes()
    try await series.forEachManifest(
      from: series.firstNumber, through: scope.base.firstManifest - 1, onDamage: { _, _ in }
    ) { manifest in
      for deletion in manifest.deletions.sorted(by: { $0.atMs < $1.atMs }) {
        guard let topic: SavedTopicID = deletion.topic, unknown.contains(topic.name.partitionedTopic),
          seen.insert(topic).inserted
        else { continue }
        times.add(topic.name, atMs: deletion.atMs)
      }
      return true
    }
    guard let first = times.latest.min(by: { $0.value < $1.value }) else { return }
    throw DeletedSubject(
      subject: "topic \(first.key)", atMs: first.value, restoreAtMs: series.coverage.lastTime(before: first.value),
      endMs: times.endMs, isEverything: scope.topics.count == 1)
  }

  private func scope(of series: SeriesReader, at timeMs: Int64?, in region: RestoreRegion) throws -> CutScope {
    let identity: SeriesIdentity = series.head.series
    let endMs: Int64? = request.isPartial ? series.head.writtenAtMs : series.coverage.windows.last?.throughMs
    guard let atMs: Int64 = timeMs ?? endMs else {
      throw BackupError(.invalid, "series \(identity.id) has no window yet: its first base is not complete")
    }
    return try CutScope(
      source: OriginKey(region: identity.region, incarnation: identity.incarnation),
      base: request.chooseBase(for: atMs, in: series.coverage), atMs: atMs, targetRegion: region.name,
      sinceMs: request.sinceMs, topics: request.topicNames(in: identity.namespace), order: region.compactionOrder)
  }

  private func copy(_ plan: RestorePlan, with writer: RestoreWriter, _ progress: (RestoreProgress) -> Void) async throws
    -> [SavedTopicID: LogNumbering]
  {
    let (cut, scope): (RestoreCut, CutScope) = (plan.cut, plan.reader.scope)
    var logs: [SavedTopicID: LogNumbering] = cut.logs.mapValues { LogNumbering($0, source: scope.source) }
    var bytes: Int64 = 0
    func isNeeded(_ run: SavedRun) -> Bool {
      if cut.logs[run.topic]?.isBeforeStart(run) == true { bytes += Int64(run.bytes) }
      return cut.needs(run)
    }
    try await plan.reader.forEachRun(from: scope.base.firstManifest, where: isNeeded) { run, entries in
      let restored: LogEntries = try cut.restored(entries, of: run)
      let log: RestoreWriter.Log = try writer.log(run.topic.name.moved(to: plan.namespace))
      for entry in logs[run.topic]?.add(restored) ?? [] { try await writer.append(entry.payload, to: log) }
      bytes += Int64(run.bytes)
      progress(.copying(bytes: bytes))
    }
    return logs
  }

  private func finish(
    _ plan: RestorePlan, _ copied: [SavedTopicID: LogNumbering], with writer: RestoreWriter,
    _ progress: (RestoreProgress) -> Void
  ) async throws {
    let ids: [TopicName: SavedTopicID] = try Dictionary(
      uniqueKeysWithValues: copied.keys.map { (try $0.name.moved(to: plan.namespace), $0) })
    let names: [TopicName] = plan.topics.flatMap(\.logs)
    for (done, name) in names.enumerated() {
      progress(.comparing(done: done, of: names.count))
      let survey: LogSurvey? = ids[name].flatMap { plan.cut.logs[$0]?.survey }
      try await writer.finish(
        writer.log(name), subscriptions: ids[name].flatMap { copied[$0]?.subscriptions } ?? [],
        isCompacted: survey?.isCompacted == true, isTerminated: survey?.isTerminated == true)
    }
  }
}
