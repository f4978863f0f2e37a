import Catalog
import EventLoops
import PulsarWire

/// The reported parts of transactions of other regions and earlier epochs. It carries out what ``ReplicaRules`` decide.
///
/// None of it is stored, because topics repeat their reports.
struct Replicas: Sendable {
  private struct Replica {
    var parts: [TopicName: TransactionPart] = [:]
    let sinceMs: Int64
    var heardAtMs: Int64
    var wasOwn: Bool = false
    var inquiry: Inquiry = Inquiry()

    var sortedParts: [TransactionPart] { parts.values.sorted { $0.topic < $1.topic } }
  }

  /// What was learnt from other regions. It holds for one epoch and one region that is asked.
  private struct Inquiry {
    var epoch: Int = -1
    var addressee: Addressee?
    var told: RegionAnswer.Status?
    var asking: Attempt = Attempt()
    /// A check that outlasts its attempt is repeated, but its result still counts.
    var firstCheck: UInt64?
    var checkedRegions: [String] = []
    var checking: Attempt = Attempt()
    var arrival: ArrivalCheck.Result = .pending
    var arrivedAtCall: UInt64 = 0
  }

  private struct Addressee: Hashable {
    let namespace: NamespaceName
    let epoch: Int
    let region: String
    let capacity: RegionQuestion.Capacity
  }

  private static let silenceMs: Int64 = 60_000

  private let settings: CoordinatorSettings
  private var replicas: [TransactionID: [NamespaceName: Replica]] = [:]
  private var partCounts: Holdings<NamespaceName> = Holdings()
  private var surveys: NamespaceSurveys = NamespaceSurveys()
  /// The calls of the current event, which its transactions share.
  private var questions: [(addressee: Addressee, ids: [TransactionID])] = []
  private var checks: [ArrivalCheck] = []

  init(_ settings: CoordinatorSettings) { self.settings = settings }

  var count: Int { replicas.count }
  var isEmpty: Bool { replicas.isEmpty }
  var ids: [TransactionID] { replicas.keys.sorted() }

  func namespaces(of id: TransactionID) -> [NamespaceName] { replicas[id]?.keys.sorted() ?? [] }

  func parts(of id: TransactionID, in namespace: NamespaceName) -> [TransactionPart]? {
    replicas[id]?[namespace]?.sortedParts
  }

  /// Whether the region that decides has committed it, although its last messages may still be on their way here.
  func isCommittedElsewhere(_ id: TransactionID, in namespace: NamespaceName) -> Bool {
    guard let inquiry = replicas[id]?[namespace]?.inquiry, case .ended(.committed, _, _) = inquiry.told else {
      return false
    }
    return inquiry.addressee?.capacity == .judge
  }

  func view(of id: TransactionID, in namespace: NamespaceName) -> CoordinatorView.Undecided? {
    guard let replica = replicas[id]?[namespace], case let parts = replica.sortedParts, let first = parts.first else {
      return nil
    }
    return CoordinatorView.Undecided(
      id: id, namespace: namespace, region: first.region, epoch: first.epoch, topics: parts.map(\.topic),
      messages: parts.reduce(0) { $0 &+ $1.messages }, sinceMs: replica.sinceMs)
  }

  // MARK: Events

  mutating func record(_ part: TransactionPart, isSurveyed: Bool, nowMs: Int64, in journal: inout CoordinatorJournal) {
    let namespace: NamespaceName = part.topic.namespace
    if replicas[part.id]?[namespace] == nil {
      // The reserve is for commits that can end, so that those that wait for them cannot keep them out.
      let limit: Int = settings.maximumParts * (part.marker != nil && !part.awaitsInputs ? 2 : 1)
      guard isSurveyed || FairShare(common: limit).admits(holding: partCounts[namespace], of: partCounts.total) else {
        return surveys.invalidate(namespace)
      }
      replicas[part.id, default: [:]][namespace] = Replica(sinceMs: nowMs, heardAtMs: nowMs)
      // The plan of a forced failover cannot ask the origin.
      if replicas[part.id]?.count ?? 0 > 1 { journal.noteCrossing(of: namespaces(of: part.id), nowMs: nowMs) }
    }
    if let old = replicas[part.id]?[namespace]?.parts[part.topic] {
      // Reports may overtake each other.
      guard (part.enteredEpoch, part.marker?.epoch ?? -1) >= (old.enteredEpoch, old.marker?.epoch ?? -1) else { return }
    } else {
      partCounts[namespace] += 1
    }
    replicas[part.id]?[namespace]?.parts[part.topic] = part
    replicas[part.id]?[namespace]?.heardAtMs = nowMs
    journal.touch(part.id)
  }

  /// An own transaction needs the namespace's verdict, even if no topic reports a part.
  mutating func expect(_ id: TransactionID, in namespace: NamespaceName, nowMs: Int64) {
    var replica: Replica = replicas[id]?[namespace] ?? Replica(sinceMs: nowMs, heardAtMs: nowMs)
    (replica.wasOwn, replica.heardAtMs) = (true, nowMs)
    replicas[id, default: [:]][namespace] = replica
  }

  mutating func take(_ answer: RegionAnswer, to call: RegionCall, nowMs: Int64, in journal: inout CoordinatorJournal) {
    guard case .status(let ids, let capacity) = call.question.body else { return }
    let namespace: NamespaceName = call.question.namespace
    let addressee: Addressee = Addressee(
      namespace: namespace, epoch: call.question.epoch, region: call.region, capacity: capacity)
    var statuses: [RegionAnswer.Status] = []
    if case .statuses(let list) = answer, list.count == ids.count { statuses = list }
    for (index, id) in ids.enumerated() {
      guard var inquiry = replicas[id]?[namespace]?.inquiry, inquiry.addressee == addressee else { continue }
      let status: RegionAnswer.Status = statuses.isEmpty ? .pending : statuses[index]
      inquiry.asking.end(nowMs: nowMs, pauseMs: capacity == .origin ? ReplicaRules.patienceMs : 500)
      if status != .pending { inquiry.told = status }
      replicas[id]?[namespace]?.inquiry = inquiry
      journal.touch(id)
    }
  }

  mutating func take(
    _ result: ArrivalCheck.Result, of check: ArrivalCheck, nowMs: Int64, in journal: inout CoordinatorJournal
  ) {
    for id in ids {
      guard var inquiry = replicas[id]?[check.namespace]?.inquiry, inquiry.arrival == .pending,
        inquiry.firstCheck ?? .max <= check.number, inquiry.checkedRegions == check.regions
      else { continue }
      inquiry.checking.end(nowMs: nowMs, pauseMs: ReplicaRules.patienceMs)
      inquiry.arrival = result
      if result != .pending { inquiry.arrivedAtCall = journal.nextCall() }
      replicas[id]?[check.namespace]?.inquiry = inquiry
      journal.touch(id)
    }
  }

  mutating func end(_ survey: NamespaceSurvey, isComplete: Bool, nowMs: Int64) {
    surveys.end(survey, isComplete: isComplete, nowMs: nowMs)
  }

  /// Whether an ID without parts here has none in the namespace's topics either. Starts a survey if that is not known.
  mutating func knowsAll(in namespace: NamespaceName, at moment: Moment, in journal: inout CoordinatorJournal) -> Bool {
    let standing: NamespaceStanding = moment.standing(namespace)
    if standing.epoch == 0 || standing.activeRegion == nil || surveys.isComplete(namespace, epoch: standing.epoch) {
      return true
    }
    surveys.start(namespace, epoch: standing.epoch, nowMs: moment.nowMs, in: &journal)
    return false
  }

  // MARK: Steps

  mutating func drive(
    _ id: TransactionID, at moment: Moment, own: inout OwnTransactions, in journal: inout CoordinatorJournal
  ) {
    for namespace in namespaces(of: id) {
      let key: TransactionKey = TransactionKey(id, in: namespace)
      guard var replica = replicas[id]?[namespace] else { continue }
      if moment.nowMs - replica.heardAtMs > Self.silenceMs {
        surveys.invalidate(namespace)
        remove(id, in: namespace)
        continue
      }
      if own.governs(key) { continue }
      if let outcome = journal.outcomes.applying(to: key) {
        resolve(id, in: namespace, outcome, in: &journal)
        continue
      }
      let standing: NamespaceStanding = moment.standing(namespace)
      if replica.inquiry.epoch != standing.epoch {
        replica.inquiry = Inquiry(epoch: standing.epoch)
        replicas[id]?[namespace]?.inquiry = replica.inquiry
      }
      let rules: ReplicaRules = ReplicaRules(
        parts: replica.sortedParts, standing: standing, region: moment.region, nowMs: moment.nowMs,
        ageMs: moment.nowMs - replica.sinceMs, wasOwn: replica.wasOwn, told: replica.inquiry.told,
        arrival: replica.inquiry.arrival,
        isSurveyed: surveys.isComplete(namespace, epoch: standing.epoch, after: replica.inquiry.arrivedAtCall))
      perform(rules, for: id, in: namespace, own: &own, in: &journal)
    }
  }

  private mutating func perform(
    _ rules: ReplicaRules, for id: TransactionID, in namespace: NamespaceName, own: inout OwnTransactions,
    in journal: inout CoordinatorJournal
  ) {
    let key: TransactionKey = TransactionKey(id, in: namespace)
    let (epoch, nowMs): (Int, Int64) = (rules.standing.epoch, rules.nowMs)
    switch rules.step {
    case .wait: break
    case .end(let outcome, let cause):
      // Stored, because a topic can miss the order.
      let isLost: Bool = outcome == .void && cause == .lost && rules.mayBeCommitted
      if isLost || outcome == .committed && rules.isUnjudged {
        journal.log(.ended(key.denial, following: 0, outcome, atMs: nowMs), gating: id)
      }
      end(id, in: namespace, outcome, cause, nowMs: nowMs, in: &journal)
    case .verdict(let outcome):
      own.take(rules.enteredParts, as: key, verdict: outcome, epoch: epoch, nowMs: nowMs, in: &journal)
      Self.count(outcome, .failover, of: rules.parts, nowMs: nowMs, in: &journal)
      remove(id, in: namespace)
    case .adopt:
      own.take(rules.enteredParts, as: key, verdict: nil, epoch: epoch, nowMs: nowMs, in: &journal)
      journal.counters.adopted += 1
    case .followMarkers:
      for part in rules.parts where ReplicaRules.isReleasable(part) {
        // No region judges any more, so only an outcome here could have shown that it is void.
        let isUnjudged: Bool =
          !part.isLocal && part.epoch < rules.standing.lastForcedEpoch && journal.outcomes.mayHaveForgotten(id)
        journal.emit(.order(part.topic, .resolve(id, .committed, isUnjudged: isUnjudged ? true : nil)))
        replicas[id]?[namespace]?.parts[part.topic] = nil
        partCounts[namespace] -= 1
      }
      if replicas[id]?[namespace]?.parts.isEmpty == true { remove(id, in: namespace) }
    case .ask(let region, let capacity):
      let addressee: Addressee = Addressee(namespace: namespace, epoch: epoch, region: region, capacity: capacity)
      if replicas[id]?[namespace]?.inquiry.addressee != addressee {
        replicas[id]?[namespace]?.inquiry = Inquiry(epoch: epoch, addressee: addressee)
      }
      guard replicas[id]?[namespace]?.inquiry.asking.begin(nowMs: nowMs) == true else { return }
      if let index = questions.lastIndex(where: { $0.addressee == addressee }),
        questions[index].ids.count < TransactionLimits.batch
      {
        questions[index].ids.append(id)
      } else {
        questions.append((addressee, [id]))
      }
    case .checkArrival(let regions):
      guard replicas[id]?[namespace]?.inquiry.checking.begin(nowMs: nowMs) == true else { return }
      let shared: ArrivalCheck? = checks.first { $0.namespace == namespace && $0.regions == regions }
      let check: ArrivalCheck =
        shared ?? ArrivalCheck(namespace: namespace, regions: regions, number: journal.nextCall())
      if shared == nil { checks.append(check) }
      guard
        replicas[id]?[namespace]?.inquiry.checkedRegions != regions
          || replicas[id]?[namespace]?.inquiry.firstCheck == nil
      else { return }
      replicas[id]?[namespace]?.inquiry.firstCheck = check.number
      replicas[id]?[namespace]?.inquiry.checkedRegions = regions
    case .survey: surveys.start(namespace, epoch: epoch, nowMs: nowMs, in: &journal)
    }
  }

  /// Makes the calls that the event's transactions have asked for.
  mutating func flush(in journal: inout CoordinatorJournal) {
    for (addressee, ids) in questions {
      let question: RegionQuestion = RegionQuestion(
        coordinator: settings.number, namespace: addressee.namespace, epoch: addressee.epoch,
        body: .status(ids, addressee.capacity))
      journal.emit(.ask(RegionCall(region: addressee.region, question: question, number: journal.nextCall())))
    }
    for check in checks { journal.emit(.checkArrival(check)) }
    (questions, checks) = ([], [])
  }

  mutating func end(
    _ id: TransactionID, in namespace: NamespaceName, _ outcome: TransactionOutcome, _ cause: VoidTransaction.Cause,
    nowMs: Int64, in journal: inout CoordinatorJournal
  ) {
    journal.store(outcome, for: TransactionKey(id, in: namespace), nowMs: nowMs)
    Self.count(outcome, cause, of: parts(of: id, in: namespace) ?? [], nowMs: nowMs, in: &journal)
    resolve(id, in: namespace, outcome, in: &journal)
  }

  private static func count(
    _ outcome: TransactionOutcome, _ cause: VoidTransaction.Cause, of parts: [TransactionPart], nowMs: Int64,
    in journal: inout CoordinatorJournal
  ) {
    if outcome == .committed { journal.counters.released += 1 }
    guard outcome == .void, let first = parts.first else { return }
    journal.counters.voided += 1
    let void: VoidTransaction = VoidTransaction(
      id: first.id, namespace: first.topic.namespace, region: first.region, epoch: first.epoch, cause: cause,
      atMs: nowMs,
      topics: parts.prefix(VoidTransaction.listedTopics).map(\.topic), topicCount: parts.count,
      messages: parts.reduce(0) { $0 &+ $1.messages })
    journal.log(.voided(void), gating: first.id)
  }

  /// The replies do not matter: a topic that misses the order reports its part again.
  private mutating func resolve(
    _ id: TransactionID, in namespace: NamespaceName, _ outcome: TransactionOutcome,
    in journal: inout CoordinatorJournal
  ) {
    let isUnjudged: Bool =
      outcome != .aborted && journal.outcomes[TransactionKey(id, in: namespace).denial] == outcome
    let order: ParticipantOrder = .resolve(id, outcome, isUnjudged: isUnjudged ? true : nil)
    for part in parts(of: id, in: namespace) ?? [] { journal.emit(.order(part.topic, order), for: id) }
    remove(id, in: namespace)
  }

  private mutating func remove(_ id: TransactionID, in namespace: NamespaceName) {
    partCounts[namespace] -= replicas[id]?.removeValue(forKey: namespace)?.parts.count ?? 0
    if replicas[id]?.isEmpty == true { replicas[id] = nil }
  }
}
