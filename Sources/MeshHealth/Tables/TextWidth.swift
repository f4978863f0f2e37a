/// The number of terminal columns that text occupies. It does not depend on the locale.
package enum TextWidth {
  /// The blocks of East Asian wide and fullwidth characters.
  private static let wideBlocks: [ClosedRange<UInt32>] = [
    0x1100...0x115F, 0x2329...0x232A, 0x2E80...0x303E, 0x3041...0xA4CF, 0xA960...0xA97F, 0xAC00...0xD7A3,
    0xF900...0xFAFF, 0xFE10...0xFE19, 0xFE30...0xFE6F, 0xFF01...0xFF60, 0xFFE0...0xFFE6, 0x16FE0...0x1B2FF,
    0x1F200...0x1F2FF, 0x20000...0x3FFFD,
  ]

  /// Color codes have no width.
  package static func of(_ text: some StringProtocol) -> Int {
    if text.utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) { return text.utf8.count }
    var (width, isCode): (Int, Bool) = (0, false)
    for character in text {
      if character == "\u{1B}" { isCode = true }
      if !isCode { width += of(character: character) }
      if isCode, character.isLetter { isCode = false }
    }
    return width
  }

  package static func of(character: Character) -> Int {
    if character.isASCII { return 1 }
    let scalars: Character.UnicodeScalarView = character.unicodeScalars
    if scalars.contains(where: { $0.properties.isEmojiPresentation || $0 == "\u{FE0F}" }) { return 2 }
    if let first = scalars.first, wideBlocks.contains(where: { $0.contains(first.value) }) { return 2 }
    return scalars.count { ![.nonspacingMark, .enclosingMark, .format].contains($0.properties.generalCategory) }
  }

  /// The longest start of a text that fits, but at least one character.
  static func prefix(of text: Substring, within width: Int) -> Substring {
    var used: Int = 0
    let part: Substring = text.prefix { character in
      used += of(character: character)
      return used <= width
    }
    return part.isEmpty ? text.prefix(1) : part
  }
}
