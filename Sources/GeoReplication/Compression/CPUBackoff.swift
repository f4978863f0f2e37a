import EventLoops

/// Suspends compression on a connection for as long as that makes replication faster.
///
/// A busy CPU alone is no reason: the path, a bandwidth limit or the producers may allow no more without compression.
/// So a busy CPU only starts a trial, which lasts while it beats the throughput that was measured with compression.
struct CPUBackoff {
  private enum Phase {
    /// `busyRate` is the throughput of the previous period, if the CPU may have limited it.
    case compressing(busyRate: Double?)
    /// `lead` is the number of bytes that were sent in excess of `rateToBeat`.
    case suspended(since: NIODeadline, rateToBeat: Double, lead: Double)
  }

  private static let period: TimeAmount = .milliseconds(100)
  /// The share of a loop's time in zstd from which the CPU may be the limit.
  private static let busyShare: Double = 0.3
  /// Below this many bytes per second, a large share means that the thread was descheduled.
  private static let minimumRate: Double = 10e6
  private static let requiredGain: Double = 1.1
  private static let longestSuspension: TimeAmount = .seconds(10)

  private var phase: Phase = .compressing(busyRate: nil)
  private var start: (time: NIODeadline, zstdTime: TimeAmount)
  private var bytes: Int = 0
  private var wasPathFull: Bool = false
  private var nextTrial: NIODeadline = .distantPast
  private var failedTrials: Int64 = 0

  /// - Parameter zstdTime: the total time that the connection's loop has spent compressing, for all connections.
  init(zstdTime: TimeAmount, now: NIODeadline) { start = (now, zstdTime) }

  /// Records frames by their uncompressed size, whether they were compressed or not.
  mutating func sent(_ count: Int, isPathFull: Bool) {
    bytes += count
    wasPathFull = wasPathFull || isPathFull
  }

  mutating func allowsCompression(zstdTime: TimeAmount, now: NIODeadline) -> Bool {
    if now - start.time >= Self.period { endPeriod(zstdTime: zstdTime, now: now) }
    if case .compressing = phase { return true }
    return false
  }

  private mutating func endPeriod(zstdTime: TimeAmount, now: NIODeadline) {
    defer { (start, bytes, wasPathFull) = ((now, zstdTime), 0, false) }
    let seconds: Double = Double((now - start.time).nanoseconds) / 1e9
    switch phase {
    case .compressing(let busyRate):
      let rate: Double = Double(bytes) / seconds
      let share: Double = Double((zstdTime - start.zstdTime).nanoseconds) / 1e9 / seconds
      let isBusy: Bool = share >= Self.busyShare && rate >= Self.minimumRate && !wasPathFull
      if isBusy, let busyRate, now >= nextTrial {
        phase = .suspended(since: now, rateToBeat: (rate + busyRate) / 2 * Self.requiredGain, lead: 0)
      } else {
        phase = .compressing(busyRate: isBusy ? rate : nil)
      }
    case .suspended(let since, let rateToBeat, let earlierLead):
      // Half a second of lead bridges the wait for receipts, and soon runs out when a drain has ended.
      let lead: Double = min(earlierLead + Double(bytes) - rateToBeat * seconds, rateToBeat / 2)
      if lead >= 0, now - since < Self.longestSuspension {
        return phase = .suspended(since: since, rateToBeat: rateToBeat, lead: lead)
      }
      phase = .compressing(busyRate: nil)
      // A short success may only have filled buffers.
      guard start.time - since < .seconds(1) else { return failedTrials = 0 }
      nextTrial = now + .seconds(1 << (2 * failedTrials))
      failedTrials = min(failedTrials + 1, 3)
    }
  }
}
