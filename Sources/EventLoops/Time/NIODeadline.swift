import CLinux

/// A point on the clock that never goes back, in nanoseconds since some moment before the process began.
public struct NIODeadline: Hashable, Sendable, Comparable {
  @usableFromInline let value: Int64

  @inlinable init(_ value: Int64) { self.value = value }

  /// Earlier than everything.
  @inlinable public static var distantPast: NIODeadline { NIODeadline(0) }
  /// Later than everything.
  @inlinable public static var distantFuture: NIODeadline { NIODeadline(.max) }

  /// The time that it is: the real one, or within a `World` the time there.
  @inlinable public static func now() -> NIODeadline { NIODeadline(Int64(bitPattern: meridian_now())) }

  /// The point that is `nanoseconds` after the clock's zero.
  @inlinable public static func uptimeNanoseconds(_ nanoseconds: UInt64) -> NIODeadline {
    NIODeadline(Int64(clamping: nanoseconds))
  }

  /// How far the clock was from its zero.
  @inlinable public var uptimeNanoseconds: UInt64 { UInt64(value) }

  /// Earlier.
  @inlinable public static func < (left: NIODeadline, right: NIODeadline) -> Bool { left.value < right.value }

  /// The time from the second to the first.
  @inlinable public static func - (left: NIODeadline, right: NIODeadline) -> TimeAmount {
    .nanoseconds(left.value - right.value)  // both are 0 or more: this fits
  }

  /// So much later.
  @inlinable public static func + (left: NIODeadline, right: TimeAmount) -> NIODeadline {
    let (sum, overflow) = left.value.addingReportingOverflow(right.nanoseconds)
    return NIODeadline(overflow ? .max : max(0, sum))
  }

  /// So much earlier.
  @inlinable public static func - (left: NIODeadline, right: TimeAmount) -> NIODeadline {
    let (difference, overflow) = left.value.subtractingReportingOverflow(right.nanoseconds)
    return NIODeadline(overflow ? .max : max(0, difference))
  }
}

extension NIODeadline: CustomStringConvertible {
  /// Nanoseconds of the clock.
  public var description: String { "\(value) ns" }
}

extension NIODeadline {
  /// A time within the last tenth of `delay` from now, which all timers with that delay share. They then run in one turn of
  /// their loop, and their writes share system calls and syncs.
  package static func shared(within delay: TimeAmount) -> NIODeadline {
    let step: UInt64 = UInt64(Swift.max(1, delay.nanoseconds / 10))
    return .uptimeNanoseconds((now() + delay).uptimeNanoseconds / step * step)
  }
}
