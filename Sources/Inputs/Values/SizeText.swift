/// Sizes in bytes as people type them: `4096`, `100kB`, `1.5G`, `10 MiB`. Each unit is 1024 of the one before it.
public enum SizeText {
  /// Examples of what is taken.
  public static let forms = "4096, 100k, 10M, 1.5G or 3T"

  /// Reads a size, in any letter case.
  /// - Throws: what is wrong with it.
  public static func read(_ text: String) throws(InputError) -> Int64 {
    guard let size = Quantity(text) else { throw InputError("invalid size \(text.shown)", write: forms) }
    guard let shift = units[size.unit.lowercased()] else {
      throw InputError("invalid size \(text.shown): unknown unit \(size.unit.shown)", write: forms)
    }
    guard let bytes = size.times(1 << shift) else { throw InputError("\(text.shown) is too large", write: forms) }
    return bytes
  }

  private static let units: [String: UInt64] = {
    var units: [String: UInt64] = ["": 0, "b": 0, "byte": 0, "bytes": 0]
    for (index, letter) in "kmgtp".enumerated() {
      for ending in ["", "b", "i", "ib"] { units["\(letter)\(ending)"] = UInt64(10 * (index + 1)) }
    }
    return units
  }()
}
