import Catalog
import MeshHealth
import MeshOperations

/// What a restore will create, and what it will lack.
package struct RestorePlan: OperationPlan {
  package let series: SeriesIdentity
  /// Whether the backup may lack messages of that time.
  package let isPartial: Bool
  let reader: CutReader
  let cut: RestoreCut
  let order: RestoreOrder
  let topics: [RestoredTopic]
  let namespacePolicies: NamespacePolicies?
  var storeWarning: String?
  private let target: RestoreRegion
  private let saved: [TopicCut]
  /// The topics that were themselves being restored at that time.
  private let unfinished: [TopicName]
  private let policies: RestoredPolicies

  /// Throws if the backup lacks something that was asked for.
  init(_ request: RestoreRequest, of cut: RestoreCut, from reader: CutReader, to target: RestoreRegion) throws {
    let (scope, isNew): (CutScope, Bool) = (reader.scope, target.existing == nil)
    let policies = RestoredPolicies(
      saved: cut.survey.policies ?? NamespacePolicies(), sourceRegion: scope.source.region, targetRegion: target.name,
      withGrants: request.withGrants, overridesAgeQuota: target.hasAgeQuota)
    (self.reader, self.cut, self.target, self.policies) = (reader, cut, target, policies)
    (series, saved) = (reader.series.head.series, try cut.topics())
    unfinished = saved.map(\.name).filter { cut.survey.unfinishedRestore?.holds($0) == true }
    isPartial =
      reader.series.coverage.base(for: scope.atMs) == nil || !unfinished.isEmpty
      || cut.logs.values.contains { $0.survey.gap != nil }
    topics = try saved.map {
      try RestoredTopic(
        $0.name.moved(to: target.namespace), partitions: $0.partitions, properties: $0.properties,
        policies: policies.forTopic($0.policies, in: target.existing),
        schemas: ($0.schemas.filter { $0.aliasOf == nil } + $0.schemas.filter { $0.aliasOf != nil }).map {
          try $0.record()
        })
    }
    let denied: [String] = target.residency(of: reader.series.head).denied
    namespacePolicies = isNew ? try policies.forNamespace(target.namespace, denied: denied) : nil
    let options: [String] = [series.id, "\(scope.sinceMs ?? -1)", "\(request.withGrants)"]
    order = RestoreOrder(
      id: (options + scope.topics.sorted().map(\.encodedLocalName)).joined(separator: " "),
      source: reader.series.store.bucket.name, atMs: scope.atMs, topics: isNew ? nil : topics.map(\.name))
    try requireComplete(for: request)
  }

  package var region: String { target.name }
  package var namespace: NamespaceName { target.namespace }
  package var atMs: Int64 { order.atMs }
  package var omitsMessages: Bool { cut.logs.values.contains { $0.restrictedEntries > 0 } }
  package var isResumed: Bool { target.unfinished != nil }
  /// An upper estimate, which includes the entries that were trimmed since the base.
  package var bytes: Int64 { cut.logs.values.reduce(0) { $0 + $1.survey.bytes } }

  package var steps: [String] {
    let subscriptions: Int = cut.logs.values.reduce(0) { $0 + $1.cursors.values.count(where: \.exists) }
    let names: String =
      topics.prefix(5).map(\.name.localName).joined(separator: ", ") + (topics.count > 5 ? ", ..." : "")
    let place: String = "\(target.existing == nil ? "new" : "existing") namespace \(namespace)"
    return [
      "Create \(Humanize.counted(topics.count, "topic")) in the \(place), closed to clients: \(names)",
      "Copy up to \(Humanize.bytes(Double(bytes))) of messages, and \(Humanize.counted(subscriptions, "cursor"))",
      "Compare the topics with the backup, compact the tables, and open the topics",
    ]
  }

  package var findings: [Finding] { laterData + missingData + limits + missingSettings }

  private var gaps: [String] {
    cut.logs.compactMap { id, log in log.survey.gap.map { "\(id.name) after position \($0)" } }.sorted()
  }

  private func names(where applies: (LogCut) -> Bool) -> [String] {
    cut.logs.filter { applies($0.value) }.map(\.key.name.localName).sorted()
  }

  private func requireComplete(for request: RestoreRequest) throws {
    let (time, deleted): (String, [TopicName: Int64]) = (BackupWindow.time(atMs), cut.survey.deletions.latest)
    let named: Set<TopicName> = reader.scope.topics
    if let timeMs = cut.survey.deletedAtMs, named.isEmpty || cut.logs.isEmpty && deleted.isEmpty {
      throw deletion(of: "namespace \(series.namespace)", atMs: timeMs, isEverything: true)
    }
    if let name: TopicName = named.subtracting(saved.map(\.name)).min() {
      if let timeMs = deleted[name] {
        throw deletion(of: "topic \(name)", atMs: timeMs, isEverything: named.count == 1)
      }
      throw BackupError(.invalid, "the backup has no topic \(name) at \(time): 'meridian backup list' shows deletions")
    }
    if topics.isEmpty, let last = deleted.max(by: { ($0.value, $0.key) < ($1.value, $1.key) }) {
      throw deletion(of: "the last topic, \(last.key),", atMs: last.value, isEverything: deleted.count == 1)
    }
    if let name: TopicName = unfinished.first, !request.isPartial {
      throw BackupError(
        .invalid,
        "topic \(name) was itself being restored at \(time): choose another time or other topics, or add --partial")
    }
    if let gap: String = gaps.first, !request.isPartial {
      throw BackupError(.damaged, "series \(series.id) lacks entries of \(gap): --partial restores the others")
    }
    if let name: String = names(where: { $0.restrictedEntries > 0 }).first, !request.omitsRestricted {
      throw BackupError(
        .invalid,
        "topic \(name) has messages whose own region list excludes \(region): restore in one of their regions, "
          + "or add --omit-restricted to leave them out")
    }
  }

  private func deletion(of subject: String, atMs: Int64, isEverything: Bool = false) -> DeletedSubject {
    DeletedSubject(
      subject: subject, atMs: atMs, restoreAtMs: reader.series.coverage.lastTime(before: atMs),
      isEverything: isEverything)
  }

  /// The window's end is the default time, but need not be the last one that the backup knows of.
  private var laterData: [Finding] {
    let (head, coverage): (Manifest, SeriesCoverage) = (reader.series.head, reader.series.coverage)
    guard atMs == coverage.windows.last?.throughMs else { return [] }
    var findings: [Finding] = storeWarning.map { [Finding(.operation, .warning, $0)] } ?? []
    if coverage.coveredThroughMs ?? .min > atMs || head.writtenAtMs > atMs + LogSurvey.skewMs {
      let text =
        "The window ends before the last round, at \(BackupWindow.time(head.writtenAtMs)), so later messages are left out"
      let remedy =
        "If the backup still runs, first run 'meridian backup status \(series.namespace) --wait'. "
        + "Otherwise --partial restores what each topic has."
      findings.append(Finding(.operation, .warning, text, remedy: remedy))
    }
    return findings
  }

  private var limits: [Finding] {
    var findings: [Finding] = target.residency(of: reader.series.head).findings
    let denied: [String] = Set(target.residency(of: reader.series.head).denied).subtracting(
      target.existing?.residencyDeny ?? []
    ).sorted()
    if !denied.isEmpty {
      let text: String =
        target.existing == nil
        ? "Set any enforced residency rule again. A rule that tenant admins can change denies"
        : "The backup's residency rules are not added to \(namespace). They deny"
      findings.append(Finding(.operation, .warning, text, items: denied))
    }
    if cut.survey.hasTransactions {
      let text = "Transactions are restored without their messages and acknowledgements in other "
      findings.append(Finding(.operation, .notice, text + (reader.scope.topics.isEmpty ? "namespaces" : "topics")))
    }
    if reader.scope.topics.isEmpty {
      findings.append(
        Finding(.operation, .notice, "A backup has no non-persistent topics, so create any partitioned ones again"))
    }
    return findings
  }

  private var missingData: [Finding] {
    let lagging: [String] = cut.survey.inboundLagMs.filter { !(0...LogSurvey.skewMs).contains($0.value) }.map {
      "\($0.key): \($0.value < 0 ? "unknown" : Humanize.seconds(Double($0.value) / 1000))"
    }
    let lists: [(text: String, items: [String])] = [
      (
        "The messages of topics that had been deleted are not restored",
        cut.survey.deletions.latest.map { deletion(of: $0.key.localName, atMs: $0.value).description }
      ),
      ("\(series.region) was behind these regions, so their last messages are missing", lagging),
      (
        "\(series.region) had replication gaps in these topics",
        names { $0.survey.state?.gaps.values.contains { !$0.isEmpty } == true }
      ),
      ("Messages whose own region list excludes \(region) are left out of", names { $0.restrictedEntries > 0 }),
      (
        "Late messages of a forced failover are left out if their key has a newer value, in",
        names(where: \.hasLateValues)
      ),
    ]
    var findings: [Finding] = lists.filter { !$0.items.isEmpty }.map {
      Finding(.operation, .warning, $0.text, items: $0.items.sorted())
    }
    if isPartial {
      let text = "The restore is partial: topics may lack messages, and transactions may be incomplete"
      findings.insert(Finding(.operation, .warning, text, items: gaps), at: 0)
    }
    if case let startMs = reader.scope.base.completedAtMs, reader.scope.sinceMs ?? .max < startMs {
      let text = "Messages that were trimmed before \(BackupWindow.time(startMs)) cannot be restored with this time"
      findings.append(Finding(.operation, .notice, text))
    }
    return findings
  }

  private var missingSettings: [Finding] {
    let isNew: Bool = target.existing == nil
    let group: String = isNew ? "namespaces" : "topics"
    let leftOut: [String] = (isNew ? policies.leftOut : []) + saved.flatMap(policies.leftOut(of:))
    var findings: [Finding] = [
      Finding(.operation, .notice, "Message IDs change, so restart clients, and discard IDs that they have stored"),
      Finding(
        .operation, .notice, "The topics get unlimited retention, and no TTL, backlog quota or automatic deletion",
        remedy: "After checking the data, set them with 'meridian \(group) set-retention' and its related commands."),
    ]
    if !leftOut.isEmpty {
      findings.append(Finding(.operation, .notice, "These policies are not restored", items: leftOut))
    }
    let listed: [String] = topics.compactMap { topic in
      topic.policies?.replicationClusters.map { "\(topic.name.localName): \($0.joined(separator: ", "))" }
    }
    if !listed.isEmpty {
      findings.append(Finding(.operation, .notice, "These topics get their own list of regions", items: listed))
    }
    guard isNew else { return findings }
    if !policies.withGrants, policies.saved.authPolicies ?? AuthPolicies() != AuthPolicies() {
      let text = "Grants are not restored, because they may have been revoked since; --with-grants restores them"
      findings.append(Finding(.operation, .notice, text))
    }
    let commands: [String] = ["replication enable", "failover run", "namespaces protect", "backup enable"]
    let text = "\(namespace) gets no replication, active region, protection or backup. To set them up, see"
    return findings + [Finding(.operation, .notice, text, items: commands.map { "meridian \($0) --help" })]
  }
}

/// What was asked for had been deleted at the time of the restore.
struct DeletedSubject: Error, CustomStringConvertible {
  let subject: String
  let atMs: Int64
  let restoreAtMs: Int64?
  /// Whether nothing else was asked for.
  let isEverything: Bool

  var description: String {
    "\(subject) was deleted at \(BackupWindow.time(atMs))"
      + (restoreAtMs.map { ": restore it with --at \(BackupWindow.time($0))" } ?? ", before the backup's window")
  }
}
