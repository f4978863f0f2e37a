/// What help says of a command, and what is below it.
public struct CommandConfiguration: Sendable {
  /// The word that calls it; `nil` is the name of its type in small letters.
  public var commandName: String?
  /// One sentence.
  public var abstract: String
  /// More than that, with examples. Its lines stay as they are where they fit.
  public var discussion: String
  /// What `--version` prints; only that of the first command counts.
  public var version: String
  /// Whether lists show it.
  public var shouldDisplay: Bool
  /// The commands below it.
  public var subcommands: [Verb] { groups.flatMap(\.verbs) }
  /// The same commands under their headings. Those without a group come last.
  var groups: [CommandGroup] {
    grouped() + [CommandGroup(heading: "SUBCOMMANDS", types: types, listed: listed)]
  }
  private let grouped: @Sendable () -> [CommandGroup]
  private let types: [any ParsableCommand.Type]
  private let listed: @Sendable () -> [Verb]
  /// Other words that call it.
  public var aliases: [String]
  /// Words that do not call it, but for which it is suggested.
  public var keywords: [String]

  /// Describes a command.
  public init(
    commandName: String? = nil, abstract: String = "", discussion: String = "", version: String = "",
    shouldDisplay: Bool = true, subcommands: [any ParsableCommand.Type] = [],
    listed: @autoclosure @escaping @Sendable () -> [Verb] = [],
    groups: @autoclosure @escaping @Sendable () -> [CommandGroup] = [], aliases: [String] = [],
    keywords: [String] = []
  ) {
    self.commandName = commandName
    self.abstract = abstract
    self.discussion = discussion
    self.version = version
    self.shouldDisplay = shouldDisplay
    types = subcommands
    self.listed = listed
    grouped = groups
    self.aliases = aliases
    self.keywords = keywords
  }

  /// The subcommand with this name or alias. Those of tables are made only if no other one matches.
  func subcommand(_ word: String) -> Verb? {
    func matches(_ verb: Verb) -> Bool { verb.name == word || verb.configuration.aliases.contains(word) }
    let all: [CommandGroup] = groups
    let ordinary: [Verb] = all.flatMap { $0.types }.map { Verb($0) }
    return ordinary.first(where: matches) ?? all.flatMap { $0.listed() }.first(where: matches)
  }
}
