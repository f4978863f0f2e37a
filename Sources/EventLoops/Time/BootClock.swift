import CLinux

/// The clock of leases. Unlike `NIODeadline`, it also runs while the machine is suspended.
package enum BootClock {
  /// Milliseconds from an arbitrary start. A reading means nothing to another process.
  package static func nowMs() -> Int64 {
    guard meridian_current_world() == nil else {
      let now: NIODeadline = .now()
      return (VirtualProcess.current?.bootClock ?? VirtualBootClock()).reading(at: now)
    }
    var time: timespec = timespec()
    clock_gettime(CLOCK_BOOTTIME, &time)
    return Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000
  }
}
