import Statistics

/// The answer to `GET /meridian/v1/console/findings`.
package struct MeshFindings: Encodable, Sendable {
  /// The gaps of one link.
  struct Gaps: Encodable {
    struct Record: Encodable {
      let topic: String
      let after: String
      let through: String
      let recordedAtMs: Int64
      let reason: String
    }

    let from: String
    let to: String
    let isCurrent: Bool
    let count: Int
    let records: [Record]

    init?(of finding: Finding) {
      guard case .gaps(let link) = finding.evidence else { return nil }
      (from, to, isCurrent, count) = (link.name.from, link.name.to, link.isCurrent, link.count)
      records = link.records.map {
        Record(
          topic: $0.topic, after: "\($0.gap.fromLedgerId):\($0.gap.fromEntryId)",
          through: "\($0.gap.throughLedgerId):\($0.gap.throughEntryId)", recordedAtMs: $0.gap.recordedAtMs,
          reason: LinkGaps.cause(of: $0.gap, to: link.name.to))
      }
    }
  }

  struct Drift: Encodable {
    let namespace: String
    let regions: [String]
    let policies: [String]
    let text: String

    init?(of finding: Finding) {
      guard case .drift(let drift) = finding.evidence else { return nil }
      (namespace, regions, policies, text) = (drift.namespace, drift.states.keys.sorted(), drift.groups, finding.text)
    }
  }

  struct Certificate: Encodable {
    let region: String
    let file: String
    let expiresAtMs: Int64
    let isCurrent: Bool
    let level: String

    init?(of finding: Finding) {
      guard case .certificate(let end) = finding.evidence, let name = finding.subject.region else { return nil }
      (region, file, expiresAtMs) = (name, end.file, end.expiresAtMs)
      (isCurrent, level) = (finding.code != .lastKnownCertificate, finding.severity.verdict.name)
    }
  }

  private static let limits: (doctor: Int, drift: Int) = (500, 200)

  let asOfMs: Int64
  let doctor: [DoctorRow]
  let gaps: [Gaps]
  let drift: [Drift]
  let certificates: [Certificate]
  /// The regions without a current report, which could not be checked.
  let unknownRegions: [String]
  /// The number of elements beyond the limits.
  let omitted: Int

  /// - Parameter tenants: those that the caller administers; nil if the caller may observe the whole mesh.
  package init(_ reports: MeshReports, doctor checks: [DoctorRow], tenants: Set<String>?) {
    let view: MeshView = MeshView(reports, at: "")
    let scoped: TenantView? = tenants.map { TenantView(view, local: reports.local, tenants: $0) }
    asOfMs = reports.local.report.asOfMs
    let lag: MeshLag = scoped?.lag(asOfMs: asOfMs) ?? view.lag(asOfMs: asOfMs)
    let order: [DoctorRow.Status] = [.fail, .notice, .ok]
    doctor = Array(order.flatMap { status in checks.filter { $0.status == status } }.prefix(Self.limits.doctor))
    var facts: HealthFacts = HealthFacts(lag)
    facts.statuses = view.currentStatuses.filter { status in lag.regions.contains { $0.name == status.region } }
    let findings: [Finding] = Finding.all(in: facts)
    gaps = findings.compactMap(Gaps.init)
    let differing: [Drift] = findings.compactMap(Drift.init).filter { scoped?.shows($0.namespace) != false }
    drift = Array(differing.prefix(Self.limits.drift))
    certificates = findings.compactMap(Certificate.init).sorted { $0.expiresAtMs < $1.expiresAtMs }
    unknownRegions = OverviewRegion.all(in: lag, reports: reports, showsAddresses: false).filter { !$0.isCurrent }.map(
      \.name)
    omitted = checks.count - doctor.count + differing.count - drift.count
  }
}
