/// Finds the command that a command line names, and fills its arguments.
struct CommandLineParser {
  /// From the first command to the one that is meant.
  private(set) var path: [Verb]
  private(set) var warnings: [String] = []

  init(root: Verb) {
    path = [root]
  }

  /// - Throws: `CommandLineError`, also when help or a version is all that is wanted.
  mutating func parse(_ words: [String]) throws -> any ParsableCommand {
    var words = words[...]
    if words.first == HelpCommand.name {
      words.removeFirst()
      try showHelp(Array(words))
    }
    while let word = words.first, let command = path[path.count - 1].configuration.subcommand(word) {
      path.append(command)
      words.removeFirst()
    }
    let command = path[path.count - 1]
    try answerBuiltIn(Array(words))
    if !command.configuration.subcommands.isEmpty {
      guard let word = words.first else { throw failure(.help) }
      // Options that follow a command that does not exist are not what is wrong.
      guard word.hasPrefix("-") else { throw failure(.parsing(.unexpected([word]))) }
    }
    return try fill(command, Array(words))
  }

  private func failure(_ reason: CommandLineError.Reason) -> CommandLineError {
    CommandLineError(path: path, reason: reason)
  }

  /// `meridian help bookie run`: the help of the last command that exists.
  private mutating func showHelp(_ words: [String]) throws {
    try answerBuiltIn(words.filter { $0 != "-h" && $0 != "--help" })
    if words.first == HelpCommand.name { path.append(Verb(HelpCommand.self)) }
    if let option = words.first(where: { $0.hasPrefix("-") && $0 != "-h" && $0 != "--help" }) {
      path.append(Verb(HelpCommand.self))
      throw failure(.parsing(.unknown(option)))
    }
    for word in words {
      guard let command = path[path.count - 1].configuration.subcommand(word) else { break }
      path.append(command)
    }
    throw failure(.help)
  }

  /// What every command understands, wherever it stands before `--`.
  private func answerBuiltIn(_ words: [String]) throws {
    for (index, word) in words.enumerated() {
      let parts = word.split(separator: "=", maxSplits: 1).map(String.init)
      switch parts.first {
      case "--": return
      case "-h", "--help", "--help-hidden": throw failure(.help)
      case "--version" where !path[0].configuration.version.isEmpty: throw failure(.version)
      case "--generate-completion-script":
        let shell = parts.count > 1 ? parts[1] : words.dropFirst(index + 1).first
        throw failure(.completionScript(shell: shell))
      default: continue
      }
    }
  }

  private mutating func fill(_ verb: Verb, _ words: [String]) throws -> any ParsableCommand {
    var command = verb.make()
    let declarations = Declarations(of: command)
    let definitions = declarations.arguments
    let matches = ArgumentMatcher.match(words, to: definitions)
    for match in matches.found where !definitions[match.argument].take(match.given) {
      guard case .text(let value) = match.given else { continue }
      throw failure(.parsing(.invalidValue(match.argument, name: match.name, value: value)))
    }
    if let error = matches.failure { throw failure(.parsing(error)) }
    let given = Set(matches.found.map(\.argument))
    if let missing = definitions.indices.first(where: { !definitions[$0].isOptional && !given.contains($0) }) {
      throw failure(.parsing(.missing(missing)))
    }
    do {
      for validate in declarations.validations { try validate() }
      try command.validate()
    } catch {
      throw failure(.validation(error))
    }
    if let option = matches.unknown.first { throw failure(.parsing(.unknown(option))) }
    guard matches.unexpected.isEmpty else { throw failure(.parsing(.unexpected(matches.unexpected))) }
    for (index, definition) in definitions.enumerated() where definition.kind == .option && !definition.isRepeating {
      let count: Int = matches.found.filter { $0.argument == index }.count
      guard count > 1, let name = definition.preferredName?.text else { continue }
      // The values can be secrets.
      warnings.append("\(name) was specified \(count) times; only the last value is used")
    }
    return command
  }
}

/// `help`, below every first command; the parser does what it says.
struct HelpCommand: ParsableCommand {
  static let name = "help"
  static let configuration = CommandConfiguration(
    commandName: name, abstract: "Show subcommand help information.")

  @Argument var subcommands: [String] = []
}
