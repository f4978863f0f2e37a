/// The required feature that keeps a release without transactions from showing aborted messages. Used on the loop.
extension TopicLog {
  /// Later appends are written only once the stored record has the feature. It is never removed.
  package func requireTransactionMark() {
    guard !record.hasTransactions else { return }
    record.hasTransactions = true
    roller.holdUntilRecordIsSaved()
  }

  /// ``trimmedThrough`` if no crash can bring the trimmed entries back; otherwise nil.
  package var deletedThrough: Position? {
    // Adopted ledgers may precede ledgers that were trimmed earlier.
    let hasEarlier: Bool = chain.segments.first.map { $0.ledgerID < trimmedThrough.ledgerID } ?? false
    return record.hasGarbage || hasEarlier ? nil : trimmedThrough
  }
}
