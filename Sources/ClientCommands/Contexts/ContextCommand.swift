import Commands
import Inputs
import MeshOperations

/// `meridian context`: named regions, each with its own addresses and credentials.
struct ContextCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "context", abstract: "Manage contexts: named sets of region addresses and credentials.",
    discussion: """
      Commands select a context with --context or MERIDIAN_CONTEXT, and otherwise use the current context. Flags and \
      environment variables override the settings of a context. Contexts are stored in \
      $XDG_CONFIG_HOME/meridian/contexts.json (default: ~/.config/meridian/contexts.json).

      Example:

        meridian context add us --admin-url https://us.example.com:8443 --token-file us.token --tls-trust us-ca.crt
        meridian tenants list --context us
      """,
    subcommands: [ContextAddCommand.self, List.self, Use.self, Remove.self])

  static func file() throws -> ContextFile {
    guard let file = RegionFinder.contextFile else {
      throw CommandFailure("cannot locate the context file: set XDG_CONFIG_HOME or HOME")
    }
    return file
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "list", "List the stored contexts. An asterisk marks the current context.", example: "context list")
    @Flag(help: "Print JSON.") var json = false
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table("CURRENT", "NAME", "ADMIN URL", "SERVICE URL", "CREDENTIALS")

    private struct Entry: Encodable {
      let context: StoredContext
      let isCurrent: Bool

      private enum Key: CodingKey { case name, current, adminUrl, serviceUrl, tokenFile, tlsTrust, tlsCert, tlsKey }

      func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: Key.self)
        try fields.encode(context.name, forKey: .name)
        try fields.encode(isCurrent, forKey: .current)
        try fields.encode(context.adminUrl, forKey: .adminUrl)
        try fields.encodeIfPresent(context.serviceUrl, forKey: .serviceUrl)
        try fields.encodeIfPresent(context.tokenFile, forKey: .tokenFile)
        try fields.encodeIfPresent(context.tlsTrust, forKey: .tlsTrust)
        try fields.encodeIfPresent(context.tlsCert, forKey: .tlsCert)
        try fields.encodeIfPresent(context.tlsKey, forKey: .tlsKey)
      }
    }

    func run() throws {
      let stored = try RegionFinder.contextFile?.load() ?? ContextSet()
      if json {
        return try JSONOutput.print(stored.contexts.map { Entry(context: $0, isCurrent: $0.name == stored.current) })
      }
      var table = Self.table
      for context in stored.contexts {
        let credentials = [context.tokenFile.map { _ in "token" }, context.tlsCert.map { _ in "certificate" }]
          .compactMap { $0 }
        table.add(
          context.name == stored.current ? "*" : "", context.name, context.adminUrl, context.serviceUrl ?? "-",
          credentials.isEmpty ? "-" : credentials.joined(separator: ","))
      }
      table.print(tables.layout)
      if stored.contexts.isEmpty { Output.note("No contexts are stored. Add one with `meridian context add`.\n") }
    }
  }

  struct Use: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "use", "Set the current context, which commands use when no region is specified.", example: "context use eu")
    @Argument(help: "Name of the context.") var name: String?
    @Flag(name: .customLong("none"), help: "Unset the current context.") var unset = false

    func validate() throws {
      guard (name == nil) == unset else { throw ValidationError("specify either a context name or --none") }
    }

    func run() throws {
      try ContextCommand.file().update { try $0.use(name) }
      guard let name else { return print("No current context is set.") }
      print("The current context is \(name).")
      for variable in ["MERIDIAN_CONTEXT", "MERIDIAN_ADMIN_URL", "MERIDIAN_SERVICE_URL"]
      where Arguments.environment(variable) != nil {
        Output.note("Note: \(variable) is set and takes precedence over the current context\n")
      }
    }
  }

  struct Remove: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "remove", "Remove a context. Its token and certificate files are not deleted.", example: "context remove eu")
    @Argument(help: "Name of the context.") var name: String

    func run() throws {
      let wasCurrent = try ContextCommand.file().update { stored in
        let wasCurrent = stored.current == name
        try stored.remove(name)
        return wasCurrent
      }
      print("Removed context \(name)." + (wasCurrent ? " No current context is set." : ""))
    }
  }
}
