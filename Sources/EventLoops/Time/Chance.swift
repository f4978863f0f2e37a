import CLinux
import Glibc

/// Random numbers: the system's, or within a `World` those that its seed gives.
public struct Chance: RandomNumberGenerator, Sendable {
  /// A source of random numbers; all are the same.
  public init() {}

  /// A number of the range.
  public static func number<Number: FixedWidthInteger>(in range: ClosedRange<Number>) -> Number {
    var chance = Chance()
    return Number.random(in: range, using: &chance)
  }

  /// The elements in any order.
  public static func shuffled<Element>(_ elements: [Element]) -> [Element] {
    var chance = Chance()
    return elements.shuffled(using: &chance)
  }

  /// 64 random bits.
  public mutating func next() -> UInt64 {
    if let world = meridian_current_world() { return meridian_chance(world) }
    return Self.reserve.withLockedValue { reserve in
      if let number = reserve.popLast() { return number }
      // 256 bytes are the most that one call gives.
      reserve = [UInt64](repeating: 0, count: 32)
      if getentropy(&reserve, 256) != 0 { reserve = [] }
      var system = SystemRandomNumberGenerator()
      return reserve.popLast() ?? system.next()
    }
  }

  /// The system's numbers, each used once. Creating a ledger needs dozens, and each would be a system call.
  private static let reserve: NIOLockedValueBox<[UInt64]> = NIOLockedValueBox([])
}
