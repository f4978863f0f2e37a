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

    init(of link: MeshLag.Link) {
      (from, to, isCurrent, count) = (link.from, link.lag.to, link.isCurrent, link.lag.gaps)
      records = (link.lag.gapRecords ?? []).map {
        Record(
          topic: $0.topic, after: "\($0.gap.fromLedgerId):\($0.gap.fromEntryId)",
          through: "\($0.gap.throughLedgerId):\($0.gap.throughEntryId)", recordedAtMs: $0.gap.recordedAtMs,
          reason: LinkGaps.cause(of: $0.gap, to: link.lag.to))
      }
    }
  }

  struct Drift: Encodable {
    let namespace: String
    let regions: [String]
    let policies: [String]
    let text: String
  }

  struct Certificate: Encodable {
    let region: String
    let file: String
    let expiresAtMs: Int64
    let isCurrent: Bool
    let level: String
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
    gaps = lag.links.filter { $0.lag.gaps > 0 }.map(Gaps.init)
    let differing: [PolicyDrift] = PolicyDrift.find(
      in: view.currentStatuses.filter { status in lag.regions.contains { $0.name == status.region } }
    ).filter { scoped?.shows($0.namespace) != false }
    drift = differing.prefix(Self.limits.drift).map {
      Drift(
        namespace: $0.namespace, regions: $0.states.keys.sorted(), policies: $0.groups,
        text: $0.description(values: [:]))
    }
    certificates = lag.regions.flatMap { region in
      (region.certificates ?? []).map {
        Certificate(
          region: region.name, file: $0.file, expiresAtMs: $0.expiresAtMs, isCurrent: region.isCurrent,
          level: LagThresholds().judge($0, nowMs: lag.asOfMs).name)
      }
    }.sorted { $0.expiresAtMs < $1.expiresAtMs }
    unknownRegions = OverviewRegion.all(in: lag, reports: reports, showsAddresses: false).filter { !$0.isCurrent }.map(
      \.name)
    omitted = checks.count - doctor.count + differing.count - drift.count
  }
}
