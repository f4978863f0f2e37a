/// Counts of whole numbers over a wide range, exact to a number of decimal digits wherever they lie (an HDR histogram).
///
/// The range is cut into buckets that double in width; each has the same number of slots, enough for the digits asked for. Memory
/// depends on the range and the digits only, and recording is a few instructions.
public struct Histogram<Count: FixedWidthInteger & UnsignedInteger & Sendable>: Sendable, Equatable {
  /// Decimal digits that are kept of every value.
  public enum SignificantDigits: Int, Sendable {
    case one = 1
    case two, three, four, five
  }

  /// Number of recorded values.
  public private(set) var totalCount: UInt64 = 0
  private var largest: UInt64 = 0
  private var counts: [Count]

  private let highest: UInt64
  private let digits: SignificantDigits
  /// Bits below the lowest value that matters.
  private let unitBits: Int
  /// A bucket has 2 to the power of this many slots; but for the first one, the lower half is another bucket's.
  private let slotBits: Int

  /// An empty histogram.
  /// - Parameters:
  ///   - lowestDiscernibleValue: smaller differences than this one do not matter; at least 1.
  ///   - highestTrackableValue: what is larger is not recorded.
  ///   - numberOfSignificantValueDigits: the precision.
  public init(
    lowestDiscernibleValue: UInt64 = 1, highestTrackableValue: UInt64,
    numberOfSignificantValueDigits: SignificantDigits = .three
  ) {
    highest = highestTrackableValue
    digits = numberOfSignificantValueDigits
    unitBits = Self.bits(lowestDiscernibleValue) - 1
    let precise = (0..<digits.rawValue).reduce(UInt64(2)) { value, _ in value * 10 }
    slotBits = Self.bits(precise - 1)
    counts = []
    counts = [Count](repeating: 0, count: slot(of: highest) + 1)
  }

  private static func bits(_ value: UInt64) -> Int { 64 - max(1, value).leadingZeroBitCount }

  /// How far a value is shifted before its upper bits name its slot.
  private func shift(of value: UInt64) -> Int { max(unitBits, Self.bits(value) - slotBits) }

  private func slot(of value: UInt64) -> Int {
    let shift = shift(of: value)
    return (shift - unitBits) << (slotBits - 1) + Int(value >> UInt64(shift))
  }

  /// The values that share a slot.
  private func values(of slot: Int) -> ClosedRange<UInt64> {
    let half = 1 << (slotBits - 1)
    let bucket = max(0, slot / half - 1)
    let width = UInt64(1) << UInt64(bucket + unitBits)
    let first = UInt64(slot - bucket * half) * width
    return first...(first + (width - 1))
  }

  /// Counts a value, or several of the same.
  /// - Returns: false if it is beyond the range and was left out.
  @discardableResult
  @_specialize(where Count == UInt64)
  public mutating func record(_ value: UInt64, count: Count = 1) -> Bool {
    guard value <= highest else { return false }
    counts[slot(of: value)] += count
    totalCount += UInt64(count)
    largest = max(largest, value)
    return true
  }

  /// Adds the values of another one.
  public mutating func add(_ other: Histogram) {
    if other.highest <= highest, other.unitBits == unitBits, other.slotBits == slotBits {
      for (slot, count) in other.counts.enumerated() { counts[slot] += count }
      totalCount += other.totalCount
      largest = max(largest, other.largest)
    } else {
      for (slot, count) in other.counts.enumerated() where count > 0 {
        record(min(other.values(of: slot).lowerBound, highest), count: count)
      }
    }
  }

  /// The value that this share (0...100) of all values do not exceed; 0 without values.
  public func valueAtPercentile(_ percentile: Double) -> UInt64 {
    let wanted = max(1, (min(max(percentile, 0), 100) / 100 * Double(totalCount)).nextDown.rounded(.up))
    var seen: UInt64 = 0
    for (slot, count) in counts.enumerated() where count > 0 {
      seen += UInt64(count)
      if Double(seen) >= wanted { return values(of: slot).upperBound }
    }
    return 0
  }

  /// The mean of all values; 0 without values.
  public var mean: Double {
    guard totalCount > 0 else { return 0 }
    let sum = counts.enumerated().reduce(0.0) { sum, entry in
      guard entry.element > 0 else { return sum }
      let values = values(of: entry.offset)
      return sum + Double(values.lowerBound + (values.upperBound - values.lowerBound + 1) / 2) * Double(entry.element)
    }
    return sum / Double(totalCount)
  }

  /// The largest value, as exact as all of them; 0 without values.
  public var maxRecorded: UInt64 { totalCount == 0 ? 0 : values(of: slot(of: largest)).upperBound }
}
