import Statistics

/// The gaps of one link, or of one namespace on it.
struct LinkGaps {
  private let link: MeshLag.Link
  private let tallies: [GapTally]
  private let records: [TopicGap]

  init(_ link: MeshLag.Link, namespace: String?) {
    self.link = link
    // A gap of an unknown namespace can belong to this one.
    tallies = link.lag.gapTallies.filter { namespace == nil || $0.namespace == nil || $0.namespace == namespace }
    records = (link.lag.gapRecords ?? []).filter { namespace == nil || $0.namespace == namespace }
  }

  var finding: Finding {
    guard !tallies.isEmpty else { return Finding(.gap, .ok, of: link.subject, "none") }
    let count: Int = tallies.reduce(0) { $0 &+ $1.count }
    let text: String =
      "\(link.lag.to) is permanently missing messages from \(link.from): \(Humanize.counted(count, "gap"))"
    let items: [String] = records.map { record in
      let gap: ReplicationGap = record.gap
      return "\(record.topic)  after \(gap.fromLedgerId):\(gap.fromEntryId) through "
        + "\(gap.throughLedgerId):\(gap.throughEntryId)  \(Self.cause(of: gap, to: link.lag.to))  "
        + (ISO8601.string(ms: gap.recordedAtMs) ?? "?")
    }
    return Finding(
      .gap, tallies.contains(where: \.isOpen) ? .warning : .notice, of: link.subject, text, items: items,
      remedy: remedy,
      headline: text + (items.count < count && !items.isEmpty ? "; the last \(items.count) are listed below" : ""))
  }

  private var remedy: String {
    let open: [String?] = tallies.filter(\.isOpen).map(\.namespace)
    guard !open.isEmpty else { return "An operator has accepted this loss, or caused it with a command." }
    let names: String = open.prefix(3).map { $0 ?? "unlisted namespaces" }.joined(separator: ", ")
    let option: String? = open.count == 1 ? open[0].map { " --namespace \($0)" } : nil
    return "`meridian verify` shows what is missing in \(names)\(open.count > 3 ? " and \(open.count - 3) more" : ""). "
      + "To accept the loss, run: meridian accept-loss --link \(link.subject.link)\(option ?? "")"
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
