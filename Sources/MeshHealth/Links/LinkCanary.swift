import Statistics

/// The canary of one link, as commands present it.
package struct LinkCanary: Sendable {
  package let link: LinkName
  package let status: CanaryStatus

  /// Nil if the link's canary is disabled.
  package init?(_ lag: LinkLag, from region: String) {
    guard let canary = lag.canary else { return nil }
    (link, status) = (LinkName(from: region, to: lag.to), canary)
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

  func finding(_ thresholds: LagThresholds) -> Finding {
    var severity: Finding.Severity = status.isUnknown ? .unknown : status.isSkipped == true ? .notice : .ok
    if status.isFailing { severity = max(.warning, .init(thresholds.judge(stopped: status.failingSeconds ?? 0))) }
    return Finding(
      .canary, severity, of: .init(region: link.from, to: link.to), summary,
      remedy: remedy ?? "If the link needs no canary: meridian links canary disable \(link)",
      headline: "canary \(label.lowercased())")
  }
}
