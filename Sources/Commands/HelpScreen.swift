/// The help of a command.
struct HelpScreen {
  /// Where descriptions begin.
  private static let margin = 26
  /// A usage with more options than these names only those that must be given.
  private static let optionsInUsage = 12

  let path: [Verb]
  let columns: Int
  let arguments: [ArgumentDefinition]

  /// - Parameter path: from the first command to the one that is shown.
  init(path: [Verb], columns: Int) {
    self.path = path
    self.columns = columns
    arguments = Declarations(of: path[path.count - 1].make()).arguments
  }

  private var command: Verb { path[path.count - 1] }
  private var isHelpItself: Bool { command.name == HelpCommand.name }

  /// Everything there is to say.
  var text: String {
    let configuration = command.configuration
    var blocks: [String] = []
    let overview = [configuration.abstract, configuration.discussion.withWholeParagraphs].filter { !$0.isEmpty }
      .joined(separator: "\n\n")
    if !overview.isEmpty { blocks.append("OVERVIEW: \(overview)".wrapped(to: columns)) }
    blocks.append("USAGE: \(usage)")
    blocks += sections
    let lists: [String] = configuration.groups.compactMap { group in
      let rows: [String] = group.verbs.filter { $0.configuration.shouldDisplay }
        .map { row([$0.name] + $0.configuration.aliases, $0.configuration.abstract) }
      return rows.isEmpty ? nil : "\(group.heading):\n" + rows.joined(separator: "\n")
    }
    guard !lists.isEmpty else { return blocks.joined(separator: "\n\n") + "\n" }
    blocks += lists
    let words = [path[0].name, HelpCommand.name] + path.dropFirst().map { $0.name }
    return blocks.joined(separator: "\n\n")
      + "\n\n  See '\(words.joined(separator: " ")) <subcommand>' for detailed help."
  }

  /// What follows an error.
  var shortUsage: String {
    "Usage: \(usage)" + (isHelpItself ? "" : "\n  See '\(name) --help' for more information.")
  }

  private var name: String { path.map { $0.name }.joined(separator: " ") }

  private var usage: String {
    guard command.configuration.subcommands.isEmpty else { return "\(name) <subcommand>" }
    // `--name` and `--no-name` are two.
    guard arguments.count + arguments.count(where: { !$0.negativeNames.isEmpty }) > Self.optionsInUsage else {
      return ([name] + arguments.map(Self.usage)).joined(separator: " ")
    }
    let needed = arguments.filter { $0.kind == .positional || !$0.isOptional }
    guard (1...Self.optionsInUsage).contains(needed.count) else { return "\(name) <options>" }
    return ([name, "[<options>]"] + needed.map(Self.usage)).joined(separator: " ")
  }

  private static func usage(_ argument: ArgumentDefinition) -> String {
    if argument.kind == .flag, let negative = argument.negativeNames.first {
      return "[\(argument.usage())] [\(negative.text)]"
    }
    let text = argument.usage() + (argument.isRepeating ? " ..." : "")
    return argument.isOptional ? "[\(text)]" : text
  }

  /// The arguments under their headings: positional ones, groups with a title, and all others.
  private var sections: [String] {
    var titles: [String] = []
    for argument in arguments where !argument.section.isEmpty && !titles.contains(argument.section) {
      titles.append(argument.section)
    }
    let untitled = arguments.filter(\.section.isEmpty)
    var builtIn: [String] = []
    if !path[0].configuration.version.isEmpty { builtIn.append(row(["--version"], "Show the version.")) }
    if !isHelpItself { builtIn.append(row(["-h", "--help"], "Show help information.")) }
    let sections =
      [("ARGUMENTS", untitled.filter { $0.kind == .positional }.map(row))]
      + titles.map { title in (title.uppercased(), arguments.filter { $0.section == title }.map(row)) }
      + [("OPTIONS", untitled.filter { $0.kind != .positional }.map(row) + builtIn)]
    return sections.filter { !$0.1.isEmpty }.map { "\($0.0):\n" + $0.1.joined(separator: "\n") }
  }

  private func row(_ argument: ArgumentDefinition) -> String {
    var label = argument.names.filter(\.isShort).map(\.text) + argument.names.filter { !$0.isShort }.map(\.text)
    if !argument.negativeNames.isEmpty, let last = label.popLast() {
      label.append(last + "/" + argument.negativeNames.map(\.text).joined(separator: ", "))
    }
    let value = argument.kind == .flag ? "" : "<\(argument.valueName)>"
    let text = row(
      label.joined(separator: ", ") + (label.isEmpty || value.isEmpty ? "" : " ") + value, description(of: argument))
    guard !argument.help.discussion.isEmpty else { return text }
    return text + "\n" + argument.help.discussion.wrapped(to: columns, indent: 8)
  }

  /// The sentence, the values that are possible, and the default.
  private func description(of argument: ArgumentDefinition) -> String {
    let facts = [
      argument.values.isEmpty ? nil : "values: " + argument.values.joined(separator: ", "),
      argument.defaultText.map { "default: \($0)" },
    ].compactMap { $0 }
    let sentence = argument.help.abstract
    guard !facts.isEmpty else { return sentence }
    return (sentence.isEmpty ? "" : sentence + " ") + "(\(facts.joined(separator: "; ")))"
  }

  private func row(_ names: [String], _ description: String) -> String {
    row(names.joined(separator: ", "), description)
  }

  private func row(_ label: String, _ description: String) -> String {
    guard !description.isEmpty else { return "  " + label }
    let text = description.wrapped(to: columns, indent: Self.margin)
    let start = "  " + label
    guard start.count < Self.margin else { return start + "\n" + text }
    return start + text.dropFirst(start.count)
  }
}
