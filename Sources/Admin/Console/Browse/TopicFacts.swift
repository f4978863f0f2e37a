import Catalog
import GeoReplication
import Statistics

/// What the owner of a topic or partition reports to the console.
struct TopicFacts: Codable, Sendable {
  struct Query: Codable, Sendable {
    var topics: [TopicName]
    /// Nil selects all replicators.
    var to: String?
    var loads: Bool = false
    var includesStats: Bool = false
    var findsBlockingMessages: Bool = false
    /// The subscription whose positions are wanted.
    var subscription: String?
  }

  struct Usage: Codable, Sendable {
    let inMessagesPerSecond: Double
    let inBytesPerSecond: Double
    let outMessagesPerSecond: Double
    let outBytesPerSecond: Double
    let storageBytes: Int64
    /// The sum over all subscriptions.
    let backlogEntries: Int64
    let producers: Int
    let subscriptions: Int

    init(_ stats: TopicStats) {
      (inMessagesPerSecond, inBytesPerSecond) = (stats.msgRateIn, stats.msgThroughputIn)
      (outMessagesPerSecond, outBytesPerSecond) = (stats.msgRateOut, stats.msgThroughputOut)
      storageBytes = stats.storageSize
      backlogEntries = stats.subscriptions.values.reduce(0) { $0 &+ $1.msgBacklog }
      (producers, subscriptions) = (stats.publishers.count, stats.subscriptions.count)
    }
  }

  struct Gap: Codable, Sendable {
    let topic: TopicName
    let after: String
    let through: String
    let recordedAtMs: Int64
    let reason: String?
  }

  struct Replicator: Codable, Sendable {
    let topic: TopicName
    let to: String
    var lag: RowLag
    var via: [String]?
    var outMessagesPerSecond: Double?
    var blockingMessageId: String?
    var gaps: [Gap]?
  }

  /// A topic in a list.
  struct Row: Codable, Sendable {
    let topic: TopicName
    let owner: String?
    let isLoaded: Bool?
    let lag: RowLag
    let worstTo: String?
    let usage: Usage?
  }

  let topic: TopicName
  var owner: String?
  var isLoaded: Bool?
  var usage: Usage?
  var replicators: [Replicator] = []
  var stats: TopicStats?
  var markDeletePosition: String?
  var readPosition: String?
  var problem: String?

  var row: Row {
    let lag: RowLag = RowLag(uniting: replicators.map(\.lag))
    return Row(
      topic: topic, owner: owner, isLoaded: isLoaded, lag: lag,
      worstTo: lag.state == .ok ? nil : RowLag.worst(of: replicators, \.lag)?.to, usage: usage)
  }
}

extension TopicFacts {
  /// A topic of which only the policies are known.
  init(unknown topic: TopicName, to: String?, _ policies: PolicyStore, reason: String) {
    self.topic = topic
    replicators = (policies.replicationPlan(of: topic)?.remoteClusters ?? []).filter { to ?? $0 == $0 }.sorted().map {
      Replicator(topic: topic, to: $0, lag: RowLag(state: .unknown, reason: reason))
    }
  }

  /// The sums over the partitions of a topic. `usage` is nil unless all partitions have contributed to `stats`.
  init(_ topic: TopicName, partitions: [TopicFacts]) {
    self.topic = topic
    let known: [TopicStats] = partitions.compactMap(\.stats)
    stats = known.reduce(into: TopicStats()) { $0.add($1) }
    if known.count == partitions.count { usage = stats.map(Usage.init) }
    replicators = Dictionary(grouping: partitions.flatMap(\.replicators), by: \.to).values.compactMap { parts in
      var sum: Replicator? = RowLag.worst(of: parts, \.lag)
      let rates: [Double] = parts.compactMap(\.outMessagesPerSecond)
      let gaps: [Gap] = parts.flatMap { $0.gaps ?? [] }.sorted { $0.recordedAtMs > $1.recordedAtMs }
      sum?.lag = RowLag(uniting: parts.map(\.lag))
      sum?.outMessagesPerSecond = rates.count == parts.count ? rates.reduce(0, +) : nil
      sum?.gaps = gaps.isEmpty ? nil : Array(gaps.prefix(ListQuery.maximumLimit))
      return sum
    }
    replicators.sort { $0.to < $1.to }
  }
}

extension TopicFacts.Replicator {
  init(_ status: ReplicatorStatus) {
    self.init(
      topic: status.topic, to: status.to, lag: RowLag(status), via: status.via.isEmpty ? nil : status.via,
      outMessagesPerSecond: status.messagesPerSecond)
    guard !status.gaps.isEmpty else { return }
    gaps = status.gaps.reversed().map {
      TopicFacts.Gap(
        topic: status.topic, after: "\($0.from)", through: "\($0.through)", recordedAtMs: $0.recordedAtMs,
        reason: $0.reason?.rawValue)
    }
  }
}
