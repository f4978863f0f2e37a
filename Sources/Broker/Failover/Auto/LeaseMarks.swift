import Catalog
import MetadataStore
import TopicLog
import Topics

/// Removes the required feature `auto-failover` from a namespace's topics, so that an earlier release can open them again.
struct LeaseMarks: Sendable {
  private static let pageSize: Int = 1000
  private static let concurrency: Int = 16

  let broker: Broker

  /// Does nothing while the namespace needs a lease. After a failure, the next call continues with the remaining topics.
  func remove(in namespace: NamespaceName) async throws {
    guard try await broker.context.votes.refresh(namespace)?.mandate.needsLease != true else { return }
    let prefix: String = TopicCatalog.topicKeyPrefix(of: namespace)
    var page: [MetadataRecord] = []
    repeat {
      page = try await broker.context.metadata.list(prefix: prefix, after: page.last?.key, limit: Self.pageSize)
      let names: [TopicName] = page.filter(TopicLog.needsLease).compactMap {
        TopicCatalog.topic(atKey: $0.key, after: prefix, in: namespace)
      }
      try await withThrowingTaskGroup(of: Void.self) { group in
        for (index, name) in names.enumerated() {
          if index >= Self.concurrency { try await group.next() }
          group.addTask { try await remove(from: name) }
        }
        try await group.waitForAll()
      }
    } while page.count == Self.pageSize
  }

  /// Only a topic's owner may write its record.
  func remove(from name: TopicName) async throws {
    if try await broker.peers.passOn(.removeLeaseMark, for: name) { return }
    // This broker's watch of the votes may be behind.
    if broker.leases.lease(of: name.namespace).terms.needsLease {
      _ = try await broker.context.votes.refresh(name.namespace)
    }
    guard try await broker.catalog.exists(name) else { return }
    try await broker.topics.existingTopic(name).saveLeaseMark()
  }
}
