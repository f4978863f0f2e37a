/// Issues the low halves of IDs: a clear bit, 16 bits of tag and 47 bits of counter.
///
/// The counter starts above the stored reservation, which covers a crash, and above a value that grows with the clock,
/// which covers a log that was restored from a backup.
struct TransactionNumbers: Sendable {
  private static let counterBits: UInt64 = 47
  private static let block: UInt64 = 1 << 16
  /// 2026-01-01.
  private static let firstSecond: Int64 = 1_767_225_600

  private let tag: UInt64
  private(set) var reserved: UInt64 = 0
  private var counter: UInt64?
  private(set) var last: UInt64 = 0

  init(tag: UInt16) { self.tag = UInt64(tag) }

  static func tag(of number: UInt64) -> UInt64 { number >> counterBits }

  /// The counter under a tag that no ID has, and that stands for all. Counters follow the clock in every region.
  static func withAnyTag(_ number: UInt64) -> UInt64 { 1 << 63 | number & (1 << counterBits - 1) }

  func hasOwnTag(_ number: UInt64) -> Bool { Self.tag(of: number) == tag }

  /// Whether a later transaction may get the number.
  func isUnissued(_ number: UInt64, nowMs: Int64) -> Bool {
    var copy: TransactionNumbers = self
    return hasOwnTag(number) && copy.next(nowMs: nowMs).map { number >= $0.number } == true
  }

  mutating func restore(reserved: UInt64) { self.reserved = max(self.reserved, reserved) }

  /// A new reservation must be durable before the number is used. Nil if the counter is exhausted.
  mutating func next(nowMs: Int64) -> (number: UInt64, reservation: UInt64?)? {
    let seconds: UInt64 = UInt64(clamping: nowMs / 1000 - Self.firstSecond)
    // A coordinator can lose its log and start again within one second.
    let fraction: UInt64 = UInt64(clamping: nowMs % 1000) << 7
    // A clock that is decades ahead must not exhaust the counter.
    let value: UInt64 = counter ?? max(reserved, seconds < 1 << 29 ? seconds << 17 | fraction : 0, 1)
    guard value < 1 << Self.counterBits else { return nil }
    counter = value + 1
    last = tag << Self.counterBits | value
    guard value >= reserved else { return (last, nil) }
    reserved = value + Self.block
    return (last, reserved)
  }
}
