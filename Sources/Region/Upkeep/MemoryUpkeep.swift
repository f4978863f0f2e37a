import EventLoops

/// Decides when memory that was freed goes back to the system, which the allocator does seldom by itself.
struct MemoryUpkeep {
  /// Less is not worth the work.
  static let worth = 32 << 20
  /// A process that is busy soon uses again what it has freed, and waits meanwhile: it gives back no more often than this.
  static let busyInterval = TimeAmount.seconds(60)

  /// What was still held when everything had been given back; fades, since it may have become free since.
  private var rest = 0
  private var last: NIODeadline?

  /// Asked every few seconds.
  mutating func isDue(_ memory: ProcessMemory, isBusy: Bool, now: NIODeadline) -> Bool {
    rest -= rest / 64
    guard memory.held - rest >= Self.worth else { return false }
    if isBusy, let last, now - last < Self.busyInterval { return false }
    last = now
    return true
  }

  /// What there is after it was given back.
  mutating func gaveBack(_ memory: ProcessMemory) { rest = memory.held }
}
