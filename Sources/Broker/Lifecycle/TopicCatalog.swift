import Catalog
import EventLoops
import MetadataStore
import PulsarWire
import Topics

/// Which topics a listing shows.
public enum TopicListMode: Sendable {
  case persistent, nonPersistent, all
}

/// Answers which topics exist and which may be created, without loading any. Thread-safe.
public final class TopicCatalog: Sendable {
  /// etcd's cost for a page grows with the number of keys after it, so pages are large.
  static let topicPageSize: Int = 10_000
  /// For clients that read frames of any size. The limits bound the memory that such lists take.
  private static let longListBytes: Int = 64 << 20
  private static let maxLongLists: Int = 2
  /// This close to a namespace's limit, its topics are listed, because the counter may lack the latest ones.
  private static let exactRoom: Int = 250

  let counter: TopicCounter
  private let longLists: NIOLockedValueBox<Int> = NIOLockedValueBox(0)
  /// How many topics this broker has created in each namespace since it last found ample room for other regions.
  private let uncounted: NIOLockedValueBox<Holdings<NamespaceName>> = NIOLockedValueBox(Holdings())
  private let context: BrokerContext
  private let directory: TopicDirectory
  private let resolver: PolicyResolver
  private let peers: PeerClient

  init(context: BrokerContext, directory: TopicDirectory, resolver: PolicyResolver, peers: PeerClient) {
    (self.context, self.directory) = (context, directory)
    (self.resolver, self.peers) = (resolver, peers)
    counter = TopicCounter(context: context)
  }

  /// Throws unless the topic exists or may be created now. Returns its record, if that had to be read.
  func requireExistence(
    _ name: TopicName, _ namespace: NamespacePolicies, createIfMissing: Bool, isReplicator: Bool
  ) async throws -> MetadataRecord? {
    try resolver.requireNotBeingDeleted(name)
    if let whole = try await resolver.partitionedMetadata(around: name) {
      guard (name.partition ?? 0) < whole.partitions else {
        throw BrokerError(
          .topicNotFound, "Topic \(name) not found: \(name.partitionedTopic) has \(whole.partitions) partitions")
      }
      return nil
    }
    // While it is loaded, a topic without storage does not exist yet.
    if name.isPersistent, context.policies.cachedPartitions(of: name) == nil, let record = try await record(of: name) {
      return record
    }
    if name.partition == nil, let whole = try await resolver.partitionedMetadata(of: name), whole.partitions > 0 {
      if isReplicator { throw BrokerError.partitionedInOneRegion(name, isPartitionedHere: true) }
      throw BrokerError(
        .notAllowed, "Topic \(name) is partitioned: use one of its \(whole.partitions) partitions")
    }

    // A partition without its topic, as when it comes back by itself after a deletion, would be found by nobody.
    guard name.partition == nil else {
      throw BrokerError(
        .topicNotFound, "Topic \(name) not found: \(name.partitionedTopic) is not a partitioned topic")
    }
    guard createIfMissing, isReplicator || resolver.autoCreation(namespace).isAllowed else {
      throw BrokerError.topicNotFound(name)
    }
    try context.policies.requireNoRestore(of: name, forReplication: isReplicator)
    try await requireRoom(in: name.namespace, namespace)
    return nil
  }

  func requireRoom(in namespace: NamespaceName, _ policies: NamespacePolicies, adding: Int = 1) async throws {
    noteCreation(of: adding, in: namespace)
    let limit = policies.maxTopicsPerNamespace ?? context.configuration.defaults.maxTopicsPerNamespace
    guard limit > 0 else { return }
    // Without the non-persistent ones of other brokers: a silent broker must not stop this one.
    if limit - adding > Self.exactRoom, let stored: Int = counter.recentCount(in: namespace),
      try await stored + knownTopics(in: namespace, mode: .nonPersistent).count <= limit - adding - Self.exactRoom
    {
      return
    }
    let count = try await knownTopics(in: namespace, mode: .all).count
    guard count + adding <= limit else {
      throw BrokerError(.preconditionFailed, "Exceed maximum number of topics in namespace \(namespace): \(limit)")
    }
  }

  func noteCreation(of topics: Int, in namespace: NamespaceName) {
    uncounted.withLockedValue { $0[namespace] += topics }
  }

  /// Keeps another region from filling the metadata store, which all namespaces need. Policy sync cannot lift this limit.
  ///
  /// Counting is costly, so it begins only when this broker has created a hundredth of the limit.
  /// - Parameter partitions: how many would be added; nil for a topic without partitions, which may exist already.
  func requireRoomForPeer(toCreate name: TopicName, partitions: Int?) async throws {
    let (namespace, limit): (NamespaceName, Int) = (
      name.namespace, context.configuration.replicationMaxTopicsPerNamespace
    )
    let adding: Int = partitions ?? 1
    guard limit > 0, adding > limit / 100 - uncounted.withLockedValue({ $0[namespace] }) else { return }
    if partitions == nil, try await exists(name) { return }
    let room: Int =
      try await limit - counter.count(in: namespace) - knownTopics(in: namespace, mode: .nonPersistent).count
    guard adding <= room else {
      throw BrokerError(
        .preconditionFailed,
        "Another region cannot create \(name), because \(namespace) would have more than \(limit) topics: "
          + "delete some, or raise replicationMaxTopicsPerNamespace")
    }
    if room - adding > limit / 4 { uncounted.withLockedValue { $0[namespace] = 0 } }
  }

  /// Whether the topic's record exists, or, without storage, whether it is loaded.
  package func exists(_ name: TopicName) async throws -> Bool {
    guard name.isPersistent else {
      return try await peers.askOwner(of: name, .exists) ?? (directory.loaded(name) != nil)
    }
    return try await record(of: name) != nil
  }

  private func record(of name: TopicName) async throws -> MetadataRecord? {
    try await context.metadata.get("/topics/\(name.storagePath)")
  }

  /// The topics of a namespace, partitions by themselves.
  public func listTopics(in namespace: NamespaceName, mode: TopicListMode = .all) async throws -> [TopicName] {
    let known = try await knownTopics(in: namespace, mode: mode)
    var elsewhere: Set<TopicName> = []
    if mode != .persistent {
      elsewhere = Set(try await peers.loadedElsewhere(in: namespace).filter { !$0.isPersistent })
    }
    elsewhere.subtract(known.lazy.filter { !$0.isPersistent })
    // The stored names are almost in order, which makes this fast.
    return (known + elsewhere).sorted()
  }

  /// One page of a namespace's persistent topics, in the order of their percent-encoded names.
  public func listTopics(in namespace: NamespaceName, after: TopicName?, limit: Int) async throws -> [TopicName] {
    _ = try await resolver.namespacePolicies(namespace)
    return try await storedTopics(in: namespace, after: after, limit: limit)
  }

  /// The non-persistent topics and partitions of a namespace that some broker has loaded.
  package func loadedNonPersistentTopics(in namespace: NamespaceName) async throws -> [TopicName] {
    let loaded: [TopicName] = try await directory.all(in: namespace).map(\.name) + peers.loadedElsewhere(in: namespace)
    return Set(loaded.filter { !$0.isPersistent }).sorted()
  }

  private func knownTopics(in namespace: NamespaceName, mode: TopicListMode) async throws -> [TopicName] {
    _ = try await resolver.namespacePolicies(namespace)
    var names: Set<TopicName> = []
    if mode != .persistent {
      names.formUnion(directory.all(in: namespace).map(\.name).filter { !$0.isPersistent })

      for whole in context.policies.partitionedTopics(in: namespace, domain: .nonPersistent) {
        let count = context.policies.cachedPartitions(of: whole)?.partitions ?? 0
        names.formUnion((0..<count).map { whole.partition($0) })
      }
    }
    guard mode != .nonPersistent else { return Array(names) }
    return try await storedTopics(in: namespace) { $0.partition == nil || !context.policies.isBeingDeleted($0) } + names
  }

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
      let keys: [String] = try await context.metadata.keys(prefix: prefix, after: last, limit: wanted)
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

  /// The partitioned topics of a namespace.
  public func listPartitionedTopics(in namespace: NamespaceName, domain: TopicDomain) async throws -> [TopicName] {
    _ = try await resolver.namespacePolicies(namespace)
    return context.policies.partitionedTopics(in: namespace, domain: domain).sorted()
  }

  /// The bytes of names that fit into one frame. The rest of the frame takes less than 64 bytes.
  var topicListLimit: Int { context.configuration.maxMessageSize + PulsarProtocol.frameOverhead - 64 }

  func topicListTooLong(in namespace: NamespaceName) -> BrokerError {
    BrokerError(
      .notAllowed,
      "The list of topics in \(namespace) exceeds the frame limit of \(topicListLimit) bytes: "
        + "subscribe to topics by name, use smaller namespaces, or raise maxMessageSize")
  }

  /// A namespace's topics, without system topics. A namespace that does not exist has none.
  ///
  /// Most clients close a connection on which a frame exceeds `maxMessageSize` by more than the frame overhead. This throws as
  /// soon as the names no longer fit, without reading the rest.
  func topicList(
    of namespace: NamespaceName, mode: TopicListMode, matching pattern: TopicPattern?, mayExceedFrame: Bool = false
  ) async throws -> TopicList {
    do {
      _ = try await resolver.namespacePolicies(namespace)
    } catch let error as BrokerError where error.kind == .namespaceNotFound {
      return TopicList([])
    }
    var (names, bytes): ([String], Int) = ([], 0)
    var isLong: Bool = false
    defer { if isLong { longLists.withLockedValue { $0 -= 1 } } }
    func add(_ page: [TopicName]) throws {
      for topic in page where pattern?.matches(topic) ?? !topic.isSystemTopic {
        let name: String = topic.description
        names.append(name)
        bytes += name.utf8.count + TopicList.nameOverhead
      }
      guard bytes > topicListLimit else { return }
      guard mayExceedFrame, bytes <= Self.longListBytes else { throw topicListTooLong(in: namespace) }
      if isLong { return }
      isLong = true
      let building: Int = longLists.withLockedValue { (count: inout Int) -> Int in
        count += 1
        return count
      }
      guard building <= Self.maxLongLists else {
        throw BrokerError(.notReady, "The broker is building other long topic lists: try again")
      }
    }
    if mode != .persistent { try add(await listTopics(in: namespace, mode: .nonPersistent)) }
    var after: TopicName?
    while mode != .nonPersistent {
      let page: [TopicName] = try await listTopics(in: namespace, after: after, limit: 1000)
      try add(page.filter { $0.partition == nil || !context.policies.isBeingDeleted($0) })
      guard page.count == 1000 else { break }
      after = page.last
    }
    return TopicList(names)
  }
}
