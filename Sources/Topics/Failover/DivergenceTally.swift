import Failover
import PulsarWire
import TopicLog
import Transactions

/// Sorts the entries that a lost region wrote after a topic's cut into late messages and transactions. A value without I/O.
struct DivergenceTally: Sendable {
  struct Entry: Sendable {
    var position: Position
    var messages: Int = 0
    var bytes: Int = 0
    var storedAtMs: Int64?
    var transaction: TransactionID?
    var disposition: TransactionDisposition = .committed(isAtomic: false)
    var marker: TransactionRecord.Marker?
    var isWithdrawn: Bool = false
  }

  private struct Part {
    var disposition: TransactionDisposition
    var messages: Int = 0
    var marker: TransactionRecord.Marker?

    var state: TopicDivergence.Transaction.State {
      if marker?.outcome == .aborted { return .aborted }
      guard case .committed = disposition, marker?.outcome != .void else { return .uncommitted }
      // A topic remembers only the outcomes that hide messages.
      return messages > 0 || marker?.isImmediate == true ? .committed : .unknown
    }
  }

  private var counts: TopicDivergence
  /// What the active region has confirmed.
  private let confirmed: Position
  private var parts: [TransactionID: Part] = [:]

  init(_ empty: TopicDivergence, confirmed: Position) { (counts, self.confirmed) = (empty, confirmed) }

  mutating func add(_ entry: Entry) {
    switch entry.disposition {
    case .committed(isAtomic: false):
      guard entry.marker == nil else { return }
      counts.messages += entry.messages
      counts.bytes += entry.bytes
      if entry.isWithdrawn { counts.withdrawnMessages = (counts.withdrawnMessages ?? 0) + entry.messages }
      if entry.position > confirmed, !entry.isWithdrawn { counts.pendingMessages += entry.messages }
      counts.firstStoredAtMs = counts.firstStoredAtMs ?? entry.storedAtMs
      counts.lastStoredAtMs = entry.storedAtMs
    case .undecided(isAtomic: false):
      if entry.messages > 0 { counts.undecidedMessages = (counts.undecidedMessages ?? 0) + entry.messages }
    case .hidden(isAtomic: false): break
    case .committed, .undecided, .hidden:
      guard let id = entry.transaction else { return }
      var part: Part = parts[id] ?? Part(disposition: entry.disposition)
      part.messages += entry.messages
      part.marker = entry.marker ?? part.marker
      parts[id] = part
    }
  }

  /// Nil if there is nothing to report.
  var result: TopicDivergence? {
    var result: TopicDivergence = counts
    let listed: [TopicDivergence.Transaction] = parts.sorted { $0.key < $1.key }.map { id, part in
      TopicDivergence.Transaction(
        id: "\(id)", state: part.state, messages: part.messages,
        first: part.marker?.outcome == .committed ? part.marker?.first : nil)
    }
    if !listed.isEmpty { result.transactions = listed }
    return result.hasMessages || !listed.isEmpty ? result : nil
  }
}
