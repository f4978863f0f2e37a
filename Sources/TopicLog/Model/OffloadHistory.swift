/// The latest results of offloading since the log was opened. Each value is 0 until it has happened.
package struct OffloadHistory: Hashable, Sendable {
  package var ledgerID: Int64 = 0
  package var successMs: Int64 = 0
  package var failureMs: Int64 = 0
}
