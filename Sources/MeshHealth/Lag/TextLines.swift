/// Text on lines of a limited width.
enum TextLines {
  /// Cuts a text between its words, and words only where they are longer than a line. Colour codes take no room.
  /// Within a long word, a line preferably ends with one of `separators`.
  /// - Parameter indent: spaces before every line but the first.
  static func wrap(_ text: String, to width: Int, indent: Int = 0, breakingAfter separators: String = "") -> [String] {
    guard TextWidth.of(text) > width else { return [text] }
    let margin = String(repeating: " ", count: indent)
    var lines: [String] = []
    var line = ""
    for (index, word) in text.split(separator: " ", omittingEmptySubsequences: false).enumerated() {
      var word: Substring = word
      if index > 0 {
        if TextWidth.of(line) + 1 + TextWidth.of(word) <= width {
          line += " " + word
          continue
        }
        lines.append(line)
        line = margin
      }
      var rest: Int = TextWidth.of(word)
      while TextWidth.of(line) + rest > width, !word.isEmpty {
        var part: Substring = TextWidth.prefix(of: word, within: width - TextWidth.of(line))
        if let end = part.dropFirst(part.count / 3).lastIndex(where: { separators.contains($0) }) {
          part = part[...end]
        }
        lines.append(line + part)
        (word, rest, line) = (word[part.endIndex...], rest - TextWidth.of(part), margin)
      }
      line += word
    }
    return (lines + [line]).map(withoutEnd)
  }

  static func withoutEnd(_ line: String) -> String {
    var line = line
    while line.hasSuffix(" ") { line.removeLast() }
    return line
  }
}
