import Broker
import Catalog
import EventLoops
import GeoReplication
import Statistics
import TopicLog

/// Answers the console's queries about the topics that this broker owns. Thread-safe.
struct OwnedTopics: Sendable {
  private struct BlockedCursor: Hashable {
    let topic: TopicName
    let to: String
    let markDelete: Position
  }

  let services: AdminServices
  /// A blocking message is often large, so it is not read again at every refresh.
  private let blockingMessages: NIOLockedValueBox<[BlockedCursor: Position]> = NIOLockedValueBox([:])

  private var replication: ReplicationService? { services.sources.linkInspection?.replication }

  func ranking(_ query: TopicRanking.Query) async throws -> TopicRanking {
    let selection: TopicSelection = query.selection
    var lags: [TopicName: RowLag] = [:]
    for status in await replication?.replicatorStatuses(to: selection.to, where: { selection.includes($0) }) ?? [] {
      var lag: RowLag = RowLag(status)
      guard query.isBlockedOnly ? lag.state == .blocked : lag.isLagging else { continue }
      lag.reason = nil
      if lags[status.topic].map({ $0.urgency < lag.urgency }) ?? true { lags[status.topic] = lag }
    }
    if !query.isBlockedOnly {
      let unsettled: [TopicName] = try services.topicHost.inventory.unsettledTopics(
        to: selection.to, limit: TopicRanking.maximumCount, in: selection.includes)
      for name in unsettled where selection.includes(name) && lags[name] == nil { lags[name] = RowLag(state: .unknown) }
    }
    return TopicRanking(lags.map { TopicRanking.Entry(topic: $0, lag: $1) }, limit: query.limit)
  }

  func facts(_ query: TopicFacts.Query) async throws -> [TopicFacts] {
    let broker: Broker = try services.topicHost
    var failures: [TopicName: String] = [:]
    for name in query.topics where query.loads {
      do { _ = try await broker.topics.loadIfExists(name) } catch {
        failures[name] = "Failed to load \(name): \(error)"
      }
    }
    let names: Set<TopicName> = Set(query.topics)
    let statuses: [TopicName: [ReplicatorStatus]] = Dictionary(
      grouping: await replication?.replicatorStatuses(to: query.to) { names.contains($0) } ?? [], by: \.topic)
    var all: [TopicFacts] = []
    for var facts in try await describeAll(query, broker) {
      let name: TopicName = facts.topic
      facts.problem = failures[name]
      for status in statuses[name] ?? [] {
        var replicator: TopicFacts.Replicator = TopicFacts.Replicator(status)
        if query.findsBlockingMessages, replicator.lag.state == .blocked, !status.isStuck {
          do { replicator.blockingMessageId = try await blockingMessage(status, broker)?.description } catch {
            facts.problem = "Failed to read the message that blocks \(name): \(error)"
          }
        }
        facts.replicators = (facts.replicators.filter { $0.to != status.to } + [replicator]).sorted { $0.to < $1.to }
      }
      all.append(facts)
    }
    return all
  }

  func messages(_ query: MessagePeek) async throws -> ListPage<MessagePreview> {
    let broker: Broker = try services.topicHost
    guard try await broker.topics.loadIfExists(query.topic) else { return ListPage(items: []) }
    guard let log = broker.messages.browser(of: query.topic) else {
      throw BrokerError.notReady("Topic \(query.topic) is being unloaded: try again")
    }
    var query: MessagePeek = query
    if query.startsAtClientID, let id = query.start?.position {
      query.start?.position = try await broker.messages.position(ofID: id, in: log)
    }
    return try await query.read(log)
  }

  /// Concurrently: on a busy broker, each visit to a topic's loop waits for milliseconds.
  private func describeAll(_ query: TopicFacts.Query, _ broker: Broker) async throws -> [TopicFacts] {
    try await query.topics.concurrentMap { try await describe($0, query, broker) }
  }

  /// Everything but the state of running replicators.
  private func describe(_ name: TopicName, _ query: TopicFacts.Query, _ broker: Broker) async throws -> TopicFacts {
    var facts: TopicFacts = TopicFacts(
      unknown: name, to: query.to, services.policies, reason: "the backlog has not been measured yet")
    var options: StatsOptions = StatsOptions()
    (options.excludeConsumers, options.subscriptionBacklogSize) = (!query.includesStats, query.includesStats)
    let snapshot: TopicSnapshot? = await broker.statistics.snapshot(of: name, options)
    var isUnusedPartition: Bool = false
    if query.includesStats, snapshot?.stats == nil { isUnusedPartition = try await !broker.catalog.exists(name) }
    let stats: TopicStats? = isUnusedPartition ? TopicStats() : snapshot?.stats
    (facts.owner, facts.isLoaded) = (snapshot == nil ? nil : services.brokerID(), snapshot?.isLoaded)
    (facts.usage, facts.stats) = (stats.map(TopicFacts.Usage.init), query.includesStats ? stats : nil)
    let incarnations: [String: UInt64] = replication?.remoteIncarnations ?? [:]
    for (index, to) in facts.replicators.map(\.to).enumerated() {
      if isUnusedPartition || snapshot?.replicas[to].map({ incarnations[to] ?? $0 == $0 }) == true {
        (facts.replicators[index].lag, facts.replicators[index].outMessagesPerSecond) = (.settled, 0)
      } else if !name.isPersistent, let forwarder = stats?.replication[to] {
        facts.replicators[index].lag = forwarder.connected ? .settled : RowLag(state: .connecting)
        facts.replicators[index].outMessagesPerSecond = forwarder.msgRateOut
      }
    }
    if let subscription = query.subscription,
      let cursor = await broker.messages.browser(of: name)?.positions(of: subscription)
    {
      (facts.markDeletePosition, facts.readPosition) = ("\(cursor.markDelete)", "\(cursor.read)")
    }
    return facts
  }

  /// The first entry that the destination lacks.
  private func blockingMessage(_ status: ReplicatorStatus, _ broker: Broker) async throws -> Position? {
    guard status.backlog?.messages != 0, let log = broker.messages.browser(of: status.topic),
      let cursor = await log.positions(of: LogBrowser.cursorName(to: status.to))
    else { return nil }
    let key: BlockedCursor = BlockedCursor(topic: status.topic, to: status.to, markDelete: cursor.markDelete)
    if let known = blockingMessages.withLockedValue({ $0[key] }) { return known }
    let peek: MessagePeek = MessagePeek(topic: status.topic, to: status.to, limit: 1)
    let found: Position? = try await peek.read(log).items.first.flatMap { MessagePeek.ID($0.id)?.position }
    blockingMessages.withLockedValue { known in
      if known.count >= TopicRanking.maximumCount { known = [:] }
      known[key] = found
    }
    return found
  }
}
