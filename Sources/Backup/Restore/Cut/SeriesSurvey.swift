import Catalog

/// Reads the manifests and indexes of a series, and keeps what applies at one time. Its size depends only on the topics.
struct SeriesSurvey: Sendable {
  private struct Record {
    var metadata: SavedMetadata
    let manifest: Int64
    /// The time of the first of the consecutive records that have these policies.
    var policiesSinceMs: Int64
  }

  let scope: CutScope
  private(set) var logs: [SavedTopicID: LogSurvey] = [:]
  private(set) var deletions: DeletionTimes = .init()
  /// A restore into the namespace that was unfinished at the time, so that its topics were incomplete.
  private(set) var unfinishedRestore: RestoreOrder?
  /// Of the namespace, if that was up to the time.
  private(set) var deletedAtMs: Int64?
  private(set) var policies: NamespacePolicies?
  /// About how many requests a pass that reads all entries makes to the store.
  private(set) var requests: Int = 0
  private(set) var hasTransactions: Bool = false
  private(set) var hasSpecialEntries: Bool = false
  /// The first manifest with which all topics are saved through the time.
  private var covering: Int64 = .max
  private var deleted: Set<SavedTopicID> = []
  private var earlier: [TopicName: Record] = [:]
  private var later: [TopicName: Record] = [:]
  /// The names that have changed since their earlier records.
  private var outdated: Set<TopicName> = []
  /// When a leader next read everything again. Changes before that may have been missed.
  private var laterScanMs: Int64?

  init(_ scope: CutScope) { self.scope = scope }

  mutating func add(_ manifest: Manifest) {
    if manifest.coverage.coveredThroughMs ?? .min >= scope.logsAtMs { covering = min(covering, manifest.number) }
    if isEarlier(manifest) { policies = manifest.policies ?? policies }
    requests += manifest.number <= scope.base.lastManifest ? 2 : 1
    let order: RestoreOrder? = manifest.policies?.restore
    if isEarlier(manifest) || order?.startedAtMs ?? .max <= scope.atMs { unfinishedRestore = order }
    for deletion in manifest.deletions.sorted(by: { $0.atMs < $1.atMs })
    where deletion.atMs <= scope.atMs || isPast(manifest) {
      guard let topic: SavedTopicID = deletion.topic else {
        deletedAtMs = min(deletedAtMs ?? .max, deletion.atMs)
        continue
      }
      if deleted.insert(topic).inserted, scope.includes(topic.name) { deletions.add(topic.name, atMs: deletion.atMs) }
    }
  }

  mutating func add(_ index: PackIndex, of manifest: Manifest) {
    let place = RoundPlace(
      manifest: manifest.number, isDuringBase: manifest.number <= scope.base.lastManifest,
      isPast: manifest.writtenAtMs <= scope.logsAtMs - LogSurvey.skewMs,
      isFuture: manifest.number > max(covering, scope.base.lastManifest))
    requests += index.runs.contains { $0.entries > 0 && scope.includes($0.topic.name) } ? 2 : 1
    let empty = LogSurvey(atMs: scope.logsAtMs)
    for state in index.states { logs[state.topic, default: empty].add(state, at: place) }
    for run in index.runs {
      logs[run.topic, default: empty].add(run, at: place)
      if run.hasTransactions { hasTransactions = true }
      if run.hasSpecialEntries { hasSpecialEntries = true }
    }
    for metadata in index.metadata where scope.includes(metadata.topic) {
      var record = Record(metadata: metadata, manifest: manifest.number, policiesSinceMs: metadata.atMs)
      if let last: Record = earlier[metadata.topic], last.metadata.policies == metadata.policies {
        record.policiesSinceMs = min(last.policiesSinceMs, metadata.atMs)
      }
      if metadata.atMs > scope.atMs, !isPast(manifest), !place.isDuringBase {
        later[metadata.topic] = later[metadata.topic] ?? record
        outdated.insert(metadata.topic)
      } else if earlier[metadata.topic]?.manifest ?? 0 <= manifest.number {
        earlier[metadata.topic] = record
      }
    }
    if let scanMs = index.metadataScanMs, scanMs <= scope.atMs {
      // What a scan has not found was removed while no leader was watching.
      earlier = earlier.filter { $0.value.metadata.atMs >= scanMs }
    } else if let scanMs = index.metadataScanMs {
      // A later scan has no record of a name that was removed while no leader was watching.
      outdated.formUnion(earlier.filter { $0.value.metadata.atMs < scanMs }.keys)
      laterScanMs = laterScanMs ?? scanMs
    }
  }

  /// The log that each name had at the time.
  /// - Parameter extended: logs that restored transactions need, even if they were created later.
  func existingLogs(extended: Set<SavedTopicID>) -> [TopicName: SavedTopicID] {
    func rank(_ id: SavedTopicID) -> (Int, Int64, Int64, Int64) {
      let log: LogSurvey? = logs[id]
      return (log?.wasCreated == true ? 1 : 0, log?.firstManifest ?? 0, log?.state?.createdAtMs ?? 0, id.id)
    }
    func latest(of ids: [SavedTopicID], by name: (SavedTopicID) -> TopicName) -> [TopicName: SavedTopicID] {
      Dictionary(ids.map { (name($0), $0) }) { rank($0) > rank($1) ? $0 : $1 }
    }
    let existing: [SavedTopicID] = logs.keys.filter {
      scope.includes($0.name) && !deleted.contains($0) && (logs[$0]?.wasCreated == true || extended.contains($0))
    }
    // A topic's successor proves its deletion, even if another broker's clock has dated that later.
    let newest: [TopicName: SavedTopicID] = latest(of: existing, by: \.name.partitionedTopic)
    return latest(of: existing, by: \.name).filter { name, id in
      extended.contains(id) || (name.partition == nil) == (newest[name.partitionedTopic]?.name.partition == nil)
    }
  }

  var catalogNames: Set<TopicName> { Set(earlier.keys) }

  /// Changes are dated late while no leader watches, so a record can describe a topic that has been deleted.
  /// - Parameter own: the schemas that the topic's logs have saved. A record that contradicts them is of another topic.
  /// - Parameter createdAtMs: of the topic's oldest log; nil if it has none.
  func catalog(of name: TopicName, having own: [SavedSchema], createdAtMs: Int64?) -> (
    metadata: SavedMetadata?, next: SavedMetadata?, schemas: SchemaSurvey
  ) {
    let numbered: [Int64: SavedSchema] = Dictionary(own.map { ($0.version, $0) }) { first, _ in first }
    func agrees(_ record: Record) -> Bool { record.metadata.schemas.allSatisfy { numbered[$0.version] ?? $0 == $0 } }
    var (record, schemas): (Record?, SchemaSurvey) = (earlier[name].flatMap { agrees($0) ? $0 : nil }, SchemaSurvey())
    if let next: Record = later[name], agrees(next) {
      schemas.add(next.metadata.schemas, of: next.manifest, isEarlier: false)
    }
    if let saved: SavedMetadata = record?.metadata, let deletionMs: Int64 = deletions.latest(of: name),
      !hasOutlived(deletionMs, saved, createdAtMs: createdAtMs)
    {
      // A record from the middle of a deletion still has old schemas, which the successor's logs never saw.
      let hasOldSchemas: Bool = saved.schemas.contains { $0.timestampMs <= deletionMs && numbered[$0.version] == nil }
      let precedesTopic: Bool = saved.atMs < (createdAtMs ?? .min)
      if saved.atMs < deletionMs && outdated.contains(name) || precedesTopic && hasOldSchemas { record = nil }
      // The policies are deleted last.
      if precedesTopic, outdated.contains(name), record?.policiesSinceMs ?? .max < deletionMs,
        later[name]?.metadata.policies != saved.policies
      {
        record?.metadata.policies = nil
      }
    }
    // A deletion removes the schemas before the topic.
    if let record, !record.metadata.schemas.isEmpty {
      schemas.add(record.metadata.schemas, of: record.manifest, isEarlier: true)
    }
    return (record?.metadata, later[name]?.metadata, schemas)
  }

  /// Whether only the next scan shows other policies, so that they may have changed before the time.
  func hasUndatedChange(of name: TopicName, from policies: TopicPolicies?) -> Bool {
    guard let laterScanMs, later[name]?.metadata.atMs ?? .max >= laterScanMs else { return false }
    let scanned: SavedMetadata? = later[name].flatMap { $0.metadata.atMs == laterScanMs ? $0.metadata : nil }
    return scanned?.policies?.effective ?? TopicPolicies() != policies ?? TopicPolicies()
  }

  /// Whether a deletion took only partitions, which leaves the topic's record.
  private func hasOutlived(_ deletionMs: Int64, _ saved: SavedMetadata, createdAtMs: Int64?) -> Bool {
    guard saved.partitions != nil, let createdAtMs else { return false }
    return createdAtMs < deletionMs - LogSurvey.skewMs || laterScanMs == nil && saved.atMs < deletionMs
  }

  private func isPast(_ manifest: Manifest) -> Bool { manifest.writtenAtMs <= scope.atMs - LogSurvey.skewMs }

  /// A manifest is written just after the time that it covers, and describes that time.
  private func isEarlier(_ manifest: Manifest) -> Bool {
    if manifest.writtenAtMs <= scope.atMs || manifest.number <= scope.base.lastManifest { return true }
    return manifest.coverage.coveredThroughMs == scope.atMs && manifest.writtenAtMs <= scope.atMs + LogSurvey.skewMs
  }
}

extension SavedRun {
  /// Whether a restore may have to leave out one of its messages.
  var hasSpecialEntries: Bool { hasChunks || hasLate || hasReplicateTo }
}
