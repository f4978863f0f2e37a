import Bytes
import Catalog
import Topics

/// Creates topics and partitions. Thread-safe.
public final class TopicCreator: Sendable {
  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let catalog: TopicCatalog
  private let topics: TopicProvider
  private let subscriptions: SubscriptionAdmin

  init(
    context: BrokerContext, resolver: PolicyResolver, catalog: TopicCatalog, topics: TopicProvider,
    subscriptions: SubscriptionAdmin
  ) {
    (self.context, self.resolver) = (context, resolver)
    (self.catalog, self.topics, self.subscriptions) = (catalog, topics, subscriptions)
  }

  /// Makes a topic that is not partitioned. Throws `conflict` if it exists.
  public func createTopic(_ name: TopicName, properties: NameMap<String> = [:]) async throws {
    let namespace = try await resolver.namespacePolicies(name.namespace)
    if try await resolver.partitionedMetadata(of: name) != nil {
      throw BrokerError(.conflict, "This topic already exists: \(name) is partitioned")
    }
    if try await catalog.exists(name) { throw BrokerError(.conflict, "This topic already exists: \(name)") }
    if name.partition != nil, try await resolver.partitionedMetadata(of: name.partitionedTopic) == nil {
      throw BrokerError(
        .preconditionFailed,
        "\(name) would be a partition of \(name.partitionedTopic), which is not a partitioned topic: create the "
          + "partitioned topic instead"
      )
    }
    try await catalog.requireRoom(in: name.namespace, namespace)
    try await topics.open(name)
    guard !properties.isEmpty else { return }
    do {
      try await context.policies.updateTopicPolicies(name) { $0.properties = properties }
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
    try context.policies.requireNoRestore(of: name, forReplication: true)
    guard partitions > 0 else {
      throw BrokerError(.preconditionFailed, "Number of partitions should be more than 0")
    }
    guard partitions <= context.configuration.maxNumPartitionsPerPartitionedTopic else {
      throw BrokerError(
        .preconditionFailed,
        "Number of partitions should be less than or equal to \(context.configuration.maxNumPartitionsPerPartitionedTopic)"
      )
    }
    let namespace = try await resolver.namespacePolicies(name.namespace)
    try resolver.requireNotBeingDeleted(name)
    if try await catalog.exists(name) { throw BrokerError(.conflict, "This topic already exists: \(name)") }
    try await catalog.requireRoom(in: name.namespace, namespace, adding: partitions)
    do {
      var metadata: PartitionedTopicMetadata = PartitionedTopicMetadata(
        partitions: partitions, properties: properties.isEmpty ? nil : properties)
      metadata.remotePartitionLimit = isLocalOnly ? 0 : nil
      try await context.policies.createPartitionedTopic(name, metadata)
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
    try context.policies.requireNoRestore(of: name, forReplication: true)
    guard partitions <= context.configuration.maxNumPartitionsPerPartitionedTopic else {
      throw BrokerError(
        .preconditionFailed,
        "Number of partitions should be less than or equal to \(context.configuration.maxNumPartitionsPerPartitionedTopic)"
      )
    }
    let inheritance: Inheritance = try await inheritance(of: name)
    do {
      try await context.policies.updatePartitionedTopic(name) { metadata in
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
    try await pass(inheritance, to: (0..<partitions).map(name.partition))
  }

  /// The partitions that exist, and their subscriptions. Where their settings differ, the lowest partition's apply.
  private typealias Inheritance = (partitions: Set<TopicName>, subscriptions: [SubscriptionSettings])

  private func inheritance(of name: TopicName) async throws -> Inheritance {
    var (result, names): (Inheritance, Set<Name>) = (([], []), [])
    guard name.isPersistent, let whole = try await resolver.partitionedMetadata(of: name) else { return result }
    for partition in (0..<whole.partitions).map(name.partition) where try await catalog.exists(partition) {
      result.partitions.insert(partition)
      result.subscriptions += try await subscriptions.settings(on: partition).filter {
        names.insert(Name($0.name)).inserted
      }
    }
    result.subscriptions.sort { Name($0.name) < Name($1.name) }
    return result
  }

  /// What is published to a new partition before a consumer finds it belongs to every subscription too.
  private func pass(_ inheritance: Inheritance, to partitions: [TopicName]) async throws {
    for partition in partitions where !inheritance.subscriptions.isEmpty {
      try await subscriptions.inherit(
        inheritance.subscriptions, on: partition, isNew: !inheritance.partitions.contains(partition))
    }
  }

  /// Makes the partitions of a partitioned topic that do not exist. Throws `topicNotFound` if it is not partitioned.
  public func createMissingPartitions(of name: TopicName) async throws {
    guard let whole = try await resolver.partitionedMetadata(of: name) else { throw BrokerError.topicNotFound(name) }
    var missing: [TopicName] = []
    for partition in (0..<whole.partitions).map(name.partition) where name.isPersistent {
      if try await !catalog.exists(partition) { missing.append(partition) }
    }
    guard !missing.isEmpty else { return }
    let inheritance: Inheritance = try await inheritance(of: name)
    try await createPartitions(of: name, 0..<whole.partitions)
    try await pass(inheritance, to: missing)
  }

  private func createPartitions(of name: TopicName, _ range: Range<Int>) async throws {
    guard name.isPersistent else { return }
    for index in range {
      let partition = name.partition(index)
      if try await catalog.exists(partition) { continue }
      try await topics.open(partition)
    }
  }

  /// The number of partitions, 0 for a topic that is not partitioned. One that does not exist is made, in the form that
  /// policies say, if `allowAutoCreation` is set and they allow it; otherwise throws `topicNotFound`.
  public func partitions(of name: TopicName, allowAutoCreation: Bool = false) async throws -> Int {
    let namespace = try await resolver.namespacePolicies(name.namespace)
    try resolver.requireNotBeingDeleted(name)
    if let known = try await resolver.partitionedMetadata(of: name) { return known.partitions }
    if let whole = try await resolver.partitionedMetadata(around: name) {
      guard (name.partition ?? 0) < whole.partitions else { throw BrokerError.topicNotFound(name) }
      return 0
    }
    if try await catalog.exists(name) { return 0 }
    // The restore decides whether the topic has partitions.
    if allowAutoCreation { try context.policies.requireNoRestore(of: name) }
    let creation = resolver.autoCreation(namespace)
    guard allowAutoCreation, creation.isAllowed else { throw BrokerError.topicNotFound(name) }
    guard creation.partitions > 0, name.partition == nil else { return 0 }
    do {
      try await createPartitionedTopic(name, partitions: creation.partitions)
    } catch let error as BrokerError where error.kind == .conflict {
      // Somebody else was faster.
      return try await resolver.partitionedMetadata(of: name)?.partitions ?? 0
    }
    return creation.partitions
  }

  /// Gives a partition that another region sends the partitioned topic around it, with at least as many partitions as
  /// there: clients here would not find its messages otherwise. A Pulsar cluster does not say how many: there the topic grows
  /// with the partitions that come.
  ///
  /// Throws if the namespace has no room for the topic, with or without partitions.
  func prepareForPeer(_ name: TopicName, atLeast text: String?, mayCreate: Bool = true) async throws {
    guard let partition = name.partition else {
      return try await catalog.requireRoomForPeer(toCreate: name, partitions: nil)
    }
    let partitions = max(text.flatMap { Int($0) } ?? 0, partition + 1)
    let whole = name.partitionedTopic
    if let present = try await resolver.partitionedMetadata(of: whole) {
      if present.partitions < partitions {
        let added: Int = partitions - present.partitions
        try await catalog.requireRoomForPeer(toCreate: name, partitions: added)
        try await updatePartitions(whole, to: partitions, isLocalOnly: present.remotePartitionLimit != nil)
        catalog.noteCreation(of: added, in: name.namespace)
      }
      return
    }
    guard mayCreate else { return }
    try await catalog.requireRoomForPeer(toCreate: name, partitions: partitions)
    do {
      try await createPartitionedTopic(whole, partitions: partitions)
    } catch let error as BrokerError where error.kind == .conflict {
      // Another partition's stream was faster.
      if try await resolver.partitionedMetadata(of: whole) != nil { return }
      guard try await catalog.exists(whole) else { throw error }
      throw BrokerError.partitionedInOneRegion(whole, isPartitionedHere: false)
    }
  }
}

extension BrokerError {
  /// Refuses another region's stream. Neither copy can store the messages of the other.
  static func partitionedInOneRegion(_ name: TopicName, isPartitionedHere: Bool) -> BrokerError {
    BrokerError(
      .notAllowed,
      "Topic \(name) is partitioned only in the \(isPartitionedHere ? "destination" : "source"): delete it with --force "
        + "in the standby or in one region (`topics delete-partitioned-topic` or `topics delete`), which discards the "
        + "messages that were published to that copy")
  }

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
