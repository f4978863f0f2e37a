import Catalog
import EventLoops
import Ownership
import Statistics

/// Gives up the topics of bundles that move, and measures the traffic by which bundles are balanced. Thread-safe.
package final class TopicHandover: TopicHost {
  private let context: BrokerContext
  private let directory: TopicDirectory
  private let sessions: ClientSessions
  private let replication: ReplicationAccess
  private let indexer: IdleIndexer
  private let topics: TopicProvider

  init(
    context: BrokerContext, directory: TopicDirectory, sessions: ClientSessions, replication: ReplicationAccess,
    indexer: IdleIndexer, topics: TopicProvider
  ) {
    (self.context, self.directory, self.sessions) = (context, directory, sessions)
    (self.replication, self.indexer, self.topics) = (replication, indexer, topics)
  }

  package func forgetForeignTopics() { indexer.forgetForeignTopics() }

  package func dismissClients() { sessions.dismissClients() }

  package var connectionCount: Int { sessions.connectionCount }

  package var presentTopics: [TopicName] { directory.present }

  package func close(_ names: [TopicName]) async {
    await topics.closingInTime { [self] in
      await topics.closeAtOnce(names)
      for name in names { indexer.forgetIdle(name) }
      replication.replicatorFactory?.topicsLeft { !context.owns($0) }
    }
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
