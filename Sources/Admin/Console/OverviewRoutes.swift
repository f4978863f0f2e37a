import Access
import Catalog
import EventLoops
import MeshHealth

/// The console's session, and its view of the whole mesh: the overview, the history and the findings.
struct OverviewRoutes {
  private struct Session: Encodable {
    let region: String
    let broker: String
    let version: String
    let authentication: Bool
    let role: String?
    let expiresAtMs: Int64?
    let observes: Bool
    let operates: Bool
    let tenants: [String]
    let clusters: [String]
  }

  private let services: AdminServices
  private let reports: CachedAnswer<MeshReports>
  private let findings: CachedAnswer<MeshFindings>

  init(services: AdminServices, health: HealthCheck) {
    self.services = services
    reports = CachedAnswer(on: services.loop, lifetime: .milliseconds(500), timeout: .seconds(10)) {
      try await MeshRoutes(services: services).mesh.recentReports()
    }
    let doctor: RegionDoctor = RegionDoctor(LocalInspection(services, health: health))
    findings = CachedAnswer(on: services.loop, lifetime: .seconds(10), timeout: .seconds(30)) {
      let mesh: any MeshReporting = try MeshRoutes(services: services).mesh
      return await doctor.run { await mesh.recentReports() }
    }
  }

  func register(_ routes: inout RouteBuilder) {
    let base: String = ConsoleRoutes.base
    routes.get("\(base)/session", needs: .enter) { try .json(session(of: $0)) }
    routes.get("\(base)/overview", needs: .enter) { request in
      let tenants: Set<String>? = try visibleTenants(request)
      return try .json(MeshOverview(await reports.value(), tenants: tenants))
    }
    routes.get("\(base)/history", needs: .enter) { try .json(history(for: $0)) }
    routes.get("\(base)/findings", needs: .enter) { request in
      guard let tenants = try visibleTenants(request) else { return try .json(await findings.value()) }
      return try .json(MeshFindings(await reports.value(), doctor: [], tenants: tenants))
    }
  }

  private func session(of request: AdminRequest) -> Session {
    let scope: ConsoleScope = ConsoleScope(request, services)
    return Session(
      region: services.localCluster, broker: services.brokerID(), version: services.initialConfiguration.version,
      authentication: services.initialConfiguration.doorkeeper.settings.authenticates,
      role: request.principal.role?.text, expiresAtMs: request.principal.endMs, observes: scope.observes,
      operates: scope.operates, tenants: scope.operates ? [] : services.policies.tenants().filter(scope.administers),
      clusters: services.policies.clusters())
  }

  private func history(for request: AdminRequest) throws -> MeshHistory {
    let tenants: Set<String>? = try visibleTenants(request)
    let seconds: Int = try request.queryNumber("seconds") ?? HistoryRecorder.maximumSeconds
    guard (1...HistoryRecorder.maximumSeconds).contains(seconds) else {
      throw AdminFailure(400, "Invalid seconds \(seconds): expected 1 to \(HistoryRecorder.maximumSeconds)")
    }
    return try MeshRoutes(services: services).mesh.recorder.history(
      from: request.query["from"], to: request.query["to"], seconds: seconds, tenants: tenants, nowMs: WallClock.nowMs()
    )
  }

  /// Nil if the caller may see all tenants. Throws if it may see none.
  private func visibleTenants(_ request: AdminRequest) throws -> Set<String>? {
    let scope: ConsoleScope = ConsoleScope(request, services)
    guard !scope.observes else { return nil }
    let tenants: [String] = services.policies.tenants().filter(scope.administers)
    guard !tenants.isEmpty else {
      throw AdminFailure(
        403, "\(request.principal) may not view the mesh: expected a superuser, an observer or a tenant admin")
    }
    return Set(tenants)
  }
}
