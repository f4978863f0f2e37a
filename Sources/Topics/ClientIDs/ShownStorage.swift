import Statistics
import TopicLog

/// Rewrites `internalStats` with shared message IDs. Spark builds the end of a batch from the ledgers, and then reads until
/// a message has exactly that ID.
struct ShownStorage {
  let numbering: MessageNumbering
  /// The entries to list, in order.
  let runs: [MessageNumbering.Run]

  func apply(to stats: inout TopicInternalStats) {
    stats.ledgers = ledgers(storedIn: stats.ledgers)
    stats.currentLedgerEntries = stats.ledgers.last?.entries ?? 0
    stats.currentLedgerSize = stats.ledgers.last?.size ?? 0
    stats.lastConfirmedEntry = runs.last?.lastID.description ?? stats.lastConfirmedEntry.map(shown)
    stats.cursors = stats.cursors.mapValues { (stored: CursorInternalStats) -> CursorInternalStats in
      var cursor: CursorInternalStats = stored
      cursor.markDeletePosition = stored.markDeletePosition.map(shown)
      cursor.readPosition = stored.readPosition.map(shown)
      cursor.individuallyDeletedMessages = stored.individuallyDeletedMessages.map(shown)
      return cursor
    }
  }

  private func ledgers(storedIn stored: [LedgerInfo]) -> [LedgerInfo] {
    let sources: [Int64: LedgerInfo] = Dictionary(stored.map { ($0.ledgerId, $0) }) { first, _ in first }
    var listed: [LedgerInfo] = []
    var hasFirstEntry: Bool = true
    for run in runs {
      guard let source = sources[run.first.ledgerID], source.entries > 0 else { continue }
      if listed.last?.ledgerId != run.id.ledgerID {
        listed.append(LedgerInfo(ledgerId: run.id.ledgerID, entries: 0, size: 0))
        hasFirstEntry = run.id.entryID == 0
      }
      let last: Int = listed.count - 1
      listed[last].entries = run.lastID.entryID + 1
      // Ledgers are offloaded in order, so the last part decides.
      (listed[last].offloaded, listed[last].bookkeeperDeleted) = (source.offloaded, source.bookkeeperDeleted)
      // Spark counts from entry 0, and could pick a trimmed entry. It takes a ledger without a size as a whole.
      guard hasFirstEntry else { continue }
      listed[last].size += Int64((Double(source.size) * Double(run.count) / Double(source.entries)).rounded())
    }
    return listed
  }

  /// Converts each `ledger:entry` in a text.
  private func shown(_ text: String) -> String {
    var (result, done): (String, String.Index) = ("", text.startIndex)
    for word in text.split(whereSeparator: "[](),.".contains) {
      let numbers: [Int64] = word.split(separator: ":").compactMap { Int64($0) }
      guard numbers.count == 2 else { continue }
      result += text[done..<word.startIndex]
      result += numbering.shown(Position(ledgerID: numbers[0], entryID: numbers[1])).description
      done = word.endIndex
    }
    return result + text[done...]
  }
}
