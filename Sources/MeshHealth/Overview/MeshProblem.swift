/// A finding of `meridian lag` other than the state of a link or a region.
struct MeshProblem: Encodable {
  static let maximumCount: Int = 20

  let level: String
  let text: String

  /// The worst first.
  static func all(in findings: [Finding]) -> [MeshProblem] {
    var all: [(verdict: MeshLag.Verdict, text: String)] = findings.atLeast(.notice).compactMap { finding in
      text(of: finding).map { (finding.severity.verdict, $0) }
    }
    all += findings.filter { $0.code != .closed && $0.code != .troubledMembers }.notices.map { (.ok, $0.text) }
    all.sort { $0.verdict > $1.verdict }
    if all.count > maximumCount {
      let rest: String = "\(Humanize.counted(all.count - maximumCount, "more finding")) omitted."
      all = all.prefix(maximumCount) + [(all[maximumCount].verdict, rest)]
    }
    return all.map { MeshProblem(level: $0.verdict == .ok ? "INFO" : $0.verdict.name, text: $0.text) }
  }

  private static func text(of finding: Finding) -> String? {
    switch finding.code {
    case .certificate, .certificateRenewal: finding.headline
    case .canary where finding.severity > .notice: "The canary of \(finding.subject.link) is \(finding.text)."
    case .loss, .relayedLoss, .blockedRelay, .gap, .missingClients: finding.sentences
    case .quorumState where finding.headline != nil: "QUORUM: \(finding.sentences)"
    case .abandonedTransaction, .refusedReplicator, .missingTopic: "STALLED: \(finding.sentences)"
    case .backup where finding.severity > .notice: "BACKUP: \(finding.sentences)"
    case .doubt, .discards, .order: "COPY: \(finding.sentences)"
    case .messageIDs: "MESSAGE IDS: \(finding.sentences)"
    case .sharedAddress: "ADDRESS: \(finding.sentences)"
    case .backlogLimit: "BACKLOG LIMIT: \(finding.text)."
    case .bottleneck, .diskSpace, .closed, .troubledMembers: "In \(finding.subject.link), \(finding.sentences)"
    case .epochs, .autoFailover, .lagTarget, .outage: finding.sentences
    case .silentSource: finding.text
    case .pause: "In \(finding.subject.link), \(finding.text)."
    default: nil
    }
  }
}
