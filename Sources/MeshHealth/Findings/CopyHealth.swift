import Catalog
import Failover

/// What a region's ``CopyRecord`` has to report about one namespace. It travels in the region's status.
package struct CopyHealth: Codable, Sendable, Equatable {
  struct Group: Codable, Sendable, Equatable {
    let kind: Shortfall.Kind
    let count: Int
    let examples: [TopicName]
    var formerRegions: [String]?
    var mayBeVoid: Bool?
    /// As in ``Shortfall``.
    var restoredRegion: String?
    var hasOtherValues: Bool?
    var isOnlyHidden: Bool?

    var isLoss: Bool { kind.isLoss && restoredRegion == nil }
  }

  private static let mostExamples: Int = 5

  package let namespace: NamespaceName
  package let region: String
  package let isInDoubt: Bool
  private let isActive: Bool
  private let isRestored: Bool
  private let awaits: [String]
  private let groups: [Group]
  private let unlisted: Int
  /// The region that has found the whole namespace missing.
  private var refuses: String?

  /// Nil if there is nothing to report.
  package init?(_ record: CopyRecord?, of namespace: NamespaceName, in region: String, isActive: Bool) {
    guard let record else { return nil }
    let open: [Shortfall] = record.shortfalls.values.flatMap(\.open)
    guard record.isInDoubt || !open.isEmpty else { return nil }
    (self.namespace, self.region, self.isActive) = (namespace, region, isActive)
    (isInDoubt, isRestored, awaits) = (record.isInDoubt, record.isRestored, record.awaits)
    unlisted = record.shortfalls.values.map(\.openUnlisted).max() ?? 0
    let lacking: [Shortfall] = open.filter { !$0.isOnlyHidden }
    var found: [Group] = Shortfall.Kind.allCases.compactMap { kind in
      Self.group(
        lacking.filter {
          $0.kind == kind && $0.restoredRegion == nil && $0.mayBeVoid == nil && $0.hasOtherValues == nil
        })
    }
    if let group = Self.group(open.filter(\.isOnlyHidden)) { found.append(group) }
    if let group = Self.group(open.filter { $0.hasOtherValues != nil }) { found.append(group) }
    if let group = Self.group(open.filter { $0.mayBeVoid != nil }) { found.append(group) }
    for restored in Set(open.compactMap(\.restoredRegion)).sorted() {
      if let group = Self.group(open.filter { $0.restoredRegion == restored }) { found.append(group) }
    }
    groups = found
  }

  private static func group(_ alike: [Shortfall]) -> Group? {
    guard let first = alike.first else { return nil }
    let topics: [TopicName] = Set(alike.map(\.topic)).sorted()
    let former: [String] = Set(alike.compactMap(\.formerRegion)).sorted()
    return Group(
      kind: first.kind, count: topics.count, examples: Array(topics.prefix(mostExamples)),
      formerRegions: former.isEmpty ? nil : former, mayBeVoid: first.mayBeVoid, restoredRegion: first.restoredRegion,
      hasOtherValues: first.hasOtherValues, isOnlyHidden: first.isOnlyHidden ? true : nil)
  }

  private init(refused namespace: NamespaceName, in region: String, from source: String) {
    (self.namespace, self.region, refuses) = (namespace, region, source)
    (isInDoubt, isActive, isRestored, awaits, groups, unlisted) = (true, false, false, [], [], 0)
  }

  static func all(in status: RegionStatus) -> [CopyHealth] {
    (status.copies ?? [])
      + (status.copyChecks ?? []).flatMap { check in
        (check.refused ?? []).map { CopyHealth(refused: $0, in: check.to, from: status.region) }
      }
  }

  /// Whether the region may have lost messages that it published, and with them the record of who still needs them.
  var hasLostBacklog: Bool { isRestored || groups.contains { $0.isLoss && [.rolledBack, .deleted].contains($0.kind) } }

  package var findings: [Finding] {
    if let refuses {
      return [
        finding(
          .doubt, "no longer has \(namespace), or no longer shares it with \(refuses)",
          remedy: "Run `meridian replication refill \(namespace) --region \(region)`, "
            + "or stop replicating it there with `meridian replication disable`.")
      ]
    }
    let listed: [Finding] = groups.map(finding)
    guard isInDoubt, !groups.contains(where: \.isLoss) else { return listed }
    guard !awaits.isEmpty else {
      return [
        finding(
          .doubt, "lacks messages of \(namespace) in \(Humanize.counted(unlisted, "more topic"))",
          remedy: "Run `meridian replication refill \(namespace) --region \(region)`, which lists them.")
      ] + listed
    }
    let others: String = awaits.joined(separator: " and ")
    return [
      finding(
        .doubt,
        "may lack messages of \(namespace): its copy has not been compared with \(others)\(isRestored ? "" : " since a refill began")",
        remedy:
          "Wait: the brokers compare the copies once the regions are connected and upgraded, and no refill is in progress."
      )
    ] + listed
  }

  /// Those of the ``findings`` that make consumers skip messages, although the region is not in doubt.
  package var discardedBacklogs: [Finding] { groups.filter { $0.kind == .discarded }.map(finding) }

  private func finding(_ group: Group) -> Finding {
    let more: String = group.count > group.examples.count ? " and \(group.count - group.examples.count) more" : ""
    let topics: String =
      group.examples.map(\.description).joined(separator: ", ") + more
      + (group.isLoss && unlisted > 0 ? ", with \(unlisted) further topics not listed" : "")
    if let restored = group.restoredRegion, let first = group.examples.first {
      let verb: String = first.partition == nil ? "delete" : "delete-partitioned-topic"
      let name: String = ShellWord.quoted(first.partitionedTopic.description)
      let delete: String = "meridian topics \(verb) \(name) --force --context \(ShellWord.quoted(restored))"
      return Finding(
        .discards, .warning, of: .init(region: region, to: region, namespace: "\(namespace)"),
        "\(restored) was restored from an older copy, and has \(topics), which may have been deleted since: \(region) has no copy",
        remedy: "If it was deleted, run `\(delete)`, and repeat that for any other topics. "
          + "To keep it, run `meridian replication refill \(namespace) --region \(region)`.",
        headline: "deleted topics of \(namespace) may have returned in \(restored)")
    }
    let replace: String = RepairCommand.replacing(group.examples.map(\.description), in: region)
    let lost: String = (group.formerRegions ?? []).map { " --lost \(ShellWord.quoted($0))" }.joined()
    return switch group.kind {
    case .behind:
      finding(
        .doubt, "lacks confirmed messages or subscriptions of \(topics)",
        remedy: "They are being sent again. If this lasts, check the link.")
    case .deleted:
      finding(
        .doubt, "no longer has \(topics), whose messages another region still has",
        remedy:
          "Run `meridian replication refill \(namespace) --region \(region)`, or delete the topic in the other regions too."
      )
    case .history:
      finding(
        .doubt, "may lack older messages of \(topics)",
        remedy: "Run `meridian replication refill \(namespace) --region \(region)\(lost)`.")
    case .rolledBack:
      finding(
        .doubt, "lacks messages that it published to \(topics)",
        remedy: "Run \(replace)."
          + (isRestored
            ? " If only its metadata was restored, run `meridian ledgers adopt` instead. Accepting the loss does not unblock a blocked link."
            : ""),
        hasLostOwn: true)
    case .different where group.hasOtherValues == true:
      finding(
        .doubt, "has other values than its sources for keys of \(topics)",
        remedy: "In a source, publish the right value or a tombstone for each key that differs. "
          + "Then run `meridian replication refill \(namespace) --region \(region)`, which compares them again.",
        headline: "may have outdated keys in \(namespace)")
    case .different where group.isOnlyHidden == true:
      finding(
        .doubt, "hides committed transactions in \(topics), because it has lost other parts of them",
        remedy: "Run \(replace).")
    case .different, .other: finding(.doubt, "lacks messages of \(topics)", remedy: "Run \(replace).")
    case .discarded:
      finding(
        .discards,
        "has discarded a backlog that an active region still has, so consumers would skip messages of \(topics) after a failover",
        remedy: "Correct its TTL and backlog quota. Then let the consumers catch up, or run \(replace).")
    case .order where group.mayBeVoid == true:
      finding(
        .order, "may show void transactions in \(topics), whose history came from a formerly active region",
        remedy: "Run \(replace). Repair a relay before the regions that it serves.",
        headline: "may show void transactions of \(namespace)")
    case .order:
      finding(
        .order, "has got a lost region's messages of \(topics) after newer ones, so its order differs",
        remedy: "Run \(replace).", headline: "has messages of \(namespace) out of order")
    case .keys:
      finding(
        .discards, "may lack keys of \(topics), which it has trimmed without compaction", remedy: "Run \(replace).")
    }
  }

  private func finding(
    _ code: Finding.Code, _ text: String, remedy: String, headline: String? = nil, hasLostOwn: Bool = false
  ) -> Finding {
    let isRollback: Bool = isRestored && code == .doubt
    // A restore can go back too little to be recognized, and then shows only in the lost messages.
    let skips: String =
      isRollback || hasLostOwn
      ? " Replicated subscriptions may have skipped messages that were published in \(region) since "
        + "\(isRestored ? "the restore" : "the loss"): "
        + "after the repair, move them back with `meridian topics reset-cursor` and --time. "
        + "Readers may have skipped the missing messages: restart them from a time before those." : ""
    let accept: String = " To accept this: `meridian accept-loss \(region) --copy \(namespace)`."
    return Finding(
      code, isRollback && isActive ? .critical : .warning,
      of: .init(region: region, to: region, namespace: "\(namespace)"),
      "\(region) \(isRollback ? "was restored from an older copy, and " : "")\(text)",
      remedy: refuses == nil ? remedy + skips + accept : remedy,
      headline: "\(region) " + (headline ?? "may lack messages of \(namespace)"))
  }
}

/// When one region last compared its topics with another one's.
struct LinkAudit: Encodable, Sendable, Equatable {
  let from: String
  let to: String
  let ageSeconds: Double?
  let problem: String?

  static func all(in status: RegionStatus) -> [LinkAudit] {
    (status.copyChecks ?? []).map { check in
      let age: Double? = check.checkedAtMs.map { max(0, Double(status.report.asOfMs) - Double($0)) / 1000 }
      return LinkAudit(from: status.region, to: check.to, ageSeconds: age, problem: check.problem)
    }
  }
}

extension MeshLag {
  /// About the link that was checked longest ago; nil if no region audits.
  var auditSentence: String? {
    guard let oldest = audits.max(by: { $0.ageSeconds ?? .infinity < $1.ageSeconds ?? .infinity }) else { return nil }
    let start: String =
      oldest.ageSeconds.map { "Copies were last checked \(Humanize.seconds($0)) ago" }
      ?? "Copies have not been checked yet"
    return start + (oldest.problem.map { "; \(oldest.from) cannot check \(oldest.to) (\($0))." } ?? ".")
  }
}
