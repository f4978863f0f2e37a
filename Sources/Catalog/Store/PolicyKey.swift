/// The metadata keys of policies, and back.
package enum PolicyKey: Hashable {
  case cluster(String)
  case linkBandwidth(String)
  case tenant(String)
  case enforcedResidency(tenant: String)
  case namespace(NamespaceName)
  case topicPolicies(TopicName)
  case partitionedTopic(TopicName)
  case pauses(source: String)
  case canaries(source: String)
  case witness(String)

  package static let root = "/admin/"
  package static let clusters = "/admin/clusters/"
  static let linkLimits: String = "/admin/link-bandwidth/"
  static let tenants = "/admin/tenants/"
  static let residencyRules: String = "/admin/enforced-residency/"
  package static let namespaces = "/admin/namespaces/"
  package static let topicPolicies = "/admin/topic-policies/"
  package static let partitionedTopics = "/admin/partitioned-topics/"
  static let replicationPauses: String = "/admin/replication-pauses/"
  static let linkCanaries: String = "/admin/link-canaries/"
  static let witnesses: String = "/admin/witnesses/"
  // These two are read on demand, and are not cached.
  package static let resourceGroups: String = "/admin/resource-groups/"
  package static let resourceQuotas: String = "/admin/resource-quotas/"

  package var path: String {
    switch self {
    case .cluster(let name): Self.clusters + name
    case .linkBandwidth(let name): Self.linkLimits + name
    case .tenant(let name): Self.tenants + name
    case .enforcedResidency(let tenant): Self.residencyRules + tenant
    case .namespace(let name): Self.namespaces + name.description
    case .topicPolicies(let name): Self.topicPolicies + name.storagePath
    case .partitionedTopic(let name): Self.partitionedTopics + name.storagePath
    case .pauses(let source): Self.replicationPauses + source
    case .canaries(let source): Self.linkCanaries + source
    case .witness(let name): Self.witnesses + name
    }
  }

  package var change: PolicyChange {
    switch self {
    case .cluster(let name), .linkBandwidth(let name), .witness(let name): .cluster(name)
    case .tenant(let name), .enforcedResidency(let name): .tenant(name)
    case .namespace(let name): .namespace(name)
    case .topicPolicies(let name): .topicPolicies(name)
    case .partitionedTopic(let name): .partitionedTopic(name)
    case .pauses(let source), .canaries(let source): .cluster(source)
    }
  }

  /// Nil for a key that is none of policies'.
  init?(path: String) {
    func rest(_ prefix: String) -> String? {
      path.hasPrefix(prefix) ? String(path.dropFirst(prefix.count)) : nil
    }
    if let name = rest(Self.clusters) {
      self = .cluster(name)
    } else if let name = rest(Self.linkLimits) {
      self = .linkBandwidth(name)
    } else if let name = rest(Self.tenants) {
      self = .tenant(name)
    } else if let name = rest(Self.residencyRules) {
      self = .enforcedResidency(tenant: name)
    } else if let name = rest(Self.namespaces) {
      guard let namespace = try? NamespaceName(name) else { return nil }
      self = .namespace(namespace)
    } else if let name = rest(Self.topicPolicies) {
      guard let topic = Self.topic(storagePath: name) else { return nil }
      self = .topicPolicies(topic)
    } else if let name = rest(Self.partitionedTopics) {
      guard let topic = Self.topic(storagePath: name) else { return nil }
      self = .partitionedTopic(topic)
    } else if let name = rest(Self.replicationPauses) {
      self = .pauses(source: name)
    } else if let name = rest(Self.linkCanaries) {
      self = .canaries(source: name)
    } else if let name = rest(Self.witnesses) {
      self = .witness(name)
    } else {
      return nil
    }
  }

  private static func topic(storagePath: String) -> TopicName? {
    let parts = storagePath.split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 4, let domain = TopicDomain(rawValue: String(parts[2])),
      let namespace = try? NamespaceName(tenant: String(parts[0]), localName: String(parts[1])),
      let localName = TopicName.decodeLocalName(parts[3])
    else { return nil }
    return try? TopicName(domain: domain, namespace: namespace, localName: localName)
  }
}
