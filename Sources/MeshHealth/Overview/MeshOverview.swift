import Election
import Statistics

/// The answer to `GET /meridian/v1/console/overview`. Its size does not depend on the number of namespaces.
package struct MeshOverview: Encodable {
  struct Link: Encodable {
    private enum CodingKeys: CodingKey {
      case from, isCurrent, ageSeconds, stoppedSeconds, isLowerBound, lag, verdict, compressionRatio, wireBytesPerSecond
    }

    let link: MeshLag.Link
    /// The metrics that the caller may see.
    let lag: any Encodable
    let verdict: MeshLag.Verdict

    func encode(to encoder: any Encoder) throws {
      var fields: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
      try fields.encode(link.from, forKey: .from)
      try fields.encode(link.isCurrent, forKey: .isCurrent)
      try fields.encode(link.ageSeconds, forKey: .ageSeconds)
      try fields.encodeIfPresent(link.stoppedSeconds, forKey: .stoppedSeconds)
      try fields.encodeIfPresent(link.isLowerBound, forKey: .isLowerBound)
      try fields.encode(lag, forKey: .lag)
      try fields.encode(verdict.name, forKey: .verdict)
      guard link.isCurrent, let wire = link.lag.wire else { return }
      try fields.encodeIfPresent(wire.compressionRatio, forKey: .compressionRatio)
      try fields.encode(wire.bytesPerSecond, forKey: .wireBytesPerSecond)
    }
  }

  let asOfMs: Int64
  let region: String
  let verdict: String
  let regions: [OverviewRegion]
  let witnesses: [OverviewWitness]
  let links: [Link]
  let active: [ActiveRegion]
  let autoFailover: AutoFailoverOverview?
  let backups: BackupOverview?
  let risk: String
  /// When the copies were last checked.
  let audit: String?
  let problems: [MeshProblem]

  /// - Parameter tenants: those that the caller administers; nil if the caller may observe the whole mesh.
  package init(_ reports: MeshReports, tenants: Set<String>?) {
    let view: MeshView = MeshView(reports, at: "")
    let scoped: TenantView? = tenants.map { TenantView(view, local: reports.local, tenants: $0) }
    (asOfMs, region) = (reports.local.report.asOfMs, reports.local.region)
    let lag: MeshLag = scoped?.lag(asOfMs: asOfMs) ?? view.lag(asOfMs: asOfMs)
    let findings: [Finding] = Finding.all(in: HealthFacts(lag))
    let verdicts: [Finding.Subject: MeshLag.Verdict] = findings.linkVerdicts
    func row(_ link: MeshLag.Link, _ shown: any Encodable) -> Link {
      Link(link: link, lag: shown, verdict: verdicts[link.subject] ?? .unknown)
    }
    let unsorted: [Link] = scoped?.links.map { row($0.link, $0) } ?? lag.links.map { row($0, $0.lag.shortened) }
    links = unsorted.sorted { ($0.link.from, $0.link.lag.to) < ($1.link.from, $1.link.lag.to) }
    regions = OverviewRegion.all(in: lag, reports: reports, showsAddresses: tenants == nil)
    verdict = max(findings.verdict(), regions.contains(where: \.isSilent) ? .unknown : .ok).name
    let own: TenantView = scoped ?? TenantView(view, local: reports.local, tenants: nil)
    active = ActiveRegion.all(in: view.members.compactMap(\.status), where: own.shows)
    let votes: [VoterReport] = view.currentStatuses.flatMap { $0.votes ?? [] }.filter {
      tenants == nil || own.shows($0.namespace) && $0.policy.voters.contains(reports.local.region)
    }
    witnesses = OverviewWitness.all(joined: tenants == nil ? reports.witnesses ?? [] : [], votes: votes)
    autoFailover = AutoFailoverOverview(lag.autoFailover)
    backups = BackupOverview(lag.backups)
    risk = RiskSentence(lag: lag, regions: regions, statuses: view.currentStatuses).text
    audit = lag.auditSentence
    problems = MeshProblem.all(in: findings)
  }
}

extension LinkLag {
  /// Without the lists that grow with the number of namespaces.
  var shortened: LinkLag {
    var lag: LinkLag = self
    (lag.gapRecords, lag.gapsByNamespace, lag.pauses) = (nil, nil, pauses.map { Array($0.prefix(10)) })
    return lag
  }
}
