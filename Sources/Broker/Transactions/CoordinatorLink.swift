import Catalog
import EventLoops
import FoundationEssentials
import LinkWire
import PulsarWire
import Transactions

/// Both ends of the calls between the coordinators of different regions.
struct CoordinatorLink: Sendable {
  /// The body of a `Coordinator` message. The names are on the wire: keep them.
  enum Call: Codable, Sendable {
    /// The reply is a ``RegionAnswer``.
    case question(question: RegionQuestion)
    /// Whether the sender has all that was stored in the namespace before a time of the receiver's clock, or without one
    /// before the call. The reply is a `Delivery`.
    case delivery(beforeMs: Int64?)
  }

  struct Delivery: Codable, Sendable {
    /// The time that the reply is about.
    var beforeMs: Int64
    /// When entries for the sender were last skipped; 0 if none ever were, and nil while some are on their way.
    var lastSkipMs: Int64?
  }

  private static let maximumBytes: Int = 4 << 20
  /// Less than a link waits for a reply, so that a slow answer does not look like a broken path.
  private static let answerTime: TimeAmount = .seconds(10)
  private static let withholdingTime: TimeAmount = .seconds(5)
  private static let timeout: TimeAmount = .seconds(20)
  private static let longestDelivery: TimeAmount = .seconds(600)

  let broker: Broker

  // MARK: Sending

  /// - Parameter mayBeThere: whether the region may have the transaction, although the broker that answers has none.
  func ask(_ question: RegionQuestion, of region: String, mayBeThere: Bool) async -> RegionAnswer {
    do {
      let answer: RegionAnswer? = try await send(
        .question(question: question), to: region, question.coordinator, in: question.namespace)
      if let answer { return answer }
    } catch {
      return .unavailable(reason: "Region \(region) has not answered: \(error)")
    }
    let reason: String = "Region \(region) does not support transactions: upgrade it, and enable them there"
    switch question.body {
    case .end: return mayBeThere ? .unavailable(reason: reason) : .unknown
    case .add: return .refused(TransactionError(.notAllowed, reason))
    case .status: return .unavailable(reason: reason)
    }
  }

  /// Returns ``Delivery/lastSkipMs``, and throws while entries of the region may still be on their way.
  func awaitDelivery(of namespace: NamespaceName, from region: String) async throws -> Int64 {
    try await Self.awaitDelivery { beforeMs in
      let delivery: Delivery? = try await send(.delivery(beforeMs: beforeMs), to: region, 0, in: namespace)
      guard let delivery else { throw BrokerError.notReady("Region \(region) does not support transactions") }
      return delivery
    }
  }

  /// Keeps asking about the time of the first reply: a stream that always lags never reaches the present.
  static func awaitDelivery(asking ask: (_ beforeMs: Int64?) async throws -> Delivery) async throws -> Int64 {
    let start: NIODeadline = .now()
    var beforeMs: Int64?
    while true {
      let delivery: Delivery = try await ask(beforeMs)
      if let lastSkipMs = delivery.lastSkipMs { return lastSkipMs }
      beforeMs = beforeMs ?? delivery.beforeMs
      let waited: TimeAmount = .now() - start
      guard waited < longestDelivery else { throw BrokerError.notReady("Entries are still being replicated") }
      try await pause(for: max(TimeAmount.seconds(2), TimeAmount.nanoseconds(waited.nanoseconds / 8)))
    }
  }

  /// Nil if the region does not know the message.
  private func send<Reply: Decodable>(_ call: Call, to region: String, _ coordinator: Int, in namespace: NamespaceName)
    async throws -> Reply?
  {
    let message: LinkCoordinator = try Self.message(call, coordinator, in: namespace)
    let body: Data? = try await withTimeout(Self.timeout, on: broker.context.group.any()) {
      try await broker.replication.routeIfSupported(message, to: region, in: namespace)?.body
    }
    return try body.map { try PolicyJSON.decode(Reply.self, from: Array($0), what: "answer of region \(region)") }
  }

  static func message(_ body: some Encodable, _ coordinator: Int, in namespace: NamespaceName) throws -> LinkCoordinator
  {
    var message: LinkCoordinator = LinkCoordinator()
    (message.namespace, message.coordinator) = (namespace.description, UInt32(clamping: coordinator))
    message.body = Data(try PolicyJSON.encode(body))
    return message
  }

  // MARK: Receiving

  func receive(_ message: LinkCoordinator, from sender: LinkSender) async throws -> LinkCoordinator {
    guard let namespace = try? NamespaceName(message.namespace), message.body.count <= Self.maximumBytes,
      message.coordinator < TransactionLimits.coordinators
    else {
      throw BrokerError.badRequest("Invalid coordinator call: expected a namespace, a coordinator and at most 4 MiB")
    }
    // The receiver of one-way replication may not write here, but it may ask about what it gets.
    if sender.relayedFor != nil || !broker.resolver.destinations(of: namespace).contains(sender.region) {
      try broker.linkAdmission.requireReplicator(sender, into: namespace)
    }
    let (coordinator, loop): (Int, any EventLoop) = (Int(message.coordinator), broker.context.group.any())
    switch try PolicyJSON.decode(Call.self, from: Array(message.body), what: "coordinator call") {
    case .delivery(let beforeMs):
      let reply: Delivery = try await withTimeout(Self.answerTime, on: loop) {
        try await delivery(of: namespace, to: sender.region, beforeMs: beforeMs ?? WallClock.nowMs())
      }
      return try Self.message(reply, coordinator, in: namespace)
    case .question(let asked):
      guard asked.namespace == namespace, asked.coordinator == coordinator, asked.isWellFormed else {
        throw BrokerError.badRequest("Invalid coordinator call: it exceeds a limit or leaves namespace \(namespace)")
      }
      var answer: RegionAnswer
      do {
        let question: RegionQuestion = try admit(asked, from: sender)
        answer = try await withTimeout(Self.answerTime, on: loop) {
          try await broker.transactions.submit(.question(question: question), to: coordinator).require(\.answer)
        }
        answer = await withholdingCommits(in: answer, to: question, from: sender.region)
      } catch let refusal as TransactionError {
        answer = .refused(refusal)
      } catch {
        answer = .unavailable(reason: "\(error)")
      }
      return try Self.message(answer, coordinator, in: namespace)
    }
  }

  /// A coordinator that would not wait for the messages of a resumed transaction learns of the commit only after them.
  /// It can run during a rolling upgrade or after a rollback.
  private func withholdingCommits(in answer: RegionAnswer, to question: RegionQuestion, from region: String) async
    -> RegionAnswer
  {
    func isCommit(_ status: RegionAnswer.Status) -> Bool {
      if case .ended(.committed, _, isVerdict: true) = status { true } else { false }
    }
    guard question.awaitsResumedMessages != true, case .status(_, .judge) = question.body,
      case .statuses(let statuses) = answer, statuses.contains(where: isCommit),
      broker.resolver.transactionStanding(of: question.namespace).entry == .drained
    else { return answer }
    do {
      _ = try await withTimeout(Self.withholdingTime, on: broker.context.group.any()) {
        try await Self.awaitDelivery {
          try await delivery(of: question.namespace, to: region, beforeMs: $0 ?? WallClock.nowMs())
        }
      }
      return answer
    } catch {
      return .statuses(statuses.map { isCommit($0) ? .pending : $0 })
    }
  }

  /// The question with no more rights than the sender has.
  private func admit(_ asked: RegionQuestion, from sender: LinkSender) throws -> RegionQuestion {
    if case .status = asked.body { return asked }
    let local: String = broker.policies.localCluster
    try broker.linkAdmission.requireReplicator(sender, into: asked.namespace)
    let shared: [NamespaceName] = broker.transactions.peerScopes.namespaces(of: sender.region)
    guard shared.contains(asked.namespace) else {
      throw TransactionError(.notAllowed, "Region \(local) does not replicate \(asked.namespace) to \(sender.region)")
    }
    var question: RegionQuestion = asked
    if case .end(let id, let commits, let caller) = asked.body {
      let scope: [NamespaceName] = shared.filter { caller.scope?.contains($0) != false && mayCarry(sender, for: $0) }
      var limited: TransactionCaller = TransactionCaller(role: caller.role, scope: scope)
      limited.issuer = caller.issuer ?? sender.region
      question.body = .end(id, commits: commits, by: limited)
    } else if !broker.transactions.isEnabled {
      throw TransactionError(
        .notAllowed, "Namespace \(asked.namespace) is active in \(local): set transactionCoordinatorEnabled=true there")
    }
    return question
  }

  /// Relays are trusted only in the namespaces for which they could have delivered the same message.
  private func mayCarry(_ sender: LinkSender, for namespace: NamespaceName) -> Bool {
    guard sender.relayedFor ?? namespace != namespace else { return true }
    let path: [String] = sender.relayPath
    guard let plan = broker.policies.replicationPlan(in: namespace), let relay = plan.relay,
      let carrier = path.dropLast().last, plan.acceptedClusters?.contains(carrier) != false,
      zip(path, path.dropFirst()).allSatisfy({ relay.isLinked($0, $1) })
    else { return false }
    // The refusal only narrows the scope.
    return (try? broker.linkAdmission.requireReplicator(sender, into: namespace)) != nil
  }

  private func delivery(of namespace: NamespaceName, to region: String, beforeMs: Int64) async throws -> Delivery {
    let survey: DeliverySurvey = DeliverySurvey(broker: broker)
    guard try await survey.deliveredThroughMs(of: namespace, to: region) >= beforeMs else {
      return Delivery(beforeMs: beforeMs)
    }
    return Delivery(beforeMs: beforeMs, lastSkipMs: try await survey.lastSkipMs(in: namespace, to: region))
  }
}

extension RegionQuestion {
  /// Whether it stays within its namespace, its coordinator and the limits.
  var isWellFormed: Bool {
    let times: ClosedRange<Int64> = 0...(1 << 53)
    guard (0...(1 << 53)).contains(epoch) else { return false }
    switch body {
    case .status(let ids, _):
      return ids.count <= TransactionLimits.batch && ids.allSatisfy { $0.coordinatorNumber == coordinator }
    case .add(let id, let terms, let topics):
      return id.coordinator == coordinator && topics.count <= TransactionLimits.participants
        && topics.allSatisfy { $0.namespace == namespace } && terms.role.utf8.count <= 16 << 10
        && times.contains(terms.openedAtMs) && times.contains(terms.deadlineMs) && times.contains(askedAtMs ?? 0)
    case .end(let id, _, _): return id.coordinator == coordinator
    }
  }
}
