import PulsarWire
import TopicLog
import Transactions

/// What a log says about the transactions that have entries in adopted ledgers. A snapshot may have been taken while those
/// ledgers were missing, so the ``TransactionBuffer`` has to be corrected.
struct AdoptedTransactions: Sendable {
  private struct Trace: Sendable {
    /// That of the first marker that needs no coordinator.
    var outcome: TransactionOutcome?
    var commit: (position: Position, isImmediate: Bool)?
    var isAdopted: Bool = false
    var hasAdoptedMessages: Bool = false
    /// The ledger of its last message.
    var lastLedger: Int64? { starts.last?.ledgerID }
    /// Its first message in each ledger.
    var starts: [Position] = []
    var isReplicatedAfterCommit: Bool = false
    var isReplicatedAtOnce: Bool = false
    var lastAbort: Position?
    /// Has only the intents that this region wrote.
    var acknowledgements: OpenPart?
  }

  private var traces: [TransactionID: Trace] = [:]
  private var undecided: [TransactionID: OpenPart] = [:]

  /// They take precedence over this log's markers.
  private let verdicts: [TransactionID: TransactionOutcome]

  init(verdicts: [TransactionID: TransactionOutcome]) { self.verdicts = verdicts }

  var isEmpty: Bool { traces.isEmpty }
  var committed: [TransactionID] { traces.filter { $0.value.outcome == .committed }.map(\.key) }

  /// First takes every entry of the adopted ledgers.
  mutating func note(_ entry: TransactionEntry) {
    var trace: Trace = traces[entry.id] ?? Trace()
    trace.isAdopted = true
    if !entry.isRecord, !entry.isVoid { trace.hasAdoptedMessages = true }
    traces[entry.id] = trace
  }

  /// Then takes every entry of the log, in order.
  mutating func follow(_ entry: TransactionEntry, at position: Position) {
    guard !entry.isVoid, var trace: Trace = traces[entry.id] ?? verdicts[entry.id].map({ Trace(outcome: $0) }) else {
      return
    }
    let place: OpenPart.Place = OpenPart.Place(
      position: position, originPosition: entry.originPosition ?? position, storedAtMs: entry.storedAtMs)
    if !entry.isRecord, trace.lastLedger != position.ledgerID {
      trace.starts.append(position)
      if entry.origin == nil, !entry.isAtomic { trace.isReplicatedAfterCommit = true }
      if entry.origin == nil, entry.isAtomic { trace.isReplicatedAtOnce = true }
    }
    if case .record(.intent) = entry.content, entry.origin == nil {
      if trace.acknowledgements == nil { trace.acknowledgements = OpenPart(for: entry, at: place) }
      trace.acknowledgements?.add(entry, at: place)
      trace.acknowledgements?.mergeIntentsIfDue()
    }
    if case .record(.marker(let marker)) = entry.content {
      let isCommit: Bool = marker.outcome == .committed
      if isCommit { trace.commit = trace.commit ?? (position, marker.isImmediate) } else { trace.lastAbort = position }
      // A commit that was confirmed after the restore stands if the lost abort hides nothing more.
      if marker.isImmediate, entry.origin == nil, trace.outcome == nil || isCommit && !trace.hasAdoptedMessages {
        trace.outcome = marker.outcome
      }
    }
    trace.outcome = verdicts[entry.id] ?? trace.outcome
    traces[entry.id] = trace
    let known: OpenPart? = undecided.removeValue(forKey: entry.id)
    guard trace.outcome == nil else { return }
    var part: OpenPart = known ?? OpenPart(for: entry, at: place)
    part.add(entry, at: place)
    undecided[entry.id] = part
  }

  /// The committed messages that may have been hidden. Call it before ``correct(_:)``, with the same buffer.
  /// - Parameter snapshot: where the replay began. The buffer ignores a later abort if the replay found an adopted commit first.
  func revived(in buffer: TransactionBuffer, replayedAfter snapshot: Position) -> RevivedMessages {
    var revived: RevivedMessages = RevivedMessages()
    for (id, trace) in traces.sorted(by: { $0.key < $1.key }) where trace.outcome == .committed {
      let isAbortReplayed: Bool = trace.lastAbort.map { $0 > snapshot } ?? false
      // An abort that follows a marker writes no entry, so only a snapshot would have it.
      let wasAborted: Bool = buffer.aborted.contains(id) || isAbortReplayed
      let mayBeHidden: Bool = wasAborted || buffer.open[id]?.marker != nil
      // There is a verdict if another topic lacks the commit or has an abort. A standby then hides all parts.
      let isDisputed: Bool =
        trace.commit.map { $0.isImmediate && trace.isAdopted && verdicts[id] != nil } ?? (buffer.open[id] != nil)
      if trace.isReplicatedAtOnce, wasAborted || isDisputed, let first = trace.starts.first,
        let last: Position = trace.commit?.position ?? trace.starts.last
      {
        revived.disputed.append(RevivedMessages.Disputed(first: first, last: last, isMarked: trace.commit != nil))
      }
      guard mayBeHidden else { continue }
      revived.starts += trace.starts
      if trace.isReplicatedAfterCommit { revived.unreplicated += trace.starts }
    }
    return revived
  }

  /// Corrects a buffer that has its sealed aborts, and has reached the end of the log.
  /// - Returns: the transactions whose messages stay hidden although they have a commit marker.
  func correct(_ buffer: inout TransactionBuffer) -> [TransactionID] {
    var (reopened, overruled): ([TransactionID: OpenPart], [TransactionID]) = ([:], [])
    for (id, trace) in traces.sorted(by: { $0.key < $1.key }) {
      let known: TransactionOutcome? = buffer.aborted.contains(id) ? .aborted : buffer.recent[id]
      if let outcome: TransactionOutcome = trace.outcome ?? known {
        buffer.correct(id, to: outcome, throughLedger: trace.lastLedger)
        if trace.outcome == .committed, !buffer.aborted.contains(id), let part: OpenPart = trace.acknowledgements {
          buffer.repeatIntents(of: id, in: part)
        }
        if trace.commit != nil, buffer.aborted.contains(id) { overruled.append(id) }
      } else if trace.lastLedger != nil || buffer.open[id] != nil {
        reopened[id] = undecided[id]
      }
    }
    buffer.reopen(reopened)
    return overruled
  }
}
