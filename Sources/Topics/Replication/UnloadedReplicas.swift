import Catalog

/// What a broker knows about the replication of its unloaded topics.
package struct UnloadedReplicas: Sendable {
  /// Topics of one namespace whose entries are all stored in one incarnation of a region.
  package struct Group: Hashable, Sendable {
    package let namespace: NamespaceName
    package let region: String
    package let incarnation: UInt64
    package let topics: Int

    package init(namespace: NamespaceName, region: String, incarnation: UInt64, topics: Int) {
      (self.namespace, self.region, self.incarnation, self.topics) = (namespace, region, incarnation, topics)
    }
  }

  /// The number of topics whose backlog is unknown; nil until the stored topics have been listed.
  package var unknown: Int?
  /// The namespaces of those topics.
  package var unknownNamespaces: Set<NamespaceName> = []
  package var settled: [Group]

  package init(unknown: Int?, settled: [Group] = []) { (self.unknown, self.settled) = (unknown, settled) }
}

/// A replicator factory whose lag report includes unloaded topics.
package protocol UnloadedReplicaAccount: AnyObject, Sendable {
  /// Sets the source that is read for each report.
  func countUnloadedTopics(with source: @escaping @Sendable () -> UnloadedReplicas)
  /// A closed topic stays unloaded, and the source counts it from now on.
  func topicSettled(_ name: TopicName)
  /// The incarnation that each link last led to.
  var remoteIncarnations: [String: UInt64] { get }
}
