/// Subcommands that help lists under one heading.
public struct CommandGroup: Sendable {
  let heading: String
  let types: [any ParsableCommand.Type]
  /// Makes the commands that come from a table, which can take much longer than the rest of the start.
  let listed: @Sendable () -> [Verb]

  /// - Parameter task: "Replication" gives the heading `REPLICATION COMMANDS:`.
  public init(
    _ task: String, _ types: [any ParsableCommand.Type], listed: @autoclosure @escaping @Sendable () -> [Verb] = []
  ) {
    self.init(heading: task.uppercased() + " COMMANDS", types: types, listed: listed)
  }

  init(heading: String, types: [any ParsableCommand.Type], listed: @escaping @Sendable () -> [Verb]) {
    self.heading = heading
    self.types = types
    self.listed = listed
  }

  var verbs: [Verb] { types.map { Verb($0) } + listed() }
}
