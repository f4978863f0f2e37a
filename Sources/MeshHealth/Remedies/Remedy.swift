/// Finds the commands in the text of a remedy. A command is in backticks, or is the end of the text after a colon.
struct Remedy {
  /// A command that can be pasted, with the text before it.
  struct Step: Equatable {
    let text: String
    /// Nil for the text after the last command.
    let command: String?
  }

  private enum Part {
    case text(String)
    case command(String, isQuoted: Bool)
  }

  private static let placeholders: Set<Substring> = [
    "ACTIONS", "HOST:PORT", "NAME", "NAMESPACE", "REGION", "REGIONS", "ROLE", "STANDBY", "TOPIC", "URL",
  ]

  private var parts: [Part] = []

  init(_ remedy: String) {
    var (rest, text): (Substring, String) = (remedy[...], "")
    while let next = rest.popFirst() {
      if next == "`", let end = Self.closingBacktick(in: rest) {
        let code: String = String(rest[..<end])
        rest = rest[end...].dropFirst()
        // A command that is only mentioned has no operand, or needs more options.
        guard Self.isComplete(code), code.contains(" -") || code.contains(where: "/:".contains),
          !rest.hasPrefix(" with ")
        else {
          text += "`\(code)`"
          continue
        }
        parts += [.text(text), .command(code, isQuoted: true)]
        text = ""
      } else if next == ":", rest.hasPrefix(" meridian "), Self.isComplete(String(rest.dropFirst())) {
        parts += [.text(text + ": "), .command(String(rest.dropFirst()), isQuoted: false)]
        (rest, text) = ("", "")
      } else {
        text.append(next)
      }
    }
    parts.append(.text(text))
  }

  var commands: [String] { steps.compactMap(\.command) }

  var steps: [Step] {
    var (all, text): ([Step], String) = ([], "")
    for part in parts {
      switch part {
      case .text(let own): text = TextLines.withoutEnd(String(own.drop { ".,; ".contains($0) }))
      case .command(let command, _): all.append(Step(text: text, command: command))
      }
    }
    return text.isEmpty ? all : all + [Step(text: text, command: nil)]
  }

  /// The text, with each command changed.
  func text(changing change: (String) -> String) -> String {
    parts.map { part -> String in
      switch part {
      case .text(let text): text
      case .command(let command, let isQuoted): isQuoted ? "`\(change(command))`" : change(command)
      }
    }.joined()
  }

  private static func isComplete(_ command: String) -> Bool {
    let words: [Substring] = command.split(separator: " ")
    return ["meridian", "ssh", "kubectl"].contains(words.first ?? "") && placeholders.isDisjoint(with: words)
  }

  /// A backtick in a quoted name does not end the command.
  private static func closingBacktick(in text: Substring) -> Substring.Index? {
    var (isQuoted, isEscaped): (Bool, Bool) = (false, false)
    let scalars: Substring.UnicodeScalarView = text.unicodeScalars
    for index in scalars.indices {
      let scalar: Unicode.Scalar = scalars[index]
      if scalar == "`", !isQuoted { return index }
      if scalar == "'", !isEscaped { isQuoted.toggle() }
      isEscaped = scalar == "\\" && !isQuoted
    }
    return nil
  }
}
