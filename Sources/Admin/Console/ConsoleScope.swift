import Access
import Catalog

/// What the caller of a console route may see. Asking records no refusal in the audit log or the metrics.
struct ConsoleScope: Sendable {
  /// Whether the caller may read the lag of all tenants and the state of brokers and bookies.
  let observes: Bool
  /// Whether the caller is a superuser, or authorization is off.
  let operates: Bool
  private let principal: Principal
  private let doorkeeper: Doorkeeper
  private let policies: PolicyStore

  init(_ request: AdminRequest, _ services: AdminServices) {
    principal = request.principal
    doorkeeper = services.initialConfiguration.doorkeeper
    policies = services.policies
    observes = doorkeeper.allows(Permission(.observe), of: principal, by: policies)
    operates = doorkeeper.allows(Permission(.operate), of: principal, by: policies)
  }

  func allows(_ permission: Permission) -> Bool { doorkeeper.allows(permission, of: principal, by: policies) }

  func administers(_ tenant: String) -> Bool {
    var permission: Permission = Permission(.administer)
    permission.tenant = tenant
    return operates || allows(permission)
  }

  /// Whether the caller may see the names and the replication lag of a tenant's namespaces.
  func sees(_ tenant: String) -> Bool { observes || administers(tenant) }
}
