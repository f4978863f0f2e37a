import Statistics

/// A finding of `meridian lag` other than the state of a link or a region.
struct MeshProblem: Encodable {
  static let maximumCount: Int = 20

  let level: String
  let text: String

  /// The worst first.
  static func all(in lag: MeshLag) -> [MeshProblem] {
    let thresholds: LagThresholds = LagThresholds()
    let findings: LagFindings = LagFindings(lag: lag, thresholds: thresholds, style: .init(color: false, unicode: true))
    let links: [MeshLag.Link] = lag.links.filter(\.isCurrent)
    var all: [(verdict: MeshLag.Verdict, text: String)] = findings.expiringCertificates
    all += CanaryFinding.problems(in: lag).map {
      ($0.verdict(thresholds), "The canary of \($0.link) is \($0.summary).")
    }
    all += lag.losses.map { (.warning, "\($0.description). \($0.remedy)") }
    all += lag.blockedRelays.map { (.warning, "\($0.problem). \($0.remedy)") }
    all += lag.quorums.compactMap { quorum in quorum.description.map { (quorum.verdict(thresholds), $0) } }
    all += BacklogLimitFinding.all(in: lag).map { ($0.verdict, $0.description) }
    all += lag.silentSources.map(\.description).filter { !$0.isEmpty }.map { (.unknown, $0) }
    for region in lag.regions.map(\.name) {
      let own: [LinkLag] = links.filter { $0.from == region }.map(\.lag)
      let verdict: MeshLag.Verdict = own.contains { $0.pausedTopics != nil } ? .warning : .ok
      all += PauseFinding.all(on: own, from: region).map { (verdict, "In \(region), \($0.pause.summary).") }
    }
    all += links.filter { $0.lag.gaps > 0 }.map { (.ok, "\(LagFindings.gapSummary(of: $0)).") }
    all += findings.notices.map { (.ok, String($0.trimmingPrefix("Notice: "))) }
    all.sort { $0.verdict > $1.verdict }
    if all.count > maximumCount {
      let rest: String = "\(Humanize.counted(all.count - maximumCount, "more finding")) omitted."
      all = all.prefix(maximumCount) + [(all[maximumCount].verdict, rest)]
    }
    return all.map { MeshProblem(level: $0.verdict == .ok ? "INFO" : $0.verdict.name, text: $0.text) }
  }
}
