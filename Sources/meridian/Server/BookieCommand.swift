import ClientCommands
import Commands

/// `meridian bookie`: run a bookie, and look after the bookies of a process.
struct BookieCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "bookie", abstract: "Run or manage bookies, which store ledger entries.",
    discussion: """
      `run` starts a bookie in this process. The other subcommands use the admin port of the process that runs the \
      bookie (--admin-url). If that process runs several bookies, read-only subcommands show all of them, and \
      subcommands that make changes require --bookie or --all.

      Example: meridian bookie list
      Example: meridian bookie readonly on --bookie bookie-2
      """,
    groups: [
      CommandGroup("Server", [BookieRunCommand.self]),
      CommandGroup("Inspection", ClientCommand.bookieReports),
      CommandGroup("Maintenance", ClientCommand.bookieMaintenance + [BookieRebuildIndexCommand.self]),
    ])
}
