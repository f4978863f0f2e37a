/// A key of a namespace in a mesh file that holds settings, in the order of an export.
package enum SettingSection: String, CaseIterable, Sendable {
  case grants, policies, subscriptionGrants, topicGrants, topicPolicies, globalTopicPolicies

  /// Whether `--prune` applies to it even if the file lacks the key. Files of 0.3.0 could not have the other keys.
  var isAlwaysManaged: Bool { self == .grants || self == .policies }
}
