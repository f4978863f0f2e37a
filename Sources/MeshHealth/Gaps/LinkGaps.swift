import Statistics

/// The gaps of one link, or of one namespace on it, whichever end reports them.
struct LinkGaps: Equatable {
  let name: LinkName
  let isCurrent: Bool
  private(set) var count: Int
  private(set) var records: [TopicGap]
  private var tallies: [GapTally]

  static func all(in lag: MeshLag) -> [LinkGaps] {
    var inbound: [LinkName: [DestinationGaps]] = Dictionary(grouping: lag.destinationGaps, by: \.link)
    // The gaps in an old report still exist.
    let linked: [LinkGaps] = lag.relevantLinks.filter { $0.isCurrent || $0.lag.gaps > 0 }.map { link in
      let name: LinkName = LinkName(from: link.from, to: link.lag.to)
      return LinkGaps(name, link, inbound.removeValue(forKey: name) ?? [], namespace: lag.namespace)
    }
    return linked
      + inbound.sorted { "\($0.key)" < "\($1.key)" }.map { LinkGaps($0.key, nil, $0.value, namespace: lag.namespace) }
  }

  private init(_ name: LinkName, _ link: MeshLag.Link?, _ inbound: [DestinationGaps], namespace: String?) {
    self.name = name
    isCurrent = link?.isCurrent != false && inbound.allSatisfy(\.isCurrent)
    // A gap of an unknown namespace can belong to this one.
    tallies = (link?.lag.gapTallies ?? []).filter {
      namespace == nil || $0.namespace == nil || $0.namespace == namespace
    }
    records = (link?.lag.gapRecords ?? []).filter { namespace == nil || $0.namespace == namespace }
    count = tallies.reduce(0) { $0 &+ $1.count }
    for part in inbound {
      let reported: GapTally? = tallies.first { $0.namespace == part.gaps.namespace }
      count &+= reported?.uncovered(in: part.gaps) ?? part.gaps.unintended
      if let example = part.example, !records.contains(example) { records.append(example) }
    }
    tallies += inbound.map(\.gaps)
  }

  func mayAffect(_ namespace: String) -> Bool {
    tallies.contains { $0.count > 0 && ($0.namespace ?? namespace) == namespace }
  }

  var finding: Finding {
    let subject: Finding.Subject = .init(region: name.from, to: name.to)
    guard !tallies.isEmpty else { return Finding(.gap, .ok, of: subject, "none") }
    let missing: String = name.from == name.to ? "messages that were published in it" : "messages from \(name.from)"
    let text: String = "\(name.to) is permanently missing \(missing): \(Humanize.counted(count, "gap"))"
    let items: [String] = records.map { record in
      let gap: ReplicationGap = record.gap
      return "\(record.topic)  after \(gap.fromLedgerId):\(gap.fromEntryId) through "
        + "\(gap.throughLedgerId):\(gap.throughEntryId)  \(Self.cause(of: gap, to: name.to))  "
        + (ISO8601.string(ms: gap.recordedAtMs) ?? "?")
    }
    return Finding(
      .gap, tallies.contains(where: \.isOpen) ? .warning : .notice, of: subject, text, items: items,
      remedy: remedy,
      headline: text + (items.count < count && !items.isEmpty ? "; the last \(items.count) are listed below" : "")
    ).with(.gaps(self))
  }

  private var remedy: String {
    let open: [String?] = Set(tallies.filter(\.isOpen).map(\.namespace)).sorted { $0 ?? "" < $1 ?? "" }
    guard !open.isEmpty else { return "An operator has accepted this loss, or caused it with a command." }
    let names: String = open.prefix(3).map { $0 ?? "unlisted namespaces" }.joined(separator: ", ")
    let option: String? = open.count == 1 ? open[0].map { " --namespace \($0)" } : nil
    return "`meridian verify` shows what is missing in \(names)\(open.count > 3 ? " and \(open.count - 3) more" : ""). "
      + refillAdvice + "To accept the loss, run: meridian accept-loss --link \(name)\(option ?? "")"
  }

  /// The messages that a refill has restored in the origin are reported as a gap from the start of a ledger.
  private var refillAdvice: String {
    let deleted: [String] = records.filter { $0.gap.reason == .deleted }.map(\.topic)
    if !deleted.isEmpty {
      return "If \(name.from == name.to ? "another region" : name.from) still has the messages of a deleted topic, run "
        + "\(RepairCommand.replacing(deleted, in: name.to)). "
        + "If the topic should not exist, run `meridian topics delete TOPIC --all-regions`. "
    }
    let restorable: [TopicGap] = records.filter { (record: TopicGap) -> Bool in
      let gap: ReplicationGap = record.gap
      return (gap.reason ?? .lost) == .lost && gap.fromLedgerId >= 0 && gap.fromEntryId < 0
    }
    guard !restorable.isEmpty else { return "" }
    let command: String = RepairCommand.replacing(restorable.map(\.topic), in: name.to)
    return "If \(name.from) still has the messages or keys, run \(command). "
  }

  static func cause(of gap: ReplicationGap, to: String) -> String {
    switch gap.reason ?? .lost {
    case .lost: "lost in both regions"
    case .deleted: "deleted in \(to)"
    case .startsAtLatest: "\(to) was rebuilt and receives only newer messages"
    case .skipped: gap.byBacklogLimit == true ? "dropped by the backlog limit" : "skipped by an operator"
    }
  }
}
