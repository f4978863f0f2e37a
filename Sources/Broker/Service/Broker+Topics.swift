import Topics
import Catalog
import Bytes
import MetadataStore
import PulsarWire
import TopicLog

/// Which topics a listing shows.
public enum TopicListMode: Sendable {
  case persistent, nonPersistent, all
}

/// Creating, listing and deleting topics.
extension Broker {
  /// Makes a topic that is not partitioned. Throws `conflict` if it exists.
  public func createTopic(_ name: TopicName, properties: NameMap<String> = [:]) async throws {
    let namespace = try await namespacePolicies(name.namespace)
    if try await partitionedMetadata(of: name) != nil {
      throw BrokerError(.conflict, "This topic already exists: \(name) is partitioned")
    }
    if try await exists(name) { throw BrokerError(.conflict, "This topic already exists: \(name)") }
    if name.partition != nil, try await partitionedMetadata(of: name.partitionedTopic) == nil {
      throw BrokerError(
        .preconditionFailed,
        "\(name) would be a partition of \(name.partitionedTopic), which is not a partitioned topic: create the "
          + "partitioned topic instead"
      )
    }
    try await requireRoom(in: name.namespace, namespace)
    try await open(name)
    guard !properties.isEmpty else { return }
    do {
      try await policies.updateTopicPolicies(name) { $0.properties = properties }
    } catch let error as PolicyError {
      throw BrokerError(error)
    }
  }

  /// Makes a topic of `partitions` partitions, which exist at once. Throws `conflict` if the topic exists in any form.
  public func createPartitionedTopic(
    _ name: TopicName, partitions: Int, properties: NameMap<String> = [:]
  ) async throws {
    try await createPartitionedTopic(name, partitions: partitions, properties: properties, isLocalOnly: false)
  }

  /// Creates a partitioned topic. With `isLocalOnly`, this region does not create it in Pulsar clusters.
  public func createPartitionedTopic(
    _ name: TopicName, partitions: Int, properties: NameMap<String>, isLocalOnly: Bool
  ) async throws {
    guard partitions > 0 else {
      throw BrokerError(.preconditionFailed, "Number of partitions should be more than 0")
    }
    guard partitions <= configuration.maxNumPartitionsPerPartitionedTopic else {
      throw BrokerError(
        .preconditionFailed,
        "Number of partitions should be less than or equal to \(configuration.maxNumPartitionsPerPartitionedTopic)")
    }
    let namespace = try await namespacePolicies(name.namespace)
    try requireNotBeingDeleted(name)
    if try await exists(name) { throw BrokerError(.conflict, "This topic already exists: \(name)") }
    try await requireRoom(in: name.namespace, namespace, adding: partitions)
    do {
      var metadata: PartitionedTopicMetadata = PartitionedTopicMetadata(
        partitions: partitions, properties: properties.isEmpty ? nil : properties)
      metadata.remotePartitionLimit = isLocalOnly ? 0 : nil
      try await policies.createPartitionedTopic(name, metadata)
    } catch let error as PolicyError {
      throw BrokerError(error)
    }
    try await createPartitions(of: name, 0..<partitions)
  }

  /// Makes a partitioned topic larger. Throws `preconditionFailed` if it would become smaller.
  public func updatePartitions(_ name: TopicName, to partitions: Int) async throws {
    try await updatePartitions(name, to: partitions, isLocalOnly: false)
  }

  /// Adds partitions. With `isLocalOnly`, this region does not add them in Pulsar clusters.
  public func updatePartitions(_ name: TopicName, to partitions: Int, isLocalOnly: Bool) async throws {
    guard partitions <= configuration.maxNumPartitionsPerPartitionedTopic else {
      throw BrokerError(
        .preconditionFailed,
        "Number of partitions should be less than or equal to \(configuration.maxNumPartitionsPerPartitionedTopic)")
    }
    let subscriptions = try await durableSubscriptions(of: name)
    do {
      try await policies.updatePartitionedTopic(name) { metadata in
        guard partitions >= metadata.partitions else {
          throw BrokerError(
            .preconditionFailed,
            "Number of partitions cannot be reduced from \(metadata.partitions) to \(partitions)")
        }
        metadata.remotePartitionLimit = isLocalOnly ? metadata.remotePartitionLimit ?? metadata.partitions : nil
        metadata.initialPartitions = metadata.initialPartitions ?? metadata.partitions
        metadata.partitions = partitions
      }
    } catch let error as PolicyError {
      throw BrokerError(error)
    }
    try await createPartitions(of: name, 0..<partitions)
    // What is published to a new partition before a consumer finds it belongs to every subscription too.
    for index in 0..<partitions where name.isPersistent {
      for subscription in subscriptions {
        do {
          try await createSubscription(subscription, on: name.partition(index), at: .earliest)
        } catch let error as BrokerError where error.kind == .conflict {
          // The partition has it already.
        }
      }
    }
  }

  /// Makes the partitions of a partitioned topic that do not exist. Throws `topicNotFound` if it is not partitioned.
  public func createMissingPartitions(of name: TopicName) async throws {
    guard let whole = try await partitionedMetadata(of: name) else { throw BrokerError.topicNotFound(name) }
    try await createPartitions(of: name, 0..<whole.partitions)
  }

  private func createPartitions(of name: TopicName, _ range: Range<Int>) async throws {
    guard name.isPersistent else { return }
    for index in range {
      let partition = name.partition(index)
      if try await exists(partition) { continue }
      try await open(partition)
    }
  }

  /// Makes a topic exist. As an operator asks for it, it does not matter whether clients may create topics.
  func open(_ name: TopicName) async throws {
    if try await passOn(.open, for: name) { return }
    _ = try await topic(name, createIfMissing: true, isReplicator: true)
  }

  /// The number of partitions, 0 for a topic that is not partitioned. One that does not exist is made, in the form that
  /// policies say, if `allowAutoCreation` is set and they allow it; otherwise throws `topicNotFound`.
  public func partitions(of name: TopicName, allowAutoCreation: Bool = false) async throws -> Int {
    let namespace = try await namespacePolicies(name.namespace)
    try requireNotBeingDeleted(name)
    if let known = try await partitionedMetadata(of: name) { return known.partitions }
    if let whole = try await partitionedMetadata(around: name) {
      guard (name.partition ?? 0) < whole.partitions else { throw BrokerError.topicNotFound(name) }
      return 0
    }
    if try await exists(name) { return 0 }
    let creation = autoCreation(namespace)
    guard allowAutoCreation, creation.isAllowed else { throw BrokerError.topicNotFound(name) }
    guard creation.partitions > 0, name.partition == nil else { return 0 }
    do {
      try await createPartitionedTopic(name, partitions: creation.partitions)
    } catch let error as BrokerError where error.kind == .conflict {
      // Somebody else was faster.
      return try await partitionedMetadata(of: name)?.partitions ?? 0
    }
    return creation.partitions
  }

  /// The metadata of a partitioned topic; nil if it is not partitioned.
  public func partitionedTopic(_ name: TopicName) async throws -> PartitionedTopicMetadata? {
    try await partitionedMetadata(of: name)
  }

  /// The topics of a namespace, partitions by themselves.
  public func listTopics(in namespace: NamespaceName, mode: TopicListMode = .all) async throws -> [TopicName] {
    let known = try await knownTopics(in: namespace, mode: mode)
    var elsewhere: Set<TopicName> = []
    if mode != .persistent { elsewhere = Set(try await loadedElsewhere(in: namespace).filter { !$0.isPersistent }) }
    elsewhere.subtract(known.lazy.filter { !$0.isPersistent })
    // The stored names are almost in order, which makes this fast.
    return (known + elsewhere).sorted()
  }

  /// The non-persistent topics and partitions of a namespace that some broker has loaded.
  package func loadedNonPersistentTopics(in namespace: NamespaceName) async throws -> [TopicName] {
    let loaded: [TopicName] = try await directory.all(in: namespace).map(\.name) + loadedElsewhere(in: namespace)
    return Set(loaded.filter { !$0.isPersistent }).sorted()
  }

  func knownTopics(in namespace: NamespaceName, mode: TopicListMode) async throws -> [TopicName] {
    _ = try await namespacePolicies(namespace)
    var names: Set<TopicName> = []
    if mode != .persistent {
      names.formUnion(directory.all(in: namespace).map(\.name).filter { !$0.isPersistent })

      for whole in policies.partitionedTopics(in: namespace, domain: .nonPersistent) {
        let count = policies.cachedPartitions(of: whole)?.partitions ?? 0
        names.formUnion((0..<count).map { whole.partition($0) })
      }
    }
    guard mode != .nonPersistent else { return Array(names) }
    return try await storedTopics(in: namespace) { $0.partition == nil || !policies.isBeingDeleted($0) } + names
  }

  /// etcd's cost for a page grows with the number of keys after it, so pages are large.
  private static let topicPageSize: Int = 10_000

  /// The topics that have a record, page by page: a loop that went through 100,000 at once would stand still.
  func storedTopics(in namespace: NamespaceName, where isWanted: (TopicName) -> Bool = { _ in true }) async throws
    -> [TopicName]
  {
    var (names, page): ([TopicName], [TopicName]) = ([], [])
    repeat {
      page = try await storedTopics(in: namespace, after: page.last, limit: Self.topicPageSize)
      names += page.filter(isWanted)
    } while page.count == Self.topicPageSize
    return names
  }

  /// One page of the topics that have a record, in the order of their encoded names. It is empty after the last topic.
  func storedTopics(in namespace: NamespaceName, after: TopicName?, limit: Int) async throws -> [TopicName] {
    let prefix: String = Self.topicKeyPrefix(of: namespace)
    var (names, last): ([TopicName], String?) = ([], after.map { prefix + $0.encodedLocalName })
    while names.count < limit {
      let wanted: Int = min(Self.topicPageSize, limit - names.count)
      let keys: [String] = try await metadata.keys(prefix: prefix, after: last, limit: wanted)
      names += keys.compactMap { Self.topic(atKey: $0, after: prefix, in: namespace) }
      guard keys.count == wanted else { break }
      last = keys.last
    }
    return names
  }

  static func topicKeyPrefix(of namespace: NamespaceName) -> String { "/topics/\(namespace)/persistent/" }

  static func topic(atKey key: String, after prefix: String, in namespace: NamespaceName) -> TopicName? {
    TopicName.decodeLocalName(Substring(key.utf8.dropFirst(prefix.utf8.count))).flatMap {
      // A key that is not a valid name is not a topic.
      try? TopicName(domain: .persistent, namespace: namespace, localName: $0)
    }
  }

  /// One page of a namespace's persistent topics, in the order of their percent-encoded names.
  public func listTopics(in namespace: NamespaceName, after: TopicName?, limit: Int) async throws -> [TopicName] {
    _ = try await namespacePolicies(namespace)
    return try await storedTopics(in: namespace, after: after, limit: limit)
  }

  /// The partitioned topics of a namespace.
  public func listPartitionedTopics(in namespace: NamespaceName, domain: TopicDomain) async throws -> [TopicName] {
    _ = try await namespacePolicies(namespace)
    return policies.partitionedTopics(in: namespace, domain: domain).sorted()
  }

  /// Names of the topics that are loaded.
  public var loadedTopics: [TopicName] { directory.all.map(\.name).sorted() }

  /// Deletes a topic with everything in it. Without `force`, connected clients, a backlog and replication are
  /// reasons to refuse.
  public func deleteTopic(_ name: TopicName, force: Bool) async throws {
    if try await passOn(.delete(force: force), for: name) { return }
    try await deleteTopic(name, force ? .forced : .unused)
  }

  /// What a topic is when it is deleted.
  enum TopicEnd {
    /// Whatever an operator gives up.
    case forced
    /// Without clients and backlog.
    case unused
    /// What policies have deleted by itself, with its subscriptions if they say so.
    case forsaken
  }

  func deleteTopic(_ name: TopicName, _ end: TopicEnd) async throws {
    if let whole = try await partitionedMetadata(of: name), whole.partitions > 0 {
      throw BrokerError(.conflict, "\(name) is partitioned: delete the partitioned topic")
    }
    guard try await exists(name) else { throw BrokerError.topicNotFound(name) }
    guard name.isPersistent else {
      if end != .forced, case .nonPersistent(let topic)? = directory.loaded(name) {
        try await topic.requireDeletable()
      }
      await directory.remove(name) { await $0.close() }
      return
    }
    if end != .forced {
      // Checked and closed in one: nobody can publish in between. Nothing that may fail comes behind that but the removal,
      // after which a topic that is still there is loaded anew.
      try await existingTopic(name).onLoop { topic in
        if end == .forsaken { try topic.requireForsaken() } else { try topic.requireDeletable() }
        topic.beginClosing(.subscriptionDeleted)
      }
    }
    try await removeTopic(name)
    if name.partition == nil {
      try await schemas.delete(name, force: true)
      // Other regions may use it still, and would not tell again what holds everywhere.
      await logger.attempt("delete the policies of \(name)") {
        try await policies.deleteTopicPolicies(name, keepingGlobal: end == .forsaken)
      }
    }
  }

  /// Closes a topic, which is loaded again when it is asked for. Nothing happens to one that is not loaded.
  public func unloadTopic(_ name: TopicName) async throws {
    if try await passOn(.unload, for: name) { return }
    if let whole = try await partitionedMetadata(of: name) {
      for index in 0..<whole.partitions { await directory.remove(name.partition(index)) { await self.close($0) } }
      return
    }
    guard try await exists(name) else { throw BrokerError.topicNotFound(name) }
    await directory.remove(name) { await self.close($0) }
  }

  /// Closes every topic of a namespace; each is loaded again when it is asked for.
  public func unloadNamespace(_ namespace: NamespaceName) async {
    await withTaskGroup(of: Void.self) { group in
      for topic in directory.all(in: namespace) {
        group.addTask { await self.directory.remove(topic.name) { await self.close($0) } }
      }
    }
  }

  /// Ends a topic for good. Returns its last position.
  public func terminateTopic(_ name: TopicName) async throws -> Position {
    if try await partitionedMetadata(of: name) != nil {
      throw BrokerError(.notAllowed, "A partitioned topic must be terminated one partition at a time")
    }
    if let last: Position = try await askOwner(of: name, .terminate) { return last }
    return try await existingTopic(name).terminate()
  }

  /// Deletes acknowledged data now that retention gives up.
  public func trimTopic(_ name: TopicName) async throws {
    if try await passOn(.trim, for: name) { return }
    try await existingTopic(name).log.trim()
  }

}

extension BrokerError {
  /// What the policy store refuses.
  package init(_ error: PolicyError) {
    switch error.kind {
    case .badRequest: self.init(.badRequest, error.reason)
    case .forbidden: self.init(.notAllowed, error.reason)
    case .notFound: self.init(.topicNotFound, error.reason)
    case .conflict: self.init(.conflict, error.reason)
    case .preconditionFailed: self.init(.preconditionFailed, error.reason)
    case .unprocessable: self.init(.replicated, error.reason)
    case .internalError: self.init(.metadata, error.reason)
    }
  }
}
