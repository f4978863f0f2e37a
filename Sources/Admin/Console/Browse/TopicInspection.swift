import Access
import Bytes
import Catalog
import Statistics

/// One topic with its partitions, clients and subscriptions.
///
/// Like `topics stats`, it loads the topic if the caller has `lookUp`, so a topic stays loaded while its page is
/// visible.
struct TopicInspection {
  struct Client: Encodable {
    let name: String?
    let address: String?
    let clientVersion: String?
    let connectedSince: String?
    let messagesPerSecond: Double
    let bytesPerSecond: Double
    var unackedMessages: Int?
    var availablePermits: Int?
    var isBlocked: Bool?
  }

  struct Details: Encodable {
    let summary: TopicFacts.Row
    let partitionCount: Int?
    let partitions: [TopicFacts.Row]?
    let partitionOf: TopicName?
    let canPeek: Bool
    let storageFailure: String?
    let transactions: TopicTransactionStatus?
    let producers: [Client]
    let replicators: [TopicFacts.Replicator]
    let problems: [String]?
  }

  struct SubscriptionRow: Codable, Sendable {
    let subscription: String
    let type: String?
    let isDurable: Bool
    let isReplicated: Bool?
    var backlogEntries: Int64?
    var backlogBytes: Int64?
    var unackedMessages: Int64?
    var outMessagesPerSecond: Double?
    var outBytesPerSecond: Double?
    var consumers: Int?
  }

  struct SubscriptionDetails: Encodable {
    let summary: SubscriptionRow
    let consumers: [Client]
    let markDeletePosition: String?
    let readPosition: String?
    let canPeek: Bool
    let copies: [SubscriptionCopyStats]
    let problems: [String]?
  }

  /// A topic with more partitions is described without loading them.
  private static let maximumLoaded: Int = 32
  private static let maximumPartitions: Int = 1024

  private let whole: TopicFacts
  private let parts: [TopicFacts]
  private let partitionCount: Int?
  private let scope: ConsoleScope
  private let problems: [String]

  init(_ topic: TopicName, partitions: Int?, subscription: String?, in region: RegionTopics, for scope: ConsoleScope)
    async throws
  {
    let names: [TopicName] = partitions.map { (0..<min($0, Self.maximumPartitions)).map(topic.partition) } ?? [topic]
    // As in the admin API, an observer can neither load a topic nor read its cursors.
    let mayLookUp: Bool = scope.allows(Permission(.lookUp, topic))
    var (parts, problems) = try await region.facts(
      TopicFacts.Query(
        topics: names, loads: mayLookUp && names.count <= Self.maximumLoaded, includesStats: true,
        findsBlockingMessages: names.count <= Self.maximumLoaded, subscription: mayLookUp ? subscription : nil))
    if parts.contains(where: { $0.stats == nil }) { problems.append("The statistics of \(topic) are incomplete.") }
    if partitions ?? 0 > names.count {
      problems.append("Only the first \(names.count) partitions were examined.")
      parts.append(
        TopicFacts(unknown: topic.partition(names.count), to: nil, region.services.policies, reason: "not examined"))
    }
    whole = partitions == nil ? parts[0] : TopicFacts(topic, partitions: parts)
    (self.parts, partitionCount, self.scope, self.problems) = (parts, partitions, scope, problems)
  }

  var details: Details {
    let rows: [TopicFacts.Row] = parts.map(\.row).sorted { $0.lag.urgency > $1.lag.urgency }
    let producers: [Client] = (whole.stats?.publishers ?? []).prefix(ListQuery.maximumLimit).map {
      Client(
        name: $0.producerName, address: $0.address, clientVersion: $0.clientVersion, connectedSince: $0.connectedSince,
        messagesPerSecond: $0.msgRateIn, bytesPerSecond: $0.msgThroughputIn)
    }
    return Details(
      summary: whole.row, partitionCount: partitionCount,
      partitions: partitionCount == nil ? nil : Array(rows.prefix(ListQuery.maximumLimit)),
      partitionOf: whole.topic.partition == nil ? nil : whole.topic.partitionedTopic, canPeek: canPeek(nil),
      storageFailure: whole.stats?.storageFailure, transactions: whole.stats?.transactions,
      producers: producers, replicators: whole.replicators,
      problems: problems.asProblems)
  }

  func subscriptions(_ query: ListQuery) throws -> ListPage<SubscriptionRow> {
    let rows: [SubscriptionRow] = (whole.stats?.subscriptions ?? [:]).filter { query.search.matches($0.key) }
      .sorted { ($1.value.msgBacklog, Name($0.key)) < ($0.value.msgBacklog, Name($1.key)) }.map {
        row($0.key, $0.value)
      }
    var page: ListPage<SubscriptionRow> = try query.page(of: rows, problems: problems)
    if whole.usage == nil { page.total = nil }
    return page
  }

  func subscription(_ name: String) throws -> SubscriptionDetails {
    guard let stats = whole.stats?.subscriptions[name] else {
      throw whole.usage == nil
        ? BrokerError.notReady(problems.joined(separator: " ")) : .subscriptionNotFound(name, whole.topic)
    }
    let consumers: [Client] = stats.consumers.prefix(ListQuery.maximumLimit).map {
      Client(
        name: $0.consumerName, address: $0.address, clientVersion: $0.clientVersion, connectedSince: $0.connectedSince,
        messagesPerSecond: $0.msgRateOut, bytesPerSecond: $0.msgThroughputOut, unackedMessages: $0.unackedMessages,
        availablePermits: $0.availablePermits, isBlocked: $0.blockedConsumerOnUnackedMsgs)
    }
    return SubscriptionDetails(
      summary: row(name, stats), consumers: consumers, markDeletePosition: whole.markDeletePosition,
      readPosition: whole.readPosition, canPeek: canPeek(name), copies: copies(of: name), problems: problems.asProblems)
  }

  private func canPeek(_ subscription: String?) -> Bool {
    partitionCount == nil && whole.topic.isPersistent
      && scope.allows(Permission(.consume, whole.topic, subscription: subscription))
  }

  private func row(_ name: String, _ stats: SubscriptionStats) -> SubscriptionRow {
    let loaded: TopicFacts? = parts.first { $0.isLoaded == true && $0.stats?.subscriptions[name] != nil }
    var row: SubscriptionRow = SubscriptionRow(
      subscription: name, type: stats.type, isDurable: stats.isDurable,
      isReplicated: loaded?.stats?.subscriptions[name]?.isReplicated)
    guard whole.usage != nil else { return row }
    (row.backlogEntries, row.backlogBytes) = (stats.msgBacklog, stats.backlogSize)
    (row.outMessagesPerSecond, row.outBytesPerSecond) = (stats.msgRateOut, stats.msgThroughputOut)
    (row.unackedMessages, row.consumers) = (stats.unackedMessages, stats.consumers.count)
    return row
  }

  /// For each region, the worst staleness of all partitions. A figure that a partition lacks is unknown.
  private func copies(of name: String) -> [SubscriptionCopyStats] {
    let expected: Int = parts.count { $0.stats == nil || $0.stats?.subscriptions[name] != nil }
    let all: [SubscriptionCopyStats] = parts.flatMap { $0.stats?.subscriptions[name]?.copies ?? [] }
    return Dictionary(grouping: all, by: \.region).sorted { $0.key < $1.key }.map { _, copies in
      var sum: SubscriptionCopyStats = copies[0]
      let (ages, backlogs): ([Double], [Int64]) = (
        copies.compactMap(\.staleSeconds), copies.compactMap(\.backlogEntries)
      )
      sum.staleSeconds = ages.count == expected ? ages.max() : nil
      sum.backlogEntries = backlogs.count == expected ? backlogs.reduce(0, &+) : nil
      (sum.wouldSkip, sum.problem) = (copies.contains(where: \.wouldSkip), copies.compactMap(\.problem).first)
      return sum
    }
  }
}
