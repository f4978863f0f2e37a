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
  /// Returns false if there are none. Throws `preconditionFailed` for a partition whose only grant is on the whole topic.
  @discardableResult
  package mutating func revoke(_ role: String, on topic: TopicName) throws(PolicyError) -> Bool {
    let names = grantedNames(within: topic).filter { topicAuth[$0]?[role] != nil }
    if names.isEmpty, topicAuth[topic.partitionedTopic.description]?[role] != nil {
      throw PolicyError(
        .preconditionFailed,
        "Permissions are not set at the topic level for \(role) on \(topic)"
          + ": the grant is on all of \(topic.partitionedTopic), so revoke it there")
    }
    for name in names { topicAuth[name]?[role] = nil }
    return !names.isEmpty
  }

  /// The keys of `topicAuth` that are `topic` or one of its partitions.
  func grantedNames(within topic: TopicName) -> [String] {
    topicAuth.keys.filter { key in
      guard key.utf8.starts(with: topic.description.utf8), let name = try? TopicName(key) else { return false }
      return name == topic || name.partitionedTopic == topic
    }
  }
}
