/// What consists of many records and goes as one.
package enum Deletion: Codable, Hashable, Sendable {
  case partitionedTopic(TopicName)
  case namespace(NamespaceName)
  case tenant(String)
}

/// Deletions begin with a mark in the record of what goes: with that one write it is gone for everybody. What is left of it
/// is removed behind the mark, the marked record last, so that it is known after a crash what is to be removed.
extension PolicyStore {
  /// Marks something as deleted. Nothing happens if it is marked already; throws `notFound`.
  package func mark(_ deletion: Deletion) async throws {
    switch deletion {
    case .partitionedTopic(let topic):
      try await update(.partitionedTopic(topic), PartitionedTopicMetadata.self) { present in
        guard var metadata = present else {
          throw PolicyError(code: .topicNotFound, "Partitioned topic does not exist: \(topic)")
        }
        metadata.deleted = true
        return metadata
      }
    case .namespace(let namespace):
      try await update(.namespace(namespace), NamespacePolicies.self, room: .reserve) { present in
        guard var policies = present else { throw Self.missing(namespace) }
        guard policies.protection == nil else {
          throw BrokerError.protected(namespace, in: [localCluster], "delete namespace \(namespace)")
        }
        policies.isBeingDeleted = true
        return policies
      }
    case .tenant(let tenant):
      try await update(.tenant(tenant), TenantInfo.self, room: .reserve) { present in
        guard var info = present else { throw PolicyError(code: .tenantNotFound, "Tenant does not exist: \(tenant)") }
        info.isBeingDeleted = true
        return info
      }
    }
  }

  /// The partitions of a topic, also of one that is being deleted; nil if there is no record.
  package func storedPartitions(of topic: TopicName) async throws -> Int? {
    try await read(.partitionedTopic(topic), PartitionedTopicMetadata.self)?.partitions
  }

  /// By the word of the store: what has been removed may have been created again.
  package func isMarked(_ deletion: Deletion) async throws -> Bool {
    switch deletion {
    case .partitionedTopic(let name):
      try await read(.partitionedTopic(name), PartitionedTopicMetadata.self)?.deleted == true
    case .namespace(let name): try await read(.namespace(name), NamespacePolicies.self)?.isBeingDeleted == true
    case .tenant(let name): try await read(.tenant(name), TenantInfo.self)?.isBeingDeleted == true
    }
  }
}
