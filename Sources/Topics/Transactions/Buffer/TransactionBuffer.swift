import Access
import Bytes
import EventLoops
import PulsarWire
import Queues
import TopicLog
import Transactions

/// What a topic knows about the transactions in its log: a fold over the stored entries, and the outcomes that
/// coordinators have told. No clock, no I/O.
struct TransactionBuffer: Equatable, Sendable {
  /// What others must learn of a step.
  enum Effect: Hashable, Sendable {
    /// The coordinator should hear of the part.
    case changed(TransactionID)
    case intent(StoredIntent, of: TransactionID)
    case ended(TransactionID, TransactionOutcome, OpenPart)
    /// An intent is stored that will not be applied here, although its origin may have applied it.
    case missedIntent(at: Position, epoch: Int)
  }

  private static let version: Int = 1

  private(set) var open: [TransactionID: OpenPart] = [:]
  /// Committed transactions whose acknowledgements are not in saved cursors yet.
  private(set) var unsaved: [TransactionID: OpenPart] = [:]
  private(set) var aborted: AbortedTransactions = AbortedTransactions()
  private(set) var recent: RecentOutcomes = RecentOutcomes()
  private(set) var holes: SequenceHoles = SequenceHoles()
  /// Both by role.
  private var partBytes: Holdings<Name> = Holdings()
  private var partMessages: Holdings<Name> = Holdings()
  /// The parts with messages, in the order of their first ones. Only the first is sure to be still open.
  private var holders: Deque<(id: TransactionID, position: Position)> = []
  /// How many open parts with messages each epoch has.
  private var holdersByEpoch: [Int: Int] = [:]

  init() {}

  static func == (a: TransactionBuffer, b: TransactionBuffer) -> Bool {
    a.open == b.open && a.unsaved == b.unsaved && a.aborted == b.aborted && a.recent == b.recent && a.holes == b.holes
      && a.partBytes == b.partBytes && a.firstUndecided == b.firstUndecided && a.holdersByEpoch == b.holdersByEpoch
  }

  /// The first message of an undecided transaction.
  var firstUndecided: Position? { holders.first?.position }
  /// When that was stored.
  var heldBackSinceMs: Int64? { holders.first.flatMap { open[$0.id]?.firstMessage?.storedAtMs } }
  /// What counts toward the limits on open transactions.
  var openBytes: Int { partBytes.total + holes.openBytes }
  /// Whether the topic must stay loaded.
  var hasWork: Bool { !open.isEmpty || !unsaved.isEmpty }

  /// At least a role's part of ``openBytes``.
  func openBytes(of role: Name) -> Int {
    partBytes[role] + min(holes.openBytes, partMessages[role] * SequenceHoles.spanBytes)
  }

  private mutating func count(_ part: OpenPart?, _ step: Int) {
    guard let part else { return }
    partBytes[part.role] += step * part.bytes
    partMessages[part.role] += step * min(part.messages, TransactionLimits.openBytesPerTopic)
  }

  func disposition(of id: TransactionID, isAtomic: Bool) -> TransactionDisposition {
    if aborted.contains(id) { return .hidden(isAtomic: isAtomic) }
    return open[id] == nil ? .committed(isAtomic: isAtomic) : .undecided(isAtomic: isAtomic)
  }

  /// Whether a part may acknowledge messages of another transaction that is undecided here.
  func awaitsInputs(_ id: TransactionID) -> Bool {
    guard let part: OpenPart = open[id], let horizon: Position = part.horizon else { return false }
    if holdersByEpoch.keys.contains(where: { $0 < part.epoch }) { return true }
    // An origin's entries are stored in its order, so its first other part decides.
    for holder in holders where holder.id != id {
      guard let other: OpenPart = open[holder.id], other.origin == part.origin, let first = other.firstMessage,
        first.position == holder.position
      else { continue }
      return first.originPosition <= horizon
    }
    return false
  }

  // MARK: Entries

  /// Takes a stored entry, in the order of the log.
  mutating func store(_ entry: TransactionEntry, at position: Position, effects: inout [Effect]) {
    let id: TransactionID = entry.id
    guard !entry.isVoid else {
      if case .record(.intent) = entry.content { effects.append(.missedIntent(at: position, epoch: entry.epoch)) }
      return
    }
    let isNew: Bool = open[id] == nil
    if isNew, let outcome: TransactionOutcome = recent[id] {
      return storeLate(entry, at: position, after: outcome, effects: &effects)
    }
    let place: OpenPart.Place = OpenPart.Place(
      position: position, originPosition: entry.originPosition ?? position, storedAtMs: entry.storedAtMs)
    var part: OpenPart = open.removeValue(forKey: id) ?? OpenPart(for: entry, at: place)
    let wasHolding: Bool = part.firstMessage != nil
    if !isNew { count(part, -1) }
    if case .record(.marker(let marker)) = entry.content, marker.outcome == .void {
      // It is about to replace the commit marker.
      spoil(laterDependents(of: part), effects: &effects)
    }
    let formerEpoch: Int = part.epoch
    part.add(entry, at: place)
    if !wasHolding, part.firstMessage != nil { hold(id, at: position, epoch: part.epoch) }
    if case .record(.intent) = entry.content, let intent: StoredIntent = part.intents.last {
      effects.append(.intent(intent, of: id))
      part.mergeIntentsIfDue()
    }
    count(part, 1)
    if entry.origin != nil, isNew || part.marker != nil { effects.append(.changed(id)) }
    open[id] = part
    if wasHolding, part.epoch != formerEpoch { index() }
    if case .record(.marker(let marker)) = entry.content, marker.isImmediate, entry.origin == nil {
      resolve(id, marker.outcome, effects: &effects)
    }
  }

  /// The outcome has overtaken the entry.
  private mutating func storeLate(
    _ entry: TransactionEntry, at position: Position, after outcome: TransactionOutcome, effects: inout [Effect]
  ) {
    switch entry.content {
    case .messages: if outcome != .committed { aborted.insert(entry.id, throughLedger: position.ledgerID) }
    case .record(.intent): if outcome != .aborted { effects.append(.missedIntent(at: position, epoch: entry.epoch)) }
    case .record: break
    }
  }

  private mutating func hold(_ id: TransactionID, at position: Position, epoch: Int) {
    holders.append((id, position))
    holdersByEpoch[epoch, default: 0] += 1
  }

  /// Takes the sequence IDs of a deduplicated message, after ``store(_:at:effects:)`` if it has a transaction.
  /// - Returns: whether it reuses IDs of a transaction, so that it must not lower its producer's last ID.
  mutating func store(_ sequence: ProducerDeduplication.Sequence, of producer: String, in id: TransactionID?) -> Bool {
    guard let id else { return !holes.isEmpty && holes.stored(sequence, of: producer, in: nil) }
    let isReused: Bool = holes.stored(sequence, of: producer, in: id)
    if open[id] == nil { holes.end(id, isCommitted: !aborted.contains(id)) }
    return isReused
  }

  // MARK: Outcomes

  /// Ends a transaction, whether or not the topic has anything of it.
  mutating func resolve(_ id: TransactionID, _ outcome: TransactionOutcome, effects: inout [Effect]) {
    recent.note(id, outcome)
    guard let part: OpenPart = open.removeValue(forKey: id) else { return }
    count(part, -1)
    if outcome == .committed, !part.intents.isEmpty {
      count(unsaved.updateValue(part, forKey: id), -1)
      count(part, 1)
    }
    holes.end(id, isCommitted: outcome == .committed)
    effects.append(.ended(id, outcome, part))
    guard let first: OpenPart.Place = part.firstMessage else { return }
    if outcome != .committed { aborted.insert(id, throughLedger: part.lastLedger) }
    release(epoch: part.epoch)
    guard outcome == .void else { return }
    let dependents: [TransactionID: OpenPart] = open.filter { _, other in
      other.origin == part.origin && other.epoch == part.epoch
        && other.horizon.map { first.originPosition <= $0 } == true
    }
    spoil(dependents.keys + laterDependents(of: part), effects: &effects)
  }

  /// The transactions that may have consumed a part's messages in a later active region, which had committed it.
  private func laterDependents(of part: OpenPart) -> [TransactionID] {
    guard part.firstMessage != nil, let marker: OpenPart.Marker = part.marker, marker.record.outcome == .committed,
      marker.epoch > part.epoch
    else { return [] }
    return open.filter { _, other in
      other.origin == marker.origin && other.epoch == marker.epoch
        && other.intents.contains { $0.position > marker.place.position }
    }.map(\.key)
  }

  private mutating func spoil(_ dependents: [TransactionID], effects: inout [Effect]) {
    for dependent in dependents.sorted() {
      open[dependent]?.hasVoidInputs = true
      effects.append(.changed(dependent))
    }
  }

  private mutating func release(epoch: Int) {
    let left: Int = holdersByEpoch[epoch, default: 1] - 1
    holdersByEpoch[epoch] = left > 0 ? left : nil
    while let first = holders.first, !isOpen(first) { holders.removeFirst() }
    if holders.count > 2 * open.count + 64 { holders = Deque(Array(holders).filter(isOpen)) }
  }

  private func isOpen(_ holder: (id: TransactionID, position: Position)) -> Bool {
    open[holder.id]?.firstMessage?.position == holder.position
  }

  /// The acknowledgements of a committed transaction are in saved cursors.
  mutating func intentsSaved(_ id: TransactionID) { count(unsaved.removeValue(forKey: id), -1) }

  /// The ledgers up to this one are deleted.
  mutating func trim(throughLedger ledger: Int64) { aborted.trim(throughLedger: ledger) }

  mutating func restore(_ sealed: SealedAborts) { aborted.restore(sealed) }

  mutating func apply(_ change: AbortedTransactions.Change) { aborted.apply(change) }

  /// See ``SequenceHoles/prune(isKnown:isBusy:)``.
  mutating func pruneHoles(isKnown: (String) -> Bool, isBusy: (String) -> Bool) -> [String] {
    holes.prune(isKnown: isKnown, isBusy: isBusy)
  }

  // MARK: Adopted ledgers

  /// Ends a transaction as the whole log says, whatever was assumed while ledgers were missing.
  /// - Parameter ledger: that of its last message, if it has any.
  mutating func correct(_ id: TransactionID, to outcome: TransactionOutcome, throughLedger ledger: Int64?) {
    // The topic is not loaded yet, and starts from the buffer.
    var effects: [Effect] = []
    if open[id] != nil { resolve(id, outcome, effects: &effects) }
    if outcome == .committed { aborted.removeUnsealed(id) }
    // A sealed abort cannot be taken back, and must then cover all messages.
    if let ledger, outcome != .committed || aborted.contains(id) { aborted.insert(id, throughLedger: ledger) }
  }

  /// Has the acknowledgements of a committed transaction applied when the topic starts. Applying one twice does no harm.
  mutating func repeatIntents(of id: TransactionID, in part: OpenPart) {
    var whole: OpenPart = part
    if let known: OpenPart = unsaved[id] {
      guard !part.intents.allSatisfy(known.intents.contains) else { return }
      whole = part.withTrimmedEntries(of: known)
    }
    count(unsaved.updateValue(whole, forKey: id), -1)
    count(whole, 1)
  }

  /// Takes undecided parts as the whole log has them.
  mutating func reopen(_ parts: [TransactionID: OpenPart]) {
    open.merge(parts) { known, found in found.withTrimmedEntries(of: known) }
    index()
  }

  /// Computes what follows from the parts.
  private mutating func index() {
    (holders, holdersByEpoch) = ([], [:])
    (partBytes, partMessages) = (Holdings(), Holdings())
    for part in Array(open.values) + unsaved.values { count(part, 1) }
    let holding: [(Position, TransactionID, Int)] = open.compactMap { id, part in
      part.firstMessage.map { ($0.position, id, part.epoch) }
    }
    for (position, id, epoch) in holding.sorted(by: <) { hold(id, at: position, epoch: epoch) }
  }

  // MARK: Snapshot

  func encode() -> [UInt8] {
    var writer: VarintWriter = VarintWriter()
    writer.count(Self.version)
    for parts in [open, unsaved] {
      writer.count(parts.count)
      for (id, part) in parts.sorted(by: { $0.key < $1.key }) {
        writer.id(id)
        part.write(to: &writer)
      }
    }
    aborted.write(to: &writer)
    recent.write(to: &writer)
    holes.write(to: &writer)
    return writer.bytes
  }

  /// Nil if the bytes are damaged, or of a version that this release does not know.
  init?(decoding bytes: [UInt8]) {
    var reader: VarintReader = VarintReader(bytes)
    do {
      guard try reader.count() == Self.version else { return nil }
      open = try Self.parts(from: &reader)
      unsaved = try Self.parts(from: &reader)
      aborted = try AbortedTransactions(from: &reader)
      recent = try RecentOutcomes(from: &reader)
      holes = try SequenceHoles(from: &reader)
      try reader.requireEnd()
    } catch { return nil }
    index()
  }

  private static func parts(from reader: inout VarintReader) throws(VarintReader.Damaged) -> [TransactionID: OpenPart] {
    var parts: [TransactionID: OpenPart] = [:]
    for _ in 0..<(try reader.count()) {
      let id: TransactionID = try reader.id()
      parts[id] = try OpenPart(from: &reader)
    }
    return parts
  }
}
