import EventLoops

/// Decides which `Warning` headers are logged: in each minute, a limited number of distinct ones.
struct WarningThrottle {
  static let perMinute: Int = 30

  private var windowEnd: NIODeadline?
  private var logged: Set<String> = []
  private var suppressed: Int = 0

  /// Returns nil if the warning is suppressed, and otherwise the number suppressed since the last one that was logged.
  mutating func admit(_ warning: String, now: NIODeadline) -> Int? {
    if now >= windowEnd ?? now { (windowEnd, logged) = (now + .seconds(60), []) }
    guard logged.count < Self.perMinute, logged.insert(warning).inserted else {
      suppressed += 1
      return nil
    }
    return exchange(&suppressed, with: 0)
  }
}
