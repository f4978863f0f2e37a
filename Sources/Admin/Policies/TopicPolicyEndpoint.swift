import Catalog
/// A policy of ``PolicyTable`` as REST shows it below a topic.
struct TopicPolicyEndpoint: Sendable {
  static let all = PolicyTable.all.compactMap { TopicPolicyEndpoint($0) }

  let path: String
  let facts: PolicyFacts
  /// The answer to GET; what the topic inherits is given if what applies is asked for.
  let get: @Sendable (TopicPolicies, (NamespacePolicies, PolicyDefaults)?, _ cluster: String) throws -> AdminResponse
  /// Applies a body.
  let set: @Sendable (inout TopicPolicies, AdminRequest) throws -> Void
  /// Back to "not set".
  let clear: @Sendable (inout TopicPolicies) -> Void

  private init?(_ field: some PolicyDeclaration) {
    guard let place = field.facts.topic, let path = place.path else { return nil }
    self.path = path
    facts = field.facts
    get = { own, inherited, cluster in
      let unset =
        field.facts.answer == .neverAbsent ? NamespacePolicies()[field, in: cluster] ?? field.shownIfUnset : nil
      guard let (namespace, defaults) = inherited else { return try .optional(own[field] ?? unset) }
      return try .optional(
        AppliedPolicies(topic: own, namespace: namespace, defaults: defaults, cluster: cluster)[field] ?? unset)
    }
    set = { policies, request in policies[field] = try request.value(of: field, at: place) }
    clear = { $0[field] = nil }
  }
}
