/// Rates as people type them: `100mbit`, `100Mbps`, `1Gb/s` are bits, `40MB`, `40MB/s` are bytes, a second each. Units are
/// powers of 1000, and a bare number is bytes.
///
/// A small `b` is bits and a capital one bytes. Who writes all letters small has not chosen: `100mb` is refused.
public enum RateText {
  /// Examples of what is taken.
  public static let forms = "100mbit, 1gbit or 40MB"

  /// Reads a rate into bytes a second.
  /// - Throws: what is wrong with it.
  public static func read(_ text: String) throws(InputError) -> Int64 {
    guard let rate = Quantity(text) else { throw InputError("invalid rate \(text.shown)", write: forms) }
    let (unit, isPerSecond) = withoutSecond(rate.unit)
    let name = unit.lowercased()
    let prefix = name.first.flatMap { prefixes[$0] }
    let isBit: Bool
    switch prefix == nil ? name : String(name.dropFirst()) {
    case "bit", "bits": isBit = true
    case "byte", "bytes": isBit = false
    case "b" where unit.hasSuffix("B"): isBit = false
    case "b" where isPerSecond || unit.first?.isUppercase == true: isBit = true
    case "" where name.isEmpty: isBit = false
    case "", "b":
      let letter = prefix == nil ? "" : String(name.prefix(1))
      throw InputError(
        "\(text.shown) is ambiguous: it could mean bits or bytes",
        write: "\(rate.number)\(letter)bit or \(rate.number)\(letter.uppercased())B")
    default: throw InputError("invalid rate \(text.shown): unknown unit \(rate.unit.shown)", write: forms)
    }
    guard let bytes = rate.times(prefix ?? 1, dividedBy: isBit ? 8 : 1) else {
      throw InputError("rate \(text.shown) is too high", write: forms)
    }
    guard bytes >= 1 else { throw InputError("\(text.shown) is less than one byte per second", write: forms) }
    return bytes
  }

  /// As ``read(_:)``, but `100mb` is megabytes, as existing topology files and WAN scripts expect.
  public static func readForEmulation(_ text: String) throws(InputError) -> Int64 {
    guard let rate = Quantity(text) else { return try read(text) }
    let (unit, isPerSecond) = withoutSecond(rate.unit)
    let isAmbiguous: Bool = !isPerSecond && ["b", "kb", "mb", "gb"].contains(String(unit))
    return try read(isAmbiguous ? text.uppercased() : text)
  }

  private static let prefixes: [Character: UInt64] = [
    "k": 1000, "m": 1_000_000, "g": 1_000_000_000, "t": 1_000_000_000_000,
  ]

  /// `MB/s` is `MB`, and so is `MBps`, whose `p` says that the letter before it was chosen.
  private static func withoutSecond(_ unit: String) -> (unit: Substring, isPerSecond: Bool) {
    for ending in ["/sec", "/s", "ps"] where unit.lowercased().hasSuffix(ending) {
      return (unit.dropLast(ending.count), ending == "ps")
    }
    return (unit[...], false)
  }
}
