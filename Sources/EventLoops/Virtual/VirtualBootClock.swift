/// The ``BootClock`` of a ``VirtualProcess``. It can run fast or slow, or stop, but never goes back.
package struct VirtualBootClock: Sendable {
  private var rate: Double = 1
  private var since: NIODeadline = .uptimeNanoseconds(0)
  private var readingThenMs: Int64 = 0

  package init() {}

  func reading(at now: NIODeadline) -> Int64 {
    readingThenMs + Int64(Double((now - since).nanoseconds) * rate / 1_000_000)
  }

  /// - Parameter rate: 1 for the speed of the world's clock, and 0 to stop.
  package mutating func setRate(_ rate: Double, at now: NIODeadline) {
    precondition(rate >= 0)
    (readingThenMs, since, self.rate) = (reading(at: now), now, rate)
  }
}
