import Statistics
import Catalog
import Bytes
import Ledgers
import MetadataStore
import TopicLog

/// Stats, internal stats and last message ids of topics.
struct TopicStatsRoutes {
  var services: AdminServices
  var domain: TopicDomain

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let domain = domain
    let one = "\(AdminRoutes.base)/\(domain.rawValue)/:tenant/:namespace/:topic"

    routes.get("\(one)/stats", needs: .lookUp) { request in
      let topic = try request.topic(domain)
      try await Self.refusePartitioned(topic, "partitioned-stats", services)
      return try .json(await services.broker.statistics.topicStats(topic, try Self.options(request)))
    }
    routes.get("\(one)/partitioned-stats", needs: .lookUp) { request in
      let topic = try request.topic(domain)
      let metadata = try await services.partitionedTopic(topic)
      let options = try Self.options(request)
      var stats: [String: TopicStats] = [:]
      try await services.forEachPart(of: topic) { part in
        stats[part.description] = try await services.broker.statistics.topicStats(part, options)
      }
      return try .json(
        PartitionedTopicStats(
          metadata: metadata, partitions: stats, perPartition: try request.flag("perPartition", default: true)))
    }
    routes.get("\(one)/internalStats", needs: .lookUp) { request in
      let topic = try request.topic(domain)
      try await Self.refusePartitioned(topic, "partitioned-internalStats", services)
      var stats: TopicInternalStats = try await AdminMessageIDs(for: request, services).internalStats(of: topic)
      guard domain == .persistent else { return try .json(NonPersistentInternalStats(stats)) }
      if try request.flag("metadata") { try await addLedgerMetadata(to: &stats) }
      return try .json(stats)
    }
    routes.get("\(one)/partitioned-internalStats", needs: .lookUp) { request in
      let topic = try request.topic(domain)
      let metadata = try await services.partitionedTopic(topic)
      var stats: [String: TopicInternalStats] = [:]
      try await services.forEachPart(of: topic) { part in
        stats[part.description] = try await AdminMessageIDs(for: request, services).internalStats(of: part)
      }
      return try .json(PartitionedTopicInternalStats(metadata: metadata, partitions: stats))
    }
    routes.get("\(one)/internal-info", needs: .lookUp) { request in
      let topic = try request.topic(domain)
      guard domain == .persistent else { throw BrokerError(.notAllowed, "\(topic) is not persistent") }
      guard try await services.parts(of: topic) != [topic] else { return try .json(await internalInfo(of: topic)) }
      var whole: InternalInfo.Partitioned = InternalInfo.Partitioned()
      try await services.forEachPart(of: topic) { whole.partitions[$0.description] = try await internalInfo(of: $0) }
      return try .json(whole)
    }
    routes.get("\(one)/lastMessageId", needs: .consume) { request in
      let topic = try request.topic(domain)
      try await Self.refusePartitioned(topic, "lastMessageId of a partition", services)
      return try .json(MessageIDBody(try await AdminMessageIDs(for: request, services).last(of: topic)))
    }
    routes.put("\(one)/backlogSize", needs: .consume) { request in
      let from = try request.json(MessageIDBody.self, "message id")
      return try .json(await services.broker.messages.backlogSize(of: try request.topic(domain), from: from.position))
    }
  }

  private func internalInfo(of topic: TopicName) async throws -> InternalInfo {
    let stats: TopicInternalStats = try await services.broker.statistics.topicInternalStats(topic)
    return try await InternalInfo(
      stats, RecordTimes(name: topic.storagePath, cursors: Array(stats.cursors.keys), metadata: services.metadata))
  }

  /// Leaves out the bookies, because their addresses need the permission `observe`.
  private func addLedgerMetadata(to stats: inout TopicInternalStats) async throws {
    guard let client = services.sources.storage?.ledgers else { return }
    for index in stats.ledgers.indices where stats.ledgers[index].bookkeeperDeleted != true {
      do {
        let id: Int64 = stats.ledgers[index].ledgerId % LedgerNumbers.end
        let ledger: LedgerSummary = try await LedgerOperator(client: client).show(id)
        stats.ledgers[index].metadata =
          "LedgerMetadata{ensembleSize=\(ledger.ensembleSize), writeQuorumSize=\(ledger.writeQuorumSize), "
          + "ackQuorumSize=\(ledger.ackQuorumSize), state=\(ledger.state)}"
      } catch LedgerError.noSuchLedger {
        // It was trimmed or offloaded meanwhile, or belongs to the messages' origin.
      }
    }
  }

  private static func options(_ request: AdminRequest) throws -> StatsOptions {
    var options = StatsOptions()
    options.getPreciseBacklog = try request.flag("getPreciseBacklog")
    options.subscriptionBacklogSize = try request.flag("subscriptionBacklogSize", default: true)
    options.getEarliestTimeInBacklog = try request.flag("getEarliestTimeInBacklog")
    options.excludePublishers = try request.flag("excludePublishers")
    options.excludeConsumers = try request.flag("excludeConsumers")
    return options
  }

  private static func refusePartitioned(_ topic: TopicName, _ instead: String, _ services: AdminServices) async throws {
    if topic.partition == nil, try await services.policies.partitions(of: topic) != nil {
      throw PolicyError(.notFound, "Topic \(topic) not found: it is a partitioned topic, so request \(instead)")
    }
  }
}

/// As in Pulsar, the fields about storage are absent.
private struct NonPersistentInternalStats: Encodable {
  let entriesAddedCounter: Int64
  let cursors: NameMap<[String: Int]>

  init(_ stats: TopicInternalStats) {
    entriesAddedCounter = stats.entriesAddedCounter
    cursors = stats.cursors.mapValues { _ in [:] }
  }
}
