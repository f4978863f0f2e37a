import PulsarWire

/// Decides which stored entries of a log its readers may show. Confined to the log's loop.
package protocol EntryVisibility: AnyObject {
  /// The first message of an undecided transaction; nil if there is none. Neither it nor a later entry is visible.
  var firstUndecided: Position? { get }

  /// Whether a stored entry before ``firstUndecided`` is never shown: a transaction's record, or an aborted or void message.
  func hides(_ entry: UnsafeRawBufferPointer) -> Bool

  /// Whether a transaction is known to be aborted, and not just void in this region.
  func wasAborted(_ id: TransactionID) -> Bool

  /// Why a consumer must not get this entry, judged without ``firstUndecided`` and ``hides(_:)``; nil if it may.
  func violation(delivering entry: UnsafeRawBufferPointer, at position: Position, readsCompacted: Bool) -> String?
}
