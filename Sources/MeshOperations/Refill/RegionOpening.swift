import Catalog
import Failover
import MeshHealth

/// Opens a rebuilt region that has started closed to clients.
package struct RegionOpening: MeshOperation {
  package struct Plan: OperationPlan {
    package let region: RegionClient
    package let isClosed: Bool
    /// Why it may be too early.
    package let findings: [Finding]

    package var steps: [String] { isClosed ? ["Open \(region.name) to clients"] : [] }
  }

  static let path: String = AdminPath.meridian(["closure"])

  /// The regions that are not asked for their namespaces.
  package var ignored: [String] = []

  private let target: String
  private let regions: RegionSet

  package init(_ target: String, in regions: RegionSet) { (self.target, self.regions) = (target, regions) }

  /// Does nothing in a region that is open.
  static func noteRefilled(_ namespace: NamespaceName, in region: RegionClient) async throws {
    guard let closure: RegionClosure = try await region.find(path), closure.isClosed else { return }
    let _: RegionClosure = try await region.post(
      AdminPath.meridian(["closure", "refilled", namespace.tenant, namespace.localName]))
  }

  package func plan() async throws -> Plan {
    var regions: RegionSet = regions
    let region: RegionClient = try await regions.region(target)
    guard let closure: RegionClosure = try await region.find(Self.path), closure.isClosed else {
      return Plan(region: region, isClosed: false, findings: [])
    }
    // The rebuilt region knows only the sources of its refills so far, and they know the rest of the mesh.
    var queue: [String] = try await region.otherClusters()
    var reasons: [String] = queue.isEmpty ? ["no namespace is refilled"] : []
    var seen: Set<String> = Set(ignored + [region.name])
    var states: [FailoverState] = []
    while let name = queue.popLast() {
      guard seen.insert(name).inserted else { continue }
      do {
        let other: RegionClient = try await regions.region(name)
        let listed: [FailoverState] = try await other.find(AdminPath.meridian(["failover"])) ?? []
        states += listed
        seen.formUnion(listed.flatMap(\.pulsarClusters))
        queue += try await other.otherClusters()
      } catch {
        reasons.append("failed to list the namespaces of \(name): \(error)")
      }
    }
    reasons += closure.missingNamespaces(of: region.name, among: states).map { "\($0) is not refilled" }
    return Plan(region: region, isClosed: true, findings: reasons.map { Finding(.operation, .warning, $0) })
  }

  package func run(_ plan: Plan, progress: @escaping @Sendable (()) -> Void) async throws {
    if plan.isClosed { try await plan.region.send(RegionChange(plan.region.name, "", "DELETE", Self.path)) }
  }
}
