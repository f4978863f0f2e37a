extension StringProtocol {
  /// The text in lines of so many columns at most, each behind `indent` spaces. Its own line breaks stay, and so do
  /// spaces within a line; a word that is too long has a line for itself.
  func wrapped(to columns: Int, indent: Int = 0) -> String {
    let room = Swift.max(columns - indent, 1)
    let margin = String(repeating: " ", count: indent)
    let lines = split(separator: "\n", omittingEmptySubsequences: false)
    return lines.indices
      .flatMap { index in
        lines[index].isEmpty
          ? [""] : Self.wrap(lines[index], room, isLast: index == lines.count - 1).map { margin + $0 }
      }
      .joined(separator: "\n")
  }

  private static func wrap(_ line: SubSequence, _ room: Int, isLast: Bool) -> [String] {
    guard line.count >= room else { return [String(line)] }
    var lines: [String] = []
    var current = ""
    var rest = line[...]
    while !rest.isEmpty {
      let spaces = rest.prefix { $0 == " " }
      let word = rest.dropFirst(spaces.count).prefix { $0 != " " }
      rest = rest.dropFirst(spaces.count + word.count)
      // What follows a word, a space or the end of the line, needs room, too.
      let needed = spaces.count + word.count + (rest.isEmpty && isLast ? 0 : 1)
      if current.isEmpty || current.count + needed <= room {
        // The spaces at the beginning of the text are its indentation; behind a break there are none.
        if lines.isEmpty || !current.isEmpty { current += spaces }
        current += word
      } else {
        lines.append(current)
        current = String(word)
      }
    }
    return lines + [current]
  }
}

extension String {
  /// Prose that was broken for the source's width, in whole paragraphs: a line that begins with neither a space nor a
  /// capital letter goes on from the one before, unless that one is indented.
  var withWholeParagraphs: String {
    var lines: [String] = []
    for line in split(separator: "\n", omittingEmptySubsequences: false) {
      if let first = line.first, first != " ", !first.isUppercase, let start = lines.last?.first, start != " " {
        lines[lines.count - 1] += " \(line)"
      } else {
        lines.append(String(line))
      }
    }
    return lines.joined(separator: "\n")
  }
}
