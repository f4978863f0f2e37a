import Inputs

/// JSON escapes a character above U+FFFF as two surrogates, which libyaml refuses.
enum SurrogateEscapes {
  private static let backslash: UInt8 = UInt8(ascii: "\\")

  /// Replaces each pair with its character. Other YAML is left alone, because a backslash can be plain text there.
  static func joined(inJSON bytes: [UInt8]) -> [UInt8] {
    guard bytes.contains(backslash), JSONText.mistake(in: bytes) == nil else { return bytes }
    var (result, rest): ([UInt8], ArraySlice<UInt8>) = ([], bytes[...])
    while let first = rest.first {
      if let lead = unit(rest), let trail = unit(rest.dropFirst(6)), UTF16.isLeadSurrogate(lead),
        UTF16.isTrailSurrogate(trail)
      {
        result += String(decoding: [lead, trail], as: UTF16.self).utf8
        rest = rest.dropFirst(12)
      } else {
        let count: Int = first == backslash ? 2 : 1
        result += rest.prefix(count)
        rest = rest.dropFirst(count)
      }
    }
    return result
  }

  private static func unit(_ bytes: ArraySlice<UInt8>) -> UInt16? {
    guard bytes.starts(with: "\\u".utf8) else { return nil }
    return UInt16(String(decoding: bytes.dropFirst(2).prefix(4), as: UTF8.self), radix: 16)
  }
}
