import Catalog
import PulsarWire

/// An ADD or an END that has no answer yet. It is looked at again whenever its transaction changes.
struct ParkedRequest: Sendable {
  enum Source: Hashable, Sendable {
    case client(UInt64)
    /// It may touch only that namespace, and is never passed on.
    case region(UInt64, NamespaceName, epoch: Int)
    /// An own transaction that a failover has overtaken in the namespace.
    case overtaken(NamespaceName)
  }

  enum Body: Sendable {
    /// With terms if another region hands the transaction over.
    case add([TopicName], TransactionTerms?)
    case end(commits: Bool)
  }

  private struct Route: Hashable {
    let namespace: NamespaceName
    let region: String
    let isStatus: Bool

    init(_ namespace: NamespaceName, _ region: String, _ body: RegionQuestion.Body) {
      (self.namespace, self.region) = (namespace, region)
      isStatus = if case .status = body { true } else { false }
    }
  }

  private struct Forward {
    var attempt: Attempt = Attempt()
    var call: UInt64 = 0
    var answer: RegionAnswer?
    var firstAskedAtMs: Int64?
    var hasFailed: Bool = false
    var knowsOfFailover: Bool = false
  }

  private static let peerPatienceMs: Int64 = 3000

  let id: TransactionID
  let source: Source
  let body: Body
  let caller: TransactionCaller
  let expiresAtMs: Int64
  /// Whether an ADD's topics have become participants. One that is missing afterwards has refused.
  var hasJoined: Bool = false
  private var forwards: [Route: Forward] = [:]
  private(set) var obstacle: String = "a topic, a quorum or a failover is not ready"

  init(_ id: TransactionID, _ body: Body, from source: Source, by caller: TransactionCaller, nowMs: Int64) {
    (self.id, self.body, self.source, self.caller) = (id, body, source, caller)
    // The asking region should get an answer before it gives up itself.
    if case .region = source {
      expiresAtMs = nowMs + CoordinatorSettings.parkingMs / 2
    } else {
      expiresAtMs = nowMs + CoordinatorSettings.parkingMs
    }
  }

  /// The only namespace that it concerns, unless it is a client's.
  var namespace: NamespaceName? {
    switch source {
    case .client: nil
    case .region(_, let namespace, _), .overtaken(let namespace): namespace
    }
  }

  var isFromRegion: Bool { if case .region = source { true } else { false } }

  func refusal(by transaction: OwnTransaction) -> RegionAnswer? {
    let namespaces: [NamespaceName] = transaction.namespaces
    guard caller.mayUse(transactionOf: transaction.terms.role, in: namespaces) else {
      return .refused(TransactionError(.notAllowed, "transaction \(id) does not belong to the role '\(caller.role)'"))
    }
    // Two regions' roles of one name are the same only in a shared namespace, and an empty transaction is in none.
    guard namespaces.isEmpty, let issuer = caller.issuer, let opener = transaction.terms.issuer, issuer != opener else {
      return nil
    }
    let message: String = "transaction \(id) has no topics yet; use the credential of region \(opener) that opened it"
    return .refused(TransactionError(.notAllowed, message))
  }

  /// The region's answer, once there is one.
  mutating func forward(
    _ body: RegionQuestion.Body, to region: String, about namespace: NamespaceName, at moment: Moment,
    in journal: inout CoordinatorJournal
  ) -> RegionAnswer? {
    let route: Route = Route(namespace, region, body)
    var forward: Forward = forwards[route] ?? Forward()
    if forward.answer == nil, forward.attempt.begin(nowMs: moment.nowMs) {
      forward.call = journal.nextCall()
      forward.firstAskedAtMs = forward.firstAskedAtMs ?? moment.nowMs
      var question: RegionQuestion = RegionQuestion(
        coordinator: Int(id.coordinator), namespace: namespace, epoch: moment.standing(namespace).epoch, body: body)
      if case .add = body { question.askedAtMs = moment.nowMs }
      journal.emit(.ask(RegionCall(region: region, question: question, number: forward.call)), for: id)
      obstacle = "region \(region) has not answered"
    }
    forwards[route] = forward
    return forward.answer
  }

  /// Whether no peer that can be reached knows of a later epoch or of a failover. With a quorum, one must have answered,
  /// unless the lease rules out a successor: a region that continues alone has no peer left.
  mutating func confirmsEpoch(of namespace: NamespaceName, at moment: Moment, in journal: inout CoordinatorJournal)
    -> Bool
  {
    let standing: NamespaceStanding = moment.standing(namespace)
    let body: RegionQuestion.Body = .status([], .predecessor)
    let peers: [Forward] = standing.peers.compactMap {
      _ = forward(body, to: $0, about: namespace, at: moment, in: &journal)
      return forwards[Route(namespace, $0, body)]
    }
    if peers.contains(where: { $0.answer == nil && $0.knowsOfFailover }) {
      obstacle = "another region knows of a failover of \(namespace)"
      return false
    }
    if standing.hasSynchronousQuorum {
      if peers.isEmpty || peers.contains(where: { $0.answer != nil }) { return true }
      guard standing.holdsLease else { return false }
    }
    return peers.allSatisfy {
      $0.answer != nil || $0.hasFailed || moment.nowMs - ($0.firstAskedAtMs ?? 0) >= Self.peerPatienceMs
    }
  }

  /// Whether the call was this request's.
  mutating func take(_ answer: RegionAnswer, to call: RegionCall, nowMs: Int64) -> Bool {
    let route: Route = Route(call.question.namespace, call.region, call.question.body)
    guard forwards[route]?.call == call.number else { return false }
    forwards[route]?.attempt.end(nowMs: nowMs)
    switch (answer, call.question.body) {
    case (.statuses(let list), .status) where !list.isEmpty: forwards[route]?.knowsOfFailover = true
    case (.added, .add), (.refused, .add), (.ended, .end), (.unknown, .end), (.refused, .end), (.statuses, .status):
      forwards[route]?.answer = answer
    case (.unavailable(let reason), _):
      obstacle = "region \(call.region): \(reason)"
      forwards[route]?.hasFailed = true
    default: forwards[route]?.hasFailed = true
    }
    return true
  }

  func action(answering answer: RegionAnswer) -> CoordinatorAction? {
    switch source {
    case .client(let number): .answer(number, clientAnswer(answer))
    case .region(let number, _, _): .respond(number, answer)
    case .overtaken: nil
    }
  }

  private func clientAnswer(_ answer: RegionAnswer) -> CoordinatorAnswer {
    func refused(_ kind: TransactionError.Kind, _ text: String) -> CoordinatorAnswer {
      .refused(TransactionError(kind, "transaction \(id) \(text)"))
    }
    switch (answer, body) {
    case (.refused(let error), _): return .refused(error)
    case (.unavailable(let reason), _): return .unavailable(reason: reason)
    case (.added, _), (.ended(.committed), .end(commits: true)): return .done(id)
    case (.ended(.committed), .end): return refused(.invalidStatus, "is committed and cannot be aborted")
    case (_, .end(commits: false)): return .done(id)
    case (.ended(.aborted), _): return refused(.notFound, "was aborted or has timed out")
    case (.ended, _): return refused(.notFound, "is void: a failover or a gap has left it incomplete")
    default: return refused(.notFound, "is unknown, or ended too long ago")
    }
  }
}
