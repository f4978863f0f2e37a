import Bytes
import Catalog
import EventLoops
import PulsarWire
import TopicLog
import Transactions

/// Decides which entries of transactions go to a topic's log, by its ``TransactionBuffer`` and by those on their way.
struct TransactionGate: Sendable {
  /// The topic at the moment of a decision.
  struct Standing: Sendable {
    var epoch: Int = 0
    var hasActiveRegion: Bool = false
    /// Whether this region is the active one or all are, no failover is in progress, and the broker has its lease.
    var isServing: Bool = true
    var hasQuorum: Bool = false
    var isSynchronous: Bool = false
    var nowMs: Int64 = 0
  }

  /// What to do with an order.
  enum Step: Hashable, Sendable {
    case reply(ParticipantReply)
    /// The caller knows the destinations.
    case enrolled
    case decided(TransactionOutcome)
    /// Decide again when the record is stored.
    case store(TransactionRecord, isAtomic: Bool)
    /// Decide again when the begin or the marker that is on its way has come back.
    case wait
    /// Answer `held` when the marker at this position has reached the quorum.
    case awaitQuorum(Position)
    case resolve(TransactionOutcome)
  }

  private struct Flight: Sendable {
    var entries: Int = 0
    /// Begins, resume records and markers.
    var controls: Int = 0
    var bytes: Int = 0
    /// Set by a begin, until which the buffer does not know it.
    var role: Name?
  }

  /// Streams that have waited so long may exceed their limit by a step: the markers that would make room may be behind
  /// the entry that waits.
  private static let streamPatienceMs: Int64 = 5000
  private static let streamStepBytes: Int = 64 << 10

  private var flights: [TransactionID: Flight] = [:]
  private var bytesInFlight: Int = 0
  /// Not stored: after a load, the coordinator repeats the enrolment.
  private var reaches: [TransactionID: TransactionReach] = [:]
  /// The epochs of the resume records that were written since the topic was loaded.
  private var resumed: [TransactionID: Int] = [:]
  private var streamWait: (sinceMs: Int64, excessBytes: Int)?

  var isIdle: Bool { flights.isEmpty }

  /// An entry is handed to the log.
  mutating func pushed(_ entry: TransactionEntry) { count(entry, 1) }

  /// The log has stored the entry, or has failed to.
  mutating func returned(_ entry: TransactionEntry) { count(entry, -1) }

  private mutating func count(_ entry: TransactionEntry, _ step: Int) {
    guard !entry.isVoid else { return }
    var flight: Flight = flights[entry.id] ?? Flight()
    bytesInFlight -= flight.bytes
    switch entry.content {
    case .messages: flight.entries += step
    case .record(.intent(let intent)):
      flight.entries += step
      flight.bytes += step * OpenPart.bytes(of: intent)
    case .record(.begin(let begin)):
      flight.controls += step
      flight.bytes += step * 192
      flight.role = Name(begin.role)
    case .record(.marker), .record(.resume): flight.controls += step
    }
    bytesInFlight += flight.bytes
    flights[entry.id] = flight.entries == 0 && flight.controls == 0 ? nil : flight
  }

  // MARK: Orders

  /// - Parameter refusal: why the topic's replication allows no transaction of a mode, or why the
  ///   ``ResumeRules`` do not allow a `resume`.
  func decide(
    _ order: ParticipantOrder, _ buffer: TransactionBuffer, _ standing: Standing, refusal: (_ isAtomic: Bool) -> String?
  ) -> Step {
    let id: TransactionID = order.id
    let isBusy: Bool = flights[id]?.controls ?? 0 > 0
    switch order {
    case .resolve(_, let outcome, _): return .resolve(outcome)
    case .enrol(_, let role, let openedAtMs, let deadlineMs, let epoch, let isAtomic, _):
      if isBusy { return .wait }
      if isAtomic, let reply: ParticipantReply = Self.obstacle(to: epoch, standing) { return .reply(reply) }
      let part: OpenPart? = buffer.open[id]
      if let part, part.origin == nil, part.begin != nil, part.marker == nil { return .enrolled }
      // The coordinator's log may have been restored to a time before its decision.
      if let marker: OpenPart.Marker = part?.marker, marker.origin == nil { return .decided(marker.record.outcome) }
      if let outcome: TransactionOutcome = buffer.recent[id] { return .decided(outcome) }
      guard part == nil, !buffer.aborted.contains(id) else {
        return .reply(.refused(Self.ended(id)))
      }
      if let reason: String = buffer.aborted.refusal(atPercent: 100) ?? roomRefusal(for: role, buffer, adding: 0)
        ?? refusal(isAtomic)
      {
        return .reply(.refused(TransactionError(.notAllowed, reason)))
      }
      let begin: TransactionRecord.Begin = TransactionRecord.Begin(
        role: role, openedAtMs: openedAtMs, deadlineMs: deadlineMs, isAtomic: isAtomic,
        isSynchronous: isAtomic && standing.isSynchronous)
      return .store(.begin(begin), isAtomic: isAtomic)
    case .resume(_, let epoch):
      if isBusy { return .wait }
      if let reply: ParticipantReply = Self.obstacle(to: epoch, standing) { return .reply(reply) }
      guard let part: OpenPart = buffer.open[id], let begin = part.begin, part.isAtomic, part.epoch < epoch,
        part.marker == nil, !isResumed(id, in: epoch)
      else { return .reply(.applied) }
      return refusal(true).map { .reply(.retry(reason: $0)) } ?? .store(.resume(begin), isAtomic: true)
    case .mark(_, let outcome, let epoch, let isImmediate, let participants):
      if isBusy { return .wait }
      guard let part: OpenPart = buffer.open[id] else { return .resolve(outcome) }
      if part.isAtomic {
        // Once all regions are active again, nobody else ends this region's transactions.
        let judged: Int = standing.hasActiveRegion ? epoch : max(epoch, standing.epoch)
        if let reply: ParticipantReply = Self.obstacle(to: judged, standing) { return .reply(reply) }
      }
      let needsQuorum: Bool = part.isAtomic && standing.isSynchronous
      if let marker: OpenPart.Marker = part.marker, marker.origin == nil, !part.isAtomic || marker.epoch >= epoch {
        return needsQuorum ? .awaitQuorum(marker.place.position) : .reply(.held)
      }
      // No further marker would count. The coordinator has the outcome, and tells it again after a crash.
      if part.marker?.epoch ?? -1 >= standing.epoch {
        return isImmediate ? .resolve(outcome) : .reply(.held)
      }
      let marker: TransactionRecord.Marker = TransactionRecord.Marker(
        outcome: outcome, isImmediate: isImmediate && (!needsQuorum || epoch > part.epoch), participants: participants,
        entries: part.entries + (flights[id]?.entries ?? 0), first: part.first.originPosition)
      return .store(.marker(marker), isAtomic: part.isAtomic)
    }
  }

  private static func obstacle(to epoch: Int, _ standing: Standing) -> ParticipantReply? {
    if epoch < standing.epoch { return .superseded(epoch: standing.epoch) }
    if epoch > standing.epoch { return .retry(reason: "the topic has not entered failover epoch \(epoch)") }
    return standing.isServing ? nil : .retry(reason: "the namespace is failing over")
  }

  private func roomRefusal(for role: String, _ buffer: TransactionBuffer, adding bytes: Int) -> String? {
    func held(by role: Name) -> Int {
      flights.reduce(buffer.openBytes(of: role) + bytes) { sum, flight in
        sum + (flight.value.role ?? buffer.open[flight.key]?.role == role ? flight.value.bytes : 0)
      }
    }
    let share: FairShare = FairShare(common: TransactionLimits.openBytesPerTopic)
    if share.admits(holding: held(by: Name(role)), of: buffer.openBytes + bytesInFlight + bytes) { return nil }
    return "The topic's open transactions have reached their limit of \(TransactionLimits.openBytesPerTopic) bytes: "
      + "use fewer or smaller transactions"
  }

  private static func ended(_ id: TransactionID) -> TransactionError {
    TransactionError(.invalidStatus, "Transaction \(id) has ended")
  }

  /// The log has stored this region's resume record.
  mutating func resume(_ id: TransactionID, in epoch: Int) {
    resumed[id] = epoch
    // Each namespace adopts its share separately.
    if lacksReach(of: id) { reaches[id] = TransactionReach([]) }
  }

  func isResumed(_ id: TransactionID, in epoch: Int) -> Bool { resumed[id] == epoch }

  /// The transaction has ended.
  mutating func forget(_ id: TransactionID) { (reaches[id], resumed[id]) = (nil, nil) }

  // MARK: Shared credentials

  /// Orders can overtake each other, so a reach only grows.
  mutating func enrolled(by order: ParticipantOrder) {
    guard case .enrol(let id, let role, _, _, _, _, let reach) = order, !role.isEmpty else { return }
    if let reach {
      reaches[id, default: reach].formUnion(reach)
    } else if lacksReach(of: id) {
      reaches[id] = TransactionReach([])
    }
  }

  func lacksReach(of id: TransactionID) -> Bool { reaches[id] == nil }

  /// Two regions' roles of one name are the same only in the namespaces that share credentials.
  func requireReach(of id: TransactionID, within shared: Set<NamespaceName>) throws {
    guard let reach: TransactionReach = reaches[id] else {
      throw BrokerError.notReady("The topic is waiting for the coordinator of transaction \(id): try again")
    }
    guard reach.isWithin(shared) else {
      throw TransactionError(
        .notAllowed, "Transaction \(id) uses namespaces in which this shared credential is not valid")
    }
  }

  // MARK: Messages and intents

  /// The begin of a transaction that may add a client's entry now.
  ///
  /// Throws a ``TransactionError``, or a ``BrokerError`` if the entry may be accepted later.
  /// - Parameter bytes: what the entry adds to the open transactions; nil if nothing.
  /// - Parameter isMessage: a resumed transaction accepts no intents.
  func admit(
    to id: TransactionID, role: String, adding bytes: Int?, isMessage: Bool = false, _ buffer: TransactionBuffer,
    _ standing: Standing
  ) throws -> TransactionRecord.Begin {
    func refuse(_ reason: String) -> TransactionError { TransactionError(.notAllowed, reason) }
    guard let part: OpenPart = buffer.open[id] else {
      guard buffer.recent[id] == nil else { throw Self.ended(id) }
      throw refuse("Transaction \(id) is not open in this topic: it has ended, or the topic was not added to it")
    }
    let isCurrent: Bool = part.origin == nil && (!part.isAtomic || part.epoch == standing.epoch)
    guard let begin: TransactionRecord.Begin = part.begin, isCurrent || isMessage && isResumed(id, in: standing.epoch)
    else { throw refuse("Transaction \(id) began before a failover: end it, and open another") }
    guard begin.role.utf8.elementsEqual(role.utf8) else { throw refuse("Transaction \(id) belongs to another role") }
    guard part.marker == nil, flights[id]?.controls ?? 0 == 0 else { throw Self.ended(id) }
    // The deadline is by the coordinator's clock, which may be behind this broker's. The coordinator still aborts in time.
    let ageMs: Int64 = standing.nowMs &- part.first.storedAtMs
    guard standing.nowMs < begin.deadlineMs || ageMs < begin.deadlineMs &- begin.openedAtMs else {
      throw TransactionError(.invalidStatus, "Transaction \(id) has timed out")
    }
    if part.isAtomic, !standing.isServing { throw BrokerError.notReady("The namespace is failing over") }
    if !part.isAtomic && standing.hasQuorum || begin.isSynchronous && !standing.isSynchronous {
      throw refuse("The replication quorum has changed since transaction \(id) began: abort it, and open another")
    }
    if let bytes, let reason: String = roomRefusal(for: role, buffer, adding: bytes) { throw refuse(reason) }
    return begin
  }

  /// Why a stream must wait before it opens a transaction here. The entries of open ones are always taken.
  mutating func streamRefusal(opening id: TransactionID, _ buffer: TransactionBuffer, nowMs: Int64) -> String? {
    guard buffer.open[id] == nil, buffer.recent[id] == nil else { return nil }
    if let reason: String = buffer.aborted.refusal(atPercent: 150) { return reason }
    let excess: Int = buffer.openBytes + bytesInFlight - TransactionLimits.replicatedBytesPerTopic
    guard excess >= 0 else {
      streamWait = nil
      return nil
    }
    var wait: (sinceMs: Int64, excessBytes: Int) = streamWait ?? (nowMs, 0)
    if excess >= wait.excessBytes, abs(nowMs - wait.sinceMs) >= Self.streamPatienceMs {
      wait = (nowMs, excess + Self.streamStepBytes)
    }
    streamWait = wait
    return excess < wait.excessBytes ? nil : "The topic is waiting for the outcomes of earlier transactions"
  }
}
