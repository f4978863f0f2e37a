import Catalog

/// Decides what a client with another region's credential may do. Only grants in a shared namespace count: no setting and no
/// tenant's list of admins can give it more than producing and consuming there.
struct GuestAuthorizer {
  let settings: AccessConfiguration
  let guest: Principal.Guest
  /// The policies of the namespace that the permission refers to.
  let namespace: NamespacePolicies?

  func allows(_ role: String, _ permission: Permission) -> Bool {
    switch permission.action {
    case .probe: return true
    case .lookUp, .produce, .consume:
      guard let name = permission.namespace, guest.namespaces.contains(name), let namespace,
        // A grant to the name of a region is meant for its link.
        !namespace.replicationClusters.has(role), !settings.reservedRoles.has(role)
      else { return false }
      return !settings.authorizes
        || Authorizer(settings: settings, tenant: nil, namespace: namespace).allows(role, permission)
    default: return false
    }
  }
}

extension AccessConfiguration {
  /// The roles that no other region can issue. Brokers are among the superusers.
  var reservedRoles: [String] {
    superUsers + proxies + replicators.compactMap { $0.split(separator: "=", maxSplits: 1).last.map(String.init) }
  }

  /// Like ``wouldAllow(_:_:tenant:namespace:)``, for a shared credential.
  package func wouldAllowGuest(_ role: String, _ permission: Permission, namespace: NamespacePolicies?) -> Bool {
    let guest: Principal.Guest = Principal.Guest(region: "", namespaces: permission.namespace.map { [$0] } ?? [])
    return GuestAuthorizer(settings: self, guest: guest, namespace: namespace).allows(role, permission)
  }
}
