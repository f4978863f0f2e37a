/// What a topic's record says about replicated compacted views, so that a release which would mishandle them refuses the topic.
struct ViewReplication {
  /// Ledgers with a lower ID may have batches from another region's view; 0 if none has.
  private(set) var batchesBefore: Int64 = 0
  /// Whether any ledger may get such batches, so that appending one needs no write of the record.
  private var isReceiving: Bool = false
  private var pendingEntries: Int = 0
  /// Whether a replicator's position is in this topic's view.
  var isSending: Bool = false
  /// Whether the stored record is known to say so.
  var isSendingSaved: Bool = false

  init() {}

  init(_ record: TopicRecord) {
    // The record lists a ledger before it is written.
    batchesBefore = min(record.compactedBatchesBefore, (record.ledgers.last?.ledgerID ?? -1) + 1)
    (isSending, isSendingSaved) = (record.sendsView, record.sendsView)
  }

  func write(to record: inout TopicRecord) {
    record.compactedBatchesBefore = isReceiving ? .max : batchesBefore
    record.sendsView = isSending
  }

  /// Returns whether the record must be saved before the entries are written.
  mutating func beginAppend(entries: Int) -> Bool {
    defer { isReceiving = true }
    pendingEntries += entries
    return !isReceiving
  }

  /// - Parameter ledger: nil if the append failed.
  mutating func endAppend(entries: Int, in ledger: Int64?) {
    pendingEntries -= entries
    if let ledger { batchesBefore = max(batchesBefore, ledger + 1) }
  }

  /// - Parameter firstLedger: the first one that is left; nil if none is.
  mutating func trimmed(firstLedger: Int64?) {
    guard pendingEntries == 0, (firstLedger ?? Int64.max) >= batchesBefore else { return }
    (batchesBefore, isReceiving) = (0, false)
  }
}
