import EventLoops
import Members
import Statistics

/// What a broker can find out about its own region. Each call ends within a few seconds.
package protocol RegionInspection: Sendable {
  var brokers: [String] { get }
  /// By bundle; empty for a bundle without an owner.
  var owners: [String: String] { get }
  func check(broker: String) async throws -> BrokerCheck
  /// The settings that must be equal, by broker.
  func settings() async throws -> [String: [String: String]]
  func members() async throws -> MemberList
  func recovery() async throws -> Doctor.Recovery
  func objectStores() async throws -> [ObjectStoreCheck]
  /// Those that are old enough for ``TransactionChecks``.
  func oldTransactions() async throws -> TransactionList
}

/// Runs the checks of `meridian doctor` inside a broker. It contacts no other region, and checks those by their reports.
package struct RegionDoctor: Sendable {
  private let inspection: any RegionInspection

  package init(_ inspection: any RegionInspection) { self.inspection = inspection }

  package func run(reports fetch: () async -> MeshReports) async -> MeshFindings {
    var reports: MeshReports = await fetch()
    for _ in 0..<Doctor.settlingSeconds where MeshView(reports, at: "").isMeasuring {
      await pauseUnlessCancelled(for: .seconds(1))
      reports = await fetch()
    }
    let region: InspectionFacts.Region = await InspectionFacts.Region(
      brokers: inspection.brokers.concurrentMap { await examine(broker: $0) },
      settings: InspectionFacts.ask(inspection.settings), owners: .success(inspection.owners),
      recovery: InspectionFacts.ask(inspection.recovery), objectStores: InspectionFacts.ask(inspection.objectStores),
      transactions: InspectionFacts.ask(inspection.oldTransactions), members: InspectionFacts.ask(inspection.members))
    let facts: HealthFacts = HealthFacts(
      MeshView(reports, at: ""), nowMs: reports.local.report.asOfMs,
      inspection: InspectionFacts(observer: reports.local.region, regions: [reports.local.region: .success(region)]))
    return MeshFindings(reports, doctor: DoctorRow.all(in: facts), tenants: nil)
  }

  private func examine(broker: String) async -> InspectionFacts.Broker {
    var check: BrokerCheck = BrokerCheck()
    do { check = try await inspection.check(broker: broker) } catch { check.problem = "\(error)" }
    return InspectionFacts.Broker(
      name: broker, reach: check.problem.map { .unreachable($0) } ?? .reachable("reachable inside the region"),
      version: check.version, skewMs: check.clockOffsetMs.map { Int64(clamping: $0.magnitude) }, health: check.health)
  }
}
