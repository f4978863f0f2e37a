import Access
import Catalog
import EventLoops
import PulsarWire
import Transactions

/// The part of a session that authorizes a client's requests to transaction coordinators, and passes them on.
///
/// A transaction belongs to a role, so it outlives the session. Used on the session's loop.
struct CoordinatorRequests {
  /// How long a temporary failure is retried here. Go fails at any error, and waits 30 s for a response.
  private static let longestParking: TimeAmount = .seconds(25)
  /// The same for a client that repeats the request itself, and may then find a better broker.
  private static let shortParking: TimeAmount = .seconds(3)
  private static let reviewInterval: TimeAmount = .milliseconds(250)

  private let session: ClientSession

  init(_ session: ClientSession) { self.session = session }

  func handle(_ envelope: ProtoBaseCommand) {
    do {
      guard let (command, requestID) = try TransactionCommand.decode(envelope) else { return }
      handle(command, requestID: requestID)
    } catch {
      session.abort("client sent a malformed \(envelope.type): \(error)")
    }
  }

  /// Calls `send` as soon as ``AttachSpacing`` allows, unless the connection has ended by then.
  func spacing(_ reply: AttachSpacing.Reply, _ send: @escaping @Sendable (ClientSession) -> Void) {
    guard session.library.losesCoordinatorAtClose, let later = session.attachSpacing.postpone(reply, at: .now()) else {
      return send(session)
    }
    session.requestBegan()
    _ = session.eventLoop.scheduleTask(in: later - .now()) { [session] in
      if !session.isClosed { CoordinatorRequests(session).spacing(reply, send) }
      session.requestEnded()
    }
  }

  private func handle(_ command: TransactionCommand, requestID: UInt64) {
    let request: CoordinatorRequest?
    do {
      request = try admit(command)
    } catch {
      return respond(to: command, requestID, .failure(error))
    }
    guard let request else {
      return spacing(.attach) { $0.send(command.response(to: requestID, id: command.id)) }
    }
    // What the client sent before a commit should reach its topics first.
    session.flushOutboxes()
    let caller: TransactionCaller = TransactionCaller(session.identity.principal, session.doorkeeper.settings)
    let parking: TimeAmount = session.library.repeatsCoordinatorRequests ? Self.shortParking : Self.longestParking
    let ticket: UInt64? = watch(request, command, requestID)
    session.run(needing: Permission(.probe)) { [session] in
      try await Self.pass(request, to: Int(command.id.coordinator), by: caller, of: session, until: .now() + parking)
    } then: { session, result in
      let requests: CoordinatorRequests = CoordinatorRequests(session)
      if case .failure(let error) = result { requests.audit(error, of: request) }
      if let ticket, !session.coordinatorWaits.end(ticket) { return }
      requests.respond(to: command, requestID, result)
    }
  }

  /// Nil for a request that never fails early. A client that cannot move to another region is better off waiting.
  private func watch(_ request: CoordinatorRequest, _ command: TransactionCommand, _ requestID: UInt64) -> UInt64? {
    guard session.library.repeatsCoordinatorRequests else { return nil }
    let added: NamespaceName? = if case .add(_, let topics) = request { topics.first?.namespace } else { nil }
    let ticket: UInt64? = session.coordinatorWaits.begin(command, requestID: requestID, adding: added, at: .now())
    scheduleReview()
    return ticket
  }

  private func scheduleReview() {
    guard !session.coordinatorWaits.isEmpty, !session.coordinatorWaits.isReviewScheduled else { return }
    session.coordinatorWaits.isReviewScheduled = true
    _ = session.eventLoop.scheduleTask(in: Self.reviewInterval) { [session] in CoordinatorRequests(session).review() }
  }

  private func review() {
    session.coordinatorWaits.isReviewScheduled = false
    guard !session.isClosed else { return }
    let (failed, moves) = session.coordinatorWaits.review(at: .now(), reach: reach)
    // A proxy may have terminated TLS.
    let isLost: Bool =
      session.library.losesCoordinatorRequestsOverTLS && (session.isTLS || session.client?.isProxied == true)
    // The first code makes Java try its next host, and the second fails the request.
    var codes: [ProtoServerError] = moves ? [.transactionCoordinatorNotFound] : []
    if isLost || !moves { codes.append(.serviceNotReady) }
    for request in failed {
      let message: String = cutOffMessage(request.namespace)
      for code in codes { session.send(request.command.response(to: request.requestID, failure: (code, message))) }
    }
    scheduleReview()
  }

  private func reach(of namespace: NamespaceName) -> CoordinatorWaits.Reach {
    CoordinatorWaits.Reach(of: namespace, at: session.broker)
  }

  private func cutOffMessage(_ namespace: NamespaceName) -> String {
    "Region \(session.broker.policies.localCluster) cannot reach an active region of \(namespace): try another region"
  }

  /// Nil if the command needs no coordinator.
  private func admit(_ command: TransactionCommand) throws -> CoordinatorRequest? {
    // Every client that has got past CONNECT may use the coordinators, but a link may only replicate.
    try session.require(Permission(session.identity.principal.peerRegion == nil ? .probe : .enter))
    guard command.id.coordinator < UInt64(TransactionLimits.coordinators) else {
      let isOfTransaction: Bool = command.id.number != 0
      throw TransactionError(
        isOfTransaction ? .notFound : .coordinatorNotFound,
        "There is no transaction coordinator \(command.id.coordinator): a region has \(TransactionLimits.coordinators)")
    }
    switch command {
    case .connect:
      // Refusing the lookup instead would make Java close the connection, with its producers and consumers.
      let blocked: NamespaceName? = session.coordinatorWaits.refuseConnect(to: command.id.coordinator, reach: reach)
      if let blocked { throw TransactionError(.coordinatorNotFound, cutOffMessage(blocked)) }
      return nil
    case .open(_, let timeoutMs): return .open(timeoutMs: Int64(clamping: timeoutMs))
    case .addTopics(let id, let names):
      return .add(id, topics: try admit(names.map { (topic: $0, subscription: nil) }))
    case .addSubscriptions(let id, let subscriptions):
      return .add(id, topics: try admit(subscriptions.map { (topic: $0.topic, subscription: $0.name) }))
    case .end(let id, let commits): return .end(id, commits: commits)
    }
  }

  /// The distinct topics, if the client may publish to each, or consume from the subscription that it names.
  private func admit(_ uses: [(topic: String, subscription: String?)]) throws -> [TopicName] {
    guard uses.count <= TransactionLimits.participants else {
      throw TransactionError(.notAllowed, "A transaction can use at most \(TransactionLimits.participants) topics")
    }
    var topics: Set<TopicName> = []
    return try uses.compactMap { name, subscription in
      let topic: TopicName = try TopicName(name)
      try session.require(Permission(subscription == nil ? .produce : .consume, topic, subscription: subscription))
      guard topic.isPersistent else { throw TransactionError.needsPersistence(topic) }
      guard !topic.isSystemTopic else {
        throw TransactionError(
          .notAllowed, "A transaction cannot use \(topic): the name is reserved for a system topic")
      }
      return topics.insert(topic).inserted ? topic : nil
    }
  }

  private static func pass(
    _ request: CoordinatorRequest, to coordinator: Int, by caller: TransactionCaller, of session: ClientSession,
    until deadline: NIODeadline
  ) async throws -> TransactionID {
    var wait: TimeAmount = .milliseconds(20)
    while true {
      do {
        return try await session.broker.transactions.handle(request, coordinator: coordinator, by: caller)
      } catch  where TransactionFault(error).isTemporary && .now() + wait < deadline {
        try await pause(for: wait)
        guard await session.eventLoop.perform({ !session.isClosed }) else { throw error }
        wait = min(wait + wait, .milliseconds(500))
      }
    }
  }

  /// Only the coordinator knows whose a transaction is, so the doorkeeper has not seen its refusals.
  private func audit(_ error: any Error, of request: CoordinatorRequest) {
    guard let error = error as? TransactionError, error.kind == .notAllowed else { return }
    let what: String =
      switch request {
      case .open: "open a transaction"
      case .add(let id, _): "add to transaction \(id)"
      case .end(let id, let commits): "\(commits ? "commit" : "abort") transaction \(id)"
      }
    session.doorkeeper.audit?.record(session.identity.principal, what, .refused, error.message)
  }

  private func respond(to command: TransactionCommand, _ requestID: UInt64, _ result: Result<TransactionID, any Error>)
  {
    switch result {
    case .success(let id): session.send(command.response(to: requestID, id: id))
    case .failure(let error):
      let fault: TransactionFault = TransactionFault(error)
      session.send(command.response(to: requestID, failure: (fault.coordinatorCode, fault.message)))
    }
  }
}

extension TransactionCaller {
  /// A token has the same role in every region, so that it can end its transaction after a failover. Where it is a shared
  /// credential, it is limited to the shared namespaces.
  init(_ principal: Principal, _ settings: AccessConfiguration) {
    self.init(
      role: principal.transactionRole, isSuperuser: principal.isSuperuser(in: settings),
      scope: principal.guest?.namespaces.sorted())
    issuer = principal.guest?.region
  }
}

extension Principal {
  /// Whom its transactions belong to. Empty without authentication.
  var transactionRole: String { role?.text ?? "" }
}

extension TransactionError {
  static func needsPersistence(_ topic: TopicName) -> TransactionError {
    TransactionError(.notAllowed, "Transactions need a persistent topic, and \(topic) is not persistent")
  }
}
