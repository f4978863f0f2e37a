import Inputs

/// Looks for an unknown word in the whole tree of commands.
struct CommandSearch {
  private typealias Entry = (words: [String], configuration: CommandConfiguration)

  private static let most: Int = 8

  /// From the first command to the one that does not know the word.
  let path: [Verb]

  /// The lines that list the commands with this name or keyword. Empty if there are none.
  /// - Parameter allowsTypos: whether to try a similar name, if no command has this one.
  func suggestions(for word: String, allowsTypos: Bool) -> [String] {
    let here: [String] = path.map(\.name)
    let all: [Entry] = Self.entries(below: path[0], [path[0].name]).filter {
      Array($0.words.dropLast()) != here || $0.words.last != word
    }
    func matches(_ word: String) -> [Entry] {
      let named: [Entry] = all.filter { $0.words.last == word || $0.configuration.aliases.contains(word) }
      let near: [Entry] = named.filter { $0.words.starts(with: here) }
      return all.filter { $0.configuration.keywords.contains(word) && here.count == 1 } + (near.isEmpty ? named : near)
    }
    var found: [Entry] = matches(word)
    if found.isEmpty, allowsTypos, let similar = Spelling.word(like: word, in: all.compactMap(\.words.last)) {
      found = matches(similar)
    }
    guard !found.isEmpty else { return [] }
    let shown: [Entry] = Array(found.prefix(Self.most))
    let width: Int = shown.map { $0.words.joined(separator: " ").count }.max() ?? 0
    let rows: [String] = shown.map { entry in
      let command: String = entry.words.joined(separator: " ")
      return "  \(command)\(String(repeating: " ", count: width - command.count))  \(entry.configuration.abstract)"
    }
    return ["Related commands:"] + rows + (found.count > shown.count ? ["  and \(found.count - shown.count) more"] : [])
  }

  private static func entries(below verb: Verb, _ words: [String]) -> [Entry] {
    verb.configuration.subcommands.filter(\.configuration.shouldDisplay).flatMap { child -> [Entry] in
      let own: Entry = (words + [child.name], child.configuration)
      return [own] + entries(below: child, own.words)
    }
  }
}
