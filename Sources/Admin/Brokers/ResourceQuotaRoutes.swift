import Catalog
import JSONCoding
import MetadataStore
import Ownership

/// `/admin/v2/resource-quotas`: estimates of the load of bundles. They are stored for tools; placement measures the load.
struct ResourceQuotaRoutes {
  /// Pulsar's JSON.
  private struct Quota: Codable {
    /// Pulsar's default.
    static let standard: Quota = Quota(
      msgRateIn: 40, msgRateOut: 120, bandwidthIn: 100_000, bandwidthOut: 300_000, memory: 80, dynamic: true)

    @Defaulted var msgRateIn: Double = 0
    @Defaulted var msgRateOut: Double = 0
    @Defaulted var bandwidthIn: Double = 0
    @Defaulted var bandwidthOut: Double = 0
    @Defaulted var memory: Double = 0
    var dynamic: Bool?
  }

  private static let defaultKey: String = PolicyKey.resourceQuotas + "default"

  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let base: String = "\(AdminRoutes.base)/resource-quotas"
    let one: String = "\(base)/:tenant/:namespace/:bundle"
    routes.get(base, needs: .observe) { _ in try await first(of: [Self.defaultKey]) }
    routes.post(base, needs: .operate) { try await store($0, at: Self.defaultKey) }
    routes.get(one, needs: .observe) { try await first(of: [key($0), Self.defaultKey]) }
    routes.post(one, needs: .operate) { try await store($0, at: key($0)) }
    routes.delete(one, needs: .operate) { request in
      try await services.metadata.update(key(request)) { present in
        guard present != nil else { throw PolicyError(.notFound, "The bundle has no resource quota of its own") }
        return nil
      }
      return .noContent
    }
  }

  private func key(_ request: AdminRequest) async throws -> String {
    let bundle: BundleName = try BundleName(request.namespace, HashRange(request.parameter("bundle")))
    try await BundleMap(services.policies.policies(for: bundle.namespace).bundles).require(bundle.range)
    return PolicyKey.resourceQuotas + bundle.description
  }

  private func first(of keys: [String]) async throws -> AdminResponse {
    for key in keys {
      guard let record: MetadataRecord = try await services.metadata.get(key) else { continue }
      return try .json(PolicyJSON.decode(Quota.self, from: record.value, what: "record at \(key)"))
    }
    return try .json(Quota.standard)
  }

  private func store(_ request: AdminRequest, at key: String) async throws -> AdminResponse {
    var quota: Quota = try request.json(Quota.self, "resource quota")
    quota.dynamic = quota.dynamic ?? true
    try await services.metadata.put(key, PolicyJSON.encode(quota))
    return .noContent(
      warning: "Stored without effect: bundles are placed by their measured load, not by resource quotas")
  }
}
