import Catalog
import EventLoops
import Ownership
import Statistics
import Topics

extension Broker: TopicHost {
  func owns(_ name: TopicName) -> Bool { ownership?.owns(name) ?? true }

  /// Whether receipts and messages may go out.
  var isSureOfItsTopics: Bool { ownership.map { $0.session != nil } ?? true }

  /// Where the topic is served. Throws `namespaceNotFound`.
  public func lookup(_ name: TopicName, listener: String? = nil, isAuthoritative: Bool = false) async throws
    -> BrokerAddress
  {
    try await counting(\.lookups) {
      // Any broker can receive a canary.
      if CanaryName(name) != nil { return try listeners.address(for: listener) }
      _ = try await namespacePolicies(name.namespace)
      let owner = try await ownership?.remoteOwner(of: name, isAuthoritative: isAuthoritative)
      return try (owner?.listeners ?? listeners).address(for: listener)
    }
  }

  package var presentTopics: [TopicName] { directory.present }

  package func close(_ topics: [TopicName]) async {
    await closingInTime { [self] in
      await closeAtOnce(topics)
      for topic in topics { forgetIdle(topic) }
      replicatorFactory?.topicsLeft { !owns($0) }
    }
  }

  package func forgetForeignTopics() {
    let (holdings, listings) = (ownership?.holdings ?? [:], idleTopics.listings)
    for namespace in idleTopics.totals.keys
    where listings[namespace]?.holding.map({ $0 == holdings[namespace] }) != true {
      for name in idleTopics.names(in: namespace) where !owns(name) { forgetIdle(name) }
    }
  }

  /// If the topic turns out to be this broker's after all, the next listing finds it.
  private func forgetIdle(_ name: TopicName) {
    idleTopics.forget(name)
    if ownership?.hasLost(name) != true { idleTopics.setListing(nil, of: name.namespace) }
  }

  package func traffic() async -> [(topic: TopicName, traffic: Traffic)] {
    var all: [(topic: TopicName, traffic: Traffic)] = []
    for topics in Dictionary(grouping: directory.all, by: \.eventLoop.id).values {
      // A few at a time, with one hop for all that are idle.
      for start in stride(from: 0, to: topics.count, by: 256) {
        let some = topics[start...].prefix(256)
        let inUse = await topics[0].eventLoop.perform {
          some.map { if case .persistent(let topic) = $0 { topic.isInUse } else { true } }
        }
        for (topic, isInUse) in zip(some, inUse) {
          let stats = isInUse ? try? await topic.stats(StatsOptions()) : nil
          all.append((topic.name, stats.map(Traffic.init) ?? Traffic(topics: 1)))
        }
        await Task.yield()
      }
    }
    return all
  }
}

extension Traffic {
  fileprivate init(_ stats: TopicStats) {
    let links = stats.replication.values
    let consumers = stats.subscriptions.values.reduce(0) { $0 + $1.consumers.count }
    self.init(
      topics: 1, sessions: stats.publishers.count + consumers,
      messagesPerSecond: Int(links.reduce(stats.msgRateIn + stats.msgRateOut) { $0 + $1.msgRateOut }),
      bytesPerSecond: Int(links.reduce(stats.msgThroughputIn + stats.msgThroughputOut) { $0 + $1.msgThroughputOut }))
  }
}
