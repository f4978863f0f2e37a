import Bytes
import Catalog
import EventLoops
import PulsarWire

/// All that a transaction coordinator decides. It has no I/O and no clock: events go in, and actions come out.
///
/// An event only notes what has changed. Each transaction that it has touched is then taken as far as it can go, by the
/// same steps that continue it after a reload.
package struct CoordinatorState: Sendable {
  private static let expiryIntervalMs: Int64 = 60_000

  package let settings: CoordinatorSettings
  private var journal: CoordinatorJournal
  private var own: OwnTransactions
  private var replicas: Replicas
  private var router: EndRouter = EndRouter()
  private var parked: [TransactionID: [ParkedRequest]] = [:]
  private var parkedByRole: Holdings<Name> = Holdings()
  private var hasStarted: Bool = false
  private var sweptAtMs: Int64 = 0
  private var expiryDueAtMs: Int64 = .min

  package init(settings: CoordinatorSettings) {
    self.settings = settings
    (journal, own, replicas) = (CoordinatorJournal(settings), OwnTransactions(settings), Replicas(settings))
  }

  /// For each record of the log, in order, before the first event.
  package mutating func replay(_ record: CoordinatorRecord) {
    journal.apply(record)
    own.replay(record)
  }

  /// Records that restate all durable state. They must directly follow the records of all `log` actions so far. Once they
  /// are durable, the log before them is not needed.
  package func checkpoint() -> [CoordinatorRecord] {
    journal.outcomes.checkpoint(coordinator: UInt64(settings.number)) + journal.void.map { .voided($0) }
      + journal.crossings.sorted { $0.key < $1.key }.map { .crossed($0.key, atMs: $0.value) } + own.checkpoint
  }

  /// Records for a log that has lost a part: any ID issued so far may have had an outcome. Without them, a standby that
  /// asks about a commit would be told that it is void, and would hide it without reporting a gap.
  package func lossRecords(nowMs: Int64) -> [CoordinatorRecord] {
    var numbers: TransactionNumbers = own.numbers
    guard let next: UInt64 = numbers.next(nowMs: nowMs)?.number else { return [] }
    // Standbys delegate their IDs. The first record is for a release that does not know the second's tag.
    return [.forgot(next - 1), .forgot(TransactionNumbers.withAnyTag(next - 1))]
  }

  package var needsTicks: Bool { !own.isEmpty || !replicas.isEmpty || !parked.isEmpty }

  package mutating func handle(
    _ event: CoordinatorEvent, nowMs: Int64, standing: (NamespaceName) -> NamespaceStanding
  ) -> [CoordinatorAction] {
    withoutActuallyEscaping(standing) { standing in
      let moment: Moment = Moment(nowMs: nowMs, region: settings.region, standing: standing)
      if !hasStarted { start(at: moment) }
      note(event, at: moment)
      settle(at: moment)
    }
    replicas.flush(in: &journal)
    return journal.takeActions()
  }

  // MARK: Events

  private mutating func start(at moment: Moment) {
    hasStarted = true
    for transaction in own.all where transaction.isHalfWritten { own.drop(transaction.key, in: &journal) }
    touchAll()
    settle(at: moment)
  }

  private mutating func note(_ event: CoordinatorEvent, at moment: Moment) {
    let nowMs: Int64 = moment.nowMs
    switch event {
    case .request(let number, .open(let timeoutMs), let caller):
      own.open(request: number, timeoutMs: timeoutMs, by: caller, nowMs: nowMs, in: &journal)
    case .request(let number, .add(let id, let topics), let caller):
      park(ParkedRequest(id, .add(topics, nil), from: .client(number), by: caller, nowMs: nowMs))
    case .request(let number, .end(let id, let commits), let caller):
      park(ParkedRequest(id, .end(commits: commits), from: .client(number), by: caller, nowMs: nowMs))
    case .abort(let number, let id): abort(id, request: number, at: moment)
    case .question(let number, let question): take(question, number: number, at: moment)
    case .logged(let count): journal.logged(count: count)
    case .replied(let topic, let order, let reply):
      own.updateAll(of: order.id) { $0.take(reply, to: order, from: topic, nowMs: nowMs, in: &journal) }
    case .reported(let parts): for part in parts { route(part, isSurveyed: false, at: moment) }
    case .answered(let call, let answer):
      switch call.question.body {
      case .status([], _): for id in parked.keys.sorted() { pass(answer, to: call, about: id, nowMs: nowMs) }
      case .status: replicas.take(answer, to: call, nowMs: nowMs, in: &journal)
      case .add(let id, _, _), .end(let id, _, _):
        pass(answer, to: call, about: id, nowMs: nowMs)
      }
    case .surveyed(let survey, let parts):
      for part in parts ?? [] { route(part, isSurveyed: true, at: moment) }
      // Only the active region relies on parts that cannot change.
      let isSettled: Bool =
        moment.standing(survey.namespace).activeRegion != moment.region
        || parts?.allSatisfy { $0.enteredEpoch >= survey.epoch } == true
      replicas.end(survey, isComplete: parts != nil && isSettled, nowMs: nowMs)
      touchAll()
    case .checked(let check, let result): replicas.take(result, of: check, nowMs: nowMs, in: &journal)
    case .listed(let namespaces):
      router.take(namespaces, nowMs: nowMs)
      for id in parked.keys.sorted() { journal.touch(id) }
    case .tick:
      // A sweep takes time in proportion to the transactions, so a full coordinator makes fewer.
      guard abs(nowMs - sweptAtMs) >= min(Int64(own.count + replicas.count) / 10, 5000) else { return }
      sweptAtMs = nowMs
      touchAll()
      guard nowMs >= expiryDueAtMs else { return }
      expiryDueAtMs = nowMs + Self.expiryIntervalMs
      journal.expireCrossings(nowMs: nowMs)
      journal.expireOutcomes(beforeMs: nowMs - settings.outcomeRetentionMs)
    }
  }

  private mutating func pass(_ answer: RegionAnswer, to call: RegionCall, about id: TransactionID, nowMs: Int64) {
    for index in parked[id]?.indices ?? 0..<0 where parked[id]?[index].take(answer, to: call, nowMs: nowMs) == true {
      journal.touch(id)
    }
  }

  private mutating func route(_ part: TransactionPart, isSurveyed: Bool, at moment: Moment) {
    guard isMine(part.id) else { return }
    let key: TransactionKey = TransactionKey(part.id, in: part.topic.namespace)
    let standing: NamespaceStanding = moment.standing(part.topic.namespace)
    own.update(TransactionKey(part.id)) {
      guard !part.isLocal, $0.mayBeDelegated else { return }
      $0.log(.delegated(part.id, part.topic.namespace, region: part.region, epoch: part.epoch), in: &journal)
    }
    let isJudged: Bool = part.begin?.isAtomic != false && !standing.leavesAlone(epoch: part.epoch, of: part.region)
    if isJudged {
      replicas.record(part, isSurveyed: isSurveyed, nowMs: moment.nowMs, in: &journal)
      if part.awaitsResume == true, let order = own[key]?.resumption(of: part, at: moment) {
        journal.emit(.order(part.topic, order), for: part.id)
      }
    } else if own.mayGovern(key) {
      if part.lacksReach == true, let order = own[TransactionKey(part.id)]?.reminder(for: part.topic) {
        journal.emit(.order(part.topic, order))
      }
      // The region that had adopted it has ended it, and all regions have become active before the news came.
      if let marker = part.marker, marker.region != moment.region, marker.epoch > part.epoch,
        own[TransactionKey(part.id)] != nil, journal.outcomes.applying(to: key) == nil
      {
        journal.store(marker.outcome, for: key, nowMs: moment.nowMs)
      }
    } else if part.isLocal, own.all(of: part.id).allSatisfy(\.awaited.isEmpty) {
      let stored: TransactionOutcome? = journal.outcomes.applying(to: key)
      let known: TransactionOutcome? = stored ?? UnknownPart.outcome(of: part, by: journal.outcomes)
      if known == nil, let lost = UnknownPart.loss(of: part, nowMs: moment.nowMs) {
        journal.log(.voided(lost), gating: part.id)
      }
      if stored == nil, known != .committed, part.marker == nil, part.begin?.isAtomic == true {
        // Without a marker, the next active region would adopt it.
        return own.take([part], as: key, verdict: .aborted, epoch: part.epoch, nowMs: moment.nowMs, in: &journal)
      }
      let outcome: TransactionOutcome = known ?? .aborted
      if stored == nil { journal.store(outcome, for: key, nowMs: moment.nowMs) }
      journal.emit(.order(part.topic, .resolve(part.id, outcome)), for: part.id)
    } else if !part.isLocal {
      replicas.record(part, isSurveyed: isSurveyed, nowMs: moment.nowMs, in: &journal)
    }
  }

  private mutating func take(_ question: RegionQuestion, number: UInt64, at moment: Moment) {
    let source: ParkedRequest.Source = .region(number, question.namespace, epoch: question.epoch)
    switch question.body {
    case .status([], _):
      let standing: NamespaceStanding = moment.standing(question.namespace)
      let agrees: Bool = standing.epoch <= question.epoch && !standing.isFrozen
      // Not `unavailable`, which the asker could not tell from a region that is down.
      journal.emit(.respond(number, .statuses(agrees ? [] : [.pending])))
    case .status(let ids, let capacity) where ids.count <= TransactionLimits.batch && ids.allSatisfy(isMine):
      let statuses: [RegionAnswer.Status] = ids.map { status(of: $0, question, as: capacity, at: moment) }
      journal.emitAfterAllRecords(.respond(number, .statuses(statuses)))
    case .add(_, let terms, _) where terms.timeoutMs > settings.maximumTimeoutMs:
      let message: String =
        "a transaction's timeout must be at most \(settings.maximumTimeoutMs) ms in \(moment.region)"
      journal.emit(.respond(number, .refused(TransactionError(.notAllowed, message))))
    case .add(let id, let terms, let topics) where topics.allSatisfy({ $0.namespace == question.namespace }):
      // The regions' clocks may differ by more than the timeout, so what counts is the time that is left.
      let local: TransactionTerms = question.askedAtMs.map { terms.shifted(by: moment.nowMs &- $0) } ?? terms
      park(
        ParkedRequest(
          id, .add(topics, local), from: source, by: TransactionCaller(role: terms.role), nowMs: moment.nowMs))
    case .end(let id, let commits, let caller):
      park(ParkedRequest(id, .end(commits: commits), from: source, by: caller, nowMs: moment.nowMs))
    case .status, .add:
      let message: String =
        "the question is too long, or not for coordinator \(settings.number) and \(question.namespace)"
      journal.emit(.respond(number, .refused(TransactionError(.notAllowed, message))))
    }
  }

  private mutating func status(
    of id: TransactionID, _ question: RegionQuestion, as capacity: RegionQuestion.Capacity, at moment: Moment
  ) -> RegionAnswer.Status {
    let key: TransactionKey = TransactionKey(id, in: question.namespace)
    let standing: NamespaceStanding = moment.standing(question.namespace)
    let isActive: Bool = standing.activeRegion == moment.region
    let isEntitled: Bool =
      switch capacity {
      case .origin: isActive || standing.activeRegion == nil
      case .judge: isActive
      case .predecessor: true
      }
    guard isEntitled, standing.hasEverHadActiveRegion, standing.epoch >= question.epoch else { return .pending }
    if let outcome = journal.outcomes.applying(to: key) {
      return .ended(outcome, isFinished: !own.governs(key), isVerdict: journal.outcomes[key] != nil)
    }
    if capacity == .predecessor, journal.outcomes[key.denial] == .aborted {
      return .ended(.void, isFinished: true, isVerdict: true)
    }
    if own.mayGovern(key) { return .open }
    if replicas.namespaces(of: id).contains(question.namespace) { return capacity == .predecessor ? .open : .pending }
    guard !standing.isFrozen, replicas.knowsAll(in: question.namespace, at: moment, in: &journal) else {
      return .pending
    }
    if journal.outcomes.mayHaveForgotten(id) { return .forgotten }
    // A stored answer would spoil the transaction that gets the ID.
    if !own.numbers.isUnissued(id.number, nowMs: moment.nowMs) {
      guard journal.outcomes.hasRoomForVoid(in: question.namespace) else { return .pending }
      journal.store(.void, for: key, nowMs: moment.nowMs)
    }
    return .ended(.void, isFinished: true, isVerdict: capacity != .origin)
  }

  /// A transaction that its origin can still abort is aborted there, so that the regions agree.
  private mutating func abort(_ id: TransactionID, request: UInt64, at moment: Moment) {
    var hasVoided: Bool = false
    for namespace in replicas.namespaces(of: id) where !own.governs(TransactionKey(id, in: namespace)) {
      let standing: NamespaceStanding = moment.standing(namespace)
      let isRunning: Bool = (replicas.parts(of: id, in: namespace) ?? []).contains {
        $0.marker == nil && standing.leavesAlone(epoch: $0.epoch, of: $0.region)
          && !$0.isExpired(nowMs: moment.nowMs)
      }
      let hasMarker: Bool = replicas.parts(of: id, in: namespace)?.contains { $0.marker != nil } ?? false
      guard hasMarker || !isRunning else { continue }
      replicas.end(id, in: namespace, .void, .operator, nowMs: moment.nowMs, in: &journal)
      hasVoided = true
    }
    if hasVoided { return journal.emit(.answer(request, .done(id)), for: id) }
    let caller: TransactionCaller = TransactionCaller(role: "", isSuperuser: true)
    park(ParkedRequest(id, .end(commits: false), from: .client(request), by: caller, nowMs: moment.nowMs))
  }

  private mutating func park(_ request: ParkedRequest) {
    let role: Name = Name(request.caller.role)
    if !isMine(request.id) {
      let message: String = "transaction \(request.id) does not belong to coordinator \(settings.number)"
      answer(request, .refused(TransactionError(.notFound, message)))
    } else if !FairShare(common: settings.maximumParked).admits(holding: parkedByRole[role], of: parkedByRole.total) {
      answer(request, .unavailable(reason: "\(parkedByRole.total) requests are waiting in the transaction coordinator"))
    } else {
      parked[request.id, default: []].append(request)
      parkedByRole[role] += 1
      journal.touch(request.id)
    }
  }

  private mutating func answer(_ request: ParkedRequest, _ answer: RegionAnswer) {
    if let action = request.action(answering: answer) { journal.emit(action, for: request.id) }
  }

  private func isMine(_ id: TransactionID) -> Bool { id.coordinator == UInt64(settings.number) && id.number >> 63 == 0 }

  // MARK: Steps

  private mutating func touchAll() { for id in own.ids + replicas.ids + parked.keys.sorted() { journal.touch(id) } }

  private mutating func settle(at moment: Moment) {
    while case let ids = journal.takeTouched(), !ids.isEmpty {
      for id in ids {
        drive(id, at: moment)
        replicas.drive(id, at: moment, own: &own, in: &journal)
        serve(id, at: moment)
      }
    }
  }

  private mutating func drive(_ id: TransactionID, at moment: Moment) {
    var forwarded: [ParkedRequest] = []
    own.updateAll(of: id) { transaction in
      transaction.drive(at: moment, in: &journal)
      for namespace in transaction.awaited { replicas.expect(id, in: namespace, nowMs: moment.nowMs) }
      guard let commits = transaction.takeEndToForward(nowMs: moment.nowMs) else { return }
      let caller: TransactionCaller = TransactionCaller(role: transaction.terms.role)
      forwarded += transaction.awaited.map {
        ParkedRequest(id, .end(commits: commits), from: .overtaken($0), by: caller, nowMs: moment.nowMs)
      }
    }
    for request in forwarded where parked[id]?.contains(where: { $0.source == request.source }) != true {
      park(request)
    }
  }

  private mutating func serve(_ id: TransactionID, at moment: Moment) {
    guard let requests = parked.removeValue(forKey: id) else { return }
    for var request in requests {
      var result: RegionAnswer? =
        switch request.body {
        case .add(let topics, let terms):
          Admission.serve(&request, topics: topics, terms: terms, at: moment, own: &own, in: &journal)
        case .end(let commits):
          router.serve(&request, commits: commits, at: moment, own: &own, replicas: &replicas, in: &journal)
        }
      if result == nil, moment.nowMs >= request.expiresAtMs {
        result = .unavailable(reason: "transaction \(id) is still waiting (\(request.obstacle)); try again")
      }
      if let result {
        parkedByRole[Name(request.caller.role)] -= 1
        answer(request, result)
      } else {
        parked[id, default: []].append(request)
      }
    }
  }

  // MARK: Views

  /// With at most `limit` open and `limit` undecided transactions.
  package func view(limit: Int = 1000) -> CoordinatorView {
    var view: CoordinatorView = CoordinatorView(number: settings.number)
    let open: [OwnTransaction] = own.all.sorted { $0.terms.openedAtMs < $1.terms.openedAtMs }
    let undecided: [CoordinatorView.Undecided] = replicas.ids.flatMap { id in
      replicas.namespaces(of: id).filter { !own.governs(TransactionKey(id, in: $0)) }
        .compactMap { replicas.view(of: id, in: $0) }
    }
    (view.openCount, view.undecidedCount) = (open.count, undecided.count)
    view.open = open.prefix(max(limit, 0)).sorted { $0.key < $1.key }.map(Self.view(of:))
    view.undecided = undecided.sorted { $0.sinceMs < $1.sinceMs }.prefix(max(limit, 0)).sorted { $0.id < $1.id }
    view.void = journal.void.sorted { $0.id < $1.id }
    (view.lastNumber, view.oldestOpenedAtMs) = (own.numbers.last, open.first?.terms.openedAtMs)
    (view.outcomeRanges, view.counters) = (journal.outcomes.runCount, journal.counters)
    if !journal.crossings.isEmpty {
      view.crossedAtMs = journal.crossings.reduce(into: [:]) { $0[$1.key.description] = $1.value }
    }
    return view
  }

  package func view(of id: TransactionID) -> CoordinatorView.Open? { own.all(of: id).last.map(Self.view(of:)) }

  /// The outcome in this region, if it is stored. Its record may not be durable yet.
  package func outcome(of id: TransactionID) -> TransactionOutcome? {
    guard isMine(id) else { return nil }
    let parts: [TransactionOutcome] = journal.outcomes.namespaces(of: id).compactMap {
      journal.outcomes[TransactionKey(id, in: $0)]
    }
    return journal.outcomes[TransactionKey(id)] ?? parts.first { $0 != .committed } ?? parts.first
  }

  private static func view(of transaction: OwnTransaction) -> CoordinatorView.Open {
    let status: CoordinatorView.Open.Status =
      if transaction.delegation != nil {
        .delegated
      } else if !transaction.awaited.isEmpty {
        .superseded
      } else if let outcome = transaction.effective ?? transaction.decision?.outcome {
        outcome == .committed ? .committing : .aborting
      } else {
        transaction.isAdopted ? .adopted : .open
      }
    return CoordinatorView.Open(
      id: transaction.key.id, terms: transaction.terms, status: status, topics: transaction.topics)
  }
}
