/// Subcommands that help lists under one heading.
public struct CommandGroup: Sendable {
  let heading: String
  let verbs: [Verb]

  /// - Parameter task: "Replication" gives the heading `REPLICATION COMMANDS:`.
  public init(_ task: String, _ types: [any ParsableCommand.Type], listed: [Verb] = []) {
    self.init(heading: task.uppercased() + " COMMANDS", verbs: types.map { Verb($0) } + listed)
  }

  init(heading: String, verbs: [Verb]) { (self.heading, self.verbs) = (heading, verbs) }
}
