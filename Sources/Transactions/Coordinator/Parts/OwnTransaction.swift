import Catalog
import PulsarWire

/// A transaction that this coordinator drives: one that it has opened or was handed, an adopted one, or a verdict.
struct OwnTransaction: Sendable {
  struct Member: Sendable {
    let topic: TopicName
    /// Not stored: after a reload, the topic is enrolled again.
    fileprivate var destinations: [String]?
    /// Whether a client may have been told that it is enrolled.
    fileprivate var isRecovered: Bool
    fileprivate var isRefused: Bool = false
    /// Whether it has answered an enrolment since the reload.
    fileprivate var isHeard: Bool = false
    fileprivate var order: ParticipantOrder?
    fileprivate var attempt: Attempt = Attempt()
    fileprivate var reply: ParticipantReply?
  }

  /// The participants in one namespace.
  struct Share: Sendable {
    let namespace: NamespaceName
    let epoch: Int
    let isAtomic: Bool
    fileprivate(set) var members: [Member] = []
    fileprivate var indexes: [TopicName: Int] = [:]
    fileprivate var participants: [String: Int] = [:]
    /// Whether a failover has left it to the active region.
    fileprivate(set) var isOvertaken: Bool = false
    fileprivate var isFrozen: Bool = false
  }

  struct Delegation: Sendable {
    let region: String
    var epochs: [NamespaceName: Int]
  }

  let key: TransactionKey
  let terms: TransactionTerms
  private(set) var shares: [Share] = []
  private(set) var delegation: Delegation?
  private(set) var isAdopted: Bool = false
  private(set) var decision: TransactionDecision?
  private var decidedAtMs: Int64 = 0
  private(set) var effective: TransactionOutcome?
  /// Whether it is to commit, once that can be decided. Not stored: the client asks again.
  private(set) var wish: Bool?
  /// What a topic has of a decision that the log has lost, as after a restore of old metadata.
  private var marked: TransactionOutcome?
  private(set) var lastRefusal: TransactionError?
  /// The overtaken namespaces whose verdicts it waits for.
  private(set) var awaited: [NamespaceName] = []
  private var forwarding: Attempt = Attempt()
  private(set) var isFinished: Bool = false
  private let isRecovered: Bool

  init(key: TransactionKey, terms: TransactionTerms, isRecovered: Bool = false) {
    (self.key, self.terms, self.isRecovered) = (key, terms, isRecovered)
  }

  var topics: [TopicName] { shares.flatMap { $0.members.map(\.topic) } }
  var memberCount: Int { shares.reduce(0) { $0 + $1.members.count } }
  var namespaces: [NamespaceName] { shares.map(\.namespace) + (delegation?.epochs.keys.sorted() ?? []) }
  /// Whether it is open, and an abort would discard nothing.
  var isEmpty: Bool {
    key.namespace == nil && shares.isEmpty && delegation == nil && wish == nil && decision == nil && !isFinished
  }
  /// Whether a log from a snapshot may lack its delegation. An outcome that is stored here would then overrule the active
  /// region's, so it gets one only if no active region knows it.
  var mayBeDelegated: Bool { isRecovered && isEmpty }
  /// Whether every topic knows all of its namespaces.
  var isReachKnown: Bool {
    shares.count < 2 || terms.role.isEmpty || shares.allSatisfy { $0.members.allSatisfy { $0.destinations != nil } }
  }
  /// Nil if no credential could be refused because of it.
  private var reach: TransactionReach? {
    shares.count < 2 || terms.role.isEmpty ? nil : TransactionReach(shares.lazy.map(\.namespace))
  }
  /// The records of an adoption or a verdict count only together.
  var isHalfWritten: Bool { key.namespace != nil && !isAdopted && decision == nil }

  func share(in namespace: NamespaceName) -> Share? { shares.first { $0.namespace == namespace } }

  /// Nil if the topic is no participant.
  func isEnrolled(_ topic: TopicName) -> Bool? {
    locate(topic).map { shares[$0.share].members[$0.member].destinations != nil }
  }

  /// The order that tells an enrolled topic the namespaces again, while entries can be added.
  func reminder(for topic: TopicName) -> ParticipantOrder? {
    guard decision == nil, isEnrolled(topic) == true else { return nil }
    return share(in: topic.namespace).map(enrolment)
  }

  /// The order that lets a topic accept more messages of this adopted transaction; nil if it must not.
  func resumption(of part: TransactionPart, at moment: Moment) -> ParticipantOrder? {
    let standing: NamespaceStanding = moment.standing(part.topic.namespace)
    guard isAdopted, decision == nil, moment.nowMs < terms.deadlineMs, let (share, _) = locate(part.topic),
      shares[share].epoch == standing.epoch, standing.activeRegion == moment.region,
      standing.entry(after: part.epoch) == .drained
    else { return nil }
    return .resume(key.id, epoch: standing.epoch)
  }

  private func enrolment(in share: Share) -> ParticipantOrder {
    .enrol(
      key.id, role: terms.role, openedAtMs: terms.openedAtMs, deadlineMs: terms.deadlineMs, epoch: share.epoch,
      isAtomic: share.isAtomic, reach: reach)
  }

  // MARK: Records

  mutating func apply(_ record: CoordinatorRecord, isReplay: Bool) {
    switch record {
    case .joined(_, let epoch, let isAtomic, let topics):
      for topic in topics where locate(topic) == nil {
        let index: Int = shares.firstIndex { $0.namespace == topic.namespace } ?? shares.count
        if index == shares.count { shares.append(Share(namespace: topic.namespace, epoch: epoch, isAtomic: isAtomic)) }
        shares[index].indexes[topic] = shares[index].members.count
        shares[index].members.append(Member(topic: topic, isRecovered: isReplay))
      }
    case .left(_, let topic):
      guard let (share, member) = locate(topic) else { return }
      shares[share].members.remove(at: member)
      shares[share].indexes = Dictionary(
        uniqueKeysWithValues: shares[share].members.enumerated().map { ($1.topic, $0) })
      if shares[share].members.isEmpty { shares.remove(at: share) }
    case .delegated(_, let namespace, let region, let epoch):
      delegation = delegation ?? Delegation(region: region, epochs: [:])
      delegation?.epochs[namespace] = epoch
    case .adopted: isAdopted = true
    case .counted(_, let namespace, let participants):
      if let index = shares.firstIndex(where: { $0.namespace == namespace }) {
        shares[index].participants = participants
      }
    case .decided(_, let decision, let atMs): (self.decision, decidedAtMs) = (decision, atMs)
    case .effective(_, let outcome, let atMs): (effective, decidedAtMs) = (outcome, atMs)
    case .finished: isFinished = true
    default: break
    }
  }

  mutating func log(_ record: CoordinatorRecord, in journal: inout CoordinatorJournal) {
    apply(record, isReplay: false)
    journal.log(record, gating: key.id, for: self)
  }

  mutating func join(_ topics: [TopicName], epoch: Int, isAtomic: Bool, in journal: inout CoordinatorJournal) {
    let before: TransactionReach? = reach
    for record in joining(topics, epoch: epoch, isAtomic: isAtomic) { log(record, in: &journal) }
    guard reach != before else { return }
    // The topics learn of the new namespace by enrolling again.
    for share in shares.indices {
      for index in shares[share].members.indices where shares[share].members[index].destinations != nil {
        (shares[share].members[index].destinations, shares[share].members[index].isRecovered) = (nil, true)
      }
    }
  }

  var checkpoint: [CoordinatorRecord] {
    var records: [CoordinatorRecord] = [.opened(key, terms)]
    for share in shares {
      records += joining(share.members.map(\.topic), epoch: share.epoch, isAtomic: share.isAtomic)
      if !share.participants.isEmpty {
        records.append(.counted(key, share.namespace, participants: share.participants))
      }
    }
    if let delegation {
      records += delegation.epochs.sorted { $0.key < $1.key }.map {
        .delegated(key.id, $0.key, region: delegation.region, epoch: $0.value)
      }
    }
    if isAdopted { records.append(.adopted(key)) }
    if let decision { records.append(.decided(key, decision, atMs: decidedAtMs)) }
    if let effective { records.append(.effective(key, effective, atMs: decidedAtMs)) }
    return records
  }

  private func joining(_ topics: [TopicName], epoch: Int, isAtomic: Bool) -> [CoordinatorRecord] {
    stride(from: 0, to: topics.count, by: CoordinatorLog.topicsPerRecord).map {
      .joined(
        key, epoch: epoch, isAtomic: isAtomic, topics: Array(topics[$0...].prefix(CoordinatorLog.topicsPerRecord)))
    }
  }

  // MARK: Events

  /// An abort overrides a commit that is not decided yet.
  mutating func wish(commits: Bool, in journal: inout CoordinatorJournal) {
    guard decision == nil, wish != false, wish != commits else { return }
    wish = commits
    journal.touch(key.id)
  }

  mutating func take(
    _ reply: ParticipantReply, to order: ParticipantOrder, from topic: TopicName, nowMs: Int64,
    in journal: inout CoordinatorJournal
  ) {
    guard let (share, index) = locate(topic) else { return }
    var member: Member = shares[share].members[index]
    guard member.order == order, member.attempt.isInFlight else { return }
    member.attempt.end(nowMs: nowMs)
    journal.touch(key.id)
    switch (order, reply) {
    case (.enrol, .enrolled(let destinations)): (member.destinations, member.isHeard) = (destinations, true)
    case (.enrol, .decided(let outcome, let destinations)) where decision == nil:
      lastRefusal = TransactionError(.invalidStatus, "transaction \(key.id) has ended")
      guard member.isRecovered else { return log(.left(key, topic), in: &journal) }
      (member.destinations, member.isHeard) = (destinations, true)
      marked = outcome == .committed ? marked ?? .committed : .aborted
    case (.enrol, .superseded): member.isHeard = true
    // An adopted transaction's begin is another region's.
    case (.enrol, .refused) where isAdopted: member.isHeard = true
    case (.enrol, .refused(let error)) where decision == nil:
      lastRefusal = error
      guard member.isRecovered else { return log(.left(key, topic), in: &journal) }
      // It may hold messages, and no marker could count it.
      (member.isRefused, wish) = (true, false)
    case (.mark, .applied), (.mark, .held), (.mark, .superseded), (.resolve, .applied): member.reply = reply
    default: break
    }
    shares[share].members[index] = member
  }

  /// The END to pass on to the active regions of ``awaited``, at intervals.
  mutating func takeEndToForward(nowMs: Int64) -> Bool? {
    guard !awaited.isEmpty, let commits = decision.map({ $0.outcome == .committed }) ?? wish,
      forwarding.begin(nowMs: nowMs)
    else { return nil }
    forwarding.end(nowMs: nowMs, pauseMs: 1000)
    return commits
  }

  /// Takes the next step, if there is one.
  mutating func drive(at moment: Moment, in journal: inout CoordinatorJournal) {
    if let delegation {
      // The END may have gone to another region.
      let hasEnded: Bool = delegation.epochs.keys.allSatisfy { journal.outcomes[TransactionKey(key.id, in: $0)] != nil }
      if hasEnded || moment.nowMs >= terms.deadlineMs { log(.finished(key), in: &journal) }
      return
    }
    if mayBeDelegated, moment.nowMs >= terms.deadlineMs {
      journal.counters.timedOut += 1
      journal.counters.aborted += 1
      return log(.finished(key), in: &journal)
    }
    awaited = []
    for index in shares.indices where shares[index].isAtomic {
      let standing: NamespaceStanding = moment.standing(shares[index].namespace)
      shares[index].isFrozen = standing.isFrozen
      shares[index].isOvertaken =
        !standing.leavesAlone(epoch: shares[index].epoch, of: moment.region)
        || (standing.epoch > shares[index].epoch && verdict(on: shares[index], journal) != nil)
    }
    if let effective {
      resolve(effective, at: moment, in: &journal)
    } else if let decision {
      mark(decision, at: moment, in: &journal)
    } else {
      decide(at: moment, in: &journal)
    }
  }

  // MARK: Steps

  private mutating func decide(at moment: Moment, in journal: inout CoordinatorJournal) {
    let isOvertaken: Bool = shares.contains(where: \.isOvertaken)
    let isExpired: Bool = moment.nowMs >= terms.deadlineMs
    // The active region of an overtaken one knows the deadline too, and may have committed it in time.
    let aborts: Bool = !isOvertaken && (marked.map { $0 != .committed } ?? (wish == false || isExpired))
    let isDue: Bool = aborts || wish == true || marked != nil
    var isReady: Bool = true
    for share in shares.indices where !shares[share].isOvertaken && (!isAdopted || isDue) {
      for index in shares[share].members.indices {
        let member: Member = shares[share].members[index]
        // Only the topic can tell whether it has a marker already.
        let mayBeMarked: Bool = member.isRecovered && !member.isHeard
        guard member.destinations == nil, !member.isRefused, !isAdopted || mayBeMarked else { continue }
        if aborts || marked != nil, !mayBeMarked {
          // A marker must not overtake its begin record.
          if member.attempt.isAwaited(nowMs: moment.nowMs) { isReady = false }
          continue
        }
        isReady = false
        send(enrolment(in: shares[share]), share, index, at: moment, in: &journal)
      }
    }
    guard isReady else { return }
    if isOvertaken {
      if let outcome = awaitVerdicts(journal) { log(outcome, isFinal: true, at: moment, in: &journal) }
    } else if isDue, !shares.contains(where: \.isFrozen) {
      if isExpired, wish != false, marked == nil { journal.counters.timedOut += 1 }
      log(aborts ? .aborted : .committed, isFinal: false, at: moment, in: &journal)
    }
  }

  private mutating func log(
    _ outcome: TransactionOutcome, isFinal: Bool, at moment: Moment, in journal: inout CoordinatorJournal
  ) {
    for share in shares where !isAdopted {
      let participants: [String: Int] = Self.count(share.members.compactMap(\.destinations))
      if !participants.isEmpty { log(.counted(key, share.namespace, participants: participants), in: &journal) }
    }
    // Namespaces fail over separately. If one applied the decision while another's markers were still refused, the
    // latter's new active region could decide otherwise.
    let waits: Bool = shares.contains {
      $0.isAtomic && (shares.count > 1 || moment.standing($0.namespace).hasSynchronousQuorum)
    }
    log(
      .decided(key, TransactionDecision(outcome, isImmediate: !waits, isFinal: isFinal), atMs: moment.nowMs),
      in: &journal)
  }

  /// For each region, how many of the topics are replicated to it.
  static func count(_ destinations: [[String]]) -> [String: Int] {
    destinations.joined().reduce(into: [:]) { $0[$1, default: 0] += 1 }
  }

  private mutating func mark(_ decision: TransactionDecision, at moment: Moment, in journal: inout CoordinatorJournal) {
    var (isAnswered, isHeld, isSuperseded, hasTakenEffect): (Bool, Bool, Bool, Bool) = (true, false, false, false)
    for share in shares.indices {
      let isOvertaken: Bool = shares[share].isOvertaken
      // A topic that has applied a verdict would answer `applied` to any marker.
      if isOvertaken, decision.isFinal || !decision.isImmediate || verdict(on: shares[share], journal) != nil {
        isSuperseded = true
        continue
      }
      let order: ParticipantOrder = .mark(
        key.id, decision.outcome, epoch: shares[share].epoch, isImmediate: decision.isImmediate,
        participants: shares[share].participants)
      for index in shares[share].members.indices {
        let member: Member = shares[share].members[index]
        switch member.reply {
        case .applied:
          // So does a topic that was never enrolled, which only an abort can have.
          if decision.outcome == .committed || isAdopted || member.destinations != nil { hasTakenEffect = true }
        case .held: isHeld = true
        case .superseded where isOvertaken: isSuperseded = true
        default:
          isAnswered = false
          send(order, share, index, at: moment, in: &journal)
        }
      }
    }
    guard isAnswered else { return }
    guard isHeld || isSuperseded else { return finish(decision.outcome, at: moment, in: &journal) }
    let stands: Bool = !isSuperseded || decision.isFinal || (decision.isImmediate && hasTakenEffect)
    guard let outcome = stands ? decision.outcome : awaitVerdicts(journal) else { return }
    log(.effective(key, outcome, atMs: moment.nowMs), in: &journal)
  }

  private mutating func resolve(_ outcome: TransactionOutcome, at moment: Moment, in journal: inout CoordinatorJournal)
  {
    var isAnswered: Bool = true
    for share in shares.indices {
      let order: ParticipantOrder = .resolve(key.id, verdict(on: shares[share], journal) ?? outcome)
      for index in shares[share].members.indices where shares[share].members[index].reply != .applied {
        isAnswered = false
        send(order, share, index, at: moment, in: &journal)
      }
    }
    if isAnswered { finish(outcome, at: moment, in: &journal) }
  }

  /// Nothing waits for these records: without them, the decision is merely driven again.
  private mutating func finish(_ outcome: TransactionOutcome, at moment: Moment, in journal: inout CoordinatorJournal) {
    if key.namespace == nil || (isAdopted && decision?.isFinal == false) {
      if outcome == .committed { journal.counters.committed += 1 } else { journal.counters.aborted += 1 }
    }
    if effective == nil { journal.log(.ended(key, following: 0, outcome, atMs: moment.nowMs), gating: nil, for: self) }
    journal.log(.finished(key), gating: nil)
    isFinished = true
    journal.touch(key.id)
  }

  /// The outcome of the whole, once every overtaken namespace has its verdict.
  private mutating func awaitVerdicts(_ journal: CoordinatorJournal) -> TransactionOutcome? {
    let overtaken: [Share] = shares.filter(\.isOvertaken)
    awaited = overtaken.filter { verdict(on: $0, journal) == nil }.map(\.namespace)
    guard awaited.isEmpty else { return nil }
    return overtaken.compactMap { verdict(on: $0, journal) }.first { $0 != .committed } ?? .committed
  }

  private func verdict(on share: Share, _ journal: CoordinatorJournal) -> TransactionOutcome? {
    journal.outcomes[TransactionKey(key.id, in: share.namespace)]
  }

  private mutating func send(
    _ order: ParticipantOrder, _ share: Int, _ index: Int, at moment: Moment, in journal: inout CoordinatorJournal
  ) {
    if shares[share].members[index].order != order {
      (shares[share].members[index].order, shares[share].members[index].attempt) = (order, Attempt())
    }
    guard shares[share].members[index].attempt.begin(nowMs: moment.nowMs) else { return }
    let action: CoordinatorAction = .order(shares[share].members[index].topic, order)
    // A begin record that the log has missed is reported, and then aborted.
    if case .enrol = order { journal.emit(action) } else { journal.emit(action, for: key.id) }
  }

  private func locate(_ topic: TopicName) -> (share: Int, member: Int)? {
    guard let share = shares.firstIndex(where: { $0.namespace == topic.namespace }) else { return nil }
    return shares[share].indexes[topic].map { (share, $0) }
  }
}
