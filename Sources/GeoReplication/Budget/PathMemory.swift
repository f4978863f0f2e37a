import EventLoops

/// The rate that a path has carried, kept through idle times and outages, so that a backlog need not measure it again.
///
/// Any faster delivery raises the rate. Only a lasting queue lowers it: one late receipt may be due to a short outage.
struct PathMemory: Sendable {
  /// With fewer bytes in flight, a low rate may be due to a long delay. Sending less would then lower it again and again.
  private static let convincingBytes: Double = 128 * 1024

  /// Bytes per nanosecond.
  private var rate: Double = 0
  /// Whether the path has been full, so that the rate is its limit and not just what was asked of it.
  private(set) var hasSaturated: Bool = false
  /// The bytes that were acknowledged since a receipt, if that one and all later ones were late.
  private var queued: (since: NIODeadline, bytes: Int)?

  /// The bytes that the path carries in `time`.
  func bytes(in time: TimeAmount) -> Int { Int(min(rate * Double(time.nanoseconds), 1e15)) }

  /// The time that the path needs for `bytes`, if its limit is known.
  func time(for bytes: Int) -> TimeAmount? {
    hasSaturated && rate > 0 ? .nanoseconds(Int64(min(Double(bytes) / rate, 1e15))) : nil
  }

  /// The path has no queue.
  mutating func noteDrained() { queued = nil }

  /// A receipt was on time, and the path has lately carried `bytes` per `horizon`.
  mutating func noteTimely(carrying bytes: Int, per horizon: TimeAmount) {
    queued = nil
    rate = max(rate, Double(bytes) / Double(horizon.nanoseconds))
  }

  /// A receipt for `bytes` was late. While that lasts, the path is full and receipts show its rate.
  mutating func noteLate(_ bytes: Int, after delay: TimeAmount, horizon: TimeAmount, now: NIODeadline) {
    guard let (since, earlier) = queued else { return queued = (now, 0) }
    guard now >= since + horizon + horizon else { return queued = (since, earlier + bytes) }
    queued = (now, 0)
    let measured: Double = Double(earlier + bytes) / Double((now - since).nanoseconds)
    if measured * Double(delay.nanoseconds) >= Self.convincingBytes {
      (rate, hasSaturated) = (measured, true)
    } else {
      rate = max(rate, measured)
    }
  }
}
