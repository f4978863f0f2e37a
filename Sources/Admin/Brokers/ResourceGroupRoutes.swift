import Catalog
import Inputs
import MetadataStore

/// `/admin/v2/resourcegroups`. Groups are stored so that provisioning tools work; their limits are not enforced.
struct ResourceGroupRoutes {
  /// Pulsar's JSON; -1 is unlimited.
  private struct Limits: Codable {
    var publishRateInMsgs: Int32? = -1
    var publishRateInBytes: Int64? = -1
    var dispatchRateInMsgs: Int32? = -1
    var dispatchRateInBytes: Int64? = -1

    /// A request lists only the limits that it changes.
    func merged(over old: Limits) -> Limits {
      Limits(
        publishRateInMsgs: publishRateInMsgs ?? old.publishRateInMsgs,
        publishRateInBytes: publishRateInBytes ?? old.publishRateInBytes,
        dispatchRateInMsgs: dispatchRateInMsgs ?? old.dispatchRateInMsgs,
        dispatchRateInBytes: dispatchRateInBytes ?? old.dispatchRateInBytes)
    }
  }

  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let (base, prefix): (String, String) = ("\(AdminRoutes.base)/resourcegroups", PolicyKey.resourceGroups)
    routes.get(base, needs: .observe) { _ in
      try .json(await services.metadata.keys(prefix: prefix).map { String($0.dropFirst(prefix.count)) })
    }
    routes.get("\(base)/:group", needs: .observe) { try .json(await existing(name(in: $0))) }
    routes.put("\(base)/:group", needs: .operate) { request in
      let change: Limits = try request.json(Limits.self, "resource group")
      try await services.metadata.update(prefix + name(in: request)) {
        try PolicyJSON.encode(change.merged(over: $0.map(limits) ?? Limits()))
      }
      return services.stored(PolicyTable.shared.resourceGroupName.facts)
    }
    routes.delete("\(base)/:group", needs: .operate) { request in
      let (name, policies): (String, PolicyStore) = (try name(in: request), services.policies)
      _ = try await existing(name)
      if let user = policies.namespaces().first(where: { policies.cachedPolicies(for: $0)?.resourceGroupName == name })
      {
        throw PolicyError(.preconditionFailed, "ResourceGroup is in use by namespace \(user)")
      }
      try await services.metadata.delete(prefix + name)
      return .noContent
    }
  }

  private func name(in request: AdminRequest) throws -> String {
    let name: String = try request.parameter("group")
    guard NamespaceName.isValidPart(name) else {
      throw PolicyError(.preconditionFailed, "Invalid resource group name \(name.shown): use letters, digits and -=:._")
    }
    return name
  }

  private func existing(_ name: String) async throws -> Limits {
    guard let record: MetadataRecord = try await services.metadata.get(PolicyKey.resourceGroups + name) else {
      throw PolicyError(.notFound, "ResourceGroup does not exist: \(name)")
    }
    return try limits(in: record)
  }

  private func limits(in record: MetadataRecord) throws -> Limits {
    try PolicyJSON.decode(Limits.self, from: record.value, what: "record at \(record.key)")
  }
}
