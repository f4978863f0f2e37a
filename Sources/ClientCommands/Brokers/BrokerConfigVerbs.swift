import Commands

/// The subcommands of `meridian brokers` for dynamic settings. Their names are pulsar-admin's.
enum BrokerConfigVerbs {
  static let all: [any ParsableCommand.Type] = [List.self, Values.self, Update.self, Delete.self, Runtime.self]

  private static let base: String = "brokers/configuration"

  struct Key: AdminTarget {
    @OptionGroup var options: AdminOptions
    @Option(name: .shortAndLong, help: ArgumentHelp("Name of the setting.", valueName: "key")) var config: String
    var path: String { "\(base)/\(AdminSession.escape(config))" }
  }

  struct List: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "list-dynamic-config", "List the settings that can be changed without a restart.",
      example: "brokers list-dynamic-config")
    @OptionGroup var target: RegionTarget
    @OptionGroup var tables: TableOptions = TableOptions(Table("KEY"))

    func run(_ session: AdminSession) async throws {
      try await session.printNames(.get(base), json: target.options.json, title: "KEY", layout: tables.layout)
    }
  }

  struct Values: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "get-all-dynamic-config", "Show the dynamic settings that override the configuration files.",
      example: "brokers get-all-dynamic-config")
    @OptionGroup var target: RegionTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func run(_ session: AdminSession) async throws {
      try await session.printObject(.get("\(base)/values"), json: target.options.json, layout: tables.layout)
    }
  }

  struct Update: AdminChange {
    static let configuration: CommandConfiguration = .verb(
      "update-dynamic-config", "Change a setting on all brokers of the region, without a restart.",
      example: "brokers update-dynamic-config --config maxProducersPerTopic --value 100")
    @OptionGroup var target: Key
    @Option(name: .shortAndLong, parsing: .unconditional, help: "New value, written as in a configuration file.")
    var value: String
    func call() -> AdminCall { .post("\(target.path)/\(AdminSession.escape(value))") }
  }

  struct Delete: AdminChange {
    static let configuration: CommandConfiguration = .verb(
      "delete-dynamic-config", "Revert a dynamic setting to the value in each broker's configuration file.",
      example: "brokers delete-dynamic-config --config maxProducersPerTopic")
    @OptionGroup var target: Key
    func call() -> AdminCall { .delete(target.path) }
  }

  struct Runtime: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "get-runtime-config", "Show all effective settings of a running broker.", example: "brokers get-runtime-config")
    @OptionGroup var target: RegionTarget
    @Argument(help: "Broker name, as shown by `brokers list`; defaults to the broker that answers.") var broker: String?
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func run(_ session: AdminSession) async throws {
      let query: [(String, String)] = broker.map { [("brokerId", $0)] } ?? []
      try await session.printObject(
        .get("\(base)/runtime", query: query), json: target.options.json, layout: tables.layout)
    }
  }
}
