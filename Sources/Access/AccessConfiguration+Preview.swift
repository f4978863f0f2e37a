import Catalog

extension AccessConfiguration {
  /// Whether a region with these settings and records would allow a request. Tools use it to predict a refusal.
  package func wouldAllow(
    _ role: String, _ permission: Permission, tenant: TenantInfo?, namespace: NamespacePolicies?
  ) -> Bool {
    !authorizes || onlyLogs || Authorizer(settings: self, tenant: tenant, namespace: namespace).allows(role, permission)
  }
}
