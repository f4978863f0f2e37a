import EventLoops

/// What a broker can find out about its own region. Each call ends within a few seconds.
package protocol RegionInspection: Sendable {
  var brokers: [String] { get }
  /// By bundle; empty for a bundle without an owner.
  var owners: [String: String] { get }
  func check(broker: String) async throws -> BrokerCheck
  /// The settings that must be equal, by broker.
  func settings() async throws -> [String: [String: String]]
  func recovery() async throws -> Doctor.Recovery
}

/// Runs the checks of `meridian doctor` inside a broker. It contacts no other region, and checks those by their reports.
package struct RegionDoctor: Sendable {
  private let inspection: any RegionInspection

  package init(_ inspection: any RegionInspection) { self.inspection = inspection }

  package func run(reports fetch: () async -> MeshReports) async -> MeshFindings {
    var reports: MeshReports = await fetch()
    for _ in 0..<Doctor.settlingSeconds where !Doctor.isSettled(MeshView(reports, at: "")) {
      await pauseUnlessCancelled(for: .seconds(1))
      reports = await fetch()
    }
    let view: MeshView = MeshView(reports, at: "")
    var findings: [DoctorRow] = await examine(reports.local.region)
    for member in view.members {
      if member.answer == nil {
        var finding: DoctorRow = Doctor.finding(unexamined: member.region)
        if finding.hint != nil { finding.hint = "To check its brokers and storage, open the console of \(finding.of)." }
        findings.append(finding)
      }
      guard member.region.isCurrent, let status = member.status else { continue }
      findings += ReplicationChecks.findings(of: status, nowMs: reports.local.report.asOfMs)
    }
    findings += ReplicationChecks(view: view, isStrict: false).findings(policies: [:])
    return MeshFindings(reports, doctor: findings, tenants: nil)
  }

  private func examine(_ region: String) async -> [DoctorRow] {
    let results: [(findings: [DoctorRow], version: String?)] = await inspection.brokers.concurrentMap {
      await examine(broker: $0, of: region)
    }
    var findings: [DoctorRow] = [BrokerChecks.finding(of: region, brokers: results.count)] + results.flatMap(\.findings)
    do { findings += SettingDifference.findings(of: region, try await inspection.settings()) } catch {
      findings.append(
        DoctorRow(of: region, check: "settings", found: "\(error)", isWell: false, advice: "Check the metadata store."))
    }
    findings += await Doctor.storage(of: region, owners: { inspection.owners }, recovery: inspection.recovery)
    return findings + Doctor.findings(of: region, versions: results.compactMap(\.version))
  }

  private func examine(broker: String, of region: String) async -> (findings: [DoctorRow], version: String?) {
    let subject: String = "\(region) \(broker)"
    var check: BrokerCheck = BrokerCheck()
    do { check = try await inspection.check(broker: broker) } catch { check.problem = "\(error)" }
    let address: DoctorRow = DoctorRow(
      of: subject, check: "names and ports", found: check.problem ?? "reachable inside the region",
      isWell: check.problem == nil, advice: BrokerChecks.addressAdvice)
    let others: [DoctorRow] = BrokerChecks.findings(
      of: subject, skewMs: check.clockOffsetMs.map { Int64(clamping: $0.magnitude) }, from: "the answering broker",
      health: check.health)
    return ([address] + others, check.version)
  }
}
