import Catalog

/// The parts of a mesh that have a problem or a failed step. It decides which other steps must wait for them.
struct FailedScopes: Sendable {
  private var failed: Set<ApplyPlan.Scope> = []
  /// Those with a failed namespace.
  private var tenants: Set<String> = []

  var includesMesh: Bool { failed.contains(.mesh) }

  mutating func insert(_ scope: ApplyPlan.Scope) {
    failed.insert(scope)
    if case .namespace(let name) = scope { tenants.insert(name.tenant) }
  }

  func blocks(_ step: ApplyPlan.Step) -> Bool {
    guard failed.isDisjoint(with: [.mesh, step.scope]) else { return true }
    switch step.scope {
    case .namespace(let name): return failed.contains(.tenant(name.tenant))
    // A namespace that is not done may still need its tenant's regions and rules, and any link.
    case .tenant(let name): return step.phase != .tenants && tenants.contains(name)
    case .mesh: return step.phase == .leaveRegions && !failed.isEmpty
    }
  }
}
