/// The times of the protocol. They are not settings, because safety depends on all voters using the same ones.
package enum ElectionTiming {
  /// How often an elector needs ``ElectionEvent/tick``.
  package static let tick: Milliseconds = 250
  package static let renewal: Milliseconds = 1000
  /// A voter that has renewed a lease votes for no other region for this long.
  package static let promise: Milliseconds = 10_000
  /// Shorter than the promise, so that it ends first even if the clocks run at different rates.
  package static let lease: Milliseconds = 8000
  /// A voter that has not answered for this long is asked for neither promises nor votes.
  static let hearing: Milliseconds = 3000
  /// A vote keeps rivals out for this long, so that the winner can get its lease.
  static let exclusion: Milliseconds = 3000
  static let askAgain: Milliseconds = 500
  static let inquireAgain: Milliseconds = 5000
  /// How much later than the previous one each standby stands for election.
  static let stagger: Milliseconds = 2000
  /// How long a standby may be missed before the active region continues without it.
  package static let alone: Milliseconds = 5000
  static let promoteAgain: Milliseconds = 5000
  /// How long the active region may be unable to store before it hands over.
  static let sickness: Milliseconds = 15_000
  /// A fault of the active region that lasts this long without a break is an outage, which damping must not prolong.
  static let outage: Milliseconds = 30_000
  /// How long an operator's takeover waits for a vote.
  static let order: Milliseconds = 30_000
  static let damping: Milliseconds = 600_000
  static let failback: Milliseconds = 600_000
}
