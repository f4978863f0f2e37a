import Catalog
import Commands
import Inputs
import JSONCoding
import MeshHealth
import Statistics

/// `meridian transactions`: the transactions of a region.
struct TransactionsCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "transactions", abstract: "List, show and abort transactions.",
    discussion: "Example: meridian transactions list --older-than 5m",
    subcommands: [List.self, Show.self, Abort.self, AbortRole.self])

  private static let base: String = "/meridian/v1/transactions"

  /// `0:17`, or `(0,17)` as Pulsar's clients log it.
  struct ID: InputArgument {
    let text: String

    init(reading argument: String) throws(InputError) {
      let isPulsars: Bool = argument.hasPrefix("(") && argument.hasSuffix(")")
      let halves: [Substring] = (isPulsars ? argument.dropFirst().dropLast() : argument[...])
        .split(separator: isPulsars ? "," : ":", omittingEmptySubsequences: false)
      guard halves.count == 2, let coordinator = UInt64(halves[0]), let number = UInt64(halves[1]) else {
        throw InputError("invalid transaction ID \(argument.shown)", write: "COORDINATOR:NUMBER, such as 0:17")
      }
      text = "\(coordinator):\(number)"
    }
  }

  struct Named: AdminTarget {
    @OptionGroup var options: AdminOptions
    @Argument(help: "Transaction ID, as shown by `transactions list`, or as (0,17).") var id: ID
    var path: String { "\(TransactionsCommand.base)/\(AdminSession.escape(id.text))" }
  }

  struct List: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "list", "List the open and undecided transactions, oldest first, and the topics that they hold back.",
      example: "transactions list --namespace demo/orders --older-than 5m")
    @OptionGroup var target: RegionTarget
    @Option(help: "List only transactions with a topic in this namespace, as tenant/namespace.")
    var namespace: NamespaceArgument?
    @Option(help: "List only transactions that use this topic or one of its partitions.") var topic: TopicArgument?
    @Option(
      help: ArgumentHelp("List only transactions of at least this age, such as 30s or 5m.", valueName: "duration"))
    var olderThan: RelativeTime?
    @OptionGroup var tables: TableOptions = TableOptions(TransactionText.emptyTable)

    func run(_ session: AdminSession) async throws {
      let filters: [(String, String?)] = [
        ("namespace", namespace?.name), ("topic", topic?.name), ("olderThanSeconds", olderThan.map { "\($0.seconds)" }),
      ]
      let query: [(String, String)] = filters.compactMap { name, value in value.map { (name, $0) } }
      let list: TransactionList = try await session.decode(.get(TransactionsCommand.base, query: query))
      if target.options.json { return try JSONOutput.print(list) }
      TransactionText.table(list.transactions).print(tables.layout)
      for problem in list.problems { Output.note("\(problem)\n") }
      if !list.isEnabled { Output.note("Transactions are disabled: transactionCoordinatorEnabled is false.\n") }
    }
  }

  struct Show: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "show", "Show a transaction and its topics, or its outcome if it has ended.", example: "transactions show 0:17")
    @OptionGroup var target: Named
    @OptionGroup var tables: TableOptions = TableOptions(.fields, TransactionText.emptyTopics)

    func run(_ session: AdminSession) async throws {
      let row: TransactionSummary = try await session.decode(.get(target.path))
      if target.options.json { return try JSONOutput.print(row) }
      TransactionText.fields(of: row).print(tables.layout)
      guard !row.topics.isEmpty else { return }
      Output.line()
      TransactionText.topics(of: row).print(tables.layout)
    }
  }

  struct Abort: AdminVerb {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "abort", abstract: "Abort a transaction, so that consumers no longer wait for it.",
      discussion: """
        Its messages are never delivered, and its acknowledgements are dropped. An undecided transaction that its \
        origin can no longer abort becomes void in this region, even if the origin has committed it; that requires a \
        confirmation.

        Example: meridian transactions abort 0:17
        """)
    @OptionGroup var target: Named
    @OptionGroup var confirmation: Confirmation

    func run(_ session: AdminSession) async throws {
      let before: TransactionSummary = try await session.decode(.get(target.path))
      if let warning = TransactionText.abortWarning(for: before) {
        try await confirmation.require(before.id, warning, in: session)
      }
      let after: TransactionSummary = try await session.decode(.post("\(target.path)/abort"))
      if target.options.json { return try JSONOutput.print(after) }
      Output.line("Transaction \(after.id) is \(after.state).")
    }
  }

  struct AbortRole: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "abort-role", "Abort all open transactions of a role. This requires a confirmation.",
      example: "transactions abort-role billing")
    @OptionGroup var target: RegionTarget
    @Argument(help: "Role that opened the transactions, as shown by `transactions list`.") var role: String
    @OptionGroup var confirmation: Confirmation

    func run(_ session: AdminSession) async throws {
      try await confirmation.require(
        role, "The messages of all open transactions of role \(role.shown) will be discarded", in: session)
      let result: RoleAbortResult = try await session.decode(
        .post("\(TransactionsCommand.base)/abort", query: [("role", role)]))
      if target.options.json { return try JSONOutput.print(result) }
      Output.line("Aborted \(result.aborted) transaction\(result.aborted == 1 ? "" : "s") of role \(role.shown).")
    }
  }
}

extension AdminSession {
  fileprivate func decode<Value: Decodable>(_ call: AdminCall) async throws -> Value {
    try PolicyJSON.decode(Value.self, from: PolicyJSON.encode(await send(call)), what: "transactions")
  }
}
