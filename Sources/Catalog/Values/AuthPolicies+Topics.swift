import Bytes

/// Grants on topics. A grant on a partitioned topic covers its partitions; a grant on a partition covers only that one.
extension AuthPolicies {
  /// The actions of each role on a topic or partition, including the inherited ones.
  package func grants(on topic: TopicName) -> NameMap<[String]> {
    Set([topic, topic.partitionedTopic]).reduce(namespaceAuth) { all, name in
      all.merging(topicAuth[name.description] ?? [:]) { Set($0).union($1).sorted() }
    }
  }

  /// Revokes the grants of `role` on a topic and on its partitions, or on one partition.
  /// Returns false if there are none. Throws `preconditionFailed` if the role's only grant is an inherited one.
  @discardableResult
  package mutating func revoke(_ role: String, on topic: TopicName) throws(PolicyError) -> Bool {
    let names = grantedNames(within: topic).filter { topicAuth[$0]?[role] != nil }
    if names.isEmpty, topicAuth[topic.partitionedTopic.description]?[role] != nil {
      throw PolicyError(
        .preconditionFailed,
        "Permissions are not set at the topic level for \(role) on \(topic)"
          + ": the grant is on all of \(topic.partitionedTopic), so revoke it there")
    }
    if names.isEmpty, namespaceAuth[role]?.isEmpty == false {
      throw PolicyError(
        .preconditionFailed,
        "Permissions are not set at the topic level for \(role) on \(topic)"
          + ": the grant is on namespace \(topic.namespace), so revoke it there")
    }
    for name in names { topicAuth[name]?[role] = nil }
    return !names.isEmpty
  }

  /// Revokes every grant that can be revoked. Returns a reason for each role that has only an inherited grant, and keeps it.
  package mutating func revokeEach(_ items: [(role: String, topic: TopicName)]) -> [String] {
    var revoked: Set<Name> = []
    var refused: [(role: String, topic: TopicName, reason: String)] = []
    for (role, topic) in items {
      let item: Name = Name(PolicySyncKey.topicGrant(topic: topic.description, role: role).description)
      guard revoked.insert(item).inserted else { continue }
      do throws(PolicyError) {
        try revoke(role, on: topic)
      } catch {
        refused.append((role: role, topic: topic, reason: error.reason))
      }
    }
    // A later item may have revoked the grant on the whole partitioned topic.
    return refused.filter { grants(on: $0.topic)[$0.role]?.isEmpty == false }.map { $0.reason }
  }

  /// The keys of `topicAuth` that are `topic` or one of its partitions.
  func grantedNames(within topic: TopicName) -> [String] {
    topicAuth.keys.filter { key in
      guard key.utf8.starts(with: topic.description.utf8), let name = try? TopicName(key) else { return false }
      return name == topic || name.partitionedTopic == topic
    }
  }
}
