import EventLoops

/// Estimates when a bookie's disk will be full. A value without a clock.
///
/// Bookies report their free space in steps of 1%, so only the moments at which it changes are exact. The rate is the net one
/// since the oldest of those in the last hours, so it includes what garbage collection has freed.
struct DiskForecast: Sendable {
  private static let memory: TimeAmount = .seconds(3 * 3600)
  private static let mostChanges: Int = 32

  private var space: (free: Int64, total: Int64)?
  private var changes: [(free: Int64, at: NIODeadline)] = []

  mutating func observe(free: Int64, total: Int64, now: NIODeadline) {
    defer { space = (free, total) }
    guard let space, space.total == total else { return changes = [] }
    if space.free != free { changes = changes.suffix(Self.mostChanges) + [(free, now)] }
    changes.removeAll { now - $0.at > Self.memory }
  }

  /// Whether it has watched the disk for so long that another program's short burst cannot be the cause.
  var isLasting: Bool { changes.count > 1 && changes[changes.count - 1].at - changes[0].at >= .seconds(600) }

  /// Whether a broker that writes at this rate plays a part. The bound is low, because that rate is a slow average and
  /// excludes replicas and other brokers.
  func isCaused(byWrites bytesPerSecond: Double) -> Bool {
    guard let first = changes.first, let last = changes.last else { return false }
    return bytesPerSecond * Double((last.at - first.at).nanoseconds) / 1e9 > Double(first.free - last.free) / 200
  }

  /// The seconds until 95% are in use; nil unless the disk keeps filling.
  func secondsLeft(now: NIODeadline) -> Double? {
    guard changes.count >= 3, let space, let first = changes.first, let last = changes.last,
      first.free - last.free > space.total / 100, last.free <= changes.map(\.free).min() ?? 0
    else { return nil }
    let span: Int64 = (last.at - first.at).nanoseconds
    // The next step is overdue, so the writes have stopped.
    guard (now - last.at).nanoseconds <= 3 * span / Int64(changes.count - 1) else { return nil }
    return Double(max(0, last.free - space.total / 20)) / Double(first.free - last.free) * Double(span) / 1e9
  }
}
