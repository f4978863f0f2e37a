import TopicLog

/// What a replicator must remember of the transactions that it has passed. It is saved with the cursor, and is empty
/// for a topic without transactions.
struct SentTransactions: Sendable, Equatable {
  /// How the last entry of an atomic transaction was handled. The raw value is stored.
  private enum Last: Int64, Sendable {
    /// With its ID, so the region may have only a part of a transaction.
    case withID = 1
    /// For a region without transactions.
    case committedOnly = 2
  }

  /// See ``TransactionRule/historyThrough``. The region vouches only for later entries.
  private(set) var historyThrough: Position = .earliest
  /// How many of the topic's first local messages no region gets from this replicator.
  private(set) var leadingMessages: UInt64 = 0
  /// When the region's copy last got a plain message of a commit that may be void in the active region.
  var unjudgedAtMs: Int64?
  private var last: Last?

  init(properties: [String: Int64] = [:]) {
    historyThrough = properties[.historyLedger, .historyEntry] ?? .earliest
    leadingMessages = UInt64(clamping: properties[.leadingMessages] ?? 0)
    unjudgedAtMs = properties[.unjudgedAtMs]
    last = properties[.transactionsSent].flatMap(Last.init)
  }

  func write(into properties: inout [String: Int64]) {
    properties[.historyLedger, .historyEntry] = historyThrough > .earliest ? historyThrough : nil
    properties[.leadingMessages] = leadingMessages > 0 ? Int64(clamping: leadingMessages) : nil
    properties[.unjudgedAtMs] = unjudgedAtMs
    properties[.transactionsSent] = last?.rawValue
  }

  var mayHaveParts: Bool { last == .withID }
  /// Whether the region may have got the first messages of a decided transaction as plain ones.
  var wasCommittedOnly: Bool { last == .committedOnly }

  func rule(isCapable: Bool) -> TransactionRule {
    TransactionRule(peer: isCapable ? .capable : mayHaveParts ? .lapsed : .incapable, historyThrough: historyThrough)
  }

  /// Notes what the rule has said of an entry.
  mutating func note(
    _ treatment: TransactionRule.Treatment, of entry: TransactionRule.Entry, _ facts: ReplicatorState.EntryFacts,
    isCapable: Bool
  ) {
    switch treatment {
    case .wait, .waitForPeer: return
    case .sendWithID: last = .withID
    case .skip, .sendPlain:
      guard entry.isAtomic, !isCapable, entry.position > historyThrough else { break }
      (historyThrough, last) = (entry.position, .committedOnly)
    }
    if treatment == .skip, facts.localMessages == leadingMessages + UInt64(clamping: facts.messages) {
      leadingMessages = facts.localMessages
    }
  }

  /// The region starts empty, or has begun to support transactions.
  mutating func beginHistory(through end: Position) { (historyThrough, last) = (max(historyThrough, end), nil) }

  /// The region has the whole log, and no transaction is undecided.
  mutating func noteAllEnded() { if last == .withID { last = nil } }
}
