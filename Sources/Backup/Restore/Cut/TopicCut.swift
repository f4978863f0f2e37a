import Bytes
import Catalog

/// A topic or a partitioned topic as it was at the time of a cut.
struct TopicCut: Sendable {
  let name: TopicName
  /// 0 for a topic without partitions.
  let partitions: Int
  let properties: NameMap<String>
  let policies: TopicPolicies?
  let schemas: [SavedSchema]

  /// Nil if the name had no topic.
  fileprivate init?(_ name: TopicName, logs ids: [SavedTopicID], in cut: RestoreCut) throws {
    let logs: [LogCut] = ids.compactMap { cut.logs[$0] }
    let (atMs, used): (Int64, Set<Int64>) = (cut.survey.scope.atMs, logs.reduce([]) { $0.union($1.usedSchemas) })
    let own: SchemaSurvey = logs.reduce(into: SchemaSurvey()) { $0.formUnion($1.survey.schemas) }
    let createdAtMs: Int64? = logs.compactMap { $0.survey.state?.createdAtMs }.min()
    var (metadata, next, known) = cut.survey.catalog(
      of: name, having: own.schemas(at: atMs, used: used), createdAtMs: createdAtMs)
    let needed: Int = ids.compactMap(\.name.partition).max().map { $0 + 1 } ?? 0
    if needed > metadata?.partitions ?? 0, next?.partitions != nil { metadata = next }
    known.formUnion(own)
    schemas = known.schemas(at: atMs, used: used)
    let isWhole: Bool = ids.contains { $0.name.partition == nil }
    guard !isWhole || needed == 0 else {
      throw BackupError(.invalid, "the backup has \(name) both with and without partitions: restore another time")
    }
    (self.name, policies) = (name, metadata?.policies?.effective)
    partitions = isWhole ? 0 : max(needed, metadata?.partitions ?? 0)
    properties = metadata?.properties ?? [:]
    // A namespace's records are deleted after its logs.
    guard !ids.isEmpty || cut.survey.deletedAtMs == nil else { return nil }
    // A schema can be uploaded before its topic is used, and can outlive it.
    guard isWhole || partitions > 0 || !schemas.isEmpty && cut.survey.deletions.latest(of: name) == nil else {
      return nil
    }
  }
}

extension RestoreCut {
  /// By name. The cut must be decided.
  func topics() throws -> [TopicCut] {
    let ids: [TopicName: [SavedTopicID]] = Dictionary(grouping: logs.keys.sorted(), by: \.name.partitionedTopic)
    return try survey.catalogNames.filter { $0.partition == nil }.union(ids.keys).sorted().compactMap {
      try TopicCut($0, logs: ids[$0] ?? [], in: self)
    }
  }
}
