/// Decides how fast backlogs may use the disks, from the latency of small publishes.
///
/// It compares publishes with the slowest that is usual in a window without background work. The first slow one of a window
/// halves the rate, and a window without one raises it a little.
/// Latency that stays high at the minimum rate has another cause, and becomes the usual one.
package struct BackgroundRate: Sendable {
  /// The mean and the mean deviation of the slowest publish of a window, in nanoseconds.
  private struct Baseline {
    private var mean: Double = 0
    private var deviation: Double = 0
    private var windows: Int = 0

    var isKnown: Bool { windows >= 5 }
    /// The deviation keeps a noisy disk from holding the rate down.
    var tolerated: Double { max(2 * mean, mean + 3 * deviation, 2e6) }

    mutating func learn(_ slowest: Double) {
      let sample: Double = isKnown ? min(slowest, 2 * tolerated) : slowest
      if windows > 0 { deviation += (abs(sample - mean) - deviation) / Double(windows) }
      windows = min(windows + 1, 32)
      mean += (sample - mean) / Double(windows)
    }

    /// Background work makes nothing faster, so a fast window corrects a baseline that was learned in a bad moment.
    mutating func lower(toward slowest: Double) {
      guard slowest < mean else { return }
      let factor: Double = 1 - (1 - slowest / mean) / 64
      (mean, deviation) = (mean * factor, deviation * factor)
    }
  }

  private struct Window {
    let start: NIODeadline
    /// Whether background work was limited, and so counted, from its start.
    var isCounted: Bool
    /// The limit at its start.
    let rate: Int
    var isSlow: Bool = false
    var publishes: Int = 0
    var slowest: TimeAmount = .zero
    var bytes: Int = 0
  }

  private static let shortestWindow: TimeAmount = .milliseconds(100)
  /// Publishers that cannot fill a window in this time, such as health checks, limit nothing.
  private static let longestWindow: TimeAmount = .seconds(1)
  private static let publishesPerWindow: Int = 10
  /// After so long without background work, the next begins at the minimum.
  private static let memory: TimeAmount = .seconds(5)
  private static let maximum: Int = 1 << 40

  package let minimum: Int
  /// Applies before ``limitedUntil``.
  package private(set) var bytesPerSecond: Int
  package private(set) var limitedUntil: NIODeadline = .distantPast
  private var baseline: Baseline = Baseline()
  private var window: Window?
  private var lastWork: NIODeadline = .distantPast
  /// The rate of background work in the last window.
  private var used: Int = 0
  private var hasBeenCut: Bool = false

  /// - Parameter minimum: the bytes per second that background work always gets.
  package init(minimum: Int) {
    self.minimum = min(max(1, minimum), Self.maximum)
    bytesPerSecond = self.minimum
  }

  /// Background work has read or written so much under the limit.
  package mutating func worked(_ bytes: Int, now: NIODeadline) {
    window?.bytes += bytes
    lastWork = now
  }

  /// A small publish was stored.
  package mutating func published(after latency: TimeAmount, now: NIODeadline) {
    var open: Window = window ?? Window(start: now, isCounted: false, rate: bytesPerSecond)
    if now > open.start + Self.longestWindow { open = Window(start: now, isCounted: false, rate: bytesPerSecond) }
    if now >= limitedUntil { open.isCounted = false }
    if !open.isSlow, baseline.isKnown, Double(latency.nanoseconds) > baseline.tolerated {
      open.isSlow = true
      if used > 0 { (bytesPerSecond, hasBeenCut) = (max(minimum, min(bytesPerSecond, used) / 2), true) }
    }
    open.publishes += 1
    open.slowest = max(open.slowest, latency)
    window = open
    let length: TimeAmount = now - open.start
    guard open.publishes >= Self.publishesPerWindow, length >= Self.shortestWindow else { return }
    if open.isCounted { judge(open, seconds: Double(length.nanoseconds) / 1e9) }
    if now > lastWork + Self.memory { (bytesPerSecond, hasBeenCut) = (minimum, false) }
    limitedUntil = now + length + .milliseconds(300)
    window = Window(start: now, isCounted: true, rate: bytesPerSecond)
  }

  private mutating func judge(_ window: Window, seconds: Double) {
    let slowest: Double = Double(window.slowest.nanoseconds)
    used = Int(min(Double(window.bytes) / seconds, Double(Self.maximum)))
    let isKnown: Bool = baseline.isKnown
    if used == 0 || window.rate == minimum { baseline.learn(slowest) } else { baseline.lower(toward: slowest) }
    // A rate that is not used has not been shown to be harmless.
    guard isKnown, !window.isSlow, used > bytesPerSecond / 2 else { return }
    bytesPerSecond = min(Self.maximum, bytesPerSecond + bytesPerSecond / (hasBeenCut ? 16 : 4) + 1)
  }
}
