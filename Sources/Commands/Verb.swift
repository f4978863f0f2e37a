/// A command in a list of commands: a type, or one of many that a table makes of one type.
public struct Verb: Sendable {
  private let type: any ParsableCommand.Type
  private let listed: CommandConfiguration?
  /// The command before its arguments are read.
  let make: @Sendable () -> any ParsableCommand

  /// The command that a type is.
  public init(_ type: any ParsableCommand.Type) {
    self.type = type
    listed = nil
    make = { type.init() }
  }

  /// A command from a table.
  public init<Command: ListedCommand>(_ configuration: CommandConfiguration, make: @escaping @Sendable () -> Command) {
    type = Command.self
    listed = configuration
    self.make = {
      var command = make()
      command.commandName = configuration.commandName
      return command
    }
  }

  var configuration: CommandConfiguration { listed ?? type.configuration }
  var name: String { listed?.commandName ?? type.name }

  /// The verbs from this one down to the one that made `command`.
  func path(to command: any ParsableCommand) -> [Verb]? {
    if Swift.type(of: command) == type, (command as? any ListedCommand)?.commandName == listed?.commandName {
      return [self]
    }
    return configuration.subcommands.lazy.compactMap { $0.path(to: command) }.first.map { [self] + $0 }
  }
}

/// A type of which a table makes many commands.
public protocol ListedCommand: ParsableCommand {
  /// Which of them it is; set by its ``Verb``.
  var commandName: String? { get set }
}
