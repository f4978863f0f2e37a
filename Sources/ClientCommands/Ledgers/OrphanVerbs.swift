import AdminClient
import JSONCoding
import Commands

/// Verbs of `meridian ledgers` about ledgers that belong to no topic any more.
enum OrphanVerbs {
  static let all: [any ParsableCommand.Type] = [Orphaned.self, Adopt.self]

  struct Orphaned: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "orphaned", abstract: "List ledgers that contain entries but no longer belong to any topic.",
      discussion: """
        If a topic's record in the metadata store is lost, bookies keep its ledgers until you re-attach them \
        (`meridian ledgers adopt`) or delete them (`meridian bookie gc --confirm`). Bookies in other processes report \
        them when they start, and after each garbage collection.

        TOPIC is unknown for ledgers written by early versions of Meridian; identify those by their producer and \
        publish time.

        Example: meridian ledgers orphaned
        Example: meridian ledgers orphaned --topic demo/orders/created
        """)
    @OptionGroup var options: AdminOptions
    @Option(help: ArgumentHelp("List only the orphaned ledgers of this topic.", valueName: "topic")) var topic:
      TopicArgument?
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table([
      ("LEDGER", .right), ("TOPIC", .left), ("ENTRIES", .right), ("SIZE", .right), ("FIRST", .left),
      ("LAST", .left),
      ("PRODUCER", .left), ("BOOKIES", .left), ("NOTE", .left),
    ])

    func run() async throws {
      try await options.withSession("Searching for orphaned ledgers", timeout: .seconds(3600)) { session in
        let query = topic.map { [("topic", $0.name)] } ?? []
        let answer = try await session.send(.get(LedgersCommand.path("ledger/orphaned"), query: query))
        for warning in answer["warnings"].array { Output.note("\(warning.text)\n") }
        let found = answer["ledgers"]
        if options.json { return try JSONOutput.print(found) }
        guard !found.array.isEmpty else {
          return print(
            "No orphaned ledgers found. Each bookie checks for them at its start and during garbage collection.")
        }
        var table = Self.table
        for ledger in found.array {
          table.add(
            ledger["ledgerId"].text, ledger["topic"] == .null ? "?" : ledger["topic"].text, ledger["entries"].text,
            ledger["length"].bytesText, ledger["firstMs"].timeText, ledger["lastMs"].ageText,
            ledger["producer"] == .null ? "-" : ledger["producer"].text,
            ledger["bookies"].array.map(\.text).joined(separator: " "), Self.note(ledger))
        }
        table.print(tables.layout)
      }
    }

    private static func note(_ ledger: JSONValue) -> String {
      if ledger["problem"] != .null { return ledger["problem"].text }
      if ledger["store"] != .null { return "only in tiered storage" }
      if ledger["hasMessages"] == .bool(false) {
        return "contains no messages: it is a cursor ledger or was written by another system"
      }
      return ledger["hasMetadata"].isTrue ? "has metadata, but its topic does not reference it" : ""
    }
  }

  struct Adopt: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "adopt", abstract: "Attach orphaned ledgers to a topic.",
      discussion: """
        Adopts all ledgers that `meridian ledgers orphaned` shows for the topic, or those listed in --ledgers. The \
        command first checks that every entry is available, then inserts each ledger into the topic's log in order. \
        The topic is created if necessary, but its namespace must exist. No existing data is replaced. The topic's \
        clients reconnect.

        A new subscription is created at the first adopted message, which retains the ledgers. Subscriptions that \
        have passed it are moved back. Other regions are sent the adopted messages that they lack, unless they \
        already have newer ones; `meridian lag` then reports a gap.

        A transaction is committed in all its topics if any of them has its commit marker. The command therefore also \
        reads the other topics' recent and orphaned ledgers, and reloads the topics that it corrects. It also \
        removes the ledgers that were trimmed since the backup, and finds those that were offloaded.

        The command refuses if messages are missing between two ledgers; with --ledgers, it only warns. It also warns \
        if the topic's first messages are not found, or if it cannot rule out that its last ledgers are missing from \
        tiered storage.

        Example: meridian ledgers adopt demo/orders/created --dry-run
        Example: meridian ledgers adopt demo/orders/restored --of demo/orders/created
        Example: meridian ledgers adopt demo/orders/created --ledgers 7,8,12
        """)
    @OptionGroup var options: AdminOptions
    @Argument(help: "Topic or partition to attach the ledgers to.") var topic: TopicArgument
    @Option(
      help: ArgumentHelp(
        "Adopt the orphaned ledgers that belonged to this topic, instead of those of the destination topic.",
        valueName: "topic")) var of: TopicArgument?
    @Option(
      help: ArgumentHelp(
        "Ids of the orphaned ledgers to attach, regardless of which topic they belonged to.", valueName: "ids"))
    var ledgers: String?
    @Option(help: "Name of the subscription created to retain the adopted messages.") var subscription = "adopted"
    @Flag(
      help:
        "Continue even if an unreadable ledger may have a transaction's commit. Such transactions are aborted and listed. Also continue if ledgers are missing, partly deleted or unreadable in tiered storage, a schema version was reused, the compacted view would lack keys, or --of would split a replicated transaction."
    )
    var allowLoss: Bool = false
    @Flag(help: "Run all checks without changing anything.") var dryRun = false
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table([("LEDGER", .right), ("ENTRIES", .right), ("SIZE", .right)])

    private var ids: [Int64]? { ledgers.map { Arguments.items([$0]).map { Int64($0) ?? -1 } } }

    func validate() throws {
      guard ids?.allSatisfy({ $0 >= 0 }) ?? true else {
        throw ValidationError("--ledgers must be comma-separated ledger ids, such as 7,8,12")
      }
      guard ledgers == nil || of == nil else { throw ValidationError("Specify --ledgers or --of, not both") }
    }

    func run() async throws {
      // The restored metadata does not show that a newer policy existed.
      if !options.json {
        Output.note(
          "Note: an offloaded ledger is found only if its object exists. If you set an offload policy after the backup, "
            + "set it again and repeat this command.\n")
      }
      try await options.withSession("Checking the ledgers", timeout: .seconds(24 * 3600)) { session in
        var query = [("topic", topic.name), ("subscription", subscription), ("dry_run", "\(dryRun)")]
        if allowLoss { query.append(("allow_loss", "true")) }
        if let of { query.append(("of", of.name)) }
        let body = ids.map { JSONValue.object(["ledgers": .array($0.map { .integer($0) })]) }
        let answer = try await session.send(.put(LedgersCommand.path("ledger/adopt"), query: query, body))
        let corrected: [TopicArgument] = try answer["correctedTopics"].array.map { try TopicArgument(reading: $0.text) }
        for changed in [topic] + corrected where !dryRun { await reload(changed, session) }
        if options.json { return try JSONOutput.print(answer) }
        defer { printCorrections(answer) }
        guard !answer["ledgers"].array.isEmpty else { return print("\(topic.name) has no orphaned ledgers") }
        var table = Self.table
        for ledger in answer["ledgers"].array {
          table.add(ledger["ledgerId"].text, ledger["entries"].text, ledger["length"].bytesText)
        }
        table.print(tables.layout)
        print(
          dryRun
            ? "the ledgers are intact; run without --dry-run to attach them to \(topic.name)"
            : "\(topic.name) adopted the ledgers; subscription \(subscription) starts at their first message")
      }
    }

    private func printCorrections(_ answer: JSONValue) {
      let verb: String = dryRun ? "would be" : "were"
      for warning in answer["warnings"].array { print(warning.text) }
      for (field, text) in [
        ("droppedLedgers", "these ledgers no longer exist, and \(verb) removed from the topic"),
        ("offloadedLedgers", "these ledgers have left the bookies, and \(verb) attached from tiered storage"),
        ("abortedTransactions", "these transactions \(verb) aborted, because their outcome is unknown"),
        ("correctedTopics", "transactions \(verb) corrected in these topics"),
        ("incompleteTopics", "adopt these topics too, because they have other parts of committed transactions"),
      ] where !answer[field].array.isEmpty {
        print("\(text): \(answer[field].array.map(\.text).joined(separator: ", "))")
      }
    }

    /// The broker opens the topic anew, and finds them.
    private func reload(_ topic: TopicArgument, _ session: AdminSession) async {
      do {
        try await session.send(.put("\(topic.path)/unload"))
        // Loading it moves its cursors back, which must not wait for a client.
        try await session.send(.get("\(topic.path)/stats"))
      } catch let error as AdminClientError where error.status == 404 {
        // Nobody has it open, or no broker is here: then it gives the topic up when it next writes its record.
      } catch {
        Output.note("\(topic.name) could not be reloaded: \(error); unload it with `meridian topics unload`\n")
      }
    }
  }
}
