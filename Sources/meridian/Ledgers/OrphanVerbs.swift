import AdminClient
import JSONCoding
import Commands

/// Verbs of `meridian ledgers` about ledgers that belong to no topic any more.
enum OrphanVerbs {
  static let all: [any ParsableCommand.Type] = [Orphaned.self, Adopt.self]

  struct Orphaned: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "orphaned", abstract: "List ledgers with entries that belong to no topic any more.",
      discussion: """
        What bookies hold of a topic whose record in the metadata store was lost stays until it is given back
        (`meridian ledgers adopt`) or deleted (`meridian bookie gc --confirm`). Bookies of other processes than the one that
        is asked tell what they found when they last looked for garbage (every gcWaitTime).

        TOPIC is known of ledgers that were written by this version or a later one; of others, who published and when helps.

        Example: meridian ledgers orphaned
        Example: meridian ledgers orphaned --topic demo/orders/created
        """)
    @OptionGroup var options: AdminOptions
    @Option(help: ArgumentHelp("Only those of a topic.", valueName: "topic")) var topic: TopicArgument?

    func run() async throws {
      try await options.withSession(timeout: .seconds(3600)) { session in
        let query = topic.map { [("topic", $0.name)] } ?? []
        let found = try await session.send(.get(LedgersCommand.path("ledger/orphaned"), query: query))["ledgers"]
        if options.json { return try JSONOutput.print(found) }
        guard !found.array.isEmpty else {
          return print("No bookie has found a ledger that no topic names. Each looks when it collects garbage.")
        }
        var table = Table([
          ("LEDGER", .right), ("TOPIC", .left), ("ENTRIES", .right), ("SIZE", .right), ("FIRST", .left),
          ("LAST", .left),
          ("PRODUCER", .left), ("BOOKIES", .left), ("NOTE", .left),
        ])
        for ledger in found.array {
          table.add(
            ledger["ledgerId"].text, ledger["topic"] == .null ? "?" : ledger["topic"].text, ledger["entries"].text,
            ledger["length"].bytesText, ledger["firstMs"].timeText, ledger["lastMs"].ageText,
            ledger["producer"] == .null ? "-" : ledger["producer"].text,
            ledger["bookies"].array.map(\.text).joined(separator: " "), Self.note(ledger))
        }
        table.print()
      }
    }

    private static func note(_ ledger: JSONValue) -> String {
      if ledger["problem"] != .null { return ledger["problem"].text }
      if ledger["hasMessages"] == .bool(false) { return "no messages: of a cursor, or of another system" }
      return ledger["hasMetadata"].isTrue ? "has metadata, but its topic does not name it" : ""
    }
  }

  struct Adopt: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "adopt", abstract: "Give ledgers that belong to no topic any more to a topic.",
      discussion: """
        All of the topic's that `meridian ledgers orphaned` shows, or those that --ledgers names. Every entry is looked for
        first; each ledger then takes its place in the order of the log. A topic that does not exist is made, its namespace
        must be there; nothing that exists is replaced. Clients of the topic reconnect.

        A new subscription begins before the first of them and keeps them: read the messages with it, or move another one
        there with `meridian subscriptions reset-cursor`. Other regions are not sent what they lack of them.

        Example: meridian ledgers adopt demo/orders/created --dry-run
        Example: meridian ledgers adopt demo/orders/restored --of demo/orders/created
        Example: meridian ledgers adopt demo/orders/created --ledgers 7,8,12
        """)
    @OptionGroup var options: AdminOptions
    @Argument(help: "Topic that gets them.") var topic: TopicArgument
    @Option(help: ArgumentHelp("Take those of another topic.", valueName: "topic")) var of: TopicArgument?
    @Option(help: ArgumentHelp("Take these, whatever topic they were of.", valueName: "ids")) var ledgers: String?
    @Option(help: "Name of the subscription that keeps them.") var subscription = "adopted"
    @Flag(help: "Check everything, and change nothing.") var dryRun = false

    private var ids: [Int64]? { ledgers.map { Arguments.items([$0]).map { Int64($0) ?? -1 } } }

    func validate() throws {
      guard ids?.allSatisfy({ $0 >= 0 }) ?? true else {
        throw ValidationError("--ledgers must be numbers with commas between them, such as 7,8,12")
      }
      guard ledgers == nil || of == nil else { throw ValidationError("Give --ledgers or --of, not both") }
    }

    func run() async throws {
      try await options.withSession(timeout: .seconds(24 * 3600)) { session in
        var query = [("topic", topic.name), ("subscription", subscription), ("dry_run", "\(dryRun)")]
        if let of { query.append(("of", of.name)) }
        let body = ids.map { JSONValue.object(["ledgers": .array($0.map { .integer($0) })]) }
        let answer = try await session.send(.put(LedgersCommand.path("ledger/adopt"), query: query, body))
        if !dryRun { await reload(session) }
        if options.json { return try JSONOutput.print(answer) }
        var table = Table([("LEDGER", .right), ("ENTRIES", .right), ("SIZE", .right)])
        for ledger in answer["ledgers"].array {
          table.add(ledger["ledgerId"].text, ledger["entries"].text, ledger["length"].bytesText)
        }
        table.print()
        print(
          dryRun
            ? "whole; without --dry-run \(topic.name) gets them"
            : "\(topic.name) has them; the subscription \(subscription) begins with the first of them")
      }
    }

    /// The broker opens the topic anew, and finds them.
    private func reload(_ session: AdminSession) async {
      do {
        try await session.send(.put("\(topic.path)/unload"))
      } catch let error as AdminClientError where error.status == 404 {
        // Nobody has it open, or no broker is here: then it gives the topic up when it next writes its record.
      } catch {
        Output.note("the topic could not be reloaded: \(error); unload it with `meridian topics unload`\n")
      }
    }
  }
}
