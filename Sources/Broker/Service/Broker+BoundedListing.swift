import Catalog
import PulsarWire

/// Lists a namespace for the binary protocol, which has no paging.
extension Broker {
  /// The bytes of names that fit into one frame. The rest of the frame takes less than 64 bytes.
  var topicListLimit: Int { configuration.maxMessageSize + PulsarProtocol.frameOverhead - 64 }

  func topicListTooLong(in namespace: NamespaceName) -> BrokerError {
    BrokerError(
      .notAllowed,
      "The list of topics in \(namespace) exceeds the frame limit of \(topicListLimit) bytes: "
        + "subscribe to topics by name, use smaller namespaces, or raise maxMessageSize")
  }

  /// A namespace's topics, without system topics. A namespace that does not exist has none.
  ///
  /// Clients close a connection on which a frame exceeds `maxMessageSize` by more than the frame overhead. This throws as soon
  /// as the names no longer fit, without reading the rest.
  func topicList(of namespace: NamespaceName, mode: TopicListMode, matching pattern: TopicPattern?) async throws
    -> TopicList
  {
    do {
      _ = try await namespacePolicies(namespace)
    } catch let error as BrokerError where error.kind == .namespaceNotFound {
      return TopicList([])
    }
    var (names, bytes): ([String], Int) = ([], 0)
    func add(_ page: [TopicName]) throws {
      for topic in page where pattern?.matches(topic) ?? !topic.isSystemTopic {
        let name: String = topic.description
        names.append(name)
        bytes += name.utf8.count + TopicList.nameOverhead
      }
      if bytes > topicListLimit { throw topicListTooLong(in: namespace) }
    }
    if mode != .persistent { try add(await listTopics(in: namespace, mode: .nonPersistent)) }
    var after: TopicName?
    while mode != .nonPersistent {
      let page: [TopicName] = try await listTopics(in: namespace, after: after, limit: 1000)
      try add(page.filter { $0.partition == nil || !policies.isBeingDeleted($0) })
      guard page.count == 1000 else { break }
      after = page.last
    }
    return TopicList(names)
  }
}
