/// The sort key of a table cell. Numbers, sizes and durations are ordered by value, and before other text.
struct CellValue: Comparable {
  private static let seconds: [Substring: Double] = ["ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86_400]

  private let amount: Double
  private let text: [UInt8]

  /// - Returns: nil if the cell has no value, or says that it is unknown.
  init?(_ cell: String) {
    guard !["", "-", "?", "unknown"].contains(cell) else { return nil }
    amount = Self.amount(in: cell.drop { "≥<>=+".contains($0) }) ?? .infinity
    // Bundle ranges are hexadecimal numbers of equal length.
    text = cell.hasPrefix("0x") ? Array(cell.utf8) : Self.naturalKey(of: cell)
  }

  static func < (left: CellValue, right: CellValue) -> Bool {
    left.amount == right.amount ? left.text.lexicographicallyPrecedes(right.text) : left.amount < right.amount
  }

  /// The value at the start of `41.2M`, `1.5 GB`, `6m10s ago` or `200→0.5`.
  private static func amount(in cell: Substring) -> Double? {
    var rest: Substring = cell.dropFirst(cell.first == "-" ? 1 : 0)
    var total: Double = 0
    repeat {
      let digits: Substring = rest.prefix { $0.isNumber || $0 == "." }
      guard let number = Double(digits) else { return nil }
      rest = rest[digits.endIndex...]
      let unit: Substring = rest.dropFirst(rest.first == " " ? 1 : 0).prefix(while: \.isLetter)
      let factor: Double? = factor(of: unit)
      total += number * (factor ?? 1)
      if factor != nil { rest = rest[unit.endIndex...] }
    } while rest.first?.isNumber == true
    guard rest.first.map({ " ,/%→".contains($0) }) ?? true || rest.hasPrefix("->") else { return nil }
    return cell.first == "-" ? -total : total
  }

  private static func factor(of unit: Substring) -> Double? {
    if let factor = seconds[unit] { return factor }
    if ["B", "bit", "x"].contains(unit) { return 1 }
    guard let prefix = unit.first, ["", "B", "bit"].contains(unit.dropFirst()) else { return nil }
    // Powers of 1024 also give the right order to a column that uses powers of 1000.
    return Array("KMGTPE").firstIndex(of: prefix == "k" ? "K" : prefix).map { Double(1024 << (10 * $0)) }
  }

  /// Puts its length before each run of digits, so that `bookie-2` precedes `bookie-10`.
  private static func naturalKey(of cell: String) -> [UInt8] {
    var key: [UInt8] = []
    var rest: ArraySlice<UInt8> = ArraySlice(cell.lowercased().utf8)
    while let byte = rest.first {
      let digits: ArraySlice<UInt8> = rest.prefix { $0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9") }
      if digits.isEmpty {
        key.append(byte)
      } else {
        key += [UInt8(ascii: "0"), UInt8(clamping: digits.count)] + digits
      }
      rest = rest.dropFirst(max(1, digits.count))
    }
    return key
  }
}
