import Access
import EventLoops
import PulsarWire
import Queues
import TopicLog

/// Decides which entries of one origin a relay sends to one destination.
///
/// While the destination keeps up by another path, the lane moves by watermarks and reads nothing. Otherwise it reads up to
/// the first entry that the destination lacks, offers it, and sends once the offer is accepted.
struct RelayLaneState: Sendable {
  /// Why the lane does not read on.
  enum Halt: Sendable, Equatable {
    case offering(Position)
    /// The destination may be owed entries before `next` that this region does not hold.
    case barrier(next: Position, offer: RelayOffer.Kind)
    /// The entry is newer than the origin's grant.
    case awaitingGrant
    /// The destination was rebuilt, and only the origin knows where it is to start.
    case awaitingOrigin
    /// The destination holds other entries at the same positions: the origin was restored from a backup.
    case diverged
    case denied
    case paused
    /// The destination may get the entry only after its transaction has committed.
    case undecided(TransactionRule.Entry)
  }

  enum Flow: Sendable, Equatable {
    case closed, opening, open
  }

  enum Verdict: Sendable, Equatable {
    case passed
    /// To be followed by ``sent(_:at:bytes:messages:deliveredBytes:now:)``.
    case send(previous: Position, missing: [MissingEntries]?)
    case halted
  }

  struct InFlight: Sendable {
    var entry: Watermark
    var local: Position
    var bytes: Int
    var messages: Int
    var sentAt: NIODeadline
    var deliveredWhenSent: Int
  }

  /// The end of the local log, and the origin's last entry in it.
  struct End: Sendable, Equatable {
    var local: Position = .earliest
    var origin: Watermark = Watermark()
  }

  /// How long a lagging destination may make no progress before the lane looks for an entry to offer.
  static let readDelay: TimeAmount = .milliseconds(900)
  /// How long a watermark may take to reach the origin.
  private static let confirmationDelayMs: Int64 = 10_000

  let origin: OriginKey
  let destination: String
  private(set) var place: RelayPlace
  private(set) var permit: RelayPermit
  private(set) var flow: Flow = .closed
  private(set) var halt: Halt?
  private(set) var inFlightBytes: Int = 0
  /// Equals the place's scan unless entries are in flight.
  private var ahead: RelayScan
  private var inFlight: Deque<InFlight> = []
  private var end: End = End()
  /// An earlier end, to which the lane jumps when the destination has reached it.
  private var checkpoint: End?
  private var stalledSince: NIODeadline?
  /// The position through which the compacted view stands in for the log.
  private var viewEnd: Position?
  private var acceptance: RelayAcceptance?
  /// The grant's version when the destination was found to have deleted entries that the origin has not seen confirmed.
  private var deletionSeenAt: Int64?

  init(origin: OriginKey, destination: String, place: RelayPlace = RelayPlace(), permit: RelayPermit) {
    (self.origin, self.destination, self.place, self.permit) = (origin, destination, place, permit)
    ahead = place.scan
    apply(permit)
  }

  var lastRead: Position { ahead.read }
  var isInView: Bool { ahead.read < viewEnd ?? .earliest }
  var oldestSentAt: NIODeadline? { inFlight.first?.sentAt }
  var isCaughtUp: Bool { inFlight.isEmpty && ahead.read >= end.local }
  private var lastSent: Position { inFlight.last?.entry.position ?? place.delivered.position }

  var offer: RelayOffer {
    var offer: RelayOffer = RelayOffer(origin: origin, after: place.delivered.position, kind: .busy)
    guard inFlight.isEmpty, flow != .opening else { return offer }
    switch halt {
    case nil: offer.kind = isCaughtUp ? .nothing : .busy
    case .offering(let next): (offer.kind, offer.entries) = (.next, [next])
    case .barrier(let next, let kind): (offer.kind, offer.entries) = (kind, [next])
    case .awaitingGrant, .awaitingOrigin, .paused, .undecided: break
    case .diverged, .denied: offer.kind = .nothing
    }
    return offer
  }

  /// - Parameter isEager: whether the destination has no other carrier.
  func wantsToRead(isEager: Bool, now: NIODeadline) -> Bool {
    guard halt == nil, ahead.read < end.local, flow != .opening else { return false }
    return flow == .open || isEager || stalledSince.map { now - $0 >= Self.readDelay } == true
  }

  // MARK: What the lane learns

  mutating func apply(_ new: RelayPermit) {
    if halt == .awaitingGrant && (new.epoch, new.head) != (permit.epoch, permit.head) || new.orderID != permit.orderID
      || new.isDenied != permit.isDenied || new.pausedBy != permit.pausedBy
      || new.passage != permit.passage || new.terms?.incarnation != permit.terms?.incarnation
    {
      halt = nil
    }
    // An origin that was restored from a backup reuses the positions that its cursor had passed.
    if let done = new.terms?.done, done > .earliest, done < permit.terms?.done ?? done {
      place.floor = min(place.floor, done)
    }
    permit = new
    if new.restores, new.orderID != place.orderID {
      place.orderID = new.orderID
      restart(at: place.delivered)
    }
    guard let terms = new.terms else { return }
    if terms.generation > place.generation {
      (place.generation, place.incarnation) = (terms.generation, terms.incarnation)
      restart(at: Watermark())
    }
    place.incarnation = place.incarnation ?? terms.incarnation
    guard areTermsCurrent else { return }
    if !isUnconfirmedAtOrigin { deletionSeenAt = nil }
    // No confirmation is on its way any more. The origin sees no loss, and would wait for these entries for ever.
    if let deletionSeenAt, new.version - deletionSeenAt >= Self.confirmationDelayMs { restart(at: Watermark()) }
    raise(to: Watermark(position: terms.stored))
    if terms.done > place.floor { (place.floor, halt) = (terms.done, nil) }
  }

  /// The destination had this watermark at some time.
  mutating func observe(_ watermark: Watermark, of incarnation: UInt64) {
    place.incarnation = place.incarnation ?? incarnation
    if incarnation == place.incarnation { raise(to: watermark) }
  }

  /// The destination has answered a request. Returns whether it has lost entries.
  ///
  /// - Parameter expected: what it was known to have when the request was sent.
  @discardableResult
  mutating func confirm(_ watermark: Watermark, of incarnation: UInt64, expected: Position) -> Bool {
    let isRebuilt: Bool = place.incarnation ?? incarnation != incarnation
    place.incarnation = incarnation
    defer { if watermark.position == .earliest { place.viewThrough = viewEnd } }
    guard isRebuilt || watermark.position < min(expected, place.delivered.position) else {
      raise(to: watermark)
      return false
    }
    if isRebuilt || watermark.position > .earliest || permit.restores {
      restart(at: watermark)
    } else if isUnconfirmedAtOrigin {
      close()
      deletionSeenAt = deletionSeenAt ?? permit.version
    } else {
      // The topic was deleted there, and its history must not come back.
      close()
      place.floor = max(place.floor, place.delivered.position)
      place.scan.noteGap(through: place.delivered.position)
      (place.delivered, ahead, halt) = (watermark, place.scan, nil)
    }
    // Until the origin has recorded the loss, its terms make every offer miss the watermark.
    apply(permit)
    return true
  }

  /// Whether an answer has tested all that the lane takes for delivered. It has not if a higher watermark arrived after the
  /// request left, which may have come from a copy that was deleted since.
  func isSettled(by watermark: Watermark, expected: Position) -> Bool {
    place.delivered.position <= max(watermark.position, expected)
  }

  /// The view replaces the trimmed log only for a destination that starts empty, and only while the log keeps the rest. Any
  /// other destination can hold keys whose deletions the view no longer has.
  mutating func noteView(through new: Position?) {
    viewEnd = new
    if new == nil || isInView && place.viewThrough != new { place.viewThrough = nil }
  }

  /// The view has no further entry.
  mutating func passView() { pass(viewEnd ?? .earliest) }

  /// Moves over what need not be read.
  mutating func advance(to new: End, now: NIODeadline) {
    end = new
    if inFlight.isEmpty, !jump(to: new), checkpoint.map({ jump(to: $0) }) != false { checkpoint = new }
    if ahead.last >= new.origin.position { pass(new.local) }
    stalledSince = isCaughtUp ? nil : stalledSince ?? now
  }

  private mutating func jump(to target: End) -> Bool {
    guard target.origin.position > ahead.last, target.local > ahead.read else { return true }
    let isGap: Bool = place.delivered.position == .earliest
    guard isGap ? isWaived(target.origin) : target.origin.position <= place.delivered.position else { return false }
    ahead.reach(target.origin, at: target.local)
    if isGap { ahead.noteGap(through: target.origin.position) }
    (place.scan, halt) = (ahead, nil)
    return true
  }

  private var isUnconfirmedAtOrigin: Bool {
    permit.terms.map { $0.stored == .earliest && $0.done > .earliest && $0.done < place.delivered.position } == true
  }

  /// Whether the floor covers the entry. A restored origin's entry can overtake its grant, and an older grant says nothing about it.
  private func isWaived(_ entry: Watermark) -> Bool {
    guard entry.position <= place.floor else { return false }
    return permit.version == 0 || entry.storedAtMs <= permit.version || entry.position > permit.terms?.done ?? .earliest
  }

  private var areTermsCurrent: Bool { permit.terms?.incarnation ?? place.incarnation == place.incarnation }

  private mutating func raise(to watermark: Watermark) {
    if watermark.position == place.delivered.position, watermark.storedAtMs != 0 { place.delivered = watermark }
    guard watermark.position > lastSent else { return }
    close()
    (place.delivered, halt, stalledSince) = (watermark, nil, nil)
  }

  private mutating func restart(at watermark: Watermark) {
    (place.scan, place.delivered, place.floor) = (RelayScan(), watermark, .earliest)
    place.viewThrough = nil
    close()
    (ahead, halt, checkpoint, deletionSeenAt) = (place.scan, nil, nil, nil)
  }

  // MARK: Entries

  /// The log has no further entry of the origin up to `local`.
  mutating func pass(_ local: Position) {
    guard local > ahead.read else { return }
    ahead.read = local
    if inFlight.isEmpty { place.scan.read = local }
  }

  /// A region may always have what was published under its own name.
  func isAddressed(_ replicateTo: [String]?) -> Bool {
    guard let replicateTo else { return true }
    return replicateTo.isEmpty || replicateTo.contains(destination) || origin.region == destination
  }

  /// Judges the origin's next entry, which is at `local` in the log.
  ///
  /// - Parameter transaction: what the ``TransactionRule`` says, if the entry belongs to a transaction.
  mutating func judge(
    _ stamp: OriginStamp, replicateTo: [String]?, at local: Position,
    transaction: (entry: TransactionRule.Entry, treatment: TransactionRule.Treatment)? = nil
  ) -> Verdict {
    let (entry, previous): (Watermark, Position) = (Watermark(stamp), lastSent)
    guard entry.position > previous else {
      ahead.reach(entry, at: local)
      return passed()
    }
    let isCompacted: Bool =
      viewEnd != nil && (previous == .earliest || place.viewThrough != nil) && (stamp.hasChain || isInView)
    let notes: RelayScan.Notes? = ahead.notes(including: stamp, isCompacted: isCompacted)
    // The destination's last entry must be in this chain, or among the entries that the chain leaves out.
    let isExplained: Bool = ahead.last >= previous || notes?.explains(previous) == true
    guard isExplained, !ahead.anchor.contradicts(place.delivered) else { return halted(.diverged) }
    let isAddressed: Bool = isAddressed(replicateTo)
    let isLeftOut: Bool = transaction?.treatment == .skip
    guard isAddressed, !isLeftOut, !isWaived(entry) else {
      var all: RelayScan.Notes = notes ?? RelayScan.Notes()
      let note: String = isLeftOut ? MissingEntries.transactional : MissingEntries.everyRegion
      let regions: [String] = isAddressed ? [note] : (replicateTo ?? []) + [origin.region]
      for region in regions { all.add(region, entry.position) }
      (ahead.read, ahead.last, ahead.notes) = (local, entry.position, all)
      return passed()
    }
    guard !permit.isDenied else { return halted(.denied) }
    guard permit.pausedBy == nil else { return halted(.paused) }
    guard permit.covers(entry.position, sentUnder: stamp.grantEpoch) else { return halted(.awaitingGrant) }
    guard areTermsCurrent else { return halted(.awaitingOrigin) }
    if let transaction, transaction.treatment.waits { return halted(.undecided(transaction.entry)) }
    if let notes, let offer = barrier(before: stamp, notes, settled: max(previous, place.floor)) {
      return halted(.barrier(next: entry.position, offer: offer))
    }
    guard flow == .open else { return halted(.offering(entry.position)) }
    // After one recorded gap, the rest of the view follows without further barriers.
    if isInView, previous == .earliest || entry.position == acceptance?.passing { place.viewThrough = viewEnd }
    return .send(previous: previous, missing: notes?.missing(between: previous, and: entry.position))
  }

  /// The lane no longer has to wait for a transaction.
  mutating func endWait() { if case .undecided? = halt { halt = nil } }

  /// What the lane can offer if the entry is behind a barrier; nil if it is not.
  private func barrier(before stamp: OriginStamp, _ notes: RelayScan.Notes, settled: Position) -> RelayOffer.Kind? {
    // The origin may have replaced its copy and have the entries that this region has trimmed.
    let followsTrimmed: Bool =
      permit.restores && permit.passage != .all
      && Position(ledgerID: stamp.previousLedgerID, entryID: stamp.previousEntryID)
        > max(ahead.last, settled, notes[MissingEntries.compacted])
    let isStart: Bool = notes[MissingEntries.topicStart] == notes.unknown && !followsTrimmed
    // In a refill, another source may hold entries from before the origin created the topic again.
    let hasHole: Bool = notes.unknown > settled && (!isStart || permit.passage == .all)
    // A message that never left its origin cannot be restored, and is not waited for.
    let lacksEntry: Bool =
      notes[destination] > settled
      && (origin.region != destination || permit.otherSources.contains { notes[$0] > settled })
    guard hasHole || lacksEntry else { return nil }
    guard permit.passage == .all || permit.passage == .holes && !lacksEntry else { return .nothing }
    let position: Position = Watermark(stamp).position
    if let acceptance, position == acceptance.passing || !stamp.hasChain && position <= acceptance.through {
      return nil
    }
    return stamp.hasChain && (lacksEntry || !isStart) ? .afterHole : .afterBarrier
  }

  private mutating func passed() -> Verdict {
    if inFlight.isEmpty { place.scan = ahead }
    return .passed
  }

  private mutating func halted(_ reason: Halt) -> Verdict {
    halt = reason
    return .halted
  }

  // MARK: The stream

  /// Returns whether to open a stream.
  mutating func accept(_ new: RelayAcceptance) -> Bool {
    guard flow == .closed, new.after == place.delivered.position else { return false }
    (flow, acceptance) = (.opening, new)
    return true
  }

  /// The stream stays open only if the destination is where the offer assumed.
  mutating func opened(at watermark: Watermark, of incarnation: UInt64) {
    guard flow == .opening else { return }
    confirm(watermark, of: incarnation, expected: place.delivered.position)
    if flow == .opening { (flow, halt) = (.open, nil) }
  }

  mutating func sent(
    _ entry: Watermark, at local: Position, bytes: Int, messages: Int, deliveredBytes: Int, now: NIODeadline
  ) {
    assert(flow == .open && entry.position > lastSent, "entries are sent in the origin's order")
    ahead.reach(entry, at: local)
    inFlightBytes += bytes
    inFlight.append(
      InFlight(
        entry: entry, local: local, bytes: bytes, messages: messages, sentAt: now, deliveredWhenSent: deliveredBytes))
  }

  /// Returns the newest confirmed entry, with the bytes and messages of all that the receipt confirms.
  mutating func stored(through watermark: Position) -> InFlight? {
    var sum: InFlight?
    while var first = inFlight.first, first.entry.position <= watermark {
      inFlight.removeFirst()
      first.bytes += sum?.bytes ?? 0
      first.messages += sum?.messages ?? 0
      sum = first
    }
    guard let sum else { return nil }
    inFlightBytes -= sum.bytes
    place.delivered = sum.entry
    if inFlight.isEmpty { place.scan = ahead } else { place.scan.reach(sum.entry, at: sum.local) }
    return sum
  }

  /// Entries in flight are read again.
  mutating func close() {
    guard flow != .closed else { return }
    if !inFlight.isEmpty { halt = nil }
    inFlight = []
    (flow, acceptance, ahead, inFlightBytes) = (.closed, nil, place.scan, 0)
  }
}
