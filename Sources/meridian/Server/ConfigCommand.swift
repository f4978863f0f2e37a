import ClientCommands
import Region
import JSONCoding
import Bytes
import Commands

/// `meridian config`: what configuration files can say, and what comes of them.
struct ConfigCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "config", abstract: "Show the effective settings, check a file, and explain configuration keys.",
    discussion: """
      Configuration files are JSON, YAML or key=value lines. Pulsar and BookKeeper files are accepted unchanged.

      Example: meridian config show --role broker --config broker.conf
      """,
    subcommands: [Show.self, Check.self, Explain.self])

  enum Role: String, CaseIterable, ExpressibleByArgument {
    case standalone, broker, bookie

    var role: ProcessRole {
      switch self {
      case .standalone: .standalone
      case .broker: .broker
      case .bookie: .bookie
      }
    }
  }

  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show", abstract: "Show the effective settings that result from a configuration file.",
      discussion: """
        Settings in environment variables are included, and command-line flags of the server are not. If you specify \
        a single key, only its value is printed, for use in scripts.

        Example: meridian config show --role bookie --config bookkeeper.conf bookiePort
        """)

    @Option(help: "Process role: standalone, broker or bookie.") var role = Role.standalone
    @Option(help: ArgumentHelp("Configuration file; if omitted, the defaults are shown.", valueName: "file"))
    var config: String?
    @Flag(help: "Print JSON.") var json = false
    @Argument(help: "Keys to show; defaults to all.") var keys: [String] = []
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table("KEY", "VALUE")

    func run() throws {
      let configuration = try EffectiveConfiguration(role: role.role, file: config, variables: .ofProcess())
      let entries = try keys.isEmpty ? configuration.entries : keys.map { try configuration.entry($0) }
      if json {
        return try JSONOutput.print(JSONValue.object(NameMap(entries.map { ($0.key, JSONValue.string($0.value)) })))
      }
      if keys.count == 1 { return print(entries[0].value) }
      var table = Self.table
      for entry in entries { table.add(entry.key, entry.value) }
      table.print(tables.layout)
      if keys.isEmpty, !configuration.keysWithoutMeaning.isEmpty {
        Output.note("these keys in the file are ignored: \(configuration.keysWithoutMeaning.count)\n")
      }
    }
  }

  struct Check: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "check",
      abstract: "Check a configuration file, and warn about requested behavior that Meridian lacks.",
      discussion: """
        Settings in environment variables are checked too. Command-line flags of the server and dynamic settings are \
        not included. Exits 0 if the file is valid.

        Example: meridian config check --role broker --config broker.conf
        """)

    @Option(help: "Process role: standalone, broker or bookie.") var role: Role = .standalone
    @Option(help: ArgumentHelp("Configuration file.", valueName: "file")) var config: String?
    @Flag(help: "Treat warnings as errors.") var strict: Bool = false

    func run() throws {
      let variables: SettingVariables = try .ofProcess()
      guard config != nil || !variables.names.isEmpty else {
        throw ValidationError("specify --config <file>; no environment variable contains a setting")
      }
      let warnings: [String] = try EffectiveConfiguration.check(config, role: role.role, variables: variables)
      let config: String = config ?? "the environment"
      if !variables.names.isEmpty { Output.note("environment variables: \(variables.names.joined(separator: ", "))\n") }
      for warning in warnings { print("warning: \(warning)") }
      let count: String = warnings.count == 1 ? "1 warning" : "\(warnings.count) warnings"
      if strict, !warnings.isEmpty { throw CommandFailure("\(config) has \(count)") }
      print("\(config) is valid" + (warnings.isEmpty ? "" : ", with \(count)"))
    }
  }

  struct Explain: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "explain", abstract: "Explain a configuration key.",
      discussion: "Example: meridian config explain brokerDeduplicationEnabled")

    @Argument(help: "A Pulsar, BookKeeper or Meridian configuration key.") var key: String

    func run() throws {
      for explanation in try KeyClassification.explain(key) {
        let roles = explanation.roles.map(\.rawValue).joined(separator: ", ")
        let standard = explanation.standard.map { $0.isEmpty ? " Not set by default." : " Default: \($0)." } ?? ""
        print("\(roles): \(explanation.meaning)\(standard)")
      }
    }
  }
}
