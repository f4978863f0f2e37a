import Broker
import Bytes
import Catalog
import EventLoops
import Statistics
import Subscriptions
import TopicLog

/// Reports on the backlog of one topic or partition.
struct BacklogRoutes {
  /// Pulsar's `AnalyzeSubscriptionBacklogResult`. There are no entry filters, so every entry is accepted.
  private struct Analysis: Encodable {
    let entries: Int
    let messages: Int
    let filterAcceptedEntries: Int
    let filterAcceptedMessages: Int
    let filterRejectedEntries: Int = 0
    let filterRejectedMessages: Int = 0
    let filterRescheduledEntries: Int = 0
    let filterRescheduledMessages: Int = 0
    let aborted: Bool
    let firstMessageId: String?
    let lastMessageId: String?

    init(_ scan: BacklogAnalysis) {
      (entries, messages, aborted) = (scan.entries, scan.messages, scan.isAborted)
      (filterAcceptedEntries, filterAcceptedMessages) = (scan.entries, scan.messages)
      (firstMessageId, lastMessageId) = (scan.first?.description, scan.last?.description)
    }
  }

  /// Pulsar's `PersistentOfflineTopicStats`, which counts entries as messages.
  private struct Summary: Encodable {
    struct Cursor: Encodable {
      let cursorBacklog: Int64
      let cursorLedgerId: Int64
    }

    let storageSize: Int64
    let totalMessages: Int64
    let messageBacklog: Int64
    let brokerName: String
    let topicName: String
    let dataLedgerDetails: [InternalInfo.Ledger]
    let cursorDetails: NameMap<Cursor>
    let statGeneratedAt: Int64 = WallClock.nowMs()
  }

  let services: AdminServices
  let domain: TopicDomain

  func register(_ routes: inout RouteBuilder) {
    let one: String = "\(AdminRoutes.base)/\(domain.rawValue)/:tenant/:namespace/:topic"
    routes.get("\(one)/backlog", needs: .lookUp) { try .json(await summary(of: $0.topic(domain))) }
    routes.post("\(one)/subscription/:subscription/analyzeBacklog", needs: .consume) { request in
      let start: Position =
        request.isBodyEmpty ? .earliest : try request.json(MessageIDBody.self, "message ID").position
      let scan: BacklogAnalysis = try await services.topicHost.subscriptions.analyzeBacklog(
        of: request.parameter("subscription"), on: request.topic(domain), from: start)
      return try .json(Analysis(scan))
    }
  }

  private func summary(of topic: TopicName) async throws -> Summary {
    let storage: TopicInternalStats = try await services.broker.statistics.topicInternalStats(topic)
    let stats: TopicStats = try await services.broker.statistics.topicStats(topic, StatsOptions())
    var backlogs: NameMap<Int64> = stats.subscriptions.mapValues(\.msgBacklog)
    for (region, replicator) in stats.replication { backlogs["pulsar.repl.\(region)"] = replicator.replicationBacklog }
    var cursors: NameMap<Summary.Cursor> = [:]
    for (name, cursor) in storage.cursors {
      cursors[name] = backlogs[name].map { Summary.Cursor(cursorBacklog: $0, cursorLedgerId: cursor.cursorLedger) }
    }
    let times: RecordTimes = try await RecordTimes(name: topic.storagePath, cursors: [], metadata: services.metadata)
    return Summary(
      storageSize: storage.totalSize, totalMessages: storage.numberOfEntries,
      messageBacklog: cursors.values.reduce(0) { $0 + $1.cursorBacklog }, brokerName: services.brokerID(),
      topicName: topic.storagePath, dataLedgerDetails: InternalInfo(storage, times).ledgers, cursorDetails: cursors)
  }
}
