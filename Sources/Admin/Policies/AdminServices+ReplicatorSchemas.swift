import Catalog

/// The policy `is_allow_auto_update_schema_with_replicator`, as the tools of Pulsar 5 write and read it.
extension AdminServices {
  /// They send it as a parameter of the request that sets `isAllowAutoUpdateSchema`.
  func storeReplicatorExemption(_ request: AdminRequest) async throws {
    let name: String = "allowAutoUpdateSchemaWithReplicator"
    guard request.query[name] != nil else { return }
    let isExempt: Bool = try request.flag(name)
    let allowsProducers: Bool = try !request.isBodyNull && request.value(Bool.self, "isAllowAutoUpdateSchema")
    guard isExempt || !allowsProducers else {
      throw PolicyError(.badRequest, "\(name)=false requires that producers may not update schemas either")
    }
    try await policies.updateNamespace(request.namespace, request.edit(of: .policy(name))) {
      $0.isAllowAutoUpdateSchemaWithReplicator = isExempt
    }
  }

  /// They read an absent value as true. Meridian's own tools copy the record, so they get only what is set.
  func showReplicatorExemption(in shown: inout NamespacePolicies, to request: AdminRequest) {
    guard shown.isAllowAutoUpdateSchemaWithReplicator == nil,
      !(shown.isAllowAutoUpdateSchema ?? configuration.defaults.isAllowAutoUpdateSchema),
      !request.isFromOwnTool
    else { return }
    shown.isAllowAutoUpdateSchemaWithReplicator = false
  }
}
