import Catalog
import EventLoops
import MetadataStore
import Ownership
import Schemas
import TopicLog
import Topics

/// What a deletion waits for in a namespace that has a backup.
package protocol DeletionWitness: AnyObject, Sendable {
  /// Seals a topic of this broker, and returns when the backup has all of it.
  func willDelete(_ topic: TopicName) async throws
  /// All topics of the namespace are gone.
  func willDelete(_ namespace: NamespaceName) async throws
}

/// Gives a backup access to this broker's topics, including those that are unloaded or marked as deleted. Thread-safe.
package struct BackupTopics: Sendable {
  /// Two claims are equal if the broker has neither gained nor lost a topic of the namespace between them.
  package struct Claim: Equatable, Sendable {
    fileprivate let listing: IdleTopics.Listing
    /// Nil for the only broker of a region.
    package let ranges: [HashRange]?
  }

  private let broker: Broker
  private var context: BrokerContext { broker.context }

  package init(_ broker: Broker) { self.broker = broker }

  package var schemas: SchemaRegistry { context.schemas }
  package var group: any EventLoopGroup { context.group }

  package func claim(on namespace: NamespaceName) -> Claim {
    let holding: BundleOwnership.Holding? = context.ownership?.holding(of: namespace)
    return Claim(
      listing: IdleTopics.Listing(holding: holding, restorations: context.metadata.restorations),
      ranges: context.ownership == nil ? nil : holding?.ranges ?? [])
  }

  /// Whether each of this broker's topics is present or in the index. A deleted namespace has no index.
  package func isListed(_ namespace: NamespaceName) -> Bool { broker.indexer.currentListing(of: namespace) != nil }

  /// The topics that are loaded, being loaded or being closed.
  package func present(in namespace: NamespaceName) -> [TopicName] {
    broker.directory.present(in: namespace).filter(\.isPersistent)
  }

  package func isPresent(_ name: TopicName) -> Bool { broker.directory.isPresent(name) }
  package func owns(_ name: TopicName) -> Bool { context.owns(name) }

  package func loaded(_ name: TopicName) -> Topic? {
    if case .persistent(let topic)? = broker.directory.observed(name) { topic } else { nil }
  }

  /// Up to `limit` of the unloaded topics that meet a condition, and the number of all such topics.
  /// - Parameter isWanted: gets nil for a topic without a backup cursor, and for one whose metadata has not been read.
  package func unloaded(
    in namespace: NamespaceName, limit: Int, where isWanted: (BackupStanding?, _ isExamined: Bool) -> Bool
  ) -> (names: [TopicName], total: Int) {
    broker.idleTopics.names(in: namespace, limit: limit) { isWanted($0.backup, $0.destinations != nil) }
  }

  package func examine(_ name: TopicName) async { if !isPresent(name) { await broker.indexer.examine(name) } }

  /// This broker's topics, by the word of the metadata store.
  package func stored(in namespace: NamespaceName) async throws -> [TopicName] {
    try await broker.catalog.storedTopics(in: namespace, where: context.owns)
  }

  /// Looks at the loaded topics on their loops, a few at a time.
  package func inspect<Value: Sendable>(_ names: [TopicName], _ look: @escaping @Sendable (Topic) -> Value) async
    -> [Value]
  {
    var values: [Value] = []
    let byLoop: [Int: [Topic]] = Dictionary(grouping: names.compactMap(loaded)) { $0.eventLoop.id }
    for (_, topics) in byLoop.sorted(by: { $0.key < $1.key }) {
      for start in stride(from: 0, to: topics.count, by: 128) {
        values += await topics[0].eventLoop.perform { topics[start...].prefix(128).map(look) }
      }
    }
    return values
  }

  /// The bytes that the backup could save of this broker's topics, and has not.
  package func backlogBytes(in namespace: NamespaceName) async -> Int64 {
    let loaded: [Int64] = await inspect(present(in: namespace)) { topic in
      let undecided: Int64 = topic.log.sizeInBytes(from: topic.log.position(after: topic.backup.decided.through))
      return max(0, (topic.backup.cursor?.backlogSize ?? 0) - undecided)
    }
    return broker.idleTopics.profiles(in: namespace).reduce(loaded.reduce(0, +)) {
      $0 + ($1.profile.backup?.backlogBytes ?? 0) * Int64($1.topics)
    }
  }

  // MARK: Loading

  /// Loads a topic without counting that as a use. Nil if it does not exist.
  package func visit(_ name: TopicName) async throws -> Topic? {
    if let topic: Topic = loaded(name) { return topic }
    do {
      let loaded: LoadedTopic = try await broker.directory.get(name, isVisit: true) { try await load(name) }
      if case .persistent(let topic) = loaded { return topic } else { return nil }
    } catch {
      guard (error as? BrokerError)?.kind == .topicNotFound, try await !broker.catalog.exists(name) else { throw error }
      return nil
    }
  }

  private func load(_ name: TopicName) async throws -> LoadedTopic {
    guard let record: MetadataRecord = try await context.metadata.get(TopicLog.Outline.root + name.storagePath) else {
      broker.idleTopics.forget(name)
      throw BrokerError.topicNotFound(name)
    }
    guard context.policies.isBeingDeleted(name) else {
      return try await broker.topics.loadIndexed(name, createIfMissing: false, isReplicator: false)
    }
    let namespace: NamespacePolicies? = try await context.policies.read(
      .namespace(name.namespace), NamespacePolicies.self)
    let policies: EffectivePolicies = try await broker.resolver.effectivePolicies(
      name, namespace ?? NamespacePolicies())
    let topic: Topic = try await context.loader.load(name, record: record, policies: policies, on: group.next()) {
      try await context.ownership?.confirm(name)
    }
    await topic.eventLoop.perform { topic.backup.seal() }
    broker.idleTopics.forget(name)
    return .persistent(topic)
  }

  package func applyPolicies(to topic: Topic) async { await broker.policyUpdater.refresh(.persistent(topic)) }

  /// Closes a topic after a visit, unless it is needed.
  package func leave(_ name: TopicName) async {
    guard let topic: Topic = loaded(name),
      await topic.perform({ $0.usage.prepareUnloading(nowMs: WallClock.nowMs()) }) == .ready
    else { return }
    await broker.directory.remove(name, unlessWantedAfterMs: .min) { await broker.indexer.close($0) }
  }

  package func unload(_ topic: Topic) async {
    guard loaded(topic.name) === topic else { return }
    await broker.directory.remove(topic.name) { await broker.indexer.close($0) }
  }
}
