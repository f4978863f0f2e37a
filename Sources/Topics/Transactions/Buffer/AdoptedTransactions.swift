import PulsarWire
import TopicLog
import Transactions

/// What a log says about the transactions that have entries in adopted ledgers. A snapshot may have been taken while those
/// ledgers were missing, so the ``TransactionBuffer`` has to be corrected.
struct AdoptedTransactions: Sendable {
  private struct Trace: Sendable {
    /// That of the first marker that needs no coordinator.
    var outcome: TransactionOutcome?
    var hasCommitMarker: Bool = false
    var hasAdoptedMessages: Bool = false
    /// The ledger of its last message.
    var lastLedger: Int64?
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
    if !entry.isRecord, !entry.isVoid { trace.hasAdoptedMessages = true }
    traces[entry.id] = trace
  }

  /// Then takes every entry of the log, in order.
  mutating func follow(_ entry: TransactionEntry, at position: Position) {
    guard !entry.isVoid, var trace: Trace = traces[entry.id] ?? verdicts[entry.id].map({ Trace(outcome: $0) }) else {
      return
    }
    if !entry.isRecord { trace.lastLedger = position.ledgerID }
    if case .record(.marker(let marker)) = entry.content {
      let isCommit: Bool = marker.outcome == .committed
      if isCommit { trace.hasCommitMarker = true }
      // A commit that was confirmed after the restore stands if the lost abort hides nothing more.
      if marker.isImmediate, entry.origin == nil, trace.outcome == nil || isCommit && !trace.hasAdoptedMessages {
        trace.outcome = marker.outcome
      }
    }
    trace.outcome = verdicts[entry.id] ?? trace.outcome
    traces[entry.id] = trace
    let known: OpenPart? = undecided.removeValue(forKey: entry.id)
    guard trace.outcome == nil else { return }
    let place: OpenPart.Place = OpenPart.Place(
      position: position, originPosition: entry.originPosition ?? position, storedAtMs: entry.storedAtMs)
    var part: OpenPart = known ?? OpenPart(for: entry, at: place)
    part.add(entry, at: place)
    undecided[entry.id] = part
  }

  /// Corrects a buffer that has its sealed aborts, and has reached the end of the log.
  /// - Returns: the transactions whose messages stay hidden although they have a commit marker.
  func correct(_ buffer: inout TransactionBuffer) -> [TransactionID] {
    var (reopened, overruled): ([TransactionID: OpenPart], [TransactionID]) = ([:], [])
    for (id, trace) in traces.sorted(by: { $0.key < $1.key }) {
      let known: TransactionOutcome? = buffer.aborted.contains(id) ? .aborted : buffer.recent[id]
      if let outcome: TransactionOutcome = trace.outcome ?? known {
        buffer.correct(id, to: outcome, throughLedger: trace.lastLedger)
        if trace.hasCommitMarker, buffer.aborted.contains(id) { overruled.append(id) }
      } else if trace.lastLedger != nil || buffer.open[id] != nil {
        reopened[id] = undecided[id]
      }
    }
    buffer.reopen(reopened)
    return overruled
  }
}
