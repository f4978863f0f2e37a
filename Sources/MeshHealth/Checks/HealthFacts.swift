/// What a command has collected about a mesh. The checks of a part run only if that part is present.
package struct HealthFacts: Sendable {
  var lag: MeshLag
  /// The current reports in full, for the checks that compare the regions' configuration.
  package var statuses: [RegionStatus] = []
  var inspection: InspectionFacts?

  package init(_ lag: MeshLag) { self.lag = lag }

  init(_ view: MeshView, nowMs: Int64, inspection: InspectionFacts? = nil) {
    (lag, statuses, self.inspection) = (view.lag(asOfMs: nowMs), view.currentStatuses, inspection)
  }
}

extension Finding {
  /// Judges a mesh. Every command and page that reports health selects from this list. It does no I/O.
  package static func all(in facts: HealthFacts, _ thresholds: LagThresholds = LagThresholds()) -> [Finding] {
    var all: [Finding] = facts.inspection.map { InspectionChecks(facts: $0, lag: facts.lag).findings } ?? []
    all += RegionChecks(lag: facts.lag, thresholds: thresholds).findings
    all += WitnessChecks(answers: facts.inspection?.witnesses ?? [:], lag: facts.lag, thresholds: thresholds).findings
    all += LinkChecks(lag: facts.lag, thresholds: thresholds).findings
    all += NamespaceChecks(lag: facts.lag, thresholds: thresholds).findings
    all += LoadChecks(lag: facts.lag).findings
    all += StalledTopicChecks(lag: facts.lag).findings
    all += facts.lag.autoFailover.flatMap(\.findings).map { $0.withStart(in: facts.lag) }
    all += facts.lag.addressProblems.map(\.finding)
    all += facts.lag.copies.flatMap(\.findings)
    all += facts.statuses.flatMap { status in (status.stuckProducers ?? []).map { $0.finding(in: status.region) } }
    // The checks of a standby can already have found the same subscriptions.
    let advised: [String] = all.with(.autoFailover).atLeast(.warning).map(\.remedy)
    for status in facts.statuses {
      let skipping: [Finding] = (status.subscriptions ?? []).compactMap { $0.skipFinding(in: status.region) }
      all += skipping.filter { !advised.contains($0.remedy) }
    }
    all += facts.lag.backups.map(\.finding)
    all += MessageIDChecks(lag: facts.lag, statuses: facts.statuses).findings
    all += ConfigurationChecks(statuses: facts.statuses, policies: facts.inspection?.policies ?? [:]).findings
    for index in all.indices { all[index].remedy = facts.lag.selectors.adapt(all[index].remedy) }
    return all
  }

  /// With the command that starts a voter or its proxies.
  private func withStart(in lag: MeshLag) -> Finding {
    var finding: Finding = self
    switch cause {
    case .silence(let name)?, .address(let name)?:
      finding.remedy =
        lag.deployment(of: name).start(name).map { "\($0) If everything runs, check its network." } ?? remedy
    default: break
    }
    return finding
  }
}
