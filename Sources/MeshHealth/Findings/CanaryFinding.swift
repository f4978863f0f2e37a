import Statistics

/// The canary of one link, as commands present it.
package struct CanaryFinding: Sendable {
  package let link: LinkName
  package let status: CanaryStatus

  /// Nil if the link's canary is disabled.
  package init?(_ lag: LinkLag, from region: String) {
    guard let canary = lag.canary else { return nil }
    (link, status) = (LinkName(from: region, to: lag.to), canary)
  }

  /// The canaries that are failing or have no result.
  package static func problems(in lag: MeshLag) -> [CanaryFinding] {
    lag.relevantLinks.filter(\.isCurrent).compactMap { CanaryFinding($0.lag, from: $0.from) }
      .filter { $0.status.isFailing || $0.status.isUnknown }
  }

  package static func headline(in lag: MeshLag) -> String? {
    let all: [CanaryFinding] = problems(in: lag)
    guard let worst = all.first(where: \.status.isFailing) ?? all.first else { return nil }
    let links: [String] = all.filter { $0.label == worst.label }.map { "\($0.link)" }
    return "canary \(worst.label.lowercased()) on \(links.joined(separator: ", "))"
  }

  func verdict(_ thresholds: LagThresholds) -> MeshLag.Verdict {
    guard status.isFailing else { return status.isUnknown ? .unknown : .ok }
    return max(.warning, thresholds.judge(stopped: status.failingSeconds ?? 0))
  }

  /// For a table cell.
  var label: String {
    if status.isFailing { return "FAILING" }
    return status.latencyMs.map { Humanize.fixed($0, digits: $0 < 10 ? 1 : 0) + "ms" }
      ?? (status.isUnknown ? "unknown" : "skipped")
  }

  package var summary: String {
    let age: String? = status.ageSeconds.map { "\(Humanize.seconds($0)) ago" }
    guard let problem = status.problem else { return "delivered in \(label)" + (age.map { ", \($0)" } ?? "") }
    return "\(label.lowercased()): \(problem)" + (age.map { "; last delivery \($0)" } ?? "")
  }

  var remedy: String? {
    if status.isUnknown {
      return "If the canary stays unknown, check that all brokers of \(link.from) are up and upgraded."
    }
    guard status.isFailing else { return nil }
    return
      "Check the bookies and metadata stores of \(link.from) and \(link.to), and run `meridian links test \(link)`."
  }

  var finding: DoctorRow {
    let check: String = "canary to \(link.to)"
    guard status.isSkipped == true else {
      return DoctorRow(of: link.from, check: check, found: summary, isWell: remedy == nil, advice: remedy ?? "")
    }
    return DoctorRow(
      of: link.from, check: check, notice: summary,
      hint: "If the link needs no canary: meridian links canary disable \(link)")
  }
}
