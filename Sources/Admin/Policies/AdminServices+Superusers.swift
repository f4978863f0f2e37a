import Access
import Catalog

/// Keeps a tenant admin from setting or dropping a superuser's policy through a route that is not the policy's own.
extension AdminServices {
  /// - Parameter action: follows "Only a superuser may".
  func requireSuperuser(_ request: AdminRequest, to action: String) throws {
    do {
      try configuration.doorkeeper.require(Permission(.operate), of: request.principal, by: policies)
    } catch {
      throw PolicyError(.forbidden, "Only a superuser may \(action)")
    }
  }

  /// A revocation. A superuser's fits even if tenant admins have filled the namespace's record.
  func revocation(_ request: AdminRequest, of key: PolicySyncKey? = nil) throws -> PolicyEdit {
    var edit: PolicyEdit = try key.map { try request.edit(of: $0) } ?? PolicyEdit()
    if isSuperuser(request) { edit.room = .superuser }
    return edit
  }

  func isSuperuser(_ request: AdminRequest) -> Bool {
    configuration.doorkeeper.allows(Permission(.operate), of: request.principal, by: policies)
  }

  /// Only a superuser's rule can stop a backup.
  func stoppedBackupWarning(in namespace: NamespaceName) async throws -> String? {
    let stored: NamespacePolicies = try await policies.policies(for: namespace)
    let reason: String? = stored.backup?.residencyRefusal(
      stored, limits: policies.cachedLimits(for: namespace), local: localCluster)
    return reason.map { "The backup of \(namespace) has stopped: \($0)" }
  }

  func authorizeCreation(with body: NamespacePolicies, _ request: AdminRequest) throws {
    let names: [String] = body.superuserPolicies(in: localCluster)
    guard !names.isEmpty else { return }
    try requireSuperuser(request, to: "create a namespace with \(names.joined(separator: ", "))")
  }

  /// A namespace that is created again would have none of these policies.
  func authorizeDeletion(_ request: AdminRequest) async throws {
    let namespace: NamespaceName = try request.namespace
    let stored: NamespacePolicies
    do {
      stored = try await policies.policies(for: namespace)
    } catch let error as PolicyError where error.kind == .notFound {
      // An interrupted deletion can be repeated.
      return
    }
    var names: [String] = stored.superuserPolicies(in: localCluster)
    if stored.home?.region != nil || stored.home?.transition != nil { names.append("an active region") }
    guard !names.isEmpty else { return }
    try requireSuperuser(request, to: "delete namespace \(namespace) while it has \(names.joined(separator: ", "))")
  }

  /// A standby that stops replicating with the active region serves clients again, which undoes a failover.
  func authorize(replicationClusters clusters: [String], _ request: AdminRequest) async throws {
    let stored: NamespacePolicies = try await policies.policies(for: request.namespace)
    let removed: Set<String> = Set(stored.replicationClusters).subtracting(clusters)
    guard stored.home?.separating(localCluster, from: removed, nowMs: 0) != nil else { return }
    try requireSuperuser(request, to: "remove the active region from the replication clusters")
  }

  /// A topic's value takes precedence over the one that a superuser has set on its namespace.
  func authorize(topicPolicy policy: PolicyFacts, _ request: AdminRequest) async throws {
    guard policy.isForSuperusers, let name = policy.namespace?.syncName else { return }
    let stored: NamespacePolicies = try await policies.policies(for: request.namespace)
    guard stored.superuserPolicies(in: localCluster).contains(name) else { return }
    try requireSuperuser(request, to: "set \(name) on a topic while its namespace has that policy")
  }
}
