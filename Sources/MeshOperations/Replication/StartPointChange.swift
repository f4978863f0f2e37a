import AdminAPI
import Bytes
import Catalog
import JSONCoding

/// What `meridian replication enable --start-at` changes in the synced policies.
struct StartPointChange: Sendable {
  let point: ReplicationStartPoint
  let namespace: NamespaceName
  let positionKey: String = PolicyTable.shared.replicationStartAt.facts.namespace?.syncName ?? ""
  let timeKey: String = PolicyTable.shared.replicationStartTime.facts.namespace?.syncName ?? ""

  func apply(to values: inout NameMap<JSONValue>) {
    values[positionKey] = .string(point.startAt.rawValue)
    values[timeKey] = point.timeMs.map(JSONValue.integer)
  }

  /// Throws if a region that already has the namespace would ignore the start.
  func requireEffect(in regions: [RegionClient], _ reports: [(region: String, report: PolicySyncReport)]) async throws {
    for region in regions {
      guard let report = reports.first(where: { $0.region == region.name })?.report else { continue }
      if let key = [positionKey, timeKey].first(where: report.overrides.contains) {
        throw MeshError(
          """
          region \(region.name) overrides \(key), so --start-at would not apply there. Run in \(region.name): \
          meridian replication override \(namespace) \(key) --remove
          """)
      }
      if point.timeMs != nil, try await !region.hasRoute(AdminPath.namespace(namespace, timeKey)) {
        throw MeshError("region \(region.name) runs an earlier release and cannot start at a time. Upgrade it first")
      }
    }
  }
}
