/// What superusers allow the messages of one namespace. It overrides the policies of the namespace and its topics.
public struct RegionLimits: Hashable, Sendable {
  /// The tenant's allowed clusters. If empty, all regions are allowed.
  var allowed: Set<String> = []
  /// The regions that an enforced residency rule denies.
  package internal(set) var denied: Set<String> = []

  /// No limits.
  public static let unlimited: RegionLimits = RegionLimits()
}

/// Why messages are not sent to a region that the replication clusters list.
public enum WithholdingCause: String, Hashable, Sendable {
  case enforcedResidencyDeny, residencyDeny, tenantAllowedClusters, namespaceAllowedClusters

  /// Whether a residency rule is the cause. The other causes are policies that contradict each other.
  package var isResidency: Bool { self == .enforcedResidencyDeny || self == .residencyDeny }

  /// A clause that follows "because".
  package func explanation(for region: String) -> String {
    switch self {
    case .enforcedResidencyDeny: "an enforced residency rule denies \(region)"
    case .residencyDeny: "the namespace's residency rule denies \(region)"
    case .tenantAllowedClusters: "\(region) is not among the tenant's allowed clusters"
    case .namespaceAllowedClusters: "\(region) is not among the namespace's allowed clusters"
    }
  }
}
