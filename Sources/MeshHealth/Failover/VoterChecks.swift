import Election
import Failover

/// What the voters of one namespace have found out about each other's fitness. `lag`, `doctor`, `failover status`, the console
/// and the metrics all show these findings.
package struct VoterChecks {
  private let reports: [VoterReport]

  package init(_ reports: [VoterReport]) { self.reports = reports.sorted { $0.voter < $1.voter } }

  package var findings: [Finding] {
    guard let latest = reports.max(by: { ($0.term, $0.revision) < ($1.term, $1.revision) }) else { return [] }
    let all: [Finding] =
      storage(latest) + reports.flatMap { address($0, isActive: $0.voter == latest.activeRegion) } + standbys(latest)
      + reports.compactMap(overlap) + policies(latest)
    // Both standbys can have the same finding.
    var texts: Set<String> = []
    return all.filter { texts.insert($0.text).inserted }.worstFirst
  }

  private func storage(_ latest: VoterReport) -> [Finding] {
    let sick: [String] = latest.policy.voters.filter { name in
      reports.contains { $0.sickVoters?.contains(name) == true }
    }
    return sick.map { name in
      let text: String =
        switch name {
        case latest.policy.witness: "the witness \(name) cannot store votes, so no region can be elected"
        case latest.activeRegion: "the active region \(name) cannot store messages, or is closed to clients"
        default: "\(name) cannot take over: it cannot store messages, or is closed to clients"
        }
      return Finding(
        .autoFailover, name == latest.activeRegion ? .critical : .warning, text,
        remedy: "Check its disks: meridian health --context \(name)"
      ).caused(by: .storage(name))
    }
  }

  private func address(_ report: VoterReport, isActive: Bool) -> [Finding] {
    guard let status = report.publicAddress else { return [] }
    let failing: Finding = Finding(
      .autoFailover, isActive && status.deadForMs != nil ? .critical : .warning,
      "the public address of \(report.voter) does not answer at \(status.failing.joined(separator: ", "))",
      remedy: "Start its proxy or load balancer."
    ).caused(by: .address(report.voter))
    let unchecked: Finding = Finding(
      .autoFailover, .notice,
      "not checked: the public address \(status.unchecked.joined(separator: ", ")), which \(report.voter) has never reached itself"
    )
    return (status.failing.isEmpty ? [] : [failing]) + (status.unchecked.isEmpty ? [] : [unchecked])
  }

  private func standbys(_ latest: VoterReport) -> [Finding] {
    guard let active = reports.first(where: { $0.voter == latest.activeRegion && $0.term == latest.term }) else {
      return []
    }
    guard let found = active.readiness else {
      return [
        Finding(
          .autoFailover, .notice,
          "not checked: the standbys, because \(active.voter) has just started to serve, or runs an earlier release")
      ]
    }
    return found.map { Finding(.autoFailover, $0.isProblem ? .warning : .notice, $0.text, remedy: $0.remedy) }
  }

  private func overlap(_ report: VoterReport) -> Finding? {
    report.overlap.map {
      Finding(
        .autoFailover, .warning, "\(report.voter) \($0)",
        remedy:
          "List the affected messages with `meridian failover divergence \(report.namespace)`. This warning ends after an hour."
      )
    }
  }

  private func policies(_ latest: VoterReport) -> [Finding] {
    reports.flatMap { $0.missingPolicies ?? [] }.map {
      Finding(
        .autoFailover, .notice, $0.consequence,
        remedy: "Repeat `meridian failover auto enable \(latest.namespace)` with its options.")
    }
  }
}
