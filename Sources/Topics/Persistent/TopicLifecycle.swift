import Telemetry
/// What a loaded topic may do, from its opening to its end.
package struct TopicLifecycle: Sendable {
  /// What the topic can do at the moment.
  package enum State: Hashable, Sendable {
    case open
    /// An append failed: nothing is taken until what is in flight has come back.
    case recovering
    /// Closed or being closed: clients must look it up again.
    case closed
  }

  package private(set) var state = State.open
  /// Appends that the log has not answered.
  package private(set) var pendingAppends = 0
  /// Whether nothing may be published any more, for good.
  var isTerminated = false
  /// Whether the topic is being deleted, not only closed.
  package var isDeleted = false
  /// Whether the topic is closed but its log is not, because a deletion waits for the backup.
  package internal(set) var isSealed: Bool = false
  /// Whether clients are kept out for a moment, because the topic is about to be deleted or terminated.
  package var isReserved = false

  mutating func appendStarted(count: Int = 1) {
    if state != .open { IllegalEvent.note(in: state) }
    pendingAppends += count
  }

  mutating func appendEnded(count: Int = 1) {
    guard pendingAppends >= count else { return IllegalEvent.note(in: self) }
    pendingAppends -= count
  }

  /// Returns whether this failure begins a recovery.
  mutating func appendFailed() -> Bool {
    guard state == .open else { return false }
    state = .recovering
    return true
  }

  /// Opens the topic again once everything in flight has come back; returns whether that is now.
  mutating func finishRecovery() -> Bool {
    guard pendingAppends == 0, state == .recovering else { return false }
    state = .open
    return true
  }

  /// Returns false if it was closed already.
  package mutating func close() -> Bool {
    defer { state = .closed }
    return state != .closed
  }
}
