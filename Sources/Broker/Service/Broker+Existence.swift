import Catalog
import MetadataStore

/// Which topics exist, and which may come into being.
extension Broker {
  /// Throws unless the topic exists or may be created now. Returns its record, if that had to be read.
  func requireExistence(
    _ name: TopicName, _ namespace: NamespacePolicies, createIfMissing: Bool, isReplicator: Bool
  ) async throws -> MetadataRecord? {
    try requireNotBeingDeleted(name)
    if let whole = try await partitionedMetadata(around: name) {
      guard (name.partition ?? 0) < whole.partitions else {
        throw BrokerError(
          .topicNotFound, "Topic \(name) not found: \(name.partitionedTopic) has \(whole.partitions) partitions")
      }
      return nil
    }
    // While it is loaded, a topic without storage does not exist yet.
    if name.isPersistent, policies.cachedPartitions(of: name) == nil, let record = try await record(of: name) {
      return record
    }
    if name.partition == nil, let whole = try await partitionedMetadata(of: name), whole.partitions > 0 {
      throw BrokerError(
        .notAllowed, "Topic \(name) is partitioned: use one of its \(whole.partitions) partitions")
    }

    // A partition without its topic, as when it comes back by itself after a deletion, would be found by nobody.
    guard name.partition == nil else {
      throw BrokerError(
        .topicNotFound, "Topic \(name) not found: \(name.partitionedTopic) is not a partitioned topic")
    }
    guard createIfMissing, isReplicator || autoCreation(namespace).isAllowed else {
      throw BrokerError.topicNotFound(name)
    }
    try await requireRoom(in: name.namespace, namespace)
    return nil
  }

  func requireRoom(in namespace: NamespaceName, _ policies: NamespacePolicies, adding: Int = 1) async throws {
    let limit = policies.maxTopicsPerNamespace ?? configuration.defaults.maxTopicsPerNamespace
    guard limit > 0 else { return }
    // Without the non-persistent ones of other brokers: a silent broker must not stop this one.
    let count = try await knownTopics(in: namespace, mode: .all).count
    guard count + adding <= limit else {
      throw BrokerError(.preconditionFailed, "Exceed maximum number of topics in namespace \(namespace): \(limit)")
    }
  }

  /// Whether the topic's record exists, or, without storage, whether it is loaded.
  package func exists(_ name: TopicName) async throws -> Bool {
    guard name.isPersistent else { return try await askOwner(of: name, .exists) ?? (directory.loaded(name) != nil) }
    return try await record(of: name) != nil
  }

  private func record(of name: TopicName) async throws -> MetadataRecord? {
    try await metadata.get("/topics/\(name.storagePath)")
  }

  func allowsAutoCreation(in namespace: NamespaceName) -> Bool {
    policies.cachedPolicies(for: namespace).map { autoCreation($0).isAllowed } ?? false
  }

  func autoCreation(_ namespace: NamespacePolicies) -> (isAllowed: Bool, partitions: Int) {
    guard let own = namespace.autoTopicCreationOverride else {
      return (configuration.allowAutoTopicCreation, configuration.defaultNumPartitions)
    }
    return (own.allowAutoTopicCreation, own.topicType == "partitioned" ? own.defaultNumPartitions ?? 1 : 0)
  }
}
