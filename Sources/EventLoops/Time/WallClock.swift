import CLinux

/// The time of day, for what is stored or shown. Measure intervals with `NIODeadline`: this clock can be set.
public enum WallClock {
  /// A stored time that is further in the future comes from a wrong clock.
  package static var toleratedSkewMs: Int64 { 1000 }

  /// Milliseconds since 1970.
  @inlinable @Sendable public static func nowMs() -> Int64 { meridian_wall_clock_ms() }
}
