import Access
import Bytes
import Catalog

/// Grants and revokes permissions on several topics of one namespace in a single write.
struct BulkGrantRoutes {
  private struct Item: Decodable {
    var topic: String
    var role: String
    var actions: [String]?
  }

  private typealias Grant = (topic: TopicName, role: String, actions: [String]?)

  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    // The namespace is in the body, so `authorized` checks the permission.
    routes.post("\(AdminRoutes.base)/namespaces/grantPermissionsOnTopics", needs: .enter) { try await grant($0) }
    routes.post("\(AdminRoutes.base)/namespaces/revokePermissionsOnTopics", needs: .enter) { try await revoke($0) }
  }

  private func grant(_ request: AdminRequest) async throws -> AdminResponse {
    let (namespace, grants): (NamespaceName, [Grant]) = try authorized(request)
    for topic in Set(grants.map(\.topic)) {
      _ = try await services.broker.creator.partitions(of: topic, allowAutoCreation: false)
    }
    try await services.policies.updateNamespace(namespace) { present in
      var auth: AuthPolicies = present.authPolicies ?? AuthPolicies()
      for (topic, role, actions) in grants {
        guard let actions else { throw PolicyError(.badRequest, "Missing actions for role \(role) on \(topic)") }
        auth.topicAuth[topic.description, default: [:]][role] = try NamespaceRoutes.known(actions: actions)
      }
      present.authPolicies = auth
    }
    return services.granted(grants.map { "\($0.role) on \($0.topic): \(($0.actions ?? []).joined(separator: "+"))" })
  }

  private func revoke(_ request: AdminRequest) async throws -> AdminResponse {
    let (namespace, grants): (NamespaceName, [Grant]) = try authorized(request)
    let edit: PolicyEdit = try services.revocation(request)
    var refusals: [String] = []
    let stored: NamespacePolicies = try await services.policies.updateNamespace(namespace, edit) { present in
      refusals = present.authPolicies?.revokeEach(grants.map { (role: $0.role, topic: $0.topic) }) ?? []
    }
    let kept: Grant? = grants.first { stored.authPolicies?.grants(on: $0.topic)[$0.role]?.isEmpty == false }
    var answer: AdminResponse = .noContent(
      warning: kept.map {
        "Role \($0.role) keeps access to \($0.topic) by a grant on the namespace or partitioned topic"
      })
    if let first = refusals.first {
      answer = .failure(
        code: .preconditionFailed, "\(first). Inherited grants that remain: \(refusals.count); all others were revoked")
    }
    answer.audited = grants.map { "\($0.role) on \($0.topic)" }.joined(separator: ",")
    return answer
  }

  /// The grants in the body and their namespace, which the caller must administer.
  private func authorized(_ request: AdminRequest) throws -> (NamespaceName, [Grant]) {
    let grants: [Grant] = try request.json([Item].self, "list of topics and roles").map {
      guard !$0.role.isEmpty else { throw PolicyError(.badRequest, "The role for topic \($0.topic) is empty") }
      return (try TopicName($0.topic), $0.role, $0.actions)
    }
    guard let namespace = grants.first?.topic.namespace, grants.allSatisfy({ $0.topic.namespace == namespace }) else {
      throw PolicyError(.badRequest, "The namespace should be the same: list one or more topics of a single namespace")
    }
    try services.configuration.doorkeeper.require(
      Permission(.administer, namespace), of: request.principal, by: services.policies)
    return (namespace, grants)
  }
}
