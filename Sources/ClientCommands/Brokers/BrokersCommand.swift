import AdminClient
import Commands
import EventLoops
import JSONCoding
import MeshHealth

/// `meridian brokers`: the brokers of a region.
struct BrokersCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "brokers", abstract: "Show, configure, drain and stop the brokers of a region.",
    discussion: "Example: meridian brokers drain broker-2:8080",
    subcommands: [
      List.self, Load.self, Health.self, Drain.self, Undrain.self, Shutdown.self,
    ] + BrokerConfigVerbs.all)

  static let all = AdminCall.get("/meridian/v1/brokers")

  struct Named: AdminTarget {
    @OptionGroup var options: AdminOptions
    @Argument(help: "Broker name, as shown by `brokers list`.") var broker: String
    var path: String { "\(BrokersCommand.all.path)/\(AdminSession.escape(broker))" }
  }

  struct List: AdminVerb {
    static let configuration = CommandConfiguration.verb("list", "List the brokers.", example: "brokers list")
    @OptionGroup var target: RegionTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table("BROKER", "STATE", "LEADER", "BUNDLES", "DOMAIN", "URL")

    func run(_ session: AdminSession) async throws {
      try await session.printBrokers(
        Self.table, tables.layout, json: target.options.json
      ) {
        [
          $0["name"].text, $0["state"].text, $0["isLeader"].isTrue ? "yes" : "-", $0["bundles"].text,
          $0["failureDomain"].text,
          $0["address"][$0["address"]["serviceURL"].text.isEmpty ? "serviceURLTLS" : "serviceURL"].text,
        ]
      }
    }
  }

  struct Load: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "load", "Show the last load report of each broker.", example: "brokers load")
    @OptionGroup var target: RegionTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table(
      "BROKER", "CPU", "MEMORY", "BUNDLES", "TOPICS", "CONNECTIONS", "MSG/S", "BYTES/S")

    func run(_ session: AdminSession) async throws {
      try await session.printBrokers(Self.table, tables.layout, json: target.options.json) { broker in
        let (load, total) = (broker["load"], broker["load"]["total"])
        let cpu = load["cpu"].doubleValue.map { "\(Int(100 * min(1, max(0, $0))))%" } ?? "-"
        return [
          broker["name"].text, cpu, load["memoryBytes"].bytesText, broker["bundles"].text, total["topics"].text,
          load["connections"].text, total["messagesPerSecond"].text, total["bytesPerSecond"].bytesText,
        ]
      }
    }
  }

  struct Health: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "health", "Write and read back a test message on each broker. Exits 0 if all succeed.", example: "brokers health")
    @OptionGroup var target: RegionTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table("BROKER", "HEALTH")

    func run(_ session: AdminSession) async throws {
      var (table, states, failed) = (Self.table, [String: String](), 0)
      let names: [String] = try await session.send(.get("brokers")).array.map(\.text)
      for name in names {
        ProgressLine.step("Checking \(name)", "\(states.count) of \(names.count) brokers done")
        do {
          states[name] = try await session.send(
            .get("brokers/health", query: [("brokerId", name), ("details", "true")])
          ).text
        } catch {
          states[name] = "\(error)"
          failed += 1
        }
        table.add(name, states[name] ?? "")
      }
      if target.options.json { try JSONOutput.print(states) } else { table.print(tables.layout) }
      if failed > 0 || states.isEmpty {
        throw CommandFailure("\(states.count - failed) of \(states.count) brokers are healthy")
      }
    }
  }

  struct Drain: AdminMove {
    static let configuration = CommandConfiguration.verb(
      "drain", "Move all topics off a broker, and stop assigning topics to it until you run `brokers undrain`.",
      example: "brokers drain broker-2:8080")
    @OptionGroup var target: Named
    func call() -> AdminCall { .put("\(target.path)/drain") }

    func watchProgress() async throws {
      // Not the command's session, which tracks the one call that Ctrl-C would interrupt.
      let region: RegionEndpoint = try target.options.region()
      let client: AdminClient = try AdminClient(url: region.adminURL, as: region.identity, timeout: .seconds(5))
      defer { client.close() }
      while true {
        try await pause(for: Duration.seconds(1))
        let brokers: JSONValue = try await client.get(BrokersCommand.all.path)
        guard let broker = brokers.array.first(where: { $0["name"].text == target.broker }) else { return }
        ProgressLine.update("\(broker["bundles"].text) left on \(target.broker)")
      }
    }
  }

  struct Shutdown: AdminChange {
    static let configuration: CommandConfiguration = .verb(
      "shutdown", "Stop a broker gracefully, as SIGTERM does.", example: "brokers shutdown broker-2:8080")
    @OptionGroup var target: Named
    func call() -> AdminCall { .post("brokers/shutdown", query: [("brokerId", target.broker)]) }
  }

  struct Undrain: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "undrain", "Allow a drained broker to own topics again.", example: "brokers undrain broker-2:8080")
    @OptionGroup var target: Named
    func call() -> AdminCall { .delete("\(target.path)/drain") }
  }
}

extension AdminSession {
  fileprivate func printBrokers(_ table: Table, _ layout: TableLayout, json: Bool, row: (JSONValue) -> [String])
    async throws
  {
    let brokers = try await send(BrokersCommand.all)
    if json { return try JSONOutput.print(brokers) }
    brokers.array.reduce(into: table) { $0.add(row($1)) }.print(layout)
  }
}
