/// The value of each policy for one topic: the topic's own, else its namespace's, else the default, unless the policy
/// declares another rule.
@dynamicMemberLookup
public struct AppliedPolicies: Hashable, Sendable {
  private let topic: TopicPolicies
  private let namespace: NamespacePolicies
  private let defaults: PolicyDefaults
  private let cluster: String

  /// What holds in `cluster`.
  public init(topic: TopicPolicies, namespace: NamespacePolicies, defaults: PolicyDefaults, cluster: String) {
    self.topic = topic
    self.namespace = namespace
    self.defaults = defaults
    self.cluster = cluster
  }

  /// Whether it was made of these.
  package func isOf(topic: TopicPolicies, namespace: NamespacePolicies, defaults: PolicyDefaults) -> Bool {
    self.topic == topic && self.namespace == namespace && self.defaults == defaults
  }

  /// The value of a policy that declares a default.
  public subscript<Value, Stored>(dynamicMember entry: PolicyTable.Entry<Value, Stored>) -> Value {
    self[PolicyTable.shared[keyPath: entry]] ?? defaults[dynamicMember: entry]
  }

  /// The value of any policy; nil if nobody sets it and it has no default.
  public subscript<Field: PolicyDeclaration>(field: Field) -> Field.Value? {
    guard let merge = field.merge, let standard = defaults[field] else {
      return topic[field] ?? namespace[field, in: cluster] ?? defaults[field]
    }
    return merge(
      PolicyLevels(topic: topic[field], namespace: namespace[field, in: cluster], standard: standard, record: namespace)
    )
  }
}
