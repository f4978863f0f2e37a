import EventLoops

/// How far one destination of a topic has come while its link works.
package struct ReplicationFlow: Sendable {
  /// The bytes that clients have published in this region, and that the destination has confirmed.
  var confirmedBytes: Int
  /// The age of the oldest other message.
  var lag: TimeAmount
  /// How long a confirmation takes without a queue.
  var roundTrip: TimeAmount

  package init(confirmedBytes: Int, lag: TimeAmount, roundTrip: TimeAmount) {
    (self.confirmedBytes, self.lag, self.roundTrip) = (confirmedBytes, lag, roundTrip)
  }
}

/// Decides how much a topic may store so that its lag to one destination stays within a limit. A value without a clock.
///
/// As many bytes may be unconfirmed as the destination confirms in a third of the limit. That needs no estimate of the link's
/// capacity, and leaves room for a drop in it. With a larger backlog, producers get half of the confirmed rate.
struct LagWindow: Sendable {
  /// What an idle topic may store at once.
  private static let burstBytes: Double = 262_144
  /// Producers are never stopped.
  private static let leastBytesPerSecond: Double = 16_384
  /// After this time without a confirmation, the link does not count as working.
  private static let silence: TimeAmount = .seconds(5)

  private var last: (confirmed: Int, at: NIODeadline)?
  private var progressAt: NIODeadline = .distantPast
  private var recentlyConfirmed: Double = 0
  private var credit: Double = 0

  /// The bytes that may be stored now; nil if the link does not work.
  mutating func allowance(published: Int, _ flow: ReplicationFlow, limit: TimeAmount, now: NIODeadline) -> Int? {
    let horizon: Double = Double(max(limit.nanoseconds / 3, flow.roundTrip.nanoseconds * 3 / 2))
    let elapsed: Double = Double((now - (last?.at ?? now)).nanoseconds)
    let confirmed: Double = Double(max(0, flow.confirmedBytes - (last?.confirmed ?? flow.confirmedBytes)))
    if last == nil || confirmed > 0 || published <= flow.confirmedBytes { progressAt = now }
    last = (flow.confirmedBytes, now)
    recentlyConfirmed = (recentlyConfirmed + confirmed) / (1 + elapsed / horizon)
    guard now - progressAt < Self.silence else { return nil }
    let burst: Double = Double(flow.lag.nanoseconds) < horizon ? Self.burstBytes : 0
    let room: Double = recentlyConfirmed + burst - Double(published - flow.confirmedBytes)
    let earned: Double = max(confirmed / 2, Self.leastBytesPerSecond * elapsed / 1e9)
    credit = room > 0 ? 0 : min(credit + earned, recentlyConfirmed / 2 + Self.leastBytesPerSecond)
    return Int(max(0, room, credit))
  }

  /// Only the last overdraft is owed, because bytes are also admitted while this window does not apply.
  mutating func admitted(_ bytes: Int) { credit = max(credit, 0) - Double(bytes) }
}
