import Commands
import JSONCoding

/// `meridian bundles`: the hash ranges in which a namespace's topics move between brokers.
struct BundlesCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "bundles", abstract: "Show, split and move the bundles of a namespace.",
    discussion: """
      `namespaces clear-backlog` and `namespaces unsubscribe` also accept --bundle.
      Example: meridian bundles list demo/orders
      """, subcommands: [List.self, Topics.self, Split.self, Unload.self, Transfer.self])

  struct Named: AdminTarget {
    @OptionGroup var options: AdminOptions
    @Argument(help: "Namespace, as tenant/namespace.") var namespace: NamespaceArgument
    @Argument(help: "Bundle range, as shown by `bundles list`.") var bundle: String
    var path: String { "namespaces/\(namespace.path)/\(AdminSession.escape(bundle))" }
  }

  struct List: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "list", "List the bundles with their owners.", example: "bundles list demo/orders")
    @OptionGroup var target: NamespaceTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table("BUNDLE", "OWNER")

    func run(_ session: AdminSession) async throws {
      let bounds = try await session.send(.get("\(target.path)/bundles"))["boundaries"].array.map(\.text)
      let all = try await session.send(.get("/meridian/v1/bundles"))
      var (table, owners) = (Self.table, [String: JSONValue]())
      for range in zip(bounds, bounds.dropFirst()).map({ "\($0)_\($1)" }) {
        owners[range] = all["\(target.namespace.name)/\(range)"]
        table.add(range, owners[range]?.text ?? "")
      }
      if target.options.json { try JSONOutput.print(owners) } else { table.print(tables.layout) }
    }
  }

  struct Topics: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "topics", "List the topics of a bundle with their hash positions.",
      example: "bundles topics demo/orders 0x00000000_0x40000000")
    @OptionGroup var target: Named
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table("TOPIC", "POSITION")

    func run(_ session: AdminSession) async throws {
      let positions = try await session.send(.get("\(target.path)/topicHashPositions"))["topicHashPositions"]
      if target.options.json { return try JSONOutput.print(positions) }
      var table = Self.table
      let rows: [(Int64, String)] = positions.object.map { ($0.value.integerValue ?? 0, $0.key) }
      for (position, topic) in rows.sorted(by: <) { table.add(topic, "\(position)") }
      table.print(tables.layout)
    }
  }

  struct Split: AdminMove {
    static let configuration = CommandConfiguration.verb(
      "split", "Split a bundle without interrupting clients. Specify the bundle by its range, or as LARGEST or HOT.",
      example: "bundles split demo/orders LARGEST")
    @OptionGroup var target: Named
    @Option(help: "range_equally_divide, topic_count_equally_divide or flow_or_qps_equally_divide.") var algorithm:
      String?
    @Option(help: "Hash position to split at; repeat for several positions.") var at: [Int] = []
    @Flag(help: "Move the resulting bundles to other brokers.") var unload = false

    func call() throws -> AdminCall {
      guard at.isEmpty || algorithm == nil else { throw ValidationError("specify --algorithm or --at, not both") }
      let name = at.isEmpty ? algorithm ?? "" : "specified_positions_divide"
      return .put(
        "\(target.path)/split", query: [("splitAlgorithmName", name), ("unload", "\(unload)")],
        .array(at.map { .integer(Int64($0)) }))
    }
  }

  struct Unload: AdminMove {
    static let configuration = CommandConfiguration.verb(
      "unload", "Move a bundle to another broker, chosen by the load balancer.",
      example: "bundles unload demo/orders 0x00000000_0x40000000")
    @OptionGroup var target: Named
    func call() -> AdminCall { .put("\(target.path)/unload") }
  }

  struct Transfer: AdminMove {
    static let configuration = CommandConfiguration.verb(
      "transfer", "Move a bundle to a specific broker.",
      example: "bundles transfer demo/orders 0x00000000_0x40000000 --to broker-2:8080")
    @OptionGroup var target: Named
    @Option(help: "Destination broker, as shown by `brokers list`.") var to: String
    func call() -> AdminCall { .put("\(target.path)/unload", query: [("destinationBroker", to)]) }
  }
}
