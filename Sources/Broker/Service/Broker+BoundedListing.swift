import Catalog

/// Lists a namespace for the binary protocol, which has no paging.
extension Broker {
  /// The most bytes that Protobuf adds to one name: its tag and its length.
  private static let nameOverhead: Int = 3

  /// The full names of a namespace's topics, in order.
  ///
  /// Clients close a connection on which a frame exceeds `maxMessageSize` by more than the frame overhead. This throws as soon
  /// as the names no longer fit, without reading the rest.
  func topicNamesForOneFrame(in namespace: NamespaceName, mode: TopicListMode, limit: Int) async throws -> [String] {
    var (topics, bytes): ([TopicName], Int) = ([], 0)
    func add(_ page: [TopicName]) throws {
      topics += page
      bytes += page.reduce(0) { $0 + $1.description.utf8.count + Self.nameOverhead }
      guard bytes > limit else { return }
      throw BrokerError(
        .notAllowed,
        "The list of topics in \(namespace) exceeds the frame limit of \(limit) bytes: "
          + "subscribe to topics by name, use smaller namespaces, or raise maxMessageSize")
    }
    if mode != .persistent { try add(await listTopics(in: namespace, mode: .nonPersistent)) }
    var after: TopicName?
    while mode != .nonPersistent {
      let page: [TopicName] = try await listTopics(in: namespace, after: after, limit: 1000)
      try add(page.filter { $0.partition == nil || !policies.isBeingDeleted($0) })
      guard page.count == 1000 else { break }
      after = page.last
    }
    return topics.sorted().map(\.description)
  }
}
