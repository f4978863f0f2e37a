import Catalog
import LogModel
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
  var storeWarnings: [String] = []
  var inbound: InboundHistory?
  var outlook: RestoreOutlook = .init()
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
      || cut.logs.values.contains { $0.survey.gap != nil } || reader.damage?.losses.isEmpty == false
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
    var options: [String] = [series.id, "\(scope.sinceMs ?? -1)", "\(request.withGrants)"]
    if let endMs: Int64 = scope.deletionEndMs { options[1] += "..\(endMs)" }
    order = RestoreOrder(
      id: (options + scope.topics.sorted().map(\.encodedLocalName)).joined(separator: " "),
      source: reader.series.store.bucket.name, atMs: scope.atMs, topics: isNew ? nil : topics.map(\.name))
    try requireComplete(for: request)
  }

  package var region: String { target.name }
  package var namespace: NamespaceName { target.namespace }
  package var atMs: Int64 { order.atMs }
  package var omitsMessages: Bool { cut.logs.values.contains { $0.restrictedEntries > 0 } }
  /// What `--skip-damaged` leaves out.
  package var losses: [String] { reader.damage.map { $0.losses + gaps } ?? [] }
  /// The regions whose messages of that time may not have reached the backup.
  package var lackedRegions: [String] { inbound?.periods.filter { $0.contains(atMs) }.map(\.origin) ?? [] }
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
      "Copy up to \(Humanize.bytes(Double(bytes))) of messages, and \(Humanize.counted(subscriptions, "cursor")), "
        + "with about \(cut.survey.requests) requests to the store",
      "Compare the topics with the backup, compact the tables, and open the topics",
    ]
  }

  package var findings: [Finding] {
    laterData + missingData + limits + RestoreEffects(target: target, outlook: outlook, bytes: bytes).findings
      + missingSettings
  }

  private var gaps: [String] {
    cut.logs.sorted { $0.key < $1.key }.flatMap { id, log in
      log.survey.gaps.map { gap in
        let start: String = gap.lowerBound == .earliest ? "from its start" : "after position \(gap.lowerBound)"
        return "entries of \(id.name) \(start) through \(gap.upperBound)"
      }
    }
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
    let absent: Set<TopicName> = named.subtracting(saved.map(\.name))
    if let name: TopicName = absent.min(by: { (deleted[$0] ?? .min, $0) < (deleted[$1] ?? .min, $1) }) {
      if let timeMs = deleted[name] {
        throw deletion(of: "topic \(name)", atMs: timeMs, isEverything: named.count == 1)
      }
      if let loss: String = losses.first {
        throw BackupError(
          .invalid, "the readable objects have no topic \(name) at \(time); the backup has lost \(loss)")
      }
      throw BackupError(.invalid, "the backup has no topic \(name) at \(time): 'meridian backup list' shows deletions")
    }
    if topics.isEmpty, let last = deleted.max(by: { ($0.value, $0.key) < ($1.value, $1.key) }) {
      throw deletion(of: "the last topic, \(last.key),", atMs: last.value, isEverything: deleted.count == 1)
    }
    if let name: TopicName = unfinished.first, !request.isPartial {
      if request.atMs == nil, named == [name.partitionedTopic], let timeMs = deleted[name.partitionedTopic] {
        throw deletion(of: "topic \(name.partitionedTopic)", atMs: timeMs, isEverything: true)
      }
      throw BackupError(
        .invalid,
        "topic \(name) was itself being restored at \(time): choose another time or other topics, or add --partial")
    }
    if let gap: String = gaps.first, !request.isPartial, !request.skipsDamaged {
      throw BackupError(.damaged, "series \(series.id) lacks \(gap): --skip-damaged restores the rest")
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
      endMs: cut.survey.deletions.endMs, isEverything: isEverything)
  }

  /// The window's end is the default time, but need not be the last one that the backup knows of.
  private var laterData: [Finding] {
    let (head, coverage): (Manifest, SeriesCoverage) = (reader.series.head, reader.series.coverage)
    guard atMs == coverage.windows.last?.throughMs else { return [] }
    var findings: [Finding] = storeWarnings.map { Finding(.operation, .warning, $0) }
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
    let lists: [(text: String, items: [String])] = [
      (
        "The messages of topics that had been deleted are not restored",
        cut.survey.deletions.latest.map { deletion(of: $0.key.localName, atMs: $0.value).description }
      ),
      (
        "\(series.region) had replication gaps in these topics",
        names { $0.survey.state?.gaps.values.contains { !$0.isEmpty } == true }
      ),
      (
        "The policies of these topics changed while the backup was not watching, so check the restored ones",
        saved.filter { cut.survey.hasUndatedChange(of: $0.name, from: $0.policies) }.map(\.name.localName)
      ),
      ("Messages whose own region list excludes \(region) are left out of", names { $0.restrictedEntries > 0 }),
      (
        "Late messages of a forced failover are left out if their key has a newer value, in",
        names { $0.lateTreatment == .omitted }
      ),
      (
        "Late messages of a forced failover are too many to reorder, and replace newer values for compacted reads, in",
        names { $0.lateTreatment == .winning }
      ),
    ]
    var findings: [Finding] = lists.filter { !$0.items.isEmpty }.map {
      Finding(.operation, .warning, $0.text, items: $0.items.sorted())
    }
    if case let moved = names(where: { $0.lateTreatment == .moved }), !moved.isEmpty {
      let text = "Late messages of a forced failover are restored before the new active region's messages, in"
      findings.append(Finding(.operation, .notice, text, items: moved.sorted()))
    }
    findings += inbound?.findings(at: atMs, in: series.region) ?? []
    if !losses.isEmpty {
      let remedy =
        "Transactions may be incomplete. Tables, subscriptions, schemas and partition counts may be out of date."
      findings.insert(Finding(.operation, .warning, "The backup has lost", items: losses, remedy: remedy), at: 0)
    } else if isPartial {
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

extension RestoreOrder {
  /// The ``CutScope/deletionEndMs`` in the ID, so that a repeated command restores the same entries.
  var deletionEndMs: Int64? {
    let times: Substring = id.split(separator: " ").dropFirst().first ?? ""
    return times.split(separator: ".").dropFirst().first.flatMap { Int64($0) }
  }
}

/// What was asked for had been deleted at the time of the restore.
struct DeletedSubject: Error, CustomStringConvertible {
  let subject: String
  let atMs: Int64
  let restoreAtMs: Int64?
  /// When the last of the requested logs was deleted.
  let endMs: Int64?
  /// Whether nothing else was asked for.
  let isEverything: Bool

  var description: String {
    "\(subject) was deleted at \(BackupWindow.time(atMs))"
      + (restoreAtMs.map { ": restore it with --at \(BackupWindow.time($0))" } ?? ", before the backup's window")
  }
}
