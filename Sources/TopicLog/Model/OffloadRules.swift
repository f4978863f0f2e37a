/// When a log moves its closed ledgers to tiered storage.
package struct OffloadRules: Hashable, Sendable {
  /// The newest ledgers stay on bookies as long as they fit in this many bytes; nil for no limit.
  package var thresholdBytes: Int64?
  /// A ledger is offloaded this long after it was closed; nil for never.
  package var thresholdMs: Int64?
  /// How long the bookies keep a ledger after its copy was verified; nil for as long as it is retained.
  package var deletionLagMs: Int64? = 4 * 3_600_000
  /// Whether a ledger that is in both places is read from the bookies first.
  package var prefersBookies: Bool = false
  /// The cursor from which the topic is replayed when it loads. The bookies keep what it has not passed, so that loading
  /// never depends on tiered storage.
  package var replayCursor: String?

  package init() {}
}

/// The state of the latest offload since the log was opened.
package enum OffloadStatus: Hashable, Sendable {
  case notRun, running, succeeded
  case failed(String)
}
