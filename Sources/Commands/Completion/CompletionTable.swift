/// What can follow each command, as the completion scripts need it.
struct CompletionTable {
  struct Entry {
    var word: String
    var description: String
  }

  struct Command {
    /// The words that lead to it; several if it has aliases.
    var paths: [String]
    var subcommands: [Entry]
    var flags: [Entry]
    var options: [Entry]
    /// The words that a value can be. The key is the option as it is typed, or `@1` for the first positional argument;
    /// `@` stands for all of them.
    var values: [(key: String, words: [String])]
  }

  let name: String
  private(set) var commands: [Command] = []

  init(root: Verb) {
    name = root.name
    add(root, paths: [name], isRoot: true)
  }

  private mutating func add(_ command: Verb, paths: [String], isRoot: Bool) {
    let visible = command.configuration.subcommands.filter { $0.configuration.shouldDisplay }
    let arguments = Declarations(of: command.make()).arguments
    var entry = Command(paths: paths, subcommands: [], flags: [], options: [], values: [])
    entry.subcommands = visible.map { Entry(word: $0.name, description: $0.configuration.abstract) }
    if isRoot {
      entry.subcommands.append(Entry(word: HelpCommand.name, description: HelpCommand.configuration.abstract))
    }
    var place = 0
    for argument in arguments {
      let names = (argument.names + argument.negativeNames).map {
        Entry(word: $0.text, description: argument.help.abstract)
      }
      switch argument.kind {
      case .flag: entry.flags += names
      case .option:
        entry.options += names
        if !argument.values.isEmpty { entry.values += names.map { ($0.word, argument.values) } }
      case .positional:
        place += 1
        if !argument.values.isEmpty { entry.values.append((argument.isRepeating ? "@" : "@\(place)", argument.values)) }
      }
    }
    entry.flags.append(Entry(word: "--version", description: "Show the version."))
    entry.flags.append(Entry(word: "--help", description: "Show help information."))
    commands.append(entry)
    for subcommand in visible {
      let names = [subcommand.name] + subcommand.configuration.aliases
      add(subcommand, paths: paths.flatMap { path in names.map { "\(path) \($0)" } }, isRoot: false)
    }
  }
}

/// A shell that completes the command line.
enum CompletionShell: String, CaseIterable {
  case zsh, bash, fish

  func script(for root: Verb) -> String {
    let table = CompletionTable(root: root)
    return switch self {
    case .bash: BashCompletion.script(table)
    case .zsh: ZshCompletion.script(table)
    case .fish: FishCompletion.script(table)
    }
  }
}
