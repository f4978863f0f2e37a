/// Why the broker leaves a pattern to the client.
struct UnsupportedPattern: Error, Equatable {
  let reason: String
}

/// A parsed regular expression.
indirect enum PatternNode {
  /// One Unicode scalar within any of the ranges.
  case oneOf([Range<UInt32>])
  case sequence([PatternNode])
  case choice([PatternNode])
  case repeated(PatternNode, least: Int, most: Int?)
}

/// Parses the syntax that RE2 and `java.util.regex` have in common, and rejects the rest: clients trust the broker's matches.
struct PatternParser {
  private typealias Ranges = [Range<UInt32>]

  private static let scalarCount: UInt32 = 0x11_0000
  private static let maximumDepth: Int = 16

  private var rest: ArraySlice<Unicode.Scalar>
  /// Between `\Q` and `\E`.
  private var isQuoting: Bool = false

  static func parse(_ text: String) throws(UnsupportedPattern) -> PatternNode {
    var parser: PatternParser = PatternParser(rest: ArraySlice(text.unicodeScalars))
    _ = parser.take("^")
    let node: PatternNode = try parser.choice(depth: 0)
    guard parser.rest.isEmpty else { throw unsupported("an unmatched parenthesis") }
    return node
  }

  private static func unsupported(_ what: String) -> UnsupportedPattern {
    UnsupportedPattern(reason: "the pattern contains \(what)")
  }

  private mutating func take(_ text: String) -> Bool {
    guard rest.starts(with: text.unicodeScalars) else { return false }
    rest.removeFirst(text.unicodeScalars.count)
    return true
  }

  private mutating func choice(depth: Int) throws(UnsupportedPattern) -> PatternNode {
    guard depth <= Self.maximumDepth else { throw Self.unsupported("more than \(Self.maximumDepth) nested groups") }
    var branches: [PatternNode] = []
    repeat {
      var parts: [PatternNode] = []
      while let next: Unicode.Scalar = rest.first, isQuoting || next != "|" && next != ")" {
        if !isQuoting, take("\\Q") {
          isQuoting = !take("\\E")
          continue
        }
        rest.removeFirst()
        let part: PatternNode = isQuoting ? .oneOf(Self.only(next)) : try atom(next, depth: depth)
        if isQuoting, take("\\E") { isQuoting = false }
        parts.append(isQuoting ? part : try quantified(part))
      }
      branches.append(.sequence(parts))
    } while take("|")
    return .choice(branches)
  }

  private mutating func atom(_ first: Unicode.Scalar, depth: Int) throws(UnsupportedPattern) -> PatternNode {
    switch first {
    case ".": return .oneOf([0..<Self.scalarCount])
    case "\\": return .oneOf(try escaped())
    case "[": return .oneOf(try characterClass())
    case "(":
      guard take("?:") || rest.first != "?" else { throw Self.unsupported("flags, a lookaround or a named group") }
      let group: PatternNode = try choice(depth: depth + 1)
      guard take(")") else { throw Self.unsupported("an unmatched parenthesis") }
      return group
    case "$" where rest.isEmpty: return .sequence([])
    case "^", "$", "*", "+", "?", "{": throw Self.unsupported("\(first) in an unsupported position")
    default: return .oneOf(Self.only(first))
    }
  }

  private mutating func quantified(_ node: PatternNode) throws(UnsupportedPattern) -> PatternNode {
    var (least, most): (Int, Int?) = (0, nil)
    if take("+") {
      least = 1
    } else if take("?") {
      most = 1
    } else if take("{") {
      least = try count()
      if !take(",") { most = least } else if rest.first != "}" { most = try count() }
      guard take("}"), least <= most ?? least else { throw Self.unsupported("an invalid repetition count") }
    } else if !take("*") {
      return node
    }
    // A lazy quantifier matches the same whole names.
    _ = take("?")
    return .repeated(node, least: least, most: most)
  }

  private mutating func count() throws(UnsupportedPattern) -> Int {
    let digits: ArraySlice<Unicode.Scalar> = rest.prefix { ("0"..."9").contains($0) }
    guard (1...3).contains(digits.count), digits.count == 1 || digits.first != "0" else {
      throw Self.unsupported("an invalid repetition count")
    }
    rest.removeFirst(digits.count)
    return digits.reduce(0) { $0 * 10 + Int($1.value - 0x30) }
  }

  private mutating func escaped() throws(UnsupportedPattern) -> Ranges {
    guard let next: Unicode.Scalar = rest.popFirst() else { throw Self.unsupported("a trailing backslash") }
    let ranges: Ranges
    switch next {
    case "d", "D": ranges = [0x30..<0x3a]
    case "w", "W": ranges = [0x30..<0x3a, 0x41..<0x5b, 0x5f..<0x60, 0x61..<0x7b]
    // Topic names contain no control characters.
    case "s", "S": ranges = Self.only(" ")
    case "0"..."9", "a"..."z", "A"..."Z": throw Self.unsupported("the escape sequence \\\(next)")
    default: return Self.only(next)
    }
    return next < "a" ? Self.complement(of: ranges) : ranges
  }

  private mutating func characterClass() throws(UnsupportedPattern) -> Ranges {
    let isNegated: Bool = take("^")
    var ranges: Ranges = []
    repeat {
      let low: Ranges = try classMember()
      guard rest.dropFirst().first != "]", take("-") else {
        ranges += low
        continue
      }
      let high: Ranges = try classMember()
      // The space is excluded because it may stand for `\s`.
      guard low[0].count == 1, high[0].count == 1, low != Self.only(" "), low[0].lowerBound < high[0].upperBound else {
        throw Self.unsupported("an unsupported character range")
      }
      ranges.append(low[0].lowerBound..<high[0].upperBound)
    } while !take("]")
    return isNegated ? Self.complement(of: ranges) : ranges
  }

  private mutating func classMember() throws(UnsupportedPattern) -> Ranges {
    guard !take("&&"), let next: Unicode.Scalar = rest.popFirst(), next != "[", next != "]" else {
      throw Self.unsupported("a nested or incomplete character class")
    }
    return next == "\\" ? try escaped() : Self.only(next)
  }

  private static func only(_ scalar: Unicode.Scalar) -> Ranges { [scalar.value..<scalar.value + 1] }

  private static func complement(of ranges: Ranges) -> Ranges {
    var (gaps, start): (Ranges, UInt32) = ([], 0)
    for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) {
      if start < range.lowerBound { gaps.append(start..<range.lowerBound) }
      start = max(start, range.upperBound)
    }
    return start < scalarCount ? gaps + [start..<scalarCount] : gaps
  }
}
