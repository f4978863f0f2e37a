import EventLoops
import TopicLog

/// What is known about one subscription's copy in one Pulsar cluster. All positions are local.
struct MarkerCopy: Sendable {
  /// A replicated subscription at one moment.
  struct Sample: Sendable {
    var name: String
    var markDelete: Position
    /// The mark-delete position as acknowledgements last moved it; nil if they have not since the topic was loaded.
    var acknowledged: Position?
    /// When a consumer in this region last acknowledged a message; 0 if none has since the topic was loaded.
    var lastAcknowledgedMs: Int64
  }

  private static let mostChanges: Int = 16

  /// Positions that local consumers reached and the cluster has not confirmed, with the earliest time that each may date from.
  private var changes: [(through: Position, since: NIODeadline)] = []
  private var lastAcknowledgedMs: Int64 = 0
  private var wasActive: Bool = false
  /// Where the subscription was first seen, until acknowledgements move it: the cluster may not have been told.
  private var inherited: Position?
  private var markDelete: Position
  /// The last snapshot that was sent on the current stream.
  private var sent: MarkerSnapshots.Snapshot?
  private var isInFlight: Bool = false
  private var highestSent: Position = .earliest
  private var confirmed: Position?
  /// The snapshots that have ended since the cluster stored the first update; nil before that.
  private var snapshotsSinceCreation: Int?
  /// A copy that was created at the end of the cluster's log starts at or before this position; nil while that is unknown.
  private var latestStart: Position?

  init(_ sample: Sample) {
    (inherited, markDelete) = (sample.markDelete, sample.markDelete)
  }

  /// - Parameter since: the time of the previous sample.
  mutating func observe(_ sample: Sample, since: NIODeadline) {
    markDelete = sample.markDelete
    // After a seek back, those messages are unacknowledged again.
    changes.removeAll { $0.through > sample.markDelete }
    if sample.acknowledged != nil { inherited = nil }
    // Only a region with consumers speaks for the subscription. A standby would add what has expired in it.
    let isActive = sample.lastAcknowledgedMs != lastAcknowledgedMs
    defer { (lastAcknowledgedMs, wasActive) = (sample.lastAcknowledgedMs, isActive) }
    // An acknowledgement in the millisecond of the previous sample leaves the time unchanged.
    guard isActive || wasActive, let acknowledged = sample.acknowledged else { return }
    let through = min(acknowledged, sample.markDelete)
    guard through > changes.last?.through ?? confirmed ?? .earliest else { return }
    if changes.count < Self.mostChanges {
      changes.append((through, since))
    } else {
      changes[changes.count - 1].through = through
    }
  }

  /// The update to send now, if any. Until a snapshot is acknowledged, it only makes the cluster create the subscription, so
  /// that the cluster keeps the backlog.
  mutating func takeUpdate(from snapshots: MarkerSnapshots) -> MarkerSnapshots.Snapshot? {
    guard !isInFlight else { return nil }
    let reached = changes.last.flatMap { snapshots.newest(through: $0.through) }
    let next = reached ?? sent ?? MarkerSnapshots.Snapshot(remote: .earliest, local: .earliest, covered: .earliest)
    if let sent, next.remote <= sent.remote, next.covered <= sent.covered { return nil }
    (sent, isInFlight, highestSent) = (next, true, max(highestSent, next.covered))
    return next
  }

  /// The cluster has stored the update in flight.
  mutating func updateStored() {
    isInFlight = false
    snapshotsSinceCreation = snapshotsSinceCreation ?? 0
    if let sent { confirm(through: sent.covered) }
  }

  /// The first snapshot may have been requested before the update that created the copy. The second one was not.
  mutating func snapshotEnded(head: Position) {
    guard latestStart == nil, let count = snapshotsSinceCreation else { return }
    snapshotsSinceCreation = count + 1
    if count > 0 { latestStart = head }
  }

  /// Whether a copy that was created at the end may start after entries that are unacknowledged here.
  func mayStartInBacklog(head: Position) -> Bool { markDelete < latestStart ?? head }

  mutating func confirm(through position: Position) {
    confirmed = max(confirmed ?? position, position)
    changes.removeAll { $0.through <= position }
  }

  mutating func streamEnded() { (sent, isInFlight) = (nil, false) }

  /// An update cannot move Pulsar's cursor back.
  var isAhead: Bool { markDelete < highestSent }

  /// The age of the oldest unconfirmed acknowledgement; nil if that is unknown.
  func staleness(lastAcknowledgedMs: Int64, sampledAt: NIODeadline, now: NIODeadline) -> TimeAmount? {
    guard let confirmed else { return nil }
    if let oldest = changes.first { return now - oldest.since }
    guard inherited ?? .earliest <= confirmed else { return nil }
    return lastAcknowledgedMs == self.lastAcknowledgedMs ? .zero : now - sampledAt
  }
}
