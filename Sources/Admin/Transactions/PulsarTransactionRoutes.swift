import Broker
import Bytes
import Catalog
import EventLoops
import Ownership
import PulsarWire
import Statistics
import TopicLog
import Transactions

/// `/admin/v3/transactions`. Any broker answers for the coordinators; a call about a topic is redirected to its owner.
struct PulsarTransactionRoutes: Sendable {
  private typealias Body = PulsarTransactionBodies

  private static let base: String = "/admin/v3/transactions"
  private static let idPath: String = ":mostSigBits/:leastSigBits"

  private let services: AdminServices
  private let admin: TransactionAdmin

  init(services: AdminServices) { (self.services, admin) = (services, TransactionAdmin(services: services)) }

  func register(_ routes: inout RouteBuilder) {
    routes.atOwner(
      { _ in
        try requireEnabled()
        return nil
      }, registerCoordinators)
    routes.atOwner(
      { request in
        try requireEnabled(isAboutSnapshot: request.target.contains("/transactionBufferInternalStats/"))
        return try await services.redirectToOwner(request, .persistent)
      }, registerTopics)
  }

  /// The status and the first sentence are Pulsar's.
  private func requireEnabled(isAboutSnapshot: Bool = false) throws {
    guard !admin.isEnabled else { return }
    let reason: String = "This Broker is not configured with transactionCoordinatorEnabled=true."
    throw isAboutSnapshot
      ? AdminFailure(404, "Transaction buffer Snapshot for the topic does not exist. \(reason)")
      : AdminFailure(503, reason)
  }

  private static func id(in request: AdminRequest) throws -> TransactionID {
    try TransactionAdmin.id("\(request.parameter("mostSigBits")):\(request.parameter("leastSigBits"))")
  }

  // MARK: Coordinators

  private func registerCoordinators(_ routes: inout RouteBuilder) {
    routes.get("\(Self.base)/coordinators", needs: .observe) { try .json(await coordinators($0)) }
    routes.get("\(Self.base)/coordinatorStats", needs: .observe) { request in
      let views: [CoordinatorView] = try await views(request)
      if request.query["coordinatorId"] != nil { return try .json(Body.CoordinatorStats(views[0])) }
      return try .json(Dictionary(uniqueKeysWithValues: views.map { ("\($0.number)", Body.CoordinatorStats($0)) }))
    }
    routes.get("\(Self.base)/coordinatorInternalStats/:coordinatorId", needs: .observe) { request in
      try .json(["transactionLogStats": await log(ofCoordinator: request.number("coordinatorId"))])
    }
    routes.get("\(Self.base)/slowTransactions/:timeout", needs: .observe) { request in
      let (ageMs, nowMs): (Int64, Int64) = (try request.number("timeout"), WallClock.nowMs())
      let slow: [CoordinatorView.Open] = try await views(request).flatMap(\.open).filter {
        nowMs &- $0.terms.openedAtMs >= ageMs
      }
      return try .json(Dictionary(await metadata(of: slow).map { ($0.txnId, $0) }) { first, _ in first })
    }
    routes.get("\(Self.base)/transactionMetadata/\(Self.idPath)", needs: .observe) { request in
      let id: TransactionID = try Self.id(in: request)
      _ = try TransactionAdmin.coordinator(id.coordinator)
      let found = try await admin.broker.transactions.find(id)
      guard let open = found.open else {
        throw AdminFailure(404, "Transaction \(id) not found" + (found.outcome.map { ": it is \($0.rawValue)" } ?? ""))
      }
      return try .json(await metadata(of: [open])[0])
    }
    routes.post("\(Self.base)/abortTransaction/\(Self.idPath)", needs: .operate) { request in
      _ = try await admin.abort(Self.id(in: request))
      return .noContent
    }
    routes.post("\(Self.base)/transactionCoordinator/replicas", needs: .operate) { _ in
      throw AdminFailure(
        code: .unsupported,
        "The number of transaction coordinators cannot be changed: every region has \(TransactionLimits.coordinators), "
          + "because clients keep the number after a failover")
    }
  }

  private func views(_ request: AdminRequest) async throws -> [CoordinatorView] {
    let transactions: RegionTransactions = try admin.broker.transactions
    guard let number = try request.queryNumber("coordinatorId") else { return try await transactions.views() }
    return [try await transactions.view(of: TransactionAdmin.coordinator(number))]
  }

  private func coordinators(_ request: AdminRequest) async throws -> [Body.CoordinatorInfo] {
    let broker: Broker = try admin.broker
    var all: [Body.CoordinatorInfo] = []
    for number in 0..<TransactionLimits.coordinators {
      let owner: BrokerSession? = try await broker.transactions.owner(ofCoordinator: number)
      let address: BrokerAddress = try (owner?.listeners ?? broker.ports.listeners)
        .address(for: services.listener(of: request))
      all.append(
        Body.CoordinatorInfo(
          id: number, brokerServiceUrl: address.serviceURL.isEmpty ? address.serviceURLTLS : address.serviceURL))
    }
    return all
  }

  /// Only the IDs of its ledgers.
  private func log(ofCoordinator number: Int64) async throws -> Body.Log {
    let name: String = TransactionInspector.logName(of: try TransactionAdmin.coordinator(number))
    var stats: TopicInternalStats = TopicInternalStats()
    stats.ledgers = (try await TopicLog.ledgers(of: name, in: services.metadata)?.log ?? []).map {
      LedgerInfo(ledgerId: $0, entries: 0, size: 0)
    }
    return Body.Log(managedLedgerName: name, managedLedgerInternalStats: stats)
  }

  private func metadata(of transactions: [CoordinatorView.Open]) async -> [Body.Metadata] {
    var seen: Set<TopicName> = []
    let topics: [TopicName] = Array(
      transactions.flatMap(\.topics).filter { seen.insert($0).inserted }.prefix(TransactionAdmin.examinedTopics))
    let answers: [TopicTransactionStatus?] = await topics.concurrentMap(atOnce: 32) {
      // A topic that does not answer is listed without a position.
      try? await admin.stats(of: $0, includesParts: true).transactions
    }
    let statuses: [TopicName: TopicTransactionStatus] = zip(topics, answers).reduce(into: [:]) { $0[$1.0] = $1.1 }
    return transactions.map { Body.Metadata($0, statuses) }
  }

  // MARK: Topics

  private func registerTopics(_ routes: inout RouteBuilder) {
    let topicPath: String = ":tenant/:namespace/:topic"
    let subscriptionPath: String = "\(topicPath)/:subscription"
    routes.get("\(Self.base)/transactionBufferStats/\(topicPath)", needs: .lookUp) { request in
      let stats: TopicStats = try await admin.stats(of: topic(in: request), includesParts: true)
      return try .json(
        Body.BufferStats(
          maxReadPosition: stats.transactions?.maxReadPosition, ongoingTxnSize: stats.ongoingTxnCount,
          totalAbortedTransactions: stats.transactions?.storedAborted ?? 0))
    }
    routes.get("\(Self.base)/transactionBufferInternalStats/\(topicPath)", needs: .lookUp) { request in
      try .json(Body.BufferInternalStats(singleSnapshotSystemTopicInternalStats: await log(ofTopicIn: request)))
    }
    routes.get("\(Self.base)/transactionInBufferStats/\(topicPath)/\(Self.idPath)", needs: .lookUp) { request in
      let id: TransactionID = try Self.id(in: request)
      let topic: TopicName = try await topic(in: request)
      let stats: TopicStats = try await admin.stats(of: topic, includesParts: true)
      let isAborted: Bool = try await TransactionInspector(admin.broker).isAborted(id, in: topic)
      return try .json(
        Body.InBuffer(startPosition: stats.transactions?.parts?[id.description]?.startPosition, aborted: isAborted))
    }
    routes.get("\(Self.base)/pendingAckStats/\(subscriptionPath)", needs: .lookUp) { request in
      try .json(Body.PendingAckStats(ongoingTxnSize: await pending(request).count))
    }
    routes.get("\(Self.base)/pendingAckInternalStats/\(subscriptionPath)", needs: .lookUp) { request in
      _ = try await pending(request)
      return try .json(["pendingAckLogStats": await log(ofTopicIn: request)])
    }
    routes.get("\(Self.base)/transactionInPendingAckStats/\(subscriptionPath)/\(Self.idPath)", needs: .lookUp) {
      let id: TransactionID = try Self.id(in: $0)
      return try .json(Body.InPendingAck(cumulativeAckPosition: await pending($0)[id.description]?.cumulativePosition))
    }
    routes.get("\(Self.base)/positionStatsInPendingAck/\(subscriptionPath)/:ledgerId/:entryId", needs: .lookUp) {
      try .json(["state": await positionState($0).rawValue])
    }
  }

  private func topic(in request: AdminRequest) async throws -> TopicName {
    let topic: TopicName = try request.topic(.persistent)
    guard topic.partition == nil, try await services.policies.partitions(of: topic) != nil else { return topic }
    throw PolicyError(
      .notFound, "Topic \(topic) not found: it is a partitioned topic, so request one of its partitions")
  }

  /// The buffer and the pending acknowledgements are stored in the topic's own log.
  private func log(ofTopicIn request: AdminRequest) async throws -> Body.Log {
    let topic: TopicName = try await topic(in: request)
    let stats: TopicInternalStats = try await services.broker.statistics.topicInternalStats(topic)
    return Body.Log(managedLedgerName: topic.storagePath, managedLedgerInternalStats: stats)
  }

  /// By transaction.
  private func pending(_ request: AdminRequest) async throws -> [String: TopicTransactionStatus.Acknowledgement] {
    let topic: TopicName = try await topic(in: request)
    let name: String = try request.parameter("subscription")
    let stats: TopicStats = try await admin.stats(of: topic, includesParts: true)
    guard stats.subscriptions[name] != nil else { throw BrokerError.subscriptionNotFound(name, topic) }
    return (stats.transactions?.parts ?? [:]).compactMapValues { part in
      part.acknowledgements.first { $0.subscription.utf8.elementsEqual(name.utf8) }
    }
  }

  private func positionState(_ request: AdminRequest) async throws -> TransactionInspector.PositionState {
    let position: Position = try Position(ledgerID: request.number("ledgerId"), entryID: request.number("entryId"))
    let index: Int? = try request.queryNumber("batchIndex")
    let topic: TopicName = try await topic(in: request)
    guard position.ledgerID >= 0, position.entryID >= 0, (0...Int(Int32.max)).contains(index ?? 0) else {
      return .invalid
    }
    return try await TransactionInspector(admin.broker).state(
      of: position, batchIndex: index, for: request.parameter("subscription"), on: topic)
  }
}
