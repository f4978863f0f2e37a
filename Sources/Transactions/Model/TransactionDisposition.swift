/// What has become of a transaction's messages in one topic.
package enum TransactionDisposition: Hashable, Sendable {
  case undecided(isAtomic: Bool)
  case committed(isAtomic: Bool)
  /// Aborted or void.
  case hidden(isAtomic: Bool)
}
